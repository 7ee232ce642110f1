"""Running guided search alone, or in a background thread beside breadth-first search."""

import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from dscheck.base.limits import SearchEnd, end_of
from dscheck.engines.merging import FINISHED, with_findings, with_notes
from dscheck.engines.native.ffi import NO_LIMIT, ReportStruct
from dscheck.engines.native.job import SearchJob
from dscheck.engines.native.supervisor import Supervisor
from dscheck.engines.request import Guide
from dscheck.engines.thresholds import (
    CPU_SHARE,
    LARGE,
    LARGE_IF_INCLUDED,
    LARGE_IF_TIMED,
    SMALL_TABLE_STATES,
    STATES_PER_DEEP_STATE,
    STATES_PER_GUIDED_STATE,
    TIMED_STATES_PER_GUIDED_STATE,
    UNPACED_STATES,
)
from dscheck.engines.zone_merging import ZoneMerging
from dscheck.host.memory import resident_bytes
from dscheck.search.exploration import Exploration, PartialResults
from dscheck.search.queries import decisive_cycles

if TYPE_CHECKING:
    from dscheck.engines.native.guided.deep_runs import DeepRuns
    from dscheck.engines.native.guided.search import GuidedSearch

DEFAULT_STATES = 100_000_000  # for guided search alone, if the user sets no limit on states or time
_MAX_DEEP_STATES = 2**17  # of one attempt
_MAX_BYTES_ALONE = 2**30
_MAX_BYTES_BESIDE = 2**28
_MEMORY_FRACTION_BESIDE = 10
_SLICE = 4096  # states
_TIMED_SLICE = 256
_IDLE_SECONDS = 0.05


def _new_search(job: SearchJob, guide: Guide, max_bytes: int) -> "GuidedSearch":
    from dscheck.engines.native.guided.search import GuidedSearch

    stop_at = guide.decisive_properties().__contains__
    small_table_states = 0 if guide.is_alone else SMALL_TABLE_STATES
    return GuidedSearch(job, stop_at, guide.next_seed(), max_bytes, small_table_states=small_table_states)


def _run_to(search: "GuidedSearch", states: int, supervisor: Supervisor) -> SearchEnd | None:
    """Advance a search under the user's limits. Return the limit that stopped it, if any."""

    def advance() -> None:
        while search.is_running and search.totals.states < states:
            search.advance(min(states, search.totals.states + _SLICE))

    return supervisor.follow(search, advance, search.stop)


def _deep_runs(job: SearchJob, supervisor: Supervisor, guide: Guide) -> "DeepRuns":
    from dscheck.engines.native.guided.deep_runs import DeepRuns

    return DeepRuns(job, supervisor, guide)


def _run_with_deep_runs(
    search: "GuidedSearch", states: int, supervisor: Supervisor, deep_runs: "DeepRuns", lassos: PartialResults
) -> SearchEnd | None:
    """Like `_run_to`, taking turns with attempts of growing size to find a lasso."""
    size = _SLICE
    while search.is_running and search.totals.states < states:
        if end := _run_to(search, min(states, search.totals.states + size), supervisor):
            return end
        if search.is_running:
            try:
                deep_runs.attempt(min(size, states), lassos)
            except KeyboardInterrupt as interrupt:
                return end_of(interrupt)
        if lassos.violations:
            return SearchEnd.FOUND
        size = min(2 * size, _MAX_DEEP_STATES)
    return None


