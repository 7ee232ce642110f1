"""The shapes of message arrows, before any detour.

A lost message ends between lanes, in the row in which it is lost. A message to a crashed process reaches the
receiver's lane. A message that is still in flight at the end is drawn as a short stub.
"""

from collections.abc import Mapping, Sequence
from math import hypot
from typing import Literal

from dscheck.base.record import record
from dscheck.report.diagrams.geometry import Point
from dscheck.results.spacetime import Arrow, Diagram, DiagramEvent

_STUB_DOWN = 8.0  # Distance from an event to the label of its first stub.
_LOOP, _NESTED_LOOP = 24.0, 7.0  # The width of a message from a process to itself, and what each one inside it adds.
_MAX_NESTING = 6

RouteEnd = Literal["arrives", "lost", "refused", "under_way"]


@record
class Route:
    """The polyline of one message.

    Attributes:
        end: how the message ends; `refused` means that the receiver was down.
        copied: whether it is a duplicate made by the network.
        own: whether the sender is also the receiver.
        local: whether its shape is independent of the position of the receiver's lane.
        is_stub: whether it is the short line of a message that has no row in which to end.
    """

    points: tuple[Point, ...]
    end: RouteEnd
    copied: bool = False
    own: bool = False
    local: bool = False
    is_stub: bool = False


def radius_of(event: DiagramEvent) -> float:
    """Return the radius of an event's symbol, with its ring."""
    return 11.0 if event.guilty else 7.5 if event.mark in {"crash", "recover"} else 5.0


def route_of(
    diagram: Diagram, arrow: Arrow, dots: Sequence[Point], xs: Sequence[float], ys: Sequence[float], loop: float
) -> Route:
    """Return the direct route of an arrow that is not a stub. It ends at the centre of the receiving event.

    Args:
        diagram: the diagram being laid out.
        arrow: one of its arrows.
        dots: the position of each event.
        xs: the x of each lane.
        ys: the y of each row, by state index.
        loop: how far the arrow extends to the right, if it leads from a process to itself.
    """
    start = dots[arrow.start]
    if arrow.end is None:
        return _unreceived(diagram, arrow, start, xs, ys)
    end = dots[arrow.end]
    if not loop:
        return Route((start, end), "arrives", arrow.copied)
    down = min(14.0, (end.y - start.y) / 3)
    around = Point(start.x + loop, start.y + down), Point(end.x + loop, end.y - down)
    return Route((start, *around, end), "arrives", arrow.copied, own=True, local=True)


def loop_widths(diagram: Diagram) -> dict[int, float]:
    """Map each message from a process to itself to its width. Those in flight at the same time differ."""
    widths = {}
    ends: dict[int, list[int]] = {}  # For each lane, the event at which each depth of nesting becomes free.
    for number, arrow in sorted(enumerate(diagram.arrows), key=lambda entry: entry[1].start):
        lane = diagram.events[arrow.start].lane
        if arrow.end is not None and diagram.events[arrow.end].lane == lane:
            busy = ends.setdefault(lane, [0] * _MAX_NESTING)
            depth = next((depth for depth, end in enumerate(busy) if end <= arrow.start), _MAX_NESTING - 1)
            busy[depth] = max(busy[depth], arrow.end)
            widths[number] = _LOOP + _NESTED_LOOP * depth
    return widths


def shortened(points: Sequence[Point], radius: float) -> tuple[Point, ...]:
    """End a polyline at a distance from its last point, so that the arrowhead is visible."""
    last = points[-1]
    *kept, before = [points[0], *(point for point in points[1:] if hypot(point.x - last.x, point.y - last.y) > radius)]
    fraction = radius / max(1.0, hypot(last.x - before.x, last.y - before.y))
    return *kept, before, Point(last.x - (last.x - before.x) * fraction, last.y - (last.y - before.y) * fraction)


