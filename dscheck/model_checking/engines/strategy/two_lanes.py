"""Runs a check in two *lanes*: breadth-first search, and in another thread the guided search of `scout.py`.

A guided search that belonged to one breadth-first search would begin again at each restart, and wait during analyses.
So it spans them all, and they know it only as one more limit, `Request.watch`. By default:

    breadth-first   small search | restart | analysis | larger search . . . . | cutoff
    scout                  set-up | search . . . found | shorten | search again |

Once the scout has a counterexample, breadth-first search gets a little more time to find a shortest one. Then comes its
*cutoff*. If it finishes first, its result is reported. Otherwise the scout's runs are added to that result. The scout
contributes nothing else, so it proves nothing, though its witness may be all that a proof lacked. `_Order` lists the
other schedules.
"""

import sys
from collections.abc import Callable, Iterable
from dataclasses import replace
from enum import Enum, auto
from functools import cached_property, partial

from dscheck.base.limits import OutOfTime, SearchEnd, end_of, memory_limit
from dscheck.base.options import Limits, SearchMode
from dscheck.base.progress import Progress
from dscheck.base.property_kinds import KINDS, Claim, Method
from dscheck.model_checking.engines.merging import FINISHED, with_completed_proof, with_notes
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.engines.strategy.scout import RunEditor, Scout
from dscheck.model_checking.engines.strategy.shares import Shares
from dscheck.model_checking.engines.strategy.stoppable_thread import STOP_SECONDS, StoppableThread
from dscheck.model_checking.engines.thresholds import (
    MIN_SCOUT_QUOTA,
    SCOUT_BYTES,
    SCOUT_MEMORY_FRACTION,
    STATES_PER_DEEP_STATE,
    STATES_PER_GUIDED_STATE,
    TIMED_STATES_PER_GUIDED_STATE,
)
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.search.cycle_schedule import grace_seconds
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.search.queries import decisive_cycles, queries_of
from dscheck.model_checking.semantics.replay import Schedule

_WHOLE_GRAPH_METHODS = frozenset({Method.COUNTERS, Method.TRAPS, Method.PROBABILITIES})  # No single run decides them.
_IDLE_SECONDS = 0.02
_CUT_OFF = (
    "breadth-first search was cut off, so the length of the run, the counts and the reported property depend on the "
    "machine; `--search bfs` and `in n steps` have no cutoff"
)
_EXHAUSTED = "guided search ran out of states, so breadth-first search decided the result"
_NO_PROGRESS = Progress(states=0, transitions=0, queue=0, depth=0, seconds=0, memory_bytes=0)


class _Order(Enum):
    """The schedule of the two lanes."""

    SIDE_BY_SIDE = auto()  # the default; `shares.py` divides the time
    SCOUT_FIRST = auto()  # `--search guided`
    SCOUT_LAST = auto()  # under a limit on states or depth, whose result must not depend on timing
    NO_SCOUT = auto()  # `--search bfs`, or an engine in Python


