"""What an explanation claims is true of its run, on generated specs and on some whose explanations were wrong."""

from collections import Counter

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import (
    FEATURE_SETS,
    clocks,
    random_liveness_spec,
    random_spec,
    random_timed_spec,
)
from tests.support.generators.protocols.tallies import random_tally_spec
from tests.support.oracles.explanation_claims import check_claims

FEATURES = list(FEATURE_SETS.values())
GENERATORS = {
    "safety": lambda seed: random_spec(seed, FEATURES[seed % len(FEATURES)]),
    "liveness": lambda seed: random_liveness_spec(seed, FEATURES[seed % len(FEATURES)]),
    "deadlines": random_timed_spec,
    "quorums": lambda seed: random_tally_spec(seed, liveness=seed % 2),
    "clocks": lambda seed: clocks.spec_of(clocks.random_protocol(seed)),
}
UNCHANGED = """
process A:
    var best: 0..2 = 0
    var offer: 0..2 = 0
    var done = false
    fair action take when not done:
        best = max(best, offer), done = true
eventually rises: A.best == 2
"""
CHAIN = """
process A:
    var x: 0..2 = 0
    var seen: map[0..2, bool] = {1: true}
invariant between: (A.x + 2) <= (min(A.seen) + 0) <= 2
"""
PREVIOUS = """
process A:
    var x: 0..2 = 0
    action add when x == 0:
        x += 1
step same: A.x == old(2 if A.x + 1 > 1 else A.x * 2)
"""
VOTES = """
message Vote(yes: bool) kept
process Voter[3] ordered:
    var done = false
    action vote when not done and self == Voter[1]:
        done = true
        send Vote(false) to Chair
    on start:
        if self != Voter[1]:
            send Vote(true) to Chair
process Chair:
    var decided = false
    on 3 Vote(each yes):
        decided = true
invariant open: not Chair.decided
"""
ENTRY = """
message Grant
process Server:
    on start:
        send Grant to Client
process Client:
    var granted = false
    var inside = false
    var hummed = false
    on Grant:
        granted = true
    action hum when not hummed:
        hummed = true
    fair action enter when granted and not inside:
        inside = true
network:
    delay 1..1
progress prompt: not Client.inside ~> Client.inside within 10
"""
HANDOVER = """
const TELLS = false
const MARGIN = 0
message Yours(floor: time)
process Former:
    clock physical offset 100
    var read_at: time? = none
    var began: time = 0
    var done = false
    action read when read_at == none and now > began + 500:
        read_at = now
    action resign when read_at != none and not done:
        done = true
        send Yours(read_at if TELLS else began) to Successor
process Successor:
    clock physical offset 100
    var floor: time? = none
    var wrote_at: time? = none
    on Yours(f):
        floor = f + MARGIN
    action write when floor != none and wrote_at == none and now > floor:
        wrote_at = now
invariant above: Successor.wrote_at != none implies Successor.wrote_at >= Former.read_at
final: true
check silent: expect violates above
"""


def runs_of(text, **options):
    checks = dscheck.check_text(text, engine="definition", max_states=300, **options).checks
    return [run for check in checks for run in (*check.counterexamples, *check.witnesses)]


def claims_about(text):
    return sum((check_claims(text, run) for run in runs_of(text)), Counter())


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "kind", "count"),
    [
        (UNCHANGED, "assignment", 1),
        (CHAIN, "formula", 4),
        (PREVIOUS, "formula", 4),
        (VOTES, "sent at", 3),
        (ENTRY, "idle action", 1),
        (HANDOVER, "reading", 2),
    ],
    ids=["unchanged value", "chained comparison", "inside old", "order of senders", "idle action", "readings"],
)
def test_claims_about_a_known_spec(text, kind, count):
    assert claims_about(f"protocol P{text}")[kind] == count


@pytest.mark.second_tier
@pytest.mark.parametrize(("repair", "step"), [("TELLS = true", 2), ("MARGIN = 9000", 3)])
def test_contrast_names_the_step_that_computes_another_time(repair, step):
    (run,) = runs_of(f"protocol P{HANDOVER}check told: {repair} expect holds\n", checks="silent")
    assert run.contrast.differences[0].step == step


@pytest.mark.parametrize("seeds", [pytest.param(range(2), marks=pytest.mark.second_tier), *further_seeds(2, 30)])
@pytest.mark.parametrize("family", GENERATORS)
def test_claims_about_generated_specs(family, seeds):
    assert sum(claims_about(GENERATORS[family](seed)).total() for seed in seeds)
