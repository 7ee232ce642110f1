"""The order of blocks of events, and the time between them.

A *block* is a node of a `trees.Tree`: one event at `level` 0, and a group of events at a higher level. A comparison of
two blocks is `sure` if it holds for every pair of their events, and `possible` unless it fails for every pair.

`columns.Order` defines the columns. An event's *position* is its place in one order that the log allows, and all events
below its `END_OF_PAST` are known to precede it. *Twins* are the events of a line that matches several templates;
neither precedes the other.
"""

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.rules.evaluating.bounds import Bounds, Truth
from dscheck.traces.rules.evaluating.columns import Log, Order, Time
from dscheck.traces.rules.evaluating.trees import Blocks


def known_before(log: Log, firsts: Numbers, seconds: Numbers) -> Marks:
    """Return, for pairs of positions, whether the first event is known to precede the second."""
    if log.is_total:
        return firsts < seconds
    return (firsts < seconds) & log.order.before_all(log.index[firsts], log.index[seconds])


def happened_before(log: Log, one: Blocks, other: Blocks, assumed: tuple[int, ...] = ()) -> Truth:
    """Return the truth of `one -> other`.

    Args:
        assumed: the positions of events that are taken to have happened in this order, which the log must allow.
    """
    ones = one.span(Order.POSITION)
    others = other.span(Order.POSITION)
    are_events = one.level == other.level == 0
    is_before = _precedes(log, one, other, ones.high, others.low)
    is_not_before = _precedes(log, other, one, others.high, ones.low)
    if assumed and are_events:
        rows = np.flatnonzero(~is_before & ~is_not_before)
        is_before[rows] = _precedes_through(log, assumed, ones.low[rows], others.low[rows])
        is_not_before[rows] = _precedes_through(log, assumed, others.low[rows], ones.low[rows])
    if len(log.twins):
        same = one.span(Order.IDENTITY).equals(other.span(Order.IDENTITY))
        is_before &= ~same.possible
        is_not_before = (is_not_before & ~same.possible) | same.sure
    elif are_events:
        is_not_before |= ones.low == others.low
    return Truth(sure=is_before, possible=~is_not_before)


def unordered(log: Log, one: Blocks, other: Blocks) -> Truth:
    """Return the truth of `one || other`."""
    before = happened_before(log, one, other)
    is_undecided = before.possible & ~before.sure
    return Truth(sure=is_undecided & (one.level == other.level == 0), possible=is_undecided)


def _precedes(log: Log, one: Blocks, other: Blocks, last: Numbers, first: Numbers) -> Marks:
    """Return whether one block, which ends at `last`, is known to precede another, which begins at `first`."""
    if log.is_total:
        return last < first
    before: Marks = last < other.least(Order.END_OF_PAST)
    rows = np.flatnonzero((last < first) & ~before)
    if not len(rows):
        return before
    if one.level == other.level == 0:
        before[rows] = known_before(log, last[rows], first[rows])
        return before
    one = one.at(rows)
    other = other.at(rows)
    before[rows] = one.span(Order.NODE).equals(other.span(Order.NODE)).sure
    if log.order.times is not None:
        before[rows] |= one.greatest(Order.ENDS) < other.least(Order.BEGINS)
    return before


def _precedes_through(log: Log, chain: tuple[int, ...], firsts: Numbers, seconds: Numbers) -> Marks:
    """Return whether the first event leads to a link of a chain, and a later link leads to the second."""
    is_on_chain = np.zeros(len(firsts), bool)
    before = np.zeros(len(firsts), bool)
    for position in chain:
        link = np.full(len(firsts), position)
        before |= is_on_chain & ((link == seconds) | known_before(log, link, seconds))
        is_on_chain |= (firsts == link) | known_before(log, firsts, link)
    return before


def time_since(later: Blocks, earlier: Blocks) -> Bounds:
    """Bound the real time between two events. On one node, only the resolution of its clock widens it."""
    is_one_node = later.span(Order.NODE).equals(earlier.span(Order.NODE)).sure
    if is_one_node.all():
        return _time_on_one_clock(later, earlier)
    across_nodes = _real_time(later).minus(_real_time(earlier))
    if not is_one_node.any():
        return across_nodes
    return _time_on_one_clock(later, earlier).where(is_one_node, across_nodes)


def _real_time(blocks: Blocks) -> Bounds:
    return Bounds(blocks.least(Time.EARLIEST), blocks.greatest(Time.LATEST))


def _time_on_one_clock(later: Blocks, earlier: Blocks) -> Bounds:
    is_same = later.span(Order.IDENTITY).equals(earlier.span(Order.IDENTITY)).sure
    logged = later.span(Time.LOGGED).minus(earlier.span(Time.LOGGED))
    distance = later.span(Order.POSITION).minus(earlier.span(Order.POSITION))
    is_after = (logged.low >= 0) & (distance.low >= 0)
    is_before = (logged.high <= 0) & (distance.high <= 0)
    low = logged.low - earlier.greatest(Time.RESOLUTION) * ~is_same
    high = logged.high + later.greatest(Time.RESOLUTION) * ~is_same
    return Bounds(np.where(is_after, np.maximum(low, 0), low), np.where(is_before, np.minimum(high, 0), high))
