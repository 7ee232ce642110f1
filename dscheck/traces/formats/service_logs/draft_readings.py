"""Shows how an unreviewed draft mapping file has read a log, since its rules are guesses that a verdict rests on."""

import re
from collections.abc import Hashable, Iterator, Mapping
from typing import Any

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Place
from dscheck.traces.formats.mapping.expressions import ABSENT, as_text
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.service_logs.log_fields import TEXT_KEYS, message_text
from dscheck.wording import counted

_MAX_WORDINGS = 8
_WIDTH = 160
_CHOICES = ("role", "hold", "kind")  # Their translations have few results, and each needs an example.
_NAMES = ("node", "lock")
_NUMBERED = re.compile(r"\b\w*\d\w*")
_WORD = re.compile(r"[\w-]+")


class DraftReading(str):
    """A note that quotes a line and what was read from it. Of the files of a run, one shows each `wording`."""

    __slots__ = ("wording",)
    wording: Hashable


class DraftReadings:
    """Chooses the lines to quote: the first for each rule, and the first of each wording up to a limit."""

    def __init__(self, mapping: FieldMapping) -> None:
        self._rules = mapping.rules
        self._illustrated: set[Hashable] = set()
        self._notes: dict[Hashable, DraftReading] = {}
        self._omitted = 0
        self._first_omitted: Place | None = None

    def add(self, logged: Mapping[str, Any], native: Mapping[str, Any], place: Place) -> None:
        """Account for a record that has become an event."""
        node = str(native["node"])
        used = [rule for rule in self._rules if rule.name in native and rule.value(logged, node) is not ABSENT]
        uses = frozenset((rule.line, rule.name in _CHOICES and rule.table and str(native[rule.name])) for rule in used)
        text = _quoted(logged)
        names = [str(native.get(name)) for name in _NAMES]
        words = tuple("0" if word in names else word for word in _WORD.findall(_NUMBERED.sub("0", text)))
        wording = (uses, words, tuple(str(native.get(name)) for name in _CHOICES))
        if wording in self._notes:
            return
        if len(self._notes) >= _MAX_WORDINGS and uses <= self._illustrated:
            self._omitted += 1
            self._first_omitted = self._first_omitted or place
            return
        self._illustrated |= uses
        read = ", ".join({f"{rule.name} {shortened(as_text(native[rule.name]))}": None for rule in used})
        note = DraftReading(f"The draft reads {shortened(text, _WIDTH)} ({place}) as {read}.")
        note.wording = wording
        self._notes[wording] = note

    def notes(self) -> Iterator[str]:
        """Yield the quotations, and the number of events that they do not represent."""
        yield from self._notes.values()
        if self._omitted:
            lines = counted(self._omitted, "more line")
            yield f"The draft reads {lines} with other words, first at {self._first_omitted}."


def _quoted(logged: Mapping[str, Any]) -> str:
    """Return the message of a record, followed by the fields that it does not show."""
    text = message_text(logged)
    keys = (key for key in logged if not key.startswith("@") and not (key in TEXT_KEYS and logged[key] == text))
    pairs = (f"{key}={as_text(logged[key])}" for key in keys)
    try:
        return " ".join([text, *(pair for pair in pairs if pair not in text)]).strip()
    except RecursionError:  # A value may be nested almost as deeply as the parser allows.
        return text
