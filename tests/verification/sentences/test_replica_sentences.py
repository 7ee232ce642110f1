"""Logs of replicas, fenced resources and clocks, as programs print them."""

import json
import re

import pytest

from tests.support.fixtures.sentence_logs import followed, verified

APPLY = "--word '{node} applies {index}: {entry}=apply'"
DECIDE = APPLY.replace("=apply", "=decide")
SLOTS = APPLY.replace("applies", "has slot")
COUNTED = "--word '{node} applies {entry}=apply'"
RECOVER = "--word '{node} boots=recover'"
FENCED = "--word 'took {token}=fenced'"
OFFSET = "--word '{node} is off by {offset}=offset' --skew 5ms"
AT = "2026-03-14 10:00:0"


def records(*rows, keys):
    return "; ".join(json.dumps({"event": "did", **dict(zip(keys.split(), row, strict=False))}) for row in rows)


def etcd(member, role, value):
    head = {"level": "info", "ts": "2026-03-14T10:00:00.000Z"}
    elected = {"logger": "raft", "caller": "etcdserver/zap_raft.go:77", "msg": f"{member * 16} became {role} at term 2"}
    stored = {"caller": "mvcc/hash.go:137", "msg": "storing new hash", "hash": value, "revision": 500}
    return "; ".join(json.dumps(head | record) for record in (elected, stored))


