"""Withholds the verdicts of separately checked files that would get another verdict as one run."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from dscheck.record import record
from dscheck.traces.causality.possible_runs import RunOutline, possible_runs
from dscheck.traces.checks.evidence import INPUT
from dscheck.traces.event_descriptions import listed_values
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.verdict import TraceResult

MAY_BE_ONE_RUN = "may be one run"
_REMEDY = "Pass --merge if they are one run, or --separate if they are not."


@record
class SeparateRun:
    """A run that was checked alone although the user did not ask for that.

    Attributes:
        position: the index of its result.
        sources: its files, or its trace if they cannot be read again.
    """

    position: int
    sources: tuple[str | Trace, ...]
    outline: RunOutline


def revised_results(
    runs: Sequence[SeparateRun],
    results: Sequence[TraceResult],
    verify_together: Callable[[Sequence[str | Trace]], TraceResult | str],
) -> Iterator[tuple[int, TraceResult]]:
    """Check each group of runs that could be one, and yield the positions and new values of its results.

    Args:
        verify_together: returns the result of some sources as one run, or the reason why there is none.
    """
    for members, shared in possible_runs([run.outline for run in runs]):
        group = [runs[member] for member in members]
        if all(results[run.position].outcome is TraceOutcome.UNKNOWN for run in group):
            continue
        together = verify_together([source for run in group for source in run.sources])
        names = listed_values([results[run.position].name for run in group])
        reason = f"{names} could be one run, since they share {shared}. Together they {_describe(together)}"
        nodes = [node for run in group for node in run.outline.nodes]
        is_likely = len(set(nodes)) == len(nodes) or all(run.outline.is_dated for run in group)
        for run in group:
            result = results[run.position]
            findings = [_reviewed(finding, together, reason, is_likely=is_likely) for finding in result.findings]
            is_confirmed = isinstance(together, TraceResult) and together.outcome is TraceOutcome.ACCEPTED
            if result.outcome is TraceOutcome.ACCEPTED and not is_confirmed:
                findings.append(TraceFinding(INPUT, TraceOutcome.UNKNOWN, f"{reason}\n{_REMEDY}", kind=MAY_BE_ONE_RUN))
            yield run.position, replace(result, findings=tuple(findings))


def confirmed_results(results: Sequence[TraceResult], together: TraceResult | str) -> list[TraceResult]:
    """Withhold the acceptances of inputs that were listed as one run but checked apart, unless `together` agrees."""
    if isinstance(together, TraceResult) and together.outcome is TraceOutcome.ACCEPTED:
        return list(results)
    reason = (
        f"the inputs are listed as one run, but one holds several executions. Together they {_describe(together)}\n"
        "Check each run on its own, with one execution per file."
    )
    finding = TraceFinding(INPUT, TraceOutcome.UNKNOWN, reason, kind=MAY_BE_ONE_RUN)
    return [replace(result, findings=(*result.findings, finding)) for result in results]


def _reviewed(finding: TraceFinding, together: TraceResult | str, reason: str, *, is_likely: bool) -> TraceFinding:
    """Make a rejection unknown if the other files explain it, or may, as when they hold the write that it misses."""
    if finding.outcome is not TraceOutcome.REJECTED or isinstance(together, str):
        return finding
    outcomes = {other.outcome for other in together.findings if other.check == finding.check}
    if TraceOutcome.REJECTED in outcomes or not (TraceOutcome.ACCEPTED in outcomes or is_likely):
        return finding
    reason = f"{reason}\n{_REMEDY} Alone, this file is rejected: {finding.reason}"
    return replace(finding, outcome=TraceOutcome.UNKNOWN, kind=MAY_BE_ONE_RUN, reason=reason)


def _describe(together: TraceResult | str) -> str:
    if isinstance(together, str):
        return f"cannot be checked: {together}."
    if together.outcome is TraceOutcome.ACCEPTED:
        return "are accepted."
    cause = next((finding for finding in together.findings if finding.outcome is together.outcome), None)
    detail = "" if cause is None else ": " + cause.reason.partition("\n")[0].removesuffix(".")
    return f"are {together.outcome}{detail}."
