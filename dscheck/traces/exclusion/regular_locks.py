"""Pairs the acquires and releases of most locks in bulk, so that a healthy lock costs no object for each section.

A lock is *regular* if each node acquires and releases it in turn, beginning with an acquire. `lock_uses` handles all
others, and those whose sections are not plainly one after the other.
"""

from operator import attrgetter
from typing import NamedTuple

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import packed
from dscheck.traces.exclusion.sections import declared_crashes

UNRELEASED = -1


class Holds(NamedTuple):
    """Sections as columns: the codes of the lock and the node, and the indices of the acquire and the release."""

    lock: Numbers
    node: Numbers
    start: Numbers
    end: Numbers

    def selected(self, rows: Numbers | Marks) -> Holds:
        """Return some sections, given as positions or a mask."""
        return Holds(*(column[rows] for column in self))

    def without(self, locks: Numbers) -> Holds:
        """Return the sections of the other locks."""
        return self.selected(~np.isin(self.lock, locks))

    def neighbours(self, ranks: Numbers) -> tuple[Holds, Holds]:
        """Sort the sections of each lock by a rank for each. Return those that have a successor, and these."""
        order = np.lexsort((ranks, self.lock))
        has_next = np.diff(self.lock[order]) == 0
        return self.selected(order[:-1][has_next]), self.selected(order[1:][has_next])

    def contended(self) -> Holds:
        """Return the sections of the locks that several nodes hold."""
        first, second = self.neighbours(self.node)
        return self.selected(np.isin(self.lock, first.lock[first.node != second.node]))


def lock_codes(trace: Trace) -> Numbers:
    """Number the lock of each event."""
    return packed(trace.events).row_codes(attrgetter("lock")).astype(np.int64)


def regular_holds(trace: Trace, uses: Numbers) -> Holds:
    """Return the sections of the regular locks, given the result of `lock_steps`."""
    if declared_crashes(trace):  # A crash names one lock, but ends the sections of all.
        uses = uses[:0]
    events = packed(trace.events)
    locks = lock_codes(trace)
    uses = uses[np.argsort(locks[uses], kind="stable")]
    lock = locks[uses]
    node = events.nodes()[1][uses]
    is_acquire = events.map_rows(lambda row: bool(row.holds), bool)[uses]
    continues = np.zeros(len(uses), bool)  # the use before it has the same lock and node
    continues[1:] = (np.diff(lock) == 0) & (node[1:] == node[:-1])
    is_held = continues & np.roll(is_acquire, 1)
    ends = np.where(np.roll(continues, -1), np.roll(uses, -1), UNRELEASED)
    holds = Holds(lock, node, uses, ends).selected(is_acquire)
    return holds.without(lock[is_acquire == is_held])
