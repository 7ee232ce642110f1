"""What depends on a clock belongs to one node: the code that a condition evaluates, and the state of `uuid`."""

import asyncio
import time
import uuid
from contextlib import nullcontext

import pytest

from dscheck import SimulationFailure, assert_explored

CLOCKS = {"wall": time.time, "monotonic": time.monotonic, "loop": lambda: asyncio.get_running_loop().time()}


def leases(clock, *, second_starts, evaluates=True):
    """Each node has a lease for one second of its own clock."""

    def scenario(world):
        holders = []

        async def main(node):
            await asyncio.sleep(second_starts if node.name == "b" else 0)
            until = clock() + 1
            holders.append((node, lambda: clock() < until))

        world.node("a", main)
        world.node("b", main)
        world.always(lambda: sum(node.evaluate(holds) if evaluates else holds() for node, holds in holders) <= 1)

    return scenario


@pytest.mark.parametrize("clock", CLOCKS)
@pytest.mark.parametrize("second_starts", [1.5, 1.05])
def test_lease_is_evaluated_with_the_clock_of_its_node(clock, second_starts):
    scenario = leases(CLOCKS[clock], second_starts=second_starts)
    with pytest.raises(SimulationFailure) if second_starts < 1.1 else nullcontext() as raised:
        assert assert_explored(scenario, drift=0.1, skew=10, samples=0).notes == ()
    assert raised is None or "node.evaluate(server" not in str(raised.value)


@pytest.mark.second_tier
def test_failure_with_the_clock_of_another_node_names_evaluate():
    with pytest.raises(SimulationFailure, match=r"from the clock of b; .*node\.evaluate"):
        assert_explored(leases(time.time, second_starts=1.5, evaluates=False), skew=10, samples=0)


@pytest.mark.second_tier
def test_evaluate_needs_a_function_and_a_run():
    nodes = []
    assert_explored(lambda world: nodes.append(world.node("a", lambda _: asyncio.sleep(0))), samples=0)
    with pytest.raises(TypeError, match="plain function"):
        nodes[0].evaluate(True)
    with pytest.raises(RuntimeError, match="during its run"):
        nodes[0].evaluate(time.time)


@pytest.mark.parametrize("make", [uuid.uuid6, uuid.uuid7, lambda: uuid.uuid1(clock_seq=1).time])
@pytest.mark.parametrize("skew", [0, 10])
def test_ids_grow_on_each_node_but_show_the_skew_between_nodes(make, skew):
    def scenario(world):
        ids = []

        async def main(node):
            await asyncio.sleep(1 if node.name == "a" else 2)
            for _ in range(3):
                ids.append(make())
                await asyncio.sleep(0)

        world.node("a", main)
        world.node("b", main)
        world.at_end(lambda: ids == sorted(set(ids)))

    real = make()
    with pytest.raises(SimulationFailure) if skew else nullcontext():
        assert_explored(scenario, skew=skew, samples=0)
    assert make() > real
