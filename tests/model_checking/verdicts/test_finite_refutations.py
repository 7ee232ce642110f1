"""A temporal formula that no continuation can repair is refuted by a finite run."""

import random
from itertools import product

import pytest

import dscheck
from dscheck.model_checking.model.domains import Bool
from dscheck.model_checking.model.expressions import Read
from dscheck.model_checking.model.temporal import Atom, Compound
from dscheck.model_checking.semantics import temporal

COUNTER = """protocol Counter
process C:
    var x: 0..2 = 0
    var idle = false
    fair action up when x < 2:
        x += 1
    fair action reset when x == 2:
        x = 0
    action rest when not idle:
        idle = true
"""


def checked(formula, spec=COUNTER):
    return dscheck.check_text(f"{spec}progress f: {formula}\ncheck c: expect holds\n", workers=1).checks[0]


@pytest.mark.parametrize(
    ("formula", "length"),
    [
        ("always (C.x == 1 implies always C.x > 0)", 3),
        ("C.x == 0 until C.x == 2", 1),
        ("C.x == 1 and eventually C.x == 2", 0),
        ("always (C.x == 2 implies always (C.x == 0 implies always C.x < 2))", 5),
        ("(always eventually C.x == 1) implies always C.x < 2", None),
        ("C.x < 3 until C.idle", None),
    ],
)
def test_run_ends_where_the_formula_is_refuted(formula, length):
    check = checked(formula)
    (run,) = check.counterexamples
    assert (run.length if run.loop_from is None else None) == length
    assert bool(run.fairness) == (length is None)
    assert (f" in {length} step" in check.reason) == (length is not None)


@pytest.mark.second_tier
def test_timed_run_ends_there_too():
    spec = """protocol Lamp
process L:
    var lit: 0..2 = 0
    timer tick
    on start:
        start tick for 5
    on timeout tick:
        lit = (lit + 1) % 3
        start tick for 5
"""
    (run,) = checked("always (L.lit == 1 implies always L.lit == 1)", spec=spec).counterexamples
    assert (run.loop_from, [step.time for step in run.steps]) == (None, ["5", "10"])


def test_value_on_a_prefix_is_that_of_every_continuation(monkeypatch):
    monkeypatch.setattr(temporal, "scope_of", lambda _, state: state)
    monkeypatch.setattr(temporal, "evaluate", lambda read, state: state[int(read.variable)])
    chance = random.Random(1)
    states = list(product([False, True], repeat=2))
    arities = {"not": 1, "always": 1, "eventually": 1, "and": 2, "or": 2, "implies": 2, "iff": 2, "until": 2, "~>": 2}

    def formula_of(depth):
        if not depth:
            return Atom(Read(chance.choice("01"), (), Bool()))
        operator = chance.choice(list(arities))
        return Compound(operator, tuple(formula_of(chance.randrange(depth)) for _ in range(arities[operator])))

    decided = 0
    for _ in range(300):
        formula = formula_of(3)
        prefix = chance.choices(states, k=3)
        truth = temporal.FinitePrefix(None, prefix).truths(formula)[0]
        if truth is not None:
            decided += 1
            for cycle in product(states, repeat=2):
                assert temporal.InfiniteRun(None, [*prefix, *cycle], 3).truths(formula)[0] == truth
    assert decided > 100


@pytest.mark.parametrize("formula", ["C.x == 1 implies always C.x == 1", "C.x == 1 implies eventually C.idle"])
def test_premise_that_is_false_only_at_the_start_is_not_called_never_true(formula):
    (warning,) = checked(formula).warnings
    assert "at the start" in warning.text
    assert "always" in warning.detail
