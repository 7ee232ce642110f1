"""Vectorized check that a matrix of vector clocks belongs to some execution.

A clock describes the causal past of its event. The clocks are valid if and only if each node's own entry
increases by one, no entry decreases, and every entry that increases refers to an existing event with a strictly
smaller clock. Every past is then causally closed and acyclic.

C. Fidge: Timestamps in message-passing systems that preserve the partial ordering. ACSC 1988.

F. Mattern: Virtual time and global states of distributed systems. 1989.
"""

from collections.abc import Iterator

from dscheck.base.record import record
from dscheck.traces.events.arrays import Marks, Matrix, Numbers, np

GAP = "gap"
DUPLICATE = "duplicate"
BACKWARDS = "backwards"
DANGLING = "dangling reference"
CYCLE = "cycle"
NOT_CLOSED = "not causally closed"
TOO_MUCH = "knows too much"
_PRECEDENCE = (BACKWARDS, DANGLING, CYCLE, NOT_CLOSED, TOO_MUCH)  # earlier errors can cause later ones

_CHUNK = 1 << 13  # rows at a time: the working set stays in the processor's cache


@record
class VectorFault:
    """An invalid clock entry.

    Attributes:
        kind: GAP, DUPLICATE, BACKWARDS, DANGLING, CYCLE, NOT_CLOSED or TOO_MUCH.
        found: the value at `row` and `column`.
        other: the row that it conflicts with (the previous event, the referenced event or the send), or -1.
        expected: the exact value, a lower bound (BACKWARDS, NOT_CLOSED) or an upper bound.
    """

    kind: str
    row: int
    column: int
    found: int
    other: int
    expected: int


@record
class VectorResult:
    """The result of checking a clock matrix.

    Attributes:
        fault: the first error of the kind with the highest precedence, if any.
        learned: the number of increases in entries other than an event's own.
        missing: for a trace with gaps, (row, column, value) of up to 100 references to missing events.
        missing_count: the total number of such references.
    """

    fault: VectorFault | None
    learned: int
    missing: tuple[tuple[int, int, int], ...] = ()
    missing_count: int = 0


def check_vectors(vectors: Matrix, starts: Numbers, *, gaps: bool = False) -> VectorResult:
    """Check every clock of a trace.

    Args:
        vectors: one row per event and one column per node, sorted by node and program order.
        starts: node `h` has the rows from `starts[h]` up to `starts[h + 1]`.
        gaps: events may be missing, so own entries may skip numbers and references may dangle.
    """
    fault = _own_entries(vectors, starts, gaps=gaps)
    if fault is not None:
        return VectorResult(fault, 0)
    faults: dict[str, VectorFault] = {}
    learned = 0
    missing_count = 0
    missing: list[tuple[int, int, int]] = []
    lookup = _Lookup(vectors, starts) if gaps else None
    for node, first, block, before in _chunks(vectors, starts):
        references = _references(vectors, starts, node, first, block, before, lookup)
        learned += references.learned
        missing_count += references.missing_count
        missing += references.missing[: 100 - len(missing)]
        for error in references.faults:
            faults.setdefault(error.kind, error)
    worst = next((faults[kind] for kind in _PRECEDENCE if kind in faults), None)
    return VectorResult(worst, learned, tuple(missing), missing_count)


def _own_entries(vectors: Matrix, starts: Numbers, *, gaps: bool) -> VectorFault | None:
    """Find the first event whose own entry does not follow that of its predecessor."""
    late: VectorFault | None = None
    for node in range(len(starts) - 1):
        start = int(starts[node])
        end = int(starts[node + 1])
        own = vectors[start:end, node].astype(np.int64)
        steps = np.diff(own, prepend=0)
        wrong = np.flatnonzero(steps <= 0 if gaps else steps != 1)
        if not len(wrong):
            continue
        back = np.flatnonzero(steps < 0)
        at = int(back[0] if len(back) else wrong[0])
        step = int(steps[at])
        kind = BACKWARDS if step < 0 else GAP if step > 1 or at == 0 else DUPLICATE
        expected = int(own[at] - step) + 1
        fault = VectorFault(kind, start + at, node, int(own[at]), start + at - 1 if at else -1, expected)
        if kind == BACKWARDS:
            return fault
        late = late or fault
    return late


