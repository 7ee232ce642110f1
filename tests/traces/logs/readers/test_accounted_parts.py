"""Each link, span, column and record of an export is read, prevents acceptance, or is named in a note."""

import json

import pytest

from tests.support.fixtures.log_files import lines, said
from tests.support.fixtures.spans import CALL, EARLIER, HOLDS, jaeger, section, span

KINDS = ("internal", "server", "client", "producer", "consumer")
NOW = 1741946400_000  # milliseconds


@pytest.mark.second_tier
def test_link_of_a_later_copy(verify):
    copies = [span("b", "take", 12, 15, {}, spanId="02", kind=5, **more) for more in ({}, {"parentSpanId": "01"})]
    assert (
        verify(CALL + span("a", "put", 20, 30, {}, spanId="01", kind=4) + "".join(copies), skew=0).outcome == "rejected"
    )


@pytest.mark.second_tier
@pytest.mark.parametrize("span_id", ["01", "02"])
def test_span_in_another_place(verify, span_id):
    document = json.loads(span("c", "hold lock", 40, 50, spanId="01"))
    (other,) = json.loads(span("c", "hold lock", 3, 25, spanId=span_id))["resourceSpans"]
    document["resourceSpans"][0]["instrumentationLibrarySpans"] = other["scopeSpans"]
    assert verify(EARLIER + HOLDS + lines(document), skew=0).outcome == "unknown"


def test_jaeger_array_of_locks(verify):
    spans = section("a", 1, "x"), section("b", 20, "x"), section("c", 22, '["x","y"]')
    assert verify(jaeger(*spans), skew=0).outcome == "unknown"


def test_journal_entries_without_a_blank_line(verify):
    entry = "__REALTIME_TIMESTAMP=174194640000000{}\n_HOSTNAME={}\nMESSAGE=role={} term=1\n".format
    text = entry(1, "c", "follower") + "\n" + entry(2, "a", "leader") + entry(3, "b", "leader") + "\n"
    assert verify(text).outcome == "unknown"


def test_journal_field_in_two_cases(verify):
    entries = [{"_HOSTNAME": "a", "ROLE": "leader"}, {"_HOSTNAME": "b", "ROLE": "leader", "role": "follower"}]
    text = lines(*({"__REALTIME_TIMESTAMP": str(NOW * 1000), "TERM": "1"} | entry for entry in entries))
    assert verify(text).outcome == "rejected"


def logged(stream, time, message, **more):
    return {"logStreamName": stream, "timestamp": NOW + time, "message": message, **more}


ELECTED = logged("b", 0, "role=follower term=1"), logged("a", 1, "role=leader term=1")


def test_cloudwatch_event_with_an_empty_list(verify):
    assert verify(lines(*ELECTED, logged("b", 2, "role=leader term=1", results=[]))).outcome == "rejected"


def test_unordered_cloudwatch_events_with_clocks(verify):
    assert verify(lines(logged("a", 2, "lc=2"), *ELECTED, logged("a", 2, "lc=3"))).outcome == "unknown"


def test_unordered_cloudwatch_events_of_any_kind(verify):
    text = lines(logged("a", 2, "term=2"), *ELECTED, logged("a", 2, "term=3"))
    assert verify(text).outcome == "unknown"


def test_query_of_one_millisecond(verify):
    rows = [{"@logStream": node, "@message": f"role=leader term={term}"} for term, node in enumerate("aab", 1)]
    assert verify(json.dumps([{"@timestamp": "2025-03-14 10:00:00.000"} | row for row in rows])).outcome == "unknown"


def test_query_row_with_two_messages(verify):
    rows = [[(name, str(value)) for name, value in event.items()] for event in ELECTED]
    rows[0].insert(0, ("message", "role=leader term=1"))
    results = [[{"field": "@" + name.removesuffix("Name"), "value": value} for name, value in row] for row in rows]
    assert "several values of '@message'" in " ".join(str(verify(json.dumps({"results": results}))).split())


