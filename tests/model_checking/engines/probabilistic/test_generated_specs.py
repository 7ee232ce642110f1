"""On generated protocols, probabilistic checks agree between the engines, with the oracle and with liveness."""

from dataclasses import replace
from itertools import count, islice

import pytest

import dscheck
from tests.support.fixtures.markov import assert_encloses, exact_extremes, with_bounds_only
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols import EVERYTHING, Features, random_markov_spec
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.interpreter.markov import max_probability, min_cost

pytestmark = pytest.mark.second_tier

MAX_STATES = 300
FEATURES = [
    replace(EVERYTHING, failing=False, depth=1),
    Features(chance=True, failing=False, collections=False, depth=1),
    Features(chance=True, failing=False, stamps=True, collections=False, depth=1),
    Features(chance=True, failing=False, faults=True, torn=True, collections=False, depth=1),
]


def solved_specs(first_seed):
    """Yield the specs that are small, have no failing step and do not start at their goal, with their results."""
    for seed in count(first_seed):
        text = random_markov_spec(seed, FEATURES[seed % len(FEATURES)])
        if "by chance" not in text and seed % 10 != 2:
            continue
        (check,) = dscheck.check_text(text, max_states=MAX_STATES).checks
        if check.properties[0].greatest is not None and any(run.steps for run in check.witnesses):
            yield text, check.properties


@pytest.mark.parametrize(
    ("first_seed", "specs"),
    [
        pytest.param(0, 2, id="few"),
        *(pytest.param(seed, 5, id=f"many-{seed}", marks=pytest.mark.slow) for seed in further_range(1_000, 20)[::20]),
    ],
)
def test_all_methods_agree(first_seed, specs):
    for text, (chance, mean, eventually, *_) in islice(solved_specs(first_seed), specs):
        extremes = exact_extremes(chance), exact_extremes(mean)
        in_python = dscheck.check_text(text, engine="reference").checks[0].properties
        assert tuple(map(exact_extremes, in_python[:2])) == extremes, text
        with with_bounds_only():  # With an explicit reduction, the graph comes from a second search.
            bounded = dscheck.check_text(text, reduce="none").checks[0].properties
        for result, expected in zip(bounded, extremes, strict=False):
            assert_encloses(result, expected, text)
        if eventually.outcome == "holds" or "by chance" not in text:
            assert extremes[0][0] == (eventually.outcome == "holds"), text
        try:
            graph = oracle.explore(text, MAX_STATES)
            expected = max_probability(graph), min_cost(graph)
        except oracle.Undecided:
            continue
        assert (float(extremes[0][1]), float(extremes[1][0])) == pytest.approx(expected, abs=1e-6), text
