"""The four possible results of comparing two values in a partial order."""

from enum import Enum


class Order(Enum):
    """The relation of one clock value to another."""

    BEFORE = "before"
    AFTER = "after"
    EQUAL = "equal"
    CONCURRENT = "concurrent"


def order_of(*, at_most: bool, at_least: bool) -> Order:
    """Return the relation of a to b, given whether `a <= b` and whether `a >= b`."""
    if at_most:
        return Order.EQUAL if at_least else Order.BEFORE
    return Order.AFTER if at_least else Order.CONCURRENT
