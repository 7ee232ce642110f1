"""Reported crashes, paused nodes and silent leaders."""

import re
from contextlib import nullcontext
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from tests.support.fixtures.tiered_cases import default, tiered

OWN = """
optional event wins = "wins" as "role=leader"
optional event yields = "yields" as "role=follower"
optional event term = "leads term {t}" as "role=leader term={t}"
optional event enters = "enters" as "lock=L hold=true"
optional event leaves = "leaves" as "lock=L hold=false"
"""
REPORTS = """
optional event down = "{node} is down" as "action=crash"
optional event lost = "lost {q}" as "action=crash node={q}"
optional event back = "{node} is back" as "action=recover"
"""
TAKEOVER = "n2.log: @4 n1 is down, @5 wins | n1.log: @1 wins"
HANDOVER = "n2.log: @4 n1 is down, @5 enters, @6 leaves | n1.log: @1 enters"
UNREPORTED = "n2.log: @10 wins | n1.log: @1 wins"
SLOW_START = "n1.log: @0 loading, @4 listening on 80, @5 wins, @6 commits"
LATE_TAKEOVER = "n2.log: @14 n1 is down, @15 wins"
IN_FOLDERS = "n2/el.log: @4 n1 is down, @5 wins | n2/db.log: @7 commits | n1/db.log: @2 commits{} | n1/el.log: @1 wins"

