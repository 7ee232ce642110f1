"""The order of the timed searches.

Each order of hidden steps has a zone of its own, so a heartbeat to four silent nodes has thousands. If the exact search
stalls, it is repeated without insisting on the fewest pauses. If it stalls again, the zones of equal states are joined
into their convex hull. That adds executions, so it can only reject.

C. Daws, S. Tripakis: Model checking of real-time reachability properties using abstractions. TACAS 1998.
"""

from collections import deque
from collections.abc import Hashable, Iterable
from contextlib import suppress
from dataclasses import replace

from dscheck.model.layout import State
from dscheck.traces.conformance.search import SearchResult, best_first
from dscheck.traces.conformance.timed.search import TimedExplanation, TimedSearch, VisitedZones
from dscheck.traces.long_runs import report_progress

# The exact search stalls after this many states without progress. Before it assumes a pause, it revisits every line.
_STALL_STATES = 1_500
_STALL_STATES_PER_LINE = 6


class _Stalled(Exception):
    """The exact search makes no progress."""


class _UntilStalled(VisitedZones):
    def __init__(self, search: TimedSearch) -> None:
        super().__init__(search.system)
        self._idle = 0

    def add(self, explanation: TimedExplanation) -> None:
        self._idle = self._idle + 1 if explanation.progress in self.by_progress else 0
        super().add(explanation)
        if self._idle > _STALL_STATES + _STALL_STATES_PER_LINE * len(self.by_progress):
            raise _Stalled

    def result(self) -> SearchResult:
        reached = max(self.by_progress)
        return SearchResult(reached, [*self.by_progress[reached]], max(map(len, self.by_progress.values())))


def run_searches(search: TimedSearch, initial: list[State], limit: int) -> tuple[SearchResult, VisitedZones]:
    """Return the result and the states of the exact search that decides a trace, or that shows where it fails.

    Raises:
        SearchLimitExceeded: that search has more than `limit` states.
    """
    roots = list(search.roots(initial))
    stalled = _UntilStalled(search)
    with suppress(_Stalled):
        return best_first(search, roots, stalled, limit, dives=True), stalled
    stalled = _UntilStalled(search)
    with suppress(_Stalled):
        return best_first(search, roots, stalled, limit, dives=True, is_greedy=True), stalled
    if _is_refuted(search, roots, limit):
        return stalled.result(), stalled
    visited = VisitedZones(search.system)
    return best_first(search, roots, visited, limit, dives=True, is_greedy=True), visited


def _is_refuted(search: TimedSearch, roots: Iterable[TimedExplanation], limit: int) -> bool:
    """Return whether the hulls show, within a limit of states, that no execution explains all lines."""
    level = _Hulls(roots)
    for progress in range(search.length):
        following = _Hulls(())
        while source := level.pop():
            limit -= 1
            if limit < 0:
                return False
            level.join(search.unrecorded_successors(source))
            following.join(search.recorded_successors(source))
        if not following.states:
            return True
        report_progress("steps", progress, search.length)
        level = following
    return False


class _Hulls:
    """States of equal progress, each with the hull of all its zones. One whose hull grows is expanded again."""

    def __init__(self, states: Iterable[TimedExplanation]) -> None:
        self.states: dict[Hashable, TimedExplanation] = {}
        self._queue: deque[Hashable] = deque()
        self._expanded: set[Hashable] = set()
        self.join(states)

    def join(self, states: Iterable[TimedExplanation]) -> None:
        for state in states:
            key = (state.read, state.unread, state.stopped, state.configuration, state.intervals)
            if (known := self.states.get(key)) is None:
                self.states[key] = replace(state, before=None)
                self._queue.append(key)
                continue
            hull = [list(map(max, *rows)) for rows in zip(known.zone, state.zone, strict=True)]
            if hull != known.zone and key in self._expanded:
                self._expanded.remove(key)
                self._queue.append(key)
            known.zone = hull

    def pop(self) -> TimedExplanation | None:
        if not self._queue:
            return None
        key = self._queue.popleft()
        self._expanded.add(key)
        return self.states[key]
