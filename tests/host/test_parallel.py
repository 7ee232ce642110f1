"""Forked workers give the same results as one process, even if they hang or die."""

import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from threading import Event

import pytest

import dscheck
from dscheck.host import parallel as module
from dscheck.host.parallel import run_in_parallel

HERE = os.getpid()


def dies(number):
    os.kill(os.getpid(), signal.SIGKILL)


def hangs(number):
    time.sleep(1000)


def works_for_long(number):
    while True:
        number += 1


AHEAD = {
    "all": lambda number: (number, "ahead"),
    "none": lambda number: None,
    "one fails": lambda number: (number, 1 // (number - 3)),
    "what cannot be handed back": lambda number: lambda: number,
    "much": lambda number: (number, "x" * 300_000),
    "dies": dies,
    "hangs": hangs,
    "works for long": works_for_long,
}


PROGRAM = """
import re, sys
from dscheck.base.options import CheckOptions
from dscheck.report.text.as_text import report_as_text
from dscheck.pipeline import check_paths

def report(count):
    return re.sub(r"[0-9.]+ s\\b", "", report_as_text(check_paths(sys.argv[1:], CheckOptions(), forked_workers=count)))

print(report(0), report(2), sep="\\0", end="")
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("workers", [0, 1, 3])
@pytest.mark.parametrize("ahead", AHEAD.values(), ids=AHEAD)
def test_results_are_in_task_order(ahead, workers, monkeypatch):
    monkeypatch.setattr(module, "_WORKER_CPU_SECONDS", 0.05)
    monkeypatch.setattr(module, "_WAIT_SECONDS", 0.2)

    def work(number):
        assert os.getpid() == HERE
        time.sleep(0.01)
        return number, "here"

    made = run_in_parallel(7, work, ahead, workers, Event())
    assert [number for number, _ in made] == list(range(7))
    with pytest.raises(ChildProcessError):
        os.waitpid(-1, os.WNOHANG)  # nobody is left


def deaf(number):
    signal.signal(signal.SIGPROF, signal.SIG_IGN)
    works_for_long(number)


@pytest.mark.second_tier
def test_the_kernel_kills_a_task_that_ignores_the_alarm(monkeypatch):
    """The limit is a few seconds of CPU time, independent of this process's time budget."""
    monkeypatch.setattr(module, "_WORKER_CPU_SECONDS", 0.1)
    monkeypatch.setattr(module, "_WAIT_SECONDS", 60)
    began = time.monotonic()
    assert run_in_parallel(2, lambda number: time.sleep(0.1) or number, deaf, 1, Event()) == [0, 1]
    assert time.monotonic() - began < 30


def test_an_interrupt_starts_no_task_and_reports_every_task(monkeypatch):
    monkeypatch.setattr(module, "_WAIT_SECONDS", 60)
    stopped = Event()

    def work(number):
        if stopped.is_set():
            return "told"
        stopped.set()
        return "asked"

    assert sorted(run_in_parallel(5, work, hangs, 1, stopped)) == ["asked", *["told"] * 4]


def test_an_interrupt_is_handled_while_waiting_for_workers(monkeypatch):
    monkeypatch.setattr(module, "_WAIT_SECONDS", 60)
    stopped = Event()
    begun, begins = os.pipe()

    def ahead(number):
        os.write(begins, b"!")
        hangs(number)

    def work(number):
        if stopped.is_set():
            return "told"
        os.read(begun, 1)
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        return "asked"

    before = signal.signal(signal.SIGALRM, signal.default_int_handler)
    try:
        assert sorted(run_in_parallel(2, work, ahead, 1, stopped)) == ["asked", "told"]
    finally:
        signal.signal(signal.SIGALRM, before)
        os.close(begun)
        os.close(begins)


@pytest.mark.second_tier
def test_workers_agree_with_a_single_process(tmp_path):
    (tmp_path / "wrong.dsc").write_text("protocol Wrong\n\nprocess P[2]:\n    var a: bool = 3\n")
    specs = [str(tmp_path), *(f"specs/{name}.dsc" for name in ("peterson", "cristian", "lost_update", "mutex"))]
    done = subprocess.run([sys.executable, "-c", PROGRAM, *specs], capture_output=True, text=True, check=True)
    alone, beside = done.stdout.split("\0")
    assert alone == beside


@pytest.mark.second_tier
def test_a_worker_continues_after_a_slow_file(monkeypatch):
    def after_an_alarm(_pieces, _work, ahead, _workers, stopped):
        stopped.set()
        return [ahead(0)]

    monkeypatch.setattr("dscheck.pipeline.files.run_in_parallel", after_an_alarm)
    assert dscheck.check(Path(__file__).parents[2] / "specs" / "lost_update.dsc").ok


def test_a_result_cut_short_by_the_cpu_alarm_is_discarded(monkeypatch):
    monkeypatch.setattr(module, "_WORKER_CPU_SECONDS", 0.05)

    def catch_the_alarm(number):
        with suppress(KeyboardInterrupt):
            works_for_long(number)
        return "partial"

    def wait_for_the_worker(_):
        with suppress(ChildProcessError):
            os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
        return "complete"

    assert run_in_parallel(2, wait_for_the_worker, catch_the_alarm, 1, Event()) == ["complete"] * 2


def test_ctrl_c_while_a_worker_starts_does_not_reach_it(monkeypatch):
    fork = os.fork
    begun, begins = os.pipe()

    def interrupted_fork():
        process = fork()
        if not process:
            try:
                signal.raise_signal(signal.SIGINT)
            except KeyboardInterrupt:  # Otherwise this copy of pytest would run on.
                os.write(begins, b"interrupted")
                os._exit(1)
        return process

    monkeypatch.setattr(os, "fork", interrupted_fork)
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    queue = module._TaskQueue(1)
    try:
        queue.start_worker(lambda _: os.write(begins, b"working"))
        assert os.read(begun, 100) == b"working"
        assert signal.SIGINT not in signal.pthread_sigmask(signal.SIG_BLOCK, ())
    finally:
        list(queue.end())
        signal.signal(signal.SIGINT, before)
        os.close(begun)
        os.close(begins)
