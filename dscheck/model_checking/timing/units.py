"""The units in which the results of a timing block are written."""

from fractions import Fraction

from dscheck.base.record import record
from dscheck.base.time_units import time_text
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec


@record
class Units:
    """The unit in which a block counts its times, and its params and queries that are durations.

    Both are empty for a block without units.
    """

    time: str = ""
    durations: frozenset[str] = frozenset()

    def of(self, name: str) -> str:
        """Return the unit of a param or query, or an empty string for a plain number."""
        return self.time if name in self.durations else ""


def units_of(checked: CheckedSpec, block: syntax.Timing) -> Units:
    """Return the units of a valid block."""
    if not checked.time_unit:
        return Units()
    from dscheck.language.dimensions import DURATION, Dimensions

    dimensions = Dimensions(checked).check_timing(block)
    if dimensions is None:
        return Units()
    return Units(checked.time_unit, frozenset(name for name, found in dimensions.items() if found == DURATION))


def number_text(number: Fraction, unit: str) -> str:
    """Format a result exactly: `5/2` without a unit, and `2.5s` or `39998/101ms` with one."""
    return time_text(number, unit) if unit else str(number)
