"""Decides when the attempts of `relaxed_proofs.py` run, and when their result ends the searches of a check.

Either may be far larger than the other, or infinite, so they take turns. The attempts have a thread of their own, but
only so that each can be suspended at any point: while one side has its turn, the other waits in its watch.

    search     small search . . . . |     | . . |       | . . | cutoff
    attempts                        | . . |     | . . . |     | proved, witnesses

Most checks end before the first turn, and import none of this. Under a limit on states the result must not depend on
timing, so the attempts then follow the search, each within that limit.
"""

import threading
import time
from collections.abc import Callable
from dataclasses import replace
from math import inf
from typing import TYPE_CHECKING

from dscheck.base.diagnostics import Refused
from dscheck.base.interruption import is_interrupted
from dscheck.base.limits import SearchEnd, end_of
from dscheck.base.options import NativeOptions
from dscheck.base.progress import Progress
from dscheck.model_checking.engines.merging import FINISHED, merge, with_notes
from dscheck.model_checking.engines.request import Request, Work
from dscheck.model_checking.engines.strategy.stoppable_thread import StoppableThread
from dscheck.model_checking.engines.strategy.two_lanes import TwoLanes
from dscheck.model_checking.engines.thresholds import (
    LATE_RELAXED_LEAD,
    RELAXED_DELAY,
    RELAXED_LEAD,
    RELAXED_SECONDS,
    RELAXED_SHARE,
    SMALL,
    SMALL_IF_TIMED,
    UNTIMED_RELAXED_DELAY,
)
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.verdicts.running_check import RunningCheck

if TYPE_CHECKING:
    from dscheck.model_checking.pipeline.relaxed_evidence import RelaxedEvidence
    from dscheck.model_checking.pipeline.relaxed_proofs import RelaxedProofs

_POLL_SECONDS = 0.02
_TURN_GROWTH = 4 / 3  # A search finishes its level while it waits, so shorter turns would not stop it.
_OUT_OF_ROOM = frozenset({SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY, SearchEnd.LONG_CHANNEL})


