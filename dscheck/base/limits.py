"""The enforcement of limits on time, memory and work.

There are three mechanisms. Code with a loop of its own polls a `Deadline`. Code that cannot poll runs `guarded`, where
a watchdog thread interrupts it in the same way as Ctrl-C. Optional work, whose result must not depend on the machine,
spends a `WorkBudget`. Sizes are in bytes and times in seconds.
"""

import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from contextvars import ContextVar
from dataclasses import replace
from enum import StrEnum
from math import inf
from types import FrameType

from dscheck.base.context_variables import assigned
from dscheck.base.options import Limits
from dscheck.base.threads import start_thread, start_unless_brief
from dscheck.host.memory import address_space_limit, available_bytes, resident_bytes

_MAX_POLL_SECONDS = 0.2
_MIN_POLL_SECONDS = 0.002
_FASTEST_GROWTH = 2 << 30  # Bytes per second. The watchdog looks again before this rate could reach the limit.
_GRACE_SECONDS = 1.0  # Lets code that polls the time limit stop cleanly and report more.
_ALARM_GRACE_SECONDS = 0.25
_MAX_ALARM_SECONDS = 1e8  # The largest interval that every platform's setitimer accepts.
_RETRY_SECONDS = 1.0  # The time between interrupts. Python loses one that arrives during a finalizer.
_HEADROOM_BYTES = 64 << 20  # Lets a spec be read, or a search that stopped at the default limit be explained.
_MAX_SECONDS_PER_UNIT = 5e-6
_UNITS_BETWEEN_CLOCK_READS = 5_000
MAX_CHANNEL_LENGTH = 1_000  # In messages. Longer channels slow the search so much that no other limit would be reached.
MAX_DELAYED_CHANNEL_LENGTH = 100  # With a delay, each message is also a row and a column of the zone.


class SearchEnd(StrEnum):
    """The reason why a search ended. Only `EXHAUSTED` can prove that a property holds in all states."""

    EXHAUSTED = "exhausted"
    FOUND = "found"  # A violation selected by `stop_at` was found.
    SAMPLED = "sampled"  # All random executions have finished.
    GUIDED = "guided"  # Guided search ended without deciding the check.
    CUTOFF = "cutoff"  # Guided search has a counterexample, and the time to look for a shorter one is over.
    MAX_STATES = "max states"
    MAX_DEPTH = "max depth"
    LONG_CHANNEL = "long channel"
    TIMEOUT = "timeout"
    MAX_MEMORY = "max memory"
    FULL_DISK = "full disk"
    INTERRUPTED = "interrupted"

    @property
    def forbids_restart(self) -> bool:
        """Whether every further search for the same result would end for this reason too."""
        return self in {SearchEnd.CUTOFF, SearchEnd.TIMEOUT, SearchEnd.INTERRUPTED}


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


class CutOff(LimitReached):
    """Other work has decided the check; see `cut_off_when`."""

    def __init__(self) -> None:
        super().__init__(SearchEnd.CUTOFF)


_Reason = type[OutOfTime | OutOfMemory | CutOff]


def end_of(interrupt: KeyboardInterrupt) -> SearchEnd:
    """Return whether a limit or the user caused an interrupt, as a `SearchEnd`."""
    return interrupt.end if isinstance(interrupt, LimitReached) else SearchEnd.INTERRUPTED


