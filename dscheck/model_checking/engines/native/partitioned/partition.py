"""The Python binding for one partition (`runtime/c/partition.h`). All arguments and results can be pickled."""

import ctypes
import os
import zlib
from collections.abc import Sequence
from ctypes import POINTER, c_char_p, c_int, c_uint32, c_uint64, c_void_p
from pathlib import Path
from typing import Any, NamedTuple

from dscheck.host.files import sync_file
from dscheck.host.memory import peak_resident_bytes
from dscheck.model_checking.engines.checkpoints import checkpoint_errors
from dscheck.model_checking.engines.errors import CheckpointError, usable_disk
from dscheck.model_checking.engines.native.bytecode.image import Image
from dscheck.model_checking.engines.native.ffi import (
    FindingStruct,
    NativeQueries,
    QueriesStruct,
    queries_struct,
)
from dscheck.model_checking.engines.native.library import Program, Runtime

ORDINAL_BITS = 44
NO_SOURCE = 2**64 - 1
_CHUNK_BYTES = 1 << 18  # bytes


class PartitionOptionsStruct(ctypes.Structure):
    """`struct share_options`"""

    _fields_ = (
        *((name, c_uint32) for name in ("number", "partitions", "threads", "collapse")),
        ("folder", c_char_p),
        ("max_bytes", c_uint64),
    )


class PartitionStatus(ctypes.Structure):
    """`struct status`"""

    _fields_ = (
        *((name, c_uint32) for name in ("status", "overflow", "found", "has_steps_at_limit")),
        *((name, c_uint64) for name in ("error", "states", "transitions", "expanded", "depth")),
        *((name, c_uint64) for name in ("waiting", "fresh", "bytes", "disk_bytes")),
    )


FUNCTIONS: dict[str, tuple[Any, tuple[Any, ...]]] = {
    "partition_new": (c_void_p, (c_void_p, POINTER(QueriesStruct), POINTER(PartitionOptionsStruct))),
    "partition_free": (None, (c_void_p,)),
    "partition_search": (c_void_p, (c_void_p,)),
    "partition_get_status": (None, (c_void_p, POINTER(PartitionStatus))),
    "partition_seed": (None, (c_void_p,)),
    "partition_expand": (None, (c_void_p, c_uint32)),
    "partition_outbox": (c_void_p, (c_void_p, c_uint32, c_uint32, POINTER(c_uint64))),
    "partition_header": (c_void_p, (c_void_p, POINTER(c_uint64))),
    "partition_receive": (None, (c_void_p, c_uint32, c_char_p, c_uint64)),
    "partition_deduplicate": (None, (c_void_p,)),
    "partition_store": (None, (c_void_p, c_uint64)),
    "partition_advance": (None, (c_void_p, POINTER(FindingStruct))),
    "partition_origin": (c_uint64, (c_void_p, c_uint64, POINTER(c_uint32))),
    "partition_save": (c_int, (c_void_p, c_char_p)),
    "partition_restore": (c_int, (c_void_p, c_char_p, c_uint64)),
}


class PartitionSettings(NamedTuple):
    """The settings common to all partitions of a search.

    Attributes:
        queries: must not include bounds or liveness properties.
        collapse: whether to use collapse compression instead of storing whole states.
        disk: the folder for stored states, or None to keep them in memory.
        journals: the folder in which each level is saved, or None.
    """

    image: Image
    queries: NativeQueries
    collapse: bool
    disk: Path | None
    journals: Path | None


class Placement(NamedTuple):
    """A partition's index, the number of partitions, its thread count and its memory limit in bytes."""

    number: int
    partitions: int
    threads: int
    memory: int


class Finding(NamedTuple):
    """A `struct finding`. Findings sort by the length of their runs."""

    length: int
    position: int
    failure: int
    depth: int


