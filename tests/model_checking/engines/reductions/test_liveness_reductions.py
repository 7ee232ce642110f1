"""Dead variables and symmetry keep every liveness verdict, and their lassos are fair runs of the real system."""

from collections import Counter

import pytest

from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.native.fairness_tables import FairnessTables
from dscheck.model_checking.engines.strategy import explore_system, first_search
from dscheck.model_checking.explanations.lasso import explain_lasso
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.verdicts import counterexamples
from dscheck.results.verdict import Outcome
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import FEATURE_SETS, random_liveness_spec
from tests.support.generators.protocols.symmetric_cycles import random_symmetric_spec
from tests.support.generators.protocols.temporal import random_cyclic_spec
from tests.support.oracles.unreduced_search import systems

HAND_OVER = """protocol HandOver
shared var owner: Node? = none
process Node[3]:
    {take} action take when owner == none: owner = self
    fair action leave when owner == self: owner = none
always eventually served for p in Node: owner == p
always eventually used: owner != none
"""

# In the reduced graph this is one state with one loop, which takes the obligation that the state enables.
RELAY = """protocol Relay
shared var owner: Node in Node
process Node[3]{ring}:
    var tired: bool = false
    fair action pass_on{parameter} when owner == self: owner = {to}
always eventually served for p in Node: owner == p
eventually always rests for p in Node: owner != p
"""

COUNTER = """protocol Counter
process P:
    var turns: 0..{top} = 0
    var done: bool = false
    fair action turn: turns = (turns + 1) % ({top} + 1)
eventually ends: P.done
"""


def confirm(system, result):
    """Replay every counterexample in the reference semantics, with its fairness. Return the lassos."""
    for violation in result.violations.values():
        if violation.loop is None:
            counterexamples.counterexample_of(system, violation)
        else:
            confirm_lasso(system, violation)
    return [violation for violation in result.violations.values() if violation.loop is not None]


def confirm_lasso(system, violation):
    prop = next(prop for prop in system.properties if prop.name == violation.property)
    explain_lasso(system, prop, violation.loop, replay(system, violation.schedule), lambda *_: "")


def searched(text, reduce, **how):
    (system,) = systems(text)
    result = explore_system(system, reduce=reduce, **how)
    confirm(system, result)
    return result


def actors(system, violation):
    """Return the processes that take a step in the cycle."""
    steps = replay(system, violation.schedule).steps[violation.loop.begins :]
    return {step.bindings[0].value for step in steps if system.rules[step.rule].process == "Node"}


def compare(seeds):
    """Assert that reduced and unreduced searches agree, and count what the protocols have exercised."""
    seen = Counter()
    for seed in seeds:
        text = random_symmetric_spec(seed)
        (system,) = systems(text)
        whole = explore_system(system, reduce="none")
        less = explore_system(system, reduce="values,symmetry")
        assert (less.end, dict(less.outcomes)) == (SearchEnd.EXHAUSTED, dict(whole.outcomes)), text
        if trap := whole.violations.get("possible"):
            assert less.violations["possible"].length == trap.length, text
        for lasso in confirm(system, less):
            seen["unequal cycles"] += 0 < len(actors(system, lasso)) < system.processes["Node"]
        seen.update(less.outcomes[prop.name] for prop in system.properties if prop.instances)
        seen.update(note.split()[0] for note in less.notes)
    return seen


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(5), *further_seeds(5, 100)])
def test_reduced_and_unreduced_searches_agree_on_generated_protocols(seeds):
    seen = compare(seeds)
    assert seen["symmetry"] == len(seeds)
    assert min(seen[Outcome.HOLDS], seen[Outcome.VIOLATED]) >= len(seeds)
    assert seen["unequal cycles"] >= len(seeds) // 4
    assert seen["dead-variable"] >= len(seeds) // 10


@pytest.mark.second_tier
def test_generated_protocols_expose_fairness_that_ignores_permutations(monkeypatch):
    monkeypatch.setattr(FairnessTables, "_image", lambda _self, _permutation, obligation: obligation)
    wrong = 0
    for seed in range(20):
        try:
            compare([seed])
        except AssertionError, NotConfirmed:
            wrong += 1
    assert wrong >= 5


