"""What a search finds, and what its pass states."""

import asyncio
import itertools
import time
from collections import deque
from contextlib import nullcontext, suppress
from functools import partial

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from tests.support.fixtures.asyncio_systems import explore_node, udp
from tests.support.fixtures.recording_nodes import (
    explore_events,
    explore_records,
    fail_assertion,
)

pytestmark = pytest.mark.second_tier


def test_the_only_node_that_may_crash_can_join_during_the_run():
    def scenario(world):
        async def late(node):
            assert not node.disk, "restarted"
            node.disk["started"] = True

        async def main(node):
            world.node("b", late, restart=True)

        world.node("a", main)

    with pytest.raises(SimulationFailure, match="restarted"):
        assert_explored(scenario, crash=1, samples=0)


async def yield_false():
    yield False


@pytest.mark.parametrize(
    "value",
    [
        *(fail_assertion, map(bool, [0]), yield_false()),
        *([True, False], (False, "message"), {False}, frozenset({False}), deque([False]), {"a": False}),
    ],
)
def test_a_condition_that_cannot_be_false_is_refused(value):
    def scenario(world):
        world.node("a", lambda node: asyncio.sleep(1))
        world.always(lambda: value)

    with pytest.raises(SimulationFailure, match="must return a Boolean"):
        assert_explored(scenario)


def test_a_pass_does_not_claim_an_impossible_fault():
    assert "loss=1 (never injected)" in str(explore_node(lambda node: asyncio.sleep(1), loss=1))


def test_the_bounded_search_reaches_every_order_of_three_datagrams():
    orders = set()

    def scenario(world):
        received = []

        async def receive(sender, text):
            received.append(text)

        async def client(node):
            send = await udp(receive)
            await asyncio.sleep(1)
            for text in "xyz":
                send("server", text)

        world.node("server", lambda node: udp(receive))
        world.node("client", client)
        world.at_end(lambda: orders.add(tuple(received)) or True)

    assert_explored(scenario, bound=2, samples=0)
    assert orders == set(itertools.permutations("xyz"))


@pytest.mark.parametrize("pause", [0, 2])
def test_a_pause_makes_two_nodes_hold_a_lock(pause):
    async def main(start, node):
        await asyncio.sleep(start)
        node.record(lock="L", hold=True)
        await asyncio.sleep(1)
        node.record(lock="L", hold=False)

    def scenario(world):
        world.node("a", partial(main, 0))
        world.node("b", partial(main, 2))

    with pytest.raises(SimulationFailure, match="mutual-exclusion") if pause else nullcontext():
        assert_explored(scenario, pause=pause, samples=0)


def test_a_pass_names_the_servers_that_no_connection_reached():
    async def serve(node):
        await asyncio.start_server(lambda _, writer: writer.close(), node.ip, 80)

    async def client(_node):
        await asyncio.sleep(1)
        await asyncio.open_connection("primary", 80)
        with suppress(ConnectionRefusedError):
            await asyncio.open_connection("backup", 81)

    def scenario(world):
        for name, main in {"primary": serve, "backup": serve, "client": client}.items():
            world.node(name, main)

    assert "listened, but accepted no connection in any run: backup" in str(assert_explored(scenario, samples=0))


def test_a_failing_sample_counts_if_its_condition_reads_the_monotonic_clock():
    failures = []

    def scenario(world):
        seen = []

        async def main(node):
            for _ in range(3):
                seen.append(node.name)
                await asyncio.sleep(0)

        def condition():
            if "".join(seen) == "bababa":
                failures.append(time.monotonic())
            return "".join(seen) != "bababa"

        world.node("a", main)
        world.node("b", main)
        world.at_end(condition)

    with pytest.raises(SimulationFailure, match="final condition"):
        assert_explored(scenario, bound=0)


def test_a_stuck_node_is_named_even_if_only_some_runs_have_it():
    def scenario(world):
        async def main(node):
            try:
                await asyncio.wait_for(asyncio.to_thread(int), 1)
            except TimeoutError:
                world.node("spare", lambda node: asyncio.Event().wait())

        world.node("a", main)

    with pytest.raises(SimulationUnknown, match="spare"):
        assert_explored(scenario, delay=2, samples=0)


def test_a_node_needs_a_string_as_its_name():
    with pytest.raises(TypeError, match="pass '1'"):
        explore_events({1: []})


def test_a_pass_states_the_length_of_a_cut_even_if_it_is_zero():
    assert "cut_for=0" in str(explore_records([], cut=1, cut_for=0))
