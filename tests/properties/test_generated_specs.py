"""dscheck agrees with the independent oracle on generated specs, with and without reductions."""

import pytest

from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import FEATURE_SETS, random_formulas, random_guards, random_spec
from tests.support.oracles.agreement import agrees_with_oracle

pytestmark = pytest.mark.second_tier

SEARCHES = [("reference", "none"), ("auto", "none"), ("reference", "symmetry"), ("reference", "dead")]


@pytest.mark.sampled(2)
@pytest.mark.parametrize("features", FEATURE_SETS)
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_specs_agree_with_the_oracle(features, seeds):
    complete = sum(agrees_with_oracle(random_spec(seed, FEATURE_SETS[features]), 60, SEARCHES) for seed in seeds)
    assert complete >= len(seeds) // 8, "too few specs are small enough for a comparison of verdicts"


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_deep_formulas_agree_with_the_oracle(seeds):
    complete = sum(agrees_with_oracle(random_formulas(seed), 30, SEARCHES) for seed in seeds)
    assert complete >= len(seeds) // 8


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_guards_agree_with_the_oracle(seeds):
    complete = sum(agrees_with_oracle(random_guards(seed), 300) for seed in seeds)
    assert complete >= len(seeds) // 4
