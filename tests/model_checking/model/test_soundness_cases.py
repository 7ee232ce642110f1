"""Regression specs for wrong verdicts. Every check must meet its expectation under every reduction."""

from pathlib import Path

import pytest

from dscheck import diagram_of
from dscheck.base.options import REDUCTIONS, CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.report.text.as_text import report_as_text
from tests.support.fixtures.doubted import met_by_search

pytestmark = pytest.mark.second_tier

CASES = sorted((Path(__file__).parents[2] / "cases" / "soundness").glob("*.dsc"))
MODES = [
    ("auto", "none"),
    ("reference", "all"),
    *(pytest.param("reference", reduce, marks=pytest.mark.slow) for reduce in ("none", *REDUCTIONS)),
    pytest.param("native", "none", marks=pytest.mark.slow),
]


@pytest.mark.each_row_once
@pytest.mark.parametrize(("engine", "reduce"), MODES)
@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_every_expectation_is_met(path, engine, reduce):
    report = check_text(path.read_text(), CheckOptions(engine=engine, reduce=reduce))
    assert report.checks
    assert all(map(met_by_search, report.checks)), report_as_text(report)


@pytest.mark.parametrize("name", ["torn_start", "torn_recover"])
def test_an_atomic_broadcast_in_a_hook_is_a_stated_assumption(name):
    text = CASES[0].with_stem(name).read_text()
    report = check_text(text, CheckOptions(constants={"faults.torn": "false"}))
    assert "broadcasts are all-or-nothing (faults.torn is off)" in report.files[0].checks[0].assumptions


def test_a_counterexample_shows_a_crash_during_start():
    text = CASES[0].with_stem("torn_start").read_text().replace("violates logged in 1 step", "holds")
    report = check_text(text, CheckOptions(checks=("unlogged",)))
    assert "Leader crashed during `on start`" in report_as_text(report)
    diagram = diagram_of(report.checks[0].counterexamples[0])
    assert [event.mark for event in diagram.events] == ["", "crash", ""]


def test_a_stop_that_cannot_be_split_from_a_distribution_is_a_stated_assumption():
    text = CASES[0].with_stem("stop_beside_a_draw").read_text()
    (result,) = check_text(text, CheckOptions(checks=("weighted",), engine="reference")).checks
    assert any("`toss` of Node always counts as stopping" in assumption for assumption in result.assumptions)


_BYZANTINE_BEATS = """
    on start:
        start t
    on 1 Beat:
        start t
process Voter[2]:
    on start:
        send Beat to Leader
faults:
    byzantine up to 1 of Voter
"""
_REDELIVERED_BEATS = """
    var seen: bool = false
    on start:
        start t
        send Beat to self
    on Beat when not seen:
        seen = true
    on Beat when seen:
        seen = false
        start t
        send Beat to self
"""
_UNCHANGING_BEATS = """
    var seen: bool = false
    on start:
        start t
        send Beat to self
    on Beat:
        if seen:
            start t
        seen = true
    fair action again when seen:
        seen = false
        send Beat to self
"""


@pytest.mark.parametrize(
    "beats", [_BYZANTINE_BEATS, _REDELIVERED_BEATS, _UNCHANGING_BEATS], ids=["Byzantine", "redelivered", "unchanging"]
)
def test_a_timer_that_only_faults_keep_restarting_is_a_stated_assumption(beats):
    text = f"""protocol Watched
message Beat kept
process Leader:
    var done: bool = false
    timer t
    on timeout t:
        done = true
{beats}
eventually ends: Leader.done
final: true
"""
    (result,) = check_text(text, CheckOptions(engine="reference")).checks
    assert result.assumptions == ("timer Leader.t expires even if `start` keeps restarting it (ends needs this)",)


@pytest.mark.parametrize(("crashes", "is_listed"), [("down up to 1", True), ("crash up to 1", False)])
def test_a_vote_that_is_redelivered_after_each_crash_is_a_stated_assumption(crashes, is_listed):
    text = f"""protocol Forgetful
message Vote kept
process Chair:
    durable var late: bool = false
    durable var won: bool = false
    on start:
        send Vote to self
    on recover:
        late = true
    strong fair on 1 Vote when not won:
        won = not late
        late = false
        send Vote to self
faults:
    {crashes} of Chair
eventually always rests: Chair.won or Chair.late or not up(Chair)
final: true
"""
    (result,) = check_text(text, CheckOptions(engine="reference")).checks
    assert ("a `Vote` redelivered after a crash does not satisfy strong fairness" in result.assumptions) == is_listed
