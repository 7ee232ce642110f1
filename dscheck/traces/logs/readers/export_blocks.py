"""The records of an export as a block of entries: their payloads, with the times and labels of the collector."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import chain
from typing import Any

from dscheck.traces.logs.meaning.entries import layout_of_keys, level_in
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock
from dscheck.traces.logs.meaning.envelope_blocks import UNUSUAL, EnvelopeBlock
from dscheck.traces.logs.readers.exports.collectors import Export
from dscheck.traces.logs.readers.exports.records import Record, text_of
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.collection_times import time_of_writing
from dscheck.traces.logs.syntax.service_logs.log_lines import TIME
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines


def payloads_of(records: Sequence[Record]) -> LineBlock:
    """Return one line for each record, numbered from 0. It is blank unless the payload is an ordinary line."""
    lines = []
    for record in records:
        text = _dated_text(record).rstrip(" \t\r\n")
        is_one_plain_line = text.replace("\t", " ").isprintable()  # not a stack trace, and without colours
        has_plain_envelope = record.time is not None and not record.fields and not record.is_part
        lines.append(text if is_one_plain_line and has_plain_envelope else UNUSUAL)
    return LineBlock("\n".join((*lines, "")).encode(), 0, len(lines))


def _dated_text(record: Record) -> str:
    """Return the text of a payload. An object without a time, as an SDK sends it, gets that of its record."""
    payload = record.payload
    if isinstance(payload, dict) and not layout_of_keys(tuple(payload)).times:
        return text_of(payload | {TIME: time_of_writing(str(record.time), None)})
    return text_of(payload)


class ExportBlock(EnvelopeBlock):
    """Consecutive records, oldest first. Their line numbers may have any order.

    Args:
        payloads: the block of `payloads_of(records)`.
    """

    def __init__(self, export: Export, records: Sequence[Record], payloads: EntryBlock, skipped: SkippedLines) -> None:
        self._export = export
        self._records = records
        containers = [export.names[record.stream] for record in records]
        super().__init__(payloads, [str(record.time) for record in records], containers, skipped)

    def _has_final_time(self, index: int, time: Any) -> bool:
        if self.time_key(index) != TIME:
            return super()._has_final_time(index, time)
        payload = self._records[index].payload
        return isinstance(payload, dict) and TIME not in payload  # `_dated_text` has added it.

    def with_text_labels(self, keys: Iterable[str]) -> list[int]:
        """Return the indices of the records in which one of these labels is a string."""
        return [at for key in keys for at, one in enumerate(self._records) if isinstance(one.labels.get(key), str)]

    def with_new_labels(self, indices: Sequence[int], known: set[tuple[str, ...]]) -> list[int]:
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

    def numbers(self, indices: Sequence[int]) -> list[int]:
        """Return the locations of the records."""
        return [self._records[at].line for at in indices]

    def fields(self, indices: Sequence[int]) -> Sequence[Mapping[str, Any]]:
        """Return the records of the payloads, with their labels."""
        return [{**self._records[at].labels, **own} for at, own in zip(indices, self.records(indices), strict=True)]

    def messages(self, indices: Sequence[int]) -> list[str]:
        """Return the messages of the payloads."""
        return self._payloads.messages(indices)

    def with_fields(self, indices: Sequence[int]) -> list[int]:
        """Return the records that have a label or a field."""
        bare = {at for at in indices if not self._records[at].labels}
        bare.difference_update(self._payloads.with_fields(list(bare)))
        return [at for at in indices if at not in bare]

    def processes(self, indices: Sequence[int]) -> list[str]:
        """Return the process ids of the resources, or else those in the payloads."""
        streams = self._export.streams
        logged = zip(indices, self._payloads.processes(indices), strict=True)
        return [streams[self._records[at].stream].origin.process or own for at, own in logged]

    def streams(self, indices: Sequence[int]) -> list[tuple[tuple[str, str], ...]]:
        """Return the labels of the streams."""
        streams = self._export.streams
        return [streams[self._records[at].stream].labels for at in indices]

    def values(self, indices: Sequence[int], name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return the level, the message or a field. A label never replaces a field of the payload."""
        labels = [self._records[at].labels for at in indices]
        if name == "level":
            levels = zip(self._payloads.values(indices, name, member), labels, strict=True)
            return [level_in(own) if level is None else level for level, own in levels]
        objects = self._payloads.values(indices, "", lambda record, _: record)
        fields = [
            member({**own, **record} if record else own, name) for own, record in zip(labels, objects, strict=True)
        ]
        if name == "message":
            messages = zip(fields, self._payloads.values(indices, name, member), strict=True)
            return [message if field is None else field for field, message in messages]
        return fields
