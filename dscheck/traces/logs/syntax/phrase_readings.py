"""One set of answers to the questions that a log leaves open about its *phrases*, the captures such as `{job...}`."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from dscheck.traces.events.event import Place

_NONE: Mapping[Any, Any] = {}


class PhraseReading(NamedTuple):
    """How the phrases differ from those of the first reading.

    Attributes:
        marks: the value of a last phrase that keeps some punctuation, by its template's text and its own.
        spaces: the spelling that a value takes, by the event, the capture and the value.
        splits: which way to split a message, by a key of `Questions.splits`.
        continued: the value of a last phrase that includes further lines, by its line and its event.
        columns: the number of columns that a last phrase keeps; 0 for all.
        omits_split_lines: a line that can be split in several ways is no event, but raises a doubt.
    """

    marks: Mapping[tuple[str, str], str] = _NONE
    spaces: Mapping[tuple[str, str, str], str] = _NONE
    splits: Mapping[tuple[str, str], int] = _NONE
    continued: Mapping[tuple[Place, str], str] = _NONE
    columns: int = 0
    omits_split_lines: bool = False

    def __hash__(self) -> int:
        return hash((len(self.marks), len(self.spaces), len(self.splits), len(self.continued)))

    def joined(self, other: PhraseReading) -> PhraseReading:
        """Return a reading with the answers of both. Those of the other take precedence."""
        return PhraseReading(
            {**self.marks, **other.marks},
            {**self.spaces, **other.spaces},
            {**self.splits, **other.splits},
            {**self.continued, **other.continued},
            other.columns or self.columns,
            self.omits_split_lines or other.omits_split_lines,
        )
