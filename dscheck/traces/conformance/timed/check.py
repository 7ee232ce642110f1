"""The part of a validation that concerns time."""

from collections.abc import Callable
from dataclasses import replace
from typing import cast

from dscheck.model.layout import State
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.conformance.endings.settling import Settling
from dscheck.traces.conformance.explanation import NAME
from dscheck.traces.conformance.search import TOO_MANY, SearchLimitExceeded, SearchResult
from dscheck.traces.conformance.timed.blame import culprits
from dscheck.traces.conformance.timed.ending import TimedSettling
from dscheck.traces.conformance.timed.execution import Execution
from dscheck.traces.conformance.timed.findings import timed_acceptance, timed_rejection, unexplained_rejection
from dscheck.traces.conformance.timed.search import TimedExplanation, TimedSearch
from dscheck.traces.conformance.timed.strategy import run_searches
from dscheck.traces.finding import UNPRINTED, TraceFinding, TraceOutcome, unknown


def validate_with_time(
    search: TimedSearch,
    initial: list[State],
    limit: int,
    settling: Settling | None,
    *,
    of_match: Callable[[SearchResult], TraceFinding],
    without_time: Callable[[], TraceFinding],
) -> TraceFinding:
    """Search for a timed execution. If there is none and no duration is to blame, the untimed searches explain why.

    Args:
        settling: decides the end of a finished run.
        of_match: returns the finding for a search that has matched the whole trace.
        without_time: runs the untimed searches.
    """
    ending = TimedSettling(search, settling) if settling else None
    search.ends_in_time = ending.settles if ending else None
    try:
        found, visited = run_searches(search, initial, limit)
    except SearchLimitExceeded as exceeded:
        return _refusal(without_time()) or _too_many(exceeded)
    furthest = cast("TimedExplanation", found.furthest[0])
    steps = sum(furthest.read)
    if found.steps < search.length:
        counts = {"explained": steps, "explanations": found.widest}
        if blamed := culprits(search, visited.by_progress):
            return replace(timed_rejection(blamed), counts=counts)
        return _refusal(without_time()) or replace(unexplained_rejection(search, furthest), counts=counts)
    finding = of_match(replace(found, steps=steps))
    if finding.outcome is TraceOutcome.ACCEPTED:
        return timed_acceptance(finding, Execution(search, furthest))
    # `final` needs the timer of 5s to fire before that of 1s.
    ends_only_without_time = found.misses_goal and ending is not None and ending.has_refused
    if ends_only_without_time:
        remark = "unrecorded steps could make `final` true, but only in an order that the durations exclude"
        return replace(finding, reason=f"{finding.reason}\n  {remark}")
    return _refusal(without_time()) or finding


def _refusal(untimed: TraceFinding) -> TraceFinding | None:
    """Return the finding of the untimed searches if they fail too, whether it is rejected or unknown."""
    has_unmatched_step = "refused" in untimed.data or UNPRINTED in untimed.data
    depends_on_order = untimed.cause is Cause.ORDER  # It fails only if the clocks of two nodes agree.
    has_failed = untimed.outcome is TraceOutcome.REJECTED or has_unmatched_step or depends_on_order
    return untimed if has_failed else None


def _too_many(exceeded: SearchLimitExceeded) -> TraceFinding:
    problem = f"The search explored more than {exceeded} timed executions without a result."
    remedy = "Declare more steps, such as a broadcast's deliveries, lower --skew or --slack, or verify fewer lines."
    return unknown(NAME, TOO_MANY, Doubt(Cause.UNFINISHED, problem, remedy))
