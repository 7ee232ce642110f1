"""The ready-made rules for Raft, on the logs of the example program and of a simulated cluster."""

import json
import re
from pathlib import Path

import pytest

import dscheck
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_range
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.generators.raft_logs import Cluster

RULES = (ROOT / "specs" / "rules" / "raft_rules.dsc").read_text("utf-8")
LOGS = ROOT / "traces" / "raft"
HEALTHY = (LOGS / "healthy.log").read_text("utf-8")
WITHOUT_TERM = RULES.replace("wins term {term}", "wins")
COUNTED_WIN = "0 counts the vote of 1 in term 2; 0 wins term 2"
WIN = f"0 stands in term 2; 1 votes for 0 in term 2; {COUNTED_WIN}"
WIN_WITH_OLD_ENTRY = f"0 stands in term 2; 1 votes for 0 in term 2, last entry 1 of term 1; {COUNTED_WIN}"
SPARE_VOTE = "2 votes for 2 in term 2; 2 votes for 0 in term 2"
VOTE_WITH_LENGTH = "1 votes for 2 in term 1, last entry 1 of term 0"
COMMIT = "0 commits up to 1 in term 2"


def failures(folder: Path, log: str, rules: str = RULES, order: str | None = "total") -> set[str]:
    """Return the rules that reject some test, and the unknown ones with a question mark."""
    (folder / "test.log").write_text(log, "utf-8")
    (folder / "rules.dsc").write_text(rules, "utf-8")
    report = dscheck.verify(folder / "test.log", rules=folder / "rules.dsc", delimiter="=== RUN", order=order)
    assert not report.errors, str(report)
    failed = [one for result in report.traces for one in result.answered if one.outcome != "accepted"]
    assert report.ok == (not failed)
    return {one.check + "?" * (one.outcome != "rejected") for one in failed}


def with_last_test(lines: str) -> str:
    """Return a healthy test, followed by a test of three servers in which `; ` separates the lines."""
    text = "".join(f"server {line}\n" for line in f"0 starts; 1 starts; 2 starts; {lines}".split("; "))
    text = re.sub(r"votes for [^,\n]*(?=\n)", r"\g<0>, last entry 0 of term 0", text)
    return f"{HEALTHY[HEALTHY.rindex('=== RUN') :]}=== RUN   TestLast\n{text}"


def only_test(lines: str) -> str:
    return with_last_test(lines).partition("TestLast\n")[2]


def rules_without(event: str) -> str:
    """Make an event optional and unmatched, and delete the rules that its comment names."""
    ((advice, declaration),) = re.findall(rf"Without it, (.*)\n(?:#.*\n)?((?:optional )?event {event} .*)", RULES)
    names = set(re.findall(r"`(\w+)`", advice))
    if "all rules but" in advice:
        names = set(re.findall(r"^rule (\w+)", RULES, re.MULTILINE)) - names
    rules = re.sub(rf"^rule (?:{'|'.join(names)}):.*\n(?: .*\n)*", "", RULES, flags=re.MULTILINE)
    captures = " and ".join(re.findall(r"{\w+}", declaration))  # With its other words, it would look mistyped.
    return rules.replace(declaration, f'optional event {event} = "unseen {captures}"')


@pytest.mark.sampled(3)
@pytest.mark.second_tier
@pytest.mark.parametrize("rules", [RULES, WITHOUT_TERM], ids=["as shipped", "wins without a term"])
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("healthy", set()),
        ("double_vote", {"one_vote"}),
        ("stale_vote", {"up_to_date", "complete_leader"}),
        ("early_commit", {"stored_first"}),
        ("old_commit", {"own_term"}),
    ],
)
def test_logs_of_the_example(tmp_path, rules, name, expected):
    assert failures(tmp_path, (LOGS / f"{name}.log").read_text("utf-8"), rules) == expected


