"""The analyses of single processes give the same results on both steppers."""

from ctypes import c_int
from pathlib import Path

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.engines.effort import listening
from dscheck.engines.native import local_steps
from dscheck.engines.native.local_steps import NativeLocalStepper
from dscheck.engines.reductions import local_states
from dscheck.engines.reductions.local_states import LocalAnalysis
from dscheck.engines.reductions.partial_order import order_of
from tests.support.fixtures.native import system_of
from tests.support.fixtures.sweeps import slow_blocks
from tests.support.generators.racing_protocols import racing_protocol
from tests.support.oracles.unreduced_search import compared, random_protocol, systems

NETWORK = "network:\n    order unordered\nfinal: true\n"


def states_of(system, **how):
    """Return the local states of every process."""
    graphs = LocalAnalysis(system, 50_000, **how).graphs
    return {(graph.process.name, graph.process.number, local) for graph in graphs for local in graph.states}


def or_refusal(analyse, *arguments, **how):
    try:
        return analyse(*arguments, **how)
    except Refused as refusal:
        return str(refusal)


def assert_all_ways_agree(system):
    expected = or_refusal(states_of, system)
    if "too long" not in expected:
        assert or_refusal(states_of, system, new_stepper=NativeLocalStepper) == expected
        assert or_refusal(order_of, system, 0, NativeLocalStepper) == or_refusal(order_of, system)


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.second_tier) for seed in range(1, 12))])
@pytest.mark.parametrize("protocol", [random_protocol, racing_protocol])
def test_native_analyses_agree_with_python(protocol, seed):
    assert_all_ways_agree(systems(protocol(seed))[0])


@pytest.mark.slow
@pytest.mark.parametrize("protocol", [random_protocol, racing_protocol])
@pytest.mark.parametrize("seeds", slow_blocks(range(1_000, 1_200), 10))
def test_the_analyses_of_many_protocols_agree(protocol, seeds):
    for seed in seeds:
        assert_all_ways_agree(systems(protocol(seed))[0])


def test_python_takes_the_steps_that_exceed_the_interpreter():
    text = """protocol Huge
message M
process A:
    var n: 0..2 = 0
    action go when n < 2 and (n + 1) * 100000000000000000 * 1000 > 0:
        n += 1
        send M to A
    on M:
        pass
"""
    system = system_of(text + NETWORK)
    found = states_of(system, new_stepper=NativeLocalStepper)
    assert found == states_of(system)
    assert len(found) == 3


def test_a_long_native_step_can_be_interrupted(monkeypatch):
    text = """protocol Slow
message M
process A:
    var n: 0..1 = 0
    action go when count(i in 0..999 if count(j in 0..999 if count(k in 0..999 if i + j > k + n) > 0) > 0) > 0:
        send M to A
    on M:
        pass
"""

    def interrupt(_tries, _foreseen):
        raise KeyboardInterrupt

    monkeypatch.setattr(local_steps, "_SLICE", 0.001)
    monkeypatch.setattr(LocalAnalysis, "spend", lambda *_, **__: None)
    with listening(interrupt), pytest.raises(KeyboardInterrupt):
        LocalAnalysis(system_of(text + NETWORK), None, new_stepper=NativeLocalStepper)


def test_steps_that_are_halted_and_repeated_have_the_same_outcomes(monkeypatch):
    system = systems(random_protocol(0))[0]
    expected = states_of(system, new_stepper=NativeLocalStepper)
    monkeypatch.setattr(local_steps._Interruptible, "run", lambda self, call: call(c_int(1)) or self._in_thread(call))
    assert states_of(system, new_stepper=NativeLocalStepper) == expected


def test_a_large_process_that_writes_a_shared_variable_is_not_abandoned(monkeypatch):
    text = """protocol Late
message M
shared var is_open: bool = false
process Clock:
    var n: 0..99 = 0
    action tick when n < 99:
        n += 1
        if n == 99:
            is_open = true
process Sender:
    var has_sent: bool = false
    action go when not has_sent:
        has_sent = true
        send M to Receiver
process Receiver:
    var got: bool = false
    on M:
        got = is_open
invariant never: not Receiver.got
"""
    monkeypatch.setattr(local_states, "_MAX_LOCAL_INPUTS", 20)
    _, less = compared(system_of(text + NETWORK), "order")
    assert "never" in less.violations
    assert less.notes == ("reduction `order` was not applied: Clock has too many local states",)


def test_a_crash_that_always_fails_is_no_environment_of_the_other_processes():
    text = """protocol Stuck
message M
process P[2]:
    var has_seen: bool = false
    ghost var crashes: 0..0 = 0
    on start:
        send M to others
    on M from q:
        has_seen = crashed(q)
    on crash:
        crashes += 1
faults:
    crash up to 1 of P
"""
    _, less = compared(system_of(text + NETWORK), "order")
    assert "range" in less.violations


@pytest.mark.second_tier
def test_a_graph_that_must_become_too_large_is_refused_early(monkeypatch):
    spent = []
    monkeypatch.setattr(LocalAnalysis, "spend", lambda _, work, *__, **___: spent.append(work))
    system = systems((Path(__file__).parents[3] / "bench/models/kafka_epochs.dsc").read_text("utf-8"))[-1]
    with pytest.raises(Refused, match="Broker has too many local states"):
        LocalAnalysis(system, None, new_stepper=NativeLocalStepper)
    assert sum(spent) / system.processes["Broker"] < local_states._MAX_LOCAL_INPUTS / 5
