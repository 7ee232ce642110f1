"""Variants of a system with clocks, for searching again after a run that could not be confirmed.

The rules of the system keep their numbers in each variant.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from dscheck.model_checking.model.domains import List
from dscheck.model_checking.model.effects import Effect, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Collected, Expression, Literal, Read, fields_of
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    TRUE,
    conjunction,
    disjunction,
    implication,
    negation,
)
from dscheck.model_checking.model.lowering.encodings.deadlines import number
from dscheck.model_checking.model.lowering.fairness import ARRIVAL, takes_message_with_times, without_times
from dscheck.model_checking.model.lowering.formulas.failure_conditions import item_at, length, true_or_failing
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.physical_time import EMPTY_CLOCK_ZONE, HORIZON, KEEPS_SUMS, PRESENT, PULSE_KEY
from dscheck.model_checking.model.real_time import NATURAL, ZONE, Operation, change_domain
from dscheck.model_checking.model.system import Obligation, Property, Rule, System, Variable

_ESCAPED = Read("escaped·", (), BOOL)
_TIME_PASSES = Obligation("the passage of time", "weak", ())


def more_precise(system: System) -> System:
    """Return the system with twice the horizon, and with the sums of monotonic clocks kept between steps."""
    definitions = dict(system.definitions)
    horizon = definitions[HORIZON]
    assert isinstance(horizon.body, Literal)
    definitions[HORIZON] = replace(horizon, body=number(2 * horizon.body.value))
    if KEEPS_SUMS in definitions:
        definitions[KEEPS_SUMS] = replace(definitions[KEEPS_SUMS], body=TRUE)
    return replace(system, definitions=definitions)


def with_diverging_time(system: System) -> System:
    """Return a system with only the liveness properties, in which time passes on every fair cycle.

    A hidden timer, the *pulse*, restarts whenever it expires, after the horizon or later. Time diverges in exactly the
    runs in which it can do so forever. It multiplies the zones, so it runs only while some instance awaits its goal,
    as one does all along a violating cycle. The steps that start and stop it precede all others.

    Fairness forces only what is enabled, and a cycle that stops time may keep the pulse from being due. So its
    obligation has a second step, which is always enabled and lies on no cycle: an escape to a dead end that meets
    every goal.
    """
    requests = list(_requests(system))
    is_needed = conjunction(negation(_ESCAPED), disjunction(*(request.is_open for request in requests)))
    is_ready, added = _pulse_rules(system, is_needed)
    updates = tuple(Write(request.is_open.variable, (), request.after_step) for request in requests)
    initial = (Write(request.is_open.variable, (), request.at_start) for request in requests)
    flags = (_ESCAPED, *(request.is_open for request in requests))

    def restricted(rule: Rule) -> Rule:
        guard = FALSE if rule.kind == "observation" else conjunction(is_ready, rule.guard)
        return replace(rule, guard=guard, body=(*rule.body, *updates))

    def met_by_escape(prop: Property) -> Property:
        instances = (replace(one, right=disjunction(_ESCAPED, one.right)) for one in prop.instances)
        return replace(prop, instances=tuple(instances))

    return replace(
        system,
        variables=(*system.variables, *(Variable(flag.variable, (), BOOL, "time", hidden=True) for flag in flags)),
        initial=(Write(_ESCAPED.variable, (), FALSE), *system.initial, *initial),
        rules=(*map(restricted, system.rules), *added),
        properties=tuple(met_by_escape(prop) for prop in system.properties if prop.instances),
    )


class _Request(NamedTuple):
    """The flag that an instance of a liveness property awaits its goal, with its first and its next value."""

    is_open: Read
    at_start: Expression
    after_step: Expression


def _requests(system: System) -> Iterator[_Request]:
    instances = (instance for prop in system.properties for instance in prop.instances)
    for position, instance in enumerate(instances):
        is_open = Read(f"request {position}·", (), BOOL)
        if instance.lasting:
            yield _Request(is_open, TRUE, TRUE)
            continue
        # A formula that fails is reported by its property, and must not make the step fail.
        left = true_or_failing(instance.left, frozenset())
        is_unmet = true_or_failing(negation(instance.right), frozenset())
        was_made = is_open if instance.initially else disjunction(is_open, left)
        yield _Request(is_open, conjunction(left, is_unmet), conjunction(was_made, is_unmet))


def _pulse_rules(system: System, is_needed: Expression) -> tuple[Expression, tuple[Rule, ...]]:
    """Return the formula that the steps of the system may happen, and the steps of the pulse."""
    assert system.timing is not None
    keys = system.timing.keys
    zone = Read(ZONE, (), system.variable(ZONE).domain)
    key = (PULSE_KEY.name,)

    def operands(operation: Operation) -> tuple[Expression, ...]:
        change = Literal(((int(operation), key, 0, 0, 0, ()),), List(change_domain(keys), None))
        return zone, change, Literal(PRESENT, keys)

    def step(name: str, guard: Expression, *body: Effect) -> Rule:
        return Rule(name, "action", None, (), guard, body, obligations=(_TIME_PASSES,))

    is_running = Apply("in", (Literal(key, keys), fields_of(zone)[0]), BOOL)
    is_due = implication(is_running, Apply("is_possible", operands(Operation.REACH), BOOL))
    stop = Write(ZONE, (), Apply("advance_clocks", operands(Operation.STOP), zone.domain))
    forget = Write(ZONE, (), Literal(EMPTY_CLOCK_ZONE, zone.domain))
    rules = (
        step("start the pulse", conjunction(is_needed, is_due), *system.timing.pulse),
        step("stop the pulse", conjunction(negation(is_needed), is_running), stop),
        step("escape", is_running, Write(_ESCAPED.variable, (), TRUE), forget),
    )
    return conjunction(negation(_ESCAPED), Apply("iff", (is_needed, is_running), BOOL)), rules


def with_oldest_copies_delivered(system: System) -> System:
    """Add an obligation to deliver the last of the messages in a channel that differ only in their times.

    New readings get the least numbers, so the last is usually the oldest, and no message is then overtaken forever.
    That may also exclude fair runs, so this variant proves nothing.
    """

    def extended(rule: Rule) -> Rule:
        if not takes_message_with_times(rule):
            return rule
        parameter = next(one for one in rule.parameters if one.name == "message")
        message = Bound(parameter.name, parameter.domain)
        other = internal("copy!", parameter.domain)
        is_copy = Apply("==", (without_times(other), without_times(message)), BOOL)
        copies = Collected("list", other.name, parameter.over, is_copy, other, List(parameter.domain, None))
        last = item_at(copies, Apply("-", (length(copies), number(1)), NATURAL))
        is_last = Apply("==", (message, last), BOOL)
        added = (
            replace(shared, group=f"oldest {shared.group}", condition=conjunction(shared.condition, is_last))
            for shared in rule.obligations
            if shared.group.startswith(ARRIVAL)
        )
        return replace(rule, obligations=(*rule.obligations, *added))

    return replace(system, rules=tuple(map(extended, system.rules)))
