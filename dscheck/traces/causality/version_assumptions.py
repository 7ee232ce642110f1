"""Finds what the version fields of a checked event say beyond the rules, so that an acceptance can name it."""

from collections.abc import Iterator, Mapping
from itertools import accumulate

from dscheck.traces.causality.version_events import Key, VersionedEvents
from dscheck.traces.causality.version_records import Assumption, Unused, names_a_write, read_before, returns_context
from dscheck.traces.causality.version_stores import Store
from dscheck.traces.causality.version_writes import Writes
from dscheck.traces.causality.versions import Version, at_most, dominates, merged
from dscheck.traces.events.event import Dot, Event
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.wording import counted


class UncoveredFields:
    """Notes the fields that no rule covers in `VersionedEvents.unused`."""

    def __init__(self, trace: VersionedEvents, writes: Writes) -> None:
        self._trace = trace
        self._writes = writes
        self._read_so_far = {  # by each prefix of a replica's writes
            replica: list(accumulate(writes.contexts(*replica), _raised)) for replica in writes.numbered
        }
        self._last_closed: dict[tuple[str, Key], Mapping[str, int]] = {}  # each node's last vector that `_is_closed`

    def note(self, index: int, store: Store) -> None:
        """Note the fields of an event that say more than its version and its siblings, given the store after it."""
        trace, writes = self._trace, self._writes
        event, key = trace.events[index], trace.keys[index]
        is_write = index in writes.indices
        send = trace.send_of.get(index, -1)
        if send in trace.events and trace.events[send].key is not None and trace.keys[send] != key:
            trace.note(Unused.OTHER_KEY, "key", event)
        if not is_write and event.kind != "recv" and names_a_write(event.function):
            if trace.other_end(index) not in writes.indices:
                trace.note(Unused.NO_VERSION, "vv_context" if event.siblings is None else "siblings", event)
        elif event.version is not None and event.dot is not None:
            if event.context is not None or not is_write:  # Otherwise the vector is the context.
                self._note_vector_beside_dot(index, Version(event.version), event.dot, store)
        elif event.version is not None and event.context is not None:
            self._note_context_beside_vector(index, event.version, event.context)
        self._note_open_vectors(index)

    def note_shared_operations(self) -> None:
        """Note the writes that share `op` with an earlier one, unless both are ends of operations."""
        operations: dict[tuple[str, Key, str], Event] = {}
        for index in sorted(self._writes.indices):
            event = self._trace.events[index]
            if event.op is not None:
                first = operations.setdefault((event.node, self._trace.keys[index], event.op), event)
                if first is not event and not (first.kind in OPERATION_KINDS and event.kind in OPERATION_KINDS):
                    self._trace.note(Unused.SAME_OP, "op", event)

    def vectors_beyond_dots(self) -> Iterator[Assumption]:
        """Yield the assumption about writes whose vectors count past their dots, if there are any."""
        writes = (self._trace.events[index] for index in sorted(self._writes.indices))
        if ahead := [one for one in writes if one.dot and (one.version or {}).get(one.dot[0], 0) > one.dot[1]]:
            clause = f"`vv` exceeds the dot of {counted(len(ahead), 'write')}, first at {ahead[0].place}"
            read = ", whose earlier writes the writer had read" if any(one.context is None for one in ahead) else ""
            yield "beyond_dot", len(ahead), f"{clause}, and is assumed to be the stored vector{read}"

    def _note_vector_beside_dot(self, index: int, vector: Version, dot: Dot, store: Store) -> None:
        event, key = self._trace.events[index], self._trace.keys[index]
        seen = [entry for entry, _ in store.seen]
        if event.kind == "send" and event.siblings is None:  # Its receiver gets nothing else.
            seen = [Version(read_before(event, dot), dot)]
        if not self._writes.is_known(key, vector, [self._writes.as_written(key, one) for one in seen]):
            self._trace.note(Unused.BEYOND_CONTEXT, "vv", event)

    def _note_context_beside_vector(self, index: int, vector: Mapping[str, int], context: Mapping[str, int]) -> None:
        event, key = self._trace.events[index], self._trace.keys[index]
        if not (dominates(context, vector) or (dominates(vector, context) and not returns_context(event))):
            self._trace.note(Unused.OTHER_CONTEXT, "vv_context", event)
        elif index not in self._writes.indices:
            stored = self._writes.siblings_of(key, event)
            if not all(at_most(entry, Version(context)) for entry in stored):
                self._trace.note(Unused.NOT_RETURNED, "vv_context", event)

    def _note_open_vectors(self, index: int) -> None:
        """Note the vectors of an event that include a write without its context."""
        event, key = self._trace.events[index], self._trace.keys[index]
        vectors = [("vv", event.version), ("vv_context", event.context)]
        if event.siblings:
            vectors += [("siblings", entry) for entry in event.siblings if not isinstance(entry, tuple)]
        if index in self._writes.indices and event.dot is not None and event.context is None:
            vectors.append(("vv", read_before(event, event.dot)))
        for field, counts in vectors:
            if counts and not self._is_closed(event.node, key, counts):
                self._trace.note(Unused.NOT_TRANSITIVE, field, event)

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
