"""Frees one core for another process. A running search cannot drop a worker, so its workers share the other cores."""

import os
import sys
import threading
from contextlib import suppress
from pathlib import Path


class SpareCore:
    """Keeps the threads that Python has not started, such as the workers of a search, off one core. Linux only."""

    def __init__(self) -> None:
        self._moved: set[int] = set()
        self._allowed = os.sched_getaffinity(0) if sys.platform == "linux" else set()

    def clear(self) -> None:
        """Move the threads that have started since the last call."""
        if sys.platform != "linux" or len(self._allowed) < 2:
            return
        others = set(self._allowed)
        others.remove(sorted(others)[os.getpid() % len(others)])  # Several commands should not all spare the same one.
        python_threads = {thread.native_id for thread in threading.enumerate()}
        for thread in _thread_ids() - python_threads - self._moved:
            with suppress(OSError):  # It may have ended.
                if os.sched_getaffinity(thread) == self._allowed:
                    os.sched_setaffinity(thread, others)
                    self._moved.add(thread)

    def release(self) -> None:
        """Let the moved threads use that core again."""
        if sys.platform == "linux":
            for thread in self._moved & _thread_ids():
                with suppress(OSError):
                    os.sched_setaffinity(thread, self._allowed)
        self._moved.clear()


def _thread_ids() -> set[int]:
    return {int(folder.name) for folder in Path("/proc/self/task").glob("*")}
