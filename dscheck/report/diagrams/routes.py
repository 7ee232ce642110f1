"""Routing of message arrows. An arrow is straight unless it has to bend around another event's dot.

A lost message ends between lanes, in the row in which it is lost. A message to a crashed process reaches the
receiver's lane. A message that is still in flight at the end is drawn as a short stub.
"""

from collections.abc import Mapping, Sequence
from typing import Literal

from dscheck.record import record
from dscheck.report.diagrams.geometry import Point, RowIndex
from dscheck.results.spacetime import Arrow, Diagram

_CLEARANCE = 11.0  # Minimum distance from the centre of a dot that a route passes.
_STUB_DOWN = 8.0  # Distance from an event to the label of its first stub.
_RADIUS, _RADIUS_OF_RING = 7.0, 12.0  # Distance from a dot's centre at which an arrow ends.

RouteEnd = Literal["arrives", "lost", "refused", "under_way"]


@record
class Route:
    """The polyline of one message.

    Attributes:
        end: how the message ends; `refused` means that the receiver was down.
        copied: whether it is a duplicate made by the network.
        own: whether the sender is also the receiver.
        local: whether its shape is independent of the position of the receiver's lane.
    """

    points: tuple[Point, ...]
    end: RouteEnd
    copied: bool = False
    own: bool = False
    local: bool = False


def route_of(
    diagram: Diagram,
    number: int,
    dots: Sequence[Point],
    dot_index: RowIndex[Point],
    xs: Sequence[float],
    ys: Sequence[float],
    aside: float,
) -> Route:
    """Compute the route of an arrow that is not a stub.

    Args:
        diagram: the diagram being laid out.
        number: the arrow's index.
        dots: the position of each event.
        dot_index: the same positions, by row.
        xs: the x of each lane.
        ys: the y of each row, by state index.
        aside: how far a message from a process to itself extends to the right.
    """
    arrow = diagram.arrows[number]
    start = dots[arrow.start]
    lane = diagram.events[arrow.start].lane
    if arrow.end is not None:
        end = dots[arrow.end]
        if diagram.events[arrow.end].lane == lane:
            return Route(_self_loop(start, end, aside), "arrives", arrow.copied, own=True, local=True)
        event = diagram.events[arrow.end]
        radius = _RADIUS_OF_RING if event.guilty or event.mark == "crash" else _RADIUS
        return Route(_shortened((start, *_bends(start, end, dot_index, xs), end), radius), "arrives", arrow.copied)
    return _unreceived(arrow, lane, start, xs, ys, aside)


def _self_loop(start: Point, end: Point, aside: float) -> tuple[Point, ...]:
    out = start.x + aside
    down = min(14.0, (end.y - start.y) / 3)
    around = (Point(out - aside / 4, start.y + down * 0.45), Point(out, start.y + down * 1.2))
    back = (Point(out, end.y - down * 1.2), Point(out - aside / 4, end.y - down * 0.45))
    return _shortened((start, *around, *back, end), _RADIUS)


def _shortened(points: tuple[Point, ...], radius: float = _RADIUS) -> tuple[Point, ...]:
    """Move the last point back to the edge of the dot, so that the arrowhead is visible."""
    before = points[-2]
    last = points[-1]
    length = max(1.0, ((last.x - before.x) ** 2 + (last.y - before.y) ** 2) ** 0.5)
    fraction = radius / length
    return (*points[:-1], Point(last.x - (last.x - before.x) * fraction, last.y - (last.y - before.y) * fraction))


def _bends(start: Point, end: Point, dots: RowIndex[Point], xs: Sequence[float]) -> list[Point]:
    """Return a bend for each intermediate lane on which the straight line would hit a dot."""
    bends = []
    low = min(start.x, end.x)
    high = max(start.x, end.x)
    for x in sorted((x for x in xs if low < x < high), reverse=end.x < start.x):
        y = start.y + (end.y - start.y) * (x - start.x) / (end.x - start.x)
        hit = [
            dot.y for dot in dots.between(y - _CLEARANCE, y + _CLEARANCE) if dot.x == x and abs(dot.y - y) < _CLEARANCE
        ]
        if hit:
            bends.append(Point(x, hit[0] + (_CLEARANCE if y >= hit[0] else -_CLEARANCE)))
    return bends


def _is_stub(diagram: Diagram, arrow: Arrow) -> bool:
    """Return whether an undelivered message has no later row in which to end."""
    if arrow.end is not None or arrow.fate == "discarded":
        return False
    return arrow.under_way or arrow.ended is None or arrow.ended == diagram.events[arrow.start].state


def stub_directions(diagram: Diagram) -> dict[int, int]:
    """Map each arrow that is drawn as a stub to its direction: -1 for left and 1 for right.

    A single stub points to its receiver. Several stubs of one event share the side on which fewer arrows leave.
    """
    stubs: dict[int, list[int]] = {}
    leaving = [0] * len(diagram.events)  # Arrows to the right minus arrows to the left.
    for number, arrow in enumerate(diagram.arrows):
        if _is_stub(diagram, arrow):
            stubs.setdefault(arrow.start, []).append(number)
        else:
            to = arrow.to if arrow.end is None else diagram.events[arrow.end].lane
            leaving[arrow.start] += -1 if to is not None and to < diagram.events[arrow.start].lane else 1
    directions: dict[int, int] = {}
    for event, numbers in stubs.items():
        lane = diagram.events[event].lane
        is_last = lane + 1 == len(diagram.lanes)
        to = diagram.arrows[numbers[0]].to
        if len(numbers) == 1 and to is not None and to != lane:
            to_left = to < lane
        else:
            to_left = lane > 0 and (is_last or leaving[event] > 0)
        directions |= dict.fromkeys(numbers, -1 if to_left else 1)
    return directions


def stub_drops(diagram: Diagram, heights: Mapping[int, float]) -> dict[int, tuple[float, float]]:
    """Map each stub to the vertical offsets of its tip and of the bottom of its label, given its label's height."""
    drops = {}
    used = dict[int, float]()
    for number, height in sorted(heights.items()):
        event = diagram.arrows[number].start
        top = used.get(event, _STUB_DOWN)
        drops[number] = (top + height / 2, top + height)
        used[event] = top + height + 2
    return drops


def stub_route(arrow: Arrow, start: Point, aside: float, drop: float) -> Route:
    """Return the short route of a message that has no end, because a line to the bottom would cross all others."""
    points = (start, Point(start.x + aside, start.y + drop))
    return Route(points, "under_way" if arrow.under_way else "lost", arrow.copied, local=True)


def _unreceived(arrow: Arrow, lane: int, start: Point, xs: Sequence[float], ys: Sequence[float], aside: float) -> Route:
    to = arrow.to if arrow.to is not None and arrow.to != lane else (lane + 1 if lane + 1 < len(xs) else lane - 1)
    target = xs[to] if 0 <= to < len(xs) else start.x + 2 * aside
    y = ys[arrow.ended] if arrow.ended is not None and arrow.ended < len(ys) else start.y
    y = max(y, start.y + 10)
    local = to != arrow.to
    if arrow.fate == "discarded":
        return Route(_shortened((start, Point(target, y))), "refused", arrow.copied, local=local)
    fraction = 0.5 if abs(to - lane) % 2 else 0.5 - 0.5 / abs(to - lane)  # End between lanes, not on one.
    return Route((start, Point(start.x + (target - start.x) * fraction, y)), "lost", arrow.copied, local=local)
