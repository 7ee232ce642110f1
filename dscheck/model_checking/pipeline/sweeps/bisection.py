"""Finds neighbouring values between which a property changes, by halving a range.

A property need not change only once, so this is no search for the least value that holds. It maintains two checked
rows that differ, and ends when they are neighbours. Each property halves the same range in the same way, so properties
share their rows, and the boundary of one does not depend on which others are checked:

    TIMEOUT    100       550    325    212       …    220       221
    accurate   violated  holds  holds  violated  …    violated  holds
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.base.limits import LimitReached, guarded
from dscheck.base.options import Limits
from dscheck.base.record import mutable, record
from dscheck.model_checking.model.plans import MAX_SWEEP_CHECKS
from dscheck.model_checking.model.settings import full_key
from dscheck.model_checking.model.varied_values import BisectedRange, bisected_range
from dscheck.model_checking.pipeline.lowering import lower_plan
from dscheck.model_checking.pipeline.sweeps.rows import (
    Origin,
    PlannedRow,
    Settings,
    plan_row,
    plan_rows,
    refused,
    too_many_rows,
)
from dscheck.results.sweep import SweepBoundary, SweepRow, result_text, result_word, with_doubted_cells

_LOWERING_LIMITS = Limits(timeout=2.0)  # An end that takes longer is left to its row.

Place = tuple[int, int]
"""The index of a combination of the other varied values, and that of a value in the range."""


@record
class Bisection:
    """A range to halve, for each of several combinations of the other varied values."""

    origin: Origin
    key: str
    values: BisectedRange
    combinations: tuple[Settings, ...]

    def ends(self) -> list[Place]:
        """Return the places of the rows that are checked first."""
        return [(number, index) for number in range(len(self.combinations)) for index in (0, self.values.last)]

    def row_at(self, place: Place) -> PlannedRow:
        """Plan one row."""
        number, index = place
        return plan_row(self.origin, {**self.combinations[number], self.key: self.values.text(index)})


@mutable
class _Interval:
    """Two rows of one combination in which a property differs. `stopped` says why they cannot come closer."""

    name: str
    combination: int
    low: int
    high: int
    stopped: str = ""

    @property
    def middle(self) -> Place:
        return self.combination, (self.low + self.high) // 2

    @property
    def is_open(self) -> bool:
        return self.high - self.low > 1 and not self.stopped


def plan_bisection(origin: Origin, varied: Settings, key: str, text: str) -> Bisection:
    """Validate a range and the other varied values, without any search.

    Raises:
        SpecError: A key or value is invalid, an end can run in no combination, or there would be too many rows.
    """
    checked = origin.checked
    values = bisected_range(checked, key, text)
    rows = plan_rows(origin, {**varied, key: f"{values.text(0)},{values.text(values.last)}"}, bisected=key)
    # A refused row may lack the keys that the check itself sweeps.
    key_count = max(len(row.varied) for row in rows)
    others = (
        tuple(item for item in row.varied.items() if item[0] != key) for row in rows if len(row.varied) == key_count
    )
    bisection = Bisection(origin, key, values, tuple(map(dict, dict.fromkeys(others))))
    if len(bisection.combinations) * (values.last.bit_length() + 2) > MAX_SWEEP_CHECKS:
        raise too_many_rows(checked)
    for end in (values.text(0), values.text(values.last)):
        at_end = [row for row in rows if row.varied[key] == end]
        if all(_why_not_runnable(origin, row) for row in at_end):
            message = f"--bisect {key}={text}: {end} cannot be checked: {_why_not_runnable(origin, at_end[0])}"
            raise SpecError(checked.source, (Diagnostic("DS0503", message, help="narrow the range"),))
    return bisection


def _why_not_runnable(origin: Origin, row: PlannedRow) -> str:
    """Return why a row is refused or has no effect. Some errors, such as an empty type, show only in its lowering."""
    reason = row.heading.refused or row.heading.no_effect
    if reason or origin.block is not None:
        return reason
    try:
        with suppress(LimitReached), guarded(_LOWERING_LIMITS):
            lower_plan(origin.checked, origin.plan(row.varied))
    except SpecError as error:
        return refused(row, error).heading.refused
    return ""


def find_boundaries(bisection: Bisection, run: Callable[[Sequence[Place]], Sequence[SweepRow]]) -> list[SweepBoundary]:
    """Halve the range for each property whose results differ at its ends.

    Args:
        bisection: The plan.
        run: Checks some rows, which do not depend on each other. It is given no place twice.
    """
    ends = bisection.ends()
    rows = dict(zip(ends, run(ends), strict=True))
    intervals = list(_differing_ends(bisection, rows))
    while unfinished := [interval for interval in intervals if interval.is_open]:
        places = sorted({interval.middle for interval in unfinished} - rows.keys())
        rows |= zip(places, run(places), strict=True)
        for interval in unfinished:
            _halve(bisection, interval, rows)
    return [_boundary(bisection, interval, rows) for interval in intervals]


def _differing_ends(bisection: Bisection, rows: Mapping[Place, SweepRow]) -> Iterator[_Interval]:
    last = bisection.values.last
    for number in range(len(bisection.combinations)):
        for cell in rows[number, 0].properties:
            low = result_word(rows[number, 0], cell.name)
            high = result_word(rows[number, last], cell.name)
            if low and high and low != high:
                yield _Interval(cell.name, number, 0, last)


def _halve(bisection: Bisection, interval: _Interval, rows: Mapping[Place, SweepRow]) -> None:
    _, index = interval.middle
    middle = rows[interval.middle]
    result = result_word(middle, interval.name)
    if not result:
        state = "refused" if middle.refused else "without effect" if middle.no_effect else "not decided"
        interval.stopped = f"{bisection.values.text(index)} is {state}"
    elif result == result_word(rows[interval.combination, interval.low], interval.name):
        interval.low = index
    else:
        interval.high = index


def _boundary(bisection: Bisection, interval: _Interval, rows: Mapping[Place, SweepRow]) -> SweepBoundary:
    key = full_key(bisection.origin.checked, bisection.key)
    below = rows[interval.combination, interval.low]
    above = rows[interval.combination, interval.high]
    return SweepBoundary(
        property=interval.name,
        key=key,
        settings={other: value for other, value in below.settings.items() if other != key},
        below=below.settings[key],
        above=above.settings[key],
        result_below=result_text(with_doubted_cells(below), interval.name),
        result_above=result_text(with_doubted_cells(above), interval.name),
        stopped=interval.stopped,
    )
