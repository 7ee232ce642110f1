"""For each side condition of `values`, `dead` and `order`, a protocol whose result would be wrong without it."""

from dataclasses import replace
from pathlib import Path

import pytest

import dscheck
from dscheck.base.diagnostics import Refused
from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.options import Limits
from dscheck.model_checking.engines.reductions import dead_guesses
from dscheck.model_checking.engines.reductions.dead_messages import inboxes_of
from dscheck.model_checking.engines.reductions.interface import lift_runs
from dscheck.model_checking.engines.reductions.progress_proofs import new_attempt
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lowering.formulas import preconditions
from dscheck.model_checking.model.lowering.steps import rules
from dscheck.model_checking.verdicts.vacuity.fault_probes import probe_for
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.reduction_sweep import sweep
from tests.support.oracles.unreduced_search import compared, systems, unfiltered_guesses

SPECS = sorted((Path(__file__).parents[3] / "cases" / "side_conditions").glob("*.dsc"))
FIFO = "network:\n    order fifo\n"
RECOVERY = "faults:\n    crash up to 1 of Q\n    recover up to 1 of Q\n"
TELL = "action tell when x == 0: x = 1; send A to Q"
TELL_BOTH = TELL + "; send B to Q"
TELL_TWICE = TELL + "; send A to Q"
IGNORE = "on A: pass"
RAISE = "action lift when x == 0: x = 1"
MARK = "action mark when y == 0: y = 1"
NEVER = "invariant it: Q.y == 0"
SERVED = "progress it: P.x == 1 ~> Q.y == 1"


def two(first, second, rest, final="final: true"):
    """Build a protocol of P and Q. `|` separates their declarations, and `;` the lines of a body."""

    def process(name, steps):
        lines = (step.replace(": ", ":; ", 1).replace("; ", "\n        ") for step in steps.split(" | "))
        return "\n    ".join([f"process {name}:", "var x: 0..2 = 0", "durable var y: 0..2 = 0", *lines])

    messages = "".join(f"message {kind}\n" for kind in "AB" if f"send {kind}" in first + second)
    return f"protocol Two\n{messages}{process('P', first)}\n{process('Q', second)}\n{rest}\n{final}\n"


