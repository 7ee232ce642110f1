"""Keeps the *durable copy* of one file: the contents that are certain to survive a loss of power.

Writes are not observed, since those through a memory mapping cannot be. Instead, each sync compares the file with its
copy. Holes are skipped, and so is space that was only reserved by fallocate(2).

                     file      copy
    write "ab"       ab
    fsync            ab        ab
    write "cd"       abcd      ab
    loss of power    ab        ab

The copy is a temporary file without a name, so it takes no memory, and vanishes however this process ends.
"""

import errno
import heapq
import os
import stat
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from itertools import groupby, islice
from random import Random
from typing import IO, NamedTuple

PAGE = 4096  # ext4 writes whole pages, so a write can be torn only at a multiple of this.
_CHUNK = 16 * PAGE  # Two of these fit in the processor's cache while they are compared.
_ZEROS = bytes(_CHUNK)
_TORN_SHARE = 0.5


class LostBytes(NamedTuple):
    """How many bytes a file has lost, from the offset `first` to the offset `last`."""

    total: int
    first: int
    last: int


class _Difference(NamedTuple):
    """The durable and the present bytes at an offset. Both have the same length."""

    offset: int
    old: bytes
    new: bytes


class Copy:
    """Durable contents of `size` bytes, which are empty at first. `data` lacks the zeros at the end."""

    def __init__(self) -> None:
        self.data: IO[bytes] | None = None
        self.size = 0

    def close(self) -> None:
        """Release the data."""
        if self.data:
            self.data.close()


