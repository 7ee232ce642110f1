"""`--delimiter` splits a log into runs."""

import re
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.verdict import TraceReport
from tests.support.fixtures.tiered_cases import default, tiered

LEADS = 'event leads = "{node} leads {t}" as "role=leader term={t}"\n'
APPLIES = 'event applies = "{node} applies {c}" as "entry={c}"\n'
ORDERS = 'event pays = "pays {id}"\nevent ships = "ships {id}"\n'
PAID = ORDERS + "rule paid: forall s in ships: s.id > 0 implies exists p in pays: p.id == s.id\n"
SHIPPED = ORDERS + "rule shipped: forall p in pays: remaining(p) < 5s or (exists s in ships: p.id == s.id)\n"
POSITIVE = ORDERS + "rule paid: forall p in pays: p.id > 0\nrule shipped: forall s in ships: s.id > 0\n"
LAYOUTS = {
    "text": ("2025-04-02T08:00:01Z INFO elected node=%s role=leader term=%d", {}),
    "compose": ("%s-1  | 2025-04-02T08:00:01Z INFO elected role=leader term=%d", {}),
    "json": ('{"level":"info","msg":"elected","node":"%s","role":"leader","term":%d}', {}),
    "native": ('{"node":"%s","role":"leader","term":%d}', {}),
    "pattern": ("%s leader %d", {"pattern": r"(?<node>\w+) (?<role>\w+) (?<term>\d+)"}),
    "declared": ("%s leads %d", {"rules": LEADS}),
}


def verified(folder: Path, log: str, rules: str = "", **options) -> TraceReport:
    """Verify a log in which `; ` separates lines, `RUN` is a delimiter, and `@7` a timestamp at second 7."""
    text = re.sub(r"@(\d+)", lambda second: f"2025-04-02T08:00:{int(second[1]):02}.001Z", log)
    (folder / "test.log").write_text(text.replace("RUN", "=== RUN   Test").replace("; ", "\n") + "\n", "utf-8")
    if rules:
        options["rules"] = folder / "rules.dsc"
        options["rules"].write_text(rules, "utf-8")
    return dscheck.verify(folder / "test.log", **{"delimiter": "^=== RUN", **options})


def outcomes(report: TraceReport) -> str:
    assert not report.errors, str(report)
    return " ".join(result.outcome for result in report.traces)


@pytest.mark.second_tier
@pytest.mark.parametrize("start", ["", "RUN; "])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_runs_are_checked_separately_and_keep_their_line_numbers(tmp_path, layout, start):
    line, options = LAYOUTS[layout]
    lines = [line % ("a", 1), line % ("b", 2), "RUN", "RUN", line % ("b", 1), line % ("a", 3), line % ("b", 3)]
    report = verified(tmp_path, start + "; ".join(lines), **options)
    assert outcomes(report) == "accepted rejected"
    assert len({result.name for result in report.traces}) == 2
    assert max(event.place.line for one in report.traces[1].answered for event in one.core) == 7 + bool(start)


@pytest.mark.parametrize(
    ("rules", "log", "expected"),
    tiered(
        [
            (PAID, "RUN; pays 1; RUN; ok; RUN; pays 2; ships 2", "accepted"),
            (PAID, "RUN; ships 1; RUN; pays 1; ships 1", "rejected accepted"),
            (PAID, "RUN; pays 1; RUN; pays 2", "unknown unknown"),
            default(PAID, "RUN; pays 1; ships 0; RUN; ships 0", "unknown unknown"),
            default(
                PAID + "rule big: forall p in pays: p.id > 9 implies p.id < 99\n", "RUN; pays 1; ships 1", "unknown"
            ),
            default(PAID, "RUN; ok; RUN; ok", "unknown"),
            (SHIPPED, "RUN; @1 pays 1; @2 done; RUN; @30 pays 2; @31 ships 2", "accepted accepted"),
            (SHIPPED, "RUN; @1 pays 1; @20 done; RUN; @1 pays 2; @2 ships 2", "rejected accepted"),
            (LEADS + APPLIES, "RUN; a leads 1; b leads 2; RUN; a applies x; b applies x", "accepted accepted"),
            (LEADS + APPLIES, "RUN; a leads 1; b leads 2; RUN; b leads 1; a leads 2", "unknown unknown"),
            (APPLIES, "RUN; a applies x; RUN; a applies x; b applies x", "accepted"),
            (APPLIES + 'event up = "{node} is up"\n', "RUN; a is up; RUN; a applies x; b applies x", "accepted"),
        ]
    ),
)
def test_each_template_and_rule_must_apply_to_some_run(tmp_path, rules, log, expected):
    assert outcomes(verified(tmp_path, log, rules)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rules", "log", "expected"),
    [
        (APPLIES, "RUN; a applies x; b applies x; RUN; a applies x", "accepted unknown"),
        (LEADS + APPLIES, "RUN; a leads 1; b leads 2; RUN; a applies x; b applies x", "accepted accepted"),
        (APPLIES + 'event up = "{node} is up"\n', "RUN; a is up; RUN; a applies x; b applies x", "accepted"),
        (LEADS, "RUN; a leads 1; b leads 2; RUN; a leads 1; b leads 2", "unknown unknown"),
        (POSITIVE, "RUN; pays 1; RUN; ships 1", "unknown unknown"),
    ],
)
def test_ends_of_finished_runs_are_examined(tmp_path, rules, log, expected):
    assert outcomes(verified(tmp_path, log, rules, finished=True)) == expected


