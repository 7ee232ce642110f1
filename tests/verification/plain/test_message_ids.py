"""Wherever a trace has the ids of its messages, a receive is compared with its own send, or a faulty trace is unknown.

Each trace sends at the clocks 4 and 6, and receives the second message at 7 if it is healthy, or at 5 if it is faulty.
Without the ids, the faulty receive could be that of the first message.
"""

import csv
import json
import shlex

import pytest

import dscheck
from dscheck.cli.verify import parse_options
from dscheck.traces.account import AssumptionKind
from dscheck.verification.runner.verification import verify
from tests.support.fixtures.tiered_cases import default, tiered

TWINS = pytest.mark.parametrize(
    ("clock", "outcome"), tiered([(7, "accepted"), default(5, "rejected")]), ids=["healthy", "faulty"]
)


def same(first, second):
    return first, first, second, second


def inside(path, first, second):
    for key in reversed(path.split(".")):
        first, second = {key: first}, {key: second}
    return same(first, second)


def sentences(sent, received):
    return [{"details": text.format(number)} for number in (1, 2) for text in (sent, received)]


# The further keys of the first send, its receive, the second send and its receive.
RECOGNIZED = {
    "message.id": inside("message.id", "o-1", "p-1"),
    "a number in a message": inside("msg.id", 1, 2),
    "payload.id": inside("payload.id", "o-1", "p-1"),
    "envelope.uuid": inside("envelope.uuid", "9f1c", "07ab"),
    "a header": inside("record.headers.messageId", "o-1", "p-1"),
    "an unknown object": inside("letter.id", "o-1", "p-1"),
    "correlation": inside("correlation", "o-1", "p-1"),
    "as pandas writes integers": inside("msg_id", 1.0, 2.0),
    "a float only at the send": ({"msg_id": 1.0}, {"msg_id": 1}, {"msg_id": 2.0}, {"msg_id": 2}),
    "a random fraction": inside("msg_id", 0.281, 0.937),
    "a key for each direction": ({"sent_msg_id": 1}, {"recv_msg_id": 1}, {"sent_msg_id": 2}, {"recv_msg_id": 2}),
}
SUGGESTED = {
    "id": inside("id", "o-1", "p-1"),
    "a number": inside("correlation", 17, 18),
    "a number in a payload": inside("payload.id", 17, 18),
    "a key of another field": inside("key", "o-1", "p-1"),
    "an unknown member": inside("letter.stamp.ref", "o-1", "p-1"),
    "beside a repeated name": same({"tag": "ORDER", "no": 1}, {"tag": "ORDER", "no": 2}),
    "another key at the receive": (
        {"id": "e1"},
        {"id": "e2", "cause": "e1"},
        {"id": "e3"},
        {"id": "e4", "cause": "e3"},
    ),
    "a list": same({"ref": ["shop", 1]}, {"ref": ["shop", 2]}),
    "the time of the send": inside("sent_at", 1700000000.25, 1700000000.5),
    "in a sentence": sentences("Sent message {}", "Received message {}"),
    "after a sign": sentences("handed over the order (id={})", "took the order (id={})"),
    "after the verb": sentences("sent M{}", "got M{}"),
    "after a type": sentences("Sent PING {}", "Received PING {}"),
    "behind the peer": sentences("Sent to P8: Hello {}", "Received from P9: Hello {}"),
    "with a point": sentences("Sent message 1.{}", "Received message 1.{}"),
    "behind a quoted type": sentences("Sent 'PING' message {}", "Received 'PING' message {}"),
    "behind a node": sentences("Node id=8 sent (id={})", "Node id=9 got (id={})"),
    "in a printed dict": sentences("Sent {{'type': 'DATA', 'id': {}}}", "Got {{'type': 'DATA', 'id': {}}}"),
    "in quotes": sentences("Handed over 'order {}'", "Took 'order {}'"),
    "numbers under two keys": ({"out": 11}, {"in": 11}, {"out": 12}, {"in": 12}),
    "the clock of the send": ({}, {"message": {"lamport": 4}}, {}, {"message": {"lamport": 6}}),
}


def records(keys, clock):
    steps = [("api", "send", 4), ("billing", "recv", 5), ("billing", "send", 6), ("shipping", "recv", clock)]
    return [
        {"service": node, "event": event, "lamport": lamport, **further}
        for (node, event, lamport), further in zip(steps, keys, strict=True)
    ]


def as_json(trace, folder):
    (path := folder / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in trace), "utf-8")
    return str(path)


def verified(path, *options):
    (result,) = verify([path], parse_options([path, *options])).traces
    return result


def followed(path):
    """Return an acceptance, or else the result of the command that an unknown result suggests."""
    first = verified(path)
    if first.outcome == "accepted":
        return first
    assert first.outcome == "unknown"
    return verified(path, *shlex.split(first.command)[3:])


def assert_paired(result, outcome):
    """A rejection blames the second send."""
    (finding,) = (one for one in result.answered if one.check == "causality")
    assert finding.outcome == outcome
    assert sorted(witness.node for witness in finding.core) == (
        [] if outcome == "accepted" else ["billing", "shipping"]
    )


@TWINS
@pytest.mark.parametrize("name", RECOGNIZED)
def test_an_id_in_a_usual_place_is_read(name, clock, outcome, tmp_path):
    result = verified(as_json(records(RECOGNIZED[name], clock), tmp_path))
    assert_paired(result, outcome)
    assert not any(finding.assumptions for finding in result.answered)