VALUES = {
    "a write that can fail stays": two("action go: x += 1", MARK, ""),
    "a write flows into a test": two(f"{RAISE}; y = 1 | action check: assert y == 0", MARK, ""),
    "a write flows into a property": two("action go: y = x, x = 1", MARK, "invariant it: P.y == 0"),
    "a cycle follows a stem": two(f"fair {RAISE}; y = 1 | fair action spin when x > 0: x = 3 - x", MARK, SERVED),
}
DEAD = {
    "a later message revives it": two(TELL_BOTH, "on A: if x == 1:;     y = 1 | on B: x = 1", NEVER),
    "a step revives what it sends to itself": two(
        MARK,
        "action go when y == 0: x = 2; send A to Q; x = 0, y = 1 | on A: if x < 2:;     x = 2, y = 2 | "
        "action stop_it when y == 1: x = 2",
        "invariant it: Q.y < 2",
    ),
    "a recovery revives it": two(TELL_TWICE, "on A: if x == 0:;     x = 1, y += 1", RECOVERY + "invariant it: Q.y < 2"),
    "a shared variable revives it": two(
        f"{TELL} | action unlock when x == 1: gate = true",
        "on A: if gate:;     y = 1",
        "shared var gate: bool = false\n" + NEVER,
    ),
    "another handler has an effect": two(TELL, "on A when y == 0: y = 1 | on A: pass", NEVER),
    "a waiting message blocks a queue": two(
        TELL_BOTH, "on A when x == 1: pass | on B: y = 1", FIFO, final="final: Q.y == 1"
    ),
    "a deferred message is a deadlock": two(TELL, "on A: if x == 0:;     defer", "", final=""),
    "a failed link holds a message": two(TELL, IGNORE, "network:\n    cut up to 1\n    heal up to 1", final=""),
    "a failed link drops a message": two(
        TELL_BOTH, "on A when x == 0: y = 1 | on B: x = 1", "network:\n    cut up to 1 drop\n    heal up to 1\n" + NEVER
    ),
    "a handler of another process accepts it": two(
        "on start: send A to Q; send A to P | on A: pass", "on A when x == 1: pass", "", final=""
    ),
    "a handler or a branch never runs": two(
        TELL, "on A: if x == 1:;     pass | on A when x == 1: pass", "invariant it: Q.x == 0"
    ),
    "a vote is counted": two(TELL, "on 2 A when x == 1: y = 1", "bound it: delivered(A) <= 0"),
    "a vote completes a quorum": two(TELL_BOTH, "on 1 A when x == 1: pass | on 1 B: y = 1", NEVER),
    "a delivery is counted": two(TELL, IGNORE, "bound it: delivered(A) <= 0"),
    **{
        f"{what} fails later": two(TELL_BOTH, f"on A{handler} | on B: x = 1", "def ignores(z) = true")
        for what, handler in {
            "a test": ": if 1 / (1 - x) == 1:;     pass",
            "a guard": " when 1 / (1 - x) == 1: pass",
            "a let": ": let z = 1 / (1 - x); pass",
            "an argument": ": if ignores(1 / (1 - x)):;     pass",
            "a loop": ": for z in [1 / (1 - x)]:;     pass",
            "an assertion": ": assert x == 0",
            "a write to a dead variable": ": y = 1 / (1 - x)",
        }.items()
    },
    "a handler indexes a field": two(
        "on start: send A([1]) to Q; send A([]) to Q", "on A(log): if len(log) > y and log[0] == 1:;     y = 1", NEVER
    ).replace("message A", "message A(log: list[0..1, 2])"),
    "a handler uses a dead variable": two(TELL, "on A: x = 1; if x == 1:;     y = 1", NEVER),
    "a message fills its channel": two(TELL_TWICE, IGNORE, "network:\n    capacity 1"),
    "a copy fills its channel": two("on start: send A to Q", IGNORE, "network:\n    capacity 1\n    duplicate up to 1"),
    "an invariant needs silence": two(TELL, IGNORE, "invariant it: P.x == 1 implies quiet"),
    "a goal needs a message": two(TELL, IGNORE, "reachable it: not silence"),
    "a bound needs a message": two(TELL, IGNORE, "bound it: not silence implies sent(A) <= 0"),
    "a limit reads the network": two(TELL, IGNORE, "bound it: sent(A) <= (1 if silence else 0)"),
    "a premise needs a message": two(TELL, IGNORE, "invariant it: not silence implies true"),
    "a step property reads the network": two(TELL, IGNORE, "step it: silence"),
    "a step property forbids stuttering": two(TELL, IGNORE, "step it: P.x > old(P.x)"),
    "a witness ends in silence": two(TELL, IGNORE, "reachable it: quiet and P.x == 1"),
    "an omitted delivery makes another run the shortest": two(
        TELL_TWICE + "; send B to Q",
        f"{IGNORE} | on B: y = 1 | action go when x < 2: x += 1 | action end when x == 2: y = 1",
        FIFO + NEVER,
    ),
    "a goal fails before its real witness": two(
        TELL_TWICE + "; send B to Q",
        f"{IGNORE} | on B: y = 1 | action go when x < 2: x += 1 | action end when x == 2: y = 2",
        FIFO + "reachable it: 1 / (2 - Q.y) == 1",
    ),
    "a final condition fails in silence": two(TELL, IGNORE, "", final="final: 1 / Q.y == 1"),
    "a step fails behind a dead message": two(
        TELL_BOTH, f"{IGNORE} | on B: choose k in {{0, 1}}:;     assert k == 0", FIFO
    ),
    "a fault could remove the dead message": two(
        TELL_BOTH, f"{IGNORE} | on B: y = 1", f"{FIFO}    loss up to 1\n{NEVER}"
    ),
    "a handler compares two fields of a record": two(
        "on start: send A(Pair(0, 1)) to Q", "on A(pair): if pair.low == x and pair.high > y:;     y = 1", NEVER
    ).replace("message A", "record Pair(low: 0..1, high: 0..1)\nmessage A(pair: Pair)"),
    "a running timer enables nothing": two(
        f"timer t | {TELL}; start t | on timeout t when y == 1: pass", IGNORE, SERVED
    ),
    "an action is not fair": two(TELL, f"{IGNORE} | {MARK}", SERVED),
    "a self-loop is a cycle": two(TELL, f"{IGNORE} | fair action poll: pass", SERVED),
    "the trigger does not last": two(f"{TELL} | fair action leave when x == 1: x = 2", IGNORE, SERVED),
    "a goal fails before its trigger": two(TELL, IGNORE, "progress it: P.x == 1 ~> 1 / P.x == 1"),
    "a trigger reads the network": two(TELL, IGNORE, "progress it: not quiet ~> P.x == 0"),
    "a trigger uses enabled": two(TELL, f"{IGNORE} | fair {MARK}", "progress it: enabled(Q.mark) ~> Q.y == 1"),
    "a trigger is never true": two(TELL, IGNORE, "progress it: P.x == 2 ~> P.x == 0"),
    "a property has a built-in name": two(f"{TELL} | action go: y += 1", IGNORE, "eventually range: P.x < 2"),
}
ORDER = {
    "two orders count differently": two(
        IGNORE,
        "action lift when x == 0 and crashed(P): x = 1 | "
        "action mark when y == 0 and crashed(P): y = 1; send A to {p for p in {P} if x == 0}",
        "faults:\n    crash up to 1 of P\nbound it: sent(A) <= 0",
    ),
    "a step lowers the sum": two(RAISE, MARK, "bound it: fired(mark) <= fired(lift)"),
    "a step changes the condition": two(RAISE, MARK, "bound it: P.x == 0 implies fired(mark) <= 0"),
    "a step changes the limit": two(RAISE, MARK, "bound it: fired(mark) <= P.x"),
    "an action need not precede the silence": two(
        TELL, f"{IGNORE} | {MARK}", "bound it: quiet and Q.y == 1 implies sent(A) >= 1"
    ),
    "a bound fails only after it is exceeded": two(
        f"{RAISE} | {IGNORE}",
        "action mark when x + y == 0: y = 1; for i in 1..3:;     send A to P | action more when y == 1: y = 2, x = 1 | "
        "action go when y == 0 and x < 2: x += 1",
        "bound it: fired(more) <= 0 / (3 - P.x - Q.x)",
    ),
    "a goal fails in another order": two(RAISE, MARK, "reachable it: 1 / (1 + P.x - Q.y) == 1 and Q.y == 1"),
    "an unfair action need not happen": two(
        TELL,
        f"on A: x = 1 | {MARK} | fair action use when x == 1 and y == 1: y = 2",
        "progress it: Q.y == 1 ~> Q.y == 2",
    ),
}
CASES = [
    pytest.param(reduce, text, id=name)
    for reduce, group in (("values", VALUES), ("values,dead", DEAD), ("order", ORDER))
    for name, text in group.items()
]


