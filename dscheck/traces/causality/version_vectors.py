"""Validation of version vectors and dotted version vectors.

Every write of a key must dominate what its writer had read, and no version may include a later write. A dot
identifies a write by replica and number, separately from its context, which distinguishes concurrent writers at
one replica. The `versions` module checks the siblings that a node stores.
"""

from bisect import bisect_right
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import accumulate, pairwise
from typing import NamedTuple

from dscheck.traces.causality.columns import Columns
from dscheck.traces.causality.vector_rules import BACKWARDS, CYCLE, DANGLING, DUPLICATE, NOT_CLOSED
from dscheck.traces.causality.version_records import (
    VERSION_FIELDS,
    Unused,
    context_of_dot,
    disagreements,
    doubtful_failures,
    is_write,
    joined_ends,
    names_a_read,
    names_a_write,
    nonzero,
    read_before,
    returns_context,
    version_of,
)
from dscheck.traces.causality.versions import (
    HeldVersions,
    Version,
    at_most,
    format_dot,
    is_kept,
    is_merge_of,
    is_newer,
    sibling_fault,
    supersedes,
)
from dscheck.traces.event_descriptions import entries, placed, witness
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import Dot, Event
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.finding import Fault
from dscheck.wording import counted

UNRECORDED = "unrecorded writes"

_Key = Hashable
_Before = Callable[[int, int], bool]


class VersionResult(NamedTuple):
    """The first error in the versions, if any, and the number of events checked.

    Attributes:
        assumptions: for each kind of thing that could not be checked, its name, its number and a clause about it.
    """

    fault: Fault | None
    checked: int
    assumptions: tuple[tuple[str, int, str], ...] = ()


