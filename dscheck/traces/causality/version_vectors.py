"""Validation of version vectors and dotted version vectors.

Every write of a key must dominate what its writer had read, and no version may include a later write. A dot
identifies a write by replica and number, separately from its context, which distinguishes concurrent writers at
one replica. The `versions` module checks the siblings that a node stores.
"""

from bisect import bisect_right
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import compress

from dscheck.traces.causality.columns import Columns
from dscheck.traces.causality.vector_rules import BACKWARDS, CYCLE, DANGLING, DUPLICATE, NOT_CLOSED
from dscheck.traces.causality.versions import (
    HeldVersions,
    Version,
    at_most,
    format_dot,
    is_kept,
    maximal,
    sibling_fault,
    supersedes,
)
from dscheck.traces.event_descriptions import entries, placed, witness
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import Dot, Event
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import column_of, kinds_of, marks_of
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.finding import Fault

WRITES = frozenset(
    {"write", "w", "put", "set", "store", "append", "add", "insert", "upsert", "cas", "update", "delete", "remove"}
)
_READS = frozenset({"read", "get", "r", "load"})
UNRECORDED = "unrecorded writes"

_Key = Hashable
_Before = Callable[[int, int], bool]


def version_fault(
    columns: Columns, send_of: Mapping[int, int], before: _Before, invocations: Mapping[int, int], *, gaps: bool = False
) -> tuple[Fault | None, int]:
    """Return the first error in the versions, if any, and the number of events checked.

    The error has the kind `UNRECORDED` if it is only that writes which a version includes may not be recorded.

    A versioned event other than a delivery is a write if its function is in `WRITES`. Without a function, it is a
    write if it introduces a dot or increases its node's own entry. All other events read, send or store a
    version.

    Args:
        send_of: maps the index of a delivery to that of an earlier send.
        before: whether an event precedes a write, by their indices.
        invocations: maps the index of a completion to that of its invocation. A write that fails did not happen.
        gaps: writes and merges may be missing, so a version may include an unrecorded write.
    """
    marks = [marks_of(columns.events, field) for field in ("version", "dot", "context", "siblings")]
    marked = marks[0] | marks[1] | marks[2] | marks[3]
    completions, calls = list(invocations), list(invocations.values())

    def at_either_end(chosen: Marks) -> Marks:
        both = chosen.copy()
        both[calls] = both[completions] = chosen[calls] | chosen[completions]
        return both

    is_named_write = at_either_end(columns.events.map_rows(lambda row: _names_a_write(row.function), bool))
    failed = at_either_end(kinds_of(columns.events, ("fail",)))
    marked &= ~(failed & (is_named_write | ~at_either_end(marks_of(columns.events, "function"))))
    versioned = {index: columns.events[index] for index in columns.index[marked[columns.index]].tolist()}
    if not versioned:
        return None, 0
    for index, event in versioned.items():
        if event.key is None and index in send_of:  # A delivery need not repeat the key.
            versioned[index] = replace(event, key=columns.events[send_of[index]].key)
        elif index in invocations:
            versioned[index] = _completed(event, columns.events[invocations[index]])
    for end, call in invocations.items():
        if call in versioned and not (marks[0][end] or marks[1][end]):
            versioned[call] = _completed(versioned[call], columns.events[end])
    unversioned = np.flatnonzero(is_named_write & ~failed & ~at_either_end(marks[0] | marks[1]))
    incomplete = {frozen(columns.events[index].key) for index in unversioned.tolist()}
    tracker = _Versions(columns, versioned, send_of, invocations, incomplete, gaps=gaps)
    involved = [index for index in columns.index.tolist() if index in versioned or send_of.get(index) in versioned]
    for index in involved:
        if send_of.get(index) in versioned:
            tracker.learn(columns.events[index].node, versioned[send_of[index]])
        if index in versioned:
            tracker.find_writes(index, versioned[index])
    tracker.assign_replicas()
    tracker.find_relayed_dots()
    for index in involved:
        event = versioned.get(index)
        if send_of.get(index) in versioned:
            tracker.receive(index, columns.events[index].node)
        if event is not None:
            fault = tracker.fault_of(index, event) or tracker.fault_of_names(index, event, before)
            if fault is not None:
                return fault, tracker.count
    return tracker.unrecorded, tracker.count


