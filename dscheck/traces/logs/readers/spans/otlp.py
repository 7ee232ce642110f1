"""Reader for OpenTelemetry spans in OTLP JSON, as written by the collector's file exporter.

Ids are hexadecimal (https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding), or base64 if the writer
used protobuf's default mapping. Jaeger's API v3 and Tempo wrap the same document in another object.
"""

import re
from typing import Any

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.logs.readers.exports.documents import Lines, located
from dscheck.traces.logs.readers.spans.conversion import doubt_other_spans, spans_of, trace_of_spans
from dscheck.traces.logs.readers.spans.record import Span
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

NAME = "otlp"
_FIRST = re.compile(
    r"""
    ^[ \t]*+\{\s*
    (?:"(?:result|trace)"\s*:\s*\{\s*)?
    "(resourceSpans|resource_spans|batches(?="\s*:\s*\[\s*\{\s*"resource"))"\s*:
    """,
    re.MULTILINE | re.VERBOSE,  # lines with metrics may precede the first spans
)


def looks_like(head: str, _: str) -> str | None:
    """Return the evidence that a file holds OTLP spans, or None."""
    found = _FIRST.search(head)
    return f"it is a JSON object with `{found[1]}`" if found else None


def read(source: Source, options: ReadOptions, why: str) -> tuple[Trace, ...]:
    """Read one JSON document, or one per line, as a single execution."""
    cursor = source.json_cursor()
    skipped = SkippedLines(source.name, permitted=options.unmatched == "skip")
    documents: list[Any] = []
    lines: Lines = {}
    found: list[tuple[Any, Span]] = []
    while not cursor.at_end():
        line = cursor.line
        document = located(cursor, lines)
        if not isinstance(document, dict):
            raise TraceError(Place(source.name, line), "expected an object with `resourceSpans`")
        documents.append(document)
        if own := list(spans_of(_inside(document), source.name, lines)):
            found += own
            if logs := document.get("resourceLogs") or document.get("resource_logs"):
                skipped.add_text(line, str(logs))
        else:  # logs or metrics
            skipped.add_text(line, str(document))
    doubt_other_spans(source, documents, [written for written, _ in found], lines)
    spans = [span for _, span in found]
    return (skipped.attach_to(trace_of_spans(spans, source.name, options, NAME, why, "ns")),)


def _inside(document: dict[str, Any]) -> dict[str, Any]:
    """Unwrap a response from Jaeger or Tempo."""
    inner = next((document[name] for name in ("result", "trace") if name in document), document)
    return inner if isinstance(inner, dict) else document
