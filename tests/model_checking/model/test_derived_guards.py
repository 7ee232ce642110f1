"""A derived guard never fails, and is true exactly when running the body without it gives a transition."""

from dataclasses import replace
from random import Random
from textwrap import indent

import pytest

from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import rule_transitions
from tests.support.fixtures.sweeps import further_range

pytestmark = pytest.mark.second_tier

SPEC = """protocol P
message Ping(value: 0..2)
process Node[2] ordered:
    var n: 0..2 = 0
    var maybe: 0..2? = none
    var items: list[0..2, 2] = [1]
    var members: set[0..2] = {{}}
    var table: map[0..2, 0..2] = {{0: 1}}
    def ignore(unused):
        pass
    action go:
        assert true
{body}
    action other:
        send Ping(0) to others
    on Ping(value):
        n = value
network:
    capacity 2 block
"""
VALUES = {
    "Node.n": [0, 1, 2],
    "Node.maybe": [None, 0, 1, 2],
    "Node.items": [(), (1,), (2, 0), (1, 1)],
    "Node.members": [frozenset(members) for members in ((), (1,), (0, 2), (1, 2))],
    "Node.table": [(), ((0, 1), (1, 2)), ((0, 0), (1, 1), (2, 0))],
    "network Node->Node": [(("Ping", 0),) * size for size in (0, 1, 1, 2)],
}
# In these templates, `#` is a number, `?` a condition and `$` a collection.
NUMBERS = ["table[#]", "items[#]", "(2 / #)", "(# + 1)", "(maybe + 0)", "max($)", "len($)", "(# if ? else #)"]
CONDITIONS = ["# == #", "# < #", "# in $", "(# > 0 and # < 2)", "(# == 0 or # == 1)"]
COLLECTIONS = ["items", "members", "{1, 2}", "[#, #]", "tail(items)", "items[#..]"]
GUARDS = ["require ?", "require ?", "assert ?", "ignore(#)"]
EFFECTS = [
    *("n = #", "items += [#]", "items = tail(items)", "members += {#}", "table[#] = #", "table = {#: #}", "maybe = #"),
    *("send Ping(#) to self", "send Ping(0) to Node", "send Ping(1) to # % 2") * 2,
]


def fill(random, template, names):
    def expand(symbol):
        if symbol == "?" and random.random() < 0.25:
            name = f"x{len(names)}"
            over = fill(random, "$", names)
            return f"({random.choice(['exists', 'forall'])} {name} in {over}: {fill(random, '?', [*names, name])})"
        if symbol == "#" and random.random() < 0.75:
            return random.choice(["n", "1", *names, *names])
        options = {"#": NUMBERS, "?": CONDITIONS, "$": COLLECTIONS}.get(symbol)
        return fill(random, random.choice(options), names) if options else symbol

    return "".join(map(expand, template))


def block(random, statements, names=(), depth=2):
    lines = []
    for _ in range(random.randint(1, 2)):
        keyword = random.choice(["if", "for", "choose", "", ""]) if depth else ""
        if keyword:
            name = f"x{len(names)}"
            header, inner = ("if ?:", names) if keyword == "if" else (f"{keyword} {name} in $:", [*names, name])
            lines += [fill(random, header, names), indent(block(random, statements, inner, depth - 1), "    ")]
        else:
            lines.append(fill(random, random.choice(statements), names))
    return "\n".join(lines)


def with_and_without_guard(random):
    body = block(random, random.choice([GUARDS, EFFECTS])) + "\n" + block(random, EFFECTS, depth=1)
    checked = read_spec(SourceFile("spec", SPEC.format(body=indent(body, " " * 8))))
    system = lower(checked, plans_of(checked, {})[0].configuration)
    return system, replace(system, rules=(replace(system.rules[0], guard=TRUE), *system.rules[1:]))


@pytest.mark.parametrize(
    "first", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in further_range(60, 60)[::60])]
)
def test_the_guard_predicts_the_body(first):
    for seed in range(first, first + 60):
        random = Random(seed)
        system, unguarded = with_and_without_guard(random)
        guard = system.rules[0].guard
        if guard == TRUE:  # The body has no requirement, or its guard exceeds the size limit.
            continue
        for _ in range(20):
            state = tuple(random.choice(VALUES[variable.name]) for variable, _ in layout_of(system).slots)
            is_enabled = any(True for _ in rule_transitions(unguarded, 0, state, given=(0,)))
            assert evaluate(guard, scope_of(system, state).bind("self", 0)) == is_enabled, (system.source.text, state)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["auto", "reference"])
@pytest.mark.parametrize("seed", range(60))
def test_engines_explore_the_same_states_without_the_guard(seed, engine):
    results = [explore_system(system, engine, Limits(max_depth=3)) for system in with_and_without_guard(Random(seed))]
    guarded, unguarded = ((result.statistics.states, result.fired, set(result.violations)) for result in results)
    assert guarded == unguarded
