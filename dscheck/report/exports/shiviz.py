"""Export of diagrams as ShiViz logs, with vector clocks computed from the messages.

C. Fidge: Timestamps in message-passing systems that preserve the partial ordering. ACSC 1988; F. Mattern: Virtual time
and global states of distributed systems. 1989.
"""

from dscheck.report.diagrams.picture import Figure, figures_of
from dscheck.results.spacetime import Diagram, arrows_by_event
from dscheck.results.verdict import Report
from dscheck.traces.events.event import Event, Trace, TraceHeader
from dscheck.traces.logs.readers.writers import shiviz
from dscheck.traces.verdict import TraceReport


def report_as_shiviz(report: Report | TraceReport) -> str:
    """Export all diagrams of a report as the executions of one log.

    Raises:
        NothingToDraw: the report has no diagram.
    """
    return "".join(shiviz.write([_trace(picture) for picture in figures_of(report)], allows_empty=True))


def _trace(picture: Figure) -> Trace:
    diagram = picture.diagram
    clocks = vector_clocks(diagram)
    events = []
    for event, clock in zip(diagram.events, clocks, strict=True):
        node = diagram.lanes[event.lane]
        action = f"{event.name}: {event.note}" if event.note else event.name
        action += f" (t={event.time})" if diagram.times else ""
        events.append(Event(node, clock[node], action=action, vector=clock))
    return Trace(f"{picture.name}: {picture.title}", shiviz.NAME, "made of a run", TraceHeader(), tuple(events))


def vector_clocks(diagram: Diagram) -> list[dict[str, int]]:
    """Compute each event's vector clock, omitting zero entries. The events must be in causal order."""
    lane_clocks: list[dict[str, int]] = [{} for _ in diagram.lanes]
    clocks: list[dict[str, int]] = []
    for index, (event, arrows) in enumerate(zip(diagram.events, arrows_by_event(diagram), strict=True)):
        clock = dict(lane_clocks[event.lane])
        for _, arrow in arrows:
            if arrow.end == index:
                for node, count in clocks[arrow.start].items():
                    clock[node] = max(clock.get(node, 0), count)
        node = diagram.lanes[event.lane]
        clock[node] = clock.get(node, 0) + 1
        lane_clocks[event.lane] = clock
        clocks.append(clock)
    return clocks
