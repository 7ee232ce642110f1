"""No condition for an idle delivery is true of a message that changes something, fails, or may do so later."""

from dataclasses import replace

import pytest

from dscheck.model_checking.engines.reductions.dead_messages import inboxes_of
from dscheck.model_checking.engines.reductions.idle_deliveries import IdleDeliveries
from dscheck.model_checking.engines.reductions.message_removal import DeadMessages, _sweep_all, eliminate
from dscheck.model_checking.model.analysis.read_sets import written_by
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import Apply, Failure, Literal, Narrow, Read
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.oracles.unreduced_search import systems

TEMPLATE = """protocol Idle
message A(v: 0..1, w: 0..1){kept}
def zero(k: 0..0) = k
process P[2]:
    on start: send A(1, 0) to Q
process Q:
    var x: 0..1 = 1
    var y: 0..1 = 0
    var s: set[0..1] = {{1}}
    var t: set[0..1] = {{0}}
    var answer: bool? = none
    {handlers}
{final}
{rest}
"""


def system_with(handlers, rest="", kept="", final="final: true"):
    return systems(TEMPLATE.format(handlers=handlers.replace("; ", "\n        "), rest=rest, kept=kept, final=final))[0]


def seems_idle(system, **how):
    """Return whether some condition is true of the initial message from the first sender."""
    inbox = next(one for one in inboxes_of(system, **how) if one.channel.indices[0].process == "P")
    idle = IdleDeliveries(system, inbox, None)
    scope = scope_of(system, initial_states(system)[0][0]).bind("self", 0).bind("sender", 0)
    message = scope.bind("message", ("A", 1, 0))
    for name, operand in idle.operands.items():
        scope = scope.bind(name, evaluate(operand, message))
    return any(all(evaluate(idle.literals[number], scope) for number in cube) for cube in idle.cubes)


@pytest.mark.parametrize(
    ("body", "is_idle"),
    one_healthy(
        [
            ("x = v", True),
            ("y = v", False),
            ("answer = false", False),
            ("x = zero(x)", False),
            ("s = s + {v}", True),
            ("s = t + {v}", False),
            ("x = max(x, w)", True),
            ("x = max(y, w)", False),
            ("if x == 0 or y == 1:;     y = 1", True),
            ("if x == 0 or y == 0:;     y = 1", False),
            ("if x == 1 or y == 1:;     y = 1", False),
            ("if x == 0 implies y == 1:;     y = 1", False),
            ("for k in s:;     if k == 1:;         y = 1", False),
            ("send A(v, w) to Q", False),
        ],
        healthy=True,
    ),
)
def test_delivery_is_idle_only_if_it_changes_nothing(body, is_idle):
    assert seems_idle(system_with(f"on A(v, w):; {body}")) == is_idle


@pytest.mark.parametrize(("body", "is_idle"), [("x = v", True), ("y = v", False)])
def test_first_effect_counts_if_a_timed_message_has_no_deadline(body, is_idle):
    timed = "process R:\n    timer tick = 1\n    on start: start tick\n    on timeout tick: pass"
    system = system_with(f"on A(v, w): {body}", timed)
    (inbox,) = inboxes_of(system, only_proves=True)
    assert seems_idle(system, only_proves=True) == is_idle
    assert written_by((_sweep_all(system, inbox.channel),)) == {inbox.channel.name}


def test_crash_of_the_sender_may_give_a_delivery_an_effect():
    system = system_with("on A(v, w) from p:; if crashed(p):;     y = 1", "faults:\n    crash up to 1 of P")
    assert not seems_idle(system)


def test_variable_that_another_process_writes_is_in_no_condition():
    system = system_with("on A(v, w): x = v\n    action go: pass")
    x = system.variable("Q.x")
    write = Write(x.name, (Literal(0, x.indices[0]),), Literal(0, x.domain))
    rules = tuple(replace(rule, body=(write,)) if rule.name == "go" else rule for rule in system.rules)
    assert not seems_idle(replace(system, rules=rules))


def test_timestamp_is_in_no_condition():
    handlers = "clock lamport\n    var last: stamp? = none\n    on 2 A(v, w) when last != none: last = none"
    assert not seems_idle(system_with(handlers, kept=" kept"))


