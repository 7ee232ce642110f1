"""The signal handlers of nodes. They are never installed in the process, whose own handlers stay in effect."""

import os
import signal
import sys
from collections.abc import Callable, Iterator
from typing import Any

from dscheck.asyncio_simulation.cluster import Cluster
from dscheck.asyncio_simulation.event_loop import can_handle_signal
from dscheck.asyncio_simulation.isolation import entered, escape
from dscheck.asyncio_simulation.jobs import is_job_thread

_builtin = sys.modules["_signal"]  # The functions of `signal` only convert between enums and integers.


def signal_functions() -> Iterator[tuple[Any, str, Callable[..., Any]]]:
    """Yield the functions that install handlers, raise signals or end the process, each with its simulation."""
    yield _builtin, "signal", _install
    yield _builtin, "getsignal", _handler
    yield signal, "raise_signal", _raise
    yield signal, "pthread_kill", lambda run, _thread, number: _raise(run, number)
    yield os, "kill", lambda run, pid, number: _raise(run, number) if pid == os.getpid() else NotImplemented
    yield os, "_exit", lambda *_, **__: escape("os._exit()")
    yield os, "abort", lambda _: escape("os.abort()")
    yield signal, "alarm", _set_timer
    yield signal, "setitimer", lambda run, _which, seconds, _interval=0: _set_timer(run, seconds)


def _handler(run: Cluster, number: int) -> Any:
    with entered(None):
        return run.signal_handlers().get(number, _builtin.getsignal(number))


def _install(run: Cluster, number: int, handler: object) -> Any:
    is_action = isinstance(handler, int) and handler in (signal.SIG_DFL, signal.SIG_IGN)
    if not (can_handle_signal(number) and (callable(handler) or is_action)):
        return NotImplemented  # The real function raises the error.
    previous = _handler(run, number)
    run.signal_handlers()[number] = handler
    return previous


def _raise(run: Cluster, number: int) -> Any:
    """Deliver a signal that a node sends to itself."""
    handler = run.signal_handlers().get(number)
    if handler is None:
        return NotImplemented
    if callable(handler) and run.current is not None and is_job_thread():  # Handlers run on the main thread.
        run.current.loop.call_soon_threadsafe(handler, number, sys._getframe())
    elif callable(handler):
        handler(number, sys._getframe())
    elif handler != signal.SIG_IGN:
        escape("the default action of a signal")
    return None


def _set_timer(run: Cluster, seconds: float) -> Any:
    """Leave an alarm to the process's own handler, which can still end the test."""
    if run.signal_handlers().keys() & {signal.SIGALRM, signal.SIGVTALRM, signal.SIGPROF}:
        escape("an alarm signal")
    if seconds:
        run.log.add_doubt("an alarm signal, which follows the real clock, cannot be simulated")
    return NotImplemented
