"""Futile retries behind long chains and loops, and the verdicts where they are too complex to analyse."""

from textwrap import indent

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.explorer.position import Position
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.results.links import parse_link
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.oracles.agreement import system_of

PROTOCOL = """protocol Retries
message Write(v: 0..{largest}) kept, Ack kept
process Client:
    var done = false
    var log: list[0..1, {capacity}] = [1]
    fair action write when not done:
{action}
    on Ack:
        done = true
process Replica[{size}] ordered:
    var stored = false
    var total: 0..9 = 0
    var log: list[0..1, {capacity}] = [1]
    on Write(v):
{handler}
network:
    order {order}
    loss up to 1
{claims}
"""
SEND = "send Write(0) to Replica.first"
ONCE = "if not stored:\n    send Ack to Client\nstored = true"
AGAIN = "send Ack to Client\nstored = true"
SUM = "total = 0\nfor entry in log:\n    total += entry"
POLL = "var dirty: 0..9 = 0\nfor entry in log:\n    dirty += entry\nif dirty >= {}:\n    " + SEND
HUGE = 5_000


def protocol(handler, *, size=1, capacity=2, action=SEND, order="unordered", largest=0, claims="final: Client.done"):
    blocks = {"handler": indent(handler, " " * 8), "action": indent(action, " " * 8)}
    return PROTOCOL.format(size=size, capacity=capacity, order=order, largest=largest, claims=claims, **blocks)


def chain(tail, **settings):
    relay = "if self < Replica.last:\n    send Write(v) to self + 1\nelse:\n"
    return protocol(relay + indent(tail, " " * 4), **settings)


def ring(tail, size, **settings):
    at_tail = "if self == Replica.last:\n" + indent(tail, " " * 4)
    return protocol(f"{at_tail}\nsend Write(v) to (self + 1) % {size}", size=size, **settings)


def quiet_after(tail, claim):
    return protocol(f"{SUM}\n{tail}", capacity=HUGE, claims=f"{claim}\nfinal: true")


QUORUM = """protocol Tally
message Vote
process Voter[2]:
    on start:
        send Vote to Leader
process Leader:
    var log: list[0..1, 9] = [1, 1]
    var done = false
    on 2 Vote:
        var total = 0
        for entry in log:
            total += entry
        require total == {}
        done = true
final: Leader.done
"""
DEPENDS_ON_SUM = "if total == 1:\n    send Ack to Client"
CASES = {
    "chain": (chain(ONCE, size=4), "deadlock"),
    "chain that repeats its reply": (chain(AGAIN, size=5), "holds"),
    "long chain": (chain(ONCE, size=10), "deadlock"),
    "long chain that repeats its reply": (chain(AGAIN, size=10), "holds"),
    "queued chain": (chain(ONCE, size=4, order="fifo"), "deadlock"),
    "queued chain that repeats its reply": (chain(AGAIN, size=4, order="fifo"), "holds"),
    "queued chain of large messages": (chain(ONCE, size=4, order="fifo", largest=99), "deadlock"),
    "queued chain of large messages and replies": (chain(AGAIN, size=4, order="fifo", largest=99), "holds"),
    "queued ring of large messages": (ring("stored = true", 3, order="fifo", largest=99), "unknown"),
    "short queued chain of large messages": (chain(AGAIN, size=2, order="fifo", largest=99), "holds"),
    "ring": (ring("stored = true", 4), "deadlock"),
    "ring with a reply": (ring(AGAIN, 4), "holds"),
    "loop": (protocol(f"{ONCE}\n{SUM}", capacity=9), "deadlock"),
    "loop that repeats its reply": (protocol(f"{SUM}\n{DEPENDS_ON_SUM}", capacity=40), "holds"),
    "loop that may send nothing": (protocol("pass", capacity=9, action=POLL.format(2)), "holds"),
    "loop that always sends": (protocol("pass", capacity=9, action=POLL.format(1)), "deadlock"),
    "huge loop": (protocol(f"{ONCE}\n{SUM}", capacity=HUGE), "unknown"),
    "huge loop beside a reply": (protocol(f"{AGAIN}\n{SUM}", capacity=HUGE), "holds"),
    "huge loop that decides the reply": (
        protocol(f"{SUM}\nif total == 0:\n    send Ack to Client", capacity=HUGE),
        "unknown",
    ),
    "huge loop that decides a variable": (
        protocol(f"{SUM}\nstored = total == 1\nif not stored:\n    send Ack to Client", capacity=HUGE),
        "unknown",
    ),
    "huge loop with a sure deadlock": (protocol(f"if stored:\n{indent(SUM, '    ')}", capacity=HUGE), "deadlock"),
    "huge loop that may send nothing": (protocol("pass", capacity=HUGE, action=POLL.format(2)), "unknown"),
    "huge loop and a violation": (
        protocol(f"{ONCE}\n{SUM}", capacity=HUGE, claims="invariant never: not Client.done\nfinal: Client.done"),
        "violated",
    ),
    "huge loop that decides quiet": (quiet_after(ONCE, "invariant settled: quiet implies Client.done"), "unknown"),
    "huge loop beside quiet": (quiet_after(AGAIN, "invariant settled: quiet implies Client.done"), "holds"),
    "huge loop that hides a witness": (quiet_after(ONCE, "reachable stuck: quiet and not Client.done"), "unknown"),
    "huge loop and an expected deadlock": (
        protocol(f"{ONCE}\n{SUM}", capacity=HUGE, claims="final: Client.done\ncheck c: expect deadlock"),
        "unknown",
    ),
    "quorum handler with a loop": (QUORUM.format(2), "holds"),
    "quorum handler that a loop disables": (QUORUM.format(1), "deadlock"),
}
QUICK = (
    "chain",
    "chain that repeats its reply",
    "queued ring of large messages",
    "loop",
    "huge loop",
    "huge loop that decides a variable",
    "huge loop that decides quiet",
    "huge loop that may send nothing",
    "quorum handler that a loop disables",
)


