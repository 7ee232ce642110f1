"""Reader for the JSON exports of Loki, Google Cloud Logging, Elasticsearch, Fluent Bit and OTLP logs.

`_records` takes the records out of their batches and wrappers. Each gives a time, a writer and a payload, which is read
as a line of a service log. A store returns its records by stream or by relevance, so they are sorted by time.
"""

import json
from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Mapping
from dataclasses import field
from io import StringIO
from itertools import pairwise
from typing import Any, NamedTuple

from dscheck.base.record import mutable
from dscheck.traces.account import Cause
from dscheck.traces.events.event import Place
from dscheck.traces.formats.exports.origins import Origin, origin_of, writer_names
from dscheck.traces.formats.json_text import RECORD_DECODER, object_or_none, repeated_keys, starts_array_of_objects
from dscheck.traces.formats.service_logs.log_envelopes import (
    CHANNEL,
    IS_PART,
    WRAPPER,
    LoggedLine,
    date_text,
    message_lines,
)
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, TIME
from dscheck.traces.formats.sources import Source, plain_text
from dscheck.traces.formats.timestamps import parse_time, parse_unix_time
from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.traces.reading.custom_fields import field_of_key
from dscheck.traces.reading.skipped_lines import SkippedLines

NAME = "export"
KEYS = lazy_pattern(
    r"(?:jsonPayload|textPayload|resource|labels|severity|logName|insertId|line|fields|@?timestamp|_source|_id"
    r"|kubernetes|log|log_processed|date|time|stream|resourceLogs)(?:[.\[].*)?"
)

_START = lazy_pattern(r'\s*+(?:\[\s*+)?\{(?!\s*"format")')  # excludes the header of a native trace
_PRETTY_PRINTED = lazy_pattern(r"\s*+\{ *+\n")
_FLUENT_DATE = lazy_pattern(r"\d{10}\.\d++|[\d-]{10}T[\d:]{8}\.\d{6}Z")  # the first member of each record
_FLUENT_FILE = lazy_pattern(r"[\w.-]++: \[(\d{10}\.\d++), (\{.*\})\]")  # the default format of the `file` output
# The keys by which each export is recognized.
_SIGNATURES = (
    ("OTLP logs", ("resourceLogs",)),
    ("OTLP logs", ("resource_logs",)),
    ("Loki", ("resultType", "stream", "values")),
    ("Loki", ("streams", "stream", "values")),
    ("Loki", ("line", "timestamp")),
    ("Cloud Logging", ("jsonPayload",)),
    ("Cloud Logging", ("textPayload",)),
    ("Elasticsearch", ("_source", "_id")),
    ("Elasticsearch", ("_source", "hits")),
    ("Fluent Bit", ("date",)),
    ("Fluent Bit", ("kubernetes", "log")),
    ("Fluent Bit", ("log_processed",)),
)
_LOKI_KEYS = frozenset({"line", "timestamp", "labels", "fields", "date", "structuredMetadata", "parsed"})
# What Fluent Bit and Filebeat add to a line.
_METADATA = frozenset({
    "date", "time", "@timestamp", "@version", "stream", "source", "logtag", "_p", "tag", "tags", "kubernetes", "docker",
    "container", "container_id", "container_name", "host", "hostname", "agent", "ecs", "input", "cloud", "log",
})  # fmt: skip
_SEVERITIES = ("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL")  # OTLP has four numbers for each


class _Record(NamedTuple):
    """What a service wrote, as a line or an object, with the other fields of the export.

    Attributes:
        is_stored: it comes from a store, which does not keep the order of the lines.
        is_part: the next record of its origin and stream continues its line.
    """

    payload: Any
    time: Any
    origin: Origin
    wrapper: Mapping[str, Any]
    is_stored: bool = True
    stream: str = ""
    is_part: bool = False

    @property
    def text(self) -> str:
        """The payload as the service wrote it."""
        return self.payload if isinstance(self.payload, str) else json.dumps(self.payload, ensure_ascii=False)


@mutable
class _Pages:
    """What the responses of a store say about their completeness."""

    total: int = 0
    has_next: bool = False
    has_failed: bool = False
    ids: set[str] = field(default_factory=set)

    def is_new(self, *identity: Any) -> bool:
        """Return whether a record has not occurred before. Pages may overlap."""
        count = len(self.ids)
        self.ids.add(str(identity) if identity[0] else str(count))
        return len(self.ids) > count


