"""Links an event that was declared with `as` to the template match from which it was translated."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from dscheck.language.rules.matches import Match
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import packed

ORIGIN = "@origin"  # the entry of `Event.other` that holds an `Origin` until the views are made


class Origin(NamedTuple):
    """Where a translated event comes from.

    Attributes:
        declared: the text of each field after `as`, or None for an optional one that the line lacks. Empty if there is
            no `as`, or if a field could not be filled.
        logged: the fields of the record. In a long log, they may be only those that a rule reads.
        listed_clock: a vector clock that is a list. Only the whole run shows whose entries these are.
    """

    match: Match
    declared: tuple[str | None, ...]
    logged: Mapping[str, Any]
    listed_clock: Sequence[int] | None

    @property
    def declared_by_key(self) -> dict[str, str]:
        """The `declared` texts with their keys."""
        pairs = zip(self.match.template.fields, self.declared, strict=False)
        return {field.key: text for field, text in pairs if text is not None}

    @property
    def rest(self) -> str:
        """The text after the template, if that may cut a value."""
        return (self.match.texts[-1] or "") if self.declared else ""


def origins_of(trace: Trace) -> list[Origin]:
    """Return the origin of each translated event."""
    origins: list[Origin] = packed(trace.events).field_values(ORIGIN).tolist()
    return origins
