"""Vectorized check that a matrix of vector clocks belongs to some execution.

A clock describes the causal past of its event. The clocks are valid if and only if each node's own entry
increases by one, no entry decreases, and every entry that increases refers to an existing event with a strictly
smaller clock. Every past is then causally closed and acyclic.

C. Fidge: Timestamps in message-passing systems that preserve the partial ordering. ACSC 1988.

F. Mattern: Virtual time and global states of distributed systems. 1989.
"""

from collections.abc import Iterable, Iterator

from dscheck.base.record import record
from dscheck.traces.events.arrays import Matrix, Numbers, distinct_numbers, np
from dscheck.traces.finding_kinds import FindingKind

# Earlier errors can cause later ones.
_PRECEDENCE = (
    FindingKind.GAP,
    FindingKind.BACKWARDS,
    FindingKind.DANGLING_REFERENCE,
    FindingKind.CYCLE,
    FindingKind.NOT_CAUSALLY_CLOSED,
    FindingKind.KNOWS_TOO_MUCH,
)

_MAX_MISSING = 10
_CHUNK = 1 << 13  # rows at a time: the working set stays in the processor's cache


@record
class VectorFault:
    """An invalid clock entry.

    Attributes:
        kind: `duplicate`, or one of `_PRECEDENCE`.
        found: the value at `row` and `column`.
        other: the row that it conflicts with (the previous event, the referenced event or the send), or -1.
        expected: the exact value, a lower bound (`backwards`, `not causally closed`) or an upper bound.
    """

    kind: FindingKind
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
        missing: for a trace with gaps, the column and the value of the first references to missing events.
        missing_count: the total number of such references.
    """

    fault: VectorFault | None
    learned: int
    missing: tuple[tuple[int, int], ...] = ()
    missing_count: int = 0


def check_vectors(vectors: Matrix, starts: Numbers, *, gaps: bool = False) -> VectorResult:
    """Check every clock of a trace.

    Args:
        vectors: one row per event and one column per node, sorted by node and program order.
        starts: node `h` has the rows from `starts[h]` up to `starts[h + 1]`.
        gaps: events may be missing, so own entries may skip numbers and references may dangle.
    """
    nodes = np.repeat(np.arange(len(starts) - 1), np.diff(starts))
    own = vectors[np.arange(len(vectors)), nodes].astype(np.int64)
    if (fault := _own_entry_fault(nodes, own, gaps=gaps)) is not None:
        return VectorResult(fault, 0)
    faults: list[VectorFault] = []
    learned = missing_count = 0
    missing: list[tuple[int, int]] = []
    for node, first, block, before in _chunks(vectors, starts):
        if (fell := block < before).any():
            cell = np.argwhere(fell)[0]
            row, found, least = first + int(cell[0]), int(block[*cell]), int(before[*cell])
            faults.append(VectorFault(FindingKind.BACKWARDS, row, int(cell[1]), found, row - 1, least))
        grew = block > before
        grew[:, node] = False
        at, column = np.divmod(np.flatnonzero(grew), block.shape[1])
        value = block[at, column].astype(np.int64)
        causes = _last_rows(own, starts, column, value, gaps=gaps)
        has_cause = causes >= starts[column]
        lost = np.flatnonzero(~has_cause | (own[causes] != value))
        learned += len(at)
        if gaps:
            missing_count += len(lost)
            missing += [(int(column[one]), int(value[one])) for one in lost[: _MAX_MISSING - len(missing)]]
        for one in () if gaps else lost[:1]:
            size = int(np.diff(starts)[column[one]])
            faults.append(
                VectorFault(
                    FindingKind.DANGLING_REFERENCE, first + int(at[one]), int(column[one]), int(value[one]), -1, size
                )
            )
        faults += _reference_faults(vectors, node, first + at[has_cause], causes[has_cause])
    return VectorResult(primary_fault(faults), learned, tuple(missing), missing_count)


def primary_fault(faults: Iterable[VectorFault]) -> VectorFault | None:
    """Return the first error of the kind with the highest precedence."""
    return min(faults, key=lambda one: _PRECEDENCE.index(one.kind), default=None)


def _own_entry_fault(nodes: Numbers, own: Numbers, *, gaps: bool) -> VectorFault | None:
    """Find the first own entry that decreases, or else the first that does not follow its predecessor."""
    is_first = np.diff(nodes, prepend=-1) != 0
    before = np.where(is_first, 0, np.roll(own, 1))
    if not (is_wrong := own <= before if gaps else own != before + 1).any():
        return None
    falls = own < before
    row = int((falls if falls.any() else is_wrong).argmax())
    if falls[row]:
        kind = FindingKind.BACKWARDS
    elif own[row] > before[row] or is_first[row]:
        kind = FindingKind.GAP
    else:
        kind = FindingKind.DUPLICATE
    return VectorFault(
        kind, row, int(nodes[row]), int(own[row]), -1 if is_first[row] else row - 1, int(before[row]) + 1
    )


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


def _last_rows(own: Numbers, starts: Numbers, nodes: Numbers, entries: Numbers, *, gaps: bool) -> Numbers:
    """Return, elementwise, the last row of a node that an entry counts, or else the row before its first."""
    counts = np.clip(entries, 0, np.diff(starts)[nodes])
    for node in distinct_numbers(nodes) if gaps else ():
        counts[nodes == node] = own[starts[node] : starts[node + 1]].searchsorted(entries[nodes == node], "right")
    rows: Numbers = starts[nodes] + counts - 1
    return rows


def _reference_faults(vectors: Matrix, node: int, effects: Numbers, causes: Numbers) -> Iterator[VectorFault]:
    """Check that some rows of one node have strictly greater clocks than the rows that they refer to."""
    known = vectors.take(causes, axis=0)  # several times faster than indexing, for narrow rows
    mine = vectors.take(effects, axis=0)
    for at in np.flatnonzero(known[:, node] >= mine[:, node])[:1]:
        yield VectorFault(
            FindingKind.CYCLE, int(effects[at]), node, int(known[at, node]), int(causes[at]), int(mine[at, node]) - 1
        )
    lacks = known > mine
    lacks[:, node] = False
    if lacks.any():
        bad, column = np.argwhere(lacks)[0].tolist()
        found, least = int(mine[bad, column]), int(known[bad, column])
        yield VectorFault(FindingKind.NOT_CAUSALLY_CLOSED, int(effects[bad]), column, found, int(causes[bad]), least)
