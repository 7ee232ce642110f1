"""Decimal forms of the exact times in a diagram: `≈15.80` for `1596/101`."""

import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from fractions import Fraction
from math import ceil, floor

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.time_units import UNITS
from dscheck.results.spacetime import Diagram

_FRACTION = lazy_pattern(r"-?\d+/[1-9]\d*")
_NUMBER = lazy_pattern(r"-?\d+(\.\d+|/[1-9]\d*)?")
_PLACES = range(2, 10)
_RESULT = lazy_pattern(r"(?P<number>-?\d+/[1-9]\d*)(?P<unit>[mun]s)?")
_BOUND = r"-?\d+(?:\.\d+|/[1-9]\d*)?(?:[mun]?s)?"
_LOWER_BOUND = f"(?P<low>{_BOUND}) (?P<low_sign><=?) "
_CONDITION = rf"(?:{_LOWER_BOUND})?\b(?P<name>[A-Za-z_]\w*) (?P<sign>[<>]=?|==) (?P<bound>{_BOUND})"
_CONDITION_OR_RESULT = lazy_pattern(f"{_CONDITION}|{_RESULT.pattern}")
_RESULT_PLACES = 3


def with_decimals(diagram: Diagram) -> Diagram:
    """Write the times, delays and clock readings of a diagram as decimals."""
    times = [*diagram.times, diagram.end_time, *(event.time for event in diagram.events)]
    delays = [arrow.message for arrow in diagram.arrows if arrow.delay]
    if not delays and not any(map(_FRACTION.fullmatch, times)):
        return diagram  # In a recorded trace, a value such as `1/2` is text.
    decimal = decimal_format([*times, *delays, *(text for event in diagram.events for text in event.values.values())])
    events = tuple(
        replace(event, time=decimal(event.time), values={clock: decimal(text) for clock, text in event.values.items()})
        for event in diagram.events
    )
    arrows = tuple(replace(arrow, message=decimal(arrow.message)) if arrow.delay else arrow for arrow in diagram.arrows)
    times = [decimal(time) for time in diagram.times]
    return replace(diagram, events=events, arrows=arrows, times=tuple(times), end_time=decimal(diagram.end_time))


def decimal_format(texts: Iterable[str]) -> Callable[[str], str]:
    """Return a function that writes a fraction as a decimal, and leaves any other text as it is.

    It uses the fewest places, but at least two, that keep the numbers among `texts` distinct from each other and
    from 0. If nine places do not, fractions stay exact.
    """
    numbers = {Fraction(0), *(Fraction(text) for text in texts if _NUMBER.fullmatch(text))}
    places = next((count for count in _PLACES if len({round(time, count) for time in numbers}) == len(numbers)), None)
    return lambda text: _decimal(Fraction(text), places) if places and _FRACTION.fullmatch(text) else text


def with_approximation(text: str) -> str:
    """Add the decimal form to a fraction: `1596/101 ≈ 15.80` or `5/2 = 2.5`."""
    decimal = decimal_format([text])(text)
    if decimal == text:
        return text
    return f"{text} ≈ {decimal[1:]}" if decimal.startswith("≈") else f"{text} = {decimal}"


def beside_fractions(text: str) -> str:
    """Add the decimal form to each fraction in a result: `614/99 ≈ 6.202`, or `margin >= 5/2 (2.5)` in a condition.

    The bounds of a condition are rounded inwards, so that their decimals satisfy it.
    """
    if alone := _RESULT.fullmatch(text):
        shown = _result_decimal(alone)
        return f"{text} ≈ {shown[1:]}" if shown.startswith("≈") else f"{text} = {shown}"
    return _CONDITION_OR_RESULT.sub(_with_decimals_beside, text)


def _with_decimals_beside(found: re.Match[str]) -> str:
    if found["number"]:
        return f"{found[0]} ({_result_decimal(found)})"
    low = found["low"]
    high = found["bound"]
    if found["sign"] == "==":  # No rounded value satisfies this.
        return found[0]
    if found["sign"].startswith(">"):
        return f"{found['name']} {found['sign']} {_bound(high, ceil, None)}"
    upper = f"{found['name']} {found['sign']} {_bound(high, floor, low)}"
    return f"{_bound(low, ceil, high)} {found['low_sign']} {upper}" if low else upper


def _bound(text: str, rounded: Callable[[Fraction], int], other_bound: str | None) -> str:
    """Add the decimal form to a bound that is a fraction, with enough places to stay short of the other bound."""
    fraction = _RESULT.fullmatch(text)
    if fraction is None:
        return text
    unit = UNITS.get(fraction["unit"], 1)
    width = abs(_amount(text) - _amount(other_bound)) / unit if other_bound else None
    return f"{text} ({_result_decimal(fraction, rounded, width)})"


def _amount(text: str) -> Fraction:
    """Return the value of a bound, in nanoseconds if it has a unit."""
    number = text.rstrip("muns")
    return Fraction(number) * UNITS.get(text.removeprefix(number), 1)


def _result_decimal(
    fraction: re.Match[str], rounded: Callable[[Fraction], int] = round, max_error: Fraction | None = None
) -> str:
    number = Fraction(fraction["number"])
    places = _RESULT_PLACES
    while 0 < abs(number) * 10**places < 10 ** (_RESULT_PLACES - 1):  # Keep three significant digits.
        places += 1
    while max_error and max_error * 10**places <= 1:
        places += 1
    return _decimal(number, places, rounded) + (fraction["unit"] or "")


def _decimal(number: Fraction, places: int, rounded: Callable[[Fraction], int] = round) -> str:
    whole, rest = divmod(abs(rounded(number * 10**places)), 10**places)
    text = f"{'-' * (number < 0)}{whole}.{rest:0{places}}"
    return text.rstrip("0").removesuffix(".") if round(number, places) == number else f"≈{text}"