OVERLAP = records(("a", "lock_acquired"), ("b", "lock_acquired"), ("db", "did", 2), keys="node event token")
COMMANDS = records(("a", 1, "put", "x"), ("b", 1, "put", "y"), keys="node index op value")
# Each row has the lines of a log, the options, and the outcome with its kind. `//` separates files.
CASES = {
    "words after an entry": ("r1 applies 1: SET x 1; r2 applies 1: SET x 2", DECIDE, "unknown part of an entry"),
    "words after an applied entry": ("r1 applies 1: SET x; r2 applies 1: SET y", APPLY, "unknown part of an entry"),
    "words after a number": ("r1 applies 1: 100000 x; r2 applies 1: 100000 y", DECIDE, "unknown part of an entry"),
    "a value like a node": ("1 applies 1: SET x 1; 2 applies 1: SET x 2", DECIDE, "unknown part of an entry"),
    "an argument names a node": ("ann applies 1: PAY bob; bob applies 1: PAY ann", APPLY, "unknown part of an entry"),
    "a further word": (
        "[r1] has 1: x; [r2] has 1: x; [r3] (leader) has 1: y",
        "--word '[{node}] has {index}: {entry}=apply'",
        "unknown other reading",
    ),
    "a further word that denies": ("r1 has slot 1: x; r2 has slot 1: x; r2 has not slot 1: y", SLOTS, "accepted"),
    "a further word repeats a step": ("r1 has slot 1: x; r2 has slot 1: x; r2 has now slot 1: x", SLOTS, "accepted"),
    "another role": (
        "Backup r1 applies 1: x; Backup r2 applies 1: x; Primary r3 applies 1: y",
        DECIDE.replace("{node}", "Backup {node}"),
        "unknown other reading",
    ),
    "another step": (
        "r1 applies slot 1: x; r2 applies slot 1: x; r3 appends slot 1: y",
        DECIDE.replace("applies", "applies slot"),
        "accepted",
    ),
    "the further word is another step": (
        "[db] write id 2; [db] received write id 1; [db] write dropped id 1",
        "--word '[{node}] write id {token}=fenced'",
        "accepted",
    ),
    "the further word describes the write": (
        "took token 2; took retried token 1",
        FENCED.replace("took", "took token"),
        "unknown other reading",
    ),
    "the further word is the verb": (
        "[db] write id 2; [db] accepted write id 1",
        "--word '[{node}] write id {token}=fenced'",
        "unknown other reading",
    ),
    "other offsets": (
        "a clock offset 1ms; a max offset 500ms; a UTC offset 37s; a rejected offset 2s",
        OFFSET.replace("is off by", "clock offset"),
        "accepted",
    ),
    "a quoted key is assigned": ('r1 applies 1: "x" = 1; r2 applies 1: "x" = 2', APPLY, "unknown part of an entry"),
    "words after quotes": (
        'r1 applies 1: "x" => 1 waiting; r2 applies 1: "x" => 2 waiting',
        APPLY,
        "unknown part of an entry",
    ),
    "a duration is an argument": ("r1 applies 1: TTL 10s; r2 applies 1: TTL 20s", APPLY, "unknown part of an entry"),
    "a duration follows the key": (
        "r1 applies 1: EXPIRE k 10s; r2 applies 1: EXPIRE k 20s",
        APPLY,
        "unknown part of an entry",
    ),
    "a duration in brackets": (
        "r1 applies 1: EXPIRE k (10s); r2 applies 1: EXPIRE k (20s)",
        APPLY,
        "unknown part of an entry",
    ),
    "an operation in a tag": ("r1 applies 1: <put> x 1; r2 applies 1: <put> x 2", APPLY, "unknown part of an entry"),
    "a bar ends the capture": (
        "INFO|kv|r1 applies 1: SET|1; INFO|kv|r2 applies 1: SET|2",
        APPLY,
        "unknown part of an entry",
    ),
    "nodes in columns": ("r1 applies 1: x;      r2 votes;      r2 applies 1: x", APPLY, "accepted"),
    "an ignored continuation": (
        "r1 applies 1: x;   took 1; r2 applies 1: x;   took 2",
        f"{APPLY} --word 'took {{_}}=ignore'",
        "accepted",
    ),
    "an earlier step is overwritten": (
        "r1 keeps 1: y; r1 keeps 1: x; r1 applies 1: x; r2 applies 1: x",
        APPLY,
        "accepted",
    ),
    "another verb without an index": ("r1 applies a; r2 applies a; r2 leaves early", COUNTED, "accepted"),
    "a holder has an old token": ("took token 2; holds token 1", FENCED.replace("took", "took token"), "accepted"),
    "a replica has a file in other words": (
        "decided 1: x // decided 1: x // decided on y",
        "--word 'decided {index}: {entry}=decide'",
        "unknown unclear reading",
    ),
    "each word is quoted": ('r1 applies 1: "SET" "x"; r2 applies 1: "SET" "y"', APPLY, "unknown part of an entry"),
    "equal quoted words": ('r1 applies 1: "SET" "x"; r2 applies 1: "SET" "x"', APPLY, "accepted"),
    "an operation in brackets": ("r1 applies 1: [put] x 1; r2 applies 1: [put] x 2", APPLY, "unknown part of an entry"),
    "a bare latency": (
        "r1 applies 1: x 3ms; r2 applies 1: x 1.5s; r3 applies 1: x 0s",
        APPLY,
        "unknown part of an entry",
    ),
    "a date is taken for the node": (
        f"{AT}1 r1 INFO applies 1: x; {AT}2 r2 INFO applies 1: x",
        APPLY.replace("{node}", "{node} ..."),
        "unknown guessed node",
    ),
    "decisions differ at any node": (
        f"{AT}1 r1 INFO applies 1: x; {AT}2 r2 INFO applies 1: y",
        DECIDE.replace("{node}", "{node} ..."),
        "rejected different entries",
    ),
    "another kind of value": (
        "r1 applies block 1: x; r2 applies block 1: x; r2 applies state 1: y",
        DECIDE.replace("applies", "applies block"),
        "unknown other reading",
    ),
    "a further word before a token": (
        "took token 2; took stale token 1",
        FENCED.replace("took", "took token"),
        "unknown other reading",
    ),
    "a large offset has another verb": (
        "a adjust time offset 1ms; b step time offset 4s",
        OFFSET.replace("is off by", "adjust time offset"),
        "unknown other reading",
    ),
    "a template takes a refused write": ("took 2 ok; took 1 rejected", FENCED, "unknown unclear reading"),
    "a write should have been refused": (
        "took 2; took 1, accepted but must be refused",
        FENCED,
        "rejected stale token",
    ),
    "a key says that a write was refused": (
        records(("db", 2, True), ("db", 1, False), keys="node token accepted"),
        "--word did=fenced",
        "unknown unclear reading",
    ),
    "only the accepted writes are stated": (
        records(("db", 2, True), ("db", 1, False), keys="node token accepted"),
        """--field 'event="write_" + accepted' --word write_true=fenced""",
        "accepted",
    ),
    "an accepted write is stale": (
        records(("db", 2, True), ("db", 3, False), ("db", 1, True), keys="node token accepted"),
        """--field 'event="write_" + accepted' --word write_true=fenced""",
        "rejected stale token",
    ),
    "another key is false": (
        records(("db", 2, True), ("db", 1, False), keys="node token cached"),
        "--word did=fenced",
        "rejected stale token",
    ),
    "a key may be the entry": (COMMANDS, "--word did=apply", "unknown unclear reading"),
    "no key is the entry": (COMMANDS, "--word did=apply --field entry=null", "accepted"),
    "the resource is stated beside a captured node": (
        "w2 took 2; w1 took 1",
        FENCED.replace("took", "{node} took") + " --field 'node=\"db\"'",
        "rejected stale token",
    ),
    "words after a pair": (
        "node=a msg=did index=1 entry=SET x; node=b msg=did index=1 entry=SET y",
        "--word did=apply",
        "unknown part of an entry",
    ),
    "the rest is stated to be irrelevant": (
        "r1 applies 1: v round 1; r2 applies 1: v round 2",
        DECIDE.replace("}=", "} ...="),
        "accepted",
    ),
    "words after a hash": (
        "r1 applies 1: ab12cd txs 1; r2 applies 1: ab12cd txs 2",
        DECIDE,
        "unknown part of an entry",
    ),
    "words after brackets": (
        "r1 applies 1: [a b] try 1; r2 applies 1: [a b] try 2",
        DECIDE,
        "unknown part of an entry",
    ),
    "a hash that ends in dots": ("r1 applies 1: ab12cd...; r2 applies 1: ab12cd34ef", DECIDE, "accepted"),
    "an unmarked prefix": ("r1 applies 1: ab12cd; r2 applies 1: ab12cd34", DECIDE, "unknown unclear reading"),
    "an unmarked prefix is applied": ("r1 applies 1: ab12cd; r2 applies 1: ab12cd34", APPLY, "unknown unclear reading"),
    "a growing log": (
        "r1 applies 1: [a]; r2 applies 1: [a b]; r1 applies 1: [a b c]",
        DECIDE,
        "unknown unclear reading",
    ),
    "two growing logs": (
        "r1 applies 1: [a]; r2 applies 1: [a b]; r1 applies 1: [a c]",
        DECIDE,
        "rejected different entries",
    ),
    "no shared index": ("r1 applies 1: x; r2 applies 2: y", DECIDE, "unknown one node"),
    "no entry": ("r1 has 1; r2 has 1", "--word '{node} has {index}=decide'", "unknown missing field"),
    "an empty value at all nodes": (
        records(("a", 1, None), ("b", 1, None), ("a", 2, "x"), ("b", 2, "x"), keys="node index entry"),
        "--word did=decide",
        "accepted",
    ),
    "an empty value at one node": (
        records(("a", 1, None), ("b", 1, "y"), ("a", 2, "x"), ("b", 2, "x"), keys="node index entry"),
        "--word did=decide",
        "unknown missing field",
    ),
    "a no-op against a command": (
        records(("a", 1, None), ("b", 1, "y"), ("a", 2, "x"), ("b", 2, "x"), keys="node index entry"),
        "--word did=apply",
        "unknown missing field",
    ),
    "the log of a known system": (
        f"{etcd('1', 'leader', 7)} // {etcd('2', 'follower', 8)}",
        "--word 'storing new hash=decide' --field entry=hash --field index=revision",
        "rejected different entries",
    ),
    "no entry and no index": ("r1 has 1; r2 has 1", "--word '{node} has=apply'", "unknown missing field"),
    "only some have an index": (
        "r1 applies 1: x; r2 applies 1: x; r3 has y",
        f"{DECIDE} --word '{{node}} has {{entry}}=decide'",
        "unknown missing field",
    ),
    "only some have a group": (
        records(("a", 1, "x", "g"), ("b", 1, "x", "g"), ("c", 1, "y"), keys="node index entry group"),
        "--word did=decide",
        "unknown missing field",
    ),
    "a key may be the group": (
        records(("a", 1, "x", 1), ("b", 1, "x", 1), ("b", 1, "y", 2), keys="node index entry shard"),
        "--word did=decide",
        "unknown unclear reading",
    ),
    "a key may be the index": (
        records(("a", 1, "x"), ("b", 1, "x"), ("b", 2, "y"), keys="node slot entry"),
        "--word did=decide",
        "unknown unclear reading",
    ),
    "an overlap beside fencing": (OVERLAP, "--word did=fenced --assume one-token", "accepted"),
    "an overlap beside a template of fencing": (OVERLAP, "--word 'did ...=fenced' --assume one-token", "accepted"),
    "an overlap that is asked about": (
        OVERLAP,
        "--word did=fenced --word lock_acquired=acquire",
        "rejected overlap seen",
    ),
    "an overlap that --checks asks about": (
        OVERLAP,
        "--word did=fenced --checks mutual-exclusion",
        "rejected overlap seen",
    ),
    "a client beside the file": (
        "did index=1 client=c1 entry=x; did index=2 client=c2 entry=y // did index=1 client=c1 entry=z",
        "--word did=apply",
        "rejected different entries",
    ),
    "a client beside the logger": (
        f"{AT}1 INFO [n1] has 1 x client=c1; {AT}2 INFO [n2] has 1 x client=c1; {AT}3 INFO [n1] has 2 y client=c2",
        "--word 'has {index} {entry} ...=apply'",
        "accepted",
    ),
    "a thread beside the file": (
        "has 1 x thread=t1; has 2 y thread=t2; has 3 z thread=t1 // has 1 x thread=t1",
        "--word 'has {index} {entry} ...=apply'",
        "accepted",
    ),
    "roles beside entries": (
        records(("a", 1, "x", "leader", 1), ("b", 1, "y", "follower", 1), keys="node index entry role term"),
        "--word did=apply",
        "rejected different entries",
    ),
    "a log begins in the middle": ("r1 applies a; r1 applies b; r2 applies b", COUNTED, "unknown begins late"),
    "a complete log": (
        "r1 applies a; r1 applies b; r2 applies b",
        f"{COUNTED} --complete",
        "rejected different entries",
    ),
    "a snapshot without indices": (
        "r1 applies a; r1 applies b; r1 applies c; r2 applies a; r2 boots; r2 applies c",
        f"{COUNTED} {RECOVER}",
        "accepted",
    ),
    "a wrong replay without indices": (
        "r1 applies a; r1 applies b; r1 applies c; r2 applies a; r2 boots; r2 applies a; r2 applies c",
        f"{COUNTED} {RECOVER}",
        "rejected different entries",
    ),
    "a new entry after a snapshot": (
        "r1 applies a; r1 applies b; r2 applies a; r2 boots; r2 applies z",
        f"{COUNTED} {RECOVER}",
        "unknown missing field",
    ),
    "a line is logged twice": (
        f"{AT}1 r1 applies 1: x; {AT}1 r1 applies 1: x; {AT}2 r2 applies 1: x",
        APPLY,
        "unknown repeated line",
    ),
    "a difference beside a doubled line": (
        f"{AT}1 r1 applies 1: x; {AT}1 r1 applies 1: x; {AT}2 r1 applies 2: y; {AT}3 r2 applies 2: z",
        APPLY,
        "rejected different entries",
    ),
    "a replay after a crash": (
        "r1 applies 1: x; r2 applies 1: x; r1 dies; r1 applies 1: x",
        f"{APPLY} --word '{{node}} dies=crash'",
        "accepted",
    ),
    "a restart of another node": (
        "r1 applies 1: x; r2 applies 1: x; r2 has restarted; r1 applies 1: x",
        APPLY,
        "rejected index does not increase",
    ),
    "an earlier restart": (
        "r1 has restarted; r1 applies 1: x; r2 applies 1: x; r1 applies 1: x",
        APPLY,
        "rejected index does not increase",
    ),
    "the node is not captured": (
        "then r1 applies 1: x; then r2 applies 1: x",
        APPLY.replace("{node} ", ""),
        "unknown one node",
    ),
    "only some have a lock": (
        records(("db", 2, "L"), ("db", 1), keys="node token lock"),
        "--word did=fenced",
        "unknown missing field",
    ),
    "equal tokens": ("took 1; took 1; took 2", FENCED, "accepted"),
    "a token is no integer": ("took 1; took a7", FENCED, "unknown missing field"),
    "a record lacks its token": (
        records(("db", 1), ("db",), keys="node token"),
        "--word did=fenced",
        "unknown missing field",
    ),
    "a stale token without any node": (records((2,), (1,), keys="token"), "--word did=fenced", "rejected stale token"),
    "two resources": ("db1 took 2; db2 took 1", FENCED.replace("took", "{node} took"), "accepted"),
    "the word before the node says client": (
        "worker 1 took 2; worker 2 took 1",
        FENCED.replace("took", "worker {node} took"),
        "unknown guessed node",
    ),
    "the name says client": (
        "client1 took 2; client2 took 1",
        FENCED.replace("took", "{node} took"),
        "unknown guessed node",
    ),
    "files may be clients": (f"{AT}2 took 1 // {AT}1 took 2", FENCED, "unknown guessed node"),
    "files at one time": (f"{AT}1 took 1 // {AT}1 took 2", FENCED, "unknown guessed node"),
    "files in order": (f"{AT}1 took 1 // {AT}2 took 2", FENCED, "accepted"),
    "files without times": ("took 1 // took 2", FENCED, "unknown no order"),
    "a resource beside named holders": (
        "w1 locks; took 1; w1 frees; w2 locks; took 2; w2 frees",
        f"{FENCED} --word '{{node}} locks=acquire' --word '{{node}} frees=release'",
        "accepted",
    ),
    "a bare offset": ("a is off by 3", OFFSET, "unknown unit of time"),
    "an offset is no duration": ("a is off by 3ms; b is off by much", OFFSET, "unknown missing field"),
    "the line has the unit": ("a is off by 6 ms", f"{OFFSET} --time-unit ns", "rejected offset too large"),
    "the key has the unit": (
        records(("a", 6), keys="node offset_ms"),
        "--word did=offset --field offset=offset_ms --skew 5ms --time-unit ns",
        "rejected offset too large",
    ),
    "a bound without a unit": ("a is off by 3ms", OFFSET.replace("5ms", "5"), "unknown no skew"),
    "a clock steps back": (f"{AT}5 a is off by 1ms; {AT}1 a is off by 1ms; {AT}7 a is off by 0ms", OFFSET, "accepted"),
}
# These are unknown, and the command with which their report ends accepts them.
REPAIRED = {
    "a restart": ("r1 applies 1: x; r2 applies 1: x; r1 is starting on port 80; r1 applies 1: x", APPLY),
    "a snapshot": (
        "r1 applies 1: x; r2 applies 1: x; r1 applies 2: y; r2 installs a snapshot up to 2; r2 applies 3: z",
        APPLY,
    ),
    "the leader has another wording": (
        "r1 has slot 1: x; r2 has slot 1: x; r1 has own slot 2: y; r2 has slot 2: y; r1 has slot 3: z",
        SLOTS,
    ),
    "a replay without indices": ("r1 applies a; r2 applies a; r2 applies b; r1 has recovered; r1 applies a", COUNTED),
    "two tests": (
        "=== RUN   TestOne; r1 applies 1: x; r2 applies 1: x; === RUN   TestTwo; r1 applies 1: y; r2 applies 1: y",
        DECIDE,
    ),
}


