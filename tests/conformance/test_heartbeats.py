"""`--durations` without logged heartbeats: the excuses, the writers without events, and what was measured."""

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from dscheck.conformance.timed import readings, strategy
from dscheck.report.text.trace_explanations import core_of
from tests.support.fixtures.native import ROOT
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.fixtures.timed_conformance import PING, conformance, of_files, verdict
from tests.support.generators.heartbeat_logs import failover_logs, write_logs

FAILOVER = {"spec": ROOT / "traces/failover/failover.dsc", "rules": ROOT / "traces/failover/steps.dsc"}
HOUR = 3_600_000
WATCH = """
protocol Watch
const N = 1
message Beat
process Leader:
    timer beat = 1s
    on start:
        start beat
    on recover:
        start beat
    on timeout beat:
        send Beat to Follower
        start beat
process Follower[N]:
    var suspects: bool = false
    timer watch = 5s
    on start:
        start watch
    action serve:
        pass
    on Beat:
        start watch
    on timeout watch:
        suspects = true
network:
    delay 0..200ms
faults:
    crash up to 2 of Leader
    recover up to 1 of Leader
"""
BLIND = """
optional event kill = "killed {node}" as "action=crash"
optional event back = "is back" as "action=recover"
optional event serve = "serves" as "action=serve"
"""
QUIET = f'{BLIND}optional event suspect = "suspects" as "action=watch"\n'
LOUD = f"""{QUIET}
optional event beat = "beats" as "action=beat"
optional event hear = "hears" as "kind=recv message=Beat"
"""
KILLED = {"leader": "0 ready", "harness": "9000 killed leader"}
TWICE = {"leader": "0 ready, 10000 is back", "harness": "9000 killed leader, 19000 killed leader"}
CUT = {"leader": "0 beats, 1000 beats, 2000 beats", "follower1": "2010 hears"}
HUNG = {"leader": "0 beats", "follower1": "10 hears, 5010 suspects"}


@pytest.mark.parametrize(
    ("events", "logs", "options", "expected", "stated"),
    tiered(
        [
            (QUIET, {**KILLED, "follower1": "0 ready, 13500 suspects"}, {}, "accepted", "Measured"),
            (QUIET, {**KILLED, "follower1": "0 ready, 30000 suspects"}, {"complete": True}, "unknown", "boot"),
            default(QUIET, {**KILLED, "follower1": "0 ready, 30000 idles"}, {}, "unknown", "boot"),
            (QUIET, {**KILLED, "follower1": "0 serves, 30000 idles"}, {}, "Follower.watch long", "shutdown"),
            (
                LOUD,
                {"leader": "0 ready, 9000 beats, 10000 beats", "follower1": "9010 hears"},
                {},
                "accepted",
                "slow boot",
            ),
            (LOUD, {"follower1": "0 serves, 9000 suspects"}, {}, "Follower.watch long", "on start"),
            # Each crash needs its own evidence that it was reported late.
            (QUIET, {**TWICE, "follower1": "0 serves, 8000 suspects, 18000 suspects"}, {}, "accepted", "log:2 reports"),
            default(
                QUIET, {**TWICE, "follower1": "0 serves, 8000 suspects, 20000 suspects"}, {}, "unknown", "log the kill"
            ),
            (
                QUIET,
                {"leader": "0 ready", "follower1": "0 serves, 9000 suspects"},
                {"constants": {"faults.crash": 0}},
                "accepted",
                "leader stopped",
            ),
            default(LOUD, CUT, {}, "unknown", "--complete"),
            (LOUD, CUT, {"complete": True}, "network.delay long", ""),
            (LOUD, HUNG, {"finished": True}, "Leader.beat long", ""),
            (LOUD, {**HUNG, "harness": "500 killed leader"}, {"finished": True}, "accepted", "end state is unchecked"),
            (BLIND, {**KILLED, "follower1": "0 serves"}, {"finished": True}, "unknown", "final"),
            (LOUD, {"leader": "0 beats, 960 beats, 1920 beats, 2880 beats"}, {}, "Leader.beat short", "3 periods"),
        ]
    ),
)
def test_readings(events, logs, options, expected, stated, tmp_path):
    finding = of_files(tmp_path, WATCH, events, logs, **options)
    assert verdict(finding) == expected, finding.reason
    assert stated in finding.reason


