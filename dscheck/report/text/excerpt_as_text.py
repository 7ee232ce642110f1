"""Lays out the excerpt of a rejected run, for the text report and the HTML page."""

from pathlib import PurePath

from dscheck.report.text.columns import display_width, fitted_lines, pad, printable
from dscheck.report.text.style import Style, plain
from dscheck.report.text.trace_explanations import with_short_places
from dscheck.traces.finding import ExcerptLine, TraceFinding
from dscheck.traces.verdict import TraceResult

_MIN_TEXT_WIDTH = 32  # however long the names of the files and the writers are


def excerpt_rows(trace: TraceResult, finding: TraceFinding, width: int, style: Style = plain) -> list[str]:
    """Return rows with the place, time, writer and text of each line. `>` marks the core.

    A long line is wrapped, unless the core has quoted it already.
    """
    lines = finding.excerpt
    places = _column([with_short_places(str(line.place), trace) for line in lines])
    times = _column([line.time for line in lines])
    rows = []
    for line, place, time in zip(lines, places, times, strict=True):
        writer = printable(_writer(line))
        indent = 2 + display_width(place + time + writer)
        room = max(width - indent, _MIN_TEXT_WIDTH)
        texts = fitted_lines(line.text, room)
        if line.is_quoted and len(texts) > 1:
            texts = [f"{fitted_lines(line.text, room - 2)[0]} …"]
        if remark := _remark(line):
            if display_width(f"{texts[-1]}  {remark}") <= room:
                texts[-1] += f"  {style('dim', remark)}"
            else:
                texts.append(style("dim", remark))
        mark = style("bad", ">") if line.is_in_core else " "
        rows.append(f"{mark} {style('place', place)}{style('dim', time) if time else ''}{writer}{texts[0]}")
        rows += [" " * indent + text for text in texts[1:]]
    return rows


def _column(cells: list[str]) -> list[str]:
    """Pad the cells to one width, which is 0 if all are empty."""
    cells = list(map(printable, cells))
    width = max((display_width(cell) + 2 for cell in cells if cell), default=0)
    return [pad(cell, width) for cell in cells]


def _writer(line: ExcerptLine) -> str:
    is_named_by_file = line.writer == PurePath(line.place.file).stem
    is_named_by_text = line.text.startswith(f"{line.writer} ")
    return f"[{line.writer}] " if line.writer and not (is_named_by_file or is_named_by_text) else ""


def _remark(line: ExcerptLine) -> str:
    remarks = []
    if line.similar > 1:
        remarks.append(f"+{line.similar:,} similar")
    if line.is_last:
        remarks.append("its last line")
    return f"({', '.join(remarks)})" if remarks else ""
