"""What a reader passes on for a line that matches a template with `as`."""

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from dscheck.language.rules.templates import Template

MATCH = "@match"  # the entry of `Event.other` in which a reader passes on a `Match`


class Match(NamedTuple):
    """The wording that a line matches, with its captures and the fields of its record that fill holes.

    Attributes:
        process: the id of the process that wrote the line, if it shows one.
        is_report: it says that a node has crashed or recovered, which need not be the one that wrote it.
    """

    template: Template
    values: Mapping[str, str]
    process: str = ""
    is_report: bool = False


def declared_captures(
    template: Template, captures: Mapping[str, str], fields: Mapping[str, Any], process: str = ""
) -> dict[str, Any]:
    """Return what a reader uses as the captures of a line, if the rule file has an `as`.

    They include the `Match`. `ts` is the time only if it fills no other field: programs also call a Lamport clock so.

    Args:
        fields: those of the line's record.
        process: its process id, unless the template captures a `pid`.
    """
    match = Match(template, with_logged_values(template, captures, fields), captures.get("pid", process))
    result: dict[str, Any] = {**captures, MATCH: match}
    if "ts" in template.holes:
        result.pop("ts", None)
    if (time := declared_time(match)) is not None:
        result["ts"] = time
    return result


def with_logged_values(template: Template, captures: Mapping[str, str], fields: Mapping[str, Any]) -> dict[str, str]:
    """Return the captures of a line, and those fields of its record that fill other holes."""
    values = dict(captures)
    for hole in template.holes:
        if hole in values or hole == "node":
            continue
        value = fields[hole] if hole in fields else _at_path(fields, hole)
        if value.__class__ is int or isinstance(value, str):
            values[hole] = str(value)
        elif value is not None:
            values[hole] = json.dumps(value, default=str, sort_keys=True)
    return values


def declared_time(match: Match) -> str | None:
    """Return the text of the field `ts`, if it is declared and the line fills it."""
    for field in match.template.fields:
        if field.key == "ts" and all(hole in match.values for hole in field.holes):
            return field.filled(match.values)
    return None


def _at_path(fields: Any, path: str) -> Any:
    """Return the field with a name such as `request.id`, which may be nested, or None."""
    if not isinstance(fields, Mapping):
        return None
    head, dot, rest = path.partition(".")
    if path in fields or not dot:
        return fields.get(path)
    return _at_path(fields.get(head), rest)
