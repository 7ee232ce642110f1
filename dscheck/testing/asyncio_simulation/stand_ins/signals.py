"""The signal handlers of nodes. They are never installed in the process, whose own handlers stay in effect."""

import _thread
import os
import signal
import sys
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any

from dscheck.testing.asyncio_simulation.cluster import Cluster
from dscheck.testing.asyncio_simulation.event_loop import can_handle_signal
from dscheck.testing.asyncio_simulation.isolation import entered, escape
from dscheck.testing.asyncio_simulation.stand_ins.jobs import is_job_thread
from dscheck.testing.asyncio_simulation.watchdog import unwrapped_handler

_builtin = sys.modules["_signal"]  # The functions of `signal` only convert between enums and integers.
_IGNORED_BY_DEFAULT = {getattr(signal, name, None) for name in ("SIGCHLD", "SIGCONT", "SIGURG", "SIGWINCH")}


def signal_functions() -> Iterator[tuple[Any, str, Callable[..., Any]]]:
    """Yield the functions that install handlers, raise signals or end the process, each with its simulation."""
    yield _builtin, "signal", _install
    yield _builtin, "getsignal", _handler
    yield signal, "raise_signal", _raise
    yield signal, "pthread_kill", lambda run, _thread, number, /: _raise(run, number)
    yield _thread, "interrupt_main", lambda run, number=signal.SIGINT, /: _raise(run, number)
    yield os, "kill", _kill
    yield os, "killpg", lambda run, group, number, /: _kill(run, -group, number)
    yield _builtin, "pthread_sigmask", _change_mask
    yield signal, "set_wakeup_fd", _set_wakeup_fd
    for name in ("pause", "pidfd_send_signal", "sigtimedwait", "sigwait", "sigwaitinfo"):
        yield _builtin, name, partial(lambda name, *_: escape(f"signal.{name}()"), name)
    yield os, "_exit", lambda *_, **__: escape("os._exit()")
    yield os, "abort", lambda _: escape("os.abort()")
    yield signal, "alarm", partial(_set_timer, 0)
    yield signal, "setitimer", lambda run, _which, seconds, _interval=0: _set_timer((0.0, 0.0), run, seconds)


def _handler(run: Cluster, number: int, /) -> Any:
    with entered(None):
        return run.signal_handlers().get(number, unwrapped_handler(_builtin.getsignal(number)))


def _install(run: Cluster, number: int, handler: object) -> Any:
    is_action = isinstance(handler, int) and handler in (signal.SIG_DFL, signal.SIG_IGN)
    if not (can_handle_signal(number) and (callable(handler) or is_action)):
        return NotImplemented  # The real function raises the error.
    previous = _handler(run, number)
    run.signal_handlers()[number] = handler
    return previous


def _blocked(run: Cluster) -> set[int]:
    """Return the signals that the current node or the calling thread has blocked."""
    with entered(None):
        real = _builtin.pthread_sigmask(signal.SIG_BLOCK, ()) if hasattr(_builtin, "pthread_sigmask") else set()
    return real if run.current is None else real | run.current.table.blocked_signals


def _change_mask(run: Cluster, how: int, numbers: Iterable[int], /) -> Any:
    """Keep a node's mask off the real thread, which all nodes share with the test."""
    if run.current is None or is_job_thread() or how not in (signal.SIG_BLOCK, signal.SIG_UNBLOCK, signal.SIG_SETMASK):
        return NotImplemented
    previous = _blocked(run)
    given = set(filter(can_handle_signal, numbers))
    masks: dict[int, set[int]] = {signal.SIG_BLOCK: previous | given, signal.SIG_UNBLOCK: previous - given}
    run.current.table.blocked_signals = masks.get(how, given)
    return previous


def _kill(run: Cluster, pid: int, number: int, /) -> Any:
    if number and hasattr(os, "getpgrp") and -pid in (0, 1, os.getpgrp()):
        escape("a signal to the node's process group")
    return _raise(run, number) if pid == os.getpid() else NotImplemented


def _raise(run: Cluster, number: int, /) -> Any:
    """Deliver a signal that a node sends to itself, also to a handler that predates the test."""
    if number not in signal.valid_signals():
        return NotImplemented
    handler = _handler(run, number)
    if handler == signal.SIG_IGN:
        return None
    if number in _blocked(run):
        escape("a signal that is blocked")
    if not callable(handler) or handler is signal.default_int_handler:  # `asyncio.run` would have replaced that.
        return None if number in _IGNORED_BY_DEFAULT else escape("the default action of a signal")
    if number == getattr(signal, "SIGALRM", None) and number not in run.signal_handlers():
        return NotImplemented  # The alarm is the test runner's, and its exception must end the test.
    if run.current is not None:
        run.current.loop.notice_signal(number)
    if run.current is not None and is_job_thread():  # Handlers run on the main thread.
        run.current.loop.interrupt(handler, int(number), sys._getframe())
    else:
        handler(int(number), sys._getframe())
    return None


def _set_wakeup_fd(run: Cluster, descriptor: int, /, **_: object) -> int:
    if descriptor != -1 or (run.current is not None and run.current.loop.has_signal_callbacks):
        escape("signal.set_wakeup_fd()")
    return -1


def _set_timer(no_timer: object, run: Cluster, seconds: float) -> Any:
    """Leave an alarm to the process's own handler, which can still end the test. A passing run cancels none."""
    if run.signal_handlers().keys() & {signal.SIGALRM, signal.SIGVTALRM, signal.SIGPROF}:
        escape("an alarm signal")
    if seconds:
        run.log.add_doubt("an alarm signal, which follows the real clock, cannot be simulated")
    return no_timer if run.log.doubt is None else NotImplemented
