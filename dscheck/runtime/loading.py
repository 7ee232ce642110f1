"""Loads the runtime, and remembers which library it was, so that the next run need not hash the sources.

Hashing takes longer than a small search. The record holds the `stat` results of the library and its sources instead.
On POSIX systems these include the change time, which a user cannot set back.
"""

import ctypes
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

from dscheck.runtime.errors import CompilerProblem
from dscheck.runtime.folder import cache_location
from dscheck.runtime.recipes import RUNTIME, file_status, runtime_recipe, source_files

_VALID_SECONDS = 12 * 3600.0  # A periodic full lookup marks the library as used, which protects it from eviction.
_TIMESTAMP_RESOLUTION = 2 * 10**9  # In nanoseconds. Two changes this close together may get the same timestamp.


def load_runtime(seconds: float | None = None) -> ctypes.CDLL:
    """Load the runtime. If it has to be compiled, `seconds` limits the time for that.

    Raises:
        CompilerProblem: It can be neither found nor compiled.
    """
    library = load_last_used()
    if library is None:
        library = _find_or_compile(seconds)
        remember_library(library._name)
    return library


def _find_or_compile(seconds: float | None) -> ctypes.CDLL:
    from dscheck.runtime.libraries import packaged

    recipe = runtime_recipe()
    if library := packaged(recipe):
        return library
    from dscheck.runtime.cache import load_library  # What it needs to run a compiler is slow to import.

    return load_library(recipe, seconds)


def load_last_used() -> ctypes.CDLL | None:
    """Load the remembered library, unless it or its sources have changed."""
    with suppress(OSError, ValueError, CompilerProblem):
        record = _record_path()
        if time.time() - record.stat().st_mtime < _VALID_SECONDS:
            library, _, signature = record.read_text("utf-8").partition("\n")
            if signature == _signature(library):
                return ctypes.CDLL(library)
    return None


def remember_library(library: str) -> None:
    """Remember the path of a library that has been verified against its sources."""
    if max(changed for *_, changed in source_files()) > time.time_ns() - _TIMESTAMP_RESOLUTION:
        return
    with suppress(OSError, CompilerProblem):
        record = _record_path()
        draft = record.with_name(f"work-{os.getpid()}.known")
        draft.write_text(f"{library}\n{_signature(library)}", "utf-8")
        draft.replace(record)


def _record_path() -> Path:
    """Each installation of dscheck has its own record."""
    return cache_location().folder / f"{RUNTIME.stat().st_ino}.known"


def _signature(library: str) -> str:
    return repr((file_status(Path(library)), source_files(), os.environ.get("CC"), sys.platform))
