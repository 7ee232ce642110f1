"""Checks the lemmas of the proof from histories against random runs of the reference semantics.

A run is forced on the formula: the start and each step must lead to the same variables and facts. Such a solution must
exist, and must satisfy the lemmas of all groups and of all gates in the guards, whether or not a proof would add them.
`python -m tests.support.oracles.history_lemmas 100` does that for so many protocols.
"""

import sys
from collections import defaultdict
from dataclasses import replace
from functools import cache
from random import Random

from dscheck.base.diagnostics import Refused, SpecError
from dscheck.model_checking.engines.circuit import TRUE, Circuit
from dscheck.model_checking.engines.sat_proofs.applicability import problem_of
from dscheck.model_checking.engines.sat_proofs.encoding import Slot, atoms_of
from dscheck.model_checking.engines.sat_proofs.formula import Formula
from dscheck.model_checking.engines.sat_proofs.lemmas import Lemmas
from dscheck.model_checking.engines.sat_proofs.sat import Solver
from dscheck.model_checking.engines.sat_proofs.start import CRASHED, Start, crash_of
from dscheck.model_checking.engines.sat_proofs.steps import steps_of
from dscheck.model_checking.engines.sat_proofs.values import Values
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.semantics.step import initial_states, rule_transitions
from tests.support.generators.history_protocols import certified_protocol
from tests.support.oracles.history_proofs import system_of

_STEPS = 4  # of a history: three that each run once, and a crash
_OTHER_GATES = 20


@cache
def _true_atoms_of_slot(slot, value, domain):
    bits = atoms_of(Values(Circuit()), slot, value, domain)
    return frozenset(atom for atom, bit in bits.items() if bit == TRUE)


def true_atoms(system, state):
    """Return the bits of a state that are true, including its facts."""
    atoms = set()
    for (variable, indices), value in zip(layout_of(system).slots, state, strict=True):
        slot = Slot(variable.name, indices)
        atoms |= _true_atoms_of_slot(slot, value, variable.domain)
        if variable.role == "up" and not value:
            atoms.add(crash_of(slot))
    return frozenset(atoms)


def random_run(problem, random):
    """Return the first and last state of a run of the monotone system, and each process's states after its steps."""
    system = problem.system
    first = state = random.choice(initial_states(system)[0])
    atoms = true_atoms(system, state)
    histories = defaultdict(list)
    for _ in range(random.randrange(4, 12)):
        ways = [
            (number, way.successor)
            for number in range(system.processes["Node"])
            for index, rule in enumerate(system.rules)
            if rule.kind != "crash" or not any(atom.label == CRASHED for atom in atoms)
            for way in rule_transitions(system, index, state, given=(number,))
            if not way.failed and way.successor != state
        ]
        if not ways:
            break
        number, state = random.choice(ways)
        atoms = true_atoms(system, state)
        histories[number].append(atoms)
    return true_atoms(system, first), atoms, histories


def forced(formula, first, last, histories):
    """Return the condition that a solution has the steps of a run."""

    def agree(bits, atoms):
        return [bit if atom in atoms else -bit for atom, bit in bits.items()]

    required = [*agree(formula.start.state, first), *agree(formula.facts, last)]
    for history in formula.histories:
        states = histories[history.step.process.number]
        required += [taken.is_idle for taken in history.taken[len(states) :]]
        for taken, atoms in zip(history.taken, states, strict=False):
            required += [-taken.is_idle, *agree({atom: taken.state[atom] for atom in history.step.next}, atoms)]
    return formula.circuit.all(required)


def check_lemmas(system, random, runs):
    """Assert that random runs satisfy every lemma. Return the number of runs in which some quorum is reached."""
    problem = replace(problem_of(system), symmetric=())
    steps = steps_of(problem, Start(problem, Circuit()))
    for step in steps:
        step.postponed = {}  # Otherwise the formula has only one order of independent steps.
    formula = Formula(problem, steps, [_STEPS] * len(steps))
    circuit, lemmas = formula.circuit, Lemmas(formula)
    gates = sorted(lemmas.quorums) + random.sample(lemmas.guards, min(_OTHER_GATES, len(lemmas.guards)))
    facts = sorted(set(formula.facts.values()))
    groups = [*lemmas.groups.values(), *(set(random.sample(facts, len(facts) // 2)) for _ in range(3))]
    of_quorums = {bit: lemmas.of_quorum(bit) for node in gates if node != TRUE for bit in (node, -node)}
    all_hold = circuit.all([*of_quorums.values(), *map(lemmas.of_group, groups)])
    is_reached = circuit.any(bit for bit, lemma in of_quorums.items() if lemma != TRUE and abs(bit) in lemmas.quorums)
    solver = Solver(circuit)
    solver.require(formula.required)
    with_quorum = 0
    for _ in range(runs):
        is_run = forced(formula, *random_run(problem, random))
        assert solver.solve(is_run) is not None, "the formula lacks a run"
        assert solver.solve(circuit.both(is_run, all_hold)) is not None, "a run violates a lemma"
        with_quorum += solver.solve(circuit.both(is_run, is_reached)) is not None
    return with_quorum


def check_seed(seed, runs=10):
    """Like `check_lemmas`, for a generated protocol. Return None if it is invalid or refused."""
    try:
        return check_lemmas(system_of(certified_protocol(seed)), Random(seed), runs)
    except SpecError, Refused:
        return None
    except AssertionError as contradiction:
        contradiction.add_note(f"seed {seed}")
        raise


if __name__ == "__main__":
    counts = [count for count in map(check_seed, range(int(sys.argv[1]))) if count is not None]
    print(f"{10 * len(counts)} runs of {len(counts)} protocols, {sum(counts)} with a quorum")
