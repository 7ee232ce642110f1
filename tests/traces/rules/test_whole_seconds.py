"""Events in whole seconds at a node that also has finer times, for rules and for `--durations`."""

import json
import random
from datetime import datetime, timedelta

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy

EVENTS = 'event started = "job {id} started"\nevent done = "job {id} done"\n'
DECLARED = EVENTS.replace('started"', 'started" as "action=started"').replace('done"', 'done" as "action=done"')
PAIRS = "rule r: forall s in started: exists d in done: d.id == s.id and "
DEADLINE = "d.ts - s.ts <= 500ms"
TIMER = """protocol Jobs
process Worker:
    timer done = {}
    action started:
        start done
    on timeout done:
        pass
"""
WITHIN = """protocol Jobs
process Worker:
    var busy: bool = false
    action started when not busy:
        busy = true
    fair action done when busy:
        busy = false
progress prompt: Worker.busy ~> not Worker.busy within {}
"""


def at(seconds: float) -> datetime:
    return datetime(2025, 5, 6, 9, 30) + timedelta(seconds=seconds)


def trimmed(time: datetime) -> str:
    """Format a time as Go's `RFC3339Nano` does."""
    return f"{time:%Y-%m-%dT%H:%M:%S.%f}".rstrip("0").removesuffix(".") + "Z"


LOGGERS = {
    "logging": lambda time, text: f"{time:%Y-%m-%d %H:%M:%S},{time.microsecond // 1000:03} INFO {text}",
    "print": lambda time, text: f"{time:%Y-%m-%d %H:%M:%S} INFO {text}",
    "datetime": lambda time, text: f"{time} INFO {text}",
    "go json": lambda time, text: json.dumps({"ts": trimmed(time), "level": "info", "msg": text}),
    "go text": lambda time, text: f"{trimmed(time)} INFO {text}",
    "rfc 3339": lambda time, text: f"{time:%Y-%m-%dT%H:%M:%SZ} INFO {text}",
}


def jobs(starts, length: float, first: str, second: str) -> list[str]:
    """Return the lines of jobs whose start and end have different loggers."""
    lines = []
    for number, start in enumerate(starts):
        lines.append(LOGGERS[first](at(start), f"job {number} started"))
        lines.append(LOGGERS[second](at(start + length), f"job {number} done"))
    return lines


def verdict(folder, lines, rules: str | None, spec: str = "") -> str:
    """Return the outcome, or `doubted` for the named doubt about whole seconds."""
    options = {}
    (folder / "app.log").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    for name, text in (("rules", rules), ("spec", spec)):
        if text:
            options[name] = folder / f"{name}.dsc"
            options[name].write_text(text, "utf-8")
    report = dscheck.verify(folder / "app.log", durations=bool(spec), time_zone="UTC", **options)
    assert not report.errors, str(report)
    kinds = {doubt.kind for finding in report.traces[0].findings for doubt in finding.doubts}
    return "doubted" if "whole seconds" in kinds else report.outcome


LATE_END = jobs((1.12, 3.21), 0.7, "logging", "print")
PROMPT = jobs((1.7, 3.6), 0.1, "print", "logging")
ON_THE_SECOND = jobs((1, 3), 0.9, "go text", "go text")
CASES = {
    "end hides a delay": (LATE_END, DEADLINE, "doubted"),
    "start feigns a delay": (PROMPT, DEADLINE, "unknown"),
    "late by more than a second": (jobs((1.12, 5.21), 2, "logging", "print"), DEADLINE, "rejected"),
    "generous deadline": (LATE_END, "d.ts - s.ts <= 2s", "accepted"),
    "end seems to precede its start": (LATE_END, "d.ts >= s.ts", "unknown"),
    "order of the lines": (LATE_END, "s -> d", "accepted"),
    "step back by more than a second": (jobs((3.12, 6.21), -2, "logging", "print"), "s -> d", "unknown"),
    "undecided in both readings": (jobs((1.5, 3.5), 0.5, "logging", "print"), DEADLINE, "unknown"),
    "single line": (jobs((1.75,), 1.2, "logging", "print"), DEADLINE, "accepted"),
    "one line has a fraction": ([*LATE_END, *jobs((5.1,), 0.1, "logging", "logging")], DEADLINE, "accepted"),
    "zeros are written": (jobs((1, 3), 0.9, "logging", "logging"), DEADLINE, "rejected"),
    "zeros beside a second logger": (
        [LOGGERS["print"](at(0), "ready"), *jobs((1.9, 3.9), 0.1, "logging", "logging")],
        DEADLINE + " and remaining(s) >= 0s",
        "accepted",
    ),
    "fractions vary": ([*ON_THE_SECOND, *jobs((5,), 0.25, "go text", "go text")], DEADLINE, "rejected"),
    "fractions do not vary": (ON_THE_SECOND, DEADLINE, "unknown"),
    "fractions of other lines vary": ([*ON_THE_SECOND, LOGGERS["go text"](at(5.125), "idle")], DEADLINE, "rejected"),
    "fractions vary in another layout": (jobs((1.1, 3.25), 0.7, "go json", "print"), DEADLINE, "doubted"),
    "fractions vary under another key": (jobs((1.1, 3.25), 0.7, "go json", "rfc 3339"), DEADLINE, "doubted"),
    "two loggers with fixed lengths": ([LOGGERS["datetime"](at(0.123456), "up"), *LATE_END], DEADLINE, "doubted"),
}


