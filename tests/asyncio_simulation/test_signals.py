"""The process's signal handlers work during a simulation, and are unchanged afterwards."""

import asyncio
import os
import signal
import sys
import threading
from contextlib import suppress

import pytest

from dscheck import SimulationUnknown, assert_explored
from dscheck.asyncio_simulation.isolation import entered
from tests.support.asyncio_systems import explore_node

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs POSIX signals")


def interrupt_from_outside(number):
    with entered(None):
        signal.pthread_kill(threading.main_thread().ident, number)
    while True:
        pass


@pytest.mark.parametrize("in_job", [False, True])
@pytest.mark.parametrize("error", [KeyboardInterrupt(), pytest.fail.Exception("time is up"), TimeoutError()])
def test_the_exception_of_an_outer_handler_ends_the_simulation(error, in_job):
    def outer(*_):
        raise error

    async def main(node):
        runs.append(node)
        signal.signal(signal.SIGUSR1, signal.SIG_IGN)
        with suppress(BaseException):
            if in_job:
                await asyncio.to_thread(interrupt_from_outside, signal.SIGUSR1)
            else:
                interrupt_from_outside(signal.SIGUSR1)

    runs = []
    previous = signal.signal(signal.SIGUSR1, outer)
    try:
        with pytest.raises(type(error)) as raised:
            explore_node(main)
        assert (raised.value, len(runs), signal.getsignal(signal.SIGUSR1)) == (error, 1, outer)
    finally:
        signal.signal(signal.SIGUSR1, previous)


def test_the_handler_of_a_signal_from_a_job_runs_on_the_loop():
    async def main(node):
        threads = []
        signal.signal(signal.SIGUSR1, lambda *_: threads.append(threading.current_thread()))
        await asyncio.to_thread(signal.raise_signal, signal.SIGUSR1)
        assert threads == [threading.current_thread()]

    explore_node(main)


def test_ending_the_process_is_unknown():
    with pytest.raises(SimulationUnknown, match=r"os\._exit\(\) cannot be simulated"):
        explore_node(lambda node: os._exit(1))


def test_each_node_has_its_own_handlers():
    async def main(node):
        calls = []
        signal.signal(signal.SIGINT, lambda number, frame: calls.append(number))
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, calls.append, "loop")
        await asyncio.sleep(1)
        signal.raise_signal(signal.SIGINT)
        signal.raise_signal(signal.SIGUSR2)
        await asyncio.sleep(1)
        assert calls == [signal.SIGINT, "loop"]

    before = signal.getsignal(signal.SIGINT)
    assert_explored(lambda world: [world.node(name, main, finishes=True) for name in "ab"], samples=2)
    assert signal.getsignal(signal.SIGINT) is before


def test_an_alarm_for_the_handler_of_a_node_is_unknown():
    async def main(node):
        signal.signal(signal.SIGALRM, print)
        signal.alarm(100)

    with pytest.raises(SimulationUnknown, match="an alarm signal"):
        explore_node(main)


@pytest.mark.parametrize("set_timer", [signal.alarm, lambda seconds: signal.setitimer(signal.ITIMER_REAL, seconds)])
def test_an_alarm_for_an_outer_handler_is_unknown(set_timer):
    async def main(seconds):
        set_timer(seconds)

    previous = signal.getitimer(signal.ITIMER_REAL)
    try:
        explore_node(lambda node: main(0))
        with pytest.raises(SimulationUnknown, match="an alarm signal"):
            explore_node(lambda node: main(100))
    finally:
        signal.setitimer(signal.ITIMER_REAL, *previous)


@pytest.mark.parametrize(
    "send", [signal.raise_signal, lambda number: signal.pthread_kill(threading.get_ident(), number)]
)
@pytest.mark.parametrize("installer", ["scenario", "main"])
def test_a_signal_that_a_node_sends_to_itself_reaches_its_handler(installer, send):
    def scenario(world):
        def install(caller):
            if caller == installer:
                signal.signal(signal.SIGWINCH, lambda *_: calls.append(caller))

        async def main(node):
            install("main")
            send(signal.SIGWINCH)
            assert calls == [installer]

        calls = []
        install("scenario")
        world.node("a", main)

    assert assert_explored(scenario, samples=0).runs
