"""The interval of real time in which each event happened, from its timestamp and the error of its clock.

K. Marzullo, S. Owicki: Maintaining the time in a distributed system. PODC 1983.
"""

from collections.abc import Mapping

from dscheck.base.record import record
from dscheck.traces.causality.columns import columns_of, int64_array, once_per_trace
from dscheck.traces.causality.happens_before import HappensBefore
from dscheck.traces.causality.whole_seconds import coarse_events, is_coarse_reading, second_of
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.events.event import TimeBase, Trace
from dscheck.traces.events.packed_events import marks_of, nodes_in, times_of
from dscheck.traces.wording.time_formatting import EPOCH_SECONDS

FOREVER = (1 << 63) - 1  # the end of an unbounded interval; its negation is the start
_MAX_ERROR = 1 << 61  # A larger error makes the interval unbounded, so that sums of errors fit in 64 bits.


@record
class Intervals:
    """A closed interval of time for each row of `Columns`, in the unit of the trace."""

    earliest: Numbers
    latest: Numbers

    def before(self, rows: Numbers, later: Numbers) -> Marks:
        """Return, elementwise, whether the interval of a row ends before that of another begins."""
        return self.latest[rows] < self.earliest[later]

    def narrowed(self, order: HappensBefore) -> Intervals:
        """Bound each event by its causes and effects too. An interval becomes empty if they contradict it."""
        return Intervals(order.greatest_in_past(self.earliest), order.least_in_future(self.latest))

    def reconciled(self, narrowed: Intervals) -> Intervals:
        """Widen the intervals that a cause or an effect contradicts, so that narrowing the result leaves none empty.

        Each interval then ends no earlier than the original interval of any cause begins.
        """
        return Intervals(np.minimum(self.earliest, narrowed.latest), np.maximum(self.latest, narrowed.earliest))


def has_declared_error(trace: Trace) -> Marks:
    """Return a mask of the events whose timestamp has a bounded error, by the skew or by `ts_err`."""
    timed = marks_of(trace.events, "time")
    return timed if trace.header.skew is not None else timed & marks_of(trace.events, "time_error")


@once_per_trace
def has_known_unit(trace: Trace) -> bool:
    """Return whether the timestamps are dates or have a declared unit. Plain integers only default to nanoseconds."""
    if trace.header.unit != "ns" or any(base.scale for base in trace.time_bases.values()):
        return not trace.unit_doubt
    return int(times_of(trace.events).max(initial=0)) // NANOSECONDS["s"] in EPOCH_SECONDS


def truncated_clocks(trace: Trace) -> Mapping[str, TimeBase]:
    """Return the nodes whose timestamps are truncated: dates and whole seconds. Integers in a finer unit are exact."""
    in_seconds = nodes_in(trace.events) if trace.header.unit == "s" else ()
    inexact = {node: base for node, base in trace.time_bases.items() if base != TimeBase()}
    return {**dict.fromkeys(in_seconds, TimeBase()), **inexact}


def unclear_at_ties(trace: Trace) -> Marks:
    """Mark the rows that may be later than others with their timestamp: it is truncated, or from a log or table."""
    columns, nodes = columns_of(trace), {*truncated_clocks(trace), *trace.time_bases}
    return np.array([node in nodes for node in columns.nodes], bool)[columns.node]


def truncations(trace: Trace) -> Numbers:
    """Return for each row the resolution to which its timestamp is truncated, or 0 if it is exact."""
    columns, bases = columns_of(trace), truncated_clocks(trace)
    by_node = [bases[node].resolution if node in bases else 0 for node in columns.nodes]
    steps: Numbers = np.minimum(int64_array(by_node), _MAX_ERROR)[columns.node]
    if is_coarse_reading(trace):
        steps[columns.row[coarse_events(trace)]] = second_of(trace)
    return steps


def recorded_intervals(trace: Trace, chosen: Marks) -> Intervals:
    """Return the intervals that the timestamps of some events and the skew give. The others are unbounded."""
    columns = columns_of(trace)
    error = np.full(len(columns.index), min(trace.header.skew or 0, _MAX_ERROR))
    with_error = np.flatnonzero(marks_of(trace.events, "time_error"))
    own_errors = int64_array([trace.events[at].time_error or 0 for at in with_error.tolist()])
    error[columns.row[with_error]] += np.minimum(own_errors, _MAX_ERROR)
    ahead = error + np.maximum(truncations(trace) - 1, 0)
    bounded = chosen[columns.index] & (ahead < _MAX_ERROR)
    time = times_of(trace.events)[columns.index]
    return Intervals(
        np.where(bounded, np.maximum(time, error - FOREVER) - error, -FOREVER),
        np.where(bounded, np.minimum(time, FOREVER - ahead) + ahead, FOREVER),
    )
