"""Partial-order reduction keeps every fair run, and every message that a full channel drops."""

from dataclasses import replace

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.reductions import eager_deliveries, fair_order, partial_order, spare_capacity
from dscheck.model_checking.engines.reductions.description import describe_reductions
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.results.verdict import Outcome
from tests.support.fixtures.partial_order_mutants import mutate
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.endless_order import compare, search, sweep
from tests.support.oracles.unreduced_search import systems


def spec(*blocks, network="order fifo"):
    """Build a protocol. A block is `NAME has STEP | STEP`, in which `;` starts a line of a body, or a declaration."""

    def declaration(block):
        name, is_process, steps = block.partition(" has ")
        if not is_process:
            return block
        lines = ["var x: 0..3 = 0", "var y: 0..1 = 0", "var done: bool = false"]
        lines += (step.replace("; ", "\n        ") for step in steps.split(" | "))
        return "\n    ".join([f"process {name}:", *lines])

    final = [] if any(block.startswith("final") for block in blocks) else ["final: true"]
    text = "\n".join([*map(declaration, blocks), f"network:\n    {network}", *final])
    kinds = [kind for kind in ("A", "B", "C", "M(v: 0..1)") if f"send {kind[0]}" in text]
    return f"protocol Case\nmessage {', '.join(kinds)}\n{text}\n"


ENDS = "eventually claim: P.done"
BOTH = "Q has on start:; send A to P; send A to R", "P has on A: y = 1", "R has on A: y = 1"
# `y >= x` is false only if P takes its token before `A` is delivered.
ROUND = (
    "action take when x == 0: x = 1 | action settle when x == 1 and y == 1:; x = 0, y = 0; send B to Q | on A: y = 1"
)
ECHO = "Q has on start: send A to P | on B: send A to P"
# `y == 1` only while `A` is in flight, and `C` may arrive in that time.
ARMED = "action arm when x == 0 and y == 0:; x = 1, y = 1; send A to P; send B to Q | on A: y = 0"
IDLE = "fair action rest when x == 0: done = true"
BLINK = "R has fair action blink: y = 1 - y"
RELAY = "Q has on B: send C to P"
TWO_DROP = "order fifo\n    capacity 2 drop"
THREE_SENDS = "Q has fair action next when x < 3:; x += 1; send A to P", "P has on A: x = min(x + 1, 3)"

_CANDIDATES = partial_order._LocalGraph.candidates
_REFUSALS = fair_order.require_reorderable_fairness
# A violated spec, and a change to the source by which the reduction would lose that violation.
TRAPS = {
    "a plain action need not happen": (
        spec("Q has action ask when x == 0:; x = 1; send A to P", "P has on A: done = true", BLINK, ENDS),
        (_CANDIDATES, "is_fair or _silence", "_silence"),
    ),
    "the left side is observed": (
        spec(*BOTH, "progress one: P.y < R.y ~> P.done", "progress other: P.y > R.y ~> P.done"),
        (fair_order.seen_by_fairness, "instance.left", "instance.right"),
    ),
    "the right side is observed": (
        spec(*BOTH, "eventually one: P.y < R.y", "eventually other: P.y > R.y"),
        (fair_order.seen_by_fairness, "instance.right", "instance.left"),
    ),
    "a guard flickers": (
        spec(f"P has {ROUND} | fair action finish when y >= x: done = true", ECHO, ENDS),
        (fair_order.seen_by_fairness, "yield from _enabling(system, rule)", "pass"),
    ),
    "a parameter flickers": (
        spec(f"P has {ROUND} | fair action finish(c in {{k for k in 0..0 if y >= x}}): done = true", ECHO, ENDS),
        (fair_order._enabling, "*ranges, ", ""),
    ),
    "a handler's guard flickers": (
        spec(f"P has {ROUND} | on C when y >= x: done = true", ECHO, "R has on start: send C to P", ENDS),
        (_CANDIDATES, "if is_fair and", "if False and"),
    ),
    "bindings are exchanged": (
        spec(
            "P has action arm when y == 0:; y = 1; send A to P | on A: y = 0"
            " | fair action serve(c in 0..1): done = done or c == y",
            ENDS,
        ),
        (fair_order.seen_by_fairness, "yield from _used_by_bindings(system, rule)", "pass"),
    ),
    "a timer is stopped in one order": (
        spec(
            "P has timer t | on start: start t | on timeout t: done = true | on A: y = 0"
            " | action arm when x == 2 and y == 0:; x = 1, y = 1; send A to P; send B to Q"
            " | on C:; if y == 1 or x == 0:;     stop t; start t; x = 2",
            f"{RELAY} | on start: send C to P",
            ENDS,
        ),
        (fair_order.discharged_groups, "if not checks_fair_cycles(system)", "if True"),
    ),
    "a handler is fair": (
        spec(f"P has {ARMED} | on C: x = 0 | strong fair on C when y == 0: x = 0, done = true | {IDLE}", RELAY, ENDS),
        (_REFUSALS, "rule.kind in _DELIVERY_KINDS and rule.fairness", "False"),
    ),
    "strong fairness waits for silence": (
        spec(
            "P has timer t after silence | on start: start t | strong fair on timeout t: done = true"
            " | on A: send B to Q",
            "Q has action beat when x < 2:; x += 1; send A to P | on B: x = max(x - 1, 0)",
            ENDS,
        ),
        (_REFUSALS, 'rule.fairness == "strong fair" and', "False and"),
    ),
    "a delivery makes room": (
        spec(*THREE_SENDS, "R has on start: send B to R | on B: pass", "final: P.x == 3", network=TWO_DROP),
        (_CANDIDATES, "move.channel in tight or ", ""),
    ),
    "an early send finds no room": (
        spec(
            "Q has on start:; send A to P; send A to P; send B to Q | on B: send A to P",
            "P has on A: x = min(x + 1, 3)",
            "final: P.x < 3",
            network=TWO_DROP,
        ),
        (_CANDIDATES, "if tight and any(", "if False and any("),
    ),
    "the order of two sends decides which is dropped": (
        spec(
            "Q has on start: send C to Q | on C: y = 1 | action post when x == 0:; x = 1"
            "; send M(y) to P; send M(1 - y) to P",
            "P has on M(v): done = v == 1",
            "final: P.done",
            network="order unordered\n    capacity 1 drop",
        ),
        (_CANDIDATES, "if tight and not self._fifo", "if False and not self._fifo"),
    ),
}