def check_versions(
    columns: Columns, send_of: Mapping[int, int], before: _Before, invocations: Mapping[int, int], *, gaps: bool = False
) -> VersionResult:
    """Check the versions of all keys.

    The error has the kind `UNRECORDED` if it is only that writes which a version includes may not be recorded.

    A versioned event other than a delivery is a write if its function names one. Without a function, it is a
    write if it introduces a dot or increases its node's own entry. All other events read, send or store a
    version.

    Args:
        send_of: maps the index of a delivery to that of an earlier send.
        before: whether an event precedes a write, by their indices.
        invocations: maps the index of a completion to that of its invocation. A write that fails did not happen.
        gaps: writes and merges may be missing, so a version may include an unrecorded write.
    """
    marks = [marks_of(columns.events, field) for field in VERSION_FIELDS]
    marked = marks[0] | marks[1] | marks[2] | marks[3]
    completions, calls = list(invocations), list(invocations.values())

    def at_either_end(chosen: Marks) -> Marks:
        both = chosen.copy()
        both[calls] = both[completions] = chosen[calls] | chosen[completions]
        return both

    is_named_write = at_either_end(columns.events.map_rows(lambda row: names_a_write(row.function), bool))
    failed = at_either_end(kinds_of(columns.events, ("fail",)))
    marked &= ~(failed & (is_named_write | ~at_either_end(marks_of(columns.events, "function"))))
    versioned = {index: columns.events[index] for index in columns.index[marked[columns.index]].tolist()}
    if not versioned:
        return VersionResult(None, 0)
    for index, event in versioned.items():
        if event.key is None and index in send_of:  # A delivery need not repeat the key.
            versioned[index] = replace(event, key=columns.events[send_of[index]].key)
    unused: dict[tuple[Unused, str], list[Event]] = {}
    for end, call in invocations.items():
        if call in versioned or end in versioned:
            for field in disagreements(columns.events[call], columns.events[end]):
                unused.setdefault((Unused.ENDS_DIFFER, field), []).append(columns.events[end])
            ends = zip((call, end), joined_ends(columns.events[call], columns.events[end]), strict=True)
            versioned |= {index: event for index, event in ends if index in versioned}
    unversioned = np.flatnonzero(is_named_write & ~failed & ~at_either_end(marks[0] | marks[1]))
    incomplete = {frozen(columns.events[index].key) for index in unversioned.tolist()}
    tracker = _Versions(columns, versioned, send_of, invocations, incomplete, unused, gaps=gaps)
    involved = [index for index in columns.index.tolist() if index in versioned or send_of.get(index) in versioned]
    for index in involved:
        if send_of.get(index) in versioned:
            tracker.learn(columns.events[index].node, versioned[send_of[index]])
        if index in versioned:
            tracker.find_writes(index, versioned[index])
    failures = np.flatnonzero(kinds_of(columns.events, ("fail",))).tolist()
    if doubtful := list(doubtful_failures(columns.events, failures, invocations, tracker.writes())):
        unused[Unused.NOT_FAILED, "kind"] = doubtful
    tracker.assign_replicas()
    tracker.find_missing_writes(involved)
    for index in involved:
        event = versioned.get(index)
        if send_of.get(index) in versioned:
            tracker.receive(index, columns.events[index].node)
        if event is not None:
            fault = tracker.fault_of(index, event, before) or tracker.fault_of_names(index, event, before)
            if fault is not None:
                return VersionResult(fault, tracker.count)
    return VersionResult(tracker.unrecorded, tracker.count, tuple(tracker.assumptions()))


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
        unused: dict[tuple[Unused, str], list[Event]],
        *,
        gaps: bool,
    ) -> None:
        self.count = 0
        self.unrecorded: Fault | None = None
        self._incomplete = incomplete  # the keys that have a write without a version
        self._unused = unused  # the events whose field, for some reason, no rule covers
        self._events = versioned
        self._send_of = send_of
        self._operations = {  # the node and the two sequence numbers of those that have versions at both ends
            (versioned[call].node, versioned[call].seq, versioned[end].seq)
            for end, call in invocations.items()
            if end in versioned and call in versioned
        }
        self._invocations = invocations
        self._completions = {call: end for end, call in invocations.items()}
        self._gaps = gaps
        self._replicas = {node for event in versioned.values() for node, _ in _all_entries(event)}
        # The greatest number of each replica that a node has reported, with a version and an event that show it.
        self._held: dict[tuple[str, _Key], dict[str, tuple[int, Version, Event]]] = {}
        # The maximal versions that a node has stored, written, read or received, each with an event that shows it.
        self._seen: dict[tuple[str, _Key], list[tuple[Version, Event]]] = {}
        self._contexts: dict[tuple[str, _Key], list[tuple[Version, Event]]] = {}  # likewise for contexts that it read
        self._greatest: dict[tuple[str, _Key], dict[str, int]] = {}  # the largest entries that each node has seen
        # The merges of siblings that each node has read. It may store them, but need not.
        self._merges: dict[tuple[str, _Key, frozenset[tuple[str, int]]], HeldVersions] = {}
        self._is_write: set[int] = set()
        self._by_dot: dict[tuple[_Key, Dot], int] = {}
        self._by_vector: dict[tuple[_Key, frozenset[tuple[str, int]]], int] = {}
        self._numbers: dict[tuple[_Key, str], list[tuple[int, int]]] = {}  # each replica's (number, event index)
        self._new: dict[int, dict[str, int]] = {}  # the new entries of each write without a dot
        self._written: set[_Key] = set()
        self._plainly_written: set[_Key] = set()  # the keys that have a write with neither a dot nor a context
        self._last_writes: dict[tuple[_Key, str], list[tuple[tuple[int, int], ...]]] = {}
        self._read_so_far: dict[tuple[_Key, str], list[Mapping[str, int]]] = {}  # by each prefix of a replica's writes
        self._row = columns.row
        self._has_context = marks_of(columns.events, "context")  # before the ends of operations were joined
        self._last_closed: dict[tuple[str, _Key], Mapping[str, int]] = {}  # each node's last vector that `_is_closed`
        # For each node and replica: a row of the node, and the number up to which no write follows that row
        self._past: dict[tuple[str, _Key], dict[str, tuple[int, int]]] = {}
        self._by_entry: dict[tuple[_Key, Dot], int] = {}  # the writes without a dot, by the entry that each adds
        self._missing: dict[tuple[_Key, Dot], Event] = {}  # the writes that only gaps explain, and who includes them
        self._unexplained: list[Event] = []  # the writes and deliveries that add siblings, but record no version
        # For each sibling without a recorded context: the greatest entries of that, and each node's first event with it
        self._ceilings: dict[tuple[_Key, Dot], dict[str, int]] = {}
        self._first_stored: dict[tuple[_Key, Dot], dict[str, int]] = {}

    def find_writes(self, index: int, event: Event) -> None:
        """Index an event if it is a write. Call this for all events, in program order, before checking any."""
        key = frozen(event.key)
        seen = self._greatest.setdefault((event.node, key), {})
        call = self._invocations.get(index, -1)
        is_repeated = (
            call in self._is_write and event.version is not None and event.version == self._events[call].version
        )
        if is_write(event, {} if is_repeated else seen):
            self._is_write.add(index)
            self._written.add(key)
            if event.dot is not None:
                if (first := self._by_dot.setdefault((key, event.dot), index)) == index:
                    self._numbers.setdefault((key, event.dot[0]), []).append((event.dot[1], index))
                elif self._one_operation(event, self._events[first]) and _adds_context(event, self._events[first]):
                    self._by_dot[key, event.dot] = index
            else:
                if event.context is None:
                    self._plainly_written.add(key)
                base = seen if event.context is None else event.context
                new = {node: number for node, number in (event.version or {}).items() if number > base.get(node, 0)}
                if kept := dict(self._new.get(call, {}).items() & (event.version or {}).items()):
                    del self._new[call]  # The two ends of a write account for one entry together.
                self._new[index] = dict(sorted(kept.items())) | new
        self.learn(event.node, event)

    def writes(self) -> list[int]:
        """Return the indices of the writes, in ascending order."""
        return sorted(self._is_write)

    def assign_replicas(self) -> None:
        """Let each write without a dot account for one new entry, by preference that of its node.

        Of several others, it takes one that no other write does. Lower vectors choose first.
        """
        made = {(*replica, number) for replica, writes in self._numbers.items() for number, _ in writes}

        def account(index: int, key: _Key, node: str) -> None:
            number, call = self._new[index][node], self._invocations.get(index, index)
            is_called = call in self._is_write and (self._events[call].version or {}).get(node) == number
            made.add((key, node, number))
            self._numbers.setdefault((key, node), []).append((number, call if is_called else index))
            self._by_entry[key, (node, number)] = max(index, self._by_entry.get((key, (node, number)), index))

        unassigned = []
        for index, new in self._new.items():
            event = self._events[index]
            replicas = {event.node} & new.keys() or new.keys()  # a client may write on behalf of a replica
            if len(replicas) == 1:
                account(index, frozen(event.key), *replicas)
            else:
                unassigned.append(index)
        for index in sorted(unassigned, key=lambda at: sum((self._events[at].version or {}).values())):
            key = frozen(self._events[index].key)
            if free := [node for node, number in self._new[index].items() if (key, node, number) not in made]:
                account(index, key, free[0])
            else:
                self._note(Unused.NO_OWN_ENTRY, "vv", self._events[index])
        for (key, node), writes in self._numbers.items():
            writes.sort()
            for (number, one), (following, other) in pairwise(writes):
                if number == following and one != other and self._other_end(one) != other:
                    self._note(Unused.NO_OWN_ENTRY, "vv", self._events[one if self._events[other].dot else other])
            self._last_writes[key, node] = list(self._last_of_each_writer(writes))
            contexts = (self._sibling((node, number), key).vector for number, _ in writes)
            self._read_so_far[key, node] = list(accumulate(contexts, _merged))

    def find_missing_writes(self, in_program_order: Iterable[int]) -> None:
        """With gaps, collect what the trace says about the contexts of the writes that it lacks.

        A message that records a dot with its context stands for the write. Any other context is bounded from above,
        because it includes neither its own dot nor a sibling of it.
        """
        if not self._gaps:
            return
        for index, event in self._events.items():
            if event.kind in ("send", "recv") and event.dot is not None and context_of_dot(event) is not None:
                self._by_dot.setdefault((frozen(event.key), event.dot), index)
        for index in filter(self._events.__contains__, in_program_order):
            event = self._events[index]
            key = frozen(event.key)
            dots = [entry for entry in event.siblings or () if not isinstance(entry, Mapping)]
            for dot in (dot for dot in dots if self._write_of(dot, key) is None):
                self._first_stored.setdefault((key, dot), {}).setdefault(event.node, index)
                ceiling = self._ceilings.setdefault((key, dot), {})
                for node, number in dots:
                    ceiling[node] = min(ceiling.get(node, number), number - 1)

    def _may_have_read(self, key: _Key, dots: Iterable[Dot], before: _Before, version: Version) -> bool:
        """Return whether one of some missing writes can have a context that includes a version.

        A plain vector may be the merge of several siblings, so the bounds on one context do not apply to it.
        """

        def can_include(dot: Dot, write: Dot) -> bool:
            is_later = (self._later_write(index, key, write, before) for index in self._first_stored[key, dot].values())
            return write[1] <= self._ceilings[key, dot].get(*write) and not any(is_later)

        return any(not is_newer(version, dot) and (not version.dot or can_include(dot, version.dot)) for dot in dots)

    def assumptions(self) -> Iterator[tuple[str, int, str]]:
        """Yield those of `VersionResult`. Call this after checking all events."""
        if self._missing:
            (_, dot), event = next(iter(self._missing.items()))
            count, example = len(self._missing), f"{format_dot(dot)}{_of(event)} at {event.place}"
            clause = f"versions include {counted(count, 'missing write')} (such as {example})"
            yield "missing_writes", count, f"{clause}, and missing writes are assumed to have contexts that fit"
        writes = map(self._events.__getitem__, self.writes())
        if ahead := [one for one in writes if one.dot and (one.version or {}).get(one.dot[0], 0) > one.dot[1]]:
            clause = f"`vv` exceeds the dot of {counted(len(ahead), 'write')}, first at {ahead[0].place}"
            read = ", whose earlier writes the writer had read" if any(one.context is None for one in ahead) else ""
            yield "beyond_dot", len(ahead), f"{clause}, and is assumed to be the stored vector{read}"
        if self._unexplained:
            count, place = len(self._unexplained), self._unexplained[0].place
            clause = f"the new siblings of {counted(count, 'event')}, first at {place}, are not checked"
            yield "unexplained_siblings", count, f"{clause}, because the write or the send records no version"
        operations: dict[tuple[str, _Key, str], Event] = {}
        for event in (self._events[index] for index in self.writes()):
            first = (
                event if event.op is None else operations.setdefault((event.node, frozen(event.key), event.op), event)
            )
            if first is not event and not (first.kind in OPERATION_KINDS and event.kind in OPERATION_KINDS):
                self._note(Unused.SAME_OP, "op", event)
        for (why, field), events in self._unused.items():
            yield why.assumption(field, events)

    def _note(self, why: Unused, field: str, event: Event) -> None:
        events = self._unused.setdefault((why, field), [])
        if not events or events[-1] is not event:
            events.append(event)

    def _other_end(self, index: int) -> int:
        """Return the index of the other end of an operation, or -1."""
        return self._invocations.get(index, self._completions.get(index, -1))

    def _note_arrival(self, index: int, event: Event, version: Version, sent: HeldVersions | None) -> None:
        """Note the own version of a delivery if its send and what its node had seen do not explain it."""
        key, field = frozen(event.key), "dot" if event.dot else "vv"
        if sent is None and index in self._send_of:
            self._note(Unused.NOT_SENT, field, event)
        elif sent is not None and event.siblings is None and not self._gaps:
            seen = (*self._seen.get((event.node, key), ()), *self._contexts.get((event.node, key), ()))
            known = [*(entry for entry, _ in seen), Version(sent.event.version or {})]
            if not self._is_known(key, version, known):
                self._note(Unused.NOT_RECEIVED, field, event)

    def _note_remainder(self, index: int, event: Event, key: _Key, stored: Sequence[Version]) -> None:
        """Note the fields of a checked event that say more than its version and its siblings."""
        send = self._events.get(self._send_of.get(index, -1))
        if send is not None and send.key is not None and frozen(send.key) != key:
            self._note(Unused.OTHER_KEY, "key", event)
        if index not in self._is_write and event.kind != "recv" and names_a_write(event.function):
            if self._other_end(index) not in self._is_write:
                self._note(Unused.NO_VERSION, "vv_context" if event.siblings is None else "siblings", event)
        elif event.version is not None and event.dot is not None:
            if event.context is not None or index not in self._is_write:  # Otherwise the vector is the context.
                seen = [entry for entry, _ in self._seen[event.node, key]]
                if event.kind == "send" and event.siblings is None:  # Its receiver gets nothing else.
                    seen = [Version(read_before(event, event.dot), event.dot)]
                if not self._is_known(key, Version(event.version), [self._as_written(key, one) for one in seen]):
                    self._note(Unused.BEYOND_CONTEXT, "vv", event)
        elif event.version is not None and event.context is not None:
            vector, context = Version(event.version), Version(event.context)
            if not (at_most(vector, context) or (at_most(context, vector) and not returns_context(event))):
                self._note(Unused.OTHER_CONTEXT, "vv_context", event)
            elif index not in self._is_write and not all(at_most(entry, context) for entry in stored):
                self._note(Unused.NOT_RETURNED, "vv_context", event)
        vectors = [("vv", event.version), ("vv_context", event.context)]
        vectors += [("siblings", entry) for entry in event.siblings or () if isinstance(entry, Mapping)]
        if index in self._is_write and event.dot is not None and event.context is None:
            vectors.append(("vv", read_before(event, event.dot)))
        for field, counts in vectors:
            if counts and not self._is_closed(event.node, key, counts):
                self._note(Unused.NOT_TRANSITIVE, field, event)

    def _is_closed(self, holder: str, key: _Key, vector: Mapping[str, int]) -> bool:
        """Return whether a vector includes the contexts of its writes. On a cycle of contexts, one does not."""
        last = self._last_closed.get((holder, key), {})
        has_grown = all(count <= vector.get(replica, 0) for replica, count in last.items())
        for replica, count in vector.items() - last.items() if has_grown else vector.items():
            at = bisect_right(self._numbers.get((key, replica), []), (count, len(self._row))) - 1
            if at >= 0 and any(n > vector.get(node, 0) for node, n in self._read_so_far[key, replica][at].items()):
                return False
        self._last_closed[holder, key] = vector
        return True

    def learn(self, node: str, event: Event) -> None:
        """Note that a node has seen the writes that an event names, so that they do not count as its own later."""
        seen = self._greatest.setdefault((node, frozen(event.key)), {})
        for replica, number in _named_writes(event).items():
            seen[replica] = max(seen.get(replica, 0), number)

    def fault_of(self, index: int, event: Event, before: _Before) -> Fault | None:
        """Check the versions of an event against those that its node held and received."""
        self.count += 1
        key = frozen(event.key)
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
            for entry in (*sent.versions, Version(sent.event.version or {})):
                if not is_kept(entry, version):
                    return _not_above(NOT_CLOSED, event, version, sent.event, entry)
        if event.kind == "recv" and version is not None:
            self._note_arrival(index, event, version, sent)
        seen = self._seen.setdefault((event.node, key), [])
        if event.context is not None and not write:
            _include(self._contexts.setdefault((event.node, key), []), Version(event.context), event)
        stored = tuple(self._sibling(entry, key) for entry in event.siblings or ())
        if event.siblings is not None:
            had = [HeldVersions(cause, (entry,)) for entry, cause in seen]
            vectors = (nonzero(one.vector) for one in stored if self._merges and one.dot is None)
            had += filter(None, (self._merges.get((event.node, key, vector)) for vector in vectors))
            complete = not self._gaps and (write or sent is not None or self._invocations.get(index) in self._is_write)
            if not write and (event.kind != "recv" or sent is not None) and self._summarises(version, stored, key):
                arriving = []
            if complete and not write and version and any(at_most(version, entry) for entry in stored):
                # The delivery's own version is kept. It brings nothing that was not sent.
                arriving = arriving if self._is_known(key, version, [entry for entry, _ in seen]) else []
            unrecorded = [one.dot for one in stored if one.dot and (key, one.dot) in self._ceilings]
            writes = self._other_end(index) in self._is_write or (
                event.kind != "recv" and names_a_write(event.function)
            )
            fault = sibling_fault(
                event,
                stored,
                [*had, *arriving],
                returned=self._returned(index, event, writes=writes),
                complete=complete,
                may_be_superseded=partial(self._may_have_read, key, unrecorded, before),
            )
            if fault is not None:
                return fault
            if complete and not write and arriving:
                known = [one for held in had for one in held.versions]
                if not all(any(at_most(one, other) for other in known) for one in stored):
                    self._note(Unused.MERGED, "siblings", event)
            if not (complete or self._gaps) and (event.kind == "recv" or writes):
                known = [one for held in (*had, *arriving) for one in held.versions]
                if not all(any(at_most(one, other) for other in known) for one in stored):
                    self._unexplained.append(event)
            for entry, cause in seen if unrecorded and key in self._plainly_written else ():
                _include(self._contexts.setdefault((event.node, key), []), entry, cause)  # No sibling stands for it.
            seen[:] = [(entry, event) for entry in stored]
            self._learn_contexts(event.node, key, stored, event)
        elif version is not None:
            if event.dot is None and not write and (fault := self._lone_vector_fault(event, key, version)):
                if not self._has_context[index]:
                    return fault
                if not names_a_read(event.function):
                    self._note(Unused.NOT_LONE, "vv", event)
            parts = [self._as_written(key, entry) for entry, _ in seen] if names_a_read(event.function) else []
            if self._summarises(version, parts, key):
                self._merges[event.node, key, nonzero(version.vector)] = HeldVersions(event, (version,))
            else:
                _include(seen, version, event, partial(self._as_written, key))
        self._learn_contexts(event.node, key, () if version is None else (version,), event)
        # The vector beside the dot of a delivery may only repeat what the sender holds.
        is_echo = sent is not None and sent.event.version == event.version
        own = [*filter(None, [version])] if event.siblings is None else []
        self._hold(event, key, [*stored, *own, Version({} if is_echo else event.version or {})])
        self._note_remainder(index, event, key, stored)
        return None

    def _hold(self, event: Event, key: _Key, versions: Iterable[Version]) -> None:
        """Note that the node of an event holds some versions."""
        held = self._held.setdefault((event.node, key), {})
        for version in versions:
            for node, number in (*version.vector.items(), *filter(None, [version.dot])):
                if node not in held or number >= held[node][0]:
                    held[node] = number, version, event

    def _lone_vector_fault(self, event: Event, key: _Key, version: Version) -> Fault | None:
        """Check that the vector of a replica includes all that it has held."""
        for node, (number, entry, cause) in self._held.get((event.node, key), {}).items():
            if version.knows((node, number)):
                continue
            if event.node in self._replicas:
                return _not_above(BACKWARDS, event, version, cause, entry)
            if not names_a_read(event.function):
                self._note(Unused.STALE, "vv", event)
        is_stored = event.node in self._replicas and event.kind != "recv" and not names_a_read(event.function)
        if is_stored and not all(is_kept(entry, version) for entry, _ in self._seen[event.node, key]):
            self._note(Unused.NOT_MERGED, "vv", event)
        return None

    def _returned(self, index: int, event: Event, *, writes: bool) -> Mapping[str, int] | None:
        """Return the context of an event if it is the one for a client. After a write, that includes the write."""
        if event.context is None or returns_context(event):
            return event.context
        call = self._events.get(self._invocations.get(index, -1))
        written = None if call is None else version_of(call)
        is_returned = not writes or (written is not None and at_most(written, Version(event.context)))
        return event.context if is_returned and version_of(event) is None else None

    def _is_known(self, key: _Key, version: Version, parts: Sequence[Version]) -> bool:
        """Return whether some versions together include all writes of another, with those of its context."""

        def writes() -> Iterator[Dot]:
            yield from filter(None, [version.dot])
            for node, count in nonzero(version.vector):
                yield node, count
                numbers = self._numbers.get((key, node), [])
                read = max(part.vector.get(node, 0) for part in parts)
                start, stop = (bisect_right(numbers, (number, len(self._row))) for number in (read, count))
                yield from ((node, numbers[at][0]) for at in range(start, stop))

        return all(any(part.knows(write) for part in parts) for write in writes())

    def _summarises(self, version: Version | None, parts: Sequence[Version], key: _Key) -> bool:
        """Return whether a plain vector is only the merge of several versions, and not that of a write."""
        if version is None or version.dot is not None or len(parts) < 2 or not is_merge_of(version.vector, parts):
            return False
        written = (self._sibling(entry, key) for entry in nonzero(version.vector))
        return not any(at_most(version, one) for one in (*parts, *written))

    def receive(self, index: int, node: str) -> None:
        """Process the versions that the send of a delivery records."""
        send = self._events[self._send_of[index]]
        key = frozen(send.key)
        sent = self._sent(index, key)
        if send.context is not None and key in self._plainly_written:
            _include(self._contexts.setdefault((node, key), []), Version(send.context), send)
        for version in () if sent is None else sent.versions:
            _include(self._seen.setdefault((node, key), []), version, send, partial(self._as_written, key))
        self._learn_contexts(node, key, () if sent is None else sent.versions, send)

    def _learn_contexts(self, node: str, key: _Key, versions: Iterable[Version], cause: Event) -> None:
        """Note the `vv` of an event and what the writers of some dots had read. A plain write must dominate these."""
        if key in self._plainly_written:
            for vector in filter(None, (*(version.vector for version in versions if version.dot), cause.version)):
                _include(self._contexts.setdefault((node, key), []), Version(vector), cause)

    def _dot_fault(self, index: int, event: Event, key: _Key, *, write: bool) -> Fault | None:
        """Check that a dot belongs to one write, is not in its own context, and always has the same context."""
        dot = event.dot
        if dot is None:
            return None
        subject = placed(event)
        if event.context is not None and not returns_context(event) and dot[1] <= event.context.get(dot[0], 0):
            reason = (
                f"{subject} is {format_dot(dot)}{_of(event)}, but its context {entries(event.context)} has that write "
                "already: it would have been read before it was written"
            )
            return Fault(CYCLE, reason, (witness(event, f"{format_dot(dot)} in its own context"),))
        first = self._by_dot.get((key, dot), index if write else self._by_entry.get((key, dot), index))
        other = self._events[first]
        if first != index and write and not self._one_operation(event, other):
            reason = f"{subject} and {placed(other)} are both {format_dot(dot)}{_of(event)}"
            return Fault(DUPLICATE, reason, (witness(event, format_dot(dot)), witness(other, format_dot(dot))))
        if first != index and event.context is not None and not write and not returns_context(event):
            had = self._sibling(dot, key)
            # A plain vector does not show which earlier writes of its own replica the writer had read.
            own = {} if other.dot == dot else {dot[0]: 0}
            is_recorded = other.context is not None and nonzero(other.context) == nonzero(event.context)
            if not is_recorded and nonzero({**had.vector, **own}) != nonzero({**event.context, **own}):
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
            first = self._by_vector.setdefault((key, nonzero(version.vector)), index)
            for entry in version.vector.items():  # The other write may record that version with a dot.
                dotted = self._by_dot.get((key, entry), -1)
                if dotted in self._is_write and at_most(version, self._sibling(entry, key)):
                    first = dotted if first == index else first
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
        write = self._write_of(stored, key)
        if write is None:
            return Version({}, stored)
        context = read_before(self._events[write], stored)
        node, number = stored
        return Version(context if context.get(node, 0) < number else {**context, node: number - 1}, stored)

    def _write_of(self, dot: Dot, key: _Key) -> int | None:
        """Return the index of the event that defines the context of a dot."""
        return self._by_dot.get((key, dot), self._by_entry.get((key, dot)))

    def _as_written(self, key: _Key, version: Version) -> Version:
        """Give a dot only the context of its write. A greater vector that comes with it supersedes nothing more."""
        dot = version.dot
        return version if dot is None or self._write_of(dot, key) is None else self._sibling(dot, key)

    def _resolved(self, event: Event, key: _Key) -> Version | None:
        """Return the version of an event. A dot without a context also has that of its write."""
        version = version_of(event)
        if version is None or event.dot is None or context_of_dot(event) is not None:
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
        exact = [entry for entry in (event.dot, *(event.siblings or ())) if not isinstance(entry, Mapping | None)]
        for node, number in dict.fromkeys((*_named_writes(event).items(), *_all_entries(event))):
            writes = self._numbers.get((key, node), [])
            at = bisect_right(writes, (number, len(self._row))) - 1
            missing = number and (
                at < 0 or (writes[at][0] < number and (at + 1 == len(writes) or (node, number) in exact))
            )
            dot = format_dot((node, number))
            to = f" to {event.key}" if event.key is not None else ""
            if missing and self._gaps:
                self._missing.setdefault((key, (node, number)), event)
            elif missing:
                last = f"the last one in the trace is {writes[-1][0]}" if writes else "the trace has none"
                if writes and writes[-1][0] >= number:
                    last = "the trace does not have that one"
                reason = f"{placed(event)}: its version includes {dot}{to}, but {last}"
                if key in self._written and key not in self._incomplete:
                    return Fault(DANGLING, reason, (witness(event, f"knows {dot}"),))
                remedy = "Record each write with `vv` or `dot`, or set `gaps` in the header."
                self.unrecorded = self.unrecorded or Fault(UNRECORDED, f"{reason}. {remedy}", (witness(event),))
            elif number and writes[at][0] < number:
                self._note(Unused.SKIPPED, _field_with(event, node, number), event)
            if (later := self._later_write(index, key, (node, number), before)) is not None:
                included, write = later
                lower = format_dot((node, included))
                if writes[at][1] == index:
                    reason = f"{placed(event)} is {dot}{_of(event)}, and {placed(write)}, which comes later, is {lower}"
                    core = (witness(write, lower), witness(event, dot))
                    return Fault(BACKWARDS, f"{reason}: the dots of a replica must increase", core)
                reason = f"{placed(event)}: its version includes {lower}{to}, which {placed(write)} makes only later"
                return Fault(CYCLE, reason, (witness(event, f"knows {lower}"), witness(write, lower)))
        return self._fault_of_contexts(index, event, exact, before)

    def _fault_of_contexts(self, index: int, event: Event, dots: Iterable[Dot], before: _Before) -> Fault | None:
        """Check that the writers of the dots of an event had read no write that follows this event."""
        key = frozen(event.key)
        readers = {entry: dot for dot in dots for entry in self._sibling(dot, key).vector.items()}
        for entry, dot in readers.items():
            if (later := self._later_write(index, key, entry, before)) is not None:
                read, write = format_dot((entry[0], later[0])), later[1]
                reason = (
                    f"{placed(event)} has {format_dot(dot)}{_of(event)}, whose writer had read {read}, "
                    f"which {placed(write)} makes only later"
                )
                return Fault(CYCLE, reason, (witness(event, f"knows {read}"), witness(write, read)))
        return None

    def _later_write(self, index: int, key: _Key, entry: Dot, before: _Before) -> tuple[int, Event] | None:
        """Return a write that an entry includes but that follows an event, with its number."""
        node, number = entry
        event = self._events[index]
        past = self._past.setdefault((event.node, key), {})
        row, cleared = past.get(node, (0, 0))
        if number <= cleared and row <= self._row[index]:  # What does not follow an event follows no later one.
            return None
        at = bisect_right(self._numbers.get((key, node), []), (number, len(self._row))) - 1
        later = [pair for pair in (self._last_writes[key, node][at] if at >= 0 else ()) if before(index, pair[1])]
        if not later:
            past[node] = self._row[index], number
        for included, written in later:
            if written == self._other_end(index):
                continue
            write = self._events[written]
            is_before_call = self._row[index] < self._row[self._invocations.get(written, index)]
            if is_before_call or names_a_read(event.function) or not self._one_operation(event, write):
                return included, write
            if index not in self._is_write:
                self._note(Unused.BEFORE_WRITE, "op", event)
        return None

    def _last_of_each_writer(self, writes: Iterable[tuple[int, int]]) -> Iterator[tuple[tuple[int, int], ...]]:
        """Yield, for each prefix of a replica's writes, each node's last to be recorded and last to begin.

        A completion without an invocation may have begun at any time, so it stands for no other write.
        """
        last: dict[tuple[str, str], tuple[int, tuple[int, int]]] = {}
        for write in writes:
            index, event = write[1], self._events[write[1]]
            start = "unknown start" if event.kind in ("ok", "info") and index not in self._invocations else "start"
            for point, at in (("record", index), (start, self._invocations.get(index, index))):
                placed_write = self._row[at], write
                last[event.node, point] = max(last.get((event.node, point), placed_write), placed_write)
            yield tuple(dict.fromkeys(write for _, write in last.values()))


