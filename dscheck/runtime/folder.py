"""Chooses the folder for compiled libraries. They are executed, so no other user may be able to write there."""

import atexit
import errno
import os
from functools import cache
from pathlib import Path

from dscheck.base.record import record
from dscheck.host.cache_folder import VARIABLES, cache_folder
from dscheck.host.files import is_private, world_writable_ancestor
from dscheck.runtime.errors import CompilerProblem


@record
class CacheLocation:
    """The folder for compiled libraries. If it is a temporary one, `remark` gives the reason."""

    folder: Path
    remark: str = ""


def cache_location() -> CacheLocation:
    """Create and return the user's cache folder, or a temporary folder if that one is unusable.

    Raises:
        CompilerProblem: Neither is writable.
    """
    return _locate(*(os.environ.get(name) for name in VARIABLES))


@cache
def _locate(*_variables: str | None) -> CacheLocation:
    try:
        folder = cache_folder() / "native"
    except RuntimeError:
        return _temporary_location("there is no home folder to keep compiled code in")
    try:
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        reason = _why_unusable(folder)
    except OSError as problem:
        reason = problem.strerror
    if reason:
        return _temporary_location(f"the cache folder {folder} cannot be used: {reason}")
    return CacheLocation(folder)


def _why_unusable(folder: Path) -> str | None:
    if not is_private(folder):
        return "others may write to it and code is run from there"
    if ancestor := world_writable_ancestor(folder):
        return f"any user can replace it through {ancestor}"
    if not os.access(folder, os.W_OK | os.X_OK):  # Unlike the mode bits, this detects a read-only file system.
        return os.strerror(errno.EACCES)
    return None


def _temporary_location(reason: str) -> CacheLocation:
    import tempfile

    try:
        folder = Path(tempfile.mkdtemp(prefix="dscheck-"))
    except OSError as problem:
        raise CompilerProblem(f"{reason}; a temporary folder cannot be created: {problem.strerror}") from None
    atexit.register(_remove, folder, os.getpid())
    return CacheLocation(folder, f"{reason}; the runtime is compiled again for each run")


def _remove(folder: Path, owner: int) -> None:
    import shutil

    if os.getpid() == owner:  # A forked child exits while its parent still uses the folder.
        shutil.rmtree(folder, ignore_errors=True)
