"""Looks for a liveness violation at drift 0, before a long search with drift.

A small drift lets periodic timers slide past each other, which multiplies the zones and lengthens lassos. A clock that
may drift may also keep perfect time, so a lasso at drift 0 is a counterexample. Nothing else carries over, and a failed
attempt leaves no trace in the result.
"""

import time
from collections.abc import Callable, Mapping
from dataclasses import replace

from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.engines.merging import FINISHED, not_searched
from dscheck.model.system import System
from dscheck.results.verdict import Outcome
from dscheck.search.cycle_schedule import FIRST_CYCLE_CHECK
from dscheck.search.exploration import Exploration, Violation
from dscheck.verdicts.expectations import expected_steps
from dscheck.verdicts.running_check import RunningCheck

SMALL = 1_000  # states with drift before any attempt, and of the first attempt
LARGE = 20_000  # states of the attempt before a larger search
MAX_SHORT_LASSO = 30  # steps

Search = Callable[[RunningCheck], Exploration]


class _Refuted(Exception):
    """A lasso at drift 0 has decided the check."""


class DriftFreeLassos:
    """The attempts for one check. `without_drift` lowers it at drift 0, or returns None if that is impossible.

    Attributes:
        found: The confirmed lassos. If there are any, one of them decides the check.
    """

    def __init__(self, check: RunningCheck, without_drift: Callable[[], System | None]) -> None:
        self.found: Mapping[str, Violation] = {}
        self._check = check
        self._without_drift = without_drift
        self._budget = 0  # of the latest attempt
        self._is_exhausted = False  # whether a larger budget would find no more

    def search(
        self, search: Search, strategy: Callable[[Search], tuple[RunningCheck, Exploration]]
    ) -> tuple[RunningCheck, Exploration]:
        """Run `strategy`, with an attempt before its searches. The results omit the properties that are `found`."""
        check = self._check
        if not _may_try(check):
            return strategy(search)
        small = search(check.limited_to(SMALL))
        if small.end in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT} or _is_conclusive(check, small):
            return check, small

        def attempt_and_search(of: RunningCheck) -> Exploration:
            if of.system is not check.system:  # Deadlines have proved its liveness properties.
                return search(of)
            self._attempt(SMALL)
            if small.end in FINISHED:
                return small
            if of.limits.max_states is None or of.limits.max_states > LARGE:
                self._attempt(LARGE)
            return search(of)

        try:
            return strategy(attempt_and_search)
        except _Refuted:
            # The other properties get the states that a search with drift stores before a lasso can end it.
            others = replace(check, system=check.system.without_checking(self.found)).limited_to(FIRST_CYCLE_CHECK)
        try:
            return others, search(others)
        except LimitReached as limit:
            return others, not_searched(others.system, small, limit.end)

    def added_to(self, exploration: Exploration) -> Exploration:
        """Add the lassos to the result for the other properties."""
        if not self.found:
            return exploration
        seconds = time.monotonic() - self._check.start_time - self._check.lowering_seconds
        return replace(
            exploration,
            end=SearchEnd.FOUND if exploration.end is SearchEnd.MAX_STATES else exploration.end,
            statistics=replace(exploration.statistics, seconds=seconds),
            outcomes={**exploration.outcomes, **dict.fromkeys(self.found, Outcome.VIOLATED)},
            violations={**exploration.violations, **self.found},
        )

    def _attempt(self, budget: int) -> None:
        """Raise `_Refuted` if searches of at most `budget` states each find a lasso that decides the check."""
        if self._is_exhausted or budget <= self._budget or (system := self._without_drift()) is None:
            return
        self._budget = budget
        self._is_exhausted = True
        check = self._check.limited_to(budget)

        def search(variant: System) -> Exploration:
            result = check.search_again(variant)
            self._is_exhausted &= result.end in FINISHED
            return result

        liveness = replace(system, properties=tuple(prop for prop in system.properties if prop.instances))
        result = search(liveness)
        if result.violations:
            from dscheck.verdicts.clock_searches import with_confirmed_runs

            with check.finding_times():
                result = with_confirmed_runs(liveness, result, check.stops_at(), search)
        if result.end is SearchEnd.INTERRUPTED:
            raise KeyboardInterrupt
        lassos = {name: one for name, one in result.violations.items() if one.loop is not None}
        if any(map(check.stops_at(), lassos)):
            self.found = {name: replace(one, drift_free=system) for name, one in lassos.items()}
            raise _Refuted


def _may_try(check: RunningCheck) -> bool:
    """Lengths, alternative counterexamples and checkpoints refer to the system with drift."""
    options = check.options
    has_drift = bool(check.plan.configuration.durations.drift)
    may_decide = any(prop.instances and check.stops_at()(prop.name) for prop in check.system.properties)
    counts_steps = check.limits.max_depth is not None or expected_steps(check.plan.expectation) is not None
    is_local = options.native.checkpoint is None and options.native.cluster is None
    is_plain = options.counterexamples == 1 and options.search.kind != "guided"
    return has_drift and may_decide and is_local and is_plain and not counts_steps


def _is_conclusive(check: RunningCheck, result: Exploration) -> bool:
    """Return whether a search has finished, and its lassos are short and possible in real time."""
    lassos = [one for one in result.violations.values() if one.loop is not None]
    if result.end not in FINISHED or any(one.length > MAX_SHORT_LASSO for one in lassos):
        return False
    if not lassos:
        return True
    from dscheck.verdicts.timed_runs import has_times

    with check.finding_times():
        return all(has_times(check.system, one) for one in lassos)
