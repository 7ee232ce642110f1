"""One small program for each reason why a simulation fails, is unknown, is refused or qualifies its pass.

They share a module, because the first simulation of each module searches the whole heap.
"""

import asyncio
import itertools
import logging
import math
import os
import select
import socket
import sys
import threading
import time
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import closing, nullcontext, suppress
from functools import partial
from pathlib import Path

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from dscheck.testing.asyncio_simulation import exploration
from tests.support.fixtures.asyncio_systems import explore_node, udp
from tests.support.fixtures.recording_nodes import (
    LEADER,
    explore_events,
    explore_records,
    explore_reordered,
    fail_assertion,
    operation,
)

linux = pytest.mark.skipif(sys.platform != "linux", reason="the simulated sockets follow Linux")


def test_a_search_installs_the_replacements():
    with pytest.raises(SimulationUnknown, match="real clock"):
        explore(calling(time.process_time))


@pytest.fixture(scope="module")
def patched_once():
    """Install the replacements for all remaining tests. That takes longer than a small search."""
    with exploration.patched(), pytest.MonkeyPatch.context() as patch:
        patch.setattr(exploration, "patched", nullcontext)
        yield


def cases(table):
    """Parametrize a test with the named rows of a table."""
    return lambda test: pytest.mark.usefixtures("patched_once")(
        pytest.mark.parametrize("row", table.values(), ids=list(table))(test)
    )


def explore(*mains, always=None, at_end=None, describe=None, frame=None, node=None, **options):
    """Explore the nodes `a`, `b` and so on. `node` has further keywords of `world.node`."""

    def scenario(world):
        for name, main in zip("abc", mains, strict=False):
            world.node(name, main, **node or {})
        world.describe, world.frame = describe, frame
        if always:
            world.always(always)
        if at_end:
            world.at_end(at_end)

    return assert_explored(scenario, **{"samples": 0, **options})


def calling(function):
    """Return a main function that calls a function, and awaits a result that is awaitable."""

    async def main(node):
        if hasattr(result := function(), "__await__"):
            await result

    return main


def loop():
    return asyncio.get_running_loop()


def datagram_socket():
    return socket.socket(type=socket.SOCK_DGRAM)


async def idle(node):
    await asyncio.sleep(1)


async def wait_forever(node):
    await asyncio.Event().wait()


async def throw(error):
    raise error


async def greet(node):
    """Send the node itself a datagram."""
    send = await udp(lambda *_: asyncio.sleep(0))
    send(node.name, "Hello")


async def stream(node):
    """Send the node itself bytes over TCP."""
    await asyncio.start_server(lambda reader, _: reader.read(), node.ip, 80)
    _, node.disk["writer"] = await asyncio.open_connection(node.ip, 80)
    node.disk["writer"].write(b"Hello")


async def connect_in_vain(node):
    with suppress(ConnectionError):
        await asyncio.open_connection(node.ip, 81)


async def listen(node):
    await asyncio.start_server(fail_assertion, node.ip, 80)


# --- Failures ---


async def keep_failed_task(node):
    node.disk["task"] = asyncio.create_task(throw(ValueError()))


async def keep_failed_task_until_the_end(node):
    await keep_failed_task(node)
    await asyncio.sleep(1000)


async def cancel_failed_task(node):
    await keep_failed_task(node)
    await asyncio.sleep(1)
    node.disk["task"].cancel()


def keeping(start):
    async def main(node):
        node.disk["future"] = start()

    return main


async def swallow_assertion(node):
    with suppress(Exception):
        fail_assertion()


def swallow_assertion_in_condition():
    with suppress(Exception):
        fail_assertion()
    return True


async def swallow_assertion_and_spin(node):
    await swallow_assertion(node)
    await spin(node)


async def spin(node):
    while True:
        await asyncio.sleep(0)


async def log_exception(error, node):
    try:
        raise error
    except Exception:
        logging.getLogger("server").exception("a handler failed")


def discarding(error):
    return calling(lambda: asyncio.gather(throw(error()), return_exceptions=True))


def assert_or_return_none():
    assert time
    return {}.get("leader")


class Awaitable:
    def __await__(self):
        yield


