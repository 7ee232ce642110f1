"""Liveness results for incomplete searches, failing formulas and invalid lassos."""

from dataclasses import replace

import pytest

from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search import breadth_first, cycle_schedule
from dscheck.model_checking.search.exploration import Exploration, Loop
from dscheck.model_checking.verdicts.counterexamples import counterexample_of
from dscheck.results.verdict import Outcome

COUNTER = """protocol Counter
process A:
    var n: 0..20 = 0
    fair action more when n < 20:
        n += 1
    action stay when n == 2:
        pass
eventually never: A.n > 20
eventually far: A.n == 15
progress from_two: A.n == 2 ~> A.n == 4
final: true
check all expect holds
"""
TURNS = """protocol Turns
process A:
    var x: 0..2 = 0
    fair action one when x == 0:
        x = 1
    fair action two when x == 1:
        x = 0
    fair action out when x == 1:
        x = 2
eventually left: A.x == 2
final: true
check all expect holds
"""


def system_of(text: str) -> System:
    checked = read_spec(SourceFile.of_bytes("written", text.encode()))
    return lower(checked, plans_of(checked, {})[0].configuration)


def explored(text: str, limits: Limits | None = None) -> Exploration:
    return explore_system(system_of(text), "reference", limits)


def test_truncated_search_does_not_prove_liveness() -> None:
    found = explored(COUNTER, Limits(max_states=10))
    assert found.end is SearchEnd.MAX_STATES
    assert {found.outcomes[name] for name in ("never", "far", "from_two")} == {Outcome.UNKNOWN}
    whole = explored(COUNTER)
    assert whole.outcomes["far"] is whole.outcomes["from_two"] is Outcome.HOLDS
    assert whole.outcomes["never"] is Outcome.VIOLATED
    assert whole.violations["never"].loop == Loop(0, 0, 20)


def test_a_truncated_search_reports_a_lasso_among_expanded_states() -> None:
    text = COUNTER.replace(
        "    action stay when n == 2:\n        pass\n", "    fair action back when n == 3:\n        n = 2\n"
    )
    found = explored(text, Limits(max_depth=8))
    assert found.end is SearchEnd.MAX_DEPTH
    assert found.outcomes["from_two"] is Outcome.VIOLATED
    assert found.violations["from_two"].loop == Loop(0, 2, 2)
    assert found.outcomes["far"] is Outcome.VIOLATED


def test_run_may_stutter_in_a_terminal_state_at_the_depth_limit() -> None:
    text = "protocol Once\nprocess A:\n    var n: 0..2 = 0\n    fair action go when n == 0:\n        n = 1\n"
    text += "eventually two: A.n == 2\nfinal: true\ncheck all expect violates two\n"
    found = explored(text, Limits(max_depth=1))
    assert found.end is SearchEnd.EXHAUSTED
    assert found.outcomes["two"] is Outcome.VIOLATED
    assert found.violations["two"].loop == Loop(0, 0, 1)


def test_liveness_properties_do_not_change_state_counts() -> None:
    with_liveness, plain = (
        explored(COUNTER),
        explored("\n".join(COUNTER.splitlines()[:7] + COUNTER.splitlines()[-2:]) + "\n"),
    )
    same = {"seconds": 0.0, "peak_memory_bytes": 0}
    assert replace(with_liveness.statistics, **same) == replace(plain.statistics, **same)
    assert with_liveness.fired == plain.fired


def test_an_undefined_formula_is_reported_and_not_checked() -> None:
    found = explored(COUNTER.replace("A.n == 15", "10 / (5 - A.n) == 7"))
    assert found.outcomes["far"] is Outcome.UNKNOWN
    assert found.outcomes["division"] is Outcome.VIOLATED
    assert found.violations["division"].formula == "far"
    assert found.outcomes["from_two"] is Outcome.HOLDS


