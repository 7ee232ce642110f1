"""A rule file with `as` gets the doubts of `--word`, and the declarations that a result proposes work."""

import re
import shlex
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.traces.logs.meaning import thresholds
from tests.support.fixtures.tiered_cases import one_healthy

LOCK = {"node {node} ... takes it": "acquire", "node {node} ... frees it": "release"}
LOOSE = {text.removeprefix("node "): name for text, name in LOCK.items()}
PRINTER = {"{node} acquired the lock": "acquire", "{node} released the lock": "release"}
ROLES = {"{node} leads": "leader", "{node} quits": "follower"}
APPLIES = {"{node} applied {index}: {entry...}$": "apply"}
FIELDS = {
    "acquire": "lock=L hold=true",
    "release": "lock=L hold=false",
    "leader": "role=leader",
    "follower": "role=follower",
    "apply": "entry={e} index={i}",
    "decide": "action=@decide entry={e} index={i}",
}
OTHER = "node b [t1] takes it; node b [t1] frees it"
NAMED = "a acquired the lock x; b acquired the lock y; a released the lock x; b released the lock y"
TURN = "a acquired the lock; a released the lock"
AGREED = "n1 applied 1: x; n2 applied 1: x"
# The lines, the words, and the verdicts before and after the proposed statement. The last is None if there is none.
CASES = {
    "crossing threads": (
        f"node a [t1] takes it; node a [t2] takes it; node a [t1] frees it; node a [t2] frees it; {OTHER}",
        LOCK,
        3,
        1,
    ),
    "a reentrant thread": (
        f"node a [t1] takes it; node a [t1] takes it; node a [t1] frees it; node a [t1] frees it; {OTHER}",
        LOCK,
        0,
        None,
    ),
    "two names": (
        f"{NAMED}; b acquired the lock x; b released the lock x",
        PRINTER,
        3,
        0,
    ),
    "one name": ("a acquired the lock x; b acquired the lock x; a released the lock x", PRINTER, 1, None),
    "a shared term": ("a leads term 1; a quits; b leads term 1", ROLES, 3, 1),
    "two terms": ("a leads term 1; a quits; b leads term 2", ROLES, 0, None),
    "a shared ballot": ("a leads, ballot (2, x); a quits; b leads, ballot (2, x)", ROLES, 3, None),
    "a resignation from another shard": (
        "b leads shard 5; b quits shard 5; a leads shard 7; a quits shard 5; b leads shard 7",
        ROLES,
        3,
        None,
    ),
    "a name that only the acquire has": (
        "a acquired the lock x; b acquired the lock y; a released the lock; b released the lock; b acquired the lock x",
        PRINTER,
        3,
        None,
    ),
    "an unread ending": (
        "a acquired the lock; a lost the lock; b acquired the lock; b released the lock",
        PRINTER,
        3,
        0,
    ),
    "an unread beginning": (
        "a acquired the lock; b re-acquired the lock; a released the lock; b acquired the lock; b released the lock",
        PRINTER,
        3,
        1,
    ),
    "routine lines": (
        "a acquired the lock; b is waiting for the lock; a released the lock; b acquired the lock; b released the lock",
        PRINTER,
        0,
        None,
    ),
    "a denial": (
        "node a takes it; node b never takes it; node a frees it; node b takes it; node b frees it",
        LOCK,
        3,
        0,
    ),
    "another wording": (f"{AGREED}; n3 executed 1: y", APPLIES, 3, 1),
    "another wording that agrees": (f"{AGREED}; n3 executed 1: x", APPLIES, 0, None),
    "a captured level": ("INFO a takes it; INFO a frees it; WARN b takes it; WARN b frees it", LOOSE, 3, None),
    "a first line that releases": (f"{TURN}; b released the lock; {TURN.replace('a ', 'c ')}", PRINTER, 0, None),
    "one holder": ("a acquired the lock; b grabs; a released the lock; c is idle", PRINTER, 3, None),
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_log(lines):
    stamped = (f"2026-01-05 10:{at // 60:02}:{at % 60:02}.250 {line}\n" for at, line in enumerate(lines.split("; ")))
    Path("app.log").write_text("".join(stamped), "utf-8")


def declarations(words):
    renamed = {text.replace("{index}", "{i}").replace("{entry", "{e"): name for text, name in words.items()}
    return {f"on_{name}": f'event on_{name} = "{text}" as "{FIELDS[name]}"' for text, name in renamed.items()}


def verified(lines, **options):
    Path("own.dsc").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return dscheck.verify("app.log", rules="own.dsc", **options)


@pytest.mark.parametrize(
    ("lines", "words", "code", "stated"), one_healthy(CASES.values(), healthy=0, column=2), ids=CASES
)
def test_declarations_get_the_verdict_of_words(lines, words, code, stated):
    write_log(lines)
    own = declarations(words)
    report = verified(own.values())
    assert report.exit_code() == code == dscheck.verify("app.log", words=words).exit_code()
    if stated is not None:
        reason = report.traces[0].answered[0].reason
        own |= {found[2]: found[1] for found in re.finditer(r"`(event (\w+) = .*?\")`", reason)}
        verified(own.values())
        ignoring = re.search(r"no event, pass (--word '.*?')", reason)
        assert run(["verify", "app.log", "--rules", "own.dsc", *shlex.split(ignoring[1] if ignoring else "")]) == stated


@pytest.mark.parametrize(("order", "code"), [(("frees it", "tells b"), 0), (("tells b", "frees it"), 3)])
def test_words_order_their_holders_by_counting_messages(order, code):
    steps = ["a takes it", *(f"a {step}" for step in order), "b hears a", "b takes it", "b frees it"]
    Path("app.log").write_text("".join(f"2026-01-05 10:00:00.250 node {step}\n" for step in steps), "utf-8")
    words = {**LOCK, "{node} tells {to}": "send", "{node} hears {from}": "recv"}
    assert dscheck.verify("app.log", words=words, skew="1s").exit_code() == code


@pytest.mark.parametrize(("last", "code"), [(1, 0), (2, 3)])
def test_the_rest_of_an_entry_includes_what_a_bar_cuts_off(last, code):
    Path("app.log").write_text(f"INFO|kv|r1 applied 1: SET|1\nINFO|kv|r2 applied 1: SET|{last}\n", "utf-8")
    assert verified(declarations({"{node} applied {index}: {entry}": "apply"}).values()).exit_code() == code


@pytest.mark.parametrize(("inner", "code"), [("Writer", 3), ("Reader", 0)])
def test_a_reader_and_a_writer_of_one_number_may_be_two_nodes(inner, code):
    hold = "{0} acquired {1} lock; {0} released {1} lock".format
    nested = f"Reader 1 acquired read lock; {hold(f'{inner} 1', 'write')}; Reader 1 released read lock"
    write_log(f"{hold('Writer 2', 'write')}; {nested}")
    own = (
        f'event {verb} = "{{node}} {verb} {{mode}} lock" as "lock=L hold={holds} mode={{mode}}"'
        for verb, holds in (("acquired", "true"), ("released", "false"))
    )
    assert verified(own).exit_code() == code


@pytest.mark.parametrize(("port", "code"), [("b", 1), ("c", 0)])
def test_a_peer_is_the_node_that_an_option_names(port, code):
    write_log("a sent to 5002 at 1; a sent to 5003 at 5; c got it at 2; b got it at 6")
    own = [
        'event sent = "{node} sent to {to} at {lc}" as "kind=send peer={to} lc={lc}"',
        'event got = "{node} got it at {lc}" as "kind=recv lc={lc}"',
    ]
    Path("own.dsc").write_text("\n".join(own), "utf-8")
    assert run(["verify", "app.log", "--rules", "own.dsc", "--node", f"5002={port}"]) == code


def test_a_lone_release_counts_from_the_previous_line_of_its_node():
    write_log(f"b is idle; {CASES['a first line that releases'][0]}")
    assert verified(declarations(PRINTER).values()).exit_code() == 3


def verified_with_rare_line(line):
    turns = "; ".join(f"{node} acquired lock jobs; {node} released lock jobs" for node in ("owl", "red-fox"))
    write_log(f"{turns}; owl acquired lock jobs; red-fox {line}; owl released lock jobs")
    words = {"{node} acquired lock {lock}": "acquire", "{node} released lock {lock}": "release"}
    return dscheck.verify("app.log", words=words).traces[0]


@pytest.mark.parametrize("verb", ["Acquired", "obtained"])
def test_the_template_for_a_rare_wording_has_the_captures_of_the_stated_one(verb):
    assert run(shlex.split(verified_with_rare_line(f"{verb} lock jobs").command)[1:]) == 1


@pytest.mark.parametrize(("line", "outcome"), [("Acquired lock users", "accepted"), ("obtained lock again", "unknown")])
def test_a_rare_wording_is_harmless_only_if_it_surely_names_another_lock(line, outcome):
    assert verified_with_rare_line(line).outcome == outcome


def test_a_field_states_that_a_skipped_value_means_nothing():
    write_log(CASES["two names"][0])
    assert verified(declarations(PRINTER).values(), fields={"lock": "null"}).exit_code() == 1


def test_an_event_without_fields_is_no_unread_line():
    write_log(CASES["an unread ending"][0])
    assert verified([*declarations(PRINTER).values(), 'event lost = "{node} lost the lock"']).exit_code() == 1


def test_the_proposal_keeps_the_names_that_rules_read():
    write_log("a leads term 1; a quits; b leads term 1")
    own = ['event wins = "{who} leads term {n}" as "node={who} role=leader"', declarations(ROLES)["on_follower"]]
    reason = verified(own).traces[0].answered[0].reason
    assert '`event wins = "{who} leads term {n}" as "node={who} role=leader term={n}"`' in reason


@pytest.mark.parametrize(("second", "code"), [("y", 3), ("x", 1)])
def test_a_captured_hold_has_the_doubts_too(second, code):
    steps = [("a", "true", "x"), ("b", "true", second), ("a", "false", "x"), ("b", "false", second)]
    steps += [("b", "true", "x"), ("b", "false", "x")]
    write_log("; ".join(f"{node} holds: {holds}, lock {lock}" for node, holds, lock in steps))
    assert verified(['event held = "{node} holds: {it}," as "lock=L hold={it}"']).exit_code() == code


@pytest.mark.second_tier
@pytest.mark.parametrize(("second", "code"), [("y", 3), ("x", 1)])
def test_lines_beyond_the_sample_are_read_again(second, code):
    turns = [f"{node} {verb} the lock x" for node in "ab" * 300 for verb in ("acquired", "released")]
    write_log("; ".join([*turns, CASES["two names"][0].replace("lock y", f"lock {second}")]))
    with thresholds.fast_path(thresholds.AT_ONCE):
        assert verified(declarations(PRINTER).values()).exit_code() == code


@pytest.mark.parametrize("meaning", ["apply", "decide"])
@pytest.mark.parametrize(("last", "code"), [("n3 is idle", 3), ("client3 is idle", 0), ("n3 applied 1: x", 0)])
def test_a_silent_replica_is_a_doubt_by_both_routes(meaning, last, code):
    write_log(f"n1 is idle; n2 is idle; {AGREED}; {last}")
    words = dict.fromkeys(APPLIES, meaning)
    assert dscheck.verify("app.log", words=words, finished=True).exit_code() == code
    assert verified(declarations(words).values(), finished=True).exit_code() == code


@pytest.mark.parametrize(("node", "code"), [("n3", 3), ("n1", 0)])
def test_a_silent_replica_is_found_in_records(node, code):
    rows = (("n1", "applied 1: x"), ("n2", "applied 1: x"), (node, "idle"))
    Path("app.log").write_text("".join(f'{{"node": "{name}", "msg": "{text}"}}\n' for name, text in rows), "utf-8")
    words = {"applied {index}: {entry...}$": "apply"}
    assert dscheck.verify("app.log", words=words, finished=True).exit_code() == code
    assert verified(declarations(words).values(), finished=True).exit_code() == code


HOLDS = [
    'event enters = "P{node} enters" as "lock=L hold=true"',
    'event leaves = "P{node} leaves" as "lock=L hold=false"',
]
HANDS = [
    'event enters = "it to P{node}" as "lock=L hold=true"',
    'event leaves = "P{node} hands it to" as "lock=L hold=false"',
]
TURNS = "P1 enters; P1 leaves; P2 enters; P2 leaves; P1 enters; {}; P2 leaves".format
PAIRS = ['event did = "did" as "entry={cmd} index={index}"']
COMMANDS = "node=a msg=did index=1 cmd=SET x; node=b msg=did index=1 cmd=SET {}".format
CLOCKS = [
    'event sent = "P{node} sent...clock {c}" as "kind=send lc={c}"',
    'event got = "P{node} got...clock {c}" as "kind=recv lc={c}"',
]
HEARD = [*CLOCKS, 'event heard = "P{node} heard" as "kind=recv"']
PING_PONG = "P1 sent it, clock 1; P2 got it, clock 2; P2 sent it, clock 3; P1 got it, clock 4; P1 sent it, clock 9"
PEERS = ['event sent = "P{node} sent to {to}...clock {c}" as "kind=send peer={to} lc={c}"', CLOCKS[1]]
SENDS = "P1 sent to {}, clock 1; P1 sent to 3, clock 5; P3 got it, clock 2; P2 got it, clock 2".format
ADJOINING = ['event sent = "P{node} sent to {to} {c}" as "kind=send peer={to} lc={c}"', CLOCKS[1]]
WRITERS = [
    'event takes = "Writer {node} acquired write" as "lock=L hold=true"',
    'event frees = "Writer {node} released write" as "lock=L hold=false"',
]
READS = "Reader {0} acquired read lock; {1}Reader {0} released read lock; ".format
WRITES = "Writer {0} acquired write lock; Writer {0} released write lock; ".format
EARLIER = READS(1, READS(2, "")) + WRITES(1) + WRITES(2)
BALLOTS = ['event wins = "P{node} wins {t}" as "role=leader term={t}"']
VECTORS = [one.replace("{c}", "{c...}$", 1).replace("lc=", "vc=") for one in CLOCKS]
DECIDES = declarations({"{node} decided {index}: {entry}": "decide"}).values()
# The declarations, the lines, and the exit code.
DECLARED = {
    "other words after a pair": (PAIRS, COMMANDS("y"), 3),
    "equal words after a pair": (PAIRS, COMMANDS("x"), 0),
    "an overlap on one line": (HOLDS[::-1], TURNS("P2 enters.P1 leaves."), 3),
    "a handover against the order of the file": (HOLDS, TURNS("P1 leaves.P2 enters."), 3),
    "a handover in the order of the file": (HOLDS[::-1], TURNS("P1 leaves.P2 enters."), 0),
    "a handover in one sentence": (HANDS[::-1], "P0 gives it to P1; P1 hands it to P2; P2 hands it to P1", 0),
    "two wordings on one line": (
        [*HOLDS, HOLDS[0].replace("} enters", "} barges")],
        TURNS("P1 leaves; P2 enters.P1 barges."),
        3,
    ),
    "a skipped clock behind its send": (HEARD, f"{PING_PONG}; P2 heard it, clock 4", 3),
    "a skipped clock that advances": (HEARD, f"{PING_PONG}; P2 heard it, clock 10", 0),
    "two receivers": (PEERS, SENDS("2 and 3"), 0),
    "one receiver": (PEERS, SENDS("2"), 1),
    "an amount after the receiver": (PEERS, SENDS("2, 3 bytes"), 1),
    "a phrase after two receivers": (PEERS, SENDS("2, 3 this time"), 0),
    "a clock after the receiver": (
        ADJOINING,
        "P1 sent to 2 3; P1 sent to 3 7; P3 got it, clock 4; P2 got it, clock 4",
        1,
    ),
    "a writer inside an unread reader": (WRITERS, EARLIER + READS(1, WRITES(1)), 3),
    "a writer after an unread reader": (WRITERS, EARLIER + READS(1, "") + WRITES(1), 0),
    "a hash that ends in dots": (DECIDES, "r1 decided 1: ab12cd...; r2 decided 1: ab12cd34ef", 0),
    "another hash that ends in dots": (DECIDES, "r1 decided 1: ab12ce...; r2 decided 1: ab12cd34ef", 1),
    "a word that ends in dots": (DECIDES, "r1 decided 1: x...; r2 decided 1: x", 0),
    "dots after a later word": (
        [one.replace('{e}"', '{e} now"', 1) for one in DECIDES],
        "r1 decided 1: ab12cd now...; r2 decided 1: ab12cd34ef now...",
        3,
    ),
    "two ballots": (BALLOTS, "P1 wins 2:a; P2 wins 2:b", 0),
    "one ballot": (BALLOTS, "P1 wins 2:a; P2 wins 2:a", 1),
    "vectors without brackets": (VECTORS, "Pa sent it, clock a:1 b:0; Pb got it, clock a:1 b:1", 0),
    "the start of a vector": (
        [one.replace("lc=", "vc=") for one in CLOCKS],
        "Pa sent it, clock a:1 b:0; Pb got it, clock a:1 b:1",
        3,
    ),
}


@pytest.mark.parametrize(("own", "lines", "code"), one_healthy(DECLARED.values(), healthy=0), ids=DECLARED)
def test_exit_code_of_declarations(own, lines, code):
    write_log(lines.removesuffix("; "))
    assert verified(own, order="total").exit_code() == code


@pytest.mark.parametrize("name", ["other words after a pair", "an overlap on one line", "two receivers"])
def test_blocks_are_read_like_single_lines(name):
    own, lines, code = DECLARED[name]
    write_log(lines)
    with thresholds.fast_path(thresholds.AT_ONCE):
        assert verified(own, order="total").exit_code() == code


@pytest.mark.parametrize(("line", "code"), [("P2 enters.P1 leaves.", 3), ("P1 leaves; P2 enters", 0)])
def test_a_word_does_not_hide_the_event_of_a_later_one(line, code):
    write_log(f"P1 is up; {TURNS(line)}")
    own = ['event up = "P{node} is up" as "role=follower"']
    words = {"P{node} leaves": "release", "P{node} enters": "acquire"}
    with thresholds.fast_path(thresholds.AT_ONCE):
        assert verified(own, words=words, checks=["mutual-exclusion"]).exit_code() == code


@pytest.mark.parametrize(("permits", "code"), [("3", 0), ("2", 1)])
def test_a_field_states_the_number_of_permits(permits, code):
    write_log("P1 enters; P2 enters; P3 enters; P1 leaves; P2 leaves; P3 leaves; P4 enters")
    assert verified(HOLDS, fields={"permits": permits}).exit_code() == code