def looks_like(head: str, _: str) -> str | None:
    """Return the evidence that a file is one of these exports, or None."""
    if _FLUENT_FILE.match(head):
        return "its lines are those of Fluent Bit's file output"
    if not _START.match(head) or '"resourceSpans"' in head or '"resource_spans"' in head:
        return None
    name = next((name for name, keys in _SIGNATURES if all(f'"{key}"' in head for key in keys)), None)
    if name is None:
        return None
    try:
        first = json.JSONDecoder().raw_decode(head, head.index("{"))[0]
    except (ValueError, RecursionError):  # A batch may be longer than the head.
        is_export = name != "Fluent Bit" and (bool(_PRETTY_PRINTED.match(head)) or "\n" not in head)
    else:
        is_export = _records(first, _Pages(), Place("", 0)) is not None
    return f"it is an export of {name}" if is_export else None


def lines(
    source: Source, skipped: SkippedLines, *, keeps_wrappers: bool = False, omitted: Container[str] = ()
) -> Iterator[LoggedLine]:
    """Yield the payloads, oldest first.

    Args:
        keeps_wrappers: each envelope has all other fields under `WRAPPER`.
        omitted: the writers whose records are passed over.
    """
    for number, record in _rejoined(_in_order(source, skipped, keeps_wrappers=keeps_wrappers)):
        if record.origin.name not in omitted:
            yield from _lines_of(number, record, skipped, keeps_wrapper=keeps_wrappers)


def heads_of_writers(source: Source, size: int) -> dict[str, str]:
    """Return the first lines of each writer, up to about `size` characters."""
    heads: defaultdict[str, StringIO] = defaultdict(StringIO)
    for _, record in _rejoined(_in_order(source, SkippedLines(source.name, permitted=True), keeps_wrappers=False)):
        head = heads[record.origin.name]
        if head.tell() < size:
            head.write(f"{plain_text(record.text).rstrip()}\n")
    return {name: head.getvalue() for name, head in heads.items()}


def _in_order(source: Source, skipped: SkippedLines, *, keeps_wrappers: bool) -> Iterator[tuple[int, _Record]]:
    """Yield the records with their lines. Those of a store are sorted and named once all are known."""
    pages = _Pages()
    stored: list[tuple[int, _Record]] = []
    for number, document in _documents(source):
        records = _records(document, pages, Place(source.name, number))
        if records is None:
            records = [_forwarded(document)]
        for record in records:
            if record.is_stored:
                stored.append((number, record if keeps_wrappers else record._replace(wrapper={})))
            else:
                yield number, record
    if pages.has_next or pages.has_failed or pages.total > len(stored):
        skipped.doubt(0, "has only a part of the records that its query matches", Cause.INCOMPLETE)
    names = writer_names({record.origin for _, record in stored})
    for number, record in _oldest_first(stored):
        yield number, record._replace(origin=Origin(names[record.origin]))


def _rejoined(records: Iterable[tuple[int, _Record]]) -> Iterator[tuple[int, _Record]]:
    """Join the parts of each line at the place of the last one. Those that cannot be joined remain parts."""
    open_lines: dict[tuple[Origin, str], list[tuple[int, _Record]]] = {}
    for number, record in records:
        output = (record.origin, record.stream)
        if not isinstance(record.payload, str):
            yield from open_lines.pop(output, ())
            yield number, record
        elif record.is_part:
            open_lines.setdefault(output, []).append((number, record))
        elif parts := open_lines.pop(output, None):
            yield number, record._replace(payload="".join(part.payload for _, part in parts) + record.payload)
        else:
            yield number, record
    for parts in open_lines.values():
        yield from parts


def _documents(source: Source) -> Iterator[tuple[int, Any]]:
    """Yield each JSON value of a file with its line. A line that is no object is yielded as text."""
    if starts_array_of_objects(source.head) or _PRETTY_PRINTED.match(source.head):
        cursor = source.json_cursor()
        while not cursor.at_end():
            yield from cursor.elements() if cursor.at("[") else [(cursor.line, cursor.value())]
        return
    for block in source.line_blocks("backslashreplace", limit_length=False):
        for number, line in block.lines():
            tagged = _FLUENT_FILE.fullmatch(line)
            for text, document in _objects_in(tagged[2] if tagged else line):
                if document is None:
                    yield number, text
                    continue
                for key in repeated_keys(text, document):
                    source.report_repetition(number, key)
                yield number, {"date": tagged[1], **document} if tagged else document


