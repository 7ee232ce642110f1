"""Divides the entry of a line of a service log into the parts that a `ShapePlan` copies."""

from collections.abc import Hashable, Mapping
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.entries import ORDER_KEYS, EntryReader, LogEntry
from dscheck.traces.logs.meaning.node_logs import printed_process_id
from dscheck.traces.logs.meaning.shape_plans import FIELD, RECORD, WRITER, Parts, ShapePlan
from dscheck.traces.logs.meaning.thresholds import NEVER, fast_path
from dscheck.traces.logs.syntax.fields import is_valid
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.service_logs.collection_times import times_of_writing, written_time
from dscheck.traces.logs.syntax.service_logs.log_envelopes import (
    SYSLOG_ESCAPE,
    may_have_second_prefix,
    text_in_plain_envelope,
)
from dscheck.traces.logs.syntax.service_logs.log_lines import (
    CONTAINER,
    TIME,
    StackTraces,
    leading_time,
    split_prefix,
    syslog_header,
)
from dscheck.traces.logs.syntax.shapes import Shape
from dscheck.traces.logs.syntax.signals import may_report_loss
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines
from dscheck.traces.logs.syntax.times.timestamps import NO_DEFAULTS, TimeDefaults

WRITTEN_TIME = "written time"  # the line's own timestamp, if a runtime has added another
_MARKS = ("\0", "\x1b", SYSLOG_ESCAPE)  # These change the text of a line.
_DURATION_OR_TIME = lazy_pattern(r"\d\d?:\d\d:[\d.]+")


class EntryParts:
    """The `Parse` of service logs. It applies no mapping.

    Args:
        has_spec: as for `SkippedLines`.
    """

    def __init__(self, *, has_spec: bool = False, times: TimeDefaults = NO_DEFAULTS) -> None:
        skipped = SkippedLines("", permitted=True)
        skipped.has_spec = has_spec
        with fast_path(NEVER):  # The lines of experiments never repeat.
            self._reader = EntryReader(Source("", []), None, ReadOptions(times=times), skipped)

    def __call__(self, data: bytes) -> tuple[LogEntry, Parts] | None:
        """Return the entry of a line with its parts, or None unless the line is complete and has one reading."""
        line = data.decode()
        if not stands_alone(line):
            return None
        envelope, text = split_prefix(line)
        entry = self._reader.entry((0, dict(envelope), text, text, False))
        if entry is None or entry.has_damaged_fields or entry.record.conflicts or _has_rival_times(entry):
            return None
        parts: Parts = {
            "has one text": len(entry.texts) == 1,
            "text": entry.texts[0],
            "message": entry.message(),
            "level": entry.level(),
            "level of preamble": entry.level(prefers_preamble=True),
            "time": entry.time,
            "time key": entry.time_key,
            "order": _order_keys(entry.native),
            "is prose": entry.is_prose,
            "process": printed_process_id(entry.record),
            WRITTEN_TIME: written_time(text) if TIME in envelope else None,
        }
        for group, members in ((RECORD, entry.record), (FIELD, entry.fields()), (WRITER, dict(entry.writer))):
            parts.update(((group, key), member) for key, member in members.items())
        return entry, parts


def corrected_times(plan: ShapePlan, name: Hashable, shape: Shape) -> list[Any]:
    """Like `plan.copied`, for the time that the envelope has if there is one. Each line's own time corrects it."""
    times = plan.copied(name, shape)
    if plan.parts.get(WRITTEN_TIME) is None:
        return times
    return times_of_writing(times, plan.copied(WRITTEN_TIME, shape))


def _order_keys(native: Mapping[str, Any]) -> str:
    """Return the native fields that may order events. That depends on their values, as in `seq=4` and `seq=first`."""
    return " ".join(key for key in (*sorted(ORDER_KEYS), "msg") if key in native and is_valid(key, native[key]))


def stands_alone(line: str) -> bool:
    """Return whether a line is a whole entry, which says nothing about other lines."""
    envelope = split_prefix(line)[0]
    text = text_in_plain_envelope(line) or ""
    has_marks = any(mark in line or mark in text for mark in _MARKS)
    has_second_prefix = CONTAINER in envelope and may_have_second_prefix(text)
    has_numeric_time = not isinstance(envelope.get(TIME, ""), str) or envelope.get(TIME, ":").count(":") == 0
    if has_marks or has_second_prefix or has_numeric_time or may_report_loss(text):
        return False
    return bool(text) and not text[0].isspace() and not StackTraces().continues(text)


def _has_rival_times(entry: LogEntry) -> bool:
    """Return whether the choice between two times depends on their values."""
    messages = entry.text.split("]: ")[1:]
    if (header := syslog_header(entry.text)) and header["bare_pid"]:
        messages.append(entry.text[header.end() :])
    is_behind_syslog = any(map(leading_time, messages))
    times = [str(entry.record[key]) for key in entry.layout.times]
    return is_behind_syslog or (len(times) > 1 and any(map(_DURATION_OR_TIME.fullmatch, times)))
