"""Rendering for Jupyter notebooks: plain text, plus the HTML viewer or an SVG diagram."""

from html import escape

from dscheck.report.diagrams.markup import escaped
from dscheck.report.diagrams.picture import Figure, NothingToDraw, figures_of
from dscheck.report.diagrams.svg import svg_document
from dscheck.report.diagrams.viewer.report_page import report_as_html
from dscheck.report.sweeps.as_html import sweep_as_html
from dscheck.report.sweeps.as_text import sweep_as_text
from dscheck.report.text.as_text import report_as_text
from dscheck.report.text.spacetime_as_text import diagram_as_text
from dscheck.report.text.traces_as_text import traces_as_text
from dscheck.results.spacetime import Diagram
from dscheck.results.sweep import SweepReport
from dscheck.results.verdict import Report
from dscheck.traces.verdict import TraceReport

FRAME_HEIGHT = 560  # Pixels; enough for ten steps and the state table.


def mime_bundle(result: Report | TraceReport | SweepReport | Diagram) -> dict[str, str]:
    """Render a report or diagram in each format that a notebook can display, keyed by MIME type."""
    if isinstance(result, Diagram):
        picture = Figure(result.title, result.title, result, {}, ())
        return {"text/plain": diagram_as_text(result), "image/svg+xml": svg_document([picture])}
    if isinstance(result, SweepReport):
        return {"text/plain": sweep_as_text(result), "text/html": _frame("tables and runs", sweep_as_html(result))}
    text = str(result) or (traces_as_text(result) if isinstance(result, TraceReport) else report_as_text(result))
    try:
        if isinstance(result, Report):
            figures_of(result)  # Without any, the page would only repeat the text.
        page = report_as_html(result)
    except NothingToDraw:
        page = ""
    return {"text/plain": text, "text/html": _as_html(text, page)}


def _as_html(text: str, page: str) -> str:
    """Combine the text with the viewer, if there is one."""
    preformatted = f'<pre style="line-height: 1.2">{escaped(text)}</pre>'
    return f"{preformatted}\n{_frame('runs, step by step', page)}" if page else preformatted


def _frame(title: str, page: str) -> str:
    """Embed a page in an iframe, which isolates its styles and key bindings."""
    return (
        f'<iframe title="{title}" sandbox="allow-scripts" loading="lazy" '
        f'style="width: 100%; height: {FRAME_HEIGHT}px; border: 1px solid #8884" srcdoc="{escape(page)}"></iframe>'
    )