def _chunks(vectors: Matrix, starts: Numbers) -> Iterator[tuple[int, int, Matrix, Matrix]]:
    """Yield blocks of rows as (node, first row, their clocks, the clocks of their predecessors)."""
    for node in range(len(starts) - 1):
        start = int(starts[node])
        end = int(starts[node + 1])
        for first in range(start, end, _CHUNK):
            block = vectors[first : min(first + _CHUNK, end)]
            if first > start:
                before = vectors[first - 1 : first - 1 + len(block)]
            else:
                before = np.concatenate([np.zeros_like(block[:1]), block[:-1]])
            yield node, first, block, before


class _Lookup:
    """Resolves clock entries to rows in a trace with gaps."""

    def __init__(self, vectors: Matrix, starts: Numbers) -> None:
        self.starts = starts
        self.own = [
            np.ascontiguousarray(vectors[starts[node] : starts[node + 1], node]) for node in range(len(starts) - 1)
        ]

    def rows(self, columns: Numbers, values: Numbers) -> tuple[Numbers, Marks]:
        """Return the last row of each node up to the given number (or -1), and whether it has exactly that number."""
        rows = np.full(len(columns), -1)
        exact = np.zeros(len(columns), bool)
        for node in np.unique(columns):
            mine = np.flatnonzero(columns == node)
            at = np.searchsorted(self.own[node], values[mine], "right") - 1
            found = at >= 0
            rows[mine[found]] = at[found] + self.starts[node]
            exact[mine[found]] = self.own[node][at[found]] == values[mine[found]]
        return rows, exact


@record
class _ReferenceResult:
    """The result of checking the references in a block of rows."""

    faults: tuple[VectorFault, ...]
    learned: int
    missing: list[tuple[int, int, int]]
    missing_count: int


def _references(
    vectors: Matrix,
    starts: Numbers,
    node: int,
    first: int,
    block: Matrix,
    before: Matrix,
    lookup: _Lookup | None,
) -> _ReferenceResult:
    """Check that every increased entry refers to an event with a strictly smaller clock."""
    faults: list[VectorFault] = []
    width = block.shape[1]
    fell = block < before
    if fell.any():
        at, column = divmod(int(np.flatnonzero(fell)[0]), width)
        least = int(before[at, column])
        faults.append(VectorFault(BACKWARDS, first + at, column, int(block[at, column]), first + at - 1, least))
    grew = block > before
    grew[:, node] = False
    cells = np.flatnonzero(grew)
    at = cells // width
    column = cells - at * width
    value = block[at, column].astype(np.int64)
    missing: list[tuple[int, int, int]] = []
    missing_count = 0
    if lookup is None:
        wrong = value > (starts[1:] - starts[:-1])[column]
        if wrong.any():
            bad = int(np.flatnonzero(wrong)[0])
            where = int(column[bad])
            most = int(starts[where + 1] - starts[where])
            faults.append(VectorFault(DANGLING, first + int(at[bad]), where, int(value[bad]), -1, most))
            at = at[~wrong]
            column = column[~wrong]
            value = value[~wrong]
        rows = starts[column] + value - 1
    else:
        rows, exact = lookup.rows(column, value)
        lost = np.flatnonzero(~exact)
        missing_count = len(lost)
        missing = [(first + int(at[position]), int(column[position]), int(value[position])) for position in lost[:100]]
        there = rows >= 0
        rows = rows[there]
        at = at[there]
        column = column[there]
    known = vectors.take(rows, axis=0)  # several times faster than indexing, for narrow rows
    mine = block.take(at, axis=0)
    cyclic = known[:, node] >= mine[:, node]
    if cyclic.any():
        bad = int(np.flatnonzero(cyclic)[0])
        own = int(mine[bad, node])
        faults.append(VectorFault(CYCLE, first + int(at[bad]), node, int(known[bad, node]), int(rows[bad]), own - 1))
    more = known > mine
    more[:, node] = False
    if more.any():
        bad, where = divmod(int(np.flatnonzero(more)[0]), width)
        least = int(known[bad, where])
        faults.append(
            VectorFault(NOT_CLOSED, first + int(at[bad]), where, int(mine[bad, where]), int(rows[bad]), least)
        )
    return _ReferenceResult(tuple(faults), len(cells), missing, missing_count)
