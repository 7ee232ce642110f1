"""What a run or its series has not tested makes it unknown, unless the user assumes it away. Time is simulated."""

import re
import time
from contextlib import closing
from dataclasses import replace
from math import inf
from pathlib import Path
from tempfile import mkdtemp
from unittest.mock import Mock

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from dscheck.cli.commands import run as run_command
from dscheck.fault_injection.clocks import Clocks
from dscheck.fault_injection.doubts import concluded
from dscheck.fault_injection.judging.coverage import coverage_of
from dscheck.fault_injection.read_back import ReadBack, versions_of
from dscheck.fault_injection.worker.failures import with_uncaught_exceptions
from dscheck.report.text.runs_as_text import runs_as_text
from dscheck.run_results.runs import InjectedFault, RunOutcome, RunReport, RunResult, RunVerdict
from tests.support.fixtures.run_files import IDLE, NODE, RULES, config_of, needs_linux, perform, write_run_file
from tests.support.fixtures.scripted_runs import ScriptedRun
from tests.support.fixtures.simulated_clusters import Simulation

pytestmark = needs_linux

ACCEPTED = RunVerdict(RunOutcome.ACCEPTED)
VIEWS = RULES + 'optional event view = "follows {leader}"\noptional event view = "becomes the leader"\n'
LEADS = "ready; becomes the leader"
# The two nodes, the faults, and the doubt.
SERIES = {
    "work is over": ("ready; works", "ready", {}, "late-faults"),
    "work goes on": ("ready; every 0.1 works", "ready", {}, None),
    "start-up only": (
        "ready; sleep 5; works",
        "ready",
        {"script": ["pause of 2 for 0.1s"]},
        "early-faults",
    ),
    "leader stays": (LEADS, "ready", {"victims": ["1"], "length": "300ms"}, "no-takeover"),
    "leader rides out brief faults": (LEADS, "ready", {"victims": ["1"], "length": "200ms"}, None),
    "leader is replaced": (LEADS, "ready; sleep 0.5; becomes the leader", {"victims": ["1"], "length": None}, None),
    "leader is replaced later": (LEADS, "ready; sleep 0.5; becomes the leader", {"victims": ["1"]}, None),
}


def report_of(folder, monkeypatch, nodes, faults, **keys):
    faults = {"kinds": ["pause"], "after": []} | faults
    rules = VIEWS if LEADS in nodes else RULES
    folder = Path(mkdtemp(dir=folder))
    nodes = dict(zip("12", nodes, strict=True))
    config = config_of(folder, rules, nodes=nodes, faults=faults, rest="400ms", patience="3s", **keys)
    simulation = Simulation(config, folder, monkeypatch)
    run = RunResult(1, 1, *simulation.perform(), has_new_leader=simulation.run.has_new_leader())
    return RunReport("", "", 1, (run,), coverage_of(config, [run]))


@pytest.mark.parametrize(("first", "second", "faults", "doubt"), SERIES.values(), ids=SERIES)
def test_series_that_tested_nothing_is_unknown(tmp_path, monkeypatch, first, second, faults, doubt):
    report = report_of(tmp_path, monkeypatch, (first, second), faults)
    names = [one.name for one in report.coverage.doubts]
    assert (report.outcome, names[:1]) == (("unknown", [doubt]) if doubt else ("accepted", []))
    if doubt:
        assert f"--assume {doubt}" in " ".join(runs_as_text(report).split())
        assumed = report_of(tmp_path, monkeypatch, (first, second), faults, assume=names, strict=True)
        assert (assumed.outcome, any(doubt in text for text in assumed.assumptions)) == ("accepted", True)


def hit(kind, role="", **fields):
    return InjectedFault(kind, "1", 1.0, None, 1, victim_role=role, **fields)


