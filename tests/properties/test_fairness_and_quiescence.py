"""Quorums, retries, signatures and timers have the verdicts of their translation in the oracle.

The metamorphic tests add something unrelated to a generated spec, and expect the same verdicts.
"""

import pytest

import dscheck
from dscheck import Outcome
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.sweeps import assert_exercised, further_seeds
from tests.support.generators.protocols import random_enrolment_spec, random_voting_spec
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.agreement import system_of

pytestmark = pytest.mark.second_tier

MAX_ORACLE_STATES = 400
MAX_STATES = 50_000
DISTINGUISHING_SEEDS = (11, 22, 34, 203, 271)  # Each detects one bug of test_restored_bugs.py.

RETRYING_POLLER = """
message Poll kept
process Poller:
    fair action poll:
        send Poll to Target
process Target:
    on Poll:
        pass
"""
BUSY_POLLER = """
process Poller:
    var waiting: bool = false
    fair action poll:
        waiting = not waiting
"""
UNUSED_MESSAGE = """
message Unused kept
process Nobody:
    on Unused:
        pass
"""


def verdicts(text, engine="auto"):
    """Return whether each property holds, or None if the spec is too large."""
    result = explore_system(system_of(text), engine, Limits(max_states=MAX_STATES))
    if result.end is not SearchEnd.EXHAUSTED:
        return None
    assert Outcome.UNKNOWN not in result.outcomes.values(), text
    return {name: outcome is Outcome.HOLDS for name, outcome in result.outcomes.items()}


def assert_same_verdicts(seeds, variant_of, applies=lambda _: True):
    compared = 0
    for seed in seeds:
        text = variant_of(seed)
        expected, actual = verdicts(random_voting_spec(seed)), verdicts(text)
        if expected and actual:
            compared += 1
            assert [name for name in expected if applies(name) and actual[name] != expected[name]] == [], text
    assert compared > len(seeds) / 2


def assert_verdicts_of_the_translation(seeds, max_oracle_states, **features):
    compared = 0
    for seed in seeds:
        text = random_voting_spec(seed, **features)
        try:
            expected = oracle.verdicts(text, max_oracle_states)
        except oracle.Undecided:
            continue
        compared += 1
        actual = verdicts(text, "reference" if seed % 5 == 0 else "auto")
        assert {name: actual[name] for name in expected} == expected, text
    assert compared > len(seeds) / 2


@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    "seeds", [pytest.param(DISTINGUISHING_SEEDS, id="distinguishing"), range(1), *further_seeds(1, 50)]
)
def test_verdicts_agree_with_the_translation(seeds):
    assert_verdicts_of_the_translation(seeds, MAX_ORACLE_STATES)


@pytest.mark.sampled(1)
@pytest.mark.parametrize("seeds", [pytest.param((70,), id="distinguishing"), range(1), *further_seeds(1, 50)])
def test_a_restart_with_another_fault_agrees_with_the_translation(seeds):
    assert_verdicts_of_the_translation(seeds, 4 * MAX_ORACLE_STATES, restarts=True)


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_a_ghost_variable_changes_no_verdict(seeds):
    members = ["ghost var parity: bool = false"]
    assert_same_verdicts(
        seeds, lambda seed: random_voting_spec(seed, members=members, statement=["parity = not parity"])
    )


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_a_dead_send_changes_no_verdict(seeds):
    def with_dead_send(seed):
        statement = ["if never:", "    send Unused to Nobody"]
        return random_voting_spec(seed, members=["var never: bool = false"], statement=statement) + UNUSED_MESSAGE

    assert_same_verdicts(seeds, with_dead_send)


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_a_process_that_polls_in_vain_changes_no_verdict(seeds):
    assert_same_verdicts(seeds, lambda seed: random_voting_spec(seed) + RETRYING_POLLER)


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_a_busy_process_changes_only_quiescence_and_deadlock(seeds):
    def applies(name):
        return name != "deadlock" and "quiet" not in name

    assert_same_verdicts(seeds, lambda seed: random_voting_spec(seed) + BUSY_POLLER, applies)


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_liveness_properties_change_no_other_verdict(seeds):
    for seed in seeds:
        text = random_voting_spec(seed)
        alone = verdicts("".join(line for line in text.splitlines(keepends=True) if "eventually" not in line))
        together = verdicts(text)
        assert together is None or alone.items() <= together.items(), text


def compare_restarted_timers(seed):
    """Assert that exactly the properties that need a restarted timer to expire say so, and return their number."""
    text = random_voting_spec(seed)
    if "timer" not in text:
        return 0
    try:
        fair, postponed = (oracle.verdicts(text, MAX_ORACLE_STATES, starts_postpone=flag) for flag in (False, True))
    except oracle.Undecided:
        return 0
    listed = 0
    for name in (name for name, holds in fair.items() if holds and name.startswith(("reaches", "leaves", "avoids"))):
        (check,) = dscheck.check_text(f"{text}check one: only = {name}, deadlock = false expect holds\n").checks
        is_listed = any("Chair.alarm expires" in assumption for assumption in check.assumptions)
        assert is_listed == (not postponed[name]), f"{name}\n{text}"
        listed += is_listed
    return listed


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(0, 20)])
def test_a_result_lists_the_restarted_timers_that_liveness_needs(seeds):
    assert_exercised(compare_restarted_timers, seeds, witness=7)


@pytest.mark.slow
@pytest.mark.parametrize("first_seed", [0, 12, 24])
def test_parameterized_proof_accepts_no_spec_that_fails_with_up_to_five_processes(first_seed):
    outcomes = set()
    for seed in range(first_seed, first_seed + 12):
        text = random_enrolment_spec(seed)
        holds = all(verdicts(text.replace("N = 2", f"N = {size}"))["claim"] for size in range(1, 6))
        (check,) = dscheck.check_text(f"{text}check all: N = every expect holds\n").checks
        assert holds or check.outcome is not Outcome.HOLDS, text
        outcomes.add(check.outcome)
    assert {Outcome.HOLDS, Outcome.VIOLATED} <= outcomes
