"""The process's signal handlers work during a simulation, and are unchanged afterwards."""

import _thread
import asyncio
import os
import signal
import subprocess
import sys
import threading
import time
from contextlib import suppress
from contextvars import ContextVar

import pytest

from dscheck import SimulationUnknown, assert_explored
from dscheck.testing.asyncio_simulation.isolation import entered
from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = [pytest.mark.second_tier, pytest.mark.skipif(sys.platform == "win32", reason="needs POSIX signals")]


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
    "send",
    [signal.raise_signal, _thread.interrupt_main, lambda number: signal.pthread_kill(threading.get_ident(), number)],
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


@pytest.mark.parametrize(
    "steps",
    [
        "add raise",
        "add install raise",
        "add raise remove",
        "install remove raise",
        "wake add soon",
        "add wake soon",
        "add soon",
    ],
)
def test_the_loop_calls_back_when_a_real_one_does(steps):
    async def program():
        loop = asyncio.get_running_loop()
        calls = []
        step = ContextVar("step")
        actions = {
            "add": lambda: loop.add_signal_handler(signal.SIGWINCH, lambda: calls.append(step.get())),
            "install": lambda: signal.signal(signal.SIGWINCH, lambda number, _: calls.append(repr(number))),
            "raise": lambda: signal.raise_signal(signal.SIGWINCH),
            "wake": lambda: loop.call_soon_threadsafe(int),
            "soon": lambda: loop.call_soon(signal.raise_signal, signal.SIGWINCH),
            "remove": lambda: calls.append(loop.remove_signal_handler(signal.SIGWINCH)),
        }
        for name in steps.split():
            step.set(name)
            actions[name]()
        for turn in range(4):
            await asyncio.sleep(0)
            calls.append(turn)
        return calls

    async def main(node):
        assert await program() == expected

    previous = signal.getsignal(signal.SIGWINCH)
    expected = asyncio.run(program())
    signal.signal(signal.SIGWINCH, previous)
    explore_node(main)


def test_an_outer_handler_of_a_signal_from_a_node_runs_in_the_simulation():
    async def main(node):
        signal.raise_signal(signal.SIGWINCH)
        assert times.pop() == time.time()

    times = []
    previous = signal.signal(signal.SIGWINCH, lambda *_: times.append(time.time()))
    try:
        explore_node(main)
    finally:
        signal.signal(signal.SIGWINCH, previous)


def test_the_signal_of_a_job_wakes_the_loop():
    async def main(node):
        stop = asyncio.Event()
        signal.signal(signal.SIGWINCH, lambda *_: stop.set())
        asyncio.get_running_loop().run_in_executor(None, signal.raise_signal, signal.SIGWINCH)
        await stop.wait()

    explore_node(main)


ALONE = """
import asyncio, os, socket, dscheck
from signal import *

async def main(node):
    signal(SIGWINCH, lambda *_: None)
    try:
        exec(code)
    except OSError:
        pass

assert os.getpgrp() == os.getpid()
signal(SIGINT, default_int_handler)  # A background job of a shell inherits SIG_IGN.
alarm(1000)
for code in {!r}:
    try:
        dscheck.assert_explored(lambda world: world.node("a", main), samples=0)
        print("pass", pthread_sigmask(SIG_BLOCK, []))
    except dscheck.SimulationUnknown:
        print("unknown")
assert alarm(0)
"""


def test_a_signal_that_would_bypass_the_handlers_is_unknown():
    expected = {
        "os.killpg(os.getpgrp(), SIGWINCH)": "unknown",
        "os.kill(0, SIGWINCH)": "unknown",
        "os.kill(-os.getpgrp(), SIGWINCH)": "unknown",
        "os.kill(0, 0); os.kill(os.getpid(), 0); raise_signal(SIGURG)": "pass set()",
        "assert not pthread_sigmask(SIG_BLOCK, [SIGINT]); assert pthread_sigmask(SIG_BLOCK, [])": "pass set()",
        "pthread_sigmask(SIG_SETMASK, pthread_sigmask(SIG_BLOCK, [SIGWINCH])); raise_signal(SIGWINCH)": "pass set()",
        "pthread_sigmask(SIG_BLOCK, [SIGWINCH]); raise_signal(SIGWINCH)": "unknown",
        "set_wakeup_fd(socket.socket().fileno())": "unknown",
        "signal(SIGPIPE, SIG_DFL); socket.socket().send(b'x')": "unknown",
        "raise_signal(SIGTERM)": "unknown",
        "raise_signal(SIGINT)": "unknown",
        "sigwait([SIGWINCH])": "unknown",
        "assert (set_wakeup_fd(-1), alarm(0), setitimer(ITIMER_REAL, 0)) == (-1, 0, (0, 0))": "pass set()",
        "asyncio.get_running_loop().add_signal_handler(SIGWINCH, int); set_wakeup_fd(-1)": "unknown",
    }
    command = [sys.executable, "-c", ALONE.format(list(expected))]
    child = subprocess.run(command, start_new_session=True, capture_output=True, text=True, check=True, timeout=120)
    assert dict(zip(expected, child.stdout.splitlines(), strict=True)) == expected
