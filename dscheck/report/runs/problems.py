"""A short reason for the outcome of a run, for headings and for the message of a test case."""

from dscheck.run_results.runs import RunResult
from dscheck.traces.finding import TraceOutcome


def problem_of(run: RunResult) -> str:
    """Say in one line why a run is not accepted, or else name its outcome."""
    if run.verdict.anomaly:
        return run.verdict.anomaly
    checks = [one.check for one in run.verdict.findings if one.outcome is TraceOutcome.REJECTED]
    violated = f"violates {', '.join(dict.fromkeys(checks))}" if checks else ""
    return "; ".join(filter(None, (violated, run.verdict.problem.partition("\n")[0]))) or run.verdict.outcome.value
