"""Sending to a full channel is a violation, drops the message or blocks the step."""

from itertools import islice

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.step import initial_states, transitions

SPEC = """protocol P
message Ping, Pong
process Node[2] ordered:
    var n: 0..3 = 0
    var friend: Node = Node.first
    action go when n < 3:
        {body}
    on Ping from q:
        {answer}
    on Pong:
        pass
network:
    order {order}
    capacity {capacity} {full}
    {fault}
final: true
"""
BODIES = {
    "one": "send Ping to others",
    "two": "n += 1\n        send Ping to others\n        send Pong to others",
    "in a loop": "for q in Node:\n            send Ping to q\n        send Pong to Node.last",
    "to itself": "send Ping to self\n        friend = Node.last\n        send Pong to friend",
    "written": "n += 1\n        if n == 2:\n            send Ping to Node\n        else:\n            send Pong to 1",
    "by choice": "choose q in Node:\n            n += 1\n            send Ping to q\n            send Pong to friend",
    "or fails": "n += 1\n        assert n < 3\n        send Ping to others",
    "after a requirement": "require n != 1\n        n += 1\n        send Ping to Node",
}


def system(full, body="pass", reply="send Pong to q", order="unordered", capacity=1, fault="loss up to 1"):
    text = SPEC.format(full=full, body=body, answer=reply, order=order, capacity=capacity, fault=fault)
    checked = read_spec(SourceFile("spec", text))
    return lower(checked, plans_of(checked, {})[0].configuration)


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("order", ["fifo", "unordered"])
@pytest.mark.parametrize("body", BODIES)
def test_only_steps_that_send_to_a_full_channel_block(body, order):
    waits, fails = (system(full, BODIES[body], order=order, capacity=2) for full in ("block", ""))
    layout = layout_of(waits)
    waiting = initial_states(waits)[0]
    known = set(waiting)
    for state in islice(waiting, 40):
        found = [
            (transition.rule, transition.bindings, transition.successor) for transition in transitions(waits, state)
        ]
        room = [
            transition
            for transition in transitions(fails, state)
            if not transition.failed or transition.failed.failure.property != "capacity"
        ]
        assert found == [(transition.rule, transition.bindings, transition.successor) for transition in room]
        arrives = any(waits.rules[rule].kind == "arrival" for rule, _, _ in found)
        assert evaluate(waits.definitions["silence"].body, scope_of(waits, state)) is not arrives
        after = {normalise(layout, successor) for _, _, successor in found if successor is not None} - known
        known |= after
        waiting += after
    assert len(known) > 10


@pytest.mark.parametrize(
    ("full", "fault", "violated"),
    [
        ("", "loss up to 1", "capacity"),
        ("drop", "loss up to 1", None),
        ("block", "loss up to 1", None),
        ("drop", "duplicate up to 2", None),
        ("block", "duplicate up to 2", None),
        ("drop", "cut up to 1", None),
    ],
)
def test_only_a_channel_that_may_overflow_is_violated(full, fault, violated):
    found = explore_system(system(full, "send Ping to others", reply="pass", fault=fault))
    assert next(iter(found.violations), None) == violated


def test_initial_sends_cannot_block():
    spec = system("block", "send Ping to others", reply="pass")
    text = spec.source.text.replace(
        "    on Pong:", "    on start:\n        send Ping to Node\n        send Ping to Node\n    on Pong:"
    )
    checked = read_spec(SourceFile("spec", text))
    assert list(explore_system(lower(checked, plans_of(checked, {})[0].configuration)).violations) == ["capacity"]


LONG_LOOPS = {
    "sends only": (50, "send Ping to friend"),
    "can fail": (40, "assert i + n < 43\n            send Ping to friend"),
    "counts": (12, "n = (n + 1) % 3\n            if n < 3:\n                send Ping to friend"),
    "branches": (32, "if n != i % 2 + 1:\n                n = i % 2 + 1\n                send Ping to friend"),
    "chooses": (10, "choose q in {friend}:\n                send Ping to q"),
}


@pytest.mark.slow
@pytest.mark.parametrize("loop", LONG_LOOPS)
@pytest.mark.parametrize("fits", [True, False])
def test_quiescence_knows_whether_a_long_loop_blocks(loop, fits):
    sends, body = LONG_LOOPS[loop]
    capacity = sends if fits else sends - 1
    lowered = system(
        "block", f"for i in 1..{sends}:\n            {body}", capacity=capacity, fault="\nreachable q: quiet"
    )
    (start,) = initial_states(lowered)[0]
    assert evaluate(lowered.rules[0].guard, scope_of(lowered, start).bind("self", 0)) == fits
    for engine in ("auto", "reference"):
        assert (explore_system(lowered, engine, Limits(max_depth=1)).statistics.states > 1) == fits


@pytest.mark.slow
def test_generated_python_falls_back_for_deeply_nested_guards():
    body = "for i in 1..32:\n            if n != i:\n                n += 1\n                send Ping to friend"
    lowered = system("block", reply=body, fault="\nfaults:\n    crash up to 1 of Node\ninvariant busy: not quiet")
    assert list(explore_system(lowered, "reference", Limits(max_depth=1)).violations) == ["busy"]


@pytest.mark.parametrize(
    ("capacity", "is_enabled"), [(33, False), pytest.param(34, True, marks=pytest.mark.second_tier)]
)
def test_quiescence_knows_whether_a_loop_with_assignments_blocks(capacity, is_enabled):
    loop = "for i in 1..34:\n            n = 1 - n\n            if n >= 0:\n                send Ping to friend"
    lowered = system("block", loop, capacity=capacity, fault="\nreachable q: quiet")
    (start,) = initial_states(lowered)[0]
    assert evaluate(lowered.rules[0].guard, scope_of(lowered, start).bind("self", 0)) == is_enabled


def test_a_guard_that_is_too_large_is_refused_only_if_quiescence_needs_it():
    long_loop = "for i in 1..2000:\n            n += 1\n            send Ping to friend"
    assert explore_system(system("block", long_loop)).statistics.transitions == 0
    with pytest.raises(SpecError) as refused:
        system("block", long_loop, fault="\nreachable settled: quiet")
    assert refused.value.diagnostics[0].code == "DS0505"


@pytest.mark.second_tier
def test_enabled_has_the_full_limits_and_needs_only_the_guard_of_its_action():
    loop = "for i in 1..{}:\n            n += 1\n            send Ping to friend"
    claim = "\ninvariant blocked: forall p in Node: not enabled(p.go)"
    lowered = system("block", loop.format(9), reply=loop.format(50), fault=claim)
    assert not explore_system(lowered, "reference").violations


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("setting", "shown"),
    [
        ("network.capacity = 3", "drop"),
        ("network.full = block", "block"),
        ("network.capacity = 2 block", "block"),
        ("network.capacity = 2, network.full = violation", None),
    ],
)
def test_check_overrides_the_full_channel_policy(setting, shown):
    text = system("drop").source.text + f"check a: {setting} expect holds\n"
    (plan,) = plans_of(read_spec(SourceFile("spec", text)), {})
    assert plan.configuration.shown().get("network.full") == shown
