"""Parsing of timestamps: integers, fractional seconds, ISO 8601, and the date formats of loggers and spreadsheets.

A timestamp keeps its resolution and its *scale*, which says what it can be compared with. If a date omits its zone,
year or day and the user supplies none, a placeholder is used: UTC, a leap year, or 1 January 1970. The scale then names
the omission, as in "local time without a year".

- If dates omit the day, a step back of more than 12 hours means that midnight has passed. Likewise, if they omit the
  year, a step back of more than half a year means New Year.
- In `03/04/2025`, the order of day and month is ambiguous. Unless an earlier date such as `25/03/2025` has shown it,
  only the timestamps of the file's first day are read.
- Many loggers omit trailing zeros, so the finest timestamp of a node sets the resolution of all its timestamps.
  `causality.whole_seconds` finds the events for which that is in doubt.
- Digits below a nanosecond are rounded away.
"""

import re
from datetime import MAXYEAR, datetime, timedelta
from decimal import Decimal, InvalidOperation
from functools import cache, lru_cache
from typing import Any, Literal, NamedTuple

from dscheck.base.record import record
from dscheck.traces.account import about_times
from dscheck.traces.durations import NANOSECONDS
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.formats.fractions import FractionRecorder
from dscheck.traces.formats.time_formats import in_known_layout, time_pattern
from dscheck.traces.formats.time_layouts import FORMS, KLOG_FORM, MONTH_NAMES
from dscheck.traces.formats.time_zones import may_abbreviate, zone_named
from dscheck.traces.lazy_pattern import lazy_pattern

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

