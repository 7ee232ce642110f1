"""A rule does not pass by misreading a value, and an acceptance states the readings that it rests on."""

import json

import pytest

import dscheck
from dscheck.traces.rules.evaluating.levels import possible_scales
from dscheck.traces.rules.evaluating.node_numbers import numbers_of
from tests.support.rule_logs import verdict, verified
from tests.support.short_traces import records_in

VALUES = {
    "Python's True": ("forall e in p: e.a != e.b", [{"a": "True", "b": "true"}], "rejected"),
    "substring of a number": ('forall e in p: "50" not in e.n', [{"n": 503}], "rejected"),
    "empty duration": ("forall e in p: e.took < 1s", [{"took": "5ms"}, {"took": ""}], "setup"),
    "duration without a unit, but zero": ("forall e in p: e.took > 1s", ["took=2s", "took=0"], "rejected"),
    "empty number": ("forall e in p: e.n < 5", [{"n": "1"}, {"n": ""}], "setup"),
    "word among large numbers": ("forall e in p: e.a < e.b", ["a=1 b=179000000000000002", "a=x b=2"], "setup"),
    "versions that differ in a zero": ("forall a, b in p: a.v == b.v", ["v=1.1", "v=1.10"], "rejected"),
    "day that does not exist": ('forall e in p: e.ts < "2025-04-31"', ["ts=@1"], "setup"),
    "time of day in a log of two days": (
        'forall e in p: e.ts < "13:00:00"',
        ["ts=11:00:00", "ts=23:00:00", "ts=01:00:00"],
        "setup",
    ),
    "date in a leap second": ("forall e in p: e.a < e.b", ["a=2016-12-31T23:59:60Z b=2016-12-31T23:59:60.5Z"], "setup"),
    "a nanosecond that a float would lose": (
        "forall e in p: e.a >= e.b",
        ["ts=@1 a=2035-04-02T08:00:00.000000001Z b=2035-04-02T08:00:00.000000002Z"],
        "order",
    ),
    "optional field with a prefix": ("forall e in p: e.err == none", ["last_known_err=lost"], "incomplete"),
    "optional field in other capitals": ("forall e in p: e.err_no == none", ["ERR_NO=5"], "incomplete"),
    "sum with a possible member": ("sum(e.n for e in p if e.k > 0) < 5", ["n=4 k=1", "n=3 k=x"], "setup"),
    "sum that needs a possible member": ("sum(e.n for e in p if e.k > 0) > 5", ["n=4 k=1", "n=3 k=x"], "setup"),
    "argument": ("forall e in p: e.n == none", [{"args": {"n": 1}}], "rejected"),
    "member of a variable": ("forall e in p: e.log.size == none", [{"vars": {"log": {"size": 1}}}], "rejected"),
}


def line_of(event):
    return f"action=p {event}" if isinstance(event, str) else json.dumps({"node": "a", "action": "p", **event})


def checked(folder, formula, events):
    lines = list(map(line_of, events))
    if not all(isinstance(event, str) for event in events):
        lines.insert(0, json.dumps({"format": "dscheck-trace/1"}))
    return verified(folder, f"rule r: {formula}", " ; ".join(lines))


@pytest.mark.parametrize("name", VALUES)
def test_verdict(tmp_path, quick_rules, name):
    formula, events, expected = VALUES[name]
    assert verdict(checked(tmp_path, formula, events)) == expected


def of_records(folder, formula, events, **header):
    (folder / "rules.dsc").write_text(f"rule r: {formula}", "utf-8")
    report = dscheck.verify(records_in(events, **header), rules=folder / "rules.dsc")
    return next(one for one in report.traces[0].findings if one.check == "r")


@pytest.mark.parametrize(
    ("formula", "events", "header", "assumption"),
    [
        ("len(p) > 0", "a action=p", {"gaps": True}, "gaps"),
        ("forall a, b in p: a == b or a.v != b.v", 'a action=p v="1.1"; a action=p v="1.10"', {}, "different ids"),
        (
            "count(e in p if not cut_short(e, 5s, q)) == 1",
            "a action=p ts=1; a action=p ts=8; a action=q ts=9",
            {"clock": {"unit": "s"}},
            "--finished",
        ),
    ],
    ids=["gaps", "versions", "excuse without a variable"],
)
def test_acceptance_states_its_assumption(tmp_path, formula, events, header, assumption):
    finding = of_records(tmp_path, formula, events, **header)
    assert finding.outcome == "accepted"
    assert assumption in " ".join(finding.assumptions)


def test_event_that_is_lost_in_a_gap_may_satisfy_a_rule(tmp_path):
    finding = of_records(
        tmp_path, "forall a in p: exists b in q: b.n == a.n", "a action=p n=1; a action=q n=2", gaps=True
    )
    assert finding.outcome == "unknown"


def test_keys_of_a_logger_do_not_hide_the_levels_of_another():
    assert {scale.get("50") for scale in possible_scales({"50"}, {"short_message", "msg"})} == {"error"}


def test_names_with_equal_numbers_have_none():
    assert numbers_of(["db1", "db01"]) == {}
