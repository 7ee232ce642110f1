"""A rule applies however its data is recorded, and never chooses a send that the rest of the trace rules out."""

import json

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy

SKEW = {"clock": {"skew": 0}}
COPIES = {"delivery": ["duplicates"]}


def event(node, kind="internal", **fields):
    return {"node": node, "kind": kind, **fields}


def send(msg, node="a", **fields):
    return event(node, "send", msg=msg, **fields)


def recv(msg, node="b", **fields):
    return event(node, "recv", msg=msg, **fields)


def lock(node, hold, ts, name="L"):
    return event(node, lock=name, hold=hold, ts=ts)


def verify(check, header, events, **options):
    report = dscheck.verify([{"format": "dscheck-trace/1", **header}, *events], checks=check, **options)
    assert not report.errors
    return report.traces[0]


SWAPPED = [send("1"), send("2"), recv("2"), recv("1"), send("1")]
LATE, EARLY = [1, 2, 3, 4, 5], [1, 2, 4, 9, 3]
VECTORS = [{"a": 1}, {"a": 2}, {"a": 2, "b": 1}, {"a": 2, "b": 2}, {"a": 3}]
COPY_EVIDENCE = {
    "none": ({}, "ts", [None] * 5, "accepted"),
    "total order": ({"order": "total"}, "ts", [None] * 5, "rejected"),
    "causal order": ({"order": "causal"}, "ts", [None] * 5, "rejected"),
    "late timestamp": (SKEW, "ts", LATE, "rejected"),
    "early timestamp": (SKEW, "ts", EARLY, "accepted"),
    "timestamp of a later event": (SKEW, "ts", [None, 3, None, None, 5, 4], "rejected"),
    "timestamp within the skew": ({"clock": {"skew": 1}}, "ts", LATE, "accepted"),
    "timestamp without a skew": ({}, "ts", LATE, "unknown"),
    "unrelated clocks": ({"clock": {"drift_ppm": 1}}, "ts", LATE, "accepted"),
    "minimum delay": (SKEW | {"delay": {"min": 2}}, "ts", [1, 2, 4, 9, 8], "rejected"),
    "late Lamport clock": ({}, "lc", LATE, "rejected"),
    "early Lamport clock": ({}, "lc", EARLY, "accepted"),
    "Lamport clock of a later event": ({}, "lc", [1, 2, 3, None, 5, 5], "rejected"),
    "hybrid clock": ({}, "hlc", [[0, count] for count in LATE], "rejected"),
    "vector clock without the copy": ({}, "vc", VECTORS, "rejected"),
    "vector clock with the copy": ({}, "vc", [*VECTORS[:3], {"a": 3, "b": 2}, {"a": 3}], "accepted"),
    "vector clock of a later event": ({}, "vc", [*VECTORS[:3], None, {"a": 3}, {"a": 2, "b": 3}], "rejected"),
}


@pytest.mark.parametrize("guarantee", ["fifo", "causal"])
@pytest.mark.parametrize(
    ("header", "field", "values", "outcome"), one_healthy(COPY_EVIDENCE.values()), ids=COPY_EVIDENCE
)
def test_copy_restores_the_order_only_if_it_can_have_arrived(guarantee, header, field, values, outcome):
    events = [line | {field: value} for line, value in zip([*SWAPPED, event("b")], values, strict=False)]
    assert verify("delivery", header | {"delivery": [guarantee, "duplicates"]}, events).outcome == outcome


@pytest.mark.parametrize("field", ["lc", "ts"])
@pytest.mark.parametrize(("last", "outcome"), [(5, "rejected"), (50, "accepted")])
def test_copies_must_be_possible_together(field, last, outcome):
    events = [send("1"), send("2"), send("1", **{field: 10})]
    events += [send("3", "b"), send("4", "b"), recv("2"), recv("1"), send("3", "b")]
    events += [recv("4", "c"), recv("3", "c", **{field: last})]
    assert verify("delivery", SKEW | {"delivery": ["fifo", "duplicates"]}, events).outcome == outcome


def retransmitted(arrived):
    copies = [send("1", ts=0, vc={"a": 1}), send("1", ts=98, vc={"a": 2})]
    return [*copies, recv("1", ts=100, vc={"a": arrived, "b": 1})]


def gossip(lc):
    return [send("1", ts=0, lc=1), send("1", "c", ts=98, lc=9), recv("1", ts=100, lc=lc)]


def writes(*fields):
    return [event(node, **{"f": "put", "dot": ["a", 1], **own}) for node, own in zip("ab", fields, strict=True)]


def role(node, name, term, **fields):
    return event(node, vars={"role": name, "term": term}, **fields)


def observed(node, ts):
    return event(node, ts=ts, observes=True, vars={"lock": "L", "hold": True})


