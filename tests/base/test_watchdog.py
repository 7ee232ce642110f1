"""Limits and Ctrl-C take effect before the search starts and inside a single state."""

import itertools
import os
import signal
import sys
import threading
import time

import pytest
import z3

from dscheck.base import limits, smt
from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking import pipeline
from dscheck.model_checking.pipeline import spec_file
from dscheck.results.verdict import EXIT_INTERRUPTED, EXIT_INVALID_INPUT, EXIT_UNKNOWN, check_exit_code

SPEC = """protocol P
process A:
    var x: 0..2 = 0

    action go when x < 2:
        x += 1
invariant small: A.x <= 2
final: true
"""
DEPTH = 28
DOUBLING = "def f0(x) = x\n" + "".join(f"def f{n}(x) = f{n - 1}(x) + f{n - 1}(x + 1)\n" for n in range(1, DEPTH))
ENDLESS = f"{SPEC}{DOUBLING}invariant big: f{DEPTH - 1}(A.x) >= 0\ncheck one: expect holds\n"
NUMBERS = "{" + ", ".join(map(str, range(100))) + "}"
LONG_SUM = f"sum(WHAT {' '.join(f'for {name} in {NUMBERS}' for name in 'abcde')})"
SLOW_STATE = f"{SPEC}invariant slow: {LONG_SUM} >= 0\ncheck one: expect holds\n"


def check_texts(tmp_path, *texts, **given):
    for number, text in enumerate(texts):
        (tmp_path / f"{number}.dsc").write_text(text)
    return pipeline.check_paths([tmp_path], CheckOptions(limits=Limits(**given)))


@pytest.fixture
def at_once(monkeypatch):
    monkeypatch.setattr(limits, "_GRACE_SECONDS", 0.0)
    monkeypatch.setattr(limits, "_MAX_POLL_SECONDS", 0.01)


@pytest.mark.second_tier
@pytest.mark.usefixtures("at_once")
@pytest.mark.parametrize(
    "text",
    [ENDLESS, SLOW_STATE.replace("WHAT", "(a + b + c + d + e) % 2"), SLOW_STATE.replace("WHAT", "a * b * c * d * e")],
    ids=["expanding", "in one state", "in one state of compiled code"],
)
def test_the_time_limit_applies_to_code_that_does_not_poll(tmp_path, text):
    (check,) = check_texts(tmp_path, text, timeout=1).checks
    assert check.reason.startswith("stopped after 1 seconds")
    assert check_exit_code(check) == EXIT_UNKNOWN


@pytest.mark.usefixtures("at_once")
def test_a_lost_interrupt_is_raised_again(monkeypatch):
    monkeypatch.setattr(limits, "_RETRY_SECONDS", 0.05)
    heard = []

    def goes_on() -> None:
        """Swallow the first interrupt, as Python does if it arrives during a finalizer."""
        while len(heard) < 2:
            try:
                while True:
                    pass
            except limits.OutOfTime as interrupt:
                heard.append(interrupt)
        raise heard[-1]

    with pytest.raises(limits.OutOfTime), limits.guarded(Limits(timeout=0.01)):
        goes_on()


@pytest.mark.slow
@pytest.mark.usefixtures("at_once")
def test_the_memory_limit_holds_before_the_search(tmp_path):
    (check,) = check_texts(tmp_path, ENDLESS, max_memory=1).checks
    assert check.reason.startswith("stopped at the memory limit")


def test_a_process_above_its_memory_limit_reads_the_file_and_reports_unknown(tmp_path, monkeypatch):
    read_spec = spec_file.read_spec

    def read_slowly(source):
        end = time.thread_time() + 0.1  # The watchdog looks several times meanwhile.
        while time.thread_time() < end:
            pass
        return read_spec(source)

    monkeypatch.setattr(spec_file, "read_spec", read_slowly)
    assert check_texts(tmp_path, f"{SPEC}check one: expect holds\n", max_memory=1).exit_code() == EXIT_UNKNOWN


@pytest.mark.usefixtures("at_once")
def test_a_timeout_while_parsing_is_reported(tmp_path, monkeypatch):
    def read(source):
        while True:
            pass

    monkeypatch.setattr("dscheck.model_checking.pipeline.spec_file.read_spec", read)
    report = check_texts(tmp_path, SPEC, timeout=0.05)
    assert report.files[0].diagnostics[0].message == "stopped after 0.05 seconds while the file was read"
    assert report.exit_code() == EXIT_INVALID_INPUT


