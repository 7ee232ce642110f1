"""Computes `exists`, `count`, `sum`, `len`, `max` and `min` in a rule, as lower and upper bounds.

Take `forall b in login: count(a in login if a -> b) < 3`, where `a -> b` says that `a` happened before `b`. Two nested
loops would fail twice. They take quadratic time, and a log may not show which of two events came first, so that the
count is no single number. Instead, the count is bounded for all `b` at once, from many `a` at a time:

- A *row* is one binding of the outer variables, here of `b`. The bounds are arrays with an entry for each row.
- A *member* is an event that satisfies the aggregate's condition in a row. A *sure* member does so in every order of
  the events that the log allows. A *possible* member may do so.
- A *block* is a stretch of events whose size, sums and extremes are precomputed, as a node of a `trees.Tree`.

With six logins, of which the log does not order the last two, the row of `b = e6` gets:

    block           a -> e6     count
    e1 e2 e3 e4     sure        4 to 4
    e5              possible    4 to 5
    e6              false       (not added)

`evaluation` drives an `Aggregate`. It begins with large blocks, splits those in which the condition is undecided,
passes the blocks of members to `add`, and finally asks for the `result`. It does the same for an outer quantifier, so a
row may bind an outer variable to a whole block. The bounds then hold for each event of that block.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import NamedTuple

from dscheck.language.rules.terms import Field
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.rules.evaluating.bounds import EXACT_DECIMALS, RELATIVE_ERROR, UNBOUNDED, Bounds, Column
from dscheck.traces.rules.evaluating.columns import OfField, Order, View
from dscheck.traces.rules.evaluating.trees import PAIR_SHIFT, Bindings, Blocks, paired

Expression = Callable[[Bindings, int], Bounds]  # evaluates a term under so many bindings
# What is aggregated. A block summarises a field of its events, such as `a.size`. Anything else, such as
# `a.size - b.size`, must be evaluated event by event.
Element = Field | Expression


class Members(NamedTuple):
    """Blocks of members, as parallel arrays: `blocks[i]` belongs to `rows[i]`. A row may occur several times.

    Attributes:
        is_sure: whether all events of the block are sure members. Otherwise each of them is a possible member.
        bindings: the outer variables as in the row, and the aggregate's own variable bound to the block.
    """

    rows: Numbers
    blocks: Blocks
    is_sure: Marks
    bindings: Bindings


class Aggregate(ABC):
    """The bounds of one aggregate in each row, from the members that were added so far.

    Attributes:
        needs_outer_events: it is worth evaluating only in rows that bind each outer variable to a single event.
    """

    needs_outer_events = False

    def __init__(self, row_count: int) -> None:
        self._low: Column = np.zeros(row_count)
        self._high: Column = np.zeros(row_count)

    def unsettled(self, _rows: Numbers, /) -> Column:
        """Select, by a mask or a slice, the rows whose value further members may change. By default, that is all."""
        return slice(None)

    def must_split(self, _blocks: Blocks, /) -> Column:
        """Mark the blocks that cannot be added as a whole, even if all their events are sure members."""
        return False

    @abstractmethod
    def add(self, members: Members, /) -> None:
        """Update the bounds of the members' rows."""

    def result(self, is_incomplete: Marks) -> Bounds:
        """Return the bounds. A row that `is_incomplete` may have further members, and so has no upper bound."""
        return Bounds(self._low, np.where(is_incomplete, UNBOUNDED, self._high))


class Exists(Aggregate):
    """Positive if there is a member, and otherwise 0."""

    def unsettled(self, rows: Numbers, /) -> Column:
        """Select the rows without a sure member."""
        return self._low[rows] == 0

    def add(self, members: Members, /) -> None:
        """Note that the rows have a sure or a possible member."""
        self._low[members.rows[members.is_sure]] = 1
        self._high[members.rows] = 1


class Count(Aggregate):
    """The number of members."""

    def add(self, members: Members, /) -> None:
        """Count the sure members in the lower bound, and all in the upper bound."""
        sizes = members.blocks.total(Order.ONE)
        np.add.at(self._low, members.rows, sizes * members.is_sure)
        np.add.at(self._high, members.rows, sizes)


class Distinct(Aggregate):
    """The number of values that a field has among the members, as in `len({a.node for a in login})`."""

    needs_outer_events = True

    def __init__(self, row_count: int, field: Field) -> None:
        super().__init__(row_count)
        self._codes = OfField(View.CODE, field)  # a number for each value of the field
        # Pairs of a row and a code, each packed into one integer.
        self._sure_pairs: list[Numbers] = []
        self._all_pairs: list[Numbers] = []

    def must_split(self, blocks: Blocks, /) -> Column:
        """Mark the blocks with several values."""
        codes = blocks.span(self._codes)
        return codes.low != codes.high

    def add(self, members: Members, /) -> None:
        """Note the value of each block."""
        pairs = paired(members.rows, members.blocks.least(self._codes))
        self._sure_pairs.append(pairs[members.is_sure])
        self._all_pairs.append(pairs)

    def result(self, is_incomplete: Marks) -> Bounds:
        """Count the values of the sure members, and those of all."""
        if self._all_pairs:
            self._low = self._distinct_per_row(self._sure_pairs)
            self._high = self._distinct_per_row(self._all_pairs)
        return super().result(is_incomplete)

    def _distinct_per_row(self, pairs: list[Numbers]) -> Numbers:
        ordered = np.sort(np.concatenate(pairs))
        distinct = ordered[np.diff(ordered, prepend=-1) != 0]
        rows = distinct >> PAIR_SHIFT
        return np.bincount(rows, minlength=len(self._low))


