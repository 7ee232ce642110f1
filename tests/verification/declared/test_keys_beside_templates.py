"""A key that a word would read or doubt decides no verdict unnoticed under `as`, or beside a rule file."""

import json
import re
import shlex
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run

# Each template has its meaning as a word, and its fields after `as`.
LOCK = {"{node} locks": ("acquire", "lock=L hold=true"), "{node} unlocks": ("release", "lock=L hold=false")}
NAMES = {text + " {lock}": (meaning, fields.replace("=L", "={lock}")) for text, (meaning, fields) in LOCK.items()}
ROLES = {"{node} wins": ("leader", "role=leader"), "{node} resigns": ("follower", "role=follower")}
IDS = {"{node} sends {msg}": ("send", "kind=send msg={msg}"), "{node} gets {msg}": ("recv", "kind=recv msg={msg}")}
CLOCKS = {"{node} sends at {lc}": ("send", "kind=send lc={lc}"), "{node} gets at {lc}": ("recv", "kind=recv lc={lc}")}
HALF = {"{node} sends at {lc}": ("send", "kind=send lc={lc}"), "{node} gets": ("recv", "kind=recv")}
WRITES = {"{node} accepts {token}": ("fenced", "action=@fenced token={token}")}
APPLIED = {"{node} applies {entry}": ("apply", "action=@apply entry={entry}")}
RESTORED = {
    "{node} applies {index} {entry}": ("apply", "action=@apply index={index} entry={entry}"),
    "{node} loads a snapshot": ("recover", "action=recover"),
}
RESTARTED = {text.replace("loads a snapshot", "is up"): meant for text, meant in RESTORED.items()}
DECIDED = {"{node} decides {entry}": ("decide", "action=@decide entry={entry}")}