class _Versions:
    """Tracks the writes of each key and the versions that each node holds.

    Attributes:
        count: the number of events checked so far.
        unrecorded: the first version that includes a missing write, of a key whose writes are not all versioned.
    """

    def __init__(
        self,
        columns: Columns,
        versioned: Mapping[int, Event],
        send_of: Mapping[int, int],
        invocations: Mapping[int, int],
        incomplete: set[_Key],
        *,
        gaps: bool,
    ) -> None:
        self.count = 0
        self.unrecorded: Fault | None = None
        self._incomplete = incomplete  # the keys that have a write without a version
        self._events = versioned
        self._send_of = send_of
        self._operations = {  # the node and the two sequence numbers of those that have versions at both ends
            (versioned[call].node, versioned[call].seq, versioned[end].seq)
            for end, call in invocations.items()
            if end in versioned and call in versioned
        }
        self._gaps = gaps
        self._replicas = {
            node for event in versioned.values() for node in (*(event.version or ()), *(event.dot or ())[:1])
        }
        self._held: dict[tuple[str, _Key], HeldVersions] = {}  # what a node last reported
        # The maximal versions that a node has stored, written, read or received, each with an event that shows it.
        self._seen: dict[tuple[str, _Key], list[tuple[Version, Event]]] = {}
        self._contexts: dict[tuple[str, _Key], list[tuple[Version, Event]]] = {}  # likewise for contexts that it read
        self._greatest: dict[tuple[str, _Key], dict[str, int]] = {}  # the largest entries that each node has seen
        self._is_write: set[int] = set()
        self._by_dot: dict[tuple[_Key, Dot], int] = {}
        self._by_vector: dict[tuple[_Key, frozenset[tuple[str, int]]], int] = {}
        self._numbers: dict[tuple[_Key, str], list[tuple[int, int]]] = {}  # each replica's (number, event index)
        self._unassigned: dict[int, dict[str, int]] = {}  # the new entries of the writes that have several
        self._written: set[_Key] = set()
        self._plainly_written: set[_Key] = set()  # the keys that have a write with neither a dot nor a context
        self._last_writes: dict[tuple[_Key, str], list[tuple[tuple[int, int], ...]]] = {}
        self._row = columns.row

    def find_writes(self, index: int, event: Event) -> None:
        """Index an event if it is a write. Call this for all events, in program order, before checking any."""
        key = frozen(event.key)
        seen = self._greatest.setdefault((event.node, key), {})
        if _is_write(event, seen):
            self._is_write.add(index)
            self._written.add(key)
            if event.dot is not None:
                if self._by_dot.setdefault((key, event.dot), index) == index:
                    self._numbers.setdefault((key, event.dot[0]), []).append((event.dot[1], index))
            else:
                if event.context is None:
                    self._plainly_written.add(key)
                base = seen if event.context is None else event.context
                new = {node: number for node, number in (event.version or {}).items() if number > base.get(node, 0)}
                replicas = {event.node} & new.keys() or new.keys()  # a client may write on behalf of a replica
                if len(replicas) == 1:
                    (node,) = replicas
                    self._numbers.setdefault((key, node), []).append((new[node], index))
                else:
                    self._unassigned[index] = new
        self.learn(event.node, event)

    def assign_replicas(self) -> None:
        """Let a write with several new entries account for one that no other write does. Lower ones choose first."""
        made = {(*replica, number) for replica, writes in self._numbers.items() for number, _ in writes}
        for index in sorted(self._unassigned, key=lambda at: sum((self._events[at].version or {}).values())):
            key = frozen(self._events[index].key)
            for node, number in [entry for entry in self._unassigned[index].items() if (key, *entry) not in made][:1]:
                made.add((key, node, number))
                self._numbers.setdefault((key, node), []).append((number, index))

    def find_relayed_dots(self) -> None:
        """With gaps, let a message that records a dot with its context stand for the write, if that is missing."""
        for index, event in self._events.items() if self._gaps else ():
            if event.kind in ("send", "recv") and event.dot is not None and event.context is not None:
                self._by_dot.setdefault((frozen(event.key), event.dot), index)

    def learn(self, node: str, event: Event) -> None:
        """Note that a node has seen the writes that an event names, so that they do not count as its own later."""
        seen = self._greatest.setdefault((node, frozen(event.key)), {})
        for replica, number in _named_writes(event).items():
            seen[replica] = max(seen.get(replica, 0), number)

    def fault_of(self, index: int, event: Event) -> Fault | None:
        """Check the versions of an event against those that its node held and received."""
        self.count += 1
        key = frozen(event.key)
        held = self._held.get((event.node, key))
        version = self._resolved(event, key)
        write = index in self._is_write
        fault = (
            self._dot_fault(index, event, key, write=write)
            or _context_fault(event)
            or (self._write_fault(event, version, index) if write and version is not None else None)
        )
        if fault is not None:
            return fault
        arriving = [] if version is None else [HeldVersions(event, (version,))]
        sent = self._sent(index, key)
        if sent is not None and event.siblings is None and version is not None and event.dot is None:
            for entry in sent.versions:
                if not is_kept(entry, version):
                    return _not_above(NOT_CLOSED, event, version, sent.event, entry)
        seen = self._seen.setdefault((event.node, key), [])
        if event.context is not None and not write:
            _include(self._contexts.setdefault((event.node, key), []), Version(event.context), event)
        if event.siblings is not None:
            stored = tuple(self._sibling(entry, key) for entry in event.siblings)
            had = [HeldVersions(cause, (entry,)) for entry, cause in seen]
            complete = not self._gaps and (write or sent is not None)
            if complete and not write and version and any(at_most(version, entry) for entry in stored):
                # The delivery's own version is kept. It brings nothing that was not sent.
                arriving = arriving if _is_merge(version, [entry for entry, _ in seen]) else []
            unrecorded = [one.dot for one in stored if self._gaps and one.dot and (key, one.dot) not in self._by_dot]
            fault = sibling_fault(event, stored, [*had, *arriving], complete=complete, unrecorded=unrecorded)
            if fault is not None:
                return fault
            self._held[event.node, key] = HeldVersions(event, stored)
            for entry, cause in seen if unrecorded and key in self._plainly_written else ():
                _include(self._contexts.setdefault((event.node, key), []), entry, cause)  # No sibling stands for it.
            seen[:] = [(entry, event) for entry in stored]
            self._learn_contexts(event.node, key, stored, event)
        elif version is not None:
            plain = event.dot is None and event.context is None
            if plain and not write and held is not None and event.node in self._replicas:
                for entry in held.versions:
                    if not is_kept(entry, version):
                        return _not_above(BACKWARDS, event, version, held.event, entry)
            kept = () if plain or held is None else held.versions
            self._held[event.node, key] = HeldVersions(event, maximal([*kept, version]))
            _include(seen, version, event)
            self._learn_contexts(event.node, key, (version,), event)
        return None

    def receive(self, index: int, node: str) -> None:
        """Process the versions that the send of a delivery records."""
        send = self._events[self._send_of[index]]
        key = frozen(send.key)
        sent = self._sent(index, key)
        if send.context is not None and key in self._plainly_written:
            _include(self._contexts.setdefault((node, key), []), Version(send.context), send)
        for version in () if sent is None else sent.versions:
            _include(self._seen.setdefault((node, key), []), version, send)
            self._learn_contexts(node, key, (version,), send)

    def _learn_contexts(self, node: str, key: _Key, versions: Iterable[Version], cause: Event) -> None:
        """Note what the writers of some dots had read, which a plain write must dominate too."""
        for version in versions if key in self._plainly_written else ():
            if version.dot is not None:
                _include(self._contexts.setdefault((node, key), []), Version(version.vector), cause)

    def _dot_fault(self, index: int, event: Event, key: _Key, *, write: bool) -> Fault | None:
        """Check that a dot belongs to one write, is not in its own context, and always has the same context."""
        dot = event.dot
        if dot is None:
            return None
        subject = placed(event)
        if event.context is not None and dot[1] <= event.context.get(dot[0], 0):
            reason = (
                f"{subject} is {format_dot(dot)}{_of(event)}, but its context {entries(event.context)} has that write "
                "already: it would have been read before it was written"
            )
            return Fault(CYCLE, reason, (witness(event, f"{format_dot(dot)} in its own context"),))
        first = self._by_dot.get((key, dot), index)
        other = self._events[first]
        if first != index and write and not self._one_operation(event, other):
            reason = f"{subject} and {placed(other)} are both {format_dot(dot)}{_of(event)}"
            return Fault(DUPLICATE, reason, (witness(event, format_dot(dot)), witness(other, format_dot(dot))))
        if first != index and event.context is not None and not write:
            had = _version(other)
            if had is not None and _entries(had.vector) != _entries(event.context):
                now = entries(event.context)
                was = entries(had.vector)
                where = "at its write" if first in self._is_write else "in a message"
                reason = (
                    f"{subject}: {format_dot(dot)}{_of(event)} has the context {now} here, but {was} {where} "
                    f"({other.place})"
                )
                return Fault(BACKWARDS, reason, (witness(event, now), witness(other, was)))
        return None

    def _write_fault(self, event: Event, version: Version, index: int) -> Fault | None:
        """Check that a write dominates its context or, without one, everything that its node had seen."""
        if event.dot is None:
            key = frozen(event.key)
            seen = (*self._seen.get((event.node, key), ()), *self._contexts.get((event.node, key), ()))
            for entry, cause in seen if event.context is None else ():
                if not supersedes(version, entry) and not (
                    self._one_operation(event, cause) and at_most(entry, version)
                ):
                    kind = DUPLICATE if at_most(version, entry) else BACKWARDS
                    return _not_above(kind, event, version, cause, entry, write=True)
            if event.context is not None and not supersedes(version, Version(event.context)):
                now = entries(version.vector)
                had = entries(event.context)
                reason = (
                    f"{placed(event)}: its version{_of(event)} is {now}, but its writer had read "
                    f"{had}, and a write must dominate that"
                )
                return Fault(BACKWARDS, reason, (witness(event, f"{now}, had read {had}"),))
            first = self._by_vector.setdefault((key, _entries(version.vector)), index)
            other = self._events[first]
            if first != index and not self._one_operation(event, other):
                reason = f"two writes{_of(event)} have the version {version}: {placed(event)} and {placed(other)}"
                return Fault(DUPLICATE, reason, (witness(event, str(version)), witness(other, str(version))))
        return None

    def _one_operation(self, event: Event, other: Event) -> bool:
        """Return whether two events belong to one operation. Its id may be used again after its completion."""
        if event.node != other.node:
            return False
        if event.kind in OPERATION_KINDS and other.kind in OPERATION_KINDS:
            return (event.node, min(event.seq, other.seq), max(event.seq, other.seq)) in self._operations
        return event.op is not None and event.op == other.op

    def _sibling(self, stored: Mapping[str, int] | Dot, key: _Key) -> Version:
        """Resolve a sibling. A dot gets the context of its write."""
        if isinstance(stored, Mapping):
            return Version(stored)
        write = self._by_dot.get((key, stored))
        return (_version(self._events[write]) if write is not None else None) or Version({}, stored)

    def _resolved(self, event: Event, key: _Key) -> Version | None:
        """Return the version of an event. A dot without a context also has that of its write."""
        version = _version(event)
        if version is None or event.dot is None or event.context is not None:
            return version
        read = self._sibling(event.dot, key).vector
        return Version(
            {**read, **{node: max(count, read.get(node, 0)) for node, count in version.vector.items()}}, event.dot
        )

    def _sent(self, index: int, key: _Key) -> HeldVersions | None:
        """Return the versions of a key that a delivery carries, or None if they are not recorded."""
        send = self._events.get(self._send_of[index]) if index in self._send_of else None
        if send is None or frozen(send.key) != key:
            return None
        if send.siblings is not None:
            return HeldVersions(send, tuple(self._sibling(entry, key) for entry in send.siblings))
        version = self._resolved(send, key)
        return None if version is None else HeldVersions(send, (version,))

    def fault_of_names(self, index: int, event: Event, before: _Before) -> Fault | None:
        """Check that every write included in a version exists and did not happen later."""
        key = frozen(event.key)
        if not self._last_writes:
            for replica, writes in self._numbers.items():
                writes.sort()
                self._last_writes[replica] = list(self._last_of_each_writer(writes))
        exact = [entry for entry in (event.dot, *(event.siblings or ())) if not isinstance(entry, Mapping | None)]
        for node, number in dict.fromkeys((*_named_writes(event).items(), *_all_entries(event))):
            writes = self._numbers.get((key, node), [])
            at = bisect_right(writes, (number, len(self._row))) - 1
            missing = number and (
                at < 0 or (writes[at][0] < number and (at + 1 == len(writes) or (node, number) in exact))
            )
            dot = format_dot((node, number))
            to = f" to {event.key}" if event.key is not None else ""
            if missing and not self._gaps:
                last = f"the last one in the trace is {writes[-1][0]}" if writes else "the trace has none"
                if writes and writes[-1][0] >= number:
                    last = "the trace does not have that one"
                reason = f"{placed(event)}: its version includes {dot}{to}, but {last}"
                if key in self._written and key not in self._incomplete:
                    return Fault(DANGLING, reason, (witness(event, f"knows {dot}"),))
                remedy = "Record each write with `vv` or `dot`, or set `gaps` in the header."
                self.unrecorded = self.unrecorded or Fault(UNRECORDED, f"{reason}. {remedy}", (witness(event),))
            for included, written in self._last_writes[key, node][at] if at >= 0 else ():
                if not before(index, written) or self._one_operation(event, write := self._events[written]):
                    continue
                lower = format_dot((node, included))
                if writes[at][1] == index:
                    reason = f"{placed(event)} is {dot}{_of(event)}, and {placed(write)}, which comes later, is {lower}"
                    core = (witness(write, lower), witness(event, dot))
                    return Fault(BACKWARDS, f"{reason}: the dots of a replica must increase", core)
                reason = f"{placed(event)}: its version includes {lower}{to}, which {placed(write)} makes only later"
                return Fault(CYCLE, reason, (witness(event, f"knows {lower}"), witness(write, lower)))
        return None

    def _last_of_each_writer(self, writes: Iterable[tuple[int, int]]) -> Iterator[tuple[tuple[int, int], ...]]:
        """Yield, for each prefix of a replica's writes, each node's last one in program order."""
        last: dict[str, tuple[int, int]] = {}
        for write in writes:
            node = self._events[write[1]].node
            last[node] = max(last.get(node, write), write, key=lambda one: self._row[one[1]])
            yield tuple(last.values())