# The faults of an election, the stated `length`, and the doubts.
ELECTIONS = {
    "only followers are hit": ([hit("pause")], None, ["no-takeover"]),
    "briefly": ([hit("pause")], "250ms", []),
    "brief faults, and a kill of the leader": (
        [replace(hit("kill", "leader"), seconds=None)],
        "250ms",
        ["no-takeover"],
    ),
    "only a lock changes hands": ([hit("pause", "holder", successor="2")], None, ["no-takeover"]),
    "the leader's partition meets no packet": (
        [hit("partition", "leader", effect=0), hit("pause")],
        None,
        ["no-takeover"],
    ),
    "the leader is only delayed": ([hit("delay", "leader", effect=5)], None, ["no-takeover"]),
    "the leader is replaced": ([hit("pause", "leader", successor="2"), hit("pause")], None, []),
    "after a power loss that loses nothing": (
        [hit("power_loss", "leader", effect=0, is_restart=True, successor="2"), hit("power_loss", effect=9)],
        None,
        [],
    ),
    "no faults": ([], None, []),
}


@pytest.mark.parametrize(("faults", "length", "doubts"), ELECTIONS.values(), ids=ELECTIONS)
def test_election_needs_a_takeover(tmp_path, faults, length, doubts):
    faults_table = {"kinds": ["restart", "pause", "kill"], "length": length}
    config = config_of(tmp_path, VIEWS, nodes=dict.fromkeys("123", IDLE), faults=faults_table)
    config = replace(config, faults=replace(config.faults, added_kinds=("partition",)))
    run = RunResult(1, 1, ACCEPTED, tuple(faults), is_election=True)
    assert [doubt.name for doubt in coverage_of(config, [run]).doubts] == doubts


def test_brief_length_does_not_excuse_a_scripted_outage(tmp_path):
    faults = {"script": ["pause of 1 for 5s"], "length": "100ms"}
    config = config_of(tmp_path, VIEWS, nodes=dict.fromkeys("123", IDLE), faults=faults)
    run = RunResult(1, 1, ACCEPTED, (hit("pause", "leader"),), is_election=True)
    assert [doubt.name for doubt in coverage_of(config, [run]).doubts] == ["no-takeover"]


def test_leader_may_ride_out_a_series_without_outages(tmp_path):
    config = config_of(tmp_path, VIEWS, nodes=dict.fromkeys("123", IDLE), faults={"kinds": ["delay"], "length": None})
    coverage = coverage_of(config, [RunResult(1, 1, ACCEPTED, (hit("delay", "leader", effect=5),), is_election=True)])
    assert (coverage.doubts, len(coverage.warnings)) == ((), 1)


def test_doubt_and_summary_count_the_same_hits(tmp_path):
    config = config_of(tmp_path, VIEWS, nodes=dict.fromkeys("123", IDLE), faults={"length": None})
    run = RunResult(1, 1, ACCEPTED, (hit("partition", "leader", effect=0), hit("pause", "leader")))
    text = runs_as_text(RunReport("", "", 1, (run,), coverage_of(config, [run])))
    assert re.findall(r"(\d+) faults? hit \w+ leader", text) == ["1", "1"]


def test_faults_are_not_late_if_the_ready_line_is_the_only_event(tmp_path, monkeypatch):
    config = config_of(tmp_path, 'event up = "ready"\nrule some: len(up) > 0\n', nodes={"1": "ready"})
    run = RunResult(1, 1, *Simulation(config, tmp_path, monkeypatch).perform())
    assert (run.verdict.outcome, coverage_of(config, [run]).doubts) == ("accepted", ())


@pytest.mark.parametrize(("is_strict", "outcome"), [(False, "accepted"), (True, "unknown")])
def test_strict_fails_the_warnings_of_a_run_and_of_a_series(tmp_path, is_strict, outcome):
    config = config_of(tmp_path, strict=is_strict)
    assert concluded(replace(ACCEPTED, warnings=("weak",)), config).outcome == outcome
    runs = (RunResult(1, 1, ACCEPTED, (InjectedFault("clock", "1", 1, None, 1, effect=0),)),)
    assert RunReport("", "", 1, runs, coverage_of(config, runs)).outcome == outcome


@pytest.mark.parametrize(
    ("kind", "faults", "is_doubted"),
    [("pause", {}, True), ("restart", {}, False), ("pause", {"count": None, "length": None}, False)],
    ids=["pause", "a restart is noticed", "the long run is yet to come"],
)
def test_short_faults_are_a_doubt_if_the_program_may_have_missed_them(tmp_path, kind, faults, is_doubted):
    fault = InjectedFault(kind, "1", 0.01, None, 1, is_restart=kind == "restart")
    coverage = coverage_of(config_of(tmp_path, faults=faults), [RunResult(1, 1, ACCEPTED, (fault,), event_interval=5)])
    assert (len(coverage.doubts), len(coverage.warnings)) == (is_doubted, not is_doubted)


