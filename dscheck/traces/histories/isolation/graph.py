"""The dependency graph of one isolation level, which is acyclic exactly if the level permits the dependencies.

Read committed ignores anti-dependencies. Snapshot isolation gives each transaction a snapshot node and a commit node,
so that only cycles without two adjacent anti-dependencies remain (Cerone & Gotsman 2016). Strict serializability adds
a chain of nodes for the points in real time.

The graph keeps a topological order while edges are added (Marchetti-Spaccamela, Nanni & Rohnert 1996).
"""

from collections import deque
from collections.abc import Hashable, Iterator, Sequence
from heapq import heappop, heappush
from typing import Any, NamedTuple

from dscheck.limits import WorkBudget
from dscheck.traces.events.arrays import Matrix, Numbers, np
from dscheck.traces.events.history import OK, OperationTable
from dscheck.traces.histories.isolation.anomalies import NO_STEP, Cycle, Dependency, Relation, mildness
from dscheck.traces.histories.isolation.dependencies import EDGE_WIDTH, Dependencies
from dscheck.traces.options import IsolationLevel

_NO_KEY = -1


class Edge(NamedTuple):
    """An edge between two nodes. `choice` identifies the assumption about the version order that it follows from."""

    source: int
    target: int
    relation: int
    key: int
    step: int
    choice: tuple[int, int, int] | None = None


