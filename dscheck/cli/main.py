"""The entry point of the `dscheck` command, tuned for fast start-up and exit."""

import atexit
import gc
import os
import sys
from contextlib import suppress
from typing import NoReturn

from dscheck.cli import main_process
from dscheck.host.terminal import command_line_arguments
from dscheck.report.text import columns

_GC_THRESHOLD = 300_000
"""Python's default of 700 triggers repeated collections during import, costing a seventh of a small check."""
_MONITORING_TOOLS = 6  # the ids of `sys.monitoring`


def main() -> None:
    """Run the command line and exit."""
    gc.set_threshold(_GC_THRESHOLD)
    main_process.is_own = True
    with suppress(OSError):  # stdout is not a terminal.
        columns.WIDTH = max(columns.MIN_WIDTH, min(columns.WIDTH, os.get_terminal_size(1).columns or columns.WIDTH))
    from dscheck.cli.commands import run

    arguments = command_line_arguments()
    if arguments[:1] in (["check"], ["sweep"], ["verify"]):
        # Importing numpy starts a spinning thread per core for linear algebra, which no check uses.
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    _exit(run(arguments))


def _exit(code: int) -> NoReturn:
    """Exit like `sys.exit`, but skip the interpreter's slow teardown of every object."""
    run_exit_functions = getattr(atexit, "_run_exitfuncs", None)  # It is private, so a later Python may lack it.
    if run_exit_functions is None or _is_measured():
        sys.exit(code)
    run_exit_functions()
    for stream in (sys.stdout, sys.stderr):
        with suppress(OSError, ValueError):  # The pipe is broken, or the language server has closed the stream.
            stream.flush()
    os._exit(code)


def _is_measured() -> bool:
    """Return whether a tool such as `coverage run` or `cProfile` runs the command, and saves its data afterwards."""
    has_monitor = any(map(sys.monitoring.get_tool, range(_MONITORING_TOOLS)))
    return has_monitor or sys.gettrace() is not None or sys.getprofile() is not None
