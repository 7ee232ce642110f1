"""`->` and `||` compare vectors, also in a schedule without processes."""

from itertools import product

import pytest

from dscheck import check_text


def file_of(*lines):
    (file,) = check_text("schedule s:\n" + "".join(f"    {line}\n" for line in lines)).files
    return file


def test_the_operators_agree_with_the_order_of_vectors():
    pairs = list(product(product((0, 1), repeat=2), repeat=2))
    lines = [f"expect ({list(a)} {sign} {list(b)}) == ?" for a, b in pairs for sign in ("->", "||")]
    expected = []
    for a, b in pairs:
        signs = {(x > y) - (x < y) for x, y in zip(a, b, strict=True)} - {0}
        expected += [signs == {-1}, signs == {-1, 1}]
    assert [claim.value_json for claim in file_of(*lines).blocks[0].claims] == expected


def test_timestamps_are_ordered_like_their_events():
    claim = "forall x, y: ((x -> y) iff (V(x) -> V(y))) and ((x || y) iff (V(x) || V(y)))"
    assert file_of("P: a, b sends m", "Q: c, receives m as d", "clock vector as V", claim).blocks[0].met


@pytest.mark.parametrize(
    ("question", "answer"),
    [
        ("({Ann: 1, Ben: 1} || {Ann: 1, Cy: 1})", "true"),
        ("({Ann: 1} -> {Ben: 1, Ann: 1})", "true"),
        ("({Ann: 2} -> {Ben: 3, Ann: 1})", "false"),
        ("max({Ann: 2}, {Ben: 3, Ann: 1})", "{Ann: 2, Ben: 3}"),
        ("max({Ann: 2}, {Ben: 3})[Ben]", "3"),
        ("max([2, 0, 1], [1, 3, 1], [0, 0, 4])", "[2, 3, 4]"),
    ],
)
def test_vectors_need_no_processes_even_beside_a_clock(question, answer):
    assert file_of("clock version as V", f"expect {question} == ?").blocks[0].claims[0].value == answer


@pytest.mark.parametrize(("solve", "sends"), [((), " sends m"), (("given b -> d", "solve messages"), "")])
def test_a_receive_merges_two_timestamps(solve, sends):
    lanes = f"P: a, b{sends}", f"Q: c, d{sends.replace('sends', 'receives')}", "clock vector as V", *solve
    assert file_of(*lanes, "expect max(V(b), V(c)) == [2, 1]").blocks[0].met
    assert not file_of(*lanes, "expect max(V(b), V(c)) == V(b)").blocks[0].met


@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("expect [1, 0] || {Ann: 1, Ben: 1}", "DS0712"),
        ("expect max([1, 0], 1) == 1", "DS0709"),
        ("expect [1, 0] || [0, 1, 0]", "DS0712"),
        ("expect fifo_order", "DS0719"),
        ("expect forall x: false", "DS0719"),
    ],
)
def test_a_schedule_without_processes_has_only_vectors_of_one_length(line, code):
    assert code in [diagnostic.code for diagnostic in file_of(line).diagnostics]
