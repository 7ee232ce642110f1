"""A work budget for the searches that explain a rejection.

Work is counted in abstract units of roughly a microsecond, so that the same history gets the same explanation on every
machine. A generous limit on CPU time covers the costs that the count underestimates, such as very large states.
"""

from math import inf
from time import thread_time

_MAX_SECONDS_PER_UNIT = 5e-6
_UNITS_BETWEEN_CLOCK_READS = 5_000


class BudgetExhausted(Exception):
    """The work budget has run out."""


class WorkBudget:
    """Counts work, and raises `BudgetExhausted` beyond a limit, but not within the first `min_seconds` of CPU time.

    Attributes:
        spent: the units spent so far.
    """

    def __init__(self, units: float = inf, *, min_seconds: float = 0.0) -> None:
        self.spent = 0
        self._units = units
        self._deadline = thread_time() + units * _MAX_SECONDS_PER_UNIT
        self._earliest_end = thread_time() + min_seconds
        self._next_check = 0.0

    def spend(self, units: int) -> None:
        """Account for some work.

        Raises:
            BudgetExhausted: the total exceeds the limit.
        """
        self.spent += units
        if self.spent > self._next_check:
            now = thread_time()
            if now >= self._earliest_end and (self.spent > self._units or now > self._deadline):
                raise BudgetExhausted
            self._next_check = self.spent + _UNITS_BETWEEN_CLOCK_READS
            if self.spent <= self._units:
                self._next_check = min(self._units, self._next_check)
