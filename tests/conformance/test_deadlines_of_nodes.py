"""`--durations`: a node keeps its deadlines for as long as anything shows that it runs."""

import pytest

from dscheck.cli.commands import run
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.fixtures.timed_conformance import CRASH, PING, UNMEASURED, conformance, of_log, verdict
from tests.support.fixtures.timed_conformance import EVENTS as PING_EVENTS
from tests.support.generators.heartbeat_logs import write_logs
from tests.support.generators.lease_logs import log_line

RESTART = f"{CRASH}    recover up to 1 of A\n"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("0 A did arm, 5000 A is alive, 9000 A did crash", "A.t long"),
        ("0 A did arm, 1000 A is alive, 9000 A did crash", "accepted"),
        ("0 A did arm, 1000 A is alive, 9000 A did crash, 9500 A did recover, 20000 A is alive", "accepted"),
        ("0 A did arm, 5000 A is alive, 9000 A did recover", "A.t long"),
        ("0 A did arm, 1000 A is alive, 8900 A loads its config, 9000 A did recover", "accepted"),
        ("0 A is starting up, 10 A did arm, 4000 A is starting up, 5000 A replays, 9000 A did recover", "accepted"),
        ("0 A did arm, 9000 harness is alive", UNMEASURED),
        ("0 A did arm, 9000 A did recover, 20000 A is alive", "accepted"),
    ],
)
def test_lines_before_a_crash(lines, expected, tmp_path):
    assert verdict(of_log(tmp_path, PING + RESTART, lines)) == expected


STARTED = "0 A is starting up, 10 A did arm"
START_UP = 'event up = "{node} is starting up" as "action=recover"\n'
UNREACHABLE = 'event gone = "{node} is unreachable" as "action=crash"\n'


@pytest.mark.parametrize(
    ("more", "lines", "expected"),
    tiered(
        [
            default("", "9000 A is starting up", "unknown"),
            ("", "9000 A is starting up, 9010 A did arm, 11010 A did t", "unknown"),
            default("", "5000 A is alive, 9000 A is starting up, 9010 A did arm", "A.t long"),
            default("", "1000 A is starting up, 1010 A did arm, 9000 A did t", "A.t long"),
            default("", "20 B did rest, 1000 B is starting up, 9000 A did t", "A.t long"),
            ("", "20 A did ping, 500 A did crash, 900 A did recover, 9000 B got", "network.delay long"),
            ("", "20 A did ping, 500 A did work, 500 A did crash, 900 A did recover, 9000 B got", "network.delay long"),
            (START_UP, "9000 A is starting up, 9010 A did arm, 11010 A did t", "accepted"),
            (START_UP, "9000 A is starting up, 9010 A did arm, 15000 A did t", "A.t long"),
            (UNREACHABLE, "8990 A is unreachable, 9000 A did crash", UNMEASURED),
            default(UNREACHABLE, "5000 A is alive, 8990 A is unreachable, 9000 A did crash", "A.t long"),
            ("", "20 B did rest, 8990 B says A is unreachable, 9000 A did crash", UNMEASURED),
        ]
    ),
)
def test_restarts_and_reports_of_a_crash(more, lines, expected, tmp_path):
    finding = of_log(tmp_path, PING + RESTART.replace("1", "2"), f"{STARTED}, {lines}", PING_EVENTS + more)
    assert verdict(finding) == expected, finding.reason


@pytest.mark.second_tier
def test_late_line_before_a_crash_suggests_declaring_it(tmp_path):
    finding = of_log(tmp_path, PING + CRASH, "0 A did arm, 8990 A is unreachable, 9000 A did crash")
    assert "action=crash" in finding.reason


JOBS = """
protocol Jobs
message Request, Reply
process Client:
    timer patience = 20s
    action ask:
        send Request to Server
        start patience
    on timeout patience:
        pass
    on Reply:
        stop patience
process Server[1]:
    timer job = 4s
    action listen:
        pass
    on Request:
        start job
    on timeout job:
        send Reply to Client
network:
    delay 0..100ms
faults:
    crash up to 1 of Server
    recover up to 1 of Server
"""
EVENTS = """
event ask = "asking" as "action=ask"
optional event listen = "listening" as "action=listen"
optional event quit = "giving up" as "action=patience"
optional event reply = "answered" as "kind=recv message=Reply"
optional event down = "terminated" as "action=crash"
optional event back = "back again" as "action=recover"
"""
JOB = 'optional event job = "job done" as "action=job"\n'


