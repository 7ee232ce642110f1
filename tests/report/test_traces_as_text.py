"""The text report of trace verification matches its golden files, and a rejection takes at most twenty lines."""

import pytest

from dscheck.report.text.columns import WIDTH, display_width
from dscheck.report.text.status import TextOptions
from dscheck.report.text.traces_as_text import summary_of_traces, traces_as_text
from tests.support.fixtures.sample_trace_reports import LONG, OVERLAP, REPORTS, report, trace

EVERYTHING = TextOptions(full_runs=True)
QUIET = TextOptions(quiet=True)


@pytest.mark.parametrize("name", REPORTS)
def test_golden(name, golden):
    golden(f"{name}.txt", traces_as_text(REPORTS[name]))


@pytest.mark.parametrize(
    ("name", "options"),
    [("accepted", EVERYTHING), ("rejected", EVERYTHING), ("rejected", QUIET), ("many", QUIET)],
    ids=["accepted-full", "rejected-full", "rejected-quiet", "many-quiet"],
)
def test_golden_with_options(name, options, golden):
    variant = "full" if options is EVERYTHING else "quiet"
    golden(f"trace-{name}-{variant}.txt", traces_as_text(REPORTS[f"trace-{name}"], options))


@pytest.mark.parametrize("options", [TextOptions(), EVERYTHING, QUIET])
@pytest.mark.parametrize("name", REPORTS)
def test_fits_into_the_width_and_has_no_control_character(name, options):
    for line in traces_as_text(REPORTS[name], options).splitlines():
        assert display_width(line) <= WIDTH
        assert line == line.rstrip()
        assert line.isprintable()


@pytest.mark.parametrize("name", REPORTS)
def test_styling_adds_only_escape_codes(name):
    marked = traces_as_text(REPORTS[name], style=lambda _, text: f"\x1b[1m{text}\x1b[0m")
    assert marked.replace("\x1b[1m", "").replace("\x1b[0m", "") == traces_as_text(REPORTS[name])


def test_rejection_has_at_most_twenty_lines_unless_verbose():
    text = traces_as_text(report(trace(LONG))).split("\n\n")[0].splitlines()
    assert text[1].startswith("REJECTED")
    assert len([line for line in text[2:] if line.startswith(" ")]) < 20
    assert any("sends m11" in line for line in text), "the last of the core is shown"
    assert "sends m7" not in traces_as_text(report(trace(LONG)))
    whole = traces_as_text(report(trace(LONG)), EVERYTHING)
    assert all(f"value {number} is" in whole and f"n{number % 12} sends" in whole for number in range(30))


def test_locations_in_the_same_file_are_abbreviated():
    text = traces_as_text(report(trace(OVERLAP)))
    assert "n1 acquires L (:12)" in text
    assert "run.jsonl:17\n" in text, "the guilty event has its whole place"
    assert ":40  n1 releases L" in text


def test_summary_counts_outcomes():
    assert summary_of_traces(REPORTS["trace-many"]) == "26 traces: 25 accepted, 1 rejected"
    assert summary_of_traces(REPORTS["trace-errors"]) == "1 trace: 1 accepted; 2 files could not be used"
    assert summary_of_traces(REPORTS["trace-unknown"]) == "2 traces: 2 unknown; interrupted"
    assert summary_of_traces(REPORTS["trace-nothing"]) == "no traces to check"
