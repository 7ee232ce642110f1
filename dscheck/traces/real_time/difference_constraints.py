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

from dscheck.base.record import record
from dscheck.host.interpreter import gc_paused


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
    """A proof that the constraints are unsatisfiable: the indices of those along a cycle of negative weight."""

    bounds: tuple[int, ...]


@gc_paused()
def solve(bounds: Bounds, start: Sequence[int]) -> Times | NegativeCycle:
    """Return the greatest solution that does not exceed the start values, or a negative cycle.

    Args:
        bounds: the constraints.
        start: one initial value per variable. These also order the sweeps, so values near a solution are faster.
    """
    values = list(start)
    predecessor = [-1] * bounds.variables
    sweeps = _sweeps(bounds, start)
    # A sweep visits only the variables that have decreased since its last visit.
    due = due_forwards, due_backwards = [True] * bounds.variables, [True] * bounds.variables
    rounds = 0
    while True:
        rounds += 1
        changed = False
        for sweep, is_due in zip(sweeps, due, strict=True):
            for source, edges in sweep.items():
                if not is_due[source]:
                    continue
                is_due[source] = False
                for at in edges:
                    target, value = bounds.target[at], values[source] + bounds.most[at]
                    if value < values[target]:
                        values[target], predecessor[target] = value, at
                        changed = due_forwards[target] = due_backwards[target] = True
        if not changed:
            return Times(tuple(values), rounds)
        is_time_to_look = rounds & (rounds - 1) == 0 or rounds > bounds.variables  # It costs about one round.
        if is_time_to_look and (cycle := _cycle(bounds, predecessor)):
            return NegativeCycle(cycle)


def _sweeps(bounds: Bounds, start: Sequence[int]) -> tuple[dict[int, list[int]], dict[int, list[int]]]:
    """Split the edges into those that go forwards and backwards in the order of `start`. Group both by source."""
    order = sorted(range(bounds.variables), key=start.__getitem__)
    rank = {variable: at for at, variable in enumerate(order)}
    forwards: dict[int, list[int]] = {variable: [] for variable in order}
    backwards: dict[int, list[int]] = {variable: [] for variable in reversed(order)}
    for at, (source, target) in enumerate(zip(bounds.source, bounds.target, strict=True)):
        (forwards if rank[source] < rank[target] else backwards)[source].append(at)
    return forwards, backwards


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

    def shortest_path(self, source: int, target: int) -> tuple[int, tuple[int, ...]] | None:
        """Return the maximum of `x[target] - x[source]` and the constraints that give it; None if it is unbounded."""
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
