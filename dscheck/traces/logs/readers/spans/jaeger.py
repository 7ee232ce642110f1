"""Reader for Jaeger's JSON: `{"data": [{"traceID": …, "spans": […], "processes": {…}}]}`.

The query service (`/api/traces`) and the user interface produce this format. Timestamps are in microseconds. A
`CHILD_OF` reference names the parent, and a `FOLLOWS_FROM` reference another possible sender
(https://www.jaegertracing.io/docs/1.76/apis/, OpenTracing specification 1.1, "References between spans").
"""

import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.account import Cause
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.logs.readers.exports.documents import Lines, located
from dscheck.traces.logs.readers.spans.attributes import meaning_of
from dscheck.traces.logs.readers.spans.conversion import (
    attributes_of,
    doubt_other_spans,
    identifier,
    kind_of_span,
    objects_in,
    of_writer,
    trace_of_spans,
    writer_of,
)
from dscheck.traces.logs.readers.spans.record import Span
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.read_options import ReadOptions

NAME = "jaeger"
_FIRST = lazy_pattern(  # members with a number or null may precede `data`
    r'\s*\{\s*(?:"\w+"\s*:\s*\w+\s*,\s*)*"data"\s*:\s*(?:\[\s*)?\{(?=(?s:.*)"(?:spans|traceID|spanID)"\s*:)'
)
# One element of `data`, as `jq '.data[0]'` writes it and the user interface can load it.
_ONE_TRACE = lazy_pattern(
    r'\s*\{\s*"(?:traceID|spans|processes)"\s*:(?=(?s:.*)"spans"\s*:\s*\[|\s*\[)(?=(?s:.*)"spanID"\s*:)'
)
_KIND = "span.kind"
_GENERAL_EVENTS = ("log", "debug", "info", "warn", "warning")  # with these, the `message` says what happened
_DROPPED = ("otel.dropped_events_count", "otel.dropped_attributes_count", "otel.event.dropped_attributes_count")


def looks_like(head: str, _: str) -> str | None:
    """Return the evidence that a file holds Jaeger spans, or None."""
    if _ONE_TRACE.match(head):
        return "it is a JSON object with the `spans` of one trace"
    return "it is a JSON object whose `data` has traces with `spans`" if _FIRST.match(head) else None


def read(source: Source, options: ReadOptions, why: str) -> tuple[Trace, ...]:
    """Read all spans of a file as one execution."""
    cursor = source.json_cursor()
    lines: Lines = {}
    document = located(cursor, lines)
    cursor.end("traces")
    if not isinstance(document, dict):
        raise TraceError(Place(source.name, 1), "expected an object with `data`")
    if "data" not in document and "spans" in document:
        document = {"data": [document]}
    elif isinstance(document.get("data"), dict):
        document["data"] = [document["data"]]
    if document.get("errors"):
        source.doubt(0, "is a response with `errors`, so spans may be missing", Cause.INCOMPLETE)
    found = list(_spans(document, source.name, lines))
    doubt_other_spans(source, [document], [written for written, _ in found], lines)
    return (trace_of_spans([span for _, span in found], source.name, options, NAME, why, "us"),)


def _spans(document: Mapping[str, Any], file: str, lines: Mapping[int, int]) -> Iterator[tuple[Any, Span]]:
    for trace in objects_in(document, Place(file, 1), "data"):
        processes = trace.get("processes") or {}
        for span in objects_in(trace, Place(file, 1), "spans"):
            place = Place(file, lines.get(id(span), 1))
            name = span.get("processID")
            process = (
                processes.get(name) if isinstance(processes, dict) and isinstance(name, str) else span.get("process")
            )
            if not isinstance(process, dict):
                raise TraceError(
                    place, f"`processes` has no process {str(name)[:60]!r}", "each span names its `processID`"
                )
            yield span, _span(span, process, place)


def _span(span: Mapping[str, Any], process: Mapping[str, Any], place: Place) -> Span:
    trace_id = identifier(span, place, "traceID")
    span_id = identifier(span, place, "spanID")
    causes: dict[str, list[str]] = {"CHILD_OF": [], "FOLLOWS_FROM": []}
    for entry in objects_in(span, place, "references"):
        kind = entry.get("refType")
        if not isinstance(kind, str) or kind not in causes:
            raise TraceError(place, f"`refType` is {str(kind)[:60]!r}", "expected CHILD_OF or FOLLOWS_FROM")
        causes[kind].append(f"{identifier(entry, place, 'traceID')}/{identifier(entry, place, 'spanID')}")
    parent = identifier(span, place, "parentSpanID", optional=True)
    if parent and f"{trace_id}/{parent}" not in causes["CHILD_OF"]:
        causes["CHILD_OF"].insert(0, f"{trace_id}/{parent}")
    repeated: list[str] = []
    about = _values(process, place, "tags", repeated)
    repeated = of_writer(repeated)
    tags = _values(span, place, "tags", repeated)
    node, host = writer_of(process.get("serviceName", "unknown_service"), about)
    start = _microseconds(span, place, "startTime")
    events = tuple(_logged(entry, place, start, repeated) for entry in objects_in(span, place, "logs"))
    parts = (tags, *(fields for _, _, fields in events))
    return Span(
        key=f"{trace_id}/{span_id}",
        trace_id=trace_id,
        span_id=span_id,
        parent=causes["CHILD_OF"][0].rpartition("/")[2] if causes["CHILD_OF"] else "",
        causes=(*causes["CHILD_OF"], *causes["FOLLOWS_FROM"]),
        name=str(span.get("operationName", "")),
        kind=kind_of_span(tags.get(_KIND, "unspecified"), place),
        node=node,
        start=start,
        end=start + _microseconds(span, place, "duration"),
        place=place,
        attributes={name: value for name, value in tags.items() if name != _KIND},
        events=events,
        host=host,
        repeated=tuple(repeated),
        is_truncated=any(part.get(name) not in (None, 0, "0") for part in parts for name in _DROPPED),
    )


def _logged(
    entry: Mapping[str, Any], place: Place, start: int, repeated: list[str]
) -> tuple[int | None, str, Mapping[str, Any]]:
    """Return the timestamp, name and fields of a span log. OpenTracing calls the name `event`."""
    fields = _values(entry, place, "fields", repeated)
    is_named = "message" not in fields or str(fields.get("event", "log")).lower() not in _GENERAL_EVENTS
    name = fields.pop("event" if is_named else "message", "")
    return _microseconds(entry, place, "timestamp") or (None if start else 0), str(name), fields


def _values(of: Mapping[str, Any], place: Place, name: str, repeated: list[str]) -> dict[str, Any]:
    """Convert a list of tags or fields to a dict."""
    pairs = [_pair(str(entry.get("key")), entry.get("value")) for entry in objects_in(of, place, name)]
    return attributes_of(pairs, repeated)


def _pair(key: str, value: Any) -> tuple[str, Any]:
    """Restore an array of locks, which Jaeger writes as a string."""
    if isinstance(value, str) and value.startswith("[") and (meaning := meaning_of(key)) and meaning[1] == "lock":
        with suppress(ValueError, RecursionError):
            return key, json.loads(value)
    return key, value


def _microseconds(of: Mapping[str, Any], place: Place, name: str) -> int:
    value = of.get(name)
    if type(value) is not int or not 0 <= value < 1 << 62:
        raise TraceError(place, f"`{name}` is {str(value)[:60]!r}", "expected an integer number of microseconds")
    return value
