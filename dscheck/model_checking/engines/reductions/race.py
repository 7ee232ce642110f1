"""Runs the attempts at a proof in turns with the exact search, since either may be far larger or infinite.

The exact search runs once. At its pauses the current attempt resumes, until it has the states that are its due: that
is one *turn*. Every decision depends on counts, never on time.
"""

from collections.abc import Sequence
from contextvars import copy_context
from dataclasses import replace
from math import inf

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, SearchEnd, end_of
from dscheck.model_checking.engines.merging import merge, not_searched
from dscheck.model_checking.engines.reductions.attempts import Attempt, HeadStart, Order
from dscheck.model_checking.engines.reductions.interface import Explore, ProofLog, SearchProblem
from dscheck.model_checking.engines.thresholds import LEADING_DEPTH, LEADING_SHARE, WIDE_LEVEL
from dscheck.model_checking.engines.turns import Extent, Turn, TurnOver
from dscheck.model_checking.search.exploration import Exploration


class Race:
    """The searches of one problem. `close` frees those that are paused."""

    def __init__(self, order: Order, explore: Explore, log: ProofLog) -> None:
        self._order = order
        self._explore = explore
        self._log = log
        self._outside = copy_context()  # The analyses of the order must not report to the pacer of the exact search.
        self._searches: list[_AbstractSearch] = []
        self._current: _AbstractSearch | HeadStart | None = None
        self._has_attempts = True
        self._proof: Attempt | None = None
        self._exact_turn = Turn(self._at_exact_level)
        self._exact_levels: list[Extent] = []

    @property
    def attempts(self) -> list[Attempt]:
        """The attempts that have begun."""
        return [search.attempt for search in self._searches]

    def run(self, problem: SearchProblem) -> tuple[Attempt | None, Exploration | None]:
        """Search until an attempt proves, the exact search of `problem` decides, or all have reached a limit.

        A further call continues with the next attempt.

        Returns:
            The attempt that has proved, and the exact result. At least one of them is present.

        Raises:
            KeyboardInterrupt: the user or a limit ended the check before any search began.
        """
        self._proof = None
        exact = None
        try:
            self._take_turn(0)
            if self._proof is not None:
                return self._proof, None
            if not self._has_attempts:
                return None, self._explore(problem)
            self._exact_turn.shares_memory = True
            exact = self._explore(replace(problem, turn=self._exact_turn))
            lacked_memory = self._exact_turn.shares_memory and exact.end is SearchEnd.MAX_MEMORY
            self._exact_turn.shares_memory = False
            if exact.end in {SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY} and not exact.violations:
                self._take_turn(inf)
            if lacked_memory and self._proof is None:
                self.close()
                exact = merge(exact, self._explore(problem))
        except KeyboardInterrupt as interrupt:
            if exact is not None:
                return None, replace(exact, end=end_of(interrupt))
            results = [attempt.result for attempt in self.attempts if attempt.result is not None]
            if not results:
                raise
            return None, not_searched(problem.system, results[-1], end_of(interrupt))
        return self._proof, exact

    def close(self) -> None:
        """Free the paused searches."""
        for search in self._searches:
            search.turn.close()

    def _at_exact_level(self, exact: Extent) -> None:
        self._exact_levels.append(exact)
        if isinstance(self._current, _AbstractSearch) and not self._current.extend_allowance(self._exact_levels):
            return
        self._take_turn(exact.states)
        if self._proof is not None:
            raise LimitReached(SearchEnd.FOUND)
        self._exact_turn.shares_memory = self._has_attempts

    def _take_turn(self, exact_states: float) -> None:
        """Run the attempts until one proves or waits for the exact search, which has `inf` states once it is over.

        Raises:
            KeyboardInterrupt: the exact search must end.
        """
        while self._proof is None:
            current = self._current = self._current or self._next()
            if current is None:
                self._has_attempts = False
                self.close()
                return
            if isinstance(current, HeadStart):
                if exact_states < current.states:
                    return
            else:
                if exact_states == inf:
                    current.allowed = inf
                self._resume(current)
                if current.attempt.is_paused and not current.gives_way:
                    return
            self._current = None

    def _next(self) -> _AbstractSearch | HeadStart | None:
        item = self._outside.run(lambda: next(self._order, None))
        if not isinstance(item, Attempt):
            return item
        for search in self._searches:
            if search.attempt is item:
                return search
        self._searches.append(_AbstractSearch(item, len(self._searches) + 1))
        return self._searches[-1]

    def _resume(self, search: _AbstractSearch) -> None:
        attempt = search.attempt
        title = f"the proof with {', '.join(attempt.reductions)}"
        attempt.has_begun = True
        try:
            result = self._explore(search.problem)
        except Refused as reason:  # For example, a state has too many timestamps to rank.
            search.turn.close()
            attempt.result = None
            attempt.is_paused = False
            self._log.decisions.append(f"{title} cannot be searched: {reason}")
            if attempt.is_basic:
                self._log.refusals.update(dict.fromkeys(attempt.reductions, str(reason)))
            return
        attempt.result = result
        attempt.is_paused = search.turn.suspended is not None
        self._log.decisions.append(f"{title} {_progress_of(attempt)} after {result.statistics.states:,} states")
        if attempt.has_proved:
            self._proof = attempt
        if result.end.forbids_restart:
            raise LimitReached(result.end)
        may_fit_alone = result.end is SearchEnd.MAX_MEMORY and self._exact_turn.shares_memory
        if may_fit_alone and not search.exact_leads:
            raise LimitReached(result.end)


