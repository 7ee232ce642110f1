"""The proof alone never contradicts the exact search, and decides at least half of the generated protocols."""

import pytest

from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.history_proofs import DECIDED, compare_seed

pytestmark = pytest.mark.second_tier


@pytest.mark.usefixtures("backend")
@pytest.mark.parametrize("seeds", [pytest.param(range(3), id="quick"), *further_seeds(0, 50)])
def test_proof_agrees_with_the_exact_search(seeds):
    labels = [compare_seed(seed) for seed in seeds]
    assert 2 * sum(label in DECIDED for label in labels) >= len(labels)
