"""Generated protocols with quorums of ordinary messages agree with the oracle, and with the unreduced search."""

from contextlib import nullcontext

import pytest

from dscheck import Outcome
from dscheck.engines.strategy import explore_system
from tests.support.fixtures.sweeps import seed_blocks
from tests.support.generators.protocols.tallies import random_peer_tally_spec, random_tally_spec
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.agreement import agrees_with_oracle, system_of
from tests.support.oracles.unreduced_search import compared, unfiltered_guesses

pytestmark = pytest.mark.second_tier

MAX_ORACLE_STATES = 400
MAX_STATES = 50_000


@pytest.mark.parametrize("seeds", seed_blocks(3, 100))
def test_steps_and_shortest_violations_equal_those_of_the_oracle(seeds):
    searches = [("auto", "none"), ("auto", "all")]
    complete = [agrees_with_oracle(random_tally_spec(seed), MAX_ORACLE_STATES, searches) for seed in seeds]
    assert sum(complete) > len(seeds) / 2


@pytest.mark.parametrize("seeds", seed_blocks(2, 50))
def test_liveness_verdicts_equal_those_of_the_oracle(seeds):
    compared = 0
    for seed in seeds:
        text = random_tally_spec(seed, liveness=True)
        try:
            expected = oracle.verdicts(text, MAX_ORACLE_STATES)
        except oracle.Undecided:
            continue
        compared += 1
        for reduce in ("none", "all"):
            outcomes = explore_system(system_of(text), reduce=reduce).outcomes
            assert {name: outcomes[name] is Outcome.HOLDS for name in expected} == expected, text
    assert compared > len(seeds) / 2


@pytest.mark.parametrize("seeds", seed_blocks(3, 100))
def test_removing_dead_votes_changes_no_result(seeds):
    smaller = 0
    for seed in seeds:
        system = system_of(random_peer_tally_spec(seed))
        with unfiltered_guesses() if seed % 3 == 2 else nullcontext():
            whole, reduced = compared(system, "all" if seed % 5 == 4 else "dead", MAX_STATES)
        smaller += reduced.statistics.states < whole.statistics.states
    assert smaller >= len(seeds) / 4
