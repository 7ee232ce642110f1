"""Lamport's scalar logical clock.

L. Lamport: Time, clocks, and the ordering of events in a distributed system. CACM 21(7), 1978.
"""

from dataclasses import dataclass

from dscheck.clocks.order import Order, order_of


@dataclass(frozen=True, slots=True, order=True)
class LamportClock:
    """The Lamport clock of one process.

    If a happens before b, the timestamp of a is smaller (the clock condition). The converse does not hold.

    Attributes:
        time: The timestamp of the latest event of the process, a non-negative integer.
    """

    time: int = 0

    def __post_init__(self) -> None:
        if self.time < 0:
            raise ValueError(f"the time of a Lamport clock must be non-negative, not {self.time}")

    def tick(self) -> LamportClock:
        """Return the clock after a local or send event (rule IR1)."""
        return LamportClock(self.time + 1)

    def receive(self, stamp: LamportClock) -> LamportClock:
        """Return the clock after receiving a message whose send event has timestamp `stamp` (rule IR2)."""
        return LamportClock(max(self.time, stamp.time) + 1)

    def compare(self, other: LamportClock) -> Order:
        """Compare with `other`. The result is never CONCURRENT, because a scalar clock cannot detect concurrency."""
        return order_of(at_most=self.time <= other.time, at_least=self.time >= other.time)

    def __str__(self) -> str:
        return str(self.time)


def total_order_key(clock: LamportClock, process: str | int) -> tuple[int, str | int]:
    """Return a sort key that extends happens-before to Lamport's total order, breaking ties by process."""
    return (clock.time, process)
