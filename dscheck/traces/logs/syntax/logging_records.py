"""Writes the records of Python's `logging`, or dicts, as a JSON log, so that they are read like any other."""

import json
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from enum import Enum
from logging import LogRecord
from typing import Any

_STANDARD_ATTRIBUTES = frozenset((*vars(LogRecord("", 0, "", 0, "", (), None)), "message", "asctime"))


def as_json_lines(records: Iterable[LogRecord]) -> str:
    """Return a line for each record, with its `time`, `level`, `logger`, `message` and `extra` fields."""
    return "".join(f"{json.dumps(_fields(record), default=str)}\n" for record in records)


def dicts_as_json_lines(records: Iterable[Mapping[str, Any]]) -> str:
    """Return a line for each dict. A member of an enum is written as its name, and another object as its text."""

    def line(record: Mapping[str, Any]) -> str:
        fields = {str(key): value.name if isinstance(value, Enum) else value for key, value in record.items()}
        try:
            return json.dumps(fields, default=str, allow_nan=False)
        except (TypeError, ValueError):
            return json.dumps({key: _serializable(value) for key, value in fields.items()}, default=str)

    return "".join(f"{line(record)}\n" for record in records)


def _fields(record: LogRecord) -> dict[str, Any]:
    fields: dict[str, Any] = {
        "time": datetime.fromtimestamp(record.created, UTC).astimezone().isoformat(timespec="microseconds"),
        "level": record.levelname,
        "logger": record.name,
    }
    extra = {key: value for key, value in vars(record).items() if key not in _STANDARD_ATTRIBUTES}
    if isinstance(record.msg, Mapping):  # structlog and python-json-logger pass the fields as the message.
        extra |= {str(key): value for key, value in record.msg.items()}
    else:  # The arguments may have changed since a handler formatted them.
        fields["message"] = vars(record).get("message") or record.getMessage()
    if record.exc_info and record.exc_info[0]:
        fields["exception"] = f"{record.exc_info[0].__name__}: {record.exc_info[1]}"
    return fields | {key: _serializable(value) for key, value in extra.items() if key not in fields}


def _serializable(value: Any) -> Any:
    """Return a value, or its text if it has a cycle, a NaN or a key that JSON lacks."""
    try:
        json.dumps(value, default=str, allow_nan=False)
    except (TypeError, ValueError):
        return str(value)
    return value
