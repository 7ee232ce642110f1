"""Reordering of logs that ask to be sorted by time or that list the newest line first.

Implicit sequence numbers and operation ids depend on the order, so they are recomputed.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import compress, tee

from dscheck.traces.errors import TraceError
from dscheck.traces.events.arrays import distinct_numbers, groups_of, np
from dscheck.traces.events.event import Event, Fact, Trace, TraceHeader
from dscheck.traces.events.header_fields import header_value
from dscheck.traces.events.packed_events import PackedEvents, at_nodes, marks_of, nodes_in, packed, times_of
from dscheck.traces.logs.meaning.mapping.counted_messages import with_recounted_messages
from dscheck.traces.logs.syntax.fields import EventBuilder
from dscheck.traces.logs.syntax.numbering import in_new_order, lacking_seq
from dscheck.traces.wording.facts import with_facts

MISSING_TIMESTAMP = "the events cannot be sorted by time, because this one has no `ts`"


def newest_first(events: Sequence[Event]) -> bool:
    """Return whether a log is in reverse chronological order.

    No node's timestamps may increase. In addition, either the whole file is non-increasing, or the timestamps
    decrease at every node with several events and there are at least two such nodes.
    """
    return bool(marks_of(events, "time").any()) and _run_backwards((event.node, event.time) for event in events)


def has_reversed_ties(times: Iterable[tuple[str, int | None]]) -> bool:
    """Return whether a stable sort of these nodes and times would leave events of one node with the newest first."""
    first, again = tee(times)
    return _run_backwards(first) and max(Counter(again).values()) > 1


def _run_backwards(times: Iterable[tuple[str, int | None]]) -> bool:
    last: int | None = None
    of_node: dict[str, int] = {}
    several: set[str] = set()
    falling: set[str] = set()
    rises = False
    for node, time in times:
        if time is None:
            continue
        before = of_node.get(node)
        if before is not None:
            if time > before:
                return False
            several.add(node)
            if time < before:
                falling.add(node)
        rises = rises or (last is not None and time > last)
        last = of_node[node] = time
    return len(falling) > 1 and falling == several if rises else bool(falling)


def _first_numbered(events: Sequence[Event], nodes: Collection[str], direction: int) -> Event | None:
    """Return the first event of one of the nodes whose `seq` has risen (1) or fallen (-1) since its previous one."""
    if not nodes:
        return None
    node, seq = packed(events).nodes()[1], packed(events).numbers("seq")
    chosen = np.flatnonzero(at_nodes(events, nodes))
    order = chosen[np.argsort(node[chosen], kind="stable")]
    found = order[1:][(np.sign(np.diff(seq[order])) == direction) & (np.diff(node[order]) == 0)]
    return events[int(found.min())] if len(found) else None


def has_falling_times(trace: Trace) -> bool:
    """Return whether sorting by timestamp would change the order of two events that the trace orders by position."""
    return -1 in _directions(trace.events, by_node=trace.header.order == "per-node")


def _directions(events: Sequence[Event], *, by_node: bool) -> set[int]:
    """Return the signs of the steps from each timestamp to the next, or to the next of its node."""
    timed = marks_of(events, "time")
    times = times_of(events)[timed]
    steps = np.diff(times)
    if by_node:
        nodes = packed(events).nodes()[1][timed]
        order = np.argsort(nodes, kind="stable")
        steps = np.diff(times[order])[np.diff(nodes[order]) == 0]
    return {sign for sign in (-1, 0, 1) if (np.sign(steps) == sign).any()}


def with_oldest_first(trace: Trace) -> Trace:
    """Reverse a fully numbered file with the newest line first. Next to other files, `seq` alone may not order it."""
    events, nodes = trace.events, _fully_numbered(trace)
    if Fact.NEWEST_FIRST in trace.edges.facts or trace.header.order != "per-node" or not _is_reversed(trace):
        return trace
    if not nodes.issuperset(nodes_in(events)) or _first_numbered(events, nodes, 1) is not None:
        return trace
    backwards = packed(events).reordered(np.arange(len(events))[::-1])
    return with_recounted_messages(with_facts(replace(trace, events=backwards), Fact.NEWEST_FIRST))


def against_reversed(traces: Sequence[Trace]) -> Trace | None:
    """Return a file that is read from its first line, if another is read in reverse and `seq` does not settle it."""
    is_reversed = list(map(_is_reversed, traces))
    forwards = [trace for trace, backwards in zip(traces, is_reversed, strict=True) if not backwards]
    is_guessed = any(map(_is_ordered_by_lines, compress(traces, is_reversed)))
    for trace in forwards if len(forwards) < len(traces) else ():
        refutes_guess = is_guessed and _first_numbered(trace.events, _fully_numbered(trace), 1) is not None
        if not header_value(trace.header, "sort") and (refutes_guess or _is_ordered_by_lines(trace)):
            return trace
    for trace in (trace for trace in forwards if header_value(trace.header, "sort")):
        if _directions(trace.events, by_node=True) == {0} and not _fully_numbered(trace):  # Sorting decides nothing.
            lines = (sorted(other.events, key=lambda event: event.place.line) for other in traces)
            return trace if any(map(newest_first, lines)) else None
    return None


def _is_ordered_by_lines(trace: Trace) -> bool:
    """Return whether a node has several events, not all with `seq`."""
    nodes = packed(trace.events).nodes()[1][~at_nodes(trace.events, _fully_numbered(trace))]
    return len(distinct_numbers(nodes)) < len(nodes)


def _is_reversed(trace: Trace) -> bool:
    """Return whether a file is read from its last line, because of its timestamps or of its `seq`."""
    if Fact.NEWEST_FIRST in trace.edges.facts:
        return True
    return _first_numbered(trace.events, _fully_numbered(trace), -1) is not None and newest_first(trace.events)


def _fully_numbered(trace: Trace) -> set[str]:
    return {node for node, lacks_seq in trace.edges.numbered.items() if not lacks_seq}


def in_order_of_time(
    events: Sequence[Event], builder: EventBuilder, header: TraceHeader, *, keeps_direction: bool = False
) -> tuple[Sequence[Event], tuple[Fact, ...]]:
    """Sort or reverse the events if needed, and return them with what was done.

    A node that records `seq` keeps it. A log is not reversed if all events do, or if it declares an order.

    Args:
        keeps_direction: the reader has already put the oldest line first, or the times cannot show the direction.

    Raises:
        TraceError: the header asks for sorting, and an event has no timestamp.
    """
    numbered = builder.numbered_nodes
    if header_value(header, "sort") == "time":
        without = next((event for event in events if event.time is None), None)
        if without is not None:
            raise TraceError(without.place, MISSING_TIMESTAMP)
        times, order, facts = times_of(events), np.arange(len(events)), [Fact.SORTED]
        may_reverse = header.order == "per-node" and not keeps_direction
        if may_reverse and has_reversed_ties((one.node, one.time) for one in events if one.node not in numbered):
            order, facts = order[::-1], [Fact.SORTED, Fact.NEWEST_FIRST]
        order = order[np.argsort(times[order], kind="stable")]
        numbered.update(in_new_order(numbered, packed(events), order))
        events = builder.in_order(packed(events).reordered(order))
        if _first_numbered(events, numbered, -1):
            facts.append(Fact.SEQ_AGAINST_TIMES)
        return events, tuple(facts)
    is_numbered = bool(numbered) and not any(numbered.values()) and numbered.keys() >= set(nodes_in(events))
    if header.order != "per-node" or is_numbered or keeps_direction or not newest_first(events):
        return events, ()
    order = np.arange(len(events))[::-1]
    backwards = packed(events).reordered(order)
    if changed := in_new_order(numbered, packed(events), order):
        if not _recount(backwards, numbered | changed):
            return events, ()
        numbered.update(changed)
    elif _first_numbered(events, numbered, 1) is not None:
        return events, ()
    return builder.in_order(backwards), (Fact.NEWEST_FIRST,)


def _recount(backwards: PackedEvents, numbered: Mapping[str, Sequence[bool]]) -> bool:
    """Recompute the default `seq` of a reversed log. Return False if a recorded one is then too low."""
    names, node = backwards.nodes()
    seq = backwards.numbers("seq").copy()
    for own in groups_of(node, 1):
        if (name := names[node[own[0]]]) not in numbered:
            continue
        is_default = lacking_seq(numbered[name], len(own))
        positions = np.arange(1, len(own) + 1)
        skipped = seq[own] - positions
        if (np.diff(skipped[~is_default], prepend=0) < 0).any():
            return False
        counted = positions + np.maximum.accumulate(np.where(is_default, 0, skipped))
        if (counted < 1).any():  # an overflow
            return False
        seq[own] = counted
    backwards.numbers("seq")[:] = seq
    return True
