"""Finds the few events that may be the `previous` or `next` one of an event, in a rule.

`previous(e, row, order)` is the last `row` event before `e` with the same `order` field. By its definition, it precedes
`e` with no such event in between, and testing that for all pairs takes cubic time. Taking the line above is wrong,
because a log orders its events only partly. So this module narrows the search to a window, in which `evaluation`
tests the definition.

Call `e` the *anchor*, and the events among which its neighbour is sought the *members* of its *group*. An event's
*position* is its index in one order that the log allows. Here the arrows are all that is known:

    position   0      1      2      3      4      5
               a ---> b ---> c ----------> e ---> f
                      '-----------> d ------------^

The past of `e` ends at position 3: all members below are known to precede it. The nearest of them is `c`, so whatever
precedes `c` is not the previous event. Neither is `f`, where the future of `e` starts. That leaves the window `c d e`,
and the candidates `c` and `d`. Without `d`, only `c` would be left, and it would be *sure*: the previous event in every
order. `next` is the mirror image.

A line that matches several templates gives several events, called *twins*. They have consecutive positions, but none
precedes another, so an event is no neighbour of its twins.

All functions take arrays, with an entry for each anchor.
"""

from typing import NamedTuple

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.rules.evaluating.columns import Log, Order
from dscheck.traces.rules.evaluating.ordering import known_before
from dscheck.traces.rules.evaluating.trees import Tree, paired, ranges

MAX_CANDIDATES = 32  # For a larger window, the general search of `evaluation` is faster.


class Candidates(NamedTuple):
    """The possible neighbours of some anchors, in one flat list.

    Attributes:
        is_narrowed: for each anchor, whether its candidates are listed. If not, its window is too large.
        anchor_indices: for each candidate, the index of its anchor.
        positions: for each candidate, its position.
        is_sure: for each candidate, whether it is the neighbour in every order.
    """

    is_narrowed: Marks
    anchor_indices: Numbers
    positions: Numbers
    is_sure: Marks


class _Windows(NamedTuple):
    """For each anchor, the slice `members[start:end]` that holds its candidates.

    Attributes:
        has_neighbour: some member is known to be on the wanted side of the anchor, so there is a neighbour.
    """

    start: Numbers
    end: Numbers
    has_neighbour: Marks


class Neighbourhood:
    """Finds neighbours among the members of a tree, which must have some.

    `Tree.members` has the positions of all members, sorted by group and then by position. An *index* points into it.
    """

    def __init__(self, log: Log, tree: Tree) -> None:
        self._log = log
        self._members = tree.members
        self._sort_keys = paired(tree.groups, tree.members)
        self._group_ends = tree.group_sizes.cumsum()
        self._group_starts = self._group_ends - tree.group_sizes
        self._is_totally_ordered = _totally_ordered_groups(log, tree)

    def candidates(self, groups: Numbers, has_group: Marks, anchors: Numbers, *, is_next: bool) -> Candidates:
        """Return the members that may be the previous event of each anchor, or with `is_next` the next one.

        Args:
            groups: the number of each anchor's group.
            has_group: false if no member has the anchor's fields. It then has no candidates.
            anchors: their positions. They need not be members.
        """
        windows = self._windows_of_next(groups, anchors) if is_next else self._windows_of_previous(groups, anchors)
        sizes = (windows.end - windows.start) * has_group
        is_narrowed = sizes <= MAX_CANDIDATES
        sizes[~is_narrowed] = 0
        anchor_indices = np.repeat(np.arange(len(anchors)), sizes)
        positions = self._members[ranges(windows.start, sizes)]

        identity = self._log.column(Order.IDENTITY)  # equal only for twins
        is_other_line = identity[positions] != identity[anchors][anchor_indices]
        anchor_indices = anchor_indices[is_other_line]
        positions = positions[is_other_line]

        has_one_candidate = np.bincount(anchor_indices, minlength=len(anchors)) == 1
        is_sure = windows.has_neighbour & has_one_candidate
        return Candidates(is_narrowed, anchor_indices, positions, is_sure[anchor_indices])

    def _windows_of_previous(self, groups: Numbers, anchors: Numbers) -> _Windows:
        """Exclude the anchor's future, and the past of the nearest member in the anchor's past."""
        start = self._end_of_past(groups, anchors)
        has_past = start > self._group_starts[groups]
        nearest = self._members[start[has_past] - 1]
        start[has_past] = self._end_of_past(groups[has_past], nearest)
        return _Windows(start, self._start_of_future(groups, anchors), has_past)

    def _windows_of_next(self, groups: Numbers, anchors: Numbers) -> _Windows:
        """Exclude the anchor's past, and the future of the nearest member in the anchor's future."""
        end = self._start_of_future(groups, anchors)
        has_future = end < self._group_ends[groups]
        nearest = self._members[end[has_future]]
        end[has_future] = self._start_of_future(groups[has_future], nearest)
        return _Windows(self._end_of_past(groups, anchors), end, has_future)

    def _end_of_past(self, groups: Numbers, positions: Numbers) -> Numbers:
        """Return an index below which all members of a group are known to precede an event."""
        log = self._log
        first_twins = log.column(Order.IDENTITY)[positions]
        end = self._index_from(groups, first_twins)
        if log.is_total:
            return end
        # In a totally ordered group, the last of those members vouches for the others. Elsewhere, fall back on the
        # position below which all events of the log precede this one.
        last = self._members[end - 1]  # It is arbitrary if there are none, but the fallback then finds none either.
        is_doubtful = ~(self._is_totally_ordered[groups] & known_before(log, last, first_twins))
        safe_end = log.column(Order.END_OF_PAST)[first_twins[is_doubtful]]
        end[is_doubtful] = self._index_from(groups[is_doubtful], safe_end)
        return end

    def _start_of_future(self, groups: Numbers, positions: Numbers) -> Numbers:
        """Return an index from which all members of a group are known to follow an event. Mirrors `_end_of_past`."""
        log = self._log
        last_twins = log.column(Order.LAST_TWIN)[positions]
        start = self._index_from(groups, last_twins + 1)
        if log.is_total:
            return start
        first = self._members.take(start, mode="clip")
        is_doubtful = ~(self._is_totally_ordered[groups] & known_before(log, last_twins, first))
        safe_start = log.column(Order.START_OF_FUTURE)[last_twins[is_doubtful]]
        start[is_doubtful] = self._index_from(groups[is_doubtful], safe_start)
        return start

    def _index_from(self, groups: Numbers, positions: Numbers) -> Numbers:
        """Return the index of a group's first member at or after a position, or else the end of the group."""
        return np.searchsorted(self._sort_keys, paired(groups, positions))


def _totally_ordered_groups(log: Log, tree: Tree) -> Marks:
    """Return, for each group, whether each of its members is known to precede the next."""
    is_same_group = np.diff(tree.groups) == 0
    is_unordered_pair = is_same_group & ~known_before(log, tree.members[:-1], tree.members[1:])
    is_ordered = np.ones(len(tree.group_sizes), bool)
    is_ordered[tree.groups[1:][is_unordered_pair]] = False
    return is_ordered
