"""The circuit of a step has exactly the effects and failures that the reference semantics has, in arbitrary states."""

from random import Random
from typing import get_args

import pytest

from dscheck.model_checking.engines.circuit import FALSE, TRUE, Circuit, Substitution
from dscheck.model_checking.engines.sat_proofs.applicability import problem_of
from dscheck.model_checking.engines.sat_proofs.encoding import labels_of
from dscheck.model_checking.engines.sat_proofs.operators import OPERATORS
from dscheck.model_checking.engines.sat_proofs.start import Start
from dscheck.model_checking.engines.sat_proofs.steps import steps_of
from dscheck.model_checking.model.analysis.traversal import effects_in, parts_of
from dscheck.model_checking.model.domains import members
from dscheck.model_checking.model.effects import Effect
from dscheck.model_checking.model.expressions import Apply, Collected, Expression, Invoke
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.semantics.step import initial_states, rule_transitions
from tests.support.generators.history_protocols import HEADS, STATEMENTS, protocol, step
from tests.support.oracles.history_lemmas import true_atoms
from tests.support.oracles.history_proofs import system_of

ACTION = "action act(v in 0..1)"
SENDER = step("action talk(v in 0..1)", ["send Ping(v) to Node", "send Vote(v) to Node"])
TORN = "faults.crash = 1, faults.torn = true"
BYZANTINE = "faults.byzantine = 1"
EACH = step("on 2 Vote(each votes)", ["level = max(votes[q] for q in votes)"])
WEIGHTED = step(ACTION, ["choose x in {0: 1, 1: 2} by chance:\n    level = x"])
EVENT = step(ACTION, ["event acted\nflag = true"])
CASES = [
    *((step(ACTION, [statement]), "") for statement in STATEMENTS),
    *((step(head, ["got += {v}"]), settings) for head in HEADS for settings in ("faults.crash = 1", BYZANTINE)),
    (step(ACTION, ["disk = v, flag = true", "send Ping(v) to others"]), TORN),
    (step("on start", ["disk = 1", "send Ping(1) to Node"]), TORN),
    (step("on start", ["choose x in 0..2:\n    seen += {x}"]), BYZANTINE),
    (step("on crash", ["seen += {1}"]), "faults.crash = 1"),
    (EACH, ""),
    (EACH, BYZANTINE),
    (WEIGHTED, ""),
    (EVENT, ""),
]


def problem_with(member, settings):
    members_ = [member, SENDER] if "Ping" in member.split(":")[0] or "Vote" in member.split(":")[0] else [member]
    return problem_of(system_of(protocol(members_, "invariant any_state: len(seen) < 3", settings)))


def outcomes(circuit, condition, outputs):
    """Return each set of true outputs that some inputs give while the condition is true."""
    if condition == FALSE:
        return set()
    cone = circuit.cone([condition, *outputs.values()])
    inputs = [node for node in cone if node != TRUE and not circuit.gates[node]]
    if not inputs:
        return {frozenset(name for name, bit in outputs.items() if bit == TRUE)}
    deciding = [node for node in circuit.cone(outputs.values()) if node in inputs]
    found = set()
    for value in (TRUE, FALSE):
        given = {node: node for node in inputs} | {(deciding or inputs)[0]: value}
        image = circuit.copy_into(circuit, cone, given)
        found |= outcomes(circuit, image[condition], {name: image[bit] for name, bit in outputs.items()})
    return found


def written_variables(system):
    return {effect.variable for rule in system.rules for effect in effects_in(rule.body) if hasattr(effect, "mark")}


def arbitrary_state(problem, starts, written, random):
    state = list(random.choice(starts))
    for position, (variable, _) in enumerate(layout_of(problem.system).slots):
        if variable.name in problem.growing:
            state[position] = frozenset(label for label in labels_of(variable.domain) if random.random() < 0.6)
        elif variable.name in written and variable.role != "local":
            state[position] = random.choice(list(members(variable.domain)))
    return tuple(state)


def assert_same_steps(problem, one, state):
    system = problem.system
    before = true_atoms(system, state)
    own = [number for number, rule in enumerate(system.rules) if rule.process == one.process.name]
    transitions = [
        way for number in own for way in rule_transitions(system, number, state, given=(one.process.number,))
    ]
    circuit = Circuit()
    bits = dict.fromkeys(before, TRUE)
    (fails,) = one.copy(circuit, [one.fails], bits, bits)
    has_failure = any(way.failed for way in transitions)
    assert bool(outcomes(circuit, fails, {})) == has_failure, state
    taken = one.take(circuit, bits, bits)
    after = taken.state | {fact: circuit.either(bit, bits.get(fact, FALSE)) for fact, bit in taken.facts.items()}
    successors = outcomes(circuit, taken.is_possible, after)
    expected = {before, *(true_atoms(system, way.successor) for way in transitions if not way.failed)}
    # After a failure, the circuit goes on with arbitrary values.
    assert successors >= expected if has_failure else successors == expected, state


def with_all_variables_written(member):
    """The circuit treats a variable that no step writes as a constant, so a step that never runs writes each."""
    names = ["flag", "level", "pick", "got", "cert", "table", "groups", "log", "pair", "peer"]
    writes = [f"{name} = {name}" for name in names if name in member]
    return member + "\n" + step("action never when false", writes or ["pass"])


@pytest.mark.parametrize(("member", "settings"), CASES)
def test_step_agrees_with_the_reference_semantics(member, settings):
    problem = problem_with(with_all_variables_written(member), settings)
    circuit = Circuit()
    start = Start(problem, circuit)
    states, failures = initial_states(problem.system)
    assert bool(outcomes(circuit, start.fails, {})) == bool(failures)
    is_started = circuit.both(start.is_complete, -start.fails)
    assert outcomes(circuit, is_started, start.state | start.facts) == {
        true_atoms(problem.system, one) for one in states
    }
    random = Random(0)
    steps = steps_of(problem, start)
    written = written_variables(problem.system)
    for _ in range(30):
        assert_same_steps(problem, random.choice(steps), arbitrary_state(problem, states, written, random))


@pytest.mark.second_tier
def test_cases_use_every_supported_construct():
    used = set()
    for member, settings in CASES:
        system = problem_with(member, settings).system
        for part in parts_of((system.rules, system.initial)):
            used.add(type(part))
            used.add(part.operator if isinstance(part, Apply) else None)
            used.add((Collected, part.kind) if isinstance(part, Collected) else None)
        used.update(type(effect) for rule in system.rules for effect in effects_in(rule.body))
    aggregates = [(Collected, kind) for kind in ("set", "list", "map", "count", "sum", "min", "max")]
    supported = {*OPERATORS, *get_args(Effect), *get_args(Expression), *aggregates} - {Invoke}
    assert supported - used == set()


def test_replaced_gate_keeps_its_replacement_although_an_operand_changes():
    circuit = Circuit()
    first, second = circuit.new_input(), circuit.new_input()
    gate = circuit.both(first, second)
    assert Substitution(circuit, {gate: TRUE, first: FALSE}).image(gate) == TRUE
