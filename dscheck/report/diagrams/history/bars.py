"""Horizontal layout of a history diagram, and the packing of its bars into rows.

The axis keeps the order of all invocations, completions and linearization points, but is stretched so that every
label fits. Each linearization point is placed as late as the order allows.
"""

from functools import cache
from math import ceil

from dscheck.base.record import record
from dscheck.report.diagrams.text_measure import BOLD, text_width
from dscheck.results.timeline import Timeline

SIZE = 12  # Font size in pixels.
_STEP = 9  # Minimum distance between two events.
_PADDING = 12  # Around a label.
_OPEN_END = 10  # The tip of the bar of an indeterminate operation.
_INVOCATION, _POINT, _COMPLETION = range(3)


@record
class Bars:
    """The geometry of a timeline in pixels. The lists have one entry per operation.

    Attributes:
        points: the x of each linearization point; None for an operation that is not linearized.
        label_widths: the width of each label.
        rows: the index of each bar's row in `clients`.
        clients: the client of each row. A client has several rows if its bars overlap.
        states: the x, text and text width of each change of the object's state, starting with the initial state.
        end: the x at which the known states end.
    """

    lefts: list[int]
    rights: list[int]
    points: list[int | None]
    label_widths: list[int]
    rows: list[int]
    clients: list[str]
    states: list[tuple[int, str, int]]
    end: int


def bars_of(timeline: Timeline, step: int = _STEP) -> Bars:
    """Lay out a timeline with at least `step` pixels between events, in O(n log n) time for n operations."""
    operations = timeline.operations
    width_of = cache(lambda text: ceil(text_width(text, SIZE)))
    widths = [width_of(operation.text) for operation in operations]
    if timeline.impossible is not None:
        widths[timeline.impossible] = ceil(widths[timeline.impossible] * BOLD)
    lefts = [0] * len(operations)
    rights = [0] * len(operations)
    points: list[int | None] = [None] * len(operations)
    states = [(0, timeline.initial, width_of(timeline.initial))]
    x = 0
    for _, kind, _, index in sorted(_events(timeline)):
        x += step
        if kind == _INVOCATION:
            lefts[index] = x
            rights[index] = x + widths[index] + _PADDING
        elif kind == _POINT:
            x = max(x, lefts[index] + widths[index] + _PADDING + 2)
            state = operations[index].state
            if state:
                x = max(x, states[-1][0] + states[-1][2] + _PADDING)
                states.append((x, state, width_of(state)))
            points[index] = x
            rights[index] = max(rights[index], x + _STEP)
        else:
            x = max(x, rights[index])
            if index == timeline.impossible:  # The last state needs room for its label.
                x = max(x, states[-1][0] + states[-1][2] + _PADDING)
            rights[index] = x
    for index, operation in enumerate(operations):
        if operation.outcome == "info":
            rights[index] += _OPEN_END
    end = max(*rights, states[-1][0] + states[-1][2] + _PADDING)
    rows, clients = _pack(timeline, lefts, rights)
    if timeline.impossible is not None:
        end = rights[timeline.impossible]
    return Bars(lefts, rights, points, widths, rows, clients, [] if timeline.order is None else states, end)


def _events(timeline: Timeline) -> list[tuple[int, int, int, int]]:
    """Return the position, kind, rank in the linearization and operation of everything on the axis."""
    operations = timeline.operations
    events = [(operation.invocation.position, _INVOCATION, 0, index) for index, operation in enumerate(operations)]
    for index, operation in enumerate(operations):
        if operation.completion is not None:
            events.append((operation.completion.position, _COMPLETION, 0, index))
    deadline = max(events)[0] + 1
    if timeline.impossible is not None and (completion := operations[timeline.impossible].completion):
        deadline = completion.position
    for rank, index in reversed(list(enumerate(timeline.order or ()))):
        operation = operations[index]
        if operation.outcome == "ok" and operation.completion is not None:
            deadline = min(deadline, operation.completion.position)
        events.append((deadline, _POINT, rank, index))
    return events


def _pack(timeline: Timeline, lefts: list[int], rights: list[int]) -> tuple[list[int], list[str]]:
    """Put each bar in the first row of its client that is free."""
    ends: dict[str, list[int]] = {}
    slots = []
    for operation, left, right in zip(timeline.operations, lefts, rights, strict=True):
        row_ends = ends.setdefault(operation.client, [])
        slot = next((slot for slot, end in enumerate(row_ends) if end < left), len(row_ends))
        row_ends[slot : slot + 1] = [right]
        slots.append((operation.client, slot))
    rows = sorted(set(slots), key=lambda row: (len(row[0]), row))  # Sorting by length first puts c9 before c10.
    numbers = {row: number for number, row in enumerate(rows)}
    return [numbers[slot] for slot in slots], [client for client, _ in rows]