def memory_limit(requested: int | None) -> int:
    """Return the memory limit for a search, given the user's limit or None for the default.

    The result is capped just below the available memory, because a process that the system kills reports nothing.
    """
    return default_memory_limit() if requested is None else min(requested, available_bytes() * 15 // 16)


def with_headroom(limits: Limits) -> Limits:
    """Return limits under which a little work can finish, even if the process has already reached `max_memory`."""
    if limits.max_memory is None:
        return limits
    return replace(limits, max_memory=max(limits.max_memory, resident_bytes() + _HEADROOM_BYTES))


def memory_limit_text() -> str:
    """Describe the memory limit for a message. It mentions `ulimit -v`, which is easily overlooked."""
    address_space = address_space_limit()
    if address_space is None:
        return "the memory limit"
    return f"the memory limit (`ulimit -v` allows {address_space / 1e6:,.0f} MB of address space)"


def default_memory_limit() -> int:
    """Return three quarters of the available memory."""
    return available_bytes() * 3 // 4


class DeadlineExceeded(Exception):
    """A `Deadline` has passed. The message states its limit."""


class Deadline:
    """A time limit that starts now.

    Args:
        seconds: The limit, or None for no limit.
        counts_cpu_time: True for a limit that the user did not set, so that the load of the machine cannot change a
            result. The user's `--timeout` counts wall-clock time.
    """

    def __init__(self, seconds: float | None, *, counts_cpu_time: bool = False) -> None:
        self.seconds = seconds
        self.counts_cpu_time = counts_cpu_time
        self._clock = time.process_time if counts_cpu_time else time.monotonic
        self._end = inf if seconds is None else self._clock() + seconds

    @property
    def left(self) -> float:
        """The remaining time, which is infinite if there is no limit."""
        return max(0.0, self._end - self._clock())

    def check(self) -> None:
        """Raise `DeadlineExceeded` if the deadline has passed."""
        if self.seconds is not None and not self.left:
            raise self.exceeded()

    def exceeded(self) -> DeadlineExceeded:
        """Return the exception that reports this limit."""
        return DeadlineExceeded(f"timed out after {self.seconds:g} s{' of CPU time' if self.counts_cpu_time else ''}")


NO_DEADLINE = Deadline(None)


_cutoff_test: ContextVar[Callable[[], bool]] = ContextVar("cutoff test", default=lambda: False)


def cut_off_when(is_due: Callable[[], bool]) -> AbstractContextManager[object]:
    """Make `is_due` a further limit of each `guarded` block that this thread begins inside. Other threads call it."""
    return assigned(_cutoff_test, is_due)


@contextmanager
def guarded(limits: Limits, clock: Callable[[], float] = time.monotonic, *, has_grace: bool = True) -> Iterator[None]:
    """Interrupt this thread when the block exceeds `limits.timeout`, measured by `clock`, or `limits.max_memory`.

    Signals are unsuitable: only the main thread receives them, and test runners use them for their own timeouts.

    Raises:
        LimitReached: Raised asynchronously at any point in the block.
    """
    thread = threading.get_ident()
    over = threading.Event()
    lock = threading.Lock()
    active = True
    grace = _GRACE_SECONDS if has_grace else 0.0
    end = inf if limits.timeout is None else clock() + limits.timeout + grace
    is_cut_off = _cutoff_test.get()

    def watch() -> None:
        reason = _wait_for_limit(over, lambda: end - clock(), limits.max_memory, is_cut_off)
        while reason is not None:
            with lock:
                if not active:
                    return
                is_sent = _interrupt(thread, reason)
            over.wait(_RETRY_SECONDS if is_sent else _MIN_POLL_SECONDS)

    try:
        if limits.timeout is None and limits.max_memory is None:  # Only a long block can reach the default limit.
            start_unless_brief(watch, over)
        else:
            start_thread(watch)
        yield
    finally:
        active = False  # First, because a pending interrupt can skip the next lines.
        with lock:
            over.set()


@contextmanager
def for_at_most(seconds: float) -> Iterator[None]:
    """Skip the rest of an optional block after this much CPU time, or when memory runs out."""
    with suppress(LimitReached), guarded(Limits(timeout=seconds), time.process_time, has_grace=False):
        yield


def _wait_for_limit(
    over: threading.Event, seconds_left: Callable[[], float], max_memory: int | None, is_cut_off: Callable[[], bool]
) -> _Reason | None:
    """Return the exception for the first limit that is reached, or None once `over` is set."""
    if over.wait(_MIN_POLL_SECONDS):  # Many blocks are so short that looking would take as long as they do.
        return None
    used = resident_bytes()
    if max_memory is None:  # Most others end before the first look, and so never read the size of the machine.
        if over.wait(min(_MAX_POLL_SECONDS, max(0.0, seconds_left()))):
            return None
        allowed = max(default_memory_limit(), used + _HEADROOM_BYTES)
    else:
        allowed = memory_limit(max_memory)
    while True:
        until_full = max(_MIN_POLL_SECONDS, (allowed - used) / _FASTEST_GROWTH)
        if over.wait(min(_MAX_POLL_SECONDS, until_full, max(0.0, seconds_left()))):
            return None
        if seconds_left() <= 0:
            return OutOfTime
        if is_cut_off():
            return CutOff
        used = resident_bytes()
        if used > allowed:
            return OutOfMemory


def _interrupt(thread: int, reason: _Reason) -> bool:
    """Raise `reason` in a thread, unless that is unsafe at this moment. Return whether it was sent."""
    import ctypes  # Rarely needed, and slow to import.

    send = ctypes.pythonapi.PyThreadState_SetAsyncExc
    if is_in_fragile_call(sys._current_frames().get(thread)):
        return False
    send(ctypes.c_ulong(thread), ctypes.py_object(reason))
    return True


def is_in_fragile_call(frame: FrameType | None) -> bool:
    """Return whether a stack is in a call that must not be interrupted.

    Python discards an exception in a finalizer. z3's constructors count references, so a term could be freed twice.
    ctypes calls `from_param`, and would turn the interrupt into an `ArgumentError`.
    """
    while frame is not None:
        name = frame.f_code.co_name
        is_in_z3 = frame.f_globals.get("__package__") == "z3"
        if name == "__del__" or (is_in_z3 and name in {"__init__", "from_param"}):
            return True
        frame = frame.f_back
    return False


@contextmanager
def alarm(seconds: float | None) -> Iterator[None]:
    """Raise `OutOfTime` from a signal. Unlike `guarded`, this interrupts blocked reads and regular expressions."""
    if seconds is None or not _alarm_is_free():
        yield
        return

    def interrupt(_number: int, _frame: FrameType | None) -> None:
        raise OutOfTime

    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, min(seconds + _ALARM_GRACE_SECONDS, _MAX_ALARM_SECONDS))
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)


