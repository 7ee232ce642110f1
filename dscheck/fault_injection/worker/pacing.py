"""Decides when a run of `dscheck run` may verify its growing log or history once more.

Each check reads everything from the start, so checks at a fixed rate would take quadratic time, and slow down the
program under test. Two rules prevent that:

- Each pause is as long as the program has worked so far, so all checks together read twice as much as the last.
- The checks take at most a fifth of the run's time. After a slow one, the next waits until the run has earned it.

Times are in seconds of real time. The cost of a check is its CPU time, since on a busy machine it mostly waits.
"""

_SHARE = 1 / 5  # of the run's time
_MIN_PAUSE = 1.0
_MIN_LIMIT = 1.0  # A shorter limit would stop the first check while it loads its modules.


class Pace:
    """The schedule of the checks of a run whose program has begun to work at `start_time`."""

    def __init__(self, start_time: float) -> None:
        self._start_time = start_time
        self._next_time = start_time + _MIN_PAUSE
        self._spent = 0.0
        self._last_cost = 0.0

    def is_due(self, now: float) -> bool:
        """Return whether a check may begin, if it takes as long as the last."""
        return now >= self._next_time and self._allowance(now) >= self._last_cost

    def time_limit(self, now: float) -> float:
        """Return for how long a check that begins now may search a history."""
        return max(_MIN_LIMIT, self._allowance(now))

    def add(self, start_time: float, cost: float) -> None:
        """Note a check that has ended."""
        self._last_cost = cost
        self._spent += cost
        self._next_time = start_time + max(_MIN_PAUSE, start_time - self._start_time)

    def _allowance(self, now: float) -> float:
        """Return the longest check after which all checks have taken their share. The run goes on meanwhile."""
        return (_SHARE * (now - self._start_time) - self._spent) / (1 - _SHARE)
