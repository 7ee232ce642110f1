"""Times of day in timing blocks, which stand for the duration since midnight.

    17:20:59.995    hours, minutes and seconds
    8:01.500        minutes and seconds, known by the fraction
    8:01            hours and minutes

So `8:01` is sixty times `8:01.0`, and a block that has both short forms is refused as a likely slip.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk

if TYPE_CHECKING:
    from fractions import Fraction

TIME_OF_DAY = lazy_pattern(r"[0-9]+(?::[0-9]+)+(?:\.[0-9]+)?")
"""What is read as a time of day. It may still be invalid, as `8:75` and `8:01:30:500` are."""

_VALID = lazy_pattern(r"[0-9]+(?::[0-5][0-9]){1,2}(?:\.[0-9]+)?")


def is_time_of_day(text: str) -> bool:
    """Return whether the text of a quantity is a valid time of day."""
    return _VALID.fullmatch(text) is not None


def has_hours(text: str) -> bool:
    """Return whether a time of day begins with hours."""
    return text.count(":") == 2 or "." not in text


def has_seconds(text: str) -> bool:
    """Return whether a time of day ends with seconds."""
    return text.count(":") == 2 or "." in text


def seconds_of(text: str) -> Fraction:
    """Return the seconds since midnight of a valid time of day."""
    from fractions import Fraction

    total = Fraction(0)
    for field in text.split(":"):
        total = total * 60 + Fraction(field)
    return total if has_seconds(text) else total * 60


def written_time(node: object) -> str:
    """Return the text of a node that is a time of day, and otherwise an empty string."""
    match node:
        case syntax.Duration(text=text) | syntax.ExactDuration(written=text) if is_time_of_day(text):
            return text
        case _:
            return ""


def times_of_day(block: syntax.Timing) -> Iterator[tuple[str, syntax.Node]]:
    """Yield each time of day in an analysed block, with its text."""
    for node in walk(block):
        if isinstance(node, syntax.Node) and (text := written_time(node)):
            yield text, node
