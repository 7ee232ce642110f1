"""`--durations`: the length of an excuse, crashes that are reported late, and the guards of the acceleration."""

import pytest

from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.fixtures.timed_conformance import CRASH, PING, conformance, of_files, of_log, verdict
from tests.support.short_traces import records_in

PULSE = """
protocol Pulse
message Beat, Job
process Worker[1] ordered:
    timer beat = 1s
    on start:
        start beat
    on timeout beat:
        send Beat to Monitor
        start beat
    on Job:
        pass
process Monitor:
    var lost: bool = false
    var serves: bool = false
    timer watch = 3s
    on start:
        start watch
    on Beat:
        lost = false
        start watch
    on timeout watch:
        lost = true
    action serve:
        serves = true
network:
    delay 0..10ms
faults:
    crash up to 2 of Worker
"""
ACCURATE = "invariant accurate: Monitor.lost implies crashed(Worker[0])\n"
ALONE = "invariant alone: Monitor.serves implies crashed(Worker[0])\n"
OTHERS = """
optional event kill = "killed {node}" as "action=crash"
optional event serves = "serving" as "action=serve"
optional event back = "is back" as "observes=true vars.lost=false"
"""
LOST = 'event lost = "is lost" as "action=watch"\n'
UP = 'event up = "ready" as "observes=true"\n'


def result(finding) -> str:
    return finding.doubts[0].kind if finding.doubts else finding.outcome


@pytest.mark.parametrize(("time", "expected"), tiered([(55_000, "accepted"), default(70_000, "long excuse")]))
def test_boot_of_over_a_minute_is_doubted(tmp_path, time, expected):
    logs = {"monitor": f"0 ready, {time} is lost, {time + 400} is back", "worker0": "0 ready, 900000 idles"}
    assert result(of_files(tmp_path, PULSE, LOST + OTHERS, logs)) == expected


