"""Enforces the time and memory limits of one verification, from reading the files to explaining the results."""

import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

from dscheck.host.limits import memory_limit
from dscheck.host.memory import resident_bytes
from dscheck.options import Limits
from dscheck.search.watchdog import OutOfMemory, OutOfTime, guarded
from dscheck.traces.finding import TraceFinding, TraceOutcome

_GRACE_SECONDS = 0.25  # lets a search that watches the clock stop by itself and report its progress
_MAX_ALARM_SECONDS = 1e8  # the largest interval that every platform's setitimer accepts


class VerificationLimits:
    """A deadline, in seconds from now, and a limit on resident memory, in bytes."""

    def __init__(self, timeout: float | None, max_memory: int | None) -> None:
        self._limits = Limits(timeout=timeout, max_memory=max_memory)
        if timeout is not None or max_memory is not None:
            import numpy  # noqa: F401  (an interrupted import would leave the library unusable)
        self._start_time = time.monotonic()

    def remaining(self) -> Limits:
        """Return the limits with the time that is left."""
        return self._limits.after(time.monotonic() - self._start_time)

    @contextmanager
    def enforced(self) -> Iterator[None]:
        """Run a block within the limits.

        Raises:
            LimitReached: on entry if a limit is already exceeded, or else at an arbitrary point of the block.
        """
        limits = self.remaining()
        if limits.timeout == 0:
            raise OutOfTime
        if limits.max_memory is not None and resident_bytes() > limits.max_memory:
            raise OutOfMemory
        with guarded(limits), _alarm(limits.timeout):
            yield

    def finding(self, check: str, cause: BaseException) -> TraceFinding:
        """Return the unknown result of a check that was stopped by `LimitReached` or `MemoryError`."""
        if isinstance(cause, OutOfTime):
            reason = f"not decided in {self._limits.timeout:g} s; raise --timeout"
            return TraceFinding(check, TraceOutcome.UNKNOWN, reason, kind="timeout")
        reason = f"not decided within {memory_limit(self._limits.max_memory) / 2**20:,.0f} MiB; raise --max-memory"
        if isinstance(cause, MemoryError):
            reason = "not decided, because the system ran out of memory"
        return TraceFinding(check, TraceOutcome.UNKNOWN, reason, kind="memory")


def _alarm_is_free() -> bool:
    """Return whether this thread can use SIGALRM without displacing a handler or timer of the application."""
    return (
        hasattr(signal, "setitimer")
        and threading.current_thread() is threading.main_thread()
        and signal.getsignal(signal.SIGALRM) == signal.SIG_DFL
        and signal.getitimer(signal.ITIMER_REAL)[0] == 0
    )


@contextmanager
def _alarm(seconds: float | None) -> Iterator[None]:
    """Raise `OutOfTime` from a signal. Unlike the watchdog, this interrupts blocked reads and regular expressions."""
    if seconds is None or not _alarm_is_free():
        yield
        return

    def interrupt(_number: int, _frame: FrameType | None) -> None:
        raise OutOfTime

    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, min(seconds + _GRACE_SECONDS, _MAX_ALARM_SECONDS))
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
