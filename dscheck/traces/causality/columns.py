"""A columnar view of a trace, for vectorized checks.

Each event is a row. Rows are sorted by node, then by sequence number, then by position in the file. Vector clocks
form a matrix with one column per node.
"""

from collections.abc import Callable, Sequence
from functools import cached_property, wraps
from itertools import pairwise
from typing import cast

from dscheck.base.limits import default_memory_limit
from dscheck.base.record import record
from dscheck.host.memory import resident_bytes
from dscheck.traces.events.arrays import Numbers, grouped_order, np
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import PackedEvents, packed

_CLAMP = 1 << 62
_ALWAYS_FITS = 1 << 28  # bytes


class TableTooLarge(Exception):
    """The matrix of vector clocks does not fit in memory."""


def require_memory(rows: int, width: int) -> None:
    """Check that a matrix of 64-bit integers fits in memory, before allocating it gets the process killed.

    Raises:
        TableTooLarge: it does not fit.
    """
    needed = 8 * rows * width
    if needed < _ALWAYS_FITS:
        return
    free = default_memory_limit() - resident_bytes()
    if needed > free:
        raise TableTooLarge(
            f"the vector clocks of this trace with {width:,} nodes need {needed / 2**30:,.1f} GiB of memory, but only "
            f"{max(0, free) / 2**30:,.1f} GiB is available; verify a part of the trace"
        )


@record
class Columns:
    """The events of a trace, sorted into rows.

    Attributes:
        nodes: the clock columns: all nodes named by the header, the events or their clocks.
        events: the events in file order.
        index: maps a row to the index of its event.
        row: maps the index of an event to its row.
        node: maps a row to the column of its node.
        starts: node `h` has the rows from `starts[h]` up to `starts[h + 1]`.
    """

    nodes: tuple[str, ...]
    events: PackedEvents
    index: Numbers
    row: Numbers
    node: Numbers
    starts: Numbers

    def event(self, row: int) -> Event:
        """Return the event in a row."""
        return self.events[int(self.index[row])]

    @cached_property
    def recorded_vectors(self) -> Numbers:
        """The vector clocks of the rows that have one."""
        stamped = self.index[self.events.marks("vector")[self.index]]
        return self.events.vectors(stamped, {name: at for at, name in enumerate(self.nodes)})

    def spans(self) -> list[tuple[int, int, int]]:
        """Return the column, first row and end row of each node that has events."""
        return [(node, start, end) for node, (start, end) in enumerate(pairwise(self.starts.tolist())) if start < end]

    def rank(self) -> Numbers:
        """Return the position of each row within its node, starting at 1."""
        return np.arange(1, len(self.index) + 1) - self.starts[self.node]


def once_per_trace[Derived](compute: Callable[[Trace], Derived]) -> Callable[[Trace], Derived]:
    """Decorate a function of a trace, so that all checks share its result. Nobody may modify that result."""

    @wraps(compute)
    def shared(trace: Trace) -> Derived:
        if compute not in trace.derived:
            computed: object = compute(trace)
            trace.derived[compute] = ... if computed is trace else computed  # A cycle would keep the trace in memory.
        return cast("Derived", trace if trace.derived[compute] is ... else trace.derived[compute])

    return shared


@once_per_trace
def columns_of(trace: Trace) -> Columns:
    """Sort the events of a trace into rows."""
    events = packed(trace.events)
    count = len(events)
    nodes, code = events.nodes()
    names = dict.fromkeys((*trace.header.nodes, *nodes, *events.clock_names()))
    number = {name: at for at, name in enumerate(names)}
    node_of_event = np.array([number[name] for name in nodes], np.int64)[code]
    seq = events.numbers("seq")
    index = grouped_order(node_of_event, len(names))
    node = node_of_event[index]
    seq_by_row = seq[index]
    if ((seq_by_row[1:] < seq_by_row[:-1]) & (node[1:] == node[:-1])).any():
        index = np.lexsort((seq, node_of_event))
    row = np.empty(count, np.int64)
    row[index] = np.arange(count)
    starts = np.searchsorted(node, np.arange(len(names) + 1))
    return Columns(tuple(names), events, index, row, node, starts)


def int64_array(values: Sequence[int]) -> Numbers:
    """Convert integers to an array. Values that overflow are clamped, and still exceed any number of events."""
    try:
        return np.array(values, np.int64)
    except OverflowError:
        return np.array([max(-_CLAMP, min(value, _CLAMP)) for value in values], np.int64)