SOME = "a sends m0; b gets m0; a sends m1 lamport=4; b gets m1 lamport={}"
COUNTED = "a sends m1 K=1; a sends m2 K=2; b gets m2 K={}; b sends m3 K=4; a gets m3 K=5"
TWO_NAMES = "a sends m1 lc=1; b gets m1 lc=2; a sends m2 lamport=4; b gets m2 lamport={}"
PAIRED = "a sends at 1 K=7; a sends at 5 K=8; b gets at 2 K={}; b gets at 6 K={}"
PEERS = "a sends at 1 to=c; a sends at 5 to=b; b gets at {} from=a; c gets at 7 from=a"
TIMED = "a locks t=10; a unlocks t=30; b locks t={}; b unlocks t=50; a locks t=60; a unlocks t=70"
NAMED = "a locks K=x; b locks K={0}; a unlocks K=x; b unlocks K={0}; a locks K={0}; a unlocks K={0}"
UNNAMED_ENDS = "a locks lock=x; b locks lock={0}; a unlocks; b unlocks; a locks lock={0}; a unlocks"
OVERLAP = "a locks {0}; b locks {1}; a unlocks; b unlocks; c locks {2}; c unlocks"
ROUNDS = "a wins round=1; b wins round={}; a resigns; b resigns"
VALUES = "a applies SET value=x; b applies SET value=x; a applies SET value=y; b applies SET value={}"
DELETES = "a applies SET key=x value=1; b applies SET key=x value=1; a applies DEL key=x; b applies DEL key={}"
WHOLE_ENTRY = """--field 'entry=entry + " " + key + " " + value'"""
BUILDS = "; ".join(f"{node} applies {entry} git_hash=c0ffee{node}" for entry in "xy" for node in "ab")
NO_JOB = "b locks job=x; b unlocks job=x; a locks job=x; b locks; b unlocks; a unlocks job=x"
NO_DATABASE = "a locks x db=1; a unlocks x; b locks x db=1; b unlocks x"
OWN_FILES = "a locks K=/a.log; b locks K=/b.log; a unlocks K=/a.log; b unlocks K=/b.log"
LEADERSHIPS = "a wins zx=p; b wins zx=q; a resigns zx={}; b resigns zx={}; b wins zx=p; b resigns zx={}"
STALE = "db accepts 7 K=p; db accepts 2 K=q; db accepts 8 K=p"
NO_PART = "a locks db=1 job=x; b locks db=1 job=x; a unlocks job=x; b unlocks db=1 job=x"
SNAPSHOT = "a applies 1 x; a applies 2 y; a applies 3 z; b loads a snapshot {}; b applies 3 z"
SLOTS = "a decides x slot=1; b decides x slot=1; a decides y slot=2; b decides {} slot=2"
REFUSED = "db accepts 7 accepted=true; db accepts 2 accepted={}; db accepts 8 accepted=true"
# The templates, the lines, the options, and the exit codes under words, under `as`, and under words beside an `as`.
CASES = {
    "a late clock in some lines": (IDS, SOME.format(3), "", "131"),
    "a right clock in some lines": (IDS, SOME.format(5), "", "000"),
    "a stated clock in some lines": (IDS, SOME.format(3), "--field lc=lamport", "111"),
    "a mistyped key": (IDS, SOME.format(5), "--field lc=lamprt", "222"),
    "a late `clock`": (IDS, COUNTED.format(1).replace("K", "clock"), "", "133"),
    "a right `clock`": (IDS, COUNTED.format(3).replace("K", "clock"), "", "000"),
    "a `clock` that is none": (IDS, COUNTED.format(1).replace("K", "clock"), "--field lc=null", "000"),
    "a late `logical`": (IDS, COUNTED.format(1).replace("K", "logical"), "", "333"),
    "a right `logical`": (IDS, COUNTED.format(3).replace("K", "logical"), "", "000"),
    "a late clock under a second name": (IDS, TWO_NAMES.format(3), "", "133"),
    "a right clock under a second name": (IDS, TWO_NAMES.format(5), "", "000"),
    "a late clock beside captured ones": (HALF, "a sends at 4; b gets lamport=3", "", "131"),
    "a stated clock beside captured ones": (HALF, "a sends at 4; b gets lamport=3", "--field lc=lamport", "111"),
    "a late clock by an id": (CLOCKS, PAIRED.format(8, 7).replace("K", "mid"), "", "133"),
    "a right clock by an id": (CLOCKS, PAIRED.format(7, 8).replace("K", "mid"), "", "000"),
    "a late clock by a stamp": (CLOCKS, "a sends at 1; a sends at 5; b gets at 2 msg_ts=5", "", "133"),
    "a late clock by the peers": (CLOCKS, PEERS.format(2), "", "131"),
    "a right clock by the peers": (CLOCKS, PEERS.format(6), "", "000"),
    "an overlap by a time": (LOCK, TIMED.format(20), "", "333"),
    "no overlap by a time": (LOCK, TIMED.format(40), "", "000"),
    "two jobs": (LOCK, NAMED.format("y").replace("K", "job"), "", "333"),
    "two jobs that are locks": (LOCK, NAMED.format("y").replace("K", "job"), "--field lock=job", "000"),
    "one job": (LOCK, NAMED.format("x").replace("K", "job"), "", "111"),
    "two locks with unnamed releases": (LOCK, UNNAMED_ENDS.format("y"), "", "030"),
    "two stated locks with unnamed releases": (LOCK, UNNAMED_ENDS.format("y"), "--field lock=lock", "000"),
    "one lock with unnamed releases": (LOCK, UNNAMED_ENDS.format("x"), "", "111"),
    "an acquire without its job": (LOCK, NO_JOB, "--field lock=job", "333"),
    "an acquire of another lock": (LOCK, NO_JOB, "--field lock=job --assume unnamed-lock", "000"),
    "a release without a part of its name": (LOCK, NO_PART, """--field 'lock=db + "/" + job'""", "133"),
    "a release without the database": (NAMES, NO_DATABASE, """--field 'lock=db + "/" + lock'""", "033"),
    "the files of the logs": (LOCK, OWN_FILES.replace("K", "source"), "", "111"),
    "the files that are locked": (LOCK, OWN_FILES.replace("K", "file"), "", "333"),
    "the statuses of requests": (LOCK, OVERLAP.format("status=200", "status=204", "status=200"), "", "111"),
    "the status of a conflict": (LOCK, OVERLAP.format("status=200", "status=409", "status=200"), "", "333"),
    "shared holds": (LOCK, OVERLAP.format(*["flock=LOCK_SH"] * 2, "flock=LOCK_EX"), "", "333"),
    "stated modes": (LOCK, OVERLAP.format(*["flock=LOCK_SH"] * 2, "flock=LOCK_EX"), "--field mode=flock", "000"),
    "a semaphore": (LOCK, OVERLAP.format(*["permits=2"] * 3), "", "333"),
    "no semaphore": (LOCK, OVERLAP.format(*["permits=2"] * 3), "--field permits=null", "111"),
    "a time limit": (LOCK, "a locks ttl=1s; b locks ttl=1s; b unlocks", "", "333"),
    "no time limit": (LOCK, "a locks ttl=1s; b locks ttl=1s; b unlocks", "--field ttl=null", "111"),
    "two rounds": (ROLES, ROUNDS.format(2), "", "333"),
    "two rounds that are terms": (ROLES, ROUNDS.format(2), "--field term=round", "000"),
    "two pods": (ROLES, "a wins podName=p1; b wins podName=p2; c wins podName=p1; a resigns; b resigns", "", "111"),
    "an id of each line": (ROLES, LEADERSHIPS.format(*"rst"), "", "111"),
    "an id of each leadership": (ROLES, LEADERSHIPS.format(*"pqp"), "", "333"),
    "one round": (ROLES, ROUNDS.format(1), "", "111"),
    "different values": (APPLIED, VALUES.format("z"), "", "333"),
    "equal values": (APPLIED, VALUES.format("y"), "", "000"),
    "values of the entry": (APPLIED, VALUES.format("z"), """--field 'entry=entry + " " + value'""", "111"),
    "values beside the entry": (APPLIED, VALUES.format("z"), "--field entry=entry", "000"),
    "different keys of a part": (APPLIED, DELETES.format("y"), WHOLE_ENTRY, "111"),
    "a mistyped part": (APPLIED, DELETES.format("y"), WHOLE_ENTRY.replace("key", "kee"), "222"),
    "equal keys of a part": (APPLIED, DELETES.format("x"), WHOLE_ENTRY, "000"),
    "a key beside a stated entry": (APPLIED, DELETES.format("y"), "--field entry=value", "333"),
    "the hash of a build": (APPLIED, BUILDS, "", "000"),
    "a gap after a snapshot": (RESTORED, SNAPSHOT.format("index=1"), "", "333"),
    "a gap after a restart": (RESTARTED, SNAPSHOT.format("index=1").replace("loads a snapshot", "is up"), "", "333"),
    "no gap after a restart": (RESTARTED, SNAPSHOT.format("index=2").replace("loads a snapshot", "is up"), "", "000"),
    "no gap after a snapshot": (RESTORED, SNAPSHOT.format("index=2"), "", "000"),
    "a gap after a stated snapshot": (RESTORED, SNAPSHOT.format("last_index=1"), "--field index=last_index", "111"),
    "two slots": (DECIDED, SLOTS.format("y"), "", "333"),
    "two values of a slot": (DECIDED, SLOTS.format("z"), "", "111"),
    "a version of a resource": (WRITES, STALE.replace("K", "resourceVersion"), "", "111"),
    "a name of a resource": (WRITES, STALE.replace("K", "resourceName"), "", "333"),
    "a refused write": (WRITES, REFUSED.format("false"), "", "333"),
    "an accepted write": (WRITES, REFUSED.format("true"), "", "111"),
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_log(lines):
    """Write the pairs of each line as keys of JSON. A log with the key `t` has no other time."""
    records = []
    for at, line in enumerate(lines):
        pairs = {key: int(text) if text.isdigit() else text for key, text in re.findall(r"(\w+)=(\S+)", line)}
        time = {} if "t" in pairs else {"time": f"2026-01-05T10:{at // 60:02}:{at % 60:02}.250Z"}
        records.append({**time, "message": re.sub(r" \w+=\S+", "", line), **pairs})
    Path("app.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")


def as_words(templates):
    return [part for text, (meaning, _) in templates.items() for part in ("--word", f"{text}={meaning}")]


def as_rules(templates):
    lines = (f'event on_{meaning} = "{text}" as "{fields}"\n' for text, (meaning, fields) in templates.items())
    Path("rules.dsc").write_text("".join(lines), "utf-8")
    return ["--rules", "rules.dsc"]


def beside_rules(templates):
    Path("rules.dsc").write_text('optional event idle = "{node} sleeps" as "action=sleep"\n', "utf-8")
    return [*as_words(templates), "--rules", "rules.dsc"]


def rows():
    for name, (templates, lines, options, codes) in CASES.items():
        for route, code in zip((as_words, as_rules, beside_rules), map(int, codes), strict=True):
            is_default = code != 0 and (route is as_rules or code != int(codes[1]) or templates in (APPLIED, RESTORED))
            marks = () if is_default else pytest.mark.second_tier
            yield pytest.param(route, templates, lines, options, code, marks=marks, id=f"{name}-{route.__name__}")


@pytest.mark.parametrize(("route", "templates", "lines", "options", "code"), list(rows()))
def test_exit_code(route, templates, lines, options, code):
    write_log(lines.split("; "))
    assert run(["verify", "app.jsonl", *route(templates), *shlex.split(options)]) == code


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "codes"),
    [("a late `clock`", {0, 1}), ("a late clock by the peers", {0, 1}), ("two jobs", {0, 1}), ("two slots", {0, 1})],
)
def test_each_proposed_option_decides(name, codes):
    templates, lines = CASES[name][:2]
    write_log(lines.split("; "))
    command = ["verify", "app.jsonl", *as_rules(templates)]
    reason = dscheck.verify("app.jsonl", rules="rules.dsc").traces[0].answered[0].reason
    assert {run([*command, *shlex.split(one)]) for one in re.findall(r"pass (--field .*?)\.(?:\s|$)", reason)} == codes