FAST, SLOW = SKEW | COPIES | {"delay": {"max": 5}}, SKEW | COPIES | {"delay": {"min": 5}}
LOSSLESS = {"delivery": ["lossless"]}
ELECTED = [role("a", "leader", 2), role("b", "follower", 1)]
TURNS = [lock("a", True, 1), lock("a", False, 5), lock("b", True, 7), lock("b", False, 8)]
GROUPS = [
    event(node, role=name, term=1, group=at) for node, name in (("a", "leader"), ("b", "follower")) for at in "xy"
]
REPORT = event("b", role="follower", term=1, reported_leader="c")
INHERITED = [event("a", term=1), event("a", role="leader", group="x"), event("a", term=2)]
SUCCESSOR = [event("b", role="leader", term=2, group=group) for group in "xy"]

RESIGNATION = [event("a", role="follower", group="y"), *(event("b", role="leader", group=group) for group in "xy")]
RESIGNATION.append(event("a", role="resigned", group="x"))
UNCLOCKED = [send("1", vc={"a": 1}), recv("1"), send("1", vc={"a": 2}), event("b", vc={"a": 2, "b": 2})]

VERDICTS = {
    "clock that knows a possible copy": ("causality", {}, UNCLOCKED, "accepted"),
    "clock that knows a later copy": ("causality", {"order": "total"}, UNCLOCKED, "rejected"),
    "slow copy by its clock": ("clock-bounds", FAST, retransmitted(1), "rejected"),
    "fast copy within the maximum": ("clock-bounds", FAST, retransmitted(2), "accepted"),
    "fast copy by its clock": ("clock-bounds", SLOW, retransmitted(2), "rejected"),
    "slow copy above the minimum": ("clock-bounds", SLOW, retransmitted(1), "accepted"),
    "slow sender by its clock": ("clock-bounds", FAST, gossip(2), "unknown"),
    "fast sender": ("clock-bounds", FAST, gossip(10), "accepted"),
    "broadcast and unicast": ("delivery", {}, [send("1", peer="*"), send("1", peer="b"), recv("1")], "rejected"),
    "broadcast and loopback": ("delivery", {}, [send("1", peer="*"), send("1", peer="a"), recv("1")], "accepted"),
    "lost send without a peer": ("delivery", LOSSLESS, [send("1", peer="b"), send("1"), recv("1")], "rejected"),
    "two receivers": ("delivery", LOSSLESS, [send("1", peer="b"), send("1"), recv("1"), recv("1", "c")], "accepted"),
    "key with reordered fields": (
        "causality",
        {},
        writes({"key": {"p": 1, "q": 2}}, {"key": {"q": 2, "p": 1}}),
        "rejected",
    ),
    "key as a fraction": ("causality", {}, writes({"key": 1}, {"key": 1.0}), "rejected"),
    "keyword as function": ("causality", {}, writes({}, {"f": ":put"}), "rejected"),
    "insert": ("causality", {"gaps": True}, writes({"f": "insert"}, {"f": "upsert"}), "rejected"),
    "observed leader": ("single-leader", {}, [*ELECTED, role("b", "leader", 2, observes=True)], "rejected"),
    "term as a fraction": ("single-leader", {}, [*ELECTED, role("b", "leader", 2.0)], "rejected"),
    "negative term": ("single-leader", {}, [*ELECTED, role("b", "follower", -1)], "rejected"),
    "role as an object": ("single-leader", {}, [*ELECTED, role("b", {"tag": "Leader"}, 2)], "unknown"),
    "unreadable hold": ("mutual-exclusion", {}, [*TURNS, event("b", vars={"lock": "L", "hold": "yes"})], "unknown"),
    "observed intruder": ("mutual-exclusion", {}, [*TURNS, observed("c", 3)], "unknown"),
    "observed intruder in the fields": (
        "mutual-exclusion",
        {},
        [*TURNS, lock("c", True, 3) | {"observes": True}],
        "unknown",
    ),
    "observed holder in the fields": (
        "mutual-exclusion",
        {},
        [TURNS[0], lock("a", True, 3) | {"observes": True}, *TURNS[1:]],
        "accepted",
    ),
    "observation renews no lease": (
        "mutual-exclusion",
        {"lease": 3},
        [TURNS[0], lock("a", True, 3) | {"observes": True}, *TURNS[1:]],
        "rejected",
    ),
    "observed within its lease": (
        "mutual-exclusion",
        {"lease": 3},
        [TURNS[0], observed("a", 4), *TURNS[2:]],
        "accepted",
    ),
    "observed after its lease": ("mutual-exclusion", {"lease": 3}, [TURNS[0], observed("a", 7), *TURNS[2:]], "unknown"),
    "holders that are only observed": (None, {}, [send("1"), recv("1"), observed("a", 1), observed("b", 1)], "unknown"),
    **{
        f"{name} in {place}": ("single-leader", header, [*ELECTED, *events], outcome)
        for name, outcome in (("leader", "unknown"), ("follower", "accepted"))
        for place, header, events in (
            ("a qualified variable", {}, [event("network", observes=True, vars={"b.role": name})]),
            ("a nested variable", {}, [event("network", observes=True, vars={"b": {"role": name}})]),
            ("a variable beside the field", {}, [event("b", role="follower", vars={"role": name})]),
            ("the initial values", {"init": {"b.role": name}}, []),
        )
    },
    "role of something else": ("single-leader", {}, [*ELECTED, event("b", vars={"sender.role": "leader"})], "accepted"),
    "initial holder": ("mutual-exclusion", {"init": {"b": {"lock": "L", "hold": True}}}, TURNS, "unknown"),
    "padded lock": (
        "mutual-exclusion",
        {},
        [*TURNS, event("a", lock="x ", hold=True), event("b", vars={"lock": "x ", "hold": True})],
        "rejected",
    ),
    "turns by unrelated clocks": ("mutual-exclusion", {"clock": {"drift_ppm": 9}}, TURNS, "unknown"),
    "overlap by unrelated clocks": (
        "mutual-exclusion",
        {"clock": {"drift_ppm": 9}},
        [*TURNS[:2], lock("b", True, 2), TURNS[3]],
        "unknown",
    ),
    "observed holder": ("mutual-exclusion", {}, [TURNS[0], observed("a", 3), *TURNS[1:]], "accepted"),
    "reported leader beside one without a term": ("single-leader", {}, [event("a", role="leader"), REPORT], "unknown"),
    "reported leader without a group": ("single-leader", {}, [*GROUPS, REPORT], "unknown"),
    "resignation in a new group": ("single-leader", {}, RESIGNATION, "unknown"),
    "leader enters a term without a group": ("single-leader", {}, INHERITED + SUCCESSOR, "unknown"),
    "leader steps down in its group": (
        "single-leader",
        {},
        [*INHERITED, event("a", role="follower", group="x"), *SUCCESSOR],
        "accepted",
    ),
}