def report_on(folder, log, options):
    files = log.split(" // ")
    for name, text in zip("ab" if len(files) < 3 else ("n1", "n2", "n3"), files, strict=False):
        (folder / f"{name}.log").write_text("".join(f"{line}\n" for line in text.split("; ")), "utf-8")
    return verified(folder, options)


@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=pytest.mark.second_tier) if row[2] == "accepted" else name
        for name, row in CASES.items()
    ],
)
def test_verdict(name, tmp_path):
    log, options, expected = CASES[name]
    (result,) = report_on(tmp_path, log, options).traces
    kinds = [finding.kind for finding in result.answered if finding.outcome is result.outcome != "accepted"]
    assert " ".join((result.outcome, *kinds)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("name", REPAIRED)
def test_the_suggested_command_accepts_a_healthy_log(name, tmp_path):
    report = report_on(tmp_path, *REPAIRED[name])
    assert report.outcome == "unknown"
    assert followed(report).ok


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [APPLY, DECIDE])
def test_a_rejection_names_the_index_the_lines_and_the_sides(options, tmp_path):
    log = "r1 applies 1: x; r1 applies 2: y; r2 applies 2: z; r3 applies 2: y"
    (finding,) = report_on(tmp_path, log, options).traces[0].answered
    assert (finding.data["index"], {witness.place.line for witness in finding.core}) == (2, {3, 4})
    assert "r1, r3 have y; r2 has z" in finding.reason


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [APPLY, DECIDE])
def test_a_pass_names_a_node_that_shares_no_index(options, tmp_path):
    (finding,) = report_on(tmp_path, "r1 applies 1: x; r2 applies 1: x; r3 applies 2: y", options).traces[0].answered
    assert any("r3" in assumption for assumption in finding.assumptions)


