"""Divides a row of a table into the parts that a `ShapePlan` copies."""

import csv
from collections.abc import Sequence

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.entries import LogEntry
from dscheck.traces.logs.meaning.shape_plans import RECORD, Parts
from dscheck.traces.logs.syntax.service_logs.log_lines import TextRecord
from dscheck.traces.logs.syntax.signals import may_report_loss

_EXPONENT = lazy_pattern(r"\d[Ee]\+")  # A spreadsheet may have rounded such a number.


def parts_of_row(names: Sequence[str], separator: str, data: bytes) -> tuple[LogEntry, Parts] | None:
    """Return the entry of a line with its cells, or None unless it is a whole row that needs no closer look."""
    line = data.decode()
    try:
        (cells,) = csv.reader([line], delimiter=separator, skipinitialspace=True, strict=True)
    except csv.Error:
        return None
    may_be_header = any(map(str.isdigit, "".join(names)))  # Other digits could make the cells equal to the names.
    if len(cells) != len(names) or may_be_header or may_report_loss(line) or _EXPONENT.search(line):
        return None
    row = TextRecord({name: cell.strip() for name, cell in zip(names, cells, strict=True) if name and cell.strip()})
    return LogEntry(0, line, row), {(RECORD, name): cell for name, cell in row.items()}
