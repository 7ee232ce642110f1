"""Scenarios as tests, as starting points of checks, and as saved runs."""

from pathlib import Path

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.explorer.position import Position
from dscheck.explorer.saving import export_run
from dscheck.language.formatting.formatter import format_spec
from dscheck.report.formats import FORMATS, render_report
from dscheck.results.links import RunLink
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import FEATURE_SETS, random_spec

LOCK = """protocol Lock

const CAREFUL = true

message Ask(n: 0..1), Grant

process Node[2]:
    var mode: idle | waiting | inside = idle
    var coin: 0..1 in {0, 1}

    action ask(n in 0..1) when mode == idle:
        mode = waiting
        send Ask(n) to Server

    on Grant:
        mode = inside

process Server:
    var free: bool = true

    on Ask(n) from p when free or not CAREFUL:
        free = false
        send Grant to p

invariant mutex: count(p in Node if p.mode == inside) <= 1
final: true

scenario first: CAREFUL = false
    Node[1] ask (n = 0)
    2  Server on Ask(0) from Node[1], sent at 1  # as printed
    Node[1] on Grant
    expect Node[1].mode == inside
    refused Node[1] ask
"""
SECOND = "Node[0] ask; Server on Ask from Node[0]; Node[0] on Grant from Server"


def scenario(lines, header=""):
    body = "".join(f"    {line}\n" for line in lines.split("; "))
    return dscheck.check_text(f"{LOCK}scenario s: {header}\n{body}", checks="s")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("header", "lines", "problem"),
    [
        ("from first", f"{SECOND}; expect violates mutex", ""),
        ("from first", SECOND, "mutex is violated"),
        ("from first, CAREFUL = true", SECOND, "`Server on Ask from Node[0]` cannot be taken"),
        ("from first, CAREFUL = true", "Node[0] ask; refused Server on Ask from Node[0]", ""),
        ("from first", "Node[0] ask; refused Server on Ask from Node[0]", "is enabled, not refused"),
        ("", "Node[0] ask (n = 0,); Server on Ask(0,) from Node[0]", ""),
        ("", "expect Node[0].coin == 0", "is false"),
        ("", "given Node[0].coin = 1; expect Node[0].coin == 1 and silence", ""),
        ("", "given Node[0].coin = 2", "no matching run"),
        ("", "expect violates deadlock", "is not violated"),
        ("", "expect 1 / Node[0].coin == 1", "has no value"),
    ],
)
def test_verdicts(header, lines, problem):
    (result,) = scenario(lines, header).checks
    assert result.met is (not problem)
    assert problem in result.reason


@pytest.mark.parametrize(
    ("header", "lines", "error"),
    [
        ("", "refused Node[0] aks", "is not a step of this spec"),
        ("", "refused Node[0] ask(1)", "written with their names"),
        ("", "refused Server on Ask from Node[2]", "there is no process"),
        ("", "refused Server on Ask form Node[0]", "no step mentions `form`"),
        ("", "refused", "a step"),
        ("", "expect Node[0].mode ==", "error"),
        ("", "expect violates mutx", "mutx"),
        ("from s", "expect true", "declared before it"),
        ("from frist", "expect true", "unknown scenario"),
    ],
)
def test_errors(header, lines, error):
    report = scenario(lines, header)
    assert not report.checks
    assert error in str(report)


def test_the_most_similar_enabled_step_is_suggested_first():
    (result,) = scenario("Node[1] aks (n = 1)").checks
    assert result.counterexamples[0].why[-1].because[0].text == "Node[1] ask (n = 1)"


def assert_runs_replay(text, **options):
    report = dscheck.check_text(text, **options)
    if any(check.counterexamples for check in report.checks):
        saved = render_report(report, "scenario")
        names = [line.split()[1].rstrip(":") for line in saved.splitlines() if line.startswith("scenario")]
        replayed = dscheck.check_text(text + saved, checks=names)
        assert replayed.ok, f"{saved}{replayed}"
    return report


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{}, {"reduce": "all"}, {"engine": "reference"}, {"search": "guided"}])
def test_check_starts_from_the_end_of_its_scenario(options):
    checks = "check a: from first expect violates mutex in 3 steps\ncheck b: from first, CAREFUL = true expect holds\n"
    assert assert_runs_replay(LOCK + checks, **options).ok


def test_a_check_cannot_start_from_an_impossible_scenario():
    report = dscheck.check_text(f"{LOCK}    Node[1] ask\ncheck a: from first expect holds\n")
    assert "check `a` cannot start from `first`" in str(report)


def test_scenarios_do_not_replace_the_implicit_check():
    assert [check.name for check in dscheck.check_text(LOCK).checks] == ["everything", "first"]


