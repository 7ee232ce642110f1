"""Persistent messages, quorums and Byzantine faults agree with explicit encodings, in searches and in traces."""

import pytest

from dscheck import Outcome
from dscheck.engines.strategy import explore_system
from dscheck.model.lowering import persistent_messages
from dscheck.traces.conformance.checker import conforms
from dscheck.traces.conformance.steps import Steps
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.simulation.random_runs import simulate
from tests.support.oracles.unreduced_search import compared, systems
from tests.support.oracles.voting import (
    by_dscheck,
    by_the_oracle,
    by_the_oracle_in_order,
    handlers_of,
    text_of,
    with_tallies,
)

pytestmark = pytest.mark.second_tier

ORDERS = ["unordered", "fifo"]
BYZANTINE = "faults: byzantine up to 1 of Node\n"
PROPERTIES = """
invariant same: forall p, q in honest(Node): p.phase < 2 or q.phase < 2 or p.x == q.x
invariant ends: quiet implies all(p.phase > 1 for p in honest(Node))
final: any(p.phase > 1 for p in honest(Node))
"""
PROGRESS = """
eventually goes_on for p in honest(Node): p.phase > 1
eventually always rests for p in honest(Node): p.phase != 2 or p.x == 1
"""
TROUBLES = [
    ("duplicate", BYZANTINE),
    ("duplicate\n    loss up to 1", ""),
    ("duplicate\n    cut up to 1\n    heal up to 1", ""),
    ("duplicate", "faults:\n    crash up to 1\n    recover up to 1\n"),
    ("duplicate", "faults:\n    crash up to 1\n    torn\n    byzantine up to 1\n    total up to 1\n"),
]


def seeds(few, many):
    return [*range(few), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(few, many))]


def ending(handlers):
    """Make each handler run only once, so that queues stay short."""
    return [handler._replace(after=handler.before + 1) for handler in handlers]


def troubled(seed, properties):
    network, faults = TROUBLES[seed % len(TROUBLES)]
    if seed % 3 == 2:
        return text_of(ending(handlers_of(seed)), faults + properties, network=f"order fifo\n    {network}")
    return text_of(handlers_of(seed), faults + properties, network=network)


def outcomes(text):
    """Check each property separately, because a search ends at its first violation."""
    checks = "".join(
        f"check {name}: only = {name}, deadlock = false expect holds\n" for name in ("same", "ends", "goes_on", "rests")
    )
    return [
        explore_system(system).outcomes for system in systems(text + checks + "check stuck: only = {} expect holds\n")
    ]


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("seed", seeds(4, 200))
def test_quorums_agree_with_explicit_tallies_and_byzantine_messages(seed, order):
    handlers = ending(handlers_of(seed)) if order == "fifo" else handlers_of(seed)
    wanted = (by_the_oracle_in_order if order == "fifo" else by_the_oracle)(handlers, 2, 1)
    for properties in ("final: true", PROPERTIES):
        text = text_of(handlers, BYZANTINE + properties, network=f"order {order}\n    duplicate")
        found = by_dscheck(*systems(text), most=50_000)
        if found is None and properties == PROPERTIES:
            pytest.skip("the encoding that tracks new votes has too many states for a search in Python")
        assert found == wanted


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("seed", seeds(2, 60))
def test_unbounded_duplication_matches_a_sufficient_budget(seed, order):
    handlers = ending(handlers_of(seed, quorums=False))
    networks = [f"order {order}\n    duplicate{most}" for most in ("", " up to 4")]
    free, counted = (by_dscheck(*systems(text_of(handlers, network=network))) for network in networks)
    assert free is not None
    assert free == counted
    sent_once = [handler._replace(sends=None) if at else handler for at, handler in enumerate(handlers)]
    late = (PROPERTIES + PROGRESS).replace("phase > 1", f"phase > {1 + seed % 2}")
    free, counted = (
        outcomes(text_of(sent_once, late, size=1 + seed // 2 % 2, network=network)) for network in networks
    )
    assert free == counted


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize("seed", seeds(1, 30))
def test_a_quorum_has_the_fairness_of_an_explicit_tally(seed, order):
    handlers = [handler._replace(threshold=handler.threshold or 1, each=False) for handler in ending(handlers_of(seed))]
    loss, faults = [("", ""), ("", BYZANTINE), ("\n    loss up to 2", "")][seed % 3]
    text = text_of(handlers, faults + PROPERTIES + PROGRESS, network=f"order {order}\n    duplicate{loss}")
    text = text.replace("begin(v in 0..1)", f"begin(v in 0..{seed % 2})")
    for ours, by_hand in zip(outcomes(text), outcomes(with_tallies(text)), strict=True):
        # A tally keeps a lie, and then owes it to the next handler too.
        assert ours == by_hand or (faults and Outcome.VIOLATED not in by_hand.values())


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


@pytest.mark.parametrize("seed", seeds(4, 100))
def test_run_once_optimisation_preserves_outcomes(seed, monkeypatch):
    handlers = [handler._replace(before=0, after=2) if at else handler for at, handler in enumerate(handlers_of(seed))]
    text = text_of(handlers, BYZANTINE + PROPERTIES + PROGRESS) + "check all: expect holds\n"
    (fewer,) = systems(text)
    monkeypatch.setattr(persistent_messages, "runs_once", lambda *_: False)
    assert explore_system(fewer).outcomes == explore_system(*systems(text)).outcomes


@pytest.mark.parametrize("seed", seeds(5, 100))
def test_a_simulated_run_is_a_behaviour(seed):
    (system,) = systems(troubled(seed, PROPERTIES + PROGRESS if seed % 2 else "final: true"))
    steps = Steps(system)
    for trace in simulate(system, 4, 15, seed, of=steps):
        found = conforms(trace, system, steps=steps, invariants=False)
        assert found.outcome is TraceOutcome.ACCEPTED, found.reason
