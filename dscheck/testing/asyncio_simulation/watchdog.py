"""Interruption of a simulation from outside: by its timeout, by Ctrl-C, or by the alarm of a test runner."""

import ctypes
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from time import process_time
from types import FrameType
from typing import Any

from dscheck.testing.asyncio_simulation.isolation import Escape, entered, with_user_frames
from dscheck.testing.asyncio_simulation.stand_ins.jobs import thread_in_control
from dscheck.testing.uncaptured import write_uncaptured

GRACE_SECONDS = 2.0
SLOW_STEP_CPU_SECONDS = 10.0  # Neither a loaded machine nor a stop in a debugger uses these up.
_POLLS_PER_SLOW_STEP = 20


class Watchdog:
    """Raises `Escape` in the simulating thread if it stays in one step. A blocking C call is not interrupted.

    It also carries the exception of a signal handler out of the simulation, past any node that would catch it.
    Before the timeout, it only prints the stack of a long step, which may just be slow.

    Attributes:
        reason: where the code was when it was interrupted; None if it never was.
    """

    def __init__(self) -> None:
        self.reason: str | None = None
        self._step: object = None  # identifies the step that is being executed
        self._signalled: BaseException | None = None
        self._thread_id = threading.get_ident()
        self._stopped = threading.Event()

    @contextmanager
    def watching(self, timeout: float | None) -> Iterator[None]:
        """Watch the signals and the steps. Interrupt a step from `timeout` seconds on unless it is None."""
        __tracebackhide__ = True
        try:
            with ExitStack() as undo:
                self._wrap_signal_handlers(undo)
                self._start_thread(self._report_slow_steps, undo)
                if timeout is not None:
                    self._start_thread(partial(self._watch, timeout), undo)
                yield
        finally:
            if self._signalled is not None:
                raise self._signalled

    def run_step(self, step: Callable[[], None]) -> None:
        """Call code of the nodes. Raise `KeyboardInterrupt` afterwards if a signal handler has raised anything."""
        self._step = object()
        try:
            step()
        finally:
            self._step = None
            if self._signalled is not None:
                raise KeyboardInterrupt

    def _wrap_signal_handlers(self, undo: ExitStack) -> None:
        if threading.current_thread() is not threading.main_thread():
            return
        for number in signal.valid_signals():
            if callable(handler := signal.getsignal(number)):
                undo.callback(signal.signal, number, handler)
                signal.signal(number, partial(self._handle_signal, handler))

    def _handle_signal(self, handler: Callable[..., Any], number: int, frame: FrameType | None) -> None:
        try:
            with entered(None):
                handler(number, frame)
        except BaseException as error:  # noqa: BLE001 - `watching` raises it again
            self._signalled = self._signalled or error
            raise KeyboardInterrupt from None  # asyncio would store any other exception in a task, and go on.

    def _start_thread(self, watch: Callable[[], None], undo: ExitStack) -> None:
        thread = threading.Thread(target=watch, name="dscheck watchdog", daemon=True)
        thread.start()
        undo.callback(thread.join)
        undo.callback(self._stopped.set)

    def _with_stack(self, text: str) -> str:
        """Append the stack of the callback or executor job that is running."""
        frames = sys._current_frames()
        return with_user_frames(text, frames.get(thread_in_control(self._thread_id), frames[self._thread_id]))

    def _report_slow_steps(self) -> None:
        watched: object = None
        reported: object = None
        start_time = 0.0
        while not self._stopped.wait(SLOW_STEP_CPU_SECONDS / _POLLS_PER_SLOW_STEP):
            step = self._step
            if step is None or step is not watched:
                watched = step
                start_time = process_time()
            elif step is not reported and process_time() - start_time >= SLOW_STEP_CPU_SECONDS:
                reported = step
                text = (
                    f"dscheck: a step has used {SLOW_STEP_CPU_SECONDS:g} CPU seconds without yielding, so virtual time "
                    "stands still; only `timeout` or Ctrl-C stops it"
                )
                write_uncaptured(self._with_stack(text))

    def _watch(self, timeout: float) -> None:
        self._stopped.wait(min(timeout, threading.TIMEOUT_MAX))
        previous = self._step
        while not self._stopped.wait(GRACE_SECONDS):
            reason = self._with_stack("the timeout expired in a callback that does not return")
            if previous is not None and self._step is previous:
                self.reason = self.reason or reason
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(self._thread_id), ctypes.py_object(Escape))
            previous = self._step


def unwrapped_handler(handler: Any) -> Any:
    """Return the signal handler that a `Watchdog` has wrapped, or else the handler itself."""
    is_wrapped = isinstance(handler, partial) and isinstance(getattr(handler.func, "__self__", None), Watchdog)
    return handler.args[0] if is_wrapped else handler