@pytest.mark.slow
def test_start_after_hidden_heartbeats_is_dated_by_a_near_line(tmp_path):
    logs = {
        "node1": "0 ready, 1500 stands for election, 1503 leads term 1, 9900 idles",
        "node2": "0 ready, 13900 stands for election",
        "node3": "0 ready",
        "harness": "9900 killed node1",
    }
    finding = conformance(write_logs(tmp_path / "run", logs), **FAILOVER)
    assert [one.role for one in core_of(finding)] == ["after its start", "ends it"]


@pytest.mark.second_tier
def test_needless_stop_is_not_stated(tmp_path):
    finding = of_files(tmp_path, WATCH, QUIET, {"leader": "0 ready", "follower1": "0 serves, 4000 serves"})
    assert finding.outcome == "accepted"
    assert "stopped" not in finding.reason


@pytest.mark.parametrize(
    ("writers", "options", "expected", "stated"),
    tiered(
        [
            (["follower2"], {}, "network.delay long", "follower2"),
            default(["bob"], {}, "unknown", "--node 'bob=Follower[1]'"),
            (["bob"], {"processes": {"bob": "Follower[1]"}}, "network.delay long", "bob"),
            (["bob", "proxy"], {}, "accepted", "bob, proxy"),
        ]
    ),
)
def test_writers_without_events(writers, options, expected, stated, tmp_path):
    logs = {"leader": "500 beats", "follower1": "510 hears", **dict.fromkeys(writers, "0 ready, 1400 idles")}
    finding = of_files(tmp_path, WATCH, LOUD, logs, constants={"N": 2}, **options)
    assert verdict(finding) == expected, finding.reason
    assert stated in finding.reason


@pytest.mark.slow
def test_guessed_writer_does_not_stop_after_its_last_line(tmp_path):
    spec = WATCH.replace("Leader:", "Leader[2]:").partition("faults:")[0]
    logs = {"follower1": "0 serves, 9000 suspects", "proxy": "0 ready", "cache": "0 ready"}
    assert of_files(tmp_path, spec, QUIET, logs).outcome == "rejected"


ALARM = 'event arm = "arms" as "node=A action=arm"\noptional event ring = "rings" as "node=A action=t"\n'


@pytest.mark.parametrize(("file", "expected"), [("a", "A.t long"), ("out", "unknown")])
def test_constant_node_owns_the_only_file(file, expected, tmp_path):
    assert verdict(of_files(tmp_path, PING, ALARM, {file: "0 arms, 9000 cache is warm"})) == expected


OBSERVED = f'{BLIND}event trust = "trusts" as "observes=true vars.suspects=false"\n'


@pytest.mark.parametrize(
    ("spec", "events", "logs", "measured"),
    tiered(
        [
            (PING, ALARM, {"a": "0 arms, 1000 arms"}, {"A.t"}),
            default(PING, ALARM, {"a": "0 arms"}, set()),
            (PING.replace("t = 2s", "t = 80ms"), ALARM, {"a": "0 arms, 1 rings"}, set()),
            (WATCH, QUIET, {"follower1": "0 suspects"}, set()),
            default(WATCH, BLIND, {**KILLED, "follower1": "0 serves, 30000 serves"}, set()),
            (
                WATCH,
                OBSERVED,
                {**KILLED, "follower1": "0 serves, 8000 trusts"},
                {"Leader.beat", "Follower.watch", "network.delay"},
            ),
        ]
    ),
)
def test_acceptance_needs_a_measured_duration(spec, events, logs, measured, tmp_path):
    finding = of_files(tmp_path, spec, events, logs)
    assert finding.outcome == ("accepted" if measured else "unknown")
    assert {name for name, result in finding.data["durations"]["measured"].items() if result} == measured
    assert bool(finding.doubts) == (not measured)


@pytest.mark.second_tier
def test_quiet_hour_of_five_nodes_is_accepted(tmp_path):
    logs = write_logs(tmp_path / "run", failover_logs(HOUR, 1500, nodes=5))
    assert verdict(conformance(logs, constants={"N": 5}, strict=True, **FAILOVER)) == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(("gap", "seconds"), [(4000, 4), pytest.param(None, 9, marks=pytest.mark.slow)])
