"""The isolation levels. Each is a graph that is acyclic exactly if the level permits the dependencies."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from math import inf
from typing import ClassVar

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.traces.events.arrays import Matrix, Numbers, np
from dscheck.traces.events.history import OK
from dscheck.traces.histories.isolation.anomalies import Anomaly, Cycle, Relation, cycle_name, mildness
from dscheck.traces.histories.isolation.dependencies import EDGE_WIDTH, Dependencies
from dscheck.traces.histories.isolation.graph import LevelGraph, edge_rows
from dscheck.traces.histories.isolation.pruning import Pruning
from dscheck.traces.histories.isolation.session_order import SessionOrder
from dscheck.traces.histories.isolation.version_order import VersionOrderSearch
from dscheck.traces.histories.isolation.visibility import CausalVisibility, DirectVisibility, Visibility
from dscheck.traces.options import STRICT, IsolationLevel

_MAX_CYCLES_COMPARED = 40
_MIN_TRIAL_WORK = 20_000  # in the units of `WorkBudget`
_TRIAL_WORK_PER_EDGE = 4
_REPAIR_WORK_PER_SEARCH_WORK = 3


class Level(ABC):
    """The decision of one level for one history.

    Attributes:
        graph: if the level is satisfied, its topological order is a valid commit order.
    """

    def __init__(self, known: Dependencies, sessions: SessionOrder | None, budget: WorkBudget) -> None:
        self._known = known
        self._table = table = known.table
        self._sessions = sessions
        self._budget = budget
        edges = np.array(known.edges, np.int32).reshape(-1, EDGE_WIDTH)
        if sessions is not None:
            earlier, later = np.array(sessions.pairs, np.int32).reshape(-1, 2).T
            edges = np.concatenate([edges, edge_rows(earlier, later, Relation.SESSION)])
        times = np.where(table.outcomes == OK, table.ends, table.calls)
        self.graph = self._build(edges, np.concatenate([times, np.full(known.nodes - len(table), -1)]))

    @abstractmethod
    def _build(self, edges: Matrix, times: Numbers) -> LevelGraph:
        """Build the graph from the known dependencies, and the likely time of each transaction and junction."""

    @abstractmethod
    def _implied_violation(self) -> Anomaly | None:
        """Return a violation that does not show as a cycle of known dependencies, if there is one."""

    def violations(self) -> Iterator[Anomaly]:
        """Yield violations, each at least as clear as the one before, or nothing if the level is satisfied.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        best: Cycle | None = None
        for cycle in map(self.graph.dependencies_of, islice(self.graph.cycles(), _MAX_CYCLES_COMPARED)):
            best = min(best or cycle, cycle, key=lambda edges: (mildness(edges), len(edges)))
            yield best
        if best is None and (violation := self._implied_violation()) is not None:
            yield violation


class ReadCommitted(Level):
    """Adya's PL-2, which ignores anti-dependencies. Every topological order is then a valid version order."""

    _visibility: ClassVar[type[Visibility] | None] = None

    def _build(self, edges: Matrix, times: Numbers) -> LevelGraph:
        kept = (edges[:, 2] != Relation.RW) & (edges[:, 2] != Relation.LINK)
        return LevelGraph(self._known, edges[kept], times, self._budget)

    def _implied_violation(self) -> Anomaly | None:
        if self._visibility is None:
            return None
        return self._visibility(self.graph, self._sessions).violation()


class ReadAtomic(ReadCommitted):
    """A transaction sees all writes of the transactions that it reads from."""

    _visibility = DirectVisibility


class Causal(ReadCommitted):
    """A transaction sees all writes that happen before it, through reads and session order."""

    _visibility = CausalVisibility


