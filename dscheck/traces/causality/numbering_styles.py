"""Recognizes sequence numbers that count otherwise than the native format, in which each node counts from 1.

Many programs count from 0, or use one counter for all nodes. A header states the native style, so it ends the doubt.
"""

from dataclasses import replace

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.history_order import is_numbered_consecutively
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import ZERO_SEQ, packed


def with_native_numbers(trace: Trace) -> Trace:
    """Convert numbers that start at 0, and those of a shared counter that skips none."""
    if trace.has_header or is_numbered_consecutively(trace):
        return trace
    return _counted_by_node(_counted_from_one(trace))


def may_share_a_counter(trace: Trace) -> bool:
    """Return whether one counter for several nodes could explain the numbers that each of them skips."""
    events = packed(trace.events)
    are_distinct = np.diff(np.sort(events.numbers("seq"))).all()
    has_several_nodes = len(events.nodes()[0]) > 1
    return bool(not trace.has_header and has_several_nodes and _at_numbered_nodes(trace).all() and are_distinct)


def _counted_from_one(trace: Trace) -> Trace:
    events = packed(trace.events)
    is_zero = np.array([value in ZERO_SEQ for value in events.field_values("seq")], bool)
    if not is_zero.any():
        return trace
    numbers = np.where(is_zero, 1, events.numbers("seq") + _at_numbered_nodes(trace))
    names, node = events.nodes()
    numbered = {**trace.edges.numbered, **{names[code]: () for code in node[is_zero].tolist()}}
    return _renumbered(replace(trace, edges=replace(trace.edges, numbered=numbered)), numbers, "from 0")


def _counted_by_node(trace: Trace) -> Trace:
    columns = columns_of(trace)
    numbers = columns.events.numbers("seq")[columns.index]
    is_gapless = (np.diff(np.sort(numbers)) == 1).all()
    nodes_take_turns = ((np.diff(numbers) > 1) & (np.diff(columns.node) == 0)).any()
    if not (is_gapless and may_share_a_counter(trace) and (numbers.min() == 1 or nodes_take_turns)):
        return trace
    ranks = np.arange(len(numbers)) - columns.starts[columns.node]
    return _renumbered(trace, ranks[columns.row] + 1, "the events of all nodes together")


def _at_numbered_nodes(trace: Trace) -> Marks:
    """Mark the events of the nodes that record `seq`. The readers supply the numbers of the others."""
    names, node = packed(trace.events).nodes()
    marks: Marks = np.array([name in trace.edges.numbered for name in names], bool)[node]
    return marks


def _renumbered(trace: Trace, numbers: Numbers, style: str) -> Trace:
    events = packed(trace.events).changed(seq=numbers.tolist())
    events.drop_field("seq")
    assumption = Assumption(AssumptionKind.READING, f"`seq` counts {style}.", EVERY_SUBJECT)
    return replace(trace, events=events, notes=(*trace.notes, assumption))
