"""What makes a simulation fail, pass or stay unknown."""

import asyncio
import concurrent.futures
import gc
import itertools
import logging
import os
import queue
import random
import re
import select
import selectors
import signal
import socket
import subprocess
import sys
import threading
import time
from collections import deque
from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass, field, make_dataclass
from datetime import datetime
from functools import partial
from time import monotonic

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from dscheck.testing.assumption_log import collecting
from dscheck.testing.asyncio_simulation import cluster, watchdog
from tests.support.fixtures import discarded_assertions
from tests.support.fixtures.asyncio_systems import explore_node, udp

pytestmark = pytest.mark.second_tier

COUNTER = itertools.count()


def fail_assertion(*_):
    raise AssertionError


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

    with pytest.raises(SimulationUnknown, match=rf"{reason}.*\n  at .*test_verdicts.py:\d+"):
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


@pytest.mark.skipif(sys.version_info < (3, 12), reason="needs eager tasks")
def test_the_exception_of_an_eager_task_is_a_failure():
    async def fail():
        raise ValueError

    async def main(node):
        asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
        node.disk["task"] = asyncio.create_task(fail())

    with pytest.raises(SimulationFailure, match="ValueError"):
        explore_node(main)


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


def test_a_pass_says_if_no_node_listened():
    async def main(node):
        with suppress(OSError):
            await asyncio.open_connection("a", 80)

    assert "connections: all were refused" in str(explore_node(main))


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
    [(lambda: time.monotonic() < 1, None, "waits for the clock"), (lambda: True, 0.01, "does not return")],
)
def test_an_endless_callback_is_unknown(monkeypatch, is_waiting, timeout, reason):
    async def main(node):
        while is_waiting():
            pass

    monkeypatch.setattr(cluster, "MAX_CLOCK_READS", 100)
    monkeypatch.setattr(watchdog, "GRACE_SECONDS", 0.1)
    with pytest.raises(SimulationUnknown, match=rf"{reason}.*\n  at .*test_verdicts.py:\d+"):
        explore_node(main, timeout=timeout)


def test_a_module_imported_during_a_run_gets_the_real_clock_back(monkeypatch):
    async def main(node):
        import sched  # It has `from time import monotonic as _time`.

        assert sched._time() == 0

    monkeypatch.delitem(sys.modules, "sched", raising=False)
    explore_node(main)
    assert sys.modules.pop("sched")._time is time.monotonic


@pytest.mark.parametrize("has_condition", [True, False])
def test_actions_need_a_spec_unless_a_condition_is_checked(has_condition):
    async def main(node):
        node.action("stand")

    def scenario(world):
        world.node("a", main)
        if has_condition:
            world.always(lambda: True)

    with nullcontext() if has_condition else pytest.raises(SimulationUnknown, match="name a spec"):
        assert_explored(scenario, samples=0)


def test_a_pass_lists_the_logged_exceptions():
    assert "caught and logged: KeyError at" in str(explore_node(partial(log_exception, KeyError)))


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


@pytest.mark.parametrize(
    "claims",
    [
        [{"role": "leader", "group": 1}, {"role": "leader", "group": 2}],
        [{"role": "leader", "shard": 1}, {"role": "leader", "shard": 2}],
        [{"lock": "L", "hold": True}, {"lock": "L"}],
        [{"lock": "L", "hold": True}, {"lock": "L", "hold": False, "observes": True}],
        [{"lock": None, "hold": None, "vars": {"lock": "L", "hold": True}}],
        [{"role": "leader", "shard": shard, "vars": {"group": 3}} for shard in (1, 2)],
    ],
)
def test_a_crash_ends_all_leaderships_and_locks_of_its_node(claims):
    def scenario(world):
        restarted = asyncio.Event()

        async def first(node):
            if node.disk.get("has_started"):
                restarted.set()
                return
            node.disk["has_started"] = True
            for claim in claims:
                node.record(**claim)

        async def second(node):
            await restarted.wait()
            for claim in claims:
                node.record(**claim)

        world.node("a", first, restart=True)
        world.node("b", second)

    assert not assert_explored(scenario, crash=1, samples=0).unfinished


