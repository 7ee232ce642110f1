"""Verdicts of rules that depend on how a line, a row or a span becomes an entry."""

import json
from pathlib import Path

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.rule_logs import verdict, verified

TOOK = 'event took = "took {id}"\n'
OWNER = TOOK + "rule r: forall a, b in took: a.id == b.id implies a.node == b.node"
ONCE = TOOK + "rule r: forall a, b in took: a.id == b.id implies a == b"
RISE = TOOK + "rule r: forall a, b in took: a -> b implies a.id < b.id"
WITHIN = TOOK + "rule r: forall a, b in took: b.ts - a.ts <= 1h"
CLEAN = 'rule r: forall e in {}: e.level != "ERROR"'
SYSLOG = "Apr  7 08:00:01 {} app[9]: took {}".format
REPEATED = f"{SYSLOG('a', 4)} ; Apr  7 08:00:31 a app[9]: message repeated 2 times: [ took 4]"
FAILURE = "@1 WARNING lost ; Traceback (most recent call last): ;   File 'a.py' ; OSError: full"
SPANS = [{"name": "took 4", "spanId": f"a{at}", "startTimeUnixNano": at, "endTimeUnixNano": 9} for at in (1, 2)]
OTLP = json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": SPANS}]}]})
LOKI = json.dumps({"streams": [{"stream": {"env": "test"}, "values": [["1743580801000000001", "took 4"]] * 2}]})

