"""A later fault must not erase what an earlier one has done. The processes and the time are simulated."""

import pytest

from dscheck.fault_injection.judging.coverage import coverage_of
from dscheck.run_results.runs import InjectedFault, ProblemKind, RunOutcome, RunResult, RunVerdict
from tests.support.fixtures.run_files import RULES, config_of, needs_linux
from tests.support.fixtures.simulated_clusters import Simulation

pytestmark = needs_linux

ACCEPTED, FAILED = RunOutcome.ACCEPTED, RunOutcome.FAILED
TIMES = {"rest": "100ms", "patience": "300ms"}
# Under this rule, the kill of a node excuses its open request.
EXCUSING = RULES.replace("or cut_short", "or (exists d in down: a -> d) or cut_short")
COUNTING = RULES + "rule faults: count(d in down) == 1\nrule killed: exists d in down: true\n"
ABOUT_THE_LAST_LINE = RULES + "rule killed: forall s in stopped: exists d in down: d -> s\n"
MESSAGES = """\
event asks = "asks for {id}" as "kind=send msg={id}"
event gets = "gets {id}" as "kind=recv msg={id}"
"""


def perform(tmp_path, monkeypatch, node, rules=RULES, kinds=("pause", "kill"), gap="10ms", **keys):
    faults = {"kinds": kinds, "count": 2, "victims": ["1"], "after": [], "gap": gap}
    config = config_of(tmp_path, rules, **TIMES, nodes={"1": node, "2": "works; ready"}, faults=faults, **keys)
    simulation = Simulation(config, tmp_path, monkeypatch)
    return *simulation.perform(), simulation


@pytest.mark.parametrize(
    ("node", "rules", "outcome", "verified"),
    [
        ("asks for 1; ready", EXCUSING, FAILED, [None]),
        ("asks for 1; ready; sleep 0.35; gets 1", RULES, ACCEPTED, [None, True]),
        ("ready", COUNTING, ACCEPTED, [None, True]),
        ("ready", ABOUT_THE_LAST_LINE, ACCEPTED, [None, True]),
        ("asks for 1; ready; every 0.05 works", EXCUSING, ACCEPTED, [None, False]),
    ],
    ids=["hidden by the kill", "late answer", "counts the faults", "about the end", "never rests"],
)
def test_run_is_verified_before_the_kill(tmp_path, monkeypatch, node, rules, outcome, verified):
    verdict, faults, _ = perform(tmp_path, monkeypatch, node, rules)
    assert (verdict.outcome, [fault.verified_before for fault in faults]) == (outcome, verified)
    assert (tmp_path / "run.log").read_text().count("the test is over") == 1


def test_restart_does_not_hide_a_violation(tmp_path, monkeypatch):
    verdict, faults, _ = perform(tmp_path, monkeypatch, "ready | asks for 1; ready", EXCUSING, ["restart"])
    assert (verdict.outcome, len(faults)) == (FAILED, 1)


@pytest.mark.parametrize(("receipt", "outcome", "count"), [("", FAILED, 1), ("; gets b", ACCEPTED, 2)])
def test_built_in_check_is_verified_before_the_kill(tmp_path, monkeypatch, receipt, outcome, count):
    node = f"asks for a; gets a; asks for b{receipt}; ready"
    verdict, faults, _ = perform(tmp_path, monkeypatch, node, MESSAGES, verify="--rules rules.dsc --delivery lossless")
    assert (verdict.outcome, len(faults)) == (outcome, count)


def test_system_that_rests_is_delayed_by_one_rest(tmp_path, monkeypatch):
    *_, simulation = perform(tmp_path, monkeypatch, "ready")
    assert simulation.now < 0.35


def test_stall_between_two_faults_fails_the_run(tmp_path, monkeypatch):
    keys = {"progress": "ok", "clients": {"c": "ok; sleep 0.8; every 0.1 ok"}}
    verdict, faults, _ = perform(tmp_path, monkeypatch, "ready", **keys)
    assert (verdict.outcome, verdict.problem_kind, len(faults)) == (FAILED, ProblemKind.STALLED, 1)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("node", "keys"),
    [
        ("ready | asks for 1; ready; sleep 0.9; gets 1", {}),
        ("ready; ok; ok | ready; sleep 0.9; every 0.2 ok", {"progress": "ok"}),
    ],
    ids=["answer", "progress"],
)
def test_recovery_may_take_as_long_between_faults_as_at_the_end(tmp_path, monkeypatch, node, keys):
    verdict, *_ = perform(tmp_path, monkeypatch, node, kinds=["restart"], gap="1s", **keys)
    assert verdict.outcome is ACCEPTED


PAUSE = InjectedFault("pause", "1", 1.0, None, 3)
KILL = InjectedFault("kill", "1", None, None, 5)
CLIENTS = {"clients": {"c": "true"}, "progress": "works"}


@pytest.mark.parametrize(
    ("keys", "runs", "unverified"),
    [
        (CLIENTS, [(PAUSE, KILL)], 1),
        (CLIENTS, [(PAUSE, KILL), (PAUSE, PAUSE)], 0),
        ({}, [(PAUSE, KILL)], 1),
        ({}, [(PAUSE, InjectedFault("kill", "1", None, None, 5, verified_before=True))], 0),
        ({}, [(PAUSE, InjectedFault("kill", "1", None, None, 5, verified_before=False))], 1),
    ],
)
def test_pass_names_the_states_that_were_not_verified(tmp_path, keys, runs, unverified):
    config = config_of(tmp_path, faults={"kinds": ["pause", "kill"], "count": 2}, **keys)
    results = [RunResult(1, 1, RunVerdict(ACCEPTED), faults) for faults in runs]
    assert len(coverage_of(config, results).unverified) == unverified
