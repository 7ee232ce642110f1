"""`--sample` reaches every test function equally often, and keeps to its time."""

from collections import Counter

import pytest

from tests.support.fixtures.sampling import TimedSample, one_case_per_function

CASES = ["a.py::test_single", *(f"a.py::test_sweep[{seed}]" for seed in range(10))]
TESTS = """
import pytest

@pytest.mark.parametrize("seed", [*range(30), *(pytest.param(seed, marks=pytest.mark.slow) for seed in (30, 31))])
def test_sweep(seed):
    assert seed >= 30

@pytest.mark.slow
@pytest.mark.unsampled
def test_large():
    assert False
"""


def test_salts_reach_every_case_and_favour_no_function():
    samples = [one_case_per_function(CASES, str(salt)) for salt in range(200)]
    assert {len(sample) for sample in samples} == {2}
    assert {case for sample in samples for case in sample} == set(CASES)
    assert 80 < Counter(sample[0] for sample in samples)["a.py::test_single"] < 120


@pytest.mark.second_tier
@pytest.mark.parametrize(("seconds", "outcomes"), [(3600, {"passed": 1}), (0, {"skipped": 1})])
def test_sample_runs_one_selected_case_until_its_time_is_over(seconds, outcomes, pytester):
    pytester.makeini("[pytest]\nmarkers =\n  slow\n  unsampled")
    pytester.makepyfile(TESTS)
    pytester.runpytest_inprocess("-m", "slow", plugins=[TimedSample(seconds, "salt")]).assert_outcomes(**outcomes)
