"""The vector clocks of a trace: validates those that it records, and reconstructs those that it does not."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.traces.causality.columns import Columns, TableTooLarge, columns_of, require_memory
from dscheck.traces.causality.happens_before import (
    NoOrder,
    check_recorded_vectors,
    happens_before,
    may_receive,
    program_order,
    with_messages,
)
from dscheck.traces.causality.messages import Matching
from dscheck.traces.causality.vector_merges import Merges
from dscheck.traces.causality.vector_rules import (
    VectorFault,
)
from dscheck.traces.causality.vector_sums import clock_sum
from dscheck.traces.errors import TraceError
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.event import Event, Place, Trace
from dscheck.traces.events.packed_events import marks_of
from dscheck.traces.finding import Fault, Witness
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import placed, witness

_MAX_CLOCKS_FOR_HINT = 50_000  # Finding an earlier wrong merge copies the clocks, and cannot change the verdict.

# For each kind of fault: the reason, and how the expected value bounds the entry.
_EXPLANATIONS = {
    FindingKind.GAP: ("with {found} as its own entry, but the recorded events of {node} account for {expected}", ""),
    FindingKind.DUPLICATE: ("and leaves its own entry at {found}, but should increase it", ""),
    FindingKind.BACKWARDS: (
        "and lowers the entry of {node} to {found}, but an entry should never decrease",
        "at least ",
    ),
    FindingKind.DANGLING_REFERENCE: (
        "with {found} as the entry of {node}, but {node} itself only counts to {expected}",
        "at most ",
    ),
    FindingKind.CYCLE: ("after {other}, which knows event {found} of {node}: each would come before the other", ""),
    FindingKind.NOT_CAUSALLY_CLOSED: (
        "with {found} as the entry of {node}, but should have at least {expected}, as at {place}",
        "at least ",
    ),
    FindingKind.KNOWS_TOO_MUCH: (
        "with {found} as the entry of {node}, but what it has received explains only {expected}",
        "",
    ),
}


@record
class ClockResult:
    """The result of checking the vector clocks of a trace.

    Attributes:
        deliveries: the number of deliveries that have a clock and a known send.
        unexplained: in a trace with message ids, the number of clocks that grew although their source is not known.
    """

    fault: Fault | None
    deliveries: int = 0
    unexplained: int = 0


class _WrongMerge(NamedTuple):
    """The column of a node, the row of a delivery, and the clock that the delivery should have."""

    node: int
    delivery: int
    expected: Numbers


def check_vector_clocks(trace: Trace, matching: Matching) -> ClockResult:
    """Check all vector clocks of a trace.

    Raises:
        TableTooLarge: the clocks do not fit in memory.
    """
    columns = columns_of(trace)
    stamped = marks_of(trace.events, "vector")
    rows = np.flatnonzero(stamped[columns.index])
    require_memory(len(rows), len(columns.nodes))
    if (fault := check_recorded_vectors(trace).fault) is not None:
        other = int(rows[fault.other]) if fault.other >= 0 else -1
        explained = _explained(columns, matching, rows, replace(fault, row=int(rows[fault.row]), other=other))
        if fault.kind == FindingKind.NOT_CAUSALLY_CLOSED or len(rows) <= _MAX_CLOCKS_FOR_HINT:
            explained = _with_first_wrong_merge(trace, matching, rows, fault.row, explained)
        deliveries = stamped[matching.send_of.deliveries].sum() + stamped[list(matching.candidates)].sum()
        return ClockResult(explained, int(deliveries))
    merges = Merges(trace, matching)
    fault = merges.first_fault()
    unexplained = merges.count_unexplained() if matching.send_of or matching.candidates else 0
    found = _disagreement(trace, rows, matching) if fault is None else _explained(columns, matching, rows, fault)
    return ClockResult(found, merges.count_deliveries(), unexplained)


def _with_first_wrong_merge(trace: Trace, matching: Matching, rows: Numbers, offender: int, fault: Fault) -> Fault:
    """Add the delivery at which a clock first departs from the maximum of the previous clock and the received one.

    It is one of the offender's node, or else one that the offender's clock counts. `rows` have a clock, and `offender`
    is an index into them.
    """
    columns = columns_of(trace)
    past = columns.recorded_vectors[offender]
    wrong = [one for one in _wrong_merges(trace, matching, rows) if one.expected[one.node] <= past[one.node]]
    if not wrong:
        return fault
    first = min(wrong, key=lambda one: (one.node != columns.node[rows[offender]], one.expected.sum()))
    if first.delivery == rows[offender]:
        return fault
    delivery = columns.event(first.delivery)
    heading = f"The first wrong merge is where {placed(delivery)}:"
    reason = "\n".join((fault.reason, heading, *clock_sum(columns, matching, first.delivery)))
    is_part_of_proof = fault.kind == FindingKind.NOT_CAUSALLY_CLOSED
    if not is_part_of_proof or any(one.place == delivery.place for one in fault.core):
        return replace(fault, reason=reason)
    return Fault(fault.kind, reason, (*fault.core, witness(delivery, "first wrong merge")))


def _wrong_merges(trace: Trace, matching: Matching, rows: Numbers) -> Iterator[_WrongMerge]:
    """Yield the first wrong merge of each node, among the deliveries for which all three clocks are recorded."""
    columns = columns_of(trace)
    clocks = columns.recorded_vectors
    clock_of = np.full(len(columns.index), -1)
    clock_of[rows] = np.arange(len(rows))
    send_of = np.full(len(columns.index), -1)
    send_of[columns.row[matching.send_of.deliveries]] = columns.row[matching.send_of.sends]
    is_comparable = (send_of >= 0) & (clock_of >= 0) & (clock_of[send_of] >= 0)
    for node, (start, end) in enumerate(pairwise(columns.starts)):
        own = start + np.flatnonzero(is_comparable[start:end])
        own = own[(own == start) | (clock_of[own - 1] >= 0)]
        found = clocks[clock_of[own]]
        previous = clocks[clock_of[own - 1]] * (own > start)[:, None]
        expected = np.maximum(previous, clocks[clock_of[send_of[own]]])
        expected[:, node] = found[:, node]
        follows = found[:, node] == previous[:, node] + 1  # Otherwise a missing event may explain the difference.
        for at in np.flatnonzero(follows & (found != expected).any(axis=1))[:1]:
            yield _WrongMerge(node, int(own[at]), expected[at].copy())


def _disagreement(trace: Trace, rows: Numbers, matching: Matching) -> Fault | None:
    """Find two clocks that need different numbers for the events of a node that have no clock. `rows` have one.

    If all deliveries in its past have a known send, each entry of a clock is the own entry of the last event of that
    node in this past. Own entries grow by 0 or 1 per event, and by 1 at an event with a clock.
    """
    columns = columns_of(trace)
    if trace.header.gaps or marks_of(trace.events, "vector")[matching.send_of.sends].all():
        return None
    order = with_messages(program_order(columns), matching.send_of)
    if isinstance(order, NoOrder):
        if order.cycle:  # It is reported later.
            return None
        raise TableTooLarge(order.reason)
    is_blind = may_receive(trace)
    is_blind[matching.send_of.deliveries] = False
    counts = order.known[rows]
    counts[order.greatest_in_past(is_blind[columns.index].astype(np.int8))[rows] > 0] = 0
    counts[np.arange(len(counts)), columns.node[rows]] = columns.rank()[rows] - 1
    at, node = np.nonzero(counts)
    row = columns.starts[node] + counts[at, node] - 1
    number = columns.recorded_vectors[at, node] - (node == columns.node[rows[at]])
    ranked = np.lexsort((number, row))
    steps = np.diff(number[ranked])
    for wrong in np.flatnonzero((np.diff(node[ranked]) == 0) & ((steps < 0) | (steps > np.diff(row[ranked]))))[:1]:
        pair = ranked[wrong : wrong + 2]
        events = [columns.event(int(one)) for one in rows[at[pair]]]
        name = columns.nodes[node[pair[0]]]
        needs = [f"{name}: {number[one]} for {placed(columns.event(int(row[one])))}" for one in pair]
        reason = (
            f"the clock of {placed(events[1])} needs the entry {needs[1]}, but that of {placed(events[0])} needs "
            f"{needs[0]}; no clocks for the events of {name} that lack one fit both"
        )
        return Fault(FindingKind.KNOWS_TOO_MUCH, reason, tuple(map(witness, reversed(events))))
    return None


def _explained(columns: Columns, matching: Matching, rows: Numbers, fault: VectorFault) -> Fault:
    """Describe a fault by its event, the one that it conflicts with, and the one that its clock should count."""
    node, offender = columns.nodes[fault.column], columns.event(fault.row)
    template, bound = _EXPLANATIONS[fault.kind]

    def with_entry(event: Event, remark: str = "") -> Witness:
        return witness(event, "" if event.vector is None else f"{node}: {event.vector.get(node, 0)}{remark}")

    core = [with_entry(offender, "" if fault.kind == FindingKind.CYCLE else f", expected {bound}{fault.expected}")]
    if fault.kind == FindingKind.KNOWS_TOO_MUCH and fault.row not in columns.starts:
        core.append(with_entry(columns.event(fault.row - 1)))
    if fault.other >= 0:
        core.append(with_entry(columns.event(fault.other)))
    place = core[-1].place
    other = f"{core[-1].text} ({place})"
    is_counted = (columns.node[rows] == fault.column) & (columns.recorded_vectors[:, fault.column] == fault.expected)
    refers_to_event = fault.kind in (FindingKind.NOT_CAUSALLY_CLOSED, FindingKind.DANGLING_REFERENCE)
    for row in rows[is_counted & refers_to_event].tolist():
        role = "missing from its past" if fault.kind == FindingKind.NOT_CAUSALLY_CLOSED else f"the last event of {node}"
        if row != fault.other:
            core.append(witness(columns.event(row), role))
    reason = template.format(node=node, found=fault.found, expected=fault.expected, other=other, place=place)
    is_message = offender.kind in ("send", "recv") and offender.msg is not None
    deed = placed(offender) if is_message else f"{offender.node} logs an event ({offender.place})"
    lines = (f"{deed} {reason}", *clock_sum(columns, matching, fault.row, fault.other))
    return Fault(fault.kind, "\n".join(lines), tuple(core))


def with_vector_clocks(trace: Trace) -> Trace:
    """Return the trace with a vector clock on every event.

    The trace is unchanged if it already has them. It is also unchanged if nothing relates its nodes, because
    clocks would claim that they never communicated.

    Raises:
        TraceError: the trace has a causal cycle, or the clocks do not fit in memory.
    """
    if all(event.vector is not None for event in trace.events):
        return trace
    order = happens_before(trace)
    if isinstance(order, NoOrder):
        help_text = "dscheck verify --checks causality shows the location"
        raise TraceError(Place(trace.name, 0), f"vector clocks cannot be computed: {order.reason}", help_text)
    if order.basis == "program order" and len(order.columns.nodes) > 1:
        return trace
    names = order.columns.nodes
    stamped = []
    for event, row in zip(trace.events, order.columns.row.tolist(), strict=True):
        clock = {name: count for name, count in zip(names, order.known[row].tolist(), strict=True) if count}
        stamped.append(replace(event, vector=clock))
    return replace(trace, events=tuple(stamped))
