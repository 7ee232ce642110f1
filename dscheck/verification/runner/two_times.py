"""Confirms an acceptance that rests on a counter such as `ts=17` by the logger's timestamps.

The counter is the better clock if it is a simulated time, and no clock at all if it is Lamport's. A log does not say
which it is, so an acceptance stands only if the other time does not contradict it.
"""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.events.durations import has_unit, in_unit
from dscheck.traces.events.event import Fact, Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, doubted
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceResult
from dscheck.verification.runner.pass_context import PassContext
from dscheck.verification.runner.trial_merge import is_accepted

_REMEDY = "Pass --mapping with a file that says `ts = {key}` if `ts` is a logical clock, or `ts = ts` if it is a time."


def decide_by_each_time(
    context: PassContext,
    trace: Trace,
    file: str,
    sources: Sequence[str | Trace],
    reading: ReadOptions,
    *,
    is_trial: bool,
) -> TraceResult:
    """Decide a run, and also by the logger's times if the field that dates its events may be no clock.

    Args:
        sources: those among which the run has its files.
        reading: how the run was read.
        is_trial: the run joins logs that were taken for separate runs.
    """

    def decided(dated: Trace) -> TraceResult:
        return context.decider.decide(context.inputs.with_file_doubts(dated, is_trial=is_trial), file)

    # If one file needs the logger's times, all files must use them, or their times could not be compared.
    if Fact.BY_LINE_TIMES in trace.edges.facts and len(trace.files) > 1:
        return decided(context.rereader.by_line_times(trace, sources, reading) or trace)
    result = decided(trace)
    if not (is_accepted(result) and _may_have_logical_times(trace, context.options)):
        return result
    by_logger = context.rereader.by_line_times(trace, sources, reading)
    if by_logger is None:
        return result
    return confirmed_by_logger(result, decided(by_logger), by_logger.edges.time_key)


def _may_have_logical_times(trace: Trace, options: VerifyOptions) -> bool:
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
        return doubted(finding, FindingKind.TWO_TIMES, Doubt(Cause.AMBIGUOUS, problem, _REMEDY.format(key=time_key)))

    return replace(by_logger, findings=tuple(map(withdrawn, by_logger.findings)))
