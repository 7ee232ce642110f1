"""Matrix clocks, which track what each process knows about the vector clocks of the others.

G. Wuu, A. Bernstein: Efficient solutions to the replicated log and dictionary problems. PODC 1984. The paper
counts only log updates; this implementation counts every event, as a vector clock does.
"""

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import dataclass, field

from dscheck.clocks.counters import Counters
from dscheck.clocks.order import Order, order_of
from dscheck.clocks.vector import VectorClock


@dataclass(frozen=True, slots=True)
class MatrixClock[Process: Hashable]:
    """The matrix clock of one process. Row p is the latest vector clock of p that the owner knows.

    The owner's row is its own vector clock, and no other row exceeds it.

    Attributes:
        process: The owner of the clock.
        counts: Maps (p, q) to the number of events of q that p is known to have seen. A missing pair counts 0.
    """

    process: Process
    counts: Counters[tuple[Process, Process]] = field(default_factory=Counters)

    @classmethod
    def of(cls, process: Process, rows: Mapping[Process, Mapping[Process, int]]) -> MatrixClock[Process]:
        """Create the clock of `process` from its rows.

        Raises:
            ValueError: A count is negative or not an integer.
        """
        return cls(
            process, Counters({(knower, of): count for knower, row in rows.items() for of, count in row.items()})
        )

    def row(self, process: Process) -> VectorClock[Process]:
        """Return the latest known vector clock of `process`."""
        return VectorClock.of({of: count for (knower, of), count in self.counts.items() if knower == process})

    def tick(self) -> MatrixClock[Process]:
        """Return the clock after a local or send event."""
        return MatrixClock(self.process, self.counts.plus_one((self.process, self.process)))

    def receive(self, stamp: MatrixClock[Process]) -> MatrixClock[Process]:
        """Return the clock after receiving a message. `stamp` is the sender's clock after the send event."""
        learnt = Counters({(self.process, of): count for of, count in stamp.row(stamp.process).counts.items()})
        return MatrixClock(self.process, self.counts.join(stamp.counts).join(learnt)).tick()

    def known_by_all(self, source: Process, processes: Iterable[Process]) -> int:
        """Return how many events of `source` all processes are known to have seen. A log may discard those events.

        Args:
            source: The process whose events are counted.
            processes: All participants. One without a row has seen no events.

        Raises:
            ValueError: `processes` is empty.
        """
        return min(self.counts[(process, source)] for process in processes)

    def compare(self, other: MatrixClock[Process]) -> Order:
        """Compare with `other` componentwise, ignoring the owners of the clocks."""
        return order_of(at_most=self.counts.at_most(other.counts), at_least=other.counts.at_most(self.counts))
