"""The schedules and faults that the manual says are explored."""

import asyncio
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from enum import Enum, IntEnum, StrEnum
from itertools import permutations

import pytest

from dscheck import SimulationFailure, assert_explored
from dscheck.testing.asyncio_simulation import event_loop, search

pytestmark = pytest.mark.second_tier


def two_nodes(world, seen):
    async def first(node):
        seen.append(("a", time.time()))

    async def second(node):
        seen.append(("b", time.time()))

    world.node("a", first)
    world.node("b", second)


def two_jobs(world, seen):
    async def job(name):
        await asyncio.to_thread(seen.append, f"effect {name}")
        seen.append(f"result {name}")

    async def main(node):
        asyncio.get_running_loop().call_later(0.5, seen.append, "timer")
        await asyncio.gather(job(1), job(2))

    world.node("a", main)


def two_datagrams(world, seen):
    async def main(node):
        loop = asyncio.get_running_loop()
        loop.call_later(0.5, seen.append, "timer")
        sock = socket.socket(type=socket.SOCK_DGRAM)
        sock.setblocking(False)
        sock.bind((node.ip, 1))
        sock.sendto(b"1", (node.ip, 1))
        sock.sendto(b"2", (node.ip, 1))
        while True:
            seen.append(await loop.sock_recv(sock, 1))

    world.node("a", main, server=True)


def outcomes(system, **options):
    def scenario(world):
        system(world, seen := [])
        world.at_end(lambda: found.add(tuple(seen)) or True)

    found = set()
    assert_explored(scenario, samples=0, **options)
    return found


@pytest.mark.parametrize(("system", "fault"), [(two_nodes, "pause"), (two_jobs, "delay"), (two_datagrams, "delay")])
def test_enabling_a_fault_removes_no_schedule(system, fault):
    assert outcomes(system, bound=2, duplicate=1) < outcomes(system, bound=2, duplicate=1, **{fault: 1})


@pytest.mark.parametrize("steps", ["aaabbb", "aabbc"])
def test_every_order_of_steps_is_explored(steps):
    def system(world, seen):
        async def main(node):
            seen.append(node.name)
            for _ in range(1, steps.count(node.name)):
                await asyncio.sleep(0)
                seen.append(node.name)

        for name in sorted(set(steps)):
            world.node(name, main)

    assert outcomes(system, bound=5) == set(permutations(steps))


def test_a_job_races_with_a_timer_that_is_due_earlier_only_by_rounding():
    def system(world, seen):
        def job():
            time.sleep(0.1)
            time.sleep(0.2)
            seen.append("j")

        async def main(_node):
            asyncio.get_running_loop().call_later(0.3, seen.append, "t")
            await asyncio.to_thread(job)

        world.node("a", main)

    assert outcomes(system) == set(permutations("jt"))


def test_a_delayed_job_does_not_hold_up_that_of_another_node():
    executor = ThreadPoolExecutor(1)

    def system(world, seen):
        async def main(node):
            await asyncio.sleep(0.1 * (node.name == "b"))
            await asyncio.get_running_loop().run_in_executor(executor, seen.append, node.name)

        world.node("a", main)
        world.node("b", main)

    assert outcomes(system, delay=0.3) == set(permutations("ab"))


def test_an_idle_connection_is_reset_while_its_node_waits_for_something_else():
    def system(world, seen):
        async def main(node):
            writers = []
            await asyncio.start_server(lambda _, writer: writers.append(writer), node.ip, 80)
            with suppress(ConnectionResetError):  # A reset can also come before the connection is reported.
                _, writer = await asyncio.open_connection(node.ip, 80)
                await asyncio.to_thread(int)
                await asyncio.to_thread(int)
                seen.append(writer.is_closing())

        world.node("a", main)

    assert outcomes(system, reset=1) == {(), (False,), (True,)}


@pytest.mark.parametrize("unread", [b"", b"greeting"])
def test_a_reset_loses_the_last_write_however_the_sender_has_closed(unread):
    def scenario(world):
        sent, received = [], []

        async def serve(reader, writer):
            writer.write(unread)
            with suppress(OSError):
                received.append(await reader.read(1))

        async def client(node):
            with socket.socket() as sock, suppress(OSError):
                sock.setblocking(False)
                await asyncio.get_running_loop().sock_connect(sock, ("server", 80))
                await asyncio.sleep(1)
                sock.send(b"x")
                sent.append(b"x")

        world.node("server", lambda node: asyncio.start_server(serve, node.ip, 80))
        world.node("client", client)
        world.at_end(lambda: not sent or received == sent)

    with pytest.raises(SimulationFailure, match="reset"):
        assert_explored(scenario, reset=1, samples=0)


