"""Chooses between the time that a logger gives a line and a field such as `ts=` in its message.

Rules take the logger's. The built-in checks take the field, in which programs record a finer or a simulated time,
unless the log shows that it is no clock.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import chain, islice
from typing import Any

from dscheck.traces.formats.service_logs.log_lines import HOST, TIME, LogRecord, TextRecord
from dscheck.traces.formats.timestamps import parse_time
from dscheck.traces.reading.detection.log_fields import LEVEL_KEYS, Entry, is_time_key, resembles_time

_SAMPLE = 1000  # events


def leading_time_key(record: Mapping[str, Any]) -> str | None:
    """Return the key of the time in the preamble of a line, or else of one that a record has before its `ts`.

    Neither a collector's time counts, nor syslog's header before a whole record.
    """
    if record.get(TIME) is not None and not (isinstance(record, LogRecord) and record.is_dated_by_collector):
        is_record = not isinstance(record, TextRecord) or not record.keys().isdisjoint(LEVEL_KEYS)
        return None if HOST in record and is_record else TIME
    first = next(filter(is_time_key, record)) if "ts" in record else "ts"
    return first if first != "ts" and resembles_time(record[first]) else None


def with_running_clock(entries: Iterator[Entry]) -> Iterator[Entry]:
    """Give the events of a file their logger's time if their own field stands still while a lock is held.

    It is then the stamp of a request or a lease, as in Ricart and Agrawala's algorithm, by which no holds overlap.
    """
    first = list(islice(entries, _SAMPLE))
    whole = chain(first, entries)
    return map(_with_leading_time, whole) if _stands_still(first) else whole


def _stands_still(entries: Iterable[Entry]) -> bool:
    """Return whether most holds have one stamp at both ends, although it should have advanced during one of them."""
    starts: dict[tuple[str, str], str] = {}
    releases = 0
    unchanged = 0
    has_lasted = False
    for _, logged, native in entries:
        if "hold" not in native or (key := leading_time_key(logged)) is None:
            continue
        stamp = str(native.get("ts", native.get("timestamp")))
        time = str(logged[key])
        if stamp == time:
            continue
        hold = (str(native.get("lock")), stamp)
        if native["hold"]:
            starts[hold] = time
            continue
        releases += 1
        if hold in starts:
            unchanged += 1
            has_lasted |= _exceeds_resolution(starts[hold], time, stamp)
    return has_lasted and 2 * unchanged > releases


def _exceeds_resolution(start: str, end: str, stamp: str) -> bool:
    """Return whether a clock that writes such stamps would have advanced between two dates."""
    first, last, own = map(parse_time, (start, end, stamp))
    if first is None or last is None or own is None:
        return start != end
    return last.time - first.time >= own.resolution + first.resolution


def _with_leading_time(entry: Entry) -> Entry:
    _, logged, native = entry
    if (key := leading_time_key(logged)) is not None:
        assert isinstance(logged, dict)  # as is every record of a service log
        for other in set(filter(is_time_key, logged)) - {key}:
            del logged[other]
        native.pop("ts", None)
        native["timestamp"] = logged[key]
    return entry