FAILURES = {
    "exception in main": (calling(lambda: throw(ValueError())), {}, "ValueError"),
    "exception in a callback": (calling(lambda: loop().call_soon(int, "x")), {}, "ValueError"),
    "unretrieved task": (keep_failed_task, {}, "ValueError"),
    "unretrieved at until": (keep_failed_task_until_the_end, {}, "ValueError"),
    "cancelled after its failure": (cancel_failed_task, {}, "ValueError"),
    "unretrieved job": (keeping(lambda: loop().run_in_executor(None, int, "x")), {}, "ValueError"),
    "unretrieved gather": (keeping(lambda: asyncio.gather(throw(ValueError()))), {}, "ValueError"),
    "unretrieved shield": (keeping(lambda: asyncio.shield(throw(ValueError()))), {}, "ValueError"),
    "cancelled job": (calling(lambda: loop().run_in_executor(None, fail_assertion).cancel()), {}, "AssertionError"),
    "assertion in a result": (discarding(AssertionError), {}, "AssertionError"),
    "skip in a result": (discarding(pytest.skip.Exception), {}, "Skipped"),
    "swallowed assertion": (swallow_assertion, {}, "AssertionError"),
    "swallowed before a busy loop": (swallow_assertion_and_spin, {"max_steps": 5}, "AssertionError"),
    "swallowed in a condition": (idle, {"at_end": swallow_assertion_in_condition}, "AssertionError"),
    "logged assertion": (partial(log_exception, AssertionError), {}, "AssertionError"),
    "deadlock": (wait_forever, {"node": {"finishes": True}}, "deadlock"),
    "false invariant": (idle, {"always": lambda: False}, "invariant"),
    "false final condition": (idle, {"at_end": list}, "final condition"),
    "condition without a result": (idle, {"always": lambda: None}, "returned None"),
    "None beside an assertion": (idle, {"always": assert_or_return_none}, "returned None"),
    "condition returns a function": (idle, {"always": lambda: bool}, "must return a Boolean"),
    "condition returns an iterator": (idle, {"always": lambda: iter([False])}, "must return a Boolean"),
    "condition returns an awaitable": (idle, {"always": Awaitable}, "must return a Boolean"),
    "condition returns a pair": (idle, {"always": lambda: (False, "why")}, "must return a Boolean"),
    "condition returns a dict": (idle, {"always": lambda: {"a": False}}, "must return a Boolean"),
    "false only at until": (
        calling(lambda: asyncio.sleep(1000)),
        {"at_end": lambda: time.monotonic() < 60},
        "final condition",
    ),
}


@cases(FAILURES)
def test_a_faulty_node_fails(row):
    main, options, phrase = row
    with pytest.raises(SimulationFailure, match=phrase):
        explore(main, **options)


# --- Faults ---


async def receive_once(node):
    async def receive(_, text):
        received.append(text)

    received = []
    send = await udp(receive)
    send(node.name, "x")
    await asyncio.sleep(1)
    assert received == ["x"]


async def receive_from_peer(node):
    async def receive(_, text):
        received.append(text)

    received = []
    send = await udp(receive)
    await asyncio.sleep(1)
    send({"a": "b", "b": "a"}[node.name], "x")
    await asyncio.sleep(1)
    assert received


async def read_whole_write(node):
    async def serve(reader, _):
        assert await reader.read(5) == b"Hello"

    await asyncio.start_server(serve, node.ip, 80)
    _, node.disk["writer"] = await asyncio.open_connection(node.ip, 80)
    node.disk["writer"].write(b"Hello")


async def start_once(node):
    assert not node.disk
    node.disk["started"] = True
    await asyncio.sleep(1)


async def restart_at_once(node):
    assert time.time() - node.disk.setdefault("start", time.time()) < 3
    await asyncio.sleep(1)


async def sleep_exactly(node):
    start = time.time()
    await asyncio.sleep(1)
    assert time.time() - start < 1.5


async def trust_the_clock(node):
    assert time.time() % 1 == 0


RESTARTS = {"node": {"restart": True}, "crash": 1}
FAULTS = {
    "loss": ([receive_once], {"loss": 1}),
    "duplicate": ([receive_once], {"duplicate": 1}),
    "delay": ([receive_once], {"delay": 2}),
    "cut": ([receive_from_peer] * 2, {"cut": 1, "cut_for": 5}),
    "split": ([read_whole_write], {"split": 1}),
    "reset": ([read_whole_write], {"reset": 1}),
    "crash": ([start_once], RESTARTS),
    "downtime": ([restart_at_once], {**RESTARTS, "downtime": 5}),
    "pause": ([sleep_exactly], {"pause": 1}),
    "skew": ([trust_the_clock], {"skew": 0.25}),
}


@cases(FAULTS)
def test_a_fault_is_injected(row):
    mains, options = row
    with pytest.raises(SimulationFailure):
        explore(*mains, **options)


@pytest.mark.second_tier
@cases(FAULTS)
def test_the_same_nodes_pass_without_the_fault(row):
    mains, options = row
    assert explore(*mains, **options, bound=0).runs == 1


# --- Unknown results ---


