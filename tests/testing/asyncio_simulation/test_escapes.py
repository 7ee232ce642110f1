"""Code that leaves the simulation, or outlives its run, makes the result unknown."""

import asyncio
import gc
import logging
import os
import queue
import random
import select
import selectors
import signal
import socket
import subprocess
import sys
import threading
import time
from contextlib import closing, suppress
from datetime import datetime
from functools import partial
from time import monotonic

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from dscheck.testing.asyncio_simulation import cluster, watchdog
from tests.support.fixtures.asyncio_systems import explore_node, udp
from tests.support.fixtures.recording_nodes import (
    fail_assertion,
)

pytestmark = pytest.mark.second_tier


@pytest.mark.parametrize(
    ("action", "reason"),
    [
        (lambda: threading.Thread().start(), "a thread"),
        (lambda: time.sleep(1), "time.sleep"),
        (lambda: subprocess.run([sys.executable, "-V"], check=True), "a subprocess"),
        (lambda: asyncio.create_subprocess_exec(sys.executable, "-V"), "a subprocess"),
        (lambda real=socket.socket: real(), "a real socket"),
        (lambda: socket.socket(type=socket.SOCK_DGRAM).recv(1), "a blocking socket"),
        (lambda: time.process_time(), "real clock"),
        (lambda clock=os.times: clock(), "real clock"),
        (lambda: os.read(socket.socket().fileno(), 1), "os.read"),
        (lambda: select.select([], [], [], 1), "select.. that blocks"),
        (lambda: selectors.DefaultSelector().register(socket.socket(), 1) and select.select([0], [], []), "cannot be"),
        (lambda: socket.socket().recv(1, socket.MSG_OOB), "socket flag"),
        (lambda: socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 9), "socket option"),
        (lambda: socket.getaddrinfo("a", 1, socket.AF_INET6), "IPv4"),
        (lambda: socket.getaddrinfo("a", "http"), "service name"),
    ],
)
def test_an_escape_is_unknown_even_if_it_is_swallowed(action, reason):
    async def main(node):
        with suppress(BaseException):
            await action()

    with pytest.raises(SimulationUnknown, match=rf"{reason}.*\n  at .*test_escapes.py:\d+"):
        explore_node(main)


@pytest.mark.parametrize("method", ["send", "sendto"])
def test_a_socket_opened_earlier_sends_nothing(method):
    async def main(node):
        real.send(b"x") if method == "send" else real.sendto(b"x", real.getsockname())

    with socket.socket(type=socket.SOCK_DGRAM) as real:
        real.bind(("127.0.0.1", 0))
        real.connect(real.getsockname())
        real.setblocking(False)
        with pytest.raises(SimulationUnknown, match="a real socket"):
            explore_node(main)
        with pytest.raises(BlockingIOError):
            real.recv(1)


def test_patches_are_undone_after_an_interrupt():
    def snapshot():
        namespaces = [dict(vars(owner)) for owner in (time, os, random, socket, socket.socket, threading.Thread)]
        namespaces += [dict(vars(owner)) for owner in (logging, threading.Condition, asyncio.BaseEventLoop)]
        namespaces += [
            dict(vars(owner)) for owner in (datetime, AssertionError, type(threading.Lock()), logging.Logger)
        ]
        namespaces += [sys.stdout, time.time.__self__, datetime.__flags__ & 256, signal.getsignal(signal.SIGINT)]
        return namespaces, monotonic, random.getstate(), gc.isenabled(), sys.get_asyncgen_hooks()

    async def main(node):
        await asyncio.sleep(50)
        assert monotonic() == 50
        raise KeyboardInterrupt

    before = snapshot()
    with pytest.raises(KeyboardInterrupt):
        explore_node(main)
    assert snapshot() == before


def test_work_for_a_real_loop_is_unknown():
    async def main(node):
        real.call_later(1, fail_assertion)

    with closing(asyncio.new_event_loop()) as real, pytest.raises(SimulationUnknown, match="created outside"):
        explore_node(main)


