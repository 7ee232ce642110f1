"""Generated protocols with quorums of ordinary messages agree with the oracle, and with the unreduced search."""

from contextlib import nullcontext
from itertools import product

import pytest

from dscheck import Outcome
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.reductions.message_removal import added_invariants
from dscheck.model_checking.engines.reductions.timed_pruning import Pruning
from dscheck.model_checking.engines.registry import coverage_of_walks
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.search.exploration import Coverage
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols.tallies import random_peer_tally_spec, random_tally_spec
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.agreement import agrees_with_oracle, system_of
from tests.support.oracles.unreduced_search import compared, lengths, unfiltered_guesses

pytestmark = pytest.mark.second_tier

MAX_ORACLE_STATES = 200
MAX_STATES = 50_000
MAX_TIMED_STATES = 8_000


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_steps_and_shortest_violations_equal_those_of_the_oracle(seeds):
    searches = [("auto", "none"), ("auto", "all")]
    complete = [agrees_with_oracle(random_tally_spec(seed), MAX_ORACLE_STATES, searches) for seed in seeds]
    assert sum(complete) > len(seeds) / 4


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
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
    assert compared > len(seeds) / 4


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_removing_dead_votes_changes_no_result(seeds):
    smaller = 0
    for seed in seeds:
        system = system_of(random_peer_tally_spec(seed))
        with unfiltered_guesses() if seed % 3 == 2 else nullcontext():
            whole, reduced = compared(system, "all" if seed % 5 == 4 else "dead", MAX_STATES)
        smaller += reduced.statistics.states < whole.statistics.states
    assert smaller >= len(seeds) / 4


# Each is violated if one local state is reachable, so a proof that loses a run passes some of them.
PROBES = "".join(
    f"invariant at_{term}_{rounds}_{winners}: count(p in Node if p.won and p.term == {term} and p.rounds == {rounds})"
    f" != {winners}\n"
    for term, rounds, winners in product(range(3), range(3), (1, 2))
)


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_a_pruned_timed_system_keeps_every_violation(seeds):
    """The pruned system is searched directly, since an exact search would hide a lost run."""
    limits = Limits(max_states=MAX_TIMED_STATES)
    smaller = 0
    for seed in seeds:
        text = (
            random_tally_spec(seed, timed=True) if seed % 4 == 3 else random_peer_tally_spec(seed, timed=True) + PROBES
        )
        system = system_of(text)
        whole = explore_system(system, limits=limits, reduce="none")
        if whole.end is not SearchEnd.EXHAUSTED:
            continue
        pruning = Pruning(system, ("values", "dead"), coverage_of_walks, Coverage())
        pruned = explore_system(pruning.system, reduce="none")
        if added_invariants(system, pruning.system).isdisjoint(pruned.violations):
            assert whole.violations.keys() <= pruned.violations.keys(), text
            assert whole.witnesses.keys() <= pruned.witnesses.keys(), text
            smaller += pruned.statistics.states < whole.statistics.states
    assert smaller >= len(seeds) / 4


@pytest.mark.slow
@pytest.mark.parametrize("workers", [1, 2])
def test_timed_checks_equal_the_unreduced_search(workers):
    for seed in range(20 * workers, 20 * workers + 20):
        text = random_peer_tally_spec(seed, timed=True)
        system = system_of(text)
        whole = explore_system(system, limits=Limits(max_states=MAX_TIMED_STATES), reduce="none")
        if whole.end is SearchEnd.EXHAUSTED:
            reduced = explore_system(system, reduce="all", native=NativeOptions(workers=workers))
            assert (reduced.outcomes, lengths(reduced)) == (whole.outcomes, lengths(whole)), text
