"""Interval iteration (Haddad and Monmege, 2014) with outward rounding.

The bounds of a node are replaced by the best weighted mean of its successors' bounds, so they are sound after any
number of sweeps. `runtime/c/markov/iteration.c` is the native counterpart.

An expected cost has no upper bound to start from. As in sound value iteration (Quatmann and Katoen, 2018), the sweeps
therefore maintain `value <= gathered + (1 - escape) * U`, where U is the greatest value in the component. Once all
`escape` are positive, U is at most the greatest `gathered / escape`.
"""

import numpy as np

from dscheck.model_checking.engines.probabilistic.decision_process import DecisionProcess, Floats, Numbers, offsets

SMALL = 40  # Components of up to this many nodes are solved by elimination if iteration converges slowly.
_SWEEPS = 256  # per call
_ROUNDING = 2.0**-51  # four times the relative error of one floating-point operation
_TINY = 1e-290  # exceeds any absolute error caused by underflow
_TOLERANCE = 1e-9  # the relative gap between the bounds at which iteration stops
_SWEEP_OVERHEAD = 2_000  # branch updates that take as long as the calls of one sweep


class Iteration:
    """Bounds on the solution of the Bellman equations of a process whose components are ranges of nodes.

    Attributes:
        first_node: For each component its first node, followed by the end of the last. Branches lead only to the
            same or an earlier component, or to nodes before the first, whose values are known.
        negligible: A gap between the bounds that is small enough even for a value near 0.
        weights: The weight of each label.
        costs: The cost of each label.
        gathered: An upper bound on the cost gathered during the sweeps so far.
        escape: A lower bound on the probability of having left the component during those sweeps.
    """

    def __init__(
        self, process: DecisionProcess, first_node: Numbers, known: Floats, ceiling: float, *, maximize: bool
    ) -> None:
        """Start with the `known` values of the first nodes, and with bounds of 0 and `ceiling` for the others."""
        self.process = process
        self.first_node = first_node
        self.maximize = maximize
        self.negligible = 0.0
        self.weights = np.array([float(label.weight) for label in process.labels])
        self.costs = np.array([float(label.cost) for label in process.labels])
        self.low = np.zeros(process.size)
        self.high = np.full(process.size, ceiling)
        self.low[: len(known)] = known
        self.high[: len(known)] = known
        self.gathered = np.zeros(process.size)
        self.escape = np.zeros(process.size)

    def nodes(self, component: int) -> range:
        """Return the nodes of a component."""
        return range(self.first_node[component], self.first_node[component + 1])

    def is_small(self, component: int) -> bool:
        """Return whether a component is cheap to solve by elimination."""
        return len(self.nodes(component)) <= SMALL


class _Sweeper:
    """Evaluates all choices of a component at once."""

    def __init__(self, iteration: Iteration, nodes: range) -> None:
        process = iteration.process
        choices = process.first_choice[nodes.start : nodes.stop + 1]
        first_branch = process.first_branch[choices[0] : choices[-1] + 1]
        branches = slice(first_branch[0], first_branch[-1])
        self.first_choice = choices[:-1] - choices[0]
        self.choice_counts = np.diff(choices)
        self._first_branch = offsets(np.diff(first_branch))[:-1]
        self._error = (np.diff(first_branch) + 4) * _ROUNDING
        weights = iteration.weights[process.label_numbers[branches]]
        self.costs = np.add.reduceat(weights * iteration.costs[process.label_numbers[branches]], self._first_branch)
        # A self-loop only repeats the attempt, so the distribution is conditioned on leaving.
        leaves = process.targets[branches] != np.repeat(process.owners[choices[0] : choices[-1]], np.diff(first_branch))
        self._first_branch = offsets(np.add.reduceat(leaves.astype(np.int64), self._first_branch))[:-1]
        self.targets = process.targets[branches][leaves]
        self._weights = weights[leaves]
        self._totals = np.add.reduceat(self._weights, self._first_branch)

    def _mean(self, values: Floats, costs: Floats | float) -> Floats:
        result: Floats = (np.add.reduceat(values * self._weights, self._first_branch) + costs) / self._totals
        return result

    def below(self, values: Floats, costs: Floats | float) -> Floats:
        """Return a lower bound for each choice, given those of the targets."""
        mean = np.nan_to_num(self._mean(values, costs), posinf=0.0)
        result: Floats = np.maximum(0.0, mean * (1 - self._error) - _TINY)
        return result

    def above(self, values: Floats) -> Floats:
        """Return an upper bound for each choice, given those of the targets."""
        result: Floats = self._mean(values, self.costs) * (1 + self._error) + _TINY
        return result


@np.errstate(over="ignore")  # type: ignore[untyped-decorator]
def iterate_component(iteration: Iteration, component: int) -> tuple[bool, int]:
    """Run some Jacobi sweeps on a component. Return whether it has converged, and the branch updates spent."""
    nodes = iteration.nodes(component)
    sweeper = _Sweeper(iteration, nodes)
    best = np.maximum if iteration.maximize else np.minimum
    low = iteration.low[nodes.start : nodes.stop]
    high = iteration.high[nodes.start : nodes.stop]
    for _ in range(_SWEEPS):
        is_unbounded = bool(np.isinf(high).any())
        if is_unbounded:
            _bound_from_above(iteration, nodes, sweeper)
        lower = best.reduceat(sweeper.below(iteration.low[sweeper.targets], sweeper.costs), sweeper.first_choice)
        upper = best.reduceat(sweeper.above(iteration.high[sweeper.targets]), sweeper.first_choice)
        has_changed = is_unbounded or (lower > low).any() or (upper < high).any()
        np.maximum(low, lower, out=low)
        np.minimum(high, upper, out=high)
        if not has_changed or (high - low <= _TOLERANCE * low + iteration.negligible).all():
            return True, 0
    return False, _SWEEPS * (len(sweeper.targets) + _SWEEP_OVERHEAD)


def _bound_from_above(iteration: Iteration, nodes: range, sweeper: _Sweeper) -> None:
    """Advance `gathered` and `escape` by one sweep, and derive a finite upper bound once leaving is likely."""
    targets = sweeper.targets
    is_inside = targets >= nodes.start
    gathered = sweeper.above(np.where(is_inside, iteration.gathered[targets], iteration.high[targets]))
    escape = sweeper.below(np.where(is_inside, iteration.escape[targets], 1.0), 0.0)
    if iteration.maximize:
        node_escape = np.minimum.reduceat(escape, sweeper.first_choice)
        node_gathered = np.maximum.reduceat(gathered, sweeper.first_choice)
    else:  # Any one choice bounds a minimum. The one that leaves soonest avoids the cycles.
        node_escape = np.maximum.reduceat(escape, sweeper.first_choice)
        is_soonest = escape == np.repeat(node_escape, sweeper.choice_counts)
        node_gathered = np.minimum.reduceat(np.where(is_soonest, gathered, np.inf), sweeper.first_choice)
    iteration.escape[nodes.start : nodes.stop] = node_escape
    iteration.gathered[nodes.start : nodes.stop] = node_gathered
    if node_escape.min() >= 0.5:
        high = iteration.high[nodes.start : nodes.stop]
        np.minimum(high, (node_gathered / node_escape).max() * (1 + _ROUNDING), out=high)
