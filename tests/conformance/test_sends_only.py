"""Validation of code whose handlers send after an `await`."""

import pytest

import dscheck
from dscheck.conformance.checker import conforms
from tests.support.fixtures.conformance_inputs import systems_of
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.short_traces import trace_in

SEAT = """protocol Seat
message Want, Yours
process Desk:
    var taken: bool = false
    on Want from g:
        if not taken:
            taken = true
            send Yours to g
process Guest[2]:
    var asked: bool = false
    var seated: bool = false
    action ask when not asked:
        asked = true
        send Want to Desk
    on Yours:
        seated = true
    action eat when seated:
        seated = false
"""
ECHO = """protocol Echo
message Ping, Pong
process A:
    var got: 0..2 = 0
    on start:
        send Ping to B
        send Ping to B
    on Pong:
        got += 1
    action finish when got == 2:
        got = 0
process B:
    var open: bool = true
    on Ping:
        if open:
            send Pong to A
    action close when open:
        open = false
"""
QUORUM = """protocol Quorum
message Ask
message Yes kept
process A:
    var won: bool = false
    on start:
        send Ask to B
    on 2 Yes when not won:
        won = true
    action lead when won:
        won = false
process B[3]:
    on Ask:
        send Yes to A
"""
SIGNAL = """protocol Signal
message Go
process A:
    var n: 0..2 = 0
    action go when n < 2:
        n += 1
        event went
        send Go to B
    action tick:
        event went
process B:
    var got: bool = false
    on Go:
        got = true
    action use when got:
        got = false
        event used
"""
SPECS = {
    "reset": f"{SIGNAL}network:\n    reset\nfaults:\n    crash up to 1 of B\n    recover up to 1 of B\n",
    "events": f"{SIGNAL}invariant ordered: not (went -> used and used -> went)\n",
    "torn": SIGNAL.replace("tick:\n", "tick:\n        send Tick to B\n").replace("Go\nprocess", "Go, Tick\nprocess")
    + "    on Tick: pass\nfaults:\n    crash up to 1 of A\n    torn\n",
    "seat": SEAT,
    "echo": ECHO,
    "quorum": QUORUM,
    "persistent": QUORUM.replace("message Ask", "message Ask kept"),
}
WANTS = "Guest[0] Desk Want, Guest[1] Desk Want"
PINGS = "A B Ping, A B Ping"
ASKS = "A B[0] Ask, A B[1] Ask, A B[2] Ask"


@pytest.mark.parametrize(
    ("spec", "events", "outcome"),
    tiered(
        [
            ("seat", f"{WANTS}, Desk Guest[1] Yours, Guest[1] eat", "accepted"),
            default("seat", f"{WANTS}, Desk Guest[1] Yours, Desk Guest[0] Yours", "rejected"),
            ("seat", f"{WANTS}, Guest[1] eat", "rejected"),
            default("seat", "Guest[0] ask, Desk Guest[0] Yours", "rejected"),
            ("seat", f"{WANTS}, Desk Guest[1] Mine", "unknown"),
            ("echo", f"{PINGS}, B close, B A Pong, B A Pong, A finish", "accepted"),
            default("echo", f"{PINGS}, B A Pong, A finish", "rejected"),
            ("echo", f"B close, {PINGS}, B A Pong", "rejected"),
            default("echo", f"{PINGS}, A B Ping", "rejected"),
            ("quorum", f"{ASKS}, B[0] A Yes, B[2] A Yes, A lead", "accepted"),
            default("quorum", f"{ASKS}, B[0] A Yes, A lead", "rejected"),
            ("persistent", f"{ASKS}, B[0] A Yes, B[2] A Yes, A lead", "accepted"),
            default("persistent", f"{ASKS}, B[0] A Yes, A lead", "rejected"),
            default("reset", "A go, A B Go, B crash, B recover, A go, B use", "rejected"),
            ("reset", "A go, A B Go, B crash, B recover, A go, A B Go, B use", "accepted"),
            ("events", "A go, A tick, B use", "rejected"),
            ("events", "A go, A tick, A B Go, B use", "accepted"),
        ]
    ),
)
def test_only_messages_that_were_sent_can_justify_a_step(tmp_path, spec, events, outcome):
    (tmp_path / "spec.dsc").write_text(SPECS[spec])
    log = dscheck.TraceRecorder(order="total")
    for words in map(str.split, events.split(", ")):
        (log.send if len(words) == 3 else log.event)(*words)
    report = dscheck.verify(log, tmp_path / "spec.dsc", "conformance", sends_only=True)
    assert not report.errors, str(report)
    assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("cause", "sends_only", "ok"), [(None, False, False), (None, True, True), (0, False, True), (1, False, False)]
)
def test_a_late_reply(tmp_path, cause, sends_only, ok):
    (tmp_path / "seat.dsc").write_text(SEAT)
    log = dscheck.TraceRecorder()
    wants = [log.send(f"Guest[{index}]", "Desk", "Want") for index in (0, 1)]
    for want in wants:
        log.receive("Desk", want)
    reply = ("Desk", "Guest[0]", "Yours")
    log.receive("Guest[0]", log.send(*reply) if cause is None else log.reply(*reply, to=wants[cause]))
    log.save(tmp_path / "log.jsonl")
    report = dscheck.verify(tmp_path / "log.jsonl", tmp_path / "seat.dsc", sends_only=sends_only, hidden="ask")
    assert report.ok == ok, str(report)


@pytest.mark.parametrize(("is_torn", "outcome"), [(False, "accepted"), (True, "rejected")])
def test_a_crash_within_a_step_loses_the_sends_of_earlier_steps(is_torn, outcome):
    trace = trace_in(f"A action=go; A action=tick torn={str(is_torn).lower()}; A kind=send message=Go")
    assert conforms(trace, systems_of(SPECS["torn"])[0], sends_only=True).outcome == outcome
