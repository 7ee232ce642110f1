"""A restart excuses only the lines of the new process, by fields and by `as`."""

from contextlib import nullcontext

import pytest

import dscheck
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from tests.support.fixtures.lifetime_events import FIELDS, RULES
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.rule_logs import verified_files

LOCK_RULES = """
event got = "enters" as "lock=L hold=true"
event gave = "leaves" as "lock=L hold=false"
event down = "killed {node}" as "action=crash"
"""
UP = "Starting server"
TASK = "backup process started"
STALE = "removed stale pid file"
HELD = "a enters, a writes, a dies, b enters"
BACK = f"b leaves, a {UP}, a enters"
REPLACED = f"a/7 {UP}, a/7 wins, a dies, a/8 {UP}"
FORKED = f"a/5 {UP}, a/7 enters, a dies"
ANNOUNCED = f"a/7 {UP}, a wins, a/7 commits, a dies"
WORKED = "a/7 enters, a/7 writes, a dies"
POLLED = "a polls, a/7 enters, a polls, a writes, a dies, b enters"
CASES = {
    "claim lacks the id": (f"{ANNOUNCED}, a/8 {UP}, b wins, a/7 commits", "doubted"),
    "acquire lacks the id": default(
        f"a/7 {UP}, a enters, a/7 writes, a dies, a/8 {UP}, b enters, a/7 writes", "doubted"
    ),
    "announced id ends in time": (f"{ANNOUNCED}, a/8 {UP}, a/7 commits, b wins, a/8 idles", "accepted"),
    "announced id is stale": (f"{ANNOUNCED}, a/8 {UP}, b wins, a/7 {STALE}", "accepted"),
    "announced id falls silent": (
        f"a/7 {UP}, a/7 idles, a/7 idles, a wins, a dies, a/8 {UP}, b wins, a/7 {STALE}",
        "accepted",
    ),
    "announced id resigns": (
        f"c wins, c dies, {ANNOUNCED}, a yields, a/8 {UP}, b wins, a/7 idles, a/7 idles",
        "accepted",
    ),
    "announced master": (
        f"a/5 {UP}, a enters, a/5 idles, a dies, a/8 forked, b enters, a/5 idles, b leaves, a enters",
        "accepted",
    ),
    "same id works on": default(f"{WORKED}, b enters, a/7 writes, b leaves, a/7 enters", "doubted"),
    "same id leads first": (f"b yields, {WORKED}, b enters, a/7 writes, b leaves, a/7 wins, a/7 enters", "doubted"),
    "same id drains twice": (f"{WORKED}, b enters, b leaves, {WORKED}, a/7 writes", "accepted"),
    "same id drains": (f"{WORKED}, a/7 writes, b enters, a/7 connects, b leaves, a/7 enters", "accepted"),
    "same id repeats its opening": (f"a/7 writes, {WORKED}, b enters, a/7 writes, b leaves, a/7 enters", "accepted"),
    "id of a container": ("a/1 enters, a/1 idles, a dies, b enters, a/1 idles, b leaves, a/1 enters", "accepted"),
    "polls before its new id": (f"{POLLED}, a polls, b leaves, a/8 enters", "doubted"),
    "writes before its new id": default(f"{POLLED}, a writes, b leaves, a/8 enters", "unknown"),
    "polls with its old id": (
        "a/7 polls, a/7 enters, a/7 polls, a dies, b enters, a/7 polls, b leaves, a/8 enters",
        "unknown",
    ),
    "polls before its recovery": (f"{POLLED}, a polls, a returns, b leaves, a/8 enters", "unknown"),
    "polls without any old id": (
        "a polls, a enters, a/7 idles, a polls, a dies, b enters, a polls, b leaves, a/8 enters",
        "unknown",
    ),
    "polls before its start-up line": (f"{POLLED}, a polls, a {UP}, b leaves, a/8 enters", "unknown"),
    "holder goes on": default(f"a {UP}, {HELD}, a flushes, b idles, b idles, {BACK}", "unknown"),
    "holder goes on until its restart": (f"a {UP}, {HELD}, a writes, {BACK}", "unknown"),
    "holder drains for too long": (f"a {UP}, a enters, a dies, a drains, b enters, a drains, {BACK}", "unknown"),
    "holder has an event": (f"a {UP}, {HELD}, a wins, {BACK}", "unknown"),
    "new banner": (f"a {UP}, {HELD}, a replays, {BACK}", "doubted"),
    "new banner before a recovery": (f"a {UP}, {HELD}, a replays, a returns, b leaves, a enters", "doubted"),
    "stale id": (f"{REPLACED}, a listens, b wins, a/7 {STALE}", "doubted"),
    "stale id before the banner": (
        f"a/7 {UP}, a listens, a/7 enters, a dies, b enters, a/7 {STALE}, a/8 {UP}, b leaves, a/8 enters",
        "doubted",
    ),
    "master names its worker": (f"{FORKED}, b enters, a/7 reaped, a forks, b leaves, a/8 enters, a/5 idles", "doubted"),
    "old id repeats a line": default(
        f"{REPLACED}, a listens, a/7 commits, b wins, a/7 commits, a/7 {STALE}", "unknown"
    ),
    "old id has an event": (f"{REPLACED}, a listens, b wins, a/7 enters", "unknown"),
    "line before a task": default(
        f"a main process started, {HELD}, a flushes, b leaves, a {TASK}, a enters", "doubted"
    ),
    "holder goes on, without the first start": (f"{HELD}, a writes, {BACK}", "unknown"),
    "possible banner": (f"{HELD}, a replays, {BACK}", "doubted"),
    "usual banner": (f"a loads, a {UP}, {HELD}, a loads, {BACK}", "accepted"),
    "holder drains": (f"a {UP}, a enters, a dies, a drains, b enters, {BACK}", "accepted"),
    "no start-up line": (f"{HELD}, a connects, b leaves, a enters, a leaves, a {UP}", "accepted"),
    "new id acquires": default("a/7 enters, a dies, b enters, a/7 flushes, b leaves, a/8 enters", "unknown"),
    "old id goes on": (f"{REPLACED}, b wins, a/7 commits", "unknown"),
    "old id ends in time": (f"{REPLACED}, a/7 commits, b wins, a/8 idles", "accepted"),
    "replacement follows": (f"{REPLACED}, a/8 yields, b wins, a/7 commits", "unknown"),
    "replacement leads": default(f"b yields, {REPLACED}, a/8 wins, a/7 commits", "unknown"),
    "replacement before the kill": (f"a/7 {UP}, a/7 wins, a/8 {UP}, a dies, b wins, a/7 commits", "unknown"),
    "id outranks a task": (f"a/7 wins, a/7 idles, a/7 {TASK}, a dies, b wins, a/7 commits, a/8 {UP}", "unknown"),
    "old id says restart": (f"a/7 {UP}, a/7 wins, a dies, a/7 restarting, a/8 {UP}, b wins, a/7 commits", "unknown"),
    "the same, no first start": (f"a/7 wins, a dies, a/7 restarting, a/8 {UP}, b wins, a/7 commits", "unknown"),
    "old id starts a task": (f"a/7 wins, a dies, a/8 {UP}, a/7 {TASK}, b wins, a/7 commits", "unknown"),
    "reused id has a child": (f"a/7 wins, a dies, b wins, a/7 {UP}, a/8 {TASK}, a/7 idles", "accepted"),
    "id comes back unreported": (f"{REPLACED}, b wins, a/7 {UP}, a/7 idles", "accepted"),
    "master reaps": (f"{FORKED}, b enters, a/5 reaps, b leaves, a/8 enters", "doubted"),
    "child goes on": (
        "a/7 enters, a/6 writes, a/7 idles, a dies, b enters, a/6 writes, b leaves, a/8 enters",
        "unknown",
    ),
    "worker goes on": default(f"{FORKED}, b enters, a/7 writes, b leaves, a/8 enters, a/5 idles", "unknown"),
    "worker drains": (f"{FORKED}, a/7 writes, b enters, b leaves, a/8 enters, a/5 idles", "accepted"),
    "two signals": default(f"a/7 wins, a dies, a/7 restarting, a dies, a/8 {UP}, b wins, a/7 commits", "unknown"),
    "replacement starts twice": (f"{REPLACED}, a/8 {UP}, b wins, a/7 commits", "unknown"),
    "container": (f"a/1 {UP}, a/7 wins, a dies, b wins, a/1 {UP}, a/7 idles, a/8 idles", "accepted"),
    "id comes back": (f"{REPLACED}, b wins, a dies, a/7 {UP}, a/7 idles", "accepted"),
    "id acquires again": ("a/7 enters, a dies, b enters, b leaves, a/7 enters, a/9 idles", "accepted"),
    "task before the kill": default(f"a wins, a idles, a {TASK}, a dies, b wins, a commits", "doubted"),
    "task of the opening": (f"a {UP}, a {TASK}, a wins, a idles, a {TASK}, a dies, b wins, a commits", "doubted"),
    "task after the kill": (f"a main process started, a wins, a dies, a {TASK}, b wins, a commits", "doubted"),
    "task in a later life": (f"a wins, a dies, a {UP}, a wins, a idles, a {TASK}, a dies, b wins, a idles", "doubted"),
    "banner before the kill": (f"a {UP}, a wins, a idles, a {UP}, a dies, b wins, a idles", "accepted"),
    "says restart": (f"a {UP}, a wins, a dies, b wins, a server restarted, a idles", "accepted"),
    "no first start": (f"a wins, a dies, b wins, a {UP}, a idles", "accepted"),
}


