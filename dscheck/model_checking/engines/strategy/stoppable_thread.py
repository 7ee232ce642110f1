"""A thread that can be stopped promptly, and that outlives no Ctrl-C.

A flag alone is too slow: compiling and z3 never look at it, and one step in the C runtime may be long. So `stop` sets
the flag, halts the runtime, and after `STOP_SECONDS` raises an exception inside the thread.
"""

import sys
import threading
import time
from collections.abc import Callable

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import guarded
from dscheck.base.options import Limits

STOP_SECONDS = 0.25


class StoppableThread:
    """Runs one piece of optional work: if that is refused or reaches a limit, the thread just ends.

    Attributes:
        stop_requested: the flag that the work should poll.
        has_ended: set by the thread, because an interrupted `Thread.join` may mark it as ended too soon (bpo-45274).
        error: the internal error that ended the work, if any.
    """

    def __init__(self, name: str, halt: Callable[[], None]) -> None:
        """Prepare a thread. `halt` is called by another one, and ends the step that the runtime is computing."""
        self.stop_requested = threading.Event()
        self.has_ended = threading.Event()
        self.error: Exception | None = None
        self._name = name
        self._halt = halt
        self._thread: threading.Thread | None = None
        self._stop_time = 0.0

    @property
    def is_started(self) -> bool:
        """Whether `start` has been called."""
        return self._thread is not None

    def start(self, work: Callable[[], None]) -> None:
        """Start the thread. This may be called once."""
        self._thread = threading.Thread(target=self._run, args=(work,), name=self._name, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """End the thread, if any. Ctrl-C is raised only afterwards, because the runtime still uses its memory."""
        if self._thread is None:
            return
        pending = None
        while True:
            try:
                if not self.stop_requested.is_set():
                    self._stop_time = time.monotonic()
                    self.stop_requested.set()
                self._halt()
                if self._thread.ident is not None:  # Otherwise Ctrl-C has overtaken its start, and it does nothing.
                    self.has_ended.wait()
                    self._thread.join()
                break
            except KeyboardInterrupt as interrupt:
                pending = interrupt
        if pending is not None:
            raise pending

    def _run(self, work: Callable[[], None]) -> None:
        limits = Limits(timeout=STOP_SECONDS, max_memory=sys.maxsize)
        try:
            with guarded(limits, self._seconds_since_stop, has_grace=False):
                work()
        except Refused, KeyboardInterrupt, MemoryError:
            pass  # The thread that started this one does not depend on it, and notices a limit itself.
        except Exception as error:  # noqa: BLE001  (raised again by that thread)
            self.error = error
        finally:
            self.has_ended.set()

    def _seconds_since_stop(self) -> float:
        return time.monotonic() - self._stop_time if self.stop_requested.is_set() else 0.0
