"""Notices *hidden syncs*: writes to a file that was opened with O_SYNC, O_DSYNC or O_DIRECT.

Such a write may commit all earlier changes of names, but the tracer does not stop at writes. So the file's size and
modification time are compared instead. A lock file that is written once, as Hadoop's is, commits nothing later.
"""

import os
import time

_MAX_FILES = 64
_CLOCK_REALTIME_COARSE = 5  # which stamps files, and advances every 1 to 10 ms
_MAX_TICK_NANOSECONDS = 50_000_000
_POLL_SECONDS = 0.001

Version = tuple[int, int]


class HiddenSyncs:
    """The files of one node that have such a flag, inside or outside its folder."""

    def __init__(self) -> None:
        self._descriptors: dict[tuple[int, int], int] = {}  # by their device and inode
        self._versions: dict[int, Version] = {}  # at the last `reset`, by the descriptor
        self._has_missed_file = False
        self._has_deleted_change = False

    def watch(self, path: str, status: os.stat_result) -> None:
        """Watch the regular file with a path and a status."""
        key = (status.st_dev, status.st_ino)
        if key in self._descriptors:
            return
        self._forget_deleted_files()
        if len(self._descriptors) >= _MAX_FILES:
            self._has_missed_file = True
            return
        descriptor = self._descriptors[key] = os.open(path, os.O_PATH)
        self._versions[descriptor] = _distinct_version(descriptor)

    def may_have_happened(self) -> bool:
        """Return whether a file may have been written since the last `reset`."""
        return self._has_missed_file or self._has_deleted_change or any(map(self._has_changed, self._versions))

    def reset(self) -> None:
        """Disregard the writes so far."""
        self._has_deleted_change = False
        self._versions = {descriptor: _distinct_version(descriptor) for descriptor in self._versions}

    def close(self) -> None:
        """Release the files."""
        for descriptor in self._versions:
            os.close(descriptor)

    def _has_changed(self, descriptor: int) -> bool:
        return version_of(os.fstat(descriptor)) != self._versions[descriptor]

    def _forget_deleted_files(self) -> None:
        for key, descriptor in list(self._descriptors.items()):
            if not os.fstat(descriptor).st_nlink:
                self._has_deleted_change |= self._has_changed(descriptor)
                del self._descriptors[key], self._versions[descriptor]
                os.close(descriptor)


def version_of(status: os.stat_result) -> Version:
    """Return something that a write to a file changes."""
    return status.st_mtime_ns, status.st_size


def _distinct_version(descriptor: int) -> Version:
    """Return the version of a file, once no further write can leave it the same.

    Before Linux 6.13, two writes within one tick of the clock get the same time. Git calls such a file *racily clean*.
    """
    status = os.fstat(descriptor)
    while status.st_size:
        lead = status.st_mtime_ns - time.clock_gettime_ns(_CLOCK_REALTIME_COARSE)
        if not 0 <= lead < _MAX_TICK_NANOSECONDS:
            break
        time.sleep(_POLL_SECONDS)
    return version_of(status)
