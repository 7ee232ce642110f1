"""Worker processes on this machine, each of which exchanges messages with its parent through two pipes.

`multiprocessing` takes longer to import than a small check takes to run, and its pools fail as a whole if one worker
is killed. Here the end of a worker is one more message:

    workers.fork(7, serve)
    workers.send(7, b"task")
    workers.receive(1.0)  # [(7, b"result")], or [(7, Ended(-9))]
"""

import os
import select
import signal
import threading
import warnings
from collections.abc import Callable
from contextlib import ExitStack, suppress
from typing import NamedTuple

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)
_LENGTH_BYTES = 8  # Each message begins with its length.
_READ_BYTES = 1 << 16


class Ended(NamedTuple):
    """A worker is gone. `status` is its exit status, the negated number of a signal, or None if it is not known."""

    status: int | None


Event = tuple[int, bytes | Ended]
"""The number of a worker, and its message or its end."""


class Channel:
    """One end of the pipes between a worker and its parent. Several threads may send, and one may receive."""

    def __init__(self, reader: int, writer: int) -> None:
        self.reader = reader
        self._writer = writer
        self._sending = threading.Lock()
        self._received = bytearray()

    def send(self, message: bytes) -> None:
        """Send a message.

        Raises:
            OSError: The other process is gone.
        """
        rest = memoryview(len(message).to_bytes(_LENGTH_BYTES, "little") + message)
        with self._sending:
            while rest:
                rest = rest[os.write(self._writer, rest) :]

    def receive(self) -> list[bytes] | None:
        """Wait for data, and return the messages that it completes, or None if the other process is gone."""
        data = os.read(self.reader, _READ_BYTES)
        if not data:
            return None
        self._received += data
        messages = []
        while len(self._received) >= (end := _LENGTH_BYTES + int.from_bytes(self._received[:_LENGTH_BYTES], "little")):
            messages.append(bytes(self._received[_LENGTH_BYTES:end]))
            del self._received[:end]
        return messages

    def close(self) -> None:
        """Close both pipes."""
        os.close(self.reader)
        os.close(self._writer)


class _Worker(NamedTuple):
    channel: Channel
    kill: Callable[[], int]  # Returns the status with which the process has ended.


def supports_workers() -> bool:
    """Return whether this system can fork, and wait for several pipes."""
    return hasattr(os, "fork") and hasattr(select, "poll")


class Workers:
    """The workers of this process, by numbers of the caller's choice. Call `close` whatever happens."""

    def __init__(self) -> None:
        self._workers: dict[int, _Worker] = {}

    def fork(self, number: int, serve: Callable[[Channel], object]) -> None:
        """Start a copy of this process, which must have no other threads. `serve` begins with `STOP_SIGNALS` blocked.

        Raises:
            OSError: The system allows no further process or pipe.
        """
        # Until the worker has its own handlers, Ctrl-C would make it run on as a second parent.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
        try:
            self._fork(number, serve)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def _fork(self, number: int, serve: Callable[[Channel], object]) -> None:
        with ExitStack() as on_failure, warnings.catch_warnings():
            ends: list[int] = []
            for _ in range(2):
                for end in os.pipe():
                    ends.append(end)
                    on_failure.callback(os.close, end)
            warnings.simplefilter("ignore", DeprecationWarning)  # A watchdog that is about to end holds no locks.
            process = os.fork()
            on_failure.pop_all()
        down_reader, down_writer, up_reader, up_writer = ends
        of_parent, of_worker = Channel(up_reader, down_writer), Channel(down_reader, up_writer)
        if process:
            of_worker.close()
            self._workers[number] = _Worker(of_parent, lambda: _kill_forked(process))
            return
        try:
            # While any copy of the parent's ends is open, a worker cannot notice that the parent is gone.
            for channel in (of_parent, *(worker.channel for worker in self._workers.values())):
                channel.close()
            serve(of_worker)
        finally:
            os._exit(1)  # Skip the parent's exit handlers.

    def spawn(self, number: int, module: str, function: str) -> None:
        """Start a new interpreter, whose function finds its `Channel` on its standard input and output.

        Raises:
            OSError: It cannot be started.
        """
        from dscheck.host.interpreters import start_interpreter

        child = start_interpreter(module, function)
        assert child.stdin is not None
        assert child.stdout is not None
        with child.stdin, child.stdout:
            channel = Channel(os.dup(child.stdout.fileno()), os.dup(child.stdin.fileno()))

        def kill() -> int:
            child.kill()
            return child.wait()

        self._workers[number] = _Worker(channel, kill)

    def send(self, number: int, message: bytes) -> None:
        """Send a message, unless the worker is gone, which `receive` reports."""
        if worker := self._workers.get(number):
            with suppress(OSError):
                worker.channel.send(message)

    def kill(self, number: int) -> int | None:
        """End a worker and wait for it. Return its status, or None if it is already gone."""
        worker = self._workers.pop(number, None)
        if worker is None:
            return None
        worker.channel.close()
        return worker.kill()

    def receive(self, seconds: float) -> list[Event]:
        """Wait at most so long for data from any worker, and return what has happened."""
        numbers = {worker.channel.reader: number for number, worker in self._workers.items()}
        pipes = select.poll()
        for reader in numbers:
            pipes.register(reader, select.POLLIN)
        events: list[Event] = []
        for reader, _ in pipes.poll(seconds * 1000):
            number = numbers[reader]
            messages = self._workers[number].channel.receive()
            if messages is None:
                events.append((number, Ended(self.kill(number))))
            else:
                events += ((number, message) for message in messages)
        return events

    def close(self) -> None:
        """End all workers."""
        for number in list(self._workers):
            self.kill(number)


def _kill_forked(process: int) -> int:
    try:
        os.kill(process, signal.SIGKILL)
        return os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])
    except (ProcessLookupError, ChildProcessError):  # The command was started with SIGCHLD ignored.
        return -signal.SIGKILL