@pytest.mark.sampled(1)
@pytest.mark.second_tier
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in further_range(1, 5))])
@pytest.mark.parametrize("is_verbose", [False, True])
def test_correct_cluster_is_accepted(tmp_path, seed, is_verbose):
    log = "".join(Cluster(seed, size, is_verbose=is_verbose).run(3000) for size in (3, 4, 5, 7))
    assert failures(tmp_path, log, WITHOUT_TERM if seed % 2 else RULES) == set()


@pytest.mark.sampled(2)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("bug", "rule"),
    [
        ("forgets its vote", "one_vote"),
        ("has no own vote", "own_vote"),
        ("counts old votes", "real_votes"),
        ("counts votes twice", "elected"),
        ("commits early", "stored_first"),
        ("ignores logs", "up_to_date"),
    ],
)
def test_planted_bug_is_rejected(tmp_path, bug, rule):
    cluster = Cluster(0, 5, is_verbose=rule in ("one_vote", "elected", "stored_first"), bug=bug)
    assert rule in failures(tmp_path, cluster.run(8000))


@pytest.mark.sampled(6)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("1 stands in term 2; 0 stands in term 2; 1 votes for 0 in term 2", {"own_vote"}),
        ("1 stands in term 2; 1 starts; 0 stands in term 2; 1 votes for 0 in term 2", set()),
        ("1 stands in term 2; 2 votes for 1 in term 2; 1 starts; 1 votes for 0 in term 2", {"own_vote"}),
        ("1 stands in term 2; 1 votes for 0 in term 1; 1 votes for 0 in term 2", set()),
        ("1 stands in term 2; 1 stands in term 1; 1 votes for 0 in term 2", set()),
        ("1 stands in term 2; 1 stores up to 0 in term 1; 1 votes for 0 in term 2", set()),
        ("1 stores up to 0 in term 1; 1 stands in term 2; 1 votes for 0 in term 2", {"own_vote"}),
        ("1 stands in term 2; 2 stores up to 0 in term 1; 2 starts; 1 votes for 0 in term 2", {"own_vote"}),
        ("1 stands in term 2; 1 votes for 0 in term 2; 1 starts", {"own_vote"}),
        ("1 stands in term 2; 1 votes for 0 in term 2; 1 stands in term 1", {"own_vote"}),
        ("6 stands in term 9", set()),
        ("6 votes for 0 in term 1", {"cluster_size"}),
        ("0 wins term 1", {"elected", "counted_majority"}),
        ("0 stands in term 1; 0 votes for 0 in term 1; 0 wins term 1", {"elected", "counted_majority"}),
        ("0 stores up to 1 in term 1; 0 commits up to 1 in term 1", {"stored_first"}),
        ("2 stores up to 1 in term 2; 1 commits up to 1 in term 2; 0 commits up to 1 in term 1", {"stored_first"}),
        (f"{WIN_WITH_OLD_ENTRY}; 1 stores up to 1 in term 2; {COMMIT}; 1 stores up to 2 in term 2", {"own_term"}),
        (f"{WIN_WITH_OLD_ENTRY}; 1 stores up to 2 in term 2; {COMMIT}", set()),
        (f"{WIN_WITH_OLD_ENTRY}; 1 stores up to 1 in term 2; 2 stores up to 1 in term 2; {COMMIT}", set()),
        (f"{VOTE_WITH_LENGTH}; {WIN_WITH_OLD_ENTRY}; 1 stores up to 1 in term 2; {COMMIT}", set()),
        ('0 applies "set x 1" at index 1; 1 applies "set x 2" at index 1', {"same_command"}),
        (r'0 applies "{\"x\": 1}" at index 1; 1 applies "{\"x\": 2}" at index 1', {"same_command"}),
        (r"""0 applies 'it\'s "x"' at index 1; 1 applies "C:\my files\" at index 2""", set()),
    ],
)
def test_short_run_after_healthy_tests(tmp_path, lines, expected):
    assert failures(tmp_path, with_last_test(lines)) == expected


