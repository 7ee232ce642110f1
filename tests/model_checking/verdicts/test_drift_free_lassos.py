"""Liveness counterexamples at drift 0, and limits that are reached after a violation is confirmed."""

import pytest

from dscheck.base.limits import OutOfTime
from dscheck.base.options import CheckOptions, Limits
from dscheck.base.source import SourceFile
from dscheck.explorer.formulas import values_along
from dscheck.explorer.position import Position, is_lasso
from dscheck.model_checking.engines.thresholds import DRIFT_FREE_STATES
from dscheck.model_checking.pipeline import check_paths, check_text, drift_free_lassos
from dscheck.model_checking.verdicts.next_command import link_in
from dscheck.results.links import parse_link
from dscheck.results.verdict import Outcome

pytestmark = pytest.mark.second_tier

RACE = """
protocol Race
process Slow:
    clock monotonic drift 0.1
    var is_done: bool = false
    timer t = 100
    on start:
        start t
    on timeout t:
        is_done = true
process Fast:
    var is_done: bool = false
    timer t = 95
    on start:
        start t
    on timeout t:
        is_done = true
        start t
final: true
"""
STUCK = "always eventually live: not Fast.is_done\n"
OVERTAKES = "Slow.is_done and not Fast.is_done"  # only with drift


@pytest.fixture(autouse=True)
def _with_long_lassos(monkeypatch):
    monkeypatch.setattr(drift_free_lassos, "MAX_SHORT_LASSO", 0)


def checked(claims):
    return check_text(RACE + claims, CheckOptions(limits=Limits(timeout=600))).checks[0]


def out_of_time(*_arguments, **_keywords):
    raise OutOfTime


def test_link_replays_at_drift_0_although_the_check_sets_a_drift(tmp_path):
    path = tmp_path / "race.dsc"
    path.write_text(f"{RACE}{STUCK}check c: clock.drift = 0.2 expect holds\n", "utf-8")
    (run,) = check_paths([path], CheckOptions()).checks[0].counterexamples
    position = Position(SourceFile.read(path), parse_link(link_in(run.open_with)))
    assert not position.system.timing.durations.drift
    assert is_lasso(position.system, position.run, run.loop_from)
    assert values_along(position, "Fast.is_done")[-1] == "true"


def test_only_the_lasso_comes_from_drift_0():
    result = checked(f"{STUCK}reachable early: {OVERTAKES}\nprogress other: {OVERTAKES} ~> false\n")
    outcomes = {prop.name: prop.outcome.value for prop in result.properties}
    assert outcomes.items() >= {"live": "violated", "early": "holds", "other": "violated"}.items()
    assert not result.warnings
    assert not result.assumptions
    (run,) = (run for run in result.counterexamples if run.property == "live")
    assert "needs no drift" in run.why[-1].text
    assert not any("possible only if" in reason.text for reason in run.why)


def test_lasso_is_compared_with_its_repair_at_drift_0():
    race = RACE.replace("is_done = true\n        start t", "is_done = STICKS\n        start t")
    checks = "check broken: expect violates live\ncheck repaired: STICKS = false expect holds\n"
    broken, repaired = check_text(f"{race}const STICKS = true\n{STUCK}{checks}", CheckOptions()).checks
    assert broken.met
    assert repaired.met
    assert broken.counterexamples[0].contrast.differences


def test_lasso_does_not_hide_a_deep_violation_of_an_invariant():
    counters = """
process Counter:
    var n: 0..90 = 0
    var m: 0..90 = 0
    action raise_n when n < 90: n += 1
    action raise_m when m < 90: m += 1
invariant deep: Counter.n + Counter.m < 150
"""
    result = checked(counters + STUCK)
    assert result.statistics.states > DRIFT_FREE_STATES
    assert {run.property for run in result.counterexamples} == {"live", "deep"}


def test_violation_that_needs_drift_is_found():
    assert checked(f"progress live: {OVERTAKES} ~> false\n").outcome is Outcome.VIOLATED


@pytest.mark.parametrize("claim", [STUCK, f"invariant safe: not ({OVERTAKES})\n"], ids=["lasso", "invariant"])
@pytest.mark.parametrize(
    "stage",
    [
        "model_checking.pipeline.check.with_follow_up_searches",
        "model_checking.timing.runs.times._Rounding",
        "model_checking.explanations.causes.causes_of",
    ],
)
def test_limit_keeps_a_confirmed_violation(claim, stage, monkeypatch):
    monkeypatch.setattr(f"dscheck.{stage}", out_of_time)
    result = checked(claim)
    assert result.outcome is Outcome.VIOLATED
    assert result.counterexamples[0].steps[-1].time


@pytest.mark.parametrize(
    ("claim", "stage"),
    [
        ("eventually live: Slow.is_done\n", "model_checking.pipeline.check.with_follow_up_searches"),
        (STUCK, "model_checking.verdicts.timed_runs.times_of"),
    ],
)
def test_limit_without_a_confirmed_violation_is_unknown(claim, stage, monkeypatch):
    monkeypatch.setattr(f"dscheck.{stage}", out_of_time)
    assert checked(claim).outcome is Outcome.UNKNOWN
