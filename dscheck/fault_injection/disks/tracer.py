"""The *tracer*: a child of the worker that follows one node through all its restarts, and keeps its durable copies.

It is a process of its own because the node waits for it at each sync, also while the worker awaits a verification.
The worker sends the name of a method of `Tracer` with its arguments, and gets the result and any `Refusal`:

    ("lose", SEED)    ──>
                      <──    ([Loss("loses bytes 5-9 of", "log", 5)], None)
"""

import os
import resource
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from math import inf
from queue import SimpleQueue
from random import Random
from typing import Any, NamedTuple, NoReturn

from dscheck.fault_injection.disks import folders
from dscheck.fault_injection.disks.calls import SYNCS, Calls, ForeignCall
from dscheck.fault_injection.disks.folders import DurableFolder, Loss
from dscheck.fault_injection.disks.interrupted_waits import InterruptedWaits
from dscheck.fault_injection.idle_time import run_clock
from dscheck.host import linux, tracing
from dscheck.host.channel import Channel
from dscheck.host.tracing import Call, Stop

_POLL_SECONDS = 0.0005
_MAX_CATCHING_UP_SECONDS = 2  # A node that has not been stopped may always have a stop pending.


class Refusal(NamedTuple):
    """Why the durable copies cannot be trusted. `is_unsupported` is false for a lack of resources, such as space."""

    reason: str
    is_unsupported: bool


class Activity(NamedTuple):
    """What the node has done with files. See the attributes of `DurableFolder`, and `Calls.outside_paths`."""

    has_changed: bool
    outside: tuple[str, ...]
    untested: tuple[str, ...]


def serve(folder: DurableFolder, requests: int, replies: int) -> NoReturn:
    """Be the tracer in this forked process, until the worker closes the pipes with these descriptors."""
    with _ending_process_on_error(), suppress(EOFError):
        linux.close_descriptors_except(0, 1, 2, requests, replies)
        _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))  # It holds each file open, and its copy.
        Tracer(folder).serve(Channel(requests, replies))
    os._exit(0)  # Skip the worker's cleanup.


@contextmanager
def _ending_process_on_error() -> Iterator[None]:
    try:
        yield
    except BaseException:  # noqa: BLE001 - the worker reports the end of this process
        traceback.print_exc()
        os._exit(1)