def _adds_context(later: Event, earlier: Event) -> bool:
    """Whether the later of two events of one write defines its context. `vv_context` takes precedence over `vv`."""
    had, has = (Version(read_before(event, event.dot) if event.dot else {}) for event in (earlier, later))
    return (later.context is not None or earlier.context is None) and supersedes(has, had)


def _merged(one: Mapping[str, int], other: Mapping[str, int]) -> Mapping[str, int]:
    """Return the greater entries of two vectors."""
    greater = {node: number for node, number in one.items() if number > other.get(node, 0)}
    return {**other, **greater} if greater else other


def _include(
    maximal_versions: list[tuple[Version, Event]],
    version: Version,
    cause: Event,
    as_written: Callable[[Version], Version] = lambda version: version,
) -> None:
    """Add a version unless another includes it, and drop those that it supersedes."""

    def covers(upper: Version, lower: Version) -> bool:
        if upper.dot == lower.dot:
            return at_most(Version(lower.vector), Version(upper.vector))
        return is_kept(lower, as_written(upper))

    if not any(covers(other, version) for other, _ in maximal_versions):
        maximal_versions[:] = [*(pair for pair in maximal_versions if not covers(version, pair[0])), (version, cause)]


def _all_entries(event: Event) -> Iterator[Dot]:
    """Yield the replica and the number of each entry in any version of an event."""
    for entry in (event.version, event.context, event.dot, *(event.siblings or ())):
        yield from () if entry is None else entry.items() if isinstance(entry, Mapping) else (entry,)


def _field_with(event: Event, node: str, number: int) -> str:
    """Return the name of the first field of an event that has an entry."""
    vectors = {"vv": event.version, "vv_context": event.context}
    return next((name for name, vector in vectors.items() if vector and vector.get(node) == number), "siblings")


def _named_writes(event: Event) -> dict[str, int]:
    """Return the largest number of each replica in any version of an event."""
    named: dict[str, int] = {}
    for node, number in _all_entries(event):
        named[node] = max(named.get(node, 0), number)
    return named


def _context_fault(event: Event) -> Fault | None:
    """Check that the vector of a write includes its dot and its context."""
    if event.version is None or event.dot is None:
        return None
    whole = Version(event.version)
    version = version_of(event)
    if version is None or (whole.knows(event.dot) and at_most(Version(version.vector), whole)):
        return None
    now = entries(event.version)
    had = str(version)
    reason = f"{placed(event)}: its version{_of(event)} is {now}, but it is {had}"
    return Fault(BACKWARDS, reason, (witness(event, now),))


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