def _objects_in(line: str) -> Iterator[tuple[str, dict[str, Any] | None]]:
    """Yield the text and value of each object, then any other text. Fluent Bit's `json_stream` has no separators."""
    if (document := object_or_none(line)) is not None:
        yield line, document
        return
    start = 0
    while line.startswith("{", start):
        try:
            document, end = RECORD_DECODER.raw_decode(line, start)
        except (ValueError, RecursionError):
            break
        yield line[start:end], document
        start = end
    if line[start:].strip():
        yield line[start:], None


def _records(document: Any, pages: _Pages, place: Place) -> list[_Record] | None:
    """Return the records in a batch or a wrapper, or None if a value is neither."""
    match document:
        case {"resourceLogs": list()} | {"resource_logs": list()}:
            return list(_otlp_records(document, place))
        case {"data": {"resultType": "streams", "result": list(batch)}} | {"streams": list(batch)}:
            pass
        case {"entries": list(batch)}:
            pages.has_next = bool(document.get("nextPageToken"))
        case {"hits": {"hits": list(batch)} as hits}:
            total = _object(hits, "total").get("value", hits.get("total"))
            is_lower_bound = _object(hits, "total").get("relation") == "gte"
            pages.total = max(pages.total, total + is_lower_bound if isinstance(total, int) else 0)
            pages.has_failed |= bool(document.get("timed_out") or _object(document, "_shards").get("failed"))
        case {"stream": dict(labels), "values": list(values)}:
            return [_loki_value(value, labels) for value in values]
        case {"line": str(line), "timestamp": time} if document.keys() <= _LOKI_KEYS:
            labels = _object(document, "labels") | _object(document, "fields")  # logcli; Grafana's download
            return [_loki_line(line, time, labels, labels | document)]
        case {"jsonPayload": payload} | {"textPayload": payload} | {"protoPayload": payload}:
            labels = _object(document, "labels") | _object(_object(document, "resource"), "labels")
            record = _Record(payload, document.get("timestamp"), origin_of(labels), document)
            return [record] if pages.is_new(document.get("insertId"), record.time, payload) else []
        case {"_source": dict(inner)}:
            record = _forwarded(inner)._replace(wrapper=document | inner, is_stored=True)
            return [record] if pages.is_new(document.get("_id"), document.get("_index"), inner) else []
        case {"log": str() | dict(), "date": _} | {"log": str(), "kubernetes": dict()} | {"log_processed": dict()}:
            return [_forwarded(document)]
        case {"date": _, "container_name": str()} | {"date": _, "kubernetes": dict()}:
            return [_forwarded(document)]
        case {"date": date} if next(iter(document)) == "date" and _FLUENT_DATE.fullmatch(str(date)):
            return [_forwarded(document)]
        case _:
            return None
    records = []
    for element in batch:
        inner_records = _records(element, pages, place)
        records += [_forwarded(element)] if inner_records is None else inner_records
    return records


def _object(members: Mapping[str, Any], key: str) -> dict[str, Any]:
    return value if isinstance(value := members.get(key), dict) else {}


def _loki_line(line: str, time: Any, labels: Mapping[str, Any], wrapper: Mapping[str, Any]) -> _Record:
    """Return the record of a line. By default, Fluent Bit stores its whole record as the line, without labels."""
    inner = object_or_none(line) if '"kubernetes"' in line or '"container_name"' in line else None
    if inner is None or not ("log" in inner or _object(inner, "kubernetes")) or repeated_keys(line, inner):
        return _Record(line, time, origin_of(labels), wrapper)
    record = _forwarded(inner)
    return record._replace(time=record.time or time, wrapper={**wrapper, **inner}, is_stored=True)


def _loki_value(value: Any, labels: dict[str, Any]) -> _Record:
    match value:
        case [time, str(line), dict(metadata)]:
            labels = labels | metadata | _object(metadata, "structuredMetadata")
        case [time, str(line)]:
            pass
        case _:
            return _forwarded(value)
    # Loki stores the attributes of a record that came by OTLP beside its line.
    has_fields = "=" not in line and "{" not in line and not labels.keys().isdisjoint(("hold", "term", "kind"))
    if has_fields:
        return _Record({"message": line, **labels}, time, origin_of(labels), labels)
    return _loki_line(line, time, labels, labels)


