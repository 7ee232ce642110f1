"""The runs in the output of `go test`: subtests, parallel tests, packages, and tests without events."""

import json
import re

import pytest

from dscheck.traces.logs.syntax.files import sources
from dscheck.traces.rules.checker import RuleChecker
from tests.support.rule_logs import verified

ONCE = 'event e = "ships {id}"\nrule once: forall a, b in e: a.id == b.id implies a == b\n'
PAID = 'event p = "pays {id}"\nevent s = "ships {id}"\nrule paid: forall x in s: exists y in p: x.id == y.id\n'
ELECTED = 'optional event won = "{node} wins"\nrule elected: count(w in won) >= 1\n'
CRASHES = 'event w = "node {node} wins" as "role=leader"\nevent k = "killed {node}" as "action=crash"\n'
SMALL = 'event e = "ships {id}"\nrule small: forall a in e: a.id < 5\n'
FEW = 'event e = "ships {id}"\nrule few: len(e) <= 1\n'
TERMS = 'event w = "{node} wins {t}" as "role=leader term={t}"\n'
PAUSED = "RUN A, PAUSE A, RUN B, PAUSE B"
CALM = "RUN A, n1 is up, n1 wins, PASS A"


def as_record(line: str) -> str:
    """Return a line as `go test -json` writes it. `util: ` before it names another package."""
    package = "util" if line.startswith("util: ") else "shop"
    return json.dumps({"Action": "output", "Package": package, "Output": line.removeprefix("util: ") + "\n"})


def checked(folder, rules: str, log: str, layout=str, **options):
    log = re.sub(r"\b(RUN|PAUSE|CONT) ", r"=== \1   ", log)
    log = re.sub(r"\b(PASS|SKIP) ([\w/]+)", r"--- \1: \2 (0.00s)", log)
    report = verified(folder, rules, " ; ".join(map(layout, log.split(", "))), **{"delimiter": "^=== RUN", **options})
    assert not report.errors, str(report)
    return report


def summary(report) -> str:
    return ", ".join(f"{result.name.rpartition('(')[2][:-1]} {result.outcome}" for result in report.traces)


CASES = {
    "signs in a title": (ONCE, "RUN A/n=3,k=2, ships 1", "A/n=3,k=2 accepted"),
    "openings with ids": (ELECTED, "RUN A, cluster 8e9a, n1 wins, RUN B, cluster f03c", "A accepted, B unknown"),
    "resumed in turn": (ONCE, f"{PAUSED}, CONT A, ships 1, PASS A, CONT B, ships 1", "A accepted, B accepted"),
    "late result line": (ONCE, f"{PAUSED}, CONT A, ships 1, CONT B, PASS A, ships 1", "A accepted, B accepted"),
    "parallel": (ONCE, f"{PAUSED}, CONT A, ships 1, CONT B, ships 1", "A unknown"),
    "subtest beside a parallel test": (ONCE, f"{PAUSED}, CONT A, ships 1, CONT B, RUN B/x, ships 1", "A unknown"),
    "events before the pause": (
        ONCE,
        "RUN A, ships 1, PAUSE A, RUN B, ships 1, CONT A, ships 1",
        "A rejected, B accepted",
    ),
    "events before a parallel start": (
        ONCE,
        "RUN A, PAUSE A, RUN B, ships 1, PAUSE B, CONT A, CONT B, ships 1",
        "A unknown",
    ),
    "parallel, one line": (SMALL, f"{PAUSED}, CONT A, ships 1, CONT B, ships 9", "A rejected"),
    "parallel, missing in all": (PAID, f"{PAUSED}, CONT A, pays 1, CONT B, ships 2", "A rejected"),
    "parallel, total": (FEW, f"{PAUSED}, CONT A, ships 1, CONT B, ships 2", "A unknown"),
    "parallel leaders": (TERMS, f"{PAUSED}, CONT A, n1 wins 1, CONT B, n2 wins 1", "A unknown"),
    "never resumed": (ONCE, "RUN A, ships 1, ships 1, PAUSE A, RUN B, ships 1", "A rejected, B accepted"),
    "parallel siblings": (
        ONCE,
        "RUN A, RUN A/x, PAUSE A/x, RUN A/y, PAUSE A/y, CONT A/x, ships 1, CONT A/y, ships 1",
        "A/x unknown",
    ),
    "after a parallel group": (
        ONCE,
        "RUN A, RUN A/g, RUN A/g/x, PAUSE A/g/x, CONT A/g/x, ships 1, RUN A/h, ships 1",
        "A/g/x accepted, A/h accepted",
    ),
    "table": (ONCE, "RUN A, RUN A/x, ships 1, RUN A/y, ships 1", "A/x accepted, A/y accepted"),
    "both accepted": (
        ONCE,
        "RUN A, ships 1, RUN A/x, ships 2, RUN AB, ships 1",
        "A accepted, A/x accepted, AB accepted",
    ),
    "both rejected": (ONCE, "RUN A, ships 1, RUN A/x, ships 2, ships 2", "A accepted, A/x rejected"),
    "rejected together": (
        ONCE,
        "RUN A, ships 1, RUN A/x, RUN A/x/y/z, ships 1",
        "A accepted, A/x/y/z accepted, A with its subtests unknown",
    ),
    "rejected apart": (PAID, "RUN A, pays 1, RUN A/x, ships 1", "A/x unknown"),
    "no election": (ELECTED, f"{CALM}, RUN B, n22 is up", "A accepted, B unknown"),
    "unit test": (ELECTED, f"{CALM}, RUN B, encoded 3 entries", "A accepted"),
    "skipped test": (ELECTED, f"{CALM}, RUN B, n1 is up, SKIP B", "A accepted"),
    "skipped subtest": (ELECTED, f"{CALM}, RUN B, RUN B/x, n1 is up, RUN B/y, PASS B, SKIP B/x", "A accepted"),
    "election in a subtest": (ELECTED, f"{CALM}, RUN B, n1 is up, RUN B/x, n1 wins", "A accepted, B/x accepted"),
    "election in the parent": (ELECTED, "RUN A, n1 is up, n1 wins, RUN A/x, n2 is up", "A accepted"),
    "killed": (CRASHES, "RUN A, node 1 wins, killed 1, node 2 wins, RUN B, node 1 idles", "A accepted"),
    "paused": (CRASHES, "RUN A, node 1 wins, killed 1, node 2 wins, node 1 idles", "A unknown"),
}


