"""Each habit of a program's log excuses only what it names. A rejected log differs little from an accepted one."""

import json
from dataclasses import replace
from functools import cache

import pytest

from dscheck.conformance.checker import conforms
from dscheck.conformance.endings.ending import Ending
from dscheck.conformance.moves import Habits
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.traces.finding import PRESUMED_DOWN
from dscheck.traces.logs.readers import json_lines
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.conformance_inputs import systems_of

FAN = """
protocol Fan
message Note, Ping
process Hub:
    var told: 0..2 = 0
    var is_pinged: bool = false
    action tell when told == 0 and not is_pinged:
        told = 1
        send Note to Leaf
    action retell when told == 1 and is_pinged:
        told = 2
        send Note to Leaf
    action rest:
        pass
    on Ping:
        is_pinged = true
process Leaf[2] ordered:
    var has_begun: bool = false
    action work:
        has_begun = true
    action finish when has_begun:
        pass
    action ping:
        send Ping to Hub
    on Note:
        pass
final: Hub.told > 0
"""
ONCE = FAN.replace("told == 1 and is_pinged", "told == 2")
MORTAL = ONCE + "faults:\n    crash up to 2 of Leaf\n    crash up to 1 of Hub\n    recover up to 1 of Hub\n"
MOURNING = MORTAL.replace("action rest:", "action rest when crashed(Leaf[1]):")
MARKED = MORTAL.replace("told == 2", "told == 1 and is_pinged").replace(
    "    on Ping", "    on recover:\n        told = 2\n    on Ping"
)
NOTIFYING = FAN.replace("has_begun = true", "has_begun = true\n        send Note to others")
ANSWERED = """
protocol Answered
message Note, Ack
process Hub:
    timer patience
    action tell:
        start patience
        send Note to Leaf
    on Ack:
        stop patience
    on timeout patience:
        pass
process Leaf[2]:
    on Note:
        send Ack to Hub
"""
STAMPS = """
protocol Stamps
message Note(at: stamp), Ack(at: stamp)
process Hub:
    clock lamport
    action tell:
        send Note(now) to Leaf
    on Ack(at):
        pass
process Leaf[2]:
    clock lamport
    on Note(at):
        send Ack(now) to Hub
"""
LINKS = """
protocol Links
message Note
process Hub:
    var is_alone: bool = false
    action rest when not linked(Hub, Leaf[0]):
        is_alone = true
    action tell:
        send Note to Leaf
process Leaf[2] ordered:
    on Note:
        pass
network:
"""
NODES = {"hub": "Hub", "a": "Leaf[0]", "b": "Leaf[1]"}


@cache
def steps_of(spec):
    return Steps(systems_of(f"{spec}check all: expect holds\n")[0])


def record_of(line):
    """Convert `hub tell`, `hub send Note a`, `a recv Note hub` or `hub shows told 1`.

    A leading `@5` is a time in milliseconds, and a number after the peer is the message's timestamp.
    """
    words = line.split()
    record = {"ts": int(words.pop(0)[1:])} if line.startswith("@") else {}
    node, verb, *rest = words
    record["node"] = NODES[node]
    if not rest:
        return record | {"action": verb}
    if verb == "shows":
        return record | {"observes": True, "vars": {rest[0]: int(rest[1])}}
    arguments = {"at": int(rest[2])} if rest[2:] else {}
    return record | {"kind": verb, "message": rest[0], "peer": NODES[rest[1]], "args": arguments}


def trace_of(records):
    header = {"format": "dscheck-trace/1", "order": "total", "clock": {"unit": "ms"}}
    text = "".join(json.dumps(record) + "\n" for record in (header, *records))
    (trace,) = json_lines.read(Source("run.jsonl", [text.encode()]), ReadOptions(), "")
    return trace


def finding_of(spec, log, files=(), **options):
    trace = replace(trace_of(map(record_of, log.split(", "))), files=files)
    return conforms(trace, steps_of(spec).system, steps=steps_of(spec), **options)