def with_only(rule: str) -> str:
    return re.sub(rf"^rule (?!{rule}:).*\n(?: .*\n)*", "", RULES, flags=re.MULTILINE)


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("lines", "is_healthy"),
    one_healthy(
        [
            (COUNTED_WIN, True),
            ("0 wins term 2; 2 stands in term 3; 0 counts the vote of 1 in term 2", True),
            ("0 wins term 2; 0 stores up to 1 in term 2; 0 counts the vote of 1 in term 2", False),
            ("0 counts the vote of 0 in term 2; 0 wins term 2", False),
            ("0 counts the vote of 1 in term 1; 0 wins term 2", False),
            ("2 counts the vote of 1 in term 2; 0 wins term 2", False),
            (f"3 starts; 0 counts the vote of 1 in term 2; {COUNTED_WIN}", False),
        ],
        True,
    ),
)
def test_winner_must_count_a_majority_before_its_next_event(tmp_path, lines, is_healthy):
    log_of = with_last_test if is_healthy else only_test  # Only an acceptance needs a match for every event.
    log = log_of(f"0 stands in term 2; {lines}")
    assert failures(tmp_path, log, with_only("counted_majority")) == (set() if is_healthy else {"counted_majority"})


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("lines", "is_healthy"),
    one_healthy(
        [
            ("1 @1; 1 @4", False),
            ("1 @2; 1 @4", True),  # Nobody prints index 3.
            ("1 @4", True),
            ("1 @1; 1 starts; 1 @4", True),
            ("1 @1; 1 installs a snapshot; 1 @4", True),
            ("1 @1; 2 starts; 2 installs a snapshot; 1 @4", False),
            ("1 installs a snapshot; 1 @1; 1 @4; 1 starts; 1 installs a snapshot", False),
        ],
        True,
    ),
)
def test_index_is_skipped_only_at_a_start_or_a_snapshot(tmp_path, lines, is_healthy):
    log = only_test(f"0 stands in term 1; 0 @1; 0 @2; 0 @4; {lines}".replace("@", "applies x at index "))
    assert failures(tmp_path, log, with_only("no_skip")) == (set() if is_healthy else {"no_skip"})


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("rules", [RULES, WITHOUT_TERM], ids=["as shipped", "wins without a term"])
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (f"2 stands in term 2; 2 votes for 2 in term 2; {WIN}; 2 votes for 0 in term 2", set()),
        (f"2 votes for 1 in term 2; 2 votes for 0 in term 2; {WIN}", {"one_vote"}),
        (f"{WIN}; 2 votes for 0 in term 2; 2 votes for 1 in term 2", {"one_vote"}),
        (f"{WIN}; 0 stands in term 3; 1 votes for 0 in term 3; {SPARE_VOTE.replace('term 2', 'term 3')}", {"one_vote"}),
        (f"{WIN}; 0 stands in term 3; 2 stands in term 3; 2 votes for 0 in term 3", {"own_vote"}),
    ],
)
def test_second_vote_is_accepted_only_after_its_candidate_has_won(tmp_path, rules, lines, expected):
    assert failures(tmp_path, with_last_test(lines), rules) == expected


@pytest.mark.sampled(3)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "order", "expected"),
    [
        ("1 votes for 0 in term 2; 1 votes for 2 in term 2", "total", "one_vote"),
        (f"1 stands in term 2; 2 votes for 1 in term 2; 0 votes for 0 in term 2; {WIN}", None, "own_vote"),
        (f"2 votes for 0 in term 1; 2 votes for 2 in term 2; 1 votes for 2 in term 2; {WIN}", None, "one_vote"),
        (f"1 votes for 2 in term 2; {SPARE_VOTE}; {WIN}", None, "one_vote"),
        (f"{SPARE_VOTE}; {WIN}", "total", "one_vote"),
        (f"{SPARE_VOTE}; {WIN}", None, "one_vote?"),
        (f"{WIN.replace('wins', 'leads')}; {SPARE_VOTE}", "total", "one_vote?"),
    ],
)
def test_double_vote_in_a_lone_election_is_rejected_unless_a_win_may_precede_it(tmp_path, lines, order, expected):
    assert expected in failures(tmp_path, only_test(lines), order=order)


