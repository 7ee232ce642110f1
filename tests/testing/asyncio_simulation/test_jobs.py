"""Executor jobs behave as on a real thread pool, and their sleeps take virtual time."""

import asyncio
import inspect
import multiprocessing
import queue
import threading
import time
import weakref
from concurrent.futures import InvalidStateError, ThreadPoolExecutor
from contextlib import nullcontext, suppress
from functools import partial

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = pytest.mark.second_tier


async def initializer_and_thread_state():
    local = threading.local()
    loop = asyncio.get_running_loop()
    with ThreadPoolExecutor(1, "pool", initializer=setattr, initargs=(local, "log", [])) as pool:
        await loop.run_in_executor(pool, lambda: local.log.append(threading.current_thread().name))
        return await loop.run_in_executor(pool, lambda: local.log), hasattr(local, "log")


async def queueing_and_cancellation():
    order = []

    def job(number):
        order.append(number)
        time.sleep(0.05 * (number == 0))
        order.append(number)

    with ThreadPoolExecutor(1) as pool:
        jobs = [asyncio.get_running_loop().run_in_executor(pool, job, number) for number in range(4)]
        jobs.pop(2).cancel()
        await asyncio.gather(*jobs)
    return order


async def job_after_shutdown():
    pool = ThreadPoolExecutor()
    pool.shutdown()
    try:
        await asyncio.get_running_loop().run_in_executor(pool, int)
    except RuntimeError as error:
        return str(error)


async def lock_with_timeout():
    lock = threading.RLock()
    loop = asyncio.get_running_loop()
    held = asyncio.Event()

    def hold():
        with lock:
            loop.call_soon_threadsafe(held.set)
            time.sleep(0.2)

    holder = loop.run_in_executor(None, hold)
    await held.wait()
    results = await asyncio.to_thread(lambda: [lock.acquire(timeout=0.01), lock.acquire(timeout=30), lock.release()])
    await holder
    return results


async def lock_of_the_loop():
    lock = threading.RLock()
    loop = asyncio.get_running_loop()
    with lock:
        jobs = [loop.run_in_executor(None, time.sleep, 0.05)]
        await asyncio.sleep(0.001)
        jobs.append(loop.run_in_executor(None, lambda: (lock.acquire(), lock.release())))
        await asyncio.sleep(0.001)
    return await asyncio.gather(*jobs)


async def lock_across_an_await(in_job):
    lock = threading.Lock()
    order = []
    assert await asyncio.to_thread(lock.acquire) if in_job else lock.acquire(blocking=False)
    waiter = asyncio.create_task(asyncio.to_thread(lambda: lock.acquire() and order.append("taken")))
    await asyncio.sleep(0.001)
    order.append("released")
    lock.release()
    await waiter
    return order


async def shutdown_of_the_default_executor(how):
    loop = asyncio.get_running_loop()
    calls = []
    if how == "used":
        await asyncio.to_thread(int)
    elif how == "set":
        loop.set_default_executor(ThreadPoolExecutor(1))
    loop.call_soon(calls.append, "other work")
    await loop.shutdown_default_executor()
    with pytest.raises(RuntimeError):
        await asyncio.to_thread(int)
    return calls.copy()


async def job_that_is_not_callable():
    job = asyncio.get_running_loop().run_in_executor(None, None)
    return repr(await asyncio.gather(job, return_exceptions=True))


async def lock_by_its_old_name():
    lock = threading.Lock()
    lock.acquire()
    holder = asyncio.get_running_loop().run_in_executor(None, lambda: time.sleep(0.02) or lock.release())
    await asyncio.sleep(0.001)
    return await asyncio.to_thread(lock.acquire_lock, True, 1), await holder


async def dropped_results():
    with ThreadPoolExecutor(1) as pool:
        job = weakref.ref(await asyncio.get_running_loop().run_in_executor(pool, set))
        task = weakref.ref(await asyncio.create_task(asyncio.sleep(0, set())))
    await asyncio.sleep(0.001)
    return job(), task()


