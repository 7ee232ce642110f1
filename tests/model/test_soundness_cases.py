"""Regression specs for wrong verdicts. Every check must meet its expectation under every reduction."""

from pathlib import Path

import pytest

from dscheck import diagram_of
from dscheck.options import REDUCTIONS, CheckOptions
from dscheck.pipeline import check_text
from dscheck.report.text.as_text import report_as_text

CASES = sorted((Path(__file__).parents[1] / "cases" / "soundness").glob("*.dsc"))
MODES = [
    ("auto", "none"),
    ("reference", "all"),
    *(pytest.param("reference", reduce, marks=pytest.mark.slow) for reduce in ("none", *REDUCTIONS)),
    pytest.param("native", "none", marks=pytest.mark.slow),
]


@pytest.mark.parametrize(("engine", "reduce"), MODES)
@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_every_expectation_is_met(path, engine, reduce):
    report = check_text(path.read_text(), CheckOptions(engine=engine, reduce=reduce))
    assert report.exit_code() == 0, report_as_text(report)


@pytest.mark.parametrize("name", ["torn_start", "torn_recover"])
def test_an_atomic_broadcast_in_a_hook_is_a_stated_assumption(name):
    text = CASES[0].with_stem(name).read_text()
    report = check_text(text, CheckOptions(constants={"faults.torn": "false"}))
    assert "broadcasts are all-or-nothing" in report.files[0].checks[0].assumptions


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
