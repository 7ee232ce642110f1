"""Where reading loses a difference or a line, every format and every division into files says so."""

import json

import pytest

import dscheck
from dscheck.traces.logs.syntax import bulk_reading

LOSS = "Suppressed 812 messages from app.service\n"
LEADERS = '{"node":"a","role":"leader","term":1}\n{"node":"c","role":"follower","term":1}\n'
SHIVIZ = 'a {"a":1}\nsend\nb {"a":1,"b":1}\nrecv\n'


@pytest.fixture
def verified(tmp_path):
    def verify(files, **options):
        files = {"run.log": files} if isinstance(files, str) else files
        for name, text in files.items():
            (tmp_path / name).write_text(text)
        report = dscheck.verify([tmp_path / name for name in files], **options)
        assert not report.errors
        return report

    return verify


def operation(second, node, function, value, key="x"):
    start = f"2025-03-14T10:00:0{second}.{{}}Z node={node} f={function} key={key} kind="
    argument, result = (f" value={value}", "") if function == "write" else ("", f" value={value}")
    return f"{start.format(1)}invoke{argument}\n{start.format(5)}ok{result}\n"


def json_operation(second, node, function, value, key="x"):
    record = {"level": "info", "node": node, "f": function, "key": key}
    ends = [("invoke", 1, value if function == "write" else None), ("ok", 5, value)]
    return "".join(
        json.dumps({**record, "kind": kind, "ts": f"2025-03-14T10:00:0{second}.{tenth}Z", "value": shown}) + "\n"
        for kind, tenth, shown in ends
    )


def edn(written, read):
    lines = [(0, "invoke", "write", written), (0, "ok", "write", written), (1, "invoke", "read", "nil")]
    layout = "{{:process {} :type :{} :f :{} :value {}}}\n"
    return "".join(layout.format(*line) for line in [*lines, (1, "ok", "read", read)])


def jepsen_json(read):
    lines = [(0, "invoke", "write", 1), (0, "ok", "write", 1), (1, "invoke", "read", "null"), (1, "ok", "read", read)]
    return "".join('{{"process":{},"type":"{}","f":"{}","value":{}}}\n'.format(*line) for line in lines)


def jepsen_log(written, read):
    return f"0\t:invoke\t:write\t{written}\n0\t:ok\t:write\t{written}\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t{read}\n"


def sections(layout, *nodes):
    times = iter(range(1, 9))
    return "".join(
        f"{layout.format(next(times))} node={node} lock=j hold={hold}\n" for node in nodes for hold in ("true", "false")
    )


def jaeger(*tags):
    def span(number, start, locks):
        tags = [{"key": "lock", "value": lock} for lock in locks]
        times = {"startTime": 1741946400000000 + start, "duration": 10}
        return {"traceID": "1", "spanID": f"{number}", "operationName": "work", "processID": f"p{number}"} | (
            times | {"tags": tags}
        )

    spans = [span(1, 0, ["j"]), span(2, 5, tags), span(3, 50, ["j"])]
    processes = {f"p{number}": {"serviceName": f"s{number}"} for number in (1, 2, 3)}
    return json.dumps({"data": [{"traceID": "1", "spans": spans, "processes": processes}]}) + "\n"


def docker(text):
    return json.dumps({"log": text, "stream": "stdout", "time": "2025-03-14T10:00:09.000000000Z"}) + "\n"


def journal(*messages):
    entries = ({"__CURSOR": "c", "__REALTIME_TIMESTAMP": "1741946409000000", "MESSAGE": text} for text in messages)
    return "".join(json.dumps(entry) + "\n" for entry in entries)


def otlp(node, start, lock, scopes="scopeSpans"):
    def attribute(key, value):
        return [{"key": key, "value": {"stringValue": value}}]

    times = {"startTimeUnixNano": start, "endTimeUnixNano": start + 10}
    span = {"traceId": "01", "spanId": f"0{node}", "name": "work", "attributes": attribute("lock", lock), **times}
    resource = {"resource": {"attributes": attribute("service.name", node)}, "scopeSpans": []}
    return json.dumps({"resourceSpans": [resource | {scopes: [{"spans": [span]}]}]}) + "\n"


