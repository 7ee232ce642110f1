"""Reachability probabilities of published models and corner cases, and the errors for invalid specs."""

from fractions import Fraction
from pathlib import Path

import pytest

import dscheck
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.model_checking.engines.probabilistic import solving
from tests.support.fixtures.markov import with_bounds_only
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.oracles.unreduced_search import systems

CASES = sorted((Path(__file__).resolve().parents[3] / "cases" / "chance").glob("*.dsc"))
COIN = """protocol Coin
const BIG = 1000000000000
def halved(last) = {k / 2: 1 for k in {2, 4, last + last / 4}}
process P:
    var side: 0..2 = 0
    fair action toss when side == 0:
        choose s in {1: 1, 2: 9} by chance:
            side = s
chance one: P.side == 1
final: true
check it: expect chance one == 1/10
"""
UPHILL = """protocol Uphill
process P:
    var x: 0..20 = 1
    fair action move when 0 < x < 20:
        choose d in {1: 1, -1: 9} by chance:
            x += d
chance top: P.x == 20
final: true
"""
CHANGED = [
    ("== 1/10", "<= 0.1", 0, "one: 1/10"),
    ("== 1/10", "< 0.1", 1, "P toss (s = 1), by chance 1/10"),
    ("== 1/10", "in 0.2..1", 1, "the probability of one is not as expected"),
    ("fair action", "action", 1, "at least 0, at most 1/10"),
    ("2: 9", "2: 9, 3: 0", 0, "one: 1/10"),
    ("2: 9", "2: 8, 3: 1", 1, "a step fails"),
    ("{1: 1, 2: 9}", "{k: 8 * k - 7 for k in 1..2}", 0, "one: 1/10"),
    ("{1: 1, 2: 9}", "{min(k, 2): 1 for k in 1..3}", 1, "two weights have the same key"),
    ("{1: 1, 2: 9}", "{j: 1 for j in 1..2 for k in 1..2}", 1, "two weights have the same key"),
    ("{1: 1, 2: 9}", "({1: 1, 2: 9} if side == 0 else {1: 1, 1: 9})", 0, "one: 1/10"),
    ("{1: 1, 2: 9}", "({1: 1, 2: 9} if side == 1 else {1: 1, 1: 9})", 1, "two weights have the same key"),
    ("{1: 1, 2: 9}", "{0: {k / 2: 1 for k in 2..4}}[side]", 1, "two weights have the same key"),
    ("choose s in {1: 1, 2: 9}", "let w = {k / 2: 1 for k in 2..4}\n        choose s in w", 1, "the same key"),
    ("choose s in {1: 1, 2: 9}", "let w = {k / 2: 1 for k in 2..4}\n        choose s in keys(w)", 1, "one: 1/2"),
    ("choose s in {1: 1, 2: 9}", "let w = {2: 9}\n        choose s in {1: 5, 1: 1} + w", 1, "the same key"),
    ("choose s in {1: 1, 2: 9}", "let w = {2: 9}\n        choose s in {1: 1, 2: 5} + w", 0, "one: 1/10"),
    ("{1: 1, 2: 9}", "halved(2)", 1, "one: 1/2"),
    ("{1: 1, 2: 9}", "halved(side + 4)", 1, "two weights have the same key"),
    ("1: 1, 2: 9", "1: 10000000000, 2: 90000000000", 0, "one: 1/10"),
    ("1: 1, 2: 9", "1: BIG * BIG, 2: 9 * BIG * BIG", 0, "one: 1/10"),
    ("P.side == 1", "P.side == 1 or 1 / (P.side - 1) > 5", 0, "one: 1/10"),
    ("2: 9", "2: -9", 1, "a weight would be -9"),
    ("1: 1, 2: 9", "1: 0", 1, "nothing to choose from"),
    ("P.side == 1", "1 / P.side == 1", 1, "zero"),
    ("1: 1, 2: 9", "1: true", 2, "does not define a distribution"),
    ("fair action toss when side == 0", "on start", 2, "the initial state cannot be chosen `by chance`"),
    ("== 1/10", "== 10", 2, "between 0 and 1"),
    ("== 1/10", "== 1/0", 2, "between 0 and 1"),
    ("chance one:", "reachable one:", 2, "not a `chance` property"),
    ("it:", "it: only = {}", 2, "but skips it"),
]


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["auto", "definition"])
@pytest.mark.parametrize("case", CASES, ids=lambda path: path.stem)
def test_case_meets_its_expectations(case, engine):
    report = dscheck.check(case, engine=engine)
    assert report.checks
    assert report.ok, str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(("old", "new", "code", "expected"), one_healthy(CHANGED, healthy=0, column=2))
def test_report_text_and_exit_code(old, new, code, expected):
    report = dscheck.check_text(COIN.replace(old, new))
    assert expected in " ".join(str(report).split())
    assert report.exit_code() == code


@pytest.mark.parametrize("options", [{"max_states": 2}, {"constants": {"only": "{}"}}])
def test_uncomputed_probability_is_never_met(options):
    assert dscheck.check_text(COIN, **options).checks[0].met is None


def test_probability_bounds_decide_only_thresholds_outside_them(monkeypatch):
    monkeypatch.setattr(solving, "EFFORT", 0)
    found = [
        dscheck.check_text(COIN.replace("== 1/10", comparison)).checks[0].met
        for comparison in ("<= 0.1", "< 0.11", "< 0.09")
    ]
    assert found == [None, True, False]


@pytest.mark.parametrize("engine", ["native", "reference"])
def test_bounds_on_a_rare_event_are_close(engine):
    with with_bounds_only():
        bounds = dscheck.check_text(UPHILL, engine=engine).checks[0].properties[0].greatest
    assert Fraction(bounds.low) <= Fraction(8, 9**20 - 1) <= Fraction(bounds.high) < Fraction(bounds.low) * 1.00000001


@pytest.mark.second_tier
def test_simulation_samples_choices_by_weight():
    sides = [trace.events[0].variables["side"] for trace in simulate(*systems(COIN), 400, 1, 0)]
    assert 20 < sides.count(1) < 60


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("case", "check", "end", "exact"),
    [
        ("shared_coin", "least", "least", "49/128"),
        ("who_knows", "seen", "least", "0"),
        ("ring_with_exits", "at_least_two_hops", "least", "0"),
        ("who_knows", "seen", "greatest", "2/3"),
    ],
)
def test_a_bound_of_a_case_is_reached(case, check, end, exact):
    (found,) = dscheck.check(CASES[0].with_stem(case), checks=check).checks
    assert getattr(found.properties[0], end).exact == exact


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(("case", "least"), [("progress_stamped_messages", "0"), ("progress_two_clocks", "1")])
def test_fairness_follows_timestamps_as_for_liveness(case, least, engine):
    text = (CASES[0].parents[1] / "semantics" / f"{case}.dsc").read_text("utf-8").partition("\nprogress ")[0]
    (check,) = dscheck.check_text(f"{text}\nchance overtaken: A.overtaken\nfinal: true\n", engine=engine).checks
    assert check.properties[0].least.exact == least


def test_a_depth_limit_that_equals_the_depth_of_the_model_gives_the_probability():
    spec = """protocol Coin
process P:
    var side: 0..2 = 0
    fair action toss when side == 0:
        choose drawn in 1..2 by chance:
            side = drawn
chance heads: P.side == 1
check toss: expect chance heads == 1/2
"""
    assert dscheck.check_text(spec, max_depth=1, engine="native").ok
