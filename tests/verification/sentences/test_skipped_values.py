"""A value or a line that the templates skip is weighed as an unread key or event is."""

import json

import pytest

from dscheck.traces.logs.sentences import kept_lines
from dscheck.verification.binding.plain import crossing_keys
from tests.support.fixtures.sentence_logs import drafted, followed, verified

LOCK = "--word 'P{node}...acquired=acquire' --word 'P{node}...released=release'"
STRICT = f"{LOCK} --strict"
OF_EACH_THREAD = " ".join(LOCK.replace("...", f" [{thread}] ") for thread in "ab")
BOSS = "--word 'P{node}...is the boss=leader'"
TURNS = f"{BOSS} --word 'P{{node}}...retires=follower'"
MODES = "--word '{node} acquired {mode} lock=acquire' --word '{node} released {mode} lock=release'"
WRITERS = "--word 'Writer {node} acquired write=acquire' --word 'Writer {node} released write=release'"
PERMITS = "--word 'P{node} acquired one of {permits}=acquire' --word 'P{node} released=release'"


def holds(layout, steps, verbs=("acquired", "released")):
    """Write `1+a 1-a` as the lines in which node 1 acquires and releases, with the value `a`."""
    return [layout.format(node=step[0], verb=verbs[step[1] == "-"], value=step[2:]) for step in steps.split()]


THREAD, FORK, BY = "P{node} [{value}] {verb} it", "P{node} {verb} fork {value}", "P{node} {verb} it ({value})"
SHARD = "P{node} {verb} of shard {value}"
LEADS = ("is the boss", "retires")
CROSSED, NESTED = "2+a 2-a 1+a 1+b 1-a 1-b", "2+a 2-a 1+a 1+b 1-b 1-a"
TWO_FORKS = "1+7 2+5 1-7 2-5 2+7 2-7"
SEMAPHORE = "P{node} {verb} one of 2"
READ_WRITE = [
    *("Reader 1 acquired read lock", "Reader 2 acquired read lock"),
    *("Reader 1 released read lock", "Reader 2 released read lock"),
    *("Writer 1 acquired write lock", "Writer 1 released write lock"),
    *("Writer 2 acquired write lock", "Writer 2 released write lock"),
]
BESIDE_A_READER = [*READ_WRITE, READ_WRITE[0], *READ_WRITE[4:6], READ_WRITE[2]]
IN_TURN = holds("P{node} {verb} it", "1+ 1- 2+ 2- 1+ 1-")
OVERLAP = holds("P{node} {verb} it", "1+ 2+ 1- 2-")
TERMS = ["P1 is the boss of term 1", "P1 retires", "P2 is the boss of term 2", "P2 retires"]