@pytest.mark.parametrize(
    ("names", "error", "phrase"),
    [("ab", SimulationFailure, "AssertionError"), ("a", SimulationUnknown, "kept from before a crash")],
)
def test_a_timer_on_a_cached_loop_is_not_lost(names, error, phrase):
    def scenario(world):
        loops = []

        async def main(node):
            loops.append(asyncio.get_running_loop())
            await asyncio.sleep(len(loops))
            if loops[0] is not asyncio.get_running_loop():
                loops[0].call_later(1, fail_assertion)

        for name in names:
            world.node(name, main, restart=True)

    with pytest.raises(error, match=phrase):
        assert_explored(scenario, crash=1, samples=0)


@pytest.mark.parametrize("kept", ["node", "udp", "tcp"])
def test_an_object_kept_from_before_a_crash_is_unknown(kept):
    def scenario(world):
        calls = []

        async def main(node):
            send = await udp(lambda *_: asyncio.sleep(0))
            await asyncio.start_server(lambda reader, writer: None, node.ip, 80)
            _, writer = await asyncio.open_connection(node.ip, 80)
            uses = {
                "node": partial(node.action, "x"),
                "udp": partial(send, "a", "x"),
                "tcp": partial(writer.write, b"x"),
            }
            calls.append(uses[kept])
            calls[0]()
            await asyncio.sleep(1)

        world.node("a", main, restart=True)
        world.always(lambda: True)

    with pytest.raises(SimulationUnknown, match="kept from before a crash"):
        assert_explored(scenario, crash=1, samples=0)


def test_waking_an_earlier_thread_is_unknown():
    async def main(node):
        jobs.put(None)

    jobs = queue.Queue()
    worker = threading.Thread(target=jobs.get, daemon=True)
    worker.start()
    while not jobs.not_empty._waiters:
        time.sleep(0.001)
    with pytest.raises(SimulationUnknown, match="waking a thread"):
        explore_node(main)
    jobs.put(None)


def test_a_thread_that_replies_after_its_run_is_unknown():
    requests = queue.SimpleQueue()
    replies = queue.SimpleQueue()
    loops = []

    async def main(node):
        loops.append(asyncio.get_running_loop())
        if len(loops) == 2:
            requests.put(loops[0])
            replies.get()

    threading.Thread(target=lambda: replies.put(requests.get().call_soon_threadsafe(int)), daemon=True).start()
    with pytest.raises(SimulationUnknown, match="another thread called"):
        explore_node(main)


def test_a_task_that_swallows_everything_does_not_hang_the_cleanup():
    async def main(node):
        while True:
            with suppress(BaseException):
                await asyncio.sleep(40)

    assert assert_explored(lambda world: world.node("a", main, server=True), samples=0).runs == 1


@pytest.mark.parametrize(
    ("is_waiting", "timeout", "reason"),
    [(lambda: time.monotonic() < 1, None, "never yields"), (lambda: True, 0.01, "does not return")],
)
def test_an_endless_callback_is_unknown(monkeypatch, is_waiting, timeout, reason):
    async def main(node):
        while is_waiting():
            pass

    monkeypatch.setattr(cluster, "MAX_CLOCK_READS", 100)
    monkeypatch.setattr(watchdog, "GRACE_SECONDS", 0.1)
    with pytest.raises(SimulationUnknown, match=rf"{reason}.*\n  at .*test_escapes.py:\d+"):
        explore_node(main, timeout=timeout)


def test_a_module_imported_during_a_run_gets_the_real_clock_back(monkeypatch):
    async def main(node):
        import sched  # It has `from time import monotonic as _time`.

        assert sched._time() == 0

    monkeypatch.delitem(sys.modules, "sched", raising=False)
    explore_node(main)
    assert sys.modules.pop("sched")._time is time.monotonic
