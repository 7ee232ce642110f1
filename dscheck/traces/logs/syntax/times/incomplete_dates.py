"""Completes the dates of a log from its earlier dates. Each class remembers the answer to one question.

- `DayOrder`: is `03/04/2025` in March or in April?
- `Rollover`: is `00:00:01`, after `23:59:59`, on the next day?
- `ReferenceDay`: if the day cannot be read at all, which timestamps can still be compared?
"""

import re

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.syntax.times.timestamps import (
    DATE_EXAMPLE,
    NO_DATE,
    YEAR,
    TimeDefaults,
    Timestamp,
    TimestampError,
    parse_date,
    parse_time,
)

_LOCAL_DATE = lazy_pattern(r"(\d{1,2})([./-])(\d{1,2})\2(\d{2,4})\b(.*)", re.ASCII)  # `25/03/2025 10:00:01`
# `25/03 10:00:01`. This excludes logcat's `03-04 10:00:01.250`, in which the month is known to be first.
_DAY_AND_MONTH = lazy_pattern(r"(\d\d)(?:[./]|-(?!.*\.))(\d\d) (.*)", re.ASCII)
# A day in any notation before the time, or a numeric day after it: `17/06/09 10:00:01` and `10:00:01 03/04/25`.
_DAY_AND_TIME = lazy_pattern(r"(?P<day>[^:]{3,30}?)[\s,;|\]\[T_:@-]++(?P<time>\d\d?:\d\d.*)", re.ASCII)
_TIME_AND_DAY = lazy_pattern(r"(?P<time>.*\d),? (?P<day>\d\d?[/-]\d\d?[/-]\d{2,4})", re.ASCII)
_SHORT_DAY = lazy_pattern(r"(\d\d)[/-]\d\d[/-](\d\d)", re.ASCII)
_MONTHS = 12


class DayOrder:
    """Learns whether a log writes the day or the month first, from its first unambiguous date, such as `25/03/2025`."""

    def __init__(self) -> None:
        self._is_day_first: bool | None = None  # None until a date has shown it

    def normalized(self, text: str) -> str:
        """Rewrite a date that begins with its day and month in a form that `parse_date` knows. Keep any other text.

        Raises:
            TimestampError: the order is not yet known, or the date contradicts it.
        """
        if (date := _LOCAL_DATE.fullmatch(text)) is not None:
            return self._with_year(*date.groups())
        if (date := _DAY_AND_MONTH.fullmatch(text)) is not None:
            return self._without_year(*date.groups())
        return text

    def _with_year(self, one: str, separator: str, other: str, year: str, time: str) -> str:
        """Return the form `25.3.2024 10:00:01`. With dots, the day always comes first."""
        is_day_first = self._is_day_first
        if separator == ".":
            is_day_first = True
        elif max(int(one), int(other)) > _MONTHS:
            is_day_first = int(one) > _MONTHS
        contradicts_earlier = self._is_day_first not in (None, is_day_first)
        has_short_year = len(year) != len("2024")  # In `17/06/09`, the year may be first.
        if is_day_first is None or contradicts_earlier or has_short_year:
            raise _ambiguous_order()
        self._is_day_first = is_day_first
        return ".".join((one, other, year) if is_day_first else (other, one, year)) + time

    def _without_year(self, one: str, other: str, time: str) -> str:
        """Return the form `03-25 10:00:01`."""
        if self._is_day_first is None and max(int(one), int(other)) > _MONTHS:
            self._is_day_first = int(one) > _MONTHS
        if self._is_day_first is None:
            raise _ambiguous_order()
        return f"{other}-{one} {time}" if self._is_day_first else f"{one}-{other} {time}"


def _ambiguous_order() -> TimestampError:
    return TimestampError("in which the order of day and month is ambiguous", f"write it as {DATE_EXAMPLE}")


class Rollover:
    """Detects midnight in dates without a day, and New Year in dates without a year.

    Such a date repeats with a period of a day or a year. A step back of more than half the period means that the next
    period has begun.

    Attributes:
        year: the current year, if the user has given that of the first date.
        first_moved: the text of the first date that was moved to a later period; empty if there is none.
    """

    def __init__(self, defaults: TimeDefaults) -> None:
        self.year = defaults.year
        self.first_moved = ""
        self._zone = defaults.zone
        self._previous: dict[int, int] = {}  # the latest time, by period

    def moved(self, date: Timestamp, text: str) -> Timestamp:
        """Move a date, which was parsed from `text`, to the period in which it is closest to the previous one."""
        previous = self._previous.get(date.period, date.time)
        periods = (previous - date.time + date.period // 2) // date.period
        if self.year is not None and date.period == YEAR:  # Real years differ in length, so parse it again.
            self.year += periods
            date = parse_date(text, self._zone, self.year) or date
        else:
            date = date._replace(time=date.time + max(periods, 0) * date.period)
        if periods > 0:
            self.first_moved = self.first_moved or text
        self._previous[date.period] = date.time
        return date


class ReferenceDay:
    """Salvages the times of a log whose days cannot be read, by counting from the midnight of its first day.

    Whatever `03/04/2025` means, two times on that day can be compared. They get a scale of their own:

        03/04/2025 10:00:01    36,001 s, on the scale "local time on 03/04/2025"
        03/04/2025 10:00:05    36,005 s, on the same scale
        04/04/2025 09:00:00    not read, since it may be a day or a month later

    Attributes:
        day: the first day that could not be read, as it was written; empty if there is none.
    """

    def __init__(self, defaults: TimeDefaults) -> None:
        self.day = ""
        self._defaults = defaults
        self._is_year_first = False

    def parse(self, text: str, *, may_learn_order: bool) -> Timestamp | None:
        """Return the time since the start of the reference day, or None if that is unknown.

        Args:
            may_learn_order: this date may be taken as evidence that the year comes first.
        """
        parts = _DAY_AND_TIME.fullmatch(text) or _TIME_AND_DAY.fullmatch(text)
        if parts is None:
            return None
        self.day = self.day or parts["day"]
        time_of_day = parse_time(parts["time"], self._defaults)
        if time_of_day is None:
            return None
        midnight = self._start_of(parts["day"], may_learn_order=may_learn_order)
        if midnight is None:
            return None
        scale = f"{time_of_day.scale.removesuffix(NO_DATE)} on {self.day}"
        return Timestamp(midnight + time_of_day.time, time_of_day.resolution, scale)

    def _start_of(self, day: str, *, may_learn_order: bool) -> int | None:
        """Return the nanoseconds from the reference day to another day, if they are known.

        They are known in one case. Spark writes `17/06/09` and then `17/06/10`. If the last number changes while the
        first one stays, the year is first.
        """
        if day == self.day:
            return 0
        reference = _SHORT_DAY.fullmatch(self.day)
        later = _SHORT_DAY.fullmatch(day)
        if reference is None or later is None:
            return None
        self._is_year_first |= may_learn_order and reference[1] == later[1] and reference[2] != later[2]
        start = parse_time(f"20{self.day} 00:00")
        end = parse_time(f"20{day} 00:00")
        return end.time - start.time if start and end and self._is_year_first else None
