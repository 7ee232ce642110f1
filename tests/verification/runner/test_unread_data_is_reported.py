"""A report names the recorded data that its verdict ignores, where that data could change the verdict."""

import json

import pytest

import dscheck

LEADER = {"node": "a", "role": "leader", "term": 1}
VERSIONS = [
    {"node": "a", "key": "x", "f": "put", "vv": {"a": 1}},
    {"node": "a", "key": "x", "f": "put", "vv": {"a": 2}},
    {"node": "a", "key": "x", "kind": "send", "msg": "m", "vv": {"a": 2}},
    {"node": "c", "key": "x", "kind": "recv", "msg": "m", "vv": {"a": 2}},
]
LEASE = {"lease": 10, "clock": {"unit": "ms", "skew": 0}}


def call(function, argument, result, **fields):
    event = {"node": "a", "f": function, **fields}
    return [event | {"kind": "invoke", "value": argument}, event | {"kind": "ok", "value": result}]


def transactions(first, second):
    write = [["w", "x", 1]]
    return [*call("txn", write, write, key=first), *call("txn", [["r", "x", None]], [["r", "x", 1]], key=second)]


def renewed(kind):
    hold, renewal = {"node": "a", "lock": "L", "hold": True}, {"node": "a", "f": "renew", "lock": "L"}
    return [
        hold | {"ts": 0},
        renewal | {"kind": "invoke", "ts": 7},
        renewal | {"kind": kind, "hold": True, "ts": 8},
        hold | {"hold": False, "ts": 15},
        *(hold | {"node": "b", "hold": holds, "ts": time} for holds, time in ((True, 16), (False, 17))),
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("header", "ignored", "harmless", "name"),
    [
        ({}, [LEADER, {"node": "b", "vars": {"state": "leader"}}], [LEADER | {"vars": {"state": "leader"}}], "`state`"),
        (
            {},
            [LEADER, {"node": "b", "vars": {"state": "leader"}}],
            [LEADER, {"node": "b", "vars": {"state": {"leader": "a", "commit": 3}}}],
            "`state`",
        ),
        (
            {},
            [LEADER, {"node": "b", "vars": {"is_leader": True}}],
            [LEADER, {"node": "b", "vars": {"is_leader": False, "state": "idle"}}],
            "`is_leader`",
        ),
        ({}, [*VERSIONS, {"node": "c", "key": "x", "vv": {"a": 1}}], VERSIONS, "at :6"),
        ({}, [*call("write", 1, None, args={"key": "x"}), *call("read", None, 1)], call("read", None, 1), "`args`"),
        ({}, transactions("db1", "db2"), transactions("db1", "db1"), "`key`"),
        (LEASE, renewed("fail"), renewed("ok"), "`kind: fail`"),
    ],
)
def test_ignored_data_is_named(tmp_path, header, ignored, harmless, name):
    def report(events):
        records = [{"format": "dscheck-trace/1", "order": "total"} | header, *events]
        (tmp_path / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records))
        return str(dscheck.verify(tmp_path / "run.jsonl", checks=["mutual-exclusion"] if header else ()))

    assert name in report(ignored)
    assert name not in report(harmless)


@pytest.mark.parametrize(("term", "outcome"), [(2, "accepted"), ("abc", "unknown")])
def test_invalid_variable_prevents_an_acceptance_if_other_events_have_its_field(term, outcome):
    leaders = [{"node": node, "role": "leader", "term": number} for number, node in enumerate("ab", 1)]
    assert dscheck.verify([*leaders, {"node": "c", "vars": {"term": term}}]).outcome == outcome
