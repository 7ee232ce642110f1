"""Sums up the runs of one row of `dscheck sweep` in an outcome and a one-line reason.

For a real program, a sweep prints a table in which each *row* is a few runs with the same settings:

    pause     1   FAILED      mutual-exclusion
    restart   3   accepted
    clock     1   no effect   no node read its wall clock while it was shifted, unless it bypassed LD_PRELOAD

Several runs share the machine, and that load alone can make a correct program miss a timeout. So this module also
recognizes the failures that load may explain. `running` repeats such a row alone, and `after_repeating` combines both
results. The timeout in question is the run file's `patience`, the longest wait for an expected line.
"""

from dataclasses import replace

from dscheck.fault_injection.config import FaultSettings
from dscheck.fault_injection.faults.kinds import known_kinds
from dscheck.fault_injection.judging.verdicts import BEFORE_FIRST_EVENT, MAY_BE_UNTESTED
from dscheck.run_results.runs import ProblemKind, RunOutcome, RunReport, RunVerdict
from dscheck.run_results.survival import RowOutcome, SurvivalRow

_MAX_MESSAGE_WIDTH = 80
_IDLE_FAULTS = 4  # After so many faults without any effect, further runs would have none either.


def outcome_of(report: RunReport, faults: FaultSettings) -> tuple[RowOutcome, str]:
    """Return the outcome of a row whose runs are in `report`, and its reason, which is empty for an acceptance."""
    if worst := report.worst_run:
        verdict = worst.verdict
        if verdict.problem_kind is ProblemKind.UNSUPPORTED:
            return RowOutcome.NOT_RUN, verdict.problem
        return RowOutcome(verdict.outcome), _reason(verdict, has_faults=bool(faults.count))
    if is_idle(report, 1 if report.is_complete else _IDLE_FAULTS):
        kinds = dict.fromkeys(fault.kind for run in report.runs for fault in run.faults)
        return RowOutcome.NO_EFFECT, "; ".join(known_kinds(faults)[kind].without_effect for kind in kinds)
    if not report.is_complete:
        reason = "interrupted" if report.interrupted else "the timeout expired"
        if rules := dict.fromkeys(rule for run in report.abandoned for rule in run.violated_rules):
            reason += f"; violated so far: {', '.join(rules)}"
        return RowOutcome.UNKNOWN, reason
    if report.coverage.doubts:
        return RowOutcome.UNKNOWN, f"no run has tested {', '.join(report.coverage.doubts)}"
    return RowOutcome.ACCEPTED, ""


def is_idle(report: RunReport, minimum: int = _IDLE_FAULTS) -> bool:
    """Return whether the runs so far had at least `minimum` faults, of which none has had an effect."""
    effects = [fault.effect for run in report.runs for fault in run.faults]
    return len(effects) >= minimum and all(effect == 0 for effect in effects)


def notes_of(report: RunReport, outcome: RowOutcome) -> tuple[str, ...]:
    """Return what weakens an accepted row, or the advice on a row that is unknown or was not run."""
    if outcome not in (RowOutcome.ACCEPTED, RowOutcome.NO_EFFECT) and not report.coverage.doubts:
        worst = report.worst_run
        return worst.verdict.notes if worst and outcome is not RowOutcome.FAILED else ()
    warnings = dict.fromkeys(text for run in report.runs for text in run.verdict.warnings)
    if outcome is RowOutcome.NO_EFFECT:  # They may say why, as when the data lies outside the nodes' folders.
        return tuple(text for text in warnings if text != MAY_BE_UNTESTED)
    # Killing a follower may change nothing, and one seed hits the start-up on purpose. Another run makes up for that.
    for text in (MAY_BE_UNTESTED, BEFORE_FIRST_EVENT):
        if not all(text in run.verdict.warnings for run in report.runs):
            warnings.pop(text, None)
    return (*warnings, *report.coverage.warnings, *report.coverage.notes)


def has_only_stalled(report: RunReport) -> bool:
    """Return whether a row has failed only because no work succeeded after the faults, without violating a rule."""
    failed = report.failed_run
    return (
        failed is not None and failed.verdict.problem_kind is ProblemKind.STALLED and not failed.verdict.violated_rules
    )


def may_be_overloaded(report: RunReport) -> bool:
    """Return whether a row has gone wrong only because an expected line did not come in time."""
    worst = report.worst_run
    return has_only_stalled(report) or (worst is not None and worst.verdict.problem_kind is ProblemKind.LATE)


def after_repeating(earlier: SurvivalRow, alone: SurvivalRow, *, is_made_for_private_network: bool) -> SurvivalRow:
    """Combine the `earlier` result of a row, which went wrong beside other runs, with that of its repetition `alone`.

    A rare bug passes its repetition too. So the other runs are blamed only for a wait that ran out, or if the run file
    does not ask for a private network: its runs may then share a file, or need the network of the machine. Even then a
    violated rule is not forgotten, and makes the row unknown.
    """
    worst = earlier.report.worst_run if earlier.report is not None else None
    if earlier.report is None or worst is None or alone.outcome is RowOutcome.FAILED:
        return alone
    is_violated = bool(worst.verdict.violated_rules)
    is_proven = earlier.outcome is RowOutcome.FAILED and not may_be_overloaded(earlier.report)
    if is_violated and alone.outcome is not RowOutcome.ACCEPTED:
        return earlier
    if is_proven and is_made_for_private_network:
        note = "It did not fail again, so the bug is rare. If the runs share a file, pass --jobs 1."
        return replace(earlier, notes=(note,))
    if is_violated:
        reason = f"{earlier.reason}, but only beside other runs"
        note = "If the runs share a file, or need this machine's network, pass --jobs 1. Otherwise this is a rare bug."
        return replace(earlier, outcome=RowOutcome.UNKNOWN, reason=reason, notes=(note,))
    if alone.outcome is not RowOutcome.ACCEPTED:
        return alone
    note = f"It passed alone, but not in a private network beside other runs ({earlier.reason}): {worst.log}"
    return replace(alone, notes=(*alone.notes, note))


def _reason(verdict: RunVerdict, *, has_faults: bool) -> str:
    parts = [", ".join(verdict.violated_rules)] if verdict.outcome is RunOutcome.FAILED else []
    if verdict.problem_kind is ProblemKind.STALLED:
        parts.append("progress has stopped")
    elif verdict.problem:
        parts.append(verdict.problem.splitlines()[-1])
    elif verdict.verification is not None:
        parts += (error.message for error in verdict.verification.errors[:1])
    if verdict.exception:
        parts.append(verdict.exception[0].text[:_MAX_MESSAGE_WIDTH])
    if has_faults and verdict.faults_before == 0:
        parts.append("before any fault")
    return "; ".join(filter(None, parts))
