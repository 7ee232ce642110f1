"""Explains a surplus or missing send by the step that decided what the spec sends."""

from collections.abc import Iterable, Iterator
from itertools import islice, takewhile
from typing import NamedTuple

from dscheck.conformance.candidates import kinds_sent
from dscheck.conformance.constraints import RecordedStep, SentMessage
from dscheck.conformance.rejections.branches import Grounds, decisions
from dscheck.conformance.search import ConformanceSearch, Explanation
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.semantics.step import Transition

_MAX_STEPS_BACK = 20
_MAX_DISTANCE = 200  # in steps, of a search for related sends
_MAX_LINES = 10


class DecidingStep(NamedTuple):
    """A matched step, with its transition and the states of the spec and of the search before it."""

    item: RecordedStep
    state: State
    transition: Transition
    source: Explanation


def step_behind_surplus(search: ConformanceSearch, source: Explanation, send: RecordedStep) -> DecidingStep | None:
    """Return the recent step that could have made a send: the last delivery from its receiver, or the last step."""
    pattern = send.first.message
    if not send.is_lone_send or pattern is None or not pattern.kinds:
        return None
    sent = kinds_sent(search.moves.steps.system)
    recent = recent_steps(search, source, send.actor)
    requests = [step for step in recent if _is_delivery_from(step.item, pattern.peer)]
    deciding = next((step for step in (*requests, *recent[:1]) if pattern.kinds & sent[step.transition.rule]), None)
    if deciding is None or deciding is recent[0]:
        return deciding

    def has_reply(messages: Iterable[SentMessage]) -> bool:
        return any(one.ends == (send.actor, pattern.peer) and one.message[0] in kinds for one in messages)

    # An older request that has had its reply says nothing about this send.
    kinds = pattern.kinds
    has_replied = has_reply(search.moves.matcher.sent(deciding.transition))
    if has_replied and not has_reply(source.configuration.unrecorded):
        return None
    # A request that was queued is answered by a step of another kind, such as a release.
    since = takewhile(lambda step: step is not deciding, recent)
    others = (step for step in since if step.transition.rule != deciding.transition.rule)
    return next((step for step in others if kinds & sent[step.transition.rule]), deciding)


def last_request(search: ConformanceSearch, source: Explanation, send: RecordedStep) -> list[int]:
    """Return the index of the recent delivery from the receiver of a send whose handler may make it, if any."""
    pattern = send.first.message
    if not send.is_lone_send or pattern is None or not pattern.kinds:
        return []
    sent = kinds_sent(search.moves.steps.system)
    able = (step for step in recent_steps(search, source, send.actor) if pattern.kinds & sent[step.transition.rule])
    return [step.item.index for step in able if _is_delivery_from(step.item, pattern.peer)][:1]


def step_behind_unsent(
    search: ConformanceSearch, source: Explanation, delivery: RecordedStep, sender: Actor
) -> DecidingStep | None:
    """Return the step in which a sender decided against a message that is delivered, as by queueing a request."""
    pattern = delivery.first.message
    if pattern is None or not pattern.kinds:
        return None
    may_send = kinds_sent(search.moves.steps.system)
    able = []
    for step in recent_steps(search, source, sender):
        sent = search.moves.matcher.sent(step.transition)
        if any(one.receiver == delivery.actor and one.message[0] in pattern.kinds for one in sent):
            break  # The earlier steps are about that message.
        if pattern.kinds & may_send[step.transition.rule]:
            able.append(step)
    if not able:
        return None
    # One handler may have taken several requests, of which only that of the receiver matters.
    alike = (step for step in able if step.transition.rule == able[0].transition.rule)
    return next((step for step in alike if _is_delivery_from(step.item, delivery.actor)), able[0])


def _is_delivery_from(item: RecordedStep, sender: Actor) -> bool:
    handled = item.first.message
    return handled is not None and not handled.is_send and handled.peer == sender


def step_behind_missing(search: ConformanceSearch, source: Explanation, missing: SentMessage) -> DecidingStep | None:
    """Return the step that sent a pending message, or None if `on start` did.

    Equal messages are interchangeable, so it is the latest recent step whose own message no event has followed.
    """
    matcher = search.moves.matcher
    wanted = (missing.rule, missing.message, missing.ends)
    latest = None
    end = source
    for distance, step in enumerate(_steps_back(search, source, missing.sender)):
        if latest and distance > _MAX_DISTANCE:
            break
        if wanted not in [(one.rule, one.message, one.ends) for one in matcher.sent(step.transition)]:
            continue
        if not any(matcher.is_sent(send.first, missing) for send in sends_made(search, step, end)):
            return step
        latest = latest or step
        end = step.source
    return latest


