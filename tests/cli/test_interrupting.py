"""Signals stop a run even during a finalizer or a Z3 call."""

import signal
import sys
import threading
import time
import weakref
from contextlib import suppress
from time import sleep
from types import SimpleNamespace

import pytest
import z3

import dscheck
from dscheck.base.interruption import is_interrupted
from dscheck.base.limits import SearchEnd
from dscheck.cli.interrupts import interrupts
from dscheck.model_checking.engines.native import supervisor
from dscheck.model_checking.engines.native.ffi import Status
from dscheck.model_checking.engines.native.library import NativeSearch


class Freed:
    """Sends SIGINT from its finalizer."""

    def __del__(self) -> None:
        signal.raise_signal(signal.SIGINT)


def free_one_and_wait() -> None:
    freed = Freed()
    del freed
    sleep(10)


def end_and_wait() -> None:
    signal.raise_signal(signal.SIGTERM)
    sleep(10)


@pytest.mark.filterwarnings("error")
def test_ctrl_c_while_an_object_is_freed_is_not_lost() -> None:
    with pytest.raises(KeyboardInterrupt), interrupts():
        free_one_and_wait()


def test_interrupt_waits_until_ctypes_has_converted_an_argument_for_z3():
    converted = []

    def interrupt_in_conversion(frame, event, _):
        if event == "call" and frame.f_code.co_name == "from_param":
            sys.setprofile(None)
            signal.raise_signal(signal.SIGINT)
            converted.append(True)

    def use_z3():
        context = z3.Context()
        sys.setprofile(interrupt_in_conversion)
        z3.Int("x", context)
        time.sleep(10)

    with interrupts(), pytest.raises(KeyboardInterrupt):
        use_z3()
    assert converted


@pytest.mark.filterwarnings("error")
def test_ctrl_c_in_the_callback_of_a_weak_reference_is_repeated():
    def free_and_wait():
        target = {0}
        reference = weakref.ref(target, lambda _: signal.raise_signal(signal.SIGINT))
        del target
        sleep(10)
        return reference

    with interrupts(), pytest.raises(KeyboardInterrupt):
        free_and_wait()


COUNTER = """protocol Counter
process P:
    var n: 0..9 = 0
    action tick when n < 9:
        n += 1
invariant small: P.n <= 9
final: true
check first: expect holds
check second: expect holds
"""


@pytest.mark.parametrize("engine", ["native", "reference"])
def test_swallowed_ctrl_c_stops_the_next_search(engine):
    with interrupts():
        with suppress(KeyboardInterrupt):
            signal.raise_signal(signal.SIGINT)
        report = dscheck.check_text(COUNTER, engine=engine)
    assert [(check.met, check.interrupted) for check in report.checks] == [(None, True)] * 2
    assert not is_interrupted()


def test_ctrl_c_as_a_native_search_finishes_is_kept(monkeypatch):
    wait = NativeSearch.wait
    statuses = []

    def interrupted_at_the_end(search, milliseconds):
        status = wait(search, milliseconds)
        if status not in {Status.RUNNING, Status.AT_LEVEL} and not statuses:
            statuses.append(status)
            raise KeyboardInterrupt
        return status

    monkeypatch.setattr(NativeSearch, "wait", interrupted_at_the_end)
    report = dscheck.check_text(COUNTER, engine="native", reduce="none", search="bfs")
    assert statuses
    assert [check.interrupted for check in report.checks] == [True, True]


def test_ctrl_c_is_kept_while_a_call_is_cancelled_for_a_limit(monkeypatch):
    release = threading.Event()
    waits = iter([False, KeyboardInterrupt])

    class InterruptedEvent(threading.Event):
        def wait(self, timeout=None):
            outcome = next(waits, None)
            if outcome is KeyboardInterrupt:
                release.set()
                raise KeyboardInterrupt
            return super().wait(timeout) if outcome is None else outcome

    monkeypatch.setattr(supervisor, "threading", SimpleNamespace(Event=InterruptedEvent, Thread=threading.Thread))
    timed_out = SimpleNamespace(_guide=None, check_limits=lambda _: SearchEnd.TIMEOUT)
    search = SimpleNamespace(in_use=threading.Lock())
    assert supervisor.Supervisor.follow(timed_out, search, release.wait, lambda: None) is SearchEnd.INTERRUPTED