@pytest.mark.parametrize(
    "program",
    [
        initializer_and_thread_state,
        queueing_and_cancellation,
        job_after_shutdown,
        lock_with_timeout,
        lock_of_the_loop,
        *(partial(lock_across_an_await, in_job) for in_job in (False, True)),
        *(partial(shutdown_of_the_default_executor, how) for how in ("unused", "used", "set")),
        job_that_is_not_callable,
        lock_by_its_old_name,
        dropped_results,
    ],
)
def test_every_schedule_gives_the_real_result(program):
    expected = asyncio.run(program())

    async def main(node):
        assert await program() == expected

    explore_node(main, samples=10)


@pytest.mark.parametrize("make_lock", [nullcontext, threading.Lock])
def test_a_race_across_a_sleep_is_found_unless_a_lock_prevents_it(make_lock):
    async def main(node):
        def increment():
            with lock:
                value = node.disk.get("n", 0)
                time.sleep(5)
                node.disk["n"] = value + 1

        lock = make_lock()
        await asyncio.gather(*(asyncio.to_thread(increment) for _ in range(3)))
        assert (node.disk["n"], time.monotonic()) == (3, 15)

    with pytest.raises(SimulationFailure) if make_lock is nullcontext else nullcontext():
        explore_node(main)


def test_the_idle_threads_of_an_executor_take_turns():
    async def main(node):
        await asyncio.gather(asyncio.to_thread(time.sleep, 1), asyncio.to_thread(time.sleep, 1))
        assert await asyncio.to_thread(threading.get_ident) != await asyncio.to_thread(threading.get_ident)

    explore_node(main, bound=0, samples=0)


@pytest.mark.parametrize(("workers", "started"), [(1, 1), (2, 0), (2, 2)])
def test_only_an_executor_with_one_thread_keeps_jobs_on_the_same_one(workers, started):
    async def main(node):
        run = partial(asyncio.get_running_loop().run_in_executor, ThreadPoolExecutor(workers))
        await asyncio.gather(*(run(time.sleep, 1) for _ in range(started)))
        threads = [await run(threading.get_ident) for _ in range(3)]
        assert threads[0] == threads[2], "another thread"

    with pytest.raises(SimulationFailure, match="another thread") if workers > 1 else nullcontext():
        explore_node(main, bound=1, samples=0)


def test_a_crash_ends_a_sleeping_job_and_no_thread_is_left():
    def scenario(world):
        def job(token):
            time.sleep(1)
            assert token is node.disk["token"]
            with suppress(BaseException):
                time.sleep(100)

        async def main(node):
            node.disk["token"] = object()
            await asyncio.to_thread(job, node.disk["token"])

        node = world.node("a", main, restart=True, server=True)

    threads = threading.active_count()
    assert "never injected" not in str(assert_explored(scenario, crash=1, samples=4))
    assert threading.active_count() <= threads


def test_every_executor_argument_and_method_is_modelled_or_unknown():
    def signatures():
        methods = inspect.getmembers(ThreadPoolExecutor, inspect.isfunction)
        return {name: inspect.signature(method, follow_wrapped=False) for name, method in methods if name[0] != "_"}

    async def main(node):
        assert signatures()["shutdown"].parameters.keys() - {"executor"} == real["shutdown"].parameters.keys() - {
            "self"
        }

    real = signatures()
    arguments = inspect.signature(ThreadPoolExecutor).parameters.values()
    named = [argument.name for argument in arguments if argument.kind is not argument.VAR_KEYWORD]
    assert named == ["max_workers", "thread_name_prefix", "initializer", "initargs"]  # all are compared above
    explore_node(main)
    for name in real.keys() - {"shutdown"}:
        with pytest.raises(SimulationUnknown, match="a thread"):
            explore_node(lambda node, name=name: getattr(ThreadPoolExecutor(), name)(len, ["x"]))


class CustomExecutor(ThreadPoolExecutor):
    def submit(self, function, /, *args):
        return super().submit(function, *args)


async def use_custom_executor(node):
    await asyncio.get_running_loop().run_in_executor(CustomExecutor(), int)


async def replace_submit(node):
    executor = ThreadPoolExecutor()
    executor.submit = partial(executor.submit, print)
    await asyncio.get_running_loop().run_in_executor(executor, int)


async def break_initializer(node):
    await asyncio.get_running_loop().run_in_executor(ThreadPoolExecutor(initializer=int, initargs=("x",)), int)


async def shut_down_while_busy(node):
    with ThreadPoolExecutor() as pool:
        asyncio.get_running_loop().run_in_executor(pool, int)