@pytest.mark.parametrize("pause", [0, 1])
def test_an_idle_node_crashes_between_two_steps_of_another(pause):
    def scenario(world):
        starts = []

        async def idle(node):
            starts.append(time.time())

        async def busy(node):
            await asyncio.sleep(5)
            await asyncio.sleep(0)
            before = (len(starts), time.time())
            await asyncio.sleep(0)
            assert len(starts) == before[0] or time.time() > before[1]

        world.node("idle", idle, restart=True)
        world.node("busy", busy)

    with pytest.raises(SimulationFailure, match="crash idle"):
        assert_explored(scenario, crash=1, pause=pause, bound=2, samples=0)


@pytest.mark.parametrize("pause", [0, 1])
def test_a_reset_comes_just_before_the_timer_that_ends_an_idle_period(pause):
    def scenario(world):
        async def main(node):
            with socket.socket() as listener, socket.socket() as sock, suppress(OSError):
                listener.bind(("", 80))
                listener.listen()
                sock.setblocking(False)
                loop = asyncio.get_running_loop()
                await loop.sock_connect(sock, (node.ip, 80))
                _peer = listener.accept()
                ends, start = [], time.time()
                loop.add_reader(sock, lambda: (ends.append(time.time() - start), loop.remove_reader(sock)))
                await asyncio.sleep(10)
                loop.remove_reader(sock)
                assert ends != [10]

        world.node("a", main)

    with pytest.raises(SimulationFailure, match="reset a>a"):
        assert_explored(scenario, reset=1, pause=pause, samples=0)


def test_a_cut_begins_during_another_cut_of_the_same_node():
    def scenario(world):
        sockets, arrived = [], []

        async def main(node):
            sock = socket.socket(type=socket.SOCK_DGRAM)
            sock.setblocking(False)
            sock.bind(("", 9))
            sockets.append(sock)
            for number, seconds in enumerate((1, 2, 2, 1.5) if node.name == "hub" else ()):
                await asyncio.sleep(seconds)
                for peer in "ab":
                    sock.sendto(bytes([number]), (peer, 9))
            await asyncio.sleep(10)
            with suppress(BlockingIOError):
                arrived.append(sock.recv(1)[0])

        for name in ("hub", "a", "b"):
            world.node(name, main)
        world.at_end(lambda: arrived != [3, 3])  # The hub is isolated from 1 s to 6 s.

    with pytest.raises(SimulationFailure, match="cut hub"):
        assert_explored(scenario, cut=2, cut_for=3, bound=2, samples=0)


def test_a_node_crashes_after_the_last_step_of_the_run():
    async def main(node):
        assert node.disk.get("count", 0) == 0
        node.disk["count"] = 1

    with pytest.raises(SimulationFailure, match="crash a"):
        assert_explored(lambda world: world.node("a", main, restart=True), crash=1, samples=0)


def test_a_node_crashes_after_its_last_step_while_another_is_busy():
    def scenario(world):
        async def stores(node):
            assert not (node.disk and not done)
            node.disk["started"] = True

        async def works(node):
            done.append(True)

        done = []
        world.node("a", stores, restart=True)
        world.node("b", works)

    with pytest.raises(SimulationFailure, match="crash a"):
        assert_explored(scenario, crash=1, bound=2, samples=0)


def test_a_connection_is_reset_after_the_last_step_of_the_run():
    async def main(node):
        writers = []
        await asyncio.start_server(lambda _, writer: writers.append(writer), node.ip, 80)
        try:
            reader, _writer = await asyncio.open_connection(node.ip, 80)
        except ConnectionResetError:
            return
        with suppress(ConnectionResetError):
            await reader.read()
        pytest.fail("does not reconnect")

    with pytest.raises(SimulationFailure, match="does not reconnect"):
        assert_explored(lambda world: world.node("a", main, server=True), reset=1, samples=0)


def test_a_role_on_a_recorded_send_is_checked():
    async def main(node):
        node.record(kind="send", msg=node.name, role="leader", term=1)

    with pytest.raises(SimulationFailure, match="single-leader"):
        assert_explored(lambda world: [world.node(name, main) for name in "ab"], samples=0)


