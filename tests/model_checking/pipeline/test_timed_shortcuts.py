"""The shortcuts of a timed check apply only where they keep its meaning, and a failed attempt proves nothing."""

from dataclasses import replace

import pytest

from dscheck.base.limits import LimitReached, OutOfTime, SearchEnd
from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.pipeline import check_text, drift_free_lassos, generous_deadlines
from dscheck.model_checking.pipeline.drift_free_lassos import may_try_without_drift
from dscheck.model_checking.pipeline.generous_deadlines import may_try_deadlines, proved_deadline
from dscheck.model_checking.pipeline.timed_liveness import search_timed_liveness
from dscheck.model_checking.verdicts import running_check as searches
from dscheck.results.verdict import Outcome
from tests.support.fixtures.running_checks import running_check
from tests.support.fixtures.tiered_cases import default, tiered

TICKS = """protocol Ticks
process Node:
    clock monotonic drift 0.1
    var ticks: 0..2 = 0
    timer tick = 10
    on start:
        start tick
    on timeout tick:
        ticks = min(ticks + 1, 2)
        start tick
"""
LIVE = f"{TICKS}eventually p: Node.ticks == 2\n"
STUCK = f"{TICKS}always eventually p: Node.ticks < 2\n"


def steady_check(text):
    """Return the check without its drift, which only makes the search for deadlines slower."""
    return replace(running_check(text.replace("    clock monotonic drift 0.1\n", "")), options=CheckOptions())


@pytest.mark.parametrize(
    ("claim", "is_proved"),
    tiered(
        [
            ("eventually p: Node.ticks == 2", True),
            ("progress p: Node.ticks == 2 ~> Node.ticks == 0", False),
            default("progress p: (eventually Node.ticks == 1) and (always eventually Node.ticks == 1)", False),
        ]
    ),
    ids=["met", "never again", "only one conjunct"],
)
def test_a_deadline_is_proved_only_if_every_goal_meets_it(claim, is_proved, monkeypatch):
    monkeypatch.setattr(generous_deadlines, "_FACTOR", 4)
    assert bool(proved_deadline(steady_check(f"{TICKS}{claim}\n"))) is is_proved


def test_an_unfinished_search_proves_no_deadline(monkeypatch):
    monkeypatch.setattr(generous_deadlines, "DEADLINE_STATES", 1)
    assert proved_deadline(steady_check(LIVE)) is None


def test_deadlines_replace_only_a_whole_search():
    check = steady_check(LIVE)
    assert may_try_deadlines(check)
    assert not may_try_deadlines(replace(check, limits=Limits(max_depth=3)))
    assert not may_try_deadlines(replace(check, system=replace(check.system, constraint=TRUE)))
    assert not may_try_deadlines(steady_check(f"{TICKS}eventually always p: Node.ticks == 1\n"))


def test_a_lasso_at_drift_0_decides_no_check_that_counts_steps():
    check = running_check(STUCK)
    assert may_try_without_drift(check)
    assert not may_try_without_drift(replace(check, limits=Limits(max_depth=3)))
    assert not may_try_without_drift(replace(check, options=CheckOptions(counterexamples=2)))


def test_a_lasso_at_drift_0_is_reported(monkeypatch):
    monkeypatch.setattr(drift_free_lassos, "MAX_SHORT_LASSO", 0)
    (result,) = check_text(STUCK, CheckOptions(engine="definition", verdicts_only=True)).checks
    assert (result.outcome, [run.property for run in result.counterexamples]) == (Outcome.VIOLATED, ["p"])


def test_a_limit_before_the_first_result_ends_the_check():
    def search(_):
        raise OutOfTime

    with pytest.raises(LimitReached):
        search_timed_liveness(running_check(LIVE), search)


def test_an_interrupted_inquiry_interrupts_the_check(monkeypatch):
    check = running_check(LIVE)
    stopped = replace(check.limited_to(1).follow_up(check.system), end=SearchEnd.INTERRUPTED)
    monkeypatch.setattr(searches, "explore_system", lambda *_, **__: stopped)
    with pytest.raises(KeyboardInterrupt):
        check.inquire(check.system)
