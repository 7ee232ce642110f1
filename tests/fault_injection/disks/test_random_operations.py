"""After random file operations, synced data survives a loss of power, and the rest is as the manual says."""

from collections import Counter

import pytest

from tests.support.fixtures.traced_nodes import require_tracing
from tests.support.oracles.file_operations import compare


@pytest.mark.parametrize(
    "seeds",
    [
        range(2),
        pytest.param(range(2, 40), marks=pytest.mark.second_tier),
        pytest.param(range(40, 500), marks=pytest.mark.slow),
    ],
)
def test_loss_of_power_leaves_an_allowed_state(tmp_path, seeds):
    require_tracing()
    counts = sum((compare(seed, tmp_path / str(seed)) for seed in seeds), Counter())
    assert counts.keys() == {"whole", "lost", "torn", "undone"}
