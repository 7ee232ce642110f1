"""Runs the searches of an abstraction and of its system in turns, since either may be far larger or infinite.

The exact search runs once. At its pauses the abstract search resumes, until it has the states that are its due. Every
decision depends on counts, never on time.
"""

from dataclasses import replace
from math import inf

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.base.record import record
from dscheck.engines.merging import merge
from dscheck.engines.reductions.interface import Explore, SearchProblem
from dscheck.engines.turns import Extent, Turn, TurnOver
from dscheck.search.exploration import Exploration

LEADING_DEPTH = 4 / 3  # of the exact search over the abstract one, with as many states; then the former goes first
LEADING_SHARE = 16  # exact states per abstract state from then on; one with ranks takes two to three times as long


@record
class TurnSizes:
    """The numbers of states at which the abstract search waits for the exact one to catch up.

    Attributes:
        growth: the ratio of each later size to the one before.
        trial: a size before the `first`. If there is one, the depths of the searches are compared at both.
    """

    first: int
    growth: int
    trial: int | None = None


def is_proof(result: Exploration) -> bool:
    """Whether an abstract search has ended without any violation."""
    return result.end is SearchEnd.EXHAUSTED and result.only_abstract is not None


class Race:
    """The two searches of one problem.

    Attributes:
        abstract: the problem whose search begins or resumes the abstract search, for one turn.
    """

    def __init__(self, exact: SearchProblem, abstract: SearchProblem, sizes: TurnSizes) -> None:
        self._abstract_turn = Turn(self._at_abstract_level)
        self.abstract = replace(abstract, turn=self._abstract_turn)
        self._exact = exact
        self._sizes = sizes
        self._allowed: float = sizes.trial or sizes.first  # abstract states
        self._reached = Extent(0, 0, 0)  # by the abstract search
        self._exact_leads = False

    def run(self, abstract: Exploration, explore: Explore) -> tuple[Exploration, Exploration | None]:
        """Continue after the first abstract turn, until a search decides or both have reached a limit.

        Returns:
            The last abstract result, and the exact one unless the first turn has ended the abstract search.
        """
        if self._abstract_turn.suspended is None:
            return abstract, None

        def resume_abstract() -> None:
            nonlocal abstract
            try:
                abstract = explore(self.abstract)
            except Refused:  # A state has too many timestamps to rank.
                self._abstract_turn.close()

        def at_exact_level(exact: Extent) -> None:
            if not exact_turn.shares_memory or not self._extend_allowance(exact):
                return
            resume_abstract()
            if is_proof(abstract):
                raise LimitReached(SearchEnd.FOUND)
            if abstract.end in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT}:
                raise LimitReached(abstract.end)
            if abstract.end is SearchEnd.MAX_MEMORY and not self._exact_leads:  # It may fit alone.
                raise LimitReached(abstract.end)
            exact_turn.shares_memory = self._abstract_turn.suspended is not None

        exact_turn = Turn(at_exact_level, shares_memory=True)
        try:
            exact = explore(replace(self._exact, turn=exact_turn))
            lacked_memory = exact_turn.shares_memory and exact.end is SearchEnd.MAX_MEMORY
            is_undecided = exact.end in {SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY} and not exact.violations
            if exact_turn.shares_memory and is_undecided and not is_proof(abstract):
                self._allowed = inf
                resume_abstract()
        finally:
            self._abstract_turn.close()
        if lacked_memory and not is_proof(abstract):
            exact = merge(exact, explore(self._exact))
        elif abstract.end in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT} and is_undecided:
            exact = replace(exact, end=abstract.end)
        return abstract, exact

    def _at_abstract_level(self, extent: Extent) -> None:
        self._reached = extent
        if extent.expected_states > self._allowed:
            raise TurnOver

    def _extend_allowance(self, exact: Extent) -> bool:
        """Allow the abstract search more states if its turn has come. Return whether it has."""
        sizes = self._sizes
        if exact.expected_states <= self._allowed:
            return False
        if sizes.trial is not None and self._allowed <= sizes.first:
            self._exact_leads |= exact.depth >= LEADING_DEPTH * self._reached.depth
        if self._exact_leads:
            share = exact.states / LEADING_SHARE
            if share < max(2 * self._allowed, self._reached.expected_states):
                return False
            self._allowed = share
        elif exact == self._reached:  # Nothing has been merged, so both searches do the same work.
            self._allowed *= sizes.growth**3
        elif self._allowed < sizes.first:
            self._allowed = sizes.first
        else:
            self._allowed *= sizes.growth
        return True
