"""The records of an export as a block of entries: their payloads, with the times and labels of the collector."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import chain
from typing import Any

from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.logs.meaning.detection.log_fields import native_record
from dscheck.traces.logs.meaning.detection.writers import Writer
from dscheck.traces.logs.meaning.entries import LogEntry, layout_of_keys, level_in, names_writer
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock, PlannedLines
from dscheck.traces.logs.meaning.entry_parts import WRITTEN_TIME
from dscheck.traces.logs.meaning.shape_plans import ShapePlan
from dscheck.traces.logs.readers.exports.collectors import Export
from dscheck.traces.logs.readers.exports.records import Record, text_of
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.collection_times import time_of_writing
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, TIME

_UNUSUAL = " "  # An indented line, and the line before it, are irregular.


def payloads_of(records: Sequence[Record]) -> LineBlock:
    """Return one line for each record, numbered from 0. It is blank unless the payload is an ordinary line."""
    lines = []
    for record in records:
        text = _dated_text(record).rstrip(" \t\r\n")
        is_one_plain_line = text.replace("\t", " ").isprintable()  # not a stack trace, and without colours
        has_plain_envelope = record.time is not None and not record.fields and not record.is_part
        lines.append(text if is_one_plain_line and has_plain_envelope else _UNUSUAL)
    return LineBlock("\n".join((*lines, "")).encode(), 0, len(lines))


def _dated_text(record: Record) -> str:
    """Return the text of a payload. An object without a time, as an SDK sends it, gets that of its record."""
    payload = record.payload
    if isinstance(payload, dict) and not layout_of_keys(tuple(payload)).times:
        return text_of(payload | {TIME: time_of_writing(str(record.time), None)})
    return text_of(payload)


def suits_export(plan: ShapePlan) -> bool:
    """Return whether a payload is read alike with a collector's name and time around it, apart from those two."""
    entry = plan.entry
    # The pairs in a message name its writer only if nothing else does.
    may_name_writer = entry.inner is not None and any(map(names_writer, entry.inner[1]))
    if plan.envelope_size or may_name_writer or entry.layout.is_of_pod:
        return False
    if entry.is_prose:
        return entry.time_key in ("", TIME)
    return entry.time_key == TIME or _outranks_collector(entry.time_key, entry.time)


def _outranks_collector(key: str, time: Any) -> bool:
    """Return whether `native_record` prefers a payload's time to the collector's. `"time": null` does not."""
    native = native_record({key: time, TIME: "2025-01-01T00:00:00Z"})
    return bool(native.get("ts", native.get("timestamp")) == time)


class ExportBlock(EntryBlock):
    """Consecutive records, oldest first. Their line numbers may have any order.

    Args:
        lines: `payloads_of(records)`, with the plans that suit an export.
    """

    def __init__(self, lines: PlannedLines, export: Export, records: Sequence[Record]) -> None:
        super().__init__(lines)
        self._export = export
        self._records = records
        if not self.is_prose and self._time_key == TIME:  # Only a time that `_dated_text` has added is final.
            payloads_by_index = enumerate(record.payload for record in records)
            self.irregular.update(at for at, one in payloads_by_index if not isinstance(one, dict) or TIME in one)

    def _style_of(self, entry: LogEntry) -> tuple[bool, str]:
        return entry.is_prose, entry.time_key or TIME

    def _at(self, indices: Numbers) -> list[Record]:
        return list(map(self._records.__getitem__, indices.tolist()))

    def times(self, indices: Numbers) -> list[Any]:
        """Return the timestamps: a record's own, or for text the result of `time_of_writing`."""
        if not self.is_prose:
            return super().times(indices)
        written = self._part(indices, WRITTEN_TIME)
        return [time_of_writing(str(one.time), own) for one, own in zip(self._at(indices), written, strict=True)]

    def writers(self, indices: Numbers) -> list[Writer]:
        """Return the writers, with the names of their streams."""
        names = (self._export.names[record.stream] for record in self._at(indices))
        pairs = zip(super().writers(indices), names, strict=True)
        return [(*writer, (CONTAINER, name)) if name else writer for writer, name in pairs]

    def with_text_labels(self, keys: Iterable[str]) -> list[int]:
        """Return the indices of the records in which one of these labels is a string."""
        return [at for key in keys for at, one in enumerate(self._records) if isinstance(one.labels.get(key), str)]

    def with_new_labels(self, indices: list[int], known: set[tuple[str, ...]]) -> list[int]:
        """Return the index of the first record with each new set of label keys, and add those sets to `known`."""
        firsts = {tuple(self._records[at].labels): at for at in reversed(indices)}
        new = firsts.keys() - known
        known |= new
        return [firsts[keys] for keys in new]

    def with_label_containing(self, word: str) -> list[int]:
        """Return the records in which a label has a word."""

        def have_word(records: Sequence[Record]) -> bool:
            values = chain.from_iterable([record.labels.values() for record in records])
            return word in "\n".join([value for value in values if isinstance(value, str)])

        if not have_word(self._records):
            return []
        return [at for at, record in enumerate(self._records) if have_word([record])]

    def numbers(self, indices: Numbers) -> Numbers:
        """Return the locations of the records."""
        return np.array([record.line for record in self._at(indices)], np.int64)

    def fields(self, indices: Numbers) -> Sequence[Mapping[str, Any]]:
        """Return the fields of the payloads, with their labels."""
        pairs = zip(self._at(indices), super().fields(indices), strict=True)
        return [{**record.labels, **own} for record, own in pairs]

    def with_fields(self, indices: Numbers) -> Numbers:
        """Return the records that have a label or a field."""
        has_labels = np.array([bool(record.labels) for record in self._at(indices)], bool)
        return np.union1d(indices[has_labels], super().with_fields(indices))

    def processes(self, indices: Numbers) -> list[str]:
        """Return the process ids of the resources, or else those in the payloads."""
        streams = self._export.streams
        logged = zip(self._at(indices), super().processes(indices), strict=True)
        return [streams[record.stream].origin.process or own for record, own in logged]

    def streams(self, indices: Numbers) -> list[tuple[tuple[str, str], ...]]:
        """Return the labels of the streams."""
        streams = self._export.streams
        return [streams[record.stream].labels for record in self._at(indices)]

    def values(self, indices: Numbers, name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return the level, the message or a field. A label never replaces a field of the payload."""
        if name == "level":
            labels = (record.labels for record in self._at(indices))
            levels = zip(super().values(indices, name, member), labels, strict=True)
            return [level_in(own) if level is None else level for level, own in levels]
        fields = [member(own, name) for own in self.fields(indices)]
        if name == "message":
            messages = zip(fields, self.messages(indices), strict=True)
            return [message if field is None else field for field, message in messages]
        return fields
