"""Broadcasts that tick a logical clock once, and are logged once per receiver.

Consecutive sends of a node with one clock are one event, unless two of them have the same receiver.
"""

from dataclasses import replace

from dscheck.traces.causality.columns import columns_of, once_per_trace
from dscheck.traces.causality.logged_messages import Messages
from dscheck.traces.events.arrays import Numbers, dense_codes, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import kinds_of, marks_of


def later_copies(trace: Trace, earlier: Numbers, later: Numbers) -> Numbers:
    """Return the sends that continue a broadcast, given the pairs of consecutive sends with one clock, by node."""
    if not len(later):
        return later
    begins = earlier != np.append(-1, later[:-1])
    broadcast = np.full(len(trace.events), -1)
    broadcast[earlier] = broadcast[later] = begins.cumsum()
    sends, receivers = Messages(trace).receivers()
    order = np.argsort(columns_of(trace).row[sends])
    sends, receivers = sends[order], receivers[order]
    _, firsts = dense_codes([broadcast[sends] + 1, receivers])
    return later[~np.isin(later, np.delete(sends, firsts))]


@once_per_trace
def with_countable_vectors(trace: Trace) -> Trace:
    """Return a log that is not exact with only the vectors that count its events, so that they give an order."""
    if not marks_of(trace.events, "vector").any():
        return trace
    from dscheck.traces.causality.message_stamps import without_held_back_lines

    return with_one_vector_per_broadcast(without_held_back_lines(trace))


def with_one_vector_per_broadcast(trace: Trace) -> Trace:
    """Leave its vector to the first send of each broadcast. That precedes the others, so the order is the same."""
    is_stamped_send = marks_of(trace.events, "vector") & kinds_of(trace.events, ("send",))
    if not is_stamped_send.any():
        return trace
    columns = columns_of(trace)
    events = columns.events
    ticks = events.own_entries()
    earlier, later = columns.index[:-1], columns.index[1:]
    repeats = is_stamped_send[earlier] & is_stamped_send[later] & (np.diff(columns.node) == 0)
    repeats &= ticks[earlier] == ticks[later]
    earlier, later = earlier[repeats], later[repeats]
    entries = {name: at for at, name in enumerate(columns.nodes)}
    are_equal = (events.vectors(earlier, entries) == events.vectors(later, entries)).all(axis=1)
    if not (copies := set(later_copies(trace, earlier[are_equal], later[are_equal]).tolist())):
        return trace
    vectors = [None if at in copies else vector for at, vector in enumerate(events.column("vector"))]
    return replace(trace, events=events.changed(vector=vectors))
