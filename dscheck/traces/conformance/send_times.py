"""What an acceptance assumes because a step takes place at its first event, with all its sends."""

from collections.abc import Iterator, Mapping

from dscheck.traces.conformance.grouping import GroupedSteps
from dscheck.traces.conformance.moves import Moves
from dscheck.traces.conformance.search import Explanation
from dscheck.traces.conformance.steps import Actor
from dscheck.traces.events.event import EVERYWHERE, Event, Trace
from dscheck.traces.events.packed_events import marks_of


def assumed_send_times(
    trace: Trace,
    grouped: GroupedSteps,
    moves: Moves,
    execution: Explanation,
    actors: Mapping[str, Actor],
    *,
    sends_only: bool,
) -> Iterator[str]:
    """Yield a sentence for each way in which the recorded position of a send may differ from the one that was checked.

    Args:
        actors: the process of each node that has events.
    """
    if grouped.late:
        place = grouped.events[grouped.late[0]].place
        yield f"Sends are assumed to happen in their steps, though some follow a later step, as at {place}."
    elif _may_share_a_process(actors) and any(step.sends for step in grouped.steps.values()):
        yield "Sends are assumed to happen in their steps, though several nodes may be one process."
    if sends_only and moves.tags.is_fifo and any(step.is_lone_send for step in grouped.steps.values()):
        yield "Messages are assumed to enter a FIFO channel in the order of their steps, not of their send events."
    handlers = frozenset(at for at, rule in enumerate(moves.steps.system.rules) if rule.kind == "arrival")
    delivery = None if sends_only else _first_without_id(grouped, handlers)
    if delivery is not None and (_declares_causes(trace) or _has_later_sends(grouped, execution)):
        yield f"A delivery without the id of one send, as at {delivery.place}, is assumed to follow its send event."
    elif (moves.deliveries.assumed or handlers & moves.hidden) and _declares_causes(trace):
        yield "An unrecorded delivery is assumed to follow its send, even if they appear concurrent."


def _may_share_a_process(actors: Mapping[str, Actor]) -> bool:
    """Return whether a node stands for any process, or for the same one as another node."""
    processes = [actor for actor in actors.values() if actor is not None]
    return (EVERYWHERE in actors and actors[EVERYWHERE] is None) or len(set(processes)) < len(processes)


def _declares_causes(trace: Trace) -> bool:
    """Return whether a trace may show that a send did not cause a delivery, though the known order allows it."""
    clocks = ("vector", "lamport", "hybrid")
    return trace.header.order == "causal" or any(marks_of(trace.events, clock).any() for clock in clocks)


def _has_later_sends(grouped: GroupedSteps, execution: Explanation) -> bool:
    """Return whether some send event does not begin its step in an execution."""
    steps = grouped.steps.values()
    without_transition = sum(not state.passed for state in execution.path()[1:])
    return any(step.sends for step in steps) or without_transition > sum(step.observes for step in steps)


def _first_without_id(grouped: GroupedSteps, handlers: frozenset[int]) -> Event | None:
    """Return the first delivery that no id ties to exactly one send, which may be any step of the `handlers`."""
    receivers = set()  # A lone send of such a process is taken to belong to a recorded delivery.
    for index, step in grouped.steps.items():
        if step.observes:
            continue
        if step.first.event.kind == "recv":
            if not grouped.links.is_certain(index):
                return grouped.events[index]
            receivers.add(step.actor)
        elif step.rules and step.rules <= handlers and not (step.is_lone_send and step.actor in receivers):
            return grouped.events[index]
    return None
