"""Pairs the messages of a log for a diagram, where their names need not be ids."""

from collections import Counter
from dataclasses import replace

from dscheck.traces.causality.broadcasts import with_countable_vectors
from dscheck.traces.causality.logged_messages import Messages
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import kinds_of, packed


def with_certain_messages(trace: Trace) -> Trace:
    """Give an id to each message whose send is certain, and to no other, so that a diagram draws no false arrow."""
    trace = with_countable_vectors(trace)
    events = packed(trace.events)
    if not kinds_of(events, ("recv",)).any():
        return trace
    channels = Messages(trace).channels
    receives = channels.only(channels.sent == 1).receives
    sends = channels.nth_sends(receives.channels).tolist()
    logged = events.column("msg")
    names = {send: logged[receive] for send, receive in zip(sends, receives.events.tolist(), strict=True)}
    counts = Counter(names.values())
    ids: list[str | None] = [None] * len(events)
    for number, (send, name) in enumerate(sorted(names.items()), 1):
        ids[send] = name if name and counts[name] == 1 else f"{name or 'message'} {number}"
    for send, receive in zip(sends, receives.events.tolist(), strict=True):
        ids[receive] = ids[send]
    return replace(trace, events=events.changed(msg=ids))
