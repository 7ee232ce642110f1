"""Progress reports of readers and checks that process millions of events."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

_listener: ContextVar[Callable[[str], None] | None] = ContextVar("trace_progress", default=None)


@contextmanager
def progress_to(listener: Callable[[str], None]) -> Iterator[None]:
    """Send the progress reports of a block to a listener."""
    token = _listener.set(listener)
    try:
        yield
    finally:
        _listener.reset(token)


def report_progress(unit: str, done: int, total: int | None = None) -> None:
    """Report how many lines, operations or other units have been processed."""
    if (listener := _listener.get()) is not None:
        listener(f"{done:,} {unit}" if total is None else f"{done:,} of {total:,} {unit}")
