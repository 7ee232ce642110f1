"""Diagnosis of a recorded message that is neither in flight nor sent by the previous step."""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.model.analysis.read_sets import read_by
from dscheck.model.analysis.traversal import effects_in
from dscheck.model.domains import Bag, List, Map
from dscheck.model.effects import If
from dscheck.model.layout import State
from dscheck.semantics.evaluate import elements_of
from dscheck.traces.conformance.candidates import kinds_sent
from dscheck.traces.conformance.constraints import STARTS, Link, MessagePattern, Mismatch, RecordedStep, SentMessage
from dscheck.traces.conformance.message_tags import MessageTags, Tags
from dscheck.traces.conformance.name_matching import argument_names
from dscheck.traces.conformance.step_matcher import StepMatcher
from dscheck.traces.conformance.steps import messages_of
from dscheck.traces.event_descriptions import counted_with, shortened

OUT_OF_ORDER = "the sends are recorded in another order than the spec puts them in the FIFO channel"
_MAX_MESSAGES = 3
_MAX_VALUES = 4


def explain_undeliverable(
    matcher: StepMatcher, item: RecordedStep, state: State
) -> tuple[tuple[str, ...], tuple[int, ...]] | None:
    """Explain why a recorded message cannot be delivered in `state`, and list the closest ones that can.

    Returns:
        The lines of the explanation and the slots of the channels; None if the message can be delivered.
    """
    rules = [matcher.system.rules[index] for index in item.rules]
    arrives = item.first.event.kind == "recv" or all(rule.kind == "arrival" for rule in rules)
    if item.actor is None or item.first.event.kind == "send" or not rules or not arrives:
        return None
    pattern = item.first.message or MessagePattern(frozenset(rule.about for rule in rules), {}, None)
    choices = {name for rule in rules for name in (*argument_names(rule), rule.sender_name)} - matcher.fields
    pattern = replace(pattern, fields={name: value for name, value in pattern.fields.items() if name not in choices})
    slots = []
    others: list[tuple[bool, int, str]] = []  # sorted below, closest first
    reason = "it is not in flight. These are"
    for slot, (variable, indices) in enumerate(matcher.layout.slots):
        if variable.role not in {"channel", "kept"} or (variable.indices[1].process, indices[1]) != item.actor:
            continue
        sender = (variable.indices[0].process, indices[0])
        if pattern.peer not in (None, sender):
            continue
        honest = f"honest {sender[0]}"
        if honest in matcher.layout.base and not state[matcher.layout.slot(honest, indices[:1])]:
            return None  # a Byzantine message need not be in a channel
        slots.append(slot)
        for at, message in enumerate(dict.fromkeys(elements_of(state[slot], variable.domain))):
            mismatches = list(matcher.differences(pattern, message, sender, item.actor))
            if not mismatches and (at == 0 or not isinstance(variable.domain, List)):
                return None
            if not mismatches:
                reason = "other messages are ahead of it"
            elif at == 0 or not isinstance(variable.domain, List):
                text = matcher.text.value(message, messages_of(variable))
                text += "" if pattern.peer else f" from {matcher.system.process_name(*sender)}"
                differences = "; ".join(map(matcher.text.difference, mismatches[:_MAX_VALUES]))
                is_other_kind = mismatches[0].what == "the message"
                others.append((is_other_kind, len(mismatches), f"  {text}: {differences}"))
    text = matcher.text.pattern(item.first)
    if not others:
        return (f"{text} cannot be delivered: no message is in flight",), tuple(slots)
    others.sort(key=lambda mismatch: mismatch[:2])
    more = [f"  and {len(others) - _MAX_MESSAGES:,} more"] if len(others) > _MAX_MESSAGES else []
    head = f"{text} cannot be delivered: {reason}:"
    return (head, *(line for *_, line in others[:_MAX_MESSAGES]), *more), tuple(slots)