@pytest.mark.parametrize(
    ("fields", "check"),
    [
        ({"role": Enum("Role", {"BOSS": "leader"}).BOSS, "term": IntEnum("Term", "ONE").ONE}, "single-leader"),
        ({"role": Enum("Role", {"LEADER": "L"}).LEADER, "term": 1}, "single-leader"),
        ({"lock": StrEnum("Lock", "JOBS").JOBS, "hold": True}, "mutual-exclusion"),
        ({"lock": Enum("Lock", "JOBS").JOBS, "hold": True}, "mutual-exclusion"),
    ],
)
def test_enum_members_can_be_recorded(fields, check):
    async def main(node):
        node.record(**fields)

    with pytest.raises(SimulationFailure, match=check):
        assert_explored(lambda world: [world.node(name, main) for name in "ab"], samples=0)


def test_an_iteration_does_not_visit_the_tasks_that_wait(monkeypatch):
    visits = []
    monkeypatch.setattr(event_loop._Task, "done", lambda task: visits.append(None) or asyncio.Task.done(task))

    async def main(_):
        event = asyncio.Event()
        waiters = [asyncio.create_task(event.wait()) for _ in range(50)]
        for _ in range(50):
            await asyncio.sleep(0)
        event.set()
        await asyncio.wait(waiters)

    assert_explored(lambda world: world.node("a", main), bound=0, samples=0)
    assert len(visits) < 50 * 50


@pytest.mark.parametrize("waits_for", ["nothing", "a sleep", "a lock", "a thread"])
def test_the_result_of_a_job_is_delayed_after_it_has_waited(waits_for):
    ages = set()

    async def main(_):
        def job():
            if waits_for == "a sleep":
                time.sleep(1)
            with lock:
                return time.time()

        loop, pool, lock = asyncio.get_running_loop(), ThreadPoolExecutor(1), threading.Lock()
        if waits_for == "a lock":
            lock.acquire()
            loop.call_later(1, lock.release)
        if waits_for == "a thread":
            loop.run_in_executor(pool, time.sleep, 1)
        read_at = await loop.run_in_executor(pool, job)
        ages.add(round(time.time() - read_at, 3))

    assert_explored(lambda world: world.node("a", main), delay=0.3, samples=0)
    assert ages == {0, 0.3}


def cut_while_a_job_is_late(world):
    woken, received = [], []

    def job():
        time.sleep(0.2)
        woken.append(round(time.time() % 100, 3))

    async def worker(_):
        await asyncio.gather(asyncio.to_thread(job), asyncio.sleep(0.4))

    async def sender(_):
        with socket.socket(type=socket.SOCK_DGRAM) as sock:
            for seconds in (0.05, 1.25):  # Only a cut that begins at 0.35 s loses both.
                await asyncio.sleep(seconds)
                sock.sendto(b"x", ("c", 9))

    async def receiver(node):
        with socket.socket(type=socket.SOCK_DGRAM) as sock:
            sock.setblocking(False)
            sock.bind((node.ip, 9))
            while True:
                received.append(await asyncio.get_running_loop().sock_recv(sock, 1))

    world.node("a", worker)
    world.node("b", sender)
    world.node("c", receiver, server=True)
    world.at_end(lambda: bool(received) or woken != [0.4])


def test_a_cut_begins_at_a_delayed_packet_behind_a_postponed_one(monkeypatch):
    wait = ("wait", "")
    script = [("delay", "b>c#1"), wait, wait, ("postpone", "a>a#2"), ("cut", "b"), ("deliver", "b>c#1"), wait]

    def follow(_, options):  # A search to this depth would take minutes.
        return script.pop(0) if script and script[0] in options else options[0]

    monkeypatch.setattr(search._Priorities, "choose", follow)
    with pytest.raises(SimulationFailure, match="final condition"):
        assert_explored(cut_while_a_job_is_late, delay=0.3, cut=1, bound=0, samples=1)


def test_a_job_that_a_crash_has_ended_does_not_prolong_the_run():
    def scenario(world):
        async def main(node):
            if not node.disk:
                await asyncio.to_thread(lambda: (node.disk.update(started=True), time.sleep(10)))

        start = time.time()
        world.node("a", main, restart=True)
        world.at_end(lambda: time.time() - start > 5)

    assert_explored(scenario, samples=0)
    with pytest.raises(SimulationFailure, match="final condition"):
        assert_explored(scenario, crash=1, samples=0)


def writes_during_a_cut(world, arrivals):
    async def receiver(node):
        async def handle(reader, _):
            while await reader.read(1):
                times.append(round(time.time() % 100, 3))

        await asyncio.start_server(handle, node.ip, 9)

    async def sender(_):
        await asyncio.sleep(1)
        _, writer = await asyncio.open_connection("a", 9)
        for _ in range(2):
            writer.write(b"x")
            await asyncio.sleep(0.5)

    times = []
    world.node("a", receiver)
    world.node("b", sender)
    world.at_end(lambda: arrivals.add(tuple(times)) or True)


