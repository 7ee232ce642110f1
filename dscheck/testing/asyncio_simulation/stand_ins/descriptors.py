"""Functions that take the descriptor of a simulated socket. `select`, `poll` and `sendfile` are simulated.

Connection pools poll an idle socket before they reuse it. The other functions are refused, because the kernel would
call every simulated descriptor invalid.
"""

import errno
import operator
import os
import select
import socket
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from importlib import import_module
from typing import Any

from dscheck.testing.asyncio_simulation.cluster import Cluster
from dscheck.testing.asyncio_simulation.isolation import escape
from dscheck.testing.asyncio_simulation.network import FIRST_DESCRIPTOR, require_duration
from dscheck.testing.asyncio_simulation.sockets import Socket, StreamSocket, os_error

# The values of Linux, which the `select` module of Windows lacks.
_IN, _PRIORITY, _OUT, _ERROR, _HANG_UP, _INVALID = 0x1, 0x2, 0x4, 0x8, 0x10, 0x20
_READ = _IN | getattr(select, "POLLRDNORM", 0)
_WRITE = _OUT | getattr(select, "POLLWRNORM", 0)
_READ_HANG_UP = getattr(select, "POLLRDHUP", 0)
_MAX_SENDFILE_BYTES = 1 << 24  # per call, whose count may far exceed the size of the file
_OS_FUNCTIONS = (
    "close", "dup", "dup2", "fstat", "get_blocking", "get_inheritable", "read", "readv", "set_blocking",
    "set_inheritable", "write", "writev",
)  # fmt: skip


def descriptor_functions() -> Iterator[tuple[Any, str, Callable[..., Any]]]:
    """Yield the functions that take a descriptor, each with its simulation."""
    yield select, "select", _select
    yield select, "poll", _Poll
    yield os, "sendfile", _sendfile
    for name in _OS_FUNCTIONS:
        yield os, name, partial(_refuse_simulated, f"os.{name}")
    for name in ("close", "dup"):
        yield socket, name, partial(_refuse_simulated, f"socket.{name}")
    with suppress(ImportError):
        for name in ("fcntl", "ioctl"):
            yield import_module("fcntl"), name, partial(_refuse_simulated, f"fcntl.{name}")


def _refuse_simulated(name: str, _run: Cluster, file: Any = None, /, *_: object, **named: object) -> Any:
    descriptor = file.fileno() if hasattr(file, "fileno") else named.get("fd", file)
    if isinstance(descriptor, int) and descriptor >= FIRST_DESCRIPTOR:
        escape(f"{name}() on a socket")
    return NotImplemented


def _sendfile(run: Cluster, out_fd: int, in_fd: int, offset: int | None, count: int, *more: Any, **named: Any) -> Any:
    if max(out_fd, in_fd) < FIRST_DESCRIPTOR:
        return NotImplemented
    sock = run.socket_with(out_fd)
    if not isinstance(sock, StreamSocket) or in_fd >= FIRST_DESCRIPTOR or offset is None or more or named:
        escape("os.sendfile() other than from an offset of a file to an open TCP socket")
    data = os.pread(in_fd, min(count, _MAX_SENDFILE_BYTES), offset)
    return sock.send(data) if data else 0


def _descriptor_of(file: Any) -> int:
    descriptor: int = file if isinstance(file, int) else file.fileno()
    if descriptor < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({descriptor})")
    if descriptor < FIRST_DESCRIPTOR:
        escape("a real socket or file descriptor")
    return descriptor


def _events(sock: Socket | None) -> int:
    """Return the poll events of a socket, following `tcp_poll` of Linux."""
    if sock is None:
        return _INVALID
    conditions = (
        (_READ, sock.readable),
        (_WRITE, sock.writable),
        (_ERROR, sock.has_error),
        (_HANG_UP, sock.is_hung_up),
        (_READ_HANG_UP, sock.is_read_closed),
    )
    return sum(event for event, holds in conditions if holds)


def _select(
    run: Cluster, readers: Iterable[Any], writers: Iterable[Any], others: Iterable[Any], timeout: float | None = None, /
) -> tuple[list[Any], ...]:
    def ready(files: Iterable[Any], wanted: int) -> list[Any]:
        events = [(file, _events(run.socket_with(_descriptor_of(file)))) for file in files]
        if any(found == _INVALID for _, found in events):
            raise os_error(errno.EBADF)
        return [file for file, found in events if found & wanted]

    if timeout is not None:
        require_duration(timeout)
    result = ready(readers, _IN | _HANG_UP | _ERROR), ready(writers, _OUT | _ERROR), ready(others, _PRIORITY)
    if not any(result) and timeout != 0:
        escape("a select() that blocks")
    return result


class _Poll:
    """The result of `select.poll()`."""

    def __init__(self, run: Cluster) -> None:
        self._run = run
        self._wanted: dict[int, int] = {}

    def register(self, file: Any, events: int = _IN | _PRIORITY | _OUT, /) -> None:
        if operator.index(events) < 0:
            raise ValueError("value must be positive")
        self._wanted[_descriptor_of(file)] = events

    def modify(self, file: Any, events: int, /) -> None:
        if _descriptor_of(file) not in self._wanted:
            raise os_error(errno.ENOENT)
        self.register(file, events)

    def unregister(self, file: Any, /) -> None:
        del self._wanted[_descriptor_of(file)]

    def poll(self, timeout: float | None = None, /) -> list[tuple[int, int]]:
        if timeout is not None:
            require_duration(abs(timeout))  # A negative one means no limit.
        result = [
            (descriptor, events)
            for descriptor, wanted in self._wanted.items()
            if (events := _events(self._run.socket_with(descriptor)) & (wanted | _ERROR | _HANG_UP | _INVALID))
        ]
        if not result and timeout != 0:
            escape("a poll() that blocks")
        return result
