"""The drafted command gives no verdict that the log itself shows to be wrong, and a log without one gets a skeleton."""

import re
import shlex

import pytest

import dscheck
from tests.support.fixtures.sentence_logs import drafted, followed, verified


def log_of(folder, lines):
    path = folder / "app.log"
    times = (f"2026-03-14T10:00:{2 * at:02}.037117+00:00" for at in range(len(lines)))
    path.write_text("".join(f"{time} {line}\n" for time, line in zip(times, lines, strict=True)), "utf-8")
    return path


HOLDS = {
    "program in the tag": (
        "web1 s3sync[700]: Worker {} acquired the lock",
        "web1 s3sync[700]: Worker {} released the lock",
    ),
    "program on several hosts": ("web{} s3sync[700]: acquired the lock", "web{} s3sync[700]: released the lock"),
    "one host, bare names": ("web1 app[700]: 4{} acquired the lock", "web1 app[700]: 4{} released the lock"),
    "one process": ("Process 1: thread {} acquired the lock", "Process 1: thread {} released the lock"),
    "coordinator's messages": ("SEND GRANT src=0 dst={}", "RECV RELEASE src={} dst=0"),
    "coordinator's sentences": ("sent grant to client {}", "received release from client {}"),
    "coordinator's arrows": ("-> Grant: 520{}", "<- Release: 520{}"),
    "holder's messages": ("P{} received GRANT from P0", "P{} sent RELEASE to P0"),
    "sentence beside the key `lock`": (
        'INFO\tlock/redis.go:42\tlock acquired\t{{"node": "n{}", "lock": "jobs"}}',
        'INFO\tlock/redis.go:61\tlock released\t{{"node": "n{}", "lock": "jobs"}}',
    ),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("acquire", "release"), HOLDS.values(), ids=HOLDS)
@pytest.mark.parametrize(
    ("steps", "outcome"),
    [("+1 +2 -1 -2", "rejected"), pytest.param("+1 -1 +2 -2", "accepted", marks=pytest.mark.second_tier)],
)
def test_draft_finds_the_holder(tmp_path, acquire, release, steps, outcome):
    lines = [(acquire if sign == "+" else release).format(node) for sign, node in steps.split()]
    assert followed(verified(log_of(tmp_path, lines))).outcome == outcome


def test_jobs_of_the_only_worker_are_no_nodes_and_the_report_says_that_the_draft_decides_nothing(tmp_path):
    lines = [f"Worker 1 {verb} the lock during job {job}" for job in (7, 8) for verb in ("acquired", "released")]
    report = verified(log_of(tmp_path, lines))
    assert "Worker {node}" in drafted(report)
    assert "gives no verdict" in report.errors[0].help


@pytest.mark.parametrize(
    ("last", "outcome"), [("3, 1", "rejected"), pytest.param("3, 3", "accepted", marks=pytest.mark.second_tier)]
)
def test_node_of_a_receive_follows_the_arrow(tmp_path, last, outcome):
    lines = [
        *("[SENT] P1 -> P0, VC: [0, 1]", "[DELIVERED] P1 -> P0, VC: [1, 1]"),
        *("[SENT] P0 -> P1, VC: [2, 1]", "[DELIVERED] P0 -> P1, VC: [2, 2]"),
        *("[SENT] P1 -> P0, VC: [2, 3]", f"[DELIVERED] P1 -> P0, VC: [{last}]"),
    ]
    assert followed(verified(log_of(tmp_path, lines))).outcome == outcome


@pytest.mark.parametrize(
    ("clock", "outcome"), [(1, "rejected"), pytest.param(3, "accepted", marks=pytest.mark.second_tier)]
)
def test_all_kinds_call_a_node_by_one_name(tmp_path, clock, outcome):
    lines = [
        *("sent from worker 1 (410), clock 1", "received at worker 2 (577), clock 2"),
        *(f"sent from worker 2 (577), clock {clock}", "received at worker 1 (410), clock 4"),
        *("sent from worker 1 (410), clock 5", "sent from worker 1 (410), clock 6"),
    ]
    report = verified(log_of(tmp_path, lines))
    assert "{msg}" not in drafted(report)
    assert followed(report).outcome == outcome


@pytest.mark.parametrize(
    ("term", "outcome"), [(1, "rejected"), pytest.param(2, "accepted", marks=pytest.mark.second_tier)]
)
def test_nodes_that_name_the_same_leader_do_not_lead(tmp_path, term, outcome):
    lines = [f"INFO becomeLeader -> 07{node} {node} became leader at term {at}" for node, at in ((3, 1), (2, term))]
    lines += [f"INFO {node} elected leader 3 at term 1" for node in (1, 2, 3)]
    assert followed(verified(log_of(tmp_path, lines))).outcome == outcome


def test_labelled_pid_is_not_the_node_of_sends_only(tmp_path):
    lines = [
        *("sent from process 1 (pid 410), clock 1", "received at process 2 (pid 577), clock 2"),
        *("sent from process 2 (pid 577), clock 1", "received at process 1 (pid 410), clock 4"),
        *("sent from process 1 (pid 410), clock 5", "received at process 2 (pid 577), clock 6"),
    ]
    assert followed(verified(log_of(tmp_path, lines))).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("term", "outcome"), [(1, "rejected"), (2, "accepted")])
