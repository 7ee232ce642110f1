"""Input that is incomplete, or has two readings, raises a doubt, which prevents an acceptance."""

import json

import pytest

from tests.support.fixtures.export_records import START, WITH_SPEC, entry, event, journal
from tests.support.fixtures.log_files import lines
from tests.support.fixtures.log_reading import read
from tests.support.fixtures.spans import JOBS, LEADER, attributes, span

LEADS = "role=leader term=1"
EVENT = {"node": "a", "role": "leader", "term": 1}
HIT = {"_id": "1", "_source": {"@timestamp": "2025-03-14T10:00:00Z", "message": f"node=a {LEADS}"}}
CLOUD_ENTRY = {"timestamp": "2025-03-14T10:00:00Z", "textPayload": f"node=a {LEADS}"}
BY_NODE = {"mapping": "node = node\n"}
BY_HOST = {"mapping": "node = host\n"}
CARRIED = {"mapping": "carry = node\nnode = node\nrole = role\nterm = term\n"}
CLOCK = 'a {"a":1}\nstarts\n'


def forwarded(text=LEADS, **members):
    """Return an event of CloudWatch with a line in the wrapper of Fluent Bit."""
    return event(1, message=json.dumps({"log": text, "stream": "stdout"} | members))


def logged(*messages):
    return "".join(f"10:00:0{at} INFO {message}\n" for at, message in enumerate(messages))


