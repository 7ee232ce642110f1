"""Graceful handling of Ctrl-C (SIGINT) and of SIGTERM, which CI systems send on timeout."""

import os
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Timer, main_thread
from types import CodeType, FrameType

from dscheck.base.interruption import is_interrupted, set_interrupted
from dscheck.base.limits import is_in_fragile_call
from dscheck.cli.progress import restore_cursor
from dscheck.results.verdict import EXIT_INTERRUPTED

# Without a SIGTERM handler, a hanging compiler would outlive this process.
_SIGNALS = (signal.SIGINT, signal.SIGTERM)
_RETRY_DELAY = 0.01
"""Seconds to wait before resending a signal that arrived during a fragile call, or was discarded."""


def _signal_main_thread(number: int) -> None:
    """Send a signal so that it also ends a blocking call of the main thread."""
    if sys.platform == "win32":
        signal.raise_signal(number)
    else:
        thread_id = main_thread().ident
        assert thread_id is not None
        signal.pthread_kill(thread_id, number)


def _is_in(frame: FrameType | None, code: CodeType) -> bool:
    while frame is not None and frame.f_code is not code:
        frame = frame.f_back
    return frame is not None


def _send_again(number: int) -> None:
    retry = Timer(_RETRY_DELAY, _signal_main_thread, (number,))
    retry.daemon = True
    retry.start()


@contextmanager
def interrupts() -> Iterator[None]:
    """Stop the search with partial results on the first signal, and exit immediately on the second."""

    def interrupt(number: int, frame: FrameType | None) -> None:
        if is_in_fragile_call(frame) or _is_in(frame, on_discarded.__code__):
            _send_again(number)
            return
        handle_by(kill)
        set_interrupted(True)
        raise KeyboardInterrupt

    def handle_by(handler: Callable[[int, FrameType | None], None]) -> None:
        for number in _SIGNALS:
            signal.signal(number, handler)

    def on_discarded(discarded: sys.UnraisableHookArgs) -> None:
        """Repeat an interrupt that Python has discarded, as in the weak reference's callback that ends each import."""
        if discarded.exc_type is not KeyboardInterrupt or not is_interrupted():
            previous_hook(discarded)
            return
        set_interrupted(False)  # Otherwise a poll would stop the search, and the signal would then hit the report.
        handle_by(interrupt)
        _send_again(signal.SIGINT)

    def kill(_number: int, _frame: FrameType | None) -> None:
        restore_cursor()
        os._exit(EXIT_INTERRUPTED)

    previous = {number: signal.getsignal(number) for number in _SIGNALS}
    previous_hook = sys.unraisablehook
    try:
        sys.unraisablehook = on_discarded
        handle_by(interrupt)
        yield
    finally:
        sys.unraisablehook = previous_hook
        set_interrupted(False)
        for number, handler in previous.items():
            signal.signal(number, handler)
