"""Grouping of events into recorded steps. Equal steps share one `RecordedStep`."""

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import replace

from dscheck.base.record import record
from dscheck.conformance.candidates import CandidateRules
from dscheck.conformance.constraints import EventConstraint, RecordedStep
from dscheck.conformance.event_classes import EventClasses
from dscheck.conformance.event_translation import EventTranslator, switch_of
from dscheck.conformance.message_links import MessageLinks
from dscheck.conformance.step_matcher import StepMatcher
from dscheck.traces.causality.messages import SendOf
from dscheck.traces.events.event import Event

# The class of an event, and that of its send if it is a delivery.
_EventKey = tuple[int, int | None]


@record
class GroupedSteps:
    """The recorded steps of a trace, each identified by the index of its first event.

    Attributes:
        groups: the indices of the events of each step.
        detached: the sends without `step` whose `step_of` names no earlier delivery of their node.
    """

    events: Sequence[Event]
    steps: Mapping[int, RecordedStep]
    groups: Mapping[int, Sequence[int]]
    links: MessageLinks
    detached: Sequence[int]


def group_steps(
    classes: EventClasses,
    translator: EventTranslator,
    chosen: Sequence[int],
    send_of: SendOf,
    tallies: Mapping[int, frozenset[int]],
    *,
    ungrouped: bool,
) -> GroupedSteps:
    """Group events into steps, which keep the order of their first events.

    Args:
        chosen: the indices of the events to validate, in program order.
        tallies: further candidate rules for some deliveries.
        ungrouped: ignore the fields that tie an event to a step, so that each event is a step.
    """
    matcher = translator.matcher
    class_of = classes.class_of
    labels = [None] * len(class_of) if ungrouped else classes.other_field("step")
    groups, detached, late = ({at: [at] for at in chosen}, [], set()) if ungrouped else _groups(classes, chosen, labels)
    keys: list[_EventKey] = [(event_class, None) for event_class in class_of]
    for delivery, send in zip(send_of.deliveries.tolist(), send_of.sends.tolist(), strict=True):
        keys[delivery] = (class_of[delivery], class_of[send])
    maybe_torn = _before_torn_sends(classes, groups, labels)
    interrupted = {index for index, group in groups.items() if group[-1] in late} if late else set()
    key_of = keys.__getitem__
    first_equal: dict[Hashable, int] = {}
    originals = [
        first_equal.setdefault(
            (labels[index] is None, index in maybe_torn, index in interrupted, index in tallies, *map(key_of, group)),
            index,
        )
        for index, group in groups.items()
    ]
    constraints: dict[_EventKey, EventConstraint] = {}
    distinct = {}
    for index in first_equal.values():
        group_keys = [keys[member] for member in groups[index]]
        for key in group_keys:
            if key not in constraints:
                event_class, send_class = key
                send_event = None if send_class is None else classes.representatives[send_class]
                constraints[key] = translator.constraint(classes.representatives[event_class], send_event)
        group = [constraints[key] for key in group_keys]
        if index in maybe_torn or any(event.torn for event in group):  # Events before the crash may still say `false`.
            group = [replace(event, torn=event.torn or None) for event in group]
        distinct[index] = _recorded_step(matcher, index, group, is_labelled=labels[index] is not None)
    received = frozenset(kind for step in distinct.values() for kind in _received(step))
    candidates = CandidateRules(matcher.system, received)
    has_lone_sends = any(step.is_lone_send for step in distinct.values())
    for index, step in distinct.items():
        if index in tallies:
            step.first = replace(step.first, rules=tallies[index].union(step.first.rules or ()))
        step.rules = candidates.of(step, may_be_torn=index in maybe_torn)
        step.is_interrupted = index in interrupted
        step.precedes_lone_send = has_lone_sends and step.of_anyone  # Any node may record its messages.
    steps = dict(zip(groups, map(distinct.__getitem__, originals), strict=True))
    has_observations = any(step.observes for step in distinct.values())  # These neither send nor consume a message.
    acting = [at for at in chosen if at not in steps or not steps[at].observes] if has_observations else chosen
    links = MessageLinks(classes, acting, matcher.names.actors, send_of)
    return GroupedSteps(classes.events, steps, groups, links, detached)


def _groups(
    classes: EventClasses, chosen: Sequence[int], labels: Sequence[object]
) -> tuple[dict[int, list[int]], list[int], set[int]]:
    """Return the events of each step by its first event, the detached sends, and those that follow a later step.

    Args:
        labels: the field `step` of each event.
    """
    nodes, kinds, messages = map(classes.column, ("node", "kind", "msg"))
    causes = classes.other_field("step_of")
    groups: dict[Hashable, list[int]] = {}
    deliveries: dict[tuple[str, str], Hashable] = {}  # the group of a node's latest delivery of a message
    latest: dict[str, Hashable] = {}  # the group of each node that began last
    detached = []
    late = set()
    delivered = {str(cause) for cause in causes if cause is not None}
    for index in chosen:
        label = labels[index]
        key: Hashable = index if label is None else (nodes[index], str(label))
        if delivered and kinds[index] == "recv" and messages[index] in delivered:
            deliveries[nodes[index], messages[index]] = key
        if causes[index] is not None and kinds[index] == "send":
            if (cause := (nodes[index], str(causes[index]))) in deliveries:
                key = deliveries[cause]
            elif label is None:
                detached.append(index)
        if key in groups:
            groups[key].append(index)
            if latest[nodes[index]] != key:
                late.add(index)
        else:
            groups[key] = [index]
            latest[nodes[index]] = key
    return {group[0]: group for group in groups.values()}, detached, late


def _before_torn_sends(
    classes: EventClasses, groups: Mapping[int, Sequence[int]], labels: Sequence[object]
) -> set[int]:
    """Return the steps that a later lone send with `torn` may belong to."""
    torn = classes.other_field("torn")
    if not any(torn):
        return set()
    nodes, kinds = map(classes.column, ("node", "kind"))
    found = set()
    waiting: set[str] = set()  # the nodes whose next events are lone sends, of which one is torn
    for index in reversed(list(groups)):
        if nodes[index] in waiting:
            found.add(index)
        if kinds[index] != "send" or labels[index] is not None or len(groups[index]) > 1:
            waiting.discard(nodes[index])
        elif torn[index] and switch_of(classes.events[index], "torn"):
            waiting.add(nodes[index])
    return found


def _recorded_step(
    matcher: StepMatcher, index: int, group: Sequence[EventConstraint], *, is_labelled: bool
) -> RecordedStep:
    first, *sends = group
    observation = switch_of(first.event, "observes", "quiet")
    observes = not sends and bool(observation)
    if observes and (first.event.action or first.message or first.arguments or first.involves or first.torn):
        matcher.ignore("all of an observation but its variables")
        for name, value in first.event.arguments.items():
            matcher.unknown_names.add("args", name, value, "a part of an observation", ())
    if sends and any(event.event.other.get("observes") for event in group):
        matcher.ignore("`observes` in a step of several events")
    is_lone_send = not sends and first.event.kind == "send" and not is_labelled and not observes
    actor = matcher.names.actors[first.event.node]
    return RecordedStep(actor, index, first, tuple(sends), is_lone_send, observes, observes and observation == "quiet")


def _received(item: RecordedStep) -> frozenset[str]:
    """Return the message kinds whose delivery a step may record."""
    pattern = item.first.message
    return pattern.kinds or frozenset() if item.first.event.kind == "recv" and pattern is not None else frozenset()
