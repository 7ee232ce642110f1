"""Recorded data that contradicts the spec is never accepted without a note, whatever its field and event kind."""

import json
from functools import cache

import pytest

import dscheck
from dscheck.conformance.checker import conforms
from dscheck.traces.logs.readers import json_lines
from dscheck.traces.logs.syntax.fields import FIELDS
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.conformance_inputs import systems_of
from tests.support.fixtures.conformance_records import CRASH, PUTS, TOTAL, VALUES, act, recv, send, verdict
from tests.support.fixtures.conformance_specs import SPECS
from tests.support.fixtures.tiered_cases import default, tiered

# A valid run for each role that an event can have. The last event gets the wrong field.
RUNS = {
    "action": [act("put")],
    "handler": [act("put"), act("Put", "Reader")],
    "first send": [send("m1", action="put")],
    "lone send": [act("put"), send("m1")],
    "send of a step": [act("put", step=1), send("m1", step=1)],
    "delivery": [PUTS[0], recv("m1")],
    "observation": [act("put"), {"node": "Writer", "observes": True}],
    "invocation": [act("put"), {"node": "Writer", "kind": "invoke", "f": "read"}],
    "completion": [
        act("put"),
        {"node": "Writer", "kind": "invoke", "f": "read"},
        {"node": "Writer", "kind": "ok", "f": "read"},
    ],
}
WRONG = [
    {"action": "explode"},
    {"message": "Stop"},
    {"message": "Delete"},
    {"torn": True},
    {"args": {"v": 7}},
    {"args": {"0": 7}},
    {"args": {"nothing": 7}},
    {"vars": {"Writer.n": 7}},
    {"vars": {"nothing": 7}},
    {"vars_before": {"Writer.n": 7}},
    {"v": 7},
    {"n": 7},
]


@pytest.mark.second_tier
@pytest.mark.parametrize("run", RUNS.values(), ids=RUNS)
def test_wrong_field_is_not_accepted_silently(run):
    valid = verdict("pipe", run)
    assert valid.outcome == "accepted"
    for fields in WRONG:
        if "f" in run[-1] and fields.keys() & {"message", "torn"}:  # These mean nothing in an operation.
            continue
        found = verdict("pipe", [*run[:-1], run[-1] | fields])
        is_noted = found.data.get("not_compared") != valid.data.get("not_compared")
        assert found.outcome != "accepted" or is_noted, fields


# Every event has a node, a position, a kind and a source; the other exceptions hold the data of the spec.
NAMES = sorted({*FIELDS, "step", "step_of"} - {"node", "seq", "kind", "src", "action", "args", "vars", "vars_before"})


@cache
def system_with_variables():
    variables = "".join(f"    var {name}: 0..1 = 0\n" for name in NAMES)
    return systems_of(
        f"protocol Names\n\nenum Colour = red | blue\n\nprocess P:\n{variables}    var colour: Colour? = red\n\n"
        "    action wait:\n        pass\n\n    action clear:\n        colour = none\n\ncheck all: expect holds\n"
    )[0]


def finding_for(event):
    (trace,) = json_lines.read_records([event], "run", ReadOptions())
    return conforms(trace, system_with_variables())


@pytest.mark.second_tier
@pytest.mark.parametrize("name", NAMES)
def test_native_field_that_the_spec_names_is_compared_or_noted(name):
    found = finding_for(act("wait", "P", **{name: VALUES.get(name, 7)}))
    assert found.outcome == "unknown" or any(f"`{name}`" in text for text in found.data["not_compared"])


@pytest.mark.parametrize(("term", "notes"), [(0, None), (7, ["the plain field `term` of some events"])])
def test_plain_field_that_differs_from_vars_is_noted(term, notes):
    assert finding_for(act("wait", "P", term=term, vars={"term": 0})).data.get("not_compared") == notes


@pytest.mark.parametrize(
    ("action", "colour", "notes"),
    [
        ("wait", {"tag": "red", "value": {}}, None),
        ("wait", "red(7)", ["the payload of `red`"]),
        ("wait", {"tag": "red", "shade": 7}, ["the payload of `red`"]),
        ("clear", {"None": 0}, ["the payload of `None`"]),
    ],
)
def test_payload_that_the_spec_lacks_is_noted(action, colour, notes):
    found = finding_for(act(action, "P", vars={"colour": colour}))
    assert (found.outcome, found.data.get("not_compared")) == ("accepted", notes)