def outcome_of(report) -> str:
    if any(doubt.name == "killed-process" for finding in report.traces[0].findings for doubt in finding.doubts):
        return "doubted"
    has_warning = any(finding.warnings for finding in report.traces[0].findings)
    return "warned" if has_warning else report.outcome


@pytest.mark.each_row_once
@pytest.mark.parametrize(("rules", "wordings"), tiered([default("", FIELDS), (RULES, {})]), ids=["fields", "rules"])
@pytest.mark.parametrize(("steps", "outcome"), tiered(CASES.values()), ids=CASES)
def test_end_of_a_killed_process(tmp_path, steps, outcome, rules, wordings):
    lines = []
    for at, step in enumerate(steps.split(", ")):
        writer, text = step.split(" ", 1)
        lines.append(f"@{3 * at} INFO {wordings.get(text, text)} node={writer.replace('/', ' pid=')}")
    report = verified_files(tmp_path, f"all.log: {', '.join(lines)}", rules)
    assert outcome_of(report) == outcome, str(report)


@pytest.mark.parametrize("head", ["[{}] INFO", "INFO [{}]", "INFO [app] [{}]"])
@pytest.mark.parametrize("is_long", [False, pytest.param(True, marks=pytest.mark.second_tier)])
def test_process_id_may_be_in_brackets(tmp_path, head, is_long):
    old, new = head.format(4101), head.format(4188)
    for writer, outcome in (old, "unknown"), (new, "accepted"):
        own = f"@0 {old} {UP}, @1 {old} enters, @2 {old} writes, @4 {new} {UP}, @6 {writer} writes, @9 {new} enters"
        logs = f"a.log: {own} | b.log: @5 INFO enters, @8 INFO leaves | test.log: @3 INFO killed a"
        with fast_path(AT_ONCE) if is_long else nullcontext():
            assert verified_files(tmp_path, logs, LOCK_RULES).outcome == outcome


