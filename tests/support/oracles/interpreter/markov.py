"""The maximum of a `chance` and the minimum of a `mean`, by value iteration on the trees of choices."""

from dataclasses import replace
from math import inf

from dscheck.language import syntax
from tests.support.oracles.interpreter.values import Undecided

_SWEEPS = 5_000
_CEILING = 1e7  # more than any finite expected cost of a generated spec


def max_probability(graph):
    """Return the maximum of the spec's only `chance`."""
    (declared,) = graph.program.declared(syntax.Chance)
    return _iterate(graph, declared.condition, max, at_goal=1.0, start=0.0, cost=lambda _: 0)


def min_cost(graph):
    """Return the minimum of the spec's only `mean`, given a `chance` with the same goal."""
    (declared,) = graph.program.declared(syntax.Mean)
    if max_probability(graph) < 1 - 1e-9:
        return inf
    evaluator = graph.evaluator(graph.nodes[0].state)
    counted = {edge.counted for edges in (graph.initial, *(node.edges for node in graph.nodes)) for edge in edges}
    costs = {increments: replace(evaluator, counted=increments).value(declared.cost) for increments in counted}
    # Starting from above makes a cycle without cost no better than the ways out of it.
    return _iterate(graph, declared.condition, min, at_goal=0.0, start=_CEILING, cost=costs.get)


def _iterate(graph, goal, best, at_goal, start, cost):
    is_goal = [graph.evaluator(node.state).holds(goal) for node in graph.nodes]
    values = [at_goal if reached else start for reached in is_goal]

    def value_of(edges, depth):
        options = []
        branches = {}
        for edge in edges:
            if len(edge.choices) == depth:
                options.append(cost(edge.counted) + values[edge.target])
            else:
                branches.setdefault(edge.choices[depth], []).append(edge)
        weighted = [(weight, value_of(rest, depth + 1)) for (weight, _), rest in branches.items()]
        options += [value for weight, value in weighted if not weight]
        if total := sum(weight for weight, _ in weighted):
            options.append(sum(weight * value for weight, value in weighted) / total)
        return best(options)

    for _ in range(_SWEEPS):
        before = values.copy()
        for index, node in reversed(list(enumerate(graph.nodes))):
            if node.edges and not is_goal[index]:
                values[index] = best(values[index], value_of(node.edges, 0))
        if all(abs(old - new) < 1e-13 for old, new in zip(before, values, strict=True)):
            return value_of(graph.initial, 0)
    raise Undecided("value iteration converges too slowly")
