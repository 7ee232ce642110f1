"""The translation of steps to z3, compared with the reference semantics on random runs of generated protocols."""

from collections import Counter
from contextlib import suppress
from dataclasses import replace
from random import Random

import pytest
import z3

from dscheck.base import smt
from dscheck.base.diagnostics import Refused
from dscheck.engines.reductions.delivery_conditions import local_variables
from dscheck.engines.reductions.symbolic.expressions import Evaluator, Scope
from dscheck.engines.reductions.symbolic.steps import Step
from dscheck.engines.reductions.symbolic.values import Terms
from dscheck.model.domains import element_of
from dscheck.model.layout import layout_of
from dscheck.semantics.evaluate import StepFailed, alternatives, evaluate, scope_of
from dscheck.semantics.step import initial_states, transitions
from tests.support.generators.protocols import EVERYTHING, random_spec
from tests.support.generators.protocols.tie_breaks import random_tie_break_spec
from tests.support.generators.protocols.timestamps import random_timestamp_spec
from tests.support.oracles.agreement import system_of


class Comparison:
    """One process in one state. What the interpreter does must fit one interpretation of the unknown functions."""

    def __init__(self, system, terms, state, rule, number, counts):
        self.system, self.terms, self.state, self.number, self.counts = system, terms, state, number, counts
        self.variables = local_variables(system, rule)
        self.evaluator = Evaluator(system, terms, terms.integer(number))
        self.solver = smt.new_core_solver(terms.context)
        for (variable, indices), value in zip(layout_of(system).slots, state, strict=True):
            is_local = variable in self.variables and indices == (number,)
            if variable.role != "channel" and not is_local:
                entry = self.evaluator.foreign(variable.name, *map(terms.integer, indices))
                self.solver.add(entry == terms.literal(value, variable.domain))

    def local(self, state):
        slot = layout_of(self.system).slot
        return {
            one.name: self.terms.literal(state[slot(one.name, (self.number,))], one.domain) for one in self.variables
        }

    def expect(self, subject, *facts):
        fact = self.terms.all_of(*facts)
        is_implied = self.solver.check(self.terms.negated(fact)) == z3.unsat
        self.counts["implied" if is_implied else "possible"] += 1
        self.solver.add(fact)
        assert self.solver.check() == z3.sat, (subject, self.state, self.system.source.text)

    def formula(self, prop):
        local = self.local(self.state)
        value, fails = self.evaluator.evaluate(prop.condition, Scope(local, local, {}))
        try:
            truth = evaluate(prop.condition, scope_of(self.system, self.state))
        except StepFailed:
            self.expect(prop.name, fails)
        else:
            self.expect(prop.name, self.terms.negated(fails), value == truth)

    def step(self, rule, arguments):
        named = zip(rule.parameters, arguments, strict=False)
        given = {one.name: self.terms.literal(value, element_of(one.over.domain)) for one, value in named}
        message = given.get("message") if rule.kind in {"arrival", "discard"} else None
        step = Step(self.evaluator, rule, self.local(self.state), object(), message)
        self.solver.add(*(step.scope.names[name][0] == value for name, value in given.items()))
        return step

    def disabled(self, rule, arguments):
        step = self.step(rule, arguments)
        self.expect(rule.name, self.terms.negated(step.fails), self.terms.negated(step.enabled))

    def transition(self, rule, taken):
        terms = self.terms
        step = self.step(rule, [binding.value for binding in taken.bindings])
        choices = [terms.literal(one.value, one.domain) for one in taken.bindings[len(rule.parameters) :]]
        if taken.failed:
            self.expect(rule.name, step.fails)
            return
        self.solver.add(self.is_sequence([(made, (value,)) for made, value in step.choices], list(zip(choices))))
        sent = [
            (terms.integer(one.receiver), terms.literal(one.message, one.note.message.domain))
            for one in taken.notes
            if one.note.kind == "sent"
        ]
        self.expect(
            rule.name,
            step.enabled,
            terms.negated(step.fails),
            self.is_sequence([(send.happens, (send.receiver, send.message)) for send in step.sends], sent),
            *(step.counts.get(name, terms.integer(0)) == taken.counts.get(name, 0) for name in self.system.counters),
        )
        for name, value in self.local(taken.successor).items():
            if not step.state[name].eq(value):
                self.expect((rule.name, name), step.state[name] == value)

    def is_sequence(self, optional_items, expected):
        """Return the formula that the items whose conditions are true are the expected ones."""
        terms = self.terms
        length = terms.integer(0)
        facts = []
        for condition, item in optional_items:
            matches = [
                terms.all_of(length == position, *map(terms.equal, item, other))
                for position, other in enumerate(expected)
                if item[-1].sort() == other[-1].sort()
            ]
            facts.append(terms.any_of(terms.negated(condition), *matches))
            length += terms.choice(condition, terms.integer(1), terms.integer(0))
        return terms.all_of(length == len(expected), *facts)


def random_arguments(system, rule, state, random):
    """Return values of the parameters, or None if one has none."""
    scope = scope_of(system, state)
    for parameter in rule.parameters:
        values = alternatives(parameter.over, scope)
        if not values:
            return None
        scope = scope.bind(parameter.name, random.choice(values))
    return list(scope.bindings.values())


def compare_state(system, terms, state, steps, random, counts):
    for index, rule in enumerate(system.rules):
        if rule.process is None or rule.is_fault or rule.handles_persistent:
            continue
        with suppress(Refused, StepFailed):
            arguments = random_arguments(system, rule, state, random)
            if arguments is None:
                continue
            own = [one for one in steps if one.rule == index]
            matching = [
                one for one in own if [binding.value for binding in one.bindings[: len(arguments)]] == arguments
            ]
            if own:
                taken = random.choice(own)
                comparison = Comparison(system, terms, state, rule, taken.bindings[0].value, counts)
                comparison.transition(rule, taken)
                comparison.formula(random.choice(system.properties[:4]))
            if not matching and random.random() < 0.2:
                Comparison(system, terms, state, rule, arguments[0], counts).disabled(rule, arguments)


def general_spec(seed):
    return random_spec(seed, replace(EVERYTHING, byzantine=False, chance=False))


@pytest.mark.parametrize("generate", [random_tie_break_spec, random_timestamp_spec, general_spec])
@pytest.mark.parametrize(
    "seeds",
    [pytest.param(range(2), marks=pytest.mark.second_tier), pytest.param(range(2, 30), marks=pytest.mark.slow)],
    ids=["few", "many"],
)
def test_symbolic_steps_agree_with_the_interpreter(generate, seeds):
    counts = Counter()
    for seed in seeds:
        random = Random(seed)
        system = system_of(generate(seed))
        terms = Terms(smt.new_context())
        states, _ = initial_states(system)
        for _ in range(10):
            if states:
                state = random.choice(states)
                steps = list(transitions(system, state))
                compare_state(system, terms, state, steps, random, counts)
                states = [step.successor for step in steps if not step.failed]
    assert counts["implied"] > max(counts["possible"], len(seeds))
