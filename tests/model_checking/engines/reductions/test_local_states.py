"""The analyses of single processes give the same results on both steppers."""

from ctypes import c_int
from dataclasses import replace
from pathlib import Path

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.effort import listening
from dscheck.model_checking.engines.native import local_steps
from dscheck.model_checking.engines.native.local_steps import NativeLocalStepper
from dscheck.model_checking.engines.reductions import local_states
from dscheck.model_checking.engines.reductions.local_states import LocalAnalysis
from dscheck.model_checking.engines.reductions.partial_order import order_of
from dscheck.model_checking.model.domains import Id, Int
from dscheck.model_checking.model.effects import Require, Write
from dscheck.model_checking.model.expressions import Invoke, Literal
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lowering.context import BOOL
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.native import system_of
from tests.support.fixtures.sweeps import further_seeds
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


@pytest.mark.sampled(4)
@pytest.mark.second_tier
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.second_tier) for seed in range(1, 12))])
@pytest.mark.parametrize("protocol", [random_protocol, racing_protocol])
def test_native_analyses_agree_with_python(protocol, seed):
    assert_all_ways_agree(systems(protocol(seed))[0])


@pytest.mark.slow
@pytest.mark.parametrize("protocol", [random_protocol, racing_protocol])
@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(1000, 1001), *further_seeds(1_000, 10)])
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
    system = systems((Path(__file__).parents[4] / "bench/models/kafka_epochs.dsc").read_text("utf-8"))[-1]
    with pytest.raises(Refused, match="Broker has too many local states"):
        LocalAnalysis(system, None, new_stepper=NativeLocalStepper)
    assert sum(spent) / system.processes["Broker"] < local_states._MAX_LOCAL_INPUTS / 5


SENDER = "process A:\n    var n: 0..2 = 0\n    action go when n < 2:\n        n += 1\n        {}\n"
RECEIVER = "process B:\n    var got: 0..2 = 0\n    var seen: set[0..2] = {{}}\n    {}\n"
SHARED = "shared var level: 0..2 = 0\n"
# In each, B reaches a local state only through what A sends or shows. B is explored first.
ENVIRONMENTS = {
    "message": ("on M(v): got = v", "send M(n) to B", ""),
    "assigned variable": ("action look: got = level", "level = n", SHARED),
    "added variable": ("action look: seen += {level}", "level = n", SHARED),
    "first operand": ("action look: got = min(level, 2 - got)", "level = n", SHARED),
    "test": ("action look:\n        if level == 2:\n            got = 1", "level = n", SHARED),
    "parameter": ("action look(k in {level}): got = k", "level = n", SHARED),
    "disjunctive guard": ("action look when not (level == 0) or got == 2: got = 1", "level = n", SHARED),
    "implication": ("action look when level == 0 implies got == 2: got = 1", "level = n", SHARED),
    "crash": ("action look:\n        if crashed(A):\n            got = 1", "pass", "faults:\n    crash up to 1 of A\n"),
    "failed link": (
        "action look:\n        if not linked(self, A):\n            got = 1\n    on M(v): pass",
        "send M(n) to B",
        "network:\n    cut up to 1\n",
    ),
}


def two_processes(receiver, sender, rest):
    messages = "message M(v: 0..2)\n" if "M(" in sender else ""
    return systems(f"protocol Two\n{messages}{RECEIVER.format(receiver)}{SENDER.format(sender)}{rest}")[0]


@pytest.mark.parametrize("parts", ENVIRONMENTS.values(), ids=ENVIRONMENTS)
def test_local_states_include_those_of_every_reachable_state(parts):
    system = two_processes(*parts)
    states = initial_states(system)[0]
    for state in states:
        states += {step.successor for step in transitions(system, state)} - {*states}
    for graph in LocalAnalysis(system, None).graphs:
        assert {tuple(state[slot] for slot in graph.process.own) for state in states} <= {*graph.states}


def test_value_that_was_never_shown_is_not_covered():
    system = two_processes("action look: got = level", "level = 1", SHARED)
    analysis = LocalAnalysis(system, None)
    slot = layout_of(system).slot("level", ())
    assert [analysis.covers(slot, value) for value in range(3)] == [True, True, False]


def test_large_process_is_abandoned_only_if_no_other_depends_on_it():
    assert [graph.process.name for graph in LocalAnalysis(two_processes("", "pass", ""), None, 2).graphs] == ["B"]
    with pytest.raises(Refused, match="too many"):
        LocalAnalysis(two_processes("on M(v): pass", "send M(n) to B", ""), None, 2)


def test_exhausted_budget_is_refused():
    with pytest.raises(Refused, match="too long"):
        LocalAnalysis(two_processes(*ENVIRONMENTS["message"]), 1)


@pytest.mark.parametrize(
    ("parts", "reason"),
    [
        (("on M(v): pass", "send M(n) to B", "network:\n    capacity 1 drop\n"), "network state"),
        (("", "invoke write(n)\n        respond write", "linearizable history: register\n"), "linearizable"),
    ],
)
def test_step_that_depends_on_global_state_is_refused(parts, reason):
    with pytest.raises(Refused, match=reason):
        LocalAnalysis(two_processes(*parts), None)


@pytest.mark.parametrize(
    ("effect", "reason"),
    [
        (Write("B.got", (Literal(0, Id("B", 1)),), Literal(1, Int(1, 1))), "other processes"),
        (Require(Invoke("silence", (), BOOL)), "network state"),
    ],
)
def test_effect_beyond_the_process_is_refused(effect, reason):
    system = two_processes("on M(v): pass", "send M(n) to B", "")
    rules = tuple(replace(rule, body=(*rule.body, effect)) if rule.name == "go" else rule for rule in system.rules)
    with pytest.raises(Refused, match=reason):
        LocalAnalysis(replace(system, rules=rules), None)
