"""The proof alone never contradicts the exact search, and decides at least half of the generated protocols."""

import pytest

from dscheck.model_checking.engines.sat_proofs import sat
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.history_proofs import DECIDED, compare_seed

pytestmark = pytest.mark.second_tier

_QUICK = pytest.param(range(6), id="quick")


@pytest.mark.parametrize("seeds", [_QUICK, *further_seeds(0, 50)])
def test_proof_agrees_with_the_exact_search(seeds):
    labels = [compare_seed(seed) for seed in seeds]
    assert 2 * sum(label in DECIDED for label in labels) >= len(labels)


@pytest.mark.parametrize("seeds", [pytest.param(range(10, 13), id="quick"), *further_seeds(1000, 50)])
def test_proof_by_z3_agrees_with_the_exact_search(seeds, monkeypatch):
    monkeypatch.setattr(sat, "new_backend", sat.Z3)
    assert {compare_seed(seed) for seed in seeds} & set(DECIDED)