class Tracer:
    """Applies the calls of a node to its folder.

    The main thread answers the worker, and lets time pass. Each start of the node gets a further thread, which follows
    its processes until all have ended. That one waits for nothing else, which halves the delay of a stopped call.
    """

    def __init__(self, folder: DurableFolder) -> None:
        self._folder = folder
        self._calls = Calls(folder)
        self._waits = InterruptedWaits()
        self._lock = threading.Lock()  # for all attributes
        self._syncs_until_stall = inf
        self._stall_hold = run_clock.Hold()
        self._refusal: Refusal | None = None

    def serve(self, channel: Channel) -> NoReturn:
        """Answer requests, and let time pass between them."""
        while True:
            # A replacement that happens during this wait is not due before its end.
            seconds = min(self._folder.deadline - time.monotonic(), folders.COMMIT_SECONDS)
            request = channel.receive(None if self._refusal else seconds)
            if request == ("catch_up",):  # The stops cannot be handled while this thread has the lock.
                self._await_stops()
            with self._lock:
                self._pass_time()
                if request:
                    name, *arguments = request
                    result = self._attempt(getattr(self, name), *arguments)
                    channel.send((result, self._refusal))

    def _await_stops(self) -> None:
        deadline = time.monotonic() + _MAX_CATCHING_UP_SECONDS
        while time.monotonic() < deadline:
            with self._lock:
                if not tracing.has_pending_stop():
                    return
            time.sleep(_POLL_SECONDS)

    def _pass_time(self) -> None:
        if not self._refusal:
            self._attempt(self._folder.pass_time)

    # --- Requests ---

    def attach(self, pid: int) -> None:
        """Follow a process that is about to start the node's command."""
        attached: SimpleQueue[OSError | None] = SimpleQueue()
        threading.Thread(target=self._follow, args=(pid, attached), daemon=True).start()
        if error := attached.get():
            raise error

    def catch_up(self) -> None:
        """Do nothing. `serve` answers this request once no stop is pending, so all signals have been passed on."""

    def save_all(self) -> None:
        """Make the whole folder durable."""
        self._folder.save_all()

    def stall(self, syncs: int) -> None:
        """Let so many more syncs succeed. No later one returns before the loss of power."""
        self._syncs_until_stall = syncs

    def has_stalled(self) -> bool:
        """Return whether a sync is being held."""
        return self._syncs_until_stall < 0

    def lose(self, seed: int) -> list[Loss]:
        """Take from the folder what is not durable, once the node is dead."""
        self._syncs_until_stall = inf
        self._stall_hold.set(False)
        return [] if self._refusal else self._folder.lose(Random(seed))  # noqa: S311 - it must be repeatable

    def activity(self) -> Activity:
        """Return what the node has done with files."""
        return Activity(self._folder.has_changed, self._calls.outside_paths(), tuple(sorted(self._folder.untested)))

    def written_outside(self) -> list[str]:
        """Return some files outside the folder that the node may have changed."""
        return sorted(self._calls.written_outside)

    # --- Stopped threads ---

    def _follow(self, pid: int, attached: SimpleQueue[OSError | None]) -> None:
        try:
            tracing.attach(pid)
        except OSError as error:
            attached.put(error)
            return
        attached.put(None)
        with _ending_process_on_error():
            while thread := tracing.await_stop():
                with self._lock:
                    self._handle(thread, *tracing.take_stop(thread))

    def _handle(self, thread: int, stop: Stop, signal_number: int) -> None:
        if stop is Stop.CALL:
            self._waits.forget(thread)
            if call := self._attempt(tracing.call_of, thread):
                self._begin(call)
        elif stop is Stop.BOUNDARY and self._waits.follows(thread):
            has_begun = self._attempt(self._waits.at_boundary, thread)
            tracing.resume(thread, until_boundary=bool(has_begun))
        elif stop is Stop.BOUNDARY:
            self._attempt(self._calls.end, thread)
            tracing.resume(thread)
            self._pass_time()
        elif stop is Stop.SIGNAL:
            self._attempt(self._waits.at_signal, thread)
            tracing.resume(thread, until_boundary=self._waits.follows(thread), signal_number=signal_number)
        elif stop is Stop.PAUSE:
            self._attempt(self._waits.at_pause, thread)
            tracing.keep_paused(thread)
        elif stop is Stop.OTHER:
            self._waits.forget(thread)
            tracing.resume(thread)
        elif stop is Stop.EXIT:
            self._calls.forget(thread)
            self._waits.forget(thread)

    def _begin(self, call: Call) -> None:
        if call.name not in SYNCS:
            has_sequel = self._attempt(self._calls.begin, call)
            tracing.resume(call.thread, until_boundary=bool(has_sequel))
            return
        self._syncs_until_stall -= 1
        if self.has_stalled():
            self._stall_hold.set(True)  # The thread only seems to be idle.
            return
        # The copy is made while the kernel syncs, but the thread cannot write again before both are done.
        # Copying first would save the second stop, but that stop takes less time than the copy.
        tracing.resume(call.thread, until_boundary=True)
        self._attempt(self._calls.begin, call)

    def _attempt(self, function: Callable[..., Any], *arguments: object) -> Any:
        """Return the result of a function. After an error, return None, and refuse to lose power from now on."""
        try:
            return function(*arguments)
        except ProcessLookupError:  # The thread has been killed, so its call has no result.
            return None
        except ForeignCall:
            refusal = Refusal("it runs a program with 32 bits, or for another processor", is_unsupported=True)
        except PermissionError as error:
            refusal = Refusal(f"dscheck may not trace it ({error})", is_unsupported=True)
        except OSError as error:
            if isinstance(error, FileNotFoundError) and str(error.filename).startswith("/proc/"):  # Likewise.
                return None
            refusal = Refusal(str(error), is_unsupported=False)
        self._refusal = self._refusal or refusal
        return None