# The lines, the options, the exit code, and for an unknown result that of the suggested command.
CASES = {
    "crossing threads": (holds(THREAD, CROSSED), LOCK, 3, 1),
    "crossing threads of the only node": (holds(THREAD, "1+a 1+b 1-a 1-b"), LOCK, 3, 1),
    "crossing threads behind the verb": (holds(BY, CROSSED), LOCK, 3, 1),
    "crossing threads in a hole": (holds(THREAD, CROSSED), LOCK.replace("...", " {_} "), 3, 1),
    "crossing threads before the template": (holds("pool-{value} INFO P{node} {verb}", CROSSED), LOCK, 3, 1),
    "crossing threads, of which one is cut off": (holds(THREAD, "2+a 2-a 1+b 1-b 1+a 1+b 1-a"), LOCK, 3, 1),
    "crossing users": (holds("P{node} {verb} the lock for {value}", "2+x 2-x 1+x 1+y 1-x 1-y"), LOCK, 3, 1),
    "crossing threads that are one node": (holds(THREAD, CROSSED), f"{STRICT} --field node=node", 0),
    "threads in turn": (holds(THREAD, "2+a 2-a 1+a 1-a 1+b 1-b 2+b 2-b"), STRICT, 0),
    "nested threads": (holds("P{node} [thread-{value}] {verb} it", NESTED), LOCK, 3),
    "nested callers, strictly": (holds("P{node} {verb} it in {value}", NESTED), STRICT, 0),
    "nested names behind the verb": (holds(BY, NESTED), LOCK, 3),
    "nested threads without a label": (holds(THREAD, NESTED), LOCK, 3),
    "nested threads with their own templates, strictly": (holds(THREAD, NESTED), f"{OF_EACH_THREAD} --strict", 3),
    "nested threads before the level": (holds("{value} INFO P{node} {verb}", NESTED), LOCK, 3),
    "nested threads after `by`": (holds("P{node} lock {verb} by {value}", NESTED), LOCK, 3),
    "values that nest both ways": (holds(BY, f"{NESTED} 1+b 1+a 1-a 1-b"), LOCK, 3),
    "nested roles, strictly": (holds(THREAD, NESTED, LEADS), f"{TURNS} --strict", 3),
    "templates for each thread": (holds(THREAD, CROSSED), OF_EACH_THREAD, 3, 1),
    "templates for each thread, in turn": (holds(THREAD, "2+a 2-a 1+a 1-a 1+b 1-b"), f"{OF_EACH_THREAD} --strict", 0),
    "templates for each thread of two nodes": (holds(THREAD, "1+a 2+b 1-a 2-b 2+a 2-a"), OF_EACH_THREAD, 1),
    "templates for each mode of a downgraded lock": (
        holds(THREAD, "2+read 2-read 1+write 1+read 1-write 1-read"),
        " ".join(LOCK.replace("...", f" [{mode}] ") for mode in ("read", "write")),
        0,
    ),
    "a reentrant thread": (holds(THREAD, "2+a 2-a 1+b 1+b 1-b 1-b 1+a 1-a"), STRICT, 0),
    "the depth of a reentrant lock": (holds("P{node} {verb}, depth {value}", "2+1 2-1 1+1 1+2 1-2 1-1"), STRICT, 0),
    "a renewal": (holds(BY, "2+1 2-2 1+3 1+4 1-5 2+6 2-7"), STRICT, 0),
    "a second value that is never released": (holds(BY, "2+a 2-a 1+a 1+b 1-a 2+a 2-a"), LOCK, 3),
    "values that differ at the release": (holds(BY, "2+1 2-2 1+3 1+4 1-5 1-6"), STRICT, 0),
    "two forks of one node": (holds(FORK, "2+1 2-1 1+1 1+2 1-1 1-2"), LOCK, 0),
    "two nested forks": (holds(FORK, "2+1 2-1 1+1 1+2 1-2 1-1"), STRICT, 0),
    "crossing leaders": (holds(THREAD, CROSSED, LEADS), TURNS, 3, 1),
    "a leader for each port": (holds("P{node} {verb} on port {value}", "2+1 2-1 1+1 1+2", LEADS), TURNS, 3),
    "a leader for each port, strictly": (
        [*holds("P{node} {verb}", "2+ 2-", LEADS), "P1 is the boss on port 1", "P1 is the boss on port 2"],
        f"{TURNS} --strict",
        3,
    ),
    "a leader that counts its beats": (
        holds("P{node} {verb}, beat {value}", "2+1 2-1 1+1 1+2 1+3", LEADS),
        f"{TURNS} --strict",
        0,
    ),
    "two parts of a node": (holds(THREAD, CROSSED), LOCK.replace("...", " [{node}] "), 1),
    "two forks": (holds(FORK, TWO_FORKS), LOCK, 3, 0),
    "two names without a label": (holds("{value}: P{node} {verb}", "1+ann 2+bob 1-ann 2-bob 2+ann 2-ann"), LOCK, 3, 0),
    "two forks that are one lock": (holds(FORK, TWO_FORKS), f"{LOCK} --field lock=null", 1),
    "an overlap of one fork": (holds(FORK, f"{TWO_FORKS} 1+5 2+5 1-5 2-5"), LOCK, 1),
    "values that no two nodes share": (holds(FORK, "1+7 2+5 1-7 2-5"), LOCK, 1),
    "a number that differs at the release": (holds(BY, "1+7 2+5 1-7 2-6 2+7 2-7"), LOCK, 1),
    "an attempt": (holds("P{node} {verb} it, attempt {value}", TWO_FORKS), LOCK, 1),
    "the passes of a loop": (holds(BY, "1+1 1-1 1+2 2+1 1-2 2-1"), LOCK, 1),
    "threads of two nodes": (holds("P{node} thread-{value} {verb}", TWO_FORKS), LOCK, 1),
    "a number that only the acquire has": (
        ["P1 acquired with 7", "P2 acquired with 5", "P1 released", "P2 released", "P2 acquired with 7"],
        LOCK,
        1,
    ),
    "a name that only the acquire has": (
        ["P1 acquired lock ann", "P2 acquired lock bob", "P1 released", "P2 released", "P2 acquired lock ann"],
        LOCK,
        3,
        0,
    ),
    "a value beside a captured name": (
        holds("P{node} {verb} db ({value})", TWO_FORKS),
        LOCK.replace("ed=", "ed {lock}="),
        1,
    ),
    "a tenant beside a captured name": (
        holds("P{node} {verb} db of tenant {value}", TWO_FORKS),
        LOCK.replace("ed=", "ed {lock}="),
        3,
        0,
    ),
    "templates for each name": (
        holds("P{node} {verb} table {value}", "1+ann 2+bob 1-ann 2-bob 2+ann 2-ann"),
        " ".join(LOCK.replace("ed=", f"ed table {name}=") for name in ("ann", "bob")),
        3,
        0,
    ),
    "two wordings of an acquire": (
        ["P1 lock acquired", "P2 lock seized", "P1 released", "P2 released", "P2 lock acquired"],
        f"{LOCK} --word 'P{{node}} lock seized=acquire'",
        1,
    ),
    "two shards": (holds("P{node} {verb} of shard {value}", TWO_FORKS, LEADS), TURNS, 3, 0),
    "a resignation from another shard": (holds(SHARD, "1+7 1+5 1-5 2+7 1-7 2-7", LEADS), TURNS, 3, 1),
    "a resignation from a shard of others": (holds(SHARD, "2+5 2-5 1+7 1-5 2+7", LEADS), TURNS, 3, 1),
    "shards in turn": (holds(SHARD, "1+7 1+5 1-5 1-7 2+7 2-7", LEADS), f"{TURNS} --strict", 0),
    "shards that are no groups": (holds(SHARD, "1+7 1+5 1-5 2+7 1-7 2-7", LEADS), f"{TURNS} --field group=null", 0),
    "a lock for each client": (holds("P{node} {verb} the lock for client-{value}", TWO_FORKS), LOCK, 3, 0),
    "a skipped term": ([*TERMS, "P3 is the boss of term 2"], TURNS, 3, 1),
    "a skipped session": (holds("P{node} {verb} of session {value}", "1+1 1-1 2+1", LEADS), TURNS, 3, 1),
    "sessions that differ": (holds("P{node} {verb} of session {value}", "1+1 1-1 2+2", LEADS), TURNS, 0),
    "sessions that overlap": (holds("P{node} {verb} of session {value}", "1+1 2+2 1-1", LEADS), TURNS, 1),
    "a skipped term before the previous one": (
        ["P1 is the boss of term 2 (previous term 0)", "P1 retires", "P2 is the boss of term 2 (previous term 1)"],
        TURNS,
        3,
        1,
    ),
    "skipped terms that differ": ([*TERMS, "P3 is the boss of term 3"], f"{TURNS} --strict", 0),
    "skipped terms that overlap": (TERMS[::2], BOSS, 3, 0),
    "a term that no template can capture": (
        ["P1 is for term 2 the boss", "P1 retires", "P2 is for term 2 the boss"],
        TURNS.replace("...is the", " is {_...} the"),
        3,
    ),
    "a term that is none": ([*TERMS, "P3 is the boss of term 2"], f"{TURNS} --field term=null --strict", 0),
    "a discarded term": ([*TERMS, "P3 is the boss of term 2"], TURNS.replace("boss", "boss of term {_}"), 3),
    "a skipped ballot": (["P1 is the boss, ballot (2, a)", "P1 retires", "P2 is the boss, ballot (2, a)"], TURNS, 3, 1),
    "ballots": (["P1 is the boss at 2:a", "P2 is the boss at 2:b"], BOSS.replace("boss", "boss at {term}"), 0),
    "one ballot": (["P1 is the boss at 2:a", "P2 is the boss at 2:a"], BOSS.replace("boss", "boss at {term}"), 1),
    "readers": (READ_WRITE, MODES, 0),
    "a writer with the number of a reader": (BESIDE_A_READER, MODES, 1),
    "unread readers": (READ_WRITE, f"{WRITERS} --strict", 0),
    "a writer beside an unread reader": (BESIDE_A_READER, WRITERS, 3, 1),
    "a skipped mode": (READ_WRITE, MODES.replace("{mode}", "{_}"), 3, 0),
    "a mode that is none": (READ_WRITE, f"{MODES.replace('{mode}', '{_}')} --field mode=null", 1),
    "two holders of two permits": (holds(SEMAPHORE, "1+ 2+ 1- 3+ 2- 3-"), PERMITS, 0),
    "three holders of two permits": (holds(SEMAPHORE, "1+ 2+ 3+ 1- 2- 3-"), PERMITS, 1),
    "a node with two permits, and another": (holds(SEMAPHORE, "2+ 1+ 1+ 1- 1- 2-"), PERMITS, 1),
    "stated permits": (holds(SEMAPHORE, "1+ 2+ 3+ 1- 2- 3- 4+"), f"{LOCK} --field permits=3", 0),
    "a captured role": (["P1 is Leader", "P2 is Follower", "P3 is Leader"], "--word 'P{node} is {role}=leader'", 1),
    "a captured failure": (
        ["P1 acquired: ok", "P2 acquired: busy", "P1 released", "P2 acquired: ok"],
        LOCK.replace("acquired", "acquired: {success}"),
        0,
    ),
    "whole holds": (["P1 had it 1 to 5", "P2 had it 4 to 8"], "--word 'P{node} had it {enter} to {exit}=acquire'", 1),
    "an unread resignation": (["P1 is the boss", "P1 cedes leadership", "P2 is the boss"], BOSS, 3, 0),
    "a late resignation": (["P1 is the boss", "P2 is the boss", "P1 cedes leadership"], BOSS, 1),
    "a leader at work": (["P1 is the boss", *["P1 feeds as leader"] * 2, "P2 is the boss"], BOSS, 1),
    "a cancelled holder": (["P3 acquired it", "P3 was cancelled", *IN_TURN], LOCK, 3, 0),
    "a cancelled job": ([OVERLAP[0], "P1 has cancelled a job", *OVERLAP[1:]], LOCK, 1),
    "an expiry without a node": (["P3 acquired it", "the lock is revoked", *IN_TURN], LOCK, 3, 0),
    "an expiry before the overlap": (["the lock is revoked", *OVERLAP], LOCK, 1),
    "an unread takeover": ([*IN_TURN[:3], "P1 steals the lock", *IN_TURN[3:]], LOCK, 3),
    "a holder at work, strictly": ([*IN_TURN[:3], "P2 polishes the lock", *IN_TURN[3:]], STRICT, 0),
    "an announcement, strictly": ([*IN_TURN[:3], "P1 eyes the lock", *IN_TURN[3:]], STRICT, 0),
    "a denied acquire": ([IN_TURN[0], "P2 has not acquired it", *IN_TURN[1:]], LOCK, 3, 0),
    "an acquire that says false": ([IN_TURN[0], "P2 acquired: false", *IN_TURN[1:]], LOCK, 3, 0),
    "an acquire that returns false": ([IN_TURN[0], "P2 acquired db: returned false", *IN_TURN[1:]], LOCK, 3, 0),
    "a holder whose job returns false": (
        [OVERLAP[0], "P2 acquired it, since the cache returned false twice", *OVERLAP[2:]],
        LOCK,
        1,
    ),
    "a denied release": ([OVERLAP[0], "P1 has not released it", *OVERLAP[1:]], LOCK, 3, 1),
    "a denial of something else": ([OVERLAP[0], "P2 acquired it, and did not wait", *OVERLAP[2:]], LOCK, 1),
    "a denial that the template has": (
        ["P1 is the boss", "P1 is not the leader", "P2 is the boss"],
        f"{BOSS} --word 'P{{node}}...leader=follower'",
        0,
    ),
}