@pytest.mark.parametrize(
    ("handlers", "is_idle"),
    [
        ("on 2 A(v, w) when v == 0: y = 1", True),
        ("on 2 A(v, w) when v == 1: y = 1", False),
        # A vote that the first handler refuses is still one of those that make a quorum of the second.
        ("on 2 A(v, each w) when v == 0: y = 1\n    on 2 A(each v, w) when w == 1: y = 1", False),
    ],
)
def test_vote_is_idle_only_if_every_quorum_refuses_its_common_fields(handlers, is_idle):
    assert seems_idle(system_with(handlers)) == is_idle


@pytest.mark.parametrize(("guard", "is_idle"), [("v == 0", True), ("v == 1", False)])
def test_vote_depends_only_on_the_quorum_of_its_own_senders(guard, is_idle):
    handlers = (
        f"on 2 A(v, w) from rs in R when ({guard}) == false: y = 1\n    on 2 A(v, w) from ps in P when {guard}: y = 1"
    )
    system = system_with(handlers, "process R[2]:\n    on start: send A(1, 0) to Q")
    assert seems_idle(system) == is_idle
    assert all(tally.indices == inbox.channel.indices for inbox in inboxes_of(system) for tally in inbox.sets)


def test_range_check_of_an_unchanged_value_may_fail():
    system = system_with("on A(v, w): x = v")

    def narrowed(effect):
        if not isinstance(effect, Write) or effect.variable != "Q.x":
            return None
        value = Narrow(Read("Q.x", effect.indices, Int(0, 1)), Int(0, 0), Failure("range", ""))
        return (replace(effect, value=value),)

    rules = tuple(replace(rule, body=map_effects(rule.body, narrowed)) for rule in system.rules)
    assert not seems_idle(replace(system, rules=rules))


def test_message_that_only_a_fault_accepts_may_stay_in_flight():
    system = system_with("on A(v, w): pass", final="")
    assert seems_idle(system)
    assert not seems_idle(replace(system, rules=tuple(replace(rule, forges=True) for rule in system.rules)))


@pytest.mark.parametrize(
    ("network", "is_idle"),
    [("cut up to 1 drop\n    delay 1..2", True), ("cut up to 1 drop", False), ("cut up to 1\n    delay 1..2", False)],
)
def test_failed_link_may_hold_a_message_unless_a_timed_cut_drops_it(network, is_idle):
    system = system_with("on A(v, w): pass", f"network:\n    order fifo\n    {network}")
    assert seems_idle(system, only_proves="delay" in network) == is_idle


STORED_TIME = (
    "clock physical\n    var at: time? = none\n    var other: time? = none\n    action look: other = at, at = now\n    "
)


def test_stored_time_is_in_no_condition():
    system = system_with(STORED_TIME + "on A(v, w):; if at != other:;     y = 1", "network:\n    delay 1..2")
    assert not seems_idle(system, only_proves=True)


def test_persistent_message_that_a_property_reads_is_not_removed():
    system = system_with("on 2 A(v, w) when v == 0: y = 1", "invariant it: true", kept=" kept")
    (inbox,) = inboxes_of(system)
    votes = Read(inbox.channel.name, tuple(Literal(0, end) for end in inbox.channel.indices), inbox.channel.domain)
    first, *others = system.properties
    observer = replace(first, condition=Apply("==", (votes, votes), TRUE.domain))
    assert not inboxes_of(replace(system, properties=(observer, *others)))


@pytest.mark.parametrize(
    ("more", "is_undone"),
    [
        ("", True),
        ("process R:\n    timer tick = 1\n    on start: start tick\n    on timeout tick: pass", False),
    ],
)
def test_send_of_a_dead_vote_is_undone_later_only_without_zones(more, is_undone):
    system = system_with("on A(v, w) when v == 0: y = 1", more, kept=" kept")
    dead = [DeadMessages(inbox, TRUE, {}) for inbox in inboxes_of(system, only_proves="timer" in more)]
    assert bool(eliminate(system, dead).dead_vote_tests) == is_undone


def test_sweep_of_a_timed_queue_removes_the_deadlines():
    system = system_with("on A(v, w): pass", "network:\n    order fifo\n    delay 1..2")
    (inbox,) = inboxes_of(system, only_proves=True)
    written = written_by((_sweep_all(system, inbox.channel),))
    assert {system.variable(name).role for name in written} == {"channel", "time"}