@TWINS
@pytest.mark.parametrize("name", SUGGESTED)
def test_a_possible_id_is_suggested(name, clock, outcome, tmp_path):
    assert_paired(followed(as_json(records(SUGGESTED[name], clock), tmp_path)), outcome)


def with_native_keys(trace, event):
    names = {"service": "node", "event": event, "lamport": "lc"}
    return [{names.get(key, key): value for key, value in record.items()} for record in trace]


@TWINS
@pytest.mark.parametrize("event", ["kind", "event"])
@pytest.mark.parametrize(
    ("keys", "read"),
    [
        (RECOGNIZED["message.id"], verified),
        (SUGGESTED["a number"], followed),
        (SUGGESTED["numbers under two keys"], followed),
    ],
    ids=["read", "suggested", "two keys"],
)
def test_an_id_beside_native_fields(keys, read, event, clock, outcome, tmp_path):
    assert_paired(read(as_json(with_native_keys(records(keys, clock), event), tmp_path)), outcome)


@TWINS
def test_an_id_in_a_list_of_native_dicts(clock, outcome):
    trace = with_native_keys(records(SUGGESTED["a number"], clock), "kind")
    assert dscheck.verify(trace).outcome == outcome.replace("rejected", "unknown")
    assert dscheck.verify(trace, fields={"msg": "correlation"}).outcome == outcome


def test_a_rejection_under_every_pairing_blames_the_send_of_the_likely_id(tmp_path):
    assert_paired(verified(as_json(records(SUGGESTED["a number"], 2), tmp_path)), "rejected")


@TWINS
@pytest.mark.parametrize(("column", "read"), [("message.id", verified), ("Ref No", followed)])
def test_a_column_of_a_table(column, read, clock, outcome, tmp_path):
    trace = records(same({column: 1}, {column: 2}), clock)
    with (path := tmp_path / "run.csv").open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([trace[0], *(record.values() for record in trace)])
    assert_paired(read(str(path)), outcome)


@TWINS
def test_two_keys_identify_a_message_together(clock, outcome, tmp_path):
    trace = records(same({"origin": "x", "no": 1}, {"origin": "y", "no": 1}), clock)
    trace.insert(0, {"service": "billing", "event": "send", "lamport": 1, "origin": "y", "no": 0})
    assert_paired(followed(as_json(trace, tmp_path)), outcome)


@pytest.mark.parametrize("extra", [{}, {"ref": "p-1"}], ids=["a send without it", "a retransmission"])
def test_a_key_that_only_narrows_the_sends_down(extra, tmp_path):
    def path(clock):
        late = {"service": "billing", "event": "send", "lamport": 9, **extra}
        return as_json([*records(inside("ref", "o-1", "p-1"), clock), late], tmp_path)

    assert verified(path(7)).outcome == "accepted"
    assert followed(path(5)).outcome == "rejected"


@pytest.mark.parametrize(("clock", "outcome"), [(2399, "accepted"), (100, "rejected")])
def test_ids_of_a_long_log_that_is_grouped_by_node(clock, outcome, tmp_path):
    sends = [{"service": "a", "event": "send", "lamport": 2 * at, "no": 7000 + at} for at in range(1, 1200)]
    receives = [{"service": "b", "event": "recv", "lamport": clock, "no": 8199}]
    assert followed(as_json(sends + receives, tmp_path)).outcome == outcome


def test_an_acceptance_by_counting_says_so(tmp_path):
    (finding,) = verified(as_json(records(SUGGESTED["a number"], 5), tmp_path), "--field", "msg=null").answered
    assert finding.outcome == "accepted"
    assert [assumption.kind for assumption in finding.assumptions] == [AssumptionKind.SCOPE]


@pytest.mark.parametrize(("clock", "outcome"), [(5, "accepted"), (2, "rejected")])
def test_a_key_that_no_receive_shares_with_a_send_raises_no_doubt(clock, outcome, tmp_path):
    keys = [{"id": f"e{at}", "level": "info"} for at in range(4)]
    assert verified(as_json(records(keys, clock), tmp_path)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("key", "values"),
    [
        ("details", ["Sent message (4)", "Received message (5)", "Sent message (6)", "Received message (7)"]),
        ("details", ["Sent message 1", "Received message 2", "Sent message 2", "Received message 1"]),
        ("latency", [0.1, 0.2, 0.2, 0.1]),
        ("payload", [0.1, 0.2, 0.2, 0.1]),
    ],
    ids=["clock", "counter", "latency", "average"],
)
def test_a_value_that_repeats_by_chance_is_no_id(key, values, tmp_path):
    assert verified(as_json(records([{key: value} for value in values], 7), tmp_path)).outcome == "accepted"


def test_the_own_clock_in_a_sentence_is_no_id(tmp_path):
    steps = [("a", "send", 1), ("a", "send", 2), ("a", "send", 3), ("b", "recv", 2), ("b", "recv", 3)]
    trace = [
        {"service": one, "event": kind, "lamport": at, "details": f"{kind} message {at}"} for one, kind, at in steps
    ]
    assert verified(as_json(trace, tmp_path)).outcome == "accepted"


def test_ids_that_a_float_may_have_rounded_are_refused(tmp_path):
    path = as_json(records(inside("msg_id", 1.2345678901234568e18, 1.2345678901234568e18), 7), tmp_path)
    (mapping := tmp_path / "run.map").write_text("node = service\nkind = event\nmsg = msg_id\n", "utf-8")
    report = verify([path], parse_options([path, "--mapping", str(mapping)]))
    assert (len(report.errors), len(report.traces)) == (1, 0)
    assert verified(path).outcome == "accepted"
