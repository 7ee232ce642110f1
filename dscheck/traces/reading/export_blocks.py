"""The records of an export as a block of entries: their payloads, with the times and labels of the collector."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import chain
from typing import Any

from dscheck.traces.formats.exports.collectors import Export
from dscheck.traces.formats.exports.records import Record, text_of
from dscheck.traces.formats.service_logs.log_envelopes import COLLECTED, time_of_writing, written_time
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, TIME
from dscheck.traces.formats.sources import LineBlock
from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.traces.reading.detection.log_fields import native_record
from dscheck.traces.reading.detection.writers import Writer
from dscheck.traces.reading.entries import layout_of_keys, level_in
from dscheck.traces.reading.entry_blocks import EntryBlock
from dscheck.traces.reading.skipped_lines import SkippedLines

_DIGITS_AS_ONES = bytes.maketrans(b"023456789", b"1" * 9)
# Signs of a time outside the preamble: `10:00` later in the line, zap's `1.746522000e+09`, or a pair such as `ts=12`.
_MAY_BE_DATED = lazy_pattern(r""":\d\d|e\+09|t(?:(?<!\wt)s?|ime[\w.-]*+)(?:=|["']:)""")
_UNUSUAL = " "  # a placeholder: blocks treat an indented line, and the line before it, as irregular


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


class ExportBlock(EntryBlock):
    """Consecutive records, oldest first. Their line numbers may have any order.

    Args:
        payloads: the block of `payloads_of(records)`.
    """

    def __init__(self, export: Export, records: Sequence[Record], payloads: EntryBlock, skipped: SkippedLines) -> None:
        self.first_line = 0  # so that `irregular_lines` yields indices
        self.lines = payloads.lines
        self.texts = payloads.texts
        self.irregular = payloads.irregular
        self.is_prose = payloads.is_prose
        self._times: dict[int, str] = {}  # caches the results of `times`, by index
        self._export = export
        self._records = records
        self._payloads = payloads
        self._skipped = skipped
        self._is_leading: dict[bytes, bool] = {}  # by the start of a line, up to its timestamp
        self.irregular.update(list(self._unusual()))

    def _unusual(self) -> Iterator[int]:
        """Yield the records that only the general reader combines with their envelopes."""
        regular = self.regular(range(len(self.lines)))
        for at, time in zip(regular, self._payloads.times(regular), strict=True):
            if self.is_prose:
                has_prefix = self.texts[at] != self.lines[at]  # `db-1 | ready` names its container itself.
                may_hide_time = not time and _MAY_BE_DATED.search(self.lines[at].lower())
                if has_prefix or may_hide_time:
                    yield at
                elif not time:
                    self._skipped.assume(COLLECTED)
            elif (key := self._payloads.time_key(at)) == TIME:
                payload = self._records[at].payload
                is_added = isinstance(payload, dict) and TIME not in payload  # by `_dated_text`
                if not is_added:
                    yield at
            elif not _outranks_collector(key, time):
                yield at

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

    def read_fields(self, indices: Sequence[int], are_plain: dict[tuple[str, ...], bool]) -> None:
        """Read the fields within some payloads."""
        self._payloads.read_fields(indices, are_plain)

    def records(self, indices: Sequence[int]) -> Sequence[Mapping[str, Any]]:
        """Return the records of the payloads."""
        return self._payloads.records(indices)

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

    def time_key(self, index: int) -> str:
        """Return where a payload has its timestamp."""
        return self._payloads.time_key(index)

    def times(self, indices: Sequence[int]) -> list[Any]:
        """Return the timestamps: a JSON record's own, or for text the result of `time_of_writing`."""
        written = self._payloads.times(indices)
        if not self.is_prose:
            return written
        known = self._times
        for at, time in zip(indices, written, strict=True):
            if at not in known:
                leading = self._leading_time(self.lines[at], time) if time else None
                known[at] = time_of_writing(str(self._records[at].time), leading)
        return list(map(known.__getitem__, indices))

    def _leading_time(self, line: str, time: str) -> str | None:
        """Return `written_time(line)`, skipping the call if it returned `time` for a line that starts the same way.

        The two differ in an access log, whose date is in the middle of the line.
        """
        start = line[: line.index(time) + len(time) + len("] ")].encode().translate(_DIGITS_AS_ONES)
        if self._is_leading.get(start):
            return time
        leading = written_time(line)
        self._is_leading[start] = leading == time
        if leading is None:
            self._skipped.assume(COLLECTED)
        return leading

    def writers(self, indices: Sequence[int]) -> list[Writer]:
        """Return the writers, with the names of their streams."""
        names = [self._export.names[self._records[at].stream] for at in indices]
        pairs = zip(self._payloads.writers(indices), names, strict=True)
        return [(*writer, (CONTAINER, name)) if name else writer for writer, name in pairs]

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


def _outranks_collector(key: str, time: Any) -> bool:
    """Return whether the payload's time overrides the collector's. `"time": null` does not.

    The value is reduced to its shape, such as 1000 for 1234, so that the result can be cached.
    """
    if isinstance(time, str):
        return time.isascii() and _is_chosen(key, time.encode().translate(_DIGITS_AS_ONES).decode())
    return type(time) in (int, float) and time > 0 and _is_chosen(key, type(time)(10 ** (len(str(int(time))) - 1)))


@lru_cache(maxsize=256, typed=True)
def _is_chosen(key: str, example: str | float) -> bool:
    """Return whether `native_record` prefers this key and value to the time of a collector."""
    native = native_record({key: example, TIME: "2025-01-01T00:00:00Z"})
    return bool(native.get("ts", native.get("timestamp")) == example)
