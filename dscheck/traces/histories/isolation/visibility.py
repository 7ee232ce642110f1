"""Decides the levels that say only which transactions a reader must see: read atomic and causal consistency.

If a transaction reads the version of W, every other writer of that key that it sees must commit before W. What a
transaction sees does not depend on the commit order. So the level holds exactly if these edges leave the graph of read
committed acyclic, and nobody sees a writer of a key whose initial version it reads.

Biswas & Enea, *On the Complexity of Checking Transactional Consistency* (OOPSLA 2019). They treat registers; here, the
read of a list reads from every transaction that has an element in it.
"""

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Iterator, Sequence
from functools import cached_property

from dscheck.traces.events.arrays import Matrix, Numbers, np
from dscheck.traces.histories.isolation.anomalies import NOBODY, Dependency, MissedWrite, Relation
from dscheck.traces.histories.isolation.dependencies import EDGE_WIDTH
from dscheck.traces.histories.isolation.graph import Edge, LevelGraph, edge_rows, with_sessions_joined
from dscheck.traces.histories.isolation.session_order import SessionOrder

_CHAINS_PER_PASS = 128  # bounds the length of the vector clocks, so that memory is linear for any number of sessions
_MAX_CHAINS_COMPARED = 20
_BATCH_SIZE = 100_000


