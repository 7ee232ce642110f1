"""The allowance of CPU time, under a fake clock."""

from types import SimpleNamespace

import pytest

from dscheck.host import cpu_share


@pytest.mark.parametrize(("cpu", "pauses"), [(2.9, []), (3.1, [0.2]), (60, [0.5])])
def test_process_pauses_until_it_is_within_its_share(monkeypatch, cpu, pauses):
    slept = []
    clock = SimpleNamespace(monotonic=lambda: 100, process_time=lambda: cpu, sleep=slept.append)
    monkeypatch.setattr(cpu_share, "time", clock)
    share = cpu_share.CpuShare(first_seconds=1, share=0.5)
    clock.monotonic = lambda: 104
    share._pause(0, None)
    assert slept == pytest.approx(pauses)


def test_process_never_pauses_once_its_allowance_is_lifted(monkeypatch):
    clock = SimpleNamespace(monotonic=lambda: 100, process_time=lambda: 60, sleep=lambda _: pytest.fail("it pauses"))
    monkeypatch.setattr(cpu_share, "time", clock)
    share = cpu_share.CpuShare(first_seconds=1, share=0.5)
    share.lift()
    share._pause(0, None)
    assert share.unused_seconds() > 0
