"""Ctrl-C while the parent deals out tasks. An exception at that time could lose a result that is half handled."""

import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from dscheck.host.child import STOP_SIGNALS


@contextmanager
def noting_interrupts(on_interrupt: Callable[[], None]) -> Iterator[None]:
    """Call `on_interrupt` in place of the first `KeyboardInterrupt` that a signal handler raises."""
    is_main = threading.current_thread() is threading.main_thread()
    handlers: dict[int, Any] = {number: signal.getsignal(number) for number in STOP_SIGNALS if is_main}

    def note(number: int, frame: FrameType | None) -> None:
        try:
            handlers[number](number, frame)
        except KeyboardInterrupt:
            on_interrupt()
            restore()

    def restore() -> None:
        for number, handler in handlers.items():
            if signal.getsignal(number) is note:  # The command's handler has replaced itself.
                signal.signal(number, handler)

    for number, handler in handlers.items():
        if callable(handler):
            signal.signal(number, note)
    try:
        yield
    finally:
        restore()
