"""The order of the timed searches.

Each order of hidden steps has a zone of its own, so a heartbeat to four silent nodes has thousands. If the exact search
stalls, it is repeated without insisting on the fewest pauses. If it stalls again, the zones of equal states are joined
into their convex hull. That adds executions, so it can only reject. The exact search then has a last, longer attempt.

C. Daws, S. Tripakis: Model checking of real-time reachability properties using abstractions. TACAS 1998.
"""

from collections import deque
from collections.abc import Hashable, Iterable
from contextlib import suppress
from dataclasses import replace

from dscheck.model.layout import State
from dscheck.traces.conformance.search import SearchLimitExceeded, SearchResult, best_first
from dscheck.traces.conformance.timed.search import TimedExplanation, TimedSearch, VisitedZones
from dscheck.traces.long_runs import report_progress

# The exact search stalls after this many states without progress. Before it assumes a pause, it revisits every line.
_STALL_STATES = 1_500
_STALL_STATES_PER_LINE = 6
# Any search gives up after this much `TimedSearch.work` without progress, which takes a few seconds.
_MAX_IDLE_WORK = 400_000
_IDLE_WORK_PER_LINE = 1_000


class _Stalled(Exception):
    """The exact search makes no progress."""


class _UntilStalled(VisitedZones):
    """Raises `_Stalled` after too many states, or too much work, since the search last matched a further line."""

    def __init__(self, search: TimedSearch, max_idle_states: int) -> None:
        super().__init__(search.system)
        self._search = search
        self._max_idle_states = max_idle_states
        self._idle_states = 0
        self._work_at_progress = search.work

    def add(self, explanation: TimedExplanation) -> None:
        self._idle_states += 1
        if explanation.progress not in self.by_progress:
            self._idle_states = 0
            self._work_at_progress = self._search.work
        super().add(explanation)
        lines = len(self.by_progress)
        exceeds_states = self._idle_states > self._max_idle_states + _STALL_STATES_PER_LINE * lines
        exceeds_work = self._search.work - self._work_at_progress > _MAX_IDLE_WORK + _IDLE_WORK_PER_LINE * lines
        if exceeds_states or exceeds_work:
            raise _Stalled

    def result(self) -> SearchResult:
        reached = max(self.by_progress)
        return SearchResult(reached, [*self.by_progress[reached]], max(map(len, self.by_progress.values())))


def run_searches(search: TimedSearch, initial: list[State], limit: int) -> tuple[SearchResult, VisitedZones]:
    """Return the result and the states of the exact search that decides a trace, or that shows where it fails.

    Raises:
        SearchLimitExceeded: that search has more than `limit` states, or stalls for good.
    """
    roots = list(search.roots(initial))
    stalled = _UntilStalled(search, _STALL_STATES)
    with suppress(_Stalled):
        return best_first(search, roots, stalled, limit, dives=True), stalled
    stalled = _UntilStalled(search, _STALL_STATES)
    with suppress(_Stalled):
        return best_first(search, roots, stalled, limit, dives=True, is_greedy=True), stalled
    if matched := _with_free_pauses(search, roots, limit):
        return matched
    if _is_refuted(search, roots, limit):
        return stalled.result(), stalled
    visited = _UntilStalled(search, limit)
    with suppress(_Stalled):
        return best_first(search, roots, visited, limit, dives=True, is_greedy=True), visited
    raise SearchLimitExceeded(f"{sum(map(len, visited.by_progress.values())):,}")


def _with_free_pauses(
    search: TimedSearch, roots: Iterable[TimedExplanation], limit: int
) -> tuple[SearchResult, VisitedZones] | None:
    """Assume a pause as soon as no other hidden step is possible, and return the result if all lines match.

    If a leader skips a heartbeat, the other searches first try every order in which its previous one arrives.
    """
    if not search.pausable:
        return None
    visited = _UntilStalled(search, _STALL_STATES)
    search.frees_pauses = True
    try:
        found = best_first(search, roots, visited, limit, dives=True, is_greedy=True)
    except _Stalled:
        return None
    finally:
        search.frees_pauses = False
    return (found, visited) if found.steps == search.length else None


def _is_refuted(search: TimedSearch, roots: Iterable[TimedExplanation], limit: int) -> bool:
    """Return whether the hulls show, within a limit of states, that no execution explains all lines."""
    level = _Hulls(roots)
    for progress in range(search.length):
        following = _Hulls(())
        max_work = search.work + _MAX_IDLE_WORK
        while source := level.pop():
            limit -= 1
            is_exhausted = limit < 0 or search.work > max_work
            if is_exhausted:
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
            has_grown = hull != known.zone
            if has_grown and key in self._expanded:
                self._expanded.remove(key)
                self._queue.append(key)
            known.zone = hull

    def pop(self) -> TimedExplanation | None:
        if not self._queue:
            return None
        key = self._queue.popleft()
        self._expanded.add(key)
        return self.states[key]