def written(folder, lines, name="run.log"):
    (folder / name).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return folder / name


def by_tier(cases):
    """Return the names of some cases. Those that end in an acceptance guard no pass, and are of the second tier."""
    return [pytest.param(name, marks=[pytest.mark.second_tier] * (row[-1] == 0)) for name, row in cases.items()]


@pytest.mark.parametrize("name", by_tier(CASES))
def test_exit_codes(tmp_path, name):
    lines, options, code, *after_command = CASES[name]
    lines = (
        [f"2027-01-03 10:00:{at:02},040 {line}" for at, line in enumerate(lines)] if "enter" not in options else lines
    )
    report = verified(written(tmp_path, lines), options)
    assert report.exit_code() == code
    assert [followed(report).exit_code() for _ in after_command] == after_command


@pytest.mark.second_tier
@pytest.mark.parametrize(("lines", "code"), [(READ_WRITE, 0), (BESIDE_A_READER, 1)], ids=["healthy", "faulty"])
def test_the_draft_has_the_readers(tmp_path, lines, code):
    report = verified(written(tmp_path, lines), "--order total")
    assert "{mode}" in drafted(report)
    assert followed(report).exit_code() == code


@pytest.mark.parametrize(("layout", "steps"), [(THREAD, CROSSED), (FORK, TWO_FORKS)], ids=["threads", "names"])
def test_a_value_counts_after_the_first_lines(tmp_path, layout, steps):
    lines = holds(layout, "1+7 1-7 2+7 2-7 " * 110 + steps)
    assert verified(written(tmp_path, lines), LOCK).exit_code() == 3


