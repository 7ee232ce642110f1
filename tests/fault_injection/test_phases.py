"""Each phase of a run can deny it the acceptance. The processes and the time are simulated."""

from contextlib import nullcontext
from dataclasses import replace
from itertools import pairwise
from unittest.mock import Mock

import pytest

from dscheck.fault_injection.config.workload import ACKNOWLEDGED, DRIVER, HISTORY_NAME
from dscheck.fault_injection.judging.verifier import Verifier
from dscheck.fault_injection.messages import RunEnded, Verification
from dscheck.fault_injection.network.resource import Networks
from dscheck.run_results.runs import ProblemKind, RunOutcome, RunVerdict
from tests.support.fixtures.run_files import RULES, config_of, needs_linux
from tests.support.fixtures.simulated_clusters import Simulation
from tests.support.fixtures.workloads import workload_config

pytestmark = needs_linux

ACCEPTED, FAILED, INVALID, UNKNOWN = RunOutcome.ACCEPTED, RunOutcome.FAILED, RunOutcome.INVALID, RunOutcome.UNKNOWN
NODE = "ready; every 0.1 works"
TIMES = {"rest": "50ms", "patience": "300ms"}
FAULTS = {"kinds": ["pause"], "gap": "50ms", "length": "50ms"}
RESTARTS = {"kinds": ["restart"]}
LOST_OUTPUT = "cannot create /dev/stderr: No such device or address"
BEHIND = [f"asks for {number + 2}; gets {number}; sleep 0.03;" for number in range(99)]
ANY_ID = 'event gets = "gets {id}"\nrule positive: forall g in gets: g.id > 0\n'
ELECTION = f"""{RULES}event view = "follows {{leader}}"
rule live_leader: forall v in view: v.leader == 1 or cut_short(v, GRACE, stopped)
"""
SURVIVOR = RULES + "rule survivor: forall d in down: exists w in works: d -> w\n"


@pytest.fixture
def simulation(tmp_path, monkeypatch):
    def simulation(node=NODE, client=None, faults=(), timeout=60, **keys):
        keys = TIMES | {"nodes": {"1": node}, "faults": FAULTS | dict(faults)} | keys
        if client:
            keys |= {"clients": {"c": client}, "progress": "ok"}
        return Simulation(config_of(tmp_path, **keys), tmp_path, monkeypatch, timeout)

    return simulation


def own_fault(begin, end):
    return {"faults": {"kinds": ["cut"], "commands": {"cut": [begin, end]}}}


