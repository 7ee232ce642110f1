"""Selects the core of a rejection: the events that it cites.

These are the event, the steps and sends that its explanation mentions, the other end of its message, the events that
set the variables shown, and the previous event of its node.
"""

from collections.abc import Collection, Sequence

from dscheck.conformance.constraints import RecordedStep
from dscheck.conformance.rejections.causes import roles_of
from dscheck.conformance.rejections.refusals import Refusal
from dscheck.conformance.rejections.send_causes import (
    last_request,
    recent_steps,
    step_behind_surplus,
)
from dscheck.conformance.search import ConformanceSearch, Explanation
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import column_of, sequence_numbers
from dscheck.traces.finding import (
    Witness,
)
from dscheck.traces.logs.syntax.unordered_lines import tied_places
from dscheck.traces.wording.event_descriptions import witness


def core_of_refusal(
    trace: Trace, search: ConformanceSearch, item: RecordedStep, refusal: Refusal, source: Explanation
) -> list[Witness]:
    """Select the events to cite for a refusal, each with its role."""
    event = item.first.event
    roles = [(item.index, "refused"), *refusal.roles.items()]
    other_end = _other_end(trace, event)
    roles += ((index, "the other end of the message") for index in other_end)
    rules = search.moves.matcher.system.rules
    restarts = [one for one in recent_steps(search, source, item.actor) if rules[one.transition.rule].kind == "recover"]
    roles += ((one.item.index, "restarts") for one in restarts[:1] if one.item.first.event.seq > 1)
    roles += roles_of(refusal.changes)
    has_ties = bool(tied_places(trace))
    previous = previous_at_node(trace, event) if has_ties or not refusal.roles else []
    roles += ((index, "previous event of that node") for index in previous)
    proof = [*refusal.proof, *other_end, *previous]
    if has_ties:
        proof += last_request(search, source, item) if step_behind_surplus(search, source, item) else []
        roles += ((index, "leads up to it") for index in proof)
    return witnesses(trace, roles, () if item.observes else proof)


def witnesses(trace: Trace, roles: Sequence[tuple[int, str]], proof: Collection[int]) -> list[Witness]:
    """Present each event once, with the first of its roles. The first event is the offending one.

    A rejection becomes unknown if it cites a line whose order is unknown. Such a line is therefore omitted if it only
    illustrates. If it is part of the `proof`, it comes early, so that a shortened core keeps it.
    """
    first: dict[int, str] = {}
    for index, role in roles:
        first.setdefault(index, role)
    offender, *others = first
    tied = tied_places(trace)
    ordered = [index for index in others if trace.events[index].place not in tied]
    unordered = [index for index in others if index not in ordered and index in proof]
    return [witness(trace.events[index], first[index]) for index in (offender, *unordered, *ordered)]


def _other_end(trace: Trace, event: Event) -> list[int]:
    """Return the index of the send of a delivery or of the delivery of a send, if their id tells it."""
    if event.msg is None:
        return []
    ends = enumerate(zip(column_of(trace.events, "msg"), column_of(trace.events, "kind"), strict=True))
    return [index for index, (msg, kind) in ends if msg == event.msg and kind != event.kind][:1]


def previous_at_node(trace: Trace, event: Event) -> list[int]:
    """Return the index of the event that precedes an event in program order, if there is one."""
    numbered = zip(column_of(trace.events, "node"), sequence_numbers(trace.events).tolist(), strict=True)
    earlier = {index: seq for index, (node, seq) in enumerate(numbered) if node == event.node and seq < event.seq}
    return [max(earlier, key=earlier.__getitem__)] if earlier else []
