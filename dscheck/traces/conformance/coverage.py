"""What the conformance check compared, and what a trace records beyond that."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import fields

from dscheck.base.record import record
from dscheck.base.wording import counted
from dscheck.model.domains import Optional
from dscheck.model.system import System
from dscheck.traces.conformance.event_classes import NATIVE_FIELDS, EventClasses, flat_value
from dscheck.traces.conformance.grouping import GroupedSteps
from dscheck.traces.conformance.steps import persistent_kinds
from dscheck.traces.event_descriptions import listed_values
from dscheck.traces.events.event import Event
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.formats.fields import FIELDS

_STEP_FIELDS = ("node", "kind", "msg", "peer", "action", "args", "vars", "vars_before", "src")
_ORDER_FIELDS = ("seq", "ts", "ts_err", "vc")
_ITF_PREFIXES = ("#meta", "mbt::")  # The reader keeps these copies only for the writer.


@record
class Coverage:
    """The numbers of recorded things that are compared with the spec.

    Attributes:
        messages: sends and deliveries.
        linked: deliveries that must consume the message of a recorded send.
        arguments: arguments of actions and fields of messages.
        quiet: observations of quiescence.
        blank: steps of which nothing is compared but the process.
    """

    actions: int
    messages: int
    linked: int
    arguments: int
    variables: int
    quiet: int
    blank: int

    @property
    def is_empty(self) -> bool:
        """Whether the events say nothing about the steps that they stand for."""
        return not (self.actions or self.messages or self.arguments or self.variables or self.quiet)

    def counts(self) -> dict[str, int]:
        """Return the numbers by name."""
        return {field.name: getattr(self, field.name) for field in fields(self)}

    def describe(self, properties: int) -> str:
        """Name what was compared, and count the properties that were checked."""
        parts = {
            "actions": self.actions,
            "messages": self.messages,
            "arguments": self.arguments,
            "variables": self.variables,
            "quiet states": self.quiet,
            counted(properties, "property", "properties"): properties,
        }
        return ", ".join(name for name, number in parts.items() if number)


def uncovered(
    system: System, hidden: frozenset[int], *, skipped: int, blank: int, assumed: Sequence[str]
) -> Iterator[str]:
    """Yield sentences on the events and steps that an acceptance did not compare.

    Args:
        system: the transition system of the spec.
        hidden: the rules that may occur without an event.
        skipped: the number of events that the options exclude.
        blank: as in `Coverage`.
        assumed: descriptions of the other things that may have happened without an event.
    """
    if skipped:
        yield f"The options skip {counted(skipped, 'event')}."
    if blank:
        yield f"{counted(blank, 'event')} without an action, a message or a variable of the spec may be any step."
    if len(hidden) == len(system.rules):
        yield "Any step may be unrecorded."
        return
    rules = [system.rules[at] for at in sorted(hidden)]
    names = list(assumed)
    names += ["a crash in a hidden step"] if any(rule.torn for rule in rules) else []
    names += [f"deliveries of {rule.about}" if rule.only_counts else rule.name for rule in rules]
    # These two have no steps of their own: a persistent message is lost when it is sent.
    keeps = persistent_kinds(system) or any(variable.role == "kept" for variable in system.variables)
    names += ["loss"] if keeps and "network.loss" in system.settings else []
    names += ["Byzantine messages"] if any(rule.fault_variant == "lie" or rule.forges for rule in system.rules) else []
    if names:
        yield f"These may be unrecorded: {listed_values(list(dict.fromkeys(names)), 6)}."


def coverage_of(grouped: GroupedSteps) -> Coverage:
    """Count what the recorded steps compare."""
    actions = messages = arguments = variables = quiet = blank = 0
    for index, times in Counter([step.index for step in grouped.steps.values()]).items():
        step = grouped.steps[index]
        quiet += times * step.quiet
        has_action = False
        earlier = messages + arguments + variables
        for event in (step.first, *step.sends):
            variables += times * (len(event.before) + len(event.after))
            if step.observes:
                continue
            has_action = has_action or (bool(event.event.action) and event.rules is not None)
            if event.message is None:
                arguments += times * len(event.arguments)
            else:
                messages += times
                arguments += times * len(event.event.arguments.keys() & event.message.fields.keys())
        actions += times * has_action
        names_something = has_action or step.first.involves or messages + arguments + variables > earlier
        blank += 0 if names_something or step.observes else times
    return Coverage(actions, messages, len(grouped.links.linked), arguments, variables, quiet, blank)


def partly_read_fields(
    classes: EventClasses, system: System, ignored: Collection[str], *, is_generated: bool
) -> Iterator[str]:
    """Describe the fields that are left to other checks, although some events have their names in `args` or `vars`.

    That says nothing about the field in other events, unless the trace `is_generated` or the field is their position
    or time.
    """
    events = _examined(classes, ignored)
    names = set() if is_generated else _recorded_names(events) - {"seq", "src", "ts"}
    yield from (text for name, text in _shadowed_fields(classes, system, events) if name in names)


def other_fields(classes: EventClasses, *, is_itf: bool) -> list[str]:
    """Return the fields of a trace that are neither compared with the spec nor used to order or group the events.

    They are found by subtraction, so a field is listed unless this check is known to read it.
    """
    used = {*_STEP_FIELDS, *_ORDER_FIELDS, *classes.flat_names}
    is_step = kinds_of(classes.events, ("internal", "send", "recv"))
    native = (name for name in FIELDS.keys() - used if (is_step & marks_of(classes.events, FIELDS[name][0])).any())
    recorded = (name for name in map(str, classes.unused_names) if not (is_itf and name.startswith(_ITF_PREFIXES)))
    return sorted({*native, *recorded})


def _examined(classes: EventClasses, ignored: Collection[str]) -> list[Event]:
    return [event for event in classes.representatives.values() if event.action not in ignored]


def _recorded_names(events: Sequence[Event]) -> set[str]:
    return {name for event in events for name in (*event.arguments, *event.before, *event.variables)}


def _shadowed_fields(classes: EventClasses, system: System, events: Sequence[Event]) -> Iterator[tuple[str, str]]:
    """Yield the names of the spec that mean something else as fields of an event, each with a description."""
    implicit = dict.fromkeys(one.name.rpartition(".")[2] for one in system.variables if one.role in ("clock", "timer"))
    plain = (name for name in implicit if name not in classes.flat_names and classes.has_other_field(name))
    for name in (*classes.reserved_names, *plain):
        yield name, f"the field `{name}` with the spec's `{name}` (record that in `args` or `vars`)"
    optional = (one.name.rpartition(".")[2] for one in system.variables if isinstance(one.domain, Optional))
    for name in optional:
        # Readers take a null there for a missing field.
        if name in NATIVE_FIELDS and any(name not in event.variables for event in events):
            yield name, f"the field `{name}` where it is null (record that in `vars`)"


def unread_fields(classes: EventClasses, system: System, ignored: Collection[str]) -> Iterator[str]:
    """Describe the fields that never reach the comparison of steps, except those of the `ignored` actions.

    These are the fields of operation events, which are not steps, reserved fields that the spec names too, and the
    `key` and `value` of steps if it does not.
    """
    events = _examined(classes, ignored)
    recorded = _recorded_names(events)
    yield from (text for name, text in _shadowed_fields(classes, system, events) if name not in recorded)
    for name in classes.foreign_names:
        yield f"the plain field `{name}`, whose prefix is not a node with events"
    for name in dict.fromkeys(name for rule in system.rules for name in (*rule.field_names, rule.sender_name)):
        if name and name not in classes.flat_names and classes.has_other_field(name):
            yield f"the plain field `{name}`, which is only a handler's name for a sender or a message field"
    is_step = kinds_of(classes.events, ("internal", "send", "recv"))
    for name in ("key", "value"):
        if name not in classes.flat_names and (is_step & marks_of(classes.events, name)).any():
            yield f"the field `{name}`, which is no variable or argument of the spec"
    flat_names = [name for name in classes.flat_names if name not in ("key", "value")]  # Operations have their own.
    for event in events:
        if event.kind in OPERATION_KINDS:
            if event.action is not None:
                yield f"the action `{event.action}` of an operation event"
            flat = [name for name in flat_names if flat_value(event, name) is not None]
            flat += [name for name in ("message", "torn", "observes") if event.other.get(name)]
            for name in (*event.arguments, *event.before, *event.variables, *flat):
                yield f"`{name}` of an operation event"