@pytest.mark.parametrize("where", ["read_spec", "lower"])
def test_ctrl_c_before_the_search_keeps_finished_results(tmp_path, monkeypatch, where, request):
    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # in a job in the background it is ignored
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, before))
    module = spec_file if where == "read_spec" else pipeline.lowering
    step, calls = getattr(module, where), []

    def interrupted(*arguments):
        calls.append(arguments)
        if len(calls) == 2:
            signal.raise_signal(signal.SIGINT)
        return step(*arguments)

    monkeypatch.setattr(module, where, interrupted)
    report = check_texts(tmp_path, f"{SPEC}check one: expect holds\n", f"{SPEC}check two: expect holds\n")
    assert report.checks[0].met
    assert report.exit_code() == EXIT_INTERRUPTED
    messages = [check.reason for check in report.checks[1:]] + [
        diagnostic.message for diagnostic in report.files[1].diagnostics
    ]
    assert messages == [
        "interrupted " + {"read_spec": "while the file was read", "lower": "before the search began"}[where]
    ]


def test_an_internal_error_in_one_check_keeps_the_others(tmp_path, monkeypatch):
    lower = pipeline.lowering.lower

    def fails(checked, configuration):
        if configuration.constants["N"] == 1:
            raise ZeroDivisionError
        return lower(checked, configuration)

    monkeypatch.setattr(pipeline.lowering, "lower", fails)
    checks = "const N = 1 in 1..2\ncheck one: expect holds\ncheck two: N = 2 expect holds\n"
    (file,) = check_texts(tmp_path, SPEC + checks).files
    assert [check.name for check in file.checks] == ["two"]
    assert file.diagnostics[0].is_fault


@pytest.mark.second_tier
def test_many_actions_and_variables(tmp_path):
    """Each variable adds an initial statement, and generating a fresh name must take constant time."""
    variables = "".join(f"    var v{n}: bool = false\n" for n in range(1100))
    actions = "".join(f"    action a{n} when not v{n}:\n        v0 = true\n" for n in range(300))
    (check,) = check_texts(
        tmp_path, f"protocol P\nprocess A:\n{variables}{actions}final: true\ncheck c: expect holds\n"
    ).checks
    assert check.met


def test_a_requested_memory_limit_gets_no_headroom(monkeypatch):
    readings = iter([99 << 20, 100 << 20, 101 << 20])
    monkeypatch.setattr(limits, "resident_bytes", lambda: next(readings))
    assert limits._wait_for_limit(threading.Event(), lambda: 1000.0, 100 << 20, lambda: False) is limits.OutOfMemory


@pytest.mark.usefixtures("at_once")
@pytest.mark.parametrize("counting", ["Z3_inc_ref", "Z3_dec_ref"])
def test_limit_waits_until_the_solver_has_counted_a_reference(counting, monkeypatch):
    context = smt.new_context()
    count = getattr(z3.z3, counting)
    is_inside = threading.Event()
    counted = []

    def count_slowly(*arguments):
        monkeypatch.setattr(z3.z3, counting, count)
        is_inside.set()
        time.sleep(0.1)
        counted.append(count(*arguments))

    def work():
        z3.BoolVal(True, context)
        for _ in range(3000):
            time.sleep(0.01)

    monkeypatch.setattr(z3.z3, counting, count_slowly)
    with pytest.raises(limits.OutOfTime), limits.guarded(Limits(timeout=1), clock=is_inside.is_set):
        work()
    assert counted


def is_stopped_by_the_default_limit():
    try:
        with limits.guarded(Limits()):
            for _ in range(3000):
                time.sleep(0.01)
    except limits.OutOfMemory:
        return True
    return False


@pytest.mark.filterwarnings("ignore:.*multi-threaded")
@pytest.mark.parametrize("is_forked", [False, pytest.param(True, marks=pytest.mark.second_tier)])
def test_the_default_memory_limit_holds_after_brief_blocks(monkeypatch, is_forked):
    sizes = itertools.count(step=1 << 30)
    monkeypatch.setattr(limits, "resident_bytes", lambda: next(sizes))
    monkeypatch.setattr(limits, "default_memory_limit", lambda: 0)
    monkeypatch.setattr(limits, "_MAX_POLL_SECONDS", 0.01)
    for _ in range(100):
        with limits.guarded(Limits()):
            time.sleep(0)
    if not is_forked:
        assert is_stopped_by_the_default_limit()
    elif child := os.fork():
        assert os.waitpid(child, 0)[1] == 0
    else:
        os._exit(not is_stopped_by_the_default_limit())


@pytest.mark.second_tier
def test_a_limit_never_surfaces_in_a_solver_thread(monkeypatch):
    ignored = []
    monkeypatch.setattr(sys, "unraisablehook", ignored.append)
    for _ in range(12):
        with limits.for_at_most(0.01):
            while True:
                smt._interruptible(lambda: sum(range(200)), lambda: None, ())
                sum(range(2000))
    assert ignored == []
