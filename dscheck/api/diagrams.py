"""The Python API for saving diagrams."""

from os import PathLike
from pathlib import Path

from dscheck.report.diagrams.picture import Figure, NothingToDraw, figures_of
from dscheck.report.diagrams.svg import svg_document
from dscheck.report.formats import render_report
from dscheck.results.counterexample import Counterexample
from dscheck.results.run_as_diagram import diagram_of
from dscheck.results.spacetime import Diagram
from dscheck.results.verdict import Report
from dscheck.traces.verdict import TraceReport

_REPORT_FORMATS = {".svg": "svg", ".html": "html"}


def save_diagram(result: Counterexample | Diagram | Report | TraceReport, path: str | PathLike[str]) -> None:
    """Save the space-time diagram of a run, or all those of a report.

    >>> save_diagram(assert_violates("specs/lost_update.dsc", "nothing_lost"), "run.svg")  # doctest: +SKIP

    Args:
        result: a counterexample, a diagram, or a report of `check` or `verify`.
        path: an `.svg` file. For a report it may be an `.html` file, which gets the interactive viewer.

    Raises:
        ValueError: the file has another extension, or the result has nothing to draw.
    """
    file = Path(path)
    form = _REPORT_FORMATS.get(file.suffix.lower())
    if isinstance(result, Report | TraceReport) and form:
        try:
            if isinstance(result, Report):
                figures_of(result)  # Its page can be rendered without any.
            text = render_report(result, form)
        except NothingToDraw:
            raise ValueError("the report has no counterexample or rejection to draw") from None
    elif isinstance(result, Counterexample | Diagram) and form == "svg":
        diagram = diagram_of(result) if isinstance(result, Counterexample) else result
        if not diagram.lanes:
            raise ValueError("this result has no steps to draw; save the report of `dscheck.check` instead")
        text = svg_document([Figure(diagram.title, diagram.title, diagram, {}, ())])
    else:
        raise ValueError(f"cannot save {type(result).__name__} as {file.name}; use .svg for a run or a report")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")