def test_readers_alone_are_not_drafted_into_a_pass(tmp_path):
    assert "{mode}" not in drafted(verified(written(tmp_path, READ_WRITE[:4]), "--order total"))


def test_crossing_holds_count_after_many_nested_ones(tmp_path):
    lines = holds(THREAD, "2+a 2-a " + "1+a 1+a 1-a 1-a " * 110 + CROSSED)
    assert verified(written(tmp_path, lines), LOCK).exit_code() == 3


@pytest.mark.second_tier
@pytest.mark.parametrize(("steps", "code"), [("1+1 1-1 2+2 2-2 1+1 1-1", 0), ("1+1 1-1 1+1 2+2 1-1 2-2", 1)])
def test_the_draft_does_not_take_a_user_for_a_lock(tmp_path, steps, code):
    report = verified(written(tmp_path, holds("{verb} lock for user{value}", steps)), "--order total")
    assert followed(report).exit_code() == code


def test_a_search_for_crossing_holds_that_hits_its_limit_is_unknown(tmp_path, monkeypatch):
    monkeypatch.setattr(kept_lines, "_MAX_CONTESTED", 8)
    log = written(tmp_path, holds(THREAD, "2+a 2-a " + "1+a 1+a 1-a 1-a " * 2 + CROSSED))
    assert [verified(log, options).exit_code() for options in (LOCK, f"{LOCK} --field node=node")] == [3, 0]