@pytest.mark.parametrize(("value", "code"), [("z", 3), pytest.param("y", 0, marks=pytest.mark.second_tier)])
def test_the_text_of_a_cell_is_a_key(value, code):
    rows = ["message,value", "a applies SET,x", "b applies SET,x", "a applies SET,y", f"b applies SET,{value}", ""]
    Path("app.csv").write_text("\n".join(rows), "utf-8")
    assert run(["verify", "app.csv", *as_rules(APPLIED)]) == code


@pytest.mark.second_tier
@pytest.mark.parametrize(("second", "code"), [("y", 3), ("x", 1)])
def test_a_key_counts_in_cited_lines_after_the_sample(second, code):
    turns = [f"{node} {verb} job=x" for node in "ab" * 400 for verb in ("locks", "unlocks")]
    write_log([*turns, *NAMED.format(second).replace("K", "job").split("; ")])
    assert run(["verify", "app.jsonl", *as_rules(LOCK)]) == code


@pytest.mark.second_tier
@pytest.mark.parametrize(("success", "code"), [("false", 3), ("true", 1)])
def test_a_cell_counts_in_cited_rows_after_the_sample(success, code):
    turns = [f"{node} {verb},true" for node in "ab" * 400 for verb in ("locks", "unlocks")]
    rows = ["message,success", "c locks,false", "c unlocks,true", *turns, "a locks,true", f"b locks,{success}"]
    Path("app.csv").write_text("\n".join([*rows, "a unlocks,true", "b unlocks,true", ""]), "utf-8")
    assert run(["verify", "app.csv", *as_rules(LOCK), "--order", "total"]) == code


