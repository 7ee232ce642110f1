"""When a search looks for fair cycles, on any engine."""

from dscheck.base.limits import SearchEnd

FIRST_CYCLE_CHECK = 200_000  # states
_GROWTH_BETWEEN_CHECKS = 4  # All earlier checks together then cost a third more than the last of them.
_MIN_GRACE_SECONDS = 1.0
_GRACE_PER_TIMEOUT = 0.1
_INTERRUPT_GRACE_SECONDS = 2.0


class CycleSchedule:
    """Decides before which levels a search looks for cycles. It depends only on counts.

    Attributes:
        due: the number of states below which `is_due` is false.
    """

    def __init__(self) -> None:
        self.due = FIRST_CYCLE_CHECK
        self._threshold = self.due

    def is_due(self, states: int, level: int, depth: int) -> bool:
        """Return whether to look now, before a level of this size. If so, the next check is scheduled."""
        if states < self.due:
            return False
        # A level below the average suggests that the search, and with it the last check, is about to end.
        if level * depth < states < 2 * self._threshold:
            self.due = 2 * self._threshold
            return False
        while self._threshold <= states:
            self._threshold *= _GROWTH_BETWEEN_CHECKS
        self.due = self._threshold
        return True


def grace_seconds(end: SearchEnd, timeout: float | None) -> float | None:
    """Return the time for a last liveness check if a search has ended for lack of time, and otherwise None."""
    if end is SearchEnd.CUTOFF:  # A lasso in this graph tends to be much shorter than that of guided search.
        return _MIN_GRACE_SECONDS
    if end is SearchEnd.TIMEOUT:
        return max(_MIN_GRACE_SECONDS, _GRACE_PER_TIMEOUT * (timeout or 0))
    return _INTERRUPT_GRACE_SECONDS if end is SearchEnd.INTERRUPTED else None
