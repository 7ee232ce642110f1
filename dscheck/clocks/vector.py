"""Vector clocks, which characterize the happens-before relation exactly.

C. Fidge: Timestamps in message-passing systems that preserve the partial ordering. ACSC 1988.
F. Mattern: Virtual time and global states of distributed systems. 1989.
"""

from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass, field

from dscheck.clocks.counters import Counters
from dscheck.clocks.order import Order, order_of


@dataclass(frozen=True, slots=True)
class VectorClock[Process: Hashable]:
    """A vector timestamp. In one execution, a's timestamp is smaller than b's exactly if a happens before b.

    Attributes:
        counts: The number of known events of each process. A missing process counts 0.
    """

    counts: Counters[Process] = field(default_factory=Counters)

    @classmethod
    def of(cls, counts: Mapping[Process, int]) -> VectorClock[Process]:
        """Create a clock from its counts.

        Raises:
            ValueError: A count is negative or not an integer.
        """
        return cls(Counters(counts))

    def __getitem__(self, process: Process) -> int:
        return self.counts[process]

    def __iter__(self) -> Iterator[Process]:
        """Iterate over the names with a nonzero count. Without this, Python would index with 0, 1, 2, … forever."""
        return iter(self.counts)

    def tick(self, process: Process) -> VectorClock[Process]:
        """Return the clock of `process` after a local or send event."""
        return VectorClock(self.counts.plus_one(process))

    def merge(self, other: VectorClock[Process]) -> VectorClock[Process]:
        """Return the componentwise maximum."""
        return VectorClock(self.counts.join(other.counts))

    def receive(self, stamp: VectorClock[Process], process: Process) -> VectorClock[Process]:
        """Return the clock of `process` after receiving a message with timestamp `stamp`."""
        return self.merge(stamp).tick(process)

    def compare(self, other: VectorClock[Process]) -> Order:
        """Compare with `other` componentwise."""
        return order_of(at_most=self.counts.at_most(other.counts), at_least=other.counts.at_most(self.counts))

    def __le__(self, other: VectorClock[Process]) -> bool:
        return self.counts.at_most(other.counts)

    def __lt__(self, other: VectorClock[Process]) -> bool:
        return self.compare(other) is Order.BEFORE

    def __str__(self) -> str:
        return str(self.counts)