@pytest.fixture(autouse=True)
def few_samples(monkeypatch):
    monkeypatch.setattr(dead_guesses, "SAMPLED_STATES", 100)


@pytest.mark.parametrize(("reduce", "text"), CASES)
def test_the_result_is_that_of_the_unreduced_search(reduce, text):
    with unfiltered_guesses():
        whole, _ = compared(*systems(text), reduce)
    assert whole.statistics.complete


@pytest.mark.parametrize("name", ["two orders count differently", "a step lowers the sum"])
def test_the_python_engine_keeps_the_orders_that_a_bound_needs(name):
    assert "it" in compared(*systems(ORDER[name]), "order", engine="reference")[1].violations


def test_the_python_engine_takes_only_the_prioritised_steps_that_are_enabled():
    (system,) = systems(two(TELL_BOTH, f"on A: x = 1 | on B: assert x == 1 | {MARK}", ""))
    assert "assertion" in compared(system, "order", engine="reference")[1].violations


def test_a_restored_run_takes_the_step_that_counts():
    mark = f"{MARK}; choose k in {{0, 1}}:;     if k == 1:;         send A to Q"
    (system,) = systems(two(RAISE, f"{IGNORE} | {mark}", "bound it: sent(A) <= 0"))
    with unfiltered_guesses():
        violation = explore_system(system, reduce="dead").violations["it"]
    assert violation.schedule.steps[-1].counts == (1,)


def test_a_run_that_the_real_system_lacks_is_not_lifted():
    (real,) = systems(two("action lift when x == 1: x = 2", MARK, "invariant it: P.x == 0"))
    (reduced,) = systems(two(RAISE, MARK, "invariant it: P.x == 0"))
    with pytest.raises(NotConfirmed):
        lift_runs(real, reduced, explore_system(reduced, "definition"), lambda state: state)


@pytest.mark.second_tier
@pytest.mark.parametrize("spec", SPECS, ids=lambda path: path.stem)
def test_expectations_are_met_with_all_reductions(spec):
    with unfiltered_guesses():
        report = dscheck.check(spec, reduce="all")
    assert all(check.met for check in report.checks), str(report)


