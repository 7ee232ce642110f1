"""Geometric primitives for diagram layout. Units are pixels, and y increases downwards."""

import itertools
from collections.abc import Sequence
from math import hypot

from dscheck.base.record import record

_BAND = 64.0  # Height of a band of `RowIndex`.
_MAX_PER_BAND = 256
_MAX_BANDS_PER_END = 64


@record
class Point:
    """A point in the plane."""

    x: float
    y: float


@record
class Box:
    """An axis-aligned rectangle."""

    left: float
    top: float
    right: float
    bottom: float


class RowIndex[Item]:
    """Finds the items that overlap a range of y coordinates, in a time that does not depend on the diagram's length.

    The index serves to avoid overlaps, so it may forget items where that cannot help: in a band that is already full,
    and along the middle of an arrow that is several screens long.
    """

    def __init__(self) -> None:
        self._entries: list[tuple[float, float, Item]] = []
        self._bands: dict[int, list[int]] = {}

    def add(self, top: float, bottom: float, item: Item) -> None:
        """Add an item that extends from `top` to `bottom`."""
        for band in _bands(top, bottom):
            if len(members := self._bands.setdefault(band, [])) < _MAX_PER_BAND:
                members.append(len(self._entries))
        self._entries.append((top, bottom, item))

    def between(self, top: float, bottom: float) -> list[Item]:
        """Return the items that touch the range, in the order in which they were added."""
        numbers = {number for band in _bands(top, bottom) for number in self._bands.get(band, ())}
        entries = (self._entries[number] for number in sorted(numbers))
        return [item for start, end, item in entries if start <= bottom and end >= top]


def _bands(top: float, bottom: float) -> Sequence[int]:
    bands = range(int(top // _BAND), int(bottom // _BAND) + 1)
    return (
        bands if len(bands) <= 2 * _MAX_BANDS_PER_END else [*bands[:_MAX_BANDS_PER_END], *bands[-_MAX_BANDS_PER_END:]]
    )


def overlap(first: Box, second: Box) -> float:
    """Return the area of the intersection of two boxes."""
    width = min(first.right, second.right) - max(first.left, second.left)
    height = min(first.bottom, second.bottom) - max(first.top, second.top)
    return width * height if width > 0 and height > 0 else 0.0


def grown(box: Box, margin: float) -> Box:
    """Return a box with a margin on every side."""
    return Box(box.left - margin, box.top - margin, box.right + margin, box.bottom + margin)


def square(centre: Point, half: float) -> Box:
    """Return the square that extends `half` from its centre."""
    return Box(centre.x - half, centre.y - half, centre.x + half, centre.y + half)


def contains(box: Box, point: Point) -> bool:
    """Return whether a point lies in the interior of a box."""
    return box.left < point.x < box.right and box.top < point.y < box.bottom


def crosses(box: Box, start: Point, end: Point) -> bool:
    """Return whether a line segment that does not lead upwards enters a box."""
    if end.y <= box.top or start.y >= box.bottom:
        return False
    if (start.x <= box.left and end.x <= box.left) or (start.x >= box.right and end.x >= box.right):
        return False
    return length_inside(box, start, end) > 0


def length_inside(box: Box, start: Point, end: Point) -> float:
    """Return the length of the part of a line segment that lies inside `box` (Liang-Barsky clipping)."""
    low = 0.0
    high = 1.0
    dx = end.x - start.x
    dy = end.y - start.y
    for step, room in (
        (-dx, start.x - box.left),
        (dx, box.right - start.x),
        (-dy, start.y - box.top),
        (dy, box.bottom - start.y),
    ):
        if step == 0:
            if room < 0:
                return 0.0
        elif step < 0:
            low = max(low, room / step)
        else:
            high = min(high, room / step)
    return hypot(dx, dy) * (high - low) if high > low else 0.0


def length_of(points: Sequence[Point]) -> float:
    """Return the length of a polyline."""
    return sum(hypot(b.x - a.x, b.y - a.y) for a, b in itertools.pairwise(points))


def point_along(points: Sequence[Point], fraction: float) -> Point:
    """Return the point at the given fraction of a polyline's length."""
    lengths = [hypot(b.x - a.x, b.y - a.y) for a, b in itertools.pairwise(points)]
    left = fraction * sum(lengths)
    for (a, b), length in zip(itertools.pairwise(points), lengths, strict=True):
        if left <= length and length > 0:
            return Point(a.x + (b.x - a.x) * left / length, a.y + (b.y - a.y) * left / length)
        left -= length
    return points[-1]
