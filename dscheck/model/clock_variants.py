"""Variants of a system with clocks, for searching again after a run that could not be confirmed.

The rules of the system keep their numbers in each variant.
"""

from dataclasses import replace

from dscheck.model.domains import List
from dscheck.model.effects import Write
from dscheck.model.expressions import Apply, Bound, Literal, Read, fields_of
from dscheck.model.lowering.context import BOOL, FALSE, TRUE, conjunction, disjunction, negation
from dscheck.model.lowering.deadlines import number
from dscheck.model.lowering.fairness import takes_message_with_times
from dscheck.model.physical_time import EMPTY_CLOCK_ZONE, HORIZON, KEEPS_SUMS, PRESENT, PULSE_KEY
from dscheck.model.real_time import ZONE, Operation, change_domain
from dscheck.model.system import Obligation, Property, Rule, System, Variable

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

    A hidden timer, the *pulse*, is started first and restarts whenever it expires, after the horizon or later. Time
    diverges in exactly the runs in which it can do so forever.

    Fairness forces only what is enabled, and a cycle that stops time may keep the pulse from being due. So its
    obligation has a second step, which is always enabled and lies on no cycle: an escape to a dead end that meets
    every goal.
    """
    assert system.timing is not None
    keys = system.timing.keys
    zone = Read(ZONE, (), system.variable(ZONE).domain)
    key = (PULSE_KEY.name,)
    is_running = Apply("in", (Literal(key, keys), fields_of(zone)[0]), BOOL)
    reach = Literal(((int(Operation.REACH), key, 0, 0, 0, ()),), List(change_domain(keys), None))
    is_due = Apply("is_possible", (zone, reach, Literal(PRESENT, keys)), BOOL)
    is_first = negation(disjunction(is_running, _ESCAPED))
    escape = Write(_ESCAPED.variable, (), TRUE), Write(ZONE, (), Literal(EMPTY_CLOCK_ZONE, zone.domain))
    added = (
        Rule(
            "pulse", "action", None, (), disjunction(is_first, is_due), system.timing.pulse, obligations=(_TIME_PASSES,)
        ),
        Rule("escape", "action", None, (), is_running, escape, obligations=(_TIME_PASSES,)),
    )

    def restricted(rule: Rule) -> Rule:
        return replace(rule, guard=FALSE if rule.kind == "observation" else conjunction(is_running, rule.guard))

    def met_by_escape(prop: Property) -> Property:
        instances = (replace(one, right=disjunction(_ESCAPED, one.right)) for one in prop.instances)
        return replace(prop, instances=tuple(instances))

    return replace(
        system,
        variables=(*system.variables, Variable(_ESCAPED.variable, (), BOOL, "time", hidden=True)),
        initial=(Write(_ESCAPED.variable, (), FALSE), *system.initial),
        rules=(*map(restricted, system.rules), *added),
        properties=tuple(met_by_escape(prop) for prop in system.properties if prop.instances),
    )


def with_fairness_for_each_copy(system: System) -> System:
    """Add an obligation for each message as its times are numbered in a state.

    That excludes most cycles on which one message is overtaken forever. It may also exclude fair ones, because
    another message can get the same numbers, so this variant proves nothing.
    """

    def extended(rule: Rule) -> Rule:
        if not takes_message_with_times(rule):
            return rule
        shared = rule.obligations[0]
        sender, receiver, *_ = shared.key
        message = next(Bound(one.name, one.domain) for one in rule.parameters if one.name == "message")
        own = replace(shared, group=f"numbered {shared.group}", key=(sender, receiver, message), condition=TRUE)
        return replace(rule, obligations=(*rule.obligations, own))

    return replace(system, rules=tuple(map(extended, system.rules)))
