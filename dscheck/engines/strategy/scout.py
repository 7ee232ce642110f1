"""Runs a check in two lanes: breadth-first search, and beside it one guided search, the *scout*.

A guided search that belonged to one breadth-first search would begin again at each restart, and wait during analyses.
So the scout has its own thread and bytecode, and the other lane knows it only as one more limit, `Request.watch`:

    breadth-first   small search | restart | analysis | larger search . . . . | cutoff
    scout                  set-up | search . . . found | shorten | search again |

If the breadth-first lane finishes, its result is reported. Otherwise the scout's runs are added to that result. The
scout contributes nothing else, so it can never cause a pass. `shares.py` divides the time.
"""

import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import replace
from enum import Enum, auto
from functools import cached_property
from typing import Protocol

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, OutOfTime, SearchEnd, end_of, guarded, memory_limit
from dscheck.base.options import Limits, NativeOptions, SearchMode, reductions_in
from dscheck.base.progress import Progress
from dscheck.base.property_kinds import KINDS, Claim, Method
from dscheck.engines.merging import FINISHED, only_runs, with_findings, with_notes
from dscheck.engines.reductions.interface import AnalysisCache
from dscheck.engines.request import Guide, Request
from dscheck.engines.strategy.reduced import ReducedSearch
from dscheck.engines.strategy.shares import Shares
from dscheck.engines.thresholds import (
    MIN_PERMUTATIONS,
    MIN_SCOUT_QUOTA,
    SCOUT_BYTES,
    SCOUT_MEMORY_FRACTION,
    SCOUT_RETRY_STATES,
    STATES_PER_DEEP_STATE,
    STATES_PER_GUIDED_STATE,
    TIMED_STATES_PER_GUIDED_STATE,
)
from dscheck.model.system import System
from dscheck.search.cycle_schedule import grace_seconds
from dscheck.search.exploration import Exploration, Violation
from dscheck.search.queries import decisive_cycles, queries_of

_REDUCTIONS = ("values", "symmetry")  # The others search again after a violation, or only prove.
_UNREACHED_METHODS = frozenset({Method.COUNTERS, Method.TRAPS, Method.PROBABILITIES})
_IDLE_SECONDS = 0.02
_STOP_SECONDS = 0.25  # After so long, a scout that has not obeyed a request to stop is interrupted.
_CUT_OFF = (
    "breadth-first search was cut off, so the length of the run, the counts and the reported property depend on the "
    "machine; `--search bfs` and `in n steps` have no cutoff"
)
_NO_PROGRESS = Progress(states=0, transitions=0, queue=0, depth=0, seconds=0, memory_bytes=0)


class RunEditor(Protocol):
    """The work on the scout's runs that needs the layers above the engines. One thread at a time calls it."""

    def is_possible(self, violation: Violation) -> bool:
        """Return whether a run is known to be possible in real time, without any further search."""

    def confirmed(self, found: Exploration, search: Callable[[System], Exploration]) -> Exploration:
        """Keep only the runs that are possible in real time. `search` looks for others in a variant of the system."""

    def shorter(self, violation: Violation, poll: Callable[[], None]) -> Iterator[Violation]:
        """Yield ever shorter runs. `poll` must be called often, and may wait or raise."""


class _Start(Enum):
    """When the scout starts, relative to the breadth-first lane."""

    NEVER = auto()
    FIRST = auto()
    BESIDE = auto()
    AFTER = auto()