def test_crossing_holds_of_two_locks_do_not_use_up_the_search(tmp_path, monkeypatch):
    monkeypatch.setattr(kept_lines, "_FIRST_LINES", 4)
    monkeypatch.setattr(kept_lines, "_MAX_CONTESTED", 12)
    lines = holds("P{node} [a] {verb} fork {value}", "1+1 1+2 1-1 1-2 " * 4)
    lines += holds("P{node} [{value}] {verb} fork 1", CROSSED)
    assert verified(written(tmp_path, lines), LOCK.replace("ed=", "ed fork {lock}=")).exit_code() == 3


def test_threads_of_nodes_that_only_their_files_name(tmp_path):
    for file, steps in (("a.log", "1+x 3+y 4-x 5-y"), ("b.log", "7+x 8-x")):
        written(tmp_path, holds("10:00:0{node} INFO {verb} it ({value})", steps), file)
    report = verified(tmp_path, "--word 'acquired it=acquire' --word 'released it=release'")
    assert (report.exit_code(), followed(report).exit_code()) == (3, 1)


def test_a_key_that_a_captured_node_replaces(tmp_path):
    lines = holds('{{"host": "{value}", "msg": "P{node} {verb} it"}}', f"{CROSSED} 2+a")
    report = verified(written(tmp_path, lines), LOCK)
    assert (report.exit_code(), followed(report).exit_code()) == (3, 1)


