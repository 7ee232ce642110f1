"""The spelling of a value changes no verdict, and a value that no check needs refuses no log."""

import json

import pytest

import dscheck

DECIDE, APPLY, FENCED = ({"words": {"did": meaning}} for meaning in ("decide", "apply", "fenced"))
OFFSET = {"words": {"did": "offset"}, "skew": "5ms"}
DATE = "3/4/26 9:15:11"
# The columns after `node` and `event`, the rows, the options, and the outcome.
TABLES = {
    "an index": ("index,entry", "a,did,2,x; b,did,2.0,y", DECIDE, "rejected"),
    "an index that agrees": ("index,entry", "a,did,1.0,x; b,did,1,x", APPLY, "accepted"),
    "a group": ("group,index,entry", "a,did,1,1,x; b,did,1.0,1,y", DECIDE, "rejected"),
    "a token": ("token", "db,did,3.0; db,did,2.0", FENCED, "rejected"),
    "a fraction is no index": ("index,entry", "a,did,1.5,x; b,did,1.5,x", APPLY, "unknown"),
    "a vector": ("msg,vc", 'a,send,m,"[1.0, 0.0]"; b,recv,m,"[1.0, 1.0]"', {}, "accepted"),
    "a vector without a merge": ("msg,vc", 'a,send,m,"[1.0, 0.0]"; b,recv,m,"[0.0, 1.0]"', {}, "rejected"),
    "an offset with the unit of its key": ("offset_ms", "a,did,4; b,did,-1", OFFSET, "accepted"),
    "too large an offset": ("offset_ms", "a,did,6; b,did,-1", OFFSET, "rejected"),
    "an ambiguous date": ("index,entry,time", f"a,did,1,x,{DATE}; b,did,1,x,{DATE}", APPLY, "accepted"),
    "an ambiguous date and a fork": ("index,entry,time", f"a,did,1,x,{DATE}; b,did,1,y,{DATE}", APPLY, "rejected"),
    "ambiguous dates, newest first": ("index,entry,time", f"a,did,2,y,{DATE}; a,did,1,x,{DATE}", APPLY, "unknown"),
    "an ambiguous date of a hold": ("time", f"a,enter_cs,{DATE}; a,exit_cs,{DATE}; b,enter_cs,{DATE}", {}, "unknown"),
}


@pytest.mark.parametrize(("columns", "rows", "options", "outcome"), TABLES.values(), ids=TABLES)
def test_table(columns, rows, options, outcome, tmp_path):
    (path := tmp_path / "run.csv").write_text("\n".join((f"node,event,{columns}", *rows.split("; "), "")), "utf-8")
    assert dscheck.verify(path, **options).outcome == outcome


@pytest.mark.parametrize(("merged", "outcome"), [(1.0, "accepted"), (0.0, "rejected")])
def test_own_vectors_may_have_whole_floats(merged, outcome):
    send = {"node": "a", "kind": "send", "msg": "m", "vc": {"a": 1.0}}
    receive = {"node": "b", "kind": "recv", "msg": "m", "vc": {"a": merged, "b": 1.0}}
    assert dscheck.verify([send, receive]).outcome == outcome


def test_the_entries_of_a_captured_vector_are_no_keys(tmp_path):
    lines = ["a sent at {'a': 1, 'b': 0}", "a sent at {'a': 2, 'b': 0}", "b got at {'a': 1, 'b': 1}"]
    (path := tmp_path / "run.log").write_text("".join(f"INFO {line}\n" for line in lines), "utf-8")
    (result,) = dscheck.verify(path, words={"{node} sent at {vc}": "send", "{node} got at {vc}": "recv"}).traces
    assert result.outcome == "accepted"
    assert "unread keys" not in result.reading


