"""Plans, which repeat for all lines of a shape what the general reader finds in one of them.

A plan knows no layout. It is learned by experiment: the general reader parses one line, and then that line with other
digits in one of its values. The parts of the entry that change in the same way are copies of that value. If anything
else changes, the digits decide the reading, so the value is *pinned*: each of its texts makes a shape of its own.
"""

import json
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping
from typing import Any, NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.events.arrays import Bytes, np
from dscheck.traces.logs.meaning.entries import LogEntry
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.json_text import object_or_none
from dscheck.traces.logs.syntax.shapes import Shape, shapes_in
from dscheck.traces.logs.syntax.signals import mentions_leader

# The parts of an entry are named by a word such as "time", or by one of these and a key.
RECORD = "record"
FIELD = "field"
WRITER = "writer"

_TO_NINES = bytes.maketrans(b"0123456789abcdef", b"9999999998baaaaa")  # No date or time of day has only nines.
_TO_ONES = bytes.maketrans(b"0123456789", b"1" * 10)
_FLOAT = lazy_pattern(r"-?\d++(?=[.eE])(?:\.\d++)?(?:[eE][+-]?\d++)?")
# The places in which only a few numbers have a meaning, so that an experiment would miss it.
_AFTER_TIME = lazy_pattern(r":\d\d(?:[.,]\d+)? ?[A-Z]*(?:[+-][\d:]*| )0?\Z")  # an offset or a year
_IN_ESCAPE = lazy_pattern(r"(?:#0?|\\(?:[xuU][\da-fA-F]{0,7})?)\Z")
_REST_OF_KEY = lazy_pattern(r"""[\w.@/\[\]-]*+(?: ?=|\\*["']\s*:)""")
_WORD_BEFORE = lazy_pattern(r"([A-Za-z]+)\W*\Z")
_CONTEXT = 30  # characters before a value
_MIN_LINES = 3  # of a shape in a block; fewer are faster to read one by one
MAX_SHAPES = 2000  # that are remembered

Parts = dict[Hashable, Any]
Parse = Callable[[bytes], tuple[LogEntry, Parts] | None]


class _Copy(NamedTuple):
    """A part of an entry that has values: its text in one line, and the column of the line for some of its bytes."""

    text: bytes
    positions: list[int]
    columns: list[int]


class ShapePlan:
    """How to obtain the parts of the entries of one shape.

    Attributes:
        entry: that of one line.
        parts: its parts.
        is_new: no earlier block has used the plan.
    """

    def __init__(self, entry: LogEntry, parts: Parts, copies: Mapping[Hashable, _Copy]) -> None:
        self.entry = entry
        self.parts = parts
        self.is_new = True
        self._copies = copies

    def keys(self, group: str) -> list[str]:
        """Return the keys of the record, the fields or the writer."""
        return [name[1] for name in self.parts if isinstance(name, tuple) and name[0] == group]

    def columns_of(self, name: Hashable) -> list[int]:
        """Return the columns from which a part is copied."""
        return self._copies[name].columns if name in self._copies else []

    def copied(self, name: Hashable, matrix: Bytes) -> list[Any]:
        """Return a part of each line in a matrix, as it is written. A part that the lines lack is None."""
        if name not in self._copies:
            return [self.parts.get(name)] * len(matrix)
        text, positions, columns = self._copies[name]
        is_text = isinstance(self.parts[name], str)
        rows = np.empty((len(matrix), len(text) + 1), np.uint8)
        rows[:] = np.frombuffer(text + (b"\0" if is_text else b","), np.uint8)
        rows[:, positions] = matrix[:, columns]
        joined = rows.tobytes()[:-1].decode(errors="surrogatepass")
        if is_text:
            return list(joined.split("\0"))
        decoded = object_or_none(f'{{"all":[{joined}]}}')
        assert decoded is not None  # The shape keeps each zero that would make a number invalid.
        return list(decoded["all"])


