"""Names the shared libraries, and loads one that was installed with the package. That needs no compiler.

A library's file name contains a digest of its sources and a digest of its own bytes. Several processes can therefore
share the cache, and an outdated or truncated file is never loaded.
"""

import ctypes
from contextlib import suppress
from functools import lru_cache
from hashlib import blake2b
from pathlib import Path

from dscheck.runtime.recipes import FORMAT, RUNTIME, Recipe

_PACKAGED = RUNTIME


def packaged(recipe: Recipe) -> ctypes.CDLL | None:
    """Load the library that was installed with the package, if it matches the recipe and this machine."""
    key = library_key(recipe)
    for path in _PACKAGED.glob(f"{key}-*"):
        with suppress(OSError):
            if path.stem == file_stem(key, path):
                return ctypes.CDLL(str(path))
    return None


@lru_cache(maxsize=8)
def library_key(recipe: Recipe, toolchain: str = "") -> str:
    """Return the prefix of a library's file name. `toolchain` is empty for a library in the package."""
    files = (*recipe.sources, *recipe.headers)
    lengths = [(name, len(text)) for name, text in files]  # They delimit the texts, whose `repr` would be slow.
    digest = blake2b(repr((FORMAT, lengths, recipe.flags, toolchain)).encode(), digest_size=16)
    for _, text in files:
        digest.update(text.encode())
    return f"{recipe.name}-{digest.hexdigest()}"


def file_stem(key: str, library: Path) -> str:
    """Return the name that a library with these bytes must have, without its extension."""
    return f"{key}-{blake2b(library.read_bytes(), digest_size=8).hexdigest()}"
