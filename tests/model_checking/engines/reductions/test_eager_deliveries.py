"""Specs whose violation needs a late delivery. The proof with eager deliveries must be refused, or fail by itself."""

import pytest

from dscheck.model_checking.engines.reductions import delivery_conditions
from dscheck.model_checking.engines.reductions.ranked_abstractions import RankedAbstractions
from dscheck.model_checking.model.lowering.context import TRUE
from tests.support.oracles.agreement import system_of
from tests.support.oracles.ranked_proofs import attempts_alone, exact_search, proofs_among

# `Go` reads `now`, so it is never eager. Each trap needs it, or what it enables, to overtake `Ping`.
TEMPLATE = """protocol Late
message Ping, Go{messages}
process Source:
    clock lamport
    var mine: stamp? = none
    var got: bool = false
    action begin when mine == none:
        mine = now
        send Ping to Sink
        send Go to Sink
    {source}
process Sink:
    clock lamport
    var mine: stamp? = none
    var seen: bool = false
    var phase: 0..3 = 0
    on Ping{guard}:
        seen = true
        {ping}
    on Go{go_guard}:
        mine = now, phase = 1
        {go}
    {sink}
network:
    {network}
final: {final}
{rest}
"""
DEFAULTS = dict.fromkeys(["messages", "source", "guard", "ping", "go_guard", "go", "sink", "rest"], "")
DEFAULTS |= {"network": "order unordered", "final": "Sink.phase != 3"}
PONG = {"messages": ", Pong", "source": "on Pong:\n        got = true"}
IF_LATE = "if not seen:\n            "
TRAPS = {
    "different state": {"go": IF_LATE + "phase = 3"},
    "disables a step": {"go_guard": " when not seen", "final": "Sink.phase != 1"},
    "is disabled": {"guard": " when phase == 0", "final": "Sink.seen"},
    "fails if late": {"ping": "assert phase == 0"},
    "repairs a failure": {"go": "assert seen"},
    "late conflict": {
        "sink": "action a when phase == 1:\n        phase = 2\n"
        "    action b when phase == 2 and not seen:\n        phase = 3"
    },
    "second handler": {
        "guard": " when phase != 3",
        "sink": "on Ping when phase == 1:\n        pass",
        "final": "Sink.seen",
    },
    "different messages": {**PONG, "go": IF_LATE + "send Pong to Source", "final": "not Source.got"},
    "repairs an invariant": {"rest": "invariant i: Sink.phase == 0 or Sink.seen"},
    "repairs a sum": {"rest": "invariant i: (2 if Sink.seen else 0) + (0 if Source.got else 1) > Sink.phase"},
    "repairs a step property": {"rest": "step s: Sink.phase == old(Sink.phase) or old(Sink.seen)"},
    "stutters": {"rest": "step s: old(Sink.phase) != 1"},
    "repairs a goal": {"rest": "reachable r: Sink.phase == 1 and 1 / (1 if Sink.seen else 0) == 2"},
    "lowers a bound": {
        **PONG,
        "ping": "send Pong to Source",
        "sink": "action a when phase == 1:\n        phase = 2",
        "rest": "bound b: fired(a) <= sent(Pong)",
    },
    "duplicate": {
        "ping": "assert not twice\n        twice = true",
        "sink": "var twice: bool = false",
        "network": "order unordered\n    duplicate up to 1",
    },
    "loss": {"network": "order unordered\n    loss up to 1", "final": "Sink.seen"},
    "endless echo": {
        "messages": ", Pong",
        "source": "on Pong:\n        send Ping to Sink",
        "ping": "send Pong to Source",
        "rest": "invariant i: Sink.phase == 0",
    },
    "full channel": {
        "source": "action more when mine != none and not got:\n        got = true\n        send Ping to Sink",
        "network": "order unordered\n    capacity 2",
    },
    "shared variable": {
        "source": "action a when mine != none and not flag:\n        flag = true",
        "ping": "assert not flag",
        "rest": "shared var flag: bool = false",
    },
    "waits for another": {
        "source": "action a when mine != none and not flag:\n        flag = true",
        "guard": " when not flag",
        "final": "Sink.seen",
        "rest": "shared var flag: bool = false",
    },
    "last item of a list": {"go": "for item in [true, seen]:\n            assert item"},
    "loop over a shorter list": {
        "sink": "var items: list[bool, 2] = []",
        "ping": "items = [true]",
        "go": "phase = 3\n        for item in items:\n            phase = 1",
    },
    "named test": {"ping": "let is_late = phase == 1\n        if is_late:\n            phase = 3"},
    "stops a timer": {
        "sink": "timer t[0..1] after silence\n    on timeout t[k]:\n        phase = 3",
        "go": "start t[1]",
        "ping": "stop t[1]",
        "final": "Sink.phase == 3",
    },
    "partition": {"network": "order unordered\n    cut up to 1", "final": "Sink.seen or Sink.phase == 0"},
    "recovery": {
        "rest": "faults:\n    crash up to 1 of Sink\n    recover up to 1 of Sink",
        "final": "not (up(Sink) and Sink.seen and Sink.phase == 0)",
    },
    "condition of a bound": {"rest": "bound b: not Sink.seen implies delivered(Go) <= 0"},
    "trigger of liveness": {"rest": "progress p: Sink.phase == 1 and not Sink.seen ~> false"},
    "repairs a failing invariant": {
        "sink": "var known: map[0..1, bool] = {}",
        "ping": "known[0] = true",
        "rest": "invariant i: Sink.phase == 0 or Sink.known[0] == Sink.known[0]",
    },
    "counts a lost message": {
        **PONG,
        "go": "if not seen and crashed(Source):\n            send Pong to Source",
        "rest": "faults:\n    crash up to 1 of Source\nbound b: sent(Pong) <= 0",
    },
    "field of a message": {
        "messages": ", Pong(is_late: bool)",
        "source": "on Pong(is_late):\n        got = is_late",
        "go": "send Pong(not seen) to Source",
        "final": "not Source.got",
    },
    "choice": {"ping": "choose late in {false, phase == 1}:\n            assert not late"},
}
REPLY_ORDER = """protocol ReplyOrder
message Ping, Pong, Late, Relayed
process Source:
    clock lamport
    var mine: stamp? = none
    var got: bool = false
    action begin when mine == none:
        mine = now
        send Ping to Sink
        send Relayed to Relay
    on Pong:
        got = true
    on Late:
        assert got
process Sink:
    on Ping:
        send Pong to Source
    on Relayed:
        send Late to Source
process Relay:
    on Relayed:
        send Relayed to Sink
network:
    order fifo
"""
START_HOOK = """protocol StartHook
message Hello{}
process Source:
    clock lamport
    var mine: stamp? = none
    on start:
        mine = now
        send Hello{} to Sink
process Sink:
    clock lamport
    var mine: stamp? = none
    on Hello{}:
        pass
    action pick when mine == none:
        mine = now
final: Source.mine < Sink.mine
"""
CLOCKLESS_RECEIVER = """protocol Clockless
message Write(ts: stamp), Done
process Client[2]:
    clock lamport
    var left: 0..2 = 2
    action write when left > 0:
        left -= 1
        send Write(now) to Store
    on Done:
        pass
process Store:
    var latest: stamp? = none
    on Write(ts) from c:
        assert latest == none or latest <= ts
        latest = ts
        send Done to c
network:
    order fifo
"""


