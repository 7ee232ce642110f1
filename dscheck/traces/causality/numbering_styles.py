"""Recognizes sequence numbers that count otherwise than the native format, in which each node counts from 1.

Many programs count from 0, use one counter for all nodes, or number their packets or the slots of a replicated log.
A header states the native style, so it ends the doubt.
"""

from collections import defaultdict
from dataclasses import replace

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.history_order import is_numbered_consecutively
from dscheck.traces.causality.versions.records import VERSION_FIELDS
from dscheck.traces.events.arrays import Marks, Numbers, np, occurrence_numbers
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import ZERO_SEQ, kinds_of, packed
from dscheck.traces.logs.syntax.fields import KIND_SYNONYMS

_MIN_STEPS = 4  # A shorter log may have lost every second line.
_MIN_RECEIVES = 2  # A single one may have the number of its send by chance.
# With one of these, a check depends on the order that `seq` states. A slot often has a term, or view, beside it.
_ORDERED_FIELDS = ("msg", "vector", "lamport", "hybrid", *VERSION_FIELDS, "lock", "role", "action")


def with_native_numbers(trace: Trace) -> Trace:
    """Convert numbers that start at 0, those of a shared counter that skips none, and those of other things."""
    if trace.has_header or is_numbered_consecutively(trace):
        return trace
    if style := _foreign_style(trace):
        return _renumbered(trace, occurrence_numbers(packed(trace.events).nodes()[1]), style)
    return _counted_by_node(_counted_from_one(trace))


def may_share_a_counter(trace: Trace) -> bool:
    """Return whether one counter for several nodes could explain the numbers that each of them skips."""
    events = packed(trace.events)
    are_distinct = np.diff(np.sort(events.numbers("seq"))).all()
    has_several_nodes = len(events.nodes()[0]) > 1
    return bool(not trace.has_header and has_several_nodes and _at_numbered_nodes(trace).all() and are_distinct)


def _foreign_style(trace: Trace) -> str:
    """Return what `seq` counts if the log shows that it is no number of an event, and otherwise an empty string."""
    if trace.header.gaps or not _at_numbered_nodes(trace).all():
        return ""
    events = packed(trace.events)
    is_zero = np.array([value in ZERO_SEQ for value in events.field_values("seq")], bool)
    numbers = np.where(is_zero, 0, events.numbers("seq"))
    _, node = events.nodes()
    order = np.lexsort((numbers, node))
    steps = np.diff(numbers[order])[np.diff(node[order]) == 0]
    if len(steps) >= _MIN_STEPS and not (steps == 1).any() and not may_share_a_counter(trace):
        return "something else than events, since no node has two consecutive numbers"
    if (steps == 0).any() and _has_only_seq(trace) and _is_shared_by_nodes(numbers, node):
        return "slots of a replicated log, since each is on several lines and nodes"
    # If no number is missing, only times can tell reordered packets from reordered lines.
    may_be_shuffled = (steps == 1).all() and not _are_in_order_of_time(trace)
    if not may_be_shuffled and _receives_repeat_sends(trace, numbers.tolist()):
        return "messages, since each receive repeats the number of its send"
    return ""


def _has_only_seq(trace: Trace) -> bool:
    """Return whether a trace is a service log whose lines are events only because they have a `seq`."""
    events = packed(trace.events)
    has_other_field = any(events.marks(name).any() for name in _ORDERED_FIELDS)
    return trace.format == "log" and not has_other_field and bool(kinds_of(events, ("internal",)).all())


def _is_shared_by_nodes(numbers: Numbers, node: Numbers) -> bool:
    """Return whether two nodes have the same number."""
    order = np.argsort(numbers, kind="stable")
    return bool(((np.diff(numbers[order]) == 0) & (np.diff(node[order]) != 0)).any())


def _are_in_order_of_time(trace: Trace) -> bool:
    events = packed(trace.events)
    _, node = events.nodes()
    order = np.argsort(node, kind="stable")
    steps = np.diff(events.numbers("time")[order])[np.diff(node[order]) == 0]
    return bool(events.marks("time").all() and (steps > 0).all())


def _receives_repeat_sends(trace: Trace, numbers: list[int]) -> bool:
    """Return whether each receive has the number of another node's send, and of the same message if it names one."""
    events = packed(trace.events)
    senders: defaultdict[tuple[int, str | None], set[str]] = defaultdict(set)
    received = []
    columns = map(events.column, ("kind", "action", "node", "msg"))
    for number, kind, action, node, message in zip(numbers, *columns, strict=True):
        direction = kind if kind != "internal" else KIND_SYNONYMS.get(str(action).lower())
        if direction == "send":
            senders[number, message].add(node)
        elif direction == "recv":
            received.append((node, (number, message)))
    return len(received) >= _MIN_RECEIVES and all(senders[message] - {node} for node, message in received)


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
    return _renumbered(trace, columns.rank()[columns.row], "the events of all nodes together")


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
