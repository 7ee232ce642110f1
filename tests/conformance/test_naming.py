"""Matching of nodes with processes, and the independence analysis of steps."""

import pytest

from dscheck.conformance.independence import shared_variables
from dscheck.conformance.name_matching import UnknownName, match_nodes, numbered_nodes
from tests.support.fixtures.conformance_inputs import system_of
from tests.support.fixtures.conformance_records import steps_of


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("nodes", "processes"),
    [
        (["Node[2]", "Node[0]"], ["Node[2]", "Node[0]"]),
        (["n2", "n1", "n3"], ["Node[1]", "Node[0]", "Node[2]"]),
        (["2", "0", "1"], ["Node[2]", "Node[0]", "Node[1]"]),
        (["node-3", "node-1"], ["Node[2]", "Node[0]"]),
        (["alice", "bob"], ["Node[0]", "Node[1]"]),
    ],
)
def test_nodes_are_matched_to_processes(nodes: list[str], processes: list[str]) -> None:
    system = system_of("ricart_agrawala", "three")
    actors = match_nodes(system, nodes).actors
    assert [system.process_name(*actor) for node in nodes if (actor := actors[node])] == processes


@pytest.mark.parametrize(
    ("nodes", "recorded", "meant"),
    [(["n1"], "n2", 1), (["n0", "n1"], "n2", 2), (["node-3"], "node-1", 0), (["1"], "2", 1), (["x", "n1"], "n2", None)],
)
def test_peer_names_follow_the_naming_of_the_logging_node(nodes: list[str], recorded: str, meant: int | None) -> None:
    names = match_nodes(system_of("ricart_agrawala", "three"), nodes)
    assert [index for index in range(3) if names.is_process(recorded, "Node", index)] == (
        [] if meant is None else [meant]
    )


def test_node_assignment_can_be_given_explicitly() -> None:
    system = system_of("ricart_agrawala", "three")
    assert match_nodes(system, ["x", "y"], {"x": "Node[2]"}).actors == {
        "network": None,
        "x": ("Node", 2),
        "y": ("Node", 0),
    }
    with pytest.raises(UnknownName, match="Node\\[9\\]"):
        match_nodes(system, ["x"], {"x": "Node[9]"})
    with pytest.raises(UnknownName, match="more nodes"):
        match_nodes(system, ["x", "y", "z", "u"])
    two_sets = system_of("two_phase_commit", "two")
    actors = match_nodes(two_sets, ["coordinator", "rm1", "rm2"]).actors
    assert [actors[node] for node in ("coordinator", "rm1", "rm2")] == [("Coordinator", 0), ("RM", 0), ("RM", 1)]
    with pytest.raises(UnknownName, match="is ambiguous"):
        match_nodes(two_sets, ["x"])


@pytest.mark.second_tier
def test_dependency_between_steps_is_named() -> None:
    assert shared_variables(system_of("ricart_agrawala", "three")) == ()
    assert shared_variables(system_of("ewd998", "three")) == ()
    assert "value" in shared_variables(system_of("lost_update"))
    assert "up Coordinator" in shared_variables(system_of("two_phase_commit", "blocking"))


def test_a_number_is_no_index_if_the_nodes_are_numbered_from_one():
    system = steps_of("free").system
    assert not match_nodes(system, ["1", "2"]).is_process(0, "Node", 0)
    with pytest.raises(UnknownName):
        match_nodes(system, ["1"]).is_process(0, "Node", 0)


def test_more_numbered_nodes_than_processes_are_refused():
    with pytest.raises(UnknownName):
        numbered_nodes(steps_of("free").system, ["p1", "p2", "p3"], {})


def test_numbers_that_fit_neither_from_zero_nor_from_one_are_assigned_in_order():
    names = numbered_nodes(system_of("ewd998", "three"), ["p0", "p3"], {})
    assert (names["p0"], names["p3"]) == ("Node[0]", "Node[1]")
