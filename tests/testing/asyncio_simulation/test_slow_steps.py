"""A step that does not yield prints its stack, and continues."""

import asyncio
import re

import pytest

from dscheck import SimulationUnknown, assert_explored
from dscheck.testing.asyncio_simulation import watchdog

pytestmark = pytest.mark.second_tier


@pytest.mark.parametrize("is_job", [False, True])
def test_a_slow_step_is_located_and_passes(monkeypatch, is_job):
    printed = []

    def spin():
        while not printed:
            pass

    async def main(node):
        return await asyncio.to_thread(spin) if is_job else spin()

    monkeypatch.setattr(watchdog, "SLOW_STEP_CPU_SECONDS", 0.2)
    monkeypatch.setattr(watchdog, "write_uncaptured", printed.append)
    assert_explored(lambda world: world.node("a", main), bound=0, samples=0, timeout=60)
    (text,) = printed
    assert re.search(r"test_slow_steps.py:\d+ in spin", text)


def test_the_timeout_locates_a_spinning_job(monkeypatch):
    def spin():
        while True:
            pass

    monkeypatch.setattr(watchdog, "GRACE_SECONDS", 0.2)
    with pytest.raises(SimulationUnknown, match=r"test_slow_steps.py:\d+ in spin"):
        assert_explored(lambda world: world.node("a", lambda node: asyncio.to_thread(spin)), timeout=0.01)


def test_the_stack_bypasses_the_capture_of_pytest(pytester, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    pytester.makepyfile("""
        from dscheck.testing.uncaptured import write_uncaptured

        def test_passes():
            write_uncaptured("the stack")
    """)
    result = pytester.runpytest_subprocess("-p", "dscheck.integrations.pytest_plugin")
    result.assert_outcomes(passed=1)
    assert "the stack" in result.errlines
