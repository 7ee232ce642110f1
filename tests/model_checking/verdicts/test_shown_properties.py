"""What a search has shown of a property, and the warnings about it, do not depend on what the check expects."""

import pytest

from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.verdicts import open_traps
from dscheck.model_checking.verdicts.expectations import shown_properties, without_longer_runs
from dscheck.results.verdict import Outcome
from tests.support.fixtures.sweeps import assert_exercised, further_seeds
from tests.support.generators.protocols import FEATURE_SETS, random_spec
from tests.support.generators.protocols.guarded_values import random_guarded_spec
from tests.support.oracles.agreement import system_of

FAILING = """protocol Failing
process A:
    var n: 0..2 = 0
    fair action up: n += 1
invariant low: A.n < 3
reachable three: A.n == 3
reachable two: A.n == 2
eventually moves: A.n > 0
check c: expect {}
"""


@pytest.mark.parametrize(
    ("expectation", "met"),
    [
        ("violates low", None),
        ("violates three", None),
        ("violates moves", None),
        ("deadlock", None),
        ("violates range", True),
        ("holds", False),
    ],
)
def test_no_property_holds_beside_a_run_time_error(expectation, met):
    (check,) = check_text(FAILING.format(expectation), CheckOptions()).checks
    outcomes = {prop.name: prop.outcome for prop in check.properties if prop.outcome is not Outcome.UNKNOWN}
    assert check.met is met
    assert check.outcome is not Outcome.HOLDS
    assert outcomes == {"range": Outcome.VIOLATED, "two": Outcome.HOLDS}


def test_a_run_time_error_beyond_the_bound_leaves_the_properties_true_within_it():
    (check,) = check_text(
        FAILING.format("holds within 2 steps").replace("c:", "c: only = {low}"), CheckOptions()
    ).checks
    assert check.met
    assert {prop.name: prop.outcome for prop in check.properties}["low"] is Outcome.HOLDS_WITHIN


def test_a_complete_search_with_an_error_beyond_the_bound_shows_nothing_beyond_it():
    complete = explore_system(system_of(FAILING.format("holds")), "reference")
    assert complete.outcomes["low"] is Outcome.HOLDS
    shown = {prop.name: prop.outcome for prop in shown_properties(without_longer_runs(complete, 2), "", 2)}
    assert (shown["low"], shown["two"]) == (Outcome.HOLDS_WITHIN, Outcome.HOLDS)


TRAP = """protocol Trap
process A:
    var n: 0..2 = 0
    var lost: bool = false
    action up when {}: n += 1
    action lose: lost = true
always reachable kept: not A.lost
check c: expect violates kept
"""


@pytest.mark.parametrize(("guard", "met"), [("not lost", True), ("lost", None), ("lost and n < 2", True)])
def test_a_trap_stands_unless_it_has_a_run_time_error(guard, met):
    (check,) = check_text(TRAP.format(guard), CheckOptions()).checks
    assert check.met is met
    assert any(run.property == "kept" for run in check.counterexamples) is bool(met)


def test_a_trap_that_is_too_large_to_search_for_errors_is_unknown(monkeypatch):
    monkeypatch.setattr(open_traps, "_MAX_TRANSITIONS", 0)
    (check,) = check_text(TRAP.format("not lost"), CheckOptions()).checks
    assert check.met is None


def test_a_suppressed_timeout_may_be_the_way_out_of_a_trap():
    timer = "    timer t\n    on start: start t\n    on timeout t: lost = false\nassume t waits until n == 2\nalways"
    (check,) = check_text(TRAP.format("false").replace("always", timer), CheckOptions()).checks
    assert check.met is None


IDLE = """protocol Idle
process A:
    var n: 0..2 = 0
    var done: bool = false
    var acked: set[0..1] = {{}}
    action up when n < 1: n += 1
    action finish when n == 2:
        done = true
        acked.add(1)
{}
check holds: expect holds
check missed: expect violates p
"""
VACUOUS = {
    "left side": "invariant p: A.done implies A.n == 0",
    "empty set": "invariant p: forall a in A.acked: a == 0",
    "true at the start": "eventually p: A.n == 0",
    "cannot be false": "invariant p: A.n == A.n",
    "unused fault": "invariant p: A.n < 2\nnetwork:\n    loss up to 1",
}


def vacuity_of(check):
    return {(warning.line, warning.text) for warning in check.warnings if warning.kind in {"doubt", "vacuity"}}


@pytest.mark.second_tier
@pytest.mark.parametrize("declarations", VACUOUS.values(), ids=VACUOUS)
def test_a_missed_violation_has_the_warnings_of_a_pass(declarations):
    holds, missed = check_text(IDLE.format(declarations), CheckOptions()).checks
    assert (holds.met, missed.met) == (None, False)
    assert vacuity_of(missed) == vacuity_of(holds)
    assert len(vacuity_of(missed)) > 1


@pytest.mark.second_tier
def test_an_expected_violation_needs_no_other_step_to_run():
    _, found = check_text(IDLE.format("invariant p: A.n == 0"), CheckOptions()).checks
    assert found.met
    assert not vacuity_of(found)


def advice_is_complete(seed):
    """Assert that no analysis fails on a generated spec, under either expectation. Return whether all have run."""
    features = list(FEATURE_SETS.values())
    spec = random_spec(seed, features[seed % len(features)])
    checks = "\ninvariant extra: true\ncheck holds: expect holds\ncheck missed: expect violates extra\n"
    report = check_text(spec + checks, CheckOptions(limits=Limits(max_states=2000), engine="reference"))
    (file,) = report.files
    assert not any(diagnostic.is_fault for diagnostic in file.diagnostics), seed
    assert not any("internal error" in note for check in file.checks for note in check.notes), seed
    return any(check.name == "missed" and check.met is False for check in file.checks)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(12), *further_seeds(12, 200)])
def test_no_advisory_analysis_fails_on_generated_specs(seeds):
    assert_exercised(advice_is_complete, seeds, 0)


def guards_are_respected(seed):
    """Assert that no analysis fails on a spec with guarded values, and none finds an error. Return 1."""
    report = check_text(random_guarded_spec(seed), CheckOptions(engine="reference"))
    (file,) = report.files
    assert len(file.checks) == 3, (seed, file.diagnostics)
    assert not any(diagnostic.is_fault for diagnostic in file.diagnostics), seed
    assert not any("internal error" in note for check in file.checks for note in check.notes), seed
    holds, missed, found = file.checks
    assert (bool(holds.met or holds.doubt), missed.met, found.met) == (True, False, True), seed
    assert vacuity_of(missed) == vacuity_of(holds), seed
    return 1


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seeds", [range(2), pytest.param(range(2, 12), marks=pytest.mark.second_tier), *further_seeds(12, 100)]
)
def test_no_advisory_analysis_fails_behind_a_guard(seeds):
    assert_exercised(guards_are_respected, seeds, 0)
