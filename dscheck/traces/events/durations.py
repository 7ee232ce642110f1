"""Durations with units, such as `--skew 50ms`, and their conversion to the time unit of a trace."""

import re
from datetime import timedelta
from fractions import Fraction
from math import isclose

from dscheck.base.time_units import UNITS

Duration = int | str | timedelta  # A plain integer is in the unit of the trace.

NANOSECONDS = {unit: size for unit, size in UNITS.items() if size <= UNITS["s"]}  # the units that a trace can have
UNIT_SPELLINGS = UNITS | {"µs": UNITS["us"], "μs": UNITS["us"], "m": UNITS["min"]}
_SUFFIXES = {unit: size for unit, size in UNIT_SPELLINGS.items() if size <= UNITS["h"]}
_WITH_UNIT = re.compile(r"(\d{1,20}(?:\.\d{0,20})?|\.\d{1,20}) *(\w+)")


def has_unit(duration: Duration) -> bool:
    """Whether a duration is independent of the unit of the trace."""
    return isinstance(duration, timedelta) or (isinstance(duration, str) and not duration.strip().isdecimal())


def in_unit(duration: Duration, unit: str) -> Fraction:
    """Convert a duration to the time unit of a trace: `ns`, `us`, `ms` or `s`.

    Raises:
        ValueError: the duration is malformed, negative, finer than a nanosecond or too long for 64 bits.
    """
    if isinstance(duration, timedelta):
        nanoseconds = Fraction(duration // timedelta(microseconds=1) * NANOSECONDS["us"])
    elif not has_unit(duration) and _is_count(number := Fraction(duration)):
        return Fraction(round(number))
    elif (match := _WITH_UNIT.fullmatch(str(duration).strip())) and match[2] in _SUFFIXES:
        nanoseconds = Fraction(match[1]) * _SUFFIXES[match[2]]
    else:
        raise ValueError(
            f"'{duration}' is not a duration; write a number with ns, us, ms, s, min or h, such as 50ms, or a "
            "non-negative integer in the unit of the trace"
        )
    if nanoseconds.denominator != 1 or not 0 <= nanoseconds < 1 << 63:
        raise ValueError(f"'{duration}' must be a whole number of nanoseconds between 0 and 292 years")
    return nanoseconds / NANOSECONDS[unit]


def _is_count(number: Fraction) -> bool:
    """Whether a number is a non-negative integer, up to the rounding error of a product such as `0.07 * 1e9`."""
    return number >= 0 and (number.denominator == 1 or isclose(number, round(number), rel_tol=1e-15))
