"""The exports of journald and CloudWatch Logs."""

import csv
import json

import pytest

from dscheck.traces.checks import single_leader
from tests.support.fixtures.export_records import START
from tests.support.fixtures.log_files import as_log, table
from tests.support.fixtures.log_reading import one, refused

MESSAGES = [
    ("a", 'level=info msg="role changed" role=leader term=2'),
    ("b", "starting\n\x1b[32mINFO\x1b[0m role=follower term=2"),
    ("b", '{"level":"info","msg":"elected","role":"leader","term":2}'),
]
ENTRIES = [
    {"__CURSOR": f"s={at}", "__REALTIME_TIMESTAMP": f"{START + at}000", "_HOSTNAME": host, "MESSAGE": message}
    for at, (host, message) in enumerate(MESSAGES)
]
JSON_ENTRIES = [
    entry | {"MESSAGE": list(entry["MESSAGE"].encode())} if "\n" in entry["MESSAGE"] else entry for entry in ENTRIES
]
EVENTS = [
    {"logStreamName": stream, "timestamp": START + at, "message": message, "ingestionTime": START, "eventId": str(at)}
    for at, (stream, message) in enumerate(MESSAGES)
]
ROWS = [
    {"@timestamp": f"2025-03-14 10:00:00.00{at}", "@message": message, "@logStream": stream}
    for at, (stream, message) in enumerate(MESSAGES)
][::-1]
RESULTS = [[{"field": name, "value": value} for name, value in row.items()] for row in ROWS]


def exported(entries):
    def field(name, data):
        return name + (b"\n" + len(data).to_bytes(8, "little") if b"\n" in data else b"=") + data + b"\n"

    return b"".join(b"".join(field(*map(str.encode, pair)) for pair in entry.items()) + b"\n" for entry in entries)


def subscription(event):
    logged = {"id": event["eventId"], "timestamp": event["timestamp"], "message": event["message"]}
    return json.dumps({"messageType": "DATA_MESSAGE", "logStream": event["logStreamName"], "logEvents": [logged]})


