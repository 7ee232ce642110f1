"""Verifies the log of a run, as `dscheck verify` would."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from dscheck.base.diagnostics import UserError
from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.results import LOG_NAME, Offender, RunOutcome, Verdict
from dscheck.language.rules.templates import Template
from dscheck.report.text.assumptions import WARNING, caveats_of_passes
from dscheck.report.text.status import TextOptions
from dscheck.report.text.style import Style, plain
from dscheck.report.text.traces_as_text import summary_of_traces, traces_as_text
from dscheck.traces.finding import (
    AWAITED_EVENTS,
    EXAMINES_END,
    OFFENDERS,
    STUCK,
    TraceFinding,
    TraceOutcome,
    is_of_rule,
)
from dscheck.traces.logs.syntax.service_logs.exact_order import EXACT_ORDER
from dscheck.traces.logs.syntax.service_logs.run_logs import RUNNER
from dscheck.traces.options import VerifyOptions
from dscheck.traces.runner.rule_runs import rule_run_for
from dscheck.traces.runner.unexamined_options import END_NOT_CHECKED, EXAMINE_THE_END
from dscheck.traces.runner.verification import verify
from dscheck.traces.verdict import TraceReport

_ORDER_OPTIONS = ("--order", "total", "--skew", "0")  # One socket orders the lines, and one clock dates them.
_FINISHED_ADVICE = "pass --finished"  # advice of `verify` that a run file must not follow


class Verifier:
    """Runs `dscheck verify` in this process, so that it is loaded once for all runs.

    Args:
        parse: turns the options of that command into `VerifyOptions`, or raises `UserError`.
        style: highlights its reports.
    """

    def __init__(self, parse: Callable[[Sequence[str]], VerifyOptions], style: Style = plain) -> None:
        self._parse = parse
        self._style = style

    def templates(self, arguments: Sequence[str], *, has_trace: bool) -> tuple[Template, ...]:
        """Validate the options and the files that they name, and return the templates of the rule file.

        Raises:
            UserError: an option is invalid.
            SpecError: the rule file is invalid.
        """
        options = self._parse(arguments)
        if options.finished and not has_trace:
            remedy = "remove it; dscheck passes it for each run that has come to rest"
            raise UserError("--finished would reject a run that is still busy", remedy)
        try:
            templates = rule_run_for((), options).rules.templates if options.rules else ()
        except OSError as error:
            remedy = "paths in the file are relative to it; `dscheck examples lock_rules` copies a rule file"
            raise UserError(f"cannot read {options.rules}: {(error.strerror or '').lower()}", remedy) from None
        with TemporaryDirectory() as folder:  # Some options are examined only when there is a log.
            log = Path(folder, LOG_NAME)
            log.write_text(f"2000-01-01T00:00:00.000000Z [{RUNNER}] {EXACT_ORDER}\n", "utf-8")
            for problem in verify([str(log)], options).errors:
                if problem.file != str(log):
                    place = f"{problem.file}:{problem.line}" if problem.line else problem.file
                    raise UserError(f"{place}: {problem.message}", problem.help)
        return templates

    def verdict(self, config: RunConfig, folder: Path, *, is_at_rest: bool, seconds: float | None) -> Verdict:
        """Verify the log or the trace in the folder of a run, within `seconds`."""
        if config.trace:
            arguments = (str(folder / config.trace), *config.verify)
        else:
            end = ["--finished"] if is_at_rest else []
            arguments = (str(folder / LOG_NAME), *_ORDER_OPTIONS, *end, *config.verify)
        try:
            report = self._report(arguments, seconds)
            if not config.trace and any(finding.kind == END_NOT_CHECKED for finding in _findings(report)):
                # The rules demand nothing of the end, and the user has not asked for that.
                arguments = (str(folder / LOG_NAME), *_ORDER_OPTIONS, "--complete", *config.verify)
                report = self._report(arguments, seconds)
        except UserError as error:
            return Verdict(RunOutcome.INVALID, str(error), arguments, notes=(error.help,) if error.help else ())
        text = traces_as_text(report, TextOptions(quiet=True), style=self._style)
        violated = [finding for finding in _findings(report) if finding.outcome is TraceOutcome.REJECTED]
        caveats = caveats_of_passes(report) if report.ok else ()
        warnings = [caveat.text.removeprefix(WARNING) for caveat in caveats if caveat.is_warning]
        assumptions = [caveat.text for caveat in caveats if not caveat.is_warning]
        return Verdict(
            RunOutcome(report.exit_code()),
            text.rstrip().removesuffix(summary_of_traces(report, style=self._style)).rstrip(),
            arguments,
            is_about_end=all(finding.data.get(EXAMINES_END) or finding.kind == STUCK for finding in violated),
            lacks_line=all(map(_lacks_line, violated)),
            is_conclusive=any(not is_of_rule(one) and one.check not in EXAMINE_THE_END for one in violated),
            violation_count=len(violated),
            offenders=tuple(_offender(finding) for finding in violated if finding.events),
            reason=_reason_of_unknown(report),
            warnings=tuple(text.replace(f", or {_FINISHED_ADVICE}", "") for text in warnings),
            assumptions=tuple(text for text in assumptions if config.trace or _FINISHED_ADVICE not in text),
        )

    def _report(self, arguments: Sequence[str], seconds: float | None) -> TraceReport:
        options = self._parse(arguments[1:])
        if seconds is not None:
            options = replace(options, timeout=min(seconds, options.timeout or seconds))
        report = verify(arguments[:1], options)
        if report.interrupted:
            raise KeyboardInterrupt
        return report


def _lacks_line(finding: TraceFinding) -> bool:
    return not is_of_rule(finding) or any(map(finding.data.get, (EXAMINES_END, AWAITED_EVENTS)))


def _offender(finding: TraceFinding) -> Offender:
    places = [place for group in finding.data.get(OFFENDERS, ()) for place in group["places"]]
    lines = tuple(int(place.rpartition(":")[2]) for place in places)
    return Offender(finding.check, finding.events[0].place.line, lines, tuple(finding.data.get(AWAITED_EVENTS, ())))


def _reason_of_unknown(report: TraceReport) -> str:
    finding = next((one for one in _findings(report) if one.outcome is TraceOutcome.UNKNOWN), None)
    return f"{finding.check}: {finding.reason}".partition("\n")[0] if finding else ""


def _findings(report: TraceReport) -> list[TraceFinding]:
    return [finding for trace in report.traces for finding in trace.findings]
