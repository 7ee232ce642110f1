"""Reports for seeded bugs, random simulation, alternative counterexamples and witnesses."""

import json

import pytest

from dscheck.cli.commands import run
from tests.support.fixtures.seeded_specs import BUGS, SPECS, report_text


@pytest.mark.second_tier
@pytest.mark.parametrize("number", range(len(BUGS)))
def test_seeded_bug_matches_its_golden_report(number, golden):
    golden(f"causes/spec-{number + 1:02}.txt", report_text(*BUGS[number]))


def run_check(capsys, *words):
    code = run([*map(str, words), "--format", "json"])
    return code, json.loads(capsys.readouterr().out)["files"][0]["checks"][0]


WAYS = """protocol Ways
message Go
process A:
    var left: 0..40 = 40
    var noise: 0..99 = 0
    action hum: noise = (noise + 1) % 100
    action push when left > 0:
        left -= 1
        send Go to B
process B:
    var n: 0..40 = 0
    on Go: n += 1
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("claim", "name", "length"),
    [
        ("invariant low: B.n < 5", "low", 10),
        ("step small: B.n == old(B.n) or B.n < 5", "small", 10),
        ("bound few: delivered(Go) <= 4", "few", 10),
        ("invariant low: 9 / (5 - B.n) != 99", "division", 10),
        ("    action check: assert n < 5", "assertion", 11),
    ],
)
def test_random_counterexample_is_shrunk(claim, name, length, tmp_path, capsys):
    (tmp_path / "ways.dsc").write_text(f"{WAYS}{claim}\n")
    code, check = run_check(capsys, "simulate", tmp_path / "ways.dsc", "--judge")
    assert (
        code,
        [(counterexample["property"], counterexample["length"]) for counterexample in check["counterexamples"]],
    ) == (1, [(name, length)])


@pytest.mark.second_tier
def test_random_runs_find_a_deadlock_with_timestamps(capsys):
    code, check = run_check(capsys, "simulate", SPECS / "ricart_agrawala.dsc", "--judge", "--check", "tied")
    assert (code, check["outcome"]) == (0, "deadlock")


@pytest.mark.second_tier
def test_random_runs_that_find_nothing_are_unknown(capsys):
    code, check = run_check(capsys, "simulate", SPECS / "paxos.dsc", "--judge", "--runs", 100)
    assert (code, check["states"] >= 10_000) == (3, True)
    assert {prop["name"] for prop in check["properties"] if prop["outcome"] == "holds"} == {
        "first_is_chosen",
        "last_is_chosen",
    }


def test_several_counterexamples_differ_in_kind(tmp_path, capsys):
    text = "protocol Wait\nmessage Go\nprocess A:\n    on start: send Go to B\nprocess B:\n    var got: bool = false\n"
    faults = "network:\n    loss up to 1\n    cut up to 1\nfaults: crash up to 1 of B\n"
    (tmp_path / "wait.dsc").write_text(f"{text}    on Go: got = true\n{faults}final: B.got\n")
    _, check = run_check(capsys, "check", tmp_path / "wait.dsc", "--counterexamples", 5)
    assert sorted(
        [step["kind"] for step in counterexample["steps"]] for counterexample in check["counterexamples"]
    ) == [
        ["crash"],
        ["cut"],
        ["loss"],
    ]
    assert check["notes"] == [
        "every run that violates deadlock includes all kinds of steps of a counterexample shown here"
    ]


def test_reachable_property_has_a_witness(capsys):
    _, check = run_check(capsys, "check", SPECS / "paxos.dsc", "--check", "two", "-v")
    assert {witness["shows"]: witness["length"] for witness in check["witnesses"]} == {
        "first_is_chosen is reached": 6,
        "last_is_chosen is reached": 6,
    }


@pytest.mark.second_tier
def test_a_deadlock_names_the_wait_cycle(capsys):
    _, check = run_check(capsys, "check", SPECS / "maekawa.dsc", "--check", "without")
    assert [reason["text"] for reason in check["counterexamples"][0]["why"][-2:]] == [
        "Node[2] enter needs votes == quorum(self): has {Node[2]}, lacks Node[0]",
        "each waits for the next: Node[0] → Node[1] → Node[2] → Node[0]",
    ]
