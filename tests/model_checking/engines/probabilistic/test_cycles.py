"""Each way of solving a model gives the extremes of a small one in which a scheduler chooses inside a cycle."""

from fractions import Fraction

import pytest

import dscheck
from tests.support.fixtures.markov import assert_encloses, exact_extremes, with_bounds_only

# From 0, `bold` ends at once or goes to 1, from where half of all runs return. `timid` always goes to 1.
CYCLE = """protocol Cycle
process P:
    var s: 0..3 = 0
    fair action bold when s == 0:
        choose t in {1: 1, 2: 2} by chance:
            s = t
    fair action timid when s == 0:
        s = 1
    fair action back when s == 1:
        choose t in {0: 1, 3: 1} by chance:
            s = t
chance wins: P.s == 2
mean steps: fired(bold) + fired(timid) + fired(back) until P.s >= 2
final: true
"""
EXTREMES = [(0, Fraction(4, 5)), (Fraction(8, 5), 4)]


def test_policy_iteration_finds_both_extremes():
    assert [*map(exact_extremes, dscheck.check_text(CYCLE).checks[0].properties[:2])] == EXTREMES


@pytest.mark.parametrize("eliminate", [True, False])
def test_bounds_enclose_both_extremes(eliminate):
    with with_bounds_only(eliminate=eliminate):
        results = dscheck.check_text(CYCLE, engine="reference").checks[0].properties
    for result, extremes in zip(results, EXTREMES, strict=False):
        assert_encloses(result, extremes, CYCLE)


STARTED = """protocol Started
message Ping
process P:
    var got: bool = false
    on start:
        send Ping to self
    on Ping:
        got = true
mean pings: sent(Ping) until P.got
final: true
"""
# The cycle between 0 and 1 looks closed until the choice that may leave it has been removed.
LEAKING = """protocol Leaking
process P:
    var s: 0..5 = 0
    action forth when s == 0:
        choose t in {1: 1, 3: 1} by chance:
            s = t
    action back when s == 1:
        s = 0
    action win when s == 1:
        s = 2
    action spin when s in {3, 4}:
        s = 7 - s
    action gamble when s == 4:
        choose t in {2: 1, 5: 1} by chance:
            s = t
chance wins: P.s == 2
final: true
"""
TWO_CHOICES = """protocol TwoChoices
process P:
    var sum: 0..3 = 0
    fair action toss when sum == 0:
        choose a in {0: 1, 1: 1} by chance:
            choose b in {1: 1, 2: 3} by chance:
                sum = a + b
chance most: P.sum == 3
final: true
"""
VALUES = {
    "the start has a cost": (STARTED, (1, 1)),
    "a cycle that leaks is no end component": (LEAKING, (0, Fraction(3, 4))),
    "a step with two random choices multiplies their odds": (TWO_CHOICES, (Fraction(3, 8), Fraction(3, 8))),
}


@pytest.mark.parametrize(("text", "extremes"), VALUES.values(), ids=VALUES)
def test_exact_extremes(text, extremes):
    assert exact_extremes(dscheck.check_text(text, engine="reference").checks[0].properties[0]) == extremes