def _is_stub(diagram: Diagram, arrow: Arrow) -> bool:
    """Return whether an undelivered message has no later row in which to end."""
    if arrow.end is not None or arrow.fate == "discarded":
        return False
    return arrow.under_way or arrow.ended is None or arrow.ended == diagram.events[arrow.start].state


def stub_directions(diagram: Diagram) -> dict[int, int]:
    """Map each arrow that is drawn as a stub to its direction: -1 for left and 1 for right.

    The stubs of an event share the side on which fewer arrows pass, so that those stay straight. If both sides are
    equally free, they point to their first receiver. Stubs never turn away from all other lanes.
    """
    stubs: dict[int, list[int]] = {}
    leaving: dict[int, list[Arrow]] = {}
    for number, arrow in enumerate(diagram.arrows):
        if _is_stub(diagram, arrow):
            stubs.setdefault(arrow.start, []).append(number)
        else:
            leaving.setdefault(arrow.start, []).append(arrow)
    last = len(diagram.lanes) - 1
    directions: dict[int, int] = {}
    passing: list[Arrow] = []
    for index, event in enumerate(diagram.events):
        passing = [arrow for arrow in passing if arrow.end is not None and arrow.end > index] + leaving.get(index, [])
        if index not in stubs:
            continue
        offsets = [_position_below(diagram, arrow, index) - event.lane for arrow in passing]
        to = diagram.arrows[stubs[index][0]].to
        preferred = -1 if event.lane > 0 and (event.lane == last or (to is not None and to < event.lane)) else 1
        may_turn = 0 <= event.lane - preferred <= last
        ahead, behind = (sum(0 < offset * side <= 1 for offset in offsets) for side in (preferred, -preferred))
        directions |= dict.fromkeys(stubs[index], -preferred if may_turn and behind < ahead else preferred)
    return directions


def _position_below(diagram: Diagram, arrow: Arrow, event: int) -> float:
    """Estimate where an arrow is just below an event, in lanes from the left."""
    start = diagram.events[arrow.start].lane
    if arrow.end is None:
        return start + (-0.5 if arrow.to is not None and arrow.to < start else 0.5)
    end = diagram.events[arrow.end].lane
    if start == end:
        return start + 0.2
    return start + (end - start) * (event + 0.5 - arrow.start) / max(1, arrow.end - arrow.start)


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
    return Route(points, "under_way" if arrow.under_way else "lost", arrow.copied, local=True, is_stub=True)


def _ends_at_crash(diagram: Diagram, arrow: Arrow) -> bool:
    """Return whether the symbol of a crash or a recovery takes the point at which a discarded message would end."""
    faults = (event for event in diagram.events if event.mark in {"crash", "recover"})
    return any(event.state == arrow.ended and event.lane == arrow.to for event in faults)


def _unreceived(diagram: Diagram, arrow: Arrow, start: Point, xs: Sequence[float], ys: Sequence[float]) -> Route:
    lane = diagram.events[arrow.start].lane
    to = arrow.to if arrow.to is not None and arrow.to != lane else (lane + 1 if lane + 1 < len(xs) else lane - 1)
    target = xs[to] if 0 <= to < len(xs) else start.x + 4 * _LOOP
    y = ys[arrow.ended] if arrow.ended is not None and arrow.ended < len(ys) else start.y
    y = max(y, start.y + 10)
    local = to != arrow.to
    if arrow.fate == "discarded" and not _ends_at_crash(diagram, arrow):
        return Route((start, Point(target, y)), "refused", arrow.copied, local=local)
    fraction = 0.5 if abs(to - lane) % 2 else 0.5 - 0.5 / abs(to - lane)  # End between lanes, not on one.
    if any(mark.kind == "cut" and mark.state == arrow.ended for mark in diagram.network_marks):
        fraction = 0.2 / max(1, abs(to - lane))  # The label of the cut takes the middle.
    return Route((start, Point(start.x + (target - start.x) * fraction, y)), "lost", arrow.copied, local=local)