def test_only_followers_may_name_the_leader(tmp_path, term, outcome):
    votes = ((1, 3, 1), (2, 3, 1), (1, 2, term), (3, 2, term))
    lines = ["Node {} elected leader {} in term {}".format(*vote) for vote in votes]
    assert followed(verified(log_of(tmp_path, lines))).outcome == outcome


@pytest.mark.parametrize("address", ["14050385294382", "438529438"], ids=["Linux", "macOS"])
def test_address_of_a_lock_is_no_time(tmp_path, address):
    path = tmp_path / "app.log"
    steps = ((1, "acquired"), (2, "acquired"), (1, "released"), (2, "released"))
    path.write_text("".join(f"P{at}: Lock {address}{at} {verb} on /tmp/a\n" for at, verb in steps), "utf-8")
    assert followed(verified(path)).outcome == "rejected"


@pytest.mark.second_tier
def test_dash_may_separate_a_clock_from_its_label(tmp_path):
    lines = ["P1 | SENT | Clock Value - 1", "P1 | SENT | Clock Value - 2", "P2 | RECEIVED | Clock Value - 2"]
    assert "{lc}" in drafted(verified(log_of(tmp_path, lines)))


SKELETONS = {
    "sentences": ["INFO cook 1 grabs the pan", "INFO cook 2 grabs the pan"],
    "leader election is no role": [f"INFO cook {at} grabs the pan, leader election started" for at in (1, 2)],
    "records": [f'{{"level": "info", "msg": "cook {at} grabs the pan", "kitchen": 3}}' for at in (1, 2)],
}


@pytest.mark.second_tier
@pytest.mark.parametrize("lines", SKELETONS.values(), ids=SKELETONS)
def test_completed_skeleton_gives_a_verdict(tmp_path, lines):
    path = log_of(tmp_path, lines)
    report = verified(path)
    assert not drafted(report)
    (word,) = (line.strip() for line in report.errors[0].help.splitlines() if line.strip().startswith("--word"))
    completed = word.replace("cook {_}", "cook {node}").replace("MEANING", "leader")
    assert len(shlex.split(completed)) == 2
    assert verified(path, completed).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("term", "outcome"), [(3, "rejected"), pytest.param(4, "accepted", marks=pytest.mark.second_tier)]
)
def test_leader_beside_its_old_role_is_drafted_and_not_skipped(tmp_path, term, outcome):
    lines = ["INFO id=a role=leader term=3 serving", f"INFO id=b role=candidate term={term} became leader"]
    report = verified(log_of(tmp_path, ["INFO id=a role=follower waiting", *lines, lines[0]]))
    assert not any("--skip-unmatched" in f"{one.reason} {one.remedy}" for one in report.traces[0].findings)
    assert followed(report).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("key", ["HLC", "lamport", "ballot", "vector_clock"])
def test_logical_time_is_not_offered_as_the_node(tmp_path, key):
    lines = [f"Unit {at} idles VC=[{1 - at}, {at}] {key}=x{at}" for at in range(2)]
    (error,) = verified(log_of(tmp_path, lines)).errors
    assert not re.search(rf"(?i)(node ?= ?|the keys? \W?)({key}|vc)", f"{error.help} {error.command}")


@pytest.mark.second_tier
def test_skeleton_has_the_rows_below_a_banner(tmp_path):
    path = tmp_path / "app.log"
    rows = (f"2025-01-10 09:00:0{at}.100,{what},0,{at}\n" for at, what in enumerate(("ping", "pong", "ping")))
    path.write_text("Replica 1 runs at speed 3\n\nwhen,what,backlog,counter\n" + "".join(rows), "utf-8")
    report = verified(path)
    assert "pong,{_},{_}=MEANING" in "".join(
        (*(one.help for one in report.errors), *(one.advice for one in report.traces))
    )


HANDOVERS = {
    "alternating nodes": ("1+1 1-4 2+4 2-7 1+7 1-9", True),
    "concatenated logs": ("1+1 1-4 1+7 1-9 2+4 2-7", False),
    "times that decide": ("1+1 1-2 2+4 2-5 1+7 1-9", False),
}


@pytest.mark.parametrize(("steps", "is_in_order"), HANDOVERS.values(), ids=HANDOVERS)
def test_draft_assumes_the_order_of_the_lines_only_if_nodes_alternate_and_it_decides(tmp_path, steps, is_in_order):
    verbs = {"+": "enters", "-": "leaves"}
    lines = (f"2025/04/02 14:00:0{at} Peer {node} {verbs[sign]} critical section\n" for node, sign, at in steps.split())
    (tmp_path / "app.log").write_text("".join(lines), "utf-8")
    assert ("--order total" in drafted(verified(tmp_path / "app.log"))) is is_in_order


@pytest.mark.parametrize(("turns", "has_verdict"), [("12", False), ("121", True)])
def test_draft_with_a_doubt_is_said_to_give_no_verdict(tmp_path, turns, has_verdict):
    lines = (f"Worker {node} {verb} the lock\n" for node in turns for verb in ("acquired", "released"))
    (path := tmp_path / "run.log").write_text("".join(lines), "utf-8")
    (error,) = dscheck.verify(path).errors
    assert "--word" in error.command
    assert ("gives no verdict" not in error.help and "--order total" not in error.command) is has_verdict
