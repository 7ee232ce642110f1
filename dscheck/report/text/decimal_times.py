"""Decimal forms of the exact times in a diagram: `≈15.80` for `1596/101`."""

import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from fractions import Fraction

from dscheck.results.spacetime import Diagram

_FRACTION = re.compile(r"-?\d+/[1-9]\d*")
_NUMBER = re.compile(r"-?\d+(\.\d+|/[1-9]\d*)?")
_PLACES = range(2, 10)
_RESULT = re.compile(r"(?P<number>-?\d+/[1-9]\d*)(?P<unit>[mun]s)?")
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
    """Add the decimal form to each fraction in a result: `614/99 ≈ 6.202`, or `margin >= 5/2 (2.5)` in a condition."""

    def decimal(fraction: re.Match[str]) -> str:
        number = Fraction(fraction["number"])
        places = _RESULT_PLACES
        while 0 < abs(number) * 10**places < 10 ** (_RESULT_PLACES - 1):  # Keep three significant digits.
            places += 1
        return _decimal(number, places) + (fraction["unit"] or "")

    if alone := _RESULT.fullmatch(text):
        shown = decimal(alone)
        return f"{text} ≈ {shown[1:]}" if shown.startswith("≈") else f"{text} = {shown}"
    return _RESULT.sub(lambda fraction: f"{fraction[0]} ({decimal(fraction)})", text)


def _decimal(number: Fraction, places: int) -> str:
    whole, rest = divmod(round(abs(number) * 10**places), 10**places)
    text = f"{'-' * (number < 0)}{whole}.{rest:0{places}}"
    return text.rstrip("0").removesuffix(".") if round(number, places) == number else f"≈{text}"