def test_failover_after_a_quiet_hour_is_timed_from_the_kill(gap, seconds, tmp_path):
    finding = conformance(write_logs(tmp_path / "run", failover_logs(HOUR, gap)), **FAILOVER)
    assert verdict(finding) == "Node.election long"
    assert round(float(finding.data["durations"]["logged"].removesuffix("s"))) == seconds
    assert any("more rounds" in str(event) for event in finding.diagram.events)


@pytest.mark.second_tier
@pytest.mark.parametrize("gap", [4000, pytest.param(-2000, marks=pytest.mark.slow, id="late report")])
def test_undecided_search_is_unknown_with_its_likely_culprit(gap, tmp_path, monkeypatch):
    monkeypatch.setattr(strategy, "_MAX_IDLE_WORK", 1_000)
    monkeypatch.setattr(strategy, "_HULL_WORK_FACTOR", 0)
    monkeypatch.setattr(strategy, "_IDLE_WORK_PER_LINE", 0)
    finding = conformance(write_logs(tmp_path / "run", failover_logs(HOUR, gap)), **FAILOVER)
    assert (finding.outcome, finding.kind) == ("unknown", "too many")
    assert "Node.election" in finding.reason


@pytest.mark.slow
@pytest.mark.parametrize("run", ["late", "missing"])
def test_shipped_faulty_failovers_are_rejected(run):
    assert verdict(conformance(ROOT / "traces" / "failover" / run, **FAILOVER)) == "Node.election long"


@pytest.mark.slow
def test_unrelated_periodic_timer_is_not_blamed(tmp_path):
    sweep = "timer sweep = 5s\n    on timeout sweep:\n        start sweep\n    on start:\n        start sweep"
    spec = FAILOVER["spec"].read_text("utf-8").replace("on start:", sweep)
    finding = of_files(tmp_path, spec, FAILOVER["rules"].read_text("utf-8"), failover_logs(HOUR, 4000))
    assert verdict(finding) == "Node.election long"


@pytest.mark.slow
def test_wrong_step_among_heartbeats_is_not_blamed_on_time(tmp_path):
    events = f'{QUIET}event doubt = "doubts" as "observes=true vars.suspects=true"\n'
    finding = of_files(tmp_path, WATCH, events, {**KILLED, "follower1": "0 serves, 8000 doubts"})
    assert finding.outcome != "accepted"
    assert "timeout watch" in finding.reason


@pytest.mark.parametrize(
    ("events", "logs", "expected"),
    tiered(
        [
            (QUIET, {**KILLED, "follower1": "0 ready, 30000 idles"}, "unknown"),
            default(LOUD, {"follower1": "0 ready, 9000 suspects"}, "unknown"),
            (LOUD, {"leader": "0 ready, 9000 beats, 10000 beats", "follower1": "9010 hears"}, "accepted"),
        ]
    ),
)
def test_undecided_probe_supports_a_slow_boot_only_if_the_timer_runs(events, logs, expected, tmp_path, monkeypatch):
    monkeypatch.setattr(readings, "is_measured", lambda *_: None)
    assert verdict(of_files(tmp_path, WATCH, events, logs)) == expected


