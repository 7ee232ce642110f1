"""Each check uses every source of order, and every bound applies to each event that has the data for it."""

import json
import random

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import default, one_healthy, tiered

MS = {"clock": {"unit": "ms"}}
SECONDS = {"clock": {"unit": "s"}}
GAPS = {**MS, "gaps": True}
TOTAL = {**MS, "order": "total"}


def event(node, ts=None, **fields):
    return {"node": node, **fields} | ({} if ts is None else {"ts": ts})


def acquire(node, ts):
    return event(node, ts, lock="L", hold=True)


def release(node, ts):
    return event(node, ts, lock="L", hold=False)


def send(node, msg, ts=None, **fields):
    return event(node, ts, kind="send", msg=msg, **fields)


def receive(node, msg, ts=None, **fields):
    return event(node, ts, kind="recv", msg=msg, **fields)


def operation(node, function, value, seq=None):
    events = [event(node, kind="invoke", f=function), event(node, kind="ok", f=function)]
    events[function == "read"]["value"] = value
    return events if seq is None else [events[0] | {"seq": seq}, events[1] | {"seq": seq + 1}]


@pytest.fixture
def verify(tmp_path):
    def finding(check, header, events, **options):
        path = tmp_path / "trace.jsonl"
        path.write_text("".join(f"{json.dumps(line)}\n" for line in ({"format": "dscheck-trace/1", **header}, *events)))
        report = dscheck.verify(path, checks=check, **options)
        assert not report.errors
        (only,) = report.traces[0].findings
        return only

    return finding