@pytest.mark.parametrize("is_found", [False, True])
def test_a_recorded_object_without_equality_equals_itself(is_found):
    class Job:
        def __repr__(self):
            return "Job"

    async def main(node):
        job = Job()
        await node.operation("add", job, asyncio.sleep(0))
        await node.operation("contains", job, asyncio.sleep(0, is_found))

    with nullcontext() if is_found else pytest.raises(SimulationFailure, match="linearizability"):
        assert "`Job`, which has no `__eq__`" in str(explore_node(main, model="set"))


@pytest.mark.parametrize("holders", ["a", "ab"])
def test_a_sole_lock_holder_passes_but_a_lock_per_node_is_unknown(holders):
    async def main(node):
        if node.name in holders:
            node.record(lock=node.name, hold=True)
            node.record(lock=node.name, hold=False)

    with pytest.raises(SimulationUnknown, match="the same lock") if holders == "ab" else nullcontext():
        assert_explored(lambda world: [world.node(name, main) for name in "ab"], samples=2)


def test_a_lock_per_node_in_variables_is_unknown():
    with pytest.raises(SimulationUnknown, match="the same lock"):
        explore_events({name: [{"vars": {"lock": name, "hold": True}}] for name in "ab"}, bound=0)


TICKETS = """protocol Tickets
message Want, Ticket(n: 0..2)
process Desk:
    durable var last: 0..2 = 0
    on Want from guest:
        last += 1
        send Ticket(last) to guest
process Guest[2]:
    on start:
        send Want to Desk
    on Ticket(n):
        pass
faults:
    crash up to 1 of Desk
    recover up to 1 of Desk
"""


def tickets(variant, world):
    async def desk(node):
        store = {} if variant == "volatile" else node.disk

        async def serve(reader, writer):
            await reader.readline()
            number = store["last"] = store.get("last", 0) + 1
            writer.write(b"Tick")
            await asyncio.to_thread(int)
            writer.write(b"et %d\n" % number)
            writer.close()

        await asyncio.start_server(serve, node.ip, 80)

    async def guest(start, node):
        await asyncio.sleep(start)
        with suppress(ConnectionError):
            reader, writer = await asyncio.open_connection("Desk", 80)
            writer.write(b"Want\n")
            await reader.readline()

    def describe(data):
        name, *numbers = data.decode().split()
        return {"message": name, "args": {"number" if variant == "misspelt" else "n": int(n) for n in numbers}}

    world.node("Desk", desk, restart=True)
    for index in range(2):
        world.node(f"Guest[{index}]", partial(guest, index + 1), finishes=True)
    world.describe = (lambda data: None) if variant == "silent" else describe
    if variant != "unframed":
        world.frame = lambda data: data.find(b"\n") + 1


@pytest.mark.parametrize(
    ("variant", "error", "phrase"),
    [
        ("durable", None, ""),
        ("volatile", SimulationFailure, "crash Desk"),
        ("unframed", SimulationUnknown, "world.frame"),
        ("silent", SimulationUnknown, "conformance had nothing to check"),
        ("misspelt", SimulationUnknown, "`number`"),
    ],
)
def test_tcp_and_crashes_against_a_spec(tmp_path, variant, error, phrase):
    (tmp_path / "tickets.dsc").write_text(TICKETS)
    with pytest.raises(error, match=phrase) if error else nullcontext():
        assert_explored(partial(tickets, variant), "tickets.dsc", crash=1, split=1, delay=1, samples=40)


@dataclass(frozen=True)
class Document:
    body: int = field(repr=False)


@pytest.mark.parametrize("kind", [Document, type("CannotBePickled", (Document,), {})])
def test_runs_whose_values_print_alike_are_checked_separately(kind):
    def scenario(world):
        stored = [kind(1)]

        async def client(node):
            value = stored[0]
            await node.operation("write", kind(1), asyncio.sleep(0))
            await node.operation("read", None, asyncio.sleep(0, value))

        async def corrupt(node):
            stored[0] = kind(2)

        world.node("client", client)
        world.node("disk", corrupt)

    with pytest.raises(SimulationFailure, match="rejected by linearizability"):
        assert_explored(scenario, samples=0)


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


COUNTING = """protocol Counting
const LIMIT = 2
process Counter:
    var n: 0..3 = 0
    action add when n < LIMIT:
        n += 1
invariant small: Counter.n <= LIMIT
check sweep: LIMIT in 2..3 expect holds
"""
LEADER = {"role": "leader", "term": 2}
ADDITION = [{"kind": "invoke", "f": "add"}, {"kind": "ok", "f": "add"}]


