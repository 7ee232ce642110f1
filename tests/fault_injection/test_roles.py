"""A fault may name its victim by a role, which is looked up when it begins. Time is simulated."""

from dataclasses import replace

import pytest

from dscheck.base.diagnostics import UserError
from dscheck.fault_injection.run_file.scripts import script_by_roles, script_of
from dscheck.run_results.runs import RunOutcome, RunResult
from tests.support.fixtures.run_files import config_of, needs_linux
from tests.support.fixtures.simulated_clusters import Simulation

pytestmark = needs_linux

LEADS = 'event wins = "wins term {term}" as "role=leader term={term}"\noptional event votes = "votes"\n'
ELECTION = {
    "1": "ready; sleep 2; votes",
    "2": "ready; sleep 0.2; wins term 1",
    "3": "ready; sleep 3; wins term 2",
}
LOCKS = 'event enters = "takes it" as "lock=L hold=true"\nevent leaves = "lets go" as "lock=L hold=false"\n'
TURNS = {"1": "ready; takes it; lets go", "2": "ready; sleep 0.5; takes it; sleep 2; lets go", "3": "ready"}
IN_JSON = {"1": "ready", "2": 'ready; sleep 1; {"node": "2", "role": "leader", "term": 1}', "3": "ready"}


@pytest.fixture
def perform(tmp_path, monkeypatch):
    def perform(faults, nodes=ELECTION, seed=1, **keys):
        keys = {"rules": LEADS, "rest": "400ms", "patience": "4s"} | keys
        config = config_of(tmp_path, nodes=nodes, faults=faults, **keys)
        return Simulation(config, tmp_path, monkeypatch, seed=seed).perform()

    return perform


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("script", "keys", "victims"),
    [
        ("pause of leader for 1s", {}, "2"),
        ("kill of leader, pause of leader for 1s", {}, "23"),
        ("pause of follower for 1s", {}, "1"),
        ("pause of follower for 1s", {"seed": 2}, "3"),
        ("pause of holder for 1s", {"nodes": TURNS, "rules": LOCKS}, "2"),
        ("pause of leader for 1s", {"nodes": IN_JSON, "verify": "--checks single-leader"}, "2"),
        ("pause of leader for 1s", {"nodes": {"leader": "ready", "2": ELECTION["2"]}}, ["leader"]),
    ],
)
def test_script_hits_the_node_with_a_role(perform, script, keys, victims):
    _, faults = perform({"script": script}, **keys)
    assert [fault.victim for fault in faults] == list(victims)


@pytest.mark.second_tier
def test_fault_of_a_role_awaits_the_line_of_any_node(perform):
    _, (fault,) = perform({"script": "pause of leader for 0.5s after votes"})
    assert (fault.victim, fault.trigger, round(fault.start)) == ("2", "votes", 2)


@pytest.mark.second_tier
@pytest.mark.parametrize(("victims", "hit"), [(["follower"], {"1", "3"}), (["leader", "3"], {"2", "3"})])
def test_drawn_faults_go_to_the_roles_in_victims(perform, victims, hit):
    nodes = ELECTION | {"3": "ready"}
    _, faults = perform({"kinds": ["pause"], "count": 8, "victims": victims, "after": []}, nodes, seed=2)
    assert ({fault.victim for fault in faults}, len(faults)) == (hit, 8)


@pytest.mark.parametrize(("assume", "outcome"), [([], RunOutcome.UNKNOWN), (["missing-role"], RunOutcome.ACCEPTED)])
def test_role_that_nobody_has_is_a_doubt(perform, assume, outcome):
    verdict, faults = perform({"script": "pause of holder"}, assume=assume, rest="3s")
    assert (verdict.outcome, faults) == (outcome, ())


@pytest.mark.second_tier
def test_faults_of_a_run_are_named_by_their_roles(perform):
    verdict, faults = perform({"script": "pause of 1 for 0.1s, pause of 2 for 0.1s"})
    run = RunResult(1, 1, verdict, faults)
    run = replace(run, script=script_of(faults, ELECTION), is_election=True)
    assert script_by_roles(run, ELECTION) == ("pause of follower for 0.1s", "pause of leader for 0.1s")


@pytest.mark.parametrize(
    "faults",
    [
        {"script": "pause of laeder"},
        {"script": "restart_all of leader"},
        {"victims": ["leader"], "kinds": ["restart_all"]},
    ],
)
def test_impossible_role_is_refused(tmp_path, faults):
    with pytest.raises(UserError):
        config_of(tmp_path, nodes=ELECTION, faults=faults)


@pytest.mark.second_tier
@pytest.mark.parametrize(("claim", "is_advised"), [("role=leader", True), ("role=leader term=1", False)])
def test_return_of_a_leader_without_terms_points_to_the_rules_for_elections(perform, claim, is_advised):
    nodes = {"1": f"ready; sleep 1; {claim}; sleep 3; role=follower", "2": f"ready; {claim} | ready; {claim}"}
    verdict, _ = perform({"script": "restart of 2 for 2s"}, nodes, verify="--checks single-leader", rest="4s")
    assert verdict.outcome is RunOutcome.FAILED
    assert any("election_rules" in note for note in verdict.notes) is is_advised