def _alarm_is_free() -> bool:
    """Return whether this thread can use SIGALRM without displacing a handler or timer of the application."""
    return (
        hasattr(signal, "setitimer")
        and threading.current_thread() is threading.main_thread()
        and signal.getsignal(signal.SIGALRM) == signal.SIG_DFL
        and signal.getitimer(signal.ITIMER_REAL)[0] == 0
    )


class BudgetExhausted(Exception):
    """The work budget has run out."""


class WorkBudget:
    """Counts work, and raises `BudgetExhausted` beyond a limit, but not within the first `min_seconds` of CPU time.

    A unit of work takes roughly a microsecond. Counting units gives the same result on every machine, and a generous
    limit on CPU time covers the costs that the count underestimates, such as very large states.

    Attributes:
        spent: the units spent so far.
    """

    def __init__(self, units: float = inf, *, min_seconds: float = 0.0) -> None:
        self.spent = 0
        self._units = units
        self._deadline = time.thread_time() + units * _MAX_SECONDS_PER_UNIT
        self._earliest_end = time.thread_time() + min_seconds
        self._next_check = 0.0

    def spend(self, units: int) -> None:
        """Account for some work.

        Raises:
            BudgetExhausted: the total exceeds the limit.
        """
        self.spent += units
        if self.spent > self._next_check:
            now = time.thread_time()
            if now >= self._earliest_end and (self.spent > self._units or now > self._deadline):
                raise BudgetExhausted
            self._next_check = self.spent + _UNITS_BETWEEN_CLOCK_READS
            if self.spent <= self._units:
                self._next_check = min(self._units, self._next_check)
