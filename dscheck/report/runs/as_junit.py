"""Renders the report of `dscheck run` as JUnit XML, so that a CI system can show it.

Each run of the user's program is one test case, named after its seed. It is converted to a `Finding`, the neutral
record from which `exports.junit` writes the XML for all commands.
"""

from collections.abc import Iterator

from dscheck.report.exports.findings import Finding, FindingKind
from dscheck.report.exports.junit import findings_as_junit
from dscheck.report.runs.problems import problem_of
from dscheck.report.text.runs_as_text import (
    coverage_lines,
    ending_as_text,
    run_as_text,
    summary_of_runs,
)
from dscheck.run_results.runs import RunOutcome, RunReport, RunResult

# In the XML, "met" is a pass, "not met" a failure, and the other two are errors.
_KINDS: dict[RunOutcome, FindingKind] = {
    RunOutcome.ACCEPTED: "met",
    RunOutcome.FAILED: "not met",
    RunOutcome.UNKNOWN: "unknown",
    RunOutcome.INVALID: "error",
    RunOutcome.INTERNAL_ERROR: "error",
}


def runs_as_junit(report: RunReport) -> str:
    """Return the XML document.

    If some runs did not finish, or together they tested too little, CI must not see only passes. So an extra test case,
    `all runs`, is then reported as an error.
    """
    notes = [f"{label}: {text}" for label, text in coverage_lines(report)]
    return findings_as_junit(tuple(_findings(report)), notes)


def _findings(report: RunReport) -> Iterator[Finding]:
    for run in report.runs:
        verdict = run.verdict
        is_accepted = verdict.outcome is RunOutcome.ACCEPTED
        yield Finding(
            report.file,
            f"seed {run.seed}",
            _KINDS[verdict.outcome],
            "run",
            "" if is_accepted else problem_of(run),
            details="" if is_accepted else _details(run, report),
            seconds=run.seconds,
            assumptions=(*(f"warning: {text}" for text in verdict.warnings), *verdict.assumptions),
        )
    is_untested = report.worst_run is None and not report.coverage.is_sufficient
    if report.interrupted or not report.is_complete or is_untested:
        message = summary_of_runs(report) if is_untested else f"{len(report.runs)} of {report.planned} runs have ended"
        yield Finding(report.file, "all runs", "unknown", "run", message, details=ending_as_text(report))


def _details(run: RunResult, report: RunReport) -> str:
    """Return the text of a run that was not accepted. As in the text report, only one run is explained in full."""
    if run is report.worst_run:
        return run_as_text(run) + ending_as_text(report)
    return f"{run_as_text(run)}log: {run.log}"
