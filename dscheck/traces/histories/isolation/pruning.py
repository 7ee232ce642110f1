"""Orders the open versions that the known dependencies leave no choice about, as Cobra and PolySI do.

Version A cannot precede version B if that would close a cycle: if the writer of B reaches a reader of A, or its
snapshot reaches the commit of A. So B precedes A. That adds dependencies, which order more versions in the next round.

To keep memory linear, a round knows reachability only between nodes that are near each other in a topological order,
and compares each version and read only with the nearest versions. What it misses is left to the search. The order is
estimated from the edges, because the lines of a history without timestamps may be in any order.

Tan et al., *Cobra* (OSDI 2020); Huang et al., *Efficient Black-box Checking of Snapshot Isolation* (VLDB 2023).
"""

from dscheck.traces.events.arrays import Marks, Matrix, Numbers, np, ranges
from dscheck.traces.events.progress import report_progress
from dscheck.traces.histories.isolation.anomalies import NO_STEP, NOBODY, Relation
from dscheck.traces.histories.isolation.graph import Choice, LevelGraph, VersionColumns, edge_rows

_WINDOW = 8192  # nodes; reachability takes one bit per node for each of them
_NEIGHBOURS = range(1, -9, -1)  # the versions compared with a node, relative to the first one that follows it


class Pruning:
    """The pruning of a graph whose known dependencies are acyclic.

    Attributes:
        contradiction: choices that are each necessary in the pruned graph, but together close a cycle; or nothing.
    """

    def __init__(self, graph: LevelGraph) -> None:
        self._graph = graph.extended([], _estimated_times(graph))
        self.contradiction: list[Choice] = []
        versions = VersionColumns(graph.known.open_versions)
        self._keys, self._writers, self._read_counts = versions.keys, versions.writers, versions.read_counts
        self._readers, self._steps = versions.readers, versions.steps
        self._ordered = np.empty(0, np.int64)  # the pairs of versions whose edges are in the graph

    def run(self, min_new_edges: int = 1) -> LevelGraph:
        """Prune until there is a contradiction, or a round infers fewer edges than some number.

        Returns:
            The acyclic graph with the dependencies inferred so far.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        while True:
            self._graph.budget.spend(2 * self._graph.size + 2 * len(self._writers))
            report_progress("pairs of versions ordered", len(self._ordered))
            edges = self._inferred_edges()
            if not len(edges):
                return self._graph
            graph = self._graph.extended([edges], self._graph.times)
            if cycle := next(graph.cycles(), None):
                inferred = [edge for edge in cycle if edge.basis != NOBODY]
                choices = ((edge.key, edge.basis, graph.transaction_of(edge.target)) for edge in inferred)
                self.contradiction = list(dict.fromkeys(choices))
                return self._graph
            self._graph = graph.extended([], _estimated_times(graph))
            if len(edges) < min_new_edges:
                return self._graph

    def _inferred_edges(self) -> Matrix:
        """Return the edges of the newly ordered pairs of versions, except for those that a path implies."""
        reachability = _Reachability(self._graph)
        pairs = np.sort(self._necessary_pairs(reachability))
        pairs = np.setdiff1d(pairs[np.diff(pairs, prepend=-1) != 0], self._ordered, assume_unique=True)
        self._ordered = np.concatenate([self._ordered, pairs])
        earlier, later = np.divmod(pairs, len(self._writers))
        keys, sources, targets = self._keys[earlier], self._writers[earlier], self._writers[later]
        read_ends = self._read_counts.cumsum()[earlier]
        pair, reads = ranges(read_ends - self._read_counts[earlier], read_ends)
        is_foreign = self._readers[reads] != targets[pair]
        pair, reads = pair[is_foreign], reads[is_foreign]
        offset = self._graph.snapshot_offset
        overwrites = edge_rows(sources, targets + offset, Relation.WW, keys, NO_STEP, sources)
        snapshots = self._readers[reads] + offset
        misses = edge_rows(snapshots, targets[pair], Relation.RW, keys[pair], self._steps[reads], sources[pair])
        edges = np.concatenate([overwrites, misses])
        new_edges: Matrix = edges[~reachability.holds(edges[:, 0], edges[:, 1])]
        return new_edges

    def _necessary_pairs(self, reachability: _Reachability) -> Numbers:
        """Return pairs of versions that must be in this order, each encoded as one number."""
        count = len(self._writers)
        offset = self._graph.snapshot_offset
        position = reachability.position
        # An access is the commit of a version, or the snapshot of one of its readers.
        versions = np.concatenate([np.arange(count), np.repeat(np.arange(count), self._read_counts)])
        nodes = np.concatenate([self._writers, self._readers + offset])
        is_commit = np.arange(len(nodes)) < count
        keys = self._keys[versions]
        ranks = keys * len(position) + position[nodes]
        by_rank = np.argsort(ranks[:count])
        following = np.searchsorted(ranks[by_rank], ranks)
        # A version that precedes the writer found last needs no edges of its own: they follow by transitivity.
        found = np.where(is_commit, NOBODY, self._writers[versions])
        pairs = []
        for distance in _NEIGHBOURS:
            others = by_rank[np.clip(following + distance, 0, count - 1)]
            writers = self._writers[others]
            precedes = (self._keys[others] == keys) & (others != versions)
            precedes &= reachability.holds(writers + offset * is_commit, nodes)
            precedes &= (found == NOBODY) | ~reachability.holds(writers, found)
            found[precedes] = writers[precedes]
            pairs.append(others[precedes] * count + versions[precedes])
        return np.concatenate(pairs)


class _Reachability:
    """The paths of an acyclic graph whose ends are less than `_WINDOW` apart in its topological order."""

    def __init__(self, graph: LevelGraph) -> None:
        count = len(graph.order)
        width = min(_WINDOW, count + 7) // 8
        self._window = window = 8 * width
        self.position = np.array(graph.position)
        position = graph.position
        mask = (1 << window) - 1
        rows = bytearray(count * width)
        recent = [0] * window  # Bit d of a row stands for the node that is d positions later.
        for index in reversed(range(count)):
            row = 1
            for target in graph.successors(graph.order[index]):
                distance = position[target] - index
                if distance < window:
                    row |= recent[(index + distance) % window] << distance
            recent[index % window] = row = row & mask
            rows[index * width : (index + 1) * width] = row.to_bytes(width, "little")
        self._rows = np.frombuffer(rows, np.uint8).reshape(count, width)

    def holds(self, sources: Numbers, targets: Numbers) -> Marks:
        """Return whether each source is known to have a path of at least one edge to its target."""
        starts = self.position[sources]
        distances = self.position[targets] - starts
        is_near = (distances > 0) & (distances < self._window)
        distances *= is_near
        reached: Marks = is_near & (self._rows[starts, distances >> 3] >> (distances & 7) & 1 == 1)
        return reached


def _estimated_times(graph: LevelGraph) -> Numbers:
    """Place each node midway between the earliest and the latest step at which it can happen.

    A node without successors has no latest step, and stays at its earliest.
    """
    earliest = [0] * len(graph.order)
    for node in graph.order:
        step = earliest[node] + 1
        for target in graph.successors(node):
            if earliest[target] < step:
                earliest[target] = step
    latest = earliest.copy()
    for node in reversed(graph.order):
        if targets := graph.successors(node):
            latest[node] = min(map(latest.__getitem__, targets)) - 1
    times: Numbers = np.add(earliest, latest)
    return times
