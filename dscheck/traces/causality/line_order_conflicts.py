"""Finds two events whose timestamps contradict the order of their lines."""

from dataclasses import replace
from typing import NamedTuple

from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.time_intervals import recorded_intervals
from dscheck.traces.causality.whole_seconds import coarse_reading
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event, TimeBase, Trace
from dscheck.traces.events.packed_events import at_nodes, marks_of, nodes_in, packed, times_of


class Conflict(NamedTuple):
    """An event, and one on a later line that is dated at least `amount` before it, in the unit of the trace."""

    upper: Event
    lower: Event
    amount: int


def largest_conflict(trace: Trace) -> Conflict | None:
    """Return the largest conflict that the resolution of the timestamps does not explain, if it exceeds the skew.

    Timestamps on different scales, such as one with a date and one without, are not compared.
    """
    events = packed(trace.events)
    timed = marks_of(events, "time")
    timestamps = times_of(events)[timed]
    if (timestamps[:-1] <= timestamps[1:]).all():
        return None
    without_skew = replace(trace, header=replace(trace.header, skew=None))
    intervals = recorded_intervals(coarse_reading(without_skew) or without_skew, timed)
    rows = columns_of(without_skew).row
    nodes_by_scale: dict[str, set[str]] = {}
    for node in nodes_in(events):
        nodes_by_scale.setdefault(trace.time_bases.get(node, TimeBase()).scale, set()).add(node)
    conflicts = []
    for nodes in nodes_by_scale.values():
        indices = np.flatnonzero(timed & at_nodes(events, nodes))
        earliest = intervals.earliest[rows[indices]]
        latest = intervals.latest[rows[indices]]
        reached = np.maximum.accumulate(earliest)
        early = np.flatnonzero(latest < reached)
        if len(early):
            lower = int(early[(reached[early] - latest[early]).argmax()])
            upper = int(earliest[:lower].argmax())
            amount = int(reached[lower]) - int(latest[lower])
            conflicts.append(Conflict(events[int(indices[upper])], events[int(indices[lower])], amount))
    largest = max(conflicts, key=lambda conflict: conflict.amount, default=None)
    return largest if largest and largest.amount > (trace.header.skew or 0) else None