class LevelGraph:
    """A graph in which the commit of each transaction is the node with the transaction's number.

    Attributes:
        snapshot_offset: the distance from a commit node to its snapshot node; 0 if they are the same.
        times: the position in the trace at which each transaction most likely committed.
        position: the index of each node in the topological order.
    """

    def __init__(self, level: IsolationLevel, known: Dependencies, table: OperationTable, budget: WorkBudget) -> None:
        self._keys = known.keys
        self._budget = budget
        self._transactions = len(table)
        self.snapshot_offset = known.nodes if level == "snapshot-isolation" else 0
        self.times = np.where(table.outcomes == OK, table.ends, table.calls)
        edges, priorities = _edges_of_level(level, known, table, self.times)
        self._edges = edges[np.argsort(edges[:, 0], kind="stable")]
        degrees = np.bincount(edges[:, 0], minlength=len(priorities))
        self._first_edge = _view(np.concatenate([[0], degrees.cumsum()]))
        self._targets = _view(self._edges[:, 1])
        order = self._sorted_nodes(priorities)
        position = _inverse(order)
        self._order = _view(order)
        self.position = _view(position)
        self._backward = set(np.flatnonzero(position[self._edges[:, 0]] > position[self._edges[:, 1]]).tolist())
        self._added: dict[int, list[Edge]] = {}

    def _sorted_nodes(self, priorities: Numbers) -> Numbers:
        """Sort topologically by Kahn's algorithm, lowest priority first. A cycle is entered at its earliest node."""
        by_priority = np.argsort(priorities, kind="stable")
        nodes = _view(by_priority)
        rank = _view(_inverse(by_priority))
        in_degrees = np.bincount(self._edges[:, 1], minlength=len(nodes))
        waiting = in_degrees.tolist()
        ready = np.flatnonzero(in_degrees[by_priority] == 0).tolist()
        order = np.empty(len(nodes), np.int64)
        first_edge = self._first_edge
        earliest = 0
        for index in range(len(nodes)):
            if ready:
                node = nodes[heappop(ready)]
            else:
                while waiting[nodes[earliest]] <= 0:
                    earliest += 1
                node = nodes[earliest]
                waiting[node] = 0
            order[index] = node
            for target in self._targets[first_edge[node] : first_edge[node + 1]]:
                waiting[target] -= 1
                if waiting[target] == 0:
                    heappush(ready, rank[target])
        return order

    def known_cycles(self) -> Iterator[Cycle]:
        """Yield cycles among the known dependencies; at least one if there is any. Call this before `add`."""
        for edge in sorted(map(self._edge, self._backward), key=lambda edge: self.position[edge.source]):
            if (cycle := self.add(edge)) is not None:
                yield self.dependencies_of(cycle)

    def add(self, edge: Edge) -> list[Edge] | None:
        """Add an edge, unless it would close a cycle. In that case, return a short cycle.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        low = self.position[edge.target]
        high = self.position[edge.source]
        if low < high:
            reached = self._search(edge.target, edge.source)
            if edge.source in reached:
                cycle = [edge]
                while cycle[-1].source != edge.target:
                    cycle.append(self._edge(reached[cycle[-1].source]))
                return cycle[::-1]
            self._budget.spend((high - low) // 4)
            for index, node in enumerate(sorted(self._order[low : high + 1], key=reached.__contains__), low):
                self._order[index] = node
                self.position[node] = index
        self._added.setdefault(edge.source, []).append(edge)
        return None

    def remove(self, edge: Edge) -> None:
        """Remove an edge that was added. The order stays topological."""
        self._added[edge.source].remove(edge)

    def _search(self, start: int, goal: int) -> dict[int, Edge | int]:
        """Search breadth-first among the nodes up to the goal, and return the edge by which each was reached."""
        limit = self.position[goal]
        reached: dict[int, Edge | int] = {start: -1}
        queue = deque([start])
        while queue and goal not in reached:
            node = queue.popleft()
            known = range(self._first_edge[node], self._first_edge[node + 1])
            outgoing: list[tuple[int, Edge | int]] = [
                (self._targets[index], index) for index in known if index not in self._backward
            ]
            outgoing += [(edge.target, edge) for edge in self._added.get(node, ())]
            self._budget.spend(2 + len(outgoing) // 2)
            for target, edge in outgoing:
                if target not in reached and self.position[target] <= limit:
                    reached[target] = edge
                    if self._transaction(target) < self._transactions:
                        queue.append(target)
                    else:
                        queue.appendleft(target)  # Auxiliary nodes do not lengthen a cycle.
        return reached

    def _edge(self, edge: Edge | int) -> Edge:
        return edge if isinstance(edge, Edge) else Edge(*self._edges[edge].tolist())

    def _transaction(self, node: int) -> int:
        return node - self.snapshot_offset if node >= self.snapshot_offset else node

    def _key(self, index: int) -> Hashable:
        return None if index == _NO_KEY else self._keys[index]

    def dependencies_of(self, cycle: Sequence[Edge]) -> Cycle:
        """Translate a cycle of nodes to a cycle of transactions."""
        edges = [edge for edge in cycle if edge.relation != Relation.LINK]
        dependencies = tuple(
            Dependency(
                self._transaction(edge.source),
                self._transaction(following.source),
                Relation(edge.relation),
                self._key(edge.key),
                edge.step,
                assumed=edge.choice is not None,
            )
            for edge, following in zip(edges, [*edges[1:], edges[0]], strict=True)
        )
        return _without_detours(dependencies)

    def commit_order(self) -> Numbers:
        """Return all transactions in the topological order of their commits."""
        order = np.asarray(self._order)
        commits: Numbers = order[order < self._transactions]
        return commits


def _without_detours(cycle: Cycle) -> Cycle:
    """Shorten a cycle that visits the snapshot and the commit of one transaction separately."""
    visited: dict[int, int] = {}
    for index, edge in enumerate(cycle):
        first = visited.setdefault(edge.source, index)
        if first != index:
            return _without_detours(min(cycle[first:index], cycle[index:] + cycle[:first], key=mildness))
    return cycle


def _edges_of_level(
    level: IsolationLevel, known: Dependencies, table: OperationTable, times: Numbers
) -> tuple[Matrix, Numbers]:
    """Return the edges that a level takes into account, and a priority for each node."""
    edges = np.array(known.edges, np.int32).reshape(-1, EDGE_WIDTH)
    priorities = np.concatenate([times, np.full(known.nodes - len(table), -1)])
    carries_data = edges[:, 2] <= Relation.WR
    if level == "read-committed":
        return edges[carries_data], priorities
    if level == "serializable":
        return edges, priorities
    if level == "snapshot-isolation":
        edges[carries_data, 1] += known.nodes
        edges[edges[:, 2] == Relation.RW, 0] += known.nodes
        commits = np.arange(len(table))
        lifetimes = _edge_rows(commits + known.nodes, commits, Relation.LINK)
        return np.concatenate([edges, lifetimes]), np.concatenate([priorities, times])
    finished = np.flatnonzero(table.outcomes == OK)
    finished = finished[np.argsort(times[finished])]
    moments = known.nodes + np.arange(len(finished))
    finished_before = np.searchsorted(times[finished], table.calls)
    followers = np.flatnonzero(finished_before)
    real_time = [
        _edge_rows(finished, moments, Relation.REALTIME),
        _edge_rows(moments[:-1], moments[1:], Relation.LINK),
        _edge_rows(moments[finished_before[followers] - 1], followers, Relation.LINK),
    ]
    return np.concatenate([edges, *real_time]), np.concatenate([priorities, times[finished]])


def _edge_rows(sources: Numbers, targets: Numbers, relation: Relation) -> Matrix:
    rows = np.full((len(sources), EDGE_WIDTH), (0, 0, relation, _NO_KEY, NO_STEP), np.int32)
    rows[:, 0] = sources
    rows[:, 1] = targets
    return rows


def _inverse(permutation: Numbers) -> Numbers:
    inverse = np.empty_like(permutation)
    inverse[permutation] = np.arange(len(permutation))
    return inverse


def _view(numbers: Any) -> memoryview:
    """Return a view that is as compact as the array, but much faster to index from Python."""
    return np.ascontiguousarray(numbers).data
