"""The division of a check's time between its breadth-first lane and the scout (see `two_lanes.py`)."""

import time

from dscheck.base.options import NativeOptions
from dscheck.host.cores import allotment, usable_cores
from dscheck.model_checking.engines.thresholds import SCOUT_DELAY, SCOUT_SHARE, SHORTEST_SECONDS


class Shares:
    """The accounts of both lanes, in CPU seconds. What the scout has not used counts for the breadth-first lane."""

    def __init__(self, options: NativeOptions) -> None:
        self._options = options
        self._workers = options.workers or usable_cores()
        self._scout_seconds = 0.0
        self._setup_seconds: float | None = None
        self.begin_lane()

    def begin_lane(self) -> None:
        """Count from now for both lanes. What the scout has used before is free."""
        self._real_start = time.monotonic()
        self._cpu_start = time.process_time()
        self._scout_start = self._scout_seconds

    def charge_scout(self, helper_seconds: float) -> None:
        """Update the scout's account with the time of the calling thread, and that of all its helpers so far."""
        self._scout_seconds = time.thread_time() + helper_seconds

    def exclude(self, seconds: float) -> None:
        """Count this CPU time for neither lane."""
        self._cpu_start += seconds

    def is_scout_due(self, *, is_equal: bool) -> bool:
        """Return whether to start the scout. The first call must follow the set-up of the first search.

        The scout repeats that set-up and cannot pause in it, so it waits until its share pays for it. Listing many
        initial states may take most of a check.
        """
        if self._setup_seconds is None:
            self._setup_seconds = time.process_time() - self._cpu_start
        return self._lane_seconds() >= SCOUT_DELAY and self._setup_seconds <= self._allowance(is_equal=is_equal)

    @property
    def is_cutoff_due(self) -> bool:
        """Whether the breadth-first lane has had its time to find a shortest run."""
        # Many threads use up CPU time quickly, and a busy machine uses up real time.
        return min(self._lane_seconds(), self._real_seconds()) >= SHORTEST_SECONDS

    def may_scout_run(self, *, is_equal: bool) -> bool:
        """Return whether the scout is within its share, which `is_equal` to that of the other lane or a fraction."""
        return self._scout_seconds - self._scout_start <= self._allowance(is_equal=is_equal)

    def _allowance(self, *, is_equal: bool) -> float:
        seconds = self._lane_seconds()
        workers = allotment.capped_beside_helper(self._workers)
        with_idle_workers = max(seconds, workers * min(seconds, self._real_seconds()))
        return with_idle_workers if is_equal else SCOUT_SHARE * with_idle_workers

    def _real_seconds(self) -> float:
        return time.monotonic() - self._real_start

    def _lane_seconds(self) -> float:
        if self._options.cluster is not None:  # Other processes do the work.
            return self._real_seconds()
        return time.process_time() - self._cpu_start - (self._scout_seconds - self._scout_start)