@pytest.mark.second_tier
def test_candidates_that_do_not_print_their_own_votes_do_not_excuse_each_other(tmp_path):
    election = f"1 stands in term 2; 2 stands in term 2; {WIN}; 2 votes for 0 in term 2"
    log = only_test(f"{election}; 0 counts the vote of 1 in term 2; 1 stores up to 1 in term 2; {COMMIT}")
    assert "own_vote" in failures(tmp_path, log, order=None)


@pytest.mark.second_tier
def test_double_vote_in_a_lone_election_is_rejected_if_wins_are_deleted(tmp_path):
    assert "one_vote" in failures(tmp_path, only_test(SPARE_VOTE), rules_without("won"))


@pytest.mark.second_tier
def test_candidacy_with_the_words_of_a_start_is_no_restart(tmp_path):
    log = with_last_test("1 stands in term 2; 1 votes for 0 in term 2")
    reworded = [text.replace("stands in term", "starts an election in term") for text in (log, RULES)]
    assert failures(tmp_path, *reworded) == {"own_vote"}


@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "expected"), [("healthy", set()), ("double_vote", {"one_vote"})])
def test_json_output_of_go_test(tmp_path, name, expected):
    lines = (LOGS / f"{name}.log").read_text("utf-8").splitlines(keepends=True)
    log = "".join(json.dumps({"Action": "output", "Output": line}) + "\n" for line in lines)
    assert failures(tmp_path, log) == expected


@pytest.mark.sampled(1)
@pytest.mark.second_tier
@pytest.mark.parametrize("event", ["stands", "voted", "counted", "won", "stored", "committed", "applied"])
def test_event_can_be_dropped_with_the_rules_that_its_comment_names(tmp_path, event):
    assert failures(tmp_path, HEALTHY, rules_without(event)) == set()
    report = dscheck.verify(tmp_path / "test.log", rules=tmp_path / "rules.dsc", delimiter="=== RUN", order="total")
    assert "is never" not in str(report)


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("lines", "expected"),
    one_healthy(
        [
            ("0 wins term 1; 1 wins term 2; 1 wins term 2", set()),
            ("0 wins term 1; 1 wins term 1", {"one_leader"}),
            ("0 stands in term 1; 1 stands in term 2; 0 wins; 1 wins", set()),
            ("0 stands in term 1; 1 stands in term 1; 0 wins; 1 wins", {"one_leader"}),
            ("0 wins; 1 wins", {"one_leader"}),
        ],
        set(),
    ),
)
def test_term_has_one_leader(tmp_path, lines, expected):
    rules = with_only("one_leader").replace("event stands", "optional event stands")
    if "wins term" not in lines:
        rules = rules.replace("wins term {term}", "wins")
    assert failures(tmp_path, only_test(lines), rules) == expected


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(("line", "expected"), [("7 is a client", set()), ("7 wins term 1", {"cluster_size"})])
def test_client_with_its_own_event_is_no_server(tmp_path, line, expected):
    rules = with_only("cluster_size") + 'event done = "server {node} is a client"\n'
    assert failures(tmp_path, only_test(line), rules.replace("\nevent ", "\noptional event ")) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(("log", "expected"), [(HEALTHY, {"cluster_size"}), (HEALTHY.split("=== RUN")[-1], set())])
