"""What a pass admits, and what a failure shows."""

import asyncio
import inspect
import itertools
import logging
import os
import random
import socket
import sys
import time
from contextlib import nullcontext, suppress

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = pytest.mark.second_tier


async def wait_forever():
    await asyncio.Event().wait()


@pytest.mark.parametrize("server", [False, True])
def test_a_node_that_returns_in_no_run_is_named_with_its_line(server):
    async def sometimes(node):
        if random.getrandbits(1):
            await wait_forever()

    def scenario(world):
        world.node("stuck", lambda node: wait_forever(), server=server)
        world.node("lucky", sometimes)

    if server:
        assert assert_explored(scenario, samples=10).unfinished == ("stuck",)
        return
    with pytest.raises(SimulationUnknown, match="stuck") as raised:
        assert_explored(scenario, samples=10)
    assert f"{__file__}:{inspect.getsourcelines(wait_forever)[1] + 1}" in str(raised.value)
    assert "lucky" not in str(raised.value)


def test_a_pass_counts_distinct_schedules_and_recommends_faults():
    result = explore_node(lambda node: asyncio.sleep(random.random()), samples=20, delay=1)
    assert (result.runs, result.schedules) == (21, 1)
    assert "; 1 distinct schedule\n" in str(result)
    assert "faults: delay=1; also try pause=1\n" in str(result)
    assert len(str(result).splitlines()) == 3


def test_a_pass_has_at_most_six_lines_and_keeps_all_notes():
    async def main(node):
        time.process_time(), time.thread_time(), os.times()
        await asyncio.sleep(3600)

    result = assert_explored(lambda world: world.node("stuck", main), samples=0, allow_real_clock=True)
    assert (len(str(result).splitlines()), len(result.notes)) == (6, 4)
    assert "stuck" in str(result)


def test_samples_do_not_wait_for_the_bounded_search():
    async def main(node):
        assert first.setdefault("number", number := random.random()) == number
        for _ in range(50):
            await asyncio.sleep(0)

    first = {}
    with pytest.raises(SimulationFailure, match="found in run 3\n"):
        explore_node(main, pause=1)


@pytest.mark.parametrize(("pause", "verb"), [(0, "postpone"), (1, "pause")])
def test_a_failure_lists_a_pause_only_if_pauses_are_on(pause, verb):
    def scenario(world):
        async def main(node):
            started.append(node.name)

        started = []
        world.node("a", main)
        world.node("b", main)
        world.at_end(lambda: started == ["a", "b"])

    with pytest.raises(SimulationFailure, match=f"\n  {verb} a "):
        assert_explored(scenario, pause=pause, samples=0)


def echo(retry_is_safe, world):
    applied = []

    async def serve(reader, writer):
        with suppress(ConnectionError):
            applied.append(await reader.readline())
            writer.write(b"ok")

    async def client(node):
        await asyncio.sleep(1)
        while True:
            with suppress(ConnectionResetError):
                reader, writer = await asyncio.open_connection("server", 80)
                writer.write(b"pay\n")
                return await reader.readexactly(2)

    world.node("server", lambda node: asyncio.start_server(serve, node.ip, 80))
    world.node("client", client, finishes=True)
    world.at_end(lambda: len(set(applied) if retry_is_safe else applied) == 1)


@pytest.mark.parametrize("retry_is_safe", [False, True])
def test_a_reset_loses_a_reply_and_is_recommended_for_tcp(retry_is_safe):
    def scenario(world):
        echo(retry_is_safe, world)

    assert "also try delay=0.1, pause=1, split=1, reset=1\n" in str(assert_explored(scenario, samples=0))
    with nullcontext() if retry_is_safe else pytest.raises(SimulationFailure, match="reset client>server#1"):
        assert_explored(scenario, reset=1, samples=10)


@pytest.mark.parametrize("fails", [False, True])
def test_a_failure_shows_only_the_output_of_its_run(fails, capsys, caplog):
    async def main(node):
        await asyncio.sleep(0)
        print("paused" if asyncio.get_running_loop().time() else "prompt")
        logger.error("logged")
        assert not (fails and asyncio.get_running_loop().time())

    logger = logging.getLogger("node")
    logger.addHandler(handler := logging.StreamHandler(sys.stderr))
    with pytest.raises(SimulationFailure) if fails else nullcontext():
        explore_node(main, pause=1, samples=0)
    logger.removeHandler(handler)
    printed = capsys.readouterr()
    assert printed.out.split() == (["paused"] if fails else ["prompt", "paused", "paused"])
    assert printed.err.count("logged") == logging.root.handlers[-1].stream.getvalue().count("logged") == 3 - 2 * fails
    assert caplog.text.count("logged") > 3


@pytest.mark.parametrize(
    ("action", "phrase"),
    [
        (lambda node, n: node.record(role="leader", term=n), "first:  a recorded .*0}\n  second: a recorded .*1}"),
        (lambda node, n: asyncio.get_running_loop().call_later(n, int), "second: a set a timer for 2.0"),
        (lambda node, n: socket.socket(type=socket.SOCK_DGRAM).sendto(b"." * 999 + b"%d" % n, ("a", 1)), r"…\s\.+1'"),
    ],
)
def test_nondeterminism_is_reported_with_its_location(action, phrase):
    async def main(node):
        await asyncio.sleep(1)
        action(node, next(counter))

    counter = itertools.count()
    with pytest.raises(
        SimulationUnknown, match=rf"(?s)\(run a\), at 1 s.*{phrase}\n  at \S*test_reports.py:\d+ in <lambda>"
    ):
        explore_node(main)


@pytest.mark.second_tier
def test_pytest_prints_a_note_once_and_only_if_the_user_can_act_on_it(pytester):
    pytester.makefile(".dsc", idle="protocol Idle\nprocess A:\n    action go: pass\n    action rest: pass\n")
    pytester.makepyfile(
        """
        import asyncio, pytest, dscheck

        def notes(act, **options):
            async def main(node):
                await asyncio.to_thread(int)
                act(node)

            return str(dscheck.assert_explored(lambda world: world.node("A", main), samples=0, **options).notes)

        @pytest.mark.parametrize("key", [1, 2])
        def test_field(key):
            assert "thread switches" in notes(lambda node: node.record(role="leader", term=1, key=key))

        def test_spec():
            assert "rest" in notes(lambda node: node.action("go"), spec="idle.dsc", hidden="rest")
        """
    )
    result = pytester.runpytest_inprocess("-k", "test_field or test_spec")
    result.assert_outcomes(passed=3)
    (note,) = (line for line in result.outlines if line.startswith("dscheck: "))
    assert "`key`" in note
