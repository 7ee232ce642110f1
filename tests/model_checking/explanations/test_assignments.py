"""`by` quotes the last assignment to each variable that explains a violation."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline.files import check_text
from dscheck.results.blame import cause_reasons

pytestmark = pytest.mark.second_tier

LEDGER = """protocol Refunds
def covered(ledger) = ledger.refunded <= ledger.paid
process Ledger:
    {clock}
    var paid: 0..3 = 0
    var refunded: 0..3 = 0
    var done: bool = false
    def book(amount):
        refunded = min(amount, 3)
    action pay when paid == 0:
        paid = 2
    action refund when paid > 0 and not done:
        done = true
        {body}
{rest}
"""
COMPUTED = "refunded = min(amount, 3)"
INVARIANT = "invariant safe: Ledger.refunded <= Ledger.paid"


def quoted(body, rest, clock=""):
    [run] = check_text(LEDGER.format(body=body, rest=rest, clock=clock), CheckOptions()).checks[0].counterexamples
    causes = list(cause_reasons(run))
    texts = [cause.text.removesuffix(" (on start)") for cause in causes if cause.text.endswith(" (on start)")]
    texts += (part.text for cause in causes for part in cause.because)
    return {text.partition(" ")[2] for text in texts}


@pytest.mark.parametrize(
    ("body", "rest", "expected"),
    [
        ("refunded = 1, refunded += paid", INVARIANT, "refunded += paid"),
        ("book(3)", INVARIANT, COMPUTED),
        ("book(3)", "invariant safe: covered(Ledger)", COMPUTED),
        ("book(3)", "step safe: Ledger.refunded <= old(Ledger.paid)", COMPUTED),
        ("book(3)\n        assert refunded <= paid", "", COMPUTED),
        ("book(3)", "    action audit:\n        assert refunded <= paid", COMPUTED),
        ("book(0)\n        assert refunded == paid", "", COMPUTED),  # It leaves the value unchanged.
    ],
)
def test_last_assignments_are_quoted(body, rest, expected):
    assert quoted(body, rest) == {"paid = 2", expected}


def test_an_assigned_time_is_quoted():
    clock = "clock physical\n    var due: time? = none"
    rest = "invariant early: Ledger.due == none or Ledger.now < Ledger.due"
    assert "due = now + 5" in quoted("due = now + 5", rest, clock)


@pytest.mark.parametrize("clock", ["", "clock physical\n    var due: time? = none"])
@pytest.mark.parametrize(
    ("start", "body", "rest", "expected"),
    [
        ("book(3)", "pass", INVARIANT, {COMPUTED}),
        ("choose n in {0, 3}:\n            book(n)", "assert refunded <= paid", "", {"paid = 2", COMPUTED}),
        ("book(0)", "refunded = 3", INVARIANT, {"paid = 2", "refunded = 3"}),
    ],
)
def test_an_assignment_in_on_start_is_quoted_unless_a_step_replaces_it(start, body, rest, expected, clock):
    assert quoted(body, f"    on start:\n        {start}\n{rest}", clock) == expected
