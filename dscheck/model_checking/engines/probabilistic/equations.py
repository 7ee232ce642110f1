"""Exact solution of the Bellman equations of one strongly connected component, given the values of its successors.

A scheduler either cannot stay in the component forever, or pays an infinite cost for it, so the solution is unique.
It is computed by policy iteration (Howard, 1960).
"""

from collections.abc import Callable, Mapping, Sequence
from fractions import Fraction
from heapq import heapify, heappop, heappush
from math import lcm
from typing import Any, NamedTuple

from dscheck.model_checking.engines.probabilistic.decision_process import DecisionProcess


class Choice(NamedTuple):
    """The value `(cost + sum of weight × value of target) / sum of weights`, over (target, weight) pairs."""

    cost: int
    weights: Sequence[tuple[int, int]]


Equations = Mapping[int, Sequence[Choice]]  # the value of a node is the best value of its choices
Best = Callable[..., Any]  # `min` or `max`


class EffortExceeded(Exception):
    """Exact arithmetic has used up its effort budget."""


class Effort:
    """A budget of operations on small fractions. It is counted, so results do not depend on the speed of the
    machine.
    """

    def __init__(self, left: float) -> None:
        self._left = left

    def spend(self, operations: int, result: Fraction) -> None:
        """Charge for operations on fractions of the size of `result`.

        Raises:
            EffortExceeded: The budget is exhausted.
        """
        self._left -= operations * (1 + (result.denominator.bit_length() >> 9)) ** 2
        if self._left < 0:
            raise EffortExceeded


class EquationReader:
    """Reads the equations of a process in which every choice can leave its node."""

    def __init__(self, process: DecisionProcess) -> None:
        self._labels = process.labels
        # Indexing a memoryview is several times as fast as indexing an array.
        self._first_choice = process.first_choice.data
        self._first_branch = process.first_branch.data
        self._targets = process.targets.data
        self._label_numbers = process.label_numbers.data

    def equations(self, nodes: range) -> Equations:
        """Return the equations of these nodes."""
        first = self._first_choice
        return {node: [self._choice(node, choice) for choice in range(first[node], first[node + 1])] for node in nodes}

    def _choice(self, node: int, choice: int) -> Choice:
        cost = 0
        weights = []
        for branch in range(self._first_branch[choice], self._first_branch[choice + 1]):
            label = self._labels[self._label_numbers[branch]]
            cost += label.weight * label.cost
            # A self-loop only repeats the attempt, so the distribution is conditioned on leaving.
            if self._targets[branch] != node:
                weights.append((self._targets[branch], label.weight))
        return Choice(cost, weights)


def solve_exactly(
    equations: Equations, known: Callable[[int], Fraction], best: Best, effort: Effort
) -> dict[int, Fraction]:
    """Solve the equations. `known` gives the values of the nodes outside them.

    Raises:
        EffortExceeded: The budget is exhausted.
    """
    if len(equations) == 1:
        return {node: best([_value(one, known, effort) for one in choices]) for node, choices in equations.items()}
    policy = _leaving_policy(equations)
    solution: dict[int, Fraction] = {}

    def value_of(choice: Choice) -> Fraction:
        return _value(choice, lambda target: solution[target] if target in solution else known(target), effort)

    while True:
        solution = _by_elimination(policy, known, effort)
        better = {node: best(choices, key=value_of) for node, choices in equations.items() if len(choices) > 1}
        better = {node: choice for node, choice in better.items() if value_of(choice) != solution[node]}
        if not better:
            return solution
        policy |= better


def _value(choice: Choice, value: Callable[[int], Fraction], effort: Effort) -> Fraction:
    cost, weights = choice
    if len(weights) == 1 and not cost:
        return value(weights[0][0])
    values = [(value(target), weight) for target, weight in weights]
    # reduces the fraction once instead of after every operation
    common = lcm(*[value.denominator for value, _ in values])
    total = sum([value.numerator * weight * (common // value.denominator) for value, weight in values])
    result = Fraction(total + cost * common, common * sum([weight for _, weight in weights]))
    effort.spend(len(weights), result)
    return result


def _leaving_policy(equations: Equations) -> dict[int, Choice]:
    """Pick choices under which a run leaves the component with probability 1. Strict improvements preserve that."""
    entering: dict[int, list[tuple[int, Choice]]] = {}
    for node, choices in equations.items():
        for choice in choices:
            for target, _ in choice.weights:
                entering.setdefault(target, []).append((node, choice))
    policy: dict[int, Choice] = {}
    queue = [target for target in entering if target not in equations]
    for target in queue:  # the list grows during the loop
        for node, choice in entering.get(target, ()):
            if node not in policy:
                policy[node] = choice
                queue.append(node)
    return policy


def _by_elimination(
    chain: Mapping[int, Choice], known: Callable[[int], Fraction], effort: Effort
) -> dict[int, Fraction]:
    """Solve a Markov chain by state elimination, starting with the states that cause the least fill-in."""
    constant = -1
    rows: dict[int, dict[int, Fraction]] = {state: {} for state in chain}
    users: dict[int, set[int]] = {state: set() for state in (constant, *chain)}

    def add(state: int, target: int, part: Fraction) -> None:
        effort.spend(1, part)
        rows[state][target] = rows[state].get(target, 0) + part
        users[target].add(state)

    for state, (cost, weights) in chain.items():
        total = sum(weight for _, weight in weights)
        if cost:
            add(state, constant, Fraction(cost, total))
        for target, weight in weights:
            add(
                state,
                target if target in chain else constant,
                Fraction(weight, total) * (1 if target in chain else known(target)),
            )
    pending = [(len(row) * len(users[state]), state) for state, row in rows.items()]
    heapify(pending)
    order = []
    while pending:
        cost, state = heappop(pending)
        if cost < len(rows[state]) * len(users[state]):
            heappush(pending, (len(rows[state]) * len(users[state]), state))
            continue
        for target in rows[state]:
            users[target].discard(state)
        leaves = 1 - rows[state].pop(state, Fraction(0))
        rows[state] = {target: part / leaves for target, part in rows[state].items()}
        for user in users[state]:
            through = rows[user].pop(state)
            for target, part in rows[state].items():
                add(user, target, through * part)
        order.append(state)
    solution = {constant: Fraction(1)}
    for state in reversed(order):
        solution[state] = sum((solution[target] * part for target, part in rows[state].items()), Fraction(0))
        effort.spend(len(rows[state]), solution[state])
    del solution[constant]
    return solution