# `@7` is a timestamp at second 7.
FOLDERS = {
    "silent after the crash": (TAKEOVER, "accepted"),
    "subject by its number": (TAKEOVER.replace("n1 is", "1 is"), "accepted"),
    "subject in a field": (TAKEOVER.replace("n1 is down", "lost 1"), "accepted"),
    "late report by number": ("n1.log: @1 wins | n2.log: @5 wins, @6 1 is down", "rejected"),
    "report by number before a new term": (TAKEOVER.replace("n1 is", "1 is") + ", @8 n1 is back, @9 wins", "rejected"),
    "subject without a log": (f"{TAKEOVER} | n3.log: @2 yields, @3 7 is down, @4 8 is down", "accepted"),
    "two survivors lead": (f"{TAKEOVER} | n3.log: @4 n1 is down, @6 wins", "rejected"),
    "reporter leads the same term": ("n1.log: @1 leads term 4 | n2.log: @2 n1 is down, @3 leads term 4", "rejected"),
    "reporter of a recovery": ("n1.log: @1 leads term 4 | n2.log: @2 n1 is back, @3 leads term 4", "rejected"),
    "reporter without events": (f"{TAKEOVER} | n3.log: @4 n1 is down, @9 idle", "accepted"),
    "subject is no second node": ("all.log: @1 wins, @2 n1 is down, @3 wins", "unknown"),
    "line before the report": (f"{TAKEOVER}, @3 commits", "accepted"),
    "later line": (f"{TAKEOVER}, @8 commits", "unknown"),
    "later event": (f"{TAKEOVER}, @8 yields", "unknown"),
    "later line in a rotation": (f"{TAKEOVER.replace('n1.log', 'n1.log.1')} | n1.log: @8 commits", "unknown"),
    "later line, reported again": (
        "n1.log: @1 wins, @5 commits | n2.log: @4 n1 is down, @7 n1 is down, @8 wins",
        "accepted",
    ),
    "paused follower": (f"{TAKEOVER} | n3.log: @1 yields, @9 idle | n4.log: @2 n3 is down", "accepted"),
    "paused with terms": ("n1.log: @1 leads term 1, @9 idle | n2.log: @2 n1 is down, @3 leads term 2", "accepted"),
    "start-up": (f"{TAKEOVER}, @8 Starting server, @9 yields", "accepted"),
    "banner": (f"{TAKEOVER}, @8 loading, @9 Starting server", "accepted"),
    "start-up before the report": (
        "n1.log: @0 Starting server, @1 wins, @5 Starting server, @9 idle | n2.log: @6 n1 is down, @7 wins",
        "accepted",
    ),
    "start-up before the election": (
        "n1.log: @1 yields, @5 Starting server, @6 wins, @9 idle | n2.log: @7 n1 is down, @8 wins",
        "unknown",
    ),
    "start-up line just after the election": default(f"{TAKEOVER}, @1 Starting server, @8 commits", "unknown"),
    "start of the leader's work": (f"{TAKEOVER}, @1 Starting worker, @8 commits", "unknown"),
    "paused, and restarted later": (f"{TAKEOVER}, @8 commits, @20 Starting server", "unknown"),
    "event just before a start-up": (f"{TAKEOVER}, @8 yields, @9 Starting server", "unknown"),
    "paused, and restarted at once": (
        f"{TAKEOVER}, @2 commits 1, @8 commits 2, @8 exits, @9 Starting server",
        "unknown",
    ),
    "work just before a reported recovery": (f"{TAKEOVER}, @2 commits, @8 commits | n3.log: @9 n1 is back", "unknown"),
    "quick restart": ("n1.log: @1 wins, @1 commits, @3 Starting server | n2.log: @2 n1 is down, @5 wins", "accepted"),
    "worker before the report": (f"{LATE_TAKEOVER} | {SLOW_START}, @9 Starting worker 2, @18 commits", "unknown"),
    "worker after the report": (f"{LATE_TAKEOVER} | {SLOW_START}, @17 Starting worker 2, @18 commits", "unknown"),
    "restart in other words": (f"{LATE_TAKEOVER} | {SLOW_START}, @17 server restarted, @18 yields", "accepted"),
    "restart of a worker": (f"{LATE_TAKEOVER} | {SLOW_START}, @17 restarting worker 2, @18 commits", "unknown"),
    "node is a worker": (f"{LATE_TAKEOVER} | n1.log: @0 worker started, @1 wins, @17 worker restarted", "accepted"),
    "worker with the number of its node": (
        "1.log: @14 2 is down, @15 wins | 2.log: @0 Starting worker 1, @5 wins, @17 Starting worker 2",
        "unknown",
    ),
    "subject by its folder": (IN_FOLDERS.format(""), "accepted"),
    "folder of two nodes": (IN_FOLDERS.format("") + " | n1/ab.log: @1 yields | n2/ab.log: @1 yields", "unknown"),
    "later line in its folder": (IN_FOLDERS.format(", @3 a, @3 b, @8 commits"), "unknown"),
    "later line in its folder, after a shutdown": (
        IN_FOLDERS.format(", @8 commits").replace("@4 n1", "@3 n1") + ", @4 drains",
        "unknown",
    ),
    "later line in a numbered folder": (IN_FOLDERS.format(", @8 commits").replace("n1 is", "1 is"), "unknown"),
    "second log of one folder": (TAKEOVER.replace(".log", "/el.log") + " | n1/db.log: @2 a, @8 commits", "unknown"),
    "folder after a restart": (IN_FOLDERS.format(", @19 opens, @22 commits") + ", @20 Starting server", "accepted"),
    "folder before a restart": default(IN_FOLDERS.format(", @8 commits") + ", @20 Starting server", "unknown"),
    "slow restart": (f"{LATE_TAKEOVER} | {SLOW_START}, @20 loading, @24 listening on 81", "accepted"),
    "slow restart without a report": (f"n2.log: @15 wins | {SLOW_START}, @20 loading, @24 listening on 80", "unknown"),
    "work before a slow restart": (
        f"{LATE_TAKEOVER} | {SLOW_START}, @19 sends, @20 loading, @21 listening on 80",
        "unknown",
    ),
    "event after the first line": (
        f"{LATE_TAKEOVER} | {SLOW_START}, @20 loading, @21 yields, @24 listening on 80",
        "unknown",
    ),
    "periodic first line": (
        f"{LATE_TAKEOVER} | {SLOW_START}, @10 loading, @20 loading, @24 listening on 80",
        "unknown",
    ),
    "declared start-up": (
        f"{LATE_TAKEOVER} | n1.log: @0 Starting server: yields, @1 wins, @18 Starting worker",
        "unknown",
    ),
    "first line of a cut log": (
        f"{LATE_TAKEOVER} | n1.log: @0 puts, @1 wins, @20 puts, @30 Starting server",
        "unknown",
    ),
    "cut before a restart": (
        f"{LATE_TAKEOVER} | n1.log: @0 puts, @1 puts, @4 listening on 80, @5 wins, @20 puts, @30 listening on 80",
        "unknown",
    ),
    "periodic line after the report": (
        f"{LATE_TAKEOVER} | {SLOW_START}, @16 loading, @20 loading, @24 listening on 80",
        "unknown",
    ),
    "work before the last event": (
        f"{LATE_TAKEOVER} | n1.log: @1 wins, @2 a, @3 b, @4 puts, @5 a, @6 wins, @20 puts, @21 Starting server",
        "unknown",
    ),
    "pids of jobs": (f"{TAKEOVER}, @2 spawned pid=8, @3 spawned pid=9, @8 commits", "unknown"),
    "pid in the first line": (f"{LATE_TAKEOVER} | n1.log: @0 hello pid=7, @1 wins, @20 hello pid=8", "accepted"),
    "file for each topic": default(
        "votes.log: @1 wins node=n1, @4 n1 is down node=n2, @5 wins node=n2 | db.log: @2 puts node=n1, @8 puts node=n1",
        "unknown",
    ),
    "reported recovery": (f"{TAKEOVER}, @9 yields | n3.log: @8 1 is back", "accepted"),
    "new pid": (f"{TAKEOVER} pid=7, @8 idle pid=8", "accepted"),
    "pid of a child": (f"{TAKEOVER} pid=7, @8 idle pid=8, @9 commits pid=7", "unknown"),
    "new file": (f"{TAKEOVER} node=n1 | again.log: @8 yields node=n1", "accepted"),
    "paused holder": (f"{HANDOVER}, @8 writes", "unknown"),
    "holder acquires again": (f"{HANDOVER}, @8 waits, @15 enters, @16 leaves", "accepted"),
    "acquire of a released lock": default(
        f"{TAKEOVER}, @2 enters, @3 leaves, @8 enters, @9 leaves | n3.log: @20 enters",
        "unknown",
    ),
    "report without the logger of a node": ("all.log: @1 [n1] wins, @2 n1 is down, @3 [n2] wins", "accepted"),
    "silent for good": (UNREPORTED, "unknown"),
    "silent beside a declared crash": (f"{UNREPORTED} | n3.log: @2 n4 is down", "rejected"),
    "silent until a start-up": (f"{UNREPORTED}, @20 Starting server, @21 yields | n3.log: @2 n4 is down", "unknown"),
    "silent until a possible restart": (
        "n2.log: @9 wins | n1.log: @0 worker 71 started, @1 wins, @20 worker 85 started",
        "unknown",
    ),
    "not silent": (f"{UNREPORTED}, @12 commits", "rejected"),
    "not silent after starting work": (f"{UNREPORTED}, @1 Starting worker, @12 commits, @13 yields", "rejected"),
    "not silent until a start-up": (f"{UNREPORTED}, @12 commits, @20 Starting server, @21 yields", "rejected"),
    "silent without timestamps": ("n1.log: wins | n2.log: yields, wins", "unknown"),
}
SHARED = "@1 node 1 wins, @4 node 2: node 1 is down, @5 node 2 wins"
SHARED_LOGS = {
    "line of the successor": (f"{SHARED}, @8 node 2 commits", "accepted"),
    "line about the subject": (f"{SHARED}, @8 waiting for node 1, @9 node 2: node 1 is slow", "accepted"),
    "repeated report": (f"{SHARED}, @8 node 1 is down", "accepted"),
    "line of the subject": (f"{SHARED}, @8 node 1 commits", "unknown"),
    "report by the subject": default(f"{SHARED}, @8 node 1: node 3 is down", "unknown"),
    "restart": (f"{SHARED}, @8 node 1 starting up, @9 node 1 yields", "accepted"),
    "restart of another node": (f"{SHARED}, @8 node 2 starting up, @9 node 1 yields", "unknown"),
    "silent leader": ("@1 node 1 wins, @5 node 2 wins", "unknown"),
    "live leader": ("@1 node 1 wins, @5 node 2 wins, @8 node 1 commits", "rejected"),
}