def pino(*events):
    keys = ("time", "pid", "hostname", "role")
    return "".join(
        json.dumps({"level": 30, "term": 1, **dict(zip(keys, event, strict=True))}) + "\n" for event in events
    )


SPANS = otlp("a", 10, "j") + otlp("b", 30, "j")
ETCD = "2025-03-14 10:00:01.000000 I | raft: {}699218099cd87ba became {} at term 2"
ROLES = "node=a role=leader term=1\nnode=c role=follower term=1\n"
CUT_LEADER = "node=b role=leader pad=".ljust(16384 - len(" term=2"), "x") + " term=2"
LOCKS = sections("2025-03-14T10:00:0{}.1Z", "a", "b")
DELIVERY = "node=a kind=send msg_id=1 peer=b\nnode=b kind=recv msg_id=1 peer=a\n"
ACQUIRE = "".join(f"2025-03-14T10:00:01.5Z node=c f=acquire key=j kind={kind}\n" for kind in ("invoke", "ok"))
LOSSES = [
    "WARNING: QueueHandler has lost 5 log records",
    "Discarded 12 messages due to a full event buffer including: x",
    "slog-async: logger dropped messages due to channel overflow, count: 4",
    "Error L10 (output buffer overflow): 500 messages dropped since 10:00",
    "Handler default switched from async to drop mode",
]
UNREAD_HOLDS = [
    'INFO -- : {:node=>"c", :lock=>"j", :hold=>true}',
    '{"level":"info","node":"c","message":"got it","labels.lock":"j","labels.hold":true}',
    '{"short_message":"got it","_node":"c","_lock":"j","_hold":"true"}',
    json.dumps({"body": json.dumps({"node": "c", "lock": "j", "hold": True})}),
    '{"level":"info","node":"c","kind":"internal","data":{"lock":"j","hold":true}}',
]
UNREAD_LEADERS = [
    'INFO -- : {:node=>"b", :role=>"leader", :term=>1}',
    "[info] %{node: :b, role: :leader, term: 1}",
    'level=info msg="state changed" from=candidate node=b term=1 to=leader',
]
DOUBTED = {
    **{line: f"{ROLES}{line}\n" for line in LOSSES + UNREAD_LEADERS},
    **{line: f"{LOCKS}{line}\n" for line in UNREAD_HOLDS},
    "lost lines of a table": f"node,role,term,text\na,leader,1,\nc,follower,1,\njournald,,,{LOSS}",
    "delivery that syslog repeats": DELIVERY + "last message repeated 2 times\n",
    "delivery that rsyslog repeats": DELIVERY.replace("node=b", "message repeated 2 times: [ node=b")[:-1] + "]\n",
    "attributes of a log record among spans": SPANS
    + '{"resourceLogs":[{"attributes":[{"key":"hold","value":{"boolValue":true}}]}]}\n',
    "number of a view": "".join(
        f"2025-03-14T10:00:0{second}.1Z {fields} view_number=2\n"
        for second, fields in enumerate(["node=a role=leader", "node=a role=follower", "node=b role=leader"])
    ),
    "placeholder": operation(1, "a", "write", "[object Object]") + operation(2, "b", "read", "[object Object]"),
    "acquire operation among holds": LOCKS + ACQUIRE,
    "acquire operation without a key among holds": LOCKS + ACQUIRE.replace(" key=j", ""),
    "repeated key in a nested Python dict": json_operation(1, "a", "write", {"n": 1})
    + json_operation(2, "b", "read", {"n": 1})
    .replace('"n": 1', '"n": 2, "n": 1')
    .replace('"', "'")
    .replace("null", "None"),
    "versions in ShiViz": "(?<host>\\w) (?<clock>\\{.*\\}) (?<event>(?<kind>\\w+) (?<f>\\w+)) (?<value>.*)\n\n"
    'a {"a":1} invoke write 1.10\na {"a":2} ok write 1.10\nb {"b":1} invoke read null\nb {"b":2} ok read 1.1\n',
    "number in quotes": operation(1, "a", "write", '"1"') + operation(2, "b", "read", 1),
    "null in quotes": operation(1, "a", "write", 1)
    + operation(2, "a", "write", '"null"')
    + operation(3, "b", "read", "null"),
    "leading processes in two rotations": {
        "a.log.1": pino((1, 1, "h1", "leader"), (2, 9, "h2", "follower")),
        "a.log": pino((3, 2, "h1", "leader"), (4, 9, "h2", "follower")),
    },
    "separate files with and without terms": {
        "one.log": "".join(f"2025-03-14T10:00:01Z {line}\n" for line in ROLES.splitlines()),
        "two.log": "2025-03-14T10:00:02Z node=b role=leader\n2025-03-14T10:00:02Z node=d role=follower\n",
    },
    "columns in another order": "node,role\na,leader\nc,follower\nrole,node\nleader,b\n",
    "response of Jaeger with errors": jaeger("k").rstrip()[:-1] + ',"errors":[{"msg":"trace not found"}]}\n',
    "repeated field of the journal": journal(*ROLES.splitlines(), "node=b role=leader term=2").replace(
        '"MESSAGE": "node=b', '"MESSAGE": "node=b role=leader term=1", "MESSAGE": "node=b'
    ),
    "log record among spans": SPANS + '{"resourceLogs":[{"body":"node=c lock=j hold=true"}]}\n',
    "two events in a line of etcd": "{}\n{}{}\n".format(
        ETCD.format("a", "leader"), ETCD.format("b", "follower") + " ", ETCD.format("c", "leader")
    ),
    "keyword and string": edn(":a", '"a"'),
    "keyword and string in a Jepsen log": jepsen_log("[:a]", '["a"]'),
    "repeated key in EDN": edn(1, "2 :value 1"),
    "repeated key in an EDN value": edn("{:n 1}", "{:n 2 :n 1}"),
    "repeated key in Jepsen's JSON": jepsen_json('2,"value":1'),
    "repeated key in Jepsen's array": "[" + ",".join(jepsen_json('2,"value":1').split()) + "]\n",
    "repeated key in a ShiViz clock": SHIVIZ.replace('{"a":1,', '{"a":9,"a":1,'),
    "repeated key in a native clock": '{"node":"a","vc":{"a":1}}\n{"node":"b","vc":{"a":9,"a":1,"b":1}}\n',
    "repeated key in a header": '{"format":"dscheck-trace/1","spec":"a.dsc","spec":null}\n' + LEADERS,
    "repeated key in a Python dict": f"{ROLES}INFO {{'node': 'b', 'role': 'leader', 'term': 1, 'term': 2}}\n",
    "repeated key in a logged value": json_operation(1, "a", "write", [{"n": 1}])
    + json_operation(2, "b", "read", [{"n": 1}]).replace('"n": 1', '"n": 2, "n": 1'),
    "repeated key with another case": operation(1, "a", "write", "a") + operation(2, "b", "read", "A value=a"),
    "repeated tag of a span": jaeger("j", "k"),
    "version numbers": operation(1, "a", "write", "1.10") + operation(2, "b", "read", "1.1"),
    "version numbers as keys": operation(1, "a", "write", 1, "1.10") + operation(2, "b", "read", 1, "1.1"),
    "version numbers in a table": "client,op,key,arg,result,start,end\n1,put,x,1.10,,1,2\n2,get,x,,1.1,3,4\n",
    "cut values in two files": {
        "a.log": operation(1, "a", "write", "Ada King"),
        "b.log": operation(2, "b", "read", "Ada Byron"),
    },
    "cut values in two rotations": {
        "a.log.1": operation(1, "a", "write", "Ada King"),
        "a.log": operation(2, "b", "read", "Ada Byron"),
    },
    "cut value and JSON": {
        "a.log": json_operation(1, "a", "write", "Ada"),
        "b.log": operation(2, "b", "read", "Ada B"),
    },
    "key of two types": operation(1, "a", "write", 1, "true")
    + json_operation(2, "b", "write", 2, "true")
    + operation(3, "c", "read", 1, "true"),
    "claim in a file without roles": {
        "a.log": "node=a role=leader term=1\n",
        "b.log": 'node=b action=vote\nnode=b msg="won election for term 1"\n',
        "c.log": "node=c role=follower term=1\n",
    },
    "lost lines of a native trace": '{"format":"dscheck-trace/1"}\n' + LEADERS + LOSS,
    "lost lines of a ShiViz log": SHIVIZ + LOSS,
    "lost lines of a Jepsen log": jepsen_log(1, 1) + LOSS,
    "damaged Jepsen operation without tabs": jepsen_log(1, 1) + "2\t:invoke\t:read\tnil\n2   :okk   :read   5\n",
    "logger's record late in a native trace": LEADERS * 1000 + '{"Node":"b","role":"leader","term":1}\n',
    "completion of another kind": operation(1, "a", "write", 1)
    + operation(2, "b", "read", 1)
    + operation(3, "b", "read", 5).replace("f=read key=x kind=ok", "kind=return"),
    "line that Docker split, without its end": "".join(map(docker, [*ROLES.splitlines(True), CUT_LEADER])),
    "collected line that a runtime split": journal(
        *ROLES.splitlines(), "2025-03-14T10:00:09.000000000Z stdout P node=b role=leader term=2"
    ),
    "separate files in two zones": {
        "one.log": sections("2025-03-14 10:00:0{}.1", "a", "b"),
        "two.log": sections("2025-03-14 12:00:0{}.5", "c", "d"),
    },
}