def habits(**more):
    return {"habits": Habits(interleaves_sends=True, **more)}


PLAIN = habits()
FINISHED = PLAIN | {"ending": Ending(is_finished=True)}
DELAYS = habits(delays_first_send=True)
LATE = habits(delays_first_send=True, logs_sends_late=True)
CRASHES = habits(omits_crashes=True)
OMITS = habits(delays_first_send=True, omits_steps=True)
CLOCKS = habits(has_own_clocks=True)
SENDS_ONLY = {"sends_only": True, "ending": Ending(is_finished=True)}
LATE_REPLY = "hub tell, hub tell, a recv Note hub, a recv Note hub, a send Ack hub, a send Ack hub"
TO_BOTH = "hub send Note a, hub send Note b"
ONLY_TO_A = "hub send Note a, hub rest"
PINGED = "a ping, hub recv Ping a"
STAMPED = "hub send Note a 50, a recv Note hub 50"
TWO_STAMPS = "hub send Note a 50, hub send Note b 50, hub send Note a 60, hub send Note b 60, a send Ack hub 55"

CASES = {
    # A send may be missing only if its receiver may be down.
    "receiver without events": (MORTAL, ONLY_TO_A, PLAIN, "accepted"),
    "receiver that cannot crash": (ONCE, ONLY_TO_A, PLAIN, "rejected"),
    "receiver without events in a finished run": (MORTAL, ONLY_TO_A, FINISHED, "rejected"),
    "receiver after its last line": (MORTAL, f"b work, {ONLY_TO_A}", PLAIN, "accepted"),
    "receiver after its last line in a finished run": (MORTAL, f"b work, {ONLY_TO_A}", FINISHED, "rejected"),
    "receiver after its last line in a log of crashes": (MORTAL, f"b work, {ONLY_TO_A}, a crash", PLAIN, "rejected"),
    "receiver in a file without times": (MORTAL, f"b work, {ONLY_TO_A}", PLAIN | {"files": ("x", "y")}, "rejected"),
    "receiver that starts later": (MORTAL, "@1 hub send Note a, @2 hub rest, @900 b work", PLAIN, "accepted"),
    "receiver that starts within the lag": (MORTAL, "@1 hub send Note a, @2 hub rest, @9 b work", PLAIN, "rejected"),
    "receiver between its lines": (
        MORTAL,
        "@0 b work, @1 hub send Note a, @2 hub rest, @900 b work",
        PLAIN,
        "rejected",
    ),
    # Pending sends
    "step between two sends": (MORTAL, f"{ONLY_TO_A}, hub send Note b", PLAIN, "accepted"),
    "step before the first send": (ONCE, f"hub tell, hub rest, {TO_BOTH}", PLAIN, "accepted"),
    "step before a reply": (ANSWERED, LATE_REPLY, PLAIN, "rejected"),
    "step before a delayed reply": (ANSWERED, LATE_REPLY, DELAYS, "accepted"),
    "send after a crash": (MARKED, "hub send Note a, hub crash, hub recover, hub send Note b", PLAIN, "rejected"),
    "send after a hidden crash": (
        MARKED,
        "hub send Note a, hub shows told 2, hub send Note b",
        PLAIN | {"hidden": ["crash", "recover"]},
        "rejected",
    ),
    "end before the sends of a step": (FAN, f"{TO_BOTH}, {PINGED}, hub retell", OMITS, "unknown"),
    "end after the sends of a step": (FAN, f"{TO_BOTH}, {PINGED}, hub retell, {TO_BOTH}", OMITS, "accepted"),
    "finished run with all deferred sends": (ONCE, TO_BOTH, SENDS_ONLY, "accepted"),
    "finished run without a deferred send": (ONCE, "hub send Note a", SENDS_ONLY, "rejected"),
    "answer that is sent": (ANSWERED, "hub tell, a recv Note hub, a send Ack hub", PLAIN, "accepted"),
    "answer that no event has": (ANSWERED, "hub tell, a recv Note hub", PLAIN, "unknown"),
    # An action may precede only the lines that are just before its first send.
    "late send": (FAN, f"{PINGED}, {TO_BOTH}", LATE, "accepted"),
    "late send after two deliveries": (FAN, f"{PINGED}, {PINGED}, {TO_BOTH}", LATE, "rejected"),
    "late send after another action": (FAN, f"{PINGED}, hub rest, {TO_BOTH}", LATE, "rejected"),
    "send within the lag": (
        FAN,
        "@1 a ping, @2 hub recv Ping a, @9 hub send Note a, @9 hub send Note b",
        LATE,
        "accepted",
    ),
    "send beyond the lag": (
        FAN,
        "@1 a ping, @2 hub recv Ping a, @900 hub send Note a, @900 hub send Note b",
        LATE,
        "rejected",
    ),
    "announced step": (ONCE, f"hub shows told 1, {TO_BOTH}", OMITS, "accepted"),
    "announced step after another": (ONCE, f"hub shows told 1, hub rest, {TO_BOTH}", OMITS, "rejected"),
    # Crashes and steps without an event
    "silent crash": (MOURNING, "a work, hub rest", CRASHES, "accepted"),
    "silent crash in a log of crashes": (MOURNING, "a crash, hub rest", CRASHES, "rejected"),
    "silent crash before a further line": (MOURNING, "hub rest, b work", CRASHES, "rejected"),
    "unprinted step": (FAN, "b finish", OMITS, "accepted"),
    "step that another node prints": (FAN, "a work, b finish", OMITS, "rejected"),
    "unprinted step with a printed message": (NOTIFYING, f"{TO_BOTH}, b finish", OMITS, "rejected"),
    "cut that only loses messages": (f"{LINKS}    cut up to 1 drop\n", "hub rest", {}, "accepted"),
    "cut on which messages wait": (f"{LINKS}    cut up to 1\n", "hub rest", {}, "rejected"),
    "cut that a property reads": (
        f"{LINKS}    cut up to 1 drop\ninvariant apart: Hub.is_alone implies not linked(Hub, Leaf[0])\n",
        "hub rest",
        {},
        "rejected",
    ),
    # Lamport clocks
    "answer above the received timestamp": (STAMPS, f"{STAMPED}, a send Ack hub 70", CLOCKS, "accepted"),
    "answer with the received timestamp": (STAMPS, f"{STAMPED}, a send Ack hub 50", CLOCKS, "rejected"),
    "answers above both timestamps": (STAMPS, f"{TWO_STAMPS}, a send Ack hub 65", CLOCKS, "accepted"),
    "answers between two timestamps": (STAMPS, f"{TWO_STAMPS}, a send Ack hub 58", CLOCKS, "rejected"),
    "clock that stands still": (
        STAMPS,
        "hub send Note a 50, hub send Note b 50, hub send Note a 50",
        CLOCKS,
        "rejected",
    ),
}


@pytest.mark.parametrize(("spec", "log", "options", "outcome"), CASES.values(), ids=CASES)
def test_verdict(spec, log, options, outcome):
    finding = finding_of(spec, log, **options)
    assert finding.outcome == outcome, finding.reason


def test_receiver_of_a_missing_send_is_presumed_down():
    assert finding_of(MORTAL, f"b work, {ONLY_TO_A}", **CRASHES).data[PRESUMED_DOWN] == ["Leaf[1]"]


@pytest.mark.parametrize(("fields", "outcome"), [({}, "accepted"), ({"vars": {"told": 2}}, "rejected")])
def test_only_a_recovery_without_values_is_a_start_up(fields, outcome):
    trace = replace(trace_of([record_of("hub recover") | fields, record_of("hub rest")]), format="log")
    assert conforms(trace, steps_of(ONCE).system, steps=steps_of(ONCE)).outcome == outcome
