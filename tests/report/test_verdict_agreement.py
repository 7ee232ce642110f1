"""Every output shows the same verdict as the exit code, for results of every kind, fresh or saved."""

import json
import re
from dataclasses import replace
from xml.etree.ElementTree import fromstring

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from dscheck.report.formats import render_report
from dscheck.report.serialization.reports import report_from_json
from dscheck.report.text.as_text import report_as_text
from dscheck.report.text.differences import differences_as_text
from dscheck.report.text.traces_as_text import traces_as_text
from dscheck.results.verdict import Caution, Report, apply_doubts
from dscheck.traces.finding import TraceOutcome
from tests.support.fixtures import sample_reports as samples
from tests.support.fixtures import sample_trace_reports as trace_samples

pytestmark = pytest.mark.second_tier

WARNINGS = st.lists(st.sampled_from([Caution("vacuity", "go never runs"), Caution("remark", "noted")]), max_size=2)
MET = st.sampled_from([True, True, True, False, None])


def results(*kinds):
    def build(result, met, warnings, interrupted):
        return replace(result, met=met, warnings=tuple(warnings), interrupted=interrupted and met is None)

    return st.lists(st.builds(build, st.sampled_from(kinds), MET, WARNINGS, st.booleans()), max_size=2)


@st.composite
def check_reports(draw):
    """Draw a report, whether something in it fails, and whether something is undecided or invalid."""
    checks = draw(results(samples.GREEN, samples.WITHIN, samples.EXPECTED_VIOLATION, samples.BROKEN, samples.LIMITED))
    blocks = draw(results(samples.SHEET, samples.CONVERSE, samples.SLOW))
    invalid = draw(st.sampled_from([(), (), (), (samples.MISSING,), (samples.WRONG,)]))
    checks = checks or [replace(samples.GREEN, warnings=())]
    is_strict = draw(st.booleans())
    fails = any(
        result.met is False or (is_strict and result.met and "vacuity" in [warning.kind for warning in result.warnings])
        for result in (*checks, *blocks)
    )
    is_undecided = any(result.met is None for result in (*checks, *blocks))
    if is_strict:
        checks, blocks = (
            (apply_doubts(one, strict=True) for one in checks),
            (apply_doubts(one, strict=True) for one in blocks),
        )
    report = Report(samples.VERSION, (samples.mutex(*checks), samples.sheets(*blocks), *invalid))
    return report, fails, is_undecided or bool(invalid)


@st.composite
def trace_reports(draw):
    kinds = [trace_samples.RIGHT_CLOCKS, trace_samples.HISTORY, trace_samples.NO_LOCKS]
    kinds += [trace_samples.RIGHT_CLOCKS, trace_samples.OVERLAP, trace_samples.UNDECIDED]
    findings = st.lists(st.sampled_from(kinds), max_size=2, unique_by=lambda finding: finding.check)
    runs = draw(st.lists(st.tuples(findings, st.sampled_from([(), (), ("mutual-exclusion",)])), max_size=2))
    errors = draw(st.sampled_from([(), (), (), (trace_samples.MISSING,)]))
    interrupted = draw(st.sampled_from([False, False, False, True]))
    fails = any(trace_samples.OVERLAP in found for found, _ in runs)
    is_undecided = any(
        trace_samples.UNDECIDED in found
        or (requested and trace_samples.NO_LOCKS in found)
        or all(finding.outcome is TraceOutcome.NOT_ASKED for finding in found)
        for found, requested in runs
    )
    traces = (trace_samples.trace(*found, asked=requested) for found, requested in runs)
    report = trace_samples.report(*traces, errors=errors, interrupted=interrupted)
    return report, fails, is_undecided or bool(errors) or interrupted or not runs


def assert_outputs_agree(report, fails, is_incomplete):
    passes = not (fails or is_incomplete)
    assert (report.exit_code() == 0) == report.ok == bool(report) == passes
    assert report.exit_code() == 1 or is_incomplete or not fails

    suites = fromstring(render_report(report, "junit").encode())
    assert (suites.get("failures") != "0", suites.get("errors") != "0") == (fails, is_incomplete)

    titles = set(re.findall(r"title=dscheck ([a-z ]+)::", render_report(report, "github")))
    assert ("not met" in titles, bool(titles & {"unknown", "error"})) == (fails, is_incomplete)

    (run,) = json.loads(render_report(report, "sarif"))["runs"]
    assert (not run["results"]) == passes
    assert not fails or "error" in [result["level"] for result in run["results"]]

    data = json.loads(render_report(report, "json"))
    if isinstance(report, Report):
        entries = [entry for file in data["files"] for entry in (*file["checks"], *file.get("blocks", ()))]
        assert any(not entry["met"] and "decided" not in entry for entry in entries) == fails
        summary = report_as_text(report).splitlines()[-1]
        assert ("not met" in summary, bool(re.search("unknown|could not", summary))) == (fails, is_incomplete)
        nothing = replace(report, files=())
    else:
        assert data["verdict"] == ("rejected" if fails else "unknown" if is_incomplete else "accepted")
        summary = traces_as_text(report).splitlines()[-1]
        assert ("rejected" in summary) == fails
        assert bool(re.fullmatch(r"\d+ traces?: \d+ accepted", summary)) == passes
        nothing = None
    if nothing is not None:
        assert differences_as_text(nothing, report)[1] != passes
    elif not passes:
        assert differences_as_text(trace_samples.report(trace_samples.trace(trace_samples.RIGHT_CLOCKS)), report)[1]


@settings(max_examples=150)
@given(check_reports() | trace_reports())
@example((trace_samples.report(trace_samples.trace(trace_samples.RIGHT_CLOCKS), interrupted=True), False, True))
def test_all_outputs_show_the_verdict_of_the_exit_code(case):
    report, fails, is_incomplete = case
    assert_outputs_agree(report, fails, is_incomplete)
    saved = report_from_json(render_report(report, "json"), "saved.json")
    assert saved.exit_code() == report.exit_code()
    assert_outputs_agree(saved, fails, is_incomplete)
