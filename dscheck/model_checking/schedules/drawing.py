"""Conversion of an execution to a space-time diagram, with clock values beside the events."""

from collections.abc import Mapping

from dscheck.language import syntax
from dscheck.model_checking.schedules.execution import (
    ClockKind,
    Execution,
    causality,
    clock_values,
    clocks_of,
    lamport_times,
)
from dscheck.model_checking.schedules.formulas import value_text
from dscheck.results.spacetime import Arrow, Diagram, DiagramEvent


def shown_clocks(block: syntax.Schedule) -> dict[str, ClockKind]:
    """Return the clocks named by `show` lines, or all clocks if there is no such line."""
    kinds = clocks_of(block.lines)
    shown = [clock.name for line in block.lines if isinstance(line, syntax.Show) for clock in line.clocks]
    return {name: kinds[name] for name in shown} if shown else kinds


def diagram_of(execution: Execution, title: str, clocks: Mapping[str, ClockKind]) -> Diagram:
    """Draw an acyclic execution, annotating each event with the values of `clocks`."""
    causes = causality(execution)
    times = lamport_times(causes)
    values = {name: clock_values(kind, execution, causes) for name, kind in clocks.items()}
    # Lamport's total order puts causes first and keeps the lanes roughly level with each other.
    order = sorted(causes.order, key=lambda at: (times[at], execution.events[at].lane))
    events = tuple(
        DiagramEvent(
            execution.events[at].name,
            execution.events[at].lane,
            execution.events[at].kind,
            {name: value_text(every[at]) for name, every in values.items()},
        )
        for at in order
    )
    place = {at: index for index, at in enumerate(order)}
    received = [
        Arrow(message.name, place[message.start], place[end]) for message in execution.messages for end in message.ends
    ]
    lost = [
        Arrow(message.name, place[message.start], to=message.to) for message in execution.messages if not message.ends
    ]
    return Diagram(title, execution.lanes, events, (*received, *lost))
