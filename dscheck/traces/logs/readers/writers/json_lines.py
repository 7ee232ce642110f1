"""Lossless writer for the native format, `dscheck-trace/1`."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from dscheck.traces.events.event import Event, Trace, TraceHeader
from dscheck.traces.events.header_fields import RECORDER, has_mark, zero_bounds
from dscheck.traces.events.tagged_values import encode
from dscheck.traces.logs.readers.json_lines import FORMAT, OF_HEADER
from dscheck.traces.logs.syntax.fields import FIELDS

NAME = "native"
_ENCODED = frozenset({"key", "value", "args", "vars", "vars_before"})
_SET_APART = ("node", "seq", "kind", "src")
_compact_json = json.JSONEncoder(separators=(",", ":")).encode
_PLAIN = tuple((name, attribute) for name, (attribute, _) in FIELDS.items() if name not in _SET_APART)


def write(traces: Sequence[Trace], here: str | None = None) -> Iterator[str]:
    """Yield a header line and the event lines of each execution.

    Args:
        here: events from this file are written without `src`, because they keep their line numbers.
    """
    for trace in traces:
        yield json_line(header_record(trace.header))
        for event in trace.events:
            record = event_record(event)
            if event.place.file == here:
                del record["src"]
            yield json_line(record)


def json_line(record: Mapping[str, Any]) -> str:
    """Return a record as one line of JSON, with its terminator."""
    return _compact_json(record) + "\n"


def header_record(header: TraceHeader) -> dict[str, Any]:
    """Convert a header to JSON, omitting unset fields."""
    clock = {"unit": header.unit, "skew": header.skew, "drift_ppm": header.drift_ppm}
    delay = {"min": header.delay_min, "max": header.delay_max}
    record: dict[str, Any] = {"format": FORMAT, "order": header.order, "nodes": list(header.nodes), "gaps": header.gaps}
    record["clock"] = {name: value for name, value in clock.items() if value is not None}
    if header.delay_min is not None or header.delay_max is not None:
        record["delay"] = {name: value for name, value in delay.items() if value is not None}
    if header.spec is not None:
        record["spec"] = header.spec
    if header.initial:
        record["init"] = encode(dict(header.initial))
    other = {name: value for name, value in header.other.items() if name not in OF_HEADER}
    record.update(json.loads(json.dumps(other, default=encode)))  # A program may pass values such as sets.
    if has_mark(header, RECORDER):  # It keeps a 0 in place of bounds, which the reader must doubt too.
        record.update(dict.fromkeys(zero_bounds(header), 0))
    return record


def event_record(event: Event) -> dict[str, Any]:
    """Convert an event to JSON, omitting unset fields."""
    record: dict[str, Any] = {"node": event.node, "seq": event.seq}
    if event.kind != "internal":
        record["kind"] = event.kind
    for name, attribute in _PLAIN:
        value = getattr(event, attribute)
        if value is None or (name in ("args", "vars", "vars_before") and not value):
            continue
        record[name] = encode(value) if name in _ENCODED else value
    record["src"] = [event.place.file, event.place.line]
    hidden: dict[str, Any] = {}
    for name, value in event.other.items():
        if name == "group" and name in record and value == record[name]:
            continue
        # At the top level, such a name would be read back as a native field, or as a misspelled one.
        (hidden if name.lower() in FIELDS or name in ("other", "format") else record)[name] = value
    if hidden:
        record["other"] = hidden
    return record
