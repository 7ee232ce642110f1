"""Loads a shared library from the package or the cache, and compiles it if it is in neither."""

import ctypes
import os
import platform
import shutil
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from math import inf
from pathlib import Path
from tempfile import TemporaryDirectory

from dscheck.host.files import is_private
from dscheck.runtime.compiler import Compiler, find_compilers, run_compiler
from dscheck.runtime.errors import CompilerProblem
from dscheck.runtime.folder import cache_location
from dscheck.runtime.libraries import file_stem, library_key, packaged
from dscheck.runtime.recipes import Recipe

MAX_BYTES = 200 * 10**6
MAX_FILES = 500
MIN_AGE_SECONDS = 24 * 3600.0  # A newer file is never evicted, because a process may be about to load it.
_TOUCH_INTERVAL_SECONDS = 3600.0  # Touching a library invalidates the record of `last_used`, so it is done rarely.
_EVICTED_SUFFIXES = (".so", ".dll", ".text", ".widths", ".known")

# The messages of failed builds, by folder, compiler and key. Without them, every check would run the compiler again.
_failures: dict[tuple[Path, Compiler, str], str] = {}


def load_library(recipe: Recipe, seconds: float | None = None) -> ctypes.CDLL:
    """Load the library for a recipe. If it has to be compiled, `seconds` limits the time for that.

    Raises:
        CompilerProblem: No compiler produces a library that can be stored and loaded.
    """
    if library := packaged(recipe):
        return library
    # Different machines may share a home folder.
    candidates = [
        (compiler, library_key(recipe, f"{compiler.identity} {sys.platform} {platform.machine()}"))
        for compiler in find_compilers()
    ]
    folder = cache_location().folder
    for _, key in candidates:
        if library := _load_cached(folder, key):
            return library
    library = build_and_load(recipe, candidates, folder, seconds)
    trim(folder)
    return library


def _load_cached(folder: Path, key: str) -> ctypes.CDLL | None:
    """Load a library from the cache, deleting damaged copies."""
    for path in folder.glob(f"{key}-*"):
        with suppress(OSError):
            if is_private(path) and path.stem == file_stem(key, path):  # A damaged file can crash the loader.
                library = ctypes.CDLL(str(path))
                if time.time() - path.stat().st_mtime > _TOUCH_INTERVAL_SECONDS:
                    with suppress(OSError):
                        os.utime(path)
                return library
        with suppress(OSError):
            path.unlink()
    return None


# --- building ---------------------------------------------------------------------------------------------------------


def build_and_load(
    recipe: Recipe, candidates: Sequence[tuple[Compiler, str]], folder: Path, seconds: float | None = None
) -> ctypes.CDLL:
    """Try each pair of a compiler and a key until one builds a library in `folder` that can be loaded.

    Raises:
        CompilerProblem: All of them fail. The message describes the first failure.
    """
    deadline = time.monotonic() + (inf if seconds is None else seconds)
    for compiler, key in candidates:
        if (folder, compiler, key) in _failures:
            continue
        try:
            return _load_new(build(recipe, compiler, key, folder, deadline - time.monotonic()), compiler)
        except CompilerProblem as problem:
            if time.monotonic() >= deadline:  # A caller with more time may succeed.
                raise
            _failures[folder, compiler, key] = str(problem)
    raise CompilerProblem(_failures[folder, *candidates[0]])


def build(recipe: Recipe, compiler: Compiler, key: str, folder: Path, seconds: float | None = None) -> Path:
    """Compile a library, move it into `folder` atomically and return its path.

    Raises:
        CompilerProblem: The compiler fails, or the folder is not writable.
    """
    try:
        with TemporaryDirectory(prefix="work-", dir=folder, ignore_cleanup_errors=True) as work:
            library = _compile(recipe, compiler, Path(work), seconds)
            library.chmod(0o700)
            target = folder / (file_stem(key, library) + library.suffix)
            try:
                library.replace(target)
            except PermissionError:  # Windows cannot replace an identical library that another process has loaded.
                if not target.exists():
                    raise
            return target
    except OSError as problem:
        raise CompilerProblem(f"the cache folder {folder} cannot be written to: {problem.strerror}") from None


def _compile(recipe: Recipe, compiler: Compiler, work: Path, seconds: float | None) -> Path:
    for name, text in (*recipe.headers, *recipe.sources):
        (work / name).parent.mkdir(parents=True, exist_ok=True)
        (work / name).write_text(text, "utf-8")
    environment = compiler_environment(work)
    flags = [*recipe.flags, "-I."]
    inputs = [name for name, _ in recipe.sources]
    if len(inputs) > 1:
        run_compiler(compiler, [[*flags, "-c", name, "-o", f"{name}.o"] for name in inputs], work, environment, seconds)
        inputs = [f"{name}.o" for name in inputs]
    library = work / (recipe.name + compiler.library_suffix)
    run_compiler(compiler, [[*flags, *inputs, "-shared", "-o", library.name]], work, environment, seconds)
    if not library.is_file():
        raise CompilerProblem(f"the C compiler `{compiler.name}` reported success but produced no library")
    return library


def compiler_environment(work: Path) -> dict[str, str]:
    """Return variables that keep Zig's own libraries next to the work folder, and its other files inside it."""
    return {
        "ZIG_GLOBAL_CACHE_DIR": os.environ.get("ZIG_GLOBAL_CACHE_DIR", str(work.parent / "zig")),
        "ZIG_LOCAL_CACHE_DIR": str(work / "zig"),
    }


def _load_new(path: Path, compiler: Compiler) -> ctypes.CDLL:
    try:
        return ctypes.CDLL(str(path))
    except OSError as problem:
        with suppress(OSError):
            path.unlink()
        raise CompilerProblem(
            f"the library that the C compiler `{compiler.name}` made cannot be loaded: {problem}"
        ) from None


# --- eviction ---------------------------------------------------------------------------------------------------------


def size(folder: Path) -> int:
    """Return the total size of the files under a folder, in bytes."""
    return sum(file.stat().st_size for file in folder.rglob("*") if file.is_file())


def trim(folder: Path) -> None:
    """Evict the least recently used files beyond `MAX_BYTES` or `MAX_FILES`, ignoring any that cannot be deleted."""
    entries = []
    with suppress(OSError):
        for path in folder.iterdir():
            with suppress(OSError):
                entries.append((path.lstat().st_mtime, path))
    count = 0
    total = 0
    for last_use, path in sorted(entries, reverse=True):
        old = time.time() - last_use > MIN_AGE_SECONDS
        with suppress(OSError):
            if path.suffix in _EVICTED_SUFFIXES:
                count += 1
                total += path.stat().st_size
                if old and (count > MAX_FILES or total > MAX_BYTES):
                    path.unlink()
            elif old and (path.name.startswith("work-") or size(path) > MAX_BYTES):  # Left by a crash, or Zig's cache.
                shutil.rmtree(path, ignore_errors=True)
