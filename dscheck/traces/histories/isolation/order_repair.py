"""Proposes an execution where pruning leaves too many version orders for a systematic search.

That happens if transactions read little, so that few paths relate them. A read usually follows its write closely, so
the reads still suggest when each transaction ran. The runtime's local search starts from that estimate, and moves
transactions until no two versions of a key conflict.

Nothing here is trusted. The result only sorts the graph, whose order `VersionOrderSearch` then checks.
"""

from typing import Any

from dscheck.base.limits import WorkBudget
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.histories.isolation.anomalies import Relation
from dscheck.traces.histories.isolation.graph import LevelGraph, VersionColumns
from dscheck.traces.native.library import native_library
from dscheck.traces.native.order_repair import NativeRepair

_COMPARISONS_PER_UNIT = 500  # of `WorkBudget`
_MAX_COMPARISONS_PER_ROUND = 200_000_000  # A round cannot be interrupted.
_MAX_ITERATIONS = 1_000  # of the least-squares fit
_MAX_SQUARED_RESIDUAL = 1e-6


class OrderRepair:
    """The local search on an acyclic graph.

    Attributes:
        is_available: the runtime is there, and no key has too many versions to compare them all.
    """

    def __init__(self, graph: LevelGraph) -> None:
        self._graph = graph
        self._budget = graph.budget
        self._search = None
        open_versions = graph.known.open_versions
        comparisons = sum(len(one.readers) ** 2 for one in open_versions)
        if 0 < comparisons < _MAX_COMPARISONS_PER_ROUND // 2 and (library := native_library()) is not None:
            order = np.array(graph.extended([], _ranks_by_reads(graph)).order)
            versions, offset = VersionColumns(open_versions), graph.snapshot_offset
            edges = graph.edges[:, 0], graph.edges[:, 1]
            reads = np.repeat(np.arange(len(versions.keys)), versions.read_counts), versions.readers + offset
            self._search = NativeRepair(library, order, offset, edges, (versions.keys, versions.writers), reads)
        self.is_available = self._search is not None

    def run(self, max_work: int) -> LevelGraph:
        """Continue for some units of the budget, or until no conflict is left. Return the graph in the new order.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        assert self._search is not None
        max_spent = self._budget.spent + max_work
        conflicts = 1
        while conflicts and self._budget.spent < max_spent:
            conflicts, comparisons = self._search.run_round(_MAX_COMPARISONS_PER_ROUND)
            self._budget.spend(1 + comparisons // _COMPARISONS_PER_UNIT + len(self._search.order) // 4)
        return self._graph.extended([], np.argsort(self._search.order))


def _ranks_by_reads(graph: LevelGraph) -> Numbers:
    """Rank the nodes so that readers closely follow their writers. Groups that no read connects do not interleave."""
    count = graph.snapshot_offset or len(graph.order)
    reads = graph.edges[graph.edges[:, 2] == Relation.WR]
    writers, readers = reads[:, 0], reads[:, 1] - graph.snapshot_offset
    groups = _components(writers, readers, count)
    # The largest group goes last: its initial reads hold back the others only briefly.
    order = np.lexsort((_fitted_times(writers, readers, count, graph.budget), groups, np.bincount(groups)[groups]))
    ranks: Numbers = np.argsort(order)[np.arange(len(graph.order)) % count]
    return ranks


def _fitted_times(sources: Numbers, targets: Numbers, count: int, budget: WorkBudget) -> np.ndarray[Any, Any]:
    """Fit times to edges of length 1 by least squares, with conjugate gradients (Hestenes and Stiefel 1952)."""

    def net_inflow(lengths: Any) -> Any:
        return np.bincount(targets, lengths, count) - np.bincount(sources, lengths, count)

    times = np.zeros(count)
    residual = direction = net_inflow(np.ones(len(sources)))
    error = (residual * residual).sum()
    for _ in range(_MAX_ITERATIONS):
        if error < _MAX_SQUARED_RESIDUAL:
            break
        budget.spend((count + len(sources)) // 100)
        response = net_inflow(direction[targets] - direction[sources])
        step = error / (direction * response).sum()
        times += step * direction
        residual = residual - step * response
        previous, error = error, (residual * residual).sum()
        direction = residual + error / previous * direction
    return times


def _components(sources: Numbers, targets: Numbers, count: int) -> Numbers:
    """Return a representative of each node's connected component, by union-find."""
    parents = list(range(count))

    def root(node: int) -> int:
        while parents[node] != node:
            parents[node] = parents[parents[node]]
            node = parents[node]
        return node

    for source, target in zip(sources.tolist(), targets.tolist(), strict=True):
        parents[root(source)] = root(target)
    return np.array([root(node) for node in range(count)])
