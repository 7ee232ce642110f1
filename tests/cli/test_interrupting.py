"""Signals stop a run even during a finalizer or a Z3 call."""

import signal
import sys
import time
import weakref
from contextlib import suppress
from time import sleep

import pytest
import z3

import dscheck
from dscheck.base.interruption import is_interrupted
from dscheck.cli.interrupts import interrupts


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
