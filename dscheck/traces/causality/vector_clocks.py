"""Validation of the vector clocks of a trace, with a small core of events for each error."""

from dataclasses import replace

from dscheck.base.record import record
from dscheck.traces.causality.columns import Columns, TableTooLarge, columns_of, require_memory
from dscheck.traces.causality.happens_before import (
    NoOrder,
    check_recorded_vectors,
    may_receive,
    program_order,
    with_messages,
)
from dscheck.traces.causality.messages import Matching
from dscheck.traces.causality.vector_merges import Merges
from dscheck.traces.causality.vector_rules import (
    BACKWARDS,
    CYCLE,
    DANGLING,
    DUPLICATE,
    GAP,
    NOT_CLOSED,
    TOO_MUCH,
    VectorFault,
    VectorResult,
)
from dscheck.traces.event_descriptions import described, placed, witness
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import marks_of
from dscheck.traces.finding import Fault, Witness


@record
class _Clocks:
    """The vector clocks of a trace, by the rows of its columns."""

    columns: Columns
    rows: Numbers  # those that have a clock

    def event(self, row: int) -> Event:
        return self.columns.event(row)

    def entry(self, row: int, column: int) -> int | None:
        vector = self.event(row).vector
        return None if vector is None else vector.get(self.columns.nodes[column], 0)

    def witness(self, row: int, column: int) -> Witness:
        """Present an event with one entry of its clock, if it has one."""
        entry = self.entry(row, column)
        return witness(self.event(row), "" if entry is None else f"{self.columns.nodes[column]}: {entry}")

    def numbered(self, column: int, number: int) -> Event | None:
        """Return the event of a node whose own entry is `number`."""
        start, end = self.rows.searchsorted(self.columns.starts[column : column + 2])
        own = self.columns.recorded_vectors[start:end, column]
        at = int(own.searchsorted(number))
        return self.event(int(self.rows[start + at])) if at < len(own) and own[at] == number else None


@record
class ClockResult:
    """The result of checking the vector clocks of a trace.

    Attributes:
        matrix: the result for the clocks by themselves.
        deliveries: the number of deliveries that have a clock and a known send.
        unexplained: in a trace with message ids, the number of clocks that grew although their source is not known.
    """

    fault: Fault | None
    matrix: VectorResult
    deliveries: int = 0
    unexplained: int = 0


def check_vector_clocks(trace: Trace, matching: Matching) -> ClockResult:
    """Check all vector clocks of a trace.

    Raises:
        TableTooLarge: the clocks do not fit in memory.
    """
    columns = columns_of(trace)
    stamped = marks_of(trace.events, "vector")
    clocks = _Clocks(columns, np.flatnonzero(stamped[columns.index]))
    require_memory(len(clocks.rows), len(columns.nodes))
    matrix = check_recorded_vectors(trace)
    if (fault := matrix.fault) is not None:
        other = int(clocks.rows[fault.other]) if fault.other >= 0 else -1
        explained = _explained(clocks, replace(fault, row=int(clocks.rows[fault.row]), other=other))
        deliveries = stamped[matching.send_of.deliveries].sum() + stamped[list(matching.candidates)].sum()
        return ClockResult(explained, matrix, int(deliveries))
    merges = Merges(trace, matching)
    fault = merges.first_fault()
    unexplained = merges.count_unexplained() if matching.send_of or matching.candidates else 0
    found = _disagreement(trace, clocks, matching) if fault is None else _explained(clocks, fault)
    return ClockResult(found, matrix, merges.count_deliveries(), unexplained)


def _disagreement(trace: Trace, clocks: _Clocks, matching: Matching) -> Fault | None:
    """Find two clocks that need different numbers for the events of a node that have no clock.

    If all deliveries in its past have a known send, each entry of a clock is the own entry of the last event of that
    node in this past. Own entries grow by 0 or 1 per event, and by 1 at an event with a clock.
    """
    columns = clocks.columns
    if trace.header.gaps or marks_of(trace.events, "vector")[matching.send_of.sends].all():
        return None
    order = with_messages(program_order(columns), matching.send_of)
    if isinstance(order, NoOrder):
        if order.cycle:  # It is reported later.
            return None
        raise TableTooLarge(order.reason)
    is_blind = may_receive(trace)
    is_blind[matching.send_of.deliveries] = False
    counts = order.known[clocks.rows]
    counts[order.greatest_in_past(is_blind[columns.index].astype(np.int8))[clocks.rows] > 0] = 0
    counts[np.arange(len(counts)), columns.node[clocks.rows]] = columns.rank()[clocks.rows] - 1
    at, node = np.nonzero(counts)
    row = columns.starts[node] + counts[at, node] - 1
    number = columns.recorded_vectors[at, node] - (node == columns.node[clocks.rows[at]])
    ranked = np.lexsort((number, row))
    steps = np.diff(number[ranked])
    for wrong in np.flatnonzero((np.diff(node[ranked]) == 0) & ((steps < 0) | (steps > np.diff(row[ranked]))))[:1]:
        pair = ranked[wrong : wrong + 2]
        events = [clocks.event(int(one)) for one in clocks.rows[at[pair]]]
        name = columns.nodes[node[pair[0]]]
        needs = [f"{name}: {number[one]} for {placed(columns.event(int(row[one])))}" for one in pair]
        reason = (
            f"the clock of {placed(events[1])} needs the entry {needs[1]}, but that of {placed(events[0])} needs "
            f"{needs[0]}; no clocks for the events of {name} that lack one fit both"
        )
        return Fault(TOO_MUCH, reason, tuple(map(witness, reversed(events))))
    return None


