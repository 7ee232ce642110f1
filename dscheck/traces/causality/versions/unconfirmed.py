"""Finds the events whose version fields say more than the rules confirm, so that an acceptance can count them."""

from collections.abc import Iterator, Mapping
from itertools import accumulate

from dscheck.traces.causality.versions.comparison import Version, at_most, dominates, merged
from dscheck.traces.causality.versions.events import Key, VersionedEvents
from dscheck.traces.causality.versions.records import names_a_write, read_before, returns_context
from dscheck.traces.causality.versions.stores import Store
from dscheck.traces.causality.versions.writes import Writes
from dscheck.traces.events.event import Dot, Event
from dscheck.traces.events.history import OPERATION_KINDS


class UncoveredFields:
    """Compares the fields of an event that the rules do not use with those that they do."""

    def __init__(self, trace: VersionedEvents, writes: Writes) -> None:
        self._trace = trace
        self._writes = writes
        self._read_so_far = {  # by each prefix of a replica's writes
            replica: list(accumulate(writes.contexts(*replica), _raised)) for replica in writes.numbered
        }
        self._last_closed: dict[tuple[str, Key], Mapping[str, int]] = {}  # each node's last vector that `_is_closed`

    def says_more(self, index: int, store: Store) -> bool:
        """Whether the fields of an event say more than its version and its siblings, given the store after it."""
        trace, writes = self._trace, self._writes
        event, key = trace.events[index], trace.keys[index]
        is_write = index in writes.indices
        send = trace.send_of.get(index, -1)
        if send in trace.events and trace.events[send].key is not None and trace.keys[send] != key:
            return True
        if self._has_open_vector(index):
            return True
        if not is_write and event.kind != "recv" and names_a_write(event.function):
            return trace.other_end(index) not in writes.indices  # What it wrote is not recorded.
        if event.version is None:
            return False
        if event.dot is None:
            return event.context is not None and not self._context_fits(index, event.version, event.context)
        if is_write and event.version.get(event.dot[0], 0) > event.dot[1]:
            return True
        is_context = is_write and event.context is None
        return not is_context and not self._is_held(index, Version(event.version), event.dot, store)

    def writes_sharing_an_operation(self) -> Iterator[Event]:
        """Yield the writes that share `op` with an earlier one, unless both are ends of operations."""
        operations: dict[tuple[str, Key, str], Event] = {}
        for index in sorted(self._writes.indices):
            event = self._trace.events[index]
            if event.op is not None:
                first = operations.setdefault((event.node, self._trace.keys[index], event.op), event)
                if first is not event and not (first.kind in OPERATION_KINDS and event.kind in OPERATION_KINDS):
                    yield event

    def _is_held(self, index: int, vector: Version, dot: Dot, store: Store) -> bool:
        """Whether the vector beside a dot includes only the versions that the node holds or sends."""
        event, key = self._trace.events[index], self._trace.keys[index]
        seen = [entry for entry, _ in store.seen]
        if event.kind == "send" and event.siblings is None:  # Its receiver gets nothing else.
            seen = [Version(read_before(event, dot), dot)]
        return self._writes.is_known(key, vector, [self._writes.as_written(key, one) for one in seen])

    def _context_fits(self, index: int, vector: Mapping[str, int], context: Mapping[str, int]) -> bool:
        """Whether a context is comparable with the vector beside it and, except in a write, includes the siblings."""
        event, key = self._trace.events[index], self._trace.keys[index]
        stored = () if index in self._writes.indices else self._writes.siblings_of(key, event)
        is_comparable = dominates(context, vector) or (dominates(vector, context) and not returns_context(event))
        return is_comparable and all(at_most(entry, Version(context)) for entry in stored)

    def _has_open_vector(self, index: int) -> bool:
        """Whether a vector of an event includes a write without its context."""
        event, key = self._trace.events[index], self._trace.keys[index]
        vectors = [event.version, event.context, *(one for one in event.siblings or () if not isinstance(one, tuple))]
        if index in self._writes.indices and event.dot is not None and event.context is None:
            vectors.append(read_before(event, event.dot))
        return any(vector and not self._is_closed(event.node, key, vector) for vector in vectors)

    def _is_closed(self, holder: str, key: Key, vector: Mapping[str, int]) -> bool:
        """Return whether a vector includes the contexts of its writes. On a cycle of contexts, one does not."""
        last = self._last_closed.get((holder, key), {})
        if vector == last:
            return True
        checked = last if dominates(vector, last) else {}
        for replica, number in vector.items():
            if number != checked.get(replica):
                count = self._writes.count_up_to(key, (replica, number))
                if count and not dominates(vector, self._read_so_far[key, replica][count - 1]):
                    return False
        self._last_closed[holder, key] = vector
        return True


def _raised(earlier: Mapping[str, int], later: Mapping[str, int]) -> Mapping[str, int]:
    """Merge two contexts. To save memory, return the later one itself if it includes the other."""
    return later if dominates(later, earlier) else merged((earlier, later))
