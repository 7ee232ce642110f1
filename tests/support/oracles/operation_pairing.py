"""Pairs operations one event at a time, as an oracle for the bulk pairing of `history_of`."""

from dscheck.traces.events.history import _pairs, history_of
from dscheck.traces.events.recorded_values import frozen


def checked_history(trace):
    """Return the operation table of a trace, after comparing it with the plain pairing."""
    table = history_of(trace.events)
    pairs = sorted(_pairs(trace.events), key=lambda pair: pair[0][0])
    for operation, ((call, invocation), end, completion) in zip(table, pairs, strict=True):
        is_ok = completion is not None and completion.kind == "ok"
        assert (operation.call, operation.returned) == (call, end if is_ok else None)
        assert (operation.process, operation.invoked) == (invocation.node, invocation.place)
        assert operation.completed == (completion and completion.place)
        assert operation.result == (frozen(completion.value) if is_ok else None)
        assert invocation.value is None or operation.argument == frozen(invocation.value)
    return table
