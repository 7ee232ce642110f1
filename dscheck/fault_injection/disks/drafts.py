"""Remembers the *drafts* of a node: the files that it has created outside its folder, and may still move into it.

    with tempfile.NamedTemporaryFile("w", delete=False) as file: …
    os.replace(file.name, "state")

A draft never loses anything while it is outside, so it has no durable copy. Only whether it was synced is noted.
"""

import os

_MAX_DRAFTS = 64  # the latest ones. A program moves its draft soon after writing it.


class Draft:
    """A file that is kept open, so that its inode number cannot pass to another file.

    Attributes:
        path: how this process can reach it.
        is_synced: it has been synced. Later writes then count as durable too.
        has_durable_name: its folder has been synced, so the program may expect to find it there after a loss of power.
    """

    def __init__(self, path: str) -> None:
        self._descriptor = os.open(path, os.O_PATH)
        self._had_name = bool(self.status().st_nlink)  # not with O_TMPFILE
        self.path = f"/proc/self/fd/{self._descriptor}"
        self.is_synced = False
        self.has_durable_name = False

    def status(self) -> os.stat_result:
        """Return the file's present status."""
        return os.fstat(self._descriptor)

    def real_path(self) -> str:
        """Return its present path, without symbolic links."""
        return os.readlink(self.path)  # noqa: PTH115

    def is_deleted(self) -> bool:
        """Return whether it has lost its name."""
        return self._had_name and not self.status().st_nlink

    def close(self) -> None:
        """Release the file."""
        os.close(self._descriptor)


class Drafts:
    """The drafts of one node."""

    def __init__(self) -> None:
        self._drafts: dict[tuple[int, int], Draft] = {}  # by their device and inode, from the oldest to the latest

    def add(self, path: str) -> None:
        """Note a file that the node has just created."""
        draft = Draft(path)
        status = draft.status()
        if self._drafts.setdefault((status.st_dev, status.st_ino), draft) is not draft:
            draft.close()
        for key, other in list(self._drafts.items()):
            if len(self._drafts) > _MAX_DRAFTS or other.is_deleted():
                self._drafts.pop(key).close()

    def take(self, status: os.stat_result) -> Draft | None:
        """Remove and return the draft with a status, if there is one. The caller has to close it."""
        return self._drafts.pop((status.st_dev, status.st_ino), None)

    def take_below(self, real_folder: str) -> list[Draft]:
        """Like `take`, for all drafts in and below a folder."""
        keys = [key for key, draft in self._drafts.items() if draft.real_path().startswith(real_folder + os.sep)]
        return [self._drafts.pop(key) for key in keys]

    def sync_file(self, inode: int) -> None:
        """Note a sync of the file with an inode number, on any device."""
        for (_, number), draft in self._drafts.items():
            draft.is_synced |= number == inode

    def sync_folder(self, real_folder: str) -> None:
        """Note a sync of a folder."""
        for draft in self._drafts.values():
            draft.has_durable_name |= os.path.dirname(draft.real_path()) == real_folder  # noqa: PTH120

    def sync_all(self) -> None:
        """Note that everything has become durable."""
        for draft in self._drafts.values():
            draft.is_synced = True
            draft.has_durable_name = True
