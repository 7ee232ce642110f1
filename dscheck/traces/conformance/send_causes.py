"""Explains a surplus or missing send by the step that decided what the spec sends."""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import NamedTuple

from dscheck.base.wording import listed
from dscheck.model.layout import State
from dscheck.semantics.step import Transition
from dscheck.traces.conformance.branches import decisions
from dscheck.traces.conformance.candidates import kinds_sent
from dscheck.traces.conformance.constraints import RecordedStep, SentMessage
from dscheck.traces.conformance.search import ConformanceSearch, Explanation
from dscheck.traces.conformance.steps import Actor

_MAX_STEPS_BACK = 20
_MAX_MESSAGES = 4
_MAX_LINES = 10


class DecidingStep(NamedTuple):
    """A matched step, with its transition and the state before it."""

    item: RecordedStep
    state: State
    transition: Transition


def step_behind_surplus(search: ConformanceSearch, source: Explanation, send: RecordedStep) -> DecidingStep | None:
    """Return the recent step that could have made a send: the last delivery from its receiver, or the last step."""
    pattern = send.first.message
    if not send.is_lone_send or pattern is None or not pattern.kinds:
        return None
    sent = kinds_sent(search.moves.steps.system)
    recent = list(islice(_steps_back(search, source, send.actor), _MAX_STEPS_BACK))
    requests = [step for step in recent if _is_delivery_from(step.item, pattern.peer)]
    deciding = next((step for step in (*requests, *recent[:1]) if pattern.kinds & sent[step.transition.rule]), None)
    if deciding is None or deciding is recent[0]:
        return deciding

    def has_reply(messages: Iterable[SentMessage]) -> bool:
        return any(one.ends == (send.actor, pattern.peer) and one.message[0] in kinds for one in messages)

    # An older request that has had its reply says nothing about this send.
    kinds = pattern.kinds
    has_replied = has_reply(search.moves.matcher.sent(deciding.transition))
    return None if has_replied and not has_reply(source.configuration.unrecorded) else deciding


def step_behind_unsent(
    search: ConformanceSearch, source: Explanation, delivery: RecordedStep, sender: Actor
) -> DecidingStep | None:
    """Return the step in which a sender decided against a message that is delivered, as by queueing a request."""
    pattern = delivery.first.message
    if pattern is None or not pattern.kinds:
        return None
    may_send = kinds_sent(search.moves.steps.system)
    for step in islice(_steps_back(search, source, sender), _MAX_STEPS_BACK):
        sent = search.moves.matcher.sent(step.transition)
        if any(one.receiver == delivery.actor and one.message[0] in pattern.kinds for one in sent):
            return None  # The earlier steps are about that message.
        if pattern.kinds & may_send[step.transition.rule]:
            return step
    return None


def _is_delivery_from(item: RecordedStep, sender: Actor) -> bool:
    handled = item.first.message
    return handled is not None and not handled.is_send and handled.peer == sender


def step_behind_missing(search: ConformanceSearch, source: Explanation, missing: SentMessage) -> DecidingStep | None:
    """Return the latest step that sent a pending message, or None if `on start` did."""
    for step in _steps_back(search, source, missing.sender):
        sent = search.moves.matcher.sent(step.transition)
        if (missing.rule, missing.message, missing.ends) in [(one.rule, one.message, one.ends) for one in sent]:
            return step
    return None


def describe_step(search: ConformanceSearch, step: DecidingStep, qualifier: str = "") -> list[str]:
    """Say what a step sends and why. The `qualifier` precedes its messages."""
    steps = search.moves.steps
    matcher = search.moves.matcher
    messages = listed([matcher.text.message(one) for one in matcher.sent(step.transition)], _MAX_MESSAGES)
    sent = f"{qualifier}{messages}" if messages else "nothing"
    head = f"`{steps.system.rules[step.transition.rule].name}` at {step.item.first.event.place} sends {sent}"
    reasons = decisions(steps.system, steps.origin(step.state, step.transition), step.transition)
    if not reasons:
        return [head]
    return [f"{head}, because:", *(f"  {line}" for line in reasons[:_MAX_LINES])]


def describe_reading(search: ConformanceSearch, send: RecordedStep, matched: Explanation) -> list[str]:
    """Say as which step a send was `matched`, if the handler that usually makes such a send did not."""
    if matched.before is None or not matched.passed or send.first.event.action:
        return []
    taken = matched.passed[-1].rule
    usual = step_behind_surplus(search, matched.before, send)
    if usual is None or usual.transition.rule == taken:
        return []
    matcher = search.moves.matcher
    if any(matcher.is_sent(send.first, one) for one in matcher.sent(usual.transition)):
        return []
    head, *reasons = describe_step(search, usual, "only ")
    name = search.moves.steps.system.rules[taken].name
    return [f"the send at {send.first.event.place} was read as `{name}`, since {head}", *reasons]


def _steps_back(search: ConformanceSearch, last: Explanation, actor: Actor) -> Iterator[DecidingStep]:
    """Yield the recorded steps of a process that took a transition, the latest first."""
    while (before := last.before) is not None:
        item = search.step_order.between(before.read, last.read) if last.passed else None
        item = item or last.anticipated
        if item is not None and item.actor == actor:
            *arrivals, transition = last.passed
            state = arrivals[0].successor if arrivals else before.state
            assert state is not None
            yield DecidingStep(item, state, transition)
        last = before
