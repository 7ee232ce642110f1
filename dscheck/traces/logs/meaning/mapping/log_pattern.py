"""Regular expressions whose named groups are the fields of a log line."""

import re
import warnings
from collections.abc import Mapping
from typing import Any

from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.fields import typed

_JAVASCRIPT_GROUP = re.compile(r"\(\?<(?=[A-Za-z_])")
SYNONYMS = {"host": "node", "event": "action", "timestamp": "ts"}


def compiled(pattern: str, place: Place, needed: tuple[str, ...], *, several_lines: bool = False) -> re.Pattern[str]:
    """Compile an expression whose groups are written `(?<name>…)` or `(?P<name>…)`.

    Args:
        needed: the groups that it must have.
        several_lines: `^` and `$` match at every line.
    """
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", FutureWarning)  # `[[` is not a nested set in JavaScript either
            expression = re.compile(_JAVASCRIPT_GROUP.sub("(?P<", pattern), re.MULTILINE if several_lines else 0)
    except (re.error, RecursionError, OverflowError) as error:
        raise TraceError(place, f"the regular expression {shortened(pattern)} is invalid: {error}") from None
    missing = [group for group in needed if group not in expression.groupindex]
    if missing:
        groups = ", ".join(expression.groupindex) or "none"
        raise TraceError(
            place,
            f"the regular expression {shortened(pattern)} has no group `{missing[0]}`; its groups: {groups}",
            f"write (?<{missing[0]}>…) around that part of the line",
        )
    return expression


def matched_groups(match: re.Match[str]) -> dict[str, str]:
    """Return the named groups that take part in a match. The others are absent, like empty cells."""
    return {name: text for name, text in match.groupdict().items() if text is not None}


def text_fields(groups: Mapping[str, str | None]) -> dict[str, Any]:
    """Convert named groups or table cells to a native record, omitting those that did not match.

    `host`, `event` and an integer `timestamp` are aliases of `node`, `action` and `ts`, unless those are given.
    `vars.x` is the variable `x`.
    """
    record: dict[str, Any] = {}
    entries = {}
    for name, text in groups.items():
        if text is None or name.startswith("@"):
            continue
        field = SYNONYMS.get(name, name)
        if groups.get(field) is not None:
            field = name
        value = typed(field, text)
        if name == "timestamp" and type(value) is not int:
            record[name] = text
        elif "." in field:
            entries[field] = value
        else:
            record[field] = value
    add_entries(record, entries)
    return record


def add_entries(record: dict[str, Any], entries: Mapping[str, Any]) -> None:
    """Add dotted fields such as `vars.x` to a record. If its `vars` has `x` already, the entry keeps the whole name."""
    for field, value in entries.items():
        outer, _, inner = field.partition(".")
        part = record.get(outer)
        is_taken = outer in ("vars", "vars_before", "args") and isinstance(part, dict) and inner in part
        put(record, f"{outer}.{field}" if is_taken else field, value)


def put(record: dict[str, Any], field: str, value: Any) -> None:
    """Set a field, or one entry of a field if the name is dotted like `vars.x`."""
    outer, dot, inner = field.partition(".")
    if dot and inner and outer in ("vars", "vars_before", "args", "vc", "vv", "other"):
        part = record.setdefault(outer, {})
        if isinstance(part, dict):
            part[inner] = value
            return
    record[field] = value