EXPORTS = {
    "journald json": as_log(JSON_ENTRIES),
    "journald json-seq": as_log(JSON_ENTRIES, "\x1e"),
    "journald json-pretty": as_log(JSON_ENTRIES, indent="\t", separators=(",", " : ")),
    "journald export": exported(ENTRIES),
    "cloudwatch filter-log-events": json.dumps({"events": EVENTS, "searchedLogStreams": []}, indent=4),
    "cloudwatch overlapping pages": as_log([{"events": EVENTS[:2], "nextToken": "x"}, {"events": EVENTS[1:]}]),
    "cloudwatch array": json.dumps(EVENTS),
    "cloudwatch lines": as_log(EVENTS),
    "cloudwatch subscription": "".join(map(subscription, EVENTS)),
    "cloudwatch get-query-results": json.dumps({"results": RESULTS, "status": "Complete"}),
    "cloudwatch insights json": json.dumps(ROWS, indent=4),
    "cloudwatch insights csv": table(ROWS, ["@timestamp", "@message", "@logStream"]),
    "cloudwatch csv": table(EVENTS, ["timestamp", "message", "logStreamName"]),
    "cloudwatch csv from a spreadsheet": table(EVENTS, list(EVENTS[0]), delimiter=";", quoting=csv.QUOTE_ALL),
    "cloudwatch fluent bit": as_log(
        event | {"message": json.dumps({"stream": "stdout", "log": event["message"]})} for event in EVENTS
    ),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("name", EXPORTS)
def test_every_export_gives_the_same_events(name):
    trace = one(EXPORTS[name])
    assert (trace.format, trace.unparsed) == (name.split()[0], ())
    assert [(event.node, event.role, event.term, event.time // 10**6 - START) for event in trace.events] == [
        ("a", "leader", 2, 0),
        ("b", "follower", 2, 1),
        ("b", "leader", 2, 2),
    ]
    assert single_leader.check(trace).outcome == "rejected"


def test_batches_that_arrive_out_of_order_keep_the_order_within_a_millisecond():
    events = [(9, "role=follower"), (5, "role=candidate"), (5, "role=leader")]
    events = [EVENTS[0] | {"eventId": text, "timestamp": START + time, "message": text} for time, text in events]
    trace = one(as_log([*events, EVENTS[0] | {"timestamp": START + 7, "message": "role=resigned"}]))
    assert [event.role for event in trace.events] == ["candidate", "leader", "resigned", "follower"]


def test_services_of_one_host_are_different_nodes():
    entries = [ENTRIES[0] | {"_SYSTEMD_UNIT": f"db@{number}.service"} for number in (1, 2)]
    assert one(as_log(entries)).header.nodes == ("a/db@1", "a/db@2")


def test_different_events_with_one_id_are_all_read():
    assert single_leader.check(one(as_log(event | {"eventId": "7"} for event in EVENTS))).outcome == "rejected"


def test_a_custom_field_that_contradicts_the_message_is_reported():
    trace = one(as_log([ENTRIES[0] | {"TERM": "3"}]))
    assert trace.events[0].term == 2
    assert "two values" in trace.unparsed[0]


def test_custom_journal_fields_are_read():
    (event,) = one(as_log([ENTRIES[0] | {"MESSAGE": "elected", "NODE": "n1", "ROLE": "leader", "TERM": "7"}])).events
    assert (event.node, event.role, event.term) == ("n1", "leader", 7)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "words"),
    [
        (as_log([ENTRIES[0], ENTRIES[1] | {"MESSAGE": None}]), "--all"),
        (as_log([ENTRIES[0] | {"ROLE": ["follower", "leader"]}]), "several values of 'ROLE'"),
        (as_log(ENTRIES[:1]) + '{"__CURSOR":"s\n' + as_log(ENTRIES[1:]), "damaged"),
        (json.dumps({"events": EVENTS, "nextToken": "x"}), "nextToken"),
        (as_log([{"events": EVENTS[1:], "nextToken": "x"}, {"events": EVENTS[:1]}]), "nextToken"),
        (as_log([{"events": EVENTS[:1], "nextToken": "x"}, EVENTS[1]]), "nextToken"),
        (
            json.dumps({"events": [EVENTS[0], *[EVENTS[1] | {"message": "x" * 9999}] * 99], "nextForwardToken": "f"}),
            "full",
        ),
        (json.dumps({"results": RESULTS, "status": "Running"}), "Running"),
        (json.dumps({"results": RESULTS, "statistics": {"recordsMatched": 9.0}}), "only 3 of the 9"),
    ],
    ids=lambda value: value[:24],
)
def test_an_incomplete_export_cannot_be_accepted(text, words):
    assert words in one(text).unparsed[0]


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (exported(ENTRIES[:2])[:-9], "not a complete field"),
        (as_log([ENTRIES[0] | {"__REALTIME_TIMESTAMP": "soon"}]), "'soon'"),
        (json.dumps({"events": [EVENTS[0], {"message": "x"}]}), "lacks"),
        (json.dumps({"events": [EVENTS[0], 7]}), "expected a log event"),
        ("timestamp,message\n1,a,b\n", "columns"),
    ],
)
def test_a_malformed_export_is_an_error_with_a_line(text, words):
    error = refused(text)
    assert words in error.message
    assert error.place.line


@pytest.mark.parametrize(
    ("text", "mapping", "format_name"),
    [
        (as_log(ENTRIES), "node = _HOSTNAME\nrole = MESSAGE\n  /role=(\\w+)/ -> \\1", "ndjson"),
        (as_log(EVENTS), "node = logStreamName\nrole = message\n  /role=(\\w+)/ -> \\1", "ndjson"),
        (as_log(ENTRIES), "node = @container\nrole = role", "journald"),
    ],
)
def test_a_mapping_describes_the_export_if_it_uses_its_fields(text, mapping, format_name):
    trace = one(text, mapping=mapping)
    assert (trace.format, trace.events[0].node, trace.events[0].role) == (format_name, "a", "leader")


def of_processes(*processes):
    return as_log(ENTRIES[0] | {"_PID": pid, "_SYSTEMD_INVOCATION_ID": run} for pid, run in processes)


@pytest.mark.second_tier
@pytest.mark.parametrize("processes", [[("7", "r1"), ("8", "r1")], [("7", None), ("8", None), ("7", None)]])
def test_concurrent_processes_of_one_unit_are_not_taken_for_one_node(processes):
    text = of_processes(*processes)
    assert "also writes as the node a" in one(text).unparsed[0]
    trace = one(text, mapping='node = @container + "/" + @pid')
    assert (trace.unparsed, single_leader.check(trace).outcome) == ((), "rejected")


def test_a_restarted_unit_is_the_same_node():
    trace = one(of_processes(("7", "r1"), ("8", "r2"), ("7", "r3")))
    assert (trace.header.nodes, trace.unparsed) == (("a",), ())
    assert "@" not in " ".join(trace.notes)
