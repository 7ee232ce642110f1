"""Converts durations with units, such as `30s`, to integers in the resolution of their spec.

Later stages see ordinary numbers. `dimensions.py` keeps them apart from the numbers without a unit.
"""

from typing import TYPE_CHECKING, TypeVar

from dscheck.base.time_units import RESOLUTIONS, UNITS
from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.syntax.traversal import substituted, walk

if TYPE_CHECKING:
    from fractions import Fraction

_Node = TypeVar("_Node")
_MAX_LENGTH = 40  # Characters.


def unit_of(text: str) -> str:
    """Return the letters after a number."""
    return text.lstrip("0123456789.")


def _in_unit(text: str, unit: str) -> "Fraction":
    from fractions import Fraction

    written = unit_of(text)
    return Fraction(text.removesuffix(written)) * UNITS[written] / UNITS[unit]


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


def in_resolution(tree: _Node, resolution: str, findings: Findings) -> _Node:
    """Replace each quantity in a tree by a `Duration`, and report those that are no whole number of `resolution`."""

    def convert(node: object) -> syntax.Duration | None:
        if not isinstance(node, syntax.Quantity):
            return None
        if unit_of(node.text) not in UNITS:
            message = f"`{unit_of(node.text)}` is not a unit of time"
            advice = f"the units are {', '.join(UNITS)}"
        elif len(node.text) > _MAX_LENGTH:
            message = f"this duration has more than {_MAX_LENGTH} characters"
            advice = "write `5s..inf` for a duration without an upper bound"
        elif (value := _in_unit(node.text, resolution)).denominator != 1:
            message = f"`{node.text}` is not a multiple of 1{resolution}, the resolution of this spec"
            advice = "round it" if resolution == RESOLUTIONS[-1] else "round it, or write it in a check of the spec"
        else:
            return syntax.Duration(int(value), node.text, span=node.span)
        findings.error("DS0330", message, node.span, advice=advice)
        return syntax.Duration(1, node.text, span=node.span)

    return substituted(tree, convert)
