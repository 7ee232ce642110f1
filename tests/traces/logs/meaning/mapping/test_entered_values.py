"""Paths, entries and `own` find their values however the record spells what surrounds them."""

import json

import pytest

from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import event


def with_state(state, rules):
    return one(json.dumps({"n": "a", "s": state, "o": 7}) + "\n", mapping=f"node = n\naction = n\n{rules}")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("state", "path"),
    [
        ("{(1, 2): 1, 'l': 2}", "s.l"),
        ("{None: 1, 'l': 2}", "s.l"),
        ("{0.5: 1, 'l': 2}", "s.l"),
        ("{1:1,'l':2}", "s.l"),
        ("{u'l': 2}", "s.l"),
        ("[None, {'l': 2}]", "s.1.l"),
        ("(1, 2)", "s.1"),
        ('{"#map": [], "l": 2}', "s.l"),
        (json.dumps(json.dumps('{"l": 2}')), "s.l"),
    ],
)
def test_a_path_enters_a_collection_however_it_begins(state, path):
    assert with_state(state, f"lc = {path}").events[0].lamport == 2


@pytest.mark.parametrize(
    ("state", "is_doubted"),
    [("{<Role.A: 1>: 1, 'l': 2}", True), ("{Id(7):1,l:2}", True), ("{worker} says l: 2", False)],
)
def test_a_dict_whose_first_key_is_no_literal_prevents_an_acceptance(state, is_doubted):
    assert bool(with_state(state, "lc = s.l").unparsed) == is_doubted


@pytest.mark.parametrize("clock", ["map[a:1 b:2]", [1, 2], "[1, 2]"])
def test_an_entry_amends_a_clock_in_any_form(clock):
    assert with_state(clock, "vc = s\nvc.a = o\nheader.nodes = a, b").events[0].vector == {"a": 7, "b": 2}


def test_an_entry_amends_a_list_of_arguments():
    assert with_state([1, 2], "args = s\nargs.0 = o").events[0].arguments == {"0": 7, "1": 2}


def test_keep_takes_the_node_from_the_rule_for_the_kind_of_the_record():
    log = '{"k": "send", "from": "a", "to": "b", "c": {"a": 1, "b": 0}}\n'
    rules = "kind = k\nsend.node = from\nrecv.node = to\nmsg = k\nkeep = own(c)\n  * -> ="
    assert len(one(log, mapping=rules).events) == 1


@pytest.mark.parametrize(
    ("cell", "rule"),
    [
        ("1" * 22 + ".0", "role = r\n  /1$/ -> leader\n  /0/ -> follower"),
        ('"L"', 'role = n + ":" + r\n  *:L -> leader\n  a:* -> follower'),
    ],
)
def test_an_untyped_value_is_translated_as_in_json(cell, rule):
    assert event(cell, rule).role == "leader"