@pytest.mark.parametrize("invariant", ["", pytest.param(ACCURATE, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(("lag", "expected"), tiered([(50_000, "accepted"), default(59_500, "long excuse")]))
def test_lag_counts_from_the_missing_heartbeat(tmp_path, invariant, lag, expected):
    logs = {"monitor": "0 ready, 300000 is lost", "worker0": "0 ready", "script": f"{300_000 + lag} killed worker0"}
    assert result(of_files(tmp_path, PULSE + invariant, LOST + UP + OTHERS, logs)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("monitor", "worker", "expected"),
    [
        ("30000 is lost, 31000 serving", "", "accepted"),
        ("29000 serving, 30000 is lost", "", "accepted"),
        ("20000 serving, 30000 is lost", "", "rejected"),
        ("31000 serving, 38000 is lost", "", "rejected"),
        ("30000 is lost", ", 32000 idles", "rejected"),
    ],
)
def test_crash_moves_only_as_far_as_the_durations_need(tmp_path, monitor, worker, expected):
    logs = {"monitor": f"0 ready, {monitor}", "worker0": f"0 ready{worker}", "script": "35000 killed worker0"}
    finding = of_files(tmp_path, PULSE + ACCURATE + ALONE, LOST + UP + OTHERS, logs, skew="0ms")
    assert result(finding) == expected, finding.reason


@pytest.mark.second_tier
def test_stopped_node_finds_its_messages_after_a_recovery(tmp_path):
    spec = PULSE.replace("        lost = true\n", "        lost = true\n        send Job to Worker[0]\n")
    spec = spec.replace("0..10ms", "0..500ms") + "    recover up to 1 of Worker\n"
    events = """
event seen = "has lost it" as "observes=true vars.lost=true"
event job = "got a job" as "kind=recv message=Job"
event again = "rejoins" as "action=recover"
"""
    logs = {
        "monitor": "0 ready, 10000 has lost it",
        "worker0": "0 ready, 6000 idles, 10350 rejoins, 10400 got a job",
        "script": "10300 killed worker0",
    }
    finding = of_files(tmp_path, spec, events + UP + OTHERS, logs)
    assert finding.outcome == "accepted", finding.reason


PHASES = """
protocol Phases
message Call
enum Phase = Idle | Open | Closed | Asleep
process Desk:
    var phase: Phase = Idle
    timer tick = 1s
    timer open = 1s..2s
    timer nap = 40s
    timer rest = 1s
    action begin:
        start tick
        send Call to Desk
    on timeout tick:
        phase = Open
        start open
    on timeout open:
        phase = Closed
        start rest
    on timeout nap:
        phase = Closed
        start rest
    on timeout rest:
        phase = Idle
        start tick
    on Call when phase == Open:
        pass
    action report when phase == Closed:
        pass
network:
    delay 0..20s
"""
NAPS = PHASES.replace(
    "    action report", "    on timeout tick:\n        phase = Asleep\n        start nap\n    action report"
)
STEPS = """
event begin = "begins" as "action=begin"
optional event report = "reports" as "action=report"
optional event call = "answers" as "kind=recv message=Call"
"""


@pytest.mark.parametrize(("time", "expected"), tiered([(15_000, "accepted"), default(60_000, "rejected")]))
def test_deadline_in_one_phase_of_a_cycle_limits_its_rounds(tmp_path, time, expected):
    assert of_files(tmp_path, PHASES, STEPS, {"desk": f"0 begins, {time} answers"}).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(("time", "expected"), [(430_000, "accepted"), (452_000, "rejected")])
def test_outer_cycle_keeps_the_deadlines_of_an_inner_one(tmp_path, time, expected):
    finding = of_files(tmp_path, NAPS, STEPS, {"desk": f"0 begins, {time} reports"}, slack="0ms")
    assert finding.outcome == expected, finding.reason


SUSPICION = PING.replace(
    "    action rest:", "    var suspects: bool = false\n    action suspect:\n        suspects = true\n    action rest:"
)
SUSPICION += CRASH + "invariant accurate: B.suspects implies crashed(A)\n"
LOSSY = PING.replace("message Ping", "message Ping, Pong").replace("unordered", "fifo\n    loss up to 1")
LOSSY = LOSSY.replace("process B:", "    action pong:\n        send Pong to B\nprocess B:\n    on Pong:\n        pass")
GREETING = PING.replace("    action arm:", "    on start:\n        send Ping to B\n    action arm:")


@pytest.mark.parametrize(
    ("spec", "lines", "options", "expected"),
    [
        (PING, "0 A did ping, 9000 B did rest", {"complete": True}, "network.delay long"),
        (PING + CRASH, "0 A did arm, 5000 A is alive, 9000 A did crash", {}, "A.t long"),
        (SUSPICION, "0 A did arm, 1000 B did suspect, 9000 A did crash", {"skew": 0}, "invariant"),
        (LOSSY, "0 A did ping, 1900 A did pong, 3800 B got", {"complete": True}, "network.delay long"),
        (GREETING, "0 A did ping, 100 B got", {}, "accepted"),
    ],
    ids=[
        "whole log",
        "line before a crash",
        "suspicion before the deadline",
        "loss of a later message",
        "message of on start",
    ],
)
def test_excuse_needs_support(tmp_path, spec, lines, options, expected):
    assert verdict(of_log(tmp_path, spec, lines, **options)) == expected


def test_hidden_timeouts_alone_measure_nothing(tmp_path):
    events = "".join(f'event {name} = "{{node}} did {name}" as "action={name}"\n' for name in ("other", "work"))
    assert result(of_log(tmp_path, PING, "0 A did other, 5000 A did work", events)) == "nothing measured"


def test_slack_does_not_excuse_a_delivery_before_its_send(tmp_path):
    (tmp_path / "spec.dsc").write_text(PING.replace("1s..2s", "0s..2s"))
    records = records_in("A send m ts=50; B recv m ts=10", clock={"unit": "ms", "skew": 1})
    assert verdict(conformance(records, spec=tmp_path / "spec.dsc")) == "no order"


def test_timer_within_the_slack_is_not_measured(tmp_path):
    assert result(of_log(tmp_path, PING, "0 A did arm, 2000 A did t", slack="5s")) == "nothing measured"


def test_plain_timestamps_without_a_header_have_no_unit(tmp_path):
    (tmp_path / "spec.dsc").write_text(PING)
    _, *records = records_in("A action=brief ts=0; A action=t ts=500000000")
    assert conformance(records, spec=tmp_path / "spec.dsc").outcome == "unknown"