def test_the_read_line_names_five_values_and_first_those_of_a_rejection(tmp_path):
    layout = "P{node} {verb} it, a{early} b{early} c{early} d{early} e{early} z{node}{node}"
    steps = [("3", "acquired", 1), ("3", "released", 1), ("1", "acquired", 2), ("2", "acquired", 2)]
    lines = [layout.format(node=node, verb=verb, early=early) for node, verb, early in steps]
    (result,) = verified(written(tmp_path, lines), LOCK).traces
    assert result.reading.endswith("skipped values: `z11`, `a1`, `b1`, `c1`, `d1`")


def records(steps, key, events=("lock_acquired", "lock_released"), node="node"):
    return [
        json.dumps({node: step[0], "event": events[step[1] == "-"], key: step[2:], "app": "x"})
        for step in steps.split()
    ]


def leaders(key, *terms, **fields):
    fields = fields or {"event": "became_leader"}
    return [json.dumps({"node": f"n{at}", **fields, key: term}) for at, term in enumerate(terms)]


ROLES = ("became_leader", "stepped_down")
KEYED = {
    "crossing requests": (records(CROSSED, "request"), "", 3),
    "nested requests": (records(NESTED, "request"), "", 3),
    "crossing leaders": (records(CROSSED, "port", ROLES, "host"), "", 3),
    "nested leaders": (records(NESTED, "cell", ROLES), "", 3),
    "a resignation from another partition": (records("1+a 1+b 1-b 2+a 1-a 2-a", "tp", ROLES), "", 3),
    "a partition that is never given up": (records("1+a 1+b 1-b 2+a", "tp", ROLES), "", 3),
    "a partition that is given up": (records("1+a 1+b 1-b 2+b 1-a 2-b", "tp", ROLES), "--field group=tp", 0),
    "partitions that are no groups": (records("1+a 1+b 1-b 2+a", "tp", ROLES), "--field group='\"all\"'", 0),
    "leaders in turn": (records("2+a 2-a 1+a 1-a 1+b 1-b", "port", ROLES, "host"), "--strict", 0),
    "unread modes": (records("1+LOCK_SH 2+LOCK_SH 1-LOCK_SH 2-LOCK_SH", "flock"), "--field lock=null", 3),
    "a writer beside an unread mode": (records("1+LOCK_SH 2+LOCK_EX", "flock"), "--field lock=null", 1),
    "holders that read": (records("1+read 2+read 1-read 2-read", "step"), "--field lock=null", 1),
    "ballots": (leaders("ballot", [1, "a"], [1, "b"]), "", 0),
    "one ballot": (leaders("ballot", [1, "a"], [2, "b"], [2, "b"]), "", 1),
    "a leader without a ballot": (leaders("ballot", [1, "a"], None), "", 3),
    "one node with ballots": (leaders("ballot", [1, "a"]), "", 3),
    "ballots beside roles": (leaders("ballot", "1:a", "2:b", role="leader"), "", 0),
    "one ballot beside roles": (leaders("ballot", "1:a", "2:b", "2:b", role="leader"), "", 1),
    "unreadable terms": (leaders("epoch", "first", "second"), "", 3),
    "times as terms": (leaders("epoch", "2027-01-03T10:00:01Z", "2027-01-03T10:00:02Z"), "", 3),
    "stated terms": (leaders("epoch", "first", "second"), "--field term=epoch", 0),
    "terms that are none": (leaders("epoch", "first", "second"), "--field term=null", 1),
    "permits that may be those left": (records("1+2 2+2 1-2 3+2", "permits"), "", 3),
    "permits under a stated key": (records("1+2 2+2 1-2 3+2", "permits"), "--field permits=permits", 0),
}