def test_empty_instance_id(verify):
    documents = [json.loads(span("a", "hold lock", start, 30)) for start in (10, 20)]
    for pod, document in zip("pq", documents, strict=True):
        more = {"service.instance.id": "", "k8s.pod.name": pod}
        attributes = document["resourceSpans"][0]["resource"]["attributes"]
        attributes += [{"key": key, "value": {"stringValue": value}} for key, value in more.items()]
    assert " a/p " in str(verify(lines(*documents), skew=0))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("ids", "outcome"),
    [([{"@ptr": "1"}, {"@ptr": "2"}], "rejected"), ([{}] * 2, "rejected"), ([{"@ptr": "1"}] * 2, "accepted")],
)
def test_query_that_extracts_an_event_id(verify, ids, outcome):
    send = {"@timestamp": "2025-03-14 10:00:01.000", "@message": "kind=send msg=1", "@logStream": "a"}
    got = {"@timestamp": "2025-03-14 10:00:02.000", "@message": "kind=recv msg=1", "@logStream": "b", "eventId": "e"}
    assert verify(json.dumps([send, *(got | own for own in ids)]), exact=True).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("times", "options"),
    [
        ((NOW, NOW + 10_000), {}),
        ((NOW // 1000, NOW // 1000 + 10), {}),
        ((NOW * 1000, NOW * 1000 + 10**7), {}),
        ((95, 105), {"time_unit": "s"}),
        (("2025-03-14 10:00:00.000", "2025-03-14T09:00:10.000Z"), {"time_zone": "Europe/Berlin"}),
    ],
)
@pytest.mark.parametrize(("bound", "outcome"), [("1s", "rejected"), ("20s", "accepted")])
def test_timestamps_and_messages_of_any_origin(verify, times, options, bound, outcome):
    text = "timestamp,message\n{},node=a kind=send msg=1\n{},node=b kind=recv msg=1\n".format(*times)
    assert verify(text, skew=0, delay_max=bound, **options).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("step", [1, -1])
@pytest.mark.parametrize(("terms", "outcome"), [((3, 2), "rejected"), ((2, 3), "accepted")])
def test_lines_of_a_journal_entry_keep_their_order(verify, step, terms, outcome):
    both = "role=leader term={}\nrole=follower term={}".format(*terms)
    messages = [
        ("b", "role=follower term=1"),
        ("a", "role=follower term=1"),
        ("a", both),
        ("a", "term=4 role=follower"),
    ]
    entries = [
        {"__REALTIME_TIMESTAMP": str(NOW * 1000 + at), "_HOSTNAME": host, "MESSAGE": text}
        for at, (host, text) in enumerate(messages)
    ]
    assert verify(lines(*entries[::step]), exact=True).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("times", "outcome"),
    [
        ((NOW // 1000, NOW // 1000 + 10), "unknown"),
        ((1.5, 11.5), "unknown"),
        ((NOW, NOW + 10), "accepted"),
        ((1, 11), "accepted"),
    ],
)
def test_unit_of_the_errors_only(verify, times, outcome):
    text = "node,kind,msg,ts,ts_err (ms)\na,send,1,{},1\nb,recv,1,{},1\n".format(*times)
    report = verify(text, delay_max="1s")
    assert report.outcome == outcome


def test_cloudwatch_event_with_a_list_of_events(verify):
    outer = logged("b", 2, "role=leader term=1", events=[logged("b", 2, "started")])
    assert verify(lines(*ELECTED, outer)).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("first", "outcome"), [({}, "rejected"), ({"role": "follower"}, "unknown")])
def test_repeated_cloudwatch_event_with_other_fields(verify, first, outcome):
    copies = (logged("b", 2, "term=1", eventId="7", **more) for more in (first, {"role": "leader"}))
    assert verify(lines(*ELECTED, *copies)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("key", ["my-app.lock", "app:lock.name", "app/mutex", "redisLock", "dbMutex.key"])
def test_lock_with_any_prefix(verify, key):
    sections = span("a", "hold lock", 10, 30, {key: "x"}) + span("b", "hold lock", 20, 40, {key: "x"})
    assert verify(CALL + sections, skew=0).outcome == "rejected"
    assert verify(CALL + sections.replace(key, "my-app.block"), skew=0).outcome == "accepted"


def test_logs_beside_spans(verify):
    logs = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "role=leader term=1"}}]}]}]}
    assert verify(lines(json.loads(EARLIER) | logs) + HOLDS, skew=0).outcome == "unknown"


