"""What the conformance check compared, and what a trace records beyond that."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator

from dscheck.base.wording import counted
from dscheck.conformance.event_classes import EventClasses, flat_value
from dscheck.conformance.grouping import GroupedSteps
from dscheck.model_checking.model.system import System
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.logs.syntax.fields import FIELDS
from dscheck.traces.wording.event_descriptions import listed_values

STEP_KINDS = ("internal", "send", "recv")
_STEP_FIELDS = {"node", "seq", "kind", "args", "vars", "vars_before", "src"}
_USED_FIELDS = {"msg", "peer", "action", "ts", "ts_err", "vc"}  # but never as values of the spec
_COMPARED = {name: name for name in ("actions", "messages", "arguments", "variables")} | {"quiet": "quiet states"}


def coverage_of(grouped: GroupedSteps) -> dict[str, int]:
    """Count the recorded things that are compared with the spec.

    `linked` counts the deliveries that must consume the message of a recorded send, `quiet` the observations of
    quiescence, and `blank` the steps of which nothing is compared but the process.
    """
    total = dict.fromkeys((*_COMPARED, "blank"), 0)
    for index, times in Counter([step.index for step in grouped.steps.values()]).items():
        step = grouped.steps[index]
        own = Counter(quiet=int(step.quiet))
        for event in (step.first, *step.sends):
            own["variables"] += len(event.before) + len(event.after)
            if step.observes:
                continue
            own["actions"] |= bool(event.event.action) and event.rules is not None
            if event.message is None:
                own["arguments"] += len(event.arguments)
            else:
                own["messages"] += 1
                own["arguments"] += sum(key.partition(".")[0] in event.message.fields for key in event.event.arguments)
        own["blank"] = int(not (own.total() or step.first.involves or step.observes))
        for name, number in own.items():
            total[name] += times * number
    return {**total, "linked": len(grouped.links.linked)}


def compared_in(coverage: dict[str, int]) -> list[str]:
    """Name the kinds of things that were compared."""
    return [noun for name, noun in _COMPARED.items() if coverage[name]]


def uncovered(
    system: System, grouped: GroupedSteps, hidden: frozenset[int], votes: Iterable[str], blank: int
) -> Iterator[str]:
    """Yield sentences on the events and steps that an acceptance did not compare.

    Args:
        hidden: the rules that may occur without an event.
        votes: the message kinds that a quorum has counted without a recorded delivery.
        blank: as in `coverage_of`.
    """
    if skipped := int(kinds_of(grouped.events, STEP_KINDS).sum()) - sum(map(len, grouped.groups.values())):
        yield f"The comparison with the spec skips {counted(skipped, 'event')}."
    if blank:
        yield f"{counted(blank, 'event')} without an action, a message or a variable of the spec may be any step."
    if len(hidden) == len(system.rules):
        yield "Any step may be unrecorded."
        return
    rules = [system.rules[at] for at in sorted(hidden)]
    names = [f"deliveries of {kind}" for kind in sorted(votes)]
    names += [f"deliveries of {rule.about}" if rule.only_counts else rule.name for rule in rules]
    names += ["Byzantine messages"] if any(rule.fault_variant == "lie" or rule.forges for rule in system.rules) else []
    if names:
        yield f"These may be unrecorded: {listed_values(list(dict.fromkeys(names)), 6)}."


def _uncompared_fields(classes: EventClasses) -> set[str]:
    """Return the fields of steps that are not compared with a value of the spec. They are found by subtraction."""
    is_step = kinds_of(classes.events, STEP_KINDS)
    native = FIELDS.keys() - _STEP_FIELDS - set(classes.flat_names)
    present = (name for name in native if (is_step & marks_of(classes.events, FIELDS[name][0])).any())
    return {*present, *map(str, classes.unused_names)}


def other_fields(classes: EventClasses) -> list[str]:
    """Return the fields of a trace that are neither compared with the spec nor used to order or group the events."""
    return sorted(_uncompared_fields(classes) - (_USED_FIELDS - classes.unused_names))


def unread_fields(
    classes: EventClasses, system: System, ignored: Collection[str], *, is_declared: bool
) -> Iterator[str]:
    """Describe the fields that look like values of the spec but are not compared, except in the `ignored` actions."""
    events = [event for event in classes.representatives.values() if event.action not in ignored]
    recorded = {name for event in events for name in (*event.arguments, *event.before, *event.variables)}
    if is_declared:  # Its `ts` is the date of the line.
        recorded.add("ts")
    names = {*classes.names, "key", "value"}
    names.update(one.name.rpartition(".")[2] for one in system.variables if one.role in ("clock", "timer"))
    names.update(name for rule in system.rules for name in (*rule.field_names, rule.sender_name))
    # An event has `seq` whether or not it is recorded. Fields such as `step` keep their own meaning.
    reserved = {"seq", *(classes.names & classes.other_names).difference(classes.flat_names)}
    for name in sorted((_uncompared_fields(classes) | reserved) - recorded):
        if name.rpartition(".")[2] in names:
            yield f"the field `{name}` (record a value of the spec in `args` or `vars`)"
    flat_names = [name for name in classes.flat_names if name not in ("key", "value")]  # Operations have their own.
    for event in events:
        if event.kind in OPERATION_KINDS:
            flat = (name for name in flat_names if flat_value(event, name) is not None)
            for name in filter(None, (event.action, *event.arguments, *event.before, *event.variables, *flat)):
                yield f"`{name}` of an operation event"
