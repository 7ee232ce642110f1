"""Lists the names in a folder, and later restores them, which undoes the renames, creations and deletions since.

    listed       later                    restoring
    f: file A    f: file B, g: file C     deletes f and g, and creates f with the contents of A

Symbolic links are never followed, so nothing outside the folder changes. Sockets and named pipes are left alone.
"""

import os
import stat
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from dscheck.fault_injection.disks.files import DurableFile


class _Folder(NamedTuple):
    mode: int
    owner: tuple[int, int]


class _Link(NamedTuple):
    target: str
    owner: tuple[int, int]


Entry = DurableFile | _Folder | _Link
Names = dict[str, Entry]  # by their path; each folder precedes its contents


def list_names(folder: str, file_at: Callable[[str, os.stat_result], DurableFile | None]) -> Names:
    """Return the names below a folder. `file_at` gives the regular file with a path and a status."""
    if os.path.realpath(folder) != folder:  # The node has replaced its folder by a link.
        return {}
    return dict(_walk(folder, file_at))


def _walk(folder: str, file_at: Callable[[str, os.stat_result], DurableFile | None]) -> Iterator[tuple[str, Entry]]:
    try:
        entries = sorted(os.scandir(folder), key=lambda entry: entry.name)
    except FileNotFoundError, NotADirectoryError, PermissionError:
        return
    for entry in entries:
        with suppress(FileNotFoundError, NotADirectoryError, PermissionError):  # The node goes on meanwhile.
            status = entry.stat(follow_symlinks=False)
            owner = (status.st_uid, status.st_gid)
            if stat.S_ISLNK(status.st_mode):
                yield entry.path, _Link(os.readlink(entry.path), owner)  # noqa: PTH115 - a Path would be normalized
            elif stat.S_ISDIR(status.st_mode):
                yield entry.path, _Folder(stat.S_IMODE(status.st_mode), owner)
                yield from _walk(entry.path, file_at)
            elif file := file_at(entry.path, status):
                yield entry.path, file


def files_of(names: Names) -> dict[DurableFile, str]:
    """Return the regular files, each with one of its paths."""
    return {entry: path for path, entry in names.items() if isinstance(entry, DurableFile)}


def restore_names(old: Names, new: Names) -> None:
    """Turn the present names of a folder, `new`, into the `old` ones. A file keeps its present contents."""
    for path, entry in reversed(new.items()):
        if old.get(path) == entry:
            continue
        if isinstance(entry, _Folder):
            with suppress(OSError):  # It may hold a socket.
                Path(path).rmdir()
        else:
            Path(path).unlink()
    paths = {entry: path for path, entry in new.items() if old.get(path) == entry}
    for path, entry in old.items():
        if os.path.lexists(path):
            continue
        if isinstance(entry, DurableFile):
            if entry in paths:
                os.link(paths[entry], path)
            else:
                entry.duplicate(path)
                paths[entry] = path
            continue
        if isinstance(entry, _Folder):
            Path(path).mkdir()
            Path(path).chmod(entry.mode)
        else:
            Path(path).symlink_to(entry.target)
        os.lchown(path, *entry.owner)  # A server that root has started may run as another user.
