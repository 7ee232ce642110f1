"""Starts the *timekeeper*, the process that watches the threads of a run and advances its clock when they all sleep.

Its loop is in runtime/wall_clock/timekeeper.c. It is the worker's ancestor, and stays outside the run's user namespace,
because either may be needed to see in which system call a thread sleeps.
"""

import os
import resource
import select
import socket
from contextlib import ExitStack
from pathlib import Path
from typing import NoReturn

from dscheck.fault_injection import preloading
from dscheck.fault_injection.idle_time import run_clock
from dscheck.host.linux import close_descriptors_except

_FILE_BYTES = 33 << 20  # at least the size of `struct run_file`. Most of it stays a hole.


class Timekeeper:
    """The worker's handle of the timekeeper. This process must have the library preloaded, and one thread.

    The constructor forks. The parent becomes the timekeeper, and the constructor returns only in the child.

    Attributes:
        folder: the temporary folder with the clock and a copy of the library.

    Raises:
        UserError: there is no folder from which the library can be preloaded.
    """

    def __init__(self) -> None:
        with ExitStack() as cleanup:
            self._library = cleanup.enter_context(preloading.public_copy())
            self._path = self._library.with_suffix(preloading.RUN_SUFFIX)
            self._path.touch()
            os.truncate(self._path, _FILE_BYTES)
            self._path.chmod(0o666)
            self._connection, other_end = socket.socketpair()
            child = os.fork()
            self._cleanup = cleanup.pop_all()
        if child:
            _keep_time(self._path, other_end, child, self._cleanup)
        other_end.close()
        self.folder = self._library.parents[1]
        self._file = run_clock.ClockFile()

    def start(self) -> None:
        """Let this process, and all that it starts from now on, follow the clock and be watched."""
        self._file = run_clock.join(self._path)
        os.environ.update(preloading.variables_for(self._library))
        self._file.worker = os.getpid()

    @property
    def obstructed_seconds(self) -> float:
        """The real time in which a sleeping process has prevented jumps."""
        return float(self._file.obstructed / run_clock.NANOSECONDS)

    @property
    def obstacle(self) -> str:
        """What has prevented jumps for the longest time, such as "`server` uses the signal SIGURG"."""
        return str(self._file.obstacle.decode(errors="replace"))

    def has_died(self) -> bool:
        """Return whether somebody has killed it. The waits that a jump had shortened have then ended too late."""
        poller = select.poll()
        poller.register(self._connection, select.POLLIN)
        return bool(poller.poll(0))

    def close(self) -> None:
        """End the jumps, and delete the files. The timekeeper exits after this process."""
        self._connection.close()
        self._cleanup.close()


def _keep_time(path: Path, connection: socket.socket, child: int, files: ExitStack) -> NoReturn:
    try:
        close_descriptors_except(0, 1, 2, connection.fileno())  # The main process must see the worker's channel close.
        _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))  # Each thread takes two descriptors.
        library = run_clock.preloaded_library()
        assert library is not None
        library.dscheck_keep_time(os.fsencode(path), connection.fileno())
        os.waitpid(child, 0)
        files.close()
    finally:
        os._exit(0)