class Scout:
    """The guided lane of one check, and the schedule of both lanes. `run_with` may be called once.

    Attributes:
        analyses: the results that both lanes need.
        has_found: whether it has a counterexample that decides the check, after lifting and confirming it.
    """

    def __init__(self, request: Request, mode: SearchMode, reduce: str, editor: RunEditor | None = None) -> None:
        """Prepare the lanes of `request`. Without an `editor`, runs are neither confirmed nor shortened.

        The watch of `request` is a further limit of the breadth-first lane.
        """
        self.analyses = AnalysisCache()
        self.has_found = False
        self._request = request
        self._mode = mode
        self._reduce = reduce
        self._editor = editor
        is_limited = request.limits.max_states is not None or request.limits.max_depth is not None
        self._start = _start_of(request, mode, is_limited=is_limited)
        self._has_cutoff = not (is_limited or mode.needs_shortest)
        self._guide = Guide(mode.seed)
        self._shares = Shares(request.options)
        self._thread: threading.Thread | None = None
        self._has_ended = threading.Event()  # An interrupted `Thread.join` may mark the thread as ended (bpo-45274).
        self._stop_requested = threading.Event()
        self._stop_time = 0.0
        self._is_paced = False  # whether the other lane is running
        self._is_cut_off = False
        self._is_announced = False
        self._shown = _NO_PROGRESS  # the latest report to the observer
        # The scout's thread writes these.
        self._progress: Progress | None = None
        self._result: Exploration | None = None
        self._has_reached_limit = False  # in its latest search
        self._notes: list[str] = []
        self._problem: Exception | None = None

    # --- in the thread of the check ---

    def run_with(self, breadth_first: Callable[[], Exploration]) -> Exploration:
        """Run both lanes. The searches of `breadth_first` must poll `watch`, and report to `observe`.

        The scout's thread has ended when this returns or raises.

        Raises:
            KeyboardInterrupt: the user or a limit ended the check before either lane had a result.
        """
        result = None
        try:
            try:
                if self._start is not _Start.FIRST or self._go_first():
                    self._shares.begin_lane()
                    self._is_paced = True
                    result = breadth_first()
                    self._is_paced = False
                if self._start is _Start.AFTER and result is not None:
                    self._go_after(result)
            finally:
                self._stop()
        except KeyboardInterrupt as interrupt:
            self._stop()  # The interrupt may have arrived in the first call.
            if self._problem is not None:
                raise self._problem from None
            if result is None and not self.has_found and (self._result is None or self._start is not _Start.FIRST):
                raise
            return self._combined(result, end_of(interrupt))
        if self._problem is not None:
            raise self._problem
        return self._combined(result, None)

    def watch(self) -> SearchEnd | None:
        """Start the scout when it is due, and end the other lane at the cutoff."""
        is_waiting = self._start is _Start.BESIDE and self._thread is None
        if is_waiting and self._shares.is_scout_due(is_equal=self._expects_to_find):
            self._launch(self._request.limits)
        if self.has_found:
            self._announce()
            self._is_cut_off = self._is_cut_off or (self._has_cutoff and self._shares.is_cutoff_due)
        if self._is_cut_off:
            return SearchEnd.CUTOFF
        return None if self._request.watch is None else self._request.watch()

    def observe(self, progress: Progress) -> None:
        """Pass a report on to the observer of the check, and add whether the scout has a counterexample."""
        self._shown = replace(progress, warning="")
        if self._request.observer is not None:
            self._request.observer(replace(progress, has_counterexample=progress.has_counterexample or self.has_found))

    def _announce(self) -> None:
        if not self._is_announced:
            self._is_announced = True
            self.observe(self._shown)

    def _go_first(self) -> bool:
        """Let the scout search alone. Return whether breadth-first search has anything to add."""
        self._launch(self._request.limits)
        self._wait(self._request.limits, until_found=self._has_cutoff)
        if not self.has_found:
            if self._guide.is_exhausted:
                self._notes.append("guided search ran out of states, so breadth-first search decided the result")
            return self._problem is None and (self._result is None or not self._has_reached_limit)
        assert self._result is not None
        # No lasso is claimed to be shortest, so a search without a cutoff would only delay it.
        return self._has_cutoff or any(violation.loop is None for violation in self._decisive_runs(self._result))

    def _go_after(self, result: Exploration) -> None:
        """Give the scout a number of states that depends only on those of an unfinished breadth-first search."""
        request = self._request
        is_decided = any(map(request.stop_at, result.violations))
        if result.end in {*FINISHED, SearchEnd.INTERRUPTED} or is_decided:
            return
        quota = result.statistics.states // _states_per_guided_state(request)
        if quota < MIN_SCOUT_QUOTA:
            return
        limits = replace(request.limits, max_states=quota)
        if grace := grace_seconds(result.end, limits.timeout):
            limits = replace(limits, timeout=request.elapsed() + grace)
        self._launch(limits)
        self._wait(limits, until_found=False)

    def _launch(self, limits: Limits) -> None:
        if self._start is not _Start.FIRST:
            # Its own memory is bounded, so it need not end when that of the other lane is full.
            self._guide.max_bytes = min(SCOUT_BYTES, memory_limit(limits.max_memory) // SCOUT_MEMORY_FRACTION)
            limits = replace(limits, max_memory=sys.maxsize)
        self._thread = threading.Thread(target=self._work, args=(limits,), name="dscheck guided search", daemon=True)
        self._thread.start()

    def _wait(self, limits: Limits, *, until_found: bool) -> None:
        """Show the scout's progress until it ends. Raise `OutOfTime` if one step keeps it beyond the timeout."""
        shown = None
        while not (until_found and self.has_found) and not self._has_ended.wait(_IDLE_SECONDS):
            if limits.timeout is not None and self._request.elapsed() > limits.timeout + _STOP_SECONDS:
                raise OutOfTime
            if self.has_found:
                self._announce()
            elif (progress := self._progress) is not None and progress is not shown:
                shown = progress
                self.observe(progress)

    def _stop(self) -> None:
        """End the scout's thread. Ctrl-C is raised only afterwards, because the runtime still uses its memory."""
        if self._thread is None:
            return
        pending = None
        while True:
            try:
                if not self._stop_requested.is_set():
                    self._stop_time = time.monotonic()
                    self._stop_requested.set()
                if halt := self._guide.halt:
                    halt()
                if self._thread.ident is not None:  # Otherwise Ctrl-C has overtaken its start, and it does nothing.
                    self._has_ended.wait()
                    self._thread.join()
                break
            except KeyboardInterrupt as interrupt:
                pending = interrupt
        if pending is not None:
            raise pending

    def _combined(self, lane: Exploration | None, interrupted: SearchEnd | None) -> Exploration:
        """Return the result of the check, from that of the breadth-first lane if it has one."""
        runs = self._result
        if lane is not None and lane.end in FINISHED:
            # Whether a scout beside it was faster depends on timing, and has not affected the result.
            result = with_notes(lane, *self._notes) if self._start is _Start.FIRST else lane
            return replace(result, end=interrupted) if interrupted is SearchEnd.INTERRUPTED else result
        if self.has_found:
            self._announce()  # Shortening and explaining the run may take seconds.
        if lane is None:
            assert runs is not None
            result = runs
        else:
            result = lane if runs is None else with_findings(self._without_impossible_rivals(lane, runs), runs)
        result = replace(with_notes(result, *self._notes), end=interrupted or result.end)
        return with_notes(result, _CUT_OFF) if result.end is SearchEnd.CUTOFF else result

    def _without_impossible_rivals(self, lane: Exploration, runs: Exploration) -> Exploration:
        """Drop the lane's runs that would displace a confirmed one, but have no real times: a cycle may stop time."""
        if self._editor is None:
            return lane
        rivals = lane.violations.keys() & {run.property for run in self._decisive_runs(runs)}
        impossible = {name for name in rivals if not self._editor.is_possible(lane.violations[name])}
        return replace(lane, violations={name: run for name, run in lane.violations.items() if name not in impossible})

    # --- in the scout's thread ---

    def _work(self, limits: Limits) -> None:
        def seconds_since_stop() -> float:
            return time.monotonic() - self._stop_time if self._stop_requested.is_set() else 0.0

        try:
            # Compiling and z3 do not poll, and a lane that has finished must not wait for them.
            with guarded(Limits(timeout=_STOP_SECONDS, max_memory=sys.maxsize), seconds_since_stop, has_grace=False):
                self._find_runs(limits)
        except (Refused, KeyboardInterrupt, MemoryError):
            pass  # The other lane does not depend on the scout, and notices a limit itself.
        except Exception as problem:  # noqa: BLE001  (raised again in the thread of the check)
            self._problem = problem
        finally:
            self._shares.charge_scout(self._guide.helper_seconds)
            self._has_ended.set()

    def _find_runs(self, limits: Limits) -> None:
        found = self._confirmed_search(limits, "guided search")
        self._result = found
        runs = self._decisive_runs(found)
        if not runs:
            return
        names = ", ".join(sorted(run.property for run in runs))
        effort = f"{found.statistics.states:,} states, with seed {self._mode.seed}"
        self._notes.append(f"guided search found a counterexample to {names} after {effort}")
        self.has_found = True
        if self._editor is not None and not self._mode.needs_shortest:
            self._seek_shorter_runs(self._editor, found, limits)

    def _seek_shorter_runs(self, editor: RunEditor, found: Exploration, limits: Limits) -> None:
        """Delete steps from the run, search again for one with fewer steps than remain, and repeat."""
        states = SCOUT_RETRY_STATES * found.statistics.states
        while runs := self._decisive_runs(found):
            best = min(runs, key=lambda violation: (violation.length, violation.property))
            if best.loop is not None:
                return
            for shorter in editor.shorter(best, self._poll):
                best = shorter
                self._keep(replace(found, violations={best.property: best}))
            if states <= 0 or best.length <= 1:
                return
            below = replace(limits, max_depth=best.length - 1, max_states=states)
            found = self._confirmed_search(below, "guided search for a shorter run")
            self._keep(found)
            states -= max(1, found.statistics.states)

    def _keep(self, found: Exploration) -> None:
        assert self._result is not None
        self._result = with_findings(self._result, found)

    def _confirmed_search(self, limits: Limits, purpose: str) -> Exploration:
        found = self._search(self._request.system, limits, purpose)
        if self._editor is None or not self._decisive_runs(found):
            return found
        with ExitStack() as solving:  # z3 works in threads of its own.

            def search(variant: System) -> Exploration:
                solving.close()
                result = self._search(variant, limits, f"{purpose}, in place of a run without real times")
                solving.enter_context(self._guide.waiting_for_helper())
                return result

            solving.enter_context(self._guide.waiting_for_helper())
            return self._editor.confirmed(found, search)

    def _search(self, system: System, limits: Limits, purpose: str) -> Exploration:
        """Run one guided search on one thread, in the plain store and without a checkpoint."""
        request = replace(
            self._request.for_purpose(purpose),
            system=system,
            limits=limits,
            observer=self._note_progress,
            options=NativeOptions(workers=1),
            guide=self._guide,
            watch=self._pace,
        )
        self._poll()
        if self._reduce == "auto":
            search = ReducedSearch(request, _REDUCTIONS, self.analyses, MIN_PERMUTATIONS)
        else:
            wanted = [name for name in reductions_in(self._reduce) if name in _REDUCTIONS]
            search = ReducedSearch(request, wanted, self.analyses)
        found = search.run()
        self._has_reached_limit = found.end not in FINISHED and not self._guide.is_exhausted
        return only_runs(found)

    def _decisive_runs(self, found: Exploration) -> list[Violation]:
        return [violation for name, violation in found.violations.items() if self._request.stop_at(name)]

    def _note_progress(self, progress: Progress) -> None:
        self._progress = progress

    def _poll(self) -> None:
        if end := self._pace():
            raise LimitReached(end)

    def _pace(self) -> SearchEnd | None:
        """Wait until the scout is within its share. Return a reason if it must stop."""
        self._shares.charge_scout(self._guide.helper_seconds)
        while not self._stop_requested.is_set():
            if not self._is_paced or self._shares.may_scout_run(is_equal=self.has_found or self._expects_to_find):
                return None
            self._stop_requested.wait(_IDLE_SECONDS)
        return SearchEnd.CUTOFF

    @cached_property
    def _expects_to_find(self) -> bool:
        """Whether one of its runs would meet the expectation. Some violations show only in the whole state graph."""
        if not self._mode.expects_violation or self._mode.needs_shortest:
            return False
        kinds = queries_of(self._request.system).kinds
        awaited = [KINDS[kind] for name, kind in kinds.items() if self._request.stop_at(name)]
        return any(kind.claim is not Claim.WITNESS and kind.method not in _UNREACHED_METHODS for kind in awaited)


def _start_of(request: Request, mode: SearchMode, *, is_limited: bool) -> _Start:
    if mode.kind == "bfs" or request.engine not in {"auto", "native"}:
        return _Start.NEVER
    if mode.kind == "guided":
        return _Start.FIRST
    return _Start.AFTER if is_limited else _Start.BESIDE


def _states_per_guided_state(request: Request) -> int:
    if request.system.timing is not None:
        return TIMED_STATES_PER_GUIDED_STATE
    if decisive_cycles(queries_of(request.system), request.stop_at):
        return STATES_PER_DEEP_STATE
    return STATES_PER_GUIDED_STATE
