"""Starts a function of this package in a new interpreter that talks through its standard input and output.

A fork is unsafe while other threads run, and would count the memory of its parent again.
"""

import os
import subprocess
import sys
from contextlib import suppress

_BACKGROUND = 10  # On Linux, a process with this niceness gets a tenth of a busy core.
_PROGRAM = "import sys; sys.path[:] = sys.argv[1:]; from {module} import {function}; {function}()"


def start_interpreter(module: str, function: str) -> subprocess.Popen[bytes]:
    """Start an interpreter in a process group of its own, so that Ctrl-C reaches only its parent.

    Raises:
        OSError: It cannot be started.
    """
    return subprocess.Popen(  # noqa: S603 - no shell is involved
        [sys.executable, "-P", "-c", _PROGRAM.format(module=module, function=function), *map(str, sys.path)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        env={**os.environ, "PYTHONHASHSEED": "0"},  # Its work is then the same each time.
        process_group=None if sys.platform == "win32" else 0,
    )


def lower_priority(child: subprocess.Popen[bytes]) -> None:
    """Let all threads of a child yield to other work. This has no effect on Windows."""
    if sys.platform != "win32":
        with suppress(OSError):
            niceness = os.getpriority(os.PRIO_PROCESS, 0) + _BACKGROUND
            os.setpriority(os.PRIO_PGRP, child.pid, niceness)
