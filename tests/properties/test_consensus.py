"""Persistent messages, quorums and Byzantine faults agree with explicit encodings, in searches and in traces."""

import pytest

from dscheck.conformance.checker import conforms
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lowering.network import persistent_messages
from dscheck.traces.finding import TraceOutcome
from tests.support.fixtures.sweeps import further_range
from tests.support.oracles.explicit_encodings import (
    BYZANTINE,
    ORDERS,
    PROGRESS,
    PROPERTIES,
    assert_same_as_counted_duplication,
    assert_same_fairness_as_tallies,
    assert_same_states_as_tallies,
    ending,
)
from tests.support.oracles.unreduced_search import compared, systems
from tests.support.oracles.voting import (
    handlers_of,
    text_of,
)

pytestmark = pytest.mark.second_tier

TROUBLES = [
    ("duplicate", BYZANTINE),
    ("duplicate\n    loss up to 1", ""),
    ("duplicate\n    cut up to 1\n    heal up to 1", ""),
    ("duplicate", "faults:\n    crash up to 1\n    recover up to 1\n"),
    ("duplicate", "faults:\n    crash up to 1\n    torn\n    byzantine up to 1\n    total up to 1\n"),
]


def seeds(few, many):
    return [*range(few), *(pytest.param(seed, marks=pytest.mark.slow) for seed in further_range(few, many - few))]


def troubled(seed, properties):
    network, faults = TROUBLES[seed % len(TROUBLES)]
    if seed % 3 == 2:
        return text_of(ending(handlers_of(seed)), faults + properties, network=f"order fifo\n    {network}")
    return text_of(handlers_of(seed), faults + properties, network=network)


@pytest.mark.sampled(2)
@pytest.mark.may_skip
@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("seed", seeds(4, 200))
def test_quorums_agree_with_explicit_tallies_and_byzantine_messages(seed, order):
    assert_same_states_as_tallies(seed, order)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("seed", seeds(2, 60))
def test_unbounded_duplication_matches_a_sufficient_budget(seed, order):
    assert_same_as_counted_duplication(seed, order)


@pytest.mark.sampled(1)
@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("seed", seeds(1, 30))
def test_a_quorum_has_the_fairness_of_an_explicit_tally(seed, order):
    assert_same_fairness_as_tallies(seed, order)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", seeds(5, 100))
def test_reductions_preserve_verdicts(seed):
    (system,) = systems(troubled(seed, PROPERTIES))
    for reduce in ("auto", "all"):
        compared(system, reduce, 20_000)


@pytest.mark.parametrize("seed", seeds(1, 15))
def test_engines_agree_on_counts(seed):
    handlers = ending(handlers_of(seed))
    network, faults = TROUBLES[seed % len(TROUBLES)]
    network += "\n    order fifo" * (seed % 4 == 1)
    (system,) = systems(text_of(handlers, faults + PROPERTIES + PROGRESS * (seed % 5 != 3), network=network))
    found = [explore_system(system, engine, reduce="none") for engine in ("reference", "auto", "native")]
    assert (
        len({(result.statistics.states, result.statistics.transitions, *result.outcomes.values()) for result in found})
        == 1
    )
    assert not found[-1].notes or any(handler.each for handler in handlers)  # `quiet` may go through sets of senders


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", seeds(4, 100))
def test_run_once_optimisation_preserves_outcomes(seed, monkeypatch):
    handlers = [handler._replace(before=0, after=2) if at else handler for at, handler in enumerate(handlers_of(seed))]
    text = text_of(handlers, BYZANTINE + PROPERTIES + PROGRESS) + "check all: expect holds\n"
    (fewer,) = systems(text)
    monkeypatch.setattr(persistent_messages, "runs_once", lambda *_: False)
    assert explore_system(fewer).outcomes == explore_system(*systems(text)).outcomes


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", seeds(5, 100))
def test_a_simulated_run_is_a_behaviour(seed):
    (system,) = systems(troubled(seed, PROPERTIES + PROGRESS if seed % 2 else "final: true"))
    steps = Steps(system)
    for trace in simulate(system, 4, 15, seed, of=steps):
        found = conforms(trace, system, steps=steps, invariants=False)
        assert found.outcome is TraceOutcome.ACCEPTED, found.reason
