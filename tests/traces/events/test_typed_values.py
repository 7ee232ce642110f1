"""Matching of recorded values against spec types, and their equality without a spec."""

import enum
from collections import deque
from dataclasses import dataclass
from typing import Any

import numpy
import pytest
from hypothesis import given
from hypothesis import strategies as st

from dscheck.conformance.name_matching import match_nodes
from dscheck.conformance.typed_values import TypedValues
from dscheck.model_checking.model.domains import (
    Bag,
    Bool,
    Domain,
    Enum,
    Id,
    Int,
    List,
    Map,
    Message,
    Optional,
    Record,
    Set,
    Tuple,
    Vector,
    members,
)
from dscheck.model_checking.model.values import as_json
from dscheck.traces.events.recorded_values import Map as RecordedMap
from dscheck.traces.events.recorded_values import Tuple as RecordedTuple
from dscheck.traces.events.recorded_values import frozen, text_of
from tests.support.fixtures.conformance_inputs import system_of

NAMES = match_nodes(system_of("ricart_agrawala", "three"), ["a", "b", "c"])
NODE = Id("Node", 3)


class Mode(enum.Enum):
    """An implementation's own enum of modes."""

    C1 = "c1"
    c2 = 7


@dataclass
class APair:
    """A record of an implementation."""

    x: int
    who: str


PERSON = Enum(("c1", "c2"))
PAIR = Record("Pair", (("x", Int(0, 2)), ("who", Optional(NODE))))
MESSAGE = Message((Record("Go", (("to", NODE), ("n", Int(0, 3)))), Record("Stop", ())))


RECORDED = TypedValues(NAMES)
agree = RECORDED.agrees


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("recorded", "value", "domain"),
    [
        (True, True, Bool()),
        ("true", True, Bool()),
        (2, 2, Int(0, 3)),
        ("2", 2, Int(0, 3)),
        ("idle", "idle", Enum(("idle", "busy"))),
        ("b", 1, NODE),
        ("Node[1]", 1, NODE),
        (1, 1, NODE),
        (None, None, Optional(NODE)),
        ("none", None, Optional(NODE)),
        (["c", "a"], frozenset((0, 2)), Set(NODE)),
        ([2, 1, 2], (1, 2, 2), Bag(Int(0, 3))),
        ({"b": 3, "a": 0}, ((0, 0), (1, 3)), Map(NODE, Int(0, 3))),
        ([["b", 3]], ((1, 3),), Map(NODE, Int(0, 3))),
        ({"x": 2}, (2, 1), PAIR),
        ({"who": "b"}, (2, 1), PAIR),
        ("Pair(2, Node[1])", (2, 1), PAIR),
        ([2, "b"], (2, 1), PAIR),
        ([{"who": "b"}, {"x": 1}], frozenset(((1, 1), (2, 1))), Set(PAIR)),
        ({"n": 3}, ("Go", 1, 3), MESSAGE),
        ([1, 0, 2], (1, 0, 2), Vector("Node", 3)),
        ({"c": 2, "a": 1}, (1, 0, 2), Vector("Node", 3)),
        # What JSON lacks, as ITF, EDN and Python have it.
        (frozenset({"c2"}), frozenset({"c2"}), Set(PERSON)),
        ({"c1", "c2"}, frozenset({"c1", "c2"}), Set(PERSON)),
        ({"c1": 1}.keys(), frozenset({"c1"}), Set(PERSON)),
        (frozenset({(1, 2), ()}), frozenset({(1, 2), ()}), Set(List(Int(0, 3), 2))),
        (RecordedTuple((2, "b")), (2, 1), PAIR),
        (deque([1, 2]), (1, 2), List(Int(0, 3), 3)),
        (numpy.array([2, 1]), frozenset({1, 2}), Set(Int(0, 3))),
        (RecordedTuple((numpy.int8(2), numpy.True_)), (2, True), Tuple((Int(0, 3), Bool()))),
        (RecordedMap({0: True}), ((0, True),), Map(Int(0, 3), Bool())),
        (frozenset({(0, True)}), ((0, True),), Map(Int(0, 3), Bool())),
        ({"0": True}, ((0, True),), Map(Int(0, 3), Bool())),
        (10**30, 10**30, Int(0, 10**40)),
        (str(10**30), 10**30, Int(0, 10**40)),
        (Mode.C1, "c1", PERSON),
        (Mode.c2, "c2", PERSON),
        (APair(2, "b"), (2, 1), PAIR),
        # Options and other variants.
        (40, 40, Optional(Int(0, 99))),
        ({"tag": "Some", "value": 40}, 40, Optional(Int(0, 99))),
        ({"Some": 40}, 40, Optional(Int(0, 99))),
        ("Some(40)", 40, Optional(Int(0, 99))),
        ({"tag": "Some", "value": ["c1"]}, frozenset({"c1"}), Optional(Set(PERSON))),
        ({"tag": "None", "value": {}}, None, Optional(Int(0, 99))),
        ({"tag": "None", "value": RecordedTuple()}, None, Optional(NODE)),
        ("nil", None, Optional(Int(0, 99))),
        ("", None, Optional(NODE)),
        ("nil", "nil", Optional(Enum(("nil", "x")))),
        ({"tag": "c1", "value": {}}, "c1", PERSON),
        ({"tag": "Go", "value": {"n": 3}}, ("Go", 1, 3), MESSAGE),
        ({"tag": "Pair", "value": {"x": 2}}, (2, 1), PAIR),
        # By its length.
        (2, frozenset({"c1", "c2"}), Set(PERSON)),
        (0, (), List(PERSON, 3)),
    ],
)
def test_recorded_value_matches_its_spec_value(recorded: Any, value: Any, domain: Domain) -> None:
    assert agree(recorded, value, domain)


