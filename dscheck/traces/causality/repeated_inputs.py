"""Keeps a run from being accepted because it holds the events of one file twice.

Only a repeated name is dropped. Another name of the same file may give it other rotations, another node or another
spec, so the user must choose.
"""

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from dscheck.traces.events.event import Trace
from dscheck.traces.formats.sources import STANDARD_INPUT
from dscheck.traces.input_files import compressed_copies

_COUNTED_TWICE = "{} repeats {}, so the run holds their events twice. List only one of them, or pass --separate."


def without_repeated_names(sources: Sequence[str | Trace]) -> list[str | Trace]:
    """Keep the first of the files that have the same path. `./-` is not standard input."""
    kept: dict[object, str | Trace] = {}
    for position, source in enumerate(sources):
        kept.setdefault(Path(source) if isinstance(source, str) and source != STANDARD_INPUT else position, source)
    return list(kept.values())


def with_repeat_doubts(trace: Trace) -> Trace:
    """Prevent the acceptance of a run if two of its files are one file, or one is the other's `.gz` copy."""
    files = trace.files
    copies = [(files[at], original) for at, original in compressed_copies(files).items()]
    doubts = [_COUNTED_TWICE.format(*pair) for pair in (*_other_names(files), *copies)]
    return replace(trace, unparsed=tuple(dict.fromkeys((*trace.unparsed, *doubts))), advice="") if doubts else trace


def _other_names(files: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield each further name of a file, with its first name."""
    first: dict[tuple[int, int], str] = {}
    for file in files:
        with suppress(OSError, ValueError):  # A trace in memory may have no file.
            status = os.fstat(0) if file == STANDARD_INPUT else Path(file).stat()
            # Some file systems give every file the number 0.
            if status.st_ino and (original := first.setdefault((status.st_dev, status.st_ino), file)) != file:
                yield file, original
