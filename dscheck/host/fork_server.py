"""Starts many children that run the same function, and imports their modules only once. This needs POSIX.

A new interpreter takes about 0.4 s to import the worker of `dscheck run`, which can be longer than the run's own work.
Forking the caller would be unsafe, since it has threads. So a *fork server* does the imports, and then forks a child
whenever it receives the descriptors for one:

    caller ── server ── reaper ── child

Only a parent can wait for a process. So each child has a *reaper*, which does that, and whose exit closes a pipe to the
caller. Server and children have sessions of their own. The server ends when the caller closes its socket or dies.

The `forkserver` of `multiprocessing` does not fit. It has one server, which keeps the environment of its start, whereas
only some workers need `LD_PRELOAD`. And each of its children runs the caller's main module again.
"""

import gc
import os
import signal
import socket
import subprocess
import sys
import traceback
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, suppress
from importlib import import_module
from typing import NoReturn

from dscheck.host.channel import Channel
from dscheck.host.child import pipe_above_streams

# The server finds its modules where this process has found them.
_PROGRAM = f"import sys; sys.path[:] = sys.argv[3:]; from {__name__} import serve; serve(*sys.argv[1:3])"
_DESCRIPTORS = 3  # of a request: the reader and the writer of the child, and the writer of its reaper


class ForkedChild(Channel):
    """The caller's end of the channel to a child. `close` leaves the process running, so that it can clean up."""

    def __init__(self, reader: int, writer: int, reaper: int) -> None:
        super().__init__(reader, writer)
        self._reaper = os.fdopen(reaper, "rb", buffering=0)

    def wait(self) -> None:
        """Wait until the process has ended."""
        if not self._reaper.closed:
            self._reaper.read(1)
            self._reaper.close()


class ForkServers:
    """Starts children that call a function with their `Channel`. Each set of variables has a server of its own.

    Their standard input and output are the null device. Call `close` once no further child is needed.

    Args:
        modules: the server imports these. The first defines the function.
    """

    def __init__(self, modules: Sequence[str], function: str) -> None:
        self._arguments = (",".join(modules), function)
        self._servers: dict[tuple[tuple[str, str], ...], tuple[socket.socket, subprocess.Popen[bytes]]] = {}

    def start(self, variables: Mapping[str, str]) -> ForkedChild:
        """Start a child whose interpreter began with these additional environment variables.

        If its server dies before it forks, the channel reports `EOFError`, as for any child that has ended.

        Raises:
            OSError: it cannot be started.
        """
        key = tuple(variables.items())
        if key in self._servers and self._servers[key][1].poll() is not None:
            self._servers.pop(key)[0].close()
        if key not in self._servers:
            self._servers[key] = self._start_server(variables)
        with ExitStack() as cleanup:
            child_reader, writer = pipe_above_streams(cleanup)
            reader, child_writer = pipe_above_streams(cleanup)
            reaper, reaper_writer = pipe_above_streams(cleanup)
            theirs = (child_reader, child_writer, reaper_writer)
            for descriptor in theirs:
                cleanup.callback(os.close, descriptor)
            with suppress(ConnectionError):
                socket.send_fds(self._servers[key][0], [b"+"], theirs)
        return ForkedChild(reader, writer, reaper)

    def close(self) -> None:
        """End the servers. Their children go on."""
        while self._servers:
            _, (requests, process) = self._servers.popitem()
            requests.close()
            process.kill()
            process.wait()

    def _start_server(self, variables: Mapping[str, str]) -> tuple[socket.socket, subprocess.Popen[bytes]]:
        ours, theirs = socket.socketpair()
        with theirs:
            process = subprocess.Popen(  # noqa: S603 - no shell is involved
                [sys.executable, "-P", "-c", _PROGRAM, *self._arguments, *sys.path],
                stdin=theirs.fileno(),
                stdout=subprocess.DEVNULL,
                env={**os.environ, **variables},
                start_new_session=True,
            )
        return ours, process


def serve(modules: str, function_name: str) -> None:
    """Run in a new interpreter: fork a child for each request on the standard input, which is a socket."""
    imported = [import_module(name) for name in modules.split(",")]
    function = getattr(imported[0], function_name)
    gc.freeze()  # A collection in a child would otherwise copy every page.
    null_device = os.open(os.devnull, os.O_RDWR)
    if sys.stderr is None:  # The caller has none, and a channel must not get its descriptor.
        os.dup2(null_device, 2)
    requests = socket.socket(fileno=os.dup(0))
    os.dup2(null_device, 0)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # The kernel then reaps the reapers.
    while descriptors := socket.recv_fds(requests, 1, _DESCRIPTORS)[1]:
        if os.fork() == 0:
            requests.close()
            _reap(function, *descriptors)
        for descriptor in descriptors:
            os.close(descriptor)


def _reap(function: Callable[[Channel], object], reader: int, writer: int, to_caller: int) -> NoReturn:
    """Fork the child, and exit once it has."""
    try:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        child = os.fork()
        if child == 0:
            os.close(to_caller)
            os.setsid()
            os.set_inheritable(reader, False)
            os.set_inheritable(writer, False)
            function(Channel(reader, writer))
        else:
            os.close(reader)
            os.close(writer)
            os.waitpid(child, 0)
    except Exception:  # noqa: BLE001 - as the interpreter would for a process of its own
        traceback.print_exc()
    finally:
        os._exit(0)