def late(**parts):
    return TEMPLATE.format(**DEFAULTS | parts)


SPECS = {name: late(**parts) for name, parts in TRAPS.items()} | {
    "reply order": REPLY_ORDER,
    "start hook": START_HOOK.format("(ts: stamp)", "(now)", "(ts)"),
    "start hook without fields": START_HOOK.format("", "", ""),
    "clockless receiver": CLOCKLESS_RECEIVER,
}
COSTLY = {"reply order", "counts a lost message", "late conflict", "start hook without fields", "clockless receiver"}


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.second_tier] * (name in COSTLY)) for name in SPECS]
)
def test_proof_alone_misses_no_violation(name):
    assert not proofs_among(attempts_alone(system_of(SPECS[name])))


@pytest.mark.second_tier
@pytest.mark.parametrize("name", SPECS)
def test_exact_search_finds_the_violation(name):
    assert exact_search(system_of(SPECS[name])).violations


def test_commuting_delivery_is_eager():
    assert proofs_among(attempts_alone(system_of(late()))) == {"eager"}


@pytest.mark.parametrize("budget", ["QUERY_BUDGET", "HANDLER_BUDGET"])
def test_handler_is_dropped_when_z3_gives_up(budget, monkeypatch):
    monkeypatch.setattr(delivery_conditions, budget, 1)
    assert not attempts_alone(system_of(late()))


@pytest.mark.parametrize(
    "parts",
    [
        {"ping": "assert not flag"},
        {"guard": " when not flag"},
        {"ping": "choose x in 0..1:\n            pass"},
    ],
    ids=["shared variable", "waits for another", "choice"],
)
def test_handler_without_one_local_outcome_is_not_analysed(parts, monkeypatch):
    """A third process is isolated, so that the reduction as a whole applies."""
    monkeypatch.setattr(delivery_conditions, "delivery_condition", lambda *_: TRUE)
    rest = "shared var flag: bool = false\nprocess Third:\n    action idle: pass"
    text = late(**parts, source="action a when not flag:\n        flag = true", rest=rest)
    assert not RankedAbstractions(system_of(text)).eager().precedences


def test_proof_with_all_orders_shows_what_never_runs():
    system = system_of(late(sink="action never when phase == 2:\n        if seen:\n            phase = 0"))
    coverage = RankedAbstractions(system).restored(exact_search(system), is_eager=False).only_abstract
    assert {rule.name for at, rule in enumerate(system.rules) if at not in coverage.rules} == {"never"}
    assert not coverage.branches
