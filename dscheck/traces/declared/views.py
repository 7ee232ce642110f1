"""What the checks and the rules see of a run of translated events."""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import Any

from dscheck.base.wording import counted, listed
from dscheck.language.rules.event_fields import REST
from dscheck.language.rules.matches import MATCH
from dscheck.traces.account import Assumption, AssumptionKind, Cause, Doubt, Subject
from dscheck.traces.declared.crashes import repeated_crashes, with_dated_faults
from dscheck.traces.declared.node_names import nodes_by_number
from dscheck.traces.declared.subjects import with_resolved_subjects, writers_in
from dscheck.traces.declared.translation import ORIGIN, Origin
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import ENTRY, REPORTED_LEADER, Event, Fact, Trace
from dscheck.traces.events.packed_events import EventList, PackedEvents, nodes_in, packed
from dscheck.traces.facts import with_facts
from dscheck.traces.formats.clock_parsing import with_names
from dscheck.traces.formats.header_fields import REPLICATED_LOG, header_with_field

_MAX_LISTED = 10


def natural_order(names: Iterable[str]) -> list[str]:
    """Sort names so that `n2` precedes `n10`."""

    def key(name: str) -> list[Any]:
        parts: list[Any] = re.split(r"([0-9]{1,20})", name)
        parts[1::2] = map(int, parts[1::2])
        return parts

    return sorted(sorted(names), key=key)


