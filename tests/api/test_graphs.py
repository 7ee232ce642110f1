"""A diagram's dependency graph represents its happens-before relation."""

import doctest

import networkx as nx
import pytest

from dscheck.api import graphs as module
from dscheck.api.graphs import dependency_graph
from dscheck.language.blocks.all_schedules import Extent
from dscheck.model_checking.schedules.drawing import diagram_of
from dscheck.model_checking.schedules.enumeration import schedules_within
from dscheck.model_checking.schedules.execution import causality, pasts


@pytest.mark.second_tier
def test_paths_are_happens_before_on_all_small_schedules():
    for sheet in schedules_within(Extent(1, 3, 1, 5), lost=True):
        graph = dependency_graph(diagram_of(sheet, "", {"V": "vector"}))
        assert nx.is_directed_acyclic_graph(graph)
        names = nx.get_node_attributes(graph, "name")
        past = pasts(causality(sheet))
        expected = {
            (one.name, two.name)
            for x, one in enumerate(sheet.events)
            for y, two in enumerate(sheet.events)
            if past[y] >> x & 1
        }
        assert {(names[x], names[y]) for x in graph for y in nx.descendants(graph, x)} == expected


def test_node_and_edge_attributes():
    (sheet,) = (sheet for sheet in schedules_within(Extent(2, 2, 2, 2)) if sheet.messages)
    graph = dependency_graph(diagram_of(sheet, "", {"L": "lamport"}))
    assert dict(graph.nodes(data=True)) == {
        0: {"name": "a", "lane": "P1", "kind": "send", "values": {"L": "1"}, "time": ""},
        1: {"name": "b", "lane": "P2", "kind": "receive", "values": {"L": "2"}, "time": ""},
    }
    assert list(graph.edges(data=True)) == [(0, 1, {"kind": "message", "message": "m1"})]


def test_the_example_runs():
    ran = doctest.testmod(module)
    assert ran.attempted
    assert not ran.failed