RUNS = {
    "healthy": ({"client": "every 0.1 ok", "faults": RESTARTS}, ACCEPTED),
    "never ready": ({"node": "every 0.1 works"}, INVALID),
    "ready is a prompt": ({"node": "unfinished ready>; every 0.1 works"}, ACCEPTED),
    "another prompt": ({"node": "unfinished password:; every 0.1 works"}, INVALID),
    "service never ready": ({"services": {"db": {"run": "ready", "ready": "accepts"}}}, INVALID),
    "not ready again": ({"node": f"{NODE} | every 0.1 works", "faults": RESTARTS}, FAILED),
    "exits before it is ready again": ({"node": f"{NODE} | exit 0", "faults": RESTARTS, "may_exit": [1]}, FAILED),
    "first progress is late": ({"client": "sleep 0.4; every 0.1 ok"}, UNKNOWN),
    "progress stops": ({"client": "ok"}, FAILED),
    "work has ended": ({"node": "ready; asks for 1; gets 1", "progress": "gets"}, UNKNOWN),
    "work has ended with a request": ({"node": "ready; asks for 1; gets 1; asks for 2", "progress": "gets"}, FAILED),
    "work has ended, and no rule has a request": ({"node": "ready; works", "progress": "works"}, FAILED),
    "work has ended, but not the events": (
        {"node": "ready; asks for 1; gets 1; every 0.02 works", "progress": "gets"},
        FAILED,
    ),
    "work has ended, and no rule is about the end": (
        {"node": "ready; gets 1", "progress": "gets", "rules": ANY_ID},
        FAILED,
    ),
    "work has ended, and progress is no event": (
        {"node": "ready; asks for 1; gets 1; job done", "progress": "job done"},
        UNKNOWN,
    ),
    "work has ended with another violation": (
        {"node": "ready; asks for 1; gets 1", "progress": "gets", "rules": SURVIVOR, "faults": RESTARTS},
        FAILED,
    ),
    "election has ended": ({"node": "ready; follows 1", "progress": "view", "rules": ELECTION}, UNKNOWN),
    "leader stops its job": ({"node": "ready; follows 1; job done", "progress": "job done", "rules": ELECTION}, FAILED),
    "leader stops a job that is an event": (
        {"node": "ready; follows 1; works", "progress": "works", "rules": ELECTION},
        FAILED,
    ),
    "leader has served every request": (
        {"node": "ready; follows 1; asks for 1; gets 1", "progress": "gets", "rules": ELECTION},
        UNKNOWN,
    ),
    "client's work has ended": ({"client": "asks for 1; gets 1; ok"}, FAILED),
    "client ends": ({"client": "ok; exit 0"}, UNKNOWN),
    "client fails": ({"client": "ready; ok; exit 1"}, INVALID),
    "client is killed in a request": ({"client": "asks for 1; gets 1; asks for 2; every 0.1 ok"}, UNKNOWN),
    "no work": ({"node": "ready"}, UNKNOWN),
    "only a start": ({"node": "node 1 starts up; ready"}, UNKNOWN),
    "victim has exited": ({"node": "works; ready; exit 0", "may_exit": [1]}, UNKNOWN),
    "forbidden line": ({"node": f"panic; {NODE}", "fail_on": "panic"}, FAILED),
    "forbidden line of a broken client": ({"client": "panic; exit 1", "fail_on": "panic"}, INVALID),
    "lost output": ({"node": f"{LOST_OUTPUT}; {NODE}"}, INVALID),
    "lost output at an exit": ({"services": {"db": f"ready; unfinished {LOST_OUTPUT}; exit 1"}}, INVALID),
    "lost output at an allowed exit": ({"client": f"ok; unfinished {LOST_OUTPUT}; exit 0"}, INVALID),
    "violation in the last words": ({"node": f"unfinished goes wrong; {NODE} | {NODE}", "faults": RESTARTS}, FAILED),
    "violation before the timeout": ({"node": f"goes wrong; {NODE}", "rest": "1h", "timeout": 3}, FAILED),
    "timeout": ({"rest": "1h", "timeout": 0.5}, UNKNOWN),
    "misattributed faults": ({"node": f"node 7 starts up; {NODE}"}, INVALID),
    "misattributed violation": ({"node": f"node 7 starts up; goes wrong; {NODE}", "rest": "1s"}, INVALID),
    "always behind": ({"node": "ready; " + "".join(BEHIND), "faults": {"count": 0}, "patience": "20ms"}, UNKNOWN),
    "program in a container": ({"node": f"docker run -d db; {NODE}"}, INVALID),
    "fault does not begin": (own_fault("exit 1", "exit 0"), INVALID),
    "fault does not end": (own_fault("exit 0", "sleep 9"), INVALID),
    "restarted after all work": ({"node": "works; ready | ready", "faults": RESTARTS, "rules": SURVIVOR}, UNKNOWN),
    "no survivor": ({"node": "works; ready", "faults": {"kinds": ["kill"]}, "rules": SURVIVOR}, FAILED),
    "work starts late": ({"node": "ready; sleep 0.25; works", "faults": {"count": 0}}, ACCEPTED),
    "final command completes the work after a break": (
        {"node": "asks for 1; ready", "finally": "gets 1; exit 0", "faults": {"count": 3}},
        ACCEPTED,
    ),
    "final command fails": ({"finally": "exit 1"}, FAILED),
    "final command hangs": ({"finally": "sleep 9"}, FAILED),
    "final command is missing": ({"finally": "exit 127"}, INVALID),
    "final command goes wrong": ({"finally": "goes wrong; exit 0"}, FAILED),
    "final command completes the work": ({"node": f"asks for 1; {NODE}", "finally": "gets 1; exit 0"}, ACCEPTED),
}


@pytest.mark.parametrize(("keys", "outcome"), RUNS.values(), ids=RUNS)
def test_outcome(simulation, keys, outcome):
    verdict, _ = simulation(**keys).perform()
    assert verdict.outcome is outcome, verdict


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("keys", "is_advised"),
    [
        ({"node": "ready; asks for 1; gets 1; asks for 2; gets 2"}, True),
        ({"node": "ready; asks for 1; gets 1; asks for 2; gets 2; asks for 3"}, False),
        ({"node": "ready; asks for 1; gets 1; asks for 2"}, False),
        ({"node": "ready; asks for 1; gets 1 | ready", "rules": SURVIVOR, "faults": RESTARTS}, True),
        ({"node": "ready; follows 1; works; works", "progress": "works", "rules": ELECTION}, False),
        ({"client": "ok; ok"}, False),
    ],
)
def test_stall_advises_to_remove_progress_only_if_the_work_may_be_over(simulation, keys, is_advised):
    verdict, _ = simulation(**{"progress": "gets"} | keys).perform()
    assert "progress has stopped" in verdict.problem
    assert any("remove `progress`" in note for note in verdict.notes) == is_advised


