"""Parses one timestamp by itself: a Unix time, ISO 8601, or the date format of a logger or a spreadsheet.

A number of nanoseconds alone would not do, because many timestamps omit their zone, year or day, and so cannot be
compared with all others. Each therefore keeps its *scale*: two times are comparable only if their scales are equal.

    text                       scale                          resolution   period
    2025-03-14T10:00:01.25Z    UTC                            10 ms        0
    Mar 14 10:00:01            local time without a year      1 s          a year
    10:00                      local time without a date      1 min        a day

Unless the user supplies what is missing, the time is computed with a placeholder: UTC, a leap year, or 1 January 1970.
Digits below a nanosecond are rounded away.

The functions here have no state. `timestamp_parser` adds what only the other timestamps of a log can show, such as
that midnight has passed.
"""

import re
from datetime import MAXYEAR, datetime, timedelta
from decimal import Decimal, InvalidOperation
from functools import lru_cache
from typing import Any, Literal, NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.record import record
from dscheck.traces.errors import shortened
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.logs.syntax.times.time_formats import in_known_layout, time_pattern
from dscheck.traces.logs.syntax.times.time_layouts import FORMS, KLOG_FORM, MONTH_NAMES
from dscheck.traces.logs.syntax.times.time_zones import may_abbreviate, zone_named

TimeUnit = Literal["ns", "us", "ms", "s"]
TIME_UNITS: tuple[TimeUnit, ...] = ("ns", "us", "ms", "s")

UTC = "UTC"
LOCAL = "local time"
NO_YEAR = " without a year"
NO_DATE = " without a date"
IN_LEAP_SECOND = " in a leap second"
SECONDS = "seconds since an unknown moment"
_REPEATED = f"{LOCAL} at a change of summer time"

SECOND = 10**9
DAY = 24 * 60 * 60 * SECOND
YEAR = 366 * DAY
ZONE_STEP = 15 * 60 * SECOND  # All offsets of zones are multiples of this.
MAX_LEAD = 60 * SECOND  # by which the clock of a service may be ahead of its collector's
UNIX_SECONDS = range(1_400_000_000, 2_200_000_000)  # 2014 to 2039
MAX_SECONDS = 10**10  # the largest plausible number of seconds, about 300 years
DATE_EXAMPLE = "2024-02-01 10:00:00.5, which is yyyy-mm-dd hh:mm:ss.000 in a spreadsheet"