def explore_records(records, **options):
    async def main(node):
        for fields in records:
            node.record(**fields)

    return assert_explored(lambda world: world.node("Counter", main), samples=0, **options)


@pytest.mark.parametrize(
    ("records", "options", "note"),
    [
        ([LEADER, {"rol": "leader", "term": 3}], {}, "No check reads `rol`"),
        ([LEADER, {"role": "coordinator", "term": 3}], {}, "not a leader's: coordinator"),
        ([LEADER, {"action": "add", "vars": {"n": 3}}], {}, "unchecked in some run: `action`, `vars`"),
        (
            [{"action": "add"}, {"kind": "recv", "vars": {"n": 3}}],
            {"spec": "counting.dsc"},
            "in some run: `kind`, `vars`",
        ),
        ([LEADER, {"kind": "recv", "msg": "never sent"}], {}, "a recv, but left unchecked in some run: `kind`, `msg`"),
        ([LEADER, {"kind": "recv", "msg": "request#2"}], {}, "a recv, but left unchecked in some run: `kind`, `msg`"),
        ([LEADER, {"kind": "send", "msg": "request#1", "args": {"n": 1}}], {}, "in some run: `args`, `kind`, `msg`"),
        ([LEADER, {"kind": "send", "vc": {"Counter": 3}}], {}, "unchecked in some run: `kind`, `vc`"),
        ([{"action": "add"}], {"spec": "counting.dsc", "check": "sweep"}, "Only its first member"),
        (ADDITION, {"model": "counting.dsc"}, "not checked along a history: `small`"),
    ],
)
def test_a_pass_states_what_the_trace_checks_left_unchecked(tmp_path, records, options, note):
    (tmp_path / "counting.dsc").write_text(COUNTING)
    with collecting() as logged:
        result = explore_records(records, **options)
    (text,) = (line for line in logged if note in line)
    assert text in result.notes


def explore_reordered(usual, reordered, **options):
    """Explore nodes that record the events `usual`, or `reordered` in the runs in which `Idle` starts first."""

    def scenario(world):
        started = []

        async def main(node):
            started.append(node.name)
            for fields in [usual, reordered][started[0] == "Idle"] if node.name == "Counter" else ():
                node.record(**fields)

        world.node("Counter", main)
        world.node("Idle", main)

    return assert_explored(scenario, samples=0, **options)


@pytest.mark.parametrize(
    ("event", "error", "reason"),
    [({"n": 3}, SimulationUnknown, "`n` as `vars.n`"), ({"action": "recover"}, SimulationUnknown, "only `recover`")],
)
def test_a_run_without_sends_and_actions_must_conform_too(tmp_path, event, error, reason):
    (tmp_path / "counting.dsc").write_text(COUNTING)
    with pytest.raises(error, match=reason):
        explore_reordered([{"action": "add"}], [event], spec="counting.dsc", checks="conformance")


@pytest.mark.parametrize(
    ("usual", "reordered", "reason"),
    [
        (LEADER, [{"role": "follower", "reported_leader": "Idle"}], "when Idle led"),
        ({"lock": "L", "hold": True}, [{"lock": "L", "hold": False}, {"lock": "M"}], "never with `hold`"),
    ],
)
def test_a_run_with_nothing_to_check_is_unknown_if_it_has_another_omission(usual, reordered, reason):
    with pytest.raises(SimulationUnknown, match=f"(?s)undecided.*{reason}"):
        explore_reordered([usual], reordered)


def test_a_pass_says_if_a_check_had_nothing_to_examine_in_some_run():
    result = explore_reordered([LEADER], [{"role": "follower", "term": 2}])
    assert "note: single-leader had nothing to check in some run: No role was recognised" in str(result)


def test_a_field_may_be_called_host():
    assert "No check reads `host`" in str(explore_records([{**LEADER, "host": "x"}]))


@pytest.mark.parametrize("kind", ["send", "recv"])
def test_a_term_that_is_recorded_with_a_message_may_not_decrease(kind):
    with pytest.raises(SimulationFailure, match="single-leader"):
        explore_records([LEADER, {"kind": kind, "msg": "m", "peer": "Counter", "term": 1}])


def test_a_pass_names_the_fields_of_a_send_that_no_check_reads():
    async def main(node):
        node.record(role="leader", term=1)
        node.record(kind="send", msg="m", peer=node.name, epoch=3)

    assert "left unchecked in some run: `epoch`" in str(explore_node(main))


