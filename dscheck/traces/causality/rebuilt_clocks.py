"""Reconstruction of vector clocks for a trace that does not record them."""

from dataclasses import replace

from dscheck.traces.causality.happens_before import NoOrder, happens_before
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, Trace


def with_vector_clocks(trace: Trace) -> Trace:
    """Return the trace with a vector clock on every event.

    The trace is unchanged if it already has them. It is also unchanged if nothing relates its nodes, because
    clocks would claim that they never communicated.

    Raises:
        TraceError: the trace has a causal cycle, or the clocks do not fit in memory.
    """
    if all(event.vector is not None for event in trace.events):
        return trace
    order = happens_before(trace)
    if isinstance(order, NoOrder):
        help_text = "dscheck verify --checks causality shows the location"
        raise TraceError(Place(trace.name, 0), f"vector clocks cannot be computed: {order.reason}", help_text)
    if order.basis == "program order" and len(order.columns.nodes) > 1:
        return trace
    names = order.columns.nodes
    stamped = []
    for event, row in zip(trace.events, order.columns.row.tolist(), strict=True):
        clock = {name: count for name, count in zip(names, order.known[row].tolist(), strict=True) if count}
        stamped.append(replace(event, vector=clock))
    return replace(trace, events=tuple(stamped))
