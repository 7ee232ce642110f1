"""Builds the reading of an export in which search hits with equal timestamps are unordered."""

from dataclasses import replace
from itertools import count

from dscheck.traces.causality.known_order import is_declared_total
from dscheck.traces.events.event import Event, Place, Trace
from dscheck.traces.events.packed_events import nodes_in, packed
from dscheck.traces.logs.syntax.unordered_lines import tied_events
from dscheck.traces.rules.evaluating.shared_outputs import OWN_NODE


def with_unordered_ties(trace: Trace) -> Trace | None:
    """Return a trace in which only timestamps order the tied hits of a node, or None if it has none.

    Each line of a tie after the first is moved to a further node, which rules cannot see.
    """
    ties = tied_events(trace, trace.unparsed)
    if not ties or is_declared_total(trace):
        return None
    lanes: dict[Place, int] = {}
    for tie in ties:
        places = dict.fromkeys(trace.events[at].place for at in tie)
        lanes.update(zip(places, count()))
    bases = dict(trace.time_bases)
    sizes: dict[str, int] = {}

    def in_its_lane(event: Event) -> Event:
        lane = lanes.get(event.place)
        node = f"{event.node} ({lane})" if lane else event.node
        sizes[node] = sizes.get(node, 0) + 1
        if event.node in bases:
            bases[node] = bases[event.node]
        other = {"node": event.node, **event.other, OWN_NODE: event.node}
        seq = event.seq if node in trace.edges.numbered else sizes[node]
        return replace(event, node=node, seq=seq, other=other)

    events = packed(trace.events).mapped(in_its_lane)
    return replace(trace, events=events, header=replace(trace.header, nodes=nodes_in(events)), time_bases=bases)
