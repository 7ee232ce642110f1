"""Decides whether a lock has changed hands properly within one timestamp, as a contended lock often does.

A *tie* is a release and another node's acquire with one timestamp. It is a *handover* if the release is taken to come
first. In one log, the lines show that. Between logs the evidence is statistical, and depends on the *length* of the
ties, from the first acquire to the second release. This one lasts five ticks of the clock::

    n1.log  10:00:01.000 acquires    10:00:01.002 releases
    n2.log                           10:00:01.002 acquires    10:00:01.005 releases

Without a lock, two independent holds of n ticks in total overlap visibly (n - 1) / 2 times as often as they touch. Long
ties without any overlap therefore show a working lock, whereas ties below two ticks show nothing, in any number.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property

from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.causality.columns import int64_array, once_per_trace
from dscheck.traces.causality.time_intervals import has_known_unit
from dscheck.traces.causality.whole_seconds import second_of
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.events.event import Fact, Trace
from dscheck.traces.events.header_fields import is_exact
from dscheck.traces.events.packed_events import at_nodes, packed
from dscheck.traces.exclusion.sections import Section

_BY_LINES = Assumption(AssumptionKind.ORDER, "The lines order a release and an acquire with equal timestamps.")
_RELEASE_IS_FIRST = "A release precedes an acquire with the same timestamp in another file"
_BY_LENGTHS = Assumption(AssumptionKind.ORDER, f"{_RELEASE_IS_FIRST}, so an overlap below 1 ms may be missed.")
_BY_COARSE_LENGTHS = Assumption(
    AssumptionKind.ORDER, f"{_RELEASE_IS_FIRST}, so an overlap within one tick of the clock may be missed."
)
_LONG_TIE = 5  # ticks; any number of such ties is accepted
_SHORT_TIE = 2  # ticks
_MIN_SHORT_TIES = 10


class _LockEvents:
    """The columns that all locks of a trace share, by event index.

    Attributes:
        releases: marks the releases whose timestamps are precise enough for a handover. In an exact trace, a
            change of role is none, because a leader may resign just after hearing of its successor.
        acquires: likewise for acquires.
    """

    def __init__(self, trace: Trace) -> None:
        events = packed(trace.events)
        self.times = events.numbers("time")
        self.is_timed = events.marks("time")
        self.files = events.files()[1]
        # With whole seconds, even one file proves nothing: it may be a concatenation of the logs of several nodes.
        millisecond = NANOSECONDS["ms"] / NANOSECONDS[trace.header.unit]
        coarse_nodes = {node for node, base in trace.time_bases.items() if base.resolution > millisecond}
        is_precise = self.is_timed & ~at_nodes(events, coarse_nodes)
        for at in np.flatnonzero(events.marks("time_error")).tolist():
            is_precise[at] &= not events[at].time_error
        clocks_may_differ = trace.header.skew or trace.header.drift_ppm is not None
        if clocks_may_differ or millisecond < 1 or not has_known_unit(trace):
            is_precise[:] = False
        roles = events.marks("role") & (not is_exact(trace))
        self.releases = is_precise & (roles | events.map_rows(lambda row: row.holds is False, bool))
        self.acquires = is_precise & (roles | events.map_rows(lambda row: row.holds is True, bool))


_lock_events = once_per_trace(_LockEvents)


class Handovers:
    """Judges the ties among the sections of one lock.

    The caller rules out the ties that messages or vector clocks reverse, and the clocks that step back.
    """

    def __init__(self, trace: Trace, sections: Sequence[Section]) -> None:
        self._trace = trace
        self._sections = sections
        self._events = _lock_events(trace)

    def assumption(self, first: Section, second: Section) -> Assumption | None:
        """Return the assumption under which `first` hands the lock over to `second`, or None if it does not."""
        events = self._events
        release, acquire = first.end, second.start
        if release is None or acquire is None or events.times[release] != events.times[acquire]:
            return None
        if not (events.releases[release] and events.acquires[acquire]):
            return None
        if events.files[release] == events.files[acquire] or self._trace.edges.is_one_log:
            return _BY_LINES if _lines_ascend(self._trace, first, second, [(release, acquire)]) else None
        return self._between_files

    def assumptions(self) -> Iterator[Assumption]:
        """Yield the assumption of the first handover, if there is one."""
        if len(self._sections) < 2:  # This saves time in a log with a lock for each order.
            return
        for first, second in self._ties:
            if assumption := self.assumption(self._sections[first], self._sections[second]):
                yield assumption
                return

    @cached_property
    def _ends(self) -> tuple[Numbers, Numbers]:
        """The first and the last event of each section. Where one is missing or undated, the other stands for both."""
        starts = int64_array([-1 if section.start is None else section.start for section in self._sections])
        ends = int64_array([-1 if section.end is None else section.end for section in self._sections])
        has_start = (starts >= 0) & self._events.is_timed[starts]
        has_end = (ends >= 0) & self._events.is_timed[ends]
        either = np.where(has_start | (ends < 0), starts, ends)
        return either, np.where(has_end, ends, either)

    @cached_property
    def _ties(self) -> Numbers:
        """A row for each tie between successive sections, with their two positions."""
        starts, ends = self._ends
        times = self._events.times
        order = np.lexsort((starts, times[ends], times[starts]))
        order = order[self._events.is_timed[starts[order]]]
        first, second = order[:-1], order[1:]
        nodes = np.array([section.node for section in self._sections], object)
        is_tie = (times[ends[first]] == times[starts[second]]) & (nodes[first] != nodes[second])
        return np.column_stack((first[is_tie], second[is_tie]))

    @cached_property
    def _between_files(self) -> Assumption | None:
        """The assumption for ties between files, if they are long or many enough that a missing lock would show."""
        if not len(self._ties) or not self._nodes_have_own_files():
            return None
        tick = self._tick()
        nanoseconds = tick * NANOSECONDS[self._trace.header.unit]
        if nanoseconds >= NANOSECONDS["s"]:
            return None
        starts, ends = self._ends
        first, second = self._ties.T
        lengths = (self._events.times[ends[second]] - self._events.times[starts[first]]) // tick
        if lengths.min() < _LONG_TIE and (lengths >= _SHORT_TIE).sum() < _MIN_SHORT_TIES:
            return None
        return _BY_LENGTHS if nanoseconds <= NANOSECONDS["ms"] else _BY_COARSE_LENGTHS

    def _nodes_have_own_files(self) -> bool:
        """Return whether no file has the acquires of two nodes. A release may be a crash that another one reports."""
        owners: dict[int, str] = {}
        for section in self._sections:
            if section.start is None:
                continue
            if owners.setdefault(self._events.files.item(section.start), section.node) != section.node:
                return False
        return True

    def _tick(self) -> int:
        """Return the step of the clocks, which may be coarser than their digits: that of Windows is 15.6 ms."""
        bases = self._trace.time_bases
        nodes = {section.node for section in self._sections}
        tick = max((bases[node].resolution for node in nodes if node in bases), default=1)
        starts, ends = self._ends
        times = self._events.times
        events = np.concatenate(self._ends)
        steps = np.diff(np.sort(times[events[self._events.is_timed[events]]]))
        second = second_of(self._trace)
        if not (steps % second).any():  # An exporter pads whole seconds with `.000`.
            return second
        has_instant_hold = ((starts != ends) & (times[starts] == times[ends])).any()
        return max(tick, int(steps[steps > 0].min())) if has_instant_hold else tick


def lines_overlap(trace: Trace, first: Section, second: Section) -> bool:
    """Whether one log has the start of each section before the end of the other, as far as they are recorded."""
    return _lines_ascend(trace, first, second, [(first.start, second.end), (second.start, first.end)])


def _lines_ascend(trace: Trace, first: Section, second: Section, ends: Sequence[tuple[int | None, int | None]]) -> bool:
    """Whether all `ends` are in one log, with the first event of each pair before the second. Skip pairs with None."""
    pairs = [
        (trace.events[one].place, trace.events[two].place) for one, two in ends if one is not None and two is not None
    ]
    files = {place.file for pair in pairs for place in pair}
    is_one_log = len(files) == 1 or (files and trace.edges.is_one_log and files.issubset(trace.files))  # rotations
    if not is_one_log:
        return False
    direction = -1 if _is_reversed(trace, first) or _is_reversed(trace, second) else 1
    return all(
        direction * (end.line - start.line) > 0
        if start.file == end.file
        else trace.files.index(start.file) < trace.files.index(end.file)
        for start, end in pairs
    )


def _is_reversed(trace: Trace, section: Section) -> bool:
    """Whether a section ends on an earlier line than it begins, as in a log with the newest line first."""
    if section.start is None or section.end is None:
        return False
    start, end = trace.events[section.start].place, trace.events[section.end].place
    return end.line < start.line if start.file == end.file else Fact.NEWEST_FIRST in trace.edges.facts
