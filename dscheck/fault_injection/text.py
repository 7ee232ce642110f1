"""The report of `dscheck run`: a line for each run as it ends, then the worst run in full, then the totals."""

from collections import Counter
from collections.abc import Iterable, Iterator

from dscheck.base.wording import counted
from dscheck.fault_injection.results import InjectedFault, RunOutcome
from dscheck.fault_injection.series import FinishedRun, Series
from dscheck.host.terminal import dscheck_command
from dscheck.report.text.columns import WIDTH, pad, sentence_lines
from dscheck.report.text.style import Role, Style, plain

_LEFT = 10  # the width of the first column, as in the report of `verify`
_MAX_FAULTS = 20  # The earlier ones are only counted.
_LABELS: dict[RunOutcome, tuple[str, Role]] = {
    RunOutcome.ACCEPTED: ("accepted", "good"),
    RunOutcome.FAILED: ("FAILED", "bad"),
    RunOutcome.UNKNOWN: ("UNKNOWN", "unsure"),
    RunOutcome.INVALID: ("ERROR", "bad"),
    RunOutcome.INTERNAL_ERROR: ("ERROR", "bad"),
}
_TOTALS = {
    RunOutcome.ACCEPTED: "accepted",
    RunOutcome.FAILED: "failed",
    RunOutcome.UNKNOWN: "unknown",
    RunOutcome.INVALID: "with an error",
    RunOutcome.INTERNAL_ERROR: "with an internal error",
}


def run_as_text(run: FinishedRun, style: Style = plain) -> str:
    """Render the line of a run, followed by the warnings of an acceptance, or by why it is unknown."""
    label, role = _LABELS[run.verdict.outcome]
    kinds = Counter(fault.kind for fault in run.faults)
    faults = ", ".join(f"{count} {kind}" for kind, count in sorted(kinds.items())) or "no faults"
    if triggered := sum(fault.trigger is not None for fault in run.faults):
        faults += f"; {triggered} triggered by a line"
    lines = [f"{style(role, pad(label, _LEFT))}run {run.number}, seed {run.seed}, {run.seconds:.0f} s: {faults}"]
    if run.verdict.outcome is RunOutcome.ACCEPTED:
        lines += _remarks("warning", run.verdict.warnings, style)
    elif run.verdict.outcome is RunOutcome.UNKNOWN and run.verdict.reason:  # The full report awaits the other runs.
        lines += _remarks("reason", [run.verdict.reason], style)
    return "\n".join(lines) + "\n"


def ending_as_text(series: Series, style: Style = plain, *, is_interrupted: bool = False) -> str:
    """Render what follows the lines of the runs. The series must have been closed."""
    lines = []
    if worst := series.worst_run:
        lines += ["", *_details(worst, series, style), ""]
    else:
        lines += _remarks("assumed", assumptions_of(series), style)
    if not series.is_complete:
        cause = "The command was interrupted" if is_interrupted else "The timeout expired"
        missing = series.options.runs - len(series.finished)
        lines += _remarks("note", [f"{cause} before {missing} of {counted(series.options.runs, 'run')} ended."], style)
        lines += (_field("log", f"{log}  ({status})", style) for log, status in series.abandoned.items())
    outcomes = Counter(run.verdict.outcome for run in series.finished)
    totals = ", ".join(f"{outcomes[outcome]} {word}" for outcome, word in _TOTALS.items() if outcomes[outcome])
    faults = counted(sum(len(run.faults) for run in series.finished), "fault")
    lines.append(f"{counted(len(series.finished), 'run')}: {totals}; {faults}" if totals else "no run has ended")
    return "\n".join(lines) + "\n"


def assumptions_of(series: Series) -> list[str]:
    """Return what the accepted runs rest on, each text once."""
    verdicts = [run.verdict for run in series.finished if run.verdict.outcome is RunOutcome.ACCEPTED]
    return list(dict.fromkeys(text for verdict in verdicts for text in verdict.assumptions))


def _details(run: FinishedRun, series: Series, style: Style) -> Iterator[str]:
    options = series.options
    yield run.verdict.report
    yield from _remarks("note", run.verdict.notes, style)
    if run.faults:
        yield ""
        rows = list(map(_fault_as_text, run.faults[-_MAX_FAULTS:]))
        if len(run.faults) > _MAX_FAULTS:
            rows.insert(0, f"… {len(run.faults) - _MAX_FAULTS} earlier")
        yield _field("faults", f"\n{' ' * _LEFT}".join(rows), style)
    if not run.log.exists():  # Nothing was started.
        return
    yield _field("log", str(run.log), style)
    if arguments := run.verdict.verify:
        yield _field("verify", dscheck_command("verify", arguments[:1], *arguments[1:]), style)
    flags = ["--seed", str(run.seed)]
    if options.jobs > 1:
        flags += ["--jobs", str(options.jobs)]
    if options.verify:
        flags += ["--", *options.verify]
    yield _field("repeat", dscheck_command("run", [options.file], *flags), style)


def _fault_as_text(fault: InjectedFault) -> str:
    text = f":{fault.line:<5} {fault.kind} of {fault.victim}"
    if fault.seconds:
        text += f" for {fault.seconds:.2f} s"
    return f"{text}, after `{fault.trigger}`" if fault.trigger else text


def _field(label: str, text: str, style: Style) -> str:
    return style("dim", pad(label, _LEFT)) + text


def _remarks(label: str, texts: Iterable[str], style: Style) -> Iterator[str]:
    for text in texts:
        yield _field(label, f"\n{' ' * _LEFT}".join(sentence_lines(text, WIDTH - _LEFT)), style)