def _completed(end: Event, other: Event) -> Event:
    """Give one end of an operation the function, the key and, for a write, the context that only the other records."""
    event = replace(end, function=end.function or other.function, key=other.key if end.key is None else end.key)
    return replace(event, context=other.context) if event.context is None and _is_write(event, {}) else event


def _include(maximal_versions: list[tuple[Version, Event]], version: Version, cause: Event) -> None:
    """Add a version unless another includes it, and drop those that it supersedes."""
    if not any(at_most(version, other) for other, _ in maximal_versions):
        maximal_versions[:] = [*(pair for pair in maximal_versions if not at_most(pair[0], version)), (version, cause)]


def _is_merge(version: Version, parts: Sequence[Version]) -> bool:
    """Return whether some versions together include the dot of another or, if it has none, all its writes."""
    writes = [version.dot] if version.dot else version.vector.items()
    return all(any(part.knows(write) for part in parts) for write in writes if write[1])


def _version(event: Event) -> Version | None:
    """Return the version that an event writes, reads, sends or stores."""
    if event.dot is None:
        return None if event.version is None else Version(event.version)
    node, number = event.dot
    context = event.context
    if context is None:  # derive it from the full vector, if there is one
        context = {**(event.version or {})}
        if context.get(node, 0) == number:
            context[node] = number - 1
    return Version(context, event.dot)


