"""Sends pickled messages between a child process and its parent, through one pipe for each direction.

All children that `child.Child` starts use this: the workers that search, the proof with a SAT solver, and the runs of
`dscheck run`. A pipe closes when its process dies, so each side also learns of the other's end. A child that is busy
computing would not notice that, so it can run a heartbeat thread, which ends it once the parent is gone.
"""

import os
import pickle
import select
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import Any

_LENGTH_BYTES = 8  # Each message begins with its length.
_READ_BYTES = 1 << 16
_HEARTBEAT_SECONDS = 0.05
_CLOSED = -1


class Channel:
    """One end of the pipes, given as two file descriptors. Several threads may send, and one may receive.

    A message is any picklable value but None, which stands for a timeout.
    """

    def __init__(self, reader: int, writer: int) -> None:
        self.reader = reader
        self._writer = writer
        self._sending = threading.Lock()
        self._received = bytearray()

    def send(self, message: object) -> bool:
        """Pickle and send a message. Return False if the other end is closed, which `receive` also reports."""
        return self.send_bytes(pickle.dumps(message))

    def send_bytes(self, message: bytes) -> bool:
        """Like `send`, for a message that is pickled already."""
        rest = memoryview(len(message).to_bytes(_LENGTH_BYTES, "little") + message)
        with self._sending, suppress(OSError):
            while rest:
                rest = rest[os.write(self._writer, rest) :]
        return not rest

    def receive(self, seconds: float | None = None) -> Any:
        """Return the next message, or None if none is complete after `seconds`. On Windows, `seconds` must be None.

        Raises:
            EOFError: Either end is closed, as it is once its process has ended.
        """
        message = self.receive_bytes(seconds)
        return None if message is None else pickle.loads(message)  # noqa: S301 - from our own process

    def receive_bytes(self, seconds: float | None = None) -> bytes | None:
        """Like `receive`, without unpickling the message."""
        if self.reader == _CLOSED:
            raise EOFError
        deadline = None if seconds is None else time.monotonic() + seconds
        # Reading stops at the end of the message, so that `readable` sees the next one in the pipe.
        while missing := self._missing_bytes():
            if deadline is not None and not readable([self], deadline - time.monotonic()):
                return None
            data = os.read(self.reader, min(missing, _READ_BYTES))
            if not data:
                raise EOFError
            self._received += data
        message = bytes(self._received[_LENGTH_BYTES:])
        self._received.clear()
        return message

    def _missing_bytes(self) -> int:
        """Return how many bytes are missing from the length prefix or, once that is complete, from the message."""
        if len(self._received) < _LENGTH_BYTES:
            return _LENGTH_BYTES - len(self._received)
        return _LENGTH_BYTES + int.from_bytes(self._received[:_LENGTH_BYTES], "little") - len(self._received)

    def close(self) -> None:
        """Close both pipes, unless they are closed."""
        ends = self.reader, self._writer
        self.reader = self._writer = _CLOSED
        for end in ends:
            if end != _CLOSED:
                os.close(end)


def readable[SomeChannel: Channel](channels: Iterable[SomeChannel], seconds: float) -> list[SomeChannel]:
    """Wait at most so long until any of the channels has data or has lost its other end, and return those."""
    by_reader = {channel.reader: channel for channel in channels}
    pipes = select.poll()
    for reader in by_reader:
        pipes.register(reader, select.POLLIN)
    return [by_reader[reader] for reader, _ in pipes.poll(max(0.0, seconds) * 1000)]


def start_heartbeat(channel: Channel, status: Callable[[], object]) -> SimpleQueue[bytes]:
    """In a child, start a thread that sends `status()` twenty times a second, and exits once the parent is gone.

    Returns:
        A queue for further pickled messages, which that thread sends too. Signal handlers run only in the main thread,
        so they cannot interrupt it in the middle of a message.
    """
    outbox: SimpleQueue[bytes] = SimpleQueue()

    def report() -> None:
        while channel.send(status()):
            due = time.monotonic() + _HEARTBEAT_SECONDS
            with suppress(Empty):
                while (seconds := due - time.monotonic()) > 0:
                    channel.send_bytes(outbox.get(timeout=seconds))

    start_vital_thread(report)
    return outbox


def start_vital_thread(loop: Callable[[], None]) -> None:
    """Run `loop` in a thread, and end the whole process when it returns or raises.

    A gentler way would not work: while the main thread is inside a solver's C code, it notices no exception.
    """

    def run() -> None:
        try:
            loop()
        finally:
            os._exit(1)

    threading.Thread(target=run, daemon=True).start()
