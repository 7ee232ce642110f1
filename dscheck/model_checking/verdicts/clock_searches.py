"""The searches that follow if a run of a system with clocks cannot be confirmed in real time.

1. After a lasso, search only for cycles on which time diverges.
2. Raise the precision, and start again, up to `MAX_DOUBLINGS` times.
3. Search at drift 0, where timers and sums cannot disagree.

The first two keep all real runs, so they can also prove. The last contributes only counterexamples and witnesses.
Every run is confirmed as a run of the original system, and a property whose runs all fail is unknown.
"""

from collections.abc import Callable
from dataclasses import replace

from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.model_checking.model.clock_variants import more_precise, with_diverging_time, with_oldest_copies_delivered
from dscheck.model_checking.model.lowering.fairness import takes_message_with_times
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration, Violation
from dscheck.model_checking.semantics.replay import Schedule, replay
from dscheck.model_checking.verdicts.timed_runs import (
    ONE_CLOCK,
    doubt_about_fairness,
    has_times,
    in_real_time,
    is_maximal,
    shows_in_real_time,
)
from dscheck.model_checking.verdicts.variant_runs import translated_runs, translated_violations
from dscheck.results.verdict import Outcome

MAX_DOUBLINGS = 3
_WIDENED = "the search forgets the exact distance of times that are far apart"
_ONE_RATE = (
    "the search lets timers and sums such as `now + TTL` drift separately, although they share one clock; "
    "count them from one stored reading, as in `start t until began + tries * PERIOD`"
)
_TOO_LARGE = (
    "a limit ended the search for a cycle on which time passes; raise it, or state a deadline, as in `P ~> Q within D`"
)
_NO_PERIOD = "no times were found with which the cycle repeats forever; try a deadline, as in `P ~> Q within D`"


def with_confirmed_runs(
    system: System,
    first: Exploration,
    stops_at: Callable[[str], bool],
    search: Callable[[System], Exploration],
    without_drift: Callable[[], System | None] = lambda: None,
) -> Exploration:
    """Like `timed_runs.in_real_time`, for any timed system. `without_drift` lowers it at drift 0 if it has one."""
    assert system.timing is not None
    if not system.timing.clocks:
        return in_real_time(system, first, stops_at, search)
    return _Searches(system, first, stops_at, search).run(without_drift)


