"""Nodes that stay down, runs that are stuck, and the timeline of a failure."""

import asyncio
import json
import re
import runpy
import socket
import sqlite3
import time
import unittest
from contextlib import nullcontext, suppress
from functools import partial
from pathlib import Path

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from dscheck.testing.asyncio_simulation.payloads import readable

pytestmark = pytest.mark.second_tier
DOCS = Path(__file__).parents[3] / "docs"


def failure_of(scenario, kind=SimulationFailure, **options):
    with pytest.raises(kind) as caught:
        assert_explored(scenario, **options)
    return str(caught.value)


def replay_of(monkeypatch, *arguments, **options):
    monkeypatch.setenv("DSCHECK_REPLAY", str(next(Path().rglob("*.schedule"))))
    return failure_of(*arguments, **options)


def failover(is_repaired, world):
    table = {"epoch": 0} if is_repaired else {}

    async def primary(node):
        while True:
            table["beat"] = time.time()
            await asyncio.sleep(1)

    async def standby(node):
        while time.time() - table.setdefault("beat", time.time()) < 5:
            await asyncio.sleep(1)
        table["epoch"] += 1

    world.node("primary", primary, server=True, restart=True)
    world.node("standby", standby, server=True)


@pytest.mark.parametrize(("is_repaired", "downtime"), [(False, 0), (False, 3), (True, 10)])
def test_pass_names_downtime_only_if_every_restart_was_instant(is_repaired, downtime):
    result = assert_explored(partial(failover, is_repaired), crash=1, downtime=downtime, until=8, samples=20)
    assert any("downtime" in note for note in result.notes) == (downtime == 0)


def test_downtime_finds_a_broken_takeover(monkeypatch):
    options = {"crash": 1, "downtime": 10, "until": 8, "samples": 0}
    assert "KeyError" in failure_of(partial(failover, False), **options)
    assert "replayed exactly" in replay_of(monkeypatch, partial(failover, False), **options)


@pytest.mark.parametrize(
    ("bound", "samples", "expected"), [(1, 0, {0, 2.5}), (2, 0, {0, 1, 2, 2.5}), (0, 600, {0, 1, 2, 2.5})]
)
def test_node_restarts_at_any_event_within_its_downtime(bound, samples, expected):
    downtimes = set()

    async def victim(node):
        if "alive" in node.disk:
            downtimes.add(time.time() - node.disk["alive"])
        for _ in range(5):
            node.disk["alive"] = time.time()
            await asyncio.sleep(1)

    async def ticker(node):
        for _ in range(4):
            await asyncio.sleep(1)

    def scenario(world):
        world.node("victim", victim, restart=True)
        world.node("ticker", ticker)

    assert_explored(scenario, crash=1, downtime=2.5, bound=bound, samples=samples)
    # A crash may come just before the node's next sign of life, which adds a second.
    assert downtimes == expected | {seconds + 1 for seconds in expected}


@pytest.mark.parametrize("downtime", [0, 3, 30])
def test_node_that_crashes_late_has_time_to_finish(downtime):
    def scenario(world):
        failover(True, world)
        world.node("client", lambda node: asyncio.sleep(2), restart=True, finishes=True)

    assert assert_explored(scenario, crash=1, downtime=downtime, until=4, samples=0).runs > 1


def leaked_lock(world):
    held = set()

    async def client(node):
        while held:
            await asyncio.sleep(0.5)
        held.add(node.name)
        await asyncio.sleep(0.2)
        held.clear()

    for name in "ab":
        world.node(name, client, restart=True, finishes=True)


def test_stuck_run_with_a_timer_is_shrunk_and_replayed(monkeypatch):
    options = {"crash": 1, "until": 10, "bound": 0}
    report = failure_of(leaked_lock, SimulationUnknown, **options)
    assert report.count("instead of") <= 2
    assert "a waits at" in report
    assert "replayed exactly" in replay_of(monkeypatch, leaked_lock, SimulationUnknown, **options)


def polling(answer, client, world):
    async def serve(reader, writer):
        with suppress(OSError):
            while await reader.readline():
                writer.write(answer() + b"\n")

    async def main(node):
        reader, writer = await asyncio.open_connection("server", 80)

        async def ask():
            writer.write(b"next\n")
            return await reader.readline()

        await client(ask)

    world.node("server", lambda node: asyncio.start_server(serve, node.ip, 80))
    world.node("client", main, after="server", restart=True, server=True)


