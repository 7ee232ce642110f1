"""A rule holds at both ends of an operation, across retransmissions and across files, or the result says otherwise."""

import json

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy

GAPS = {"gaps": True}
DUPLICATES = {"delivery": ["duplicates"]}


def event(node, kind="internal", **fields):
    return {"node": node, "kind": kind, **fields}


def put(node, **fields):
    return event(node, f="put", key="x", **fields)


def get(node, **fields):
    return event(node, f="get", key="x", **fields)


def lock(node, hold, ts):
    return event(node, lock="L", hold=hold, ts=ts)


def verify(check, header, events):
    report = dscheck.verify([{"format": "dscheck-trace/1", **header}, *events], checks=check)
    assert not report.errors
    return report.traces[0]


def clocked_retransmission(known_of_c):
    return [
        event("c", vc={"c": 1}),
        event("a", "send", msg="m", vc={"a": 1}),
        event("a", "send", msg="m", vc={"a": 2}),
        event("b", "recv", msg="m"),
        event("b", vc={"a": 2, "b": 2, "c": known_of_c}),
    ]


def late_copy(first_sender):
    return [
        event(first_sender, "send", ts=0),
        event("b", "recv", msg="m", ts=1),
        event("b", "send", msg="ack", ts=2),
        event("a", "recv", msg="ack", ts=3),
        event("a", "send", msg="m", ts=4),
    ]


SKEW = {"clock": {"skew": 0}}
RELAY = [event("b", "recv", msg="m"), event("b", "send", msg="m"), event("c", "recv", msg="m")]
UNSENT_FIRST = [event("a", "send", msg="1"), event("b", "recv", msg="2", peer="a"), event("b", "recv", msg="1")]
FIRST_DOT = put("a", dot=["a", 1])
SECOND_CALL = put("a", kind="invoke", op="1", vv_context={"a": 1})
TWO_CALLS = [put("a", kind=kind, op="1", dot=["a", 1]) for kind in ("invoke", "ok")]

VERDICTS = {
    "clock knows more than any copy": ("causality", {}, clocked_retransmission(1), "rejected"),
    "clock knows the last copy": ("causality", {}, clocked_retransmission(0), "accepted"),
    "required order of a delivery without a send": ("delivery", GAPS | {"delivery": ["fifo"]}, UNSENT_FIRST, "unknown"),
    "no required order": ("delivery", GAPS, UNSENT_FIRST, "accepted"),
    "dot in the context of its invocation": (
        "causality",
        {},
        [SECOND_CALL, put("a", kind="ok", op="1", dot=["a", 1])],
        "rejected",
    ),
    "sibling that the invocation had read": (
        "causality",
        {},
        [FIRST_DOT, SECOND_CALL, put("a", kind="ok", op="1", dot=["a", 2], siblings=[["a", 1], ["a", 2]])],
        "rejected",
    ),
    "sibling replaced by the context of the invocation": (
        "causality",
        {},
        [FIRST_DOT, SECOND_CALL, put("a", kind="ok", op="1", dot=["a", 2], siblings=[["a", 2]])],
        "accepted",
    ),
    "completion without the key forgets a read": (
        "causality",
        {},
        [put("b", vv={"b": 1}), get("a", vv={"b": 1}), put("a", kind="invoke"), event("a", "ok", vv={"a": 1})],
        "rejected",
    ),
    "read of a failed write without a function": (
        "causality",
        {},
        [FIRST_DOT, *(event("a", kind, key="x", dot=["a", 2]) for kind in ("invoke", "fail")), get("b", dot=["a", 2])],
        "rejected",
    ),
    "one dot in two operations with one id": ("causality", {}, TWO_CALLS * 2, "rejected"),
    "one dot at both ends without an id": ("causality", {}, [line | {"op": None} for line in TWO_CALLS], "accepted"),
    "client invents a second write": ("causality", {}, [put("c", vv={"r": 1, "s": 5})], "rejected"),
    "client includes a recorded write": (
        "causality",
        {},
        [put("c", vv={"r": 1, "s": 1}), put("d", vv={"s": 1})],
        "accepted",
    ),
    **{
        f"{name} in {check}": (check, header, events, outcome)
        for check in ("causality", "delivery", "clock-bounds")
        for name, header, events, outcome in (
            ("first copy without an id", SKEW | DUPLICATES, late_copy("a"), "unknown"),
            ("unrelated send without an id", SKEW | DUPLICATES, late_copy("c"), "rejected"),
        )
    },
    "relay of a missing send in causality": ("causality", GAPS, RELAY, "accepted"),
    "relay of a missing send in delivery": ("delivery", GAPS, RELAY, "accepted"),
}


@pytest.mark.parametrize(("check", "header", "events", "outcome"), one_healthy(VERDICTS.values()), ids=VERDICTS)
def test_verdict(check, header, events, outcome):
    assert verify(check, header, events).outcome == outcome


@pytest.mark.parametrize("header", [GAPS, GAPS | {"lease": 100}])
def test_acceptance_reports_a_lock_event_without_its_partner(header):
    events = [lock("b", True, 0), lock("b", False, 5), lock("a", False, 9)]
    (finding,) = verify("mutual-exclusion", header, events).findings
    assert finding.outcome == "accepted"
    assert "1 section with a missing acquire or release" in finding.reason


def test_acceptance_reports_a_clock_that_grows_at_an_operation():
    message = [event("a", "send", msg="m", vc={"a": 1}), event("b", "recv", msg="m", vc={"a": 1, "b": 1})]
    (finding,) = verify("causality", {}, [*message, event("c", "invoke", f="read", vc={"a": 1, "c": 1})]).findings
    assert "1 clock may have merged a message whose send is not known" in finding.reason


def verify_files(folder, *files):
    for number, events in enumerate(files):
        (folder / f"site{'AB'[number]}.jsonl").write_text("".join(json.dumps(line) + "\n" for line in events))
    return [trace.outcome for trace in dscheck.verify(str(folder)).traces]


def test_broadcast_links_two_files(tmp_path):
    sender = [event("a", "send", msg="m", peer="*"), event("b", "recv", msg="m")]
    assert verify_files(tmp_path, sender, [event(node, "recv", msg="m") for node in "cd"]) == ["accepted"]


@pytest.mark.second_tier
def test_files_with_versions_of_one_key_are_checked_together(tmp_path):
    files = ([put(writer, dot=["r", 1]), get(reader, dot=["r", 1])] for writer, reader in ("ab", "cd"))
    assert verify_files(tmp_path, *files) == ["unknown", "unknown"]
