"""The process that runs tasks, and its messages.

The main thread runs one task after another. A second one listens to the parent, and ends the process as soon as the
parent is gone, even if the task is inside z3. A third sends the results and the memory in use.
"""

import os
import pickle
import signal
import threading
import time
from contextlib import suppress
from importlib import import_module
from queue import SimpleQueue
from types import FrameType
from typing import Any, NamedTuple

from dscheck.base.diagnostics import Refused
from dscheck.base.interruption import is_interrupted, set_interrupted
from dscheck.base.limits import is_in_fragile_call
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Progress, quiet
from dscheck.host.channel import Channel, start_heartbeat, start_vital_thread
from dscheck.host.child import STOP_SIGNALS
from dscheck.host.cores import allotment
from dscheck.host.memory import resident_bytes_without_files
from dscheck.model_checking.pipeline.pool.tasks import Work

_GC_THRESHOLD = 300_000  # As in the command.


class Start(NamedTuple):
    """Tells a worker to run a task. `context` is None if that of its previous task applies."""

    context: object
    work: Work[Any]
    is_observed: bool


class Threads(NamedTuple):
    """Tells a worker how many threads it may use from now on."""

    number: int


class Stop(NamedTuple):
    """Tells a worker that the user has pressed Ctrl-C."""


class Needs(NamedTuple):
    """Tells the parent how much memory a worker uses, and whether its task waits for a second core."""

    used_bytes: int
    wants_core: bool


class Done(NamedTuple):
    """Tells the parent the result of a task. It is None if the task has raised an exception, or it cannot be sent."""

    result: Any
    seconds: float
    has_lacked_core: bool


def load_engine(options: CheckOptions) -> None:
    """Load the native engine, which each forked worker would otherwise compile. A check reports any failure."""
    if options.engine in {"auto", "native"}:
        from dscheck.model_checking.engines.native.library import runtime_library

        import_module("dscheck.model_checking.engines.native.explore")
        with suppress(Refused):
            runtime_library(options.limits.timeout)


def current_needs() -> Needs:
    """Return the needs of this process."""
    return Needs(resident_bytes_without_files() + allotment.helper_bytes, allotment.wants_core)


def serve_in_new_interpreter(channel: Channel) -> None:
    """Serve in a new interpreter."""
    import gc

    gc.set_threshold(_GC_THRESHOLD)
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    import_module("dscheck.model_checking.engines.native.explore")  # Its first report says that it is ready.
    serve(channel, None)


def serve(channel: Channel, context: object) -> None:
    """Run the tasks that arrive, beginning in this context. The process ends with its parent."""
    _Worker(channel).run(context)


class _Worker:
    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._tasks: SimpleQueue[Start] = SimpleQueue()
        self._is_working = False
        start_vital_thread(self._listen)
        # Progress is sent by a thread that no limit interrupts, since half a message would garble the rest.
        self._outbox = start_heartbeat(channel, current_needs)

    def run(self, context: object) -> None:
        for number in STOP_SIGNALS:
            signal.signal(number, self._interrupt)
        self._channel.send(current_needs())  # A worker that ends before this has begun no task.
        signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
        while True:
            start = self._tasks.get()
            context = context if start.context is None else start.context
            self._outbox.put(self._result_of(start, context))

    def _result_of(self, start: Start, context: object) -> bytes:
        start_time = time.monotonic()
        result = None
        with suppress(Exception, KeyboardInterrupt):  # The parent repeats the task, and so meets the same exception.
            try:
                self._is_working = True
                result = start.work(context, self._observe if start.is_observed else quiet, is_interrupted())
            finally:
                self._is_working = False
        done = Done(result, time.monotonic() - start_time, allotment.has_lacked_core)
        allotment.has_lacked_core = allotment.wants_core = False
        try:
            return pickle.dumps(done)
        except Exception:  # noqa: BLE001 - `pickle` raises many kinds, as for a value that is nested too deeply
            return pickle.dumps(done._replace(result=None))

    def _observe(self, progress: Progress) -> None:
        self._outbox.put(pickle.dumps(progress))

    def _interrupt(self, _number: int, frame: FrameType | None) -> None:
        """Stop the task once. Ctrl-C arrives twice: from the terminal, and from the parent."""
        if not is_interrupted():
            set_interrupted(True)
            if self._is_working and not is_in_fragile_call(frame):
                raise KeyboardInterrupt

    def _listen(self) -> None:
        main_thread = threading.main_thread().ident
        assert main_thread is not None
        with suppress(EOFError):
            while True:
                match self._channel.receive():
                    case Start() as start:
                        self._tasks.put(start)
                    case Threads(number):
                        allotment.threads = number
                    case Stop() if not is_interrupted():
                        signal.pthread_kill(main_thread, signal.SIGINT)  # Only a signal ends a query of z3.