def verified(folder, rules, logs, **options):
    (rule_file := folder / "events.dsc").write_text(rules + REPORTS)
    for log in logs.split(" | "):
        name, _, lines = log.partition(": ")
        text = re.sub(r"@(\d+)", lambda second: f"2025-04-02T08:00:{int(second[1]):02}.001Z INFO", lines)
        (path := folder / "logs" / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text.replace(", ", "\n") + "\n")
    report = dscheck.verify(folder / "logs", rules=rule_file, **options)
    assert not report.errors, str(report)
    return report


@pytest.mark.each_row_once
@pytest.mark.parametrize("is_long", [False, pytest.param(True, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(("logs", "outcome"), tiered(FOLDERS.values()), ids=FOLDERS)
def test_file_for_each_node(tmp_path, logs, outcome, is_long):
    with fast_path(AT_ONCE) if is_long else nullcontext():
        report = verified(tmp_path, OWN, logs)
    assert report.outcome == outcome, str(report)


@pytest.mark.each_row_once
@pytest.mark.parametrize("form", tiered([default("dated"), ("undated",), ("long",)]))
@pytest.mark.parametrize("start", tiered([("node {node} ",), default("{node} ")]))
@pytest.mark.parametrize(("lines", "outcome"), tiered(SHARED_LOGS.values()), ids=SHARED_LOGS)
def test_shared_log(tmp_path, lines, outcome, start, form):
    lines += ", @30 idle, @31 idle, @32 idle"
    options = {}
    if form == "undated":
        lines = re.sub(r"@\d+ ", "", lines)
        options = {"order": "total"}
    with fast_path(AT_ONCE) if form == "long" else nullcontext():
        report = verified(tmp_path, OWN.replace(' = "', f' = "{start}'), f"all.log: {lines}", **options)
    assert report.outcome == outcome, str(report)


@pytest.mark.parametrize(
    ("writer", "outcome"), [(1, "unknown"), pytest.param(2, "accepted", marks=pytest.mark.second_tier)]
)
def test_shared_log_without_events(tmp_path, writer, outcome):
    logs = f"election.log: {SHARED} | orders.log: @2 node 1 commits, @8 node {writer} commits"
    assert verified(tmp_path, OWN.replace(' = "', ' = "node {node} '), logs).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("logs", "lease", "outcome"),
    [
        (HANDOVER, "2s", "accepted"),
        (f"{HANDOVER}, @8 idle", "2s", "accepted"),
        (f"{HANDOVER}, @8 idle", "9s", "unknown"),
        ("n1.log: @1 enters | n2.log: @5 enters, @6 leaves, @9 n1 is down", "2s", "accepted"),
        ("n1.log: @1 enters | n2.log: @2 enters, @3 leaves, @9 n1 is down", "2s", "rejected"),
    ],
)
def test_crash_of_the_holder_of_a_lease(tmp_path, logs, lease, outcome):
    report = verified(tmp_path, OWN, logs, lease=lease, skew="10ms")
    assert report.outcome == outcome, str(report)


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("is_long", [False, pytest.param(True, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(
    ("opening", "task", "restart"),
    [
        ("Starting worker 1", "Starting worker 2", None),
        ("Starting worker 1", "restarting worker 2", "worker 1 restarted"),
        ("Starting worker 1 pid=7", "Starting worker 2 pid=8", "Starting worker 1 pid=8"),
        ("Starting worker 1 on port 80", "Starting worker 2 on port 80", "Starting worker 1 on port 81"),
        ("worker 1 started", "worker 2 started", None),
        ("worker started id=1", "worker started id=2", None),
        ("worker started worker=1 run_id=a7", "worker started worker=2 run_id=a7", "worker started worker=1 run_id=b4"),
        ('{"msg":"Starting worker","worker":1}', '{"msg":"Starting worker","worker":2}', None),
        ("Starting server, Starting worker 1", "Starting worker 2, Starting server", None),
        ("Starting client for billing", "Starting client for mail", None),
        ("Starting server, Starting worker 1", "Starting worker 1", None),
        ("Starting server, Starting backup service", "Starting backup service", "service restarted"),
        ("Starting worker 1, listening on 80", "Starting worker 1", None),
        ("Starting worker 1, listening on 80", "Starting worker 2, Starting worker 1, listening on 80", None),
        ("Starting worker 1, Starting worker 2", "Starting worker 1", None),
        ("idle", "Starting worker 2", "worker n1 restarted"),
    ],
)
def test_start_of_a_task_is_no_restart(tmp_path, opening, task, restart, is_long):
    for later, outcome in ((task, "unknown"), (restart or opening, "accepted")):
        lines = f"@0 {opening.replace(', ', ', @0 ')}, @5 wins, @17 {later.replace(', ', ', @17 ')}, @18 commits"
        with fast_path(AT_ONCE) if is_long else nullcontext():
            report = verified(tmp_path, OWN, f"{LATE_TAKEOVER} | n1.log: {lines}")
        assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("logs", "outcome"),
    [
        (TAKEOVER, "unknown"),
        (HANDOVER, "unknown"),
        (f"{HANDOVER}, @8 leaves", "rejected"),
        (TAKEOVER.replace("n1 is", "10.0.0.7 is"), "unknown"),
        (TAKEOVER.replace("n1 is", "N01 is"), "unknown"),
        (TAKEOVER.replace("n1 is", "server-n1:80 is"), "unknown"),
        (f"{TAKEOVER} | n3.log: @8 n2 is down, @9 wins", "unknown"),
        (f"{TAKEOVER} | n3.log: @9 wins", "rejected"),
        (TAKEOVER.replace("n1 is", "n3 is"), "rejected"),
        (TAKEOVER.replace("n1 is", "n2 is"), "rejected"),
        ("n1.log: @1 wins | n2.log: @5 wins, @6 n1 is down", "rejected"),
        ("n1.log: @1 leads term 4 | n2.log: @2 n1 is down, @3 leads term 4", "rejected"),
    ],
)
def test_subject_with_another_name_than_its_file(tmp_path, logs, outcome):
    report = verified(tmp_path, OWN, re.sub(r"n\d\.log", r"server-\g<0>", logs))
    assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
def test_remedy_for_an_unresolved_subject(tmp_path):
    logs = "server-n1.log: @1 wins | server-n2.log: @4 n1 died, @5 wins"
    report = verified(tmp_path, OWN + 'event died = "{node} died" as "action=crash"', logs)
    fields = re.search('as ".*"', report.traces[0].answered[0].remedy)[0]
    assert verified(tmp_path, OWN + 'event died = "{name} died" ' + fields, logs).outcome == "accepted"


@pytest.mark.second_tier
def test_declared_end_of_a_shutdown(tmp_path):
    rules = f'{OWN}event exits = "bye" as "action=crash"'
    logs = "test.log: @2 n1 is down | n1.log: @1 wins, @3 got SIGTERM, @4 bye | n2.log: @9 wins"
    assert verified(tmp_path, rules, logs).outcome == "accepted"


@pytest.mark.second_tier
def test_paused_node_is_shown_with_both_lines_and_the_remedy(tmp_path):
    logs = f"{TAKEOVER}, @8 commits | n3.log: @1 yields, @9 idle | n4.log: @2 n3 is down"
    (finding,) = verified(tmp_path, OWN, logs).traces[0].answered
    assert all(text in finding.reason for text in ("n2.log:1", "n1.log:2", "action=recover"))


@pytest.mark.second_tier
@pytest.mark.parametrize("case", ["later line", "line before the report", "banner", "paused, and restarted later"])
@pytest.mark.parametrize("direction", [1, -1])
def test_long_compose_log(tmp_path, case, direction):
    logs, outcome = FOLDERS[case]
    steps = [(second, "n2", "idle") for second in (0, 2, 30, 31, 32)]
    for log in logs.split(" | "):
        steps += [(int(second), log[:2], text) for second, text in re.findall(r"@(\d+) ([^,]+)", log)]
    steps += [(0, "n1", "yields"), (0, "n2", "yields")]
    lines = (f"[pod/{node}/app] @{second} {text}" for second, node, text in sorted(steps)[::direction])
    with fast_path(AT_ONCE):
        report = verified(tmp_path, OWN, f"all.log: {', '.join(lines)}")
    assert report.outcome == outcome, str(report)


def test_long_file_of_a_paused_node(tmp_path):
    logs = f"{TAKEOVER}, @2 idle, @8 commits, @20 Starting server, @21 idle, @22 idle, @23 idle"
    with fast_path(AT_ONCE):
        assert verified(tmp_path, OWN, logs).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("second", "outcome"), [(1, "accepted"), (9, "unknown")])
@pytest.mark.parametrize("third", [", @{} node 3 is idle", " | node3.log: @0 idle, @0 idle, @{} idle"])
def test_forgotten_node_in_a_long_log(tmp_path, third, second, outcome):
    root = Path(__file__).parents[3]
    rules = (root / "tests/cases/rule_logs/backups.rules").read_text()
    steps = (
        "@2 node 1 sends Update to 2, @3 node 2 got Update from 1, @4 node 2 sends Ack to 1, "
        "@5 node 1 got Ack from 2, @6 node 1 sends Done to Client"
    )
    logs = f"all.log: {steps}{third.format(second)}, done, done, done"
    with fast_path(AT_ONCE):
        report = verified(tmp_path, rules, logs, spec=root / "specs/primary_backup.dsc", constants={"N": 3})
    assert report.outcome == outcome, str(report)