class Visibility(ABC):
    """The transactions that each transaction sees, in a history that satisfies read committed.

    The reads are numbered in the order of their transactions, and kept as columns. `NOBODY` wrote an initial version.
    """

    def __init__(self, graph: LevelGraph, sessions: SessionOrder | None) -> None:
        self._graph = graph
        self._known = known = graph.known
        self._sessions = sessions
        edges = np.array(known.edges, np.int32).reshape(-1, EDGE_WIDTH)
        initial = np.insert(np.array(known.initial_reads, np.int32).reshape(-1, 3), 0, NOBODY, axis=1)
        reads = np.concatenate([edges[edges[:, 2] == Relation.WR][:, [0, 1, 3, 4]], initial])
        self._reads = reads[np.argsort(reads[:, 1], kind="stable")]
        self._writers, self._readers, self._keys, self._steps = self._reads.T
        self._first_read: list[int] = np.searchsorted(self._readers, np.arange(len(known.committed) + 1)).tolist()
        self._written_keys: list[list[int]] = [[] for _ in known.committed]
        for key, writers in enumerate(known.writers):
            for writer in writers:
                self._written_keys[writer].append(key)
        count = len(known.committed)
        self._versions = np.array([key * count + one for key, writers in enumerate(known.writers) for one in writers])
        self._version_ranks = np.argsort(self._versions)

    @abstractmethod
    def _seen_writers(self) -> Iterator[tuple[Numbers, Numbers]]:
        """Yield writers, and reads of their keys that see them. A pair may be omitted if the others imply its edge."""

    @abstractmethod
    def _chain(self, writer: int, reader: int) -> tuple[Dependency, ...]:
        """Return the dependencies through which a reader sees a writer."""

    def violation(self) -> MissedWrite | None:
        """Return a read that misses a write that it must see, if there is one.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        edges: list[Matrix] = []
        is_list = np.isin(np.arange(len(self._known.keys)), list(self._known.lists))
        for seen, reads in self._seen_writers():
            columns = (self._keys[reads], self._steps[reads], self._readers[reads])
            rows = edge_rows(seen, self._writers[reads], Relation.WW, *columns)
            # The version order of a list is known, so its reads need no edges.
            of_list = is_list[rows[:, 3]]
            is_newer = self._ranks(rows[:, 3], rows[:, 0]) > self._ranks(rows[:, 3], rows[:, 1])
            if len(missed := rows[(rows[:, 1] == NOBODY) | (of_list & is_newer)]):
                earliest = missed[np.argsort(missed[:, -1], kind="stable")[:_MAX_CHAINS_COMPARED]].tolist()
                return min((self._missed_write(Edge(*row), ()) for row in earliest), key=lambda one: len(one.cycle))
            edges.append(rows[~of_list & (rows[:, 0] != rows[:, 1])])
        cycles = self._graph.extended(edges, self._graph.times).cycles()
        return next(map(self._explained, cycles), None)

    def _ranks(self, keys: Numbers, writers: Numbers) -> Numbers:
        """Return numbers that order the versions of each key as `Dependencies.writers` does."""
        codes = keys.astype(np.int64) * len(self._written_keys) + writers
        return self._version_ranks[np.searchsorted(self._versions, codes, sorter=self._version_ranks)]

    def _explained(self, cycle: list[Edge]) -> MissedWrite:
        """Blame the latest read that a cycle rests on. The rest of the cycle shows that its version is older."""
        index = max(range(len(cycle)), key=lambda index: cycle[index].basis)
        return self._missed_write(cycle[index], cycle[index + 1 :] + cycle[:index])

    def _missed_write(self, edge: Edge, path: Sequence[Edge]) -> MissedWrite:
        keys = self._known.keys
        miss = Dependency(edge.basis, edge.source, Relation.RW, keys[edge.key], edge.step)
        precedence = [
            Dependency(source, target, Relation(relation), keys[key] if key >= 0 else None, step, witness=basis)
            for source, target, relation, key, step, basis, _ in path
        ]
        return MissedWrite((*self._chain(edge.source, edge.basis), miss), with_sessions_joined(precedence))

    def _reads_of(self, reader: int) -> list[list[int]]:
        reads: list[list[int]] = self._reads[self._first_read[reader] : self._first_read[reader + 1]].tolist()
        return reads

    def _sources(self, reader: int) -> dict[int, tuple[int, int]]:
        """Return the transactions that one transaction read from, each with the key and the step of such a read."""
        sources: dict[int, tuple[int, int]] = {}
        for writer, _, key, step in self._reads_of(reader):
            if writer == NOBODY:
                continue
            if key in self._known.lists:
                writers = self._known.writers[key]
                sources.update(dict.fromkeys(writers[: writers.index(writer)], (key, step)))
            sources[writer] = key, step
        self._graph.budget.spend(2 + len(sources))
        return sources

    def _read_dependency(self, writer: int, reader: int, read: tuple[int, int]) -> Dependency:
        key, step = read
        return Dependency(writer, reader, Relation.WR, self._known.keys[key], step)


class DirectVisibility(Visibility):
    """A transaction sees those that it reads from, and its predecessors in session order."""

    def _seen_writers(self) -> Iterator[tuple[Numbers, Numbers]]:
        pairs: list[int] = []
        keys: list[int] = self._keys.tolist()

        def reads_by_key(reader: int) -> dict[int, list[int]]:
            reads: dict[int, list[int]] = {}
            for read in range(self._first_read[reader], self._first_read[reader + 1]):
                reads.setdefault(keys[read], []).append(read)
            return reads

        written_keys = list(map(frozenset, self._written_keys))
        for reader in range(len(written_keys)):
            reads = reads_by_key(reader)
            read_keys = frozenset(reads)
            for writer in self._sources(reader):
                for key in read_keys & written_keys[writer]:
                    for read in reads[key]:
                        pairs += writer, read
            if len(pairs) > _BATCH_SIZE:
                yield np.array(pairs[::2]), np.array(pairs[1::2])
                pairs.clear()
        if self._sessions is not None:
            for writer, reader, key in self._sessions.latest_writers(reads_by_key, written_keys.__getitem__):
                pairs += [number for read in reads_by_key(reader)[key] for number in (writer, read)]
        yield np.array(pairs[::2], np.int64), np.array(pairs[1::2], np.int64)

    def _chain(self, writer: int, reader: int) -> tuple[Dependency, ...]:
        read = self._sources(reader).get(writer)
        return (self._read_dependency(writer, reader, read) if read else Dependency(writer, reader, Relation.SESSION),)


class CausalVisibility(Visibility):
    """A transaction also sees whatever those transactions saw.

    The sessions are split into totally ordered chains. A vector clock counts how much of each chain a transaction sees,
    and only the last writer of a key in that prefix needs an edge.
    """

    @cached_property
    def _predecessors(self) -> list[list[int]]:
        """The immediate predecessors of each transaction in its session."""
        predecessors: list[list[int]] = [[] for _ in self._written_keys]
        for earlier, later in self._sessions.pairs if self._sessions else ():
            predecessors[later].append(earlier)
        return predecessors

    def _chains(self, order: list[int]) -> list[list[int]]:
        """Split the committed transactions into chains in session order, and return those with a write."""
        by_last: dict[int, list[int]] = {}
        for transaction in filter(self._known.committed.__getitem__, order):
            extended = next((earlier for earlier in self._predecessors[transaction] if earlier in by_last), NOBODY)
            by_last[transaction] = by_last.pop(extended, [])
            by_last[transaction].append(transaction)
        return [chain for chain in by_last.values() if any(map(self._written_keys.__getitem__, chain))]

    def _seen_writers(self) -> Iterator[tuple[Numbers, Numbers]]:
        order: list[int] = self._graph.commit_order().tolist()
        parents = [np.array([*self._sources(one), *self._predecessors[one]], np.int32) for one in range(len(order))]
        chains = self._chains(order)
        for first in range(0, len(chains), _CHAINS_PER_PASS):
            batch = chains[first : first + _CHAINS_PER_PASS]
            self._graph.budget.spend(4 * len(order) + len(batch) * len(self._reads) // 50)
            clocks = np.zeros((len(order) + 1, len(batch)), np.int32)  # The last row is that of `NOBODY`.
            places = {one: (column, rank) for column, chain in enumerate(batch) for rank, one in enumerate(chain, 1)}
            for transaction in order:
                clocks[transaction] = clocks[parents[transaction]].max(axis=0, initial=0)
                if transaction in places:
                    column, rank = places[transaction]
                    clocks[transaction, column] = rank
            found = [self._last_writers(chain, clocks[:, column].copy()) for column, chain in enumerate(batch)]
            yield np.concatenate([seen for seen, _ in found]), np.concatenate([reads for _, reads in found])

    def _last_writers(self, chain: list[int], seen: Numbers) -> tuple[Numbers, Numbers]:
        """Return the last writer in a chain that each read sees, unless the writer of its version saw that one too.

        Args:
            chain: transactions in session order.
            seen: the length of the prefix of the chain that each transaction sees, including itself.
        """
        base = len(chain) + 1
        writes = np.sort([key * base + rank for rank, one in enumerate(chain, 1) for key in self._written_keys[one]])
        reads = np.flatnonzero(seen[self._readers] > seen[self._writers])
        members = np.array([NOBODY, *chain])
        prefix = seen[self._readers[reads]]
        prefix -= members[prefix] == self._readers[reads]
        starts = self._keys[reads].astype(np.int64) * base
        index = np.searchsorted(writes, starts + prefix, side="right") - 1
        ranks = writes[index] - starts  # negative for the write of another key
        is_news = (index >= 0) & (ranks > seen[self._writers[reads]])
        return members[ranks[is_news]], reads[is_news]

    def _chain(self, writer: int, reader: int) -> tuple[Dependency, ...]:
        """Search backwards for a chain with few reads."""
        position = self._graph.position
        onward: dict[int, Dependency | None] = {}
        queue: deque[tuple[int, Dependency | None]] = deque([(reader, None)])
        while writer not in onward:
            transaction, edge = queue.popleft()
            if transaction in onward or position[transaction] < position[writer]:
                continue
            onward[transaction] = edge
            for source, read in self._sources(transaction).items():
                queue.append((source, self._read_dependency(source, transaction, read)))
            for earlier in self._predecessors[transaction]:
                queue.appendleft((earlier, Dependency(earlier, transaction, Relation.SESSION)))
        chain = []
        while (edge := onward[writer]) is not None:
            chain.append(edge)
            writer = edge.target
        return with_sessions_joined(chain)