def has_choice_of_receiver(search: ConformanceSearch, step: DecidingStep, sent: SentMessage) -> bool:
    """Return whether a step could send a message elsewhere instead, as in a ring whose order the log has not shown."""
    moves = search.moves
    rule = step.transition.rule
    count = len(moves.steps.system.rules[rule].parameters)
    for other in moves.steps.of(sent.sender, step.state, frozenset((rule,))):
        if other.successor is not None and other.bindings[:count] == step.transition.bindings[:count]:
            receivers = {one.receiver for one in moves.matcher.sent(other) if one.message == sent.message}
            if receivers and sent.receiver not in receivers:
                return True
    return False


def describe_unsent(search: ConformanceSearch, step: DecidingStep, sent: SentMessage) -> Grounds:
    """Describe a step whose message the log lacks. A receiver that the spec leaves open is only an example."""
    return describe_step(search, step, "for example " if has_choice_of_receiver(search, step, sent) else "")


def sends_made(search: ConformanceSearch, step: DecidingStep, end: Explanation) -> list[RecordedStep]:
    """Return the send events from a step up to a search state that match one of its messages."""
    matcher = search.moves.matcher
    messages = matcher.sent(step.transition)
    made = []
    while end is not step.source and (before := end.before) is not None:
        item = search.step_order.between(before.read, end.read)
        is_own_send = item and item.actor == step.item.actor and item.first.event.kind == "send"
        if item and is_own_send and any(matcher.is_sent(item.first, one) for one in messages):
            made.append(item)
        end = before
    return made[::-1]


def later_sends(search: ConformanceSearch, source: Explanation, item: RecordedStep) -> Iterator[RecordedStep]:
    """Yield the sends of a node that soon follow its next step, which is `item`."""
    order = search.step_order
    for lane, start in zip(order.lanes, source.read, strict=True):
        for at in range(start, min(start + _MAX_DISTANCE, len(lane.steps))):
            step = lane.steps[at]
            if step.actor == item.actor and step.is_lone_send and lane.indices[at] != item.index:
                yield order.located(step, lane.indices[at])


def describe_step(search: ConformanceSearch, step: DecidingStep, qualifier: str = "") -> Grounds:
    """Say what a matched step should send and why. The `qualifier` precedes its messages."""
    name = search.moves.steps.system.rules[step.transition.rule].name
    return describe_sends(search, step, f"`{name}` at {step.item.first.event.place} should send ", qualifier)


def describe_sends(search: ConformanceSearch, step: DecidingStep, start: str, qualifier: str = "") -> Grounds:
    """Complete the `start` of a sentence with the messages of a step, and give the reasons for them."""
    matcher = search.moves.matcher
    messages = matcher.text.messages(matcher.sent(step.transition))
    grounds = decisions(matcher.text, search.moves.steps.origin(step.state, step.transition), step.transition)
    grounds = grounds._replace(lines=grounds.lines[:_MAX_LINES])
    return grounds.under(start + (qualifier + messages if messages else "nothing"))


def role_of(search: ConformanceSearch, step: DecidingStep) -> str:
    """Return the role of a step in a core, such as `should send Reply`."""
    if step.item.is_lone_send:
        return f"begins `{search.moves.steps.system.rules[step.transition.rule].name}`"
    kinds = dict.fromkeys(one.message[0] for one in search.moves.matcher.sent(step.transition))
    return f"should send {', '.join(kinds) or 'nothing'}"


def describe_reading(search: ConformanceSearch, send: RecordedStep, taken: int, source: Explanation) -> Grounds | None:
    """Say that a send was matched as the rule `taken`, if the handler that usually makes such a reply did not."""
    usual = step_behind_surplus(search, source, send)
    pattern = send.first.message
    if usual is None or pattern is None or usual.transition.rule == taken or send.first.event.action:
        return None
    matcher = search.moves.matcher
    is_sent = any(matcher.is_sent(send.first, one) for one in matcher.sent(usual.transition))
    if is_sent or not _is_delivery_from(usual.item, pattern.peer):
        return None
    grounds = describe_step(search, usual, "only ")
    head, *reasons = grounds.lines
    name = search.moves.steps.system.rules[taken].name
    return grounds._replace(
        lines=[f"the send at {send.first.event.place} was read as `{name}`, since {head}", *reasons]
    )


def recent_steps(search: ConformanceSearch, last: Explanation, actor: Actor) -> list[DecidingStep]:
    """Return the last few recorded steps of a process that took a transition, the latest first."""
    return list(islice(_steps_back(search, last, actor), _MAX_STEPS_BACK))


def _steps_back(search: ConformanceSearch, last: Explanation, actor: Actor) -> Iterator[DecidingStep]:
    """Yield the recorded steps of a process that took a transition, the latest first."""
    while (before := last.before) is not None:
        item = search.step_order.between(before.read, last.read) if last.passed else None
        item = item or last.anticipated
        if item is not None and item.actor == actor:
            *arrivals, transition = last.passed
            state = arrivals[0].successor if arrivals else before.state
            assert state is not None
            yield DecidingStep(item, state, transition, before)
        last = before