# Each row has a text, a part of its doubt, and sometimes options.
CLOUDWATCH = {
    "next page": (lines({"events": [event(1)], "NextToken": "t"}), "next page"),
    "stream searched in part": (
        lines({"events": [event(1)], "searchedLogStreams": [{"searchedCompletely": False}]}),
        "not searched completely",
    ),
    "another export for the next page": (
        lines({"events": [event(2, 5)], "nextToken": "t"}, {"events": [event(1)]}),
        "next page",
    ),
    "running query": (lines({"events": [event(1)], "status": "Running"}), "status"),
    "copy with other fields": (lines(event(1, group="x"), event(1, group="y")), "other values"),
    "tie in two streams": (
        lines(*(event(at, message=f"node=a role=leader term={at}", logStreamName=f"s{at}") for at in (1, 2))),
        "within its millisecond",
    ),
    "tie swapped in a copy": (lines([event(1), event(2)], [event(2), event(1)]), "within its millisecond"),
    "tie ingested in reverse": (
        lines([event(1, ingestionTime=START + 9), event(2, ingestionTime=START + 5)]),
        "within its millisecond",
    ),
    "truncated event": (lines(event(1, message=f"{LEADS} [Truncated...]")), "truncated"),
    "truncated step": (lines(event(1, message="node=a action=Step x [Truncated...]")), "truncated", WITH_SPEC),
    "Docker's first part": (lines(forwarded(partial_message="true")), "part of a line"),
    "Docker's middle part": (lines(forwarded(partial_last="false")), "part of a line"),
    "CRI's part": (lines(forwarded(logtag="P")), "part of a line"),
    "wrapper with two lines": (
        lines(event(1, message=f'{{"log": "role=leader term=2", "log": "{LEADS}", "stream": "stdout"}}')),
        "two values",
    ),
    "event beside a cell": (
        lines(
            {
                "results": [
                    [
                        {"field": "@timestamp", "value": "2025-03-14 10:00:00.000"},
                        {"field": "@message", "value": f"node=a {LEADS}", "more": "node=b role=leader term=1"},
                    ]
                ]
            }
        ),
        "more",
    ),
}
JOURNALD = {
    "copy with other fields": (lines(entry("a", 1, 0), entry("a", 1, 0, MESSAGE="up")), "other values"),
    "omitted message": (lines(entry("a", 1, 0), entry("a", 2, 1, MESSAGE=None)), "omits"),
    "omitted role": (lines(entry("a", 1, 0), entry("a", 2, 1, MESSAGE="changed", ROLE=None)), "omits"),
    "omitted node": (lines(entry("a", 1, 0, NODE=None)), "omits"),
    "omitted variable": (journal(("a", "action=Step", {"COUNT": None})), "omits", WITH_SPEC),
    "role against its message": (journal(("a", "state=ok", {"STATE": "leader"}), ("b", LEADS, {})), "custom field"),
    "mapped field of a cut message": (
        journal(("a", '{"msg": "cu', {"PHASE": "UP"}), ("b", "phase=UP", {})),
        "custom field",
        {"mapping": "role = phase\n  UP -> leader\n"},
    ),
    "node in a further line": (journal(("a", "won\nnode=b", {"ROLE": "leader"})), "further line"),
    "term in a reserved field": (journal(("a", LEADS, {"_TERM": "7"})), "outside its messages"),
    "two processes": (lines(entry("a", 1, 0, _PID=["7", "8"])), "several writers"),
    "first part": (lines(entry("a", 1, 0, CONTAINER_PARTIAL_MESSAGE="true")), "part of a line"),
    "middle part": (lines(entry("a", 1, 0, CONTAINER_PARTIAL_LAST="false")), "part of a line"),
    "cut record": (lines(entry("a", 1, 0)) + '{"MESSAGE": "role=lea\n' + lines(entry("a", 3, 1)), "damaged"),
    "cut before the message": (f"__CURSOR=s=a;i=1\nMESSAGE=node=a {LEADS}\n\n__CURSOR=s=a;i=2\n", "cut off"),
    "alternating processes": (journal(*(("a", LEADS, {"_PID": pid}) for pid in "787")), "also writes"),
    "processes of one invocation": (
        journal(*(("a", LEADS, {"_PID": pid, "_SYSTEMD_INVOCATION_ID": "i"}) for pid in "78")),
        "also writes",
    ),
}
EXPORT = {
    "next page": (lines({"entries": [CLOUD_ENTRY], "nextPageToken": "t"}), "only a part"),
    "more hits": (lines({"hits": {"total": {"value": 2}, "hits": [HIT]}}), "only a part"),
    "lower bound": (lines({"hits": {"total": {"value": 1, "relation": "gte"}, "hits": [HIT]}}), "only a part"),
    "timeout": (lines({"timed_out": True, "hits": {"hits": [HIT]}}), "only a part"),
    "failed shard": (lines({"_shards": {"failed": 1}, "hits": {"hits": [HIT]}}), "only a part"),
    "repeated hit for a missing one": (lines({"hits": {"total": 2, "hits": [HIT, HIT]}}), "only a part"),
}
CSV = {
    "entry against its vector": ('node,vc,vc.a\na,"{""a"":1}",2\n', "two values"),
    "namesakes": ("host,host,role\na,b,leader\n", "two values"),
    "role above the header": ("a,follower\nnode,role,term,note,more\nb,leader,1,,\n", "looks like a row"),
    "step above the header": ("a,Step\nnode,action,x,y,z\nb,Step,,,\n", "looks like a row", WITH_SPEC),
    "full row above the header": ("a,x,y\nnode,lock,note\nb,x,y\n", "looks like a row"),
    "header with other columns": ("node,role,note\na,leader,x\nrole,node,2nd\n", "columns again"),
    "header with another variable": ("node,action,vars.x\na,Step,1\nnode,action,vars.X\n", "columns again"),
}
NATIVE = {
    "field in capitals": (lines(EVENT, {"node": "b", "Role": "leader"}), "`Role`"),
    "header without a format": (lines(EVENT, {"level": "info", "spec": "a.dsc"}), "looks like a header"),
    "1 and true": ('{"node": "a", "vars": {"x": 1, "x": true}}\n', "two values"),
}
SHIVIZ = {
    "clock for a text": (f'{CLOCK}a {{"a":2}}\nb {{"b":1}}\n', "another clock"),
    "execution without events": (
        '(?<host>\\w+) (?<clock>{.*}) (?<event>.*)\n== (?<trace>.*)\n== one\na {"a":1} starts\n== two\nnothing\n',
        "matches nowhere",
    ),
}
OTLP = {
    "end before the start": (span("a", "hold lock", 5, 2), "ends before"),
    "no start": (span("a", "hold lock", 0, 2 * 10**18) + span("b", "work", 10**18, 10**18, {}), "no start"),
    "two roles": (span("a", "work", 1, 2, {"role": "follower", "raft.state": "leader"}), "both a leader's"),
    "two values of a mapped attribute": (
        span("a", "hold lock", 1, 2, attributes=attributes({"table": "x"}) + attributes({"table": "y"})),
        "two values",
        {"mapping": "lock = table\n"},
    ),
    "release of something else": (span("a", "hold lock", 1, 9, JOBS, [(5, "connection released")]), "may concern"),
    "span outside a scope": (
        span("a", "lead", 1, 2, LEADER) + lines({"resourceSpans": [], "more": {"spanId": "01", "startTime": 1}}),
        "format has none",
    ),
}
LOG = {
    "key after a colon": (logged("node=a kind=invoke f=read key: x"), "not understood"),
    "padded key": (logged("node=a kind=invoke f=read key=  x"), "not understood"),
    "clock after a colon": (logged("node=a kind=send msg_id=1 vc: [1, 0] sent"), "not understood"),
    "variable after a colon": (logged("node=a action=Step vars.x: 1"), "not understood", WITH_SPEC),
    "clock as a label": (logged(f"node=a {LEADS}", 'vc: {"a": 1}'), "not understood"),
    "two messages": (logged("node=a kind=send msg_id=1 kind=send"), "kind twice"),
    "two steps": (logged("node=a action=Step action=Step"), "action twice", WITH_SPEC),
    "two groups": (logged(f"node=a {LEADS} shard=1 shard=2"), "two values"),
    "two peers": (logged("node=a kind=send msg_id=1 peer=b peer=c"), "two values"),
    "two zones": (logged(f"node=a {LEADS} tz=UTC tz=CET"), "two values"),
    "two node ids": (logged(f"node_id=a {LEADS} node_id=b"), "two values"),
    "two dates": (f"time=2025-03-14T10:00:00Z node=a {LEADS} time=2025-03-14T11:00:00Z\n", "two values"),
    "numbers after a name": (logged(f"node=worker 1 {LEADS}", f"node=worker 2 {LEADS}"), "not told apart"),
    "numbers after an id": (logged(*(f"node=a kind=send msg_id=m {at} peer=b" for at in "12")), "not told apart"),
    "1.0e0 and 1": (logged(*(f"node=a kind=invoke f=write value={one}" for one in ("1e0", "1"))), "not told apart"),
    "name with a rest": (logged('node=a hold=true lock="x,b=1"', "node=b hold=true lock=x,b=1"), "the name"),
    "escapes": (logged(r'node=a kind=invoke f=write value="a\\q"', r'node=b kind=invoke f=write value="a\q"'), "apart"),
    "two processes lead a term": (logged(*(f"host=a pid={pid} {LEADS}" for pid in "78")), "also writes", BY_HOST),
    "role without a node": (logged(f"node=a {LEADS}", "role=leader"), "names no node", BY_NODE),
    "unknown role in a term without a node": (logged(f"node=a {LEADS}", "role=boss term=1"), "names no node", BY_NODE),
    "step without a node": (logged(f"node=a {LEADS}", "action=Step"), "names no node", BY_NODE | WITH_SPEC),
    "null and a value": (logged("node=a action=Step vars.x=null vars.x=1"), "two values", WITH_SPEC),
    "pair against a member": (logged('value="1" {"node": "a", "kind": "ok", "f": "read", "value": 2}'), "two values"),
    "two values in capitals": (logged("node=a hold=true Lock=x Lock=y"), "two values"),
    "two nodes around a line": (logged(f"peer{{node=a}}:call{{node=b}}: {LEADS}"), "two values"),
    "role for a logger": (logged(f"node=a {LEADS}", "role: leader"), "not understood"),
    "cut object": (logged(f"node=a {LEADS}", 'sent=[{"node":"b","x":1', "up"), "damaged"),
    "event in a comment": (logged(f"node=a {LEADS}", "{'x': 1}#012node=b role=leader term=1 {'x': 1}"), "log:2"),
    "second container": (f"db-1 | {LEADS} db-2 | {LEADS}\n", "second container"),
    "Docker's record with two lines": (
        f'{{"log":"node=b {LEADS}","log":"node=a {LEADS}","stream":"stdout","time":"2025-03-14T10:00:00Z"}}\n',
        "two values",
    ),
    "carried node leads twice": (logged("node=a role=follower", LEADS, LEADS), "another node", CARRIED),
    "carried nodes alternate": (
        logged(*(f"node={node} role=follower" for node in "aba"), LEADS),
        "names no node",
        CARRIED,
    ),
    "header without a format": (f"node=a {LEADS}\n" + lines({"spec": "a.dsc"}), "looks like a header"),
    "native header under a mapping": (
        lines({"format": "dscheck-trace/1", "spec": "a.dsc"}, EVENT),
        "native header",
        {"mapping": "node = node\nrole = role\n"},
    ),
    "overwritten role": (
        logged("node=a state=LEADING", "node=b state=LEADING state=ok"),
        "may be an event",
        {"mapping": "role = state\n  LEADING -> leader\n  * -> null\n"},
    ),
    "mapped role outside a pair": (
        logged("node=a phase=UP", "node=b phase: UP"),
        "not understood",
        {"mapping": "role = phase\n  UP -> leader\n"},
    ),
    "step in a broken object": (logged(f"node=a {LEADS}", 'got {"node": "a", "action": "Step",, "x": 1}'), "Step"),
    "split by a delimiter": (
        lines([EVENT | {"msg": "elected"}, {"msg": "RUN 2"}]),
        "does not split",
        {"delimiter": "RUN"},
    ),
}
OTHERS = {
    "text": {
        "second match after a return": (
            "a is leader\rb is leader\n",
            "twice",
            {"pattern": r"(?<node>\w+) is (?<role>\w+)[\s\S]*"},
        )
    },
    "jepsen-log": {"two entries of a key": ("0\t:invoke\t:write\t{:a 1 :a 2}\n", "two values")},
    "itf": {"two lists of states": ('{"states": [{"x": 0}], "states": [{"x": 1}]}', "two values")},
}
BY_FORMAT = OTHERS | {
    "cloudwatch": CLOUDWATCH,
    "journald": JOURNALD,
    "export": EXPORT,
    "csv": CSV,
    "native": NATIVE,
    "shiviz": SHIVIZ,
    "otlp": OTLP,
    "log": LOG,
}


@pytest.mark.parametrize(("form", "case"), [(form, case) for form, table in BY_FORMAT.items() for case in table])
def test_doubt_is_raised(form, case):
    text, problem, *options = BY_FORMAT[form][case]
    traces = read(text, form, **dict(*options))
    assert problem in " ".join(doubt for trace in traces for doubt in trace.unparsed)


@pytest.mark.parametrize(
    ("form", "text", "options"),
    [
        ("log", f"node=a {LEADS}\nnode=b role=leader te", {}),
        ("native", lines(EVENT) + '{"node": "b", "ro', {}),
        ("shiviz", CLOCK + 'b {"b":1', {}),
        ("text", "a is leader\nb i", {"pattern": r"(?<node>\w+) is (?<role>\w+)"}),
    ],
    ids=["log", "native", "shiviz", "text"],
)
def test_cut_last_line_is_a_stated_assumption(form, text, options):
    (trace,) = read(text, form, **options)
    assert len(trace.events) == 1
    assert any("last line is incomplete" in note for note in trace.notes)
