"""A `schedules` block reports the smallest deciding schedule, and is unknown if a limit ends it."""

import pytest

from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.model_checking.schedules import all_schedules
from dscheck.model_checking.schedules.all_schedules import check_all_schedules
from dscheck.results.verdict import Outcome
from tests.support.fixtures.parsing import parse_text

SHEET = """
schedule sheet:
    P1: a, b
    P2: c
    clock lamport as L
    clock vector as V
    forall x, y: x -> y implies L(x) < L(y)
    forall x, y: x -> y iff V(x) < V(y)
    find x, y: L(x) < L(y) and x || y
"""


def evaluate_block(text, **limits):
    source = SourceFile("<text>", f"protocol Test\n{text}")
    blocks = parse_text(source.text).declarations
    above = [block for block in blocks if isinstance(block, syntax.Schedule)]
    (block,) = (block for block in blocks if isinstance(block, syntax.Schedules))
    return check_all_schedules(source, block, above, Limits(**limits))


def evaluate_lines(*lines, extent="processes 2..3, events <= 5", **limits):
    """Return the result of a block with these lines."""
    clocks = ("clock lamport as L", "clock vector as V")
    text = "\n".join(f"    {line}" for line in (*clocks, *lines))
    return evaluate_block(f"schedules small: {extent}\n{text}\n", **limits)


def test_the_clock_condition_on_all_schedules_of_the_bound():
    """With lines of the schedules in the file, each once."""
    result = evaluate_block(
        f"{SHEET}\n{SHEET.replace('sheet', 'same')}\nschedules small: processes 2..3, events <= 5\n"
    )
    assert result.counted == {"schedules": 156}
    assert (result.outcome, result.met, result.reason, result.warnings) == (Outcome.HOLDS, True, "", ())
    assert [(claim.kind, claim.met, claim.line) for claim in result.claims] == [
        ("forall", True, 8),
        ("forall", True, 9),
        ("find", True, 10),
    ]
    assert [claim.note for claim in result.claims] == [
        "on all 156 schedules",
        "on all 156 schedules",
        "3 events and 0 messages: x = c, y = b: L(x) = 1, L(y) = 2, x || y",
    ]


def test_a_false_formula_gets_a_minimal_counterexample():
    result = evaluate_lines("forall x, y: L(x) < L(y) implies x -> y")
    (claim,) = result.claims
    assert (claim.outcome, claim.met, result.met) == (Outcome.VIOLATED, False, False)
    assert (
        claim.note == "fails in a schedule with 3 events and 0 messages, for x = c, y = b: L(x) = 1, L(y) = 2, x || y"
    )
    (diagram,) = claim.diagrams
    assert diagram.title == "the smallest schedule that violates it: x = c, y = b"
    assert [(event.name, event.values) for event in diagram.events] == [
        ("a", {"L": "1", "V": "[1, 0]"}),
        ("c", {"L": "1", "V": "[0, 1]"}),
        ("b", {"L": "2", "V": "[2, 0]"}),
    ]
    assert claim.text in result.reason


def test_schedules_include_multicasts():
    """One event on each of three processes: two receipts leave one event to send."""
    result = evaluate_lines("find x, y, z: x -> y and x -> z and y || z", extent="processes 3..3, events <= 3")
    (claim,) = result.claims
    assert claim.met
    assert [(arrow.message, arrow.start, arrow.end) for arrow in claim.diagrams[0].arrows] == [
        ("m1", 0, 1),
        ("m1", 0, 2),
    ]
    assert claim.note.startswith("3 events and 1 message: ")


def test_a_pattern_that_matches_no_schedule():
    result = evaluate_lines("find x: L(x) == 6", "find x: L(x) == 5")
    never, once = result.claims
    assert (never.outcome, never.note) == (Outcome.VIOLATED, "on none of 156 schedules")
    assert once.met
    assert result.outcome is Outcome.VIOLATED


def test_the_search_ends_when_everything_is_decided():
    assert evaluate_lines("find x: L(x) == 1", extent="processes 2..8, events <= 30").counted == {"schedules": 1}


