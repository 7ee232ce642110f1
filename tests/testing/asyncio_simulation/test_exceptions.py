"""Which exceptions of a simulated program fail its run."""

import asyncio
import concurrent.futures
import itertools
import logging
import re
import socket
import time
from contextlib import nullcontext, suppress
from functools import partial

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from tests.support.fixtures import discarded_assertions
from tests.support.fixtures.asyncio_systems import explore_node
from tests.support.fixtures.recording_nodes import (
    fail_assertion,
)

pytestmark = pytest.mark.second_tier

COUNTER = itertools.count()


async def leak_state(node):
    node.action("count", value=next(COUNTER))


async def spin(node):
    while True:
        await asyncio.sleep(0)


async def fail_in_background(node):
    node.disk["task"] = asyncio.Task(asyncio.to_thread(int, "x"))


async def fail_in_gather(node):
    node.disk["future"] = asyncio.gather(asyncio.to_thread(int, "x"))


async def fail_in_job(node):
    node.disk["future"] = asyncio.get_running_loop().run_in_executor(None, int, "x")


async def cancel_dead_task(node):
    task = asyncio.create_task(asyncio.to_thread(int, "x"))
    await asyncio.sleep(1)
    task.cancel()


async def discard_assertion(node):
    async def fail():
        raise AssertionError

    await asyncio.gather(fail(), return_exceptions=True)


async def discard_pytest_failure(node):
    async def fail():
        pytest.fail("wrong")

    await asyncio.gather(fail(), return_exceptions=True)


async def cancel_failing_job(node):
    asyncio.get_running_loop().run_in_executor(None, fail_assertion).cancel()


async def connect_to_wrong_port(node):
    await asyncio.start_server(fail_assertion, node.ip, 1)
    with suppress(ConnectionError):
        await asyncio.open_connection(node.ip, 2)


async def read_real_clock_if_ahead(node):
    if time.time() % 1 == 0.25:
        time.process_time()


async def log_exception(error, node):
    try:
        raise error
    except Exception:
        logging.getLogger("server").exception("a handler failed")


async def record_unknown_fields(node):
    node.record(colour="red")


async def follow(node):
    node.record(role="follower", term=1)


async def send_to_closed_port(node):
    socket.socket(type=socket.SOCK_DGRAM).sendto(b"x", (node.ip, 1))


@pytest.mark.parametrize(
    ("main", "options", "error", "phrase"),
    [
        (leak_state, {}, SimulationUnknown, "two different runs"),
        (spin, {"max_steps": 50}, SimulationUnknown, "busy loop"),
        (follow, {}, SimulationUnknown, "single-leader had nothing to check"),
        (follow, {"timeout": 1e-9}, SimulationUnknown, "time"),
        (send_to_closed_port, {}, SimulationUnknown, "no run delivered"),
        (lambda node: asyncio.sleep(0), {"checks": "linearizability"}, SimulationUnknown, "nothing to check"),
        (lambda node: asyncio.sleep(61), {}, SimulationUnknown, "raise `until`"),
        (lambda node: asyncio.Event().wait(), {}, SimulationFailure, "deadlock"),
        (fail_in_background, {}, SimulationFailure, "ValueError"),
        (fail_in_gather, {}, SimulationFailure, "ValueError"),
        (fail_in_job, {}, SimulationFailure, "ValueError"),
        (cancel_dead_task, {}, SimulationFailure, "ValueError"),
        (discard_assertion, {}, SimulationFailure, "AssertionError"),
        (discard_pytest_failure, {}, SimulationFailure, "Failed"),
        (cancel_failing_job, {}, SimulationFailure, "AssertionError"),
        (connect_to_wrong_port, {}, SimulationUnknown, "no run accepted a connection"),
        (read_real_clock_if_ahead, {"skew": 0.25}, SimulationUnknown, "real clock"),
        (partial(log_exception, AssertionError), {}, SimulationFailure, "AssertionError"),
        (record_unknown_fields, {}, SimulationUnknown, "no check examined"),
        (follow, {"loss": 0.1}, ValueError, "loss must be a non-negative integer"),
        (follow, {"ignore_assertions_in": [asyncio]}, ValueError, "names of modules"),
        (follow, {"crash": 1}, ValueError, "restart=True"),
    ],
)
def test_failures_and_undecided_runs_do_not_pass(main, options, error, phrase):
    with pytest.raises(error, match=phrase):
        explore_node(main, **options)


@pytest.mark.parametrize("program", [*discarded_assertions.DISCARDING, discarded_assertions.in_callback])
def test_a_discarded_assertion_is_a_failure(program):
    with pytest.raises(SimulationFailure, match=r"at .*discarded_assertions.py|Failed at"):
        explore_node(lambda node: program(), ignore_assertions_in="tests.support.discarded")


def test_expected_and_ignored_assertions_pass():
    async def run_all(programs, node):
        for program in programs:
            await program()

    explore_node(partial(run_all, discarded_assertions.EXPECTING))
    library = [case for case in discarded_assertions.DISCARDING if not re.search("pytest|mock", case.__name__)]
    result = explore_node(partial(run_all, library), ignore_assertions_in=["tests.support"])
    assert "discarded assertions ignored in: tests.support" in str(result)
    with pytest.raises(SimulationFailure, match="wrong"):
        explore_node(lambda node: discarded_assertions.fail_later(), ignore_assertions_in="tests.support")