def bind_twice():
    for sock in (datagram_socket(), datagram_socket()):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.bind(("a", 1))


def connect_twice():
    sock = socket.socket()
    sock.setblocking(False)
    for _ in range(2):
        with suppress(BlockingIOError):
            sock.connect(("a", 1))


def shut_down_listener():
    sock = socket.socket()
    sock.listen()
    sock.shutdown(socket.SHUT_RDWR)


def shut_down_busy_executor():
    with ThreadPoolExecutor() as executor:
        loop().run_in_executor(executor, int)


ESCAPES = {
    "thread": (lambda: threading.Thread().start(), "a thread"),
    "blocking sleep": (lambda: time.sleep(0.001), "time.sleep"),
    "real socket": (lambda real=socket.socket: real().close(), "a real socket"),
    "real clock": (lambda: time.process_time(), "real clock"),
    "real clock by its id": (lambda: time.clock_gettime(time.CLOCK_PROCESS_CPUTIME_ID), "real clock"),
    "blocking read": (lambda: datagram_socket().recv(1), "a blocking socket"),
    "blocking connect": (lambda: socket.socket().connect(("a", 1)), "a blocking socket"),
    "second connect": (connect_twice, "a second connect"),
    "shutdown of a listener": (shut_down_listener, "shutdown"),
    "shared port": (bind_twice, "share a port"),
    "IPv6 socket": (lambda: socket.socket(socket.AF_INET6), "other than TCP or UDP"),
    "socket flag": (lambda: socket.socket().recv(1, socket.MSG_OOB), "socket flag"),
    "socket option": (lambda: socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 9), "socket option"),
    "read option": (lambda: socket.socket().getsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT), "socket option"),
    "buffer size": (lambda: socket.socket().getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF), "socket option"),
    "cork": (lambda: socket.socket().setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1), "TCP_CORK"),
    "ancillary data": (lambda: datagram_socket().sendmsg([b"x"], [(0, 0, b"")]), "ancillary data"),
    "port 0": (lambda: datagram_socket().connect(("a", 0)), "port 0"),
    "no such node": (lambda: datagram_socket().sendto(b"x", ("b", 1)), "not a node"),
    "read of a descriptor": (lambda: os.read(socket.socket().fileno(), 1), "os.read"),
    "blocking select": (lambda: select.select([], [], [], 0.001), "that blocks"),
    "blocking poll": (lambda: select.poll().poll(1), "that blocks"),
    "IPv6 lookup": (lambda: socket.getaddrinfo("a", 1, socket.AF_INET6), "IPv4"),
    "service name": (lambda: socket.getaddrinfo("a", "http"), "service name"),
    "raw lookup": (lambda: socket.getaddrinfo("a", 1, type=socket.SOCK_RAW), "other than TCP or UDP"),
    "empty host": (lambda: socket.getaddrinfo("", 1), "not portable"),
    "canonical name": (lambda: socket.getaddrinfo("a", 1, flags=socket.AI_CANONNAME), "AI_CANONNAME"),
    "NaN timer": (lambda: loop().call_at(math.nan, int), "NaN"),
    "stopped loop": (lambda: loop().stop(), "stopping the event loop"),
    "custom executor": (lambda: loop().run_in_executor(Executor(), int), "custom executor"),
    "busy executor": (shut_down_busy_executor, "unfinished jobs"),
    "initializer": (lambda: loop().run_in_executor(ThreadPoolExecutor(initializer=len), int), "initializer"),
}


@linux
@cases(ESCAPES)
def test_an_escape_is_unknown_even_if_it_is_swallowed(row):
    action, phrase = row

    async def main(node):
        with suppress(BaseException):
            await calling(action)(node)

    with pytest.raises(SimulationUnknown, match=phrase):
        explore(main)


async def listen_and_miss(node):
    await listen(node)
    await connect_in_vain(node)


async def use_real_clock_if_ahead(node):
    if time.time() % 1 == 0.25:
        time.process_time()


async def use_earlier_node(node):
    node.disk.setdefault("node", node).action("start")
    await asyncio.sleep(1)


async def leave_job_waiting(node):
    lock = threading.Lock()
    lock.acquire()
    node.disk["job"] = loop().run_in_executor(None, lock.acquire)


def use_real_loop():
    with closing(asyncio.new_event_loop()) as real:
        explore(calling(lambda: real.call_later(1, int)))


def sleep_longer_each_time():
    counter = itertools.count()
    explore(calling(lambda: asyncio.sleep(next(counter) / 10)))


