"""Starts a child process that runs one function of this package, and exchanges messages with its parent.

dscheck uses such children for work that must run in parallel or be killed safely: checks and proofs.
The function is on the left, and the parent's code on the right:

    def double(parent: Channel) -> None:        child = Child.start(__name__, "double")
        parent.send(2 * parent.receive())       child.send(21)
                                                child.receive()  # 42
                                                child.close()
                                                child.wait()

`Child.start` launches a new interpreter. `Child.fork` is ready sooner, but is unsafe while other threads run.
"""

import os
import signal
import sys
import warnings
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from importlib import import_module
from typing import Protocol, Self

from dscheck.host.channel import Channel

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)
_BACKGROUND = 10  # On Linux, a process with this niceness gets a tenth of a busy core.
# The child finds its modules where this process has found them.
_PROGRAM = f"import sys; sys.path[:] = sys.argv[5:]; from {__name__} import serve; serve(*sys.argv[1:5])"


class _Process(Protocol):
    pid: int

    def kill(self) -> None: ...

    def wait(self) -> int: ...


class Child(Channel):
    """The parent's end of the channel to a child. Call `close`, and `wait` or `kill`, whatever happens.

    `close` leaves the process running: it may clean up once its `receive` has raised `EOFError`.
    """

    def __init__(self, reader: int, writer: int, process: _Process) -> None:
        super().__init__(reader, writer)
        self._process = process

    @classmethod
    def start(cls, module: str, function: str, *, is_repeatable: bool = False) -> Self:
        """Call `function` with its `Channel` in a new interpreter, which Ctrl-C does not reach.

        Its standard streams are the null device, and its own children do not inherit the channel.

        Args:
            module: the name of the module that defines the function.
            function: the name of the function.
            is_repeatable: whether to set `PYTHONHASHSEED`, so that its work is the same each time. Otherwise it has the
                environment of this process.

        Raises:
            OSError: It cannot be started.
        """
        import subprocess

        is_posix = sys.platform != "win32"  # Windows passes on no other descriptors than the standard streams.
        with _pipes() as (ours, theirs):
            descriptors = theirs if is_posix else (0, 1)
            process = subprocess.Popen(  # noqa: S603 - no shell is involved
                [sys.executable, "-P", "-c", _PROGRAM, module, function, *map(str, [*descriptors, *sys.path])],
                stdin=subprocess.DEVNULL if is_posix else theirs[0],
                stdout=subprocess.DEVNULL if is_posix else theirs[1],
                stderr=subprocess.DEVNULL,
                pass_fds=theirs if is_posix else (),
                env={**os.environ, "PYTHONHASHSEED": "0"} if is_repeatable else None,
                process_group=0 if is_posix else None,
            )
        return cls(*ours, process)

    @classmethod
    def fork(cls, function: Callable[[Channel], object], siblings: Iterable[Child]) -> Self:
        """Call `function` in a copy of this process, which must have no other threads, with `STOP_SIGNALS` blocked.

        The copy closes its inherited ends of the channels to `siblings`, the other children of this process.

        Raises:
            OSError: The system allows no further process or pipe.
        """
        # Until the child has its own handlers, Ctrl-C would make it run on as a second parent.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
        try:
            with _pipes() as (ours, theirs):
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore", DeprecationWarning)  # A watchdog about to end holds no locks.
                    pid = os.fork()
                if pid == 0:
                    _serve_in_fork(function, Channel(*theirs), [Channel(*ours), *siblings])
            return cls(*ours, _Fork(pid))
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def wait(self) -> int:
        """Wait until the process has ended. Return its exit status, or the negated number of a signal."""
        return self._process.wait()

    def kill(self) -> int:
        """End the process, and return as `wait` does. The channel stays open, so another thread may be receiving."""
        self._process.kill()
        return self.wait()

    def lower_priority(self) -> None:
        """Let all threads of a new interpreter yield to other work. This has no effect on Windows."""
        if sys.platform != "win32":
            with suppress(OSError):
                niceness = os.getpriority(os.PRIO_PROCESS, 0) + _BACKGROUND
                os.setpriority(os.PRIO_PGRP, self._process.pid, niceness)


def serve(module: str, function: str, reader: str, writer: str) -> None:
    """Run in a new interpreter: call the function with the channel that has these descriptors."""
    ends = int(reader), int(writer)
    for end in ends:
        os.set_inheritable(end, False)
    if sys.platform == "win32":
        sys.stdout = sys.stderr
    getattr(import_module(module), function)(Channel(*ends))


def _serve_in_fork(function: Callable[[Channel], object], channel: Channel, of_parent: Iterable[Channel]) -> None:
    try:
        for other in of_parent:  # While any copy of the parent's ends is open, no child notices that it is gone.
            other.close()
        function(channel)
    finally:
        os._exit(1)  # Skip the parent's exit handlers.


@contextmanager
def _pipes() -> Iterator[tuple[tuple[int, int], tuple[int, int]]]:
    """Yield the reader and the writer of the parent, and those of the child. Only the former stay open on success."""
    with ExitStack() as always, ExitStack() as on_failure:
        down_reader, down_writer = pipe_above_streams(always)
        always.callback(os.close, down_reader)
        on_failure.callback(os.close, down_writer)
        up_reader, up_writer = pipe_above_streams(always)
        always.callback(os.close, up_writer)
        on_failure.callback(os.close, up_reader)
        yield (up_reader, down_writer), (down_reader, up_writer)
        on_failure.pop_all()


def pipe_above_streams(cleanup: ExitStack) -> tuple[int, int]:
    """Return a new pipe whose descriptors are above 2. Any lower ones that come up stay open until `cleanup` ends.

    If dscheck was started with a standard stream closed, a pipe could get its descriptor, which the child replaces.
    """
    while min(ends := os.pipe()) <= 2:
        for end in ends:
            cleanup.callback(os.close, end)
    return ends


class _Fork:
    """A forked child, with the methods of `subprocess.Popen` that `Child` needs."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self._status: int | None = None

    def kill(self) -> None:
        if self._status is None:
            with suppress(ProcessLookupError):
                os.kill(self.pid, signal.SIGKILL)

    def wait(self) -> int:
        if self._status is None:
            try:
                self._status = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
            except ChildProcessError:  # The command was started with SIGCHLD ignored.
                self._status = -signal.SIGKILL
        return self._status
