"""Generates processes whose steps are under `if`, `elif` and `else`, and the plain spec of each variant."""

from random import Random
from textwrap import indent

MODES = (0, 1, 2)

_SPEC = """protocol Variants
const MODE = {mode}
const FAST = {fast}
message Ping(value: 0..2)
process Node[2]:
    var n: 0..2 = 0
    var greeted = false
    durable var kept: 0..2 = 0
    timer retry
    action greet when not greeted and kept < 2:
        greeted = true
        send Ping(n) to others
        start retry
    on Ping(value) when value == 2:
        pass
    on timeout retry when n == 2:
        pass
{members}
network:
    capacity 1 drop
faults:
    crash up to 1 of Node
    recover up to 1 of Node
invariant low: forall p in Node: p.n + p.kept < 4
reachable mixed: exists p, q in Node: p.n < q.kept
properties ALL = {{low, mixed}}
check generated:
    only = ALL
    expect holds
"""
_CONDITIONS = ("MODE == 0", "MODE == 1", "MODE != 1", "FAST", "not FAST", "MODE == 2 or FAST", "MODE in {0, 2}")
_HEADS = (
    "action step{number} when n < 2",
    "action step{number} when n == 1 or kept == 0",
    "action step{number}",
    "action step{number}(i in 0..min(n, 1)) when i == kept",
    "on Ping(value) when value == n",
    "on Ping(0)",
    "on timeout retry",
    "on timeout retry when kept == 1",
)
_BODIES = ("n = min(n + 1, 2)", "kept = n", "kept = 1", "n = 2 - kept")


def random_variants(seed, mode):
    """Return a spec with variants, and the spec that has only the steps that its constants select."""
    random = Random(seed)
    constants = {"MODE": mode, "FAST": random.random() < 0.5}
    numbers = iter(range(1000))

    def step():
        return f"{random.choice(_HEADS).format(number=next(numbers))}: {random.choice(_BODIES)}"

    def block(depth, events):
        """Return the lines as written and as selected. Only one of its parts gets each of the `events`."""
        written = [step() for _ in range(random.randint(1, 2))]
        nested = [event for event in events if depth and random.random() < 0.5]
        written += (f"on {event}: {random.choice(_BODIES)}" for event in events if event not in nested)
        selected = list(written)
        if depth and (nested or random.random() < 0.5):
            inner, chosen = branches(depth - 1, nested)
            written += inner
            selected += chosen
        return written, selected

    def branches(depth, events):
        conditions = random.sample(_CONDITIONS, random.randint(1, 3))
        heads = [f"{'elif' if at else 'if'} {condition}:" for at, condition in enumerate(conditions)]
        if random.random() < 0.6:
            heads.append("else:")
        written, selected = [], None
        for head, condition in zip(heads, (*conditions, "True"), strict=False):
            lines, chosen = block(depth, [event for event in events if random.random() < 0.6])
            written += [head, *("    " + line for line in lines)]
            if selected is None and eval(condition, dict(constants)):
                selected = chosen
        return written, selected or []

    return tuple(
        _SPEC.format(mode=mode, fast=constants["FAST"], members=indent("\n".join(lines), "    "))
        for lines in branches(1, ["start", "recover"])
    )