async def send_through_localhost(node):
    if node.name == "a":
        await udp(lambda *_: asyncio.sleep(0))
    else:
        await asyncio.sleep(1)
        datagram_socket().sendto(b"x", ("localhost", 7000))


UNKNOWN = {
    "runs differ": (sleep_longer_each_time, "two different runs"),
    "busy loop": (lambda: explore(spin, max_steps=5), "busy loop"),
    "timeout": (lambda: explore(idle, timeout=1e-9), "timeout expired"),
    "unfinished at until": (lambda: explore(idle, node={"finishes": True}, until=0.5), "raise `until`"),
    "no delivery": (lambda: explore(calling(lambda: datagram_socket().sendto(b"x", ("a", 1)))), "no run delivered"),
    "no connection": (lambda: explore(listen_and_miss), "no run accepted"),
    "escape in a later run": (lambda: explore(use_real_clock_if_ahead, skew=0.25), "real clock"),
    "node from before a crash": (lambda: explore(use_earlier_node, always=lambda: True, **RESTARTS), "before a crash"),
    "job waits forever": (lambda: explore(leave_job_waiting), "waits forever"),
    "real loop": (use_real_loop, "created outside"),
    "localhost of another node": (lambda: explore(*[send_through_localhost] * 2), "through localhost"),
    "socket in the scenario": (lambda: assert_explored(lambda _: socket.socket()), "outside a node"),
    "host name in a condition": (lambda: explore(idle, idle, always=lambda: socket.gethostname()), "host name"),
    "incomplete frame": (lambda: explore(stream, frame=lambda _: 9), "no complete message"),
    "decoder raises": (lambda: explore(greet, describe=int), "raises ValueError"),
    "decoder returns a string": (lambda: explore(greet, describe=bytes.decode), "maps to"),
    "decoder omits the name": (lambda: explore(greet, describe=lambda _: {"args": {}}), "maps to"),
    "decoder adds a field": (lambda: explore(greet, describe=lambda _: {"message": "M", "n": 1}), "maps to"),
    "no leader": (lambda: explore_records([{"role": "follower", "term": 1}]), "had nothing to check"),
    "requested check": (lambda: explore(idle, checks="linearizability"), "had nothing to check"),
    "initial without operations": (lambda: explore(idle, initial=0), "had nothing to check"),
    "model without operations": (lambda: explore(idle, model="register"), "had nothing to check"),
    "fields of no check": (lambda: explore_records([{"colour": "red"}]), "no check examined"),
    "unreadable event": (lambda: explore_reordered([LEADER], [LEADER, {"kind": "ok", "f": "read"}]), "unknown"),
}


@cases(UNKNOWN)
def test_a_search_without_a_verdict_is_unknown(row):
    search, phrase = row
    with pytest.raises(SimulationUnknown, match=phrase):
        search()


@pytest.mark.usefixtures("patched_once")
def test_a_failure_that_never_recurs_is_unknown():
    async def main(node):
        assert next(counter) > 0

    counter = itertools.count()
    with pytest.raises(SimulationUnknown):
        explore_node(main)


@pytest.mark.usefixtures("patched_once")
def test_a_condition_that_depends_on_whose_clock_it_reads_is_unknown():
    with pytest.raises(SimulationUnknown, match="which node's clock"):
        explore(idle, idle, skew=0.25, at_end=lambda: time.time() == time.time())


# --- Recorded events ---

REJECTED = {
    "two leaders": ({"a": [LEADER], "b": [LEADER]}, {}, "single-leader"),
    "two leaders in variables": ({"a": [{"vars": LEADER}], "b": [{"vars": LEADER}]}, {}, "single-leader"),
    "other initial value": ({"a": operation("read", None, 1)}, {"initial": 0}, "linearizability"),
}


@cases(REJECTED)
def test_a_check_rejects_recorded_events(row):
    events, options, check = row
    with pytest.raises(SimulationFailure, match=f"rejected by {check}"):
        explore_events(events, **options)


COUNTER = """protocol Count
process Counter:
    var n: 0..1 = 0
    action add when n == 0:
        n = 1
"""
ADD = {"action": "add"}
AGAINST_SPEC = {
    "forbidden step": (partial(explore_records, [ADD, ADD]), SimulationFailure, "rejected by conformance"),
    "no step": (partial(explore_records, []), SimulationUnknown, "conformance had nothing to check"),
    "other variable": (partial(explore_records, [{**ADD, "vars": {"m": 1}}]), SimulationUnknown, "`m`"),
    "no describe": (partial(explore, greet), SimulationUnknown, "without `world.describe`"),
    "no frame": (partial(explore, stream), SimulationUnknown, "without `world.frame`"),
}


