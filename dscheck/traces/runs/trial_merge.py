"""Withholds the verdicts of separately checked files that would get another verdict as one run."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from math import prod

from dscheck.record import record
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.checks import CONFORMANCE
from dscheck.traces.checks.evidence import INPUT, MESSAGE_CHECKS
from dscheck.traces.event_descriptions import listed_values
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, unconfirmed, unknown
from dscheck.traces.runs.outlines import (
    RunOutline,
    have_unnamed_objects,
    linked_groups,
    may_be_one_run,
    possible_runs,
)
from dscheck.traces.verdict import TraceResult

MAY_BE_ONE_RUN = "may be one run"
_REMEDY = "Pass --merge if they are one run, or --separate if they are not."
_MAX_COMBINATIONS = 100
_MAX_EVENTS = 20_000  # of files that are checked together although they are not seen to share anything


@record
class SeparateRun:
    """A run that was checked alone although the user did not ask for that.

    Attributes:
        position: the index of its result.
        sources: its files, or its trace if they cannot be read again.
        outline: None if no other file can continue it.
    """

    position: int
    sources: tuple[str | Trace, ...]
    outline: RunOutline | None


Log = Sequence[SeparateRun]  # the executions of one input


def sources_of(log: Log) -> list[str | Trace]:
    """Return the files and traces of the executions, each once."""
    sources = (source for run in log for source in run.sources)
    return list({source if isinstance(source, str) else id(source): source for source in sources}.values())


def combinations(executions: Sequence[Sequence[Trace]]) -> list[Sequence[Trace]] | str:
    """Return the ways to form a run from one execution of each log, or the reason why they cannot be listed.

    Logs with equally many executions are taken to hold the same runs, in the same order.
    """
    counts = {len(log) for log in executions} - {1}
    if len(counts) == 1:
        return [[log[index % len(log)] for log in executions] for index in range(counts.pop())]
    if prod(map(len, executions)) > _MAX_COMBINATIONS:
        return f"their executions can be combined in more than {_MAX_COMBINATIONS} ways"
    return list(product(*executions))


def revised_results(
    logs: Sequence[Log],
    results: Sequence[TraceResult],
    verify_together: Callable[[Sequence[Log]], TraceResult | str],
) -> list[TraceResult]:
    """Check each group of logs that could be one run, and return all results, revised.

    Args:
        verify_together: returns the result of some logs as one run, or the reason why there is none.
    """
    outlined = [(log, outline) for log in logs if (outline := _outline_of_log(log)) is not None]
    revised = dict(enumerate(results))
    tested: list[set[int]] = []
    for members, shared in possible_runs([outline for _, outline in outlined]):
        group, outlines = zip(*(outlined[member] for member in members), strict=True)
        positions = [run.position for log in group for run in log]
        if all(results[position].outcome is TraceOutcome.UNKNOWN for position in positions):
            continue
        together = verify_together(group)
        tested.append(set(positions))
        names = _names(group, results)
        reason = f"{names} could be one run, since they share {shared}. Together they {_describe(together)}"
        is_likely = _is_likely(outlines)
        for position in positions:
            result = results[position]
            findings = [_reviewed(finding, together, reason, is_likely=is_likely) for finding in result.findings]
            revised[position] = replace(result, findings=tuple(findings))
            if is_accepted(result) and not is_accepted(together):
                revised[position] = _withheld(result, reason)
    accepted = [entry for entry in outlined if all(is_accepted(revised[run.position]) for run in entry[0])]
    for members in linked_groups([outline for _, outline in accepted], may_be_one_run):
        group, outlines = zip(*(accepted[member] for member in members), strict=True)
        alone = {run.position: revised[run.position] for log in group for run in log}
        if not any(alone.keys() <= earlier for earlier in tested):
            together = _why_too_costly(alone.values(), outlines) or verify_together(group)
            revised.update(_unless_conflicting(alone, outlines, _names(group, results), together))
    return list(revised.values())


def _names(group: Sequence[Log], results: Sequence[TraceResult]) -> str:
    firsts = [(results[log[0].position], len(log)) for log in group]
    return listed_values([result.name if executions == 1 else result.file for result, executions in firsts])


def _is_likely(outlines: Sequence[RunOutline]) -> bool:
    """Whether the files have different nodes or are close by their dates, unlike repetitions of one test."""
    nodes = [node for outline in outlines for node in outline.nodes]
    return len(set(nodes)) == len(nodes) or all(outline.is_dated for outline in outlines)


def _why_too_costly(results: Collection[TraceResult], outlines: Sequence[RunOutline]) -> str:
    """Return why files are not merged on trial, or an empty string. A search through unrelated runs may not end."""
    if any(finding.check == CONFORMANCE for result in results for finding in result.answered):
        return "a spec is involved"
    if have_unnamed_objects(outlines):
        return "operations without a key may be on different objects"
    return f"they have over {_MAX_EVENTS:,} events" if sum(result.events for result in results) > _MAX_EVENTS else ""


def _unless_conflicting(
    alone: Mapping[int, TraceResult], outlines: Sequence[RunOutline], names: str, together: TraceResult | str
) -> Iterator[tuple[int, TraceResult]]:
    """Revise the acceptances of files that are not seen to share anything, unless they are accepted together.

    A conflict over a lock, key or term shows that they share it, and makes them unknown. Anything else gets a note,
    since separate runs reuse the ids of messages and the values of clocks.
    """
    if is_accepted(together):
        return
    findings = () if isinstance(together, str) else together.findings
    conflicts = tuple(
        one for one in findings if one.outcome is TraceOutcome.REJECTED and one.check not in MESSAGE_CHECKS
    )
    if conflicts and isinstance(together, TraceResult) and _is_likely(outlines):
        reason = f"{names} could be one run. Together they {_describe(replace(together, findings=conflicts))}"
        yield from ((at, _withheld(result, reason)) for at, result in alone.items())
    else:
        at, first = next(iter(alone.items()))
        outcome = f"were not checked: {together}." if isinstance(together, str) else _describe(together)
        note = f"{names} are assumed to be separate runs. Together they {outcome}"
        yield at, replace(first, notes=(*first.notes, note))


def is_accepted(result: TraceResult | str) -> bool:
    """Return whether this is an acceptance. A string is the reason why there is no result."""
    return isinstance(result, TraceResult) and result.outcome is TraceOutcome.ACCEPTED


def _outline_of_log(log: Log) -> RunOutline | None:
    """Return an outline that covers all executions, or None if none has one."""
    outlines = [run.outline for run in log if run.outline is not None]
    outlines = [outline for outline in outlines if outline.subjects] or outlines
    if not outlines:
        return None
    first = outlines[0]
    has_times = all(outline.times and outline.scale == first.scale for outline in outlines)
    times = [time for outline in outlines for time in outline.times or ()]
    return replace(
        first,
        nodes=first.nodes.union(*(outline.nodes for outline in outlines)),
        subjects=first.subjects.union(*(outline.subjects for outline in outlines)),
        held=first.held.union(*(outline.held for outline in outlines)),
        times=(min(times), max(times)) if has_times else None,
        period=max(outline.period for outline in outlines),
        is_dated=any(outline.is_dated for outline in outlines),
        has_header=all(outline.has_header for outline in outlines),
    )


def confirmed_results(results: Sequence[TraceResult], together: TraceResult | str) -> list[TraceResult]:
    """Withhold the acceptances of inputs that were listed as one run but checked apart, unless `together` agrees."""
    if is_accepted(together):
        return list(results)
    reason = f"The inputs are listed as one run, but one holds several executions. Together they {_describe(together)}"
    return [_withheld(result, reason, "Check each run on its own, with one execution per file.") for result in results]


def _withheld(result: TraceResult, reason: str, remedy: str = _REMEDY) -> TraceResult:
    finding = unknown(INPUT, MAY_BE_ONE_RUN, Doubt(Cause.GROUPING, reason, remedy))
    return replace(result, findings=(*result.findings, finding))


def _reviewed(finding: TraceFinding, together: TraceResult | str, reason: str, *, is_likely: bool) -> TraceFinding:
    """Make a rejection unknown if the other files explain it, or may, as when they hold the write that it misses."""
    if finding.outcome is not TraceOutcome.REJECTED or isinstance(together, str):
        return finding
    outcomes = {other.outcome for other in together.findings if other.check == finding.check}
    if TraceOutcome.REJECTED in outcomes or not (TraceOutcome.ACCEPTED in outcomes or is_likely):
        return finding
    alone = replace(finding, reason=f"Alone, this file is rejected: {finding.reason}")
    return unconfirmed(alone, MAY_BE_ONE_RUN, Doubt(Cause.GROUPING, reason, _REMEDY))


def _describe(together: TraceResult | str) -> str:
    if isinstance(together, str):
        return f"cannot be checked: {together}."
    if together.outcome is TraceOutcome.ACCEPTED:
        return "are accepted."
    cause = next((finding for finding in together.findings if finding.outcome is together.outcome), None)
    detail = "" if cause is None else ": " + cause.reason.partition("\n")[0].removesuffix(".")
    return f"are {together.outcome}{detail}."
