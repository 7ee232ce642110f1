"""Splits an export into its JSON values, and finds the line of each record or span in a response."""

from collections.abc import Iterator
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.json_text import (
    RECORD_DECODER,
    JsonCursor,
    object_or_none,
    repeated_keys,
    starts_array_of_objects,
)

Lines = dict[int, int]  # the line of each element of a batch, by its `id`

PRETTY_PRINTED = lazy_pattern(r"\s*+\{ *+\n")
# The default format of Fluent Bit's `file` output: `app.log: [1741946400.25, {"log": "ready"}]`.
FLUENT_FILE = lazy_pattern(r"([\w.-]++): \[(\d{10}\.\d++), (\{.*\})\]")
# The sign of a response with many records, such as `"hits": [{`.
BATCH = lazy_pattern(r'"(?:resourceLogs|resource_logs|hits|streams|entries)"\s*+:\s*+\[\s*+\{|"resultType"')
_RECORD_ARRAYS = frozenset({"hits", "values", "entries", "logRecords", "log_records", "logs", "spans"})
_WITHOUT_RECORDS = frozenset({"resource", "scope", "processes", "resourceMetrics", "resource_metrics"})
_MAX_DEPTH = 7  # levels of nesting around an OTLP span in a response of Tempo, the deepest kind of record


def documents(source: Source) -> Iterator[tuple[int, Any, Lines]]:
    """Yield the line number, the value and the `Lines` of each JSON document. Other text is yielded as a string."""
    may_span_lines = starts_array_of_objects(source.head) or PRETTY_PRINTED.match(source.head)  # as after `jq .`
    if may_span_lines:
        cursor = source.json_cursor()
        depth = _MAX_DEPTH if BATCH.search(source.head) else 0
        while not cursor.at_end():
            numbers = cursor.positions() if cursor.at("[") else [cursor.line]
            for number in numbers:
                lines: Lines = {}
                yield number, located(cursor, lines, depth), lines
        return
    for block in source.line_blocks(limit_length=False):
        for number, line in block.lines():
            tagged = FLUENT_FILE.fullmatch(line)
            for text, document in _objects_in(tagged[3] if tagged else line):
                if document is None:
                    yield number, text, {}
                    continue
                for key in repeated_keys(text, document):
                    source.report_repetition(number, key)
                yield number, {"date": tagged[2], "tag": tagged[1], **document} if tagged else document, {}


def located(cursor: JsonCursor, lines: Lines, depth: int = _MAX_DEPTH, key: str = "") -> Any:
    """Parse the next value, which has this key. Add the elements of its arrays to `lines`, down to some depth."""
    if not depth or key in _WITHOUT_RECORDS or not (cursor.at("{") or cursor.at("[")):
        return cursor.value()
    if cursor.at("{"):
        return {name: located(cursor, lines, depth - 1, name) for name in cursor.members()}
    elements = []
    for line in cursor.positions():
        elements.append(located(cursor, lines, 0 if key in _RECORD_ARRAYS else depth - 1))
        lines[id(elements[-1])] = line
    return elements


def _objects_in(line: str) -> Iterator[tuple[str, dict[str, Any] | None]]:
    """Yield the text and value of each object, then any other text. Fluent Bit's `json_stream` has no separators."""
    if (document := object_or_none(line)) is not None:
        yield line, document
        return
    start = 0
    while line.startswith("{", start):
        try:
            document, end = RECORD_DECODER.raw_decode(line, start)
        except ValueError, RecursionError:
            break
        yield line[start:end], document
        start = end
    if line[start:].strip():
        yield line[start:], None
