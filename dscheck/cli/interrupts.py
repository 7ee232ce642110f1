"""Graceful handling of Ctrl-C (SIGINT) and of SIGTERM, which CI systems send on timeout."""

import os
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Timer, main_thread
from types import FrameType

from dscheck.base.limits import is_in_fragile_call
from dscheck.cli.progress import restore_cursor
from dscheck.results.verdict import EXIT_INTERRUPTED

_RETRY_DELAY = 0.01
"""Seconds to wait before resending a signal that arrived during a fragile call."""


def _signal_main_thread(number: int) -> None:
    """Send a signal so that it also ends a blocking call of the main thread."""
    if sys.platform == "win32":
        signal.raise_signal(number)
    else:
        thread_id = main_thread().ident
        assert thread_id is not None
        signal.pthread_kill(thread_id, number)


@contextmanager
def interrupts() -> Iterator[None]:
    """Stop the search with partial results on the first signal, and exit immediately on the second."""

    def interrupt(number: int, frame: FrameType | None) -> None:
        if is_in_fragile_call(frame):
            retry = Timer(_RETRY_DELAY, _signal_main_thread, (number,))
            retry.daemon = True
            retry.start()
            return
        for signal_number in previous:
            signal.signal(signal_number, kill)
        raise KeyboardInterrupt

    def kill(_number: int, _frame: FrameType | None) -> None:
        restore_cursor()
        os._exit(EXIT_INTERRUPTED)

    # Without a SIGTERM handler, a hanging compiler would outlive this process.
    previous = {
        signal_number: signal.signal(signal_number, interrupt) for signal_number in (signal.SIGINT, signal.SIGTERM)
    }
    try:
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)