@pytest.mark.parametrize(
    ("more", "logs", "expected"),
    tiered(
        [
            (JOB, {"client": "10 asking, 15000 waiting"}, "accepted"),
            (JOB, {"client": "10 asking, 25000 waiting"}, "Client.patience long"),
            default("", {"client": "10 asking, 15000 waiting"}, "Server.job long"),
            # After its last line, a node may stop, but may not be late.
            ("", {"client": "10 asking, 4100 answered", "server1": "0 listening"}, "accepted"),
            default("", {"client": "10 asking, 9100 answered", "server1": "0 listening"}, "Server.job long"),
            ("", {"client": "10 asking, 20010 giving up", "server1": "0 listening, 30000 terminated"}, "accepted"),
            default(
                "",
                {"client": "10 asking, 9100 answered", "server1": "0 listening, 30000 terminated"},
                "Server.job long",
            ),
            (
                "",
                {"client": "10 asking, 11000 asking, 15100 answered", "server1": "9000 terminated, 9500 back again"},
                "accepted",
            ),
            # A node needs no event to have deadlines.
            (JOB, {"client": "10 asking", "server1": "3000 cache is warm"}, "accepted"),
            (JOB, {"client": "10 asking", "server1": "0 cache is cold, 9000 cache is warm"}, "Server.job long"),
            (JOB, {"client": "10 asking", "server1": "9000 cache is warm"}, "unknown"),  # Its log may have been cut.
            (JOB, {"client": "10 asking", "proxy1": "9000 cache is warm"}, UNMEASURED),
            (JOB, {"client": "10 asking", "harness": "9000 cache is warm"}, UNMEASURED),
        ]
    ),
)
def test_one_file_for_each_node(more, logs, expected, tmp_path):
    has_faults = "terminated" in str(logs)
    (tmp_path / "spec.dsc").write_text(JOBS if has_faults else JOBS.partition("faults:")[0])
    (tmp_path / "events.dsc").write_text(EVENTS + more)
    write_logs(tmp_path / "run", logs)
    finding = conformance(tmp_path / "run", spec=tmp_path / "spec.dsc", rules=tmp_path / "events.dsc")
    assert verdict(finding) == expected, finding.reason


def write_service_log(folder, node, time):
    """`A` starts its timer. The other lines are no events."""
    lines = [(10, "node=A action=arm")]
    lines += [(at, f'node={name} msg="cache is warm"') for at, name in ((15, "A"), (time, node))]
    (folder / "spec.dsc").write_text(PING)
    (folder / "run.log").write_text("".join(log_line(*line) for line in lines))
    return folder / "run.log"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("node", "time", "expected"),
    [
        ("A", 1000, "accepted"),
        ("A", 9000, "A.t long"),
        ("B", 9000, "accepted"),
    ],
)
def test_service_log_without_declarations(node, time, expected, tmp_path):
    log = write_service_log(tmp_path, node, time)
    assert verdict(conformance(log, spec=tmp_path / "spec.dsc")) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("file", "lines", "expected"),
    [
        ("run.log", '9000 node=A msg="starting up"', "unknown"),
        ("run.log", '9000 node=A msg="starting up", 9010 node=A action=arm', "unknown"),
        ("run.log", '5000 node=A action=work, 9000 node=A msg="starting up"', "A.t long"),
        ("run.log", '15 node=A msg="cache is warm", 9000 msg="test finished"', "accepted"),
        ("run.log", '5000 node=A msg="cache is warm", 9000 msg="test finished"', "A.t long"),
        ("run.log", '9000 msg="cache is warm"', "A.t long"),
        ("a.log", '15 node=A msg="cache is warm", 9000 msg="pool is idle"', "A.t long"),
    ],
)
def test_service_log_with_restarts_and_unsigned_lines(file, lines, expected, tmp_path):
    parts = (line.split(" ", 1) for line in f"10 node=A action=arm, {lines}".split(", "))
    (tmp_path / "spec.dsc").write_text(PING)
    (tmp_path / file).write_text("".join(log_line(int(time), text) for time, text in parts))
    run(["convert", str(tmp_path / file), "-o", str(tmp_path / "run.jsonl")])
    for checked in (file, "run.jsonl"):
        assert verdict(conformance(tmp_path / checked, spec=tmp_path / "spec.dsc")) == expected


@pytest.mark.second_tier
def test_unsigned_line_belongs_to_the_node_of_its_container(tmp_path):
    lines = [(10, "node=A action=arm"), (15, 'node=A msg="cache is warm"'), (9000, 'msg="pool is idle"')]
    (tmp_path / "spec.dsc").write_text(PING)
    (tmp_path / "run.log").write_text("".join(f"web-1  | {log_line(*line)}" for line in lines))
    assert verdict(conformance(tmp_path / "run.log", spec=tmp_path / "spec.dsc")) == "A.t long"


@pytest.mark.second_tier
@pytest.mark.parametrize("checked", ["run.log", "run.jsonl"])
def test_last_line_in_the_middle_of_a_long_log(checked, tmp_path):
    padding = THRESHOLDS.get().lines + 100
    others = [*[("A", 15), ("B", 20)] * padding, ("A", 9000), *[("B", 9500)] * 100]
    lines = [("A", 10, "action=arm"), *((node, time, "cache is warm") for node, time in others)]
    (tmp_path / "spec.dsc").write_text(PING)
    (tmp_path / "run.log").write_text("".join(f"{node}  | {log_line(time, text)}" for node, time, text in lines))
    run(["convert", str(tmp_path / "run.log"), "-o", str(tmp_path / "run.jsonl")])
    assert verdict(conformance(tmp_path / checked, spec=tmp_path / "spec.dsc")) == "A.t long"