@cases(AGAINST_SPEC)
def test_a_run_that_is_not_shown_to_conform_does_not_pass(row):
    search, error, phrase = row
    Path("count.dsc").write_text(COUNTER)
    with pytest.raises(error, match=phrase):
        search(spec="count.dsc")


# --- Refusals ---


def declaring(*nodes):
    return lambda: assert_explored(lambda world: [world.node(name, idle, **options) for name, options in nodes])


REFUSED = {
    "negative budget": (lambda: explore(idle, loss=-1), "non-negative"),
    "fractional budget": (lambda: explore(idle, loss=0.1), "integer"),
    "negative bound": (lambda: explore(idle, bound=-1), "non-negative"),
    "downtime without crashes": (lambda: explore(idle, downtime=1), "no effect"),
    "crashes without restarts": (lambda: explore(idle, crash=1), "no effect"),
    "drift in percent": (lambda: explore(idle, drift=1), "fraction"),
    "check without a spec": (lambda: explore(idle, check="small"), "need a `spec`"),
    "settings without a spec": (lambda: explore(idle, settings={"N": 1}), "need a `spec`"),
    "hidden without a spec": (lambda: explore(idle, hidden=["add"]), "need a `spec`"),
    "module instead of its name": (lambda: explore(idle, ignore_assertions_in=[asyncio]), "names of modules"),
    "pattern of modules": (lambda: explore(idle, ignore_assertions_in="h11.*"), "names of modules"),
    "async scenario": (lambda: assert_explored(idle), "plain function"),
    "no node": (declaring(), "no nodes"),
    "repeated name": (declaring(("a", {}), ("a", {})), "already a node"),
    "after no node": (declaring(("a", {"after": "b"})), "not a node"),
    "header as an event": (lambda: explore_records([LEADER, {"format": "dscheck-trace/1"}]), "omit `format`"),
}


@pytest.mark.second_tier
@cases(REFUSED)
def test_an_invalid_search_is_refused(row):
    search, phrase = row
    with pytest.raises((ValueError, TypeError), match=phrase):
        search()


# --- What a pass states ---


def share_an_event():
    def scenario(world):
        event = asyncio.Event()
        world.node("a", lambda _: event.wait())
        world.node("b", calling(event.set))

    return assert_explored(scenario, samples=0)


def fill_a_cache():
    delays = [1]
    return explore(calling(lambda: asyncio.sleep(delays.pop() if delays else 2)))


STATED = {
    "fault never injected": (lambda: explore(idle, loss=1), "loss=1 (never injected)"),
    "unfinished": (lambda: explore(idle, until=0.5), "returned in no run: a"),
    "cut off": (lambda: explore(idle, until=0.5), "1 stopped at 0.5 s"),
    "no downtime": (lambda: explore(idle, **RESTARTS), "restarted immediately"),
    "no listener": (lambda: explore(connect_in_vain, assume="no-connection"), "all were refused"),
    "no client": (lambda: explore(listen, assume="no-connection"), "accepted no connection in any run: a"),
    "logged exception": (lambda: explore(partial(log_exception, KeyError)), "caught and logged: KeyError"),
    "ignored assertion": (lambda: explore(swallow_assertion, ignore_assertions_in="tests"), "ignored in: tests"),
    "first use": (fill_a_cache, "what only one run did"),
    "shared object": (share_an_event, "through a shared object"),
    "one origin": (lambda: explore(idle, idle, at_end=lambda: time.monotonic() > 0), "one origin"),
    "real clock": (lambda: explore(calling(lambda: time.process_time()), allow_real_clock=True), "the real clock"),
    "file time": (lambda: explore(calling(lambda: Path().stat().st_mtime)), "file time"),
    "real host name": (lambda: assert_explored(lambda w: w.node(socket.gethostname(), idle), samples=0), "host name"),
    "address as a name": (lambda: assert_explored(lambda w: w.node("127.0.0.9", idle), samples=0), "only names"),
    "threads": (lambda: explore(calling(lambda: asyncio.to_thread(int))), "thread switches"),
    "event of another node": (lambda: explore_records([{**LEADER, "node": "b"}]), "record(node="),
    "unchecked field": (lambda: explore_records([{**LEADER, "key": 1}]), "left unchecked in some run: `key`"),
    "unread field": (lambda: explore_records([{**LEADER, "colour": "red"}]), "colour"),
    "vacuous run": (lambda: explore_reordered([LEADER], [{"role": "follower", "term": 1}]), "in some run"),
}


@pytest.mark.second_tier
@cases(STATED)
def test_a_pass_states_what_it_left_out(row):
    search, phrase = row
    result = search()
    assert phrase in "\n".join((result.text, *result.notes))
