"""Each part of an event is compared with the spec, or else the acceptance says that it was not."""

from functools import cache

import pytest

from dscheck.conformance.checker import conforms
from dscheck.conformance.constraints import is_whole
from dscheck.conformance.name_matching import match_nodes, match_silent_nodes, numbered_nodes
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.model_checking.model.domains import Bool, Optional, Set
from tests.support.fixtures.conformance_inputs import systems_of
from tests.support.fixtures.timed_conformance import PING, of_log
from tests.support.short_traces import trace_in

SPECS = {
    "jobs": """protocol Jobs
message Job(size: 0..1)
process Boss:
    var sent: 0..2 = 0
    var role: idle | leader = idle
    action ask(w in Worker) when sent < 2:
        sent += 1
        send Job(1) to w
    action pick:
        for w in Worker:
            choose n in 0..1:
                sent = n
process Worker[2] ordered:
    var done: 0..1 = 0
    on Job(size) from boss: done = size
    action rest: pass
network:
    order fifo
""",
    "peers": "protocol Peers\nprocess Node[3]:\n    action rest: pass\n",
}
ASK = "Boss send m message=Job peer=Worker[0]"
STATE = "Boss observes=true"


@cache
def steps(spec):
    return Steps(systems_of(SPECS[spec])[0])


def finding(events, **options):
    return conforms(trace_in(events, order="total"), steps("jobs").system, steps=steps("jobs"), **options)


VERDICTS = {
    "healthy": (f'{ASK} args={{"size":1}}; Worker[0] recv m args={{"boss":"Boss"}} done=1', "accepted"),
    "field of a delivery by position": (f'{ASK}; Worker[0] recv m args={{"0":0}}', "rejected"),
    "sender as the handler calls it": (f'{ASK}; Worker[0] recv m args={{"boss":"Worker[1]"}}', "rejected"),
    "one value for two choices": ('Boss action=pick args={"n":0}', "rejected"),
    "variable of each process": (f'{STATE} vars={{"done":{{"Worker[0]":0,"Worker[1]":1}}}}', "rejected"),
}


@pytest.mark.parametrize("name", VERDICTS)
def test_verdict(name):
    events, outcome = VERDICTS[name]
    assert finding(events).outcome == outcome


NOT_COMPARED = {
    "unknown field": (f'{ASK}; Worker[0] recv m args={{"colour":1}}', "`colour`"),
    "message that is no name": ("Worker[0] action=rest message=[1]", "`message`"),
    "plain field beside an argument": (f'{ASK} args={{"size":1}} size=0', "plain field `size`"),
    "plain variable without a value": (
        "Worker[0] action=rest done=null; Worker[0] action=rest done=0",
        "plain field `done`",
    ),
    "plain field beside an earlier value": (
        'Worker[0] action=rest done=1 vars_before={"done":0}',
        "plain field `done`",
    ),
    "argument of an observation": (f'{STATE} args={{"n":1}} vars={{"sent":0}}', "all of an observation"),
    "message of an observation": (f'{STATE} message=Job vars={{"sent":0}}', "all of an observation"),
    "torn observation": (f'{STATE} torn=true vars={{"sent":0}}', "all of an observation"),
    "value for a whole node": (f'{STATE} vars={{"sent":0,"Worker[0]":1}}', "`Worker[0]`"),
    "map with a key that is no process": (f'{STATE} vars={{"sent":0,"done":{{"Worker[0]":0,"other":1}}}}', "`done`"),
    "one name in two modules": (f'{STATE} vars={{"role":"idle","a::sent":0,"b::sent":0}}', "`a::sent`"),
    "variable of an operation": ("Worker[0] action=rest; Worker[0] write 1 done=1", "`done` of an operation"),
}


@pytest.mark.parametrize("name", NOT_COMPARED)
def test_acceptance_names_what_it_has_not_compared(name):
    events, part = NOT_COMPARED[name]
    accepted = finding(events)
    assert accepted.outcome == "accepted"
    assert part in " ".join(accepted.data["not_compared"])


def test_events_without_an_order_are_unknown():
    events = 'Boss action=pick vc={"Boss":1,"Worker[0]":1}; Worker[0] action=rest vc={"Boss":1,"Worker[0]":1}'
    assert conforms(trace_in(events), steps("jobs").system, steps=steps("jobs")).outcome == "unknown"


@pytest.mark.parametrize(
    ("recorded", "domain", "expected"),
    [
        (True, Bool(), True),
        (None, Bool(), False),
        (True, Optional(Bool()), False),
        ([True], Set(Bool()), True),
        ([None], Set(Bool()), False),
        ("ab", Set(Bool()), False),
    ],
)
def test_only_a_whole_value_identifies_a_message(recorded, domain, expected):
    assert is_whole(recorded, domain) == expected


NUMBERS = {
    "numbered nodes": (["p1", "p3"], {"p1": "Node[0]", "p3": "Node[2]"}),
    "numbers beyond the size": (["p1", "p7"], {"p1": "Node[0]", "p7": "Node[1]"}),
    "two prefixes": (["client1", "server1"], {}),
    "node without a number": (["p1", "proxy"], {}),
}


@pytest.mark.parametrize("name", NUMBERS)
def test_numbers_assign_nodes_only_if_they_are_clear(name):
    nodes, expected = NUMBERS[name]
    assigned = numbered_nodes(steps("peers").system, nodes, {})
    assert {node: assigned[node] for node in nodes if node in assigned} == expected


def test_numbered_singleton_is_no_member_of_a_set():
    assert numbered_nodes(steps("jobs").system, ["boss1"], {}) == {}


def test_two_spellings_of_a_number_are_two_processes():
    actors = match_nodes(steps("peers").system, ["node1", "node01"]).actors
    assert actors["node1"] != actors["node01"]


def test_writer_without_events_gets_no_process_by_a_guess():
    system = steps("jobs").system
    names = match_nodes(system, ["Boss"])
    assert match_silent_nodes(system, names, ["proxy2"], ["Boss"]) == {}


def test_number_that_is_read_as_an_index_is_an_assumption():
    names = match_nodes(steps("peers").system, ["p1", "p2", "p3"])
    assert names.is_process(0, "Node", 0)
    assert names.assumed


def test_lower_bound_within_the_slack_is_named_as_untested(tmp_path):
    accepted = of_log(tmp_path, PING, "0 A sent, 1500 B got", slack="1200ms")
    assert accepted.outcome == "accepted"
    assert "the lower bound of" in " ".join(accepted.assumptions)
