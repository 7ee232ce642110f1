"""What the templates of `--word` read, and what keeps them from passing a violation."""

import json
import shlex

import pytest

import dscheck
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.templates.listing import listing
from tests.support.fixtures.sentence_logs import drafted, followed, verified
from tests.support.fixtures.tiered_cases import default, one_healthy, tiered

LOCK = "--word 'P{node} enters=acquire' --word 'P{node} leaves=release'"
RELEASE_FIRST = "--word 'P{node} leaves=release' --word 'P{node} enters=acquire'"
EXPIRY = "--word 'P{node} enters {lock}=acquire' --word 'P{node} leaves {lock}=release' --word '{lock} lapses=release'"
LEADER = "--word 'P{node} is the boss=leader'"
CLOCKS = "--word 'P{node} sent...clock {lc}=send' --word 'P{node} received...clock {lc}=recv'"
PEERS = "--word 'P{node} sent to {to}...clock {lc}=send' --word 'P{node} received...clock {lc}=recv'"
TURNS = ["P1 enters", "P1 leaves", "P2 enters", "P2 leaves", "P1 enters", "P1 leaves"]
OVERLAP = ["P1 enters", "P2 enters", "P1 leaves", "P2 leaves"]
# The first receive is of the third send, but only the number shows that.
NUMBERED = ["P1 sent note 71, clock 1", "P1 sent note 72, clock 2", "P1 sent note 73, clock 3"]
NUMBERED += ["P2 received note 73, clock 3", "P2 received note 71, clock 4"]
# P3 can only have received the second send, unless that of clock 1 went to it too.
TWO_SENDS = ["P1 sent to {}, clock 1", "P1 sent to 3, clock 5", "P3 received it, clock 2"]
PING_PONG = ["P1 sent it, clock 1", "P2 received it, clock 2", "P2 sent it, clock 3", "P1 received it, clock 4"]
LOCAL_STEPS = [*PING_PONG, *(f"P1 does a local step, clock {clock}" for clock in (5, 6, 7))]
HEARD = f"{CLOCKS} --word 'P{{node}} heard=recv'"


def dated(*seconds):
    return [f"{line} at 10:00:0{second}" for line, second in zip(TURNS, seconds, strict=True)]


def timed(layout, *times):
    return [layout.format(line=line, time=time) for line, time in zip(TURNS, times, strict=True)]