class Serializable(Level):
    """Some version order leaves the graph of all dependencies acyclic."""

    def _build(self, edges: Matrix, times: Numbers) -> LevelGraph:
        return LevelGraph(self._known, edges, times, self._budget)

    def _implied_violation(self) -> Anomaly | None:
        # Lines in real-time order need no pruning, and the first rounds of pruning infer almost everything. So a
        # search that costs about as much as a round is tried before the first round, and again before the last ones.
        with suppress(BudgetExhausted):
            return self._search(_MIN_TRIAL_WORK + _TRIAL_WORK_PER_EDGE * self.graph.size)
        pruning = Pruning(self.graph)
        self.graph = pruning.run(min_new_edges=self.graph.size // 50)
        if not pruning.contradiction:
            with suppress(BudgetExhausted):
                return self._search(_MIN_TRIAL_WORK + 2 * _TRIAL_WORK_PER_EDGE * self.graph.size)
            self.graph = pruning.run()
        if pruning.contradiction:
            return VersionOrderSearch(self.graph).refute(pruning.contradiction)
        return self._search_with_repairs()

    def _search_with_repairs(self) -> Cycle | None:
        """Let the local search, which can only find an order, take ever longer turns with the systematic one."""
        from dscheck.traces.histories.isolation.order_repair import OrderRepair

        repair = OrderRepair(self.graph)
        if not repair.is_available:
            return self._search(inf)
        work = 1 + _TRIAL_WORK_PER_EDGE * self.graph.size
        while True:
            self.graph = repair.run(_REPAIR_WORK_PER_SEARCH_WORK * work)
            with suppress(BudgetExhausted):  # If the whole budget is spent, the next repair raises it again.
                return self._search(work)
            work *= 2

    def _search(self, max_work: float) -> Cycle | None:
        try:
            return VersionOrderSearch(self.graph, max_work).run()
        finally:
            self.graph.remove_added()


class SnapshotIsolation(Serializable):
    """Only cycles without two adjacent anti-dependencies count (Cerone & Gotsman 2016).

    Each transaction has a snapshot node and a commit node. Anti-dependencies lead from snapshots to commits, and all
    other dependencies from commits to snapshots.
    """

    def _build(self, edges: Matrix, times: Numbers) -> LevelGraph:
        offset = self._known.nodes
        is_anti_dependency = edges[:, 2] == Relation.RW
        edges[is_anti_dependency, 0] += offset
        edges[~is_anti_dependency & (edges[:, 2] != Relation.LINK), 1] += offset
        commits = np.arange(len(self._table))
        edges = np.concatenate([edges, edge_rows(commits + offset, commits, Relation.LINK)])
        return LevelGraph(self._known, edges, np.concatenate([times, times[commits]]), self._budget, offset)


class StrictSerializable(Serializable):
    """The graph also has a chain of nodes for the points in real time."""

    def _build(self, edges: Matrix, times: Numbers) -> LevelGraph:
        finished = np.flatnonzero(self._table.outcomes == OK)
        finished = finished[np.argsort(times[finished])]
        moments = self._known.nodes + np.arange(len(finished))
        finished_before = np.searchsorted(times[finished], self._table.calls)
        followers = np.flatnonzero(finished_before)
        real_time = [
            edge_rows(finished, moments, Relation.REALTIME),
            edge_rows(moments[:-1], moments[1:], Relation.LINK),
            edge_rows(moments[finished_before[followers] - 1], followers, Relation.LINK),
        ]
        return super()._build(np.concatenate([edges, *real_time]), np.concatenate([times, times[finished]]))


LEVELS: dict[IsolationLevel, type[Level]] = {
    "read-committed": ReadCommitted,
    "read-atomic": ReadAtomic,
    "causal": Causal,
    "snapshot-isolation": SnapshotIsolation,
    "serializable": Serializable,
    STRICT: StrictSerializable,
}


def level_forbidding(cycle: Cycle) -> IsolationLevel:
    """Return the weakest level that forbids all cycles with the name of this one."""
    if any(edge.relation is Relation.REALTIME for edge in cycle):
        return STRICT
    name = cycle_name(cycle)
    if name in ("G0", "G1c"):
        return "read-committed"
    return "serializable" if name == "G2-item" else "snapshot-isolation"
