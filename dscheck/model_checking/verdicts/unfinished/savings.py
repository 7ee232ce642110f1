"""Measures whether a change makes a check smaller, so that no advice is printed that the compiler or a search refutes.

The changed spec is searched at its full size, and if that does not finish soon, under ever tighter bounds. The first
search that finishes is compared with one of the unchanged spec under the same bounds.
"""

from collections.abc import Iterator
from contextlib import suppress

from dscheck.base.diagnostics import SpecError
from dscheck.base.interruption import is_interrupted
from dscheck.base.limits import Deadline, SearchEnd, for_at_most
from dscheck.base.options import Limits, NativeOptions
from dscheck.base.record import record
from dscheck.model_checking.engines.merging import FINISHED
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.verdicts.expectations import depth_bound, expected_property, without_releases
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.unfinished.bounds import Bounds, Lower, bounded_check, combined
from dscheck.model_checking.verdicts.unfinished.causes import Cause, Causes
from dscheck.model_checking.verdicts.unfinished.initial_states import limit_initial_states

_MAX_STATES = 100_000  # of a search of the changed spec
_MIN_FACTOR = 1.5  # by which a change must divide the states


@record
class Saving:
    """The states of a check with and without a change.

    Attributes:
        is_lower_bound: Whether the search without the change did not finish.
        is_bounded: Whether both searches had further bounds.
    """

    before: int
    after: int
    is_lower_bound: bool
    is_bounded: bool

    @property
    def text(self) -> str:
        """A sentence for the report."""
        trial = "a trial of a smaller instance" if self.is_bounded else "a trial"
        before = f"over {self.before:,}" if self.is_lower_bound else f"{self.before:,}"
        return f"In {trial}, that took {self.after:,} states instead of {before}"


class Savings:
    """Measures changes to one check. All measurements together take at most `seconds` of CPU time from now."""

    def __init__(self, check: RunningCheck, causes: Causes, lower: Lower, seconds: float) -> None:
        self._check = check
        self._causes = causes
        self._lower = lower
        self._cpu = Deadline(seconds, counts_cpu_time=True)

    def of(self, change: Bounds) -> Saving | None:
        """Return what a change saves. None if it is invalid, adds a violation, or is not shown to save much in time."""
        saving = None
        if self._cpu.left and not is_interrupted():  # After Ctrl-C, every search stops immediately.
            with suppress(SpecError), for_at_most(self._cpu.left):
                saving = self._measure(change)
        return saving

    def _measure(self, change: Bounds) -> Saving | None:
        for bounds in self._ever_tighter(change):
            after = self._search(combined([bounds, change]), _MAX_STATES)
            if after.end in FINISHED:
                break
        else:
            return None
        before = self._search(bounds, round(_MIN_FACTOR * _MAX_STATES))
        known = {*before.violations, expected_property(self._check.plan.expectation)}
        if after.violations.keys() - known or before.statistics.states < _MIN_FACTOR * after.statistics.states:
            return None
        return Saving(before.statistics.states, after.statistics.states, before.end not in FINISHED, bounds != Bounds())

    def _ever_tighter(self, change: Bounds) -> Iterator[Bounds]:
        yield Bounds()
        if causes := [cause for cause in self._causes.main if _is_independent(cause, change)]:
            moderate = combined([cause.moderate for cause in causes])
            yield moderate
            if (tightest := combined([cause.series[0] for cause in causes])) != moderate:
                yield tightest

    def _search(self, bounds: Bounds, max_states: int) -> Exploration:
        """Search with the reductions that a large check would get, and stop at no violation."""
        check, options = self._check, self._check.options
        system = bounded_check(check.checked, check.plan, bounds, self._lower).system
        depth = depth_bound(check.plan.expectation)
        limits = Limits(max_states=max_states, max_depth=depth, max_memory=check.limits.max_memory)
        limit_initial_states(system, limits, needs_all=True)
        reduce = "all" if options.reduce == "auto" else options.reduce
        found = explore_system(
            constrained(system), options.engine, limits, native=NativeOptions(workers=1), reduce=reduce
        )
        if found.end is SearchEnd.INTERRUPTED:
            raise KeyboardInterrupt
        return without_releases(found, system.assumed)


def _is_independent(cause: Cause, change: Bounds) -> bool:
    """Return whether the bounds on a cause fit a change. A capacity excludes `kept`, and turns off `dead`."""
    bounds = cause.moderate
    is_changed = bounds.edits.keys() & change.edits.keys() or set(bounds.constraints) & set(change.constraints)
    return not is_changed and "network.capacity" not in bounds.settings