def search_alone(job: SearchJob, supervisor: Supervisor, guide: Guide) -> Exploration:
    """Run guided search until it decides the check, runs out of states or reaches a limit."""
    from dscheck.engines.native.guided.binding import GuidedStatus

    limits = supervisor.limits
    available = max(0, supervisor.max_memory - resident_bytes())
    try:  # A power of two keeps the rounds independent of small changes in the resident memory.
        search = _new_search(job, guide, min(_MAX_BYTES_ALONE, 2 ** available.bit_length() // 2))
    except MemoryError:
        return job.exploration(SearchEnd.MAX_MEMORY, ReportStruct(), PartialResults(), supervisor)
    default_states = DEFAULT_STATES if limits.timeout is None else NO_LIMIT
    max_states = default_states if limits.max_states is None else limits.max_states
    lassos = PartialResults()
    if decisive_cycles(job.compiled.queries, job.request.stop_at):
        end = _run_with_deep_runs(search, max_states, supervisor, _deep_runs(job, supervisor, guide), lassos)
    else:
        end = _run_to(search, max_states, supervisor)
    guide.is_exhausted = end is None and search.status is GuidedStatus.EXHAUSTED
    ends = {GuidedStatus.FOUND: SearchEnd.FOUND, GuidedStatus.NO_MEMORY: SearchEnd.MAX_MEMORY}
    if limits.max_states is not None:
        ends[GuidedStatus.RUNNING] = SearchEnd.MAX_STATES
    if search.has_found:
        supervisor.announce_counterexample(search)
    result = search.finish(end or ends.get(search.status, SearchEnd.GUIDED), supervisor)
    result = with_findings(result, job.exploration(SearchEnd.GUIDED, search.report(), lassos, supervisor))
    guide.record_guided(result)
    note = f"guided search with seed {guide.mode.seed} stopped in round {search.totals.rounds}"
    return with_notes(result, f"{note}; a state is counted once in every round that reaches it")


class Companion:
    """The guided search beside one breadth-first search, and the cutoff of the latter once the check is decided."""

    def __init__(self, job: SearchJob, supervisor: Supervisor, guide: Guide) -> None:
        self._attempt = job
        self._supervisor = supervisor
        self._guide = guide
        self._is_timed = job.request.system.timing is not None
        self._only_proves = job.request.only_proves
        self._may_start = guide.mode.kind == "auto" and not guide.has_found
        self._search: GuidedSearch | None = None
        self._deep_runs: DeepRuns | None = None
        self._states = 0  # of the breadth-first search
        self._cpu_start = time.process_time()
        self._closing = threading.Event()

    def run(self, breadth_first: Callable[[], Exploration]) -> Exploration:
        """Run the breadth-first search, and add what guided search found unless it finishes."""
        supervisor = self._supervisor
        supervisor.has_counterexample = self._guide.has_found
        supervisor.companion = self._poll
        if not self._only_proves:
            supervisor.deep_runs = self._find_deep_lassos
        try:
            result = breadth_first()
            supervisor.companion = None
            self._closing.set()
            # Unlike the last polled count, the final one does not depend on timing.
            self._note_states(result.statistics.states)
            self._guide.earlier_states += result.statistics.states - supervisor.counted_states
            supervisor.counted_states = result.statistics.states
            return result if result.end in FINISHED or self._only_proves else self._with_findings(result)
        finally:
            self._guide.has_unread_run = False
            self._closing.set()
            if self._search is not None:
                self._search.close()

    def _find_deep_lassos(self, states: int, lassos: PartialResults) -> None:
        """This runs while breadth-first search is paused, so that the counts at which it ends are repeatable."""
        self._deep_runs = self._deep_runs or _deep_runs(self._attempt, self._supervisor, self._guide)
        self._deep_runs.attempt(min(states // STATES_PER_DEEP_STATE, _MAX_DEEP_STATES), lassos)

    def _with_findings(self, result: Exploration) -> Exploration:
        search = self._search
        if search is None:
            return result
        if result.end is SearchEnd.MAX_STATES and self._supervisor.limits.max_states is not None:
            end = _run_to(search, self._quota(), self._supervisor)
            result = replace(result, end=end or result.end)
        guided = search.finish(SearchEnd.GUIDED, self._supervisor)
        result = with_findings(result, guided)
        if not self._guide.refutes_reduction(result):  # Otherwise the next search must find the bug again.
            self._guide.record_guided(guided)
        return result

    def _poll(self, states: int) -> SearchEnd | None:
        self._note_states(states)
        if self._search is not None and self._search.has_found:
            if self._only_proves:  # The proof would fail later, and an exact search decides.
                return SearchEnd.FOUND
            self._supervisor.has_counterexample = True
            self._guide.has_unread_run = True
        if self._supervisor.has_counterexample and self._guide.is_past_cutoff(self._all_states()):
            return SearchEnd.MAX_STATES
        return None

    def _all_states(self) -> int:
        """Return the states of all breadth-first searches of the check so far."""
        return self._guide.earlier_states + self._states - self._supervisor.counted_states

    def _note_states(self, states: int) -> None:
        self._states = max(self._states, states)
        if self._may_start and self._is_large():
            self._may_start = False
            max_bytes = min(_MAX_BYTES_BESIDE, self._supervisor.max_memory // _MEMORY_FRACTION_BESIDE)
            with suppress(MemoryError):  # Breadth-first search does not need it.
                self._search = _new_search(self._attempt, self._guide, max_bytes)
                threading.Thread(target=self._work, args=(self._search,), daemon=True).start()

    def _is_large(self) -> bool:
        """Return whether it is time for guided search to start."""
        if self._attempt.request.merging is ZoneMerging.INCLUDED:
            return self._states >= LARGE_IF_INCLUDED
        if self._is_timed:
            return self._states >= LARGE_IF_TIMED
        return self._all_states() >= LARGE

    def _work(self, search: "GuidedSearch") -> None:
        with search.in_use:
            while search.is_running and not self._closing.is_set():
                if (allowed := self._allowance(search)) > 0:
                    search.advance(search.totals.states + min(allowed, _TIMED_SLICE if self._is_timed else _SLICE))
                else:
                    self._closing.wait(_IDLE_SECONDS)

    def _quota(self) -> int:
        """Return how many states guided search may have visited by now, under a limit on states."""
        return self._states // (TIMED_STATES_PER_GUIDED_STATE if self._is_timed else STATES_PER_GUIDED_STATE)

    def _allowance(self, search: "GuidedSearch") -> int:
        """Return how many more states the background thread, which calls this, may visit now."""
        if self._supervisor.limits.max_states is not None:
            return self._quota() - int(search.totals.states)
        if search.totals.states < UNPACED_STATES and not self._only_proves:
            return _SLICE
        return _SLICE if time.thread_time() < CPU_SHARE * (time.process_time() - self._cpu_start) else 0
