"""Converts durations with units, such as `30s`, to integers in the resolution of their spec.

Later stages see ordinary numbers. `dimensions.py` keeps them apart from the numbers without a unit.
"""

from typing import TYPE_CHECKING

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.time_units import EXPONENT, RESOLUTIONS, UNITS
from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.syntax.times_of_day import is_time_of_day, seconds_of
from dscheck.language.syntax.traversal import substituted, walk

if TYPE_CHECKING:
    from fractions import Fraction

_MAX_LENGTH = 40  # Characters.
_NUMBER = lazy_pattern(f"^[0-9.]*(?:{EXPONENT.pattern})?")


def unit_of(text: str) -> str:
    """Return the letters after a number. A time of day counts seconds."""
    return "s" if is_time_of_day(text) else _NUMBER.sub("", text)


def _in_unit(text: str, unit: str) -> Fraction:
    from fractions import Fraction

    written = unit_of(text)
    amount = seconds_of(text) if is_time_of_day(text) else Fraction(text.removesuffix(written))
    return amount * UNITS[written] / UNITS[unit]


def resolution_of(tree: object) -> str:
    """Return the unit in which the durations in a tree are counted, or an empty string if none has a unit."""
    texts = [node.text for node in walk(tree) if isinstance(node, syntax.Quantity | syntax.Duration)]
    if not texts:
        return ""
    valid = [text for text in texts if unit_of(text) in UNITS and len(text) <= _MAX_LENGTH]
    for unit in RESOLUTIONS:
        if all(UNITS[unit_of(text)] >= UNITS[unit] and _in_unit(text, unit).denominator == 1 for text in valid):
            return unit
    return RESOLUTIONS[-1]


def fraction_of_unit(node: syntax.Expression, resolution: str) -> syntax.ExactDuration | None:
    """Read a converted `990000 / 101ms` as answers print it, which is 990000/101 milliseconds. Else return None."""
    from fractions import Fraction

    match node:
        case syntax.Binary("/", syntax.Duration()):
            return None
        case syntax.Binary("/", syntax.Number(dividend), syntax.Duration(text=text) | syntax.ExactDuration(_, text)):
            unit = unit_of(text)
            if divisor := Fraction(text.removesuffix(unit)):
                value = dividend / divisor * _in_unit(f"1{unit}", resolution)
                return syntax.ExactDuration(str(value), f"{dividend}/{text}")
    return None


def in_resolution[Node](tree: Node, resolution: str, findings: Findings, *, is_exact: bool = False) -> Node:
    """Replace each quantity in a tree by a `Duration`, and report those that are no whole number of `resolution`.

    If only timing blocks read the tree, it `is_exact`, and such a quantity becomes an `ExactDuration` instead.
    """

    def convert(node: object) -> syntax.Duration | syntax.ExactDuration | None:
        if not isinstance(node, syntax.Quantity):
            return None
        if ":" in node.text and not is_time_of_day(node.text):
            message = f"`{node.text}` is not a time of day"
            advice = "minutes and seconds have two digits and are below 60, as in `17:20:59.995`, `8:01.500` or `8:01`"
        elif unit_of(node.text) not in UNITS:
            message = f"`{unit_of(node.text)}` is not a unit of time"
            advice = f"the units are {', '.join(UNITS)}"
        elif len(node.text) > _MAX_LENGTH:
            message = f"this duration has more than {_MAX_LENGTH} characters"
            advice = "write `5s..inf` for a duration without an upper bound"
        elif (value := _in_unit(node.text, resolution)).denominator != 1:
            if is_exact:
                return syntax.ExactDuration(str(value), node.text, span=node.span)
            message = f"`{node.text}` is not a multiple of 1{resolution}, the resolution of this spec"
            advice = "round it" if resolution == RESOLUTIONS[-1] else "round it, or write it in a check of the spec"
        else:
            return syntax.Duration(int(value), node.text, span=node.span)
        findings.error("DS0330", message, node.span, advice=advice)
        return syntax.Duration(1, node.text, span=node.span)

    return substituted(tree, convert)
