"""Detours of message arrows around events and labels.

A detour is a short path in the visibility graph of the obstacles' corners (T. Lozano-Pérez and M. Wesley, 1979).
It never leads upwards, because time runs downwards. The A* search adds an obstacle to the graph only when a line
hits it, so a free arrow costs one test.
"""

from collections import Counter
from collections.abc import Container, Iterator, Sequence
from heapq import heappop, heappush
from itertools import pairwise, product
from math import hypot

from dscheck.base.record import mutable
from dscheck.report.diagrams.geometry import Box, Point, RowIndex, contains, crosses, length_inside, square

_BEND = 8.0  # The cost of a bend, in pixels of length.
_ALONGSIDE = 0.3  # The further cost of a pixel beside another arrow of the same event, which is hard to tell apart.
_APART = 5.0  # Distance between arrows that bend at the same corner.
_GREED = 1.15  # The weight of the estimate in A*. A path is at most this much longer than the shortest.
_MAX_ABREAST = 6
_MAX_SIBLING_LINES = 8
# Limits for one leg of a route, which keep the work linear in the number of arrows.
_MAX_TESTS = 2000
_MAX_OBSTACLES = 120

_Corner = tuple[float, float]
_Line = tuple[Point, Point]


@mutable
class _Node:
    """A point of the search: one of its ends, or a corner.

    Attributes:
        length: the cost of the path to it, once it is reached.
        path: the indices of the nodes on that path.
    """

    point: Point
    corner: _Corner | None
    length: float | None = None
    path: tuple[int, ...] = ()


class Obstacles:
    """The areas that arrows must avoid."""

    def __init__(self) -> None:
        self._boxes = RowIndex[Box]()
        self._bends = Counter[_Corner | None]()
        self._lines_from: dict[Point, list[_Line]] = {}

    def add(self, box: Box) -> None:
        """Add an area, which includes its clearance."""
        self._boxes.add(box.top, box.bottom, box)

    def hit_by(self, points: Sequence[Point], own: Container[Box]) -> list[Box]:
        """Return the obstacles that a polyline crosses, except those in `own`."""
        return [box for box in self._near(points, own) if any(crosses(box, *line) for line in pairwise(points))]

    def detour(self, points: Sequence[Point], own: Container[Box]) -> tuple[Point, ...] | None:
        """Return a polyline through `points` that avoids all obstacles but those in `own`, or None if none is found."""
        near = sorted(self._near(points, own), key=lambda box: box.top)
        route = [points[0]]
        for start, end in pairwise(points):
            between = [box for box in near if box.top < end.y and box.bottom > start.y]
            leg = self._leg(start, end, [box for box in between if not (contains(box, start) or contains(box, end))])
            if leg is None:
                return None
            route += leg
        self._lines_from.setdefault(route[0], []).extend(pairwise(route))
        return tuple(route)

    def _near(self, points: Sequence[Point], own: Container[Box]) -> list[Box]:
        return [box for box in self._boxes.between(points[0].y, points[-1].y) if box not in own]

    def _leg(self, start: Point, end: Point, boxes: Sequence[Box]) -> list[Point] | None:
        """Return the points after `start` of a short free path to `end`. `boxes` are sorted by their tops."""
        nodes = [_Node(start, None, 0.0), _Node(end, None)]
        reached = [0]
        siblings = self._lines_from.get(start, [])[:_MAX_SIBLING_LINES]
        known: set[Box] = set()
        queue: list[tuple[float, float, int, int]] = []

        def offer(source: int, target: int) -> None:
            a, b = nodes[source], nodes[target]
            if b.length is None and a.length is not None and a.point.y <= b.point.y <= end.y:
                length = a.length + hypot(b.point.x - a.point.x, b.point.y - a.point.y) + _BEND
                length += _ALONGSIDE * _length_alongside(a.point, b.point, siblings)
                heappush(queue, (length + _GREED * hypot(end.x - b.point.x, end.y - b.point.y), length, source, target))

        offer(0, 1)
        tests = 0
        while queue and tests < _MAX_TESTS:
            _, length, source, target = heappop(queue)
            node = nodes[target]
            if node.length is not None:
                continue
            tests += 1
            hit = _first_hit(boxes, nodes[source].point, node.point)
            if hit is None:
                node.length, node.path = length, (*nodes[source].path, target)
                if node.corner is None:
                    self._bends.update(nodes[number].corner for number in node.path)
                    return [nodes[number].point for number in node.path]
                reached.append(target)
                for other in range(len(nodes)):
                    offer(target, other)
            else:
                for corner in self._new_corners(hit, boxes, known):
                    nodes.append(corner)
                    for other in reached:
                        offer(other, len(nodes) - 1)
        return None

    def _new_corners(self, hit: Box, boxes: Sequence[Box], known: set[Box]) -> Iterator[_Node]:
        """Yield the free corners of an obstacle and of those that cover its corners, and add all these to `known`."""
        waiting = [hit]
        while waiting and len(known) < _MAX_OBSTACLES:
            box = waiting.pop()
            if box in known:
                continue
            known.add(box)
            for (x, rightwards), (y, downwards) in product(
                ((box.left, -1), (box.right, 1)), ((box.top, -1), (box.bottom, 1))
            ):
                covering: list[Box] = []
                # An arrow passes outside the earlier ones, where there is room.
                for earlier in range(min(self._bends[x, y], _MAX_ABREAST), -1, -1):
                    outwards = 0.1 + _APART * earlier
                    point = Point(x + rightwards * outwards, y + downwards * outwards)
                    covering = [
                        other for other in boxes if other.top < point.y < other.bottom and contains(other, point)
                    ]
                    if point.x > 0 and not covering:
                        yield _Node(point, (x, y))
                        break
                waiting += covering


def _length_alongside(start: Point, end: Point, lines: Sequence[_Line]) -> float:
    """Return the length of a line if its middle is close to one of `lines`, and otherwise 0."""
    if not lines:
        return 0.0
    middle = square(Point((start.x + end.x) / 2, (start.y + end.y) / 2), 1.5 * _APART)
    return hypot(end.x - start.x, end.y - start.y) if any(crosses(middle, *line) for line in lines) else 0.0


def _first_hit(boxes: Sequence[Box], start: Point, end: Point) -> Box | None:
    """Return the highest box that a line crosses."""
    top, bottom = start.y, end.y
    left, right = sorted((start.x, end.x))
    for box in boxes:
        if box.top >= bottom:
            break
        if box.bottom > top and box.right > left and box.left < right and length_inside(box, start, end):
            return box
    return None