@pytest.mark.parametrize(("lines", "condition", "expected"), one_healthy(CASES.values()), ids=CASES)
def test_rule(tmp_path, lines, condition, expected):
    assert verdict(tmp_path, lines, EVENTS + PAIRS + condition) == expected


def test_rule_beside_declared_events(tmp_path):
    rules = EVENTS.replace('started"', 'started" as "node=w lock=L hold=true"')
    rules = rules.replace('done"', 'done" as "node=w lock=L hold=false"')
    assert verdict(tmp_path, LATE_END, rules + PAIRS + DEADLINE) == "doubted"


@pytest.mark.parametrize(("condition", "expected"), [("s || d", "unknown"), ("not (s || d)", "doubted")])
def test_events_that_only_the_finer_reading_orders(tmp_path, condition, expected):
    started = jobs((1.4, 3.4), 0, "print", "print")[::2]
    done = jobs((1.5, 3.5), 0, "logging", "logging")[1::2]
    lines = [f"{line} at a" for line in (*started, LOGGERS["logging"](at(4.5), "job 9 done"))]
    lines += [f"{line} at b" for line in done]
    assert verdict(tmp_path, lines, EVENTS.replace('"\n', ' at {node}"\n') + PAIRS + condition) == expected


@pytest.mark.parametrize(("spread", "expected"), [("a b", "accepted"), ("a a", "doubted")])
def test_lines_are_counted_at_each_node(tmp_path, spread, expected):
    nodes = [node for node in spread.split() for _ in range(2)]
    lines = [f"{line} at {node}" for line, node in zip(jobs((1.75, 3.75), 1.2, "logging", "print"), nodes, strict=True)]
    assert verdict(tmp_path, lines, EVENTS.replace('"\n', ' at {node}"\n') + PAIRS + DEADLINE) == expected


@pytest.mark.parametrize("logger", ["logging", pytest.param("go json", marks=pytest.mark.second_tier)])
def test_long_log_that_is_read_in_blocks(tmp_path, logger):
    lines = jobs([2 * number + 0.12 for number in range(1500)], 0.7, logger, "print")
    assert verdict(tmp_path, lines, EVENTS + PAIRS + DEADLINE) == "doubted"


@pytest.mark.sampled(5)
@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(40))
def test_verdict_without_a_doubt_is_true(tmp_path, seed):
    rng = random.Random(seed)
    starts = [4 * number + rng.randrange(1, 1000) / 1000 for number in range(rng.randrange(2, 6))]
    for loggers in (("logging", "print"), ("print", "logging"), ("go json", "go json"), ("datetime", "datetime")):
        length = rng.choice((0.1, 0.3, 0.7, 1.2, 2.5))
        found = verdict(tmp_path, jobs(starts, length, *loggers), EVENTS + PAIRS + DEADLINE)
        allowed = {"accepted" if length < 0.5 else "rejected"}
        assert found in (allowed | {"doubted", "unknown"} if "print" in loggers else allowed)


DURATIONS = {
    "end hides a delay": (jobs((1.5, 3.5), 1.2, "logging", "print"), TIMER.format("500ms"), "doubted"),
    "start hides haste": (jobs((1.4, 3.4), 0.1, "print", "logging"), TIMER.format("500ms"), "doubted"),
    "start feigns a delay": (jobs((1.4, 3.4), 0.5, "print", "logging"), TIMER.format("500ms"), "unknown"),
    "end feigns haste": (jobs((1.4, 3.4), 0.5, "logging", "print"), TIMER.format("500ms"), "unknown"),
    "late by more than a second": (jobs((1.4, 5.4), 3, "logging", "print"), TIMER.format("500ms"), "rejected"),
    "end far from the bounds": (jobs((1.4, 7.4), 3, "logging", "print"), TIMER.format("1s..5s"), "accepted"),
    "start far from the bounds": (jobs((1.4, 7.4), 3, "print", "logging"), TIMER.format("1s..5s"), "accepted"),
    "one logger": (jobs((1, 3), 0.5, "logging", "logging"), TIMER.format("500ms"), "accepted"),
    "within": (jobs((1.75, 3.75), 1.2, "logging", "print"), WITHIN.format("500ms"), "doubted"),
    "generous within": (jobs((1.75, 3.75), 1.2, "logging", "print"), WITHIN.format("5s"), "accepted"),
}


@pytest.mark.parametrize(("lines", "spec", "expected"), one_healthy(DURATIONS.values()), ids=DURATIONS)
def test_durations(tmp_path, lines, spec, expected):
    assert verdict(tmp_path, lines, DECLARED, spec) == expected


@pytest.mark.parametrize("name", ["end hides a delay", "start feigns a delay", "one logger"])
def test_durations_of_logged_fields(tmp_path, name):
    lines, spec, expected = DURATIONS[name]
    with_fields = [f"{line} node=w action={line.split()[-1]}" for line in lines]
    assert verdict(tmp_path, with_fields, None, spec) == expected
