"""The units of time, and the text of a time with or without one."""

from typing import TYPE_CHECKING

from dscheck.base.lazy_pattern import lazy_pattern

if TYPE_CHECKING:
    from fractions import Fraction

UNITS = {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "min": 60 * 10**9, "h": 3600 * 10**9, "d": 86_400 * 10**9}
"""The length of each unit in nanoseconds."""

RESOLUTIONS = ("ms", "us", "ns")
"""The units in which a spec can count its durations. It takes the first that makes all of them integers."""

EXPONENT = lazy_pattern(r"[eE][-+]?[0-9]{1,2}(?![0-9])")
"""What may come between the digits and the unit, as in `1e-6`. Two digits at most keep the exact value short."""

_MAX_DECIMALS = 6


def time_text(time: Fraction | int, unit: str = "") -> str:
    """Format a time exactly: `120`, `11881.2`, or `1188000/101` if it has no short decimal form.

    A number of `unit`s is written in the largest unit up to seconds that it reaches: `20ms`, `11.8812s`.
    """
    if unit and time:
        from fractions import Fraction

        for larger in ("s", *RESOLUTIONS[: RESOLUTIONS.index(unit)]):
            scaled = Fraction(time * UNITS[unit], UNITS[larger])
            if abs(scaled) >= 1 and "/" not in time_text(scaled):
                return time_text(scaled) + larger
        return time_text(time) + unit
    millionths = time * 10**_MAX_DECIMALS
    if millionths.denominator != 1:
        return str(time)
    whole, rest = divmod(abs(millionths.numerator), 10**_MAX_DECIMALS)
    return f"{'-' * (time < 0)}{whole}.{rest:0{_MAX_DECIMALS}}".rstrip("0").removesuffix(".")