def explain_other_message(
    matcher: StepMatcher, item: RecordedStep, delivery: Link, tags: MessageTags, state: Tags
) -> str:
    """Explain that the message with a delivery's id is not the one that would match the rest of the event."""
    assert item.actor is not None
    name = shortened(item.first.event.msg)
    if delivery.repeats:
        return f"no send has the id {name}, and no one message without another id matches all its deliveries"
    if not delivery.tickets:
        return f"no send has the id {name}, and the messages that match were sent with other ids"
    found = tags.locate(state, delivery)
    if found is None:
        return (
            f"{name} is not in flight to {matcher.system.process_name(*item.actor)}: "
            "it was sent elsewhere or later, dropped, or already delivered"
        )
    sender, content, ahead = found
    text = f"{name} is {matcher.text.content(content, sender, item.actor)} from {matcher.system.process_name(*sender)}"
    if ahead:
        return f"{text}, and {counted_with(ahead, 'message', 'is', 'are')} ahead of it in the FIFO channel"
    return f"{text}, but only the delivery of another message matches this event"


def compare_lone_send(
    matcher: StepMatcher, item: RecordedStep, state: State, mine: tuple[SentMessage, ...]
) -> Iterator[tuple[int, int, tuple[str, ...], tuple[int, ...]]]:
    """Compare a lone send with each unmatched message of the node's previous step.

    Args:
        state: the state after that step.
        mine: its unmatched messages.

    Yields:
        The number of differences in the message, the total number, the explanation, and the relevant slots.
    """
    pattern = item.first.message
    if pattern is None or item.actor is None:
        return
    for sent in dict.fromkeys(mine):
        of_values = [*matcher.earlier_values(item.first, sent.origin, state), *matcher.values(item.first.after, state)]
        mismatches = list(matcher.differences(pattern, sent.message, item.actor, sent.receiver, sent.receiver))
        if item.first.rules is not None and sent.rule not in item.first.rules:
            continue
        if item.first.torn is not None and item.first.torn != matcher.is_torn(sent):
            of_values.append(Mismatch("`torn`", str(item.first.torn).lower(), str(not item.first.torn).lower()))
        name = "on start" if sent.rule in STARTS else matcher.system.rules[sent.rule].name
        if item.first.is_broadcast and not matcher.broadcasts(item.actor, sent, mine):
            of_values.append(Mismatch("the other end", "a broadcast", "not every node"))
        differences = "; ".join(map(matcher.text.difference, (*mismatches, *of_values))) or OUT_OF_ORDER
        lines = [f"the previous step, `{name}`, sends {matcher.text.message(item.actor, sent)}: {differences}"]
        slots = tuple(mismatch.place for mismatch in of_values if mismatch.place >= 0)
        if mismatches and sent.rule not in STARTS:
            slots = tuple(_decisive(matcher, item, sent.rule))
            plain = [slot for slot in slots if not isinstance(matcher.layout.slots[slot][0].domain, List | Map | Bag)]
            context = ", ".join(
                f"{matcher.text.slot(at)} is {matcher.text.at(at, state)}" for at in plain[:_MAX_VALUES]
            )
            lines += [f"  where {context}"] if context else []
        yield len(mismatches), len(mismatches) + len(of_values), tuple(lines), slots


def explain_missing_delivery(matcher: StepMatcher, item: RecordedStep) -> tuple[str, ...] | None:
    """Explain a lone send that a handler could only make after an unrecorded delivery, or return None."""
    pattern = item.first.message
    if not item.is_lone_send or pattern is None or pattern.kinds is None or item.actor is None:
        return None
    names = [
        rule.name
        for index, (rule, kinds) in enumerate(zip(matcher.system.rules, kinds_sent(matcher.system), strict=True))
        if rule.kind == "arrival" and rule.process == item.actor[0] and not rule.torn and kinds & pattern.kinds
        if index not in item.rules
    ]
    if not names:
        return None
    what = " or ".join(sorted(pattern.kinds))
    return (
        f"the previous step sends no {what} beyond those already recorded, and `{names[0]}` needs a recorded delivery",
    )


def _decisive(matcher: StepMatcher, item: RecordedStep, rule: int) -> Iterator[int]:
    """Yield the slots of the acting process that the conditions in a rule's body read."""
    assert item.actor is not None
    tests = [effect.test for effect in effects_in(matcher.system.rules[rule].body) if isinstance(effect, If)]
    names = read_by(matcher.system, tuple(tests))
    for slot, (variable, indices) in enumerate(matcher.layout.slots):
        own = len(indices) == 1 and variable.indices[0].process == item.actor[0] and indices[0] == item.actor[1]
        if own and variable.name in names:
            yield slot
