"""Reconciles the results by two times of each line: a counter such as `ts=17`, and the logger's timestamp.

The counter is the better clock if it is a simulated time, and no clock at all if it is Lamport's. A log does not say
which it is, so a verdict stands only if the other time does not contradict it.
"""

from dataclasses import replace
from itertools import pairwise

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.durations import has_unit
from dscheck.traces.events.event import Fact, Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, doubted
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceResult

_REMEDY = "Pass --mapping with a file that says `ts = {key}` if `ts` is a logical clock, or `ts = ts` if it is a time."


def needs_line_times(trace: Trace, options: VerifyOptions) -> bool:
    """Return whether a run must be read again with the logger's times."""
    if Fact.BY_LINE_TIMES in trace.edges.facts:  # What one file has shown holds for the others.
        return len(trace.files) > 1
    # A duration without a unit counts in ticks, and so declares that they measure time.
    counts_ticks = any(not has_unit(duration) for duration in options.durations().values())
    return Fact.BY_COUNTER in trace.edges.facts and not counts_ticks


def reconciled(counted: Trace, by_counter: TraceResult, dated: Trace, by_logger: TraceResult) -> TraceResult:
    """Return the result of a run, given its trace and its result by each time."""
    is_unfinished = any(finding.cause is Cause.UNFINISHED for finding in by_logger.findings)
    if is_unfinished and by_counter.outcome is TraceOutcome.ACCEPTED:
        return by_logger
    if by_logger.outcome in (by_counter.outcome, TraceOutcome.UNKNOWN):
        return by_counter
    # The logger may accept only because its times tie, as they do in a fast simulation.
    if by_logger.outcome is TraceOutcome.ACCEPTED and _keeps_order(counted, dated):
        return by_counter
    if by_counter.outcome is TraceOutcome.UNKNOWN:
        return by_logger
    rejected = by_logger
    problem = "violated by the logger's timestamps, but not by the field `ts`"
    if by_counter.outcome is TraceOutcome.REJECTED:
        rejected = by_counter
        problem = "violated by the field `ts`, but not by the logger's timestamps"

    def withdrawn(finding: TraceFinding) -> TraceFinding:
        if finding.outcome is not TraceOutcome.REJECTED:
            return finding
        remedy = _REMEDY.format(key=dated.edges.time_key)
        return doubted(finding, "two times", Doubt(Cause.AMBIGUOUS, f"{problem}: {finding.kind}.", remedy))

    return replace(rejected, findings=tuple(map(withdrawn, rejected.findings)))


def _keeps_order(counted: Trace, dated: Trace) -> bool:
    """Return whether the counter is greater whenever the logger's time is later at another node."""
    dates = {event.place: event.time for event in dated.events if event.time is not None}
    timed = [
        (dates[event.place], event.time, event.node)
        for event in counted.events
        if event.time is not None and event.place in dates
    ]
    for (date, count, node), (next_date, next_count, next_node) in pairwise(sorted(timed)):
        if next_count < count or (next_count == count and next_date > date and next_node != node):
            return False
    return True