@pytest.mark.parametrize(("term", "outcome"), [(3, "accepted"), (2, "rejected")])
def test_json_of_hashicorp_raft_without_names_of_nodes(term, outcome, tmp_path):
    for second, (node, own) in enumerate({"n1": 2, "n2": term}.items()):
        records = [{"@message": "entering candidate state", "node": {}}, {"@message": "election won"}]
        shared = {"@level": "info", "@timestamp": f"2025-03-14T10:00:0{second}.000000Z", "term": own}
        (tmp_path / f"{node}.log").write_text("".join(json.dumps(shared | one) + "\n" for one in records), "utf-8")
    assert dscheck.verify(tmp_path).outcome == outcome


@pytest.mark.parametrize(("fields", "exit_code"), [({}, 3), ({"hlc": "null"}, 0)])
def test_hybrid_clock_that_does_not_parse_leaves_its_messages_open(fields, exit_code):
    ends = [("a", "send", "b", 114160199336263689), ("b", "receive", "a", 114160199336263682)]
    records = [{"node": node, "event": end, "msg_id": "m", "peer": peer, "hlc": hlc} for node, end, peer, hlc in ends]
    assert dscheck.verify(records, fields=fields).exit_code() == exit_code


def stated_times(folder, route, events):
    """Return a log whose `ts` has no known form, and the options of a route that states that key."""
    key = "ts" if route in ("log", "jsonl") else "at"
    records = [{key: "Tuesday 9h15", **event} for event in events]
    pairs = (" ".join(f"{name}={json.dumps(value)}" for name, value in one.items()) for one in records)
    (path := folder / "run.log").write_text(
        "\n".join((*(map(json.dumps, records) if route == "jsonl" else pairs), "")), "utf-8"
    )
    (folder / "run.map").write_text("".join(f"{name} = {name}\n" for name in events[0]) + "ts = at\n", "utf-8")
    return path, {"field": {"fields": {"ts": key}}, "mapping": {"mapping": folder / "run.map"}}.get(route, {})


STATED_TIMES = {
    "two terms": ([{"node": "a", "role": "leader", "term": 1}, {"node": "b", "role": "leader", "term": 2}], 0),
    "one term": ([{"node": "a", "role": "leader", "term": 1}, {"node": "b", "role": "leader", "term": 1}], 1),
    "newest term first": ([{"node": "a", "role": "leader", "term": term} for term in (2, 1)], 2),
    "newest clock first": ([{"node": "a", "kind": "internal", "lc": clock} for clock in (2, 1)], 2),
    "a clock that goes back": ([{"node": "a", "kind": "internal", "lc": clock} for clock in (1, 3, 2)], 1),
    "no term": ([{"node": "a", "role": "leader", "lc": 1}, {"node": "b", "role": "leader", "lc": 1}], 2),
    "holds": ([{"node": "a", "hold": True, "lc": 1}, {"node": "a", "hold": False, "lc": 2}], 2),
    "fenced writes": ([{"node": "a", "action": "@fenced", "token": token} for token in (1, 2)], 2),
    "nothing to check": ([{"node": "a", "action": "works"}], 2),
}


@pytest.mark.parametrize("route", ["log", "jsonl", "field", "mapping"])
@pytest.mark.parametrize(("events", "exit_code"), STATED_TIMES.values(), ids=STATED_TIMES)
def test_stated_time_that_cannot_be_read_is_an_error_only_if_a_check_needs_it(events, exit_code, route, tmp_path):
    path, options = stated_times(tmp_path, route, events)
    assert dscheck.verify(path, **options).exit_code() == exit_code


@pytest.mark.parametrize("exact", [False, True])
def test_mode_of_own_fields_is_read_unless_a_field_says_otherwise(exact, tmp_path):
    holds = [{"node": node, "lock": "L", "hold": hold, "mode": "read"} for hold in (True, False) for node in "ab"]
    lines = (json.dumps({"ts": at, **one}) + "\n" for at, one in enumerate(holds))
    (path := tmp_path / "run.jsonl").write_text("".join(lines), "utf-8")
    (result,) = dscheck.verify(path, exact=exact).traces
    assert (result.outcome, [note for note in result.notes if "`mode`" in note]) == ("unknown", [])
    assert dscheck.verify(path, exact=exact, fields={"mode": "null"}).outcome == "rejected"
