"""What the version fields of an event, or of the two ends of an operation, record.

A write is one dot, one vector and one context, each at either end. A delivery is what its send records.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from itertools import compress

from dscheck.traces.causality.versions.comparison import Version, at_most
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import Dot, Event
from dscheck.traces.events.history import READ
from dscheck.traces.events.packed_events import column_of, kinds_of, marks_of
from dscheck.traces.events.recorded_values import frozen

VERSION_FIELDS = ("version", "dot", "context", "siblings")
WRITES = frozenset(
    {"write", "w", "put", "set", "store", "append", "add", "insert", "upsert", "cas", "update", "delete", "remove"}
)


def with_versions(events: Sequence[Event]) -> Marks:
    """Return a mask of the events that have a version field."""
    return np.logical_or.reduce([marks_of(events, name) for name in VERSION_FIELDS])


def ends_disagree(call: Event, end: Event, joined: tuple[Event, Event]) -> bool:
    """Return whether the ends of an operation contradict each other. `joined` are `joined_ends`."""
    if call.key is not None and end.key is not None and frozen(call.key) != frozen(end.key):
        return True
    if call.function and end.function and names_a_write(call.function) != names_a_write(end.function):
        return True
    if not any(is_write(one, {}) for one in joined):
        stored = (Version(one) if isinstance(one, Mapping) else Version({}, one) for one in call.siblings or ())
        return end.context is not None and not all(at_most(one, Version(end.context)) for one in stored)
    vectors = [Version(one.version) for one in (call, end) if one.version is not None]
    if call.dot and end.dot and call.dot != end.dot:
        return True
    dot = call.dot or end.dot
    if len({nonzero(one.vector) for one in vectors}) > 1 or (dot and not all(one.knows(dot) for one in vectors)):
        return True
    return call.context is not None and end.context is not None and nonzero(call.context) != nonzero(end.context)


def joined_ends(call: Event, end: Event) -> tuple[Event, Event]:
    """Give each end of an operation the function, the key and, for a write, the dot and the context of the other."""
    call, end = (
        replace(one, function=one.function or other.function, key=other.key if one.key is None else one.key)
        for one, other in ((call, end), (end, call))
    )
    context = call.context if end.context is None else end.context
    if call.context is not None and end.context is not None:  # The writer had read both.
        context = {**end.context, **{node: n for node, n in call.context.items() if n > end.context.get(node, 0)}}
    version = version_of(call)
    if end.version is not None and call.dot is not None and is_write(call, {}):
        end = replace(end, dot=end.dot or call.dot)
    if is_write(end, {}):
        end = replace(end, context=context)
    is_same = end.version is None or nonzero(end.version) == nonzero(call.version or {})
    if is_same and version is not None and (end.dot is None or version.knows(end.dot)):
        is_returned = call.context is not None and at_most(version, Version(end.context or {}))
        written = replace(call, context=call.context if is_returned else context, dot=call.dot or end.dot)
        call = written if is_write(written, {}) else call
    return call, end


def version_of(event: Event) -> Version | None:
    """Return the version that an event writes, reads, sends or stores."""
    if event.dot is None:
        return None if event.version is None else Version(event.version)
    return Version(read_before(event, event.dot), event.dot)


def version_entries(event: Event) -> list[Dot]:
    """Return the replica and the number of each entry in any version of an event."""
    found: list[Dot] = []
    for version in (event.version, event.context, event.dot, *(event.siblings or ())):
        if isinstance(version, tuple):
            found.append(version)
        elif version is not None:
            found += version.items()
    return found


def sibling_dots(event: Event) -> list[Dot]:
    """Return those siblings of an event that are dots."""
    return [sibling for sibling in event.siblings or () if isinstance(sibling, tuple)]


def read_before(event: Event, dot: Dot) -> Mapping[str, int]:
    """Return the context that an event records for a dot, or else the rest of its vector."""
    if event.dot is not None and (context := context_of_dot(event)) is not None:
        return context
    node, number = dot
    vector = event.version or {}
    return {**vector, node: number - 1} if vector.get(node, 0) == number else vector


def context_of_dot(event: Event) -> Mapping[str, int] | None:
    """Return the context of an event, unless a read returns it to its client."""
    return None if returns_context(event) else event.context


def returns_context(event: Event) -> bool:
    """Whether the context of a read is the one for the client. One that lacks the dot is that of its write.

    If the context includes the dot, an operation with an unknown `f` counts as a read too. An acceptance names it.
    """
    if event.context is None:
        return False
    if event.dot is None:
        return names_a_read(event.function)
    is_unknown = event.function is not None and event.kind not in ("send", "recv") and not names_a_write(event.function)
    return (is_unknown or names_a_read(event.function)) and Version(event.context).knows(event.dot)


def is_write(event: Event, seen: Mapping[str, int]) -> bool:
    """Return whether an event writes a version, given the largest entries that its node has seen."""
    if event.kind == "recv" or (event.version is None and event.dot is None):
        return False
    if event.function is not None:
        return names_a_write(event.function)
    if event.dot is not None:
        return event.kind != "send" or (event.dot[0] == event.node and event.dot[1] > seen.get(event.node, 0))
    return (event.version or {}).get(event.node, 0) > seen.get(event.node, 0)


def nonzero(version: Mapping[str, int]) -> frozenset[tuple[str, int]]:
    """Return the entries of a vector that count a write."""
    return frozenset((node, count) for node, count in version.items() if count)


@lru_cache
def names_a_write(function: str | None) -> bool:
    """Return whether `f` denotes a write."""
    return (function or "").lstrip(":").casefold() in WRITES


@lru_cache
def names_a_read(function: str | None) -> bool:
    """Return whether `f` denotes a read."""
    return (function or "").lstrip(":").casefold() in READ


def unknown_functions(events: Sequence[Event], invocations: Mapping[int, int]) -> list[str]:
    """Return the names in `f` of versioned events that denote neither a write nor a read. They are taken for reads."""
    marked = with_versions(events) & ~kinds_of(events, ("recv",))
    completions, calls = list(invocations), list(invocations.values())
    marked[calls] = marked[completions] = marked[calls] | marked[completions]
    recorded = set(compress(column_of(events, "function"), marked))
    names = {name.lstrip(":") or f'"{name}"' for name in recorded if name is not None}
    return sorted(name for name in names if name.casefold() not in WRITES | READ)