class DeclaredRun:
    """The joined files of a run, as a `Translator` has read them.

    Args:
        vector_order: the nodes of the entries of a listed vector clock, if the user has named them.

    Attributes:
        translated: all matches, with each report at the node that it is about.
        writers: the nodes that have declared events other than such reports.
        counts: the number of matches of each event.
        vector_doubt: why the entries of the vector clocks cannot be assigned to nodes, or None.
    """

    def __init__(self, trace: Trace, vector_order: Sequence[str] = ()) -> None:
        trace = with_resolved_subjects(with_dated_faults(trace))
        self.translated = trace
        self.writers = writers_in(trace)
        self._trace = with_facts(trace, Fact.DECLARED)
        self._events = packed(trace.events)
        self._origins: list[Origin] = [other[ORIGIN] for other in self._events.column("other")]
        repeated = repeated_crashes(trace)
        self._declared = [at for at, origin in enumerate(self._origins) if origin.declared and at not in repeated]
        self.counts = Counter(origin.match.template.event for origin in self._origins)
        nodes = self._events.column("node")
        self._owners = vector_order or natural_order({nodes[at] for at in self._declared})
        self._by_number = nodes_by_number(self._owners) or nodes_by_number(self.writers)
        self._knows_owners = bool(vector_order) or len(self._by_number) == len(self._owners)
        self.vector_doubt = self._wrong_length()
        if self.vector_doubt is None and any(origin.counts for origin in self._origins):
            text = f"The entries of vector clocks are those of {listed(self._owners, _MAX_LISTED)}, in this order."
            note = Assumption(AssumptionKind.IDENTITY, text, [Subject.MESSAGES])
            self._trace = replace(self._trace, notes=(*self._trace.notes, note))

    def _wrong_length(self) -> Doubt | None:
        for at, origin in enumerate(self._origins):
            if origin.counts is not None and len(origin.counts) != len(self._owners):
                place = self._events[at].place
                nodes = f"{counted(len(self._owners), 'node')}: {listed(self._owners, _MAX_LISTED)}"
                problem = f"The vector clock at {place} has length {len(origin.counts)}, but the log has {nodes}."
                remedy = "Pass the logs of all nodes, and capture `{node}` in each template."
                return Doubt(Cause.INCOMPLETE, problem, remedy, place)
        return None

    def guess_at_vectors(self) -> Doubt | None:
        """Return a doubt if neither numbers nor clocks show whose entry is whose, as for `1`, `2` and `Server`."""
        if self._knows_owners or self.vector_doubt:
            return None
        clocked = [at for at, origin in enumerate(self._origins) if origin.counts]
        by_node: defaultdict[str, list[Event]] = defaultdict(list)
        for event in sorted(self._events.events_at(clocked), key=lambda event: event.seq):
            by_node[event.node].append(event)
        if all(_ticks_entry(by_node[node], entry) for entry, node in enumerate(self._owners) if node in by_node):
            return None
        problem = f"It is a guess that the entries of vector clocks are those of {listed(self._owners, _MAX_LISTED)}."
        line = f"header.nodes = {', '.join(self._owners)}"
        remedy = f"Write `{line}` to a file, in the order of the entries, and pass it with --mapping."
        return Doubt(Cause.AMBIGUOUS, problem, remedy)

    def names_all_nodes(self) -> bool:
        """Return whether every event has its node from the rule file."""
        return all(origin.names_node for origin in self._origins)

    def unnamed_among_named(self, file_nodes: Collection[str]) -> Event | None:
        """Return an event whose node is named after its file, although that file has the events of several others."""
        nodes = self._events.column("node")
        own = [at for at in self._declared if not self._origins[at].match.is_report]
        named = {nodes[at] for at in own if self._origins[at].names_node or nodes[at] not in file_nodes}
        if len(named) < 2 or all(nodes[at] in named for at in own):
            return None
        writers: defaultdict[str, set[str]] = defaultdict(set)
        unnamed: dict[str, Event] = {}
        for event in self._events.events_at(own):
            if event.node in named:
                writers[event.place.file].add(event.node)
            else:
                unnamed.setdefault(event.place.file, event)
        return next((event for file, event in unnamed.items() if len(writers[file]) > 1), None)

    def with_longer_entries(self) -> Trace | None:
        """Return the events with the next words of its line appended to each `entry`, or None if there are none."""

        def lengthened(event: Event) -> Event:
            rest = event.other[ORIGIN].after_entry
            return replace(event, other={**event.other, ENTRY: event.other[ENTRY] + rest}) if rest else event

        if not any(origin.after_entry for origin in self._origins):
            return None
        return replace(self._trace, events=self._events.mapped(lengthened))

    def without(self, dropped: Iterable[Event]) -> "DeclaredRun":
        """Return the run in which some of the `translated` events have no `as`."""
        keys = {(event.node, event.seq) for event in dropped}

        def undeclared(event: Event) -> Event:
            if (event.node, event.seq) not in keys:
                return event
            return replace(event, action=None, other={ORIGIN: event.other[ORIGIN]._replace(declared={})})

        return DeclaredRun(replace(self.translated, events=self._events.mapped(undeclared)), self._owners)

    def for_checks(self) -> Trace:
        """Return the events that have an `as`, with only their declared fields, node and time."""
        trace = self._with_events(map(self._for_checks, self._events.events_at(self._declared)))
        events = packed(trace.events)
        if len(events) < len(self._events) and not trace.edges.numbered:
            _renumber(events)
        if events.with_other_fields([ENTRY]).any():
            trace = replace(trace, header=header_with_field(trace.header, REPLICATED_LOG, True))
        return trace

    def for_rules(self) -> Trace:
        """Return all matches under their names. A capture hides a declared field, which hides one of the record."""
        return self._with_events(map(self._for_rules, self._events))

    def _for_checks(self, event: Event) -> Event:
        other = dict(event.other)
        del other[ORIGIN]
        role = event.role
        if leader := other.get(REPORTED_LEADER):
            other[REPORTED_LEADER] = self._by_number.get(leader, leader)
            # The winner, too, prints `the leader is 5`. That must not end its leadership.
            if other[REPORTED_LEADER] == event.node and role == "follower":
                role = "leader"
        peer = event.peer and self._by_number.get(event.peer, event.peer)
        return replace(event, other=other, role=role, peer=peer, vector=self._vector(event))

    def _for_rules(self, event: Event) -> Event:
        origin: Origin = event.other[ORIGIN]
        template, values, *_ = origin.match
        captures = {name: value for name, value in values.items() if f"{{{name}}}" in template.text}
        fields = {**origin.logged, **origin.declared, **captures}
        other = {name: value for name, value in fields.items() if name not in (MATCH, REST, "node", "ts")}
        return replace(event, action=template.event, other=other, vector=self._vector(event))

    def _vector(self, event: Event) -> Any:
        counts = event.other[ORIGIN].counts
        if counts is None or self.vector_doubt:
            return event.vector
        return dict(zip(self._owners, counts, strict=True))

    def _with_events(self, events: Iterable[Event]) -> Trace:
        collected = EventList()
        for event in events:
            collected.append(event)
        named, _ = with_names(collected.events(), self._owners, self._trace.name)
        header = replace(self._trace.header, nodes=nodes_in(named))
        return replace(self._trace, header=header, events=named)


def _ticks_entry(events: Sequence[Event], entry: int) -> bool:
    """Return whether an entry of a node's clock rises most often. Deliveries count only if it has no other events."""
    rises = np.diff([event.other[ORIGIN].counts for event in events], axis=0, prepend=0) > 0
    is_local = [event.kind != "recv" for event in events]
    ticks = (rises[is_local] if any(is_local) else rises).sum(axis=0)
    return bool(ticks[entry] == ticks.max() > 0)


def _renumber(events: PackedEvents) -> None:
    """Number the events of each node from 1 in place, since a missing number would look like a lost event."""
    node = events.nodes()[1]
    seq = events.numbers("seq")
    order = np.lexsort((seq, node))
    seq[order] = np.arange(1, len(order) + 1) - np.searchsorted(node[order], node[order])
