"""A fake clock for the modules of a workload that wait."""

import pytest

from dscheck.fault_injection.workload import final_reads, rounds, trial


class FakeTime:
    """Stands for the module `time`. It advances only during `sleep`."""

    def __init__(self):
        self.now = 0.0

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


@pytest.fixture
def fake_time(monkeypatch):
    clock = FakeTime()
    for module in (final_reads, rounds, trial):
        monkeypatch.setattr(module, "time", clock)
    return clock
