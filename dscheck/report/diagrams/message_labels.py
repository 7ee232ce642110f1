"""Greedy placement of message labels along their routes, minimizing overlap with other elements."""

import math
from collections.abc import Container, Iterator, Sequence

from dscheck.report.diagrams.density import Density
from dscheck.report.diagrams.geometry import Box, Point, RowIndex, length_inside, overlap, point_along
from dscheck.report.diagrams.labels import Label, LabelLine
from dscheck.report.diagrams.routes import Route
from dscheck.report.diagrams.text_measure import text_width, wrapped
from dscheck.results.spacetime import Diagram

_FRACTIONS = (0.5, 0.44, 0.56, 0.38, 0.62, 0.32, 0.68, 0.26, 0.74, 0.2, 0.8, 0.14, 0.86)
_COVERS_TEXT = 12.0
_COVERS_DOT = 400.0
_COVERS_LINE = 3.0
_COVERS_LANE = 70.0
_OFF_MIDDLE = 60.0
_DOT = 9.0
_MAX_CROSSINGS = 48  # Among more routes than this, no position is clear, and measuring them all is slow.


def place_names(
    labels: Sequence[Sequence[str]],
    routes: Sequence[Route],
    dots: RowIndex[Point],
    taken: Sequence[Box],
    lanes: Sequence[tuple[float, float, float]],
    size: float,
    line: float,
) -> tuple[Label, ...]:
    """Position a label for each message.

    Args:
        labels: the lines of each message's label.
        routes: the route of each message.
        dots: the position of each event.
        taken: the boxes of labels that are already placed.
        lanes: the x, top and bottom of each lane.
        size: the font size in pixels.
        line: the line height in pixels.
    """
    boxes = RowIndex[Box]()
    for box in taken:
        boxes.add(box.top, box.bottom, box)
    route_index = RowIndex[Route]()
    for route in routes:
        route_index.add(route.points[0].y, route.points[-1].y, route)
    names: dict[int, Label] = {}
    # Undelivered messages go first, because their short lines offer the fewest positions.
    for number in sorted(range(len(routes)), key=lambda index: (routes[index].end == "arrives", index)):
        route = routes[number]
        texts = labels[number]
        width = name_width(texts, size)
        height = line * len(texts)
        box = _best_box(route, width, height, dots, boxes, route_index, lanes)
        boxes.add(box.top, box.bottom, box)
        lines = tuple(LabelLine(text, "message", width) for text in texts)
        middle = (box.left + box.right) / 2
        names[number] = Label(lines, round(middle, 1), round(box.top + size - 0.5, 1), "middle", box)
    return tuple(names[number] for number in range(len(routes)))


def _best_box(
    route: Route,
    width: float,
    height: float,
    dots: RowIndex[Point],
    boxes: RowIndex[Box],
    routes: RowIndex[Route],
    lanes: Sequence[tuple[float, float, float]],
) -> Box:
    """Return the first candidate of least cost. Each term only raises a cost, so most candidates are cut short."""
    least = math.inf
    best = None
    for fraction in _FRACTIONS if route.end in {"arrives", "refused"} else (1.0,):
        if abs(fraction - 0.5) * _OFF_MIDDLE >= least:
            continue
        for off, box in _candidates(route, fraction, width, height):
            if off * _OFF_MIDDLE >= least or (cost := _cost((off, box), dots, boxes, lanes)) >= least:
                continue
            near = routes.between(box.top - _DOT, box.bottom + _DOT)[:_MAX_CROSSINGS]
            cost = _with_crossings(cost, box, [other for other in near if other is not route or other.end != "arrives"])
            if cost < least:
                least, best = cost, box
    assert best is not None
    return best


def name_width(lines: Sequence[str], size: float) -> float:
    """Return the width of a message label."""
    return max(text_width(text, size) for text in lines) + 6


def name_lines(diagram: Diagram, stubs: Container[int], size: float, density: Density) -> list[list[str]]:
    """Return the lines of each message's label, which names the receiver if the arrow does not reach it.

    Where receivers are stacked, consecutive stubs of one broadcast name their message only once.
    """
    labels = []
    previous_stub = None
    for number, arrow in enumerate(diagram.arrows):
        stub = (arrow.start, arrow.message, arrow.under_way)
        receiver = "" if arrow.to is None else f"→ {diagram.lanes[arrow.to]}"
        if arrow.end is not None or arrow.to is None or arrow.fate == "discarded":
            parts = [arrow.message]
        elif density.stacks_receivers and number in stubs and stub == previous_stub:
            parts = [receiver]
        elif density.stacks_receivers or text_width(f"{arrow.message} {receiver}", size) > density.message_width:
            parts = [arrow.message, receiver]
        else:
            parts = [f"{arrow.message} {receiver}"]
        if number in stubs:
            previous_stub = stub
        labels.append([line for part in parts for line in wrapped(part, size, density.message_width)])
    return labels


def _candidates(route: Route, fraction: float, width: float, height: float) -> Iterator[tuple[float, Box]]:
    """Yield candidate boxes at a fraction of the route, each with its distance from the ideal position.

    Candidates lie on the line or beside it. The label of a lost or in-flight message goes at the end of its line.
    """
    last = route.points[-1]
    first = route.points[0]
    aside = (width / 2 + 3) * (1 if last.x > first.x else -1)
    shifts: tuple[Point, ...]
    match route.end:
        case "arrives" if route.own:
            shifts = (
                Point(
                    max(point.x for point in route.points) - point_along(route.points, fraction).x + width / 2 + 4, 0
                ),
            )
        case "arrives":
            shifts = (Point(0, 0), Point(0, -height * 0.75), Point(0, height * 0.75), Point(width / 2 + 6, 0))
        case "refused":
            shifts = (Point(0, 0), Point(0, -height * 0.8), Point(0, height * 0.8))
        case _:
            aside += math.copysign(5, aside) if route.end == "lost" else 0  # Leave room for the cross.
            shifts = (Point(aside, 0), Point(aside, 4), Point(aside, -4))
    at = point_along(route.points, fraction)
    for shift in shifts:
        x = at.x + shift.x
        y = at.y + shift.y
        off = abs(fraction - 0.5) + (0.35 if shift.x or shift.y else 0.0)
        yield off, Box(x - width / 2, y - height / 2, x + width / 2, y + height / 2)


def _cost(
    candidate: tuple[float, Box],
    dots: RowIndex[Point],
    boxes: RowIndex[Box],
    lanes: Sequence[tuple[float, float, float]],
) -> float:
    off, box = candidate
    cost = off * _OFF_MIDDLE + sum(overlap(box, other) for other in boxes.between(box.top, box.bottom)) * _COVERS_TEXT
    cost += 1e4 if box.left < 0 else 0
    cost += _COVERS_LANE * sum(box.left < x < box.right for x, _, _ in lanes)
    for dot in dots.between(box.top - _DOT, box.bottom + _DOT):
        if overlap(box, Box(dot.x - _DOT, dot.y - _DOT, dot.x + _DOT, dot.y + _DOT)):
            cost += _COVERS_DOT
    return cost


def _with_crossings(cost: float, box: Box, routes: Sequence[Route]) -> float:
    for route in routes:
        pairs = zip(route.points, route.points[1:], strict=False)
        cost += _COVERS_LINE * sum(length_inside(box, start, end) for start, end in pairs)
        if route.end in {"lost", "refused"}:
            end = route.points[-1]
            if overlap(box, Box(end.x - _DOT, end.y - _DOT, end.x + _DOT, end.y + _DOT)):
                cost += _COVERS_DOT
    return cost
