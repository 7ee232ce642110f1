"""The searches that decide conformance where the known order leaves several interleavings.

One matching execution accepts a trace, so the cheapest search comes first: that of a single interleaving. A rejection
must hold for all interleavings, and is confirmed by a search with partial-order reduction.
"""

from dataclasses import replace
from functools import cached_property

from dscheck.base.wording import counted
from dscheck.model.layout import State
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.columns import TableTooLarge, columns_of
from dscheck.traces.causality.delivery_order import fifo_fault, first_deliveries
from dscheck.traces.causality.happens_before import NoOrder, matching_of
from dscheck.traces.causality.known_order import (
    DECLARE_SKEW,
    IF_CLOCKS_AGREE,
    KnownOrder,
    certain_order,
    is_declared_total,
    known_order,
)
from dscheck.traces.conformance.explanation import NAME, explain_rejection, rejected, violation_finding
from dscheck.traces.conformance.grouping import GroupedSteps
from dscheck.traces.conformance.independence import Independence
from dscheck.traces.conformance.moves import Moves
from dscheck.traces.conformance.properties import Properties
from dscheck.traces.conformance.search import ConformanceSearch, SearchLimitExceeded
from dscheck.traces.conformance.step_order import StepOrder, all_interleavings, one_interleaving
from dscheck.traces.event_descriptions import witness
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, accepted, unconfirmed, unknown

_TOO_MANY = "too many"
_RECORD_MORE = "Record more variables, events or message ids."


