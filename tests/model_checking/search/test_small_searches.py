"""The bounded breadth-first search, the random walk and strongly connected components."""

from itertools import islice, pairwise
from random import Random

import networkx as nx
import pytest

from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.search.components import components, on_cycles
from dscheck.model_checking.search.small_searches import reachable, walk
from dscheck.model_checking.search.stepper import Formulas
from tests.support.oracles.unreduced_search import systems

GRAPHS = [nx.gnm_random_graph(12, edges, seed=edges, directed=True) for edges in range(0, 40, 2)]
COUNTER = """
protocol Counter
process Node[1]:
    var x: 0..5 = 0
    action add(n in 1..2):
        x += n
"""


def test_components_agree_with_networkx_and_come_in_reverse_topological_order():
    for graph in GRAPHS:
        found = list(components(graph, graph.successors))
        assert sorted(map(sorted, found)) == sorted(map(sorted, nx.strongly_connected_components(graph)))
        numbers = {node: number for number, component in enumerate(found) for node in component}
        assert all(numbers[source] >= numbers[target] for source, target in graph.edges)


def test_components_of_a_deep_graph_need_no_recursion():
    assert [len(component) for component in components([0], lambda node: [(node + 1) % 5000])] == [5000]


def test_an_edge_is_on_a_cycle_if_its_target_reaches_its_source():
    for graph in GRAPHS:
        assert on_cycles(graph.edges) == {edge for edge in graph.edges if nx.has_path(graph, edge[1], edge[0])}
    assert on_cycles([(0, 0), (0, 1)]) == {(0, 0)}


@pytest.mark.parametrize(("limit", "states", "transitions"), [(2, 3, 2), (3, 4, 4), (5, 5, 7)])
def test_reachable_stops_after_the_state_that_exceeds_the_limit(limit, states, transitions):
    found, taken = reachable([0], lambda at: [(f"{at}+{n}", at + n) for n in (1, 2) if at + n < 5], limit)
    assert list(found.items()) == [(0, None), (1, "0+1"), (2, "0+2"), (3, "1+2"), (4, "2+2")][:states]
    assert len(taken) == transitions


def test_a_walk_ends_where_every_transition_fails():
    stepper = GeneratedStepper(systems(COUNTER)[0], Formulas())
    visits = list(walk(stepper, stepper.initial()[0][0], Random(0)))
    assert visits[-1].state == (5,)
    assert all((after.rule, after.state) in before.successors for before, after in pairwise(visits))


def test_a_walk_draws_no_choice_for_a_state_that_is_not_requested():
    stepper = GeneratedStepper(systems(COUNTER)[0], Formulas())
    random = Random(0)
    assert len(list(islice(walk(stepper, stepper.initial()[0][0], random), 1))) == 1
    assert random.getstate() == Random(0).getstate()
