"""Traffic, balance and CPU time of a partitioned search of Ricart-Agrawala with four nodes.

    python bench/cluster.py

The partitions take turns in this process, so neither Ray nor a network is involved.
"""

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any
from unittest.mock import patch

from workloads import PEER_SPECS

import dscheck
from dscheck.engines.native.partitioned import search as partitioned_search
from dscheck.engines.native.partitioned.partition import Partition
from dscheck.engines.native.partitioned.worker_pool import LocalPool


@dataclass
class Sample:
    """One search: its CPU seconds, the bytes sent, and each partition's states after each level."""

    seconds: float = 0
    bytes: int = 0
    states: dict[int, list[int]] = field(default_factory=dict)

    @property
    def levels(self) -> list[list[int]]:
        """The new states of each partition in each level."""
        partitions = list(self.states.values())
        return [[counts[at] - counts[at - 1] for counts in partitions] for at in range(1, len(partitions[0]))]

    @property
    def total(self) -> int:
        """The total number of states."""
        return sum(map(sum, self.levels))


def sampled(partitions: int) -> Sample:
    sample = Sample()

    class Counting(LocalPool):
        def one(self, number: int, method: Callable[..., Any], *arguments: Any) -> Any:
            start_time = time.thread_time()
            result = super().one(number, method, *arguments)
            sample.seconds += time.thread_time() - start_time
            if method is Partition.expand:
                sample.bytes += sum(map(len, result))
            elif method is Partition.advance:
                sample.states.setdefault(number, [0]).append(result.states)
            return result

    with patch.object(partitioned_search, "LocalPool", lambda *given: Counting(*given, partitions)):
        dscheck.check(PEER_SPECS / "ra.dsc", constants={"N": 4}, store="compact", workers=1, reduce="none")
    return sample


def main() -> None:
    """Print a row for each number of partitions."""
    print("| workers | bytes sent per state | fullest worker / mean | CPU ns per state |\n|--:|--:|--:|--:|")
    for partitions in (1, 2, 3, 10):
        sample = sampled(partitions)
        balance = sum(map(max, sample.levels)) * partitions / sample.total
        nanoseconds = sample.seconds / sample.total * 1e9
        print(f"| {partitions} | {sample.bytes / sample.total:.0f} | {balance:.3f} | {nanoseconds:.0f} |")


if __name__ == "__main__":
    main()