DETECTOR = """
protocol Detector
const N = 1
message Beat
process Worker[N]:
    timer beat = 1s
    on start:
        start beat
    on timeout beat:
        send Beat to Monitor
        start beat
process Monitor:
    timer watch[Worker] = 5s
    on start:
        for w in Worker:
            start watch[w]
    action serve:
        pass
    on Beat from w:
        start watch[w]
    on timeout watch[w]:
        pass
network:
    delay 0..20ms
faults:
    crash up to 1 of Worker
"""
SUSPICIONS = """
event serve = "serves" as "action=serve"
event suspect = "suspects {w}" as "action=watch args.w={w}"
optional event kill = "killed {node}" as "action=crash"
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("workers", "others", "expected"),
    [
        (4, {"harness": "60000 killed worker1"}, "accepted"),
        (1, {}, "accepted"),
        pytest.param(4, {}, "accepted", marks=pytest.mark.slow),
        pytest.param(2, {"harness": "50000 killed worker1"}, "Monitor.watch long", marks=pytest.mark.slow),
        pytest.param(2, {"worker1": "0 ready, 90000 idles"}, "Monitor.watch short", marks=pytest.mark.slow),
    ],
)
def test_monitor_of_workers_without_events(workers, others, expected, tmp_path):
    logs = {f"worker{number}": f"{200 * number} ready" for number in range(1, workers + 1)}
    logs["monitor"] = "0 serves, 64500 suspects worker1, 90000 idles"
    finding = of_files(tmp_path, DETECTOR, SUSPICIONS, logs | others, constants={"N": workers})
    assert verdict(finding) == expected, finding.reason


TICKS = PING.replace("on timeout u:\n        pass", "on timeout u:\n        start u").replace("t = 2s", "t = 60s")


@pytest.mark.parametrize(
    ("ring", "drift", "expected"),
    tiered([(60_000, "0", "accepted"), (90_000, "0", "A.t long"), default(66_000, "0.1", "accepted")]),
)
def test_deadline_outlasts_a_hidden_cycle(ring, drift, expected, tmp_path):
    events = f'{ALARM}event tick = "ticks" as "node=A action=other"\n'
    logs = {"a": f"0 arms, 0 ticks, {ring} rings"}
    assert verdict(of_files(tmp_path, TICKS, events, logs, constants={"clock.drift.A": drift})) == expected


@pytest.mark.second_tier
def test_length_of_a_hidden_timer_includes_the_wait_that_it_causes(tmp_path):
    spec = PING.replace("action work:\n        pass", "on Ping when state == rung:\n        send Ping to B")
    spec = spec.replace("action rest:\n        pass", "action rest:\n        send Ping to A")
    events = "".join(f'event {name} = "{name}s" as "action={name}"\n' for name in ("arm", "rest"))
    events += 'event got = "got it" as "node=b kind=recv message=Ping"\n'
    logs = {"a": "0 arms, 9000 idles", "b": "0 rests, 6000 got it"}
    finding = of_files(tmp_path, spec, events, logs, constants={"network.delay": "0..100ms"})
    assert verdict(finding) == "A.t long"
    assert finding.data["durations"]["logged"].startswith("5.")


@pytest.mark.second_tier
def test_fractional_slack_is_an_error():
    with pytest.raises(UserError, match="not a duration"):
        dscheck.verify(ROOT / "traces/failover/healthy", durations=True, slack=0.25, **FAILOVER)


@pytest.mark.second_tier
@pytest.mark.parametrize(("gap", "expected"), [(1500, "accepted"), (4000, "Node.election long")])
def test_failover_an_hour_after_the_last_line_of_a_follower(gap, expected, tmp_path):
    logs = failover_logs(HOUR, gap) | {"node3": "0 ready"}
    assert verdict(conformance(write_logs(tmp_path / "run", logs), **FAILOVER)) == expected


FRAGILE = """
protocol Fragile
message Beat
process Leader:
    var beats: 0..3 = 0
    timer beat = 1s
    action serve:
        start beat
    on timeout beat:
        send Beat to Follower
        beats += 1
        if beats < 3:
            start beat
process Follower:
    var has_heard: bool = false
    on Beat:
        has_heard = true
invariant deaf: not Follower.has_heard
network:
    delay 0..20ms
"""


@pytest.mark.parametrize(
    ("addition", "is_accepted"),
    tiered(
        [("", True), default("    capacity 2\n", False), ("invariant handled: Leader.beats < 3 or not quiet\n", True)]
    ),
)
def test_messages_to_a_stopped_process_count_if_the_spec_sees_them(addition, is_accepted, tmp_path):
    events = 'event serve = "serves" as "action=serve"\nevent count = "sent {n}" as "observes=true vars.beats={n}"\n'
    logs = {"leader": "500 serves, 9000 sent 3", "follower": "0 ready"}
    finding = of_files(tmp_path, FRAGILE + addition, events, logs)
    assert (finding.outcome == "accepted") == is_accepted, finding.reason