@pytest.mark.may_skip
def test_the_exception_of_an_eager_task_is_a_failure():
    async def fail():
        raise ValueError

    async def main(node):
        asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
        node.disk["task"] = asyncio.create_task(fail())

    with pytest.raises(SimulationFailure, match="ValueError"):
        explore_node(main)


def test_a_pass_lists_the_logged_exceptions():
    assert "caught and logged: KeyError at" in str(explore_node(partial(log_exception, KeyError)))


def test_an_assertion_that_a_final_condition_swallows_fails_the_run():
    def is_healthy():
        with suppress(Exception):
            raise AssertionError("swallowed")
        return True

    def scenario(world):
        world.node("a", lambda _: asyncio.sleep(0))
        world.at_end(is_healthy)

    with pytest.raises(SimulationFailure, match="swallowed"):
        assert_explored(scenario, samples=0)


def test_the_exception_of_a_shielded_task_that_nobody_awaits_fails_the_run():
    async def save():
        raise ValueError("unretrieved")

    async def main(node):
        node.disk["pending"] = asyncio.shield(save())

    with pytest.raises(SimulationFailure, match="unretrieved"):
        assert_explored(lambda world: world.node("a", main), samples=0)


def test_an_exception_that_reaches_the_handler_of_an_idle_loop_fails_the_run():
    def scenario(world):
        futures = []

        async def produce(_node):
            futures.append(asyncio.get_running_loop().create_future())
            futures[0].set_exception(ValueError("unretrieved"))

        async def discard(_node):
            await asyncio.sleep(1)
            futures.clear()

        world.node("a", produce)
        world.node("b", discard)

    with pytest.raises(SimulationFailure, match="unretrieved"):
        assert_explored(scenario, samples=0)


def test_a_job_that_raises_the_cancellation_of_a_thread_cancels_its_caller():
    def job():
        raise concurrent.futures.CancelledError

    async def main(_node):
        with pytest.raises(asyncio.CancelledError):
            await asyncio.to_thread(job)

    asyncio.run(main(None))
    explore_node(main)


def test_an_expectation_does_not_catch_its_own_failure():
    async def main(_node):
        with suppress(Exception), pytest.raises(AssertionError, match="other"), nullcontext():
            discarded_assertions.fail()

    with pytest.raises(SimulationFailure, match="did not match"):
        explore_node(main)


@pytest.mark.parametrize("is_retrieved", [False, True])
@pytest.mark.parametrize(
    "start",
    [
        lambda: asyncio.Task(asyncio.to_thread(int, "x")),
        lambda: asyncio.get_running_loop().run_in_executor(None, int, "x"),
        lambda: asyncio.gather(asyncio.to_thread(int, "x")),
        lambda: asyncio.shield(asyncio.to_thread(int, "x")),
    ],
)
def test_cancelling_does_not_retrieve_an_exception(start, is_retrieved):
    async def main(node):
        future = start()
        await asyncio.sleep(1)
        assert not future.cancel()
        if is_retrieved:
            future.exception()

    with nullcontext() if is_retrieved else pytest.raises(SimulationFailure, match="ValueError"):
        explore_node(main)


@pytest.mark.parametrize("in_job", [False, True])
@pytest.mark.parametrize("is_awaited", [False, True])
def test_a_crash_in_a_sample_neither_hides_an_exception_nor_keeps_it_from_being_retrieved(in_job, is_awaited):
    def fail():
        raised.append(True)
        raise ValueError

    async def fail_in_task():
        fail()

    def scenario(world):
        async def first(_):
            started.append(True)

        async def second(node):
            if not started and not node.disk:
                node.disk["has_run"] = True
                loop = asyncio.get_running_loop()
                future = loop.run_in_executor(None, fail) if in_job else loop.create_task(fail_in_task())
                await asyncio.sleep(1)
                if is_awaited:
                    await asyncio.gather(future, return_exceptions=True)

        started = []
        world.node("a", first)
        world.node("b", second, restart=True)

    for seed in range(8):
        raised = []
        try:
            assert_explored(scenario, crash=1, bound=0, samples=4, seed=seed)
        except SimulationFailure:
            assert not is_awaited
        else:
            assert is_awaited or not raised


def test_a_crash_in_a_sample_does_not_hide_an_exception_that_a_task_group_holds(monkeypatch):
    async def fail():
        raise ValueError

    async def clean_up_slowly():
        try:
            await asyncio.sleep(5)
        finally:
            await asyncio.sleep(1)

    def scenario(world):
        async def first(_):
            started.append(True)

        async def second(node):
            if not started and not node.disk:
                node.disk["has_run"] = True
                async with asyncio.TaskGroup() as group:
                    group.create_task(clean_up_slowly())
                    group.create_task(fail())

        started = []
        world.node("a", first)
        world.node("b", second, restart=True)

    def crash_during_the_cleanup(_, options):
        if options[0] == ("wait", "") and ("crash", "b") in options:
            return ("crash", "b")
        return ("pause", "a") if ("pause", "a") in options else options[0]

    monkeypatch.setattr("dscheck.testing.asyncio_simulation.search._Priorities.choose", crash_during_the_cleanup)
    with pytest.raises(SimulationFailure, match="ExceptionGroup"):
        assert_explored(scenario, crash=1, bound=0, samples=1)
