"""Restarts the waits that only tracing has interrupted.

The kernel discards a signal that a process ignores, as most ignore SIGCHLD. But a traced process is woken for it, and
a few calls then fail with EINTR, although the program has no handler and need not expect that. See BUGS in ptrace(2).

So at each signal, the result EINTR is changed to the kernel's own ERESTARTNOHAND, which means: fail with EINTR if a
handler runs, and otherwise restart the call. A pause interrupts these calls without a tracer too, and still does.

How long the call had waited before its first restart is unknown, so its timeout begins again. For epoll, this happens
only once, since children that exit regularly would otherwise keep an event loop from ever timing out.

This works only on x86-64. On arm64, the result has overwritten the first argument, which a tracer cannot recover.
"""

import ctypes
import errno
import time
from math import ceil
from typing import NamedTuple

from dscheck.host import tracing
from dscheck.host.tracing import Registers

_ERESTARTNOHAND = 514
_NO_CALL = -1
# The numbers of the calls that signal(7) lists under "Interruption of system calls … by stop signals".
_EPOLL_WAITS = {"epoll_wait": 232, "epoll_pwait": 281}  # Their fourth argument is a timeout in milliseconds.
_OTHER_WAITS = {
    "read": 0, "write": 1, "readv": 19, "writev": 20, "connect": 42, "accept": 43, "sendto": 44, "recvfrom": 45,
    "sendmsg": 46, "recvmsg": 47, "semop": 65, "rt_sigtimedwait": 128, "semtimedop": 220, "accept4": 288,
    "recvmmsg": 299, "sendmmsg": 307, "epoll_pwait2": 441,
}  # fmt: skip
_WAITS = frozenset((_EPOLL_WAITS | _OTHER_WAITS).values())


class _TimedWait(NamedTuple):
    """A restarted call of epoll. `timeout` is the program's argument, and `deadline` is by `time.monotonic`."""

    site: tuple[int, int, int]
    timeout: int
    deadline: float


class InterruptedWaits:
    """The restarted waits of one node. Each method may raise `ProcessLookupError`."""

    def __init__(self) -> None:
        self._waits: dict[int, _TimedWait] = {}  # by thread
        self._entered: set[int] = set()  # the threads whose call has begun again, with a shortened timeout

    def at_signal(self, thread: int) -> None:
        """Have the call that a signal has interrupted restarted, unless a handler runs."""
        earlier = self._waits.pop(thread, None)
        registers = _interrupted_registers(thread)
        if registers is None:
            return
        registers.result = -_ERESTARTNOHAND
        tracing.set_registers(thread, registers)
        milliseconds = ctypes.c_int(registers.fourth_argument).value
        if registers.call not in _EPOLL_WAITS.values() or milliseconds <= 0:
            return
        if earlier and earlier.site == _site(registers):
            self._waits[thread] = earlier
        else:
            deadline = time.monotonic() + milliseconds / 1000
            self._waits[thread] = _TimedWait(_site(registers), registers.fourth_argument, deadline)

    def at_pause(self, thread: int) -> None:
        """Let the call that a pause has interrupted fail, whichever signals come before the thread runs again."""
        self.forget(thread)
        if registers := _interrupted_registers(thread):
            registers.result = -errno.EINTR
            registers.call = _NO_CALL
            tracing.set_registers(thread, registers)

    def follows(self, thread: int) -> bool:
        """Return whether `at_boundary` must be told of the next start or return of a call of this thread."""
        return thread in self._waits

    def at_boundary(self, thread: int) -> bool:
        """Shorten the timeout of a call that begins again, and return true; or restore it when the call returns."""
        wait = self._waits.pop(thread)
        registers = tracing.registers_of(thread)
        if registers is None or _site(registers) != wait.site:  # A handler has run.
            return False
        is_start = thread not in self._entered
        if is_start:
            self._entered.add(thread)
            registers.fourth_argument = max(0, ceil((wait.deadline - time.monotonic()) * 1000))
        else:
            self._entered.remove(thread)
            registers.fourth_argument = wait.timeout  # The program expects a call to preserve this register.
        tracing.set_registers(thread, registers)
        if is_start or registers.result == -errno.EINTR:
            self._waits[thread] = wait
        return is_start

    def forget(self, thread: int) -> None:
        """Stop following the call of a thread."""
        self._waits.pop(thread, None)
        self._entered.discard(thread)


def _interrupted_registers(thread: int) -> Registers | None:
    """Return the registers of a thread if one of the waits has just been interrupted."""
    registers = tracing.registers_of(thread)
    if registers and registers.call in _WAITS and registers.result in (-errno.EINTR, -_ERESTARTNOHAND):
        return registers
    return None


def _site(registers: Registers) -> tuple[int, int, int]:
    return registers.call, registers.instruction_pointer, registers.stack_pointer