@pytest.mark.parametrize(
    ("recorded", "value", "domain"),
    [
        (1, True, Bool()),
        (True, 1, Int(0, 3)),
        ("a", 1, NODE),
        (0, None, Optional(Int(0, 3))),
        (None, 0, Optional(Int(0, 3))),
        (["a", "a"], frozenset((0, 2)), Set(NODE)),
        ([1, 2], (2, 1), List(Int(0, 3), None)),
        ([1], (1, 1), Bag(Int(0, 3))),
        ({"b": 3}, ((0, 0), (1, 3)), Map(NODE, Int(0, 3))),
        ({"y": 2}, (2, 1), PAIR),
        ({"x": 1}, (2, 1), PAIR),
        ([{"x": 1}, {"x": 1}], frozenset(((1, 1), (2, 1))), Set(PAIR)),
        ({"c": 2, "a": 0}, (1, 0, 2), Vector("Node", 3)),
        ({"c": 2}, (1, 0, 2), Vector("Node", 3)),
        (7, (2, 1), Tuple((Int(0, 3), Int(0, 3)))),
        (0, False, Bool()),
        ("1", True, Bool()),
        ("true", 1, Int(0, 3)),
        ("", 0, Int(0, 3)),
        (None, 0, Int(0, 3)),
        (None, False, Bool()),
        ("", "c1", PERSON),
        (1.5, 1, Int(0, 3)),
        (frozenset({"c1"}), frozenset({"c2"}), Set(PERSON)),
        (frozenset({2, 1}), (1, 2), List(Int(0, 3), 3)),
        (True, frozenset({"c1"}), Set(PERSON)),
        ({"tag": "Some", "value": 41}, 40, Optional(Int(0, 99))),
        ({"tag": "Some", "value": 0}, None, Optional(Int(0, 99))),
        ({"tag": "None", "value": {}}, 0, Optional(Int(0, 99))),
        ("nil", None, Optional(Enum(("nil", "x")))),
        ("Node[1]", 2, NODE),
        ({"tag": "Stop", "value": {}}, ("Go", 1, 3), MESSAGE),
        ({"n": 2}, ("Go", 1, 3), MESSAGE),
        ([1, 3], ("Go", 1, 3), MESSAGE),
        (True, 1, NODE),
        (7, "c1", PERSON),
        ([2], (2, 1), PAIR),
        ([1], (1, 2), List(Int(0, 3), 3)),
        ("12", (1, 2), List(Int(0, 3), 3)),
        (1, (1, 2), List(Int(0, 3), 3)),
        ([1, 0], (1, 0, 2), Vector("Node", 3)),
        ([1, 0, 1], (1, 0, 2), Vector("Node", 3)),
        ({"a": 1, "c": 3}, (1, 0, 2), Vector("Node", 3)),
        ({"a": 1, "c": 2, "stranger": 1}, (1, 0, 2), Vector("Node", 3)),
    ],
)
def test_recorded_value_does_not_match_another_spec_value(recorded: Any, value: Any, domain: Domain) -> None:
    assert not agree(recorded, value, domain)


DOMAINS: list[Domain] = [
    Bool(),
    Int(-1, 2),
    NODE,
    Optional(NODE),
    Set(NODE),
    Map(NODE, Bool()),
    PAIR,
    List(NODE, 2),
]


