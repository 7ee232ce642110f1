"""Reads a few entries of a log again, by their line numbers."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from itertools import chain

from dscheck.traces.errors import PipeNotKept, TraceError
from dscheck.traces.formats.exports.documents import BATCH
from dscheck.traces.formats.json_text import object_or_none, starts_array_of_objects
from dscheck.traces.formats.readers import EXPORTS, choose
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.sources import LineBlock, Source, open_source, source_of
from dscheck.traces.reading.entries import LogEntry
from dscheck.traces.reading.log_formats import LOG_FORMATS, entry_reader
from dscheck.traces.reading.skipped_lines import SkippedLines

_CONTEXT = 8  # lines before an entry, which may hold its timestamp or the first parts of a split line


def entries_at(
    file: str, lines: Collection[int], formats: Collection[str], options: ReadOptions
) -> dict[int, LogEntry]:
    """Return the entry at each line that has exactly one. There are none if the file is no longer readable.

    Args:
        formats: those of all files of its run.
    """
    try:
        source = open_source(file)
        form = min(formats) if len(formats) == 1 else choose(source, None, options)[0].name
        if form not in LOG_FORMATS:
            return {}
        if _is_document(source, form):
            return _entries(source, form, options, lines)
        excerpt = dict(_excerpt(source, lines))
        wanted = {at: line for at, line in enumerate(excerpt, 1) if line in lines}
        entries = _entries(source_of("\n".join(excerpt.values()) + "\n", str(file)), form, options, wanted)
        return {wanted[at]: entry for at, entry in entries.items()}
    except (TraceError, PipeNotKept):
        return {}


def _is_document(source: Source, form: str) -> bool:
    """Return whether a line cannot be read without the rest of its file."""
    if form in EXPORTS:
        return bool(BATCH.search(source.head)) or object_or_none(source.head.partition("\n")[0]) is None
    return starts_array_of_objects(source.head)


def _excerpt(source: Source, lines: Collection[int]) -> Iterator[tuple[int, str]]:
    """Yield some lines with their context. Blocks without any are not split, and the rest of the file is not read."""
    pending = sorted({near for line in lines for near in range(max(1, line - _CONTEXT), line + 1)}, reverse=True)
    for block in source.line_blocks("backslashreplace"):
        end = block.first_line + block.line_count
        if pending and pending[-1] < end:
            texts = dict(block.lines())
            while pending and pending[-1] < end:
                number = pending.pop()
                yield number, texts[number]
        if not pending:
            return


def _entries(source: Source, form: str, options: ReadOptions, lines: Collection[int]) -> dict[int, LogEntry]:
    reader = entry_reader(source, form, options, SkippedLines(source.name, permitted=True))
    found = defaultdict(list)
    for line in reader.lines(_all_lines):
        if line[0] in lines:
            found[line[0]].append(line)
    entries = {number: reader.entry(own[0]) for number, own in found.items() if len(own) == 1}
    return {number: entry for number, entry in entries.items() if entry is not None}


def _all_lines(blocks: Iterable[LineBlock]) -> Iterator[tuple[int, str]]:
    return chain.from_iterable(block.lines() for block in blocks)