CASES = {
    "threads of a node": (OWNER, "@1 [Thread-1] INFO took 4 ; @2 [Thread-2] INFO took 4", "accepted"),
    "threads of a server": (OWNER, "@1 [Thread-1] took 4 role=leader ; @2 [Thread-2] took 4 role=leader", "accepted"),
    "threads of Tomcat": (OWNER, "@1 [nio-80-exec-1] INFO took 4 ; @2 [nio-80-exec-2] INFO took 4", "accepted"),
    "jobs of a node": (OWNER, "@1 INFO [job-1] took 4 ; @2 INFO [job-2] took 4", "accepted"),
    "executors are nodes": (OWNER, "@1 INFO [executor-1] took 4 ; @2 INFO [executor-2] took 4", "rejected"),
    "threads repeat the work of a node": (
        TOOK + "rule r: forall a, b in took: a.node == b.node and a.id == b.id implies a == b",
        "@1 [Thread-1] INFO took 4 ; @2 [Thread-2] INFO took 4",
        "rejected",
    ),
    "threads compete for a declared lock": (
        'event holds = "holds {h}" as "lock=l hold={h}"',
        "@1 [Thread-1] INFO holds true ; @2 [Thread-2] INFO holds true ; @3 [Thread-1] INFO holds false",
        "rejected",
    ),
    "level beside a rule about a numeric level": (
        CLEAN.format("lines") + '\nevent charge = "battery {level}"\nrule q: forall e in charge: e.level > 5',
        "@1 [info] battery 9 ; @2 [error] lost",
        "rejected",
    ),
    "loggers of nodes": (OWNER, "@1 INFO raft.n1: took 4 ; @2 INFO raft.n2: took 4", "rejected"),
    "loggers of modules": (OWNER, "@1 INFO app.db: took 4 ; @2 INFO app.http: took 4", "accepted"),
    "hosts of syslog": (OWNER, f"{SYSLOG('east', 4)} ; {SYSLOG('west', 4)}", "rejected"),
    "one node on some lines": (OWNER, "took 4 node_id=7c ; took 4", "accepted"),
    "several nodes in a container": (OWNER, "x | took 4 node=a ; x | took 4 node=b ; y | took 5", "rejected"),
    "peer in a message": (OWNER, '{"host":"a","msg":"took 4 node=c"} ; {"host":"b","msg":"took 4 node=c"}', "rejected"),
    "lines break ties": (RISE, f"{SYSLOG('a', 1)} ; {SYSLOG('b', 2)}", "accepted"),
    "lines break ties against a rule": (RISE, f"{SYSLOG('a', 2)} ; {SYSLOG('b', 1)}", "rejected"),
    "lines order loggers without times": (RISE, "INFO:n1:took 1 ; INFO:n2:took 2", "accepted"),
    "lines do not order containers": (RISE, "a | @1 took 1 ; b | @1 took 2", "order"),
    "unread day": (WITHIN, "7 avr. 2026 09:00:02 took 1 ; 9 avr. 2026 09:00:03 took 2", "incomplete"),
    "one unread day": (WITHIN, "17/06/09 09:00:02 took 1 ; 17/06/09 09:00:03 took 2", "accepted"),
    "day after the time": (WITHIN, "09:00:02 04/07/2026 took 1 ; 09:00:03 04/09/2026 took 2", "incomplete"),
    "day apart from the time": (
        WITHIN,
        "2026-04-07 INFO 09:00:02 took 1 ; 2026-04-09 INFO 09:00:03 took 2",
        "rejected",
    ),
    "day in a field": (
        WITHIN,
        "date=2026-04-07 time=09:00:02 took 1 ; date=2026-04-09 time=09:00:03 took 2",
        "rejected",
    ),
    "date in syslog's message": (
        WITHIN,
        " ; ".join(f"Apr  {day} 09:00:02 a app[1]: 2020-01-01 00:00:00 took 1" for day in (7, 9)),
        "rejected",
    ),
    "year first": (WITHIN, "17/06/09 23:59:02 took 1 ; 17/06/10 00:00:03 took 2", "accepted"),
    "year first, a day later": (WITHIN, "17/06/30 09:00:02 took 1 ; 17/07/01 09:00:03 took 2", "rejected"),
    "year last": (WITHIN, "17/06/09 23:59:02 took 1 ; 18/06/09 00:00:03 took 2", "incomplete"),
    "message that quotes its time": (
        'rule r: not exists e in lines: "took" in e.message',
        SYSLOG("a", "4 at Mon Apr  7 08:00:01 2025"),
        "rejected",
    ),
    "level in logcat's message": (CLEAN.format("lines"), "03-14 10:00:01.204  17  23 E Net: [INFO] lost", "rejected"),
    "level in lower case": (CLEAN.format("lines"), "@1 [notice] up ; @2 [error] lost", "rejected"),
    "level in a long log": (CLEAN.format("lines"), "@1 INF up ; " * 600 + "@2 ERR lost ; @3 INF up", "rejected"),
    "level as a number": (CLEAN.format("lines"), '{"level":50,"msg":"lost"}', "rejected"),
    "level compared with a number": (
        'rule r: forall e in lines: e.level < 50 and e.message != "info"',
        '{"level":30,"msg":"up"}',
        "accepted",
    ),
    "levels in a set": (
        'rule r: forall e in lines: e.level in {"info", "warning"}',
        "@1 INFO a ; @2 WARN b",
        "accepted",
    ),
    "pair called level": (CLEAN.format("lines"), "@1 ERROR battery level=3", "rejected"),
    "word like a month": (WITHIN, "09:00:02 Decided 5, took 1 ; 09:00:03 Decided 6, took 2", "accepted"),
    "count of repeats": (TOOK + "rule r: len(took) == 3", REPEATED, "accepted"),
    "repeats are distinct": (ONCE, REPEATED.partition(" ; ")[2], "rejected"),
    "bounds of repeats": (WITHIN.replace("1h", "40s"), REPEATED, "accepted"),
    "times of repeats": (WITHIN.replace("1h", "20s"), REPEATED, "order"),
    "all lines": (TOOK + CLEAN.format("lines"), "@1 INFO took 1 ; @2 ERROR lost", "rejected"),
    "lines beside declared fields": (
        'event took = "took {id}" as "action=take"\n' + CLEAN.format("lines"),
        "@1 INFO took 1 ; @2 ERROR lost",
        "rejected",
    ),
    "level of an exception": (CLEAN.format("lines"), FAILURE, "accepted"),
    "message of a line": ('rule r: not exists e in lines: "disk" in e.message', "@1 ERROR disk: full", "rejected"),
    "line of two events": (TOOK + 'event any = "took"\nrule r: len(lines) == 2', "took 1 ; idle", "accepted"),
    "event called lines": ('optional event lines = "took"\nrule r: len(lines) == 0', "idle", "accepted"),
    "events without templates": (CLEAN.format("events"), "@1 INFO up port=80 ; @2 ERROR lost", "rejected"),
    "events with fields": ("rule r: forall e in events: e.port == 80", "@1 INFO up port=80 ; @2 INFO x", "accepted"),
    "hidden error": (TOOK + CLEAN.format("events"), "@1 INFO took 1 ; @2 ERROR lost", "setup"),
    "no hidden error": (TOOK + CLEAN.format("events"), "@1 INFO took 1 ; @2 INFO idle", "accepted"),
    "spans in one line": (ONCE, OTLP, "rejected"),
    "unit of spans": ("rule r: forall a, b in events: b.ts - a.ts <= 1us", OTLP, "accepted"),
    "records of a batch": (ONCE, LOKI, "rejected"),
    "label of a batch": (TOOK + 'rule r: forall e in took: e.env == "test"', LOKI, "accepted"),
}
TABLES = {
    "template within a cell": (ONCE, "message,host ; took 4,a ; took 4,b", "rejected"),
    "template across cells": (ONCE.replace("took {id}", "took,{id},"), "what,n,by ; took,4,a ; took,4,b", "rejected"),
    "rows without a node": ("rule r: forall a, b in events: b.ts - a.ts <= 5s", "id,at ; 1,@1 ; 2,@9", "rejected"),
    "day in a column": (WITHIN, "Date,Time,Content ; 081109,203615,took 1 ; 081111,203616,took 2", "rejected"),
    "foreign column": ('rule r: forall e in events: e.type == "sale"', "host,type ; a,sale", "accepted"),
    "surplus cell": (ONCE, "message,by ; took 4,a ; well, took 4,b", "unreadable"),
}


