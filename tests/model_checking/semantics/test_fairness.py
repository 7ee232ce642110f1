"""A cycle is a counterexample only if it is closed and fair."""

import pytest

from dscheck.model_checking.semantics.fairness import is_fair_cycle
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.small_specs import process, spec
from tests.support.oracles.agreement import system_of


@pytest.mark.parametrize(
    ("action", "flips", "is_fair"),
    [
        ("fair action leave when x", 2, True),
        ("strong fair action leave when x", 2, False),
        ("fair action leave", 2, False),
        ("action leave", 1, False),
    ],
    ids=["weak and interrupted", "strong and interrupted", "weak and ignored", "not closed"],
)
def test_a_cycle_that_never_takes_an_action(action, flips, is_fair):
    members = "var x = false", "var left = false", "action flip: x = not x", f"{action}: left = true"
    system = system_of(spec(process("A", *members), "eventually leaves: A.left"))
    states, steps = [initial_states(system)[0][0]], []
    for _ in range(flips):
        steps.append(next(step for step in transitions(system, states[-1]) if system.rules[step.rule].name == "flip"))
        states.append(steps[-1].successor)
    assert is_fair_cycle(system, states, steps) == is_fair