@pytest.mark.parametrize("idle", [lambda: b"none", lambda: b"none at %f" % time.time()])
def test_timeline_shows_the_message_before_an_early_crash(idle):
    job = b"padding " * 100 + b"invoice-4711"

    def scenario(world):
        async def worker(ask):
            while True:
                reply = await ask()
                await asyncio.sleep(1)
                done.append(b"invoice" in reply)

        jobs = [job]
        done = []
        polling(lambda: jobs.pop() if jobs else idle(), worker, world)
        world.at_end(lambda: any(done))

    report = failure_of(scenario, crash=1, until=100, samples=0)
    assert report.count("invoice-4711") == 1
    assert len(report.splitlines()) < 30
    saved = map(json.loads, next(Path().rglob("*.jsonl")).read_text().splitlines())
    assert f"{job.decode()}\n" in [event.get("payload") for event in saved]


def test_timeline_of_distinct_events_is_bounded():
    async def main(node):
        for number in range(500):
            node.record(action="step", number=number)
        raise ValueError

    report = failure_of(lambda world: world.node("a", main))
    assert "number=499" in report
    assert 35 < report.count("number=") <= 40


def test_timeline_of_the_manual():
    with pytest.raises(SimulationFailure) as caught:
        runpy.run_path(str(DOCS / "examples" / "explore_failover.py"))["test_failover"]()
    excerpt = (DOCS / "testing" / "asyncio.md").read_text("utf-8").split("```text\n")[2].partition("```")[0]
    assert not [part for part in re.split("[…\n]", excerpt) if part.strip() not in str(caught.value)]


@pytest.mark.parametrize(
    ("data", "text"),
    [
        (b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "GET k"),
        (b"$-1\r\n", "nil"),
        (b'PUT /k HTTP/1.1\r\nHost: a\r\n\r\n{"v": 1}', "PUT /k HTTP/1.1 {v=1}"),
        (b"\x1b[2J\xff", r"\x1b[2J\xff"),
        (b"\x00\x09\x00\x0a", r"\x00\t\x00\n"),
        (b"PUT /k HTTP/1.1\r\nhost: a\r\nIf-Match: 7\r\n\r\nv", "PUT /k HTTP/1.1 [If-Match: 7] v"),
        pytest.param(b"blob" + b" " * 9_000 + b"version 7", "blob … version 7", id="long"),
    ],
)
def test_message_is_one_readable_line(data, text):
    assert readable(data) == text


@pytest.mark.parametrize("has_bug", [False, True])
def test_endless_round_trips_let_time_pass(has_bug, monkeypatch):
    def scenario(world):
        async def client(ask):
            while await ask() != b"1\n":
                pass
            assert not has_bug

        opens = time.time() + 2
        polling(lambda: b"%d" % (time.time() >= opens), client, world)

    options = {"delay": 0.1, "bound": 0, "samples": 3, "max_steps": 2_000}
    if has_bug:
        assert "max_steps" in failure_of(scenario, **options)
        assert "replayed exactly" in replay_of(monkeypatch, scenario, **options)
    else:
        assert assert_explored(scenario, **options).unfinished == ()


def asserts(count):
    assert count == 2


def asserts_and_returns(count):
    assert count == 2
    return {}.get("leader")


def forgets_to_return(count):
    bool(count == 2)


@pytest.mark.parametrize(
    ("condition", "count", "shown"),
    [
        (asserts, 2, None),
        (asserts, 3, "count = 3"),
        (lambda count: unittest.TestCase().assertEqual(count, 2), 2, None),  # noqa: PT009
        (asserts_and_returns, 2, "returned None"),
        (forgets_to_return, 2, "returned None"),
    ],
)
def test_condition_may_assert(condition, count, shown):
    def scenario(world):
        world.node("a", lambda node: asyncio.sleep(1))
        world.always(partial(condition, count))

    with pytest.raises(SimulationFailure, match=shown) if shown else nullcontext():
        assert_explored(scenario, samples=0)


@pytest.mark.parametrize("caught", [(), (sqlite3.Error,)])
def test_wait_inside_sqlite_is_not_blamed_on_the_program(caught):
    async def insert(node):
        database = sqlite3.connect("jobs.db", timeout=0.01)
        with suppress(*caught):
            database.execute("begin immediate")
            await asyncio.sleep(0.001)
            node.disk["done"] = True
        database.close()

    def scenario(world):
        nodes = [world.node(name, insert) for name in "ab"]
        world.at_end(lambda: all(node.disk for node in nodes))

    assert "SQLite" in failure_of(scenario, SimulationUnknown)