def _progress_of(attempt: Attempt) -> str:
    if attempt.has_proved:
        return "succeeded"
    if attempt.has_violation:
        return "failed"
    return "paused" if attempt.is_paused else "was stopped"


class _AbstractSearch:
    """The turns of one attempt.

    Attributes:
        problem: its search begins or resumes the attempt, for one turn.
        allowed: the states at which that turn ends.
        exact_leads: whether the exact search seems to be the smaller one.
    """

    def __init__(self, attempt: Attempt, number: int) -> None:
        self.attempt = attempt
        self.turn = Turn(self._at_level)
        folder = None if attempt.is_basic else f"proof-{number}"
        abstract = replace(
            attempt.problem, is_abstract=True, reductions=(*attempt.problem.reductions, *attempt.reductions)
        )
        self.problem = replace(abstract, stop_at=lambda _: True, turn=self.turn, folder=folder)
        self.allowed: float = attempt.turns.trial or attempt.turns.first
        self.exact_leads = False
        self._levels = [Extent(0, 0, 0)]

    @property
    def _reached(self) -> Extent:
        return self._levels[-1]

    @property
    def _is_turn_over(self) -> bool:
        return self._reached.expected_states > self.allowed

    @property
    def gives_way(self) -> bool:
        """Whether the search has outgrown `Attempt.pause_after`."""
        if self.attempt.pause_after is None or self._reached.states <= self.attempt.pause_after:
            return False
        is_wide = self._reached.queue >= WIDE_LEVEL * self._reached.states
        return is_wide or self._is_turn_over or not self.attempt.pauses_only_if_wide

    def _at_level(self, extent: Extent) -> None:
        self._levels.append(extent)
        self.attempt.extent = extent
        if self.gives_way or self._is_turn_over:
            raise TurnOver

    def extend_allowance(self, exact_levels: Sequence[Extent]) -> bool:
        """Allow the search more states if its turn has come. Return whether it has."""
        sizes = self.attempt.turns
        exact = exact_levels[-1]
        if exact.expected_states <= self.allowed:
            return False
        if sizes.min_gain is not None:
            depth = min(exact.depth, self._reached.depth)
            self.exact_leads = _states_at(exact_levels, depth) < sizes.min_gain * _states_at(self._levels, depth)
        if sizes.trial is not None and self.allowed <= sizes.first:
            self.exact_leads |= exact.depth >= LEADING_DEPTH * self._reached.depth
        if self.exact_leads:
            share = exact.states / LEADING_SHARE
            if share < max(2 * self.allowed, self._reached.expected_states):
                return False
            self.allowed = share
        elif exact == self._reached:  # Nothing has been merged, so both searches do the same work.
            self.allowed *= sizes.growth**3
        elif self.allowed < sizes.first:
            self.allowed = sizes.first
        else:
            self.allowed *= sizes.growth
        return True


def _states_at(levels: Sequence[Extent], depth: int) -> int:
    return max((level.states for level in levels if level.depth <= depth), default=0)