class DurableFile:
    """A regular file, whose durable copy is empty at first.

    It is kept open, so that its inode number cannot pass to another file, and it can be read after its deletion.

    Args:
        copies: the folder on whose file system the copy is kept.
    """

    def __init__(self, path: str, copies: str) -> None:
        self._descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        self._copies = copies
        self._copy = Copy()

    def close(self) -> None:
        """Release the file and its copy."""
        self.drop_copy()
        os.close(self._descriptor)

    def drop_copy(self) -> None:
        """Make the durable copy empty again."""
        self.exchange_copy(Copy()).close()

    def exchange_copy(self, copy: Copy) -> Copy:
        """Replace the durable copy, and return the former one."""
        former = self._copy
        self._copy = copy
        return former

    def status(self) -> os.stat_result:
        """Return the file's present status."""
        return os.fstat(self._descriptor)

    def save(self) -> bool:
        """Make the present contents durable, and return whether they were not."""
        size = self.status().st_size
        copy = self._copy
        is_resized = size != copy.size
        if copy.data and size < copy.size:
            copy.data.truncate(size)
        copy.size = size
        return self.save_range(0, size) or is_resized

    def save_range(self, start: int, end: int) -> bool:
        """Like `save`, for the bytes from the offset `start` up to `end`."""
        copy = self._copy
        end = min(end, self.status().st_size)
        if start >= end:
            return False
        has_changed = end > copy.size
        copy.size = max(copy.size, end)
        for offset, _, new in self._changed_chunks(start, end):
            copy.data = copy.data or tempfile.TemporaryFile(dir=self._copies, buffering=0)  # noqa: SIM115
            _write(copy.data.fileno(), new, offset)
            has_changed = True
        return has_changed

    def lose(self, random: Random | None) -> LostBytes | None:
        """Put the file back to its durable copy, and return what it has lost, if anything.

        With `random`, the first few of the changed pages may have reached the disk.
        """
        size = self.status().st_size
        extent = max(size, self._copy.size)
        page_count = sum(1 for _ in self._changed_pages(extent))
        if not page_count and size == self._copy.size:
            return None
        kept_count = 0
        if random and page_count > 1 and random.random() < _TORN_SHARE:
            kept_count = random.randrange(1, page_count)
        pages = self._changed_pages(extent)
        kept_size = self._copy.size
        for page in islice(pages, kept_count):
            kept_size = max(kept_size, min(size, page.offset + PAGE))
        lost = None
        with self._opened_for_writing() as descriptor:
            for offset, old, new in pages:
                if offset >= kept_size:
                    break
                length = kept_size - offset
                _write(descriptor, old[:length], offset)
                lost = _with_range(lost, _differing(old[:length], new[:length], offset))
            os.ftruncate(descriptor, kept_size)
        return _with_range(lost, range(kept_size, size))

    def duplicate(self, path: str) -> None:
        """Create a new file with the present contents, owner, permissions and times."""
        status = self.status()
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        try:
            for offset in _offsets_of_data(self._descriptor, 0, status.st_size):
                _write(descriptor, os.pread(self._descriptor, _CHUNK, offset), offset)
            os.ftruncate(descriptor, status.st_size)
            os.fchown(descriptor, status.st_uid, status.st_gid)
            os.fchmod(descriptor, stat.S_IMODE(status.st_mode))
            os.utime(descriptor, ns=(status.st_atime_ns, status.st_mtime_ns))
        finally:
            os.close(descriptor)

    def _changed_chunks(self, start: int, end: int) -> Iterator[_Difference]:
        """Compare a range of the file and its copy. Both count as zeros beyond their ends."""
        copy = self._copy.data
        for chunk in self._offsets_to_compare(start - start % _CHUNK, end):
            offset = max(chunk, start)
            length = min(chunk + _CHUNK, end) - offset
            new = os.pread(self._descriptor, length, offset).ljust(length, b"\0")
            old = os.pread(copy.fileno(), length, offset) if copy else b""
            old = old.ljust(length, b"\0") if old else _ZEROS[:length]  # PostgreSQL's log is mostly zeros.
            if old != new:
                yield _Difference(offset, old, new)

    def _offsets_to_compare(self, start: int, end: int) -> Iterable[int]:
        if end - start <= _CHUNK:
            return range(start, end, _CHUNK)
        # Reading ahead would turn reserved space into data.
        os.posix_fadvise(self._descriptor, 0, 0, os.POSIX_FADV_RANDOM)
        offsets = _offsets_of_data(self._descriptor, start, end)
        if not self._copy.data:
            return offsets
        # A hole may have been punched.
        merged = heapq.merge(offsets, _offsets_of_data(self._copy.data.fileno(), start, end))
        return (offset for offset, _ in groupby(merged))

    def _changed_pages(self, size: int) -> Iterator[_Difference]:
        for offset, old, new in self._changed_chunks(0, size):
            for start in range(0, len(new), PAGE):
                page = _Difference(offset + start, old[start : start + PAGE], new[start : start + PAGE])
                if page.old != page.new:
                    yield page

    @contextmanager
    def _opened_for_writing(self) -> Iterator[int]:
        """Open the file again, even if it has lost its name or is read-only by now, as the objects of Git are."""
        mode = stat.S_IMODE(self.status().st_mode)
        os.fchmod(self._descriptor, mode | stat.S_IWUSR)
        try:
            descriptor = os.open(f"/proc/self/fd/{self._descriptor}", os.O_WRONLY)
        finally:
            os.fchmod(self._descriptor, mode)
        try:
            yield descriptor
        finally:
            os.close(descriptor)


def _offsets_of_data(descriptor: int, first: int, size: int) -> Iterator[int]:
    """Yield the offsets of the chunks that may hold data, from the offset `first`, in the first `size` bytes."""
    end = first
    while end < size:
        try:
            start = os.lseek(descriptor, end, os.SEEK_DATA)
            hole = os.lseek(descriptor, start, os.SEEK_HOLE)
        except OSError as error:
            if error.errno == errno.ENXIO:  # No data follows.
                return
            raise
        end = max(hole + -hole % _CHUNK, end + _CHUNK)
        yield from range(start - start % _CHUNK, min(end, size), _CHUNK)


def _write(descriptor: int, data: bytes, offset: int) -> None:
    while data:  # On a full disk, the first write is short, and only the second fails.
        count = os.pwrite(descriptor, data, offset)
        data = data[count:]
        offset += count


def _differing(old: bytes, new: bytes, offset: int) -> range:
    """Return the range from the first differing byte to the last."""
    difference = (int.from_bytes(old) ^ int.from_bytes(new)).to_bytes(len(old))
    return range(offset + len(old) - len(difference.lstrip(b"\0")), offset + len(difference.rstrip(b"\0")))


def _with_range(lost: LostBytes | None, later: range) -> LostBytes | None:
    if not later:
        return lost
    if lost is None:
        return LostBytes(len(later), later[0], later[-1])
    return LostBytes(lost.total + len(later), lost.first, later[-1])
