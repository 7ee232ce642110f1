"""Temporary changes to process-wide settings of the interpreter, made safe for concurrent checks."""

import gc
import sys
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

_lock = threading.Lock()
_saved_recursion_limits: list[int] = []


@contextmanager
def deep_recursion(limit: int) -> Iterator[None]:
    """Raise the recursion limit to at least `limit`. The last thread to leave restores the original one."""
    with _lock:
        _saved_recursion_limits.append(sys.getrecursionlimit())
        sys.setrecursionlimit(max(sys.getrecursionlimit(), limit))
    try:
        yield
    finally:
        with _lock:
            original = _saved_recursion_limits.pop()
            if not _saved_recursion_limits:
                sys.setrecursionlimit(original)


@contextmanager
def gc_paused() -> Iterator[None]:
    """Pause the cyclic garbage collector, which would repeatedly traverse large structures that have no cycles."""
    if not gc.isenabled():  # Whoever disabled it, perhaps another thread, enables it again.
        yield
        return
    try:
        gc.disable()
        yield
    finally:
        gc.enable()


@contextmanager
def gc_unfrozen() -> Iterator[None]:
    """Let a search of the heap see the objects that `gc.freeze` hides."""
    with ExitStack() as undo:
        if gc.get_freeze_count():
            gc.unfreeze()
            gc.collect()  # also what has become garbage since it was frozen
            undo.callback(gc.freeze)
        yield