def violated(system):
    return search(system, "order").violations.keys()


@pytest.mark.parametrize("name", TRAPS)
def test_violation_is_found(name):
    assert compare(*systems(TRAPS[name][0])).startswith("violated")


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "mutation"), TRAPS.values(), ids=TRAPS)
def test_violation_is_lost_without_its_condition(text, mutation, monkeypatch):
    (system,) = systems(text)
    found = violated(system)
    mutate(*mutation, monkeypatch)
    assert violated(system) < found


def test_wrong_guess_of_a_roomy_channel_is_refuted(monkeypatch):
    monkeypatch.setattr(spare_capacity, "_SAMPLED_RUNS", 0)
    assert compare(*systems(spec(*THREE_SENDS, "final: P.x == 3", network=TWO_DROP))) == "violated, unreduced"


def test_roomy_channels_are_reduced_and_their_counters_are_cut_from_runs():
    (system,) = systems(spec(*BOTH, "reachable both: P.y + R.y == 2", ENDS, network=TWO_DROP))
    assert compare(system) == "violated, reduced"


def test_cycle_that_starves_a_postponed_step_is_unfair():
    beats = "Q has action beat when y == 0:; y = 1; send A to R | on B: y = 0", "R has on A: send B to Q"
    (system,) = systems(spec(*beats, "P has fair action finish: done = true", ENDS))
    assert compare(system) == "holds, reduced"


@pytest.mark.parametrize(
    ("network", "reason"),
    [
        ("capacity 2 block", "`capacity`"),
        ("capacity 3 drop\n    duplicate up to 1", "duplicates"),
        ("capacity 2 drop", "every channel"),
    ],
)
def test_capacity_is_named_as_the_obstacle(network, reason):
    (system,) = systems(spec(*THREE_SENDS, ENDS, network=f"order fifo\n    {network}"))
    lines = list(describe_reductions(system))
    assert reason in lines[lines.index("partial order") + 1]
    assert "capacity" in lines[lines.index("dead messages") + 1]


def test_guards_that_do_not_tell_are_refused():
    (system,) = systems(spec(*BOTH, ENDS))
    with pytest.raises(Refused, match="guard"):
        partial_order.order_of(replace(system, has_exact_guards=False))


def test_symbolic_analysis_refuses_liveness():
    with pytest.raises(Refused, match="liveness"):
        eager_deliveries._observations(*systems(spec(*BOTH, ENDS)))


@pytest.mark.second_tier
def test_python_engine_searches_all_interleavings():
    (system,) = systems(spec(*BOTH, ENDS))
    assert explore_system(system, "reference", reduce="order").outcomes["claim"] is Outcome.VIOLATED


@pytest.mark.second_tier
@pytest.mark.parametrize("has_capacity", [False, True])
@pytest.mark.parametrize("seeds", [range(10), *further_seeds(10, 100)])
def test_generated_protocols_agree(seeds, has_capacity):
    counts = sweep(seeds, has_capacity=has_capacity)
    assert counts["holds, reduced"]
    assert counts["violated, reduced"]
