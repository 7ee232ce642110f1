"""What a check concludes from the results of its abstract and exact searches, which a script supplies."""

from dataclasses import replace
from functools import cache
from math import inf

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.model_checking.engines.local_steps import LocalStepper
from dscheck.model_checking.engines.merging import not_searched, with_completed_proof, with_findings
from dscheck.model_checking.engines.reductions.attempts import Attempt, HeadStart
from dscheck.model_checking.engines.reductions.interface import AnalysisCache, ReductionContext, SearchProblem
from dscheck.model_checking.engines.reductions.proofs import prove_or_search
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.engines.turns import TurnSizes
from dscheck.model_checking.search.exploration import Coverage
from dscheck.results.verdict import Outcome
from tests.support.oracles.unreduced_search import systems

SPEC = """protocol Step
process P:
    var x: 0..2 = 0
    action go when x == 0:
        if x == 0:
            x = 1
    action never when x == 2:
        if x == 2:
            x = 0
invariant low: P.x == 2 implies P.x > 0
reachable high: P.x == 2
final: true
"""
GOAL = Coverage(goals=frozenset({"high"}))
UNUSED = {
    "rule": Coverage(rules=frozenset({1})),
    "branch": Coverage(branches=frozenset({2})),
    "premise": Coverage(premises=frozenset({("low", "P.x == 2")})),
}


@cache
def searched(text=SPEC):
    (system,) = systems(text)
    return system, explore_system(system, "definition", reduce="none")


def unfinished(end):
    """Return an exact result that has taken the first rule and decided nothing."""
    system, whole = searched()
    return replace(not_searched(system, whole, end), fired=whole.fired, unexercised=whole.unexercised)


def proof(seen):
    """Return an abstract result that has this coverage and no violation."""
    _, whole = searched()
    outcomes = {**whole.outcomes, "high": Outcome.UNKNOWN}
    return replace(whole, outcomes=outcomes, unexercised=(), only_abstract=seen)


def decide(abstract, *exact, is_strict=False, first=(), **options):
    """Return the result of a check whose attempts and exact searches have these results, in order."""
    problem = SearchProblem(searched()[0], lambda _: False)
    results = {True: iter(abstract), False: iter(exact)}
    attempts = [Attempt(["hull"], problem, "", TurnSizes(10, 2), [10], **options) for _ in abstract]
    context = ReductionContext((), Limits, AnalysisCache(), LocalStepper, walks=lambda *_: (), is_strict=is_strict)

    def explore(search):
        result = next(results[search.is_abstract])
        budget = search.confirmation.budget if search.confirmation else inf
        return unfinished(SearchEnd.FOUND) if budget < result.statistics.states else result

    return prove_or_search(iter([*first, *attempts]), problem, context, explore)


@pytest.mark.parametrize(
    ("end", "seen"), [(SearchEnd.FOUND, Coverage()), (SearchEnd.MAX_STATES, Coverage()), (SearchEnd.EXHAUSTED, None)]
)
def test_unfinished_attempt_proves_nothing(end, seen):
    result = decide([replace(proof(seen), end=end)], unfinished(SearchEnd.MAX_STATES))
    assert set(result.outcomes.values()) == {Outcome.UNKNOWN}


def test_timeout_of_an_attempt_ends_the_check():
    result = decide([replace(proof(Coverage()), end=SearchEnd.TIMEOUT)])
    assert (result.end, set(result.outcomes.values())) == (SearchEnd.TIMEOUT, {Outcome.UNKNOWN})


@pytest.mark.parametrize("is_basic", [False, True])
def test_goal_without_a_witness_leaves_the_check_incomplete(is_basic):
    stopped = unfinished(SearchEnd.MAX_STATES)
    result = decide([proof(GOAL)], stopped, stopped, is_basic=is_basic)
    assert (result.end, result.statistics.complete) == (SearchEnd.MAX_STATES, False)
    assert (result.outcomes["low"], result.outcomes["high"]) == (Outcome.HOLDS, Outcome.UNKNOWN)


