"""A restart by dscheck loads no snapshot, and replicas that have diverged end a run early."""

import json

import pytest

from dscheck.fault_injection.judging.early_ends import may_end_run
from dscheck.fault_injection.messages import VerifyRequest
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.run_files import config_of
from tests.support.fixtures.scripted_runs import ScriptedRun

DECLARED = """\
event applies = "{node} applies {index}: {entry}" as "index={index} entry={entry}"
optional event loads = "{node} loads a snapshot" as "action=recover"
"""
LOADS = "--word '{node} loads a snapshot=recover'"
# The keys of the run file, and the line with which a NODE applies the entry eINDEX.
ROUTES = {
    "word": ({"verify": "--word '{node} applies {index}: {entry}=apply' " + LOADS}, "NODE applies INDEX: eINDEX"),
    "no index": ({"verify": "--word '{node} applies {entry}=apply' " + LOADS}, "NODE applies eINDEX"),
    "as": ({"rules": DECLARED}, "NODE applies INDEX: eINDEX"),
    "json": (
        {"verify": "--word applied=apply --word loaded=recover"},
        json.dumps({"event": "applied", "node": "NODE", "index": "INDEX", "entry": "eINDEX"}),
    ),
}
# `a3` is an entry of a. Node b is killed, starts, and loads a snapshot.
STORIES = {
    "catches up": ("a1 b1 kill a2 a3 start b2 b3", "accepted"),
    "replays": ("a1 b1 kill a2 a3 start b1 b2 b3", "accepted"),
    "hole": ("a1 b1 kill a2 a3 start a4 b4", "unknown"),
    "hole across two restarts": ("a1 b1 kill start kill a2 a3 start a4 b4", "unknown"),
    "hole at the start": ("kill a1 a2 start a3 b3", "unknown"),
    "hole filled in a later life": ("a1 b1 kill a2 a3 start a4 b4 kill start b1 b2 b3 b4", "accepted"),
    "hole of a dead replica": ("a1 b1 kill a2 a3 start a4 b4 kill", "accepted"),
    "snapshot": ("a1 b1 kill a2 a3 start load a4 b4", "accepted"),
    "hole after an earlier snapshot": ("a1 kill start load a2 b2 kill a3 a4 start a5 b5", "unknown"),
    "line lost in the kill": ("a1 b1 a2 kill start a3 b3", "accepted"),
    "last line lost in the kill": ("a1 b1 a2 kill start", "accepted"),
    "line lost in the second kill": ("a1 b1 kill start a2 kill start a3 b3", "accepted"),
    "line of a primary lost in the kill": ("b1 a1 kill start a2 b3 a3", "accepted"),
    "first line of a primary lost in the kill": ("kill start a1 b2 a2", "accepted"),
    "last line of a primary lost in the kill": ("b1 a1 kill a2 start", "accepted"),
    "one entry missed during the outage": ("a1 b1 kill a2 start a3 b3", "unknown"),
    "one entry missed after the outage": ("a1 b1 kill start a2 a3 b3", "unknown"),
    "last entry missed during the outage": ("a1 b1 kill a2 start", "failed"),
    "former primary stuck before one new entry": ("b1 a1 kill start a2", "failed"),
    "stuck": ("a1 b1 kill a2 start a3", "failed"),
    "stuck before one new entry": ("a1 b1 kill start a2", "failed"),
    "ends with a snapshot": ("a1 b1 kill a2 a3 start load", "unknown"),
}


def lines_of(story, applies):
    loads = '{"event": "loaded", "node": "b"}' if applies.startswith("{") else "b loads a snapshot"
    own = {"kill": "dscheck killed node b", "start": "b node b starts up", "load": f"b {loads}"}
    for second, step in enumerate(["start", *story.split()], 1):
        entry = applies.replace("NODE", step[0]).replace("INDEX", step[1:])
        yield f"{second} {own.get(step, f'{step[0]} {entry}')}"


@pytest.mark.parametrize(("story", "outcome"), STORIES.values(), ids=STORIES)
@pytest.mark.parametrize(
    "route", ["word", *(pytest.param(name, marks=pytest.mark.second_tier) for name in list(ROUTES)[1:])]
)
def test_verdict_on_a_restarted_replica(tmp_path, route, story, outcome):
    keys, applies = ROUTES[route]
    run = ScriptedRun(tmp_path, **keys)
    assert run.verdict([lines_of(story, applies), []], is_at_rest=True).outcome == outcome


@pytest.mark.parametrize(
    ("story", "outcome"),
    [
        ("a1 b1 a2 b2", "accepted"),
        ("a1 b1 a2 a3", "failed"),
        ("a1 a2 b2 a3", "accepted"),  # b may log only the decisions that it has proposed.
        ("a1 b1 kill a2 a3 start", "accepted"),
    ],
)
def test_deciding_node_must_catch_up_only_if_it_logs_each_index(tmp_path, story, outcome):
    run = ScriptedRun(tmp_path, verify="--word '{node} has {index}: {entry}=decide'")
    assert run.verdict([lines_of(story, "NODE has INDEX: eINDEX"), []], is_at_rest=True).outcome == outcome


def test_restart_withdraws_no_decision(tmp_path):
    words = "--word '{node} has {index}: {entry}=decide' --word '{node} rolls back to {index}=recover'"
    lines = [*lines_of("a1 b1 kill start", "NODE has INDEX: eINDEX"), "6 b b has 1: other"]
    assert ScriptedRun(tmp_path, verify=words).verdict([lines, []], is_at_rest=True).outcome == "failed"


def test_stuck_replica_gets_the_longer_wait(tmp_path):
    keys, applies = ROUTES["word"]
    *stuck, second, third = lines_of("a1 b1 kill a2 start a3 b2 b3", applies)
    assert ScriptedRun(tmp_path, **keys).verdict([stuck, [second, third]], is_at_rest=True).outcome == "accepted"


@pytest.mark.parametrize(
    ("meaning", "lines", "ends"),
    [
        ("{index}: {entry}=apply", ["1 a a has 1: x", "2 b b has 1: y"], True),
        ("{index}: {entry}=apply", ["1 a a has 1: x", "2 b b has 1: x", "3 a a has 2: y"], False),
        ("{index}: {entry}=decide", ["1 a a has 1: x", "2 b b has 1: y"], True),
        ("{token}=fenced", ["1 a a has 2", "2 a a has 1"], True),
    ],
)
def test_only_a_final_violation_ends_the_run(tmp_path, meaning, lines, ends):
    run = ScriptedRun(tmp_path, verify=f"--word '{{node}} has {meaning}'")
    run.add(*lines)
    assert bool(run.verify(VerifyRequest(is_ongoing=True)).violations) is ends


@pytest.mark.parametrize(
    ("word", "ends"),
    [("rolls back", True), ("rolls back to {index}", False), ("rolled_back", True), ("recover", False)],
)
def test_decision_that_may_be_withdrawn_ends_no_run(tmp_path, word, ends):
    finding = TraceFinding("agreement", TraceOutcome.REJECTED, "")
    assert may_end_run(finding, config_of(tmp_path), VerifyOptions(words={word: "recover", "has": "decide"})) is ends
