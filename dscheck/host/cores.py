"""Determines the number of usable CPU cores from the affinity mask and cgroup quotas."""

import os

from dscheck.host.cgroups import cgroup_cores


def usable_cores() -> int:
    """Return how many threads can run at the same time, which is at least 1."""
    allowed = os.process_cpu_count() or 1
    return max(1, min([allowed, *cgroup_cores()]))


class Allotment:
    """The part of the machine that this process may use beside other workers, or a helper. It changes at any time.

    Attributes:
        threads: How many threads may work now, or None outside a worker.
        has_lacked_core: Whether the current task has put off some work because it had only one thread.
        wants_core: Whether that work will probably end the task, so that it is worth starting again with two cores.
        helper_bytes: The memory of a process that works for this one.
    """

    def __init__(self) -> None:
        self.threads: int | None = None
        self.has_lacked_core = False
        self.wants_core = False
        self.helper_bytes = 0
        self._cores_with_helper: int | None = None  # None unless one of them is lent.

    def capped(self, threads: int) -> int:
        """Return how many of these threads may work now."""
        return min(threads, self.threads or threads)

    def lend_core(self) -> None:
        """Leave one core to the helper, until `reclaim_core`."""
        self._cores_with_helper = usable_cores()

    def reclaim_core(self) -> None:
        """Undo `lend_core`, if it was called."""
        self._cores_with_helper = None

    def capped_beside_helper(self, threads: int) -> int:
        """Like `capped`, but without a lent core. Only work that asks again should use this, since the core returns."""
        cores = self._cores_with_helper
        if cores is None:
            return self.capped(threads)
        return max(1, min(threads, self.capped(cores) - 1))


allotment = Allotment()
