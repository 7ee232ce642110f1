"""What is known about a formula or a number in each row of an evaluation, whatever the true order of the events."""

from typing import Any, NamedTuple

from dscheck.traces.events.arrays import np

Column = Any  # a numpy array of integers, floats or Booleans, or one such value for all rows

UNBOUNDED = 1e150  # Infinity would make NaN of a product with 0.
EXACT_INTEGERS = 2.0**53
EXACT_DECIMALS = 2.0**44  # Below this many units of the last decimal place, rounding repairs the errors of floats.
RELATIVE_ERROR = 2.0**-44


class Truth(NamedTuple):
    """The rows in which a formula is true in every order, and those in which it may be true in some."""

    sure: Column
    possible: Column

    def negated(self) -> Truth:
        """Return the truth of the negation."""
        return Truth(sure=~self.possible, possible=~self.sure)


class Bounds(NamedTuple):
    """The least and the greatest value that a number may have in each row."""

    low: Column
    high: Column

    def equals(self, other: Bounds) -> Truth:
        """Compare with `==`."""
        if self.low is self.high and other.low is other.high:
            equal = self.low == other.low
            return Truth(equal, equal)
        sure = (self.low == other.high) & (self.high == other.low)
        return Truth(sure, possible=(self.low <= other.high) & (other.low <= self.high))

    def is_below(self, other: Bounds) -> Truth:
        """Compare with `<`. NaN decides nothing."""
        return Truth(sure=self.high < other.low, possible=~(self.low >= other.high))

    def plus(self, other: Bounds) -> Bounds:
        """Return the bounds of the sum."""
        return Bounds(self.low + other.low, self.high + other.high)

    def minus(self, other: Bounds) -> Bounds:
        """Return the bounds of the difference."""
        return Bounds(self.low - other.high, self.high - other.low)

    def times(self, other: Bounds) -> Bounds:
        """Return the bounds of the product."""
        products = np.broadcast_arrays(*(x * y for x in self for y in other))
        return Bounds(np.min(products, axis=0), np.max(products, axis=0))

    def times_sign(self, other: Bounds) -> Bounds:
        """Return the bounds of the product with the sign of a divisor. There are none if that may be 0."""
        signed = self.where(other.low > 0, self.negated())
        return signed.unknown_where((other.low <= 0) & (other.high >= 0))

    def greater(self, other: Bounds) -> Bounds:
        """Return the bounds of the maximum."""
        return Bounds(np.maximum(self.low, other.low), np.maximum(self.high, other.high))

    def lesser(self, other: Bounds) -> Bounds:
        """Return the bounds of the minimum."""
        return Bounds(np.minimum(self.low, other.low), np.minimum(self.high, other.high))

    def negated(self) -> Bounds:
        """Return the bounds of the negative."""
        return Bounds(-self.high, -self.low)

    def where(self, rows: Column, otherwise: Bounds) -> Bounds:
        """Keep these bounds in the marked rows, and take others in the rest."""
        return Bounds(np.where(rows, self.low, otherwise.low), np.where(rows, self.high, otherwise.high))

    def unknown_where(self, rows: Column) -> Bounds:
        """Drop the bounds of the marked rows."""
        return Bounds(-UNBOUNDED, UNBOUNDED).where(rows, self)

    def rounded(self, decimals: int) -> Bounds:
        """Undo the errors of floats, given the decimal places of the exact value.

        Bounds that are too large for that are widened by their error, and NaN becomes unbounded.
        """
        low, high = self
        limit = EXACT_INTEGERS
        if decimals:
            limit = EXACT_DECIMALS / 10.0**decimals
            low = np.where(abs(low) < limit, np.round(low, decimals), low)
            high = np.where(abs(high) < limit, np.round(high, decimals), high)
        if np.max(high) < limit and np.min(low) > -limit:
            return Bounds(low, high)
        low = np.where(abs(low) < limit, low, low - abs(low) * RELATIVE_ERROR)
        high = np.where(abs(high) < limit, high, high + abs(high) * RELATIVE_ERROR)
        return Bounds(np.where(abs(low) < UNBOUNDED, low, -UNBOUNDED), np.where(abs(high) < UNBOUNDED, high, UNBOUNDED))


def exactly(value: Column) -> Bounds:
    """Return the bounds of a known value."""
    return Bounds(value, value)
