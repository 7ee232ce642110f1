"""Details of real logs give no route a wrong verdict: pairs beside a template, retransmissions and added vectors."""

import json
import shlex
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from tests.support.fixtures.tiered_cases import one_healthy

# Each template has its meaning as a word, and its fields after `as`.
LOCK = {
    "{node} acquired lock": ("acquire", "lock=L hold=true"),
    "{node} released lock": ("release", "lock=L hold=false"),
}
MESSAGES = {
    "{node} sent {msg} to {to}": ("send", "kind=send msg={msg} peer={to}"),
    "{node} received {msg} from {from}": ("recv", "kind=recv msg={msg} peer={from}"),
}
VECTORS = {
    "{node} sent to {to} clock {vc}": ("send", "kind=send peer={to} vc={vc}"),
    "{node} received from {from} clock {vc}": ("recv", "kind=recv peer={from} vc={vc}"),
    "{node} local clock {vc}": ("local", "vc={vc}"),
}
WRITES = {"{node} accepted write token={token}": ("fenced", "action=@fenced token={token}")}
TURN = "c acquired lock; c released lock"
READERS = f"{TURN}; a acquired lock mode=read; b acquired lock{{}}; a released lock; b released lock; {TURN}"
ATTEMPT = "a acquired lock; b acquired lock success={}; a released lock; " + TURN
RELEASE = "a acquired lock success=true; a released lock success={}; " + TURN
LAMPORT = "a sent m1 to b lamport=4; b received m1 from a lamport={}; b sent m2 to a lamport=6"
HOLDERS = "db accepted write token=1 holder=a; db accepted write token=2 holder=b; db accepted write token=2 holder={}"
KEYS = "; ".join(f"db accepted write token={token} key={key}" for token, key in ("7a", "2b", "8a", ("{}", "b")))
RESENT = "a sent m1 to b; a sent m1 to b; a sent m2 to b; b received {} from a; b received {} from a"
ONE_WAY = (
    "P1 local clock [1,0]; P1 sent to P2 clock [2,0]; P2 received from P1 clock [2,1]; P1 sent to P2 clock [3,0]; "
    "P2 received from P1 clock [{},2]; P1 local clock [4,0]"
)
THERE_AND_BACK = (
    "P1 sent to P2 clock [1,0]; P2 received from P1 clock [1,1]; P1 sent to P2 clock [2,0]; "
    "P2 received from P1 clock [3,2]; P1 sent to P2 clock [3,0]; P2 received from P1 clock [6,3]; "
    "P2 sent to P1 clock [6,4]; P1 received from P2 clock [10,4]; P2 local clock [6,5]"
)
SUM_OF_SUMS = (
    "P2 local clock [0,1]; P2 sent to P1 clock [0,2]; P2 sent to P1 clock [0,3]; P1 received from P2 clock [1,2]; "
    "P1 received from P2 clock [2,5]; P1 sent to P2 clock [3,5]; P2 received from P1 clock [3,9]"
)
JUMP = (
    "P1 local clock [1,0]; P1 local clock [2,0]; P1 local clock [3,0]; P1 sent to P2 clock [4,0]; "
    "P2 local clock [0,1]; P2 received from P1 clock [4,{}]"
)
COPIES = "a sent m1 to b; a sent m1 to {}; b received m1 from a; b received m1 from a"
# The templates, the lines, the options, and the exit codes under words and under `as`.
CASES = {
    "a clock behind its send": (MESSAGES, LAMPORT.format(3), "", 1, 3),
    "a clock beyond its send": (MESSAGES, LAMPORT.format(5), "", 0, 0),
    "a clock that is none": (MESSAGES, LAMPORT.format(3), "--field lc=null", 0, 0),
    "a failed release": (LOCK, RELEASE.format("false"), "", 3, 3),
    "a successful release": (LOCK, RELEASE.format("true"), "", 0, 0),
    "a failure that is none": (LOCK, RELEASE.format("false"), "--field success=null", 0, 0),
    "a failed acquire": (LOCK, ATTEMPT.format("false"), "", 0, 3),
    "a successful acquire": (LOCK, ATTEMPT.format("true"), "", 1, 1),
    "two readers": (LOCK, READERS.format(" mode=read"), "", 0, 3),
    "a reader and a writer": (LOCK, READERS.format(""), "", 1, 1),
    "two holders of a token": (WRITES, HOLDERS.format("c"), "", 1, 3),
    "one holder of each token": (WRITES, HOLDERS.format("b"), "", 0, 0),
    "tokens of two keys": (WRITES, KEYS.format(3), "", 3, 3),
    "a stale token of one key": (WRITES, KEYS.format(1), "", 1, 1),
    "a retransmission": (MESSAGES, RESENT.format("m1", "m2"), "--delivery fifo", 0, 0),
    "a retransmission in an exact log": (MESSAGES, RESENT.format("m1", "m2"), "--delivery fifo --exact", 1, 1),
    "a retransmission that is overtaken": (MESSAGES, RESENT.format("m2", "m1"), "--delivery fifo", 1, 1),
    "a retransmission that is delivered too": (MESSAGES, RESENT.format("m1", "m1"), "--delivery fifo", 1, 1),
    "a retransmission or a lost message": (MESSAGES, RESENT.format("m1", "m2"), "--delivery lossless", 3, 3),
    "a lossless link that retransmits": (MESSAGES, RESENT.format("m1", "m2"), "--delivery lossless,duplicates", 0, 0),
    "a copy for a node without a log": (MESSAGES, COPIES.format("c"), "", 3, 3),
    "two copies for one node": (MESSAGES, COPIES.format("b"), "", 0, 0),
    "merged vectors": (VECTORS, ONE_WAY.format(3), "", 0, 0),
    "added vectors": (VECTORS, ONE_WAY.format(5), "", 3, 3),
    "an own entry with a sum": (VECTORS, THERE_AND_BACK, "", 3, 3),
    "a sum beyond every count": (VECTORS, SUM_OF_SUMS, "", 3, 3),
    "an own entry that jumps by an entry": (VECTORS, JUMP.format(6), "", 3, 3),
    "an own entry that jumps further": (VECTORS, JUMP.format(60), "", 0, 0),
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_log(lines):
    stamped = (f"2026-01-05 10:00:{at:02}.250 INFO {line}\n" for at, line in enumerate(lines.split("; ")))
    Path("app.log").write_text("".join(stamped), "utf-8")


def as_words(templates):
    return [part for text, (meaning, _) in templates.items() for part in ("--word", f"{text}={meaning}")]


def as_rules(templates):
    lines = (f'event on_{meaning} = "{text}" as "{fields}"\n' for text, (meaning, fields) in templates.items())
    Path("rules.dsc").write_text("".join(lines), "utf-8")
    return ["--rules", "rules.dsc"]


def rows(route):
    table = {name: (route, *case[:3], case[3 if route is as_words else 4]) for name, case in CASES.items()}
    return [
        pytest.param(*row.values, marks=row.marks, id=f"{name}-{route.__name__}")
        for name, row in zip(table, one_healthy(table.values(), healthy=0), strict=True)
    ]


@pytest.mark.parametrize(("route", "templates", "lines", "options", "code"), [*rows(as_words), *rows(as_rules)])
def test_exit_code(route, templates, lines, options, code):
    write_log(lines)
    assert run(["verify", "app.log", *route(templates), *shlex.split(options)]) == code


@pytest.mark.parametrize(("pids", "fields"), [((1, 1, 1), {}), ((7, 8, 9), {"node": "hostname"})])
@pytest.mark.parametrize(("received", "code"), [(2, 1), pytest.param(8, 0, marks=pytest.mark.second_tier)])
def test_peers_are_hosts_beside_a_process_id(pids, fields, received, code):
    texts = [
        ("c", "sent to web-a clock 1"),
        ("a", "got from web-c clock 6"),
        ("a", "sent to web-b clock 7"),
        ("b", f"got from web-a clock {received}"),
    ]
    records = (
        {
            "level": 30,
            "time": 1741946400000 + 100 * at,
            "pid": pids["abc".index(host)],
            "hostname": f"web-{host}",
            "msg": text,
        }
        for at, (host, text) in enumerate(texts)
    )
    Path("app.log").write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")
    words = {"sent to {to} clock {lc}": "send", "got from {from} clock {lc}": "recv"}
    assert dscheck.verify("app.log", words=words, fields=fields).exit_code() == code


@pytest.mark.parametrize(("second", "code"), [("c", 0), ("b", 3)])
def test_a_broadcast_has_one_id_for_all_its_sends(second, code):
    sends = [{"node": "a", "event": "send", "msg": "m1", "to": peer} for peer in "bc"]
    receives = [{"node": node, "event": "receive", "msg": "m1", "from": "a"} for node in ("b", second)]
    report = dscheck.verify([*sends, *receives])
    delivery = next(one for one in report.traces[0].findings if one.check == "delivery")
    assert (report.exit_code(), bool(delivery.doubts)) == (code, bool(code))


@pytest.mark.parametrize(("terms", "code"), [(("%!d(string=1)", "1"), 3), (("1:s1", "1:s3"), 0)])
def test_a_misprinted_term_is_no_other_term(terms, code):
    lines = [f"10:00:0{at}.204,s{at},became_leader,{term}\n" for at, term in enumerate(terms)]
    Path("app.csv").write_text("".join(["time,server,event,term\n", *lines]), "utf-8")
    assert dscheck.verify("app.csv").exit_code() == code


@pytest.mark.parametrize("key", ["src", "seq", "args", "role"])
@pytest.mark.parametrize(("received", "code"), [("[0,1]", 1), pytest.param("[2,1]", 0, marks=pytest.mark.second_tier)])
def test_a_key_of_the_program_is_no_own_field_beside_a_vector(key, received, code):
    rows = ['a,sends,m1,"[1,0]",7', 'a,sends,m2,"[2,0]",7', f'b,received,m2,"{received}",3']
    Path("app.csv").write_text("\n".join([f"server,event,msg_id,vc,{key}", *rows, ""]), "utf-8")
    report = dscheck.verify("app.csv")
    assert report.exit_code() == code
    assert all(one.kind != "duplicate" for one in report.traces[0].findings)


@pytest.mark.parametrize(("received", "code"), [("[0,1]", 1), ("[1,1]", 0)])
def test_src_may_be_the_sender_in_a_table_of_own_fields(received, code):
    rows = ["node,kind,src,dst,msg,vc", 'a,send,a,b,m1,"[1,0]"', f'b,recv,a,b,m1,"{received}"', ""]
    Path("app.csv").write_text("\n".join(rows), "utf-8")
    assert dscheck.verify("app.csv").exit_code() == code


@pytest.mark.parametrize(("verb", "code"), [("re-acquired", 3), ("awaits", 0)])
def test_unread_lines_are_found_in_an_array_of_one_line(verb, code):
    texts = ["a acquired lock", f"b {verb} lock", "a released lock", "b acquired lock", "b released lock"]
    records = [{"time": f"2026-01-05T10:00:0{at}Z", "message": text} for at, text in enumerate(texts)]
    Path("app.json").write_text(json.dumps(records), "utf-8")
    report = dscheck.verify("app.json", rules=as_rules(LOCK)[1])
    lines = {finding.place.line for finding in report.traces[0].findings if finding.outcome == "unknown"}
    assert (report.exit_code(), lines) == (code, {2} if code else set())


@pytest.mark.parametrize("indent", [None, pytest.param(2, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize("route", [as_words, as_rules])
@pytest.mark.parametrize(("second", "code"), [(2, 3), (1, 0)])
def test_nested_holds_are_compared_in_an_array(indent, route, second, code):
    steps = [("c acquired", 0), ("c released", 0), ("a acquired", 1), ("a acquired", second)]
    steps += [("a released", 1), ("a released", second)]
    records = [{"message": f"{text} lock", **({"thread": thread} if thread else {})} for text, thread in steps]
    Path("app.json").write_text(json.dumps(records, indent=indent), "utf-8")
    assert run(["verify", "app.json", *route(LOCK), "--order", "total"]) == code


@pytest.mark.parametrize(("second", "code"), [(30, 3), (10, 0)])
def test_separate_runs_are_unknown_if_together_they_raise_a_doubt(second, code):
    logs = {
        "x": [(0, "a", "leader", 1), (second, "b", "follower", 1)],
        "y": [(5, "c", "follower", 1), (20, "b", "leader", 2)],
    }
    keys = ("ts", "node", "role", "term")
    for name, rows in logs.items():
        records = (dict(zip(keys, (f"2024-03-05T10:00:{at:02}.000Z", *rest), strict=True)) for at, *rest in rows)
        Path(f"{name}.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")
    assert dscheck.verify(["x.jsonl", "y.jsonl"]).exit_code() == code


@pytest.mark.parametrize(("ending", "code"), [("idle", 3), ("leadership", 0)])
def test_a_name_that_endings_have_too_begins_nothing(ending, code):
    turn = "leadership node={0} role=leader; {1}{2} node={0} role=follower"
    write_log(f"{turn.format('a', 'leadership node=b rows=3; ', ending)}; {turn.format('c', '', ending)}")
    assert dscheck.verify("app.log").exit_code() == code