@pytest.mark.parametrize(
    ("lines", "rules"),
    [
        ("gets 0; goes wrong", ("sound", "known")),
        ("goes wrong; gets 0", ("sound",)),
        ("asks for 1; goes wrong", ("sound",)),
    ],
)
def test_early_end_also_shows_an_earlier_violation_that_awaits_no_line(simulation, lines, rules):
    known = "rule known: forall g in gets: g.id != len({w.node for w in works})\n"  # The set may still grow.
    verdict, _ = simulation(f"ready; {lines}", rules=RULES + known, rest="5s").perform()
    assert verdict.violated_rules == rules


@pytest.mark.parametrize(
    ("node", "ready", "is_after_work"),
    [
        (NODE, "ready", False),
        ("ready; works; every 0.1 idle", "ready", True),
        ("every 0.02 works", "works", False),
        ("works; gets 1 | works", "works", True),
    ],
)
def test_faults_after_the_last_event_are_marked(simulation, node, ready, is_after_work):
    simulated = simulation(node, faults=RESTARTS if ready == "works" else FAULTS, ready=ready)
    simulated.perform()
    assert simulated.run.faults()[-1].is_after_work == is_after_work


@pytest.mark.parametrize("limit", ["_MAX_LINES", "_MAX_BYTES"])
def test_flood_of_output_is_unknown(simulation, monkeypatch, limit):
    monkeypatch.setattr(f"dscheck.fault_injection.processes.cluster.{limit}", 3)
    assert simulation().perform()[0].outcome is UNKNOWN


@pytest.mark.parametrize("doubt", [{"has_overflowed": True}, {"buffering_processes": lambda: ["1"]}])
def test_unreliable_output_is_unknown(simulation, doubt):
    run = simulation()
    vars(run.output).update(doubt)
    assert run.perform()[0].outcome is UNKNOWN


def test_output_that_was_shut_down_is_an_error(simulation):
    run = simulation()
    run.output.is_shut_down = lambda: True
    assert run.perform()[0].outcome is INVALID


@pytest.mark.parametrize(
    ("node", "warning"),
    [
        ("asks for 1; ready; sleep 0.3; gets 1", "longer wait"),
        ("ready; sleep 0.55; works", "before the program's first event"),
    ],
)
def test_weak_acceptance_has_a_remark(simulation, node, warning):
    verdict, _ = simulation(node, **own_fault("exit 0", "exit 0")).perform()
    assert (verdict.outcome, [warning in text for text in (*verdict.warnings, *verdict.notes)]) == (ACCEPTED, [True])


def test_no_client_works_after_the_death_of_another(simulation, monkeypatch):
    run = simulation(clients=dict.fromkeys("ab", "every 0.1 ok"), progress="ok", node="works; ready")
    is_running = []
    monkeypatch.setattr(
        "tests.support.fixtures.simulated_clusters._Process.end", lambda *_: is_running.append(run.is_running())
    )
    run.perform()
    assert is_running[:2] == [False, False]


def test_busy_end_is_stated(simulation):
    verdict, _ = simulation("ready; every 0.02 works").perform()
    assert any("still appeared" in text for text in verdict.assumptions)


@pytest.mark.parametrize("max_down", [1, 2])
def test_each_fault_hits_a_node_that_works(simulation, max_down):
    node = "ready; every 0.01 works | sleep 0.1; ready; every 0.01 works"
    faults = {"kinds": ["restart", "pause"], "count": 8, "max_down": max_down, "gap": "1ms"}
    run = simulation(nodes={"1": node, "2": node}, faults=faults, timeout=5)
    _, faults = run.perform()
    assert [fault.end is not None for fault in faults] == [True] * 8
    for victims in ["12"] if max_down == 1 else ["1", "2"]:
        for earlier, later in pairwise(fault for fault in faults if fault.victim in victims):
            assert later.start >= earlier.end + (0.1 if earlier.kind == "restart" else 0)


def test_paused_node_is_not_hit_again(simulation):
    nodes = {"1": NODE, "2": NODE}
    _, faults = simulation(nodes=nodes, faults={"count": 6, "max_down": 2, "gap": "1ms", "after": []}).perform()
    for victim in nodes:
        own = [fault for fault in faults if fault.victim == victim]
        assert all(earlier.end <= later.start for earlier, later in pairwise(own))


