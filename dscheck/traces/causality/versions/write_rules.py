"""The rules for a single write: its dot and its vector are new, and it dominates what its writer had read."""

from collections.abc import Iterable

from dscheck.traces.causality.versions.comparison import Version, at_most, format_dot, not_above, of_key, supersedes
from dscheck.traces.causality.versions.events import Key, VersionedEvents
from dscheck.traces.causality.versions.records import context_of_dot, nonzero, version_of
from dscheck.traces.causality.versions.writes import Writes
from dscheck.traces.events.event import Dot, Event
from dscheck.traces.finding import Fault
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import entries, placed, witness


class WriteRules:
    """Checks the writes, and the events that repeat their dots, in program order."""

    def __init__(self, trace: VersionedEvents, writes: Writes) -> None:
        self._trace = trace
        self._writes = writes
        self._by_vector: dict[tuple[Key, frozenset[tuple[str, int]]], int] = {}  # the writes checked so far

    def fault(self, index: int, seen: Iterable[tuple[Version, Event]]) -> Fault | None:
        """Check an event, given the versions and contexts that its node had seen, each with an event that shows it."""
        event = self._trace.events[index]
        if event.dot is not None:
            return self._dot_fault(index, event, event.dot) or _vector_fault(event, event.dot)
        if index not in self._writes.indices or event.version is None:
            return None
        version = Version(event.version)
        return self._dominance_fault(event, version, seen) or self._duplicate_fault(index, event, version)

    def _dot_fault(self, index: int, event: Event, dot: Dot) -> Fault | None:
        """Check that a dot belongs to one write, is not in its own context, and always has the same context."""
        writes, key = self._writes, self._trace.keys[index]
        context = context_of_dot(event)
        if context is not None and dot[1] <= context.get(dot[0], 0):
            reason = (
                f"{placed(event)} is {format_dot(dot)}{of_key(event)}, but its context {entries(context)} has that "
                "write already: it would have been read before it was written"
            )
            return Fault(FindingKind.CYCLE, reason, (witness(event, f"{format_dot(dot)} in its own context"),))
        first = writes.defining_event(key, dot)
        if first is None or first == index:
            return None
        other = self._trace.events[first]
        if index in writes.indices:
            if self._trace.one_operation(event, other):
                return None
            reason = f"{placed(event)} and {placed(other)} are both {format_dot(dot)}{of_key(event)}"
            return Fault(
                FindingKind.DUPLICATE, reason, (witness(event, format_dot(dot)), witness(other, format_dot(dot)))
            )
        if context is None or (other.context is not None and nonzero(other.context) == nonzero(context)):
            return None
        had = writes.written_as(key, dot).vector
        # A plain vector does not show which earlier writes of its own replica the writer had read.
        own = {} if other.dot == dot else {dot[0]: 0}
        if nonzero({**had, **own}) == nonzero({**context, **own}):
            return None
        now, was = entries(context), entries(had)
        where = "at its write" if first in writes.indices else "in a message"
        reason = (
            f"{placed(event)}: {format_dot(dot)}{of_key(event)} has the context {now} here, but {was} {where} "
            f"({other.place})"
        )
        return Fault(FindingKind.BACKWARDS, reason, (witness(event, now), witness(other, was)))

    def _dominance_fault(self, event: Event, version: Version, seen: Iterable[tuple[Version, Event]]) -> Fault | None:
        """Check that a write without a dot dominates its context or, without one, everything that its node had seen."""
        if event.context is None:
            for entry, cause in seen:
                is_repeated = self._trace.one_operation(event, cause) and at_most(entry, version)
                if not is_repeated and not supersedes(version, entry):
                    kind = FindingKind.DUPLICATE if at_most(version, entry) else FindingKind.BACKWARDS
                    return not_above(kind, event, version, cause, entry, write=True)
        elif not supersedes(version, Version(event.context)):
            now, had = entries(version.vector), entries(event.context)
            reason = (
                f"{placed(event)}: its version{of_key(event)} is {now}, but its writer had read "
                f"{had}, and a write must dominate that"
            )
            return Fault(FindingKind.BACKWARDS, reason, (witness(event, f"{now}, had read {had}"),))
        return None

    def _duplicate_fault(self, index: int, event: Event, version: Version) -> Fault | None:
        """Check that no other write has the version of a write without a dot."""
        writes, key = self._writes, self._trace.keys[index]
        first = self._by_vector.setdefault((key, nonzero(version.vector)), index)
        for entry in version.vector.items():  # The other write may record that version with a dot.
            dotted = writes.by_dot.get((key, entry), -1)
            if first == index and dotted in writes.indices and at_most(version, writes.written_as(key, entry)):
                first = dotted
        other = self._trace.events[first]
        if first == index or self._trace.one_operation(event, other):
            return None
        reason = f"two writes{of_key(event)} have the version {version}: {placed(event)} and {placed(other)}"
        return Fault(FindingKind.DUPLICATE, reason, (witness(event, str(version)), witness(other, str(version))))


def _vector_fault(event: Event, dot: Dot) -> Fault | None:
    """Check that the vector beside a dot includes that dot and its context."""
    if event.version is None:
        return None
    whole, version = Version(event.version), version_of(event)
    if version is None or (whole.knows(dot) and whole.includes(version.vector)):
        return None
    now = entries(event.version)
    reason = f"{placed(event)}: its version{of_key(event)} is {now}, but it is {version}"
    return Fault(FindingKind.BACKWARDS, reason, (witness(event, now),))