class RelaxedLane:
    """The attempts of one check. `run_with` may be called once."""

    def __init__(self, check: RunningCheck, request: Request, lanes: TwoLanes) -> None:
        """Prepare the attempts beside the searches of `lanes`."""
        self._check = check
        self._request = request
        self._lanes = lanes
        # Without time, persistent messages seldom help, so the attempt waits for longer and gets less.
        self._has_time = check.system.timing is not None or check.plan.configuration.durations.noted is not None
        self._is_allowed = _may_run(check)
        self._thread = StoppableThread("dscheck relaxed proofs", lambda: None)
        self._has_turn = threading.Event()
        self._cpu_start = time.process_time()
        self._own_seconds = 0.0
        delay = RELAXED_DELAY if self._has_time else UNTIMED_RELAXED_DELAY
        self._next_turn = delay if check.limits.max_states is None else inf  # in CPU seconds of the searches
        self._lead_from = inf  # likewise
        self._proofs: RelaxedProofs | None = None
        self._evidence: RelaxedEvidence | None = None
        self._has_decided = False
        self._progress: Progress | None = None

    def run_with(self, search: Callable[[], Exploration]) -> Exploration:
        """Run the attempts and a search that polls `watch`. No thread is left when this returns or raises."""
        result = None
        try:
            try:
                result = search()
                is_large = result.statistics.states >= (SMALL_IF_TIMED if self._has_time else SMALL)
                if result.end in _OUT_OF_ROOM and is_large and not result.violations and result.only_abstract is None:
                    self._take_turn(inf)
            finally:
                self._thread.stop()
        except KeyboardInterrupt as interrupt:
            self._thread.stop()  # The interrupt may have arrived in the first call.
            if result is None:
                raise
            result = replace(result, end=end_of(interrupt))
        if self._thread.error is not None:
            raise self._thread.error
        if is_interrupted() and result.end in _OUT_OF_ROOM:  # It has ended the attempts after the search.
            result = replace(result, end=SearchEnd.INTERRUPTED)
        return self._combined(result)

    def watch(self) -> SearchEnd | None:
        """Wait during each turn of the attempts, and end the search once they have decided the check."""
        start = time.process_time()
        searched = start - self._cpu_start - self._own_seconds
        if searched >= self._next_turn:
            if self._prepare():
                self._take_turn(self._allowance(searched) - self._own_seconds)
            self._own_seconds += time.process_time() - start
            self._next_turn = searched * _TURN_GROWTH
        return SearchEnd.CUTOFF if self._has_decided or self._thread.error else None

    def _allowance(self, searched: float) -> float:
        """Return the CPU time that the attempts may have used, when the searches have used so much."""
        lead = min(RELAXED_LEAD * max(0.0, searched - self._lead_from), RELAXED_SECONDS)
        return RELAXED_SHARE * searched + lead

    def _prepare(self) -> bool:
        """Return whether there are attempts to make."""
        if self._proofs is not None or not self._is_allowed:
            return self._is_allowed
        from dscheck.model_checking.model.relaxations import Relaxations
        from dscheck.model_checking.pipeline.relaxed_evidence import RelaxedEvidence
        from dscheck.model_checking.pipeline.relaxed_proofs import RelaxedProofs

        check = self._check
        self._is_allowed = False
        try:
            relaxations = Relaxations(check.system)
        except Refused:
            return False
        may_end_check = relaxations.cover_everything() or check.search_mode().expects_violation
        if check.system.timing is None and not (relaxations.kinds and may_end_check):
            return False
        if self._has_time and may_end_check:
            # A spec that states a delay usually needs it, and most of the gain comes from persistence.
            is_promising = relaxations.kinds and check.plan.configuration.durations.delay is None
            self._lead_from = RELAXED_DELAY if is_promising else LATE_RELAXED_LEAD
        request = replace(
            self._request,
            observer=self._note_progress,
            options=NativeOptions(workers=check.options.native.workers),
            watch=self._wait_for_turn,
            work=Work(),
        )
        self._proofs = RelaxedProofs(relaxations, request)
        self._evidence = RelaxedEvidence(check, relaxations, self._proofs, request)
        self._is_allowed = True
        return True

    def _take_turn(self, seconds: float) -> None:
        """Let the attempts run for this CPU time, or until they or the check end."""
        if seconds <= 0 or self._thread.has_ended.is_set() or not self._lanes.lacks_safety() or not self._prepare():
            return
        counted = time.process_time()
        end = counted + seconds
        self._has_turn.set()
        if not self._thread.is_started:
            self._thread.start(self._work)
        shown = None
        try:
            while not self._thread.has_ended.wait(_POLL_SECONDS) and time.process_time() < end:
                previous, counted = counted, time.process_time()
                self._lanes.exclude(counted - previous)
                if is_interrupted() or self._request.remaining_limits().timeout == 0 or not self._lanes.lacks_safety():
                    return
                if self._progress is not shown and self._progress is not None:
                    shown = self._progress
                    self._check.observer(shown)
        finally:
            self._has_turn.clear()

    # --- the thread of the attempts ---

    def _work(self) -> None:
        assert self._proofs is not None
        assert self._evidence is not None
        self._proofs.run()
        if self._proofs.violation is None:
            self._evidence.gather()
        self._has_decided = self._proofs.violation is not None or self._evidence.is_complete()

    def _wait_for_turn(self) -> SearchEnd | None:
        while not self._thread.stop_requested.is_set():
            if self._has_turn.wait(_POLL_SECONDS):
                return None
        return SearchEnd.CUTOFF

    def _note_progress(self, progress: Progress) -> None:
        self._progress = progress

    # --- the result ---

    def _combined(self, search: Exploration) -> Exploration:
        if self._proofs is None or self._evidence is None:
            return search
        violation = self._proofs.violation
        has_own_proof = search.only_abstract is not None and not self._has_decided
        if violation is not None and search.end not in FINISHED:
            result = merge(replace(search, violations={violation.property: violation}, depths={}), search)
        elif search.end in FINISHED or search.violations or has_own_proof:
            result = search
        else:
            result = self._evidence.added_to(search)
        if self._check.options.explain:
            return with_notes(result, *(f"plan: {decision}" for decision in self._proofs.decisions))
        return result


def _may_run(check: RunningCheck) -> bool:
    options, mode = check.options, check.search_mode()
    is_default = (options.reduce, mode.kind) == ("auto", "auto") and options.engine in {"auto", "native"}
    needs_all_states = options.cross_check is not None or check.limits.max_depth is not None or mode.needs_shortest
    return is_default and not needs_all_states and options.native.has_plain_store