def clocked_nodes(sender, receiver):
    """Return a scenario in which `a` records events and sends a datagram, on which `b` records events."""

    async def send(node):
        await asyncio.sleep(1)
        for fields in sender:
            node.record(**fields)
        (await udp(None))("b", "hello")

    async def receive(node):
        async def handle(*_):
            for fields in receiver:
                node.record(**fields)

        await udp(handle)

    return lambda world: (world.node("a", send), world.node("b", receive))


@pytest.mark.parametrize(("name", "early", "late"), [("vc", {"a": 1}, {"b": 1}), ("lc", 5, 1), ("hlc", [5, 0], [1, 0])])
def test_the_clocks_of_recorded_messages_are_checked_and_other_messages_are_noted(name, early, late):
    result = assert_explored(clocked_nodes([{name: early}], [{name: late}]), samples=0)
    assert "clocks are not compared with the simulated messages" in str(result)
    send, receive = ({"kind": kind, "msg": "m"} for kind in ("send", "recv"))
    with pytest.raises(SimulationFailure, match="causality"):
        assert_explored(clocked_nodes([{**send, name: early}], [{**receive, name: late}]), samples=0)


@pytest.mark.parametrize("of_send", [{"vc": {"a": 2}}, {}])
def test_correct_clocks_may_count_recorded_messages(of_send):
    sender = [{"vc": {"a": 1}}, {"kind": "send", "msg": "m", **of_send}]
    known = {"a": 1 + len(of_send)}
    receiver = [{"kind": "recv", "msg": "m", "vc": {**known, "b": 1}}, {"vc": {**known, "b": 2}}]
    result = assert_explored(clocked_nodes(sender, receiver), samples=0)
    assert "causality" in result.checks
    assert "left unchecked" not in str(result)


def test_a_run_is_unknown_if_its_history_confuses_two_values():
    async def main(node):
        await node.operation("write", make_dataclass("Done", [])(), asyncio.sleep(0))
        await node.operation("read", None, asyncio.sleep(0, make_dataclass("Pending", [])()))

    with pytest.raises(SimulationUnknown, match=r"Done\(\) and Pending\(\)"):
        explore_node(main)


class Token:
    def __repr__(self):
        return "Token"


@pytest.mark.parametrize("is_same", [True, False])
def test_an_initial_object_without_equality_equals_only_itself(is_same):
    initial = Token()

    async def main(node):
        await node.operation("read", None, asyncio.sleep(0, initial if is_same else Token()))

    with nullcontext() if is_same else pytest.raises(SimulationFailure, match="linearizability"):
        explore_node(main, initial=initial)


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


def test_a_stuck_node_is_named_even_if_only_some_runs_have_it():
    def scenario(world):
        async def main(node):
            try:
                await asyncio.wait_for(asyncio.to_thread(int), 1)
            except TimeoutError:
                world.node("spare", lambda node: asyncio.Event().wait())

        world.node("a", main)

    assert assert_explored(scenario, delay=2, samples=0).unfinished == ("spare",)


def explore_record(tmp_path, fields, **options):
    async def main(node):
        node.action("step")
        node.record(action="step", **fields)

    spec = tmp_path / "count.dsc"
    spec.write_text("protocol Count\nprocess A:\n    var n: 0..2 = 0\n    action step when n < 2:\n        n += 1\n")
    return assert_explored(lambda world: world.node("A", main), spec, samples=0, **options)


def test_conformance_alone_reports_the_fields_that_it_does_not_read(tmp_path):
    with pytest.raises(SimulationUnknown, match="`Vars`, which is not read as `vars`"):
        explore_record(tmp_path, {"Vars": {"n": 0}}, checks="conformance")
    assert "No check reads `var`" in str(explore_record(tmp_path, {"var": {"n": 0}}, checks="conformance"))


def test_values_before_a_step_need_no_other_check(tmp_path):
    assert explore_record(tmp_path, {"vars_before": {"n": 1}}).checks == ("conformance",)


def test_a_recorded_header_does_not_hide_later_events(tmp_path):
    with pytest.raises(ValueError, match="not the header of a trace"):
        explore_record(tmp_path, {"format": "dscheck-trace/1"})


