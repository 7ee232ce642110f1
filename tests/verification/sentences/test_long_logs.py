"""A long log of sentences is matched once and read in blocks, which changes no report."""

import shlex
from dataclasses import replace
from random import Random

import pytest

import dscheck
from dscheck.traces.causality.known_order import in_causal_order
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.sentences import kept_lines, matched_logs
from dscheck.traces.logs.sentences.words import word_of
from dscheck.traces.logs.syntax.clock_parsing import clock_in_text
from dscheck.traces.logs.syntax.fields import checked_values
from dscheck.traces.logs.syntax.files import sources
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.verification.deciding import cases
from dscheck.verification.runner.sentences import stated
from tests.support.fixtures.sentence_logs import verified
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.sentence_logs import random_sentences

LOCK = "--word 'P{node} acquired=acquire' --word 'P{node} released=release'"
IN_TURN = [f"P{node} {verb} fork é" for node in (1, 2) for verb in ("acquired", "released")] * 5


def log_that_ends_with_overlap(folder, second_fork):
    overlap = ["P1 acquired fork é", f"P2 acquired fork {second_fork}", "P1 released fork é"]
    lines = [*IN_TURN, *overlap, f"P2 released fork {second_fork}"]
    (folder / "run.log").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return folder / "run.log"


@pytest.fixture
def few_first_lines(monkeypatch):
    monkeypatch.setattr(kept_lines, "_FIRST_LINES", 4)
    monkeypatch.setattr(kept_lines, "_MIN_FIRST_LINES", 4)


@pytest.mark.usefixtures("few_first_lines")
def test_late_rejection_needs_no_second_matching(tmp_path, monkeypatch):
    matched = []
    monkeypatch.setattr(stated, "MatchedLog", lambda *given: matched.append(given) or matched_logs.MatchedLog(*given))
    assert verified(log_that_ends_with_overlap(tmp_path, "é"), LOCK).exit_code() == 1
    assert len(matched) == 1


@pytest.mark.usefixtures("few_first_lines")
def test_value_that_only_late_cited_lines_show_may_name_the_lock(tmp_path):
    assert verified(log_that_ends_with_overlap(tmp_path, "b"), LOCK).exit_code() == 3


@pytest.mark.parametrize(("form", "has_diagram"), [("text", False), ("json", True), ("svg", True)])
def test_rejection_is_not_drawn_for_a_report_in_text(tmp_path, form, has_diagram):
    (result,) = verified(log_that_ends_with_overlap(tmp_path, "é"), f"{LOCK} --format {form}").traces
    assert result.outcome == "rejected"
    assert any(finding.diagram for finding in result.findings) is has_diagram


@pytest.mark.parametrize(("receives", "sortings"), [(["a"], 0), (["a", "b"], 1)], ids=["one offender", "two"])
def test_clocks_are_checked_again_only_to_choose_among_offenders(tmp_path, monkeypatch, receives, sortings):
    lines = ["P1 sent a at 5", "P1 sent b at 6", *(f"P2 got {one} at {at}" for at, one in enumerate(receives, 1))]
    (tmp_path / "run.log").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    traces = []
    monkeypatch.setattr(cases, "in_causal_order", lambda trace: traces.append(trace) or in_causal_order(trace))
    words = "--word '{node} sent {msg} at {lc}=send' --word '{node} got {msg} at {lc}=recv' --order per-node"
    assert verified(tmp_path / "run.log", words).exit_code() == 1
    assert len(traces) == sortings


def test_small_blocks_give_the_same_findings(tmp_path, monkeypatch):
    def findings():
        (result,) = verified(log, LOCK.replace("ed=", "ed fork {lock}=")).traces
        return [replace(finding, seconds=0.0) for finding in result.findings]

    log = log_that_ends_with_overlap(tmp_path, "é")
    expected = findings()
    monkeypatch.setattr(sources, "_BLOCK", 7)
    assert findings() == expected
    assert any(finding.outcome == "rejected" for finding in expected)


def read_under(thresholds, file, words):
    """Return the records of a log, the share of them that are copies, and what is reported."""
    with fast_path(thresholds):
        try:
            log = matched_logs.MatchedLog(file, "log", ReadOptions(), [word_of(*one) for one in words.items()], ())
        except dscheck.TraceError as error:
            return str(error), 0, None
        table = log.as_file(()).records
        report = dscheck.verify(file, words=words)
    records = list(table.records(range(len(table)))), log.counts, log.reader.line_count, log.reader.doubts.found
    findings = [replace(one, seconds=0.0) for result in report.traces for one in result.findings]
    return records, 1 - len(log.lines) / max(len(table), 1), (report.errors, findings)