class Validation:
    """Decides whether some interleaving of the recorded steps is an execution that satisfies the properties."""

    def __init__(
        self,
        trace: Trace,
        grouped: GroupedSteps,
        moves: Moves,
        properties: Properties,
        initial: list[State],
        effort: int,
    ) -> None:
        """Prepare searches that each visit up to `effort` states per 1,000 recorded steps."""
        self._trace = trace
        self._grouped = grouped
        self._moves = moves
        self._properties = properties
        self._initial = initial
        self._limit = effort * (1 + len(grouped.steps) // 1_000)
        self._independence = Independence(moves.steps.system, grouped.steps, moves.hidden, grouped.links.is_certain)

    def run(self) -> TraceFinding:
        """Return the verdict. If it depends on whether clocks without a declared skew agree, it is unknown."""
        finding = self._by_searches()
        if finding.outcome is not TraceOutcome.ACCEPTED or not self._moves.tags.is_fifo:
            return finding
        return self._overtaking() or finding

    def _overtaking(self) -> TraceFinding | None:
        """Return a rejection if a validated message overtakes another.

        The searches follow the order in which the steps send, and that of the send events may differ from it.
        """
        columns, matching = columns_of(self._trace), matching_of(self._trace)
        messages = first_deliveries(matching)
        if fifo_fault(columns, matching, messages)[0] is None:
            return None
        validated = [index for group in self._grouped.groups.values() for index in group]
        is_validated = np.isin(messages.sends, validated) & np.isin(messages.deliveries, validated)
        if (fault := fifo_fault(columns, matching, messages.selected(np.flatnonzero(is_validated)))[0]) is None:
            return None
        reason = f"the channels of {self._moves.steps.system.protocol} are FIFO, but {fault.reason}"
        return rejected(fault.kind, reason, fault.core, by_timestamps=False)

    def _by_searches(self) -> TraceFinding:
        trace = self._trace
        if is_declared_total(trace) or len({step.first.event.node for step in self._grouped.steps.values()}) == 1:
            finding = _with_basis(self._search(one_interleaving(self._grouped, None)), by_timestamps=False)
            if finding.outcome is TraceOutcome.REJECTED:
                return finding
            return self._contradiction(known_order(trace)) or finding
        order = known_order(trace)
        finding = self._in_order(order)
        # Without the assumption there are only more interleavings, so an acceptance stands.
        if finding.outcome is not TraceOutcome.REJECTED or isinstance(order, NoOrder) or not order.assumes_clocks_agree:
            return finding
        certain = self._in_order(certain_order(trace))
        if certain.outcome is TraceOutcome.REJECTED:
            return certain
        otherwise = "not" if certain.outcome is TraceOutcome.ACCEPTED else "perhaps not"
        problem = f"The trace is rejected {IF_CLOCKS_AGREE}, but {otherwise} in another order of its events."
        return unconfirmed(finding, "no skew", Doubt(Cause.ORDER, problem, DECLARE_SKEW))

    def _in_order(self, order: KnownOrder | NoOrder) -> TraceFinding:
        if (finding := self._contradiction(order)) is not None:
            return finding
        if isinstance(order, NoOrder):  # Nothing is known to be wrong with the steps.
            problem = f"The order of the events is unknown: {order.reason}."
            remedy = "Correct the vector clocks if they are invalid, or else verify a part of the trace."
            return unknown(NAME, "no order", Doubt(Cause.ORDER, problem, remedy))
        return _with_basis(self._in_partial_order(order), by_timestamps=order.times is not None)

    def _contradiction(self, order: KnownOrder | NoOrder) -> TraceFinding | None:
        """Return a rejection if the sources of an order contradict each other. Timestamps need a declared error."""
        if isinstance(order, NoOrder):
            if not order.cycle:
                return None
            events = tuple(witness(self._trace.events[index]) for index in order.cycle)
            return replace(rejected("no order", order.reason, events, by_timestamps=False), events=events)
        certain = certain_order(self._trace) if order.contradiction else order
        if isinstance(certain, KnownOrder) and certain.contradiction:
            events = tuple(witness(self._trace.events[index]) for index in reversed(certain.contradiction))
            reason = f"the events have no order: {certain.describe_contradiction()}"
            return replace(rejected("no order", reason, events), events=events)
        return None

    def _in_partial_order(self, order: KnownOrder) -> TraceFinding:
        finding = None
        if not self._independence.shared:
            finding = self._search(one_interleaving(self._grouped, order))
            is_conclusive = finding.outcome is TraceOutcome.ACCEPTED or (
                not _is_violation(finding) and len(self._eager) == len(self._grouped.steps)
            )
            if is_conclusive:
                return finding
        try:
            return self._in_all_interleavings(all_interleavings(self._grouped, order), finding)
        except TableTooLarge as error:
            return _widened(finding, unknown(NAME, _TOO_MANY, Doubt(Cause.UNFINISHED, f"{error}.", _RECORD_MORE)))

    def _in_all_interleavings(self, lanes: StepOrder, finding: TraceFinding | None) -> TraceFinding:
        """Confirm or refute the finding for one interleaving, if there is one."""
        if finding is None or not _is_violation(finding):
            # This reduction preserves whether the steps match, but not whether the properties hold.
            finding = _widened(finding, self._search(replace(lanes, eager=self._eager)))
            if not _is_violation(finding):
                return finding
        eager = self._independence.eager(self._properties.watched)
        return _widened(finding, self._search(replace(lanes, eager=eager)))

    @cached_property
    def _eager(self) -> set[int]:
        return self._independence.eager()

    def _search(self, order: StepOrder) -> TraceFinding:
        search = ConformanceSearch(self._moves, order, self._properties)
        try:
            found = search.run(self._initial, self._limit)
        except SearchLimitExceeded as limit:
            problem = f"The search explored more than {limit} candidate executions without a result."
            return unknown(NAME, _TOO_MANY, Doubt(Cause.UNFINISHED, problem, _RECORD_MORE))
        if found.steps < order.length:
            finding = explain_rejection(self._trace, search, found)
        else:
            tested = f"{counted(found.steps, 'step')} of {self._moves.steps.system.protocol}"
            finding = violation_finding(self._trace, search, found) or accepted(NAME, tested)
        return replace(finding, counts={"explained": found.steps, "explanations": found.widest})


def _with_basis(finding: TraceFinding, *, by_timestamps: bool) -> TraceFinding:
    return replace(finding, data={**finding.data, "by_timestamps": by_timestamps})


def _is_violation(finding: TraceFinding) -> bool:
    """Return whether all steps match, but a property fails."""
    return finding.outcome is TraceOutcome.REJECTED and "property" in finding.data


def _widened(first: TraceFinding | None, second: TraceFinding) -> TraceFinding:
    """Return the result of a wider search. If it is unknown, keep the explanation that a narrower one found."""
    if second.outcome is not TraceOutcome.UNKNOWN or first is None or first.outcome is not TraceOutcome.REJECTED:
        return second
    problem = "The trace is rejected in the interleavings that were checked, but there are too many to check all."
    return unconfirmed(first, _TOO_MANY, Doubt(Cause.UNFINISHED, problem, second.remedy))
