"""Values of spans, exports and mapping rules whose spelling must not change the verdict."""

import pytest

from tests.support.fixtures.export_records import journal
from tests.support.fixtures.log_files import lines, said
from tests.support.fixtures.spans import ACQUIRE, HOLDS, OTHER, RELEASE, span
from tests.support.fixtures.tiered_cases import one_healthy

CLIENT = {"kind": 3, "traceId": "aa", "spanId": "01"}
SERVER = {"kind": 2, "traceId": "aa", "spanId": "02", "parentSpanId": "01"}
LINKED = {"traceId": "bb", "spanId": "03"}
ANSWER = span("b", "get", 102, 108, {}, **SERVER)
CALL = span("a", "get", 100, 110, {}, **CLIENT) + ANSWER
OVERLAP = span("a", "hold lock", 10, 50) + HOLDS + CALL
ACTIVE = span("a", "x", 10, 50, {"role": "active"}) + span("b", "x", 20, 30, {"role": "active"}) + CALL
WORD = {"words": {"active": "leader"}}
LOCKS = [
    {"node": "a", "lock": "L", "hold": True, "ts": 1, "real": True},
    {"node": "a", "lock": "L", "hold": False, "ts": 2, "real": False},
    {"node": "b", "lock": "L", "hold": True, "ts": 3, "real": True},
]
VALUES = "client,op,val,start,end\n1,write,0.5,3,4\n2,read,0.5,{},{}\n"
OF_MESSAGE = "node = _HOSTNAME\nrole = MESSAGE\n  /became (\\w+)/ -> \\1\nterm = MESSAGE\n  / (\\d+)$/ -> \\1"


def table(records):
    return "".join(",".join(map(str, row)) + "\n" for row in (records[0], *(one.values() for one in records)))


def with_message(message):
    return journal(("a", "became leader 1", {}), ("b", message, {}), ("c", "became leader 2", {}))


def falling_term(*dates):
    rows = zip(dates, ("term=2,a", "term=1,a", "term=3,b"), strict=True)
    return "@timestamp,@message,@logStream\n" + "".join(f"{date},role=leader {rest}\n" for date, rest in rows)


def jaeger(*spans):
    traces = [
        {
            "spans": [
                {"traceID": "a", "spanID": f"{start}", "operationName": "hold", "processID": "p", "logs": logs}
                | {"startTime": start, "duration": 1, "tags": [{"key": "lock", "value": "L"}]}
            ],
            "processes": {"p": {"serviceName": node}},
        }
        for node, start, logs in spans
    ]
    return lines({"data": traces})


DROPPED = {"timestamp": 1, "fields": [{"key": "otel.event.dropped_attributes_count", "value": 1}]}

