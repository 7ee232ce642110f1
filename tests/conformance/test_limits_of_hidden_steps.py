"""The log of a program may omit some steps and sends of its spec, but not the others."""

from dataclasses import replace
from functools import cache
from types import SimpleNamespace

import pytest

from dscheck.conformance import checker
from dscheck.conformance.constraints import SentMessage
from dscheck.conformance.endings.ending import Ending
from dscheck.conformance.endings.settling import Settling
from dscheck.conformance.moves import Habits
from dscheck.conformance.pending_sends import PendingSends
from dscheck.conformance.quorum_deliveries import NO_VOTES, RecordedDeliveries
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.model_checking.semantics.step import initial_states
from dscheck.traces.events.event import Fact
from dscheck.traces.wording.facts import with_facts
from tests.support.fixtures.conformance_inputs import systems_of
from tests.support.fixtures.conformance_records import steps_of
from tests.support.short_traces import trace_in

SPECS = {
    "count": """protocol Count
message Add
process A:
    var n: 0..2 = 0
    timer t
    fair action up when n < 2: n += 1
    action top when n == 2: pass
    action add: send Add to B
    on timeout t: pass
process B:
    var has_got: bool = false
    on Add: has_got = true
    action use when has_got: pass
faults:
    crash up to 1 of B
    recover up to 1 of B
""",
    "fan": """protocol Fan
message Job, Note(level: 0..1), Bid(to_whom: Worker)
process Boss:
    var is_idle: bool = false
    action ask: send Job to Worker
    action rest: is_idle = true
    action hint(w in Worker): send Note(0) to w
    action warn(w in Worker): send Note(1) to w
    action offer:
        for w in Worker:
            if is_idle:
                pass
            else:
                send Bid(w) to w
process Worker[2]:
    on Job: pass
    on Note(level): pass
    on Bid(w): pass
final: not Boss.is_idle
""",
    "clocks": """protocol Clocks
message Ping, Ask(at: stamp)
process A:
    clock lamport
    action ping: send Ping to B
    on Ask(at): pass
process B:
    clock lamport
    on Ping: pass
    action ask: send Ask(now) to A
""",
}
PROGRAM = {"habits": Habits(interleaves_sends=True, omits_steps=True)}
FINISHED = PROGRAM | {"ending": Ending(is_finished=True)}
OWN_CLOCKS = {"habits": Habits(interleaves_sends=True, has_own_clocks=True)}
INTERLEAVED = {"habits": Habits(interleaves_sends=True)}
SENDS_ONLY = {"sends_only": True, "ending": Ending(is_finished=True)}
TO_FIRST, TO_SECOND = (f"Boss kind=send message=Job peer=Worker[{number}]" for number in range(2))
ASKS = 'A send m action=ping lc=9; B recv m; B send n action=ask args={"at":%d}'
CASES = {
    "unprinted action": ("count", "A action=top", PROGRAM, "accepted"),
    "action that is printed elsewhere": ("count", "A action=up; A action=top", PROGRAM, "rejected"),
    "event without a field of the spec": ("count", "A action=up; A; A action=top", PROGRAM, "rejected"),
    "unprinted crash": ("count", "A action=add; B recv m; B action=recover", PROGRAM, "rejected"),
    "unprinted delivery": ("count", "A action=add; B action=use", PROGRAM, "accepted"),
    "unrecorded delivery without that habit": ("count", "A action=add; B action=use", {}, "rejected"),
    "delivery from a node without a log": ("count", "B kind=recv message=Add", {}, "unknown"),
    "start-up line": ("fan", "Boss action=recover; Boss action=rest", {}, "accepted"),
    "send that is called recover": ("fan", "Boss send m action=recover; Boss action=rest", {}, "rejected"),
    "half of a multicast": ("fan", f"{TO_FIRST}; Boss action=rest", INTERLEAVED, "rejected"),
    "multicast in one line": ("fan", "Boss kind=send message=Job; Boss action=rest", INTERLEAVED, "accepted"),
    "half of a last multicast": ("fan", TO_FIRST, FINISHED, "rejected"),
    "whole last multicast": ("fan", f"{TO_FIRST}; {TO_SECOND}", FINISHED, "accepted"),
    "only sends of a whole multicast": ("fan", f"{TO_FIRST}; {TO_SECOND}", SENDS_ONLY, "accepted"),
    "only sends of half a multicast": ("fan", TO_FIRST, SENDS_ONLY, "rejected"),
    "different messages of two steps as one broadcast": (
        "fan",
        "Boss action=hint; Boss action=warn; Boss kind=send message=Note peer=*",
        {"sends_only": True},
        "rejected",
    ),
    "loop that sends": ("fan", "Boss kind=send message=Bid peer=*", PROGRAM, "accepted"),
    "loop that skips its send": ("fan", "Boss action=rest; Boss kind=send message=Bid peer=*", PROGRAM, "rejected"),
    "timestamp above a received clock": ("clocks", ASKS % 10, OWN_CLOCKS, "accepted"),
    "timestamp below a received clock": ("clocks", ASKS % 5, OWN_CLOCKS, "rejected"),
}


@cache
def steps(spec):
    return Steps(systems_of(SPECS[spec])[0])


def outcome(spec, events, options):
    trace = with_facts(trace_in(events, order="total"), Fact.DECLARED)
    return checker.conforms(trace, steps(spec).system, steps=steps(spec), **options).outcome


@pytest.mark.parametrize("name", CASES)
def test_verdict(name):
    *case, expected = CASES[name]
    assert outcome(*case) == expected


@pytest.mark.parametrize("name", ["half of a last multicast", "whole last multicast"])
def test_a_run_with_a_missing_send_is_not_settled(monkeypatch, name):
    """The timed search asks this instead of `settles`."""
    monkeypatch.setattr(Settling, "settles", lambda settling, end, _crashed: settling.is_settled(end))
    *case, expected = CASES[name]
    assert outcome(*case) == expected


@pytest.mark.parametrize(
    ("time", "unseen", "names"),
    [
        (None, {"B"}, {"on Add", "use"}),
        (SimpleNamespace(observes_pauses=True), (), {"on Add", "timeout t"}),
    ],
)
def test_only_some_unrecorded_steps_are_hidden(monkeypatch, time, unseen, names):
    system = steps("count").system
    recordable = SimpleNamespace(unrecorded_rules=lambda: frozenset(range(len(system.rules))))
    monkeypatch.setattr(checker, "_recordable", lambda *_: recordable)
    problem, matcher = SimpleNamespace(time=time, unseen=unseen), SimpleNamespace(system=system)
    hidden = checker._unseen_steps(problem, matcher, SimpleNamespace(steps={}), frozenset())
    assert {system.rules[at].name for at in hidden.rules} - {"discard"} == names


@pytest.mark.parametrize("is_required", [True, False])
def test_a_required_send_stays_pending(is_required):
    sent = SentMessage(0, ("Add",), ("A", 0), ("B", 0), is_required=is_required)
    assert bool(PendingSends(steps("count").system, {}).kept([sent], ())) == is_required


@pytest.mark.parametrize(("kind", "votes"), [("received", 1), ("discarded", 0)])
def test_a_discarded_vote_does_not_count(kind, votes):
    poll = steps_of("poll").with_receipts
    (state,), _ = initial_states(poll.system)
    (sent,) = (note for step in poll.of(("Voter", 0), state) for note in step.notes)
    delivery = replace(sent, note=replace(sent.note, kind=kind))
    assert len(RecordedDeliveries(poll, (), frozenset()).after_delivery(NO_VOTES, delivery)) == votes
