"""Orders the events of different nodes by messages that have no ids.

If a node receives its nth `Reply` from a peer, that peer has sent it at least n. So the nth send precedes the nth
delivery, even if messages are lost or overtake each other. This decides logs with whole seconds, as Go prints them.
"""

from collections import defaultdict
from dataclasses import replace

from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.messages import BROADCAST_PEERS
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import marks_of, nodes_in, packed

BY_COUNTING = Assumption(
    AssumptionKind.ORDER, "Messages order the nodes, provided that each send is declared and none arrives twice."
)

_Channel = tuple[str | None, str | None, str]  # a sender, a receiver and the name of a message


def with_counted_messages(trace: Trace) -> Trace | None:
    """Give the nth send and the nth delivery of each channel one id. Return None if there are ids, or no such pairs."""
    if marks_of(trace.events, "msg").any():
        return None
    events = list(trace.events)
    nodes = nodes_in(trace.events)
    sends: defaultdict[_Channel, list[int]] = defaultdict(list)
    deliveries: defaultdict[_Channel, list[int]] = defaultdict(list)
    for at in columns_of(trace).index.tolist():
        event = events[at]
        if event.kind == "recv":
            deliveries[event.peer, event.node, _name(event)].append(at)
        elif event.kind == "send" and (event.peer is None or event.peer in BROADCAST_PEERS):
            for receiver in nodes:  # Counting too many sends only weakens the order.
                sends[event.node, receiver, _name(event)].append(at)
        elif event.kind == "send":
            sends[event.node, event.peer, _name(event)].append(at)
    # More deliveries than sends show that some wording of the send is not declared.
    partial = {channel[2] for channel, received in deliveries.items() if len(received) > len(sends[channel])}
    complete = [channel for channel in deliveries if channel[2] not in partial]
    for channel in complete:
        for send, delivery in zip(sends[channel], deliveries[channel], strict=False):
            events[send] = replace(events[send], msg=str(send))
            events[delivery] = replace(events[delivery], msg=str(send))
    return replace(trace, events=packed(events)) if complete else None


def _name(event: Event) -> str:
    return str(event.other.get("message", "")).lower()
