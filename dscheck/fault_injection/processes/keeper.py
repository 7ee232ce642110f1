"""The *keeper*: the parent of one command of a run file, which keeps all processes of that command below itself.

To pause or kill a node, `dscheck run` must find all of its processes. Sessions do not suffice: PostgreSQL gives each
backend a session of its own, and a daemon also loses its parent. But neither can leave the subtree of a process that
adopts orphans; see PR_SET_CHILD_SUBREAPER(2const). The command itself must not be that process, since a server takes
the exit of a child that it does not know for a crash.
"""

import os
import signal
import struct
import subprocess
import time
from collections.abc import Callable
from typing import NoReturn

from dscheck.host import linux

REPORT = struct.Struct("i")  # first the command's process id or a negated errno, later its exit code
_ORPHAN_SECONDS = 0.1  # Until a dead orphan is reaped, its last lines can be traced to this command.


def keep(start: Callable[[], subprocess.Popen[bytes]], reports: int) -> NoReturn:
    """Start a command from this forked process, write two `REPORT`s to a descriptor, and wait to be killed."""
    try:
        os.setsid()
        linux.adopt_orphans()
        try:
            command = start()
        except OSError as error:
            os.write(reports, REPORT.pack(-(error.errno or 1)))
            raise
        os.write(reports, REPORT.pack(command.pid))
        linux.close_descriptors_except(reports, *([command.stdin.fileno()] if command.stdin else []))
        os.write(reports, REPORT.pack(_exit_code_of(command.pid)))
        while True:
            signal.pause()
    finally:
        os._exit(1)  # Skip the worker's cleanup.


def _exit_code_of(command: int) -> int:
    """Reap orphans until the command ends. It stays a zombie, so that its number is not reused."""
    while True:
        status = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
        if status and status.si_pid != command:
            time.sleep(_ORPHAN_SECONDS)
        while status and status.si_pid != command:
            os.waitpid(status.si_pid, 0)
            status = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT | os.WNOHANG)
        if status:
            return status.si_status if status.si_code == os.CLD_EXITED else -status.si_status