def test_formatting_keeps_the_new_forms():
    text = f"{LOCK}\ncheck a: from first, CAREFUL = true, constraint Server.free expect holds\n"
    assert format_spec(SourceFile("lock", text)) == text


@pytest.mark.second_tier
@pytest.mark.parametrize("name", sorted(FORMATS.keys() - {"dot", "scenario"}))
def test_a_failed_scenario_has_every_format(name):
    assert render_report(scenario(SECOND, "from first"), name)


@pytest.mark.second_tier
def test_an_explorer_run_is_saved_with_its_initial_state():
    source = SourceFile("lock", LOCK)
    position = Position(source, RunLink(start=3))
    saved = export_run(Position(source, position.after(position.enabled_steps[0].move)), ".scenario", "lock")
    expectation = "    expect Node[0].coin == 1 and Node[0].mode == waiting\n"
    assert dscheck.check_text(LOCK + saved + expectation, checks=saved.split()[1].rstrip(":")).ok


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(3), *further_seeds(3, 45)])
def test_generated_counterexamples_replay(seeds):
    for seed in seeds:
        text = random_spec(seed, list(FEATURE_SETS.values())[seed % len(FEATURE_SETS)])
        assert_runs_replay(text.replace("expect holds", "expect violates i1"), max_states=300)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["ricart_agrawala", "two_phase_commit", "pbft", "paxos_duel", "read_index"])
def test_catalogue_counterexamples_replay(name):
    text = (Path(__file__).parents[3] / "specs" / f"{name}.dsc").read_text("utf-8")
    lines = [line for line in text.splitlines() if not line.startswith("check") or "expect holds" not in line]
    assert_runs_replay("\n".join([*lines, ""]), max_states=30_000)


@pytest.mark.parametrize(
    ("lines", "met"),
    [
        ("P go; expect P.x == 1", False),
        ("P go; expect P.x == 1 or P.x == 2", True),
        ("P go (v = 2); expect P.x == 2", True),
        ("P on M(1) from P", False),
        ("given P.mode = 1; P on M(1) from P", True),
    ],
)
def test_a_run_is_kept_although_a_line_describes_the_step_of_another_run_more_fully(lines, met):
    spec = """protocol Modes
message M(v: 0..1)
process P:
    var mode: 0..1 in {0, 1}
    var x: 0..2 = 0
    on start:
        send M(1) to P
    on M(v) when v / mode == 1:
        pass
    action go:
        if mode == 1:
            x = 1
        else:
            choose v in {2}:
                x = v
scenario example:
"""
    spec += "".join(f"    {line}\n" for line in lines.split("; "))
    assert [check.met for check in dscheck.check_text(spec, checks="example").checks] == [met]


@pytest.mark.parametrize(("header", "met"), [("from bad", False), ("from bad, CAREFUL = true", True)])
def test_a_continuation_has_only_the_runs_that_the_expected_violation_selected(header, met):
    spec = f"""protocol Continued
const CAREFUL = false
process P:
    var x: 0..2 = 0
    action go when x == 0:
        choose v in 1..2:
            x = 1 if CAREFUL else v
    action mend when x == 1:
        x = 0
invariant small: P.x < 2
scenario bad:
    P go
    expect violates small
scenario after: {header}
    P mend
"""
    assert [check.met for check in dscheck.check_text(spec, checks="after").checks] == [met]


@pytest.mark.second_tier
@pytest.mark.parametrize(("header", "notes"), [("", 0), ("only = mutex", 0), ("only = {mutex, never}", 1)])
def test_a_selected_property_that_a_scenario_cannot_check_gets_a_note(header, notes):
    spec = f"{LOCK}eventually never: false\nscenario s: {header}\n    Node[0] ask\n"
    (result,) = dscheck.check_text(spec, checks="s").checks
    assert result.met
    assert result.notes == ("not checked: never; a scenario checks only safety properties",) * notes


@pytest.mark.parametrize(
    ("values", "continuation", "is_listed"),
    [
        ("1..2", "check after: from bad, only = mended expect holds", True),
        ("1..2", "scenario after: from bad, only = mended\n    P mend", True),
        ("1..2", "scenario after: from bad\n    expect violates small", False),
        ("2..2", "check after: from bad, only = {}, deadlock = false expect holds", False),
    ],
)
def test_a_result_lists_an_expected_violation_that_selected_no_runs(values, continuation, is_listed):
    spec = f"""protocol Continued
process P:
    var x: 0..3 = 0
    action go when x == 0:
        choose v in {values}:
            x = v
    action mend when x == 1:
        x = 3
invariant small: P.x != 2
reachable mended: P.x == 3
scenario bad:
    P go
    expect violates small
{continuation}
"""
    (result,) = dscheck.check_text(spec, checks="after").checks
    assert result.met
    assert (
        "all runs that reach line 13 continue, whether or not they violate small" in result.assumptions
    ) is is_listed
