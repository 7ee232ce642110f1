"""`--set` changes a `param` as if the block had declared the new value, and the result says so."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.timing import runner
from dscheck.report.text.as_text import report_as_text

TRIP = """protocol Trip
const LIMIT = 100
timing trip:
    param rtt = 20 in [0, LIMIT]
    param least = 4
    param rho = 0.01
    clock C drift rho
    at ask on client
    at got on server after ask by [least, inf]
    at back on client after got by [least, inf]
    given T(back) - T(ask) == rtt
    query slowest = max T(got) - T(ask)
    expect C(back) >= C(ask)
timing other:
    param rtt = 1
    at sent
    query twice = max 2 * rtt
"""
LEASE = """protocol Lease
const LEASE = 10
process Holder:
    timer lease
    var done: bool = false
    on start:
        start lease
    action finish when not done:
        done = true
    on timeout lease:
        assert done
assume lease waits until done because enough
timing enough:
    param work = 5
    param length = LEASE
    param half = length / 2
    at begin
    at end after begin by [0, work]
    expect T(end) - T(begin) <= 2 * half
final: true
check standard: expect holds
check longer: LEASE = 20 expect holds
"""


def run(text, settings, *checks):
    report = check_text(text, CheckOptions(checks=checks, constants=settings))
    return report, " ".join(report_as_text(report).split())


@pytest.mark.second_tier
@pytest.mark.parametrize("value", ["30", "8.5", "17/2"])
def test_an_override_equals_an_edited_block(value):
    overridden, text = run(TRIP, {"trip.rtt": value})
    edited, _ = run(TRIP.replace("rtt = 20", f"rtt = {value}"), {})
    assert [block.claims for block in overridden.files[0].blocks] == [block.claims for block in edited.files[0].blocks]
    assert text.count("from `--set`") == 1
    assert "instead of 20" in text


def test_a_bare_name_sets_the_parameter_of_every_block():
    report, _ = run(TRIP, {"rtt": "150", "LIMIT": "200"})
    assert [warning.text for block in report.files[0].blocks for warning in block.warnings] == [
        "with rtt = 150 from `--set`, instead of 20",
        "with rtt = 150 from `--set`, instead of 1",
    ]


@pytest.mark.parametrize(
    ("spec", "settings", "exit_code", "expected"),
    [
        (TRIP, {"rtt": "101"}, 2, "101 is more than 100"),
        (TRIP, {"rtt": "50", "LIMIT": "40"}, 2, "50 is more than 40"),
        (TRIP, {"least": "-1"}, 2, "a delay cannot be negative"),
        (TRIP, {"rho": "1"}, 2, "cannot drift by 1"),
        (TRIP, {"rtt": "7"}, 1, "contradict each other"),
        *((TRIP, {"rtt": value}, 2, "must be a number") for value in ("true", "inf", "1/0", "1..2", "LIMIT")),
        (TRIP, {"other.least": "1"}, 2, "no setting named"),
        (TRIP, {"leest": "1"}, 2, "did you mean `least`"),
        (LEASE, {"length": "20"}, 2, "--set LEASE="),
        (LEASE, {"half": "20"}, 2, "--set LEASE="),
        (LEASE + "check own: work = 1 expect holds\n", {}, 2, "a check cannot set a `param`"),
    ],
    ids=lambda value: "" if value in (TRIP, LEASE) else str(value)[:30],
)
def test_an_invalid_or_impossible_value_does_not_pass(spec, settings, exit_code, expected):
    report, text = run(spec, settings)
    assert report.exit_code() == exit_code
    assert expected in text


@pytest.mark.second_tier
@pytest.mark.parametrize(("work", "expected"), [("10", [True, True]), ("15", [False, True]), ("25", [False, False])])
def test_the_proof_of_an_assumption_uses_the_override(work, expected):
    report, _ = run(LEASE, {"work": work})
    assert [check.met is True for check in report.checks] == expected
    assert [check.settings["enough.work"] for check in report.checks] == [work, work]


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({"standard.work": "15"}, [False, True]),
        pytest.param({"longer.enough.work": "25"}, [True, False], marks=pytest.mark.second_tier),
        pytest.param({"work": "25", "standard.work": "5"}, [True, False], marks=pytest.mark.second_tier),
        pytest.param({"standard.work": "15", "longer.work": "15"}, [False, True], marks=pytest.mark.second_tier),
    ],
)
def test_the_proof_of_an_assumption_uses_the_values_of_its_check(settings, expected):
    report, text = run(LEASE, settings)
    assert [check.met is True for check in report.checks] == expected
    assert "no effect" not in text


@pytest.mark.second_tier
def test_checks_with_equal_values_share_one_proof(monkeypatch):
    solved = []
    solve = runner.check_timing
    monkeypatch.setattr(runner, "check_timing", lambda *arguments: solved.append(1) or solve(*arguments))
    report, _ = run(LEASE + "const IDLE = 0\ncheck many: IDLE in 1..3 expect holds\n", {"many.work": "7"}, "many")
    assert [check.met for check in report.checks] == [True] * 3
    assert len(solved) == 2  # Once as declared, and once for the sweep.


def test_a_parameter_of_one_check_must_be_in_its_range():
    report, text = run(LEASE.replace("work = 5", "work = 5 in [0, 9]"), {"standard.work": "10"})
    assert report.exit_code() == 2
    assert "10 is more than 9" in text


@pytest.mark.second_tier
def test_a_parameter_of_a_block_that_the_check_does_not_cite_gets_a_warning():
    _, text = run(
        LEASE + "timing other:\n    param rtt = 1\n    at sent\n    query twice = max 2 * rtt\n", {"standard.rtt": "2"}
    )
    assert "no effect on the block `other`" in text