def test_undecided_claims_are_unknown_at_a_limit():
    result = evaluate_lines("forall x: L(x) > 0", "forall x: L(x) == 1", "find x: L(x) == 6", max_states=50)
    assert [claim.outcome for claim in result.claims] == [Outcome.UNKNOWN, Outcome.VIOLATED, Outcome.UNKNOWN]
    assert [claim.met for claim in result.claims] == [None, False, None]
    assert result.claims[0].note == (
        "true in each of the first 50 schedules, of up to 5 events; then the limit of 50 schedules ended the search"
    )
    assert result.claims[2].note.startswith("found in none of the first 50 schedules")
    assert evaluate_lines("forall x: L(x) > 0", max_states=50).outcome is Outcome.UNKNOWN


def test_an_exactly_sufficient_limit_does_not_truncate():
    assert evaluate_lines("forall x: L(x) > 0", max_states=156).outcome is Outcome.HOLDS
    assert evaluate_lines("forall x: L(x) > 0", max_states=155).outcome is Outcome.UNKNOWN


def test_timeout():
    result = evaluate_lines("forall x: L(x) > 0", timeout=0)
    assert (result.outcome, result.met, result.counted) == (Outcome.UNKNOWN, None, {"schedules": 0})
    assert "the time limit of 0 s" in result.reason


def test_timeout_within_one_schedule():
    many = "forall o, p, q, r, s, t, u, v, w, x: L(o) > 0"  # 3 million choices among 10 events
    result = evaluate_lines("find x: L(x) == 1", many, extent="processes 2..2, events 10..10", timeout=0.02)
    assert [claim.met for claim in result.claims] == [True, None]
    assert "the time limit of 0.02 s" in result.claims[1].note


def test_an_interrupt_keeps_decided_claims(monkeypatch):
    def stopping(extent, *, lost):
        for number, sheet in enumerate(real(extent, lost=lost)):
            if number == 40:
                raise KeyboardInterrupt
            yield sheet

    real = all_schedules.schedules_within
    monkeypatch.setattr(all_schedules, "schedules_within", stopping)
    result = evaluate_lines("forall x: L(x) > 0", "find x, y: x || y")
    assert result.interrupted
    assert [claim.met for claim in result.claims] == [None, True]
    assert result.counted == {"schedules": 40}


def test_a_lost_message_counts_if_a_version_clock_observes_it():
    """Two events in a row with the same version: only a send, whether it is received or not, is no update."""
    claim = "find x, y: W(x) == W(y) and x -> y and not (exists z: x || z)"
    result = evaluate_block(f"schedules one: processes 1..1, events <= 2\n    clock version as W\n    {claim}\n")
    assert result.claims[0].met
    assert [arrow.end for arrow in result.claims[0].diagrams[0].arrows] == [None]
    assert result.notes


@pytest.mark.parametrize(
    ("claim", "expected"),
    [
        ("forall x, y, z: x -> y", "no schedule has 3 events, so `forall x, y, z` holds vacuously"),
        ("forall x, y: L(x) == 7 implies x -> y", "the antecedent `L(x) == 7` is false in every schedule"),
        ("forall x: forall y: L(y) == 7 implies x -> y", "the antecedent `L(y) == 7` is false in every schedule"),
    ],
)
def test_vacuous_claims_are_reported(claim, expected):
    result = evaluate_lines(claim, extent="processes 1..2, events <= 2")
    assert result.met
    assert [(warning.kind, warning.text) for warning in result.warnings] == [("doubt", expected)]


def test_expect_lines_with_a_quantifier_are_inherited_or_noted():
    lines = "    expect forall x: L(x) <= 2\n    expect exists x: L(x) == 2\n    expect forall x: not (b -> x)\n"
    result = evaluate_block(f"{SHEET}{lines}schedules small: processes 2..2, events <= 3\n")
    assert [(claim.text, claim.met) for claim in result.claims[3:]] == [
        ("expect forall x: L(x) <= 2", False),
        ("expect exists x: L(x) == 2", True),
    ]
    assert result.notes == ("`expect forall x: not (b -> x)` is checked on `sheet` only",)
