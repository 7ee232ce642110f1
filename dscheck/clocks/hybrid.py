"""Hybrid logical clocks, whose timestamps respect causality and stay close to physical time.

S. Kulkarni, M. Demirbas, D. Madappa, B. Avva, M. Leone: Logical physical clocks. OPODIS 2014, section 3.3.
"""

from dataclasses import dataclass
from fractions import Fraction

from dscheck.clocks.order import Order, order_of

Time = int | Fraction  # exact, non-negative physical time in any unit


def _exact(time: Time) -> None:
    if isinstance(time, float):
        raise TypeError("physical time must be an int or a Fraction, because a float would be rounded")


@dataclass(frozen=True, slots=True, order=True)
class HybridClock:
    """A hybrid logical timestamp.

    If a happens before b, the timestamp of a is lexicographically smaller. `physical` is never below the physical
    time of its event, and exceeds it by at most the maximum clock skew.

    Attributes:
        physical: The largest physical time seen so far (`l` in the paper).
        counter: Orders the events that share this physical time (`c` in the paper).
    """

    physical: Time = 0
    counter: int = 0

    def __post_init__(self) -> None:
        _exact(self.physical)
        if self.counter < 0:
            raise ValueError(f"the counter must be non-negative, not {self.counter}")

    def tick(self, now: Time) -> HybridClock:
        """Return the clock after a local or send event at physical time `now`."""
        _exact(now)
        physical = max(self.physical, now)
        return HybridClock(physical, self.counter + 1 if physical == self.physical else 0)

    def receive(self, stamp: HybridClock, now: Time) -> HybridClock:
        """Return the clock after receiving a message with timestamp `stamp` at physical time `now`."""
        _exact(now)
        physical = max(self.physical, stamp.physical, now)
        counters = [clock.counter for clock in (self, stamp) if clock.physical == physical]
        return HybridClock(physical, max(counters) + 1 if counters else 0)

    def compare(self, other: HybridClock) -> Order:
        """Compare with `other` lexicographically. The result is never CONCURRENT."""
        return order_of(at_most=self <= other, at_least=self >= other)

    def __str__(self) -> str:
        return f"{self.physical}.{self.counter}"


@dataclass(frozen=True, slots=True, order=True)
class NaiveHybridClock:
    """A hybrid clock without a counter, for comparison with `HybridClock`.

    It respects causality, but `physical` can drift from physical time without bound (section 3.2 of the paper).
    """

    physical: Time = 0

    def __post_init__(self) -> None:
        _exact(self.physical)

    def tick(self, now: Time) -> NaiveHybridClock:
        """Return the clock after a local or send event at physical time `now`."""
        return NaiveHybridClock(max(self.physical + 1, now))

    def receive(self, stamp: NaiveHybridClock, now: Time) -> NaiveHybridClock:
        """Return the clock after receiving a message with timestamp `stamp` at physical time `now`."""
        return NaiveHybridClock(max(self.physical + 1, stamp.physical + 1, now))

    def compare(self, other: NaiveHybridClock) -> Order:
        """Compare with `other`. The result is never CONCURRENT."""
        return order_of(at_most=self.physical <= other.physical, at_least=self.physical >= other.physical)

    def __str__(self) -> str:
        return str(self.physical)