async def serves(node):
    await (await asyncio.start_server(print, node.ip, 80)).serve_forever()


async def serves_datagrams(node):
    await asyncio.get_running_loop().create_datagram_endpoint(asyncio.DatagramProtocol, (node.ip, 53))
    await asyncio.Event().wait()


@pytest.mark.parametrize("main", [serves, serves_datagrams, lambda node: asyncio.sleep(3600)])
def test_node_with_a_listening_socket_or_a_timer_is_not_stuck(main):
    result = assert_explored(lambda world: world.node("a", main), samples=0, assume="no-connection")
    assert result.unfinished == ("a",)


def test_udp_client_that_waits_forever_is_unknown():
    async def client(node):
        socket.socket(type=socket.SOCK_DGRAM).sendto(b"query", ("server", 53))
        await asyncio.Event().wait()

    def scenario(world):
        world.node("server", serves_datagrams)
        world.node("client", client, after="server")

    with pytest.raises(SimulationUnknown, match="client"):
        assert_explored(scenario, samples=0)


async def raises(node):
    raise KeyError


def test_exception_of_a_background_task_fails_a_stuck_run():
    async def main(node):
        node.disk["task"] = asyncio.create_task(raises(node))
        await asyncio.sleep(3600)

    assert "KeyError" in failure_of(lambda world: world.node("a", main, finishes=True))


def test_report_names_the_node_that_raises():
    assert "replica7" in failure_of(lambda world: world.node("replica7", raises))


def test_timeline_shows_a_numbered_message_before_a_late_crash():
    def scenario(world):
        async def worker(ask):
            while True:
                done.append(await ask())
                await asyncio.sleep(1)

        numbers = iter(range(100))
        done = []
        polling(lambda: b"job-%d" % next(numbers), worker, world)
        world.at_end(lambda: b"job-7\n" in done)

    assert "job-7" in failure_of(scenario, crash=1, until=9, samples=0).partition("timeline")[2]


def test_reordered_messages_are_named_by_their_content():
    async def client(node):
        for data in (b"vote", b"heartbeat"):
            socket.socket(type=socket.SOCK_DGRAM).sendto(data, ("server", 53))

    async def server(node):
        sock = socket.socket(type=socket.SOCK_DGRAM)
        sock.setblocking(False)
        sock.bind((node.ip, 53))
        first, _ = [await asyncio.get_running_loop().sock_recv(sock, 99) for _ in range(2)]
        assert len(first) == 4

    def scenario(world):
        world.node("server", server)
        world.node("client", client, after="server")

    report = failure_of(scenario, samples=0)
    assert "overtaken by heartbeat" in report
    assert "client>server#1 [vote]" in report


def test_rejection_says_that_a_node_is_down():
    def scenario(world):
        async def standby(node):
            await asyncio.sleep(2)
            node.record(role="follower" if started else "leader", term=1)

        async def primary(node):
            started.append(node)

        started = []
        world.node("primary", primary, restart=True)
        for name in "ab":
            world.node(name, standby)

    assert "primary is down" in failure_of(scenario, crash=1, downtime=9, until=5, samples=0)


def test_replay_is_exact_although_a_library_fills_its_cache(monkeypatch):
    cache = [1]

    async def main(node):
        if not cache:
            cache.append(await asyncio.sleep(1))
        raise KeyError

    def scenario(world):
        world.node("a", main)

    failure_of(scenario)
    cache.clear()
    assert "replayed exactly" in replay_of(monkeypatch, scenario)


class Bank:
    def __init__(self):
        self.total = 4711

    def is_empty(self):
        return not self.total


BANK = Bank()


def asserts_on_a_global():
    unittest.TestCase().assertTrue(BANK.total == 0)  # noqa: PT009


@pytest.mark.parametrize(
    "condition",
    [
        BANK.is_empty,
        partial(Bank.is_empty, BANK),
        lambda: not BANK.total,
        lambda bank=BANK: not bank.total,
        asserts_on_a_global,
    ],
)
def test_failed_condition_shows_the_state_that_it_reads(condition):
    def scenario(world):
        world.node("a", lambda node: asyncio.sleep(1))
        world.at_end(condition)

    assert "total=4711" in failure_of(scenario)