# Both layouts are split by the same code, so the records need only a few of the cases in the default suite.
FAULTY = [name for name, (*_, expected) in CASES.items() if "rejected" in expected or "unknown" in expected]
ESSENTIAL = {
    str: {"resumed in turn", *FAULTY},
    as_record: {"resumed in turn", "parallel", "events before the pause", "rejected together", "no election"},
}


@pytest.mark.parametrize(
    ("name", "layout"),
    [
        pytest.param(name, layout, marks=[pytest.mark.second_tier] * (name not in essential))
        for name in CASES
        for layout, essential in ESSENTIAL.items()
    ],
)
def test_each_run_has_its_verdict(tmp_path, name, layout):
    rules, log, expected = CASES[name]
    assert summary(checked(tmp_path, rules, log, layout, order="total")) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "layout",
    [
        "tests-1  | %s",
        "[pod/tests/go] %s",
        "2025-04-02T08:00:01.1234567Z %s",
        "2025-04-02T08:00:01.1234567Z tests-1  | %s",
        "build\tRun tests\t2025-04-02T08:00:01.1234567Z %s",
        "[2025-04-02T08:00:01.123Z] %s",
        '{"level":"info","msg":"%s"}',
    ],
)
def test_delimiter_matches_behind_a_prefix(tmp_path, layout):
    report = checked(tmp_path, PAID, "RUN A, pays 1, ships 1, RUN B, ships 1", layout.__mod__)
    assert summary(report) == "A accepted, B rejected"


@pytest.mark.parametrize("harness", ["t-1 | ", ""])
def test_echo_of_another_container_does_not_split(tmp_path, harness):
    log = f"{harness}RUN A, a-1 | ships 1, b-1 | RUN A, a-1 | ships 1"
    assert summary(checked(tmp_path, ONCE, log)) == "A rejected"


@pytest.mark.parametrize("gap", [1, 200])
def test_packages_are_split_separately_and_keep_their_line_numbers(tmp_path, gap):
    log = f"RUN A, ships 1, util: RUN B, {'util: idles, ' * gap}ships 1, util: ships 1"
    report = checked(tmp_path, ONCE, log, as_record)
    assert summary(report) == "A rejected, B accepted"
    assert {event.place.line for event in report.traces[0].findings[0].core} == {2, 4 + gap}


def test_subtests_are_joined_across_blocks(tmp_path, monkeypatch):
    monkeypatch.setattr(sources, "_BLOCK", 30)
    monkeypatch.setattr(sources, "_HEAD", 30)
    report = checked(tmp_path, ONCE, "RUN B, ships 1, RUN A, ships 1, ships 2, RUN A/x, ships 3, ships 4, ships 1")
    assert {event.place.line for event in report.traces[-1].findings[0].core} == {4, 9}


@pytest.mark.second_tier
def test_each_remedy_for_subtests_settles_the_verdict(tmp_path):
    log = "RUN A, ships 1, RUN A/x, ships 1, RUN B, ships 1"
    remedy = checked(tmp_path, ONCE, log).traces[-1].findings[0].remedy
    delimiter = remedy.partition("--delimiter ")[2].strip("'\"")
    assert summary(checked(tmp_path, ONCE, log, delimiter=delimiter)) == "A rejected, B accepted"
    assert checked(tmp_path, ONCE, log, merge=False).ok


def test_remedy_for_a_test_without_events_settles_the_verdict(tmp_path):
    rules = ELECTED.replace("elected:", "elected: count(e in events) > 0 implies")
    assert checked(tmp_path, rules, f"{CALM}, RUN B, n1 is up").ok


def test_skipped_parts_are_reported(tmp_path):
    report = checked(tmp_path, PAID, "RUN A, RUN A/x, pays 1, ships 1, RUN B, idles, RUN C, pays 1")
    assert [name[-3:] for name in report.skipped_parts] == ["(B)", "(C)"]
    assert "2 parts skipped" in str(report)


def test_parallel_tests_have_a_note(tmp_path):
    assert "-parallel 1" in checked(tmp_path, ONCE, f"{PAUSED}, CONT A, CONT B, ships 1").traces[0].notes[0]


def test_unfinished_check_of_joined_subtests_is_unknown(tmp_path, monkeypatch):
    check = RuleChecker.check

    def limited(checker, name):
        if len(checker.reading.trace.events) > 1:
            raise MemoryError
        return check(checker, name)

    monkeypatch.setattr(RuleChecker, "check", limited)
    assert checked(tmp_path, ONCE, "RUN A, ships 1, RUN A/x, ships 2").outcome == "unknown"


def test_delimiter_of_a_script_ends_the_runs_of_all_packages(tmp_path):
    def layout(line):
        return line if line.startswith("seed") else as_record(line)

    report = checked(tmp_path, PAID, "RUN A, pays 1, ships 1, seed 2, ships 1", layout, delimiter="^=== RUN|^seed")
    assert summary(report) == "A accepted, 2 rejected"