@pytest.mark.parametrize("case", tiered(default(case) if case in QUICK else (case,) for case in CASES))
def test_a_verdict_does_not_depend_on_a_limit_of_the_analysis(case):
    text, outcome = CASES[case]
    (result,) = dscheck.check_text(text).checks
    assert ("holds" if result.doubt else result.outcome.value) == outcome
    assert not any("depends on whether" in assumption for assumption in result.assumptions)


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["reference", "definition"])
@pytest.mark.parametrize("case", ["chain", "loop"])
def test_every_engine_evaluates_the_formulas(case, engine):
    text, outcome = CASES[case]
    assert dscheck.check_text(text, engine=engine).checks[0].outcome.value == outcome


def test_a_scenario_is_unknown_if_its_expectation_depends_on_a_limit():
    steps = "Client write\n    Replica[0] on Write from Client"
    text = quiet_after("stored = true", f"scenario idle:\n    {steps}\n    expect not quiet")
    assert [result.met for result in dscheck.check_text(text, checks=["idle"]).checks] == [None]


@pytest.mark.second_tier
def test_the_formula_of_a_broadcast_hardly_grows_with_its_size():
    def nodes(size):
        return len(parts_of(system_of(protocol("send Write(v) to others", size=size)).rules))

    assert nodes(64) < 3 * nodes(4)


TWO_WRITERS = """protocol Writers
message Write(hops: 0..4) kept
process Client[2] ordered:
    ghost var has_written = false
    action write:
        has_written = true
        if self == Client.first:
            send Write(4) to Relay
        else:
            send Write(0) to Relay
process Relay:
    var writes: 0..1 = 0
    on Write(hops) from client in Client:
        if hops == 0:
            writes = 1 - writes
        else:
            send Write(hops) to Relay
    on Write(hops) from relay in Relay:
        if hops > 1:
            send Write(hops - 1) to Relay
"""


@pytest.mark.second_tier
def test_a_link_of_format_2_keeps_the_writer_whose_retry_is_futile():
    source = SourceFile.of_bytes("writers.dsc", TWO_WRITERS.encode())
    saved = parse_link("check=everything&spec=af2ed68d-2&steps=0-0.2-0.4-0.4-0.4-0.4-0.0-0")
    position = Position(source, saved)
    first, *_, last = position.run.steps
    assert last.bindings == first.bindings
    assert position.system.rules[last.rule].fault_variant == "retry"
    assert Position(source, position.address).run == position.run


@pytest.mark.second_tier
def test_a_link_of_format_3_is_not_translated():
    source = SourceFile.of_bytes("writers.dsc", TWO_WRITERS.encode())
    position = Position(source, parse_link("check=everything&spec=af2ed68d-3&steps=0-0.2-0.4-0.4-0.4-0.4-0.0-0"))
    first, *_, last = position.run.steps
    assert last.bindings != first.bindings
    assert Position(source, position.address).run == position.run


@pytest.mark.second_tier
def test_an_unknown_property_names_the_step_and_the_remedy():
    (result,) = dscheck.check_text(CASES["huge loop"][0]).checks
    (note,) = (prop.note for prop in result.properties if prop.name == "deadlock")
    assert "`on Write` in line 14" in note
    assert "smaller capacity" in note