CASES = {
    "turns": (TURNS, LOCK, 0),
    "overlap": (OVERLAP, LOCK, 1),
    "two locks": (
        ["P1 enters a", "P2 enters b", "P1 leaves a", "P2 leaves b", "P2 enters a", "P2 leaves a"],
        "--word 'P{node} enters {lock}=acquire' --word 'P{node} leaves {lock}=release'",
        0,
    ),
    "an equals sign in a template": (
        ["P1 leads term=2", "P2 leads term=2"],
        "--word 'P{node} leads term={term}=leader'",
        1,
    ),
    "a pair beside the template": (["P1 is the boss term=1", "P2 is the boss term=2"], LEADER, 0),
    "a line with own fields beside a template": (["node=1 role=leader term=2", "P2 is the boss term=2"], LEADER, 1),
    "the first template wins": (
        ["P1 enters", "P2 enters later", "P1 leaves", *TURNS[2:]],
        f"--word 'enters later=ignore' {LOCK}",
        0,
    ),
    "a crash ends a hold": (["P1 enters", "P1 is gone", *TURNS[2:]], f"{LOCK} --word 'P{{node}} is gone=crash'", 0),
    "a crash ends no other hold": (
        ["P1 enters", "P3 is gone", *TURNS[2:]],
        f"{LOCK} --word 'P{{node}} is gone=crash'",
        1,
    ),
    "no crash occurs": (TURNS, f"{LOCK} --word 'P{{node}} is gone=crash'", 0),
    "a mistyped release": (TURNS, LOCK.replace("leaves", "laeves"), 3),
    "a mistyped second acquire": (TURNS, f"{LOCK} --word 'P{{node}} barges=acquire'", 3),
    "only optional templates": (TURNS, "--word 'P{node} is gone=crash'", 3),
    "a near match": ([*TURNS[:3], "P1 quietly enters", *TURNS[3:]], LOCK, 3),
    "two events on a line": ([*TURNS[:2], "P2 entersP3 enters", *TURNS[3:]], LOCK, 3),
    "lost lines": ([*TURNS, "journal: Suppressed 40 messages from app.service"], LOCK, 3),
    "an unread acquire": ([*TURNS[:3], "P3 acquired the lock", *TURNS[3:]], LOCK, 3),
    "an ignored one": ([*TURNS[:3], "P3 acquired the lock", *TURNS[3:]], f"{LOCK} --word 'acquired the=ignore'", 0),
    "an unread acquire that changes nothing": ([*TURNS, "P3 acquired the lock"], LOCK, 0),
    "an unread crash": (["P1 enters", "P1 has crashed", *TURNS[2:]], LOCK, 3),
    "an unread leader": (["P1 is the boss", "P2 waits", "P2 became the leader", "P1 works"], LEADER, 3),
    "reports of two leaders": (
        ["P1 bows to 3", "P2 bows to 2", "P1 waits"],
        "--word 'P{node} bows to {leader}=leader' --order total",
        1,
    ),
    "a skipped id": (NUMBERED, CLOCKS, 3),
    "a discarded id": (NUMBERED, CLOCKS.replace("...", " note {_}, "), 0),
    "a captured id": (NUMBERED, CLOCKS.replace("...", " note {msg}, "), 1),
    "a skipped time": (dated(1, 5, 3, 7, 8, 9), LOCK, 3),
    "a skipped time that agrees with the lines": (dated(1, 2, 3, 7, 8, 9), LOCK, 0),
    "a discarded time": (dated(1, 5, 3, 7, 8, 9), LOCK.replace("s=", "s at {_}="), 0),
    "a skipped tick": (timed("{line} at {time}", 1, 5, 3, 7, 8, 9), LOCK, 3),
    "a skipped tick that agrees with the lines": (timed("{line} at {time}", 1, 2, 3, 7, 8, 9), LOCK, 0),
    "skipped seconds": (timed("[{time}.25] {line}", 1, 5, 3, 7, 8, 9), LOCK, 3),
    "a skipped duration": (timed("{line}, wait time {time}", 4, 9, 2, 7, 1, 3), f"{LOCK} --strict", 0),
    "an unread clock that goes back": ([*PING_PONG, "P1 writes, clock 2"], CLOCKS, 3),
    "an unread value that is no clock": ([*PING_PONG, "P1 writes, clock 2"], f"{CLOCKS} --assume unread-clock", 0),
    "an unread clock that goes back, strictly": ([*PING_PONG, "P1 writes, clock 2"], f"{CLOCKS} --strict", 3),
    "an unread clock that stays, strictly": ([*PING_PONG, "P1 is done, clock 4"], f"{CLOCKS} --strict", 0),
    "an unread local step": ([*PING_PONG, "P1 does a local step, clock 2"], CLOCKS, 3),
    "unread local steps that advance": (LOCAL_STEPS, CLOCKS, 0),
    "a skipped clock": ([*PING_PONG, "P2 sent it, clock 9", "P1 heard it, clock 2"], HEARD, 3),
    "a skipped clock behind its send": ([*PING_PONG, "P1 sent it, clock 9", "P2 heard it, clock 4"], HEARD, 3),
    "a skipped clock that advances": ([*PING_PONG, "P1 sent it, clock 9", "P2 heard it, clock 10"], HEARD, 0),
    "a receive without a clock": ([*PING_PONG, "P1 sent it, clock 9", "P2 heard", "P2 sent it, clock 8"], HEARD, 3),
    "a receive with a pair, strictly": (
        [*PING_PONG, "P1 sent it, clock 9", "P2 heard lamport=10"],
        f"{HEARD} --strict",
        0,
    ),
    "one receiver": ([line.format("2") for line in TWO_SENDS] + ["P2 received it, clock 2"], PEERS, 1),
    "two receivers": ([line.format("2 and 3") for line in TWO_SENDS] + ["P2 received it, clock 2"], PEERS, 0),
    "a port": ([line.format("5002") for line in TWO_SENDS] + ["P2 received it, clock 2"], PEERS, 0),
    "a named port": (
        [line.format("5002") for line in TWO_SENDS] + ["P2 received it, clock 2"],
        f"{PEERS} --node 5002=2",
        1,
    ),
    "a clock in a wrapper": (["P1 sent it, clock Clock(4)", "P2 received it, clock Clock(3)"], CLOCKS, 1),
    "vectors as pairs": (
        ["Pa sent it, clock [{a,1},{b,0}]", "Pb received it, clock [{a,0},{b,1}]"],
        CLOCKS.replace("{lc}", "{vc}"),
        1,
    ),
    "a clock that is no number": (["P1 sent it, clock late", "P2 received it, clock 3"], CLOCKS, 2),
    "a vector that is cut short": (
        ["Pa sent it, clock a:1 b:0", "Pb received it, clock a:1 b:1"],
        CLOCKS.replace("{lc}", "{vc}"),
        2,
    ),
    "a whole vector without brackets": (
        ["Pa sent it, clock a:1 b:0", "Pb received it, clock a:1 b:1"],
        CLOCKS.replace("{lc}", "{vc...}"),
        0,
    ),
    "an acquire without a node": (
        ["P1 enters", "P2 enters", "it begins"],
        "--word 'P{node} enters=acquire' --word 'it begins=acquire'",
        2,
    ),
    "an expiry": (["P1 enters a", "a lapses", "P2 enters a", "P2 leaves a", "P1 enters a"], EXPIRY, 0),
    "an expiry that comes too late": (["P1 enters a", "P2 enters a", "a lapses", "P2 leaves a"], EXPIRY, 1),
    "an expiry of another lock": (["P1 enters a", "P2 enters b", "b lapses", "P2 enters a", "P1 leaves a"], EXPIRY, 1),
    "an expiry without a holder": (
        ["P1 enters a", "P1 leaves a", "a lapses", "P2 enters a"],
        f"{EXPIRY} --order total",
        0,
    ),
    "an expiry of one of two locks": (
        ["P1 enters a", "P2 enters b", "it lapses", "P2 enters a", "P2 leaves a"],
        EXPIRY.replace("{lock} lapses", "it lapses"),
        2,
    ),
    "an unread acquire that would leave an expiry unclear": (
        ["P1 enters a", "P3 acquired the lock", "it lapses", "P2 enters a", "P2 leaves a", "P1 enters a"],
        EXPIRY.replace("{lock} lapses", "it lapses"),
        3,
    ),
    "two templates on a line": ([*TURNS, "P1 enters", "P2 enters.P1 leaves.", *TURNS[3:]], RELEASE_FIRST, 3),
    "a handover on one line": ([*TURNS, "P1 enters", "P1 leaves.P2 enters.", *TURNS[3:]], LOCK, 3),
    "a line that mentions another event": (
        [*TURNS, "P2 enters after P1 leaves", *TURNS[3:]],
        f"--word 'P{{node}} enters after...leaves=acquire' {RELEASE_FIRST}",
        0,
    ),
    "double quotes": (['P1 enters "a b"', 'P2 enters "a b"'], """--word 'P{node} enters "{lock}"=acquire'""", 1),
    "turns, strictly": (["P2 leaves", *TURNS], f"{LOCK} --strict", 0),
    "a release of an unread hold, strictly": ([*TURNS[:5], "P2 slips in", "P2 leaves"], f"{LOCK} --strict", 3),
    "an acquire without the lock of the others, strictly": (
        ["P1 enters a", "P2 barges in", "P2 leaves a", "P1 leaves a", "P2 enters a", "P2 leaves a"],
        EXPIRY.replace("{lock} lapses=release", "P{node} barges=acquire") + " --strict",
        3,
    ),
    "one leader among others": (["P1 waits", "P2 is the boss"], LEADER, 0),
    "one leader among others, strictly": (["P1 waits", "P2 is the boss"], f"{LEADER} --strict", 3),
    "one leader alone": (["P2 waits", "P2 is the boss"], LEADER, 3),
    "a repeated clock, strictly": (
        ["P1 sent it, clock 1", "P2 received it, clock 2", "P2 sent it, clock 2", "P1 received it, clock 3"],
        f"{CLOCKS} --strict",
        3,
    ),
    "a broadcast, strictly": (
        ["P1 sent it, clock 1", "P1 sent it, clock 1", "P2 received it, clock 2", "P3 received it, clock 2"],
        f"{CLOCKS} --strict",
        0,
    ),
    "two runs": (["P1 enters", "P2 waits", "--- next", *TURNS[2:]], f"{LOCK} --delimiter '^--- '", 0),
}


