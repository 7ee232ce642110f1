"""Faults meet a settled program, its leader and each other, and a report says what the log shows. Time is simulated."""

from itertools import pairwise

import pytest

from dscheck.fault_injection.judging.coverage import coverage_of
from dscheck.fault_injection.judging.rhythm import own_interval
from dscheck.run_results.runs import RunOutcome, RunResult
from tests.support.fixtures.run_files import RULES, config_of, needs_linux
from tests.support.fixtures.scripted_runs import ScriptedRun
from tests.support.fixtures.simulated_clusters import Simulation

pytestmark = needs_linux

WITH_VIEWS = RULES + 'optional event view = "follows {leader}"\noptional event view = "becomes the leader"\n'
KILL = {"kinds": ["kill"]}
PAUSE = {"kinds": ["pause"]}


@pytest.fixture
def simulation(tmp_path_factory, monkeypatch):
    def simulation(nodes, faults, seed=1, timeout=60, **keys):
        folder = tmp_path_factory.mktemp("run")
        keys = {"rules": WITH_VIEWS, "rest": "400ms", "patience": "3s"} | keys
        config = config_of(folder, nodes=dict(zip("123", nodes, strict=False)), faults=faults, **keys)
        return Simulation(config, folder, monkeypatch, timeout, seed)

    return simulation


LATE = "ready; sleep 1; works; sleep 0.1; follows 1"
ROLES = RULES + 'optional event waits = "waits" as "role=follower"\n'
AUCTION = "ready; sleep 0.4; works; sleep 1.8; {}"
WON = 'event works = "works"\nevent won = "wins {}"\nrule some: len(won) + len(works) > 0\n'
WINS = 'optional event wins = "wins" as "role=leader"\n'
STARTS = {
    "awaits the leader and a lull": (LATE, PAUSE, 1, {}, 1.3),
    "steady work has no lull": ("ready; follows 1; every 0.1 works", PAUSE, 1, {}, 0.2),
    "or only the first event": ("ready; sleep 1; works; sleep 0.1; works", PAUSE, 1, {"rules": RULES}, 1),
    "hits the start-up": (LATE, PAUSE, 3, {}, 0),
    "a single kill never does": (LATE, KILL, 3, {}, 1.3),
    "a start line is no event": (f"node 1 starts up; {LATE}", PAUSE, 1, {}, 1.3),
    "nor is the ready line": ("gets 0; sleep 1; follows 1", PAUSE, 1, {"ready": "gets"}, 1.2),
    "work may precede the election": ("ready; every 0.1 works", PAUSE, 1, {}, 3),
    "a lull may precede it too": ("ready; works; sleep 2; becomes the leader", KILL, 1, {}, 2.2),
    "nobody is no leader": ("ready; follows None; follows -1; sleep 2; follows 1", KILL, 1, {}, 2),
    "an address is one": ("ready; follows 127.0.0.1:5001", KILL, 1, {}, 0.2),
    "a follower is none": ("ready; waits; sleep 2; wins", KILL, 1, {"rules": ROLES + WINS}, 2.2),
    "no role leads": ("ready; sleep 0.2; waits", KILL, 1, {"rules": ROLES}, 0.2),
    "a win of a term is awaited": (AUCTION.format("wins term 1"), KILL, 1, {"rules": WON.format("term {term}")}, 2.4),
    "a win without a term is not": (AUCTION.format("wins lot 1"), KILL, 1, {"rules": WON.format("lot {lot}")}, 0.4),
    "a script may await one line": (LATE, {"script": ["pause of 1 after works"]}, 1, {}, 1),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("node", "faults", "seed", "keys", "second"), STARTS.values(), ids=STARTS)
def test_first_fault_meets_a_settled_program(simulation, node, faults, seed, keys, second):
    verdict, (fault,) = simulation([node], faults, seed, **keys).perform()
    assert fault.start == pytest.approx(second, abs=0.09)
    assert ("early-faults" in [doubt.name for doubt in verdict.doubts]) is (second == 0)


@pytest.mark.parametrize(("work", "late"), [("works; sleep 0.25; works", 4), ("every 0.1 works", 0)])
def test_faults_after_the_last_event_are_counted_apart(simulation, work, late):
    run = simulation([f"ready; {work}"], PAUSE | {"count": 5, "gap": "200ms", "after": []}, rules=RULES)
    verdict, faults = run.perform()
    warnings = coverage_of(run.run._config, [RunResult(1, 1, verdict, faults)]).warnings
    assert (sum(fault.is_after_work for fault in faults), len(warnings)) == (late, bool(late))


@pytest.mark.parametrize(
    ("line", "victim", "doubt", "advice"),
    [
        ("becomes the leader", "2", "late-faults", "`victims`"),
        ("becomes the leader", "1", "no-takeover", "`length`"),
        ("works", "2", "late-faults", "`gap`"),
    ],
)
def test_idle_faults_of_an_election_get_one_doubt(simulation, line, victim, doubt, advice):
    run = simulation([f"ready; {line}", "ready"], PAUSE | {"victims": [victim], "after": [], "length": "300ms"})
    verdict, faults = run.perform()
    result = RunResult(1, 1, verdict, faults, is_election=run.run.is_election())
    (only,) = coverage_of(run.run._config, [result]).doubts
    assert (verdict.outcome, only.name, advice in only.remedy) == ("accepted", doubt, True)


def test_leader_is_killed_first_and_then_each_other_node(simulation):
    nodes = ["follows 2; ready", "becomes the leader; ready", "follows 2; ready"]
    assert [simulation(nodes, KILL, seed).perform()[1][0].victim for seed in (1, 2, 3)] == ["2", "1", "3"]


