"""The scheduler with real workers and toy tasks: order, threads, memory, crashes and Ctrl-C."""

import os
import signal
import threading
import time
from collections import deque
from functools import partial
from pathlib import Path
from typing import NamedTuple

import pytest

from dscheck.base.progress import Progress, quiet
from dscheck.host.cores import allotment
from dscheck.host.parallel import Workers, supports_workers
from dscheck.model_checking.pipeline.pool import scheduler
from dscheck.model_checking.pipeline.pool.machines import ThisMachine
from dscheck.model_checking.pipeline.pool.scheduler import Scheduler
from dscheck.model_checking.pipeline.pool.tasks import Place, Task

pytestmark = pytest.mark.skipif(not supports_workers(), reason="needs fork")
MEMORY = 10**12
PATIENCE = 30


class Result(NamedTuple):
    value: object
    interrupted: bool = False


def call(_context, observer, _is_stopped, function):
    try:
        return Result(function(observer))
    except KeyboardInterrupt:
        return Result("partial", interrupted=True)


class Toy(Task):
    def __init__(self, function, *arguments):
        super().__init__("context", partial(call, function=partial(function, *arguments)))
        self.value = self.usage = self.failure = None

    def finish(self, result, usage):
        self.value, self.usage = result.value, usage
        return ()

    def fail(self, reason):
        self.failure = reason


@pytest.fixture(autouse=True)
def ctrl_c_interrupts():
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


def run(tasks, threads=2, memory=MEMORY, observer=quiet):
    """Return whether the run was interrupted, and the tasks that are left to the parent."""
    waiting = deque(tasks)
    pool = Scheduler(ThisMachine(threads, memory), observer)
    try:
        return pool.run(waiting), list(waiting)
    finally:
        pool.close()


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.002)


def give(value, _):
    return value


def process_id(_):
    return os.getpid()


def signal_itself(number, _):
    os.kill(os.getpid(), number)
    time.sleep(PATIENCE)


def raise_error(_):
    raise ZeroDivisionError


def test_each_task_gets_its_own_result_and_no_worker_remains():
    values = [*range(5), "x" * 300_000]
    tasks, last = [Toy(give, value) for value in values], Toy(process_id)
    assert run([*tasks, last], threads=3) == (False, [])
    assert [task.value for task in tasks] == values
    with pytest.raises(ProcessLookupError):
        os.kill(last.value, 0)


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM, signal.SIGINT])
def test_a_killed_worker_fails_only_its_task(number):
    tasks = [Toy(give, 0), Toy(signal_itself, number), Toy(give, 2), Toy(give, 3)]
    assert run(tasks) == (False, [])
    assert [task.value for task in tasks] == [0, None, 2, 3]
    assert [bool(task.failure) for task in tasks] == [False, True, False, False]


def test_a_task_that_raises_is_left_to_the_parent():
    wrong, right = Toy(raise_error), Toy(give, 1)
    assert run([wrong, right]) == (False, [wrong])
    assert (wrong.place, right.value) == (Place.PARENT, 1)


def test_the_parent_gets_all_tasks_if_it_cannot_fork(monkeypatch):
    def refuse():
        raise BlockingIOError

    monkeypatch.setattr(os, "fork", refuse)
    tasks = [Toy(give, 0), Toy(give, 1)]
    assert run(tasks) == (False, tasks)


def test_the_parent_gets_all_tasks_if_workers_cannot_start_their_threads(monkeypatch):
    def refuse(_thread):
        raise RuntimeError

    monkeypatch.setattr(threading.Thread, "start", refuse)
    tasks = [Toy(give, 0), Toy(give, 1), Toy(give, 2)]
    assert set(run(tasks)[1]) == set(tasks)
    assert not any(task.failure for task in tasks)


def give_lock(_):
    return threading.Lock()


def test_a_task_whose_result_cannot_be_sent_is_left_to_the_parent():
    task = Toy(give_lock)
    assert run([task]) == (False, [task])


def wait_for_second_core(_):
    allotment.wants_core = allotment.threads == 1
    wait_until(lambda: allotment.threads > 1)
    return "proved"


@pytest.mark.second_tier
@pytest.mark.parametrize("threads", [2, 3])
def test_tasks_that_all_wait_for_a_second_core_take_turns(threads):
    tasks = [Toy(wait_for_second_core) for _ in range(4)]
    assert run(tasks, threads) == (False, [])
    assert [task.value for task in tasks] == ["proved"] * 4


def watch_threads(file, _):
    wait_until(lambda: allotment.threads == 2)
    Path(file).touch()
    wait_until(lambda: allotment.threads == 4)
    return "all"


def wait_for(file, _):
    wait_until(Path(file).exists)


@pytest.mark.second_tier
def test_a_running_task_gets_the_threads_of_one_that_ends(tmp_path):
    large, small = Toy(watch_threads, tmp_path / "seen"), Toy(wait_for, tmp_path / "seen")
    run([large, small], threads=4)
    assert large.value == "all"
    assert small.usage.thread_ratio >= 1.9


@pytest.mark.second_tier
def test_few_workers_start_if_the_memory_is_small():
    tasks = [Toy(process_id) for _ in range(4)]
    run(tasks, threads=4, memory=999 * 10**6)
    assert len({task.value for task in tasks}) == 1


def fill_memory(file, _):
    if not Path(file).exists():
        Path(file).touch()
        allotment.helper_bytes = MEMORY
        time.sleep(PATIENCE)
    return allotment.threads


def wait_until_alone(file, _):
    wait_until(lambda: Path(file).exists() and allotment.threads == 2)
    return "kept"


def test_the_task_that_fills_the_memory_is_repeated_alone(tmp_path):
    other, large = Toy(wait_until_alone, tmp_path / "begun"), Toy(fill_memory, tmp_path / "begun")
    assert run([other, large]) == (False, [])
    assert (other.value, large.value, large.place) == ("kept", 2, Place.ALONE)


def report_and_wait(observer):
    observer(Progress(states=1, transitions=0, queue=0, depth=0, seconds=0, memory_bytes=0))
    for _ in range(100 * PATIENCE):
        time.sleep(0.01)


def ignore_signals(observer):
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    report_and_wait(observer)


def press_ctrl_c(_):
    signal.raise_signal(signal.SIGINT)


def test_ctrl_c_keeps_finished_and_partial_results_and_starts_nothing():
    tasks = [Toy(give, 0), Toy(report_and_wait), Toy(give, 2)]
    assert run(tasks, threads=1, observer=press_ctrl_c) == (True, tasks[2:])
    assert [task.value for task in tasks] == [0, "partial", None]
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler


def test_a_worker_that_ignores_ctrl_c_is_killed(monkeypatch):
    monkeypatch.setattr(scheduler, "_STOP_SECONDS", 0.01)
    deaf = Toy(ignore_signals)
    assert run([deaf], observer=press_ctrl_c) == (True, [deaf])
    assert deaf.value is None


def test_ctrl_c_while_a_worker_starts_does_not_reach_it(monkeypatch):
    fork = os.fork

    def interrupted_fork():
        process = fork()
        if not process:
            try:
                signal.raise_signal(signal.SIGINT)
            except KeyboardInterrupt:  # Otherwise this copy of pytest would run on.
                os._exit(1)
        return process

    monkeypatch.setattr(os, "fork", interrupted_fork)
    workers = Workers()
    try:
        workers.fork(7, lambda channel: channel.send_bytes(b"working"))
        assert workers.receive(PATIENCE) == [(7, b"working")]
        assert signal.SIGINT not in signal.pthread_sigmask(signal.SIG_BLOCK, ())
    finally:
        workers.close()
