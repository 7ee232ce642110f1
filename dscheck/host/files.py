"""Directory traversal, file locks, durable writes and ownership checks."""

import errno
import os
import stat
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path


def files_below(
    directory: Path,
    *,
    suffixes: tuple[str, ...] = ("",),
    is_excluded: Callable[[Path], bool] = lambda _: False,
) -> tuple[list[Path], list[Path]]:
    """Return the files below a directory, and the directories that cannot be listed, both sorted.

    Symbolic links are followed, except to a directory that contains the link. Files with none of the `suffixes`,
    in any case, are omitted, and so are the excluded subdirectories.
    """
    files: list[Path] = []
    errors: list[OSError] = []
    for parent, subdirectories, names in os.walk(directory, onerror=errors.append, followlinks=True):
        here = Path(parent)
        subdirectories[:] = [name for name in subdirectories if not (_is_loop(here / name) or is_excluded(here / name))]
        files += [here / name for name in names if name.lower().endswith(suffixes)]
    return sorted(files), sorted(Path(error.filename) for error in errors)


def _is_loop(directory: Path) -> bool:
    return directory.is_symlink() and any(directory.samefile(parent) for parent in directory.absolute().parents)


@contextmanager
def file_lock(path: Path, *, wait: bool) -> Iterator[None]:
    """Hold an exclusive lock on a file, creating it if necessary. The system releases the lock if the process dies.

    Raises:
        BlockingIOError: The file is already locked, and `wait` is false.
        OSError: The file cannot be opened or locked.
    """
    from filelock import FileLock, Timeout

    with ExitStack() as held:
        try:
            held.enter_context(FileLock(path, blocking=wait))
        except Timeout:
            raise BlockingIOError(f"{path} is locked") from None
        yield


def open_for_update(path: Path) -> int:
    """Open or create a binary file without truncating it, and return its descriptor."""
    return os.open(path, os.O_RDWR | os.O_CREAT | getattr(os, "O_BINARY", 0), 0o666)


def sync_file(descriptor: int) -> None:
    """Flush an open file to permanent storage.

    On macOS, `fsync` leaves the data in the drive's cache, and only `F_FULLFSYNC` empties that (see its fsync(2)).
    """
    if sys.platform == "darwin":
        import fcntl

        try:
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
        except OSError as error:
            if error.errno not in (errno.ENOTSUP, errno.EINVAL, errno.ENOTTY):  # Network file systems lack it.
                raise
        else:
            return
    os.fsync(descriptor)


def sync_folder(path: Path) -> None:
    """Flush a folder's entries to disk, so that renames survive a power failure. Windows has no such call."""
    if sys.platform == "win32":
        return
    descriptor = os.open(path, os.O_RDONLY)
    try:
        with suppress(OSError):  # Some file systems do not support it.
            sync_file(descriptor)
    finally:
        os.close(descriptor)


def is_private(path: Path) -> bool:
    """Return whether only this user can write to a path. Windows access control lists are not examined."""
    status = path.stat()
    if not hasattr(os, "geteuid"):
        return True
    return status.st_uid == os.geteuid() and not status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)


def world_writable_ancestor(path: Path) -> Path | None:
    """Return an ancestor whose entries any user can replace. Windows access control lists are not examined."""
    if sys.platform == "win32":
        return None
    for ancestor in path.resolve().parents:
        mode = ancestor.stat().st_mode
        if mode & stat.S_IWOTH and not mode & stat.S_ISVTX:
            return ancestor
    return None


def path_relative_to(folder: Path, file: Path | str) -> str:
    """Return the path of `file` as seen from `folder`, with forward slashes so that it works on any system."""
    try:
        return Path(os.path.relpath(file, folder)).as_posix()
    except ValueError:  # On Windows, there is no relative path to another drive.
        return Path(file).absolute().as_posix()