class TwoLanes:
    """The schedule of both lanes of one check. `run_with` may be called once."""

    def __init__(self, request: Request, mode: SearchMode, reduce: str, editor: RunEditor | None = None) -> None:
        """Prepare the lanes of `request`, whose watch is a further limit of breadth-first search. See also `Scout`."""
        self.scout = Scout(request, mode, reduce, editor, self._pace_scout)
        self._thread = StoppableThread("dscheck guided search", self.scout.halt)
        self._shares = Shares(request.options)
        self._request = request
        self._mode = mode
        self._editor = editor
        self._has_proof = False
        self._awaited_goals: frozenset[str] = frozenset()  # all that a proof lacks, once there is one
        is_limited = request.limits.max_states is not None or request.limits.max_depth is not None
        self._order = _order_of(request, mode, is_limited=is_limited)
        self._has_cutoff = not (is_limited or mode.needs_shortest)
        self._is_cut_off = False
        self._is_breadth_first_running = False
        self._breadth_first_result: Exploration | None = None
        self._shown = _NO_PROGRESS  # the latest report to the observer
        self._is_announced = False  # whether the observer knows of the scout's counterexample

    def run_with(self, breadth_first: Callable[[], Exploration]) -> Exploration:
        """Run both lanes. The searches of `breadth_first` must poll `watch`, and report to `observe`.

        The scout's thread has ended when this returns or raises.

        Raises:
            KeyboardInterrupt: the user or a limit ended the check before either lane had a result.
        """
        interrupted = None
        try:
            try:
                self._run_in_order(breadth_first)
            finally:
                self._thread.stop()
        except KeyboardInterrupt as interrupt:
            self._thread.stop()  # The interrupt may have arrived in the first call.
            if self._thread.error is None and not self._has_result():
                raise
            interrupted = end_of(interrupt)
        if self._thread.error is not None:
            raise self._thread.error
        return self._combined_result(interrupted)

    def _run_in_order(self, breadth_first: Callable[[], Exploration]) -> None:
        match self._order:
            case _Order.SIDE_BY_SIDE | _Order.NO_SCOUT:
                self._run_breadth_first(breadth_first)  # In the former, `watch` starts the scout.
            case _Order.SCOUT_FIRST:
                self._start_scout(self._request.limits)
                self._wait_for_scout(self._request.limits, until_found=self._has_cutoff)
                if self.scout.guide.is_exhausted and not self.scout.has_found:
                    self.scout.notes.append(_EXHAUSTED)
                if self._can_breadth_first_add():
                    self._run_breadth_first(breadth_first)
            case _Order.SCOUT_LAST:
                result = self._run_breadth_first(breadth_first)
                if quota := _quota_after(result, self._request):
                    self._start_scout(quota)
                    self._wait_for_scout(quota, until_found=False)

    # --- the breadth-first lane ---

    def _run_breadth_first(self, breadth_first: Callable[[], Exploration]) -> Exploration:
        self._shares.begin_lane()
        self._is_breadth_first_running = True
        self._breadth_first_result = breadth_first()
        self._is_breadth_first_running = False
        return self._breadth_first_result

    def watch(self) -> SearchEnd | None:
        """Start the scout when it is due, and end breadth-first search at the cutoff."""
        is_scout_waiting = self._order is _Order.SIDE_BY_SIDE and not self._thread.is_started
        if is_scout_waiting and self._shares.is_scout_due(is_equal=self._expects_to_find):
            self._start_scout(self._request.limits)
        if self.scout.has_found:
            self._announce_counterexample()
            self._is_cut_off = self._is_cut_off or (self._has_cutoff and self._shares.is_cutoff_due)
        if self._is_cut_off or (self.scout.runs is not None and self._completes_proof(self.scout.runs.witnesses)):
            return SearchEnd.CUTOFF
        return None if self._request.watch is None else self._request.watch()

    def observe(self, progress: Progress) -> None:
        """Pass a report on to the observer of the check, and add whether the scout has a counterexample."""
        self._shown = replace(progress, warning="")
        if self._request.observer is not None:
            has_counterexample = progress.has_counterexample or self.scout.has_found
            self._request.observer(replace(progress, has_counterexample=has_counterexample))

    def walk_to(self, system: System, goal: Property, depth: int, memory: int) -> Schedule | None:
        """See `WitnessSource`."""
        return None if self._editor is None else self._editor.walk_to(system, goal, depth, memory)

    def await_goals(self, goals: frozenset[str]) -> None:
        """See `WitnessSource`. With liveness, the proof may be of the safety properties alone."""
        if self._order is _Order.SIDE_BY_SIDE and not any(prop.instances for prop in self._request.system.properties):
            self._awaited_goals = goals
            self._has_proof = True

    def exclude(self, seconds: float) -> None:
        """Note that other work has used this CPU time, of which the scout gets no share."""
        self._shares.exclude(seconds)

    def lacks_safety(self) -> bool:
        """Return whether neither lane has a counterexample, or a proof that lacks only exact runs."""
        return not (self.scout.has_found or self._has_proof)

    def _completes_proof(self, reached: Iterable[str]) -> bool:
        return bool(self._awaited_goals) and self._awaited_goals.issubset(reached)

    def _announce_counterexample(self) -> None:
        if not self._is_announced:
            self._is_announced = True
            self.observe(self._shown)

    def _can_breadth_first_add(self) -> bool:
        """Return whether breadth-first search has anything to add to a scout that went first."""
        scout = self.scout
        if not scout.has_found:
            has_used_up_limits = scout.runs is not None and scout.has_reached_limit
            return self._thread.error is None and not has_used_up_limits
        assert scout.runs is not None
        # No lasso is claimed to be shortest, so a search without a cutoff would only delay it.
        return self._has_cutoff or any(violation.loop is None for violation in scout.decisive_runs(scout.runs))

    # --- the scout's lane ---

    def _start_scout(self, limits: Limits) -> None:
        if self._order is not _Order.SCOUT_FIRST:
            # Its own memory is bounded, so it need not end when that of the other lane is full.
            self.scout.guide.max_bytes = min(SCOUT_BYTES, memory_limit(limits.max_memory) // SCOUT_MEMORY_FRACTION)
            limits = replace(limits, max_memory=sys.maxsize)
        self._thread.start(partial(self._run_scout, limits))

    def _wait_for_scout(self, limits: Limits, *, until_found: bool) -> None:
        """Show the scout's progress until it ends. Raise `OutOfTime` if one step keeps it beyond the timeout."""
        shown = None
        while not (until_found and self.scout.has_found) and not self._thread.has_ended.wait(_IDLE_SECONDS):
            if limits.timeout is not None and self._request.elapsed() > limits.timeout + STOP_SECONDS:
                raise OutOfTime
            if self.scout.has_found:
                self._announce_counterexample()
            elif (progress := self.scout.progress) is not None and progress is not shown:
                shown = progress
                self.observe(progress)

    def _run_scout(self, limits: Limits) -> None:
        """Run in the scout's thread."""
        try:
            self.scout.run(limits)
        finally:
            self._shares.charge_scout(self.scout.guide.helper_seconds)

    def _pace_scout(self) -> SearchEnd | None:
        """Wait in the scout's thread until it is within its share of the time. Return a reason if it must stop."""
        self._shares.charge_scout(self.scout.guide.helper_seconds)
        while not (self._thread.stop_requested.is_set() or self._completes_proof(self.scout.guide.reached)):
            if not self._is_breadth_first_running:
                return None
            if self._shares.may_scout_run(is_equal=self.scout.has_found or self._expects_to_find):
                return None
            self._thread.stop_requested.wait(_IDLE_SECONDS)
        return SearchEnd.CUTOFF

    @cached_property
    def _expects_to_find(self) -> bool:
        """Whether a run of the scout would meet the expectation of the check."""
        if not self._mode.expects_violation or self._mode.needs_shortest:
            return False
        kinds = queries_of(self._request.system).kinds
        awaited = [KINDS[kind] for name, kind in kinds.items() if self._request.stop_at(name)]
        return any(kind.claim is not Claim.WITNESS and kind.method not in _WHOLE_GRAPH_METHODS for kind in awaited)

    # --- the result ---

    def _has_result(self) -> bool:
        if self._breadth_first_result is not None or self.scout.has_found:
            return True
        return self._order is _Order.SCOUT_FIRST and self.scout.runs is not None

    def _combined_result(self, interrupted: SearchEnd | None) -> Exploration:
        result = self._breadth_first_result
        if result is not None and result.end in FINISHED:
            if self._order is _Order.SCOUT_FIRST:  # Side by side, whether the scout has any notes depends on timing.
                result = with_notes(result, *self.scout.notes)
            return replace(result, end=interrupted) if interrupted is SearchEnd.INTERRUPTED else result
        if self.scout.has_found:
            self._announce_counterexample()  # Shortening and explaining the run may take seconds.
        result = self.scout.runs if result is None else self.scout.add_runs_to(result)
        assert result is not None
        if self.scout.runs is not None and result.end is not SearchEnd.INTERRUPTED:
            result = with_completed_proof(result, self.scout.runs)
        result = replace(with_notes(result, *self.scout.notes), end=interrupted or result.end)
        return with_notes(result, _CUT_OFF) if result.end is SearchEnd.CUTOFF else result


def _order_of(request: Request, mode: SearchMode, *, is_limited: bool) -> _Order:
    if mode.kind == "bfs" or request.engine not in {"auto", "native"}:
        return _Order.NO_SCOUT
    if mode.kind == "guided":
        return _Order.SCOUT_FIRST
    return _Order.SCOUT_LAST if is_limited else _Order.SIDE_BY_SIDE


def _quota_after(result: Exploration, request: Request) -> Limits | None:
    """Return the limits of a scout that follows breadth-first search, or None if it has nothing to add.

    Its number of states depends only on that of the unfinished search, so that the result is repeatable.
    """
    is_decided = any(map(request.stop_at, result.violations))
    if result.end in {*FINISHED, SearchEnd.INTERRUPTED} or is_decided:
        return None
    states = result.statistics.states // _states_per_guided_state(request)
    if states < MIN_SCOUT_QUOTA:
        return None
    limits = replace(request.limits, max_states=states)
    if grace := grace_seconds(result.end, limits.timeout):
        limits = replace(limits, timeout=request.elapsed() + grace)
    return limits


def _states_per_guided_state(request: Request) -> int:
    if request.system.timing is not None:
        return TIMED_STATES_PER_GUIDED_STATE
    if decisive_cycles(queries_of(request.system), request.stop_at):
        return STATES_PER_DEEP_STATE
    return STATES_PER_GUIDED_STATE
