"""Lets a cell of a table be as long as a line. By default, `csv` refuses one of more than 128 KiB."""

import csv
from collections.abc import Iterator

from dscheck.traces.logs.syntax.files.sources import MAX_LINE_BYTES


def with_long_cells(reader: Iterator[list[str]]) -> Iterator[list[str]]:
    """Return the rows of a `csv.reader`. Like that reader, the result can be continued after an error."""

    def next_row() -> list[str] | None:
        limit = csv.field_size_limit(MAX_LINE_BYTES)  # This setting is shared by the whole process.
        try:
            return next(reader, None)
        finally:
            csv.field_size_limit(limit)

    return iter(next_row, None)
