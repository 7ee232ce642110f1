"""Starts helper threads without making their creator wait."""

import _thread
import os
import threading
from collections import deque
from collections.abc import Callable
from functools import cache

_BRIEF_SECONDS = 0.02


def start_thread(run: Callable[[], object]) -> None:
    """Start a daemon thread without waiting for it, as `Thread.start` does for milliseconds under load."""
    _thread.start_new_thread(run, ())


def start_unless_brief(run: Callable[[], object], over: threading.Event) -> None:
    """Start a daemon thread after at most `_BRIEF_SECONDS`, unless `over` is set by then.

    A thread for each check would take an eighth of the time of a short log.
    """
    _launcher_of(os.getpid()).add(run, over)


class _Launcher:
    """Starts the waiting threads at intervals. Its own thread ends after an interval without any."""

    def __init__(self) -> None:
        self._waiting: deque[tuple[Callable[[], object], threading.Event]] = deque()
        self._running = threading.Lock()  # Only its thread takes it, so Ctrl-C cannot leave it locked.

    def add(self, run: Callable[[], object], over: threading.Event) -> None:
        self._waiting.append((run, over))
        if not self._running.locked():
            start_thread(self._run)

    def _run(self) -> None:
        # The second look finds a request that has seen the lock just before its release.
        while self._waiting and self._running.acquire(blocking=False):
            try:
                self._launch_until_idle()
            finally:
                self._running.release()

    def _launch_until_idle(self) -> None:
        while True:
            threading.Event().wait(_BRIEF_SECONDS)
            if not self._waiting:
                return
            while self._waiting:
                run, over = self._waiting.popleft()
                if not over.is_set():
                    start_thread(run)


@cache
def _launcher_of(_process_id: int) -> _Launcher:
    """Return the launcher of a process. A forked child has neither the thread nor the requests of its parent."""
    return _Launcher()