@pytest.mark.parametrize("route", [as_words, as_rules])
def test_the_records_may_be_a_list_in_an_object(route):
    records = [{"message": text} for text in ("a locks", "b locks", "a unlocks", "b unlocks")]
    Path("app.json").write_text(json.dumps({"seed": 1, "events": records}, indent=2), "utf-8")
    assert run(["verify", "app.json", *route(LOCK), "--order", "total"]) == 1


@pytest.mark.parametrize(("pair", "code"), [("", 0), (" part={}", 3)])
def test_the_pair_of_its_node_is_no_part_of_an_entry(pair, code):
    lines = [f"applies {entry} node={node}{pair.format(node)}\n" for entry in "xy" for node in "ab"]
    Path("app.log").write_text("".join(lines), "utf-8")
    assert run(["verify", "app.log", *as_rules({"applies {entry}": ("apply", "entry={entry}")})]) == code


@pytest.mark.parametrize(("term", "code"), [(1, 1), pytest.param(2, 0, marks=pytest.mark.second_tier)])
def test_a_term_may_be_in_the_group_of_raft(term, code):
    steps = [("a", "became_leader", 1), ("a", "stepped_down", 1), ("b", "became_leader", term)]
    records = [{"node": node, "event": event, "raft": {"term": number}} for node, event, number in steps]
    assert dscheck.verify(records).exit_code() == code


@pytest.mark.second_tier
def test_a_key_that_numbers_the_lines_changes_no_witness():
    lines = ["a locks", "a unlocks", "b locks", "b unlocks", "a locks", "b locks", "a unlocks", "b unlocks"]
    records = [
        {"time": f"2026-01-05T10:00:0{at}Z", "node": line[0], "message": line[2:], "offset": 100 * at}
        for at, line in enumerate(lines)
    ]
    Path("app.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")
    as_rules({text.removeprefix("{node} "): meant for text, meant in LOCK.items()})
    finding = dscheck.verify("app.jsonl", rules="rules.dsc").traces[0].answered[0]
    assert (finding.outcome, min(witness.place.line for witness in finding.core)) == ("rejected", 5)
