"""A search result meets an expectation only if nothing that it leaves open could change the verdict."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.language.syntax import ExpectHolds, ExpectViolates, Identifier
from dscheck.model_checking.model.constraints import CONSTRAINT
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.model.lowering.steps.assumptions import released_name
from dscheck.model_checking.model.system import Assumption
from dscheck.model_checking.search.exploration import Exploration, Loop, Violation
from dscheck.model_checking.semantics.replay import Schedule
from dscheck.model_checking.verdicts.check_results import skipped_result
from dscheck.model_checking.verdicts.expectations import (
    after_pruning,
    evaluate_expectation,
    without_longer_runs,
    without_releases,
)
from dscheck.model_checking.verdicts.hidden_runs import without_hidden_runs
from dscheck.model_checking.verdicts.ignored_drift import without_ignored_drift
from dscheck.model_checking.verdicts.one_property import decided_by
from dscheck.results.verdict import Outcome, PropertyResult, Statistics, verdict_code
from tests.support.fixtures.running_checks import running_check

HOLDS, VIOLATED, UNKNOWN = Outcome.HOLDS, Outcome.VIOLATED, Outcome.UNKNOWN
COUNTS = Statistics(9, 9, 3, 0.0, 0, complete=False)
PLAIN = ExpectHolds(within=None)
WITHIN_3 = ExpectHolds(within=3)
VIOLATES_P = ExpectViolates(Identifier("p"), tight=False, steps=None)
IN_3_STEPS = replace(VIOLATES_P, steps=3)


def searched(end=SearchEnd.EXHAUSTED, fields=None, **properties):
    """Return a result with the given kind and outcome for each property."""
    outcomes = {name: outcome for name, (_, outcome) in properties.items()}
    kinds = {name: kind for name, (kind, _) in properties.items()}
    return replace(Exploration(end, COUNTS, outcomes, kinds, {}, {}, (), b"", (), {}), **fields or {})


def run_of(steps, loop=None):
    return {"violations": {"p": Violation("p", "invariant", Schedule((), (None,) * steps), loop=loop)}}


def bounded(kind, **fields):
    """Return a search in which one invariant holds for three steps, and a property of this kind is undecided."""
    return searched(SearchEnd.MAX_DEPTH, {"depths": {"q": 3}} | fields, q=("invariant", UNKNOWN), p=(kind, UNKNOWN))


def violated(fields):
    return searched(SearchEnd.FOUND, fields, p=("invariant", VIOLATED))


def verdict_of(expectation, exploration, assumed=()):
    return evaluate_expectation(expectation, exploration, Limits(), assumed, {})


EXPECTATIONS = {
    "complete": (PLAIN, searched(p=("invariant", HOLDS)), True),
    "stopped early": (PLAIN, searched(SearchEnd.MAX_STATES, p=("invariant", HOLDS)), None),
    "undecided": (PLAIN, searched(p=("invariant", UNKNOWN)), None),
    "all to the bound": (WITHIN_3, bounded("invariant", depths={"p": 3, "q": 3}), True),
    "one short of the bound": (WITHIN_3, bounded("invariant", depths={"p": 2, "q": 3}), None),
    "a goal beyond the bound": (WITHIN_3, bounded("reachable"), True),
    "a goal that may be pruned": (WITHIN_3, bounded("reachable", statistics=replace(COUNTS, pruned=1)), None),
    "a goal without a value": (WITHIN_3, bounded("reachable", unevaluated={"p": None}), None),
    "a run at the bound": (WITHIN_3, violated(run_of(3)), False),
    "a lasso beyond the bound": (WITHIN_3, violated(run_of(5, Loop(0, 0, 1))), False),
    "a shortest run": (IN_3_STEPS, violated(run_of(3) | {"depths": {"p": 2}}), True),
    "a run that may not be shortest": (IN_3_STEPS, violated(run_of(3)), None),
    "a shorter run": (IN_3_STEPS, violated(run_of(2)), False),
    "no run": (IN_3_STEPS, searched(p=("reachable", VIOLATED)), False),
}


@pytest.mark.parametrize(("expectation", "exploration", "met"), EXPECTATIONS.values(), ids=EXPECTATIONS)
def test_an_expectation_is_met_only_with_evidence(expectation, exploration, met):
    exploration = without_longer_runs(exploration, getattr(expectation, "within", None))
    assert verdict_of(expectation, exploration).met is met


def test_a_property_without_a_value_has_no_depth():
    exploration = bounded("invariant", depths={"p": 3, "q": 3}, unevaluated={"p": None})
    assert [prop.outcome for prop in verdict_of(WITHIN_3, exploration).properties] == [Outcome.HOLDS_WITHIN, UNKNOWN]


@pytest.mark.parametrize("fields", [{"fired": (1,)}, {"fired": (0,), "unevaluated": {CONSTRAINT: None}}])
def test_a_constraint_that_may_have_pruned_leaves_no_evidence_for_liveness(fields):
    exploration = searched(fields=fields | {"depths": {"p": 3}}, p=("progress", HOLDS))
    result = after_pruning(SimpleNamespace(constraint=TRUE), exploration)
    assert (result.outcomes, result.depths) == ({"p": UNKNOWN}, {})


@pytest.mark.parametrize(("released", "outcome"), [(VIOLATED, HOLDS), (HOLDS, VIOLATED), (UNKNOWN, UNKNOWN)])
def test_an_assumption_holds_only_if_its_timeout_is_released(released, outcome):
    exploration = searched(t=("assumption", HOLDS), **{released_name("t"): ("invariant", released)})
    assert without_releases(exploration, [Assumption("t", "true", "", TRUE)]).outcomes == {"t": outcome}


def test_an_assumption_whose_block_has_no_result_leaves_the_check_unknown():
    assumed = [Assumption("t", "true", "block", TRUE)]
    assert verdict_of(PLAIN, searched(t=("assumption", HOLDS)), assumed).met is None


@pytest.mark.parametrize(
    ("cause", "kind", "outcome", "has_run", "expected"),
    [
        (("assumption", UNKNOWN), "invariant", HOLDS, False, UNKNOWN),
        (("assumption", VIOLATED), "invariant", HOLDS, False, UNKNOWN),
        (("failure", VIOLATED), "invariant", HOLDS, True, UNKNOWN),
        (("failure", VIOLATED), "invariant", VIOLATED, True, VIOLATED),
        (("failure", VIOLATED), "bound", VIOLATED, False, UNKNOWN),
        (("failure", VIOLATED), "reachable", VIOLATED, False, UNKNOWN),
        (("failure", VIOLATED), "reachable", HOLDS, False, HOLDS),
    ],
)
def test_only_an_outcome_with_a_run_survives_missing_runs(cause, kind, outcome, has_run, expected):
    properties = [PropertyResult("cause", *cause), PropertyResult("p", kind, outcome)]
    assert without_hidden_runs(properties, {"p"} if has_run else ())[-1].outcome is expected


@pytest.mark.parametrize(
    ("expectation", "exploration", "met", "outcome"),
    [
        (PLAIN, searched(p=("invariant", HOLDS)), None, UNKNOWN),
        (VIOLATES_P, searched(p=("reachable", VIOLATED)), None, UNKNOWN),
        (VIOLATES_P, violated(run_of(1)), True, VIOLATED),
        (PLAIN, searched(p=("reachable", VIOLATED)), None, UNKNOWN),
        (PLAIN, violated(run_of(1)), False, VIOLATED),
    ],
    ids=["no violation", "no witness", "a counterexample", "a missed goal", "a surprise"],
)
def test_only_a_run_decides_a_check_that_ignores_drift(expectation, exploration, met, outcome):
    system = SimpleNamespace(timing=SimpleNamespace(ignored_drift=("Node",)))
    verdict = without_ignored_drift(verdict_of(expectation, exploration), system, exploration)
    assert (verdict.met, verdict.properties[0].outcome) == (met, outcome)


@pytest.mark.parametrize(
    ("is_proved", "outcome", "met"), [(None, VIOLATED, False), (False, VIOLATED, False), (False, HOLDS, False)]
)
def test_a_doubtful_proof_hides_no_violation(is_proved, outcome, met):
    block = SimpleNamespace(name="block", met=is_proved, outcome=UNKNOWN, claims=(), line=1)
    assumed = [Assumption("t", "true", "block", TRUE)]
    verdict = evaluate_expectation(PLAIN, searched(t=("assumption", outcome)), Limits(), assumed, {"block": block})
    assert (verdict.met, verdict.outcome) == (met, VIOLATED)
    assert outcome is HOLDS or verdict.properties[0].outcome is VIOLATED


def result_with(**fields):
    check = running_check("protocol P\nprocess A:\n    var x: bool = false\n")
    blank = skipped_result(check.checked, check.plan, check.options, "", KeyboardInterrupt())
    return replace(blank, **{"outcome": HOLDS, "met": True, "interrupted": False} | fields)


@pytest.mark.parametrize(("name", "met"), [("good", True), ("bad", False), ("open", None), ("absent", None)])
def test_a_selected_property_alone_decides(name, met):
    outcomes = {"good": HOLDS, "bad": VIOLATED, "open": UNKNOWN}
    properties = tuple(PropertyResult(one, "invariant", outcome) for one, outcome in outcomes.items())
    assert decided_by(result_with(properties=properties), name).met is met


@pytest.mark.parametrize(("outcome", "met", "code"), [(HOLDS, True, 3), (VIOLATED, True, 0), (VIOLATED, False, 1)])
def test_only_a_violation_stands_after_an_interrupt(outcome, met, code):
    assert verdict_code(result_with(outcome=outcome, met=met, interrupted=True)) == code
