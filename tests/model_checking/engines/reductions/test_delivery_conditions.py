"""A delivery may be prioritised only where it commutes with all that can overtake it, and hides no violation."""

from dataclasses import replace

import pytest

from dscheck.base import smt
from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.reductions.delivery_conditions import delivery_condition
from dscheck.model_checking.engines.reductions.partial_order import check_applicable
from dscheck.model_checking.engines.reductions.symbolic.values import Terms
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states
from tests.support.oracles.unreduced_search import systems

TEMPLATE = """protocol Overtaken
message Ping(v: 0..1), Pong(v: 0..1)
process Source:
    var level: 0..1 = 0
    on start:
        send Ping(0) to Sink
    on Pong(v): level = v
process Sink:
    var seen: bool = false
    var count_seen: 0..1 = 0
    var phase: 0..2 = 0
    on Ping(v) from q:
        {ping}
    {sink}
final: true
{rest}
"""
SEE = "seen = true, count_seen = 1"
FIFO = "network:\n    order fifo\n"
ANSWER = "action answer: send Pong(1) to Source"
# The body of the handler, the other steps of its process, and the rest of the spec.
CONFLICTS = {
    "different state": (SEE, "action a: phase = 1 if seen else 2", ""),
    "disabled step": (SEE, "action a when not seen: phase = 1", ""),
    "repaired failure": (SEE, "action a: assert seen", ""),
    "conflict after another step": (
        SEE,
        "action a when phase == 0: phase = 1\n    action b when phase == 1 and not seen: phase = 2",
        "",
    ),
    "other message of the channel": ("phase = v", "", ""),
    "other handler of the message": (SEE, "on Ping(v): pass", ""),
    "message of another sender": (
        "phase = 1",
        "on Pong(v) from r in Relay: phase = 2",
        f"process Relay:\n    on start: send Pong(0) to Sink\n{FIFO}",
    ),
    "different messages": (SEE, "action a: send Pong(count_seen) to Source", ""),
    "order of two sends": ("send Pong(0) to Source", ANSWER, FIFO),
    "different counts": (
        SEE,
        "action a:\n        if not seen and crashed(Source):\n            send Pong(0) to Source",
        "faults:\n    crash up to 1 of Source\nbound it: sent(Pong) <= 0",
    ),
    "lowered sum": ("send Pong(0) to Source", "action a: pass", "bound it: fired(a) <= sent(Pong)"),
    "repaired invariant": (SEE, "", "invariant it: Sink.seen or Source.level == 0"),
    "repaired comparison": (SEE, "", "invariant it: Sink.count_seen >= Source.level"),
    "repaired upper limit": (SEE, "", "invariant it: 1 - Sink.count_seen <= Source.level"),
    "conflict in a loop": (
        "for k in 0..1:\n            if k == phase:\n                seen = true",
        "action a when not seen: phase = 2",
        "",
    ),
    "observed Boolean": (SEE, "", "invariant it: Sink.seen == (Source.level == 0)"),
    "observed integer": (SEE, "", "invariant it: Sink.count_seen == Source.level"),
}
COMMUTING = {
    "other variable": (SEE, "action a: phase = 1", ""),
    "unordered sends": ("send Pong(0) to Source", ANSWER, ""),
    "later message of a queue": ("phase = v", "", FIFO),
    "change towards a violation": (SEE, "", "invariant it: not Sink.seen or Source.level == 0"),
}


@pytest.fixture(scope="module")
def terms():
    return Terms(smt.new_context())


def is_prioritised(terms, ping, sink, rest):
    """Return whether the first handler of `Ping` is prioritised in the initial state."""
    (system,) = systems(TEMPLATE.format(ping=ping, sink=sink, rest=rest))
    handler = next(rule for rule in system.rules if rule.about == "Ping")
    seen = check_applicable(system)
    try:
        condition = delivery_condition(system, handler, seen, terms)
    except Refused:
        return False
    scope = scope_of(system, initial_states(system)[0][0])
    return evaluate(condition, scope.bind("self", 0).bind("sender", 0).bind("message", ("Ping", 0)))


@pytest.mark.parametrize("parts", CONFLICTS.values(), ids=CONFLICTS)
def test_delivery_with_a_conflict_is_not_prioritised(parts, terms):
    assert not is_prioritised(terms, *parts)


@pytest.mark.parametrize("parts", COMMUTING.values(), ids=COMMUTING)
def test_commuting_delivery_is_prioritised(parts, terms):
    assert is_prioritised(terms, *parts)


def test_no_condition_reads_a_clock(terms):
    (system,) = systems(TEMPLATE.format(ping=SEE, sink="action a when phase == 1: seen = false", rest=""))
    handler = next(rule for rule in system.rules if rule.about == "Ping")
    assert read_by(system, delivery_condition(system, handler, (), terms)) == {"Sink.phase"}
    variables = tuple(replace(one, role="clock") if one.name == "Sink.phase" else one for one in system.variables)
    with pytest.raises(Refused):
        delivery_condition(replace(system, variables=variables), handler, (), terms)
