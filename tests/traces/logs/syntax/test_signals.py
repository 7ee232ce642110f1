"""Each signal matches its sample, and not the harmless text beside it."""

import pytest

from dscheck.traces.logs.syntax import signals

pytestmark = pytest.mark.second_tier

TABLE = {name: value for name, value in vars(signals).items() if isinstance(value, signals.Signal)}


@pytest.mark.parametrize("signal", TABLE.values(), ids=TABLE)
def test_signal_separates_its_samples(signal):
    assert signal.search(signal.sample)
    assert not signal.search(signal.harmless)
