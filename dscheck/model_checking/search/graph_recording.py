"""Records the state graph with its fairness obligations, for liveness checking.

Obligations are numbered as they are found. There are few distinct sets of them, so each state and transition
stores only the index of a set.
"""

from array import array
from collections.abc import Iterator

from dscheck.model_checking.model.layout import State
from dscheck.model_checking.search.fair_cycles import StepGraph
from dscheck.model_checking.search.obligation_numbers import ObligationNumbers, ObligationSets
from dscheck.model_checking.search.queries import Fairness
from dscheck.model_checking.search.stepper import Edge
from dscheck.model_checking.semantics.fairness import KeyedObligation
from dscheck.model_checking.semantics.normalise import shifted_clocks


class FairGraphBuilder:
    """Builds the graph during a search.

    Attributes:
        graph: The graph of the states that have been closed.
        rules: The rule of each transition.
        numbers: The numbering of the obligations.
        truncated: The states at the depth limit that have transitions, which the graph omits.
    """

    def __init__(self, fairness: Fairness) -> None:
        self.rules = array("i")
        self.numbers = ObligationNumbers(fairness)
        self.truncated: list[int] = []
        self._fairness = fairness
        self._sets = ObligationSets()
        self._pieces: dict[
            tuple[KeyedObligation, ...], int
        ] = {}  # Caches the set index for the obligations of a transition.
        self._first = array("q", [0])
        self._targets = array("q")
        self._takes = array("i")
        self._enabled = array("i")
        self._moves = array("i")
        self._pending: Iterator[tuple[KeyedObligation, ...]] = iter(())
        self.graph = StepGraph(
            self._first,
            self._targets,
            self._takes,
            self._moves,
            self._enabled,
            self._sets.listed,
            self.numbers.strong,
            self.numbers.clocks,
        )

    def open(self, edges: list[Edge], per_edge: list[tuple[KeyedObligation, ...]]) -> None:
        """Start the next state. `add` must then be called for each of its `edges` that does not fail."""
        self._pending = (
            edge_obligations for edge, edge_obligations in zip(edges, per_edge, strict=True) if edge[1] is not None
        )
        obligations = self._fairness.obligations
        enabling = (one for edge_obligations in per_edge for one in edge_obligations if obligations[one[0]].enables)
        self._enabled.append(self._sets.of(self.numbers.of(one) for one in enabling))

    def add(self, rule: int, target: int, raw: State, successor: State) -> None:
        """Add the next transition. `raw` is its successor before normalisation."""
        self.rules.append(rule)
        self._targets.append(target)
        obligations = next(self._pending)
        taken = self._pieces.get(obligations)
        if taken is None:
            taken = self._pieces[obligations] = self._sets.of(map(self.numbers.of, obligations))
        self._takes.append(taken)
        self._moves.append(0 if raw == successor else self._moved(raw))

    def close(self) -> None:
        """Finish the current state."""
        self._first.append(len(self._targets))

    def add_at_depth_limit(self, edges: list[Edge], per_edge: list[tuple[KeyedObligation, ...]]) -> None:
        """Add a state without its transitions. Its enabled obligations decide whether a run may stutter there."""
        if edges:
            self.truncated.append(len(self.graph))
        self.open(edges, per_edge)
        self.close()

    def _moved(self, raw: State) -> int:
        clocks = self._fairness.clocks
        return 1 if len(clocks) == 1 else shifted_clocks(self._fairness.layout, clocks, raw)
