"""Notices on stderr about results and errors that the selected report format cannot show."""

import sys
from contextlib import nullcontext
from typing import TYPE_CHECKING

from dscheck.base.diagnostics import UserError
from dscheck.base.limits import LimitReached, OutOfTime, guarded, with_headroom
from dscheck.base.options import Limits
from dscheck.cli.console import style_for, write_stderr
from dscheck.report.errors import NoSuchResult
from dscheck.report.formats import FORMATS, render_report
from dscheck.report.text.assumptions import caveats_of_passes
from dscheck.report.text.columns import printable
from dscheck.results.verdict import Report

if TYPE_CHECKING:
    from dscheck.traces.verdict import TraceReport


class DrawingStopped(UserError):
    """A diagram could not be drawn within the limits."""


def render_if_possible(report: Report | TraceReport, form: str, limits: Limits) -> str | None:
    """Render the report in the format `form`, or print a notice and return None if there is nothing to render.

    Having nothing to render is not a usage error: a check that holds has no counterexample to draw.

    Raises:
        DrawingStopped: drawing reached one of the limits.
    """
    if not isinstance(report, Report):  # The time limit of `verify` is for the whole command.
        limits = limits.after(report.seconds)
    try:
        with guarded(with_headroom(limits)) if FORMATS[form].drawn else nullcontext():
            text = render_report(report, form)
            if FORMATS[form].single:
                note_omitted_runs(report, form)
    except NoSuchResult as error:
        write_stderr(str(error))
        return None
    except LimitReached as stop:
        option = "--timeout" if isinstance(stop, OutOfTime) else "--max-memory"
        remedy = "raise it, or save the results with --format json and draw them with `dscheck report`"
        raise DrawingStopped(f"the diagram could not be drawn within {option}", remedy) from None
    return text


def note_omitted_runs(report: Report | TraceReport, form: str) -> None:
    """Explain how to get the runs that a single-run format omits."""
    from dscheck.report.diagrams.picture import figures_of

    pictures = figures_of(report)
    if len(pictures) > 1:
        others = f"{len(pictures) - 1} other run{'s' if len(pictures) > 2 else ''}"
        write_stderr(
            f"{form} holds one run and shows {pictures[0].name}; "
            f"for {others}, use dscheck report SAVED.json --format {form} --run 2"
        )


def print_omitted_caveats(report: Report | TraceReport, form: str) -> None:
    """Print what the passes rest on, if the format holds only runs or states."""
    if form != "text" and not FORMATS[form].verdicts:
        for caveat in caveats_of_passes(report):
            write_stderr(printable(str(caveat)))


def print_file_errors(report: Report | TraceReport, form: str, output: str | None) -> None:
    """Print the diagnostics of input files, which would go unnoticed in a diagram, a CI format or a file.

    Args:
        report: the results.
        form: the report format.
        output: the output file, or None for stdout.
    """
    if output is None and form in {"text", "json"}:  # The diagnostics already appear on stdout.
        return
    style = style_for(sys.stderr)
    if isinstance(report, Report):
        from dscheck.report.text.diagnostics_as_text import diagnostics_as_text

        messages = [
            diagnostics_as_text(file.source, file.diagnostics, path=file.path, style=style)
            for file in report.files
            if file.diagnostics
        ]
    else:
        from dscheck.report.text.traces_as_text import unreadable_as_text

        messages = [unreadable_as_text(error, style) for error in report.errors]
    for text in messages:
        write_stderr(f"{text}\n")
