"""Holds the records of a long log without an object for each.

    10:00:01 P1 acquired lock orders      {"@time": "10:00:01", "node": "P1", "lock": "orders"}
    10:00:07 P1 acquired lock billing     a *copy*: the same record, with another time and another lock

One *example* stands for all its copies. They keep only their text, from which a value is cut when it is needed.
"""

import ctypes
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from functools import cached_property
from operator import add
from typing import Any, NamedTuple, Protocol

from dscheck.traces.events.arrays import Bytes, Matrix, Numbers, dense_codes, np
from dscheck.traces.events.packed_events import CodedColumn, Numbering
from dscheck.traces.events.recorded_values import fast_decode
from dscheck.traces.events.suites import LineNumbers
from dscheck.traces.logs.syntax.service_logs.collection_times import times_of_writing
from dscheck.traces.native.line_shapes import join_spans, number_spans

Conversion = Callable[[list[str]], list[Any]]


class Cut(NamedTuple):
    """How a value follows from the span of a line that has the name `part`.

    Attributes:
        is_escaped: the span lies within a string of JSON.
        own_time: if the value is the time of a container runtime, the cut of the line's own, which corrects it.
        rest: the cut of the further text, if several spans are joined before `convert` applies.
    """

    part: str
    prefix: str = ""
    suffix: str = ""
    convert: Conversion | None = None
    is_escaped: bool = False
    own_time: Cut | None = None
    rest: Cut | None = None

    @property
    def parts(self) -> list[str]:
        """The names of its spans."""
        return [self.part, *(self.rest.parts if self.rest else ())]

    def values(self, texts: list[str], *further: list[str]) -> list[Any]:
        """Return the values for some texts of each of its spans."""
        if self.is_escaped:
            texts = fast_decode()('["' + '","'.join(texts) + '"]')
        if self.prefix or self.suffix:
            texts = [f"{self.prefix}{text}{self.suffix}" for text in texts]
        if self.rest:
            texts = list(map(add, texts, self.rest.values(*further)))
        return self.convert(texts) if self.convert else texts


class CopiedText(NamedTuple):
    """The lines of all copies in one log. `numbers`, `starts` and `layouts` have a row for each.

    Attributes:
        starts: the offset of each line in the `text`.
        layouts: for each line, its row in the matrices of `spans`.
        spans: for each part, the offsets at which it starts and ends within the lines of each layout.
    """

    library: ctypes.CDLL
    text: Bytes
    numbers: Numbers
    starts: Numbers
    layouts: Numbers
    spans: Mapping[str, Matrix]

    def column(self, cut: Cut, rows: Numbers) -> CodedColumn:
        """Return a value of some lines. Each distinct text is converted once."""
        if cut.own_time:
            both = (self.column(one, rows).values() for one in (cut._replace(own_time=None), cut.own_time))
            return CodedColumn.of(times_of_writing(*both))
        offsets = self.starts[rows]
        bounds = [[offsets + column[self.layouts[rows]] for column in self.spans[part].T] for part in cut.parts]
        numbered = [number_spans(self.library, self.text, starts, ends) for starts, ends in bounds]
        codes, firsts = dense_codes([codes for codes, _ in numbered]) if cut.rest else numbered[0]
        joined = (join_spans(self.library, self.text, starts[firsts], ends[firsts]) for starts, ends in bounds)
        return CodedColumn(codes, cut.values(*(texts.decode().split("\n")[:-1] for texts in joined)))

    def value(self, cut: Cut, row: int) -> Any:
        """Return a value of one line."""
        if cut.own_time or cut.rest:
            return self.column(cut, np.array([row])).table[0]
        offset = self.starts.item(row)
        start, end = self.spans[cut.part][self.layouts.item(row)].tolist()
        return cut.values([str(self.text.data[offset + start : offset + end], "utf-8")])[0]