LEADERS = "n1.log: @1 INFO role=leader | n2.log: @1 INFO role=follower, @9 INFO role=leader"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("kills", "outcome"),
    [
        ("@5 INFO node=n1 action=crash, @20 INFO node=n2 action=crash", "accepted"),
        ("@5 INFO node=1 action=crash", "accepted"),
        ("@15 INFO node=1 action=crash", "rejected"),
        ("@5 INFO node=server-n1 action=crash", "unknown"),
    ],
)
def test_script_logs_kills_in_its_own_file(tmp_path, kills, outcome):
    verified_files(tmp_path, f"{LEADERS} | script.log: {kills}")
    assert [result.outcome for result in dscheck.verify(tmp_path).traces] == [outcome]


@pytest.mark.second_tier
def test_overlap_by_fields_says_how_to_log_a_kill(tmp_path):
    report = verified_files(tmp_path, LEADERS)
    assert report.outcome == "rejected"
    assert "action=crash" in str(report)


def test_host_that_leads_in_two_files_is_unknown(tmp_path):
    first = "n1.log: @1 INFO host=db1 role=leader term=1, @8 INFO host=db2 role=follower term=2"
    second = "n2.log: @2 INFO host=db1 role=leader term=1, @7 INFO host=db2 role=leader term=2"
    assert outcome_of(verified_files(tmp_path, f"{first} | {second}", merge=True)) == "unknown"