@pytest.mark.parametrize(("take", "served"), [("fair", Outcome.VIOLATED), ("strong fair", Outcome.HOLDS)])
def test_symmetry_distinguishes_weak_from_strong_fairness_of_one_process(take, served):
    result = searched(HAND_OVER.format(take=take), "symmetry")
    assert result.statistics.states == 2
    assert (result.outcomes["served"], result.outcomes["used"]) == (served, Outcome.HOLDS)


@pytest.mark.parametrize(
    ("ring", "parameter", "to", "served"),
    [(" ring", "", "next(self)", Outcome.HOLDS), ("", "(q in others)", "q", Outcome.VIOLATED)],
)
def test_cycle_that_permutes_processes_is_repeated_until_it_closes(ring, parameter, to, served):
    result = searched(RELAY.format(ring=ring, parameter=parameter, to=to), "symmetry")
    assert result.statistics.states == 1
    assert result.outcomes["served"] is served
    assert result.violations["rests"].length > 1


def test_cycle_is_repeated_until_dead_variable_recurs():
    result = searched(COUNTER.format(top=4), "values")
    assert (result.statistics.states, result.violations["ends"].length) == (1, 5)


def test_dead_variable_that_takes_too_long_to_recur_is_kept(monkeypatch):
    monkeypatch.setattr("dscheck.model_checking.engines.reductions.interface._MAX_REPEATED_STEPS", 10)
    result = searched(COUNTER.format(top=40), "values")
    assert result.statistics.states == 41
    assert "changes a dead variable for too long" in result.notes[0]


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_dead_variables_keep_verdicts_of_general_formulas(seeds):
    dead = "    var turns: 0..2 = 0\n    strong fair action turn when x == 1: turns = (turns + 1) % 3\n    var x:"
    for seed in seeds:
        text = random_cyclic_spec(seed, 3).replace("    var x:", dead)
        whole, less = searched(text, "none"), searched(text, "values,symmetry")
        assert less.outcomes == whole.outcomes, text
        assert any(note.startswith("dead-variable") for note in less.notes)


@pytest.mark.second_tier
def test_symmetric_lasso_does_not_depend_on_threads_or_store():
    (system,) = systems(random_symmetric_spec(3))
    ways = NativeOptions(workers=1), NativeOptions(workers=3), NativeOptions(workers=2, store="fingerprint")
    results = [explore_system(system, "native", native=way, reduce="symmetry") for way in ways]
    shapes = [{lasso.property: (lasso.length, lasso.loop) for lasso in confirm(system, one)} for one in results]
    assert shapes[0]
    assert shapes[0] == shapes[1] == shapes[2]


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 20)])
@pytest.mark.parametrize("features", FEATURE_SETS)
def test_reductions_keep_liveness_with_every_language_feature(features, seeds):
    for seed in seeds:
        text = random_liveness_spec(seed, FEATURE_SETS[features])
        (system,) = systems(text)
        whole = explore_system(system, reduce="none", limits=Limits(max_states=5_000))
        if whole.end is SearchEnd.EXHAUSTED:
            less = explore_system(system, reduce="values,symmetry")
            assert less.outcomes == whole.outcomes, text
            confirm(system, less)


def test_depth_limit_turns_reductions_off_for_cycles():
    result = searched(HAND_OVER.format(take="fair"), "values,symmetry", limits=Limits(max_depth=5))
    assert result.statistics.states == 4
    assert [note.endswith("liveness is checked only up to a depth") for note in result.notes] == [True, True]


def test_reference_engine_checks_liveness_without_symmetry():
    result = searched(HAND_OVER.format(take="fair"), "symmetry", engine="reference")
    assert (result.statistics.states, result.outcomes["served"]) == (4, Outcome.VIOLATED)
    assert "only the native engine checks liveness" in result.notes[0]


def test_large_liveness_check_restarts_with_symmetry(monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 3)
    result = searched(HAND_OVER.format(take="strong fair"), "auto")
    assert (result.end, result.statistics.states) == (SearchEnd.EXHAUSTED, 2)
