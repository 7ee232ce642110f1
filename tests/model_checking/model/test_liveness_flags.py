"""Liveness properties that compare stored times."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.results.verdict import Outcome
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols.clock_cycles import protocol_comparing_stored_times
from tests.support.oracles.agreement import system_of
from tests.support.oracles.clock_liveness import compare_many

SYNC = """
protocol Sync
process Disk:
    clock physical offset 1
    durable var written: time? = none
    var synced: time? = none
    timer sync = 10
    on start:
        written = now
        start sync
    on timeout sync:
        synced = written
        start sync
    action postpone when written != none and now < written + 2:
        start sync
final: true
def is_clean() = Disk.synced == Disk.written
"""
RESTART = "faults:\n    crash up to 1 of Disk\n    recover up to 1 of Disk"
CASES = {
    "step": ("eventually always p: is_clean()", Outcome.HOLDS),
    "initial state": ("eventually p: not is_clean()", Outcome.HOLDS),
    "quiet": ("eventually p: not quiet and is_clean()", Outcome.HOLDS),
    "pulse": ("always eventually p: not is_clean()", Outcome.VIOLATED),
    "fault": (f"progress p: always (is_clean() implies always is_clean())\n{RESTART}", Outcome.VIOLATED),
    "observation": (
        "eventually always p: is_clean()\nreachable r: Disk.written != none and Disk.now > Disk.written",
        Outcome.HOLDS,
    ),
}


def checked(claims):
    return check_text(f"{SYNC}{claims}\n", CheckOptions()).checks[0]


@pytest.mark.second_tier
@pytest.mark.parametrize(("claims", "outcome"), CASES.values(), ids=CASES)
def test_verdict_follows_the_stored_times(claims, outcome):
    result = checked(claims)
    is_true_at_the_start = claims == CASES["initial state"][0]
    assert result.outcome is (Outcome.UNKNOWN if is_true_at_the_start else outcome)
    assert len(result.warnings) == is_true_at_the_start


@pytest.mark.second_tier
def test_reason_has_the_formula_and_its_times():
    (run,) = checked("always eventually p: Disk.synced != Disk.written").counterexamples
    assert [reason.text for reason in run.why[0].because] == ["Disk.synced", "Disk.written"]


@pytest.mark.parametrize(
    "claim", ["eventually p: is_clean() and Disk.synced != Disk.now", "progress p: true ~> is_clean() within 50"]
)
def test_clock_readings_and_deadlines_are_refused(claim):
    with pytest.raises(SpecError, match="times cannot be compared"):
        system_of(f"{SYNC}{claim}\n")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("first_seed", "count"),
    [(1, 5), *(pytest.param(seed, 20, marks=pytest.mark.slow) for seed in further_range(6, 25)[::25])],
)
def test_verdicts_agree_with_brute_force(first_seed, count):
    counts = compare_many(count, first_seed, protocol_comparing_stored_times)
    assert counts["liveness unknown"] <= count // 5
