"""The *tracer*: a child of the worker that follows one node through all its restarts, and keeps its durable copies.

It is a process of its own because the node waits for it at each sync, also while the worker awaits a verification.
The worker sends the name of a method of `Tracer` with its arguments, and gets the result and any `Refusal`:

    ("lose", SEED)    ──>
                      <──    ([Loss("loses bytes 5-9 of", "log", 5)], None)
"""

import os
import resource
import select
import signal
import time
import traceback
from collections.abc import Callable
from math import inf
from random import Random
from typing import Any, NamedTuple, NoReturn

from dscheck.fault_injection.disks.calls import SYNCS, Calls, ForeignCall
from dscheck.fault_injection.disks.folders import DurableFolder, Loss
from dscheck.host import linux, tracing
from dscheck.host.channel import Channel
from dscheck.host.tracing import Stop

_MAX_STOPS_IN_A_ROW = 1000  # A busy node must not keep the worker waiting.


class Refusal(NamedTuple):
    """Why the durable copies cannot be trusted. `is_unsupported` is false for a lack of resources, such as space."""

    reason: str
    is_unsupported: bool


class Activity(NamedTuple):
    """Whether the node has changed a file in its folder since the first fault, and what it has synced elsewhere."""

    has_changed: bool
    outside: tuple[str, ...]


def serve(folder: DurableFolder, requests: int, replies: int) -> NoReturn:
    """Be the tracer in this forked process, until the worker closes the pipes with these descriptors."""
    try:
        linux.close_descriptors_except(0, 1, 2, requests, replies)
        _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))  # It holds each file open, and its copy.
        Tracer(folder).serve(Channel(requests, replies))
    except EOFError:
        pass
    except Exception:  # noqa: BLE001 - the worker reports the end of this process
        traceback.print_exc()
    finally:
        os._exit(1)  # Skip the worker's cleanup.


class Tracer:
    """Applies the calls of a node to its folder."""

    def __init__(self, folder: DurableFolder) -> None:
        self._folder = folder
        self._calls = Calls(folder)
        self._syncs_until_stall = inf
        self._refusal: Refusal | None = None

    def serve(self, channel: Channel) -> NoReturn:
        """Handle stopped threads and requests. A request is answered after the stops that have preceded it."""
        signals, writer = os.pipe2(os.O_NONBLOCK)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
        is_behind = False
        while True:
            ready, _, _ = select.select([signals, channel.reader], [], [], 0 if is_behind else self._idle_seconds())
            if signals in ready:
                os.read(signals, 4096)
            if not self._refusal:
                self._attempt(self._folder.pass_time)
            is_behind = not self._handle_stops()
            if channel.reader in ready:
                name, *arguments = channel.receive()
                result = self._attempt(getattr(self, name), *arguments)
                channel.send((result, self._refusal))

    def _idle_seconds(self) -> float | None:
        deadline = self._folder.deadline
        return None if deadline == inf or self._refusal else max(0, deadline - time.monotonic())

    # --- Requests ---

    def attach(self, pid: int) -> None:
        """Follow a process that is about to start the node's command."""
        tracing.attach(pid)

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
        return [] if self._refusal else self._folder.lose(Random(seed))  # noqa: S311 - it must be repeatable

    def activity(self) -> Activity:
        """Return what the node has done with files."""
        return Activity(self._folder.has_changed, tuple(dict.fromkeys(self._calls.outside.values())))

    # --- Stopped threads ---

    def _handle_stops(self) -> bool:
        """Return whether no stop is left."""
        for _ in range(_MAX_STOPS_IN_A_ROW):
            stop = tracing.next_stop()
            if stop is None:
                return True
            thread, reason = stop
            if reason is Stop.CALL:
                if not self._attempt(self._begin_call, thread):
                    tracing.resume(thread)
            elif reason is Stop.RETURN:
                self._attempt(self._end_call, thread)
                tracing.resume(thread)
            elif reason is Stop.EXIT:
                self._calls.end(thread, None)
        return False

    def _begin_call(self, thread: int) -> bool:
        """Apply a call, and return whether its thread has been dealt with: it is held, or will stop at the return."""
        call = tracing.call_of(thread)
        if call.name in SYNCS:
            self._syncs_until_stall -= 1
            if self.has_stalled():
                return True
        if self._refusal or not self._calls.begin(call):
            return False
        tracing.resume(thread, until_return=True)
        return True

    def _end_call(self, thread: int) -> None:
        self._calls.end(thread, tracing.result_of(thread))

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