def test_a_pass_says_that_the_operations_of_a_fault_injector_are_not_checked():
    def scenario(world):
        world.node("a", lambda node: node.operation("read", None, asyncio.sleep(0, 1)))
        world.node("nemesis", lambda node: node.operation("cas", [7, 8], asyncio.sleep(0, True)))

    assert "`nemesis` is taken for a fault injector" in str(assert_explored(scenario, initial=1, samples=0))


def explore_events(events, spec=None, **options):
    """Let each node record its events, one per second."""

    async def main(node):
        for event in events[node.name]:
            node.record(**event)
            await asyncio.sleep(1)

    def scenario(world):
        for name in events:
            world.node(name, main, restart=True)

    return assert_explored(scenario, spec, samples=0, **options)


@pytest.mark.parametrize("kind", ["send", "recv"])
@pytest.mark.parametrize(
    ("first", "second", "error"),
    [
        (LEADER, {"vars": LEADER}, SimulationFailure),
        ({"lock": "L", "hold": True}, {"vars": {"lock": "L", "hold": True}}, SimulationFailure),
        (LEADER, {"vars_before": LEADER}, (SimulationFailure, SimulationUnknown)),
        (LEADER, {"Role": "leader", "Term": 2}, SimulationUnknown),
        ({"lock": "L", "hold": True}, {"observes": True, "vars": {"lock": "L", "hold": False}}, None),
        ({"kind": "send"}, {"vars": {"term": 1, "x": 1}, "seq": 5, "lc": 3}, None),
    ],
)
def test_the_variables_of_a_recorded_message_can_claim_a_role_or_a_lock(kind, first, second, error):
    with pytest.raises(error) if error else nullcontext():
        explore_events({"a": [first], "b": [{"kind": kind, "msg": "m", **second}]}, bound=0)


def test_a_crash_releases_a_lock_that_is_recorded_in_variables():
    events = [{"vars": {"lock": "L", "hold": hold}} for hold in (True, False)]
    assert explore_events({"a": events}, crash=1).checks == ("mutual-exclusion",)


@pytest.mark.parametrize(
    "events",
    [
        [{"lock": "L", "hold": False, "observes": True}],
        [{"kind": "invoke", "f": "release"}, {"kind": "fail", "f": "release", "lock": "L", "hold": False}],
    ],
)
def test_a_crash_ends_a_lock_after_an_event_that_releases_nothing(events):
    async def main(node):
        is_restart = node.disk.get("has_started")
        node.disk["has_started"] = True
        for event in [{"lock": "L", "hold": False}] if is_restart else [{"lock": "L", "hold": True}, *events]:
            node.record(**event)
        await asyncio.sleep(1)

    with pytest.raises(SimulationFailure, match="which it does not hold"):
        assert_explored(lambda world: world.node("a", main, restart=True), checks="mutual-exclusion", crash=1)


WIN = """protocol Win
process A:
    var role: follower | leader = follower
    action win when role == follower:
        role = leader
faults:
    crash up to 1 of A
    recover up to 1 of A
"""


def test_the_end_of_a_role_in_a_crash_is_no_step_of_the_spec(tmp_path):
    spec = tmp_path / "win.dsc"
    spec.write_text(WIN)
    result = explore_events({"A": [{"action": "win", **LEADER}]}, spec, crash=1)
    assert result.checks == ("conformance", "single-leader")


def test_a_pass_says_that_an_event_names_another_node():
    assert "record(node=" in str(explore_events({name: [{**LEADER, "node": "x"}] for name in "ab"}, bound=0))


def test_a_node_needs_a_string_as_its_name():
    with pytest.raises(TypeError, match="pass '1'"):
        explore_events({1: []})


def test_a_pass_says_that_the_arguments_of_a_recorded_send_need_a_spec():
    result = explore_events({"a": [LEADER], "b": [{"kind": "send", "args": LEADER}]}, bound=0)
    assert "left unchecked in some run: `args`" in str(result)


def test_the_verdict_of_conformance_is_not_reused_for_the_other_checks(tmp_path):
    spec = tmp_path / "tick.dsc"
    spec.write_text("protocol Tick\nprocess A:\n    var n: 0..1 = 0\n    action tick:\n        n = 1\n")

    async def main(node):
        if time.time() == 1_700_000_000:  # Only a skewed clock leads to the operations.
            node.record(action="tick", **LEADER)
            return
        for kind, f, value in [("invoke", "write", 1), ("ok", "write", 1), ("invoke", "read", None), ("ok", "read", 2)]:
            node.record(kind=kind, f=f, value=value, msg=None)

    with pytest.raises(SimulationFailure, match="rejected by linearizability"):
        assert_explored(lambda world: world.node("A", main), spec, skew=1, samples=0)


@pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="the loop's iterations depend on the version of Python")
@pytest.mark.parametrize(
    ("has_spec", "events", "digest"),
    [
        (
            True,
            [{"action": "win", **LEADER}],
            "c544189a5d6f1da34f9caebabcde45320e229f76ad686d7d3fd5e8b485a5dcc0",
        ),
        (
            True,
            [{"action": "win", "lock": "L", "hold": True}],
            "d178d8047972dc67d681723ca80bce99fa5a082605598f13c049c46b8d7a53c8",
        ),
        (
            False,
            [{**LEADER, "group": "x"}, {**LEADER, "group": "y"}, {"vars": {"lock": "L", "hold": True}}],
            "f24c1b3069c0c08cf183271de70262ec6e45f63a70debae26c5b4fcc566a0704",
        ),
    ],
)
def test_a_released_schedule_with_a_crash_replays_exactly(tmp_path, monkeypatch, has_spec, events, digest):
    async def main(node):
        assert not node.disk
        node.disk["started"] = True
        for event in events:
            node.record(**event)
        await asyncio.sleep(1)

    spec = tmp_path / "win.dsc"
    spec.write_text(WIN)
    deviations = '[[[["wait", ""], 1], ["crash", "A"]]]'
    saved = tmp_path / "old.schedule"
    saved.write_text(f'{{"format": "dscheck-schedule/1", "seed": 0, "deviations": {deviations}, "digest": "{digest}"}}')
    monkeypatch.setenv("DSCHECK_REPLAY", str(saved))
    with pytest.raises(SimulationFailure, match="replayed exactly"):
        assert_explored(lambda world: world.node("A", main, restart=True), spec if has_spec else None, crash=1)


def operation(function, argument, result=None):
    return [{"kind": "invoke", "f": function, "value": argument}, {"kind": "ok", "f": function, "value": result}]


@pytest.mark.parametrize(
    ("update", "good", "bad", "options", "check"),
    [
        (("write", 1), 0, 2, {"initial": 0, "checks": "sequential-consistency"}, "sequential-consistency"),
        (("write", 1), 1, 2, {"model": "register", "checks": "sequential-consistency"}, "sequential-consistency"),
        (("transfer", {"from": 0, "to": 1, "amount": 1}), {0: 4, 1: 6}, {0: 5}, {"initial": {0: 5, 1: 5}}, "workload"),
    ],
)
def test_any_check_of_operations_can_use_the_model_and_the_initial_value(update, good, bad, options, check):
    def explore(result):
        return explore_events({"a": operation(*update), "b": operation("read", None, result)}, **options)

    assert explore(good).checks == (check,)
    with pytest.raises(SimulationFailure, match=f"rejected by {check}"):
        explore(bad)


@pytest.mark.parametrize("options", [{"initial": 0}, {"model": "register"}])
def test_a_model_or_an_initial_value_needs_operations(options):
    with pytest.raises(SimulationUnknown, match="linearizability had nothing to check"):
        explore_events({"a": [LEADER]}, **options)


def test_the_initial_value_of_operations_is_no_variable_of_the_spec(tmp_path):
    def explore(result):
        return explore_events({"A": [{"action": "win"}, *operation("read", None, result)]}, spec, initial=5)

    spec = tmp_path / "win.dsc"
    spec.write_text(WIN)
    assert explore(5).checks == ("conformance", "linearizability")
    with pytest.raises(SimulationFailure, match="rejected by linearizability"):
        explore(6)


def test_a_field_for_another_check_may_also_be_a_variable_of_the_spec(tmp_path):
    (spec := tmp_path / "win.dsc").write_text(WIN.replace("    action", "    var term: 0..2? = 2\n    action", 1))
    result = explore_events({"A": [{"action": "win", "vars": {"term": 2}}, LEADER]}, spec)
    assert result.checks == ("conformance", "single-leader")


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


HOLDS, RELEASES = ({"lock": "L", "hold": hold} for hold in (True, False))
PAIR = """protocol Pair
process N[2]:
    var role: follower | leader = follower
    var hold: bool = false
    var lock: L | M = L
    action flip:
        role = leader if role == follower else follower
        hold = not hold
faults:
    crash up to 1 of N
    recover up to 1 of N
"""


