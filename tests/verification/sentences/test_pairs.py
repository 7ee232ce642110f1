"""Healthy logs of sentences and their faulty twins, under stated templates and under the drafted ones."""

from pathlib import Path

import pytest

from tests.support.fixtures.sentence_logs import drafted, followed, verified
from tests.support.fixtures.tiered_cases import default, slow_except, tiered

CASES = Path(__file__).parents[2] / "cases" / "sentences"
STATED = dict(line.split("\t") for line in (CASES / "options.tsv").read_text("utf-8").splitlines())
QUICK = ("lock_inout", "leader_pyraft", "lamport_paren", "vector_arrow")
NEED_CORRECTIONS = (
    "lamport_csv",
    "leader_victory",
    "lock_tracing_rust_fields",
    "vector_korean",
)
ONE_TURN_EACH = ("lock_granted", "lock_redis", "lock_spq")  # Without times, they may be concatenated logs.
LOOKALIKES = sorted(folder.name for folder in CASES.glob("lookalike_*"))


@pytest.mark.second_tier
@pytest.mark.parametrize(("name",), tiered(default(name) if name in QUICK else (name,) for name in STATED))  # noqa: PT006
def test_stated_templates_give_both_verdicts(name):
    assert verified(CASES / name / "healthy", STATED[name]).exit_code() == 0
    assert verified(CASES / name / "faulty", STATED[name].removesuffix(" --order total")).exit_code() == 1


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "name",
    slow_except(QUICK, {name: (name,) for name in STATED if "--word" in STATED[name] and name not in NEED_CORRECTIONS}),
)
def test_the_drafted_command_gives_both_verdicts(name):
    for twin, code in (("healthy", 0), ("faulty", 1)):
        report = verified(CASES / name / twin)
        assert report.exit_code() in (2, 3)
        needs_order = twin == "healthy" and name in ONE_TURN_EACH
        assert followed(report, "--order total" if needs_order else "").exit_code() == code


@pytest.mark.second_tier
@pytest.mark.parametrize("name", LOOKALIKES)
def test_a_lookalike_is_not_drafted_into_a_rejection(name):
    report = verified(CASES / name / "healthy")
    assert (followed(report) if drafted(report) else report).exit_code() != 1


ELECTED = """\
10:00:01 [B] term=1 role=leader | became LEADER
10:00:02 [A] term=1 role=follower | heartbeat from B term=1
10:00:03 [C] term=2 role=leader | became LEADER
10:00:04 [A] term=2 role=follower | heartbeat from C term=2
"""


@pytest.mark.parametrize(
    ("line", "options", "code"),
    [
        ("[A] term=2 role=follower | heartbeat from B term=1", "", 0),
        ("[A] term=1 role=follower | heartbeat from B term=1", "--exact", 1),
        ("[A] term=1 role=follower | heartbeat from B term=1", "", 3),
        ("[C] term=2 role=leader | heartbeat from B term=1", "", 3),
        ("[C] term=2 role=leader | heartbeat from B term=1", "--word 'heartbeat from=ignore'", 0),
        ("[A] term=2 role=leader | heartbeat from B term=3", "", 3),
        ("[A] term=2 role=leader | heartbeat from C term=2", "", 1),
        ("[A] term=0 role=follower | heartbeat from B term=1", "--exact", 1),
        ("[A] term=1 role=follower | heartbeat from B term=0", "--exact", 1),
        ("[B] term=1 role=follower | heartbeat from A term=0", "", 0),
        ("[A] term=1 role=leader | heartbeat from B term=3", "", 3),
        ("[A] got heartbeat term=2 role=follower term=1", "", 3),
        ("[A] got heartbeat term=3 role=follower term=2", "", 0),
        ("[C] heartbeat from B term=1 role=leader term=2", "", 0),
        ("[A] heartbeat from B term=1 role=leader term=2", "", 1),
    ],
)
def test_a_line_with_two_terms_is_neither_a_violation_nor_hides_one(tmp_path, line, options, code):
    (tmp_path / "raft.log").write_text(f"{ELECTED}10:00:05 {line}\n")
    assert verified(tmp_path, f"--word 'term={{term}} role=leader | became=leader' {options}").exit_code() == code


@pytest.mark.parametrize("line", ["term={0} became LEADER (index=4 term={1})", "term={1} became LEADER, term={0}"])
@pytest.mark.parametrize(("first", "second", "code"), [((2, 1), (3, 1), 0), ((2, 1), (2, 0), 1), ((9, 8), (10, 9), 0)])
def test_a_winner_with_two_terms_has_the_higher_one(tmp_path, line, first, second, code):
    (tmp_path / "raft.log").write_text(f"10:00:01 [A] {line.format(*first)}\n10:00:02 [B] {line.format(*second)}\n")
    assert verified(tmp_path, "--word 'became LEADER=leader'").exit_code() == code
