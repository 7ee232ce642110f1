"""Enforces time and memory limits on code that does not poll them.

Parsing, inlining, code generation and even a single formula can run for a long time. A watchdog thread interrupts
them in the same way as Ctrl-C.
"""

import _thread
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from dscheck.host.limits import memory_limit
from dscheck.host.memory import resident_bytes
from dscheck.options import Limits
from dscheck.search.exploration import SearchEnd

_POLL_INTERVAL = 0.2  # seconds
_GRACE_SECONDS = 1.0  # Seconds of grace, so that code that polls the limit can stop cleanly and report more.
_RETRY_INTERVAL = 1.0  # Seconds between interrupts. Python loses one that arrives during a finaliser.
_HEADROOM_BYTES = 64 << 20  # Bytes that a block may allocate if the process is already at its memory limit.


class LimitReached(KeyboardInterrupt):
    """A limit was reached. Code that cleans up after Ctrl-C also handles this exception."""

    def __init__(self, end: SearchEnd) -> None:
        super().__init__(end)
        self.end = end


class OutOfTime(LimitReached):
    """The time limit was reached. An exception raised in another thread cannot take arguments."""

    def __init__(self) -> None:
        super().__init__(SearchEnd.TIMEOUT)


class OutOfMemory(LimitReached):
    """The memory limit was reached."""

    def __init__(self) -> None:
        super().__init__(SearchEnd.MAX_MEMORY)


def end_of(interrupt: KeyboardInterrupt) -> SearchEnd:
    """Return whether a limit or the user caused an interrupt, as a `SearchEnd`."""
    return interrupt.end if isinstance(interrupt, LimitReached) else SearchEnd.INTERRUPTED


@contextmanager
def guarded(limits: Limits, clock: Callable[[], float] = time.monotonic) -> Iterator[None]:
    """Interrupt this thread when the block exceeds `limits.timeout`, measured by `clock`, or `limits.max_memory`.

    Signals are unsuitable: only the main thread receives them, and test runners use them for their own timeouts.

    Raises:
        LimitReached: Raised asynchronously at any point in the block.
    """
    thread = threading.get_ident()
    over = threading.Event()
    lock = threading.Lock()
    active = True
    ends = None if limits.timeout is None else clock() + limits.timeout + _GRACE_SECONDS

    def watch() -> None:
        room = resident_bytes() + _HEADROOM_BYTES
        wait = _POLL_INTERVAL
        reason: type[OutOfTime | OutOfMemory] | None = None
        while reason is None:
            if ends is not None:
                wait = min(_POLL_INTERVAL, max(0.0, ends - clock()))
            if over.wait(wait):
                return
            if ends is not None and clock() >= ends:
                reason = OutOfTime
            elif resident_bytes() > max(memory_limit(limits.max_memory), room):
                reason = OutOfMemory
        while True:
            with lock:
                if not active:
                    return
                _interrupt(thread, reason)
            over.wait(_RETRY_INTERVAL)

    try:
        _thread.start_new_thread(watch, ())  # `Thread.start` waits for the thread, which takes milliseconds under load.
        yield
    finally:
        active = False  # First, because a pending interrupt can skip the next lines.
        with lock:
            over.set()


def _interrupt(thread: int, reason: type[OutOfTime | OutOfMemory]) -> None:
    import ctypes  # Rarely needed, and slow to import.

    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(reason))
