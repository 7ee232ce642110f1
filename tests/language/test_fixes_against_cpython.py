"""A fix that is offered for valid Python keeps its meaning."""

import ast
import warnings
from random import Random

import pytest

from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.mutations import SPECS, pieces
from tests.support.generators.python_bodies import FOREIGN, PLAIN, RISKY, one_body_for_each, random_body, random_inputs
from tests.support.generators.python_classes import random_program
from tests.support.generators.slips import slips_of
from tests.support.oracles.agreement import system_of
from tests.support.oracles.cpython import effect_in_cpython, fixed_bodies, fixed_specs
from tests.support.oracles.cpython_processes import first_difference

INPUTS = random_inputs(0, 12)
PLAIN_BODIES = one_body_for_each(PLAIN)
SIGNS = [":", ",", "*", "**", "~", "+", "<<", "|", "^", "=", "==", " is ", ";", "::"]


def changed_meanings(bodies):
    """Return each body with a fixed one that differs on some input for which the body runs."""
    return [
        (body, fixed)
        for body in bodies
        for fixed in fixed_bodies(body)
        if any(effect_in_cpython(body, values) not in (None, effect_in_cpython(fixed, values)) for values in INPUTS)
    ]


def with_another_sign(seed):
    """Return a plain body with a sign inserted or substituted, which is still Python."""
    random = Random(seed)
    while True:
        found = pieces(random.choice(PLAIN_BODIES))
        at = random.randrange(len(found))
        found[at : at + random.randrange(2)] = [random.choice(SIGNS)]
        try:
            with warnings.catch_warnings(action="ignore"):
                ast.parse("".join(found))
        except SyntaxError:
            continue
        return "".join(found)


def test_a_sample_of_fixes_keeps_the_meaning():
    bodies = ["t = 1, 2", "r, = l[:1]", "if ~b:\n    r = 7", "b = l[:] is l", "r == 1", "r = 1\ntss = []"]
    bodies += ["x = l\nx.append(1)\nr = len(x)", "for x in l:\n    l.remove(x)", "b = range(2) == [0, 1]"]
    assert fixed_bodies(bodies[0]) == ["t = (1, 2)\n"]
    assert changed_meanings(bodies) == []


@pytest.mark.second_tier
@pytest.mark.parametrize("forms", [FOREIGN, RISKY], ids=["foreign", "risky"])
def test_the_fix_of_each_refused_form_keeps_its_meaning(forms):
    assert changed_meanings(one_body_for_each(forms)) == []


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(20), *further_seeds(0, 200)])
def test_the_fixes_of_generated_bodies_keep_their_meaning(seeds):
    assert changed_meanings([*map(random_body, seeds), *map(with_another_sign, seeds)]) == []


def wrongly_fixed_programs(seeds):
    programs = (random_program(seed, is_plain=False) for seed in seeds)
    return [
        fixed
        for program in programs
        for fixed in fixed_specs(program.as_spec())
        if first_difference(program, system_of(fixed))
    ]


def wrongly_fixed_slips(seeds):
    """Return the slips with a fix that does not undo them. A misspelt name is no valid Python, so it may be guessed."""
    wrong = []
    for seed in seeds:
        random = Random(seed)
        text = random.choice(SPECS).read_text(encoding="utf-8")
        slips = [slip for slip in slips_of(text, random) if slip.kind not in ("name", "target")]
        for slip in random.sample(slips, min(1, len(slips))):
            wrong += [(seed, slip) for fixed in fixed_specs(slip.applied_to(text)) if fixed != text]
    return wrong


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(10), *further_seeds(0, 100)])
def test_processes_and_slips_get_no_wrong_fix(seeds):
    assert wrongly_fixed_programs(seeds) == []
    assert wrongly_fixed_slips(seeds) == []
