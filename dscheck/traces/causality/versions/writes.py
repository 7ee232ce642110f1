"""The index of the writes in a versioned trace: which events write, the dot of each write, and its context.

A write without a dot accounts for one new entry of its vector, which then serves as its dot. The index is complete
before any rule is checked, because a version may include a write that is recorded later.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Mapping, Sequence

from dscheck.traces.causality.versions.comparison import (
    Version,
    at_most,
    greatest_entries,
    is_merge_of,
    merged,
    supersedes,
)
from dscheck.traces.causality.versions.events import Key, VersionedEvents
from dscheck.traces.causality.versions.records import (
    context_of_dot,
    is_write,
    nonzero,
    read_before,
    version_entries,
    version_of,
)
from dscheck.traces.events.event import Dot, Event

NumberedWrite = tuple[int, int]  # the number of a write at its replica, and the index of its event


class Writes:
    """The writes of all keys.

    Args:
        gaps: a message that records a dot with its context stands for the write, if that is missing.

    Attributes:
        indices: the events that write. One write may have several.
        dots: the dots of the writes of each key that has any, also those that are entries of vectors.
        by_dot: the event that defines the context of each recorded dot.
        by_entry: the writes without a dot, by the entry that each adds.
        numbered: the writes of each key and replica, in ascending order.
        plainly_written: the keys that have a write with neither a dot nor a context.
        replicas: the nodes that some version names.
    """

    def __init__(self, trace: VersionedEvents, *, gaps: bool) -> None:
        self.indices: set[int] = set()
        self.dots: dict[Key, set[Dot]] = {}
        self.by_dot: dict[tuple[Key, Dot], int] = {}
        self.by_entry: dict[tuple[Key, Dot], int] = {}
        self.numbered: dict[tuple[Key, str], list[NumberedWrite]] = {}
        self.plainly_written: set[Key] = set()
        self.replicas: set[str] = set()
        self._trace = trace
        self._new: dict[int, dict[str, int]] = {}  # the new entries of each write without a dot
        self._versions: dict[tuple[Key, Dot], Version] = {}  # the results of `written_as`
        self._find_writes()
        self._assign_entries()
        for writes in self.numbered.values():
            writes.sort()
        self._numbers = {replica: [number for number, _ in writes] for replica, writes in self.numbered.items()}
        if gaps:
            for index, event in trace.events.items():
                if event.kind in ("send", "recv") and event.dot is not None and context_of_dot(event) is not None:
                    self.by_dot.setdefault((trace.keys[index], event.dot), index)

    def count_up_to(self, key: Key, entry: Dot) -> int:
        """Return how many of the writes in `numbered` an entry of a vector includes."""
        return bisect_right(self._numbers.get((key, entry[0]), ()), entry[1])

    def defining_event(self, key: Key, dot: Dot) -> int | None:
        """Return the index of the event that defines the context of a dot."""
        index = self.by_dot.get((key, dot))
        return self.by_entry.get((key, dot)) if index is None else index

    def written_as(self, key: Key, dot: Dot) -> Version:
        """Return a dot with the context of its write, which is empty if that is missing."""
        if (version := self._versions.get((key, dot))) is None:
            node, number = dot
            write = self.defining_event(key, dot)
            context = {} if write is None else read_before(self._trace.events[write], dot)
            if write is not None and context.get(node, 0) >= number:
                context = {**context, node: number - 1}
            version = self._versions[key, dot] = Version(context, dot)
        return version

    def as_written(self, key: Key, version: Version) -> Version:
        """Give a dot only the context of its write. A greater vector that comes with it supersedes nothing more."""
        dot = version.dot
        return version if dot is None or self.defining_event(key, dot) is None else self.written_as(key, dot)

    def version_of(self, key: Key, event: Event) -> Version | None:
        """Return the version of an event. A dot without a context also has that of its write."""
        version = version_of(event)
        if version is None or event.dot is None or context_of_dot(event) is not None:
            return version
        read = self.written_as(key, event.dot).vector
        return Version(merged((read, version.vector)), event.dot)

    def siblings_of(self, key: Key, event: Event) -> tuple[Version, ...]:
        """Return the siblings of an event. A dot gets the context of its write."""
        siblings = event.siblings or ()
        return tuple([self.written_as(key, one) if isinstance(one, tuple) else Version(one) for one in siblings])

    def is_known(self, key: Key, version: Version, parts: Sequence[Version]) -> bool:
        """Return whether some versions together include all writes of another, with those of its context."""
        if version.dot is not None and not any(part.knows(version.dot) for part in parts):
            return False
        read = merged(part.vector for part in parts)
        dots = {part.dot for part in parts}
        for node, count in version.vector.items():
            if count > read.get(node, 0):  # Only the dots of the parts can supply the writes in between.
                start, stop = (self.count_up_to(key, (node, number)) for number in (read.get(node, 0), count))
                between = (self.numbered[key, node][at][0] for at in range(start, stop))
                if (node, count) not in dots or not all((node, number) in dots for number in between):
                    return False
        return True

    def summarises(self, key: Key, version: Version, parts: Sequence[Version]) -> bool:
        """Return whether a plain vector is only the merge of several versions, and not that of a write."""
        if version.dot is not None or len(parts) < 2 or not is_merge_of(version.vector, parts):
            return False
        written = (self.written_as(key, entry) for entry in nonzero(version.vector))
        return not any(at_most(version, one) for one in (*parts, *written))

    def _find_writes(self) -> None:
        """Index the writes. An entry that a node has seen or received does not count as its own later."""
        trace = self._trace
        greatest: dict[tuple[str, Key], dict[str, int]] = defaultdict(dict)  # the entries that each node has seen
        for index, node, send in trace.steps:
            if send is not None:
                greatest_entries(version_entries(trace.events[send]), greatest[node, trace.keys[send]])
            if (event := trace.events.get(index)) is not None:
                seen = greatest[node, trace.keys[index]]
                self._add_if_write(index, event, seen)
                greatest_entries(version_entries(event), seen)
        self.replicas.update(*greatest.values())

    def _add_if_write(self, index: int, event: Event, seen: Mapping[str, int]) -> None:
        trace = self._trace
        key, call = trace.keys[index], trace.invocations.get(index, -1)
        is_repeated = call in self.indices and event.version is not None and event.version == trace.events[call].version
        if not is_write(event, {} if is_repeated else seen):
            return
        self.indices.add(index)
        self.dots.setdefault(key, set())
        if event.dot is not None:
            first = self.by_dot.setdefault((key, event.dot), index)
            if first == index:
                self._number(key, event.dot, index)
            elif trace.one_operation(event, trace.events[first]) and _adds_context(event, trace.events[first]):
                self.by_dot[key, event.dot] = index
            return
        if event.context is None:
            self.plainly_written.add(key)
        base = seen if event.context is None else event.context
        new = {node: number for node, number in (event.version or {}).items() if number > base.get(node, 0)}
        if kept := dict(self._new.get(call, {}).items() & (event.version or {}).items()):
            del self._new[call]  # The two ends of a write account for one entry together.
        self._new[index] = dict(sorted(kept.items())) | new

    def _number(self, key: Key, dot: Dot, index: int) -> None:
        self.dots[key].add(dot)
        self.numbered.setdefault((key, dot[0]), []).append((dot[1], index))

    def _assign_entries(self) -> None:
        """Let each write without a dot account for one new entry, by preference that of its node.

        Of several others, it takes one that no other write does. Lower vectors choose first.
        """
        trace = self._trace
        unassigned = []
        for index, new in self._new.items():
            replicas = {trace.events[index].node} & new.keys() or new.keys()  # A client may write for a replica.
            if len(replicas) == 1:
                self._assign(index, *replicas)
            else:
                unassigned.append(index)
        for index in sorted(unassigned, key=lambda at: sum((trace.events[at].version or {}).values())):
            taken = self.dots[trace.keys[index]]
            if free := [node for node, number in self._new[index].items() if (node, number) not in taken]:
                self._assign(index, free[0])
            else:
                # It is taken for a new version.
                trace.unconfirmed.append(trace.events[index])

    def _assign(self, index: int, replica: str) -> None:
        trace = self._trace
        key, call = trace.keys[index], trace.invocations.get(index, index)
        number = self._new[index][replica]
        entry = replica, number
        is_called = call in self.indices and (trace.events[call].version or {}).get(replica) == number
        self._number(key, entry, call if is_called else index)
        self.by_entry[key, entry] = max(index, self.by_entry.get((key, entry), index))


def _adds_context(later: Event, earlier: Event) -> bool:
    """Whether the later of two events of one write defines its context. `vv_context` takes precedence over `vv`."""
    had, has = (Version(read_before(event, event.dot) if event.dot else {}) for event in (earlier, later))
    return (later.context is not None or earlier.context is None) and supersedes(has, had)