CASES = {
    "values in snake case": (OVERLAP.replace("stringValue", "string_value"), {}, "rejected"),
    "old scopes in snake case": (OVERLAP.replace("scopeSpans", "instrumentation_library_spans", 1), {}, "rejected"),
    "only lists of locks": (OVERLAP.replace('{"stringValue": "jobs"}', '{"arrayValue": {}}'), {}, "unknown"),
    "a lock with an empty value": (
        span("a", "hold lock", 1, 5) + span("b", "hold lock", 2, 6).replace('{"stringValue": "jobs"}', "{}"),
        {},
        "unknown",
    ),
    "mapped role with a word": (ACTIVE, WORD | {"mapping": "role = role"}, "rejected"),
    "dropped attributes of a log": (jaeger(("a", 1, [DROPPED]), ("b", 5, [])), {}, "unknown"),
    "poll with a server": (
        span("p", "send", 200, 210, {}, kind=4, **LINKED)
        + span("a", "poll", 100, 110, {"messaging.operation": "receive"}, links=[LINKED], **CLIENT)
        + ANSWER,
        {"skew": 0},
        "rejected",
    ),
    "server of two clients": (
        span("a", "get", 100, 110, {}, **CLIENT)
        + span("c", "get", 100, 110, {}, kind=3, **LINKED)
        + span("b", "get", 102, 108, {}, links=[LINKED], **SERVER),
        {},
        "accepted",
    ),
    "instant steps": (span("a", "acquire lock", 1, 1) + span("a", "release lock", 1, 1) + OTHER, {}, "accepted"),
    "handover between threads": (
        ACQUIRE + span("a", "acquire lock", 3, 8) + RELEASE + span("a", "release lock", 12, 13) + OTHER,
        {},
        "accepted",
    ),
    "events keep their order": (
        span("a", "job", 1, 9, events=[(5, "lock released"), (5, "lock acquired")]) + OTHER,
        {},
        "rejected",
    ),
    "false in a table": (table(LOCKS), {"mapping": "keep = real"}, "rejected"),
    "keep without an effect": (lines(*LOCKS), {"mapping": "keep = real"}, "unknown"),
    "entry of a constant": (
        lines(*({"node": node, "t": node, "r": "leader"} for node in "abc"), {"node": "d", "t": "d", "r": "follower"}),
        {"mapping": 'vars = t\n  c -> {"term": 2}\n  * -> {"term": 1}\nvars.role = r'},
        "rejected",
    ),
    "dotted key in an object": (
        lines({"n": "a", "x": {"y": {"r": "leader"}}}, {"n": "b", "x": {"y.r": "leader"}}),
        {"mapping": "node = n\nrole = x.y.r\nterm = 1"},
        "rejected",
    ),
    "dotted key with JSON": (
        lines({"n": "a", "x": {"y": ["leader"]}}, {"n": "b", "x.y": '["leader"]'}),
        {"mapping": "node = n\nrole = x.y.0\nterm = 1"},
        "rejected",
    ),
    "units of mapped columns": (
        "c,f,v,r,t0 (ms),t1 (us)\n1,write,1,,1,2000\n1,write,2,,3,4000\n2,read,,1,5,6000\n",
        {"mapping": "node = c\nf = f\nvalue = v\nresult = r\ncall = t0 (ms)\nreturn = t1 (us)"},
        "unknown",
    ),
    "mapped result of a late read": (VALUES.format(5, 6), {"mapping": "value = val"}, "accepted"),
    "mapped result of an early read": (VALUES.format(1, 2), {"mapping": "value = val"}, "rejected"),
    "second header in capitals": (
        "node,role,action\na,leader,x\nb,follower,x\nNode,Action,Role\nc,x,leader\n",
        {},
        "unknown",
    ),
    "omitted field of a rule": (
        journal(
            *((node, "x", {"P": role, "TERM": "1"}) for node, role in (("a", "leader"), ("b", None), ("c", "follower")))
        ),
        {"mapping": "role = p"},
        "unknown",
    ),
    "omitted message of a rule": (with_message(None), {"mapping": OF_MESSAGE}, "unknown"),
    "message in bytes": (with_message(list(b"\x1b[1mbecame leader 1")), {"mapping": OF_MESSAGE}, "rejected"),
    "second line of etcd": (
        journal(
            ("a", f"x\n{'a' * 16} became leader at term 2", {}), ("b", f"{'b' * 16} became follower at term 2", {})
        ),
        {},
        "accepted",
    ),
    "hour with one digit": (
        falling_term(*(f"2025-03-14 {hour}:00:00" for hour in (9, 10, 11))),
        {"exact": True},
        "rejected",
    ),
    "local dates": (falling_term(*(f"3/14/2025 {hour}:00:00" for hour in (9, 10, 11))), {"exact": True}, "rejected"),
    "end of summer time": (
        falling_term("2025-10-26T02:59:59+02:00", "2025-10-26T02:00:01+01:00", "2025-10-26T03:00:02+01:00"),
        {"exact": True},
        "rejected",
    ),
}


@pytest.mark.parametrize("name", one_healthy(CASES))
def test_outcome(verify, name):
    text, options, expected = CASES[name]
    assert verify(text, **options).outcome == expected


def test_acceptance_names_attributes_although_none_was_read(verify):
    assert "record no lock or role: `role`" in said(verify(ACTIVE))


def test_a_word_for_an_unread_attribute_does_not_pass(verify):
    assert verify(ACTIVE, **WORD).outcome == "unknown"


@pytest.mark.second_tier
def test_mapped_column_is_not_called_unread(verify):
    assert "`val`" not in said(verify(VALUES.format(5, 6), mapping="value = val"))


def test_node_of_one_kind(verify):
    log = lines({"k": "send", "from": "a", "to": "b"}, {"k": "recv", "from": "a", "to": "b"})
    assert "of 2 nodes" in said(verify(log, mapping="send.node = from\nrecv.node = to\nkind = k\nmsg = 1"))