def _all_entries(event: Event) -> Iterator[Dot]:
    """Yield the replica and the number of each entry in any version of an event."""
    for entry in (event.version, event.context, event.dot, *(event.siblings or ())):
        yield from () if entry is None else entry.items() if isinstance(entry, Mapping) else (entry,)


def _named_writes(event: Event) -> dict[str, int]:
    """Return the largest number of each replica in any version of an event."""
    named: dict[str, int] = {}
    for node, number in _all_entries(event):
        named[node] = max(named.get(node, 0), number)
    return named


def _is_write(event: Event, seen: Mapping[str, int]) -> bool:
    if event.kind == "recv" or (event.version is None and event.dot is None):
        return False
    if event.function is not None:
        return _names_a_write(event.function)
    if event.dot is not None:
        return event.kind != "send" or (event.dot[0] == event.node and event.dot[1] > seen.get(event.node, 0))
    return (event.version or {}).get(event.node, 0) > seen.get(event.node, 0)


def _context_fault(event: Event) -> Fault | None:
    """Check that the vector of a write includes its dot and its context."""
    if event.version is None or event.dot is None:
        return None
    whole = Version(event.version)
    version = _version(event)
    if version is None or (whole.knows(event.dot) and at_most(Version(version.vector), whole)):
        return None
    now = entries(event.version)
    had = str(version)
    reason = f"{placed(event)}: its version{_of(event)} is {now}, but it is {had}"
    return Fault(BACKWARDS, reason, (witness(event, now),))


