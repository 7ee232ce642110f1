"""Plots the values of a `chance`, a `mean` or a query over the last varied key, as inline SVG.

With two keys there is a line for each value of the first. If the scheduler matters, the least value is dashed.
"""

from collections.abc import Iterator, Sequence
from fractions import Fraction
from math import ceil, floor, isfinite, log10

from dscheck.base.record import record
from dscheck.report.diagrams.markup import element, escaped
from dscheck.report.sweeps.grids import Column, coordinates
from dscheck.results.sweep import SweepCell, SweepTable

_WIDTH, _HEIGHT = 640, 280
_LEFT, _RIGHT, _TOP, _BOTTOM = 64, 150, 28, 44  # Margins in pixels. The legend is on the right.
_COLOURS = ("message", "bad", "good", "network", "loop", "quiet")  # Of the palette. More lines would be unreadable.
_MAX_TICKS = 8
_LOGARITHMIC_RATIO = 100  # Values that differ by this factor get a logarithmic axis.


@record
class _Axis:
    """Maps values to pixels. `ticks` are the labelled values."""

    ticks: tuple[float, ...]
    is_logarithmic: bool

    def position(self, value: float) -> float:
        scale = log10 if self.is_logarithmic else float
        share = (scale(value) - scale(self.ticks[0])) / (scale(self.ticks[-1]) - scale(self.ticks[0]))
        return _HEIGHT - _BOTTOM - share * (_HEIGHT - _BOTTOM - _TOP)


def plot_of(table: SweepTable, column: Column) -> str:
    """Return the plot of a column, or "" if it has too few values, or the table has too many dimensions."""
    series: dict[str, dict[str, tuple[float, float]]] = {}  # The least and greatest value, by line and place.
    for row, cell in zip(table.rows, column.cells, strict=True):
        *others, _ = coordinates(table, row)
        if table.keys and len(others) <= 1 and cell and (values := _extremes(cell)):
            series.setdefault("".join(others), {})[row.settings[table.keys[-1]]] = values
    finite = [value for line in series.values() for pair in line.values() for value in pair if isfinite(value)]
    if not finite or max(map(len, series.values())) < 2 or len(series) > len(_COLOURS):
        return ""
    places = _places(list(dict.fromkeys(row.settings.get(table.keys[-1], "") for row in table.rows)))
    axis = _axis(finite)
    parts = [*_frame(axis, places, table.keys[-1], column.name)]
    for number, (name, line) in enumerate(series.items()):
        parts += _line(name, line, number, places, axis)
    if any(f"{least:.4g}" != f"{greatest:.4g}" for line in series.values() for least, greatest in line.values()):
        parts.append(_text(_WIDTH - _RIGHT + 16, _HEIGHT - _BOTTOM, "dashed: least", "start"))
    frame = {"class": "plot", "viewBox": f"0 0 {_WIDTH} {_HEIGHT}", "width": _WIDTH, "role": "img"}
    return element("svg", frame | {"aria_label": f"{column.name} over {table.keys[-1]}"}, "\n".join(parts))


def _extremes(cell: SweepCell) -> tuple[float, float] | None:
    """Return the least and the greatest value of a cell, if it is a number."""
    if cell.least and cell.greatest:
        return float(cell.least.low), float(cell.greatest.high)
    try:
        value = float(Fraction(cell.value))
    except ValueError, OverflowError:
        return None
    return value, value


def _places(texts: Sequence[str]) -> dict[str, float]:
    """Return the horizontal position of each value: to scale if all are numbers, and otherwise evenly spaced."""
    try:
        numbers = [float(text) for text in texts]
    except ValueError:
        numbers = []
    if len(set(numbers)) < 2 or not all(map(isfinite, numbers)):
        numbers = list(map(float, range(len(texts))))
    least = min(numbers)
    pixels = (_WIDTH - _LEFT - _RIGHT) / (max(numbers) - least)
    return {text: _LEFT + (number - least) * pixels for text, number in zip(texts, numbers, strict=True)}


def _axis(values: Sequence[float]) -> _Axis:
    least, greatest = min(values), max(values)
    if least > 0 and greatest >= least * _LOGARITHMIC_RATIO:
        low, high = floor(log10(least)), ceil(log10(greatest))
        step = ceil((high - low) / _MAX_TICKS)
        return _Axis(tuple(10.0**power for power in reversed(range(high, low - step, -step))), is_logarithmic=True)
    least, greatest = min(least, 0), max(greatest, 0)
    extent = greatest - least
    unit = 10.0 ** floor(log10(extent or 1))
    spacing = next(unit * factor for factor in (0.2, 0.5, 1, 2) if extent <= unit * factor * 5)
    ticks = range(floor(least / spacing), max(1, ceil(greatest / spacing)) + 1)
    return _Axis(tuple(spacing * tick for tick in ticks), is_logarithmic=False)


def _frame(axis: _Axis, places: dict[str, float], key: str, name: str) -> Iterator[str]:
    yield _text(_LEFT, _TOP - 12, name + (" (logarithmic)" if axis.is_logarithmic else ""), "start")
    for tick in axis.ticks:
        y = axis.position(tick)
        yield element("line", {"class": "rule", "x1": _LEFT, "x2": _WIDTH - _RIGHT, "y1": y, "y2": y})
        yield _text(_LEFT - 8, y + 4, f"{tick:g}", "end")
    last = -float(_WIDTH)
    for text, x in sorted(places.items(), key=lambda place: place[1]):
        if x - last >= 8 * (len(text) + 1):  # The labels must not overlap.
            yield _text(x, _HEIGHT - _BOTTOM + 18, text, "middle")
            last = x
    yield _text((_LEFT + _WIDTH - _RIGHT) / 2, _HEIGHT - 6, key, "middle")


def _line(
    name: str, values: dict[str, tuple[float, float]], number: int, places: dict[str, float], axis: _Axis
) -> Iterator[str]:
    colour = f"var(--{_COLOURS[number]})"
    for extreme, dashes in enumerate(("4 4", None)):
        shown = ((places[text], pair[extreme]) for text, pair in values.items() if isfinite(pair[extreme]))
        points = [(x, axis.position(value)) for x, value in sorted(shown)]
        path = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
        yield element("polyline", {"points": path, "style": f"stroke: {colour}", "stroke_dasharray": dashes})
        yield from (element("circle", {"cx": x, "cy": y, "r": 3, "style": f"fill: {colour}"}) for x, y in points)
    if name:
        place = {"x": _WIDTH - _RIGHT + 16, "y": _TOP + 18 * number + 4, "style": f"fill: {colour}"}
        yield element("text", place, escaped(name))


def _text(x: float, y: float, text: str, anchor: str) -> str:
    return element("text", {"x": x, "y": y, "text_anchor": anchor}, escaped(text))