def _explained(clocks: _Clocks, fault: VectorFault) -> Fault:
    reason, core = {
        GAP: _gap,
        DUPLICATE: _gap,
        BACKWARDS: _backwards,
        DANGLING: _dangling,
        CYCLE: _cycle,
        NOT_CLOSED: _not_closed,
        TOO_MUCH: _too_much,
    }[fault.kind](clocks, fault, clocks.event(fault.row), clocks.columns.nodes[fault.column])
    return Fault(fault.kind, reason, core)


_Explanation = tuple[str, tuple[Witness, ...]]


def _numbered(event: Event) -> str:
    """Describe an event together with the number by which clocks refer to it."""
    number = None if event.vector is None else event.vector.get(event.node, 0)
    is_named = number is None or described(event) == f"{event.node} event {number}"
    return placed(event) + ("" if is_named else f", event {number} of {event.node}")


def _gap(clocks: _Clocks, fault: VectorFault, offender: Event, _: str) -> _Explanation:
    reason = f"{placed(offender)}: its own entry is {fault.found}, but "
    if fault.other < 0:
        reason += f"it is the first event of {offender.node} in the trace and must be 1"
        return reason, (witness(offender, f"{offender.node}: {fault.found}, expected 1"),)
    if (own := clocks.entry(fault.other, fault.column)) is None:
        reason += f"it can be at most {fault.expected}"
    else:
        reason += f"the event of {offender.node} before it has {own}, so it must be {fault.expected}"
    reason += "; events between them are missing" if fault.kind == GAP else ""
    return reason, (clocks.witness(fault.row, fault.column), clocks.witness(fault.other, fault.column))


def _backwards(clocks: _Clocks, fault: VectorFault, offender: Event, entry: str) -> _Explanation:
    if fault.other < 0:
        return f"{placed(offender)}: entry {entry} is {fault.found}, which is negative", (witness(offender),)
    had = clocks.entry(fault.other, fault.column)
    reason = (
        f"{placed(offender)}: entry {entry} is {fault.found}, but the event of {offender.node} before it has {had} "
        "already; clock entries never decrease"
    )
    return reason, (clocks.witness(fault.row, fault.column), clocks.witness(fault.other, fault.column))


def _dangling(clocks: _Clocks, fault: VectorFault, offender: Event, entry: str) -> _Explanation:
    has = f"{entry} has {fault.expected} events" if fault.expected else f"no event of {entry} is"
    if fault.expected < np.diff(clocks.columns.starts)[fault.column]:
        has = f"the clock of {entry} counts at most {fault.expected}"
    core = [witness(offender, f"knows event {fault.found} of {entry}")]
    if fault.expected:
        core.append(
            witness(clocks.event(int(clocks.columns.starts[fault.column + 1]) - 1), f"the last event of {entry}")
        )
    return f"{placed(offender)} knows event {fault.found} of {entry}, but {has} in the trace", tuple(core)


def _cycle(clocks: _Clocks, fault: VectorFault, offender: Event, _: str) -> _Explanation:
    other = clocks.event(fault.other)
    reason = (
        f"{placed(offender)} comes after {_numbered(other)}; but that one knows {offender.node} "
        f"up to its event {fault.found}, and this is event {fault.expected + 1}: each would come before the other"
    )
    own = witness(offender, f"is event {fault.expected + 1} of {offender.node}")
    return reason, (own, witness(other, f"knows event {fault.found} of {offender.node}"))


def _not_closed(clocks: _Clocks, fault: VectorFault, offender: Event, entry: str) -> _Explanation:
    through = clocks.event(fault.other)
    missing = clocks.numbered(fault.column, fault.expected)
    core = [
        witness(offender, f"{entry}: {fault.found}, expected at least {fault.expected}"),
        witness(through, f"{entry}: {fault.expected}"),
    ]
    what = f"event {fault.expected} of {entry}"
    if missing is not None:
        core.append(witness(missing, "missing from its past"))
        what += f" ({missing.place})"
    reason = (
        f"{placed(offender)} comes after {_numbered(through)}, which knows {what}; but its "
        f"own clock knows {entry} only up to {fault.found}: {what} is missing from its past"
    )
    return reason, tuple(core)


def _too_much(clocks: _Clocks, fault: VectorFault, offender: Event, entry: str) -> _Explanation:
    core = [witness(offender, f"{entry}: {fault.found}, expected {fault.expected}")]
    if fault.row not in clocks.columns.starts:
        core.append(clocks.witness(fault.row - 1, fault.column))
    sources = "it received nothing, and its earlier events explain"
    if fault.other >= 0:
        core.append(clocks.witness(fault.other, fault.column))
        sources = f"its earlier events and the message sent at {core[-1].place} explain"
    reason = f"{placed(offender)} knows too much: entry {entry} is {fault.found}, but {sources} only {fault.expected}"
    return reason, tuple(core)
