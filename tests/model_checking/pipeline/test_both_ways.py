"""An outcome that may depend on an open question of the lowering stands only if the other answer confirms it."""

from dataclasses import replace

import pytest

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.language.syntax import ExpectViolates, Identifier
from dscheck.model_checking.model.doubts import Doubt
from dscheck.model_checking.pipeline import both_ways
from dscheck.model_checking.verdicts.check_results import skipped_result
from dscheck.results.verdict import Outcome, PropertyResult
from tests.support.fixtures.running_checks import running_check

HOLDS, VIOLATED, UNKNOWN = Outcome.HOLDS, Outcome.VIOLATED, Outcome.UNKNOWN
SPEC = "protocol P\nprocess A:\n    var x: bool = false\n"
ON_ALL = Doubt("a retry has an effect", "simplify it", "all")
ON_DEADLOCK = replace(ON_ALL, affects="deadlock")
ONE_SIDED = replace(ON_ALL, has_other_answer=False)
VIOLATES = {"expectation": ExpectViolates(Identifier("p"), tight=False, steps=None)}
IN_3_STEPS = {"expectation": replace(VIOLATES["expectation"], steps=3)}
SCENARIO = {"scenario": "played"}


def found(met, kind, outcome, **fields):
    """Return the fields of a result with one property."""
    return {"met": met, "properties": (PropertyResult("p", kind, outcome),), **fields}


def met_both_ways(doubt, plan, first, second):
    check = running_check(SPEC)
    blank = skipped_result(check.checked, check.plan, check.options, "", KeyboardInterrupt())
    blank = replace(blank, interrupted=False)
    check = replace(check, plan=replace(check.plan, **plan), system=replace(check.system, doubts=(doubt,)))
    return both_ways.decided_both_ways(check, replace(blank, **first), lambda _: replace(blank, **second)).met


SAFE, UNSAFE = found(True, "invariant", HOLDS), found(False, "invariant", VIOLATED)
EXPECTED, STUCK = found(True, "invariant", VIOLATED), found(True, "deadlock", VIOLATED)
NOT_STUCK = found(False, "deadlock", HOLDS)
CASES = {
    "both hold": (ON_ALL, {}, SAFE, SAFE, True),
    "only one holds": (ON_ALL, {}, SAFE, UNSAFE, None),
    "the second is undecided": (ON_ALL, {}, SAFE, found(None, "invariant", UNKNOWN), None),
    "interrupted before the second": (ON_ALL, {}, SAFE | {"interrupted": True}, SAFE, None),
    "only one has the expected violation": (ON_ALL, VIOLATES, EXPECTED, found(False, "invariant", HOLDS), None),
    "the lengths differ": (ON_ALL, IN_3_STEPS, EXPECTED, UNSAFE, None),
    "the lengths agree": (ON_ALL, IN_3_STEPS, EXPECTED, EXPECTED, True),
    "a deadlock that the other answer keeps": (ON_DEADLOCK, VIOLATES, STUCK, NOT_STUCK, True),
    "a deadlock that it may remove": (ON_ALL, VIOLATES, STUCK, NOT_STUCK, None),
    "a deadlock that it may shorten": (ON_DEADLOCK, IN_3_STEPS, STUCK, STUCK | {"met": False}, None),
    "one answer, a finite counterexample": (ONE_SIDED, {}, UNSAFE, {}, False),
    "one answer, a lasso": (ONE_SIDED, VIOLATES, found(True, "progress", VIOLATED), {}, None),
    "one answer, a deadlock": (ONE_SIDED, VIOLATES, STUCK, {}, None),
    "one answer, a witness": (ONE_SIDED, {}, found(True, "reachable", HOLDS), {}, True),
    "one answer, no witness": (ONE_SIDED, VIOLATES, found(True, "reachable", VIOLATED), {}, None),
    "a violation beside a doubtful pass": (
        ON_DEADLOCK,
        {},
        {"met": False, "properties": (PropertyResult("q", "invariant", VIOLATED), *NOT_STUCK["properties"])},
        STUCK,
        False,
    ),
    "a scenario that is met both ways": (ON_ALL, SCENARIO, SAFE, SAFE, True),
    "a scenario with one answer": (ONE_SIDED, SCENARIO, SAFE, {}, None),
    "a scenario that is met one way": (ON_ALL, SCENARIO, SAFE, UNSAFE, None),
}


@pytest.mark.parametrize("name", CASES)
def test_only_a_shared_outcome_decides(name, monkeypatch):
    monkeypatch.setattr(both_ways, "lower_plan", lambda *_: None)  # The scripted search ignores its system.
    *arguments, met = CASES[name]
    assert met_both_ways(*arguments) is met


@pytest.mark.parametrize("plan", [{}, SCENARIO], ids=["check", "scenario"])
def test_a_pass_is_unknown_if_the_other_answer_cannot_be_lowered(plan, monkeypatch):
    def refuse(checked, _):
        raise SpecError(checked.source, (Diagnostic("", "the scenario cannot be played"),))

    monkeypatch.setattr(both_ways, "lower_plan", refuse)
    assert met_both_ways(ON_ALL, plan, SAFE, SAFE) is None