def written(folder, lines, name="run.log"):
    (folder / name).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return folder / name


@pytest.mark.parametrize(("lines", "options", "code"), one_healthy(CASES.values(), healthy=0), ids=CASES)
def test_exit_code(tmp_path, lines, options, code):
    assert verified(written(tmp_path, lines), options).exit_code() == code


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "name",
    [
        "an unread acquire",
        "an unread leader",
        "a skipped id",
        "a skipped time",
        "skipped seconds",
        "a skipped clock",
        "an unread local step",
    ],
)
def test_the_suggested_command_finds_the_violation(tmp_path, name):
    lines, options, _ = CASES[name]
    assert followed(verified(written(tmp_path, lines), options)).exit_code() == 1


def test_a_rejection_quotes_the_lines_and_draws_the_overlap(tmp_path):
    (result,) = verified(written(tmp_path, ["starting", *OVERLAP]), LOCK).traces
    (finding,) = result.answered
    assert {(one.place.line, one.quote) for one in finding.core} == set(enumerate(OVERLAP, 2))
    assert [(hold.start, hold.end, hold.guilty) for hold in finding.diagram.holds] == [(0, 2, True), (1, 3, True)]


@pytest.mark.parametrize("is_faulty", [False, True])
def test_a_long_log_with_a_late_first_event(tmp_path, is_faulty):
    texts = ["waits"] * (THRESHOLDS.get().lines + 3000) + TURNS + (OVERLAP if is_faulty else []) + ["waits"]
    lines = [f"2027-01-03 10:{at // 600:02}:{at % 600 / 10:06.3f} INFO {text}" for at, text in enumerate(texts)]
    (result,) = verified(written(tmp_path, lines), LOCK).traces
    assert result.outcome == ("rejected" if is_faulty else "accepted")
    assert result.lines.events + result.lines.irrelevant == len(lines)