@pytest.mark.parametrize("files", DOUBTED.values(), ids=DOUBTED)
def test_input_with_a_second_reading_is_unknown(verified, files):
    assert verified(files).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "spans",
    [otlp("c", 12, "k") + otlp("c", 12, "j"), otlp("c", 12, "j", "instrumentationLibrarySpans")],
    ids=["copies with different locks", "empty list beside the older one"],
)
def test_every_span_with_a_lock_is_checked(verified, spans):
    assert verified(SPANS + spans).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "line",
    [
        docker("node=b \x1b[36mrole\x1b[0m=leader term=1\n"),
        "node=b \x1b[01;31m\x1b[Krole\x1b[m\x1b[K=leader term=1\n",
        "node=b #033[3mrole#033[0m=leader term=1\n",
    ],
    ids=["Docker", "grep", "rsyslog"],
)
def test_coloured_field_is_read(verified, line):
    assert verified(ROLES + line).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("numbers", ["12", "21"], ids=["Log4j 2", "logrotate"])
@pytest.mark.parametrize(("start", "outcome"), [(3, "rejected"), (6, "accepted")])
def test_dates_decide_the_order_of_numbered_rotations(verified, numbers, start, outcome):
    line = "2025-03-14T10:00:0{}Z node={} role={}\n".format
    files = {
        f"a.log.{numbers[0]}": line(1.1, "a", "follower"),
        f"a.log.{numbers[1]}": line(1.2, "a", "leader"),
        "a.log": line(5.1, "a", "follower"),
        "b.log": line(start + 0.1, "b", "leader") + line(start + 0.5, "b", "follower"),
    }
    assert verified(files).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("utc", "east"), [("+0000", "+0100"), ("UTC", "CET")])
