"""What an unknown result says about reductions and other checks."""

import re

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.pipeline import check_text
from dscheck.report.text.as_text import TextOptions, report_as_text
from dscheck.verdicts.unfinished import next_step

SPEC = """protocol Counting
const N = 4
process P[N]{modifier}:
    {member}
    var n: 0..9 = 0
    {variable}
    action count_up when n < 9:
        n += 1
        {statement}
invariant small: forall p in P: p.n <= 9
{claim}
"""
PLAIN = dict.fromkeys(("modifier", "member", "variable", "statement", "claim"), "")
LAMPORT = {"member": "clock lamport", "variable": "var x: stamp? = none", "statement": "x = now"}
MONOTONIC = {"member": "clock monotonic", "variable": "var x: time? = none", "statement": "x = now"}
TIMED = {"member": "timer t = 5", "variable": "on timeout t: pass", "statement": "start t"}


def stopped_early(text, reduce="auto"):
    options = CheckOptions(limits=Limits(max_states=1000), native=NativeOptions(workers=1), reduce=reduce)
    return check_text(text, options)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("parts", "prevented", "suggested"),
    [
        ({}, set(), {"N = every"}),
        ({"modifier": " ordered"}, {("3", "symmetry")}, {"N = every"}),
        (LAMPORT | {"claim": "always reachable back: true"}, {("11", "ranks"), ("11", "symmetry")}, {"N = every"}),
        (MONOTONIC | {"claim": "bound few: fired(count_up) <= 36"}, {("4", "symmetry"), ("11", "inclusion")}, set()),
        (TIMED, set(), {"timed = false"}),
    ],
)
def test_an_unknown_result_names_the_obstacle_and_the_alternative(parts, prevented, suggested):
    (check,) = stopped_early(SPEC.format(**PLAIN | parts)).checks
    notes = "\n".join(check.notes)
    assert check.outcome == "unknown"
    assert set(re.findall(r"line (\d+) prevents the reductions? `(\w+)`", notes)) == prevented
    assert set(re.findall("N = every|timed = false", notes)) == suggested


def test_a_check_that_filled_all_memory_is_not_repeated():
    assert "--search guided" in next_step(CheckOptions(), SearchEnd.MAX_MEMORY)
    assert not next_step(CheckOptions(limits=Limits(max_memory=10**7)), SearchEnd.MAX_MEMORY)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("flags", "has_next"),
    [("", False), ("-v --workers 1", False), ("--max-states=1000", True), ("--timeout 1", True)],
)
def test_the_next_command_is_printed_only_if_it_lifts_a_limit(flags, has_next):
    report = stopped_early(SPEC.format(**PLAIN))
    text = report_as_text(report, TextOptions(arguments=("check", "specs", *flags.split())))
    commands = re.findall(r"next +(dscheck .*)", text)
    assert bool(commands) == has_next
    assert not any("--max-states" in command for command in commands)


@pytest.mark.second_tier
def test_an_unknown_result_says_that_ranks_could_not_prove_it():
    claim = "invariant in_step: forall p in P, q in P: p.n == q.n implies p.x == q.x"
    (check,) = stopped_early(SPEC.format(**PLAIN | LAMPORT | {"claim": claim}), "ranks").checks
    assert check.outcome == "unknown"
    assert any("`ranks`" in note for note in check.notes)
