"""Carries what passing assertions rest on to the pytest plugin. Every pytest run imports this module."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

_logs: list[list[str]] = []  # Not a context variable, because a test may assert in another thread.


@contextmanager
def collecting() -> Iterator[list[str]]:
    """Yield a list that receives the assumptions that are logged during the block."""
    _logs.append([])
    try:
        yield _logs[-1]
    finally:
        _logs.pop()


def log_assumptions(texts: Iterable[str]) -> None:
    """Add to the innermost open list, if there is one."""
    if _logs:
        _logs[-1].extend(texts)