class Copies(NamedTuple):
    """The lines for which an example stands, as `rows` of a text. They differ only in the keys of `cuts`."""

    text: CopiedText
    rows: Numbers
    cuts: Mapping[str, Cut]

    @property
    def numbers(self) -> Numbers:
        """The numbers of those lines."""
        return self.text.numbers[self.rows]


class Example(Protocol):
    """A record. If it has `copies`, it is the first of them."""

    number: int
    record: dict[str, Any]
    copies: Copies | None


class RecordTable[SomeExample: Example]:
    """The records of some examples and of all their copies, in the order of the log.

    Args:
        examples: in that order too.
        unusual: the numbers of the copies that have a word which no earlier one has.

    Attributes:
        numbers: the line of each record.
        owners: for each record, the index of its example.
    """

    def __init__(self, examples: Sequence[SomeExample], unusual: Sequence[int] = ()) -> None:
        self.examples = examples
        self._unusual = unusual
        alone = [at for at, one in enumerate(examples) if one.copies is None]
        groups = [(at, one.copies) for at, one in enumerate(examples) if one.copies is not None]
        numbers = [np.array([examples[at].number for at in alone], np.int32)]
        owners = [np.array(alone, np.int32)]
        rows = [np.full(len(alone), -1, np.int32)]
        for at, copies in groups:
            numbers.append(copies.numbers)
            owners.append(np.full(len(copies.rows), at, np.int32))
            rows.append(copies.rows.astype(np.int32))
        # An export has no copies, and its order need not be that of its lines.
        order = np.argsort(np.concatenate(numbers), kind="stable") if groups else np.arange(len(alone))
        self.numbers: Numbers = np.concatenate(numbers)[order]
        self.owners: Numbers = np.concatenate(owners)[order]
        self._rows: Numbers = np.concatenate(rows)[order]

    def __len__(self) -> int:
        return len(self.numbers)

    def example_of(self, position: int) -> SomeExample:
        """Return the example of a record."""
        owner: int = self.owners.item(position)
        return self.examples[owner]

    def own_values(self, position: int, keys: Container[str]) -> dict[str, Any]:
        """Return those of some values in which a copy may differ from its example."""
        copies = self.example_of(position).copies
        if copies is None:
            return {}
        row = self._rows.item(position)
        return {key: copies.text.value(cut, row) for key, cut in copies.cuts.items() if key in keys}

    def column(self, key: str, positions: Numbers) -> CodedColumn:
        """Return a value in which some copies of one example differ, or one that some other records all have."""
        if copies := self.example_of(positions.item(0)).copies:
            return copies.text.column(copies.cuts[key], self._rows[positions])
        values = [self.examples[owner].record[key] for owner in self.owners[positions].tolist()]
        if not isinstance(values[0], str | int):
            return CodedColumn.of(values)
        distinct = Numbering()
        return CodedColumn(np.fromiter(distinct.numbers(values), np.int64, len(values)), distinct.known)

    def records(self, positions: Sequence[int] | Numbers) -> Iterator[tuple[int, dict[str, Any]]]:
        """Yield some records with their line numbers. The caller must not change them."""
        for position in map(int, positions):
            record = self.example_of(position).record
            if own := self.own_values(position, record):
                record = {key: own.get(key, value) for key, value in record.items()}
            yield self.numbers.item(position), record

    def within(self, lines: LineNumbers) -> Numbers:
        """Return the positions of the records in a part of the log."""
        if not self._is_sorted:
            return np.flatnonzero([number in lines for number in self.numbers.tolist()])
        bounds = np.searchsorted(self.numbers, [(one.start, one.stop) for one in lines.ranges()]).tolist()
        return np.concatenate([np.arange(0), *(np.arange(*pair) for pair in bounds)])

    @cached_property
    def _is_sorted(self) -> bool:
        return bool((np.diff(self.numbers) >= 0).all())

    def telling(self, count: int) -> Numbers:
        """Return the positions of the first records, and of each that may differ from all earlier in more than data."""
        is_telling = np.isin(self.numbers, [*(one.number for one in self.examples), *self._unusual])
        is_telling[:count] = True
        return np.flatnonzero(is_telling)
