"""Solves systems of difference constraints x_v − x_u ≤ w by the Bellman-Ford algorithm with Yen's improvement.

The constraints are the edges of a weighted graph, and are satisfiable exactly if it has no negative cycle. Each
round relaxes the edges forwards and then backwards in a fixed order of the variables. A shortest path that
changes direction k times needs k/2 rounds; recorded timestamps, which nearly fit, need three or four. All
arithmetic is exact.

R. Bellman: On a routing problem. Quarterly of Applied Mathematics 16, 1958.
J. Y. Yen: An algorithm for finding shortest routes from all source nodes to a given destination in general
networks. Quarterly of Applied Mathematics 27, 1970.
"""

from collections.abc import Sequence
from heapq import heappop, heappush
from itertools import pairwise

from dscheck.base.record import record
from dscheck.traces.events.arrays import Numbers, np


@record
class Bounds:
    """The constraints `x[target[i]] - x[source[i]] <= most[i]` over the variables 0 to `variables - 1`."""

    variables: int
    source: Sequence[int]
    target: Sequence[int]
    most: Sequence[int]


@record
class Times:
    """A solution.

    Attributes:
        values: the value of each variable.
        rounds: the number of forward and backward sweeps that it took.
    """

    values: tuple[int, ...]
    rounds: int


@record
class NegativeCycle:
    """A proof that the constraints are unsatisfiable.

    Attributes:
        bounds: the indices of the constraints along the cycle.
        length: the sum of their weights, which is negative.
    """

    bounds: tuple[int, ...]
    length: int


def solve(bounds: Bounds, start: Sequence[int]) -> Times | NegativeCycle:
    """Return the greatest solution that does not exceed the start values, or a negative cycle.

    Args:
        bounds: the constraints.
        start: one initial value per variable. These also order the sweeps, so values near a solution are faster.
    """
    values = list(start)
    predecessor: list[int] = [-1] * bounds.variables
    forwards, backwards = _sweeps(bounds, start)
    onwards = _Sweep(forwards, bounds.variables)
    back = _Sweep(backwards, bounds.variables)
    rounds = 0
    while True:
        rounds += 1
        changed = onwards.run(values, predecessor, back)
        changed = back.run(values, predecessor, onwards) or changed
        if not changed:
            return Times(tuple(values), rounds)
        if rounds & (rounds - 1) == 0 or rounds > bounds.variables:  # Cycle detection costs about one round.
            cycle = _cycle(bounds, predecessor)
            if cycle:
                return NegativeCycle(cycle, sum(bounds.most[at] for at in cycle))


_Listed = tuple[list[int], list[int], list[int], list[int]]  # sources, targets, weights, indices


def _sweeps(bounds: Bounds, start: Sequence[int]) -> tuple[_Listed, _Listed]:
    """Split the edges into those that go forwards and backwards in the order of `start`, and sort both."""
    try:
        keys = np.array(start, np.int64)
    except OverflowError:
        keys = np.array(start, object)
    rank = np.empty(bounds.variables, np.int64)
    rank[np.argsort(keys, kind="stable")] = np.arange(bounds.variables)
    source = np.array(bounds.source, np.int64)
    target = np.array(bounds.target, np.int64)
    onwards = rank[source] < rank[target]
    forwards = np.flatnonzero(onwards)
    backwards = np.flatnonzero(~onwards)
    forwards = forwards[np.argsort(rank[source[forwards]], kind="stable")]
    backwards = backwards[np.argsort(-rank[source[backwards]], kind="stable")]
    most = bounds.most

    def listed(chosen: Numbers) -> _Listed:
        indices = chosen.tolist()
        return source[chosen].tolist(), target[chosen].tolist(), [most[at] for at in indices], indices

    return listed(forwards), listed(backwards)


