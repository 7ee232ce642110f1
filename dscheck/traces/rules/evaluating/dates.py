"""Dates in the fields of events and in the strings of rules, on the axis of the log's timestamps."""

import re
from collections.abc import Sequence
from functools import cache
from math import inf, nan, nextafter
from time import gmtime
from typing import Any, NamedTuple

from dscheck.language.rules.terms import Value
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Trace
from dscheck.traces.logs.syntax.times.time_bases import time_bases_of, time_range
from dscheck.traces.logs.syntax.times.timestamps import DAY, LOCAL, SECOND, UTC, TimeDefaults, Timestamp, parse_time
from dscheck.traces.rules.evaluating.bounds import Column
from dscheck.traces.rules.evaluating.values import as_text

_DAY_ALONE = re.compile(r"\d{4}-\d\d-\d\d", re.ASCII)


class Dates(NamedTuple):
    """Intervals in nanoseconds since the first timestamp. Only those of one scale compare, and NaN is no date."""

    earliest: Column
    latest: Column
    scale: Column


_NO_DATE = Dates(nan, nan, nan)


class DateReader:
    """Reads the dates of one log. Each has its own resolution.

    Attributes:
        scales: the scales seen so far, such as `UTC` or `local time`, by their number.
    """

    def __init__(self, trace: Trace, defaults: TimeDefaults) -> None:
        self.scales: list[str] = []
        self._bases = time_bases_of(trace)
        self._range = time_range(trace) or ()
        self._defaults = defaults
        self._origin = min(self._range, default=None)

    def scales_of(self, nodes: Sequence[str]) -> Column:
        """Return the scale of each node's timestamps."""
        return np.array([self._number(self._bases[node].scale) if node in self._bases else nan for node in nodes])

    def of_values(self, logged: list[Any]) -> Dates:
        """Read the values of a field."""
        rows = list(map(cache(self._of_value), map(as_text, logged)))
        return Dates(*np.array(rows).reshape(-1, len(Dates._fields)).T)

    def _of_value(self, text: str | None) -> Dates:
        date = self._parsed(text or "")
        # Midnight, New Year or a change of summer time may lie between two incomplete dates.
        if date is None or date.period or date.scale.partition(" (")[0] not in (UTC, LOCAL):
            return _NO_DATE
        return self._interval(date)

    def of_string(self, string: Value) -> Dates:
        """Read a string of a rule. Like the log, it may omit the day or the year, if the log has only one."""
        date = self._parsed(string.text or "")
        if date is None:
            return _NO_DATE
        if date.period and len({_period_of(time, date.period) for time in (date.time, *self._range)}) > 1:
            return _NO_DATE
        return self._interval(date._replace(resolution=1) if string.is_start else date)

    def _parsed(self, text: str) -> Timestamp | None:
        if not _DAY_ALONE.fullmatch(text):
            return parse_time(text, self._defaults)
        first = parse_time(f"{text} 00:00:00", self._defaults)
        last = parse_time(f"{text} 23:59:59", self._defaults)
        if first is None or last is None:
            return None
        return first._replace(resolution=last.time + SECOND - first.time)

    def _interval(self, date: Timestamp) -> Dates:
        if self._origin is None:  # Without timestamps, any date keeps the floats small.
            self._origin = date.time
        earliest = date.time - self._origin
        latest = earliest + date.resolution - 1
        return Dates(_rounded_down(earliest), -_rounded_down(-latest), self._number(date.scale))

    def _number(self, scale: str) -> float:
        if scale not in self.scales:
            self.scales.append(scale)
        return float(self.scales.index(scale))


def _rounded_down(number: int) -> float:
    nearest = float(number)
    return nearest if nearest <= number else nextafter(nearest, -inf)


def _period_of(time: int, period: int) -> int:
    """Return the day or the year of a time in nanoseconds."""
    return time // DAY if period == DAY else gmtime(max(time, 0) // SECOND).tm_year
