"""A node that wakes another through shared memory is noted, and keeps its verdict."""

import asyncio
import re

import pytest

from dscheck import SimulationFailure, assert_explored

pytestmark = pytest.mark.second_tier

NOTE = r"shared object, at .*test_shared_objects.py:\d+"


async def directly(loop, event):
    event.set()


async def by_timer(loop, event):
    loop.call_later(1, event.set)


async def from_a_job(loop, event):
    await asyncio.to_thread(lambda: loop.call_soon_threadsafe(event.set))


def scenario_with(wake, *, is_shared=True, fails=False):
    def scenario(world):
        event = asyncio.Event()
        loops = []

        async def waiter(node):
            loops.append(asyncio.get_running_loop())
            await event.wait()
            assert not fails

        async def waker(node):
            await asyncio.sleep(1)
            await wake(loops[0], event)

        async def both(node):
            await asyncio.gather(waiter(node), waker(node))

        world.node("a", waiter if is_shared else both, finishes=True)
        world.node("b", waker if is_shared else lambda node: asyncio.sleep(1))

    return scenario


@pytest.mark.parametrize("is_shared", [True, False])
@pytest.mark.parametrize("wake", [directly, by_timer, from_a_job])
def test_waking_is_noted_only_between_nodes(wake, is_shared):
    result = assert_explored(scenario_with(wake, is_shared=is_shared), bound=0, samples=0)
    assert bool(re.search(NOTE, str(result))) == is_shared


def test_a_failure_has_the_note():
    with pytest.raises(SimulationFailure, match=NOTE):
        assert_explored(scenario_with(directly, fails=True), bound=0, samples=0)


def test_adding_and_restarting_nodes_shares_nothing():
    def scenario(world):
        async def launcher(node):
            world.node("worker", lambda node: asyncio.sleep(1), restart=True)
            await asyncio.sleep(2)

        world.node("launcher", launcher)

    assert "shared" not in str(assert_explored(scenario, crash=1, samples=0).notes)