@pytest.mark.second_tier
def test_stream_that_was_not_searched_completely(verify):
    for is_complete, outcome in ((True, "accepted"), (False, "unknown")):
        streams = [{"logStreamName": "b", "searchedCompletely": is_complete}]
        assert verify(lines({"events": ELECTED, "searchedLogStreams": streams})).outcome == outcome


def journal(terms, written, *, has_cursors=True):
    """Return entries in which the host `a` has these terms, with the times at which it wrote them."""
    messages = [("b", 1, 0), *(("a", term, time) for term, time in zip(terms, written, strict=True))]
    return [
        {
            **({"__CURSOR": f"s=ab;i={at + 14:x};b=cd"} if has_cursors else {}),
            "__REALTIME_TIMESTAMP": str(NOW * 1000 + 10 + at),
            "_SOURCE_REALTIME_TIMESTAMP": str(NOW * 1000 + time),
            "_HOSTNAME": host,
            "MESSAGE": f"role=leader term={term}",
        }
        for at, (host, term, time) in enumerate(messages)
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize("step", [1, -1])
@pytest.mark.parametrize("has_cursors", [True, False])
@pytest.mark.parametrize("written", [(1, 1, 1), (1, 3, 2), (3, 2, 1)])
@pytest.mark.parametrize(("terms", "outcome"), [((4, 3, 2), "rejected"), ((2, 3, 4), "accepted")])
def test_journal_shows_its_own_direction(verify, step, has_cursors, written, terms, outcome):
    log = lines(*journal(terms, written, has_cursors=has_cursors)[::step])
    falls_by_its_times = outcome == "accepted" and list(written) != sorted(written)
    assert verify(log, exact=True).outcome == ("unknown" if falls_by_its_times else outcome)
    assert verify(log, exact=True, order="per-node").outcome == outcome


def test_journal_exports_in_the_wrong_order(verify):
    entries = journal((4, 2, 3), (1, 2, 3))
    assert verify(lines(*entries[2:], *entries[:2])).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("terms", "outcome"), [((3, 2), "rejected"), ((2, 3), "accepted")])
def test_messages_are_sorted_in_the_given_zone(verify, terms, outcome):
    rows = ("T08:00:00Z,node=b", " 10:00:00,node=a", "T09:30:00Z,node=a")
    text = "".join(f"2025-03-14{row} role=leader term={term}\n" for row, term in zip(rows, (1, *terms), strict=True))
    assert verify("timestamp,message\n" + text, time_zone="Europe/Berlin", exact=True).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("node", "outcome"), [("a", "unknown"), ("c", "accepted")])
def test_one_millisecond_in_two_streams(verify, node, outcome):
    events = [
        logged(f"s{term}", time, f"node={name} role=leader term={term}")
        for term, (time, name) in enumerate([(0, "b"), (1, "a"), (1, node)], 1)
    ]
    assert verify(lines(*events)).outcome == outcome


def test_spans_of_several_files_beside_a_log(verify):
    client = span("a", "ask", 11, 19, {}, spanId="08", kind=3)
    other = lines(
        {"node": "y", "kind": "send", "msg": "1", "ts": 1}, {"node": "z", "kind": "recv", "msg": "1", "ts": 2}
    )
    for start, outcome in ((2, "rejected"), (12, "accepted")):
        server = span("b", "do", start, start + 6, {}, spanId="09", parentSpanId="08", kind=2)
        assert verify(client, other, server, merge=True, skew=0).outcome == outcome


