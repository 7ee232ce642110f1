"""Generates runs with vector clocks and skewed timestamps, and hides some of what they record."""

import random
from dataclasses import replace

from dscheck.traces.events.event import Event


def random_run(rng: random.Random, offset: int) -> list[Event]:
    """A run in real-time order, with every field recorded. Each clock is off by at most `offset`."""
    nodes = "abc"
    clocks = {node: dict.fromkeys(nodes, 0) for node in nodes}
    offsets = {node: rng.randint(-offset, offset) for node in nodes}
    in_flight, events, now = [], [], 100
    for number in range(rng.randint(1, 10)):
        node = rng.choice(nodes)
        clock = clocks[node]
        clock[node] += 1
        now += rng.choice((0, 1, 3, 8))
        kind, msg = rng.choice(("internal", "send", "recv")), None
        if kind == "send":
            msg = f"m{number}"
            in_flight.append((msg, dict(clock)))
        elif kind == "recv" and in_flight:
            msg, sent = in_flight.pop(rng.randrange(len(in_flight)))
            clock.update({name: max(clock[name], sent[name]) for name in nodes})
        kind = kind if msg else "internal"
        events.append(Event(node, clock[node], kind, msg, time=now + offsets[node], vector=dict(clock)))
    return events


def partly_recorded(rng: random.Random, events: list[Event]) -> list[Event]:
    """The events in random order, each without a random subset of its fields."""
    lost = {name: rng.choice((0, 0.4, 1)) for name in ("msg", "vector")} | {"time": rng.choice((0, 0.4))}
    kept = [replace(event, **{name: None for name in lost if rng.random() < lost[name]}) for event in events]
    kept = [replace(event, time_error=2) if rng.random() < 0.2 else event for event in kept]
    return rng.sample(kept, len(kept))
