"""Chooses between the time that a logger gives a line and a field such as `ts=` in its message.

Rules take the logger's. The built-in checks take the field, in which programs record a finer or a simulated time,
unless the log shows that it is no clock. If it may be a logical clock, that is a guess, and both readings are checked.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain, islice, pairwise
from math import isclose
from typing import Any

from dscheck.traces.events.event import Fact
from dscheck.traces.logs.meaning.detection.log_fields import LEVEL_KEYS, Entry, is_time_key, resembles_time
from dscheck.traces.logs.syntax.service_logs.log_lines import HOST, TIME, LogRecord, TextRecord
from dscheck.traces.logs.syntax.times.timestamps import parse_time

_SAMPLE = 1000  # events
_MAX_LOGGING_TIME = 10**6  # nanoseconds between two lines that are logged in a row


def leading_time_key(record: Mapping[str, Any]) -> str | None:
    """Return the key of the time in the preamble of a line, or else of one that a record has before its `ts`.

    Neither a collector's time counts, nor syslog's header before a whole record.
    """
    if record.get(TIME) is not None and not (isinstance(record, LogRecord) and record.is_dated_by_collector):
        is_record = not isinstance(record, TextRecord) or not record.keys().isdisjoint(LEVEL_KEYS)
        return None if HOST in record and is_record else TIME
    first = next(filter(is_time_key, record)) if "ts" in record else "ts"
    return first if first != "ts" and resembles_time(record[first]) else None


def replace_logger_time(record: LogRecord, time: str) -> None:
    """Overwrite a field such as slog's `time`, so that all lines of a log are dated by the clock of their envelopes."""
    if TIME not in record and not record.keys().isdisjoint(LEVEL_KEYS):
        key = next(filter(is_time_key, record), None)
        if key is not None and resembles_time(record[key]):
            record[key] = time


class LineTimes:
    """Chooses the time of the events of one file.

    Args:
        has_unit: the user has given the unit of integer timestamps, so they are no logical clock.

    Attributes:
        key: that of the logger's time, if it has replaced a field.
    """

    def __init__(self, *, has_unit: bool) -> None:
        self.key = ""
        self._has_unit = has_unit
        self._has_counter = False

    def facts(self) -> list[Fact]:
        """Return the choice, if the other files of the run or its verdict may depend on it."""
        if self.key:
            return [Fact.BY_LINE_TIMES]
        return [Fact.BY_COUNTER] if self._has_counter and not self._has_unit else []

    def chosen(self, entries: Iterator[Entry]) -> Iterator[Entry]:
        """Give events their logger's time if their own field stands still while a lock is held.

        It is then the stamp of a request or a lease, as in Ricart and Agrawala's algorithm, by which no holds overlap.
        """
        first = list(islice(entries, _SAMPLE))
        whole = chain(first, entries)
        self._has_counter = any(map(_has_counter, first)) and not _is_logged_afterwards(first)
        return map(self.with_line_time, whole) if _stands_still(first) else whole

    def with_line_time(self, entry: Entry) -> Entry:
        """Replace the time in a field by that of the logger or the collector, if there is one."""
        _, logged, native = entry
        if (key := _line_time_key(logged)) is not None:
            assert isinstance(logged, dict)  # as is every record of a service log
            for other in set(filter(is_time_key, logged)) - {key}:
                del logged[other]
                self.key = key
            native.pop("ts", None)
            native["timestamp"] = logged[key]
        return entry


def _line_time_key(record: Mapping[str, Any]) -> str | None:
    is_collected = isinstance(record, LogRecord) and record.is_dated_by_collector
    return _logger_time_key(record) or (TIME if is_collected else None)


def _logger_time_key(record: Mapping[str, Any]) -> str | None:
    """Like `leading_time_key`, but a date may also follow a counter. structlog and winston write theirs last."""
    key = leading_time_key(record)
    if key is None and _is_counter(record.get("ts")):
        return next((one for one in record if one != TIME and is_time_key(one) and resembles_time(record[one])), None)
    return key


def _is_counter(value: Any) -> bool:
    return str(value).isdecimal() and not resembles_time(value)


def _has_counter(entry: Entry) -> bool:
    # In a JSON record that only a collector has dated, `ts` is the native field.
    key_of = _line_time_key if isinstance(entry.logged, TextRecord) else _logger_time_key
    return _is_counter(entry.native.get("ts")) and key_of(entry.logged) is not None


def _is_logged_afterwards(entries: Sequence[Entry]) -> bool:
    """Return whether most operations log both ends together, as a client does that times a call and then reports it."""
    invocations = 0
    together = 0
    for start, end in pairwise(entries):
        if start.native.get("kind") == "invoke":
            invocations += 1
            first, last = map(_line_time, (start, end))
            if first and last and end.native.get("kind") in ("ok", "fail", "info"):
                together += abs(last - first) <= _MAX_LOGGING_TIME
    return 2 * together > invocations and _keeps_pace([one for one in entries if one.native.get("kind") == "ok"])


def _keeps_pace(entries: Sequence[Entry]) -> bool:
    """Return whether a counter advances like the logger's time, in milliseconds or a finer unit."""
    timed = [(time, int(one.native["ts"])) for one in filter(_has_counter, entries) if (time := _line_time(one))]
    if len(timed) < 2:
        return False
    elapsed = timed[-1][0] - timed[0][0]
    ticks = timed[-1][1] - timed[0][1]
    return ticks > 0 and any(isclose(elapsed, ticks * unit, rel_tol=0.1) for unit in (1, 10**3, 10**6))


def _line_time(entry: Entry) -> int | None:
    """Return the logger's time in nanoseconds."""
    found = parse_time(str(entry.logged.get(_line_time_key(entry.logged) or TIME)))
    return found.time if found else None


def _stands_still(entries: Iterable[Entry]) -> bool:
    """Return whether most holds have one stamp at both ends, although it should have advanced during one of them."""
    starts: dict[tuple[str, str], str] = {}
    releases = 0
    unchanged = 0
    has_lasted = False
    for _, logged, native in entries:
        if "hold" not in native or (key := _line_time_key(logged)) is None:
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
