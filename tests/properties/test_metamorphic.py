"""Metamorphic tests: rewriting the text of a spec without changing its meaning changes no transition and no verdict.

These tests need no oracle, so they also cover quorum handlers, persistent messages and assumptions.
"""

import re
from dataclasses import replace
from math import inf
from random import Random

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.keywords import HARD_KEYWORDS, VALUES
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.parsing import parse_text
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import EVERYTHING, random_formulas, random_spec
from tests.support.generators.protocols.context import (
    INT,
    PREAMBLE,
    Context,
    Features,
    Message,
    Process,
    Scope,
    Variable,
    indented,
)
from tests.support.generators.protocols.statements import Statements
from tests.support.generators.transformations import flatten_generators, inline_calls, rename, respell
from tests.support.oracles.agreement import assert_same_observations, observations, system_of

pytestmark = pytest.mark.second_tier

ALL_FEATURES = replace(EVERYTHING, quorums=True, assumptions=True)
LOCALS = ["x", "y", "z", "p"]  # the local names that the generator uses most
MAX_STATES = 12


def generated(seed):
    return random_formulas(seed, 10) if seed % 2 else random_spec(seed, ALL_FEATURES)


def observe(text):
    return observations(system_of(text), inf, MAX_STATES)


def internal_names(text):
    """The identifiers in the names that the lowering binds for this spec and that the spec could use as well."""
    bound = " ".join(re.findall(r"Bound\(name='([^']*)'", repr(system_of(text))))
    names = set(re.findall(r"[A-Za-z_]\w*", bound, re.ASCII)) - set(re.findall(r"\w+", text))
    return sorted(names - HARD_KEYWORDS - VALUES)


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 10)])
def test_locals_may_have_the_names_that_the_lowering_uses(seeds):
    tried = 0
    for seed in seeds:
        text = generated(seed)
        expected = observe(text)
        names = internal_names(text)
        tried += len(names)
        Random(seed).shuffle(names)
        for start in range(len(names)):
            renamed = rename(text, dict(zip(LOCALS, names[start:] + names[:start], strict=False)))
            assert_same_observations(observe(renamed), expected, renamed)
    assert tried, "no internal names were found"


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 5)])
def test_state_variables_may_have_the_names_that_the_lowering_uses(seeds):
    for seed in seeds:
        text = random_spec(seed, ALL_FEATURES)
        variables = sorted(set(re.findall(r"var (\w+)", text)))
        names = sorted({*internal_names(text), "losses", "duplicates", "cuts", "heals"})
        Random(seed).shuffle(names)
        new_names = dict(zip(variables, names, strict=False))
        expected = {
            fact._replace(source=with_names(fact.source, new_names), target=with_names(fact.target, new_names))
            for fact in observe(text)
        }
        renamed = rename(text, new_names)
        assert_same_observations(observe(renamed), expected, renamed)


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_named_fields_constant_tables_and_continued_lines_change_nothing(seeds):
    for seed in seeds:
        text = generated(seed)
        respelled = respell(text)
        assert_same_observations(observe(respelled), observe(text), respelled)
        formatted = format_spec(SourceFile("p.dsc", respelled))
        assert parse_text(formatted) == parse_text(respelled)
        assert format_spec(SourceFile("p.dsc", formatted)) == formatted


def with_names(valuation, new_names):
    if isinstance(valuation, str):
        return valuation
    return tuple(sorted((rename(name, new_names), value) for name, value in valuation))


@pytest.mark.parametrize("transform", [inline_calls, flatten_generators])
@pytest.mark.parametrize("seeds", [range(3), *further_seeds(3, 50)])
def test_rewriting_changes_nothing(transform, seeds):
    changed = 0
    for seed in seeds:
        text = generated(seed)
        rewritten = transform(text)
        if parse_text(rewritten) != parse_text(text):
            changed += 1
            assert_same_observations(observe(rewritten), observe(text), f"{text}\nbecame\n{rewritten}")
    assert changed >= len(seeds) / 3


# --- hooks are steps -------------------------------------------------------------------------------

HOOK_SPEC = """\
protocol Hook
{declarations}
message M(value: 0..2)
shared var ran: bool = false
process Leader:
    durable var saved: 0..2 = 0
    {members}
process Follower[2]:
    var heard: set[0..2] = {{}}
    on M(value):
        heard += {{value}}
faults:
    crash up to {crashes} of Leader
    recover up to {recoveries} of Leader
    torn
{bounds}
reachable ended: ran and silence
final: true
"""


def spec_with_body(seed, head, recoveries=0):
    """A spec whose leader runs a random body at most once, with one crash left that may tear it."""
    context = Context(seed, Features(failing=False, depth=1))
    leader = Process("Leader", variables=[Variable("saved", INT)])
    context.processes = {"Leader": leader, "Follower": Process("Follower", 2)}
    message = Message("M", (INT,), leader, context.processes["Follower"])
    statements = Statements(context, Scope("body", leader, tuple(leader.variables), sendable=(message,)), depth=1)
    body = ["ran = true", *statements.send_to(message, "Follower"), *statements.effect()]
    return HOOK_SPEC.format(
        declarations="\n".join(PREAMBLE + context.definitions_of("")),
        members="\n    ".join([*context.definitions_of("Leader"), head, *indented(body)]),
        crashes=1 + recoveries,
        recoveries=recoveries,
        bounds="\n".join(f"bound at_most_{limit}: sent(M) <= {limit}" for limit in range(6)),
    )


def outcomes(text):
    """The valuations in which a run can end after the body has run, and the bounds that are violated."""
    system = system_of(text)
    ends = {fact.source for fact in observations(system, inf) if fact.property == "ended" and fact.truth}
    return ends, set(explore_system(system, "reference", reduce="none").violations)


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_a_hook_counts_and_tears_like_an_action(seeds):
    for seed in seeds:
        expected = outcomes(spec_with_body(seed, "action once when not ran:"))
        assert all(expected)
        for text in (spec_with_body(seed, "on start:"), spec_with_body(seed, "on recover:", recoveries=1)):
            assert outcomes(text) == expected, text
