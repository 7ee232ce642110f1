"""Equivalence classes of the events that put the same constraints on the spec.

Most of a long trace repeats a few actions, messages and values. Each class is translated once, and the search caches
its results by class.
"""

import pickle
from collections.abc import Hashable, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from itertools import repeat
from operator import is_not
from typing import Any

from dscheck.traces.events.event import ENTRY, Event
from dscheck.traces.events.packed_events import column_of
from dscheck.traces.events.tagged_values import decode

# All that `EventTranslator` and `RecordedStep` take from an event, apart from its place in a step.
_COMPARED_FIELDS = ("node", "kind", "peer", "action", "arguments", "variables", "before")
_COMPARED_OTHER_FIELDS = ("message", "torn", "observes")
_GROUPING_FIELDS = ("step", "step_of")
# The attributes of `Event` whose entries may be recorded as fields such as `vars.x`.
_OBJECTS = {"vars": "variables", "vars_before": "before", "args": "arguments"}
# The attributes of `Event` for fields of a log that are common names of variables, too.
NATIVE_FIELDS = {name: name for name in ("role", "term", "lock", "key", "value")} | {"hold": "holds"}


def flat_value(event: Event, name: str) -> Any:
    """Return the value of one of `EventClasses.flat_names`, or None if the event lacks it."""
    native = getattr(event, NATIVE_FIELDS[name]) if name in NATIVE_FIELDS else None
    return event.other.get(name) if native is None else native


def fingerprint(value: Any) -> Hashable:
    """Return a key that is equal only for equal values of the same types, so that `1` and `True` differ."""
    try:
        return pickle.dumps(value)
    except pickle.PicklingError, TypeError, AttributeError, RecursionError:
        return object()


def _with_entries(event: Event, dotted: Iterable[str]) -> Event:
    """Copy fields such as `vars.x` into `vars`. If that has `x` already, the entry keeps the whole name."""
    for name in filter(event.other.__contains__, dotted):
        outer, _, inner = name.partition(".")
        entries, value = getattr(event, _OBJECTS[outer]), event.other[name]
        with suppress(ValueError):  # A malformed value matches nothing as it is.
            value = decode(value)
        changes: dict[str, Any] = {_OBJECTS[outer]: {**entries, name if inner in entries else inner: value}}
        event = replace(event, **changes)
    return event


class EventClasses:
    """The events of a trace by class. A class is identified by the index of its first event.

    Attributes:
        names: the variables, parameters and message fields of the spec.
        column: returns a field of each event.
        class_of: the class of each event.
        representatives: the first event of each class, in order of appearance.
        flat_names: the names of the spec that events have as fields of their own, outside `vars` and `args`.
        other_names: the entries of `Event.other` that some event has.
        unused_names: those that the classes do not tell apart, so that nothing compares them.
    """

    def __init__(self, events: Sequence[Event], names: frozenset[str] = frozenset()) -> None:
        self.events = events
        self.names = names
        self.column = cache(partial(column_of, events))
        self._others = column_of(events, "other")
        self.other_names: set[str] = set().union(*self._others)
        columns = list(map(self.column, _COMPARED_FIELDS))
        own = set(names & self.other_names - {*_COMPARED_OTHER_FIELDS, *_GROUPING_FIELDS})
        dotted = sorted(name for name in self.other_names if "." in str(name) and name.partition(".")[0] in _OBJECTS)
        qualified = {name for name in self.other_names - names if str(name).rpartition(".")[2] in names} - {*dotted}
        nodes = set(self.column("node")) if qualified else ()
        own |= {name for name in qualified if name.rpartition(".")[0] in nodes}
        native = {name: column_of(events, attribute) for name, attribute in NATIVE_FIELDS.items() if name in names}
        native = {name: column for name, column in native.items() if column.count(None) < len(column)}
        self.flat_names = tuple(sorted({*own, *native}))
        compared = (*_COMPARED_OTHER_FIELDS, *own, *dotted)
        self.unused_names = self.other_names.difference(compared, _GROUPING_FIELDS)
        columns += [*map(self.other_field, compared), *native.values()]
        # A null differs from a missing field.
        columns += [[name in other for other in self._others] for name in (*own, *dotted, *{ENTRY} & self.other_names)]
        # Readers share the values of equal lines, so most events need no fingerprint of their own.
        shared: dict[tuple[int, ...], int] = {}
        recorded = [column for column in columns if any(map(is_not, column, repeat(None)))]  # at least `node`
        identities = zip(*(map(id, column) for column in recorded), strict=True)
        originals = list(map(shared.setdefault, identities, range(len(events))))
        rows = zip(*(map(column.__getitem__, shared.values()) for column in columns), strict=True)
        first: dict[Hashable, int] = {}
        classes = {at: first.setdefault(fingerprint(row), at) for at, row in zip(shared.values(), rows, strict=True)}
        self.class_of = list(map(classes.__getitem__, originals))
        self.representatives = {index: events[index] for index in first.values()}
        if dotted:
            self.representatives = {at: _with_entries(event, dotted) for at, event in self.representatives.items()}

    def other_field(self, name: str) -> list[Any]:
        """Return one entry of `Event.other` for each event, or None where it is missing."""
        return [other.get(name) for other in self._others] if name in self.other_names else [None] * len(self._others)

    def members(self, classes: Iterable[int]) -> list[int]:
        """Return the indices of the events in some classes."""
        wanted = set(classes)
        return [index for index, event_class in enumerate(self.class_of) if event_class in wanted]