@pytest.mark.parametrize("name", by_tier(KEYED))
def test_keys(tmp_path, name):
    lines, options, code = KEYED[name]
    assert verified(written(tmp_path, lines, "run.jsonl"), f"{options} --order total").exit_code() == code


def test_a_search_for_crossing_keys_that_hits_its_limit_is_unknown(tmp_path, monkeypatch):
    monkeypatch.setattr(crossing_keys, "_MAX_EVENTS", 8)
    reentered = "1+a 1+a 1-a 1-a 1+b 1+b 1-b 1-b"
    log = written(tmp_path, records(f"{reentered} {CROSSED} {reentered}", "request"), "run.jsonl")
    options = ("", "--field node=node")
    assert [verified(log, f"{one} --order total").exit_code() for one in options] == [3, 0]


def test_the_read_line_names_the_keys_that_vary(tmp_path):
    (result,) = verified(written(tmp_path, records("1+a 1-a 2+b 2-b", "request"), "run.jsonl")).traces
    assert result.reading.endswith("unread keys: `request`")


@pytest.mark.second_tier
def test_the_thread_of_a_clock_is_not_listed_as_unread(tmp_path):
    steps = [("a", "send", "m1", 1, "t1"), ("b", "recv", "m1", 2, "t1"), ("a", "send", "m2", 2, "t2")]
    lines = [json.dumps(dict(zip(("node", "event", "msg", "lc", "who"), step, strict=True))) for step in steps]
    log = written(tmp_path, lines, "run.jsonl")
    readings = [verified(log, options).traces[0].reading for options in ("", "--field thread=who")]
    assert ["unread keys: `who`" in reading for reading in readings] == [True, False]


def test_threads_of_one_name_in_two_files_are_two_leaders(tmp_path):
    for second, (file, thread, term) in enumerate([("a", "raft", 1), ("b", "raft", 1), ("c", "main", 2)]):
        record = {"time": f"2027-01-03T10:00:0{second}Z", "thread": thread, "event": "became_leader", "term": term}
        written(tmp_path, [json.dumps(record)], f"{file}.jsonl")
    assert verified(tmp_path, "--merge").exit_code() == 3


def test_a_second_node_is_not_dropped_from_the_actions_of_a_native_trace(tmp_path):
    steps = [("a", "a t1 grabs"), ("a", "a t1 frees"), ("b", "b t1 grabs"), ("b", "b t2 grabs")]
    events = [{"node": node, "action": action} for node, action in steps]
    lines = map(json.dumps, [{"format": "dscheck-trace/1", "order": "total"}, *events])
    options = "--word '{node} {node} grabs=acquire' --word '{node} {node} frees=release'"
    (result,) = verified(written(tmp_path, lines, "run.jsonl"), options).traces
    assert result.outcome == "unknown"
    assert any("cannot use" in finding.reason for finding in result.findings)


TIMED_PERMITS = {
    "a permit whose lease has expired": ("1+0 2+4 3+11 2-12 3-13", "--lease 10s", 0),
    "the same in the order of the lines": ("1+0 2+4 3+11 2-12 3-13", "--lease 10s --order total", 0),
    "a permit whose lease still runs": ("1+0 2+4 3+9 2-12 3-13", "--lease 10s", 1),
    "a permit that may have expired": ("1+0 2+4 3+11 2-12 3-13", "--lease 10s --skew 2s", 1),
    "nodes that take a permit again at once": ("3+0 3-1 1+5 2+6 1-20 2-20 2+21 1+21 1-30 2-30", "--skew 1s", 0),
    "a third node within the skew": ("1+0 2+1 1-20 2-20 3+21 3-30", "--skew 1s", 3),
    "three holders despite the skew": ("1+0 2+1 3+5 1-15 2-20 3-21", "--skew 1s", 1),
}


@pytest.mark.parametrize("name", by_tier(TIMED_PERMITS))
def test_semaphores_with_leases_and_skew(tmp_path, name):
    steps, options, code = TIMED_PERMITS[name]
    lines = holds("2027-01-03 10:00:{value:0>2},000 P{node} {verb} one of 2", steps)
    assert verified(written(tmp_path, lines), f"{PERMITS} {options}").exit_code() == code