FIFO = {"network.order": "fifo"}
CHECKS = "check ordered: network.order = fifo expect holds\ncheck any_order: network.order = unordered expect holds\n"


@pytest.mark.parametrize(
    ("header", "options", "outcome", "text"),
    tiered(
        [
            ({"spec": "copy.dsc", "check": "ordered"}, {}, "rejected", "ahead of it"),
            ({"spec": "elsewhere/bag.dsc", "set": FIFO}, {}, "rejected", "ahead of it"),
            default({"spec": "moved.dsc", "check": "ordered"}, {}, "unknown", "Pass --check ordered"),
            default({"spec": "moved.dsc", "set": FIFO}, {}, "unknown", "Pass --set network.order=fifo"),
            ({"spec": "moved.dsc", "check": "ordered"}, {"check": "any_order"}, "accepted", ""),
            ({"spec": "other.dsc", "check": "ordered"}, {}, "accepted", "check `ordered`"),
            ({"spec": "other.dsc", "set": FIFO}, {}, "accepted", "`network.order` of the header's `set`"),
            ({"check": "any_order", "set": FIFO}, {}, "accepted", "network.order = fifo, which the check"),
            ({"settings": FIFO}, {}, "accepted", "`network.order` of the header's `settings`"),
            ({}, {"check": "any_order", "constants": FIFO}, "accepted", "network.order = fifo, which the check"),
        ]
    ),
)
def test_setting_is_applied_or_reported(tmp_path, header, options, outcome, text):
    for name, spec in {"bag": "bag", "copy": "bag", "other": "poll"}.items():
        (tmp_path / f"{name}.dsc").write_text(SPECS[spec] + CHECKS)
    records = [TOTAL | header, *PUTS, recv("m2"), recv("m1")]
    (tmp_path / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records))
    report = dscheck.verify(tmp_path / "run.jsonl", tmp_path / "bag.dsc", "conformance", **options)
    assert report.outcome == outcome
    assert text in " ".join(str(report).split())


CELL = """
protocol Cell

process Cell:
    var held: 0..2 = 0

    action put(key in {1, 2}):
        held = key

    action get(result in {held}):
        pass

invariant small: Cell.held < 2

check all: expect holds
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("header", "fields", "steps", "outcome", "text"),
    [
        ({}, {}, [], "accepted", "not checked along a history: `small`"),
        ({"init": {"held": 1}}, {}, [], "rejected", ""),
        ({"init": {"Cell.held": 1}}, {}, [], "rejected", ""),
        ({"init": {"hold": 1}}, {}, [], "accepted", "`hold` of the header's `init`"),
        ({"spec": "moved.dsc", "check": "big"}, {}, [], "accepted", "the header's check `big`"),
        ({}, {}, [act("explode", "Cell")], "accepted", "events that are not operations"),
        ({}, {"key": 2}, [], "unknown", "no parameter `key`"),
    ],
)
def test_model_of_a_history_applies_or_reports_recorded_data(tmp_path, header, fields, steps, outcome, text):
    (tmp_path / "cell.dsc").write_text(CELL)
    get = {"node": "a", "f": "get", **fields}
    records = [TOTAL | header, get | {"kind": "invoke"}, get | {"kind": "ok", "value": 0}, *steps]
    (tmp_path / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records))
    report = dscheck.verify(tmp_path / "run.jsonl", tmp_path / "cell.dsc")
    assert report.outcome == outcome
    assert text in " ".join(str(report).split())


BALLOT = """
protocol Ballot

process Node[3]:
    var vote: Node? = none
    var seq: 0..1 = 0

    action stand:
        vote = self

    action pick(p in Node):
        vote = p

check all: expect holds
"""
LOOKUP = """
protocol Lookup

enum Answer = found | missing

process Table:
    action put(v in 1..2):
        pass

    action look(result in {found}):
        pass

    action get(result in {0}):
        pass

    action Get(result in {2}):
        pass

