"""Finds different texts that are read as one value.

Reading may drop the words after a space, the zeros at the end of a number, or the unit of a column. That hides a
violation only if two texts become equal, so each value remembers its first text. The table belongs to the trace, and is
compared again when files are joined, so the division of a run into files makes no difference.
"""

import re
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from dscheck.traces.account import Assumption, AssumptionKind, Subject
from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.packed_events import column_of
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.formats.service_logs.log_lines import TEXT

_FRACTION = re.compile(r"-?(?<![\d.])\d++(?=[.eE])(?:\.\d++)?(?:[eE][+-]?\d++)?")
_PAIR = r'(?<![\w.-])(?i:{})=("(?:[^"\\]++|\\.)*+"|\S*+(?: (?![\w.]++=)\S++)*+)'
_VALUE = re.compile(_PAIR.format("value|result"))
_KEY = re.compile(r'(?<![\w.-])(?i:key)=("?\w++"?)')
_ANY_TEXT = "text"  # the noun of differences that are usually harmless, such as `None` and `nil`
NAME = "name"  # the noun of an entry in the other direction: for a text, the name that was read from it
_TYPED_FIELDS = {"key": "`key`", "value": "`value`", "result": "`value`"}


def _fractions_in(value: Any) -> list[float]:
    if isinstance(value, list | tuple | dict):
        return [one for part in (value.values() if isinstance(value, dict) else value) for one in _fractions_in(part)]
    return [value] if isinstance(value, float) else []


def _texts_by_number(cells: Iterable[Any]) -> dict[float, list[str]]:
    """Return the texts in some cells from which each fraction may have been read."""
    texts: dict[float, list[str]] = {}
    for text in dict.fromkeys(text for cell in cells for text in _FRACTION.findall(str(cell))):
        texts.setdefault(float(text), []).append(text)
    return texts


class Spellings:
    """The first text of each value.

    Attributes:
        first: for a noun such as "`key`" and what was read, the text and its location.
        comparisons: the number of texts that were added.
        notes: an example of two values of operations that differ in a way which is assumed to be harmless.
    """

    def __init__(self, sources: Sequence[tuple[str, str]] = ()) -> None:
        """Take pairs of a record's key and the native field that is read from it."""
        renamed = ((key, _TYPED_FIELDS[field]) for key, field in sources if field in _TYPED_FIELDS)
        self._sources = [*_TYPED_FIELDS.items(), *renamed]
        keys = {key for key, noun in self._sources if noun == "`value`"} - _TYPED_FIELDS.keys()
        self._mapped_value = re.compile(_PAIR.format("|".join(map(re.escape, sorted(keys))))) if keys else None
        self._replaces_value = any(key in keys and field == "value" for key, field in sources)
        self.first: dict[tuple[str, Hashable], tuple[str, Place]] = {}
        self.comparisons = 0
        self.notes: tuple[Assumption, ...] = ()

    def problem(self, noun: str, read: Hashable, written: str, place: Place) -> str:
        """Add a text. If another one was read in the same way, say so, as the predicate of a sentence."""
        self.comparisons += 1
        earlier, where = self.first.setdefault((noun, read), (written, place))
        if earlier == written:
            return ""
        if noun == NAME:
            return f"has the name {shortened(str(read))}, which is read as {shortened(written)}, unlike at {where}"
        if noun == _ANY_TEXT:
            texts = f"{shortened(earlier)} ({where}) and {shortened(written)} ({place})"
            note = Assumption(
                AssumptionKind.READING, f"The values {texts} are assumed to be equal.", [Subject.OPERATIONS]
            )
            self.notes = self.notes or (note,)
            return ""
        return f"has the {noun} {shortened(written)}, which is not told apart from {shortened(earlier)} at {where}"

    def record_problem(self, cells: Mapping[str, Any], native: Mapping[str, Any], place: Place) -> str:
        """Add the values of a record without types, in which `1.1` and `1.10` may be two versions."""
        if "kind" in native or "f" in native:
            whole = _VALUE.findall(str(cells[TEXT])) if TEXT in cells else [cells.get("value")]
            if self._mapped_value and TEXT in cells and (self._replaces_value or not whole):
                whole = self._mapped_value.findall(str(cells[TEXT])) or whole
            if len(whole) == 1 and whole[0] is not None:
                self.problem(_ANY_TEXT, frozen(native.get("value", native.get("result"))), str(whole[0]), place)
            if not isinstance(native.get("key"), str) and (key := _KEY.search(str(cells.get(TEXT, "")))):
                self.problem(_ANY_TEXT, ("key", frozen(native.get("key"))), key[1], place)
        for field, noun in _TYPED_FIELDS.items():
            if (value := native.get(field)) is None:
                continue
            if value.__class__ is int and (problem := self.problem(noun, value, str(value), place)):
                return problem
            for number, text in self._spelled(_fractions_in(value), cells, noun):
                if problem := self.problem(noun, number, text, place):
                    return problem
        return ""

    def _spelled(self, fractions: list[float], cells: Mapping[str, Any], noun: str) -> Iterator[tuple[float, str]]:
        """Yield each fraction with its texts in the cells of its field, or else in any cell."""
        if not fractions:
            return
        texts = _texts_by_number(cells[key] for key, of in self._sources if of == noun and key in cells)
        if not texts.keys() >= set(fractions):
            texts = _texts_by_number(cells.values()) | texts
        yield from ((number, text) for number in fractions for text in texts.get(number, (str(number),)))

    def problems_in(self, traces: Sequence[Trace]) -> Iterator[tuple[Place, str]]:
        """Add the texts of whole files, and yield the location and the problem of each that differs."""
        for (noun, read), (written, place) in (item for trace in traces for item in trace.spellings.items()):
            if problem := self.problem(noun, read, written, place):
                yield place, problem
        changed = {text for (noun, text), (name, _) in self.first.items() if noun == NAME and name != text}
        for trace in (trace for trace in traces if changed and not trace.is_guessed):  # These record no names.
            for field in ("node", "lock", "key"):
                for at, name in enumerate(column_of(trace.events, field)):
                    if isinstance(name, str) and name in changed:
                        changed.remove(name)
                        place = trace.events[at].place
                        yield place, self.problem(NAME, name, name, place)