def explore_pair(tmp_path, first, second, **options):
    """Let two nodes record the events that `first` and `second` return, one per second, and none after a crash."""

    async def main(events, node):
        is_restarted, node.disk["started"] = bool(node.disk), True
        for event in () if is_restarted else events():
            if event:
                node.record(**event)
            await asyncio.sleep(1)

    def scenario(world):
        world.node("N[0]", partial(main, first), restart=True)
        world.node("N[1]", partial(main, second))

    (tmp_path / "pair.dsc").write_text(PAIR)
    return assert_explored(scenario, tmp_path / "pair.dsc", samples=0, **options)


@pytest.mark.parametrize(("begin", "end"), [({"role": "leader"}, {"role": "follower"}), (HOLDS, RELEASES)])
@pytest.mark.parametrize("others", [[], [*operation("write", 1, 1), *operation("read", None, 1)]])
def test_a_crash_ends_a_role_or_a_lock_in_the_variables_of_a_spec(tmp_path, begin, end, others):
    turn = [{"action": "flip", "vars": variables} for variables in (begin, end)]
    result = explore_pair(tmp_path, lambda: turn, lambda: [None, None, *turn, *others], crash=1)
    assert len(result.checks) == (3 if others else 1)
    assert "Recorded on" not in str(result)
    assert "there is no spec" not in str(result)


@pytest.mark.parametrize(("check", "claim"), [("single-leader", {"role": "leader"}), ("mutual-exclusion", HOLDS)])
def test_a_named_check_reads_the_variables_of_a_spec_in_every_run(tmp_path, check, claim):
    flip = [{"action": "flip", "vars": claim}]

    def second():
        return operation("read", None, None) if time.time() == 1_700_000_000 else flip

    with pytest.raises(SimulationFailure, match=f"rejected by {check}") as failure:
        explore_pair(tmp_path, lambda: flip, second, skew=1, checks=check)
    assert "(run:2)" in str(failure.value)  # the reason, which cites the events


TERMS = """protocol Terms
process N:
    var term: 0..2 = 0
    var reported_leader: a | b = a
    action change(next in 1..2, leader in {a, b}):
        term = next
        reported_leader = leader
"""


def explore_terms(tmp_path, states, **options):
    """Record a leader if the clock is exact, and otherwise only steps of the spec with the variables `states`."""

    async def main(node):
        if time.time() == 1_700_000_000:
            node.record(role="leader", term=1)
            return
        for state in states:
            node.record(action="change", vars=state)

    (tmp_path / "terms.dsc").write_text(TERMS)
    return assert_explored(lambda world: world.node("N", main), tmp_path / "terms.dsc", skew=1, samples=0, **options)


@pytest.mark.parametrize("states", [[{"term": 2}, {"term": 1}], [{"term": 1, "reported_leader": one} for one in "ab"]])
def test_terms_in_the_variables_of_a_spec_are_checked_or_noted_in_a_run_without_roles(tmp_path, states):
    with pytest.raises(SimulationFailure, match="rejected by single-leader"):
        explore_terms(tmp_path, states, checks="single-leader")
    assert re.search("compared only with the spec in some run: .*`vars.term`", str(explore_terms(tmp_path, states)))
    assert "single-leader" in explore_terms(tmp_path, states[:1], checks="single-leader").checks


PING_TO_SELF = """protocol Pings
message Ping
process Counter:
    action go:
        send Ping to self
    on Ping:
        pass
"""


@pytest.mark.parametrize("fields", [{}, {"seq": 9}, {"ts": 1}, {"ts": 1, "ts_err": 1}])
def test_a_pass_states_that_a_spec_does_not_check_the_time_or_number_of_a_send(tmp_path, fields):
    (tmp_path / "ping.dsc").write_text(PING_TO_SELF)
    send = {"kind": "send", "message": "Ping", "peer": "Counter", **fields}
    result = explore_records([{"action": "go", "ts": 9, "ts_err": 1}, send], spec=tmp_path / "ping.dsc")
    assert "clock-bounds" in result.checks
    assert ("a send, but left unchecked" in str(result)) == bool(fields)
    assert all(f"`{name}`" in str(result) for name in fields)


def test_a_pass_states_the_length_of_a_cut_even_if_it_is_zero():
    assert "cut_for=0" in str(explore_records([], cut=1, cut_for=0))