def networks_with(**methods):
    networks = object.__new__(Networks)
    networks.places = Mock(
        entered=nullcontext, lacks_ipv6=False, **{"is_drained": lambda: True, "lost_datagrams": lambda: 0} | methods
    )
    return networks


def test_run_outlasts_the_delayed_packets(simulation):
    run = simulation("works; ready; sleep 0.3; goes wrong", faults={"count": 0})
    assert run.perform(networks_with(is_drained=lambda: run.now > 0.35))[0].outcome is FAILED


def test_run_outlasts_the_packets_of_a_long_scripted_fault(simulation):
    run = simulation(faults={"script": "pause of 1 for 1s"})
    run.perform(networks_with(is_drained=lambda: run.now > 2.5))
    assert run.now > 2.5


def test_network_is_watched_during_the_run(simulation):
    watch = Mock(side_effect=RunEnded(INVALID, "two nodes listen on one port"))
    assert simulation().perform(networks_with(watch=watch))[0].outcome is INVALID


def test_trace_is_verified_with_its_size_at_each_fault_after_its_writers_have_ended(simulation, tmp_path, monkeypatch):
    seen = []

    def answer(_verifier, _config, _folder, request, _seconds):
        if not request.is_for_ownership:
            seen.append(({size for _, size in request.fault_times}, run.is_running()))
        return Verification(RunVerdict(ACCEPTED))

    monkeypatch.setattr(Verifier, "answer", answer)
    (tmp_path / HISTORY_NAME).write_bytes(b"{}\n")
    run = simulation(trace=HISTORY_NAME)
    run.perform()
    assert seen == [({3}, False)]


@pytest.fixture
def workload_run(tmp_path, monkeypatch):
    """Return a function that simulates a workload whose history is correct, and returns the verdict and its time."""
    (tmp_path / HISTORY_NAME).touch()
    monkeypatch.setattr(Verifier, "answer", lambda *_: Verification(RunVerdict(ACCEPTED)))

    def perform(count=1, listening=(5001,), holders=None, node="idle", driver=f"every 0.1 {ACKNOWLEDGED} by 1", **keys):
        keys |= {"nodes": {"1": node}, "ports": {"1": [5001]}, "faults": FAULTS | {"count": count}}
        config = replace(workload_config(tmp_path, **TIMES, **keys), clients={DRIVER: driver})
        monkeypatch.setattr("dscheck.host.linux.awaiting_ports", lambda _: set(listening))
        monkeypatch.setattr("dscheck.host.linux.holders_of_port", lambda *_: holders)
        run = Simulation(config, tmp_path, monkeypatch)

        def control(cluster):
            return Mock(
                start=lambda: cluster.start(DRIVER),
                finish=lambda _, stall: stall,
                with_remarks=lambda verdict, _: replace(verdict, warnings=("remark",)),
                with_near_successes=lambda verdict, _: verdict,
                note_recovery=lambda: perform.recoveries.append(run.now),
            )

        return run.perform(workload=control)[0], run.now

    perform.recoveries = []
    return perform


def test_workload_adds_its_remarks_to_the_verdict(workload_run):
    verdict, _ = workload_run()
    assert (verdict.outcome, len(verdict.warnings)) == (ACCEPTED, 1)


def test_workload_weighs_the_replies_of_a_stall_between_two_faults(workload_run):
    verdict, seconds = workload_run(count=4, driver=f"{ACKNOWLEDGED} by 1")
    (recovery,) = workload_run.recoveries
    assert (verdict.problem_kind, seconds - recovery > 0.5) == (ProblemKind.STALLED, True)


def test_workload_without_faults_works_for_a_while(workload_run):
    verdict, seconds = workload_run(count=0)
    assert (verdict.outcome, seconds > 5) == (ACCEPTED, True)


@pytest.mark.parametrize(
    "keys", [{"listening": ()}, {"ready": "ready"}, {"holders": []}], ids=["port", "line", "reach"]
)
def test_workload_needs_ready_nodes_that_hold_their_ports(workload_run, keys):
    assert workload_run(**keys)[0].outcome is INVALID


def test_only_the_workload_shows_its_progress(workload_run):
    verdict, _ = workload_run(node=f"every 0.1 {ACKNOWLEDGED}", driver=f"{ACKNOWLEDGED} by 1")
    assert verdict.problem_kind is ProblemKind.STALLED