@pytest.mark.parametrize(
    "seeds", [range(4, 7), pytest.param(range(7, 30), marks=pytest.mark.second_tier), *further_seeds(30, 600)]
)
def test_copies_are_read_as_their_lines_would_be(tmp_path, seeds):
    shares = []
    for seed in seeds:
        text, words = random_sentences(Random(seed))
        (file := tmp_path / f"{seed}.log").write_text(text, "utf-8")
        records, share, reported = read_under(AT_ONCE, str(file), words)
        assert (records, 0, reported) == read_under(NEVER, str(file), words), seed
        shares.append(share)
    assert sum(share > 0.4 for share in shares) > len(seeds) / 3


@pytest.mark.second_tier
@pytest.mark.parametrize("tenant", ["{}", "{}7", "é{}"])
def test_joined_captures_are_copied(tmp_path, tenant):
    names = [f"{first}x{second}" for first in "ghij" for second in "klmnop"]
    lines = (f"P1 {verb} {lock} of {tenant.format(lock[::-1])}\n" for lock in names for verb in ("takes", "frees"))
    (file := tmp_path / "run.log").write_text("".join(lines), "utf-8")
    words = {"{node} takes {lock} of {lock}": "acquire", "{node} frees {lock} of {lock}": "release"}
    records, share, reported = read_under(AT_ONCE, str(file), words)
    assert (records, 0, reported) == read_under(NEVER, str(file), words)
    assert share > 0.5 or not tenant.isascii()


@pytest.mark.parametrize("text", ["[1]", "[1, 0,2]", "[01, 2]", f"[{'9' * 19}, 0]"])
def test_usual_list_is_read_like_one_with_more_spaces(text):
    assert clock_in_text(text) == clock_in_text(text.replace("[", "[ ")) is not None


@pytest.mark.parametrize("odd", [[3, 4], [], [1], [-1, 0], [2**63, 0], [True, 0], [1.0, 0], [[1], 0], {"a": 1}])
def test_column_of_clocks_is_validated_like_a_mixed_one(odd):
    in_bulk = checked_values("vc", [[1, 2], odd])
    one_by_one = checked_values("vc", [[1, 2], odd, {}])
    assert in_bulk == (one_by_one and one_by_one[:2])


@pytest.mark.parametrize(
    ("last", "exit_code"),
    [('{"a":1,"b":2', 0), ("{a:1,", 0), ("{a:1,\n", 2), ("x", 2), ("a:1,b:2", 0), ('{"a":1,"b":2}', 0), ('{"b":2}', 1)],
)
def test_vector_that_is_cut_off_does_not_go_back(tmp_path, last, exit_code):
    (tmp_path / "run.log").write_text(f"a sent m at {{a:1}}\nb got m at {{a:1,b:1}}\nb sent n at {last}", "utf-8")
    words = "--word '{node} sent {msg} at {vc}=send' --word '{node} got {msg} at {vc}=recv'"
    assert verified(tmp_path / "run.log", words).exit_code() == exit_code


@pytest.mark.parametrize("route", ["words", "declarations"])
@pytest.mark.parametrize(
    ("verb", "code"), [("Acquired", 3), pytest.param("requested", 0, marks=pytest.mark.second_tier)]
)
def test_late_line_that_differs_from_a_template_in_a_hexadecimal_letter_is_seen(tmp_path, route, verb, code):
    turns = [f"P{node} {step} the lock" for node in (1, 2) for step in ("acquired", "released")]
    lines = [*turns * 300, turns[0], f"P2 {verb} the lock", turns[1]]
    dated = (f"10:00:{at // 1000:02}.{at % 1000:03} {line}\n" for at, line in enumerate(lines))
    (tmp_path / "run.log").write_text("".join(dated), "utf-8")
    rules = tmp_path / "events.dsc"
    rules.write_text(
        'event got = "P{node} acquired" as "lock=L hold=true"\n'
        'event left = "P{node} released" as "lock=L hold=false"\n',
        "utf-8",
    )
    options = LOCK if route == "words" else f"--rules {shlex.quote(str(rules))}"
    assert verified(tmp_path / "run.log", options).exit_code() == code


@pytest.mark.parametrize(("position", "code"), [(9, 3), (10, 0)], ids=["within a hold", "between holds"])
def test_capitalized_hold_is_compared_although_no_draft_finds_its_node(tmp_path, position, code):
    lines = [f"{node} {step} lock orders" for node in ("calm-elk", "dark-yak") for step in ("acquired", "released")] * 4
    lines[position:position] = ["dark-yak Acquired lock orders", "dark-yak Released lock orders"]
    (tmp_path / "run.log").write_text("".join(f"10:00:{at:02} INFO {line}\n" for at, line in enumerate(lines)), "utf-8")
    rules = tmp_path / "events.dsc"
    rules.write_text(
        'event got = "{node} acquired lock {lock}" as "lock={lock} hold=true"\n'
        'event left = "{node} released lock {lock}" as "lock={lock} hold=false"\n',
        "utf-8",
    )
    assert verified(tmp_path / "run.log", f"--rules {shlex.quote(str(rules))}").exit_code() == code
