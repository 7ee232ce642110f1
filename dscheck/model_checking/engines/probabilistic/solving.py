"""Solves the Bellman equations of a decision process: exactly if that is cheap, and otherwise with sound bounds.

The strongly connected components are solved one after another, in reverse topological order.
"""

from contextlib import suppress
from fractions import Fraction
from itertools import pairwise
from math import inf, nextafter
from typing import NamedTuple

import numpy as np

from dscheck.model_checking.engines.probabilistic.decision_process import DecisionProcess, Floats, Numbers
from dscheck.model_checking.engines.probabilistic.equations import (
    Best,
    Effort,
    EffortExceeded,
    EquationReader,
    solve_exactly,
)
from dscheck.model_checking.engines.probabilistic.interval_iteration import Iteration
from dscheck.model_checking.engines.probabilistic.kernels import Kernels

EFFORT = 1_000_000  # operations on small fractions (a few seconds), after which floating-point bounds are used
_FREE_BRANCHES = 4  # per operation. A branch of probability 1 takes time although it needs no arithmetic.
# Branch updates in slowly converging components, about twenty seconds in total. Then the current bounds are reported.
_MAX_UPDATES = 2_000_000_000
# The absolute gaps to accept in successive passes. The second is needed only if the result itself is small.
_NEGLIGIBLE_GAPS = (1e-12, 1e-30)
_CLOSE = 2e-9  # the relative gap of the result at which no further pass is made
_MAX_BITS = 500  # of a weight or cost, so that their products fit into floating-point numbers

Value = Fraction | float  # A float is infinite.


class Solution(NamedTuple):
    """The value of the start node, and approximate values from which to recognise optimal choices.

    Attributes:
        low: A lower bound.
        high: An upper bound, equal to `low` if the value is exact.
        node_low: A lower bound for each node, up to rounding. NaN for a node that was not solved.
        node_high: Likewise, an upper bound.
    """

    low: Value
    high: Value
    node_low: Floats
    node_high: Floats


class Solver:
    """Solves the processes of one property. Once exact arithmetic has proved too costly, it is not tried again."""

    def __init__(self, kernels: Kernels) -> None:
        self._kernels = kernels
        self._effort = EFFORT

    def solve(self, process: DecisionProcess, start: int, known: Floats, ceiling: float, *, maximize: bool) -> Solution:
        """Compute the best expected sum of the costs on the way and the value of the node at which a run ends.

        Args:
            process: Every choice can leave its node. There is no end component, except that a minimum allows those
                with a positive cost, if they can be left.
            start: The node whose value is wanted.
            known: The values of the nodes without choices, which are 0 or 1.
            ceiling: An upper bound on all values; may be infinite.
            maximize: Whether the best choice is the one with the greatest value.
        """
        components = self._kernels.components(process, range(start, start + 1))
        has_choices = process.choice_counts > 0
        unknown = components.order[has_choices[components.order]]
        terminal = np.flatnonzero(~has_choices)
        # Renumber, so that each component is a range of nodes and its successors come before it.
        numbers = np.full(process.size, process.size - 1, np.uint32)  # Unreached nodes share an unused number.
        numbers[np.concatenate((terminal, unknown))] = np.arange(len(terminal) + len(unknown))
        ordered = process.restricted(components.numbers[process.owners] > 0).renumbered(numbers)
        boundaries = np.flatnonzero(np.diff(components.numbers[unknown].astype(np.int64), prepend=0, append=-1))
        first_node = len(terminal) + boundaries
        solution = self._exact(ordered, first_node, known[terminal], int(numbers[start]), max if maximize else min)
        if solution is None:
            if any(max(label.weight, label.cost).bit_length() > _MAX_BITS for label in process.labels):
                return Solution(Fraction(0), _value_of(ceiling), *np.full((2, process.size), np.nan))
            iteration = Iteration(ordered, first_node, known[terminal], ceiling, maximize=maximize)
            self._iterate(iteration, int(numbers[start]))
            low, high = (_value_of(bounds[numbers[start]]) for bounds in (iteration.low, iteration.high))
            solution = Solution(low, high, iteration.low, iteration.high)
        is_solved = ~has_choices | (components.numbers > 0)
        return solution._replace(
            node_low=np.where(is_solved, solution.node_low[numbers], np.nan),
            node_high=np.where(is_solved, solution.node_high[numbers], np.nan),
        )

    def _exact(
        self, process: DecisionProcess, first_node: Numbers, known: Floats, start: int, best: Best
    ) -> Solution | None:
        counts = process.branch_counts
        if counts[counts > 1].sum() > self._effort or len(process.targets) > _FREE_BRANCHES * self._effort:
            return None
        values = np.array([Fraction(0), Fraction(1)])[known.astype(np.intp)].tolist()
        reader = EquationReader(process)
        effort = Effort(self._effort)
        try:
            for begin, end in pairwise(first_node.tolist()):
                solved = solve_exactly(reader.equations(range(begin, end)), values.__getitem__, best, effort)
                values += [solved[node] for node in range(begin, end)]
        except EffortExceeded:
            self._effort = 0
            return None
        rounded = np.full(process.size, np.nan)
        rounded[: len(known)] = known
        with suppress(OverflowError):
            rounded[len(known) : len(values)] = values[len(known) :]
        return Solution(values[start], values[start], rounded, rounded)

    def _iterate(self, iteration: Iteration, start: int) -> None:
        updates_left = _MAX_UPDATES
        for gap in _NEGLIGIBLE_GAPS:
            iteration.negligible = gap
            updates_left = self._pass(iteration, updates_left)
            if updates_left < 0 or iteration.high[start] <= iteration.low[start] * (1 + _CLOSE):
                break

    def _pass(self, iteration: Iteration, updates_left: int) -> int:
        """Improve the bounds of all components, and return what is left of the budget for the slow ones."""
        reader = EquationReader(iteration.process)
        count = len(iteration.first_node) - 1
        component = 0
        while component < count:
            component, spent = self._kernels.iterate(iteration, component)
            if component == count:
                break
            if iteration.is_small(component):
                _eliminate(iteration, reader, component)
                component += 1
            elif spent:
                updates_left -= spent
                if updates_left < 0:
                    component += 1
        return updates_left


def _eliminate(iteration: Iteration, reader: EquationReader, component: int) -> None:
    """Solve a component exactly for each bound of its successors, and round the results outwards."""
    equations = reader.equations(iteration.nodes(component))
    best = max if iteration.maximize else min

    def solve(bounds: Floats, away: float) -> None:
        for node, value in solve_exactly(equations, lambda target: Fraction(bounds[target]), best, Effort(inf)).items():
            near = float(value)
            is_outside = near >= value if away > 0 else near <= value
            bounds[node] = near if is_outside else nextafter(near, away)

    for bounds, away in ((iteration.low, -inf), (iteration.high, inf)):
        with suppress(OverflowError):  # A bound is infinite or too large. The present ones are still sound.
            solve(bounds, away)


def _value_of(bound: float) -> Value:
    return inf if bound == inf else Fraction(bound)