def test_flag_that_names_no_lock(verify):
    assert said(verify(span("a", "hold lock", 2, 5, {"lock.name": "jobs", "hasLock": "yes"}) + HOLDS, skew=0))


def test_short_trace_id_in_two_formats(verify):
    tags = [{"key": "span.kind", "value": "client"}]
    client = jaeger(section("a", NOW * 1000 + 10, "", tags=tags, traceID="a" * 16))
    times = NOW * 10**6 + 2000, NOW * 10**6 + 3000
    server = span("b", "do", *times, {}, traceId=("a" * 16).zfill(32), spanId="09", parentSpanId="1", kind=2)
    assert verify(client, server, merge=True, skew=0).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("key", "is_named"), [("redlock.key", True), ("Lock.Name", True), ("block.id", False)])
def test_attribute_that_resembles_a_lock(verify, key, is_named):
    text = CALL + span("a", "hold lock", 20, 50, {key: "x"}) + span("b", "hold lock", 30, 40, {key: "x"})
    assert (f"record no lock or role: `{key}`" in said(verify(text, skew=0))) == is_named


def journal_of_units(key, *rows):
    return lines(
        *(
            {
                "__CURSOR": f"s=ab;i={number}",
                "__REALTIME_TIMESTAMP": str(NOW * 1000 + min(number, 3)),
                "_SYSTEMD_UNIT": f"{unit}.service",
                "MESSAGE": f"{key}={node} role={role} term={term}",
            }
            for number, unit, node, role, term in rows
        )
    )


@pytest.mark.second_tier
def test_cursors_out_of_order_across_units(verify):
    first = (1, "x", "b", "follower", 1), (2, "x", "a", "follower", 1), (4, "x", "a", "follower", 2)
    assert verify(journal_of_units("node", *first, (3, "y", "a", "leader", 3))).outcome == "unknown"
    assert verify(journal_of_units("node", *first, (3, "y", "c", "leader", 3))).outcome == "accepted"


def test_query_followed_by_another_export(verify):
    rows = [
        {"@timestamp": f"2025-03-14 10:00:00.00{time}", "@logStream": "a", "@message": f"role=leader term={term}"}
        for time, term in ((2, 2), (2, 3), (1, 1))
    ]
    assert verify(json.dumps(rows) + lines(logged("b", 5, "role=follower term=1"))).outcome == "unknown"


def test_streams_that_each_list_the_newest_event_first(verify):
    rows = ("a", 3, 4), ("a", 2, 2), ("a", 2, 3), ("a", 1, 1), ("b", 6, 6), ("b", 5, 5)
    events = (logged(stream, time, f"role=leader term={term}") for stream, time, term in rows)
    assert verify(lines(*events)).outcome == "unknown"


@pytest.mark.second_tier
def test_repeated_header_is_no_event(verify):
    assert verify("node,role\na,leader\nnode,role\na,follower\n").outcome == "unknown"
    assert "2 events of 2 nodes" in said(verify("node,role,term\na,leader,1\nnode,role,term\nb,leader,2\n"))


def test_prose_names_no_node_of_two_streams(verify):
    followers = (logged(stream, 9, "following the leader node: a") for stream in "bc")
    roles = logged("a", 1, "role=leader term=1"), logged("b", 2, "role=follower term=1")
    assert verify(lines(*roles, *followers)).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("key", ["timeWaitingForLock", "wait-for-lock", "db.optimisticLock"])
def test_attribute_of_a_lock_that_is_not_held(verify, key):
    report = verify(CALL + span("a", "put", 10, 30, {key: "5"}) + span("b", "put", 20, 40, {key: "5"}), skew=0)
    assert report.outcome == "accepted"
    assert key in said(report)
