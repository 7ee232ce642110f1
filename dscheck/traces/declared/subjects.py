"""Gives each report of a crash or a recovery to the node that it is about."""

from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import replace

from dscheck.traces.declared.node_names import nodes_by_folder, nodes_by_number
from dscheck.traces.declared.node_output import is_later, is_report
from dscheck.traces.declared.translation import ORIGIN
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import nodes_in, packed


def writers_in(trace: Trace) -> set[str]:
    """Return the nodes of the translated events that have an `as` and are no reports."""
    events = packed(trace.events)
    pairs = zip(events.column("node"), (other[ORIGIN] for other in events.column("other")), strict=True)
    return {node for node, origin in pairs if origin.declared and not origin.match.is_report}


def with_resolved_subjects(trace: Trace) -> Trace:
    """Make `leader 3 is down` an event of the node `node3`. Only the whole run shows which nodes there are."""
    writers = writers_in(trace)
    known = nodes_by_number(writers) | nodes_by_folder(writers)
    names = {node: known[node] for node in nodes_in(trace.events) if known.get(node, node) != node}
    if not names:
        return trace
    events = list(trace.events)
    moved = [at for at, event in enumerate(events) if event.node in names and is_report(event)]
    for at in moved:
        events[at] = replace(events[at], node=names[events[at].node])
    trace = with_inserted(trace, events, moved)
    return replace(trace, header=replace(trace.header, nodes=nodes_in(trace.events)))


def with_inserted(trace: Trace, events: Sequence[Event], new: Collection[int]) -> Trace:
    """Give a trace other events. Each at a `new` position is numbered to precede the first later event of its node."""
    waiting: defaultdict[str, list[int]] = defaultdict(list)  # with the earliest last
    for at in reversed(sorted(new, key=lambda at: events[at].seq)):  # noqa: C413 - this also reverses the ties
        waiting[events[at].node].append(at)
    numbered = list(events)
    inserted: defaultdict[str, int] = defaultdict(int)
    last: defaultdict[str, int] = defaultdict(int)

    def insert_next(node: str) -> None:
        at = waiting[node].pop()
        inserted[node] += 1
        numbered[at] = replace(events[at], seq=last[node] + inserted[node])

    for at in sorted(set(range(len(events))).difference(new), key=lambda at: events[at].seq):
        event = events[at]
        while waiting[event.node] and is_later(trace, event, events[waiting[event.node][-1]]):
            insert_next(event.node)
        last[event.node] = event.seq
        numbered[at] = replace(event, seq=event.seq + inserted[event.node])
    for node, rest in waiting.items():
        while rest:
            insert_next(node)
    return replace(trace, events=packed(numbered))