@pytest.mark.parametrize("name", one_healthy(CASES | TABLES))
def test_verdict(tmp_path: Path, name: str) -> None:
    rules, log, expected = (CASES | TABLES)[name]
    report = verified(tmp_path, rules, log, format="csv" if name in TABLES else None)
    assert verdict(report) == expected, str(report)


@pytest.mark.parametrize(("name", "kind"), [("loggers of modules", "identity"), ("lines break ties", "order")])
def test_assumption_is_stated(tmp_path: Path, name: str, kind: str) -> None:
    (finding,) = verified(tmp_path, *CASES[name][:2]).traces[0].findings
    assert kind in [assumption.kind for assumption in finding.assumptions]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (dict.fromkeys(("a.log", "b.log"), "INFO [Thread-1] took 1\nINFO [Thread-2] took 2"), "rejected"),
        ({"all.log.1": SYSLOG("a", 1), "all.log": f"{SYSLOG('a', 1)}\n{SYSLOG('b', 2)}"}, "accepted"),
        ({"all.log.1": SYSLOG("a", 1), "all.log": SYSLOG("b", 1)}, "rejected"),
        ({"auth.log": SYSLOG("a", 1), "mail.log": f"{SYSLOG('a', 1)}\n{SYSLOG('b', 2)}"}, "accepted"),
    ],
)
def test_nodes_of_several_files(tmp_path: Path, files: dict[str, str], expected: str) -> None:
    for name, text in (files | {"rules.dsc": OWNER}).items():
        (tmp_path / name).write_text(text + "\n", "utf-8")
    assert verdict(dscheck.verify(tmp_path, rules=tmp_path / "rules.dsc")) == expected
