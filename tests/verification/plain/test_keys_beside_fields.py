"""A key that a plain trace would read decides no verdict unnoticed beside own fields, or beside a mapping file."""

import json
import re
import shlex
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from tests.support.fixtures.tiered_cases import default, tiered

SENT = "a kind=send msg=m0; b kind=recv msg=m0; a kind=send msg=m1 {0}={1}; b kind=recv msg=m1 {0}={2}"
TIMED = "; ".join(
    f"{node} lock=L hold={hold} {{0}}={time}"
    for node, hold, time in zip("aabbaa", ("true", "false") * 3, (10, 30, "{1}", 50, 60, 70), strict=True)
)
WRITES = "db action=@fenced token=1 holder=a; db action=@fenced token=2 holder=b; db action=@fenced token=2 holder={}"
SLOTS = "a action=@decide entry=x slot=1; a action=@decide entry=y slot=2; b action=@decide entry={} slot=2"
VALUES = "; ".join(
    f"{node} action=@apply entry=SET value={value}" for node, value in zip("abab", [*"xxy", "{}"], strict=True)
)
SNAPSHOT = (
    "a action=@apply entry=x index=1; a action=@apply entry=y index=2; a action=@apply entry=z index=3; "
    "b action=recover snapshot_index={}; b action=@apply entry=z index=3"
)
FIELDS = ("index", "kind", "msg", "lock", "hold", "action", "token", "entry")
# The records, the options, and the exit codes as own fields and under a mapping of `FIELDS`.
CASES = {
    "a late `clock`": (SENT.format("clock", 4, 3), "", 1, 3),
    "a right `clock`": (SENT.format("clock", 4, 5), "", 0, 0),
    "a `clock` that is none": (SENT.format("clock", 4, 3), "--field lc=null", 0, 0),
    "a late `clk`": (SENT.format("clk", 4, 3), "", 1, 3),
    "a late `hlc`": (SENT.format("hlc", "[1040,4]", "[1040,3]"), "", 1, 3),
    "a right `hlc`": (SENT.format("hlc", "[1040,4]", "[1040,5]"), "", 0, 0),
    "an overlap by `t`": (TIMED.format("t", 20), "", 3, 3),
    "an overlap by `elapsed`": (TIMED.format("elapsed", 20), "", 3, 3),
    "no overlap by `t`": (TIMED.format("t", 40), "", 0, 0),
    "lines in a stated order": (TIMED.format("t", 20), "--order total", 0, 0),
    "a stated time": (TIMED.format("t", 20), "--field ts=t", 1, 1),
    "two holders of a token": (WRITES.format("c"), "", 1, 3),
    "one holder of each token": (WRITES.format("b"), "", 0, 0),
    "two slots": (SLOTS.format("y"), "", 3, 3),
    "two stated slots": (SLOTS.format("y"), "--field index=slot", 0, 0),
    "two values of a slot": (SLOTS.format("z"), "", 1, 1),
    "values of the entry": (VALUES.format("z"), """--field 'entry=entry + " " + value'""", 1, 2),
    "different values": (VALUES.format("z"), "", 3, 3),
    "equal values": (VALUES.format("y"), "", 0, 0),
    "a gap after a snapshot": (SNAPSHOT.format(1), "", 3, 3),
    "no gap after a snapshot": (SNAPSHOT.format(2), "", 0, 0),
    "a field of no meaning": (SENT.format("clock", 4, 5), "--field entry=clock", 2, 1),
}


def rows():
    for name, (lines, options, *codes) in CASES.items():
        for is_mapped, code in enumerate(codes):
            marks = () if code else pytest.mark.second_tier
            yield pytest.param(lines, options, is_mapped, code, marks=marks, id=name + " by a mapping" * is_mapped)


def record_of(line, prefix):
    pairs = re.findall(r"(\w+)=(\S+)", line)
    values = {key: json.loads(text) if re.match(r"\d|\[|true|false", text) else text for key, text in pairs}
    return {"node": line.partition(" ")[0]} | {prefix * (key in FIELDS) + key: one for key, one in values.items()}


