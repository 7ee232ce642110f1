"""Reader for the JSON exports of Loki, Google Cloud Logging, Elasticsearch, Fluent Bit and OTLP logs.

An export is parsed once, into `records` whose payloads are read as the lines of a service log. Its writers are named
when all are known. A store returns its records by stream or by relevance, so they are sorted by time.
"""

import json
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from io import StringIO
from typing import IO, Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.host.interpreter import gc_paused
from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Cause
from dscheck.traces.logs.meaning.mapping.mapping_parser import mapping_of
from dscheck.traces.logs.readers.exports.documents import FLUENT_FILE, PRETTY_PRINTED, documents
from dscheck.traces.logs.readers.exports.records import Record, RecordParser
from dscheck.traces.logs.syntax.files.sources import Source, plain_text
from dscheck.traces.logs.syntax.origins import Instant, Origin, in_export, writer_names
from dscheck.traces.logs.syntax.read_options import NO_OPTIONS, ReadOptions
from dscheck.traces.logs.syntax.service_logs.collected_messages import CHANNEL, IS_PART, message_lines
from dscheck.traces.logs.syntax.service_logs.collection_times import time_of_writing
from dscheck.traces.logs.syntax.service_logs.log_envelopes import MAPPED_LABELS, STREAM, WRAPPER, LoggedLine
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, PID, TIME
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines
from dscheck.traces.logs.syntax.times.timestamps import parse_time

RecordSelection = Callable[["Export"], Iterable[Record]]

KEYS = lazy_pattern(
    r"(?:jsonPayload|textPayload|resource|labels|severity|logName|insertId|line|fields|@?timestamp|_source|_id"
    r"|kubernetes|log|log_processed|date|time|stream|resourceLogs)(?:[.\[].*)?"
)

_START = lazy_pattern(r'\s*+(?:\[\s*+)?\{(?!\s*"format")')  # excludes the header of a native trace
# The keys by which each export is recognized.
_SIGNATURES = (
    ("OTLP logs", ("resourceLogs",)),
    ("OTLP logs", ("resource_logs",)),
    ("Loki", ("resultType", "stream", "values")),
    ("Loki", ("streams", "stream", "values")),
    ("Loki", ("line", "timestamp")),
    ("Cloud Logging", ("jsonPayload",)),
    ("Cloud Logging", ("textPayload",)),
    ("Cloud Logging", ("logName", "resource")),
    ("Elasticsearch", ("_source", "_id")),
    ("Elasticsearch", ("_source", "hits")),
    ("Fluent Bit", ("date",)),
    ("Fluent Bit", ("kubernetes", "log")),
    ("Fluent Bit", ("log_processed",)),
)
_BATCH_SIZE = 1000  # records that are set aside together
_MAX_BYTES_IN_MEMORY = 1 << 20


def looks_like(head: str, _: str) -> str | None:
    """Return the evidence that a file is one of these exports, or None."""
    if FLUENT_FILE.match(head):
        return "its lines are those of Fluent Bit's file output"
    has_spans = '"resourceSpans"' in head or '"resource_spans"' in head  # The collector may write both to one file.
    if not _START.match(head) or has_spans:
        return None
    name = next((name for name, keys in _SIGNATURES if all(f'"{key}"' in head for key in keys)), None)
    if name is None:
        return None
    try:
        first = json.JSONDecoder().raw_decode(head, head.index("{"))[0]
    except ValueError, RecursionError:  # A batch may be longer than the head.
        may_be_cut = bool(PRETTY_PRINTED.match(head)) or "\n" not in head
        is_export = may_be_cut and name != "Fluent Bit"  # Fluent Bit writes no batches.
    else:
        is_export = RecordParser("").is_export(first)
    return f"it is an export of {name}" if is_export else None


def lines(
    source: Source,
    skipped: SkippedLines,
    *,
    keeps_wrappers: bool = False,
    options: ReadOptions = NO_OPTIONS,
    select: RecordSelection | None = None,
) -> Iterator[LoggedLine]:
    """Yield the payloads, oldest first.

    Args:
        keeps_wrappers: each envelope has all labels under `WRAPPER`, beside those of a mapping under `MAPPED_LABELS`.
        select: yields the records that are needed one by one.
    """
    from tempfile import SpooledTemporaryFile

    from dscheck.traces.logs.readers.exports.mapped_labels import mapped_labels

    mapping = mapping_of(options)
    maps_labels = mapping.detect is None and bool(mapping.read_keys)
    keeps_labels = keeps_wrappers or maps_labels
    with SpooledTemporaryFile(_MAX_BYTES_IN_MEMORY) as spool:
        export = source if isinstance(source, Export) else Export(source, spool, options, keeps_labels=keeps_labels)
        export.report_to(skipped)
        mapped = sorted(mapping.read_keys) if maps_labels else []
        if maps_labels and not keeps_wrappers:  # With a rule file, a mapped label turns no line into an event.
            mapped = mapped_labels(mapping, export.records, skipped.translated)
        for record in select(export) if select else export.records():
            if export.names[record.stream] in options.part.omitted_writers:
                continue
            envelope = export.envelope_of(record)
            if keeps_wrappers:
                envelope[WRAPPER] = record.labels
            if mapped:
                envelope[MAPPED_LABELS] = {key: record.labels[key] for key in mapped if key in record.labels}
            yield from message_lines(record.line, envelope, record.text, skipped)


