"""Opens the formats that consist of log lines, for a caller that may read any field of their entries."""

from typing import TYPE_CHECKING

from dscheck.traces.logs.meaning.entries import EntryReader
from dscheck.traces.logs.readers import exported_lines
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.json_documents import document_lines
from dscheck.traces.logs.syntax.read_options import EXPORTS, ReadOptions
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

if TYPE_CHECKING:
    from dscheck.traces.logs.readers.exports.collectors import RecordSelection


def entry_reader(
    source: Source, form: str, options: ReadOptions, skipped: SkippedLines, select: RecordSelection | None = None
) -> EntryReader:
    """Return the reader of a source. The message of an exported record keeps all other members of that record.

    Args:
        select: chooses among the records of the format `export`.
    """
    if form == "json":
        return EntryReader(source, document_lines, options, skipped)
    exported = exported_lines(form, options, keeps_wrappers=True, select=select) if form in EXPORTS else None
    return EntryReader(source, exported, options, skipped)
