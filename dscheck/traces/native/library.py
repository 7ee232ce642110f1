"""Loads the C runtime for trace verification, which falls back to Python without it."""

from functools import cache
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import ctypes


@cache
def native_library() -> ctypes.CDLL | None:
    """Return the runtime, compiling it if necessary, or None if that is not possible on this machine."""
    from dscheck.runtime.errors import CompilerProblem
    from dscheck.runtime.loading import load_runtime

    try:
        return load_runtime()
    except CompilerProblem:
        return None
