"""Collects the specs that a verification reads. The header of a trace may name one that no option does."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

_paths: ContextVar[set[str] | None] = ContextVar("used specs", default=None)


@contextmanager
def noting_specs() -> Iterator[set[str]]:
    """Yield a set that receives the path of each spec that is read within the block."""
    paths: set[str] = set()
    token = _paths.set(paths)
    try:
        yield paths
    finally:
        _paths.reset(token)


def note_spec(path: str) -> None:
    """Record that a spec is read."""
    if (paths := _paths.get()) is not None:
        paths.add(path)
