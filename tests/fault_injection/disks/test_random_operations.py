"""After random file operations, synced data survives a loss of power, and all that the manual calls losable is lost."""

from collections import Counter

import pytest

from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.traced_nodes import require_tracing
from tests.support.oracles.file_operations import LOSABLE, compare


def losses_of(seeds, folder):
    require_tracing()
    return sum((compare(seed, folder / str(seed)) for seed in seeds), Counter())


@pytest.mark.second_tier
def test_loss_of_power_leaves_an_allowed_state(tmp_path):
    assert losses_of(range(2), tmp_path).keys() & LOSABLE


@pytest.mark.parametrize(
    "seeds",
    [pytest.param(range(2, 40), marks=pytest.mark.second_tier), *further_seeds(40, 460)],
)
def test_each_kind_of_unsynced_change_is_lost_at_least_once(tmp_path, seeds):
    assert losses_of(seeds, tmp_path).keys() == LOSABLE | {"whole", "torn"}