async def shut_down_default_while_busy(node):
    loop = asyncio.get_running_loop()
    loop.run_in_executor(None, time.sleep, 1)
    await loop.shutdown_default_executor()


async def block_loop_on_lock(node):
    lock = threading.Lock()
    asyncio.get_running_loop().run_in_executor(None, lambda: lock.acquire() and time.sleep(2))
    await asyncio.sleep(1)
    lock.acquire()


async def submit_through(work_queue, node):
    executor = ThreadPoolExecutor(1)
    executor._work_queue = work_queue
    await asyncio.gather(*(asyncio.get_running_loop().run_in_executor(executor, int) for _ in range(3)))


def test_a_bounded_queue_that_never_fills_is_simulated():
    explore_node(lambda node: submit_through(queue.Queue(2), node), samples=0)


async def block_loop_on_queue(node):
    results = queue.SimpleQueue()
    asyncio.get_running_loop().run_in_executor(None, results.put, 1)
    with suppress(queue.Empty):
        results.get(timeout=0.01)


@pytest.mark.parametrize(
    ("main", "reason"),
    [
        (use_custom_executor, "custom executor"),
        (replace_submit, "custom executor"),
        (lambda node: submit_through(queue.LifoQueue(), node), "custom executor"),
        (lambda node: submit_through(queue.Queue(1), node), "queue is full"),
        (lambda node: asyncio.to_thread(multiprocessing.Event().wait, 0.01), "waiting for a thread or process"),
        (break_initializer, "initializer raises ValueError"),
        (shut_down_while_busy, "unfinished jobs"),
        (shut_down_default_while_busy, "unfinished jobs"),
        (block_loop_on_lock, "waits for a job's threading lock"),
        (block_loop_on_queue, "waiting for a thread"),
        (lambda node: asyncio.to_thread(queue.SimpleQueue().get), "waiting for a thread"),
        (lambda node: asyncio.to_thread(threading.Thread().start), "a thread"),
    ],
)
def test_unmodelled_job_behaviour_is_unknown(main, reason):
    with pytest.raises(SimulationUnknown, match=reason):
        explore_node(main)


@pytest.mark.parametrize("workers", [1, 2])
def test_a_job_can_return_after_a_later_one_only_on_another_thread(workers):
    async def main(node):
        run = partial(asyncio.get_running_loop().run_in_executor, ThreadPoolExecutor(workers))
        database, cache = {"key": "old"}, {}

        async def read():
            cache["key"] = await run(database.get, "key")

        async def write():
            await run(database.update, {"key": "new"})
            cache.clear()

        await asyncio.gather(read(), write())
        assert cache.get("key") != "old", "stale entry"

    with pytest.raises(SimulationFailure, match="stale entry") if workers > 1 else nullcontext():
        explore_node(main, bound=1, samples=20)


def test_a_job_fails_if_the_program_has_resolved_its_future():
    async def main(node):
        asyncio.get_running_loop().run_in_executor(None, time.sleep, 1).set_result("timed out")

    with pytest.raises(SimulationFailure, match="InvalidStateError"):
        explore_node(main)


@pytest.mark.parametrize(("finishes", "error"), [(True, SimulationFailure), (False, SimulationUnknown)])
def test_a_job_that_never_gets_its_lock_is_no_pass(finishes, error):
    async def main(node):
        with (lock := threading.Lock()):
            await asyncio.to_thread(lock.acquire)

    with pytest.raises(error, match="waits forever"):
        assert_explored(lambda world: world.node("a", main, finishes=finishes), samples=0)


def test_a_pass_says_that_a_job_still_waits_for_a_lock_when_the_run_is_cut_off():
    async def main(node):
        with (lock := threading.Lock()):
            await asyncio.gather(asyncio.to_thread(lock.acquire), asyncio.sleep(2))

    result = assert_explored(lambda world: world.node("a", main, server=True), samples=0, until=1)
    assert "still waits for a lock" in str(result)


def test_a_late_result_stays_within_the_delay():
    async def main(node):
        await asyncio.wait_for(asyncio.to_thread(int), 1.5)

    explore_node(main, delay=1, bound=3, samples=0)


