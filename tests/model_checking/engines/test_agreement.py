"""All engines explore the same system: transition by transition on hand-built systems, and by result on specs."""

import pytest

from dscheck.base.options import Limits
from dscheck.model_checking.engines.generated import emit_effects
from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.registry import ENGINES, EngineEntry, stepper_of
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.semantics.replay import replay
from tests.support.fixtures.systems import ricart_agrawala
from tests.support.fixtures.unusual_systems import ZOO, array
from tests.support.oracles.engine_agreement import OTHERS, found

SYSTEMS = {
    **ZOO,
    "Ricart-Agrawala": ricart_agrawala(2, 2),
    "Ricart-Agrawala without tie break": ricart_agrawala(2, tie_break=False),
}
MOST = 150  # states in which labels are compared


def assert_same_labels(system: System, entry: EngineEntry, most: int = MOST) -> int:
    """Assert that every reachable state has the same transitions in the same order. Return the number compared."""
    formulas = queries_of(system).formulas
    definition, other = InterpreterStepper(system, formulas), stepper_of(entry, system, formulas)
    assert other.initial() == definition.initial()
    waiting = definition.initial()[0]
    known = set(waiting)
    for state in waiting:
        edges = definition.edges(state)
        assert other.edges(state) == edges
        for _, raw, _, _ in edges:
            if raw is None:
                continue
            normal = definition.normalise(raw)
            assert other.normalise(raw) == normal
            if normal not in known and len(known) < most:
                known.add(normal)
                waiting.append(normal)
    return len(known)


@pytest.mark.second_tier
@pytest.mark.parametrize("name", SYSTEMS)
@pytest.mark.parametrize("entry", OTHERS, ids=lambda entry: entry.name)
def test_engines_give_the_transitions_of_the_reference_semantics(entry: EngineEntry, name: str) -> None:
    assert assert_same_labels(SYSTEMS[name], entry) > 0


@pytest.mark.parametrize("name", SYSTEMS)
@pytest.mark.parametrize("entry", OTHERS, ids=lambda entry: entry.name)
def test_engines_give_the_results_of_the_reference_semantics(entry: EngineEntry, name: str) -> None:
    limits = Limits(max_states=MOST)
    expected = explore_system(SYSTEMS[name], "definition", limits)
    assert found(explore_system(SYSTEMS[name], entry.name, limits)) == found(expected)


@pytest.mark.parametrize("name", SYSTEMS)
def test_the_counterexamples_of_the_fastest_engine_replay(name: str) -> None:
    exploration = explore_system(SYSTEMS[name], limits=Limits(max_states=MOST))
    schedules = [violation.schedule for violation in exploration.violations.values()]
    for schedule in (*schedules, *exploration.witnesses.values()):
        assert len(replay(SYSTEMS[name], schedule).steps) == len(schedule.steps)


@pytest.mark.second_tier
@pytest.mark.parametrize("name", SYSTEMS)
def test_rules_that_fall_back_to_the_reference_semantics_agree(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(emit_effects, "_MAX_CHARACTERS", 0)
    assert_same_labels(SYSTEMS[name], ENGINES[0])


def test_more_processes_than_are_unrolled() -> None:
    assert assert_same_labels(array(9), ENGINES[0], most=12) == 12