_UNIX_RANGES = [
    (unit, UNIX_SECONDS.start * SECOND // NANOSECONDS[unit], UNIX_SECONDS.stop * SECOND // NANOSECONDS[unit])
    for unit in TIME_UNITS
]
# Splits `2025-03-14T10:00:01.25Z` into `2025-03-14T10:00`, `01`, `25` and `Z`.
_MINUTE_AND_REST = lazy_pattern(r"([^:]++:\d\d):([0-5]\d)(?:[.,](\d{1,9}))?((?:[ Z+-].*)?)", re.ASCII)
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

    def over(self, other: "TimeDefaults") -> "TimeDefaults":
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
        scale: see `TimeBase.scale`.
        period: the nanoseconds after which the format repeats itself; 0 if it never does.
    """

    time: int
    resolution: int
    scale: str
    period: int = 0


def with_plain_spaces(text: str) -> str:
    """Replace no-break spaces, which Java writes before AM and PM, and which text copied from a web page has."""
    return text if text.isascii() else text.replace("\u00a0", " ").replace("\u202f", " ")


@cache
def _compiled(form: str) -> re.Pattern[str]:
    """Compile a form when it is first tried. Each contains all names of zones, which would slow down the start."""
    return re.compile(form, re.ASCII)


def parse_date(text: str, zone: str | None = None, year: int | None = None) -> Timestamp | None:
    """Parse a date, given the zone and year to use if it has none. Return None if the format is unknown.

    Raises:
        ValueError: the day does not exist.
    """
    if (found := _MINUTE_AND_REST.fullmatch(text)) is None:
        return _parse_date(text, zone, year)
    minute, second, fraction, rest = found.groups("")  # Consecutive lines share their minute.
    if (start := _parse_date(f"{minute}:00{rest}", zone, year)) is None:
        return None
    resolution = 10 ** (9 - len(fraction))
    return Timestamp(start.time + int(second + fraction) * resolution, resolution, start.scale, start.period)


@lru_cache(maxsize=256)
def _parse_date(text: str, zone: str | None, year: int | None) -> Timestamp | None:
    text = with_plain_spaces(text.strip())
    if text.startswith("["):
        text = text[1:].removesuffix("]")
    for form in FORMS:
        if found := _compiled(form).fullmatch(text):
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
    is_rewritten_klog = form is KLOG_FORM and text[0].isalpha() and parts["zone"] == "Z"
    if zone is None and is_rewritten_klog:
        # klog names no zone. A mapping writes a date in UTC like this, to compare it with those of klog.
        parts["zone"] = None
    month = parts.get("month")
    period = 0 if parts.get("year") else YEAR if month else DAY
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
    """Return the seconds since 1970 of a local time, and its scale: UTC if its offset is known."""
    local = _EPOCH
    if day is not None:
        year, month, number = day
        local = datetime(year, int(month) if month.isdecimal() else MONTH_NAMES.index(month.title()) + 1, int(number))
    if local.year == MAXYEAR:
        raise ValueError("the year is out of range")
    local += timedelta(minutes=minutes)
    seconds = int((local - _EPOCH).total_seconds())
    name = written_zone or default_zone
    folds = []  # `02:30` occurs twice when summer time ends. `CEST` or `CET` then says which one is meant.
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
    return last - first >= DAY and (_AFTER_LEAP_DAY - first) % YEAR <= last - first + 2 * DAY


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
    except (ValueError, OverflowError):
        return None


_NUMBER = lazy_pattern(r"([+-]?\d+)(?:([.,])(\d*))?(?:[eE]([+-]?\d{1,3}))?", re.ASCII)  # `1500`, `1,5` or `1.5e3`
_SHOWN = "2024-02-01 10:00:00.5, which is yyyy-mm-dd hh:mm:ss.000 in a spreadsheet"
_LOCAL_DATE = lazy_pattern(r"(\d{1,2})([./-])(\d{1,2})\2(\d{2,4})\b(.*)", re.ASCII)  # `25/03/2025 10:00:01`
_LAST_OFFSET = lazy_pattern(r"(?<=[\d ])(Z|UTC|GMT|[+-]\d\d:?\d\d)\]?\Z", re.ASCII)
# `25/03 10:00:01`. This excludes logcat's `03-04 10:00:01.250`, in which the month is known to be first.
_DAY_AND_MONTH = lazy_pattern(r"(\d\d)(?:[./]|-(?!.*\.))(\d\d) (.*)", re.ASCII)
# A day in any notation before the time, or a numeric day after it: `17/06/09 10:00:01` and `10:00:01 03/04/25`.
_DAY_AND_TIME = lazy_pattern(r"(?P<day>[^:]{3,30}?)[\s,;|\]\[T_:@-]++(?P<time>\d\d?:\d\d.*)", re.ASCII)
_TIME_AND_DAY = lazy_pattern(r"(?P<time>.*\d),? (?P<day>\d\d?[/-]\d\d?[/-]\d{2,4})", re.ASCII)
_SHORT_DAY = lazy_pattern(r"(\d\d)[/-]\d\d[/-](\d\d)", re.ASCII)
_MONTHS = 12
_ROUNDED_FROM = 10**11  # spreadsheets round larger numbers and write them with an exponent
_MAX_DIGITS = 40
_MAX_MINUTES = 1000
_MAX_SECONDS = SECOND * 10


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
    delay = (outer.time - inner.time + MAX_LEAD) % ZONE_STEP - MAX_LEAD
    seconds, nanoseconds = divmod(outer.time - delay, SECOND)
    fraction = f".{nanoseconds:09}"[: len(str(SECOND // inner.resolution))]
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
        if isinstance(value, bool) or not seconds.is_finite() or abs(seconds) > _MAX_SECONDS:
            raise InvalidOperation
    except InvalidOperation:
        raise ValueError(f"{shortened(str(value))} is not a number of seconds") from None
    return int((seconds * SECOND).to_integral_value())


class TimestampError(ValueError):
    """A timestamp is invalid or ambiguous. The arguments are the problem and the remedy."""


class Seconds(str):
    """A timestamp that a mapping file declares to be a number of seconds."""

    __slots__ = ()


class TimestampParser:
    """Parses the timestamps of one log, and remembers how each node writes them.

    Integers, fractional seconds and dates may be mixed only if all are Unix times, whose magnitude shows their unit.

    Args:
        point: the decimal separator, if it is known.
        defaults: the zone, year and unit of timestamps that omit them.

    Attributes:
        spellings: for each node and each scale and period that it uses, the finest resolution. It is the finest because
            many loggers omit trailing zeros. Integers are not included.
        offsets: the UTC offsets of the dates, such as `Z` and `+02:00`; an empty string for a date without one.
        fractions: records the timestamps that `read` and `optional` have parsed, except integers.
    """

    def __init__(self, point: str | None = None, defaults: TimeDefaults = NO_DEFAULTS) -> None:
        self.defaults = defaults
        self.spellings: dict[tuple[str | None, str, int], int] = {}
        self.offsets: set[str] = set()
        self.fractions = FractionRecorder()
        self._resolution = 0  # of the latest timestamp that is no integer
        self._first_wrap = ""  # the first date that was moved to a later day or year
        self._point = point
        self._style: str | None = None  # "integers", "seconds" or "dates", once a timestamp has shown it
        self._is_unix_time = True
        self._last_dates: dict[int, int] = {}  # by period
        self._year = defaults.year
        self._day_first: bool | None = None
        self._open_day = ""  # the first day that could not be read, such as `03/04/2025`
        self._is_year_first = False
        self._first_unread = ""
        self._minutes: dict[tuple[str, str, int, str], tuple[int, int]] = {}  # start and resolution of recent minutes

    @property
    def are_whole(self) -> bool:
        """Whether the timestamps seen so far are integers."""
        return self._style == "integers"

    def whole(self, value: Any, node: object = None) -> int:
        """Return an integer unchanged if the log began with one, and any other timestamp in nanoseconds.

        Raises:
            TimestampError: the value is invalid, ambiguous, or in another style than earlier ones.
        """
        if self.defaults.layout and not isinstance(value, Seconds):
            value = in_known_layout(str(value), self.defaults.layout)
        if value.__class__ is int and self._style == "integers":
            return int(value)
        is_further_date = value.__class__ is str and self._style == "dates"
        if is_further_date and (found := _MINUTE_AND_REST.fullmatch(value)):
            return self._in_minute(found, node)
        parsed = self._parsed(value)
        return parsed if isinstance(parsed, int) else self._counted(parsed, node)

    def _in_minute(self, date: re.Match[str], node: object) -> int:
        """Parse a date after the first. Its minute is cached, so that later dates only add their seconds."""
        minute, second, fraction, rest = date.groups("")
        spelling = (minute, rest, len(fraction), str(node))
        ticks = int(second + fraction)
        if known := self._minutes.get(spelling):
            self._resolution = known[1]
            return known[0] + ticks * known[1]
        parsed = self._date(date.string.strip())
        if len(self._minutes) >= _MAX_MINUTES:
            self._minutes.clear()
        if not parsed.period and self._year is None:  # Otherwise its day or year may depend on the previous date.
            self._minutes[spelling] = (parsed.time - ticks * parsed.resolution, parsed.resolution)
        return self._counted(parsed, node)

    def _counted(self, parsed: Timestamp, node: object) -> int:
        """Add the spelling of a timestamp to those of its node, and return its time."""
        spelling = (node if node is None else str(node), parsed.scale, parsed.period)
        self._resolution = parsed.resolution
        if parsed.resolution < self.spellings.get(spelling, DAY):
            self.spellings[spelling] = parsed.resolution
        return parsed.time

    def read(self, name: str, value: Any, place: Place, node: object = None) -> int:
        """Parse the timestamp in a field of a record.

        Raises:
            TraceError: it is invalid or ambiguous.
        """
        try:
            return self._recorded(self.whole(value, node), value, place)
        except TimestampError as error:
            what, remedy = error.args
            raise TraceError(place, f"`{name}` holds {shortened(str(value))}, {what}", remedy) from None

    def _recorded(self, time: int, value: Any, place: Place, key: str = "") -> int:
        """Add the value that was just parsed to `fractions`, and return its time."""
        if self._style != "integers" and self._resolution:
            self.fractions.add(key, str(value), self._resolution, place.file, place.line)
        return time

    def optional(self, value: Any, place: Place, node: object, key: str = "") -> int | None:
        """Parse a field that need not hold a timestamp. If it does not, return None, and say so in a note.

        A date whose day cannot be read can still be compared with others of the same day. `key` is where the line
        has the value.
        """
        try:
            return self._recorded(self.whole(value, node), value, place, key)
        except TimestampError as error:
            text = str(value).strip()
            local = _DAY_AND_TIME.fullmatch(text) or _TIME_AND_DAY.fullmatch(text)
            has_no_known_day = self._style is None or (self._open_day and self._style == "dates")  # only `03/04/2025`
            if local and has_no_known_day and not self.defaults.layout:
                self._open_day = self._open_day or local["day"]
                found = parse_time(local["time"], self.defaults)
                if found and (elapsed := self._since_open_day(local["day"])) is not None:
                    self._must_be("dates", is_unix_time=False)
                    scale = f"{found.scale.removesuffix(NO_DATE)} on {self._open_day}"
                    time = self._counted(found._replace(time=found.time + elapsed, scale=scale, period=0), node)
                    return self._recorded(time, value, place, key)
            what, remedy = error.args
            self._first_unread = self._first_unread or (
                f"The time at {place} is not used, nor any like it: it is {shortened(str(value))}, {what}. To use it, "
                f"{remedy}."
            )
            return None

    def _since_open_day(self, day: str) -> int | None:
        """Return the nanoseconds from the first unread day to another, if they are known.

        Spark writes `17/06/09`. The year is first if the last number changes while the first one stays.
        """
        if day == self._open_day:
            return 0
        first = _SHORT_DAY.fullmatch(self._open_day)
        later = _SHORT_DAY.fullmatch(day)
        if first is None or later is None:
            return None
        self._is_year_first |= first[1] == later[1] and first[2] != later[2] and not self._first_unread
        start = parse_time(f"20{self._open_day} 00:00")
        end = parse_time(f"20{day} 00:00")
        return end.time - start.time if start and end and self._is_year_first else None

    def notes(self) -> tuple[str, ...]:
        """Return notes on the assumptions made."""
        wrap = self._first_wrap and f"Midnight or New Year is assumed to pass before the timestamp {self._first_wrap}."
        return tuple(about_times(text) for text in (self._first_unread, wrap) if text)

    def _parsed(self, value: Any) -> Timestamp | int:
        text = str(value).strip()
        number = _NUMBER.fullmatch(text)
        if number is None:
            return self._date(text)
        unit: TimeUnit | None = "s" if isinstance(value, Seconds) else self.defaults.unit
        if number[4] is not None:
            text = _without_exponent(text)
            return self._parsed(Seconds(text) if isinstance(value, Seconds) else text)
        if len(number[1]) > _MAX_DIGITS:
            raise TimestampError("which is too large", "use a coarser unit or a later origin")
        whole = int(number[1])
        if number[2] is not None:
            self._learn_point(number)
        if not isinstance(value, Seconds) and self._is_integer(number):
            if self._style is not None or whole:  # 0 is the same in every unit
                self._must_be("integers", is_unix_time=unix_unit(whole) is not None)
            return whole
        size = NANOSECONDS[unit or unix_unit(whole) or "s"]
        time = int((Decimal(text.replace(",", ".")) * size).to_integral_value())
        if abs(time) > _MAX_SECONDS * SECOND:
            raise TimestampError(f"too large for the unit {unit or 's'}", "use one format for all timestamps")
        is_unix_time = time // SECOND in UNIX_SECONDS
        self._must_be("seconds", is_unix_time=is_unix_time)
        scale = UTC if is_unix_time else SECONDS
        return Timestamp(time, max(1, size // 10 ** len((number[3] or "")[:9])), scale)

    def _is_integer(self, number: re.Match[str]) -> bool:
        """Return whether a number counts as an integer timestamp. pandas writes the integer 1500 as `1500.0`."""
        if number[2] is None:
            return self._style in (None, "integers") or (self._style == "dates" and not unix_unit(int(number[1])))
        is_large = self._style is None and abs(int(number[1])) > _MAX_SECONDS
        return not number[3].strip("0") and (self._style == "integers" or is_large)

    def _must_be(self, written: str, *, is_unix_time: bool) -> None:
        """Record the style of a timestamp. Raise `TimestampError` if styles are mixed, unless all are Unix times."""
        self._is_unix_time &= is_unix_time
        if self._style not in (None, written) and not self._is_unix_time:
            raise TimestampError(
                f"while earlier timestamps are {self._style}",
                "use one format for all timestamps, and write whole seconds as 1.0",
            )
        self._style = self._style or written

    def _date(self, text: str) -> Timestamp:
        if (local := _LOCAL_DATE.fullmatch(text)) is not None:
            text = self._with_day_first(local)
        elif (local := _DAY_AND_MONTH.fullmatch(text)) is not None:
            text = self._with_month_first(*local.groups())
        try:
            found = parse_date(text, self.defaults.zone, self._year)
            if found is not None and found.period:
                found = self._unwrapped(found, text)
        except ValueError:
            found = None
        if found is None:
            raise TimestampError("which is not a timestamp", f"write 1500, or 1.5 in seconds, or {_SHOWN}")
        offset = _LAST_OFFSET.search(text)
        self.offsets.add(offset[1] if offset else "")
        if self._style != "dates" or found.time // SECOND not in UNIX_SECONDS:
            self._must_be("dates", is_unix_time=found.time // SECOND in UNIX_SECONDS)
        return found

    def _unwrapped(self, found: Timestamp, text: str) -> Timestamp:
        """Move a date without a day or a year to the period in which it is closest to the previous such date."""
        last = self._last_dates.get(found.period, found.time)
        periods = (last - found.time + found.period // 2) // found.period
        if self._year is not None and found.period == YEAR:
            self._year += periods
            found = parse_date(text, self.defaults.zone, self._year) or found
        else:
            found = found._replace(time=found.time + max(periods, 0) * found.period)
        if periods > 0:
            self._first_wrap = self._first_wrap or text
        self._last_dates[found.period] = found.time
        return found

    def _with_day_first(self, local: re.Match[str]) -> str:
        """Normalize a localized date to the form `25.3.2024 10:00:01`.

        With dots, the day comes first. With slashes or hyphens, the first unambiguous date determines the order.
        """
        one, sign, other, year, time = local.groups()
        day_first = self._day_first
        if sign == ".":
            day_first = True
        elif max(int(one), int(other)) > _MONTHS:
            day_first = int(one) > _MONTHS
        contradicts_earlier = self._day_first not in (None, day_first)
        has_short_year = len(year) != len("2024")  # In `17/06/09`, the year may be first.
        if day_first is None or contradicts_earlier or has_short_year:
            raise TimestampError("in which the order of day and month is ambiguous", f"write it as {_SHOWN}")
        self._day_first = day_first
        return ".".join((one, other, year) if day_first else (other, one, year)) + time

    def _with_month_first(self, one: str, other: str, time: str) -> str:
        """Normalize a date without a year to the form `03-25 10:00:01`, once a date has shown the order."""
        if self._day_first is None and max(int(one), int(other)) > _MONTHS:
            self._day_first = int(one) > _MONTHS
        if self._day_first is None:
            raise TimestampError("in which the order of day and month is ambiguous", f"write it as {_SHOWN}")
        return f"{other}-{one} {time}" if self._day_first else f"{one}-{other} {time}"

    def _learn_point(self, number: re.Match[str]) -> None:
        """Record the decimal separator of a number. Raise `TimestampError` if it may separate thousands instead."""
        before = number[1]
        sign = number[2]
        after = number[3]
        if sign is None or sign == self._point:
            return
        may_mark_thousands = len(after) == 3 and len(before) <= 3 and before.strip("+-0")  # `1,500`
        if self._point is not None or may_mark_thousands:
            raise TimestampError(
                "whose separator may mark a fraction or thousands",
                f"write {before}{after}, or {before}.{after}0 for seconds",
            )
        self._point = sign


def _without_exponent(text: str) -> str:
    exact = Decimal(text.replace(",", "."))
    if abs(exact) >= _ROUNDED_FROM:
        raise TimestampError("which may have been rounded", "export the column with the number format 0")
    return f"{exact:f}"
