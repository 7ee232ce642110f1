"""Keeps a run from being accepted because it holds the events of one file twice.

Only a repeated name is dropped. Another name of the same file may give it other rotations, another node or another
spec, so the user must choose.
"""

import os
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from io import BufferedIOBase, BufferedReader
from pathlib import Path

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.formats.sources import GZIP, STANDARD_INPUT

_BLOCK = 1 << 20
_REMEDY = "List only one of them, or pass --separate."


def without_repeated_names(sources: Sequence[str | Trace]) -> list[str | Trace]:
    """Keep the first of the files that have the same path. `./-` is not standard input."""
    kept: dict[object, str | Trace] = {}
    for position, source in enumerate(sources):
        kept.setdefault(Path(source) if isinstance(source, str) and source != STANDARD_INPUT else position, source)
    return list(kept.values())


def with_repeat_doubts(trace: Trace) -> Trace:
    """Prevent the acceptance of a run if two of its files are one file, or one is the other's `.gz` copy."""
    for copy, first in repeated_files(trace.files).items():
        trace = with_grouping_doubt(
            trace, copy, f"{copy} repeats {first}, so the run holds their events twice.", _REMEDY
        )
    return trace


def with_grouping_doubt(trace: Trace, file: str, problem: str, remedy: str) -> Trace:
    """Add a doubt about which files belong to a trace. No draft mapping can remove it."""
    doubt = Doubt(Cause.GROUPING, problem, remedy, Place(file, 0))
    return replace(trace, unparsed=tuple(dict.fromkeys((*trace.unparsed, doubt))), advice="")


def repeated_files(files: Sequence[str]) -> dict[str, str]:
    """Map each further name of a file, and its `.gz` copy under any name, to its first name."""
    first: dict[object, str] = {}
    repeats = {file: name for file in files if (name := first.setdefault(_identity(file), file)) != file}
    for file in files:
        with suppress(ValueError):  # The name of a trace in memory may be no path.
            for name in (file, os.path.realpath(file)):
                plain = name.removesuffix(".gz")
                original, copy = first.get(_identity(plain)), first.get(_identity(f"{plain}.gz"))
                is_new_pair = copy != original and copy not in repeats
                if original and copy and is_new_pair and _is_compressed_copy(f"{plain}.gz", plain):
                    repeats[copy] = original
    return repeats


def _is_compressed_copy(compressed: str, plain: str) -> bool:
    """Whether a gzip file holds the content of another file. As in reading, the first bytes tell what is compressed."""
    import gzip
    import zlib

    def content(file: BufferedReader) -> BufferedIOBase:
        return gzip.GzipFile(fileobj=file) if file.peek().startswith(GZIP) else file

    with suppress(OSError, EOFError, zlib.error):  # Reading reports them.
        if Path(plain).is_file() and Path(compressed).is_file():  # A pipe can be read only once.
            with Path(plain).open("rb") as first, Path(compressed).open("rb") as second:
                one, other = content(first), content(second)
                while (block := one.read(_BLOCK)) == other.read(_BLOCK):
                    if not block:
                        return True
    return False


def _identity(file: str) -> object:
    """Return a value that is equal for all names of one file."""
    with suppress(OSError, ValueError):  # A trace in memory may have no file.
        status = os.fstat(0) if file == STANDARD_INPUT else Path(file).stat()
        if status.st_ino:  # Some file systems give every file the number 0.
            return status.st_dev, status.st_ino
    return file