def test_an_unread_line_counts_after_the_sample(tmp_path):
    lines = [*TURNS * 300, "P1 enters", "P3 acquired the lock", "P1 leaves"]
    assert verified(written(tmp_path, lines), LOCK).exit_code() == 3


def test_the_file_names_the_node_and_a_quiet_file_is_one(tmp_path):
    written(tmp_path, ["10:00:01 goes in 1st", "10:00:04 comes out"], "a.log")
    written(tmp_path, ["10:00:02 goes in 2nd", "10:00:05 comes out"], "b.log")
    written(tmp_path, ["10:00:03 waits"], "c.log")
    assert verified(tmp_path, "--word 'goes in {_}=acquire' --word 'comes out=release'").exit_code() == 1


def test_threads_that_only_a_file_names_are_a_doubt(tmp_path):
    written(tmp_path, ["10:00:01 t1 goes in", "10:00:02 t2 goes in", "10:00:03 t1 comes out"], "a.log")
    written(tmp_path, ["10:00:05 t3 goes in", "10:00:06 t3 comes out"], "b.log")
    findings = verified(tmp_path, "--word 'goes in=acquire' --word 'comes out=release'").traces[0].findings
    assert [doubt.name for finding in findings for doubt in finding.doubts] == ["shared-node"]


def test_a_critical_section_is_quoted_whole(tmp_path):
    lines = [f"10:00:0{at} [{step[1]}] {step[3:].upper()} CRITICAL SECTION" for at, step in enumerate(OVERLAP)]
    (finding,) = followed(verified(written(tmp_path, lines))).traces[0].answered
    assert len(finding.core) == len(lines)
    assert all(one.quote.endswith(lines[one.place.line - 1][9:]) for one in finding.core)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "lines",
    [
        [f"P{node} won the election of term 4 with 3 votes" for node in (1, 2)],
        [f"10:00:0{node} [{node}] becomes the leader; term=4, log=[]" for node in (1, 2)],
    ],
    ids=["votes", "a key of messages"],
)
def test_the_draft_finds_two_leaders(tmp_path, lines):
    assert followed(verified(written(tmp_path, lines))).exit_code() == 1