class ShapePlans:
    """The plans for the frequent shapes of one log.

    Args:
        parse: returns the entry of a line with its parts, or None if the line needs the reader. It must have no state.

    Attributes:
        min_lines: how many lines of a block a shape needs.
    """

    def __init__(self, parse: Parse) -> None:
        self._repetitions = THRESHOLDS.get().repetitions
        self.min_lines = min(self._repetitions + 1, _MIN_LINES)
        self._parse = parse
        self._counts: Counter[bytes] = Counter()
        self._known: dict[bytes, ShapePlan | list[int] | None] = {}  # a plan, the columns to pin, or neither

    def of(self, block: LineBlock) -> list[tuple[Shape, ShapePlan]]:
        """Return the shapes of a block that have a plan."""
        return [pair for shape in shapes_in(block, self.min_lines) for pair in self.planned(shape)]

    def planned(self, shape: Shape) -> Iterator[tuple[Shape, ShapePlan]]:
        """Yield a shape with its plan, or the narrower shapes that have one. Learn those that are frequent by now."""
        if shape.masked in self._known:
            known = self._known[shape.masked]
            if isinstance(known, ShapePlan):
                known.is_new = False
        else:
            for table in (self._counts, self._known):
                if len(table) >= MAX_SHAPES:
                    table.clear()
            self._counts[shape.masked] += len(shape.indices)
            if self._counts[shape.masked] <= self._repetitions:
                return
            known = self._known[shape.masked] = self._learned(shape)
        if isinstance(known, ShapePlan):
            yield shape, known
        elif known:
            for narrower in shape.pinned(known, self.min_lines):
                yield from self.planned(narrower)

    def _learned(self, shape: Shape) -> ShapePlan | list[int] | None:
        """Return the plan of a shape, or the columns to pin first, or None if its lines must be read one by one."""
        line = shape.matrix[0].tobytes()
        values = shape.values()
        if pinned := [column for value in values if _may_decide_reading(line, value) for column in value]:
            return pinned
        if (found := self._parse(line)) is None:
            return None
        entry, parts = found
        spelled = {name: _spelled(part, line) for name, part in parts.items()}
        copies: dict[Hashable, _Copy] = {}
        for value in values:
            if not self._add_copies(line, value, spelled, copies):
                pinned += value
        if pinned:
            return pinned
        plan = ShapePlan(entry, parts, copies)
        has_separator = any(b"\0" in copy.text for copy in copies.values())
        return plan if not has_separator and self._predicts(plan, _changed(line, values, _TO_ONES)) else None

    def _add_copies(
        self, line: bytes, value: range, spelled: Mapping[Hashable, bytes], copies: dict[Hashable, _Copy]
    ) -> bool:
        """Find the parts that copy a value. Return False if it has any other effect."""
        changed = _changed(line, [value], _TO_NINES)
        found = self._parse(changed)
        if found is None or list(found[1]) != list(spelled):
            return False
        for name, before in spelled.items():
            after = _spelled(found[1][name], changed)
            if after == before:
                continue
            if len(after) != len(before):
                return False
            positions = [at for at, byte in enumerate(before) if byte != after[at]]
            columns = list(value) * (len(positions) // len(value))
            if [(before[at], after[at]) for at in positions] != [(line[at], changed[at]) for at in columns]:
                return False
            copy = copies.setdefault(name, _Copy(before, [], []))
            copy.positions.extend(positions)
            copy.columns.extend(columns)
        return True

    def _predicts(self, plan: ShapePlan, line: bytes) -> bool:
        """Return whether a plan and the general reader agree on a further line."""
        found = self._parse(line)
        matrix = np.frombuffer(line, np.uint8)[None]
        return found is not None and repr(found[1]) == repr({name: plan.copied(name, matrix)[0] for name in plan.parts})


def _may_decide_reading(line: bytes, value: range) -> bool:
    """Return whether a value is in a key or an escape, or may be an offset, a year or the flag in `is_leader=1`."""
    text = line.decode("latin-1")
    before = text[max(0, value.start - _CONTEXT) : value.start]
    word = _WORD_BEFORE.search(before)
    is_flag = len(value) == 1 and word is not None and mentions_leader(word[1])
    return bool(
        is_flag or _REST_OF_KEY.match(text, value.stop) or _IN_ESCAPE.search(before) or _AFTER_TIME.search(before)
    )


def _changed(line: bytes, values: list[range], table: bytes) -> bytes:
    changed = bytearray(line)
    for value in values:
        changed[value.start : value.stop] = line[value.start : value.stop].translate(table)
    return bytes(changed)


def _spelled(part: Any, line: bytes) -> bytes:
    """Return a string as it is, and anything else as JSON. A fraction keeps the zeros that it has in the line."""
    if isinstance(part, str):
        return part.encode(errors="surrogatepass")
    if isinstance(part, float):
        written = (number for number in _FLOAT.findall(line.decode()) if float(number) == part)
        return str(next(written, json.dumps(part))).encode()
    return json.dumps(part, default=repr).encode()