def test_zone_after_a_space_is_read_in_logs_of_patroni(verified, utc, east):
    def log(node, zone, *times):
        roles = ["the leader with the lock"] * 2 + ["a secondary, and following a leader (a)"]
        lines = zip(times, roles, strict=True)
        return "".join(f"2025-03-14 {time}:00 {zone} INFO: no action. I am ({node}), {role}\n" for time, role in lines)

    files = {"a.log": log("a", utc, "10:00", "10:30", "12:40"), "b.log": log("b", east, "11:10", "11:20", "12:00")}
    assert verified(files).outcome == "rejected"


def test_pattern_that_matches_twice_in_a_line_is_unknown(verified):
    pattern = r"(?<node>[abc]) (?<role>\w+) (?<term>\d+)"
    assert verified("> a leader 1\n> c follower 1> b leader 1\n", pattern=pattern).outcome == "unknown"


def test_stack_trace_that_matches_the_pattern_is_quoted(verified):
    pattern = r"(?<node>\S+) (?<role>\w+) (?<term>\d+)"
    (result,) = verified("a leader 1\nc follower 1\napp.Error leader 1\n", pattern=pattern).traces
    assert "app.Error leader 1" in " ".join(result.assumptions)


def test_version_numbers_from_a_translation_are_unknown(verified):
    mapping = "pattern = (?<n>\\w) (?<f>\\w+) (?<v>\\S+) (?<s>\\d) (?<e>\\d)\nnode = n\ncall = s\nreturn = e\nf = f\n"
    mapping += "value = v\n  /v(.*)/ -> \\1\nresult = v\n  /v(.*)/ -> \\1\n"
    assert verified("a write v1.10 1 2\nb read v1.1 3 4\n", mapping=mapping).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("files", ["repeated key in EDN", "cut values in two files"])