class Sum(Aggregate):
    """The sum of an element, whose exact values have at most `decimals` decimal places.

    A possible member may also add nothing. With a sure 10, and a possible 3 and -2, the sum is between 8 and 13.
    """

    def __init__(self, row_count: int, element: Element, decimals: int) -> None:
        super().__init__(row_count)
        self.needs_outer_events = not isinstance(element, Field)
        self._element = element
        self._decimals = decimals

    def must_split(self, _blocks: Blocks, /) -> Column:
        """Mark all blocks, unless the element is a field."""
        return not isinstance(self._element, Field)

    def add(self, members: Members, /) -> None:
        """Add the values. Where floats cannot hold them exactly, widen the bounds by the rounding error."""
        if isinstance(self._element, Field):
            positive = members.blocks.total(OfField(View.GAIN, self._element))
            negative = members.blocks.total(OfField(View.LOSS, self._element))
            addend = Bounds(low=negative + positive * members.is_sure, high=positive + negative * members.is_sure)
            magnitude = positive - negative
        else:
            value = self._element(members.bindings, len(members.rows))
            value_or_zero = Bounds(np.minimum(value.low, 0), np.maximum(value.high, 0))
            addend = value.where(members.is_sure, otherwise=value_or_zero)
            magnitude = np.maximum(abs(addend.low), abs(addend.high))
        # Large values of opposite signs cancel, but their rounding errors do not.
        is_inexact = magnitude * 10.0**self._decimals >= EXACT_DECIMALS
        error = magnitude * RELATIVE_ERROR * is_inexact
        np.add.at(self._low, members.rows, addend.low - error)
        np.add.at(self._high, members.rows, addend.high + error)

    def result(self, is_incomplete: Marks) -> Bounds:
        """Return the sum. It is unknown if there may be further members, or if a value is no number (NaN)."""
        return Bounds(self._low, self._high).unknown_where(is_incomplete | np.isnan(self._low + self._high))


class Maximum(Aggregate):
    """The greatest value of an element. Without members it is `default`, or else unknown.

    With a sure 5 and a possible 7, it is between 5 and 7. With only a possible 7 and the default 9, between 7 and 9.
    """

    def __init__(self, row_count: int, element: Element, default: Bounds | None) -> None:
        super().__init__(row_count)
        self.needs_outer_events = not isinstance(element, Field)
        self._element = element
        self._default = default
        self._low.fill(-UNBOUNDED)
        self._high.fill(-UNBOUNDED)
        self._has_sure_member = np.zeros(row_count, bool)
        self._least_value = np.full(row_count, UNBOUNDED)  # of any member, which may turn out to be the only one

    def _oriented(self, value: Bounds) -> Bounds:
        """Convert a value on its way in or out. Only `Minimum` changes it."""
        return value

    def must_split(self, blocks: Blocks, /) -> Column:
        """Mark all blocks, or for a field those with a value that is no number: its NaN hides the block's extremes."""
        if isinstance(self._element, Field):
            return np.isnan(blocks.least(OfField(View.NUMBER, self._element)))
        return True

    def add(self, members: Members, /) -> None:
        """Raise the lower bound by the sure members, and the upper bound by all."""
        # `values` bounds every event of a block, and some event of the block is at least `attained`.
        if isinstance(self._element, Field):
            values = self._oriented(members.blocks.span(OfField(View.NUMBER, self._element)))
            attained = np.nan_to_num(values.high, nan=-UNBOUNDED)
            values = values.unknown_where(np.isnan(values.high))
        else:
            values = self._oriented(self._element(members.bindings, len(members.rows)))
            attained = values.low
        self._has_sure_member[members.rows[members.is_sure]] = True
        np.maximum.at(self._low, members.rows, np.where(members.is_sure, attained, -UNBOUNDED))
        np.maximum.at(self._high, members.rows, values.high)
        np.minimum.at(self._least_value, members.rows, values.low)

    def result(self, is_incomplete: Marks) -> Bounds:
        """Return the bounds of the maximum."""
        with_sure_member = super().result(is_incomplete)
        without = self._without_sure_member().unknown_where(is_incomplete)
        return self._oriented(with_sure_member.where(self._has_sure_member, otherwise=without))

    def _without_sure_member(self) -> Bounds:
        """Return bounds that include the default, and the value of every possible member."""
        if self._default is None:
            return Bounds(-UNBOUNDED, UNBOUNDED)
        default = self._oriented(self._default)
        return Bounds(np.minimum(default.low, self._least_value), np.maximum(default.high, self._high))


class Minimum(Maximum):
    """The least value of an element, computed as `-max(-x)`."""

    def _oriented(self, value: Bounds) -> Bounds:
        return value.negated()
