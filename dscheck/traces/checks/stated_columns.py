"""The events of a stated meaning as columns of codes, so that a check builds objects only for the few that differ.

n1 decides a at index 0x10        node 0    entry 0    rank 1
n2 decides a at index 16          node 1    entry 0    rank 1
n2 decides b at index 7           node 1    entry 1    rank 0
"""

from collections.abc import Callable, Hashable, Sequence
from itertools import count
from typing import Any

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import CodedColumn, Numbering, packed
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.events.stated_values import integer_in, text_of, without_zero_fraction

_OWN_KEYS = frozenset({str, int, type(None)})  # As keys of a dict, 1.0 and True would be 1.


class StatedColumns:
    """Some events of a trace, in its order. A *row* is a position in these columns.

    Attributes:
        at: the position of each in the trace.
        nodes: its table has all nodes of the trace.
    """

    def __init__(self, trace: Trace, chosen: Marks) -> None:
        self._events = packed(trace.events)
        self.at = np.flatnonzero(chosen)
        names, codes = self._events.nodes()
        self.nodes = CodedColumn(codes[self.at], names)
        self.seq = self._events.numbers("seq")[self.at]

    def values(self, key: str) -> list[Any]:
        """Return an entry of each event's `other`, or None."""
        values: list[Any] = self._events.field_values(key)[self.at].tolist()
        return values

    def column(self, key: str) -> CodedColumn:
        """Return the same as codes."""
        return coded(self.values(key))

    def entry_column(self, key: str) -> CodedColumn:
        """Like `column`, but read `10.0` as `10` at a node whose entries all have that form, unlike those of another.

        pandas writes a column of integers so if it has a gap. A single `1.0` may be a version, and stays.
        """
        column = self.column(key)
        is_float = np.fromiter((without_zero_fraction(one) is not one for one in column.table), bool, len(column.table))
        if is_float.all() or not is_float.any():
            return column
        has_entry = column.codes >= 0
        nodes, codes = self.nodes.codes[has_entry], column.codes[has_entry]
        has_floats = varying(nodes, codes, len(self.nodes.table))
        has_floats[nodes[~is_float[codes]]] = False
        rows = zip(column.values(), has_floats[self.nodes.codes].tolist(), strict=True)
        return coded([without_zero_fraction(entry) if is_of_floats else entry for entry, is_of_floats in rows])


def coded(values: Sequence[Any]) -> CodedColumn:
    """Encode some values, with -1 for None. Equal codes imply equal values, but `1` and `"1"` have two codes."""
    keys: Sequence[Hashable] = values
    if not _OWN_KEYS.issuperset(map(type, values)):
        keys = [value if type(value) in _OWN_KEYS else (frozen(value), text_of(value)) for value in values]
    first_rows: dict[Hashable, int] = {None: -1}
    firsts = np.fromiter(map(first_rows.setdefault, keys, count()), np.int64, len(keys))
    distinct = np.flatnonzero(firsts == np.arange(len(keys)))
    codes = np.full(len(keys) + 1, -1)  # The last entry serves -1 (None).
    codes[distinct] = np.arange(len(distinct))
    return CodedColumn(codes[firsts], list(map(values.__getitem__, distinct.tolist())))


def value_at(column: CodedColumn, row: int) -> Any:
    """Return the value of a row, or None."""
    code = column.codes[row]
    return None if code < 0 else column.table[code]


def converted(column: CodedColumn, convert: Callable[[Any], Hashable]) -> CodedColumn:
    """Convert each distinct value once. Those with equal results get one code."""
    numbering = Numbering()
    codes = column.translated(numbering.numbers(list(map(convert, column.table))), -1)
    return CodedColumn(codes, numbering.known)


def ranked(indices: CodedColumn) -> tuple[CodedColumn, list[int]]:
    """Parse indices, and number them in ascending order. Those that are names follow, as text.

    Returns:
        That column, and the integers with which its table begins.
    """
    parsed = [text_of(index) if (number := integer_in(index)) is None else number for index in indices.table]
    distinct = dict.fromkeys(parsed)
    numbers = sorted(index for index in distinct if isinstance(index, int))
    table = [*numbers, *(index for index in distinct if isinstance(index, str))]
    ranks = dict(zip(table, count()))
    return CodedColumn(indices.translated(map(ranks.__getitem__, parsed), -1), table), numbers


def varying(keys: Numbers, values: Numbers, limit: int) -> Marks:
    """Return for each key in `range(limit)` whether its rows have several values."""
    samples = np.zeros(limit, values.dtype)
    samples[keys] = values
    varies = np.zeros(limit, bool)
    varies[keys[values != samples[keys]]] = True
    return varies
