"""Implements `messages = in-order`, which makes the id `ping#2` for the second send and delivery of `ping`."""

from collections import defaultdict
from dataclasses import replace
from operator import itemgetter

from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import packed


def with_recounted_messages(trace: Trace) -> Trace:
    """Count the messages again along the final order of the events. The reader counts them along its lines.

    The events of one node take their turns by `seq`, unless it repeats.
    """
    if not trace.edges.messages:
        return trace
    events = packed(trace.events)
    logged = events.column("msg")
    ends: dict[tuple[str, str], list[tuple[int, str, int]]] = defaultdict(list)
    columns = (logged, events.column("kind"), events.column("node"), events.numbers("seq").tolist())
    for at, (msg, kind, node, seq) in enumerate(zip(*columns, strict=True)):
        if msg and (key := (kind, msg.rpartition("#")[0])) in trace.edges.messages:
            ends[key].append((at, node, seq))
    ids = list(logged)
    for (_, name), alike in ends.items():
        turns: dict[str, list[tuple[int, int]]] = defaultdict(list)  # by node, the last first
        for at, node, seq in reversed(alike):
            turns[node].append((seq, at))
        for own in turns.values():
            if len(dict(own)) == len(own):
                own.sort(key=itemgetter(0), reverse=True)
        for number, (_, node, _) in enumerate(alike, 1):
            ids[turns[node].pop()[1]] = f"{name}#{number}"
    if ids == logged:
        return trace
    following = iter(ids)
    return replace(trace, events=events.mapped(lambda one: replace(one, msg=next(following))))