@pytest.mark.parametrize(("lines", "options", "is_mapped", "code"), list(rows()))
def test_exit_code(lines, options, is_mapped, code, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    records = [record_of(line, "my_" * is_mapped) for line in lines.split("; ")]
    Path("app.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")
    rules = (f"{key} = my_{key}\n" for key in FIELDS if f" {key}=" in lines)
    Path("app.map").write_text("node = node\n" + "".join(rules), "utf-8")
    assert run(["verify", "app.jsonl", *["--mapping", "app.map"] * is_mapped, *shlex.split(options)]) == code


@pytest.mark.parametrize(("received", "code"), [(2, 3), pytest.param(6, 0, marks=pytest.mark.second_tier)])
def test_a_partial_mapping_may_lack_a_clock(received, code, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("app.csv").write_text(f"node,message,id,lamport\na,out,m1,5\nb,in,m1,{received}\n", "utf-8")
    Path("app.map").write_text("kind = message\n  out -> send\n  in -> recv\nmsg = id\n", "utf-8")
    assert run(["verify", "app.csv", "--mapping", "app.map"]) == code


@pytest.mark.parametrize(("term", "code"), [(1, 3), pytest.param(2, 0, marks=pytest.mark.second_tier)])
def test_own_roles_may_have_their_term_in_the_group_of_raft(term, code, tmp_path):
    steps = [("a", "leader", 1), ("a", "follower", 1), ("b", "leader", term)]
    records = (json.dumps({"node": node, "role": role, "raft": {"term": number}}) for node, role, number in steps)
    (file := tmp_path / "app.jsonl").write_text("".join(f"{record}\n" for record in records), "utf-8")
    assert run(["verify", str(file), "--order", "total"]) == code


ROLES = (r"(?<ts>\d+) (?<node>\w+) (?<role>\w+) .*", "1 a leader in term 1; 2 a follower in term 1; 3 b leader {}")
MESSAGES = (r"(?<node>\w+) (?<kind>\w+) (?<msg>\w+) .*", "a send m1 clock=4; b recv m1 {}")
OVERLAP = (ROLES[0], "1 a leader in term 1; 2 b leader {}; 3 a follower now")
VECTORS = (MESSAGES[0], "a send m1 vc=[1,0]; b recv m1 {}")


@pytest.mark.parametrize(
    ("layout", "last", "options", "code"),
    tiered(
        [
            default(ROLES, "in term 1", "", 3),
            default(ROLES, "from term 2 to term 1", "", 3),
            (ROLES, "in term 2", "", 0),
            (ROLES, "from term 1 to term 2", "", 0),
            (ROLES, "after 1 vote", "", 0),
            (ROLES, "in epoch 0x1", "", 3),
            (ROLES, "in Term(1)", "", 3),
            (ROLES, "term=2 last log term=1", "", 0),
            default(OVERLAP, "in term 2", "", 3),
            default(OVERLAP, "in term 1", "", 1),
            default(VECTORS, "vc=[0,1]", "", 3),
            (VECTORS, "vc=[1,1]", "", 0),
            default(MESSAGES, "clock=3 sender clock=5", "", 3),
            (ROLES, "in term 1", "--field term=null", 0),
            default(MESSAGES, "clock=3", "", 3),
            (MESSAGES, "clock=5", "", 0),
            (MESSAGES, "clock=3:15", "", 0),
            (MESSAGES, "clock=3", "--field lc=null", 0),
            (MESSAGES, "clock=3", "--assume unread-clock", 0),
        ]
    ),
)
def test_a_pattern_may_skip_a_term_or_a_clock(layout, last, options, code, tmp_path):
    pattern, lines = layout
    (file := tmp_path / "app.log").write_text(lines.format(last).replace("; ", "\n") + "\n", "utf-8")
    assert run(["verify", str(file), "--pattern", pattern, *options.split()]) == code


@pytest.mark.parametrize(("term", "code"), [(1, 3), pytest.param(2, 0, marks=pytest.mark.second_tier)])
def test_a_pattern_may_skip_the_term_in_an_export(term, code, tmp_path):
    lines = ROLES[1].format(f"in term {term}").split("; ")
    records = ({"labels": {"app": "db"}, "line": line, "timestamp": "2026-01-05T10:00:00Z"} for line in lines)
    (file := tmp_path / "app.json").write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")
    assert run(["verify", str(file), "--from", "export", "--pattern", ROLES[0]]) == code


@pytest.mark.parametrize(("index", "code"), [(1, 3), pytest.param(2, 0, marks=pytest.mark.second_tier)])
def test_a_snapshot_counts_beside_entries_without_an_action(index, code):
    records = [record_of(line, "") for line in SNAPSHOT.format(index).replace(" action=@apply", "").split("; ")]
    assert dscheck.verify(records, checks="replicated-log").exit_code() == code