def _forwarded(document: Any) -> _Record:
    """Return a record of Fluent Bit or Filebeat. Unless it only wraps a line, it is its own payload."""
    if not isinstance(document, dict):
        return _Record(document, None, Origin(), {}, is_stored=False)
    kubernetes = _object(document, "kubernetes")
    labels = {key: document[key] for key in _METADATA.intersection(document)}
    labels["pod"] = kubernetes.get("pod_name") or _object(kubernetes, "pod").get("name")
    labels["host.name"] = _object(document, "host").get("name")
    labels["container"] = _object(document, "container").get("name")
    labels["filename"] = _object(_object(document, "log"), "file").get("path")
    payload: Any = document
    others = document.keys() - _METADATA
    if isinstance(document.get("log_processed"), dict) and not any(map(field_of_key, others)):
        payload = document["log_processed"]
    elif others == {"message"}:
        payload = document["message"]
    elif not others and "log" in document:
        payload = document["log"]
    time = next((document[key] for key in ("time", "@timestamp", "timestamp", "ts", "date") if key in document), None)
    stream = f"{kubernetes.get('container_name')} {document.get('stream')}"
    is_part = document.get("logtag", document.get("_p")) == "P"  # CRI's mark, if no parser has joined the parts
    return _Record(payload, time, origin_of(labels), document, is_stored=False, stream=stream, is_part=is_part)


def _otlp_records(document: Mapping[str, Any], place: Place) -> Iterator[_Record]:
    """Yield the records of https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding."""
    from dscheck.traces.formats.spans.conversion import objects_in, plain_value

    def attributes(owner: Mapping[str, Any]) -> dict[str, Any]:
        return {str(one.get("key")): plain_value(one.get("value")) for one in objects_in(owner, place, "attributes")}

    for of_resource in objects_in(document, place, "resourceLogs", "resource_logs"):
        resource = attributes(_object(of_resource, "resource"))
        for scope in objects_in(of_resource, place, "scopeLogs", "scope_logs", "instrumentationLibraryLogs"):
            for written in objects_in(scope, place, "logRecords", "log_records", "logs"):
                record = {key.replace("_", "").lower(): value for key, value in written.items()}
                times = (record.get("timeunixnano"), record.get("observedtimeunixnano"))
                time = next((time for time in times if time not in (None, 0, "0")), None)
                own = attributes(record)
                payload = plain_value(record.get("body")) or record.get("eventname") or ""
                if isinstance(payload, dict):
                    payload |= own
                elif any(not key.startswith("log") for key in own):  # The collector adds `log.file.name` to a line.
                    payload = {"message": payload, **own}
                wrapper = resource | own | {"level": _otlp_level(record), "trace": record.get("traceid")}
                file = own.get("log.file.path", own.get("log.file.name"))
                yield _Record(payload, time, origin_of({"filename": file, **resource}), wrapper)


def _otlp_level(record: Mapping[str, Any]) -> Any:
    number = record.get("severitynumber")
    is_known = isinstance(number, int) and 0 < number <= 4 * len(_SEVERITIES)
    return record.get("severitytext") or (_SEVERITIES[(record["severitynumber"] - 1) // 4] if is_known else None)


def _oldest_first(records: list[tuple[int, _Record]]) -> list[tuple[int, _Record]]:
    """Sort records by time, if all have one. Ties keep the direction of the export."""
    times = [found.time for _, record in records if (found := parse_time(str(record.time)))]
    if len(times) < len(records):
        return records
    order = range(len(records))
    if sum((later < time) - (time < later) for time, later in pairwise(times)) > 0:
        order = order[::-1]
    return [records[at] for at in sorted(order, key=times.__getitem__)]


def _lines_of(number: int, record: _Record, skipped: SkippedLines, *, keeps_wrapper: bool) -> Iterator[LoggedLine]:
    envelope: dict[str, Any] = {IS_PART: record.is_part, CHANNEL: record.stream}
    if record.origin.name:
        envelope[CONTAINER] = record.origin.name
    if record.time is not None:
        unix_time = parse_unix_time(str(record.time))
        envelope[TIME] = date_text(unix_time) if unix_time else str(record.time)
    if keeps_wrapper:
        envelope[WRAPPER] = record.wrapper
    return message_lines(number, envelope, record.text, skipped)