def _entries(version: Mapping[str, int]) -> frozenset[tuple[str, int]]:
    return frozenset((node, count) for node, count in version.items() if count)


def _names_a_write(function: str | None) -> bool:
    return (function or "").lstrip(":").casefold() in WRITES


def unknown_functions(events: Sequence[Event]) -> list[str]:
    """Return the names in `f` of versioned events that denote neither a write nor a read. They are taken for reads."""
    marked = (marks_of(events, "version") | marks_of(events, "dot")) & ~kinds_of(events, ("send", "recv"))
    names = {name.lstrip(":") for name in set(compress(column_of(events, "function"), marked)) if name}
    return sorted(name for name in names if name.casefold() not in WRITES | _READS)


def unwritten_siblings(events: Sequence[Event]) -> int:
    """Count the dots among the siblings of each key for which no event is certainly the write."""
    stored: set[tuple[_Key, Dot]] = set()
    written = set()
    for at in np.flatnonzero(marks_of(events, "siblings") | marks_of(events, "dot")).tolist():
        event = events[at]
        key = frozen(event.key)
        stored.update((key, entry) for entry in event.siblings or () if not isinstance(entry, Mapping))
        if event.kind not in ("send", "fail") and _is_write(event, {}):
            written.add((key, event.dot))
    return len(stored - written)


def _of(event: Event) -> str:
    return f" of {event.key}" if event.key is not None else ""


def _not_above(
    kind: str, event: Event, version: Version, cause: Event, known: Version, *, write: bool = False
) -> Fault:
    reason = (
        f"{placed(event)}: its version{_of(event)} is {version}, but {placed(cause)}, which it knows, has {known}"
        + (", and a write must dominate that" if write else "")
    )
    return Fault(kind, reason, (witness(event, str(version)), witness(cause, str(known))))
