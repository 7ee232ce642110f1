"""Python's objects and `caplog` get the verdict of the same records in a file."""

import json
import logging
from enum import Enum

import pytest

import dscheck

log = logging.getLogger("cluster")


def leaders(node="node", role="role", terms=(1, 1), **others):
    steps = [("a", "follower", 0), ("b", "follower", 0), ("a", "leader", terms[0]), ("b", "leader", terms[1])]
    return [
        {node: name, role: state, "term": term} | {key: values[name] for key, values in others.items()}
        for name, state, term in steps
    ]


RECORDS = {
    "other keys for node and role": (leaders("node_id", "state"), "rejected"),
    "the same in two terms": (leaders("node_id", "state", terms=(1, 2)), "accepted"),
    "another key for the role": (leaders(role="state"), "rejected"),
    "keys in upper case": (leaders("Node", "Role"), "rejected"),
    "an unread group": (leaders(cluster={"a": "x", "b": "y"}), "unknown"),
    "names under `action`": ([{"node": node, "action": "enter_cs"} for node in "ab"], "rejected"),
    "a history of processes": (
        [
            {"process": 0, "kind": "invoke", "f": "write", "value": 1},
            {"process": 0, "kind": "ok", "f": "write", "value": 1},
            {"process": 1, "kind": "invoke", "f": "read"},
            {"process": 1, "kind": "ok", "f": "read", "value": 2},
        ],
        "rejected",
    ),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("name", RECORDS)
def test_records_are_read_like_their_file(name, tmp_path):
    records, outcome = RECORDS[name]
    (path := tmp_path / "run.jsonl").write_text("".join(json.dumps(one) + "\n" for one in records), "utf-8")
    assert [dscheck.verify(source).outcome for source in (records, path)] == [outcome, outcome]


@pytest.mark.parametrize(("clock", "outcome"), [(3, "accepted"), (1, "rejected")])
def test_enums_of_own_fields_keep_their_meaning_beside_another_key(clock, outcome):
    kind, tick = Enum("Kind", "SEND RECV"), Enum("Tick", {"FIRST": 1, "SECOND": 2, "THIRD": 3})
    records = [
        {"node": "a", "kind": kind.SEND, "msg": "m", "lc": tick.SECOND, "size": 7},
        {"node": "b", "kind": kind.RECV, "msg": "m", "lc": tick(clock), "size": 7},
    ]
    assert dscheck.verify(records).outcome == outcome


@pytest.mark.parametrize("lines", [["w1 acquired db.lock", "w1 released the lock"], "w1 acquired\nw1 released\n"])
def test_lines_get_one_error(lines):
    with pytest.raises(TypeError, match="looks like a line of a log"):
        dscheck.verify(lines)


def test_an_invalid_field_beside_another_key_is_an_error():
    with pytest.raises(dscheck.TraceError, match="`hold` holds"):
        dscheck.verify([{"node": "a", "lock": "L", "hold": "maybe", "job": 1}])


@pytest.mark.parametrize("records", [[{"x": 1}], [{"x": 1}, {"y": "a\u2028b"}], [{"event": "tock"}]])
def test_records_without_a_node_or_an_event_are_an_error(records):
    with pytest.raises(dscheck.TraceError):
        dscheck.verify(records)


def test_sentences_that_can_be_drafted_get_a_report():
    assert dscheck.verify([{"message": f"P1 {verb} lock"} for verb in ("acquired", "released")]).errors


def test_missing_files_are_reported_as_such():
    assert len(dscheck.verify(["run 1/a b.log", "run 2/logs"]).errors) == 2


WORDS = {"Acquired the": "acquire", "Released the": "release", "Waiting": "ignore"}


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [("aA aR bA bR aA aR", "accepted"), ("aA bW bA aR bR", "rejected"), ("aA bR bA aR", "unknown")],
    ids=["turns", "overlap", "pool"],
)
def test_threads_are_the_nodes_under_templates(steps, outcome):
    texts = {"A": "Acquired the lock now", "R": "Released the lock now", "W": "Waiting for it"}
    records = [
        logging.makeLogRecord({"msg": texts[text], "threadName": thread, "created": 1.8e9 + at, "levelname": "INFO"})
        for at, (thread, text) in enumerate(steps.split())
    ]
    assert dscheck.verify(records, words=WORDS).outcome == outcome


def elect(node, term):
    log.info("became leader", extra={"node": node, "term": term})


@pytest.fixture
def cluster(caplog):
    caplog.set_level(logging.INFO)
    elect("a", 1)


@pytest.mark.usefixtures("cluster")
def test_the_records_of_set_up_are_read(caplog):
    elect("b", 1)
    elect("c", 2)
    with pytest.raises(AssertionError, match=r"(?s)is rejected.*set-up"):
        dscheck.assert_single_leader(caplog)
    assert dscheck.verify(caplog.records).outcome == "accepted"
    elect("d", 2)
    assert "set-up" not in str(dscheck.assert_rejected(caplog))


@pytest.mark.usefixtures("cluster")
def test_clearing_omits_the_records_of_set_up(caplog):
    caplog.clear()
    elect("b", 1)
    elect("c", 2)
    dscheck.assert_single_leader(caplog)
    assert len(caplog.get_records("setup")) == 1


@pytest.fixture
def _rejected_afterwards(caplog):
    yield
    elect("c", 2)
    dscheck.assert_rejected(caplog, by="single-leader")


@pytest.mark.usefixtures("cluster", "_rejected_afterwards")
def test_an_assertion_in_teardown_reads_the_records_of_the_test(caplog):
    caplog.clear()
    elect("b", 2)
    assert dscheck.verify(caplog).outcome != "rejected"


@pytest.mark.parametrize(("nodes", "outcome"), [("aabb", "accepted"), ("abab", "rejected")])
def test_list_with_one_turn_for_each_node_is_in_order(nodes, outcome):
    names = {node: iter(["lock_acquired", "lock_released"]) for node in nodes}
    assert dscheck.verify([{"node": node, "event": next(names[node])} for node in nodes]).outcome == outcome
