"""Limits this process to a share of one core. A priority cannot do that, since it can never be raised again."""

import signal
import sys
import time
from math import inf
from types import FrameType

_TICK_SECONDS = 0.05  # of CPU time
_MAX_PAUSE_SECONDS = 0.5  # A long call into C delays the signal, and its result should not wait as long again.


class CpuShare:
    """An allowance of CPU time: `first_seconds`, and `share` more for each real second from now on."""

    def __init__(self, first_seconds: float, share: float) -> None:
        self._first_seconds = first_seconds
        self._share = share
        self._start_time = time.monotonic()

    def unused_seconds(self) -> float:
        """Return what is left of the allowance, which is negative if the process has overrun it."""
        return self._first_seconds + self._share * (time.monotonic() - self._start_time) - time.process_time()

    def enforce(self) -> None:
        """From now on, pause the main thread whenever the allowance is used up. This has no effect on Windows."""
        if sys.platform != "win32":
            signal.signal(signal.SIGVTALRM, self._pause)
            signal.setitimer(signal.ITIMER_VIRTUAL, _TICK_SECONDS, _TICK_SECONDS)

    def lift(self) -> None:
        """Make the allowance unlimited."""
        self._first_seconds = inf

    def _pause(self, _number: int, _frame: FrameType | None) -> None:
        if (overrun := -self.unused_seconds()) > 0:
            time.sleep(min(overrun / self._share, _MAX_PAUSE_SECONDS))
