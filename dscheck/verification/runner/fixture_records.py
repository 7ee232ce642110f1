"""Decides what the records of fixtures mean for the verdict on a `caplog`.

They are read as pytest hands them over, since a fixture may have started the cluster that the test goes on to use.
But the records of a module or session fixture reach whichever test runs first. If that fixture returns nothing, a
violation in its records alone is not that test's, and is only noted:

    fixture  a leads term 1, b leads term 1      noted
    test     c leads term 2, d leads term 3      accepted
"""

from collections.abc import Callable
from dataclasses import replace
from logging import LogRecord
from time import perf_counter

from dscheck.traces.finding import TraceOutcome
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport
from dscheck.verification.inputs.captured_logs import FixtureRecords
from dscheck.verification.runner.passes import with_time_left
from dscheck.verification.runner.trace_inputs import TraceLike, fixture_records_of, trace_sources
from dscheck.verification.runner.verification import verify

_NEEDS_SET_UP = (
    "This result needs the records that fixtures logged during set-up. If they are of another run, call "
    "`caplog.clear()` at the start of the test, which leaves them out; `caplog.records.clear()` keeps them."
)

_VerifyPart = Callable[[list[LogRecord]], TraceReport]


def with_fixtures_weighed(whole: TraceReport, trace: TraceLike, options: VerifyOptions) -> TraceReport:
    """Return the report on a `caplog`, given that on all its records. The report on any other trace stays as it is."""
    records = fixture_records_of(trace)
    if records is None or whole.outcome is TraceOutcome.ACCEPTED or whole.interrupted:
        return whole
    start_time = perf_counter() - whole.seconds

    def verify_part(part: list[LogRecord]) -> TraceReport:
        sources, reading = trace_sources(part, options.reading, options)
        return verify(sources, replace(with_time_left(options, start_time), reading=reading))

    report = _without_violations_of_fixtures(whole, records, verify_part)
    return _noting_set_up(report, records.after_set_up, verify_part)


def _without_violations_of_fixtures(
    whole: TraceReport, records: FixtureRecords, verify_part: _VerifyPart
) -> TraceReport:
    """Verify again without each unattached fixture whose records alone explain a rejection."""
    report = whole
    kept = records.all
    notes = []
    for name, own in records.unattached.items():
        rest = [record for record in kept if record not in own]
        if report.outcome is not TraceOutcome.REJECTED or not rest:
            break
        alone = verify_part([record for record in kept if record in own])
        if alone.interrupted:
            return alone
        checks = _rejecting_checks(report) & _rejecting_checks(alone)
        if not checks:
            continue
        without = verify_part(rest)
        # Another check may need these records for its rejection.
        if _rejecting_checks(report) - checks <= _rejecting_checks(without) or without.interrupted:
            report, kept = without, rest
            notes.append(
                f"The records of the fixture `{name}` violate {', '.join(sorted(checks))} by themselves. They were "
                "left out, since that fixture serves many tests and returns nothing. To read them, pass "
                '`caplog.get_records("setup") + caplog.records`.'
            )
    noted = (replace(one, notes=(*one.notes, *notes), assumed=(*one.assumed, *notes)) for one in report.traces)
    return replace(report, traces=tuple(noted))


def _rejecting_checks(report: TraceReport) -> set[str]:
    findings = (finding for result in report.traces for finding in result.findings)
    return {finding.check for finding in findings if finding.outcome is TraceOutcome.REJECTED}


def _noting_set_up(report: TraceReport, later: list[LogRecord], verify_part: _VerifyPart) -> TraceReport:
    """Say so if `caplog` fails only with the records of the test's set-up, which its `records` do not show."""
    if report.outcome is TraceOutcome.ACCEPTED or report.interrupted:
        return report
    if later:
        alone = verify_part(later)
        if alone.outcome in (report.outcome, TraceOutcome.REJECTED) or alone.interrupted:
            return replace(report, interrupted=alone.interrupted)
    elif report.outcome is not TraceOutcome.REJECTED:
        return report
    return replace(report, traces=tuple(replace(one, notes=(*one.notes, _NEEDS_SET_UP)) for one in report.traces))