def test_stated_size_fails_only_for_larger_runs(tmp_path, log, expected):
    rules = re.sub(r"event started .*\n\n(?:.+\n)+", "", RULES).replace("#     def", "def")
    rules = rules.partition("# --- The end of a run")[0]
    assert failures(tmp_path, log, rules) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (WIN, set()),
        (f"1 votes for 2 in term 2; {WIN}", {"one_vote"}),
        (f"{WIN}; 2 wins term 2", {"one_leader", "elected", "counted_majority"}),
    ],
)
def test_rules_that_the_guide_keeps_check_a_lab_with_only_elections(tmp_path, lines, expected):
    guide = (ROOT / "docs" / "programs" / "raft.md").read_text("utf-8")
    rules = RULES
    for kind, names in re.findall(r"^- .* the (event|rule)s (.*)", guide, re.MULTILINE):
        for name in re.findall(r"`(\w+)`", names):
            replacement = r"optional \g<0>" if kind == "event" else ""
            rules = re.sub(rf"^{kind} {name}\b.*\n(?: .*\n)*", replacement, rules, flags=re.MULTILINE)
    assert failures(tmp_path, only_test(lines), rules) == expected


def test_guide_prints_the_shipped_templates():
    printed = re.findall(
        r'^log\.Printf\("(.*)"', (ROOT / "docs" / "programs" / "raft.md").read_text("utf-8"), re.MULTILINE
    )
    templates = re.findall(r'event \w+ = "(.*)"', RULES)
    value = re.compile(r"%\w|\{.*?\}")
    assert [value.sub("_", line) for line in printed] == [value.sub("_", template) for template in templates]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("1 stands in term 2; 2 votes for 1 in term 2; 1 votes for 0 in term 2", {"stands", "voted"}),
        ("0 stands in term 1; 0 wins term 1", {"won"}),
    ],
)
def test_rejection_shows_only_the_events_that_decide_it(tmp_path, lines, expected):
    (tmp_path / "test.log").write_text(with_last_test(lines), "utf-8")
    (tmp_path / "rules.dsc").write_text(RULES, "utf-8")
    report = dscheck.verify(tmp_path / "test.log", rules=tmp_path / "rules.dsc", delimiter="=== RUN", order="total")
    findings = [one for one in report.traces[-1].findings if one.outcome == "rejected"]
    assert {witness.text.split()[1] for one in findings for witness in one.core} == expected


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize("event", ["applied", "snapshot"])
def test_unmatched_optional_event_is_named(tmp_path, event):
    (tmp_path / "test.log").write_text(only_test(WIN), "utf-8")
    (tmp_path / "rules.dsc").write_text(with_only("no_skip"), "utf-8")
    report = dscheck.verify(tmp_path / "test.log", rules=tmp_path / "rules.dsc", order="total")
    assert any(f"`{event}`" in note for note in report.traces[0].assumed)


ELECTED = "0 stands in term 1; 1 votes for 0 in term 1; 0 counts the vote of 1 in term 1; 0 wins term 1"
REPLACED = "kill 0; 1 stands in term 2; 2 votes for 1 in term 2; 1 counts the vote of 2 in term 2; 1 wins term 2"
FIRST = f"{ELECTED}; 0 commits up to 1 in term 1; 0 @1; 1 @1"
END_RULES = re.sub(
    r"^rule (?!cluster_size|survivor|known_nodes|live_leader|caught_up).*\n(?: .*\n)*", "", RULES, flags=re.MULTILINE
)
END_RULES = END_RULES.replace("\nevent ", "\noptional event ")


def failures_at_the_end(folder: Path, lines: str, **options) -> set[str]:
    """Check a run in which `kill 0` and `stop` are lines of the script, and `wait` takes five seconds."""
    log = only_test(lines.replace("@", "applies x at index "))
    log = log.replace("server kill", "killed server").replace("server stop", "the test is over")
    timed = []
    for number, part in enumerate(log.split("server wait\n")):
        timed += [f"10:00:{5 * number:02}.{at + 1:03} {line}\n" for at, line in enumerate(part.splitlines())]
    (folder / "test.log").write_text("".join(timed), "utf-8")
    (folder / "rules.dsc").write_text(END_RULES, "utf-8")
    report = dscheck.verify(folder / "test.log", rules=folder / "rules.dsc", order="total", **options)
    assert not report.errors, str(report)
    failed = [one for one in report.traces[0].answered if one.outcome != "accepted"]
    for one in failed:  # Only a rule that holds, but whose end was not tested, may be unknown here.
        assert one.outcome == "rejected" or {doubt.name for doubt in one.doubts} == {"untested-end"}, one.reason
    return {one.check + "?" * (one.outcome != "rejected") for one in failed}


