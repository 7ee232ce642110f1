"""Durations with units: their values, the errors for mixing them with plain numbers, and their reports."""

import re

import pytest

from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.expressions import format_expression
from dscheck.model_checking.pipeline import check_text
from dscheck.report.formats import render_report
from dscheck.report.serialization.reports import report_from_json
from dscheck.report.text.as_text import report_as_text

pytestmark = pytest.mark.second_tier

WATCH = """protocol Watch
const TIMEOUT = 1021ms
const SLACK = 0
message Beat
process Leader:
    timer beat = 1s
    on start:
        start beat
    on timeout beat:
        send Beat to Follower
        start beat
process Follower:
    var suspects: bool = false
    timer watch = TIMEOUT + SLACK
    on start:
        start watch
    on Beat:
        start watch
    on timeout watch:
        suspects = true
network:
    delay 0..20ms
invariant accurate: not Follower.suspects
final: true
"""
BODY = """protocol Body
const TTL = 30s
const RETRIES = 3
type Wait = 0..1min
record Lease(length: Wait, term: 0..3)
message Grant(length: Wait)
def padded(d) = d + 5ms
process P:
    clock physical offset 1ms
    var since: time = 0
    var tries: 0..3 = 1
    var backoff: Wait = 1s
    var lease: Lease = Lease(1s, 1)
    var waits: map[0..3, Wait] = {{}}
    timer t
    def arm(d):
        start t for d
    on start:
        send Grant(TTL) to P
    on Grant(length):
        start t for 1s
        {statement}
    on timeout t:
        pass
"""


def report_of(text, **settings):
    return check_text(text, CheckOptions(constants=settings))


def errors_of(text, **settings):
    return [one.code for one in report_of(text, **settings).files[0].diagnostics if one.severity == "error"]


@pytest.mark.parametrize(
    ("settings", "met"),
    [
        ({}, True),
        ({"TIMEOUT": "1.02s"}, False),
        ({"TIMEOUT": "1s", "SLACK": "21ms"}, True),
        ({"TIMEOUT": "1min", "timers.beat": "59.98s"}, False),
        ({"network.delay": "0..0.021s"}, False),
    ],
)
def test_settings_with_units_keep_the_boundary(settings, met):
    assert report_of(WATCH, **settings).checks[0].met is met


@pytest.mark.parametrize(
    ("setting", "verdicts"),
    [
        ("TIMEOUT = 1020001us", {"c": True}),
        ("TIMEOUT = 3s / 2", {"c": True}),
        ("TIMEOUT in 1s..2s", {"c[TIMEOUT=1s]": False, "c[TIMEOUT=2s]": True}),
        ("TIMEOUT in 1.02s..1.021s", {"c[TIMEOUT=1020ms]": False, "c[TIMEOUT=1021ms]": True}),
    ],
)
def test_checks_and_sweeps_take_units(setting, verdicts):
    assert {one.name: one.met for one in report_of(f"{WATCH}check c: {setting} expect holds").checks} == verdicts


def test_units_do_not_change_the_state_space():
    bare = re.sub(r"(?<=\d)ms", "", WATCH.replace("= 1s", "= 1000"))
    assert report_of(bare).checks[0].statistics.states == report_of(WATCH).checks[0].statistics.states
    assert errors_of(bare, TIMEOUT="2s") == ["DS0330"]


@pytest.mark.parametrize(
    "setting",
    [
        "TIMEOUT=5",
        "SLACK=5",
        "TIMEOUT=5sec",
        "TIMEOUT=1.5ns",
        "network.delay=1..2s",
        "network.loss=1s",
        "timers.beat=9",
    ],
)
def test_a_setting_with_the_wrong_unit_is_refused(setting):
    key, value = setting.split("=")
    assert errors_of(WATCH, **{key: value}) == ["DS0330"]
    assert errors_of(f"{WATCH}check c: {setting} expect holds") == ["DS0330"]


def test_a_misspelt_setting_is_not_blamed_on_its_unit():
    assert errors_of(WATCH, TIMOUT="2s") == ["DS0501"]


@pytest.mark.parametrize(
    ("statement", "right", "wrong"),
    [
        ("start t for {}", "tries * 100ms", "tries * 100"),
        ("start t for {}", "TTL / RETRIES", "RETRIES"),
        ("start t for {}", "0..TTL", "1..TTL"),
        ("start t for {}", "lease.length", "lease.term"),
        ("start t for {}", "TTL * (TTL / 1s)", "TTL * TTL"),
        ("start t for length - {}", "1s", "1"),
        ("start t for get(waits, 1, {})", "1s", "1"),
        ("start t for max({} for k in waits)", "waits[k]", "k"),
        ("start t for padded({})", "TTL", "7"),
        ("start t until now + {}", "TTL", "5"),
        ("arm({})", "backoff", "tries"),
        ("assert now - since < {}", "5s", "5"),
        ("backoff = min(2 * backoff, {})", "8s", "8"),
        ("tries = {}", "backoff / 1s", "backoff"),
        ("lease = Lease(term = 1, length = {})", "2s", "2"),
        ("send Grant({}) to P", "0", "2"),
        ("choose d in {{1s, {}}}: arm(d)", "2s", "2"),
    ],
)
def test_a_plain_number_is_no_duration(statement, right, wrong):
    read_spec(SourceFile("right.dsc", BODY.format(statement=statement.format(right))))
    assert errors_of(BODY.format(statement=statement.format(wrong))) == ["DS0330"]


def test_a_timing_block_without_units_takes_a_duration_only_as_a_ratio():
    block = WATCH + "timing b:\n    at x\n    at y after x by {}\n    expect T(y) - T(x) == 1.021\n"
    assert errors_of(block.format("TIMEOUT")) == ["DS0330"]
    assert report_of(block.format("TIMEOUT / 1s")).ok


def test_the_names_of_units_and_unspaced_keywords_keep_their_meaning():
    spec = read_spec(SourceFile("old.dsc", "protocol Old\nconst s = 1\nconst ms = 2if s == 1else 3\n"))
    assert format_expression(spec.constants["ms"].value) == "2 if s == 1 else 3"


@pytest.mark.parametrize("format_name", ["svg", "mermaid"])
def test_a_saved_report_prints_units(format_name):
    report = report_from_json(render_report(report_of(WATCH, TIMEOUT="1020ms"), "json"), "saved.json")
    (run,) = report.checks[0].counterexamples
    assert (run.steps[-1].time, run.time_unit) == ("1020", "ms")
    assert "1.02s" in render_report(report, format_name)
    assert "t=1.02s" in report_as_text(report)


def test_a_counterexample_with_units_replays_as_a_scenario():
    spec = BODY.format(statement="send Until(now + 1.5s) to P\n    on Until(x):\n        tries = 2")
    spec += "message Until(at: time)\ninvariant once: P.tries == 1\n"
    replayed = report_of(spec + render_report(report_of(spec), "scenario"))
    assert [one.met for one in replayed.checks if one.expect == "scenario"] == [True]
