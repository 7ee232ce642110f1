"""The interface to the workers that hold the partitions of a search, and its in-process implementation."""

import threading
from collections.abc import Callable
from typing import Any, Protocol

from dscheck.model_checking.engines.native.library import Runtime
from dscheck.model_checking.engines.native.partitioned.partition import (
    Partition,
    PartitionSettings,
    PartitionStatus,
    Placement,
)


class WorkerLost(Exception):
    """A worker died. No call to any other worker is still running."""


class WorkerPool(Protocol):
    """All partitions of one search. Every method except `stop` and `close` may raise `WorkerLost`.

    Attributes:
        machines: the number of machines that hold the partitions, since the latest `open`.
    """

    machines: int

    def open(self, settings: PartitionSettings, partitions: int | None) -> None:
        """Create `partitions` empty partitions, or the pool's default number if it is None."""

    def each[Result](self, method: Callable[..., Result], *arguments: Any) -> list[Result]:
        """Call a method on every partition."""

    def one[Result](self, number: int, method: Callable[..., Result], *arguments: Any) -> Result:
        """Call a method on one partition."""

    def exchange(self, at_depth_limit: bool) -> list[PartitionStatus]:
        """Expand states in every partition, and send each successor to its owner for duplicate detection."""

    def stop(self) -> None:
        """Make the running call return promptly. This may be called from any thread."""

    def close(self) -> None:
        """Free the partitions."""


class LocalPool:
    """A `WorkerPool` in this process. It has one partition, unless it resumes a cluster's checkpoint."""

    def __init__(self, runtime: Runtime, threads: int, memory: int, partitions: int = 1) -> None:
        """Create a pool whose partitions run in turn on all threads and share `memory` bytes equally."""
        self.machines = 1
        self._runtime = runtime
        self._threads = threads
        self._memory = memory
        self._default_count = partitions
        self._partitions: list[Partition] = []
        self._freeing = threading.Lock()

    def open(self, settings: PartitionSettings, partitions: int | None) -> None:
        """See `WorkerPool`."""
        self.close()
        count = partitions or self._default_count
        for number in range(count):
            placement = Placement(number, count, self._threads, self._memory // count)
            self._partitions.append(Partition(self._runtime, settings, placement))

    def each[Result](self, method: Callable[..., Result], *arguments: Any) -> list[Result]:
        """See `WorkerPool`."""
        return [self.one(number, method, *arguments) for number in range(len(self._partitions))]

    def one[Result](self, number: int, method: Callable[..., Result], *arguments: Any) -> Result:
        """See `WorkerPool`."""
        return method(self._partitions[number], *arguments)

    def exchange(self, at_depth_limit: bool) -> list[PartitionStatus]:
        """See `WorkerPool`."""
        sent = self.each(Partition.expand, at_depth_limit)
        return [
            self.one(number, Partition.deduplicate, *messages)
            for number, messages in enumerate(zip(*sent, strict=True))
        ]

    def stop(self) -> None:
        """See `WorkerPool`."""
        with self._freeing:
            for partition in self._partitions:
                partition.stop()

    def close(self) -> None:
        """See `WorkerPool`."""
        with self._freeing:
            while self._partitions:
                self._partitions.pop().close()
