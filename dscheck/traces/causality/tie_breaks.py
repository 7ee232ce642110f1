"""The strictest orders of a history whose timestamps are too coarse to order all its operations.

Sorting treats a return and an invocation with the same timestamp as concurrent. If the return came first, that hides a
stale read. So an acceptance is repeated on two orders that put returns as early, and invocations as late, as the
timestamps allow. Together they have each uncertain pair of a return and an invocation with the return first.
"""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.history_order import rests_on_timestamps
from dscheck.traces.causality.time_intervals import has_declared_error
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import TimeBase, Trace
from dscheck.traces.events.header_fields import header_with_order
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import kinds_of, packed, times_of


def strictest_orders(trace: Trace) -> Iterator[Trace]:
    """Yield the history in its strictest orders, or nothing if the order of its events is as strict.

    Integers in a unit below seconds are exact. With a declared clock error, close operations count as concurrent.
    """
    is_operation = kinds_of(trace.events, OPERATION_KINDS)
    has_errors = has_declared_error(trace)[is_operation].all()
    is_coarse = trace.header.unit == "s" or set(trace.time_bases.values()) - {TimeBase()}
    if has_errors or not is_coarse or not rests_on_timestamps(trace):
        return
    columns = columns_of(trace)
    rows = np.flatnonzero(is_operation[columns.index])
    index, node = columns.index[rows], columns.node[rows]
    resolutions = np.array([trace.time_bases.get(name, TimeBase()).resolution for name in columns.nodes])
    invokes = kinds_of(trace.events, ("invoke",))[index]
    returns = kinds_of(trace.events, ("ok",))[index]
    time = times_of(trace.events)[index] + np.where(invokes, resolutions[node] - 1, 0)
    # Ranks cannot overflow, and put an invocation after the returns of the same time.
    moment = 2 * np.unique(time, return_inverse=True)[1] + invokes
    offset = node * (2 * len(rows) + 2)  # keeps the running extremes within each node
    delayed = np.maximum.accumulate(moment + offset) - offset
    advanced = np.minimum.accumulate((moment + offset)[::-1])[::-1] - offset
    current = np.argsort(index)
    header = header_with_order(trace.header, "total")
    for order in (np.lexsort((rows, delayed)), np.lexsort((rows, -node, advanced))):
        if _adds_precedence(current, order, returns, invokes):
            events = packed(trace.events).reordered(np.append(index[order], np.flatnonzero(~is_operation)))
            yield replace(trace, events=events, header=header)


def _adds_precedence(old: Numbers, new: Numbers, returns: Marks, invokes: Marks) -> bool:
    """Whether some return precedes an invocation in the new order of the events, but not in the old one."""
    old_position = np.argsort(old)[new]
    latest_return = np.maximum.accumulate(np.where(returns[new], old_position, -1))
    return bool((latest_return > old_position)[invokes[new]].any())
