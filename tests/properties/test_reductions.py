"""Timestamp normalisation and permutations of symmetric processes commute with steps and properties."""

from collections import Counter
from itertools import permutations

import pytest

from dscheck.model_checking.model.analysis.rewriting import without_old
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.step import Transition, initial_states, transitions
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import Features, random_formulas, random_spec
from tests.support.oracles.agreement import system_of
from tests.support.oracles.permutation import permuted

pytestmark = pytest.mark.second_tier

MAX_STATES = 15  # approximately, per spec


def systems(seeds, features):
    return (system_of(random_spec(seed, features)) for seed in seeds)


def sort_of(step: Transition) -> tuple[int, str]:
    """The part of a label that depends on neither timestamps nor process IDs."""
    return step.rule, step.failed.failure.property if step.failed else ""


def truths(system: System, state: State) -> list[object]:
    """The value or failure of every state formula."""
    found: list[object] = []
    for formula in queries_of(system).formulas.always + queries_of(system).formulas.queried:
        try:
            found.append(evaluate(formula, scope_of(system, state)))
        except StepFailed as stopped:
            found.append(stopped.failed.failure.property)
    return found


@pytest.mark.parametrize("seeds", [range(6), *further_seeds(6, 50)])
def test_normalisation_changes_no_step_and_no_property(seeds) -> None:
    clocked = [system for system in systems(seeds, Features(stamps=True, depth=1)) if layout_of(system).clocked]
    assert len(clocked) >= len(seeds) // 3
    for system in clocked:
        assert_commutes_with_normalisation(system)


def assert_commutes_with_normalisation(system: System) -> None:
    layout = layout_of(system)
    raw = set(initial_states(system)[0])
    quotient = {normalise(layout, state) for state in raw}
    for _ in range(5):
        assert {normalise(layout, state) for state in raw} == quotient
        if len(raw) > MAX_STATES:
            break
        for state in raw:
            normal = normalise(layout, state)
            assert truths(system, state) == truths(system, normal)
            if state != normal:
                ours, theirs = list(transitions(system, state, layout)), list(transitions(system, normal, layout))
                assert Counter(map(sort_of, ours)) == Counter(map(sort_of, theirs))
        raw = {step.successor for state in raw for step in transitions(system, state, layout) if step.successor}
        quotient = {
            normalise(layout, step.successor)
            for state in quotient
            for step in transitions(system, state, layout)
            if step.successor
        }


@pytest.mark.parametrize("seeds", [range(6), *further_seeds(6, 50)])
def test_permutations_map_steps_to_steps(seeds) -> None:
    # No failures: which of several failures a quantifier reports may depend on the order of the processes.
    generated = systems(seeds, Features(failing=False))
    symmetric = [system for system in generated if any(system.processes[name] > 1 for name in system.symmetric)]
    assert len(symmetric) >= len(seeds) // 8
    for system in symmetric:
        assert_commutes_with_permutations(system)


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_permutations_preserve_the_values_of_formulas(seeds) -> None:
    for seed in seeds:
        assert_commutes_with_permutations(system_of(random_formulas(seed, 10, failing=False)))


def assert_commutes_with_permutations(system: System) -> None:
    layout = layout_of(system)
    initial = set(initial_states(system)[0])
    for process in sorted(system.symmetric):
        for order in list(permutations(range(system.processes[process])))[1:3]:  # these generate all of them
            assert {permuted(layout, state, process, order) for state in initial} == initial
            level, known = initial, set(initial)
            while level and len(known) < MAX_STATES:
                for state in level:
                    renamed = permuted(layout, state, process, order)
                    assert truths(system, renamed) == truths(system, state)
                    ours = Counter(
                        (sort_of(step), step.successor and permuted(layout, step.successor, process, order))
                        for step in transitions(system, state, layout)
                    )
                    assert ours == Counter(
                        (sort_of(step), step.successor) for step in transitions(system, renamed, layout)
                    )
                level = {
                    s.successor for state in level for s in transitions(system, state, layout) if s.successor
                } - known
                known |= level


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_a_step_property_without_old_is_its_value_on_a_stuttering_step(seeds) -> None:
    """Dead-message elimination checks this form as an invariant, so it must not read a previous state."""
    for seed in seeds:
        system = system_of(random_formulas(seed, 10, failing=False))
        state = initial_states(system)[0][-1]
        for step in (item for item in system.properties if item.kind == "step"):
            expected = evaluate(step.condition, scope_of(system, state, old=state))
            assert evaluate(without_old(step.condition), scope_of(system, state, old=())) == expected
