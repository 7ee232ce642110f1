"""Ranks are refused wherever the value of `now` may decide more than what a step stores."""

from dataclasses import replace
from textwrap import indent

import pytest

from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.clock_reads import ClockReads
from dscheck.model_checking.model.domains import Bool, Int
from dscheck.model_checking.model.effects import If, Require, Write
from dscheck.model_checking.model.expressions import Apply, Conditional, Invoke, Literal, Read
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.model.system import Definition, Instance, Property
from dscheck.model_checking.model.temporal import Atom
from tests.support.oracles.agreement import system_of

SPEC = """protocol Reads
message M
process P:
    clock lamport
    var first: stamp? = none
    var flag: bool = false
    var other: bool = false
    action take:
        first = now
        send M to Q
{}
process Q[2] ordered:
    on M:
        pass
{}
"""


def system_with(statements="", rest=""):
    return system_of(SPEC.format(indent(statements.replace("; ", "\n"), " " * 8), rest))


def assert_refused(system):
    with pytest.raises(Prevented):
        ClockReads(system).require_rankable()


def with_full_channels(statements):
    """Every send has a requirement. The guards omit it, as they do if it is too large."""
    system = system_with(statements, "network:\n    capacity 2 block")
    return replace(system, rules=tuple(replace(rule, guard=TRUE) for rule in system.rules))


def test_step_that_only_stores_its_timestamp_is_rankable():
    ClockReads(with_full_channels("if flag:;     send M to Q[0]")).require_rankable()


@pytest.mark.parametrize(
    "statements",
    [
        "flag = first == now; if flag:;     send M to Q[0]",
        "if first == now:;     flag = true; if flag:;     send M to Q[0]",
        "choose x in {first == now}:;     send M to Q[0]",
        "for x in {first == now}:;     send M to Q[0]",
        "for x in 0..2:;     if other:;         send M to Q[0];     other = flag;     flag = first == now",
        "send M to (Q[0] if first == now else Q[1])",
    ],
)
def test_requirement_that_now_influences_is_refused(statements):
    assert_refused(with_full_channels(statements))


@pytest.mark.parametrize("part", ["condition", "limit", "antecedents", "left", "right", "formula"])
def test_property_that_reads_now_is_refused(part):
    system = system_with()
    clock = next(ClockReads(system).in_effects(system.rules[0].body))
    test = Apply("==", (clock, clock), Bool())
    value = {"antecedents": (("", test),), "formula": Atom(test)}.get(part, test)
    changes = {part: value}
    if part in {"left", "right", "formula"}:
        changes = {"instances": (replace(Instance({}, TRUE, TRUE), **changes),)}
    assert_refused(replace(system, properties=(replace(Property("it", "invariant", TRUE), **changes),)))


def malformed(name):
    """Return a system with a use of the clock that the lowering need not be able to produce."""
    system = system_with(rest="invariant it: not P.flag")
    rule, *others = system.rules
    tick, store, *_ = rule.body
    clock = next(ClockReads(system).in_effects(rule.body))
    test = Apply("==", (clock, clock), Bool())
    invoked = Invoke("is_new", (), Bool())

    def storing(value):
        return {"body": (tick, replace(store, value=value))}

    channel = next(variable for variable in system.variables if variable.role == "channel")
    fixed = tuple(Literal(0, end) for end in channel.indices)
    chosen = tuple(Conditional(test, end, end, end.domain) for end in fixed)
    empty = Literal((), channel.domain)

    def has_room(ends):
        length = Apply("length", (Read(channel.name, ends, channel.domain),), Int(0, 2))
        return Require(Apply("==", (length, Literal(0, length.domain)), Bool()))

    changes = {
        "controlled send": {"body": (tick, If(test, (Write(channel.name, fixed, empty),), ()), has_room(fixed))},
        "send to a chosen process": {"body": (tick, Write(channel.name, chosen, empty), has_room(fixed))},
        "room in a chosen channel": {"body": (tick, has_room(chosen))},
        "guard": {"guard": test},
        "definition in a guard": {"guard": invoked},
        "definition in a body": {"body": (tick, If(invoked, (), ()))},
        "previous clock": storing(replace(clock, old=True)),
        "foreign clock": storing(replace(clock, indices=(Literal(0, clock.indices[0].domain),))),
        "constant": storing(Literal(3, clock.domain)),
        "two ticks": {"body": (tick, store, tick)},
        "conditional tick": {"body": (If(TRUE, (tick,), ()), store)},
        "read before the tick": {"body": (store, tick)},
        "definition that reads a copy": {
            "body": (tick, Write("P.flag", clock.indices, test), Require(Invoke("is_clear", (), Bool())))
        },
    }[name]
    (invariant,) = (prop for prop in system.properties if prop.name == "it")
    added = (Definition("is_new", (), test), Definition("is_clear", (), invariant.condition))
    definitions = {**system.definitions, **{definition.name: definition for definition in added}}
    return replace(system, rules=(replace(rule, **changes), *others), definitions=definitions)


@pytest.mark.parametrize(
    "name",
    [
        "controlled send",
        "send to a chosen process",
        "room in a chosen channel",
        "guard",
        "definition in a guard",
        "definition in a body",
        "previous clock",
        "foreign clock",
        "constant",
        "two ticks",
        "conditional tick",
        "read before the tick",
        "definition that reads a copy",
    ],
)
def test_unusual_use_of_a_clock_is_refused(name):
    assert_refused(malformed(name))