@pytest.mark.parametrize(("low", "high"), [("holds", "holds"), ("holds", "unknown"), ("unknown", "holds")])
def test_witness_of_guided_search_completes_only_a_proof(low, high):
    stopped = unfinished(SearchEnd.MAX_STATES)
    result = decide([proof(GOAL.union(UNUSED["rule"]))], stopped, stopped)
    result = replace(result, outcomes={**result.outcomes, "low": Outcome(low)})
    guided = replace(stopped, outcomes={**stopped.outcomes, "high": Outcome(high)})
    result = with_completed_proof(with_findings(result, guided), guided)
    assert (result.end is SearchEnd.EXHAUSTED) == (low == high == "holds")
    assert result.only_abstract.rules == UNUSED["rule"].rules


def test_interrupted_confirmation_leaves_the_check_incomplete():
    assert decide([proof(UNUSED["rule"])], unfinished(SearchEnd.INTERRUPTED)).end is SearchEnd.INTERRUPTED


@pytest.mark.parametrize("omits_orders", [False, True])
def test_exact_search_continues_until_it_refutes_a_goal(omits_orders):
    within_budget = [] if omits_orders else [unfinished(SearchEnd.FOUND)]
    result = decide([proof(GOAL)], *within_budget, searched()[1], omits_orders=omits_orders)
    assert result.outcomes["high"] is Outcome.VIOLATED


def test_later_attempt_refutes_a_goal():
    refuting = replace(searched()[1], only_abstract=Coverage())
    stopped = unfinished(SearchEnd.FOUND)
    assert decide([proof(GOAL), refuting], stopped, stopped).outcomes["high"] is Outcome.VIOLATED


@pytest.mark.parametrize("seen", UNUSED.values(), ids=UNUSED)
def test_coverage_without_an_exact_run_stays_unconfirmed(seen):
    assert decide([proof(seen)], unfinished(SearchEnd.FOUND)).only_abstract == seen


def test_search_that_has_not_begun_confirms_no_premise():
    empty = not_searched(*searched(), SearchEnd.TIMEOUT)
    assert decide([proof(UNUSED["premise"])], empty).only_abstract == UNUSED["premise"]


@pytest.mark.parametrize("options", [{"is_strict": True}, {"omits_orders": True}])
def test_search_continues_until_it_shows_vacuity(options):
    within_budget = [] if "omits_orders" in options else [unfinished(SearchEnd.FOUND)]
    _, whole = searched()
    assert decide([proof(UNUSED["premise"])], *within_budget, whole, **options).unexercised == whole.unexercised


def test_proof_of_a_changed_system_is_restored():
    def restore(result):
        return replace(result, only_abstract=UNUSED["rule"])

    assert decide([proof(Coverage())], unfinished(SearchEnd.FOUND), restore=restore).only_abstract == UNUSED["rule"]


def test_exact_violation_is_never_overruled_by_a_proof():
    _, whole = searched(SPEC.replace("P.x == 2 implies P.x > 0", "P.x == 0"))
    with pytest.raises(AssertionError, match="contains every run"):
        decide([proof(Coverage())], replace(whole, end=SearchEnd.FOUND))


def test_strict_check_has_no_budget_after_a_proof_that_omits_orders():
    _, whole = searched()
    large = replace(whole, statistics=replace(whole.statistics, states=1_000))
    assert decide([proof(UNUSED["premise"])], large, is_strict=True, omits_orders=True).unexercised == whole.unexercised


def test_violation_before_a_limit_ends_the_attempts():
    _, whole = searched(SPEC.replace("P.x == 2 implies P.x > 0", "P.x == 0"))
    result = decide([proof(Coverage())], replace(whole, end=SearchEnd.MAX_STATES), first=[HeadStart(100)])
    assert result.outcomes["low"] is Outcome.VIOLATED


def test_exact_search_before_the_proof_confirms_its_coverage():
    taken = Coverage(rules=frozenset({0}))
    assert not decide([proof(taken)], unfinished(SearchEnd.MAX_STATES), first=[HeadStart(100)]).only_abstract


def test_exact_search_within_the_budget_refutes_a_goal():
    assert decide([proof(GOAL)], searched()[1]).outcomes["high"] is Outcome.VIOLATED


def test_whole_search_refutes_a_goal_after_the_confirmation_has_filled_the_memory():
    result = decide([proof(GOAL)], unfinished(SearchEnd.MAX_MEMORY), searched()[1], is_basic=True)
    assert result.outcomes["high"] is Outcome.VIOLATED