class _Sweep:
    """Relaxes the edges of one direction. Later runs only visit edges whose source has decreased since."""

    def __init__(self, listed: _Listed, variables: int) -> None:
        self._listed = listed
        self._due = bytearray(b"\1") * variables
        self._whole = True
        self._groups: list[tuple[int, int, int]] = []

    def run(self, values: list[int], predecessor: list[int], other: "_Sweep") -> bool:
        """Relax the edges in order, and return whether any value decreased."""
        if not self._whole:
            return self._run_due(values, predecessor, other)
        self._whole = False
        due = bytearray(len(self._due))
        due_there = other._due
        changed = False
        for source, target, most, at in zip(*self._listed, strict=True):
            value = values[source] + most
            if value < values[target]:
                values[target] = value
                predecessor[target] = at
                changed = due_there[target] = True
                if target == source:
                    due[target] = True
        self._due = due
        return changed

    def _run_due(self, values: list[int], predecessor: list[int], other: "_Sweep") -> bool:
        sources, targets, most, indices = self._listed
        if not self._groups:
            begins = [at for at, source in enumerate(sources) if not at or sources[at - 1] != source]
            self._groups = [(sources[one], one, two) for one, two in pairwise([*begins, len(sources)])]
        due = self._due
        due_there = other._due
        changed = False
        for source, begin, end in self._groups:
            if due[source]:
                due[source] = False
                for at in range(begin, end):
                    target = targets[at]
                    value = values[source] + most[at]
                    if value < values[target]:
                        values[target] = value
                        predecessor[target] = indices[at]
                        changed = due[target] = due_there[target] = True
        return changed


def _cycle(bounds: Bounds, predecessor: Sequence[int]) -> tuple[int, ...]:
    """Find a cycle in the predecessor graph. Any such cycle is negative, and a negative cycle eventually causes one."""
    visited = [0] * len(predecessor)  # the number of the walk that visited each variable
    for first in range(len(predecessor)):
        at = first
        while not visited[at] and predecessor[at] >= 0:
            visited[at] = first + 1
            at = bounds.source[predecessor[at]]
        if visited[at] == first + 1:
            cycle = [predecessor[at]]
            while bounds.source[cycle[-1]] != at:
                cycle.append(predecessor[bounds.source[cycle[-1]]])
            return tuple(reversed(cycle))
        visited[at] = visited[at] or first + 1
    return ()


class Distances:
    """Computes the tightest bounds that a satisfiable system implies.

    Each query runs Dijkstra's algorithm (1959) on weights that a known solution makes non-negative (D. B.
    Johnson: Efficient algorithms for shortest paths in sparse networks. JACM 24(1), 1977).
    """

    def __init__(self, bounds: Bounds, times: Times) -> None:
        self._values = times.values
        self._onwards: list[list[tuple[int, int, int]]] = [[] for _ in range(bounds.variables)]
        for at, (source, target, most) in enumerate(zip(bounds.source, bounds.target, bounds.most, strict=True)):
            slack = most + times.values[source] - times.values[target]
            self._onwards[source].append((target, slack, at))
        self._source = bounds.source

    def most(self, source: int, target: int) -> int | None:
        """Return the maximum of `x[target] - x[source]`, or None if it is unbounded."""
        path = self.shortest_path(source, target)
        return None if path is None else path[0]

    def shortest_path(self, source: int, target: int) -> tuple[int, tuple[int, ...]] | None:
        """Return that maximum with the indices of the constraints on the shortest path."""
        predecessor: dict[int, int] = {}  # the incoming edge of each settled variable; -1 for the source
        heap = [(0, source, -1)]
        while heap:
            slack, at, by = heappop(heap)
            if at in predecessor:
                continue
            predecessor[at] = by
            if at == target:
                bounds = []
                while predecessor[at] >= 0:
                    bounds.append(predecessor[at])
                    at = self._source[predecessor[at]]
                return slack + self._values[target] - self._values[source], tuple(reversed(bounds))
            for onwards, more, bound in self._onwards[at]:
                if onwards not in predecessor:
                    heappush(heap, (slack + more, onwards, bound))
        return None