check all: expect holds
"""
FRAGILE = SPECS["fragile pipe"]
BOUNDED = SPECS["pipe"].replace("check all", "bound silent: sent(Put) <= 0\n\ncheck all")
TORN_PUT = send("m1", message="Put", torn=True)
ALONE = {"sends_only": True}


def call(function, argument, result, **fields):
    event = {"node": "a", "f": function}
    return [event | {"kind": "invoke", "value": argument, **fields}, event | {"kind": "ok", "value": result}]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spec", "header", "events", "outcome", "text"),
    [
        (BALLOT, {"nodes": ["1", "2", "3"]}, [act("stand", "1", vars={"vote": 0})], "rejected", ""),
        (BALLOT, {}, [act("stand", "1", vars={"vote": 0})], "unknown", "numbered from 1"),
        (BALLOT, {}, [act("pick", "1", args={"p": 3})], "accepted", ""),
        (BALLOT, {}, [act("stand", "n2", vars={"vote": 1})], "accepted", "by its index, so 0 is `n1`"),
        (BALLOT, {}, [act("stand", "system", args={"amount": 1})], "accepted", ""),
        (BALLOT, {}, [act("stand", "n1"), act("stand", "n1", vote=None)], "unknown", "`vote` as `vars.vote`"),
        (BALLOT, {}, [act("pick", "n1", p=None)], "accepted", "`p`"),
        (BALLOT, {}, [act("stand", "n1", seq=1)], "accepted", "`seq`"),
        (BALLOT, {}, [act("stand", "n1"), act("explode::", "n1")], "rejected", ""),
        (BALLOT, {"spec": "old.dsc", "processes": {"a": "Node[1]"}}, [act("stand", "a")], "accepted", "`processes`"),
        (FRAGILE, {}, [act("put", step=1), act("crash"), send("m1", step=1)], "accepted", ""),
        (FRAGILE, ALONE, [act("put"), act("crash"), send("m1")], "rejected", ""),
        (FRAGILE, ALONE, [act("put"), CRASH, send("m1")], "accepted", ""),
        (FRAGILE, {}, [act("twice"), TORN_PUT], "accepted", ""),
        (FRAGILE, ALONE, [act("twice"), TORN_PUT], "accepted", ""),
        (FRAGILE, {}, [act("twice", torn=False), send("m0", torn=False), TORN_PUT], "accepted", ""),
        (FRAGILE, {}, [act("twice"), TORN_PUT, act("stop")], "rejected", ""),
        (FRAGILE, {}, [send("m1", action="put", value=7)], "accepted", "the field `value`"),
        (FRAGILE, ALONE, [act("put", step=1), send("m1", step=1)], "accepted", ""),
        (FRAGILE, ALONE, [act("put"), send("m1")], "accepted", ""),
        (FRAGILE, ALONE, [*PUTS, recv("m2"), recv("m1")], "accepted", ""),
        (BOUNDED, {}, [act("put")], "accepted", "not checked along a trace: `silent`"),
        (BALLOT, {}, [act("stand", "n1", vars={"vote": {"tag": "Some", "value": "n1", "x": 7}})], "accepted", "`tag`"),
        (LOOKUP, {}, call("look", None, {"found": 7}), "unknown", "payload of `found`"),
        (LOOKUP, {}, call("get", None, 2), "unknown", "only in case"),
        (CELL, {}, [*call("get", None, 0), send("m", "a")], "accepted", "events that are not operations"),
        (CELL, {"init": {"value": 0, "held": 1}}, call("get", None, 0), "accepted", "`held` of the header's `init`"),
    ],
    ids=lambda value: value.split()[1] if isinstance(value, str) and "\n" in value else None,
)
def test_recorded_data_decides_the_verdict_or_is_reported(tmp_path, spec, header, events, outcome, text):
    (tmp_path / "spec.dsc").write_text(spec)
    (tmp_path / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in (TOTAL | header, *events)))
    report = dscheck.verify(tmp_path / "run.jsonl", tmp_path / "spec.dsc")
    assert report.outcome == outcome
    assert text in " ".join(str(report).split())


@pytest.mark.parametrize(("first", "is_assumed"), [({"node": "Writer"}, True), (act("put"), False)])
def test_acceptance_counts_the_events_that_may_be_any_step(first, is_assumed):
    found = verdict("pipe", [first, act("put"), act("stop")])
    assert found.outcome == "accepted"
    assert ("may be any step" in found.reason.removeprefix(found.unconditional)) == is_assumed


@pytest.mark.parametrize("others", [[], [act("Put", "Reader", ts=40)]], ids=["alone", "beside another clock"])
@pytest.mark.parametrize(("error", "outcome"), [({}, "accepted"), ({"ts_err": 0}, "rejected")])
def test_clock_that_steps_back_rejects_only_with_a_declared_error(others, error, outcome):
    steps = [act("put", ts=10, **error), act("put", ts=5, **error), act("stop", ts=20, **error)]
    assert verdict("pipe", [*steps, *others]).outcome == outcome
