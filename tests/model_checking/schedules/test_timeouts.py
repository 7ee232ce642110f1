"""A timeout makes the open claims unknown and keeps the decided ones."""

import pytest

from dscheck.base.limits import NO_DEADLINE, Deadline, DeadlineExceeded
from dscheck.base.options import Limits
from dscheck.model_checking.schedules.claims import ClaimContext, block_result
from dscheck.model_checking.schedules.drawing import diagram_of
from dscheck.model_checking.schedules.execution import clocks_of, execution_of
from dscheck.model_checking.schedules.formulas import TimedRange, interpret, vocabulary_of
from dscheck.model_checking.schedules.runner import check_schedule
from dscheck.results.verdict import Outcome
from tests.support.fixtures.worksheet import schedule_of, source_of

TWELVE = "P1: a, b, c, d\nP2: e, f, g, h\nP3: i, j, k, l\nclock lamport as L\n"
MANY = "p, q, r, s, t, u, v, w"  # 20 million choices among 12 events


def evaluate_lines(lines, timeout):
    return check_schedule(source_of(TWELVE + lines), schedule_of(TWELVE + lines), Limits(timeout=timeout))


@pytest.mark.parametrize(
    ("line", "kind"),
    [
        (f"forall {MANY}: L(p) > 0", "forall"),
        (f"find {MANY}: L(p) < 1", "find"),
        (f"expect forall {MANY}: L(p) > 0", "expect"),
        (f"expect not (exists {MANY}: L(p) < 1)", "expect"),
        (f"expect (1 if (exists {MANY}: L(p) < 1) else 2) == ?", "ask"),
    ],
)
def test_formula_with_many_bound_names_times_out(line, kind):
    (claim,) = evaluate_lines(line, 0.02).claims
    assert (claim.kind, claim.outcome, claim.met) == (kind, Outcome.UNKNOWN, None)
    assert claim.note == "timed out after 0.02 s"


@pytest.mark.second_tier
def test_a_claim_decided_by_the_first_choice_survives_a_timeout():
    broken, found = (
        evaluate_lines(f"forall {MANY}: L(p) < 1", 0.1).claims + evaluate_lines(f"find {MANY}: L(p) == 1", 0.1).claims
    )
    assert (broken.met, found.met) == (False, True)
    assert "(and for at least " in broken.note
    assert found.note.startswith("at least ")


def test_vacuity_may_stay_unknown():
    lines = TWELVE + "forall x, y: L(x) > 5 implies x -> y"
    block = schedule_of(lines)
    sheet, clocks = execution_of(block), clocks_of(block.lines)
    context = ClaimContext(source_of(lines), vocabulary_of(sheet, clocks), interpret(sheet, clocks, Deadline(0)))
    (remark,) = block_result(block, context, [], diagram_of(sheet, "", clocks), {}).warnings
    assert (remark.kind, remark.text) == ("remark", "the vacuity check of `L(x) > 5` timed out after 0 s")


@pytest.mark.parametrize("lines", [f"given forall {MANY}: L(p) > 0\nsolve messages", "solve messages\nexpect a -> b"])
def test_a_timeout_while_encoding_a_puzzle_gives_unknown(lines):
    result = evaluate_lines(lines, 0.005)
    assert (result.outcome, result.interrupted) == (Outcome.UNKNOWN, False)
    assert result.claims[0].note == "timed out after 0.005 s: which messages explain the given values?"


@pytest.mark.slow
def test_a_timeout_while_encoding_a_claim_gives_unknown():
    solved, claim = evaluate_lines(f"solve messages\nexpect forall {MANY}: true or L(p) > 0", 3).claims
    assert solved.met
    assert claim.met is None


def test_timed_range_checks_the_deadline_when_iteration_starts():
    assert list(TimedRange(3, NO_DEADLINE)) == [0, 1, 2]
    assert len(TimedRange(3, Deadline(0))) == 3
    with pytest.raises(DeadlineExceeded, match="timed out after 0 s"):
        iter(TimedRange(3, Deadline(0)))