@pytest.mark.second_tier
def test_clocks_in_pairs_get_a_draft_for_their_sentences(tmp_path):
    written(tmp_path, [f"A note was sent (LAMPORT={clock})" for clock in (1, 2, 3)], "a.log")
    written(tmp_path, [f"A note was received (LAMPORT={clock})" for clock in (2, 3, 4)], "b.log")
    report = verified(tmp_path)
    assert (report.exit_code(), followed(report).exit_code()) == (3, 0)


def test_records_in_python_keep_their_other_keys():
    steps = [(1, "enters", "a"), (2, "enters", "b"), (1, "leaves", "a"), (2, "enters", "a")]
    records = [{"message": f"P{node} {verb}", "lock": lock} for node, verb, lock in steps]
    words = {"P{node} enters": "acquire", "P{node} leaves": "release"}
    assert dscheck.verify(records, words=words).ok
    assert (
        dscheck.verify([*records[:2], records[3]], words={"P{node} enters": "acquire"}, order="total").exit_code() == 1
    )


def test_a_whole_name_with_braces_is_no_template(tmp_path):
    steps = [("a", "Took {Name}"), ("b", "Took {Name}"), ("a", "Gave {Name}")]
    lines = [json.dumps({"node": node, "event": event}) for node, event in steps]
    assert (
        verified(written(tmp_path, lines), "--word 'Took {Name}=acquire' --word 'Gave {Name}=release'").exit_code() == 1
    )


def test_an_array_on_one_line_locates_events_by_index(tmp_path):
    log = written(tmp_path, [json.dumps([{"msg": text} for text in ["hello", *OVERLAP]])], "run.json")
    (finding,) = verified(log, LOCK).traces[0].answered
    assert sorted(one.place.line for one in finding.core) == [2, 3, 4, 5]


@pytest.mark.parametrize(
    ("word", "column"),
    [
        ("P{pid} enters=acquire", 2),
        ("P{term} enters {term}=acquire", 16),
        ("P{node}{lock} enters=acquire", 8),
        ("P{} enters=acquire", 2),
        ("P{node enters=acquire", 2),
        ("P{ node } enters=acquire", 2),
        ("{node}=acquire", 1),
        ("P{node} enters=aquire", 16),
    ],
)
def test_a_bad_word_is_refused_with_its_position_and_a_remedy(tmp_path, word, column):
    with pytest.raises(WrongQuestion, match=f"column {column}:") as refusal:
        verified(written(tmp_path, TURNS), f"--word {shlex.quote(word)}")
    assert refusal.value.help


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "wording",
    [
        "[worker-{node}] {verb} lock 'db-migrate'",
        '[worker-{node}] {verb} lock "db-migrate"',
        "worker-{node}: {verb} lock job-7.",
        "{verb} lock 'db-migrate' worker=w{node}",
        "{verb} lock 'db-migrate' cook=w{node}",
        'worker {node} $(touch x) `id` {verb} the "big" lock; it\'s so',
        "worker {node} {{x}} {verb} {{a: b}} lock",
        "worker {node} \a{verb} \x1b lock",
    ],
)
@pytest.mark.parametrize(("steps", "code"), tiered([(TURNS, 0), default(OVERLAP, 1)]), ids=["healthy", "faulty"])
def test_the_draft_of_an_awkward_line_runs_and_matches(tmp_path, wording, steps, code):
    texts = (wording.format(node=step[1], verb="Acquired" if "enters" in step else "Released") for step in steps)
    report = verified(written(tmp_path, (f"2027-01-03 10:00:{at:02},120 INFO {text}" for at, text in enumerate(texts))))
    assert report.exit_code() in (2, 3)
    assert drafted(report).isprintable()
    assert followed(report).exit_code() == code


def test_without_a_guess_there_is_no_command(tmp_path):
    report = verified(written(tmp_path, ["job 1 is stirred", "job 2 is stirred", "the pot boils"]))
    assert report.exit_code() == 2
    assert not drafted(report)
    assert "job {_} is stirred" in report.errors[0].help