def test_permission_to_skip_turns_a_second_reading_into_a_note(verified, files):
    assert verified(DOUBTED[files], skip_unmatched=True).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("read", ['"a"', "{:n 2 :n 1}"])
def test_second_reading_is_found_in_scanned_lines(verified, monkeypatch, read):
    monkeypatch.setattr(bulk_reading, "BULK_FROM", 300)
    written = ":a" if read == '"a"' else "{:n 1}"
    same = edn(written, written) * 150
    assert verified(same * 2).outcome == "accepted"
    assert verified(same + edn(written, read) + same).outcome == "unknown"


EQUAL_TEXTS = [("None", "nil"), ("-0", "0"), ("7,0", "7"), ("[1, -0]", "[1, 0]"), ("True", "true")]
STATED = {
    **{
        f"{one} and {other}": (
            operation(1, "a", "write", 1) + operation(2, "a", "write", one) + operation(3, "b", "read", other),
            "to be equal",
        )
        for one, other in EQUAL_TEXTS
    },
    "equal texts in two files": (
        {"a.log": operation(1, "a", "write", "7.0"), "b.log": operation(2, "b", "read", 7)},
        "to be equal",
    ),
    "colours": (operation(1, "a", "write", "\x1b[31mx") + operation(2, "b", "read", "\x1b[32mx"), "Colour codes"),
    "missing rotation": ({"a.log.3": ROLES, "a.log.1": ROLES, "a.log": ROLES}, "number 2 is missing"),
    "ratio": (edn("1/2", '"1/2"'), "symbols"),
    "spaces in a table": ('client,op,key,arg,result,start,end\n1,put,x,"a ",,1,2\n2,get,x,,a,3,4\n', "Spaces around"),
    "localized Booleans": ("client,op,key,arg,result,start,end\n1,put,x,VERO,,1,2\n2,get,x,,VRAI,3,4\n", "Localized"),
    "period after a key": (operation(1, "a", "write", 1, "k.") + operation(2, "b", "read", 1, "k"), "punctuation"),
    "colon after a key": (operation(1, "a", "write", 1, "k:") + operation(2, "b", "read", 1, "k"), "punctuation"),
    "metrics among spans": (SPANS + '{"resourceMetrics":[]}\n', "Skipped 1 line"),
    "number at the end of a log": (ROLES + "node=b role=leader term=2", "no line end"),
    "number at the end of a table": ("node,role,term\na,leader,12\nb,leader,1", "no line end"),
    "number at the end of a Jepsen log": (jepsen_log(1, 1).rstrip(), "no line end"),
    "symbol": (edn(":a", "a"), "symbols"),
    "tags": (edn("#m 1", "#ft 1"), "Tags"),
    "tags in a Jepsen log": (jepsen_log("#m 1", "#ft 1"), "Tags"),
}


UNAMBIGUOUS = {
    "keywords": edn(":a", ":a"),
    "string named like a function": edn('"read"', '"read"'),
    "symbol in an error": edn(1, "1 :error java.net.Timeout"),
    "key repeated with its value": jepsen_json('1,"value":1'),
    "JSON without a line end": LEADERS.rstrip(),
    "text and JSON": {"a.log": json_operation(1, "a", "write", [1, 2]), "b.log": operation(2, "b", "read", "[1,2]")},
    "newest rotations": {"a.log.2": ROLES, "a.log.1": ROLES, "a.log": ROLES},
    "no loss": ROLES + "dropped 0 messages\ndiscarded 3 entries\nlast message repeated 2 times\n",
    "acquire operation of another lock": LOCKS + ACQUIRE.replace("key=j", "key=k"),
    "acquire operation before its hold": ACQUIRE.replace("01.5Z node=c", "00.5Z node=a") + LOCKS,
    "one tag": jaeger("k"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("files", UNAMBIGUOUS.values(), ids=UNAMBIGUOUS)
def test_input_with_one_reading_is_accepted_without_these_notes(verified, files):
    (result,) = verified(files).traces
    assert result.outcome == "accepted"
    assert not any(words in " ".join(result.assumptions) for _, words in STATED.values())