def test_waiting_for_a_cut_does_not_use_up_the_delay():
    arrivals = set()
    assert_explored(lambda world: writes_during_a_cut(world, arrivals), cut=1, delay=0.3, bound=2, samples=0)
    assert {(2, 2), (2, 2.3)} <= arrivals


@pytest.mark.parametrize(("bound", "expected"), [(1, {(False, 1.3)}), (2, {(False, 1.3), (True, 1.3)})])
def test_a_release_does_not_undo_the_timeout_of_a_delayed_job(bound, expected):
    def system(world, seen):
        def job(lock):
            start = time.monotonic()
            seen.extend((lock.acquire(timeout=1), round(time.monotonic() - start, 6)))

        async def main(node):
            (lock := threading.Lock()).acquire()
            asyncio.get_running_loop().call_later(1.1, lock.release)
            await asyncio.to_thread(job, lock)

        world.node("a", main)

    assert {outcome for outcome in outcomes(system, delay=0.3, bound=bound) if outcome[1] == 1.3} == expected


def test_rounding_does_not_decide_whether_an_event_at_the_end_happens():
    def system(world, seen):
        async def main(node):
            for count in range(4):
                await asyncio.sleep(0.1)
                seen.append(count)

        world.node("a", main, server=True)

    assert outcomes(system, until=0.3) == {(0, 1, 2)}


@pytest.mark.parametrize(("timer", "is_reached"), [(1.1, True), (1.3, False)])
def test_one_deviation_lets_time_pass_beyond_the_end_within_the_delay(timer, is_reached):
    def system(world, seen):
        async def main(node):
            loop = asyncio.get_running_loop()
            loop.call_later(timer, seen.append, "timer")
            await asyncio.sleep(0.9)
            for name in "12":
                loop.run_in_executor(None, seen.append, name)

        world.node("a", main)

    assert (() in outcomes(system, delay=0.3, until=1, bound=1)) == is_reached


@pytest.mark.parametrize(("excess", "expected"), [(1e-8, ("woke",)), (1e-5, ())])
def test_the_end_of_a_run_allows_for_the_rounding_of_many_sleeps(excess, expected):
    def system(world, seen):
        async def main(node):
            asyncio.get_running_loop().call_later(1 + excess, seen.append, "woke")

        world.node("a", main)

    assert outcomes(system, until=1) == {expected}


@pytest.mark.parametrize(("size", "expected"), [(3, {1, 2, 3}), (4, {1, 2, 3, None})])
def test_one_deviation_gives_a_job_any_idle_thread_or_a_new_one(size, expected):
    def system(world, seen):
        local = threading.local()

        def job(seconds):
            local.mark = seconds
            time.sleep(seconds)

        async def main(node):
            asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(size))
            await asyncio.gather(*(asyncio.to_thread(job, seconds) for seconds in (1, 2, 3)))
            seen.append(await asyncio.to_thread(getattr, local, "mark", None))

        world.node("a", main)

    assert outcomes(system, bound=1) == {(mark,) for mark in expected}


@pytest.mark.parametrize(
    ("lookups", "delay", "expected"),
    [
        (2, 0, {("thread", 0), ("thread", "thread", 0)}),
        (1, 0.3, {("thread", 0), ("thread", 0.3)}),
    ],
)
def test_a_name_lookup_that_runs_an_initializer_has_the_deviations_of_any_job(lookups, delay, expected):
    def system(world, seen):
        starts = []

        def initialize():
            seen.append("thread")
            starts.append(time.time())

        async def main(node):
            loop = asyncio.get_running_loop()
            loop.set_default_executor(ThreadPoolExecutor(2, initializer=initialize))
            for _ in range(lookups):
                await loop.getaddrinfo("a", 1)
            seen.append(round(time.time() - starts[0], 3))

        world.node("a", main)

    assert outcomes(system, delay=delay, bound=1) == expected


def test_the_result_of_a_job_that_is_a_mocked_clock_can_be_delayed(monkeypatch):
    def system(world, seen):
        async def main(node):
            start = await asyncio.get_running_loop().run_in_executor(None, time.perf_counter)
            seen.append(round(time.perf_counter() - start, 3))

        world.node("a", main)

    monkeypatch.setattr(time, "perf_counter", lambda real=time.perf_counter: real())
    assert outcomes(system, delay=0.3, bound=1) == {(0,), (0.3,)}
