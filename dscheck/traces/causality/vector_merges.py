"""Checks that each vector clock is the merge of the previous one at its node and the one that it received, if any.

An event without a clock still has bounds on it, which follow from the events before it and from the next clock at its
node. Its lower bound is what it certainly knows. Its upper bound covers every send that it may have received.
"""

from collections.abc import Iterator
from functools import cached_property

from dscheck.traces.causality.columns import TableTooLarge, columns_of, require_memory
from dscheck.traces.causality.happens_before import HappensBefore, happens_before, may_receive
from dscheck.traces.causality.messages import Matching
from dscheck.traces.causality.possible_sends import possible_sends
from dscheck.traces.causality.vector_rules import VectorFault, primary_fault
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import marks_of
from dscheck.traces.finding_kinds import FindingKind

_UNKNOWN_SOURCE = -2  # what the event received is not recorded
_NOTHING_RECEIVED = -1
_UNLIMITED = 1 << 62
_CHUNK = 1 << 13  # rows at a time: the working set stays in the processor's cache


class Merges:
    """The clocks of a trace with their sources. Rows are those of its `Columns`.

    Raises:
        TableTooLarge: the bounds do not fit in memory.
    """

    def __init__(self, trace: Trace, matching: Matching) -> None:
        self._columns = columns = columns_of(trace)
        self._gaps = trace.header.gaps
        self._stamped = marks_of(trace.events, "vector")[columns.index]
        self._source = np.where(may_receive(trace)[columns.index], _UNKNOWN_SOURCE, _NOTHING_RECEIVED)
        self._source[columns.row[matching.send_of.deliveries]] = columns.row[matching.send_of.sends]
        self._is_whole = bool(self._stamped.all())
        self._lower = self._upper = columns.recorded_vectors
        if not self._is_whole:
            self._bound_missing_clocks(trace, matching)
        self._choose_copies(matching)

    def _bound_missing_clocks(self, trace: Trace, matching: Matching) -> None:
        """Fill in the bounds of the anchors: the rows that have a clock or may receive one. The others follow."""
        columns = self._columns
        count = len(columns.index)
        require_memory(2 * count, len(columns.nodes))
        self._lower = np.zeros((count, len(columns.nodes)), np.int64)
        self._lower[self._stamped] = columns.recorded_vectors
        self._upper = self._lower.copy()
        is_anchor = self._stamped | (self._source != _NOTHING_RECEIVED)
        last = np.maximum.accumulate(np.where(is_anchor, np.arange(count), -1))
        self._anchor = np.where(last >= columns.starts[columns.node], last, -1)
        self._bound_own_entries()
        edges = matching.edges()
        cause = np.full(count, -1)
        cause[columns.row[edges.deliveries]] = columns.row[edges.sends]
        copies = {
            int(columns.row[got]): columns.row[possible_sends(trace).by_times(got, assumed=False)].tolist()
            for got in matching.candidates
            if not self._stamped[columns.row[got]]
        }
        missing = np.flatnonzero(is_anchor & ~self._stamped)
        self._upper[missing] = _UNLIMITED  # A later copy may follow a delivery that is not bounded yet.
        order = happens_before(trace)
        if isinstance(order, HappensBefore):
            missing = missing[np.argsort(order.heights()[columns.index[missing]], kind="stable")]
        elif not order.cycle:
            raise TableTooLarge(order.reason)
        else:  # The cycle is reported later. Without an order, the sends of these deliveries count as unknown.
            cause[:] = -1
            copies = {}
            self._source[missing] = _UNKNOWN_SOURCE
        for row in missing.tolist():
            self._bound_delivery(row, int(cause[row]), copies.get(row, []))

    def _bound_own_entries(self) -> None:
        """Bound the own entry of each row by the clocks before and after it. A row without one adds 0 or 1."""
        columns = self._columns
        rows = np.arange(len(columns.index))
        own = self._lower[rows, columns.node]
        last = np.maximum.accumulate(np.where(self._stamped, rows, columns.starts[columns.node] - 1))
        least = np.where(last >= columns.starts[columns.node], own[last], 0)
        most = least + rows - last
        later = np.minimum.accumulate(np.where(self._stamped, rows, len(rows))[::-1])[::-1]
        is_bounded = ~self._stamped & (later < columns.starts[columns.node + 1]) & (not self._gaps)
        self._next = later = np.where(is_bounded, later, -1)
        self._most_own = np.where(is_bounded, np.minimum(most, own[later] - 1), most)
        self._least_own = np.where(is_bounded, np.clip(own[later] - (later - rows), least, self._most_own), least)

    def _bound_delivery(self, row: int, cause: int, copies: list[int]) -> None:
        node = self._columns.node[row]
        lower, upper = self._bounds_of(row - 1, node)
        if cause >= 0:
            least, most = self._bounds_of(cause, self._columns.node[cause])
            lower = np.maximum(lower, least)
            upper = np.maximum(upper, most)
        for copy in copies:
            upper = np.maximum(upper, self._bounds_of(copy, self._columns.node[copy])[1])
        if self._source[row] == _UNKNOWN_SOURCE and not copies:
            upper[:] = _UNLIMITED
        if (later := self._next[row]) >= 0:
            upper = np.clip(self._lower[later], lower, upper)
            upper[node] = lower[node]
            if self._anchor[later - 1] == row and self._source[later] == _NOTHING_RECEIVED:
                lower = upper  # Nothing else can have brought what that clock knows.
        self._lower[row] = lower
        self._upper[row] = upper

    def _bounds_of(self, row: int, node: int) -> tuple[Numbers, Numbers]:
        """Compute `_bounds` for one row of a node, or for the row before its first."""
        start = self._columns.starts[node]
        anchor = self._anchor[row] if row >= start else -1
        lower = self._lower[anchor].copy() if anchor >= 0 else np.zeros_like(self._lower[0])
        upper = (self._upper[anchor] if anchor >= 0 else lower).copy()
        if row >= start:
            lower[node], upper[node] = max(lower[node], self._least_own[row]), self._most_own[row]
        return lower, upper

    def _bounds(self, rows: Numbers, exist: Marks) -> tuple[Numbers, Numbers]:
        """Return the least and the greatest possible clocks of some rows. They are zero where `exist` is false."""
        rows = np.where(exist, rows, 0)
        if self._is_whole:
            clocks = self._lower.take(rows, axis=0)
            clocks *= exist[:, None]
            return clocks, clocks
        anchors = self._anchor[rows]
        lower = self._lower.take(anchors, axis=0)
        upper = self._upper.take(anchors, axis=0)
        lower[(anchors < 0) | ~exist] = upper[(anchors < 0) | ~exist] = 0
        own = np.arange(len(rows)), self._columns.node[rows]
        lower[own] = np.maximum(lower[own], exist * self._least_own[rows])
        upper[own] = exist * self._most_own[rows]
        return lower, upper

    def _previous(self, rows: Numbers) -> tuple[Numbers, Numbers]:
        return self._bounds(rows - 1, rows > self._columns.starts[self._columns.node[rows]])

    def _choose_copies(self, matching: Matching) -> None:
        """Give each delivery of a message with several sends the copy that explains its clock best."""
        columns = self._columns
        for delivery, copies in matching.candidates.items():
            row = columns.row[delivery]
            if self._stamped[row]:
                self._source[row] = self._best_copy(row, columns.row[list(copies)])

    def _best_copy(self, row: int, copies: Numbers) -> int:
        """Return a send that explains the clock, or else the last one that the clock includes, or else the first."""
        node = self._columns.node[row]
        mine = self._lower[row].copy()
        mine[node] -= 1
        lower, upper = self._bounds(copies, np.ones(len(copies), bool))
        upper = np.maximum(upper, self._previous(np.array([row]))[1])
        upper[:, node] = mine[node]
        is_included = (lower <= mine).all(axis=1)
        candidates = (copies[is_included & (mine <= upper).all(axis=1)], copies[is_included][::-1], copies)
        return int(next(found[0] for found in candidates if len(found)))

    def count_deliveries(self) -> int:
        """Return the number of deliveries with a clock and a known send."""
        return int((self._stamped & (self._source >= 0)).sum())

    def count_unexplained(self) -> int:
        """Return the number of clocks that learn of another node from an unknown source, which nothing bounds."""
        rows = np.flatnonzero(self._stamped & (self._source == _UNKNOWN_SOURCE))
        grew = self._lower[rows] > self._previous(rows)[1]
        grew[np.arange(len(rows)), self._columns.node[rows]] = False
        return int(grew.any(axis=1).sum())

    def first_fault(self) -> VectorFault | None:
        """Return the first error of the kind with the highest precedence. The clocks must be valid by themselves."""
        rows = np.flatnonzero(self._stamped & ((self._source != _UNKNOWN_SOURCE) | (not self._is_whole)))
        chunks = (rows[first : first + _CHUNK] for first in range(0, len(rows), _CHUNK))
        return primary_fault(fault for chunk in chunks for fault in self._faults(chunk))

    def _faults(self, rows: Numbers) -> Iterator[VectorFault]:
        source = self._source[rows]
        own = np.arange(len(rows)), self._columns.node[rows]
        mine = self._lower.take(rows, axis=0)
        least_before, most_before = self._previous(rows)
        least_sent, most_sent = self._bounds(source, source >= 0)
        least = np.maximum(least_before, least_sent)
        most = least if self._is_whole else np.maximum(most_before, most_sent)

        def faults(kind: FindingKind, wrong: Marks, expected: Numbers, others: Numbers) -> Iterator[VectorFault]:
            if wrong.any():
                at, column = divmod(int(wrong.argmax()), wrong.shape[1])
                found, limit = int(mine[at, column]), int(expected[at, column])
                yield VectorFault(kind, int(rows[at]), column, found, int(others[at]), limit)

        if (cyclic := least[own] >= mine[own]).any():
            at = int(cyclic.argmax())
            row, node = int(rows[at]), int(own[1][at])
            other = source[at] if least_sent[at, node] >= mine[at, node] else row - 1
            yield VectorFault(FindingKind.CYCLE, row, node, int(least[at, node]), int(other), int(mine[at, node]) - 1)
        if (lacks := mine < least).any():
            is_sent = (least_sent == least)[own[0], lacks.argmax(axis=1)]
            yield from faults(FindingKind.NOT_CAUSALLY_CLOSED, lacks, least, np.where(is_sent, source, rows - 1))
        exceeds = mine > most
        exceeds[own] = False
        exceeds[source == _UNKNOWN_SOURCE] = False
        if self._gaps:
            follows = (least_before[own] == most_before[own]) & (mine[own] == least_before[own] + 1)
            exceeds[~(follows & (source >= 0) & self._stamped[source])] = False
            # A missing send with the same id may have brought the surplus, if that includes a missing event.
            at_row, column = np.nonzero(exceeds)
            exceeds[at_row[~self._are_recorded(column, mine[at_row, column])]] = False
        yield from faults(FindingKind.KNOWS_TOO_MUCH, exceeds, most, source)
        if not self._is_whole and not self._gaps:
            skips = np.zeros(mine.shape, bool)
            skips[own] = mine[own] > most_before[own] + 1
            yield from faults(FindingKind.GAP, skips, most_before + 1, np.where(most_before[own] > 0, rows - 1, -1))
            starts = self._columns.starts
            sizes = np.broadcast_to(np.minimum(np.diff(starts), self._most_own[starts[1:] - 1]), mine.shape)
            yield from faults(FindingKind.DANGLING_REFERENCE, mine > sizes, sizes, np.full(len(rows), -1))
            yield from self._unclosed_references(rows, (mine > least_before) & (mine <= sizes))

    def _are_recorded(self, nodes: Numbers, entries: Numbers) -> Marks:
        """Return, elementwise, whether a node has a clock with that entry of its own."""
        events = zip(nodes.tolist(), entries.tolist(), strict=True)
        return np.array([event in self._own_entries for event in events], bool)

    @cached_property
    def _own_entries(self) -> set[tuple[int, int]]:
        rows = np.flatnonzero(self._stamped)
        nodes = self._columns.node[rows]
        return set(zip(nodes.tolist(), self._lower[rows, nodes].tolist(), strict=True))

    @cached_property
    def _greatest_numbers(self) -> Numbers:
        """The greatest own entry of each row plus the first row of its node, which ascends over all nodes."""
        columns = self._columns
        numbers: Numbers = columns.starts[columns.node] + np.minimum(self._most_own, columns.rank())
        return numbers

    def _unclosed_references(self, rows: Numbers, grew: Marks) -> Iterator[VectorFault]:
        """Find a clock that counts an event without a clock, but lacks a part of that event's past."""
        at, column = np.nonzero(grew)
        mine = self._lower.take(rows[at], axis=0)
        # The counted event is no earlier than the first row of its node whose own entry can be that large.
        counted = self._greatest_numbers.searchsorted(self._columns.starts[column] + mine[np.arange(len(at)), column])
        least, _ = self._bounds(counted, column != self._columns.node[rows[at]])
        if (lacks := mine < least).any():
            bad, entry = divmod(int(lacks.argmax()), lacks.shape[1])
            found, expected = int(mine[bad, entry]), int(least[bad, entry])
            yield VectorFault(
                FindingKind.NOT_CAUSALLY_CLOSED, int(rows[at[bad]]), entry, found, int(counted[bad]), expected
            )