class Export(Source):
    """A source that has been parsed, and whose records `lines` can read repeatedly.

    Args:
        spool: an empty temporary file, for the records that need no sorting.

    Attributes:
        streams: the sources of its records.
        names: the writer of each stream, or an empty string.
    """

    def __init__(self, source: Source, spool: IO[bytes], options: ReadOptions, *, keeps_labels: bool) -> None:
        from dscheck.traces.logs.readers.exports.record_order import oldest_first

        super().__init__(source.name, ())
        self._parser = RecordParser(source.name)
        self.streams = self._parser.streams
        self._spool = spool
        self._batch_count = 0
        self._has_parts = False
        self._used_streams: set[int] = set()
        with gc_paused():
            stored = self._parse(source, keeps_labels=keeps_labels)
        origins = [stream.origin for stream in self.streams]
        if options.run.among_others:
            origins = [in_export(origin, source.name, options.run.files) for origin in origins]
        self._stored, self._unordered = oldest_first(stored, origins)
        lifetimes = self._lifetimes(origins)
        writers = [origin.scoped_name(lifetimes.get(origin, ())) for origin in origins]
        self._given = writer_names({origins[at]: writers[at] for at in self._used_streams}, options.run.known_writers)
        self.names = [self._given.get(writer, "") for writer in writers]
        self.head = source.head
        self.fits_in_head = source.fits_in_head
        self.doubts = source.doubts
        self.unterminated_line = source.unterminated_line
        self.last_text = source.last_text

    def _parse(self, source: Source, *, keeps_labels: bool) -> list[Record]:
        """Return the records from a store such as Loki, which need sorting. Write all others to the spool."""
        stored: list[Record] = []
        batch: list[Record] = []
        no_labels: Mapping[str, Any] = {}
        for located in documents(source):
            for record in self._parser.records(*located):
                self._used_streams.add(record.stream)
                self._has_parts |= record.is_part
                kept = record if keeps_labels else record._replace(labels=no_labels)
                (stored if record.is_stored else batch).append(kept)
            if len(batch) >= _BATCH_SIZE:
                self._set_aside(batch)
        self._set_aside(batch)
        return stored

    def _set_aside(self, batch: list[Record]) -> None:
        import pickle

        pickle.dump(batch, self._spool)
        self._batch_count += 1
        batch.clear()

    def _lifetimes(self, origins: list[Origin]) -> dict[Origin, tuple[Instant, ...]]:
        """Return the first and the last record of each origin that has a process id."""
        first: dict[Origin, int] = {}
        last: dict[Origin, int] = {}
        for at, record in enumerate(self._stored):
            if (origin := origins[record.stream]).process:
                first.setdefault(origin, at)
                last[origin] = at
        return {origin: (self._instant(first[origin]), self._instant(last[origin])) for origin in first}

    def _instant(self, at: int) -> Instant:
        found = parse_time(str(self._stored[at].time))
        return found.time if found else 0, at

    def report_to(self, skipped: SkippedLines) -> None:
        """Report the doubts and assumptions that concern the whole export."""
        if self._parser.is_incomplete(len(self._stored)):
            skipped.doubt(0, "has only a part of the records that its query matches", Cause.INCOMPLETE)
        if self._parser.counts_records:
            text = f"Locations in {self.name} count its records, since several share a line."
            skipped.assume(Assumption(AssumptionKind.READING, text, EVERY_SUBJECT))
        skipped.unordered += self._unordered
        skipped.writer_names.append(self._given)

    def records(self) -> Iterator[Record]:
        """Yield the records, oldest first, with split lines joined."""
        return self._rejoined(self._parts()) if self._has_parts else self._parts()

    def undated_records(self) -> Iterator[Record]:
        """Like `records`, but without times. This saves correcting them, which is most of the work on an envelope."""
        return (record._replace(time=None) for record in self.records())

    def _parts(self) -> Iterator[Record]:
        import pickle

        self._spool.seek(0)
        for _ in range(self._batch_count):
            yield from pickle.load(self._spool)  # noqa: S301 - only `_set_aside` writes this anonymous file
        yield from self._stored

    def _rejoined(self, records: Iterable[Record]) -> Iterator[Record]:
        """Join the parts of each line at the place of the last one. Those that cannot be joined remain parts."""
        open_lines: dict[tuple[str, str], list[Record]] = {}
        for record in records:
            output = (self.names[record.stream], record.channel)
            if not isinstance(record.payload, str):
                yield from open_lines.pop(output, ())
                yield record
            elif record.is_part:
                open_lines.setdefault(output, []).append(record)
            elif parts := open_lines.pop(output, None):
                yield record._replace(payload="".join(part.payload for part in parts) + record.payload)
            else:
                yield record
        for parts in open_lines.values():
            yield from parts

    def heads_of_writers(self, size: int) -> dict[str, str]:
        """Return the first lines of each writer, up to about `size` characters."""
        heads: defaultdict[str, StringIO] = defaultdict(StringIO)
        for record in self.records():
            head = heads[self.names[record.stream]]
            if head.tell() < size:
                head.write(f"{plain_text(record.text).rstrip()}\n")
        return {name: head.getvalue() for name, head in heads.items()}

    def envelope_of(self, record: Record) -> dict[str, Any]:
        """Return the writer and the time of a record."""
        envelope: dict[str, Any] = {IS_PART: record.is_part, CHANNEL: record.channel}
        envelope[STREAM] = self.streams[record.stream].labels
        if record.fields:
            envelope |= record.fields
        if name := self.names[record.stream]:
            envelope[CONTAINER] = name
        if process := self.streams[record.stream].origin.process:
            envelope[PID] = process
        if record.time is not None:
            envelope[TIME] = time_of_writing(str(record.time), None)
        return envelope
