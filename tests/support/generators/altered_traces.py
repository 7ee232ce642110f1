"""Alters a trace at random: plants a fault, mixes its lines or removes fields."""

from collections.abc import Iterator
from dataclasses import replace
from random import Random
from typing import Any

from dscheck.traces.events.event import Event, Trace


def with_events(trace: Trace, events: list[Event]) -> Trace:
    return replace(trace, events=tuple(events))


def _bumped(value: Any) -> Any:
    if isinstance(value, bool):
        return not value
    return value + 1 if isinstance(value, int) else 1 if value is None else None


def mutations(trace: Trace, random: Random) -> Iterator[tuple[str, Trace]]:
    """Yield one trace for each kind of mutation."""
    events = list(trace.events)
    at = random.randrange(len(events))
    yield "dropped", with_events(trace, events[:at] + events[at + 1 :])
    if at:
        yield "swapped", with_events(trace, [*events[: at - 1], events[at], events[at - 1], *events[at + 1 :]])
    step = events[at].other["step"]
    whole = [event for event in events if event.other["step"] == step]
    rest = [event for event in events if event.other["step"] != step]
    yield "step dropped", with_events(trace, rest)
    where = random.randrange(len(rest) + 1)
    yield "step moved", with_events(trace, rest[:where] + whole + rest[where:])
    for index, event in enumerate(events[at:], start=at):
        if event.variables:
            name = random.choice(sorted(event.variables))
            spoiled = replace(event, variables={**event.variables, name: _bumped(event.variables[name])})
            yield "bumped", with_events(trace, [*events[:index], spoiled, *events[index + 1 :]])
            break
    for index, event in enumerate(events[at:], start=at):
        if event.arguments:
            name = random.choice(sorted(event.arguments))
            spoiled = replace(event, arguments={**event.arguments, name: _bumped(event.arguments[name])})
            yield "argument", with_events(trace, [*events[:index], spoiled, *events[index + 1 :]])
            break
    actions = sorted({event.action for event in events if event.action})
    renamed = [replace(event, action=random.choice(actions)) if event in whole else event for event in events]
    yield "renamed", with_events(trace, renamed)
    unknown = replace(events[at], action="no such action")
    yield "unknown", with_events(trace, [*events[:at], unknown, *events[at + 1 :]])
    if events[at].peer is not None:
        peers = sorted({event.node for event in events} - {events[at].node})
        if peers:
            yield "peer", with_events(trace, [*events[:at], replace(events[at], peer=peers[0]), *events[at + 1 :]])


def shuffled(trace, random, skew):
    """Drop the total order, and mix the lines."""
    events = random.sample(list(trace.events), len(trace.events))
    return replace(trace, events=tuple(events), header=replace(trace.header, order="per-node", skew=skew))


def with_less(trace, random, *, ids):
    """Remove random fields. `ids` is the probability that an event keeps its message id."""
    clocks, times, values, names = (random.choice([0, 0.5, 1]) for _ in range(4))
    has_labels = random.random() < 0.5

    def some(mapping, share):
        return {name: value for name, value in mapping.items() if random.random() < share}

    def less(event):
        other = {name: value for name, value in event.other.items() if has_labels or name != "step"}
        if event.kind == "recv" and random.random() >= names:
            other.pop("message")
            event = replace(event, action=None, peer=None)
        return replace(
            event,
            msg=event.msg if random.random() < ids else None,
            vector=event.vector if random.random() < clocks else None,
            time=event.time if random.random() < times else None,
            variables=some(event.variables, values),
            arguments=some(event.arguments, random.choice([0, 1])),
            other=other,
        )

    return with_events(trace, map(less, trace.events))
