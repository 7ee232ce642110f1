"""Traces that would pass if a part of them, or of the spec, went unexamined. Most have an accepted twin."""

from functools import cache

import pytest

from dscheck.conformance.checker import conforms
from tests.support.fixtures.conformance_inputs import systems_of
from tests.support.short_traces import trace_in

SPECS = {
    "count": """protocol Count
message Add(v: 0..1)
process A:
    var n: 0..2 = 0
    action up when n < 2: n += 1
    action fail: assert n == 1
    action add(v in 0..1): send Add(v) to B
process B:
    var total: 0..1 = 0
    on Add(v): assert v == 0
network:
    order fifo
""",
    "system": """protocol Named
process System:
    action boot: pass
process Other:
    action work: pass
""",
    "cuts": """protocol Cuts
message Ping
process A:
    action ping: send Ping to B
process B:
    on Ping: pass
network:
    order fifo
    cut up to 2 drop
    heal up to 2
""",
    "values": """protocol Values
shared var total: 0..1 = 0
process P:
    var n: 0..2 = 0
    var last: 0..1 = 0
    action set(v in 0..1): last = v
    action toss:
        for i in [0, 1]:
            choose k in {0, 1}:
                total = k
    action goUp when n == 1: pass
    action go_up: pass
""",
    "torn": """protocol Torn
message Ask, Reply
process A:
    action ask: send Ask to B
    on Reply: pass
process B:
    action tell: send Reply to A
    on Ask: send Reply to A
faults:
    crash up to 2 of B
    recover up to 2 of B
    torn
""",
    "pair": """protocol Pair
process P[2]:
    var x: 0..1 = 0
    action flip: x = 1 - x
""",
}
PINGS = "A send 1 action=ping; A send 2 action=ping"
CUT, HEAL = (f'network action={fault} args={{"a":"A","b":"B"}}' for fault in ("cut", "heal"))
TOTAL = {"order": "total"}
CASES = {
    "initial value": ("count", "A action=up", {"init": {"A.n": 0}}, {}, "accepted"),
    "wrong initial value": ("count", "A action=up", {"init": {"A.n": 1}}, {}, "rejected"),
    "true assertion": ("count", "A action=up; A action=fail", {}, {}, "accepted"),
    "false assertion": ("count", "A action=fail", {}, {}, "rejected"),
    "false assertion among sends": ("count", "A action=fail", {}, {"sends_only": True}, "rejected"),
    "false assertion of a handler": ("count", 'A send m args={"v":1}; B recv m', {}, {}, "rejected"),
    "hidden step": ("count", "A action=fail", {}, {"hidden": ["up"]}, "accepted"),
    "misspelt hidden step": ("count", "A action=up", {}, {"hidden": ["upp"]}, "unknown"),
    "every event ignored": ("count", "A action=up", {}, {"ignored": ["up"]}, "not_asked"),
    "delivery before its send": ("count", "A recv m; A send n; B recv n; B send m", {}, {}, "rejected"),
    "overtaking": ("count", "A send m; A send n; B recv n; B recv m", {}, {}, "rejected"),
    "process called system": ("system", "system action=boot", {}, {}, "accepted"),
    "its step is not that of anyone": ("system", "system action=work", {}, {}, "rejected"),
    "unrecorded cut": ("cuts", f"{PINGS}; B recv 2", TOTAL, {}, "accepted"),
    "cut beside recorded ones": ("cuts", f"{CUT}; {HEAL}; {PINGS}; B recv 2", TOTAL, {}, "rejected"),
    "value of each process": ("pair", 'system vars={"x":{"P[0]":1,"P[1]":0}}', TOTAL, {}, "accepted"),
    "shared variable": ("values", 'P action=go_up vars={"total":0}', {}, {}, "accepted"),
    "wrong shared variable": ("values", 'P action=go_up vars={"total":1}', {}, {}, "rejected"),
    "large value of a variable": ("values", 'P action=go_up vars={"last":500}', {}, {}, "rejected"),
    "id in a variable of no argument's type": ("values", 'P action=go_up vars={"n":"ord_8f3a"}', {}, {}, "rejected"),
    "repeated choice": ("values", 'P action=toss args={"k":[0,1]}', {}, {}, "accepted"),
    "one of two choices": ("values", 'P action=toss args={"k":[0]}', {}, {}, "rejected"),
    "exact name beside a similar one": ("values", "P action=goUp", {}, {}, "rejected"),
    "ignored message of an action": (
        "count",
        "A action=up; A send m action=up message=Add",
        {},
        {"ignored": ["Add"]},
        "rejected",
    ),
    "crash within a hidden handler": ("torn", "A send m; B action=recover", {}, {"sends_only": True}, "rejected"),
    "torn send after a recovery": ("torn", "B action=crash; B action=recover; B send m torn=true", {}, {}, "accepted"),
    "crash in an earlier step": ("torn", "B action=tell; B action=recover; B send m torn=true", {}, {}, "rejected"),
    "wrong value of another": ("pair", 'system vars={"x":{"P[0]":1,"P[1]":1}}', TOTAL, {}, "rejected"),
}


@cache
def system(spec):
    return systems_of(SPECS[spec])[0]


@pytest.mark.parametrize("name", CASES)
def test_verdict(name):
    spec, events, header, options, outcome = CASES[name]
    found = conforms(trace_in(events, **header), system(spec), **options)
    assert found.outcome == outcome, found.reason
