"""The entry point of the `dscheck` command, tuned for fast start-up and exit."""

import atexit
import gc
import os
import sys
from contextlib import suppress
from typing import NoReturn

from dscheck.cli import main_process
from dscheck.cli.source_finder import SourceFinder
from dscheck.host.terminal import command_line_arguments
from dscheck.report.text import columns

_GC_THRESHOLD = 300_000
"""Python's default of 700 triggers repeated collections during import, costing a seventh of a small check."""


def main() -> None:
    """Run the command line and exit."""
    gc.set_threshold(_GC_THRESHOLD)
    sys.meta_path.insert(0, SourceFinder())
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
    atexit._run_exitfuncs()
    for stream in (sys.stdout, sys.stderr):
        with suppress(OSError, ValueError):  # The pipe is broken, or the language server has closed the stream.
            stream.flush()
    os._exit(code)