def test_the_events_of_the_miner_keep_verbs_apart(tmp_path):
    lines = [f"cook {at} asked at 10{at}:{verb} oven:20{at}" for at in range(3) for verb in ("took", "freed")]
    assert len(listing([str(written(tmp_path, lines))], None, ReadOptions())) == 2


def lines_in(folder, lines, name="app.log"):
    (folder / name).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return folder / name


GENERAL = "--word 'P{node} is...boss=leader'"
IN_OFFICE = ["P1 is now boss", "P1 is no longer boss", "P2 is now boss", "P2 is no longer boss", "P1 is now boss"]


@pytest.mark.parametrize(("lines", "outcome"), [(IN_OFFICE, "accepted"), (["P2 is now boss", *IN_OFFICE], "rejected")])
def test_template_whose_lines_a_more_general_one_takes_is_tried_before_it(tmp_path, lines, outcome):
    report = verified(lines_in(tmp_path, lines), f"{GENERAL} --word 'P{{node}} is no longer boss=follower'")
    assert (followed(report) if outcome == "accepted" else report).outcome == outcome
    assert report.outcome != "accepted"


def test_needed_template_without_lines_gets_the_command_with_the_right_order(tmp_path):
    lines = [line.replace("leaves", "leaves what it enters") for line in TURNS]
    report = verified(lines_in(tmp_path, lines), LOCK.replace(" enters", "...enters"))
    assert (report.outcome, followed(report).outcome) == ("unknown", "accepted")


def test_last_template_may_be_for_whatever_remains(tmp_path):
    assert verified(lines_in(tmp_path, TURNS), f"{LOCK} --word 'P{{node}} {{_}}=local' --strict").outcome == "accepted"


HANDED_BACK = {
    "before any holder": ("- 1 - 2 - 1 -", "accepted"),
    "before an overlap": ("- 1 2 - - 1 -", "rejected"),
    "without an acquire that was read": ("1 - - 2 - 1 -", "accepted"),
}


@pytest.mark.parametrize(("steps", "outcome"), HANDED_BACK.values(), ids=HANDED_BACK)
def test_release_that_names_no_node_may_find_no_holder(tmp_path, steps, outcome):
    lines = ["handed back" if step == "-" else f"given to w{step}" for step in steps.split()]
    options = "--word 'given to {node}=acquire' --word 'handed back=release' --strict"
    report = verified(lines_in(tmp_path, lines), options)
    assert (report.outcome, report.errors) == (outcome, ())


@pytest.mark.second_tier
@pytest.mark.parametrize(("last", "is_silent"), [("P2 works", True), ("P1 works", False)])
def test_rejection_says_where_the_earlier_leader_falls_silent(tmp_path, last, is_silent):
    lines = ["P1 is the boss", "P1 works", "P2 is the boss", last]
    path = lines_in(tmp_path, [f"2026-03-01 09:00:0{2 * at}.000 {line}" for at, line in enumerate(lines)])
    (finding,) = verified(path, LEADER).traces[0].answered
    assert finding.outcome == "rejected"
    assert (f"falls silent after {path}:2" in finding.reason) is is_silent
    assert ("`crash`" in finding.reason) is is_silent


CLOCK_WORDS = "--word '{node} sent {msg} at {lc}=send' --word '{node} got {msg} at {lc}=recv'"
TERM_WORDS = "--word '{node} leads term {term}=leader'"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "words", "code"),
    [
        (["a sent m1 at 2.0", "b got m1 at 3.0"], CLOCK_WORDS, 0),
        (["a sent m1 at 2.0", "b got m1 at 1.0"], CLOCK_WORDS, 1),
        (["a sent m1 at 2.0", "b got m1 at 2.5"], CLOCK_WORDS, 2),
        (["a leads term 1480", "b leads term 1,481"], TERM_WORDS, 0),
        (["a leads term 1480", "b leads term 1,480"], TERM_WORDS, 1),
        (["a leads term 2.0", "b leads term 2.1", "a leads term 3.0"], TERM_WORDS, 0),
        (["a leads term 2.0", "b leads term 2.1", "b leads term 2.0"], TERM_WORDS, 1),
    ],
)
def test_a_count_may_be_written_as_a_float_or_with_commas(tmp_path, lines, words, code):
    (tmp_path / "run.log").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    assert verified(tmp_path / "run.log", words).exit_code() == code