class _Searches:
    def __init__(
        self,
        system: System,
        first: Exploration,
        stops_at: Callable[[str], bool],
        search: Callable[[System], Exploration],
    ) -> None:
        self._system = system
        self._stops_at = stops_at
        self._explore = search
        self._latest = first  # of the searches for all properties
        self._seconds = first.statistics.seconds
        self._ended: SearchEnd | None = None  # why no further search may begin
        self._violations: dict[str, Violation] = {}
        self._witnesses: dict[str, Schedule] = {}
        self._proved: set[str] = set()  # the liveness properties that hold if time diverges
        self._unfair: dict[str, str] = {}  # why the latest lasso of a property is unfair
        self._is_too_large = False  # whether a limit has ended the search for cycles on which time diverges
        self._note_end(first)

    def run(self, without_drift: Callable[[], System | None]) -> Exploration:
        """Run all searches. Raise `LimitReached` if a limit interrupts them before a violation is confirmed."""
        try:
            self._confirm(self._system, self._latest)
            self.refine()
            if not self.is_over() and (steady := without_drift()):
                self.take_runs_from(steady)
            if not self.is_over():
                self.look_beyond_lassos()
        except LimitReached as limit:
            if not self._violations:
                raise
            self._ended = limit.end
        return self.result()

    def is_over(self) -> bool:
        """Return whether another search would be useless, or must not begin."""
        return not self._missing() or self._must_stop()

    def refine(self) -> None:
        """Run the searches that keep all real runs."""
        searched = self._system
        doublings = 0
        while not self.is_over():
            if any(self._is_lasso(name) for name in self._missing()):
                self._search_diverging(searched)
                if self._is_too_large:
                    return
                searched = searched.without_checking({*self._proved, *self._violations})
            if self._missing():
                if doublings == MAX_DOUBLINGS:
                    return
                searched = more_precise(searched)
                doublings += 1
            elif self._latest.end is SearchEnd.EXHAUSTED:
                return
            if not self._must_stop():
                self._latest = self._search(searched)
                self._confirm(searched, self._latest)

    def take_runs_from(self, variant: System) -> None:
        """Add the counterexamples and witnesses of a variant that lacks some runs."""
        variant = variant.without_checking({*self._proved, *self._violations})
        self._confirm(variant, with_confirmed_runs(variant, self._search(variant), self._stops_at, self._search))

    def look_beyond_lassos(self) -> None:
        """If an unconfirmed lasso has ended the search early, look for runs of the other properties."""
        lassos = set(filter(self._is_lasso, self._missing()))
        if lassos and self._latest.end in {SearchEnd.FOUND, SearchEnd.CUTOFF}:
            self.take_runs_from(self._system.without_checking(lassos))

    def result(self) -> Exploration:
        """Return the latest search for all properties, with what the others have added."""
        latest = self._latest
        missing = sorted(self._missing())
        # Only a complete search shows whether a failure or a constraint has cut runs off.
        proved = Outcome.HOLDS if latest.end is SearchEnd.EXHAUSTED else Outcome.UNKNOWN
        return replace(
            latest,
            end=self._ended or latest.end,
            statistics=replace(latest.statistics, seconds=self._seconds),
            violations=self._violations,
            witnesses=self._witnesses,
            outcomes={
                **latest.outcomes,
                **dict.fromkeys(missing, Outcome.UNKNOWN),
                **dict.fromkeys(self._proved, proved),
                **dict.fromkeys(self._witnesses, Outcome.HOLDS),
                **dict.fromkeys(self._violations, Outcome.VIOLATED),
            },
            unconfirmed={name: self._doubt(name) for name in missing},
        )

    def _must_stop(self) -> bool:
        return self._ended is not None or any(map(self._stops_at, self._violations))

    def _missing(self) -> set[str]:
        """Return the properties that have only unconfirmed runs."""
        claimed = {*self._latest.violations, *self._latest.witnesses}
        return claimed - {*self._violations, *self._witnesses, *self._proved}

    def _is_lasso(self, name: str) -> bool:
        violation = self._latest.violations.get(name)
        return violation is not None and violation.loop is not None

    def _search(self, variant: System) -> Exploration:
        found = self._explore(variant)
        self._seconds += found.statistics.seconds
        self._note_end(found)
        return found

    def _note_end(self, found: Exploration) -> None:
        if found.end in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT}:
            self._ended = found.end

    def _search_diverging(self, searched: System) -> None:
        diverging = with_diverging_time(searched.without_checking(self._violations))
        found = self._search(diverging)
        self._confirm(diverging, found)
        self._is_too_large = found.end in {SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY, SearchEnd.TIMEOUT}
        self._proved |= {prop.name for prop in diverging.properties if found.outcomes[prop.name] is Outcome.HOLDS}
        may_starve = self._missing() & self._unfair.keys() and any(map(takes_message_with_times, searched.rules))
        if may_starve and not self._must_stop():
            fairer = with_oldest_copies_delivered(diverging)
            self._confirm(fairer, self._search(fairer))

    def _confirm(self, variant: System, found: Exploration) -> None:
        """Keep the first real run of each property."""
        system = self._system
        for name, violation in found.violations.items():
            real = filter(self._is_real, translated_violations(system, variant, violation))
            if name not in self._violations and (confirmed := next(real, None)):
                self._violations[name] = confirmed
        for name, witness in found.witnesses.items():
            runs = translated_runs(system, variant, witness)
            possible = (run for run in runs if shows_in_real_time(system, replay(system, run)))
            if name not in self._witnesses and (schedule := next(possible, None)):
                self._witnesses[name] = schedule

    def _is_real(self, violation: Violation) -> bool:
        system = self._system
        self._unfair.pop(violation.property, None)
        if not has_times(system, violation):
            return False
        if doubt := doubt_about_fairness(system, violation):
            self._unfair[violation.property] = doubt
            return False
        return violation.loop is None or is_maximal(system, violation)

    def _doubt(self, name: str) -> str:
        if self._is_lasso(name):
            return self._unfair.get(name, _TOO_LARGE if self._is_too_large else _NO_PERIOD)
        assert self._system.timing is not None
        durations = self._system.timing.durations
        if not durations.monotonic.isdisjoint(durations.drift):
            return f"{_WIDENED}, or {_ONE_RATE}"
        return f"{_WIDENED}, or {ONE_CLOCK}" if durations.drift else _WIDENED
