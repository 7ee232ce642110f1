"""Tries the draft mapping files of a report, which offers one only if it would help."""

from collections.abc import Callable, Iterable
from dataclasses import replace

from dscheck.traces.account import Cause
from dscheck.traces.checks.evidence import INPUT
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.reading.draft import ADVICE, NO_DRAFT, rule_length, with_node_from_file
from dscheck.traces.verdict import TraceReport, TraceResult

_MAX_DRAFTS = 2  # Each trial repeats the verification.
_NOT_OF_READING = (Cause.ORDER, Cause.GROUPING, Cause.UNFINISHED)


def is_uninterpreted(result: TraceResult) -> bool:
    """Whether the trace is unknown for a reason that a mapping file may fix."""
    causes = [finding.cause for finding in result.answered if finding.outcome is not TraceOutcome.ACCEPTED]
    return result.outcome is TraceOutcome.UNKNOWN and not (causes and all(cause in _NOT_OF_READING for cause in causes))


def _checks_of(results: Iterable[TraceResult]) -> set[str]:
    return {finding.check for result in results for finding in result.answered} - {INPUT}


def with_tried_drafts(report: TraceReport, verify_with: Callable[[str], TraceReport]) -> TraceReport:
    """Replace the drafts of a report by one with which their files can be read and checked, or else withdraw them.

    Args:
        verify_with: repeats the verification with the given text as its mapping file.
    """
    drafts = {file: result.advice for result in report.traces for file in result.files or (result.file,)}
    drafts |= {error.file: error.help for error in report.errors}
    drafts = {file: advice for file, advice in drafts.items() if advice.startswith(ADVICE)}

    def helps(advice: str) -> bool:
        trial = verify_with(advice.partition("\n")[2])
        if trial.interrupted:
            raise KeyboardInterrupt
        own = [result for result in trial.traces if not drafts.keys().isdisjoint((result.file, *result.files))]
        if not _checks_of(report.traces) <= _checks_of(trial.traces):
            return False  # It would hide the events that could not be interpreted.
        # One file of a run may test nothing until the user merges it with the others.
        return not all(map(is_uninterpreted, own)) and all(one.file not in drafts for one in trial.errors)

    candidates = sorted(dict.fromkeys(drafts.values()), key=rule_length, reverse=True)[:_MAX_DRAFTS]
    if len(drafts) > 1:
        candidates.append(with_node_from_file(candidates[0]))
    try:
        chosen = next(filter(helps, dict.fromkeys(candidates)), "")
    except KeyboardInterrupt:
        return replace(report, interrupted=True)
    return replace(
        report,
        traces=tuple(replace(one, advice=chosen) if one.advice else one for one in report.traces),
        errors=tuple(
            replace(error, help=chosen or NO_DRAFT) if error.help.startswith((ADVICE, NO_DRAFT)) else error
            for error in report.errors
        ),
    )
