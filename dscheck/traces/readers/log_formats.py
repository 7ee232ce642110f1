"""Opens the formats that consist of log lines, for a caller that may read any field of their entries."""

from typing import TYPE_CHECKING

from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.skipped_lines import SkippedLines
from dscheck.traces.formats.sources import Source
from dscheck.traces.readers import EXPORTS, exported_lines
from dscheck.traces.reading.entries import EntryReader

if TYPE_CHECKING:
    from dscheck.traces.readers.exports.collectors import RecordSelection

LOG_FORMATS = ("log", "ndjson", "text", *EXPORTS)


def entry_reader(
    source: Source, form: str, options: ReadOptions, skipped: SkippedLines, select: "RecordSelection | None" = None
) -> EntryReader:
    """Return the reader of a source. The message of an exported record keeps all other members of that record.

    Args:
        select: chooses among the records of the format `export`.
    """
    exported = exported_lines(form, options, keeps_wrappers=True, select=select) if form in EXPORTS else None
    return EntryReader(source, exported, options, skipped)
