"""Dotted names, lists for maps, values of another shape, and names that the spec lacks."""

import json

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import default, tiered

TABLE = """
protocol Table
record Version(term: 0..9, seq: 0..9)
message Append(version: Version), Ack(seq: 0..9)
process Leader:
    var version: Version = Version(1, 0)
    var high: map[0..1, 0..9] = {s: 0 for s in 0..1}
    var owners: map[0..2, Version] = {}
    var groups: map[0..1, set[0..3]] = {0: {0}, 1: {1, 2}}
    var from_one: map[1..2, 0..9] = {1: 4, 2: 5}
    var log: list[0..9, 3] = []
    var last: Version? = none
    action propose(s in 0..1):
        version.seq += 1
        high[s] += 1
        owners[1] = version
        log += [7]
        send Append(version) to Follower
    on Ack(_):
        pass
process Follower:
    on Append(v):
        if v.seq == 9:
            send Ack(9) to Leader
"""
PING = """
protocol Ping
message Ping, Pong, Ask(n: 0..3)
network:
    loss up to 1
process A:
    on start:
        send Ping to B
        send Ask(1) to B
    on Pong:
        pass
process B:
    on Ping:
        send Pong to A
    on Ask(_):
        pass
"""


def report_of(folder, variables=None, arguments=None, fields=None):
    (folder / "table.dsc").write_text(TABLE, "utf-8")
    step = {"node": "Leader", "action": "propose", "args": arguments or {"s": 0}, "vars": variables or {}}
    send = {"node": "Leader", "kind": "send", "message": "Append", "peer": "Follower", "args": fields or {}}
    (folder / "run.jsonl").write_text(f"{json.dumps(step)}\n{json.dumps(send)}\n", "utf-8")
    return dscheck.verify(folder / "run.jsonl", folder / "table.dsc", "conformance")


@pytest.mark.parametrize(
    ("variables", "outcome"),
    tiered(
        [
            ({"version.seq": 1, "Leader.version.term": 1, "high.0": 1, "log.0": 7, "owners.1.seq": 1}, "accepted"),
            default({"version.seq": 2}, "rejected"),
            ({"high.1": 1}, "rejected"),
            ({"log.0": 6}, "rejected"),
            default({"log.1": 7}, "rejected"),
            ({"owners.0.seq": 1}, "rejected"),
            ({"owners.0": None, "last.seq": None}, "accepted"),
            ({"last.seq": 1}, "rejected"),
            ({"high": [1, 0], "owners": [None, [1, 1]], "groups": [[0], [1, 2]]}, "accepted"),
            ({"high": [[1, 0], [0, 1]]}, "accepted"),
            default({"high": [0, 1]}, "rejected"),
            default({"high": [1]}, "rejected"),
            default({"high": [1, 0, 0]}, "rejected"),
            default({"groups": [[0, 1], [1, 2]]}, "rejected"),
            ({"from_one": [4, 5]}, "unknown"),
            ({"version": 1}, "unknown"),
            ({"version": [1, 1, 0]}, "unknown"),
            ({"version": {"term": 1, "seq": 1, "crc": 3}}, "unknown"),
            ({"version.seq": [1]}, "unknown"),
            ({"log": {"first": 7}}, "unknown"),
            ({"version": None}, "rejected"),
            ({"version": {"seq": 12}}, "rejected"),
            default({"version.sq": 1}, "unknown"),
            default({"versoin": [1, 1]}, "unknown"),
            ({"versoin": [1, 1], "high.0": 5}, "rejected"),
            ({"versoin": None}, "accepted"),
        ]
    ),
)
def test_variables(variables, outcome, tmp_path):
    report = report_of(tmp_path, variables)
    assert report.outcome == outcome, str(report)


@pytest.mark.parametrize(
    ("arguments", "fields", "outcome"),
    tiered(
        [
            (None, {"version.term": 1, "version.seq": 1}, "accepted"),
            default(None, {"version.term": 1, "version.seq": 7}, "rejected"),
            (None, {"version": {"term": 2}, "version.seq": 1}, "rejected"),
            (None, {"version": 3}, "unknown"),
            (None, {"seq": 1}, "unknown"),
            (None, {"version.sq": 1}, "unknown"),
            default(None, {"versoin": [1, 1]}, "unknown"),
            default({"shard": 0}, None, "unknown"),
            ({"s": [0]}, None, "unknown"),
        ]
    ),
)
def test_arguments(arguments, fields, outcome, tmp_path):
    report = report_of(tmp_path, None, arguments, fields)
    assert report.outcome == outcome, str(report)


@pytest.mark.parametrize(
    ("declared", "code"),
    tiered(
        [
            ("args.version.seq={k}", 0),
            ("args={body}", 0),
            default("args.version.sq={k}", 3),
            ("args.versoin.seq={k}", 2),
            ("vars.hi={k}", 2),
        ]
    ),
)
def test_declared_name_must_be_in_the_spec_but_a_key_of_a_body_need_not(declared, code, tmp_path):
    (tmp_path / "table.dsc").write_text(TABLE, "utf-8")
    captures = "".join(f" {{{name}}}" if f"{{{name}}}" in declared else " {_}" for name in ("k", "body"))
    rules = f'event sends = "{{node}} sends{captures}" as "kind=send message=Append peer=Follower {declared}"\n'
    (tmp_path / "steps.dsc").write_text(rules, "utf-8")
    (tmp_path / "run.log").write_text('Leader sends 1 {"crc": {"of": {"head": 3}, "tail": 4}}\n', "utf-8")
    report = dscheck.verify(tmp_path / "run.log", tmp_path / "table.dsc", rules=tmp_path / "steps.dsc")
    assert report.exit_code() == code, str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("message", "outcome"),
    [("Ping", "accepted"), ("Pong", "rejected"), ("Ask(1)", "accepted"), ("Ask", "unknown"), ("m1", "unknown")],
)
def test_name_of_a_message_without_fields_has_the_shape_of_a_message(message, outcome, tmp_path):
    (tmp_path / "ping.dsc").write_text(PING, "utf-8")
    loss = {"node": "network", "action": "loss", "args": {"sender": "A", "receiver": "B", "message": message}}
    (tmp_path / "run.jsonl").write_text(f'{{"format": "dscheck-trace/1"}}\n{json.dumps(loss)}\n', "utf-8")
    assert dscheck.verify(tmp_path / "run.jsonl", tmp_path / "ping.dsc", "conformance").outcome == outcome