EARLY_ACQUIRE = [acquire("a", 0), acquire("b", 5), release("a", 5), release("b", 9)]
HANDOVER = [acquire("a", 0), release("a", 5), acquire("b", 5), release("b", 9)]
LEASES = {
    "acquire before release in a total order": (TOTAL, EARLY_ACQUIRE, "rejected"),
    "acquire before release by lines": (MS, EARLY_ACQUIRE, "unknown"),
    "acquire before release by a message": (
        MS,
        [*EARLY_ACQUIRE[:2], send("b", "m", 5), receive("a", "m", 5), *EARLY_ACQUIRE[2:]],
        "rejected",
    ),
    "handover in a total order": (TOTAL, HANDOVER, "accepted"),
    "handover by lines": (MS, HANDOVER, "accepted"),
    "renewal after another holder": (TOTAL, [acquire("a", 0), acquire("b", 200), acquire("a", 400)], "accepted"),
    "release without acquire with gaps": (GAPS, [acquire("b", 5), release("b", 9), release("a", 20)], "accepted"),
    "second release in another section with gaps": (GAPS, [*HANDOVER[:3], release("a", 7), HANDOVER[3]], "rejected"),
    "late release with gaps": (GAPS, [*HANDOVER[:3], release("b", 2000)], "unknown"),
    "late release": (MS, [*HANDOVER[:3], release("b", 2000)], "rejected"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("check", ["mutual-exclusion", "clock-bounds"])
@pytest.mark.parametrize(("header", "events", "outcome"), LEASES.values(), ids=LEASES)
def test_a_lease_follows_the_known_order(verify, check, header, events, outcome):
    assert verify(check, header, events, lease="100ms", skew="0").outcome.value == outcome


def test_a_second_release_of_a_lease_is_rejected(verify):
    finding = verify("mutual-exclusion", MS, [*HANDOVER, release("a", 12)], lease="100ms")
    assert (finding.outcome.value, finding.kind) == ("rejected", "released but not held")


@pytest.mark.parametrize(("acquired", "outcome"), [(61, "unknown"), (62, "accepted")])
def test_a_drift_bound_allows_for_truncation_in_a_lease(verify, acquired, outcome):
    """The clock of b may show 50.9 at the delivery, so only 10.1 s need have passed when it shows 61."""
    events = [acquire("a", 10), send("a", "m", 10), receive("b", "m", 50), acquire("b", acquired)]
    assert verify("mutual-exclusion", SECONDS, events, lease="10500ms", drift_ppm=100).outcome.value == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("delay", "outcome"), [("1ms", "accepted"), ("600ms", "rejected")])
def test_truncation_errors_do_not_add_up_under_a_drift_bound(verify, delay, outcome):
    events = [send("a", "m", 10), *[event("a", 10)] * 5, receive("b", "m", 50), send("b", "n", 50)]
    finding = verify("clock-bounds", SECONDS, [*events, receive("a", "n", 10)], drift_ppm=100, delay_min=delay)
    assert finding.outcome.value == outcome
    assert outcome == "accepted" or "the clock of a shows 0" in finding.reason


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(20))
def test_truncated_timestamps_of_a_valid_run_satisfy_the_bounds(verify, seed):
    rng = random.Random(seed)
    offsets = {node: rng.randrange(5000) for node in "abc"}
    events, now = [], 0
    for number in range(12):
        sender, receiver = rng.sample("abc", 2)
        events.append(send(sender, f"m{number}", (now + offsets[sender]) // 1000))
        now += rng.randint(100, 400)
        events.append(receive(receiver, f"m{number}", (now + offsets[receiver]) // 1000))
    finding = verify("clock-bounds", SECONDS, events, drift_ppm=10, delay_min="100ms", delay_max="400ms")
    assert finding.outcome.value == "accepted"


@pytest.mark.parametrize(
    ("sends", "outcome"),
    one_healthy(
        [
            ([("a", 0), ("a", 10)], "rejected"),
            ([("a", 0), ("a", 2000)], "unknown"),
            ([("a", 0), ("a", 990), ("a", 2000)], "accepted"),
            ([("a", 0), ("a", 1001)], "accepted"),
            ([("a", 0), ("c", 10)], "unknown"),
            ([("a", 0), ("c", 990)], "accepted"),
        ]
    ),
)
def test_some_send_of_a_message_must_fit_the_maximum_delay(verify, sends, outcome):
    events = [*(send(node, "m", ts) for node, ts in sends), receive("b", "m", 1000)]
    assert verify("clock-bounds", MS, events, skew="1ms", delay_max="50ms").outcome.value == outcome


def test_clock_bounds_reports_what_lacks_the_data(verify):
    events = [send("a", "m", 0), receive("b", "m", 1000), event("c", 5, ts_err=1)]
    untimed = verify("clock-bounds", MS, [send("a", "m"), *events[1:]], delay_max="50ms", assume=["unused-statement"])
    assert all(finding.assumptions[0].kind == "scope" for finding in (verify("clock-bounds", MS, events), untimed))


@pytest.mark.parametrize(
    ("kind", "skew", "outcome"),
    one_healthy(
        [
            ("internal", "1ms", "rejected"),
            ("internal", None, "unknown"),
            ("internal", "1s", "accepted"),
            ("ok", "0", "accepted"),
        ]
    ),
)
def test_a_version_cannot_include_a_write_with_a_later_timestamp(verify, kind, skew, outcome):
    events = [event("b", 0, f="get", key="x", vv={"a": 1}), event("a", 1000, kind=kind, f="put", key="x", vv={"a": 1})]
    assert verify("causality", MS, events, skew=skew).outcome.value == outcome


@pytest.mark.parametrize(
    ("clock", "outcome"),
    one_healthy(
        [
            ({"a": 1, "b": 1, "c": 1}, "rejected"),
            ({"a": 1, "b": 2, "c": 1}, "accepted"),  # b may have missed a delivery
            ({"a": 3, "b": 1, "c": 1}, "accepted"),  # a may have sent the message again
        ]
    ),
)
def test_gaps_excuse_only_knowledge_that_a_missing_event_explains(verify, clock, outcome):
    events = [send("a", "m", vc={"a": 1}), event("c", vc={"c": 1}), receive("b", "m", vc=clock)]
    assert verify("causality", GAPS, events).outcome.value == outcome


@pytest.mark.parametrize(
    ("check", "outcome"),
    tiered(
        [
            ("sequential-consistency", "rejected"),
            ("session-guarantees", "rejected"),
            default("linearizability", "unknown"),
        ]
    ),
)
def test_a_total_order_does_not_override_sequence_numbers(verify, check, outcome):
    events = [*operation("a", "read", 0, seq=3), *operation("a", "write", 1, seq=1)]
    assert verify(check, TOTAL, events, initial=0).outcome.value == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("skew", "outcome"), [("1ms", "rejected"), (None, "unknown"), ("1s", "accepted")])
def test_the_timestamps_of_other_events_order_operations(verify, skew, outcome):
    events = [event("b", 200), *operation("b", "read", 0), *operation("a", "write", 1), event("a", 100)]
    assert verify("linearizability", MS, events, initial=0, skew=skew).outcome.value == outcome


@pytest.mark.parametrize("skew", [None, "0"])
def test_a_cause_can_precede_an_effect_with_the_same_timestamp(verify, skew):
    events = [send("a", "m", 5), receive("b", "m", 5)]
    assert verify("could-precede", MS, events, could_precede=(":2", ":3"), skew=skew).outcome.value == "accepted"
    assert verify("could-precede", MS, events, could_precede=(":3", ":2"), skew=skew).outcome.value == "rejected"


@pytest.mark.parametrize(("last", "outcome"), [(receive("c", "m"), "accepted"), (event("c"), "unknown")])
def test_a_lossless_broadcast_must_reach_every_other_node(verify, last, outcome):
    events = [send("a", "m", peer="*"), receive("b", "m"), last]
    assert verify("delivery", {}, events, delivery=["lossless"]).outcome.value == outcome


def test_a_weaker_level_does_not_claim_strictness_from_coarse_timestamps(verify):
    def timed(node, step, start, end):
        invocation = event(node, f"2024-03-05 10:00:0{start}Z", kind="invoke", f="txn", value=[step])
        return [invocation, invocation | {"kind": "ok", "ts": f"2024-03-05 10:00:0{end}Z"}]

    events = [*timed("b", ["r", "x", None], 2, 3), *timed("a", ["w", "x", 1], 1, 2), *timed("c", ["r", "x", 1], 5, 6)]
    finding = verify("isolation", {}, events, isolation="serializable")
    assert (finding.outcome.value, finding.data["levels"]["strict-serializable"]) == ("accepted", None)


def transaction(node, *steps):
    return [event(node, kind=kind, f="txn", value=list(steps)) for kind in ("invoke", "ok")]


@pytest.mark.parametrize("long_from", [0, 5000])
@pytest.mark.parametrize(
    ("events", "outcome"),
    one_healthy(
        [
            (transaction("b", ["r", 1, None]), "rejected"),
            (transaction("b", ["r", 1, "old"]), "accepted"),
            ([*transaction("b", ["r", 1, "old"]), event("c", kind="invoke", f="txn")], "accepted"),
        ]
    ),
    ids=["lost initial value of an integer key", "initial value of an integer key", "open transaction without steps"],
)
def test_both_algorithms_for_transactions_agree(verify, monkeypatch, long_from, events, outcome):
    monkeypatch.setattr("dscheck.traces.checks.linearizability._LONG_HISTORY", long_from)
    history = [*transaction("a", ["w", 2, 7]), *events]
    assert verify("linearizability", {}, history, initial={"1": "old"}).outcome.value == outcome


@pytest.mark.second_tier
def test_a_short_history_may_record_its_transactions_only_at_their_ends(verify):
    events = [*transaction("a", ["w", "x", 7]), *transaction("b", ["r", "x", 7])]
    events = [line | {"value": None} if line["kind"] == "invoke" else line for line in events]
    assert verify("linearizability", {}, events).outcome.value == "accepted"


def timed_operation(node, function, value, invoked, returned, **fields):
    invocation, completion = operation(node, function, value)
    return [invocation | {"ts": invoked}, completion | {"ts": returned} | fields]


EARLY_DELIVERY = [send("a", "m", 200), receive("b", "m", 5)]
EARLY_BY_NEIGHBOURS = [event("a", 200), send("a", "m"), receive("b", "m"), event("b", 5)]


@pytest.mark.parametrize("check", ["causality", "delivery"])
@pytest.mark.parametrize("events", [EARLY_DELIVERY, EARLY_BY_NEIGHBOURS], ids=["own timestamps", "neighbours"])
@pytest.mark.parametrize(
    ("options", "outcome"),
    one_healthy(
        [({}, "unknown"), ({"skew": 97}, "rejected"), ({"skew": 98}, "accepted"), ({"drift_ppm": 100}, "accepted")]
    ),
)
def test_delivery_timestamped_before_its_send_needs_a_clock_bound(verify, check, events, options, outcome):
    assert verify(check, MS, events, **options).outcome == outcome


EARLY_EFFECT = [event("a", 200, vc={"a": 1}), event("b", 5, vc={"a": 1, "b": 1})]
SLOW_MESSAGE = [send("a", "m", 0), receive("b", "m", 50)]
BROADCAST = [send("a", "m", peer="*"), receive("b", "m")]
TIED_READ = [*timed_operation("b", "read", None, 5, 6), *timed_operation("a", "write", 1, 1, 5)]
TIED_BY_DATE = [record | {"ts": f"2024-01-01T10:00:0{record['ts']}Z"} for record in (*TIED_READ, event("a", 7))]
READ_OF_VERSION = timed_operation("b", "read", 1, 10, 20, vv={"a": 1})
WRITE_OF_VERSION = timed_operation("a", "write", 1, 5, 30, vv={"a": 1})


def round_trip(replied):
    return [send("a", "m", 0), receive("b", "m", 10), send("b", "n", replied), receive("a", "n", 0)]


def resent_broadcast(clock):
    return [*(send("a", "m", peer="*", vc={"a": number}) for number in (1, 2)), receive("b", "m", vc=clock)]


def two_senders(clock):
    return [send("a", "m", lc=5), send("b", "m", lc=7), receive("c", "m", lc=clock)]


VERDICTS = {
    "early effect by vector clocks": ("causality", MS, EARLY_EFFECT, {}, "unknown"),
    "early effect beyond the skew": ("causality", MS, EARLY_EFFECT, {"skew": 0}, "rejected"),
    "slow message without a skew": ("clock-bounds", MS, SLOW_MESSAGE, {"delay_max": 49}, "unknown"),
    "fast message without a skew": ("clock-bounds", MS, SLOW_MESSAGE, {"delay_min": 51}, "unknown"),
    "timely message without a skew": ("clock-bounds", MS, SLOW_MESSAGE, {"delay_max": 50}, "accepted"),
    "round trip of a whole second": ("clock-bounds", SECONDS, round_trip(12), {"drift_ppm": 0}, "rejected"),
    "round trip within a second": ("clock-bounds", SECONDS, round_trip(11), {"drift_ppm": 0}, "accepted"),
    "resent broadcast is not merged": ("causality", {}, resent_broadcast({"b": 1}), {}, "rejected"),
    "resent broadcast is merged": ("causality", {}, resent_broadcast({"a": 2, "b": 1}), {}, "accepted"),
    "Lamport clock exceeds no sender's": ("causality", {}, two_senders(5), {}, "rejected"),
    "Lamport clock exceeds one sender's": ("causality", {}, two_senders(6), {}, "accepted"),
    "broadcast misses a silent node": (
        "delivery",
        {"nodes": ["a", "b", "c"]},
        BROADCAST,
        {"delivery": ["lossless"]},
        "unknown",
    ),
    "stale read in the same second": ("linearizability", SECONDS, TIED_READ, {}, "unknown"),
    "stale read beside a timestamp with an error": (
        "linearizability",
        SECONDS,
        [*TIED_READ, event("c", 9, ts_err=0)],
        {},
        "unknown",
    ),
    "write forgets a version that two nodes sent": (
        "causality",
        {},
        [
            event("a", vv={"a": 1}),
            *(send(node, "m", vv={"a": 1}) for node in "ac"),
            receive("b", "m"),
            event("b", vv={"b": 1}),
        ],
        {},
        "rejected",
    ),
    "stale read beside another event": ("linearizability", {}, TIED_BY_DATE, {}, "unknown"),
    "version is read before its write is invoked": (
        "causality",
        MS,
        [*READ_OF_VERSION, *timed_operation("a", "write", 1, 25, 30, vv={"a": 1})],
        {"skew": 0},
        "rejected",
    ),
    "version is read before its write returns": (
        "causality",
        TOTAL,
        [WRITE_OF_VERSION[0], *READ_OF_VERSION, WRITE_OF_VERSION[1]],
        {},
        "accepted",
    ),
    "unwritten register is read as empty": (
        "session-guarantees",
        {},
        [*operation("a", "read", ""), *operation("a", "write", 1), *operation("a", "read", 1)],
        {},
        "accepted",
    ),
    "own write is read as empty": (
        "session-guarantees",
        {},
        [*operation("a", "write", 1), *operation("a", "read", "")],
        {},
        "rejected",
    ),
}


@pytest.mark.parametrize(
    ("check", "header", "events", "options", "outcome"), one_healthy(VERDICTS.values()), ids=VERDICTS
)
def test_rule_applies_to_each_event_with_the_data(verify, check, header, events, options, outcome):
    assert verify(check, header, events, **options).outcome == outcome