@pytest.mark.second_tier
@given(st.sampled_from(DOMAINS), st.data())
def test_printed_value_matches_only_itself(domain: Domain, data: st.DataObject) -> None:
    values = list(members(domain))
    value, other = data.draw(st.sampled_from(values)), data.draw(st.sampled_from(values))
    assert agree(as_json(value, domain), value, domain)
    assert agree(as_json(value, domain), other, domain) == (value == other)


OTHERS = [
    None,
    0,
    1,
    2,
    True,
    False,
    "1",
    "true",
    "",
    "none",
    "a",
    [],
    [0],
    [1, "a"],
    {"x": 1},
    {"who": None},
    {"a": True},
]


@pytest.mark.second_tier
@given(st.sampled_from(DOMAINS), st.data())
def test_candidate_values_agree_with_matching(domain: Domain, data: st.DataObject) -> None:
    every = list(members(domain))
    written = st.sampled_from(every).map(lambda value: as_json(value, domain, named_fields=True))
    recorded = data.draw(written | st.sampled_from(OTHERS))
    found = RECORDED.values(recorded, domain)
    assert found is not None
    assert len(set(found)) == len(found)
    assert set(found) == {value for value in every if agree(recorded, value, domain)}


@pytest.mark.parametrize(
    ("recorded", "value", "domain", "report"),
    [
        ({"tag": "c1", "value": 7}, "c1", PERSON, "report_unread"),
        ("c1(7)", "c1", PERSON, "report_unread"),
        ({"tag": "Some", "value": 1, "other": 2}, 1, Optional(Int(0, 3)), "report_unread"),
        ({"tag": "Pair", "value": {"x": 2}, "other": 2}, (2, 1), PAIR, "report_unread"),
        (2, (1, 2), List(Int(0, 3), 3), "report_partial"),
    ],
)
def test_match_that_leaves_a_part_unchecked_is_reported(recorded, value, domain, report) -> None:
    reported = []
    assert TypedValues(NAMES, **{report: reported.append}).agrees(recorded, value, domain)
    assert reported


def test_too_many_values_are_not_listed() -> None:
    assert RECORDED.values({}, Record("Pair", (("x", Int(0, 99)), ("y", Int(0, 99))))) is None
    assert RECORDED.values({"x": 1, "y": 2}, Record("Pair", (("x", Int(0, 99)), ("y", Int(0, 99))))) == ((1, 2),)
    assert RECORDED.values(list(range(40)), Set(Int(0, 99))) == (frozenset(range(40)),)


DIFFERENT = [
    None,
    "",
    0,
    1,
    True,
    False,
    "1",
    "true",
    "none",
    [],
    [1],
    [True],
    {1},
    {True},
    {"a": 1},
    {"a": True},
    [["a", 1]],
]


def test_distinct_recorded_values_differ_without_a_type() -> None:
    assert len({frozen(value) for value in DIFFERENT}) == len(DIFFERENT)
    assert frozen([1, {2, 3}, {"b": 1, "a": [2]}]) == frozen((1.0, frozenset({3, 2}), RecordedMap({"a": (2,), "b": 1})))


def test_a_recorded_value_is_shown_as_json_with_sets() -> None:
    assert text_of({"a": {"c2", "c1"}, "b": [None, True, Mode.C1]}) == '{"a": {"c1", "c2"}, "b": [null, true, "c1"]}'


DIGIT = Int(0, 9)
BALLOT = Tuple((DIGIT, NODE))
ENTRY = Record("Entry", (("term", DIGIT), ("done", Bool())))


@pytest.mark.parametrize(
    ("text", "domain", "expected"),
    [
        ("(1, 'b')", BALLOT, [(1, 1)]),
        ("Some((1,b))", Optional(BALLOT), [(1, 1)]),
        ("[(1, a), (2, c)]", List(BALLOT, 2), [((1, 0), (2, 2))]),
        ("(1,)", List(DIGIT, 2), [(1,)]),
        ("frozenset({2, 1})", Set(DIGIT), [frozenset({1, 2})]),
        ("set()", Set(DIGIT), [frozenset()]),
        ("{1: (2, 'a')}", Map(DIGIT, BALLOT), [((1, (2, 0)),)]),
        ("Entry(done=True, term=3)", ENTRY, [(3, True)]),
        ("Other(term=3, done=True)", ENTRY, []),
        ("(1, 'b', 2)", BALLOT, []),
        ("(1, 'b']", BALLOT, []),
        ("[1],[2]", List(DIGIT, 2), []),
        ("{1, 2}", List(DIGIT, 2), []),
        ("{1: 0, 1: 1}", Map(Int(0, 1), Int(0, 1)), []),
    ],
)
def test_the_text_of_a_collection_is_compared_item_by_item(text, domain, expected):
    assert list(TypedValues(NAMES).values(text, domain)) == expected