@pytest.mark.second_tier
def test_delimiter_may_be_an_event(tmp_path):
    report = verified(tmp_path, "a leads 1; b leads 2; a leads 1; b leads 1", LEADS, delimiter="a leads 1")
    assert outcomes(report) == "accepted rejected"


@pytest.mark.parametrize("beside", ["", "node=a role=follower term=1; "])
def test_run_with_a_damaged_event_is_not_skipped(tmp_path, beside):
    healthy = "RUN; node=a role=leader term=1; node=b role=leader term=2"
    assert not verified(tmp_path, f'{healthy}; RUN; {beside}{{"node":"a","role":"leader","ter; ok').ok


@pytest.mark.second_tier
def test_each_run_is_also_checked_by_the_times_of_its_logger(tmp_path):
    holds = [("a", "true", 1), ("b", "true", 3), ("a", "false", 2), ("b", "false", 4)]
    run = "; ".join(f"@{at} INFO node={node} lock=L hold={hold} ts={ts}" for at, (node, hold, ts) in enumerate(holds))
    alone = outcomes(verified(tmp_path, run, delimiter=None))
    assert alone != "accepted"
    assert outcomes(verified(tmp_path, f"RUN; {run}; RUN; {run}")) == f"{alone} {alone}"


@pytest.mark.second_tier
def test_lines_of_the_next_run_do_not_show_that_a_node_lives(tmp_path):
    rules = 'event wins = "node {node} wins" as "role=leader"\n'
    run = "RUN; @1 node a wins; @9 node b wins"
    assert outcomes(verified(tmp_path, f"{run}; @20 node a idles", rules)) == "rejected"
    assert outcomes(verified(tmp_path, f"{run}; RUN; @20 node a idles", rules)) == "unknown"


@pytest.mark.parametrize(("log", "is_suggested"), [("RUN; a leads 1; RUN", True), ("RUN; a leads 1", False)])
def test_rejection_of_several_go_tests_suggests_the_option(tmp_path, log, is_suggested):
    assert ("--delimiter" in str(verified(tmp_path, f"{log}; b leads 1", LEADS, delimiter=None))) == is_suggested


@pytest.mark.parametrize("delimiter", ["(", "^=== RUN"])
def test_invalid_delimiter_or_log_without_events_is_an_error(tmp_path, delimiter):
    assert verified(tmp_path, "RUN; ok; RUN; ok", delimiter=delimiter).exit_code() == 2


@pytest.mark.parametrize(("last", "alone"), tiered([default("pays 2\nships 2", "accepted"), ("ships 1", "rejected")]))
def test_several_delimited_files_must_be_declared_separate(tmp_path, last, alone):
    verified(tmp_path, "RUN; pays 1; RUN; pays 1; ships 1", PAID)
    (tmp_path / "other.log").write_text(f"=== RUN\npays 3\n=== RUN\n{last}\n", "utf-8")
    for merge, outcome in ((None, "unknown"), (False, alone)):
        files = [tmp_path / "test.log", tmp_path / "other.log"]
        assert dscheck.verify(files, rules=tmp_path / "rules.dsc", delimiter="^=== RUN", merge=merge).outcome == outcome


def test_run_whose_events_lack_a_node_is_not_skipped(tmp_path):
    pattern = r"(?:(?<node>\w+): )?(?<role>\w+) (?<term>\d+)"
    assert not verified(tmp_path, "a: leader 1; b: leader 2; RUN; leader 1; leader 1", pattern=pattern).ok


@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "has_note"), [("ships", False), ("shipz", True)])
def test_event_of_another_run_is_no_misspelt_action(tmp_path, name, has_note):
    rules = f'{ORDERS}rule few: count(e in events if e.action != "{name}") < 5\n'
    assert ("is never" in str(verified(tmp_path, "RUN; pays 1; RUN; pays 1; ships 1", rules))) == has_note
