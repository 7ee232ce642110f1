"""Loads the runtime's shared library by the fastest available means."""

import ctypes

from dscheck.runtime.last_used import load_last_used, remember_library
from dscheck.runtime.recipes import runtime_recipe


def load_runtime(seconds: float | None = None) -> ctypes.CDLL:
    """Load the runtime. If it has to be compiled, `seconds` limits the time for that.

    Raises:
        CompilerProblem: It can be neither found nor compiled.
    """
    library = load_last_used()
    if library is None:
        from dscheck.runtime.cache import load_library

        library = load_library(runtime_recipe(), seconds)
        remember_library(library._name)
    return library