def test_leader_gets_more_temporary_faults_than_the_others(simulation):
    _, faults = simulation(["follows 3; ready"] * 3, PAUSE | {"count": 60, "after": []}).perform()
    assert sum(fault.victim == "3" for fault in faults) > 0.45 * len(faults)


LEADER_RULES = """\
optional event view = "follows {leader}"
optional event votes = "votes for {candidate} in term {term}"
optional event beats = "beats in round {round}"
optional event wins = "has won" as "role=leader"
optional event loses = "has lost" as "role=follower"
rule some: len(view) >= 0
"""


@pytest.mark.parametrize(
    ("lines", "leader"),
    [
        ("n1 follows n3; n2 follows 3; n3 follows n1", "n3"),
        ("n1 follows n2; n2 follows n2; n3 follows n3", None),
        ("n1 follows n1; n2 follows n2", None),
        ("n1 follows n3; n1 follows nobody", None),
        ("n1 votes for 2 in term 3; n3 votes for 2 in term 3", "n2"),
        ("n1 beats in round 2", None),
        ("n1 has won; n2 has won; n1 has lost", "n2"),
        ("n1 has won; n1 has lost", None),
    ],
)
def test_events_name_the_leader(tmp_path, lines, leader):
    run = ScriptedRun(tmp_path, LEADER_RULES, nodes=dict.fromkeys(("n1", "n2", "n3"), "true"))
    run.add(*(f"1 {line}" for line in lines.split("; ")))
    assert run.seen.owners.leader() == leader


def test_two_faults_meet_if_max_down_allows_it(simulation):
    faults = PAUSE | {"count": 12, "max_down": 2, "gap": "3s", "length": "200ms", "after": []}
    _, injected = simulation(["works; ready"] * 3, faults).perform()
    waits = [second.start - first.end for first, second in pairwise(injected)][::2]
    assert min(waits) < 0 < max(waits) < 0.05


@pytest.mark.second_tier
def test_second_fault_may_come_at_any_time_of_a_slow_start(simulation):
    faults = {"kinds": ["restart"], "count": 12, "max_down": 2, "after": []}
    _, injected = simulation(["works; sleep 2; ready"] * 3, faults).perform()
    waits = [second.start - first.end for first, second in pairwise(injected)][::2]
    assert 0.5 < max(waits) < 2.05


@pytest.mark.second_tier
@pytest.mark.parametrize("start_up", [0.1, 2])
def test_last_restart_of_each_node_meets_a_fault_of_another(simulation, start_up):
    faults = {"kinds": ["restart", "pause"], "count": 24, "max_down": 2, "length": "1s", "after": []}
    _, injected = simulation([f"sleep {start_up}; ready; works"] * 3, faults).perform()
    last_restarts = {fault.victim: fault for fault in injected if fault.is_restart}
    pauses = [fault for fault in injected if not fault.is_restart]
    assert (len(injected), len(last_restarts)) == (24, 3)
    for restart in last_restarts.values():
        ready = restart.end + start_up
        assert any(pause.start < ready < pause.end - 0.4 for pause in pauses)


@pytest.mark.parametrize(
    ("node", "outcome", "violated"),
    [
        ("ready; sleep 0.3; goes wrong", RunOutcome.FAILED, None),
        ("ready; asks for 1", RunOutcome.UNKNOWN, ("served",)),
        ("ready; works", RunOutcome.UNKNOWN, ()),
    ],
)
def test_unfinished_log_is_verified_at_the_timeout(simulation, node, outcome, violated):
    run = simulation([node], PAUSE, timeout=0.5, rest="1h")
    verdict, _ = run.perform()
    assert (verdict.outcome, run.run.violated_at_timeout) == (outcome, violated)


def test_timeout_names_a_rule_that_was_violated_at_rest(simulation):
    rules = RULES.replace("GRACE = 1ms", "GRACE = 1h")
    run = simulation(["ready; asks for 1"], PAUSE | {"count": 0}, timeout=3, rest="1s", rules=rules)
    verdict, _ = run.perform()
    assert (verdict.outcome, run.run.violated_at_timeout) == (RunOutcome.UNKNOWN, ("served",))


@pytest.mark.parametrize(
    ("node", "advice"), [("ready; every 2 works", "faults.length=8s"), ("ready; every 0.5 works", None)]
)
def test_pass_says_if_the_faults_were_too_short(simulation, tmp_path, node, advice):
    unnoticed = {"kinds": ["cut"], "commands": {"cut": ["exit 0", "exit 0"]}}
    faults = unnoticed | {"count": 6, "gap": "4s", "length": "10ms", "after": []}
    run = simulation([node], faults, rules=RULES)
    verdict, injected = run.perform()
    result = RunResult(1, 1, verdict, injected, event_interval=round(run.run.event_interval(), 1))
    doubts = coverage_of(config_of(tmp_path, faults=faults), [result]).doubts
    assert [advice in doubt.remedy for doubt in doubts] == ([True] if advice else [])


@pytest.mark.parametrize(
    ("seconds", "first_wait", "has_clients", "interval"),
    [
        ([0, 5, 10, 15], None, False, 5),
        ([0, 2, 9, 13], None, False, None),
        ([0, 2, 9, 13], None, True, 4),
        ([0, 2, 9, 13], 3, False, 3),
        ([0], 6, False, 6),
    ],
)
def test_events_that_only_faults_cause_show_no_interval(seconds, first_wait, has_clients, interval):
    times = [second * 10**6 for second in seconds]
    assert own_interval([times], first_wait, works_steadily=has_clients) == interval
