"""Writes timestamps in ISO 8601, with only the digits that their source had, so that parsing them loses nothing."""

from datetime import UTC, datetime, timedelta
from functools import lru_cache
from typing import Any, Literal

from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.times.timestamps import (
    IN_LEAP_SECOND,
    LOCAL,
    SECOND,
    Timestamp,
)

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def date_text(timestamp: Timestamp, *, is_leap: bool = False) -> str:
    """Write a timestamp with the digits of its resolution: in UTC, unless its zone is missing or ambiguous."""
    seconds, nanoseconds = divmod(timestamp.time, SECOND)
    date, length, zone = _parts_of_date(seconds, timestamp.resolution, timestamp.scale, is_leap)
    return date + f".{nanoseconds:09}"[:length] + zone


def date_of_unix_time(value: Any, unit: Literal["milliseconds", "microseconds"], place: Place) -> str:
    """Return a Unix time in ISO 8601, with as many digits as its unit has.

    Raises:
        TraceError: the value is not such a time.
    """
    digits = 3 if unit == "milliseconds" else 6
    try:
        seconds, fraction = divmod(int(value), 10**digits)
        return f"{_date_of_second(seconds)}.{fraction:0{digits}}+00:00"
    except ValueError, TypeError, OverflowError:
        message = f"the timestamp is {shortened(str(value))}"
        raise TraceError(place, message, f"expected an integer number of {unit} since 1970") from None


@lru_cache(maxsize=256)
def _parts_of_date(seconds: int, resolution: int, full_scale: str, is_leap: bool) -> tuple[str, int, str]:
    """Return the text before the fraction, the length of the fraction including its point, and the zone."""
    digits = len(str(SECOND // resolution)) - 1
    scale, _, name = full_scale.removesuffix(IN_LEAP_SECOND).partition(" (")
    zone = name.partition(")")[0].lstrip("(") if scale == LOCAL else "Z"
    second = seconds % 60 + (60 if is_leap else 0)
    minute = _date_of_second(seconds - second).removesuffix(":00")
    return f"{minute}:{second:02}", digits + 1 if digits else 0, zone


@lru_cache(maxsize=256)
def _date_of_second(seconds: int) -> str:
    return (EPOCH + timedelta(seconds=seconds)).isoformat().removesuffix("+00:00")