FINISHED_RUNS = {
    "new leader": (f"{ELECTED}; {REPLACED}", ""),
    "no new leader": (f"{ELECTED}; kill 0; 1 stands in term 2; 2 stands in term 2", "live_leader"),
    "nobody stands": (f"{ELECTED}; kill 0", "live_leader"),
    "restarted leader": (f"{ELECTED}; kill 0; 0 starts", "live_leader"),
    "deposed leader": (f"{ELECTED}; 2 stands in term 2", "live_leader"),
    "successor is dead": (f"{ELECTED}; {REPLACED.removeprefix('kill 0; ')}; kill 1; kill 2; 2 starts", "live_leader"),
    "dead candidate": (f"{ELECTED}; 2 stands in term 2; kill 2", ""),
    "unsaved candidacy": (f"{ELECTED}; 2 stands in term 2; 2 stores up to 0 in term 1", ""),
    "minority": (f"{ELECTED}; kill 0; kill 1; 2 stands in term 2", "live_leader?"),
    "shutdown": (f"{ELECTED}; kill 0; kill 1; kill 2", "survivor live_leader?"),
    "unknown victim": (f"{ELECTED}; kill 7", "known_nodes"),
    "all apply": (f"{FIRST}; 2 @1", ""),
    "follower lags": (FIRST, "caught_up"),
    "dead follower": (f"{FIRST}; kill 2", ""),
    "lags behind a new leader": (f"{FIRST}; {REPLACED}", "caught_up"),
    "new leader does not know of the commit": (
        f"{ELECTED}; 0 commits up to 1 in term 1; 0 @1; {REPLACED}",
        "caught_up?",
    ),
    "no-op": (f"{FIRST}; 2 @1; {REPLACED}; 1 commits up to 2 in term 2", ""),
    "all stop applying": (f"{FIRST}; 2 @1; 0 commits up to 3 in term 1", "caught_up"),
    "nothing is applied": (f"{ELECTED}; 0 commits up to 9 in term 1", ""),
    "snapshot": (f"{FIRST}; 2 installs a snapshot", ""),
    "old snapshot": (f"{FIRST}; 2 installs a snapshot; 0 commits up to 2 in term 1; 0 @2; 1 @2", "caught_up"),
}
QUICK = ("no new leader", "follower lags", "all stop applying")


@pytest.mark.sampled(5)
@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in QUICK else pytest.mark.second_tier) for name in FINISHED_RUNS]
)
def test_finished_run_needs_a_leader_and_servers_that_have_caught_up(tmp_path, name):
    lines, expected = FINISHED_RUNS[name]
    assert failures_at_the_end(tmp_path, lines, finished=True) == set(expected.split())


@pytest.mark.sampled(3)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (f"{FIRST}; kill 0; wait; 1 stands in term 2", ""),
        (f"{ELECTED}; wait; kill 0; stop", "live_leader?"),
        (f"{ELECTED}; kill 0; wait; stop", "live_leader"),
        (f"{ELECTED}; kill 0; wait; 1 stands in term 2; stop", "live_leader"),
        (f"{ELECTED}; wait; 1 stands in term 2; stop", "live_leader?"),
        (f"{ELECTED}; 1 stands in term 2; wait; 1 stands in term 3; stop", "live_leader"),
        (f"{ELECTED}; wait; 0 commits up to 1 in term 1; 0 @1; stop", ""),
        (f"{FIRST}; wait; stop", "caught_up"),
        (f"{FIRST}; wait; 2 starts; stop", ""),
    ],
)
def test_end_is_checked_only_after_a_stop_which_excuses_recent_work(tmp_path, lines, expected):
    assert failures_at_the_end(tmp_path, lines) == set(expected.split())
