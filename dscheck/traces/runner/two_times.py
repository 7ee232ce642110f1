"""Confirms an acceptance that rests on a counter such as `ts=17` by the logger's timestamps.

The counter is the better clock if it is a simulated time, and no clock at all if it is Lamport's. A log does not say
which it is, so an acceptance stands only if the other time does not contradict it.
"""

from dataclasses import replace

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.events.durations import has_unit, in_unit
from dscheck.traces.events.event import Fact, Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, doubted
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceResult

TWO_TIMES = "two times"
_REMEDY = "Pass --mapping with a file that says `ts = {key}` if `ts` is a logical clock, or `ts = ts` if it is a time."


def may_have_logical_times(trace: Trace, options: VerifyOptions) -> bool:
    """Return whether the times come from a counter that may be a logical clock.

    A nonzero duration without a unit, such as `--lease 5`, tells us that the counter measures time.
    """
    counts_ticks = any(not has_unit(one) and in_unit(one, "ns") for one in options.durations().values())
    return Fact.BY_COUNTER in trace.edges.facts and not counts_ticks


def confirmed_by_logger(accepted: TraceResult, by_logger: TraceResult, time_key: str) -> TraceResult:
    """Keep an acceptance unless the check by the logger's times, under the key `time_key`, rejects or is unfinished."""
    is_finished = all(finding.cause is not Cause.UNFINISHED for finding in by_logger.findings)
    if is_finished and by_logger.outcome is not TraceOutcome.REJECTED:
        return accepted

    def withdrawn(finding: TraceFinding) -> TraceFinding:
        if finding.outcome is not TraceOutcome.REJECTED:
            return finding
        problem = f"violated by the logger's timestamps, but not by the field `ts`: {finding.kind}."
        return doubted(finding, TWO_TIMES, Doubt(Cause.AMBIGUOUS, problem, _REMEDY.format(key=time_key)))

    return replace(by_logger, findings=tuple(map(withdrawn, by_logger.findings)))