def test_removal_from_a_queue_is_not_combined_with_prioritised_steps():
    _, less = compared(*systems(two(TELL_BOTH, f"{IGNORE} | on B: x = 1", FIFO)), "order,dead")
    assert {note.split()[0] for note in less.notes} == {"partial-order", "reduction"}


@pytest.mark.parametrize(
    "handlers",
    [
        "on A: if n == 900:;     pass",
        "on A: if n < 900:;     pass; else:;     pass",
        f"{IGNORE} | on A when n == 900: pass",
    ],
)
def test_coverage_beyond_the_random_runs_is_found(handlers):
    text = two(TELL, f"COUNTER | action go when n < 900: n += 1 | {handlers}", "")
    compared(*systems(text.replace("COUNTER", "var n: 0..900 = 0")), "dead")


def test_a_witness_beyond_the_depth_limit_is_not_reported():
    (system,) = systems(two(TELL_BOTH, f"{IGNORE} | on B: y = 1", FIFO + "reachable it: Q.y == 1"))
    assert not explore_system(system, limits=Limits(max_depth=2), reduce="dead").witnesses


def test_a_property_that_observes_losses_keeps_all_messages():
    (system,) = systems(two(TELL, IGNORE, "network:\n    loss up to 1"))
    assert "loss" in compared(probe_for(system, "loss"), "dead")[1].violations


def test_a_step_that_observes_a_channel_keeps_all_messages():
    (system,) = systems(two("on start: send A to Q", IGNORE, "network:\n    reset\n" + RECOVERY))
    assert "reset" in compared(probe_for(system, "reset"), "dead")[1].violations


def test_a_guard_that_needs_a_message_in_flight_keeps_all_messages():
    (system,) = systems(two(TELL, f"{IGNORE} | {MARK}", "reachable it: not silence"))
    *others, last = system.rules
    guarded = replace(last, guard=system.properties[0].condition)
    with pytest.raises(Refused, match="messages in flight"):
        inboxes_of(replace(system, rules=(*others, guarded), properties=()))


@pytest.mark.parametrize("reduce", ["dead", "order"])
def test_liveness_is_proved_with_fewer_states_but_not_by_an_unfinished_search(reduce):
    (system,) = systems(two(TELL_TWICE, f"{IGNORE} | fair {MARK}", SERVED))
    whole, less = compared(system, reduce)
    assert less.statistics.transitions < whole.statistics.transitions
    assert explore_system(system, limits=Limits(max_states=2), reduce=reduce).outcomes["it"] == "unknown"


def test_a_tight_run_is_sought_in_all_interleavings():
    (system,) = systems(two(RAISE, MARK, "bound it: 2 * fired(lift) + fired(mark) <= 1\ntight it"))
    alone = replace(system, properties=tuple(prop for prop in system.properties if prop.kind == "tight"))
    assert compared(alone, "order")[1].witnesses


@pytest.mark.parametrize("claim", ["progress it: not quiet ~> P.x == 1", "progress it: P.x == 0 until P.x == 1"])
def test_other_liveness_is_not_turned_into_safety(claim):
    with unfiltered_guesses(), pytest.raises(Refused):
        new_attempt(*systems(two(TELL, IGNORE, claim)))


def test_an_inexact_guard_proves_no_liveness(monkeypatch):
    def too_large(lowering, effects, *after):
        if not after:
            raise preconditions.GuardTooLarge
        return preconditions.precondition(lowering, effects, *after)

    monkeypatch.setattr(rules, "precondition", too_large)
    (system,) = systems(two(TELL_BOTH, f"{IGNORE} | on B: if x == 0:;     defer", SERVED))
    with unfiltered_guesses():
        assert "it" in compared(system, "dead")[1].violations


def test_instances_that_are_not_symmetric_are_not_merged():
    (system,) = systems(two(TELL, IGNORE, "progress it for p in P: p.x == 1 ~> p.x > 0").replace("P:\n", "P[2]:\n"))
    progress, *others = system.properties
    new_attempt(system)
    with pytest.raises(Refused, match="not symmetric"):
        new_attempt(replace(system, properties=(replace(progress, instances=progress.instances[:1]), *others)))


@pytest.mark.second_tier
def test_generated_protocols_agree():
    assert sweep(range(12))["dead"] > 3


@pytest.mark.second_tier
def test_reduced_search_may_show_that_a_violated_bound_is_tight():
    assert sweep([1481])["violated"] == 1


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(50, 56), *further_seeds(0, 50)])
def test_many_generated_protocols_agree(seeds):
    assert sweep(seeds)["dead"] > len(seeds) // 5
