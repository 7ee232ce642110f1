"""The text report, compared with golden files."""

import dataclasses
from dataclasses import replace

import pytest

from dscheck.report.text.as_text import report_as_text, result_as_text, statistics_line
from dscheck.report.text.columns import WIDTH, display_width
from dscheck.report.text.status import TextOptions
from dscheck.results.verdict import Statistics, apply_doubts

NAMES = ["blocks", "broken", "empty", "green", "many", "mixed", "sheet", "unknown", "wrong"]


@pytest.mark.parametrize("name", NAMES)
def test_golden(name, samples, golden):
    golden(f"{name}.txt", report_as_text(samples[name]))


def under_strict(report):
    files = (
        replace(
            file,
            checks=tuple(apply_doubts(one, strict=True) for one in file.checks),
            blocks=tuple(apply_doubts(one, strict=True) for one in file.blocks),
        )
        for file in report.files
    )
    return replace(report, files=tuple(files))


VARIANTS = {
    "green-full": ("green", TextOptions(full_runs=True)),
    "many-quiet": ("many", TextOptions(quiet=True)),
    "green-quiet": ("green", TextOptions(quiet=True)),
    "blocks-full": ("blocks", TextOptions(full_runs=True)),
    "blocks-quiet": ("blocks", TextOptions(quiet=True)),
}


@pytest.mark.parametrize("variant", VARIANTS)
def test_golden_with_options(variant, samples, golden):
    name, options = VARIANTS[variant]
    golden(f"{variant}.txt", report_as_text(samples[name], options))


@pytest.mark.second_tier
@pytest.mark.parametrize("name", NAMES)
def test_fits_into_the_width_and_has_no_control_character(name, samples):
    for line in report_as_text(samples[name]).splitlines():
        assert display_width(line) <= WIDTH
        assert line == line.rstrip()
        assert line.isprintable()


@pytest.mark.second_tier
@pytest.mark.parametrize("name", NAMES)
def test_styling_adds_only_escape_codes(name, samples):
    marked = report_as_text(samples[name], style=lambda role, text: f"\x1b[1m{text}\x1b[0m")
    assert marked.replace("\x1b[1m", "").replace("\x1b[0m", "") == report_as_text(samples[name])
    if name != "empty":
        assert "\x1b[1m" in marked


def test_expected_violation_is_one_line_unless_full_runs_are_requested(samples):
    assert "Client[0] ask" not in report_as_text(samples["green"])
    assert "mutual_exclusion violated in 6 steps, as expected" in report_as_text(samples["green"])
    assert "Client[0] ask" in report_as_text(samples["green"], TextOptions(full_runs=True))


def test_strict_fails_a_vacuous_check(samples):
    assert report_as_text(samples["green"]).endswith("3 checks: 3 met\n")
    assert report_as_text(under_strict(samples["green"])).endswith("3 checks: 2 met, 1 not met\n")


def test_unknown_is_never_reported_as_success(samples):
    text = report_as_text(samples["unknown"])
    assert "UNKNOWN  large" in text
    assert "stopped at 1,000 states" in text
    assert "not complete" in report_as_text(samples["unknown"], TextOptions(full_runs=True))
    assert text.endswith("2 checks: 1 met, 1 unknown\n")


def test_an_interrupted_check_is_unknown(samples):
    report = samples["unknown"]
    check = dataclasses.replace(report.checks[1], interrupted=True, reason="interrupted")
    report = dataclasses.replace(report, files=(dataclasses.replace(report.files[0], checks=(check,)),))
    assert report_as_text(report).endswith("1 check: 1 unknown\n")
    assert report.exit_code() == 130


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [(0.0, "0.00 s"), (1.239, "1.24 s"), (59.994, "59.99 s"), (60.0, "1 min 00 s"), (3725.4, "62 min 05 s")],
)
def test_statistics(seconds, expected):
    line = statistics_line(Statistics(1, 1_000, 0, seconds, 0, True), "python")
    assert line == f"1 state, 1,000 transitions, depth 0, {expected}, python"


def test_met_block_is_drawn_only_on_request_or_if_it_is_alone(samples):
    assert "●" in report_as_text(samples["sheet"])
    assert "●" not in report_as_text(replace(samples["sheet"], files=samples["sheet"].files * 2))
    assert "├──────m1───────▶● c  3  [2,1,0]" in report_as_text(samples["sheet"], TextOptions(full_runs=True))


def test_checks_and_blocks_are_counted_together(samples):
    text = "1 check, 2 schedules and 1 timing block: 2 met, 1 not met, 1 unknown\n"
    assert report_as_text(samples["blocks"]).endswith(f"\n{text}")
    assert report_as_text(under_strict(samples["blocks"])).endswith("1 met, 2 not met, 1 unknown\n")


def test_an_interrupted_block_is_unknown(samples):
    assert samples["stopped"].exit_code() == 130
    assert report_as_text(samples["stopped"]).endswith("2 schedules: 1 met, 1 unknown\n")


@pytest.mark.parametrize(
    ("value", "expected"),
    [("614/99", "614/99 ≈ 6.202"), ("-70/1111", "-70/1111 ≈ -0.063"), ("1999999/1000000", "≈ 2.000"), ("6", "= 6")],
)
def test_a_fraction_has_its_decimal_beside_it(value, expected, samples):
    file = samples["blocks"].files[0]
    (block,) = (block for block in file.blocks if block.name == "cristian")
    claim = dataclasses.replace(block.claims[0], value=value)
    block = dataclasses.replace(block, claims=(claim,))
    assert expected in result_as_text(file, block)
