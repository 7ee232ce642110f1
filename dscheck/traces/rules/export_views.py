"""Builds alternative readings of an export, to test whether a verdict depends on a guess.

In one reading, each stream (set of labels) is a node. In the other, search hits with equal timestamps are unordered.
"""

from dataclasses import replace
from itertools import count

from dscheck.traces.causality.known_order import is_declared_total
from dscheck.traces.events.event import Event, Place, Trace
from dscheck.traces.events.packed_events import nodes_in, packed
from dscheck.traces.formats.service_logs.log_envelopes import STREAM
from dscheck.traces.reading.layout_advice import varying_keys
from dscheck.traces.rules.shared_outputs import OWN_NODE
from dscheck.traces.unordered_lines import tied_events


def varying_labels(trace: Trace) -> list[str]:
    """Return the labels in which the streams of a trace differ, if all were taken for one node."""
    events = packed(trace.events)
    streams = events.field_values(STREAM).tolist()
    nodes = {node for node, stream in zip(events.nodes()[1].tolist(), streams, strict=True) if stream}
    if len(nodes) != 1:
        return []
    distinct = [dict(stream) for stream in dict.fromkeys(streams) if stream]
    absent = dict.fromkeys(label for stream in distinct for label in stream)
    return varying_keys((absent | stream).items() for stream in distinct)


def with_streams_as_nodes(trace: Trace, labels: list[str]) -> Trace:
    """Return a trace in which the field `node` has the values of some labels. The order of the events stays."""

    def in_its_stream(event: Event) -> Event:
        values = dict(event.other.get(STREAM) or ())
        name = "/".join((event.node, *(values[label] for label in labels if label in values)))
        return replace(event, other={**event.other, "node": name})

    return replace(trace, events=packed(trace.events).mapped(in_its_stream))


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
