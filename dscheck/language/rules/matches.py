"""What a reader passes on for a line that matches a template with `as`."""

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from dscheck.language.rules.templates import Template

MATCH = "@match"  # the entry of `Event.other` in which a reader passes on a `Match`


class Match(NamedTuple):
    """The wording that a line matches, with its captures and the fields of its record that fill holes.

    Attributes:
        texts: the value of each of `Template.value_names`, or None. A mapping for each line would be much larger.
        process: the id of the process that wrote the line, if it shows one.
        is_report: it says that a node has crashed or recovered, which need not be the one that wrote it.
    """

    template: Template
    texts: tuple[str | None, ...]
    process: str = ""
    is_report: bool = False

    @property
    def values(self) -> dict[str, str]:
        """The `texts` by their names."""
        pairs = zip(self.template.value_names, self.texts, strict=True)
        return {name: text for name, text in pairs if text is not None}


def declared_captures(
    template: Template, captures: Mapping[str, str], fields: Mapping[str, Any], process: str = ""
) -> dict[str, Any]:
    """Return what a reader uses as the captures of a line, if the rule file has an `as`.

    They include the `Match`. `ts` is the time only if it fills no other field: programs also call a Lamport clock so.

    Args:
        fields: those of the line's record.
        process: its process id, unless the template captures a `pid`.
    """
    logged = {hole: logged_text(fields, hole) for hole in template.logged_holes}
    texts = tuple(map({**captures, **logged}.get, template.value_names))
    match = Match(template, texts, captures.get("pid", process))
    result: dict[str, Any] = {**captures, MATCH: match}
    if "ts" in template.holes:
        result.pop("ts", None)
    if (time := declared_time(match)) is not None:
        result["ts"] = time
    return result


def logged_text(fields: Mapping[str, Any], hole: str) -> str | None:
    """Return the text with which the fields of a record fill a hole, or None."""
    value = fields[hole] if hole in fields else _at_path(fields, hole)
    if value.__class__ is int or isinstance(value, str):
        return str(value)
    return None if value is None else json.dumps(value, default=str, sort_keys=True)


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
