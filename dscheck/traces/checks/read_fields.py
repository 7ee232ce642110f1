"""Finds the uses of a check that has applied: those of the fields that it `reads` which the events really have.

With `reads={"hold": "lock mode"}`, the first of these events yields `Use("lock", "hold")`, and the second nothing:

    a  hold=true lock=jobs group=7
    a  kind=send lock=jobs
"""

from collections.abc import Iterator
from functools import cached_property

from dscheck.traces.checks.definition import EVERY_EVENT, TraceCheck
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import CRASH, ENTRY, Trace
from dscheck.traces.events.packed_events import COMPOUND_TERM, packed
from dscheck.traces.events.stated_meanings import APPLY, LOCAL, MEANINGS, STATED_MEANINGS, stated_key
from dscheck.traces.logs.syntax.fields import FIELDS
from dscheck.traces.statements import Use

_TOPICS = frozenset(row.topic for row in MEANINGS.values())


class ReadFields:
    """The fields of a trace, by the topics of its events."""

    def __init__(self, trace: Trace) -> None:
        self._events = packed(trace.events)
        self._marks: dict[str, Marks] = {}

    def uses_of(self, check: TraceCheck) -> Iterator[Use]:
        """Yield the uses of a check."""
        for selector, fields in check.reads.items():
            selected = self._selected(selector)
            for topic, of_topic in self._topics.items():
                among = selected & of_topic
                if among.any():
                    yield from (Use(field, topic) for field in fields.split() if self._has(field, among))

    @cached_property
    def _topics(self) -> dict[str, Marks]:
        """The events of each topic that occurs. An event may have several, and one without any is local."""
        events = self._events
        topics = {"hold": events.marks("holds"), "role": events.marks("role")}
        topics |= {kind: events.of_kinds((kind,)) for kind in ("send", "recv")}
        actions = events.distinct("action")
        for row in (MEANINGS[CRASH], *STATED_MEANINGS.values()):
            if row.action in actions:
                topics[row.topic] = self._with_action(row.action)
        if APPLY.topic not in topics:  # An `entry` needs no action.
            topics[APPLY.topic] = events.with_other_fields([ENTRY])
        topics[LOCAL.topic] = ~np.logical_or.reduce(list(topics.values()))
        return {topic: marks for topic, marks in topics.items() if marks.any()}

    def _with_action(self, action: str) -> Marks:
        marks: Marks = self._events.map_rows(lambda row: row.action == action, bool)
        return marks

    def _selected(self, selector: str) -> Marks:
        if selector == EVERY_EVENT:
            return np.ones(len(self._events), bool)
        if selector in _TOPICS:
            return self._topics.get(selector, np.zeros(len(self._events), bool))
        return self._with_field(selector)

    def _with_field(self, field: str) -> Marks:
        if field not in self._marks:
            self._marks[field] = self._events.marks(FIELDS[field][0])
        return self._marks[field]

    def _has(self, field: str, among: Marks) -> bool:
        if field in FIELDS and (self._with_field(field) & among).any():
            return True
        keys = [stated_key(field)] if field in FIELDS else [stated_key(field), field]
        if field == "term":
            keys.append(COMPOUND_TERM)
        return self._events.has_other_field(keys, among)


def possible_uses(check: TraceCheck) -> Iterator[Use]:
    """Yield the uses that a check could have, whatever the trace."""
    for selector, fields in check.reads.items():
        yield from (Use(field, selector if selector in _TOPICS else "") for field in fields.split())
