"""Tests that initialising in stages gives what running all initial effects together does."""

from dataclasses import replace

import pytest

from dscheck.model_checking.engines.reductions import permutations
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import Invoke, Literal
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import Definition
from dscheck.model_checking.semantics import step
from dscheck.model_checking.semantics.evaluate import scope_of
from tests.support.oracles.unreduced_search import systems

CHOICES = """protocol Choices
message M(v: 0..3)
shared var total: 0..3 = 0
process P[3]:
    var a: 0..1 in {0, 1}
    var b: 0..2 in {0, 2}
    on M(v):
        a = 0
"""
HOOKS = [
    "pass",
    "b = a",
    "if a == 1:\n            b = 0",
    "total += a + b",
    "send M(a + b) to others",
    "choose c in {0, a}:\n            b = 1 / c",
]


@pytest.mark.parametrize("hook", HOOKS)
def test_stages_give_the_same_states_failures_and_labels(hook):
    (system,) = systems(f"{CHOICES}    on start:\n        {hook}\n")
    undefined = (None,) * len(layout_of(system).slots)
    paths = step._run(system.initial, step._Path(undefined), scope_of(system, undefined))
    complete = [path for path in paths if path.failed is None]
    states, failures = step.initial_states(system)
    assert states == list(dict.fromkeys(path.state for path in complete))
    assert failures == [path.failed for path in paths if path.failed]
    assert list(step.initial_notes(system)) == [(path.state, path.notes) for path in complete]
    first_choices = {path.failed or path.state: path.choices for path in reversed(paths)}
    assert {end: step.initial_choices(system, end) for end in first_choices} == first_choices


def test_independent_choices_run_once_for_each_process(monkeypatch):
    (system,) = systems(CHOICES.replace("P[3]", "P[6]"))
    executed = []
    execute = step._execute
    monkeypatch.setattr(step, "_execute", lambda *given: executed.append(1) or execute(*given))
    assert len(step.initial_states(system)[0]) == 4**6
    assert len(executed) < 500


def test_a_sample_does_not_replace_the_initial_states():
    (system,) = systems(CHOICES)
    assert not step.initial_sample(system, 2).is_complete
    assert len(step.initial_states(system)[0]) == 4**3


def test_many_initial_states_have_the_same_representatives(monkeypatch):
    (system,) = systems(CHOICES)
    expected = set(Symmetry(system, ["P"]).initial)
    monkeypatch.setattr(permutations, "_MANY_INITIAL_STATES", 0)
    assert set(Symmetry(system, ["P"]).initial) == expected


def test_many_asymmetric_initial_states_are_refused(monkeypatch):
    monkeypatch.setattr(permutations, "_MANY_INITIAL_STATES", 0)
    (system,) = systems(f"{CHOICES}    on start:\n        b = 2 - total\n        total += 1\n")
    with pytest.raises(permutations.Refused):
        Symmetry(system, ["P"])


def test_initial_states_are_reused_unless_a_definition_that_they_use_changes():
    (system,) = systems(CHOICES)
    a = system.variable("P.a")
    zero, one = (Definition("constant", (), Literal(value, a.domain)) for value in (0, 1))
    write = Write("total", (), Invoke("outer", (), a.domain))
    definitions = {"inner": zero, "outer": Definition("outer", (), Invoke("inner", (), a.domain)), "unused": zero}
    system = replace(system, initial=(*system.initial, write), definitions=definitions)
    first = step._initialisation(system)
    assert step._initialisation(replace(system, definitions=definitions | {"unused": one})) is first
    assert step.initial_states(replace(system, definitions=definitions | {"inner": one}))[0] != first.states
