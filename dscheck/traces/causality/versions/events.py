"""The events whose versions are checked, and the messages and operations that connect them.

A store's log spreads the facts about one version over several events. Here only the invocation names the key, and only
the completion has the new version:

    node=c1 kind=invoke f=put key=x
    node=c1 kind=ok     f=put dot=["a",1]

So the two *ends* of an operation get each other's fields, and a delivery gets the key of its send. The versions of a
failed write are dropped. An event is *versioned* if it has a version field that remains. All rules read the events in
this form.
"""

from collections.abc import Hashable, Mapping
from dataclasses import replace

from dscheck.traces.causality.columns import Columns
from dscheck.traces.causality.versions.records import ends_disagree, joined_ends, names_a_write, with_versions
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import Event
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import column_of, kinds_of, marks_of
from dscheck.traces.events.recorded_values import frozen

Key = Hashable


class VersionedEvents:
    """The events of a trace that have a version field. They are identified by their indices in the trace.

    Attributes:
        recorded: all events of the trace, unchanged.
        events: the versioned events, in program order.
        keys: the frozen key of each.
        send_of: maps a delivery to its send, whether or not they are versioned.
        invocations: maps a completion to its invocation, likewise.
        steps: the versioned events and the deliveries of versioned sends, in program order. Each has its index, its
            node and its send, if that is versioned.
        row: the position of each event in program order.
        has_context: marks the events that record a context themselves, and not at the other end of their operation.
        incomplete: the keys that have a write without a version.
        unconfirmed: the events whose versions are taken as recorded. They include or make an unidentified write, or
            contradict the other end of their operation.
    """

    def __init__(self, columns: Columns, send_of: Mapping[int, int], invocations: Mapping[int, int]) -> None:
        self.recorded = recorded = columns.events
        self.send_of = dict(send_of.items())
        self.invocations = invocations
        self.row: list[int] = columns.row.tolist()
        self.has_context = marks_of(recorded, "context")
        self.unconfirmed: list[Event] = []
        self._completions = {call: end for end, call in invocations.items()}

        is_write = self._at_either_end(recorded.map_rows(lambda row: names_a_write(row.function), bool))
        has_failed = self._at_either_end(kinds_of(recorded, ("fail",)))
        self.events = self._versioned_events(columns, is_write, has_failed)
        self._share_fields()
        self.keys: dict[int, Key] = {index: frozen(event.key) for index, event in self.events.items()}
        self.incomplete = self._keys_without_version(is_write & ~has_failed)
        self.steps = self._steps(columns)
        self._operations = self._versioned_operations()

    def other_end(self, index: int) -> int:
        """Return the index of the other end of an operation, or -1."""
        return self.invocations.get(index, self._completions.get(index, -1))

    def one_operation(self, event: Event, other: Event) -> bool:
        """Return whether two events belong to one operation. Its id may be used again after its completion."""
        if event.node != other.node:
            return False
        if event.kind in OPERATION_KINDS and other.kind in OPERATION_KINDS:
            return (event.node, min(event.seq, other.seq), max(event.seq, other.seq)) in self._operations
        return event.op is not None and event.op == other.op

    def _versioned_events(self, columns: Columns, is_write: Marks, has_failed: Marks) -> dict[int, Event]:
        """Return the events with a version field, except those of failed operations that are or may be writes."""
        recorded = self.recorded
        has_function = self._at_either_end(marks_of(recorded, "function"))
        is_dropped = has_failed & (is_write | ~has_function)
        is_versioned = with_versions(recorded) & ~is_dropped
        indices = columns.index[is_versioned[columns.index]].tolist()
        return dict(zip(indices, recorded.events_at(indices), strict=True))

    def _keys_without_version(self, writes: Marks) -> set[Key]:
        """Return the keys of those writes that have neither a version vector nor a dot, at either end."""
        recorded = self.recorded
        has_version = self._at_either_end(marks_of(recorded, "version") | marks_of(recorded, "dot"))
        return {frozen(recorded[index].key) for index in np.flatnonzero(writes & ~has_version).tolist()}

    def _steps(self, columns: Columns) -> list[tuple[int, str, int | None]]:
        """Return the index, node and versioned send of each event that is versioned or delivers a versioned send."""
        nodes = column_of(self.recorded, "node")
        sends = {delivery: send for delivery, send in self.send_of.items() if send in self.events}
        return [(at, nodes[at], sends.get(at)) for at in columns.index.tolist() if at in self.events or at in sends]

    def _versioned_operations(self) -> set[tuple[str, int, int]]:
        """Return the node and the two sequence numbers of each operation that has versions at both ends."""
        events = self.events
        return {
            (events[call].node, events[call].seq, events[end].seq)
            for end, call in self.invocations.items()
            if end in events and call in events
        }

    def _at_either_end(self, chosen: Marks) -> Marks:
        """Extend a mask to the other end of each operation."""
        completions, calls = list(self.invocations), list(self.invocations.values())
        both = chosen.copy()
        both[calls] = both[completions] = chosen[calls] | chosen[completions]
        return both

    def _share_fields(self) -> None:
        """Give each delivery the key of its send, and each end of an operation the fields of the other."""
        events = self.events
        for index, event in events.items():
            if event.key is None and index in self.send_of:
                send = events.get(self.send_of[index]) or self.recorded[self.send_of[index]]
                if send.key is not None:
                    events[index] = replace(event, key=send.key)
        for end, call in self.invocations.items():
            if call in events or end in events:
                invocation, completion = (events.get(at) or self.recorded[at] for at in (call, end))
                joined = joined_ends(invocation, completion)
                if ends_disagree(invocation, completion, joined):
                    self.unconfirmed.append(completion)
                events |= {index: event for index, event in zip((call, end), joined, strict=True) if index in events}
