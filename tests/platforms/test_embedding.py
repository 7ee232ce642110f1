"""dscheck as a library: concurrent calls, limits outside the main thread, and the application's own state."""

import gc
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import combinations
from pathlib import Path

import pytest
import z3

import dscheck
from dscheck.base import smt

ROOT = Path(__file__).resolve().parents[2]
SPECS = [ROOT / "specs" / f"{name}.dsc" for name in ("cristian", "lamport_worksheet", "lost_update", "ntp_offset")]


def results_of(spec):
    report = dscheck.check(spec, workers=1)
    assert report.ok, str(report)
    return [check.statistics.states for check in report.files[0].checks]


@pytest.mark.second_tier
@pytest.mark.parametrize("rounds", [1, pytest.param(3, marks=pytest.mark.slow)])
def test_concurrent_checks_agree_with_sequential_ones(rounds, monkeypatch):
    monkeypatch.setattr(z3.z3, "main_ctx", lambda: pytest.fail("z3's global context belongs to the application"))
    settings = (sys.getrecursionlimit(), gc.isenabled())
    with ThreadPoolExecutor(4) as pool:
        concurrent = list(pool.map(results_of, SPECS * rounds))
    assert concurrent == list(map(results_of, SPECS)) * rounds
    assert (sys.getrecursionlimit(), gc.isenabled()) == settings


def test_a_time_limit_applies_in_another_thread():
    with ThreadPoolExecutor() as pool:
        report = pool.submit(dscheck.verify, ROOT / "traces/register.jsonl", timeout=1e-9).result()
    assert report.exit_code() == 3


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="Windows has no alarms")
def test_the_alarm_of_the_application_is_not_touched(monkeypatch):
    monkeypatch.setattr(signal, "getitimer", lambda _: (600.0, 0.0))
    monkeypatch.setattr(signal, "setitimer", lambda *_: pytest.fail("the alarm was replaced"))
    assert dscheck.verify(ROOT / "traces/register.jsonl", timeout=300).ok


def test_the_signal_handler_of_the_application_runs_during_a_solver_query():
    context = smt.thread_context()
    pigeons = [[z3.Bool(f"{pigeon} in {hole}", context) for hole in range(14)] for pigeon in range(15)]
    clashes = [z3.And(pair) for hole in zip(*pigeons, strict=True) for pair in combinations(hole, 2)]
    solver = smt.new_core_solver(context)
    solver.add(*map(z3.Or, pigeons), z3.Not(z3.Or(clashes)))

    previous = signal.signal(signal.SIGINT, lambda *_: sys.exit("handled"))
    try:
        threading.Timer(0.1, signal.raise_signal, (signal.SIGINT,)).start()
        with pytest.raises(SystemExit, match="handled"):
            smt.check(solver)
    finally:
        signal.signal(signal.SIGINT, previous)