@pytest.mark.parametrize(("check", "header", "events", "outcome"), one_healthy(VERDICTS.values()), ids=VERDICTS)
def test_verdict(check, header, events, outcome):
    assert verify(check, header, events).outcome == outcome


HANDOVER = [event("a", role="leader"), event("a", role="follower"), send("1"), recv("1"), event("b", role="leader")]
UNTIMED = [lock("a", True, None), lock("a", False, None), send("1", peer="z"), recv("1"), *TURNS[2:]]
WRITE_AND_READ = [
    event("a", kind, f=f, key=key, value=1) for key in "xy" for f in ("write", "read") for kind in ("invoke", "ok")
]
ASSUMPTIONS = {
    "another name of a node": ("mutual-exclusion", {}, UNTIMED, {}),
    "lack of `ts`": ("mutual-exclusion", SKEW | {"lease": 10}, UNTIMED, {}),
    "order between keys": ("session-guarantees", {}, WRITE_AND_READ, {}),
    "--delivery: not used": ("causality", {"delivery": ["fifo"]}, SWAPPED[:4], {}),
    "clocks of the nodes agree": ("mutual-exclusion", {}, [lock("a", True, 0, "A"), *TURNS], {}),
    "unrecorded copy": ("single-leader", COPIES | {"gaps": True}, HANDOVER, {}),
    "write no version": ("causality", {}, writes({}, {"f": "patch"}), {}),
    "after sorting": ("mutual-exclusion", {"sort": "time"}, TURNS[::-1], {"order": "total"}),
}


@pytest.mark.parametrize("words", ASSUMPTIONS)
def test_acceptance_states_what_it_rests_on(words):
    check, header, events, options = ASSUMPTIONS[words]
    result = verify(check, header, events, **options)
    assert result.outcome == "accepted"
    assert any(words in assumption for assumption in result.assumptions)


def written(folder, header, *logs):
    paths = [folder / f"{number}.jsonl" for number in range(len(logs))]
    for path, events in zip(paths, logs, strict=True):
        path.write_text("".join(json.dumps(line) + "\n" for line in ({"format": "dscheck-trace/1", **header}, *events)))
    return paths


def test_history_in_consecutive_files_states_that_it_rests_on_one_clock(tmp_path):
    write = [event("a", kind, f="write", value=1, ts=ts) for kind, ts in (("invoke", 1), ("ok", 2))]
    read = [event("b", kind, f="read", value=1, ts=ts) for kind, ts in (("invoke", 3), ("ok", 4))]
    (result,) = dscheck.verify(written(tmp_path, {}, write, read), merge=True).traces
    assert result.outcome == "accepted"
    assert any("one clock" in assumption for assumption in result.assumptions)


def test_failed_release_links_a_file_with_a_later_one(tmp_path):
    day = 86_400
    first = [lock("a", True, 1), lock("a", False, 2), lock("b", True, 3), lock("b", False, 4) | {"kind": "fail"}]
    second = [lock("c", True, day), lock("c", False, day + 1), lock("d", True, day + 3), lock("d", False, day + 4)]
    traces = written(tmp_path, {"clock": {"unit": "s"}}, first, second)
    assert dscheck.verify(traces, checks="mutual-exclusion").outcome != "accepted"