_UNIX_RANGES = [
    (unit, UNIX_SECONDS.start * SECOND // NANOSECONDS[unit], UNIX_SECONDS.stop * SECOND // NANOSECONDS[unit])
    for unit in TIME_UNITS
]
# Splits `2025-03-14T10:00:01.25Z` into `2025-03-14T10:00`, `01`, `25` and `Z`.
MINUTE_AND_REST = lazy_pattern(r"([^:]++:\d\d):([0-5]\d)(?:[.,](\d{1,9}))?((?:[ Z+-].*)?)", re.ASCII)
_FORMS = [lazy_pattern(form, re.ASCII) for form in FORMS]
_LEAP_YEAR = 1972  # the placeholder for a missing year, so that 29 February is valid
_EPOCH = datetime(1970, 1, 1)
_AFTER_LEAP_DAY = (datetime(_LEAP_YEAR, 3, 2) - _EPOCH).days * DAY
_ZONES_AND_LEAP_DAY = 2  # days by which zones and a placeholder year can shift the day of the year
_NOON = 12
_MOSCOW_CHANGES = range(2011, 2015)  # the years in which MSK was UTC+4, at least in part
_LAST_YEAR = 2261  # Nanoseconds since 1970 overflow a signed 64-bit integer in 2262.


@record
class TimeDefaults:
    """The user's settings for whatever timestamps do not state themselves.

    Attributes:
        zone: the zone of dates without one, such as `Europe/Berlin`, `CET` or `+02:00`.
        year: the year of the first date of each file that has none.
        unit: the unit of numeric timestamps.
        layout: the format of the dates, in the notation of `strptime`.
    """

    zone: str | None = None
    year: int | None = None
    unit: TimeUnit | None = None
    layout: str | None = None

    def problem(self) -> str:
        """Describe an invalid value, with a remedy; return an empty string if there is none."""
        if self.zone is not None and zone_named(self.zone) is None:
            return (
                f"the time zone {shortened(self.zone)} is unknown or ambiguous; give an offset such as +02:00, or a "
                "name such as Europe/Berlin"
            )
        if self.year is not None and self.year not in range(_EPOCH.year, _LAST_YEAR + 1):
            return f"the year {self.year!r} is not a number from {_EPOCH.year} to {_LAST_YEAR}"
        if self.unit not in (None, *TIME_UNITS):
            return f"the time unit {self.unit!r} is not one of {', '.join(TIME_UNITS)}"
        if self.layout is not None:
            try:
                time_pattern(self.layout)
            except ValueError as error:
                return f"the time format {shortened(self.layout)} {error}"
        return ""

    def over(self, other: TimeDefaults) -> TimeDefaults:
        """Return these values, and those of `other` where one is missing."""
        return TimeDefaults(
            self.zone or other.zone, self.year or other.year, self.unit or other.unit, self.layout or other.layout
        )


NO_DEFAULTS = TimeDefaults()


class Timestamp(NamedTuple):
    """A parsed timestamp.

    Attributes:
        time: nanoseconds since 1970, or since an unknown moment.
        resolution: the value of its last digit, in nanoseconds.
        scale: what it can be compared with, such as `UTC` or `local time without a year`.
        period: the nanoseconds after which the format repeats itself; 0 if it never does.
    """

    time: int
    resolution: int
    scale: str
    period: int = 0


def with_plain_spaces(text: str) -> str:
    """Replace no-break spaces, which Java writes before AM and PM, and which text copied from a web page has."""
    return text if text.isascii() else text.replace("\u00a0", " ").replace("\u202f", " ")


def parse_date(text: str, zone: str | None = None, year: int | None = None) -> Timestamp | None:
    """Parse a date, given the zone and year to use if it has none. Return None if the format is unknown.

    Raises:
        ValueError: the day does not exist.
    """
    if (found := MINUTE_AND_REST.fullmatch(text)) is None:
        return _parse_date(text, zone, year)
    # Consecutive lines share their minute, so parse its start, which is cached, and add the seconds.
    minute, second, fraction, rest = found.groups("")
    if (start := _parse_date(f"{minute}:00{rest}", zone, year)) is None:
        return None
    resolution = 10 ** (9 - len(fraction))
    return Timestamp(start.time + int(second + fraction) * resolution, resolution, start.scale, start.period)


@lru_cache(maxsize=256)
def _parse_date(text: str, zone: str | None, year: int | None) -> Timestamp | None:
    """Parse a date by the first of the `FORMS` that matches. Their named groups are its parts."""
    text = with_plain_spaces(text.strip())
    if text.startswith("["):
        text = text[1:].removesuffix("]")
    for form in _FORMS:
        if found := form.fullmatch(text):
            break
    else:
        return None
    parts = found.groupdict()
    if unix := parts.get("unix"):
        return Timestamp(int(unix) * SECOND, SECOND, UTC)
    if millis := parts.get("millis"):  # A count without leading zeros, not a fraction: 5 means 0.005 s.
        parts["fraction"] = millis.zfill(3)
    if len(parts.get("year") or "") == len("25"):
        parts["year"] = f"20{parts['year']}"
    hour = int(parts["hour"])
    if (half := parts.get("half")) and hour <= _NOON:
        hour = hour % _NOON + (_NOON if half[0] in "Pp" else 0)
    is_rewritten_klog = form.pattern is KLOG_FORM and text[0].isalpha() and parts["zone"] == "Z"
    if zone is None and is_rewritten_klog:
        # A mapping has rewritten a date in UTC in the form of klog, to compare it with klog's own. Those name no zone,
        # so this one needs their scale.
        parts["zone"] = None
    month = parts.get("month")
    period = 0
    if not parts.get("year"):
        period = YEAR if month else DAY
    day = (int(parts.get("year") or year or _LEAP_YEAR), month, parts["day"]) if month else None
    seconds, scale = _start_of_minute(day, hour * 60 + int(parts["minute"]), parts["zone"], zone)
    if period == DAY:
        scale += NO_DATE
    elif period and year is None:
        scale += NO_YEAR
    if parts["second"] is None:
        return Timestamp(seconds * SECOND, 60 * SECOND, scale, period)
    fraction = parts["fraction"] or ""
    resolution = 10 ** (9 - len(fraction))
    in_minute = int(parts["second"]) * SECOND + int(fraction or 0) * resolution
    if in_minute > 60 * SECOND:  # `23:59:60.5` overlaps the next minute. Exactly `:60` may come from rounding.
        scale += IN_LEAP_SECOND
    return Timestamp(seconds * SECOND + in_minute, resolution, scale, period)


def _start_of_minute(
    day: tuple[int, str, str] | None, minutes: int, written_zone: str | None, default_zone: str | None
) -> tuple[int, str]:
    """Return the seconds since 1970 of a local time, and its scale: UTC if its offset is known.

    Args:
        day: the year, the month and the day of the month, if the timestamp has a date.
        minutes: those since midnight.
        written_zone: the zone in the timestamp.
        default_zone: the zone that the user has given.
    """
    local = _EPOCH
    if day is not None:
        year, month, number = day
        local = datetime(year, int(month) if month.isdecimal() else MONTH_NAMES.index(month.title()) + 1, int(number))
    if local.year == MAXYEAR:
        raise ValueError("the year is out of range")
    local += timedelta(minutes=minutes)
    seconds = int((local - _EPOCH).total_seconds())
    name = written_zone or default_zone
    # `02:30` occurs twice when summer time ends, as fold 0 and fold 1. `CEST` or `CET` then says which one is meant.
    folds = []
    if written_zone and default_zone:
        folds = [fold for fold in (0, 1) if may_abbreviate(written_zone, default_zone, local.replace(fold=fold))]
    if folds:
        name = default_zone
        local = local.replace(fold=folds[0])
    if name in ("MSK", "(MSK)") and local.year in _MOSCOW_CHANGES:
        name = "Europe/Moscow"
    zone = zone_named(name) if name else None
    # The offset of a region depends on the day, and has two values in the hour in which summer time ends.
    is_dated = day is not None and local.year != _LEAP_YEAR
    offset = None if zone is None else zone.utcoffset(local if is_dated else None)
    if zone is None or offset is None:
        return seconds, f"{LOCAL} ({name})" if name else LOCAL
    is_repeated = len(folds) != 1 and offset != zone.utcoffset(local.replace(fold=1))
    return seconds - int(offset.total_seconds()), _REPEATED if is_repeated else UTC


def may_include_leap_day(first: int, last: int) -> bool:
    """Return whether the placeholder for the year may have added a day between two times, in any zone."""
    span = last - first
    until_leap_day_ends = (_AFTER_LEAP_DAY - first) % YEAR
    return span >= DAY and until_leap_day_ends <= span + 2 * DAY


def unix_unit(number: int) -> TimeUnit | None:
    """Return the unit in which a number is a Unix time between 2014 and 2039, if there is one."""
    for unit, least, limit in _UNIX_RANGES:
        if least <= number < limit:
            return unit
    return None


def parse_unix_time(text: str) -> Timestamp | None:
    """Parse digits with an optional fraction. Return None if they are no Unix time between 2014 and 2039."""
    whole, _, fraction = text.partition(".")
    if not f"{whole}{fraction}".isdecimal() or (unit := unix_unit(int(whole))) is None:
        return None
    size = NANOSECONDS[unit]
    if not fraction:
        return Timestamp(int(whole) * size, size, UTC)
    return Timestamp(int(Decimal(text) * size), max(1, size // 10 ** len(fraction[:9])), UTC)


def parse_time(text: str, given: TimeDefaults = NO_DEFAULTS) -> Timestamp | None:
    """Parse a Unix time or a date. Return None for any other text, including an invalid date."""
    if given.layout:
        text = in_known_layout(text, given.layout)
    try:
        return parse_unix_time(text) or parse_date(text, given.zone, given.year)
    except ValueError, OverflowError:
        return None


def are_close(one: str, other: str) -> bool:
    """Return whether two dates may be the same moment in different zones. Return True if either does not parse."""
    first = parse_time(one)
    second = parse_time(other)
    if first is None or second is None:
        return True
    days = [(_EPOCH + timedelta(days=date.time // DAY)).timetuple().tm_yday for date in (first, second)]
    return not _ZONES_AND_LEAP_DAY < abs(days[0] - days[1]) < 365 - _ZONES_AND_LEAP_DAY


def with_finer_time(date: str, time_of_day: str) -> str:
    """Refine syslog's date by the time in its message: `Mar 14 10:00:02` and `10:00:01.75` give `03-14 10:00:01.75`.

    Syslog dates a line when it receives it, in whole seconds, and possibly in another zone than the service.
    """
    outer = parse_time(date)
    inner = parse_time(time_of_day)
    if outer is None or inner is None:
        return date
    adds_fraction = outer.resolution == SECOND and inner.resolution < SECOND
    if not adds_fraction:
        return date
    # Zones differ by multiples of `ZONE_STEP`, so the remainder is the time that the line took to reach syslog.
    delay = (outer.time - inner.time + MAX_LEAD) % ZONE_STEP - MAX_LEAD
    seconds, nanoseconds = divmod(outer.time - delay, SECOND)
    fraction = f".{nanoseconds:09}"[: len(str(SECOND // inner.resolution))]  # with as many digits as the service wrote
    layout = {0: "%Y-%m-%d %H:%M:%S", YEAR: "%m-%d %H:%M:%S", DAY: "%H:%M:%S"}[outer.period]
    zone = "Z" if outer.scale.startswith(UTC) else ""
    return f"{_EPOCH + timedelta(seconds=seconds):{layout}}{fraction}{zone}"


def required_date(value: Any, zone: str | None = None, year: int | None = None) -> Timestamp:
    """Like `parse_date`, but raise ValueError for a value that is not a date."""
    found = parse_date(value, zone, year) if isinstance(value, str) else None
    if found is None:
        raise ValueError(f"{shortened(str(value))} is not a date such as 2023-12-01 16:10:34.000911")
    return found


def seconds_in_nanoseconds(value: Any) -> int:
    """Convert seconds to nanoseconds without floating-point rounding.

    Raises:
        ValueError: the value is not a number of seconds.
    """
    try:
        seconds = Decimal(str(value))
        if isinstance(value, bool) or not seconds.is_finite() or abs(seconds) > MAX_SECONDS:
            raise InvalidOperation
    except InvalidOperation:
        raise ValueError(f"{shortened(str(value))} is not a number of seconds") from None
    return int((seconds * SECOND).to_integral_value())


class TimestampError(ValueError):
    """A timestamp is invalid or ambiguous. The arguments are the problem and the remedy."""


class Seconds(str):
    """A timestamp that a mapping file declares to be a number of seconds."""

    __slots__ = ()