def test_a_queued_job_can_start_until_the_loop_has_passed_its_cancellation_on():
    async def main(node):
        events = []
        loop = asyncio.get_running_loop()
        pool = ThreadPoolExecutor(1)
        first = loop.run_in_executor(pool, lambda: (time.sleep(2), events.append("first")))
        second = loop.run_in_executor(pool, events.append, "second")
        await asyncio.sleep(1)
        second.cancel()
        events.append("cancel")
        await first
        await asyncio.sleep(1)
        outcomes.add(tuple(events))

    outcomes = set()
    explore_node(main, pause=2, bound=1, samples=0)
    assert {("cancel", "first"), ("cancel", "first", "second")} <= outcomes


def test_a_queued_job_can_be_cancelled_after_the_end_of_the_one_before_it():
    async def main(node):
        events = []
        submit = partial(asyncio.get_running_loop().run_in_executor, ThreadPoolExecutor(1))
        first, second, third = submit(time.sleep, 1), submit(events.append, 2), submit(events.append, 3)
        await first
        second.cancel()
        await third
        outcomes.add(tuple(events))

    outcomes = set()
    explore_node(main, bound=1, samples=0)
    assert outcomes == {(2, 3), (3,)}


@pytest.mark.parametrize("kind", [TimeoutError, InvalidStateError, OSError])
def test_the_exception_of_a_job_is_replaced_if_asyncio_replaces_it(kind):
    async def outcome():
        def fail():
            raise kind from KeyError()

        try:
            await asyncio.to_thread(fail)
        except (OSError, asyncio.InvalidStateError) as error:
            return type(error), type(error.__cause__)

    async def main(node):
        assert await outcome() == expected

    expected = asyncio.run(outcome())
    explore_node(main)


def test_a_mocked_sleep_can_be_a_job(monkeypatch):
    async def main(node):
        await asyncio.get_running_loop().run_in_executor(None, time.sleep, 1)

    monkeypatch.setattr(time, "sleep", lambda seconds: None)
    assert explore_node(main).unfinished == ()


def test_a_job_that_is_cancelled_before_it_starts_may_or_may_not_run():
    async def main(node):
        done = []
        with suppress(TimeoutError):
            await asyncio.wait_for(asyncio.to_thread(done.append, 1), 1)
            return
        await asyncio.sleep(5)
        outcomes.add(len(done))

    outcomes = set()
    explore_node(main, delay=2, bound=2, samples=0)
    assert outcomes == {0, 1}


@pytest.mark.parametrize(
    ("call", "woken_at"),
    [
        (lambda loop, wake: loop.call_soon_threadsafe(wake), 1),
        (lambda loop, wake: wake(), 2),
        (lambda loop, wake: loop.call_later(0.5, wake), 2),
    ],
)
def test_a_job_wakes_the_loop_only_through_a_thread_safe_call(call, woken_at):
    async def main(node):
        loop = asyncio.get_running_loop()
        started = asyncio.Event()

        def job():
            time.sleep(1)
            call(loop, started.set)
            time.sleep(1)

        future = loop.run_in_executor(None, job)
        await started.wait()
        assert loop.time() == woken_at
        await future

    explore_node(main)


@pytest.mark.parametrize("jobs", [0, 1, 6])
def test_a_pass_states_the_limits_of_its_jobs(jobs):
    text = str(
        explore_node(lambda node: asyncio.gather(*(asyncio.to_thread(time.sleep, 1) for _ in range(jobs))), bound=0)
    )
    assert ("not simulated: thread switches" in text) == (jobs > 0)
    assert ("not simulated: a default executor" in text) == (jobs > 5)


def test_the_loop_wakes_for_a_timer_that_a_job_has_cancelled():
    async def main(node):
        def job():
            timer.cancel()
            loop.call_soon(calls.append, "unannounced")
            time.sleep(2)
            assert calls

        loop = asyncio.get_running_loop()
        calls = []
        timer = loop.call_later(1, int)
        await asyncio.to_thread(job)

    explore_node(main, samples=0, bound=0)


def test_a_job_that_finds_the_pool_full_overtakes_none():
    async def main(node):
        order = []
        with ThreadPoolExecutor(2) as pool:
            await asyncio.gather(*(asyncio.get_running_loop().run_in_executor(pool, order.append, n) for n in "abc"))
        orders.add("".join(order))

    orders = set()
    explore_node(main, bound=2)
    assert orders == {"abc", "acb", "bac", "bca"}