@pytest.mark.parametrize("loop", [Loop(0, 0, 0), Loop(0, 0, 1), Loop(0, 0, 2)])
def test_only_fair_runs_that_close_are_confirmed(loop: Loop) -> None:
    """The correct lasso is confirmed, and the same run with another cycle is not."""
    system = system_of(TURNS)
    violation = explore_system(system, "reference").violations["left"]
    assert violation.loop == Loop(0, 0, 0)
    assert violation.length == 2
    wrong = replace(violation, loop=loop)
    if loop == violation.loop:
        assert counterexample_of(system, wrong).loop_from == 0
    else:
        with pytest.raises(NotConfirmed):
            counterexample_of(system, wrong)


def test_the_counterexample_explains_each_fairness_obligation() -> None:
    system = system_of(TURNS)
    counterexample = counterexample_of(system, explore_system(system, "reference").violations["left"])
    assert {reason.text: reason.value for reason in counterexample.fairness} == {
        "A one": "taken in step 1",
        "A two": "taken in step 2",
        "A out": "disabled at the start",
    }


def test_the_native_engine_agrees_or_falls_back() -> None:
    found = explore_system(system_of(TURNS), "native")
    assert found.outcomes["left"] is Outcome.VIOLATED


@pytest.mark.parametrize(
    ("interrupt", "end"),
    [(KeyboardInterrupt(), SearchEnd.INTERRUPTED), (LimitReached(SearchEnd.TIMEOUT), SearchEnd.TIMEOUT)],
    ids=["Ctrl-C", "timeout"],
)
def test_complete_graph_proves_nothing_if_its_cycles_were_not_checked(interrupt, end, monkeypatch) -> None:
    def stop(*_):
        raise interrupt

    monkeypatch.setattr(breadth_first, "check_liveness", stop)
    found = explored(TURNS)
    assert (found.end, found.outcomes["left"]) == (end, Outcome.UNKNOWN)


@pytest.mark.parametrize(("goal", "end"), [("A.n == 15", SearchEnd.FOUND), ("A.n == 1", SearchEnd.EXHAUSTED)])
def test_only_a_lasso_ends_a_search_early(goal, end, monkeypatch) -> None:
    monkeypatch.setattr(cycle_schedule, "FIRST_CYCLE_CHECK", 4)
    text = COUNTER.replace("action stay", "fair action stay").replace("pass", "n = 1").replace("A.n == 15", goal)
    assert explore_system(system_of(text), "reference", stop_at=lambda name: name == "far").end is end


WAITING = "protocol Waiting\nmessage M\nprocess A:\n    var x: 0..1 = 0\n    on M when x == 1: pass\n    {}\n{}\n"
SPIN = "fair action spin: x = 1 - x"
NEVER = "eventually it: A.x == 2"
# The steps and the rest of a spec in which some fair run violates `it`.
STALLS = {
    "failing step precedes the cycle": (f"action bad: assert x == 2\n    {SPIN}", NEVER),
    "failing parameter of an unfair action": (f"action bad(k in {{1 / x}}): pass\n    {SPIN}", NEVER),
}


@pytest.mark.parametrize("parts", STALLS.values(), ids=STALLS)
def test_python_engine_finds_the_fair_run(parts) -> None:
    system = system_of(WAITING.format(*parts))
    found = explore_system(system, "reference", stop_at=lambda _: False)
    assert counterexample_of(system, found.violations["it"]).loop_from is not None


@pytest.mark.parametrize("order", ["unordered", "fifo"])
def test_fairness_does_not_force_a_loss(order) -> None:
    network = f"network:\n    order {order}\n    loss up to 1\n"
    assert explored(WAITING.format("on start: send M to A", network + NEVER)).violations["it"].length == 0


@pytest.mark.parametrize("divisor", ["k", "(1 - k)"], ids=["first", "last"])
def test_one_undefined_instance_leaves_the_property_unknown(divisor) -> None:
    found = explored(WAITING.format(SPIN, f"eventually it for k in 0..1: A.x / {divisor} == 2"))
    assert (found.outcomes["it"], found.outcomes["division"]) == (Outcome.UNKNOWN, Outcome.VIOLATED)