class Partition:
    """The states that one worker owns. Only `stop` may be called concurrently with another method."""

    def __init__(self, runtime: Runtime, settings: PartitionSettings, placement: Placement) -> None:
        """Create an empty partition.

        Raises:
            MemoryError: the memory limit is too low.
            PlaceError: the disk cannot be used.
        """
        self._c = runtime.functions
        for name, (result, arguments) in FUNCTIONS.items():
            function = getattr(self._c, name)
            function.restype = result
            function.argtypes = arguments
        self._program = Program(runtime, settings.image, placement.threads, placement.memory)
        self._placement = placement
        self._journals = settings.journals
        self._length = self._checksum = 0  # of the journal
        folder = None if settings.disk is None else os.fsencode(usable_disk(settings.disk))
        self._options = PartitionOptionsStruct(
            *placement[:-1], settings.collapse, folder, placement.memory
        )  # C points into it
        self._handle = self._c.partition_new(self._program.handle, queries_struct(settings.queries), self._options)
        if not self._handle:
            raise MemoryError("there is no room for a search")
        self._search = self._c.partition_search(self._handle)

    def close(self) -> None:
        """Free memory and files. The partition must not be used afterwards."""
        self._c.partition_free(self._handle)

    def stop(self) -> None:
        """Make this and all later calls return soon."""
        self._c.search_stop(self._search)

    def _status(self) -> PartitionStatus:
        status = PartitionStatus()
        self._c.partition_get_status(self._handle, status)
        return status

    def seed(self) -> PartitionStatus:
        """Add the initial states that this partition owns."""
        self._c.partition_seed(self._handle)
        return self.deduplicate()

    def expand(self, at_depth_limit: bool) -> list[bytes]:
        """Expand some states of the level, or only check them at the depth limit. Return a message per partition."""
        self._c.partition_expand(self._handle, at_depth_limit)
        header = self._read(self._c.partition_header) if self._placement.partitions > 1 else b""
        return [self._message(header, to) for to in range(self._placement.partitions)]

    def _message(self, header: bytes, to: int) -> bytes:
        if not header or to == self._placement.number:
            return b""
        return b"".join(
            [header, *(self._read(self._c.partition_outbox, thread, to) for thread in range(self._placement.threads))]
        )

    def _read(self, function: Any, *arguments: int) -> bytes:
        length = c_uint64()
        address = function(self._handle, *arguments, length)
        return ctypes.string_at(address, length.value) if length else b""

    def deduplicate(self, *messages: bytes) -> PartitionStatus:
        """Find the new states among its own successors and those in the messages, one from each partition."""
        for sender, message in enumerate(messages):
            if message:
                self._c.partition_receive(self._handle, sender, message, len(message))
        self._c.partition_deduplicate(self._handle)
        return self._status()

    def keep(self, limits: Sequence[int]) -> tuple[PartitionStatus, dict[int, Finding]]:
        """Store and check the new states. `limits` gives the maximum number for each partition."""
        self._c.partition_store(self._handle, limits[self._placement.number])
        return self._status(), self.findings()

    def findings(self) -> dict[int, Finding]:
        """Return the findings by index."""
        structs = self._c.search_findings(self._search)[: self._c.search_findings_count(self._search)]
        return {
            number: Finding(finding.length, finding.position, finding.failure, finding.depth)
            for number, finding in enumerate(structs)
            if finding.found
        }

    def advance(self, findings: dict[int, Finding]) -> PartitionStatus:
        """Start the next level with the findings of all partitions, and append it to the journal.

        Raises:
            CheckpointError: the journal cannot be written.
        """
        structs = (FindingStruct * self._c.search_findings_count(self._search))()
        for number, finding in findings.items():
            structs[number] = FindingStruct(1, *finding)
        self._c.partition_advance(self._handle, structs)
        if self._journals is not None:
            self._with_journal(self._c.partition_save)
        return self._status()

    def totals(self) -> tuple[list[int], list[int], int]:
        """Return the transitions per rule, the branch coverage and the peak memory in bytes."""
        model = self._program.struct
        fired = self._c.search_fired(self._search)
        branches = self._c.search_branches(self._search)
        return fired[: model.rules], branches[: 2 * model.branches], peak_resident_bytes()

    def origin(self, position: int) -> tuple[int, int]:
        """Return a state's parent and successor index, or `NO_SOURCE` and its index among the initial states."""
        step = c_uint32()
        return self._c.partition_origin(self._handle, position, step), step.value

    @property
    def _journal(self) -> Path:
        assert self._journals is not None
        return self._journals / f"share.{self._placement.number}"

    def _with_journal(self, function: Any, *more: int) -> None:
        with checkpoint_errors(self._journal.parent):
            if error := function(self._handle, os.fsencode(self._journal), *more):
                raise OSError(error, os.strerror(error))

    def mark(self) -> tuple[int, int]:
        """Flush the journal to disk, and return its length and checksum.

        Raises:
            CheckpointError: the journal cannot be written.
        """
        with checkpoint_errors(self._journal.parent), self._journal.open("r+b") as file:
            sync_file(file.fileno())
            file.seek(self._length)
            while piece := file.read(_CHUNK_BYTES):
                self._length, self._checksum = self._length + len(piece), zlib.crc32(piece, self._checksum)
        return self._length, self._checksum

    def restore(self, marks: Sequence[tuple[int, int]]) -> PartitionStatus:
        """Restore the journal up to this partition's mark, or empty it if there are no marks.

        Raises:
            CheckpointError: the journal is missing or damaged.
        """
        length, checksum = marks[self._placement.number] if marks else (0, 0)
        with checkpoint_errors(self._journal.parent), self._journal.open("r+b" if marks else "wb") as file:
            file.truncate(min(length, file.seek(0, os.SEEK_END)))
        if self.mark() != (length, checksum):
            raise CheckpointError(f"{self._journal} is damaged: its checksum does not match")
        self._with_journal(self._c.partition_restore, length)
        return self._status()
