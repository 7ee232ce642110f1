"""The real-time order of the operations of a history.

The lines of a history are assumed to be in real-time order, unless their timestamps disagree, as in concatenated
client logs. Then they are sorted, and with clock skew the result is only one of the possible orders.
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby

from dscheck.traces.event import Event, Trace
from dscheck.traces.packed_events import kinds_of, marks_of, times_of

_OF_HISTORIES = ("invoke", "ok", "fail", "info")
SORTED = "The operations are sorted by timestamp, assuming that all come from one clock."

OF_LINES = (
    "The operations lack timestamps, so their lines are assumed to be in real-time order, as if the header "
    "said `order`: `total`."
)


def in_real_time(trace: Trace) -> Trace:
    """Sort a history without a declared order by timestamp, unless some are missing or decrease within a process."""
    if trace.header.order != "per-node" or not _is_timed(trace.events):
        return trace
    times = times_of(trace.events)
    if (times[:-1] < times[1:] if trace.files else times[:-1] <= times[1:]).all():
        return trace
    last: dict[str, int] = {}
    for event in trace.events:
        assert event.time is not None
        if event.time < last.get(event.node, event.time):
            return trace
        last[event.node] = event.time
    ordered: list[Event] = []
    for _, found in groupby(sorted(trace.events, key=lambda event: event.time or 0), key=lambda event: event.time):
        begin: list[Event] = []
        rest: list[Event] = []
        ended: set[str] = set()
        for event in found:  # at equal timestamps, invocations go first, so that the operations count as concurrent
            (begin if event.kind == "invoke" and event.node not in ended else rest).append(event)
            ended.add(event.node)
        ordered += begin + rest
    return replace(trace, events=tuple(ordered), notes=(*trace.notes, SORTED))


def order_is_uncertain(trace: Trace) -> bool:
    """Return whether clock error makes the real-time order of the operations uncertain."""
    errors = trace.header.skew or marks_of(trace.events, "time_error").any()
    return trace.header.order == "per-node" and bool(errors) and _is_timed(trace.events)


def why_unordered(trace: Trace, *, accepted: bool) -> str:
    """Return the reason why the real-time order of a history is unknown, with a remedy, or an empty string.

    Args:
        trace: the history, sorted by timestamp where that was possible.
        accepted: whether it is valid in this order. In a single file, a faulty clock does not excuse a violation.
    """
    if _is_spread_over_files(trace):
        return "The operations are in several files, and nothing orders them. Record timestamps in `ts`."
    if not _lines_contradict_timestamps(trace):
        return ""
    if not marks_of(trace.events, "time").all():
        return "Some events lack timestamps, and the others contradict the order of the lines. Record `ts` for all."
    if len(trace.header.nodes) > 1 and (accepted or len(trace.files) > 1):
        return (
            "The timestamps of a process decrease, so the operations cannot be sorted. Record `ts` from a monotonic "
            "clock, or pass --order total if one file has all lines in real-time order."
        )
    return ""


def _is_spread_over_files(trace: Trace) -> bool:
    """Return whether a history spans several files and lacks timestamps, so that its real-time order is unknown."""
    if len(trace.files) < 2 or trace.header.order != "per-node" or marks_of(trace.events, "time").all():
        return False
    of_histories = kinds_of(trace.events, _OF_HISTORIES).nonzero()[0]
    return len({trace.events[int(at)].place.file for at in of_histories}) > 1


def _lines_contradict_timestamps(trace: Trace) -> bool:
    """Return whether a history could not be sorted, although its timestamps require it."""
    if trace.header.order != "per-node":
        return False
    times = times_of(trace.events)[marks_of(trace.events, "time") & kinds_of(trace.events, _OF_HISTORIES)]
    return bool((times[1:] < times[:-1]).any())


def line_order_notes(trace: Trace) -> tuple[str, ...]:
    """Return a note if only the order of the lines relates the operations of different processes."""
    alone = len(trace.header.nodes) == 1
    if alone or trace.files or trace.header.order != "per-node" or marks_of(trace.events, "time").all():
        return ()
    invocations = kinds_of(trace.events, ("invoke",)).nonzero()[0]
    first = trace.events[int(invocations[0])].node if len(invocations) else None
    return (OF_LINES,) if any(trace.events[int(at)].node != first for at in invocations) else ()


def _is_timed(events: Sequence[Event]) -> bool:
    return bool(kinds_of(events, _OF_HISTORIES).any() and marks_of(events, "time").all())