@pytest.mark.parametrize(
    ("log", "options", "is_blind"),
    [
        (COMMANDS, "--word did=apply --field entry=op", True),
        (COMMANDS.replace('"y"', '"x"'), "--word did=apply --field entry=op", False),
        (COMMANDS.replace('"op"', '"entry"'), "--word did=apply", True),
        (COMMANDS.replace('"op"', '"entry"'), "--word did=apply --field entry=entry", False),
        (COMMANDS.replace('"op"', '"hash"'), "--word did=apply --field entry=hash", False),
        ("db2 took 2; db1 took 1", FENCED.replace("took", "{node} took"), False),
        ("db2 took 2; p1 took 1", FENCED.replace("took", "{node} took"), True),
        ("p2 took 2; p1 took 1", FENCED.replace("took", "{node} took"), True),
        ("p2 took 2; p1 took 1", FENCED.replace("took", "{node} took") + " --field node=node", False),
        ("p2 took 1; p2 took 2; p1 took 1", FENCED.replace("took", "{node} took"), False),
    ],
)
def test_a_blind_pass_is_unknown(log, options, is_blind, tmp_path):
    assert report_on(tmp_path, log, options).outcome == ("unknown" if is_blind else "accepted")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "template", ["{node} applies {index}: {entry}", "{node} applies {index}", "{node} applies {index}: Do({entry...})"]
)
def test_printed_templates_compare_and_skip_the_rest(template, tmp_path):
    log = "r1 applies 1: Do(Put(a), 1); r2 applies 1: Do(Put(a), 2)"
    (finding,) = report_on(tmp_path, log, f"--word '{template}=apply'").traces[0].answered
    printed = re.findall(r"--word '.*?'", finding.reason)
    assert [report_on(tmp_path, log, options).outcome for options in printed] == ["rejected", "accepted"]


