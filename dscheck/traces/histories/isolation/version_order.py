"""Searches for an order of the open versions that keeps the dependency graph acyclic.

The problem is NP-complete (Papadimitriou 1979), but the order in which transactions completed, or else the order of
the pruned graph, is almost right in practice. The search therefore reads the graph's topological order as an
execution, and only decides the order of two versions where that execution is invalid. It succeeds when the whole
execution is valid.

After a conflict it reverses the latest guess involved and keeps all unrelated ones (dynamic backtracking;
Ginsberg 1993).
"""

from collections.abc import Iterator, Sequence
from itertools import count, pairwise
from math import inf

from dscheck.base.limits import BudgetExhausted
from dscheck.traces.events.progress import report_progress
from dscheck.traces.histories.isolation.anomalies import NO_STEP, NOBODY, Cycle, Relation, mildness
from dscheck.traces.histories.isolation.graph import Choice, Edge, LevelGraph

_Guesses = frozenset[int]
_GUESSES_BETWEEN_REPORTS = 2_000


class VersionOrderSearch:
    """One search on a graph whose known dependencies are acyclic. It may spend `max_work` units of the budget."""

    def __init__(self, graph: LevelGraph, max_work: float = inf) -> None:
        self._graph = graph
        self._budget = graph.budget
        self._max_spent = graph.budget.spent + max_work
        self._readers = {versions.key: versions.readers for versions in graph.known.open_versions}
        self._guess_numbers = count(1)
        self._reasons: dict[Choice, _Guesses] = {}  # the guesses that imply each current choice
        self._consequences: dict[int, list[Choice]] = {}  # for each guess, its own choice and those that it implied
        self._cycles: list[list[Edge]] = []  # the cycles met during the latest decision

    def run(self) -> Cycle | None:
        """Return None if there is a valid order, or else one of the cycles that cannot all be avoided.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        is_valid = False
        while not is_valid:
            is_valid = True
            for choice in self._invalid_neighbours():
                is_valid = False
                if not self._decide(choice):
                    return self._mildest_cycle()
        return None

    def refute(self, choices: Sequence[Choice]) -> Cycle:
        """Return a cycle that cannot be avoided, given choices that are each necessary but together close a cycle."""
        for choice in choices:
            if self._assume(choice, frozenset()) is not None:
                self._assume(_reversed(choice), frozenset())
                break
        return self._mildest_cycle()

    def cycle_of(self, commit_order: Sequence[int]) -> Cycle | None:
        """Return a cycle of the version order that follows an order of all commits, if it has one."""
        ranks = {transaction: rank for rank, transaction in enumerate(commit_order)}
        for key, readers in self._readers.items():
            for earlier, later in pairwise(sorted(readers, key=ranks.__getitem__)):
                if self._assume((key, earlier, later), frozenset()) is not None:
                    return self._mildest_cycle()
        return None

    def _mildest_cycle(self) -> Cycle:
        """Return the latest cycle that the most levels permit, so that its name does not overstate the anomaly."""
        cycles = map(self._graph.dependencies_of, self._cycles)
        return max(cycles, key=lambda cycle: (mildness(cycle), -len(cycle)))

    def _invalid_neighbours(self) -> Iterator[Choice]:
        """Yield consecutive versions whose dependencies contradict the topological order."""
        position = self._graph.position
        offset = self._graph.snapshot_offset
        for key, readers in self._readers.items():
            self._budget.spend(len(readers))
            for earlier, later in pairwise(sorted(readers, key=position.__getitem__)):
                commit = position[later]
                if position[earlier] > commit:
                    continue  # A decision of this pass has moved them, so there will be another pass.
                overlap = position[earlier] > position[later + offset]
                if overlap or any(position[reader + offset] > commit for reader in readers[earlier]):
                    yield key, earlier, later

    def _decide(self, choice: Choice) -> bool:
        """Order two versions, revising earlier guesses if necessary. Return False if no version order is valid."""
        _, earlier, later = choice
        if self._graph.times[earlier] > self._graph.times[later]:
            choice = _reversed(choice)
        guess = next(self._guess_numbers)
        if guess % _GUESSES_BETWEEN_REPORTS == 0:
            report_progress("version orders tried", guess)
        self._cycles.clear()
        self._consequences[guess] = []
        conflict = self._assume(choice, frozenset({guess}))
        while conflict:
            latest = max(conflict)
            conflict = self._assume(_reversed(self._retract(latest)), conflict - {latest})
        return conflict is None

    def _assume(self, choice: Choice, reason: _Guesses) -> _Guesses | None:
        """Add the edges of a choice. If they close a cycle, add none, and return the guesses that are to blame."""
        edges = self._edges(choice)
        self._budget.spend(4 * len(edges) + len(reason))
        if self._budget.spent > self._max_spent:
            raise BudgetExhausted
        for guess in reason:
            self._consequences[guess].append(choice)
        for index, edge in enumerate(edges):
            cycle = self._graph.add(edge)
            if cycle is not None:
                for added in edges[:index]:
                    self._graph.remove(added)
                self._cycles.append(cycle)
                others = [step.choice for step in cycle if step.choice is not None and step.choice != choice]
                return reason.union(*(self._reasons[other] for other in others))
        self._reasons[choice] = reason
        return None

    def _retract(self, guess: int) -> Choice:
        """Undo a guess and all that it implied, and return the choice that was guessed."""
        consequences = self._consequences.pop(guess)
        for choice in consequences:
            if guess in self._reasons.get(choice, ()):
                del self._reasons[choice]
                for edge in self._edges(choice):
                    self._graph.remove(edge)
        return consequences[0]

    def _edges(self, choice: Choice) -> list[Edge]:
        key, earlier, later = choice
        offset = self._graph.snapshot_offset
        edges = [Edge(earlier, later + offset, Relation.WW, key, NO_STEP, NOBODY, choice)]
        for reader, step in self._readers[key][earlier].items():
            if reader != later:
                edges.append(Edge(reader + offset, later, Relation.RW, key, step, NOBODY, choice))
        return edges


def _reversed(choice: Choice) -> Choice:
    key, earlier, later = choice
    return key, later, earlier