THREAD = "Exception in thread Thread-1:"
BROKEN = "BrokenPipeError: [Errno 32] Broken pipe"


@pytest.mark.parametrize(
    ("heading", "errors", "shutdown", "outcome", "warnings"),
    [
        (THREAD, {4: "ValueError: late"}, inf, "unknown", 0),
        ("cannot connect", {4: "ValueError: late"}, inf, "accepted", 0),
        (THREAD, {4: BROKEN}, inf, "accepted", 1),
        (THREAD, {1: BROKEN}, inf, "unknown", 0),
        (THREAD, {9: BROKEN}, inf, "unknown", 0),
        (THREAD, {9: BROKEN}, 8, "accepted", 1),
        (THREAD, {4: BROKEN, 5: "KeyError: 2"}, inf, "unknown", 0),
    ],
)
def test_uncaught_exception_is_a_doubt_unless_dscheck_broke_a_connection(
    tmp_path, heading, errors, shutdown, outcome, warnings
):
    run = ScriptedRun(tmp_path)
    for second, error in errors.items():
        trace = [heading, "Traceback (most recent call last):", '  File "node.py", line 3, in beat', "    f()", error]
        run.add(*(f"{second} 1 {text}" for text in trace))
    fault = InjectedFault("restart", "2", 3, None, 1, start=4, end=7)
    verdict = concluded(with_uncaught_exceptions(ACCEPTED, run.config, run.log, [fault], shutdown), run.config)
    assert (verdict.outcome, len(verdict.warnings), verdict.is_due_to_set_up) == (outcome, warnings, False)


@pytest.mark.parametrize(
    ("trace", "has_client", "is_unknown"),
    [("t.jsonl", False, True), ("1/t.jsonl", True, True), ("t.jsonl", True, False)],
)
def test_trace_with_shifted_times_is_in_doubt(tmp_path, trace, has_client, is_unknown):
    keys = {"clients": {"c": IDLE}, "progress": "works"} if has_client else {}
    config = config_of(tmp_path, trace=trace, verify="--order total", **keys)
    verdict = Clocks.review(Mock(config=config), ACCEPTED, [InjectedFault("clock", "1", 1, None, 1, effect=3)])
    assert concluded(verdict, config).is_due_to_set_up is is_unknown


def test_only_a_file_that_was_changed_and_is_read_counts_as_state(tmp_path):
    state, log, settings = paths = [tmp_path / name for name in ("state", "log", "settings")]
    settings.write_text("a")
    earlier = versions_of(paths)
    state.write_text("b")
    log.write_text("c")
    with closing(ReadBack()) as read_back:
        read_back.watch(paths, earlier)
        time.sleep(0.02)  # File times are coarse.
        for path in (state, settings):
            path.read_text()
        if settings.stat().st_atime_ns == settings.stat().st_mtime_ns:
            pytest.skip("this file system records no reads")
        assert read_back.paths() == [state]


@pytest.mark.parametrize("keys", [{"assume": ["no-takover"]}, {"verify": "--rules rules.dsc --assume no-takover"}])
def test_mistyped_doubt_is_refused(tmp_path, keys):
    with pytest.raises(UserError, match=r"`no-takover`.* doubt"):
        config_of(tmp_path, **keys)


@pytest.mark.second_tier
def test_series_stops_at_an_unknown_that_is_due_to_its_set_up(tmp_path):
    file = write_run_file(tmp_path, progress="never comes", patience="1s")
    report = perform(file, tmp_path / "runs", runs=3)
    assert (report.outcome, len(report.runs), report.is_complete) == ("unknown", 1, True)


@pytest.mark.second_tier
def test_command_and_assertion_take_an_assumption(tmp_path):
    file = write_run_file(tmp_path, nodes={"1": NODE}, faults={"kinds": ["pause"]}, assume=None)
    assert run_command(["run", file, "--runs", "1"]) == 3
    assert run_command(["run", file, "--runs", "1", "--assume", "late-faults", "--strict"]) == 0
    dscheck.assert_runs(file, runs=1, assume="late-faults")