@pytest.mark.second_tier
def test_continuation_is_compared_in_a_long_log(tmp_path):
    lines = [f"{AT}1 INFO r{node} applies {at}: UPDATE;     SET {at}" for at in range(3000) for node in (1, 2)]
    options = APPLY.replace("{entry}", "{entry...}$")
    assert report_on(tmp_path, "; ".join(lines), options).ok
    lines[-3] += "0"
    assert report_on(tmp_path, "; ".join(lines), options).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("meaning", ["apply", "decide"])
def test_a_pass_names_a_replica_without_entries(meaning, tmp_path):
    log = records(("r1", 1, "x"), ("r2", 1, "x"), keys="node index entry") + '; {"node": "r3", "event": "started"}'
    (finding,) = report_on(tmp_path, log, f"--word did={meaning}").traces[0].answered
    assert any("r3" in assumption for assumption in finding.assumptions)


def test_offsets_leave_the_times_of_messages_checked(tmp_path):
    log = f"{AT}1 a is off by 1ms; {AT}5 a sends m1 to b; {AT}2 b gets m1 from a"
    words = "--word '{node} sends {msg} to {to}=send' --word '{node} gets {msg} from {from}=recv'"
    (result,) = report_on(tmp_path, log, f"{OFFSET} {words}").traces
    assert "clock-bounds" in {finding.check for finding in result.answered if finding.outcome == "rejected"}


@pytest.mark.second_tier
def test_a_report_shows_no_internal_key(tmp_path):
    (result,) = report_on(tmp_path, "r1 applies 1: x in 1ms; r2 applies 1: x in 2ms", APPLY).traces
    assert "stated_" not in result.reading
