"""When a native search looks for fair cycles: as its graph grows, and once more however it ends."""

from dscheck.engines.native.liveness import LivenessChecker
from dscheck.engines.request import Request
from dscheck.limits import LimitReached, SearchEnd, end_of
from dscheck.search.exploration import PartialResults
from dscheck.search.liveness import CycleSchedule, grace_seconds
from dscheck.search.queries import decisive_cycles


class CycleWatch:
    """The liveness checks of one breadth-first search.

    Those during the search happen between levels, at fixed numbers of states, so they do not depend on the machine.
    """

    def __init__(self, checker: LivenessChecker, request: Request) -> None:
        self._checker = checker
        self._timeout = request.limits.timeout
        self._decisive = decisive_cycles(checker.model.queries, request.stop_at)
        self._found = PartialResults()
        self._schedule = CycleSchedule()
        self._checks = 0
        if self._decisive:
            checker.search.pause_at(self._schedule.due)

    def at_level(self) -> None:
        """Look for cycles if that is due. The search is paused.

        Raises:
            KeyboardInterrupt: the search must end, with `SearchEnd.FOUND` if a cycle decides the check.
        """
        if not self._decisive:
            return
        report = self._checker.search.report()
        if self._schedule.is_due(report.states, report.queue, report.depth):
            try:
                self._look(report.states)
            except LimitReached as limit:
                if limit.end is not SearchEnd.MAX_MEMORY:  # The search itself may still fit, and notices if not.
                    raise
            if self._found.violations:
                raise LimitReached(SearchEnd.FOUND)
        self._checker.search.pause_at(self._schedule.due)

    def _look(self, states: int) -> None:
        checker = self._checker
        names = self._decisive - checker.undefined()
        if checker.has_lasso(names):
            checker.check(names, self._found)
        # The first check leaves time for a restart with reductions, which tends to give a shorter lasso.
        elif checker.supervisor.deep_runs is not None and self._checks > 0:
            deep = PartialResults()
            checker.supervisor.deep_runs(states, deep)
            self._found.violations = {name: lasso for name, lasso in deep.violations.items() if name in names}
        self._checks += 1

    def finish(self, end: SearchEnd, results: PartialResults) -> SearchEnd:
        """Add all counterexamples in the graph of a search that has ended. Return the reason for the end."""
        checker = self._checker
        results.violations |= self._found.violations
        if not checker.search.report().states:
            return end
        names = {query.property.name for query in checker.model.queries.progress} - self._found.violations.keys()
        grace = grace_seconds(end, self._timeout)
        try:
            with checker.supervisor.overtime(grace):
                checker.check(names, results)
        except KeyboardInterrupt as interrupt:
            return end if grace is not None and isinstance(interrupt, LimitReached) else end_of(interrupt)
        return end
