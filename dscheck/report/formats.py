"""The report formats other than plain text. Each renderer is imported on first use, to keep start-up fast."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from dscheck.base.record import record
from dscheck.results.verdict import Report

if TYPE_CHECKING:
    from dscheck.traces.verdict import TraceReport


@record
class Format:
    """The capabilities of a report format.

    Attributes:
        suffix: the usual file extension.
        single: whether the format holds only one run, which `--run` selects.
        traces: whether it supports the results of `dscheck verify`.
        drawn: whether it needs a diagram. Drawing is subject to the limits, which a verdict never is once it is known.
        verdicts: whether it holds the verdicts with their assumptions, and not only runs or states.
    """

    suffix: str
    single: bool = False
    traces: bool = True
    drawn: bool = False
    verdicts: bool = False


FORMATS = {
    "json": Format(".json", verdicts=True),
    "diagram": Format(".txt", drawn=True),
    "svg": Format(".svg", drawn=True),
    "html": Format(".html", drawn=True),
    "mermaid": Format(".mmd", single=True, drawn=True),
    "itf": Format(".itf.json", single=True, traces=False),
    "shiviz": Format(".log", drawn=True),
    "junit": Format(".xml", verdicts=True),
    "sarif": Format(".sarif", verdicts=True),
    "github": Format(".txt", verdicts=True),
    "scenario": Format(".scenario", traces=False),
    "dot": Format(".dot", traces=False),
}


def render_report(report: Report | TraceReport, name: str) -> str:
    """Render the report in the format `name`, a key of `FORMATS`.

    Raises:
        NoSuchResult: the report has nothing that the format can show.
    """
    render: Callable[[Report | TraceReport], str]
    match name:
        case "json":
            from dscheck.report.serialization.reports import report_as_json as render
        case "diagram":
            from dscheck.report.diagrams.picture import report_as_diagrams as render
        case "svg":
            from dscheck.report.diagrams.svg import report_as_svg as render
        case "html":
            from dscheck.report.diagrams.viewer.report_page import report_as_html as render
        case "mermaid":
            from dscheck.report.diagrams.mermaid import report_as_mermaid as render
        case "itf":
            from dscheck.report.exports.itf import report_as_itf as render
        case "shiviz":
            from dscheck.report.exports.shiviz import report_as_shiviz as render
        case "junit":
            from dscheck.report.exports.junit import report_as_junit as render
        case "sarif":
            from dscheck.report.exports.sarif import report_as_sarif as render
        case "github":
            from dscheck.report.exports.github import report_as_github as render
        case "scenario":
            from dscheck.report.exports.scenario import report_as_scenarios as render
        case "dot":
            from dscheck.report.exports.dot import report_as_dot as render
        case _:
            raise KeyError(name)
    return render(report)
