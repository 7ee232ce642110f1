"""Old votes are dead whatever the type of their ballot is."""

from pathlib import Path

import pytest

from dscheck.model_checking.engines.reductions.ballot_orders import ballot_orders
from dscheck.model_checking.engines.reductions.dead_messages import inboxes_of
from dscheck.model_checking.engines.reductions.idle_deliveries import IdleDeliveries
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.domains import Int
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.ballot_polls import BALLOTS, Ballot, poll
from tests.support.oracles.unreduced_polls import compare_seeds
from tests.support.oracles.unreduced_search import compared, systems, unfiltered_guesses
from tests.support.oracles.unreduced_votes import few_samples

NAMES_NO_VOTER = {name: ballot for name, ballot in BALLOTS.items() if not name.startswith("ID")}
NAMES_NO_VOTER["ordered ID"] = Ballot(
    "process Rank[3] ordered:\n    var x: bool = false", "Rank", "Rank[0]", "Rank[round]"
)
NAMES_NO_VOTER["major last"] = Ballot("record B(minor: 0..1, major: 0..1)", "B", "B(0, 0)", "B(round % 2, round / 2)")
NAMES_NO_VOTER["absent field"] = Ballot("type M = 0..1\nrecord B(n: 0..2, m: M?)", "B", "B(0, none)", "B(round, none)")


def states(ballot, test, **options):
    (system,) = systems(poll(ballot, test, **options))
    return compared(system, "dead")[1].statistics.states


@pytest.fixture(scope="module")
def integer_states():
    return states(BALLOTS["integer"], "b == ballot")


@pytest.mark.second_tier
@pytest.mark.parametrize("name", NAMES_NO_VOTER)
def test_ballot_needs_the_states_of_an_integer(name, integer_states):
    ballot = NAMES_NO_VOTER[name]
    assert states(ballot, ballot.tests[0]) == integer_states


@pytest.mark.second_tier
@pytest.mark.parametrize("voters", ["[2]", "[2] ordered"])
@pytest.mark.parametrize("name", ["ID first", "ID last"])
def test_ballot_with_an_id_needs_the_states_of_its_number(name, voters):
    by_number = states(BALLOTS[name], "ballot != none and b.n == ballot.n" if name == "ID first" else "b.n == ballot.n")
    assert states(BALLOTS[name], "b == ballot", voters=voters) == by_number


@pytest.mark.parametrize(("voters", "compares_ids"), [("[3]", False), ("[3] ring", False), ("[3] ordered", True)])
def test_no_guess_orders_permuted_ids(voters, compares_ids):
    (system,) = systems(poll(BALLOTS["ID first"], "b == ballot", voters=voters))
    (inbox,) = (inbox for inbox in inboxes_of(system) if inbox.kind == "Aye")
    orders = ballot_orders(system, IdleDeliveries(system, inbox, None))
    compared_domains = {order.otherwise.arguments[0].domain for order in orders}
    assert (compared_domains != {Int(0, 2)}) == compares_ids


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["optional", "pair", "optional pair", "ID first"])
def test_vote_is_kept_if_its_ballot_can_return(name):
    ballot = BALLOTS[name]
    extra = f"""var stage: 0..2 = 0
    action forget when round == 2 and stage == 0 and not carried: stage = 1, ballot = {ballot.initial}
    action relapse(v in Voter) when stage == 1: stage = 2, ballot = {ballot.value.replace("round", "1")}"""
    rest = "invariant current: not (Chair.stage == 2 and Chair.carried)"
    (system,) = systems(poll(ballot, "b == ballot", extra=extra, rest=rest))
    with few_samples(), unfiltered_guesses():
        _, reduced = compared(system, "dead,symmetry")
    assert "current" in reduced.violations


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seeds", [range(6, 10), pytest.param(range(10), marks=pytest.mark.slow), *further_seeds(10, 50)]
)
def test_generated_polls_have_their_unreduced_results(seeds):
    labels = compare_seeds(seeds)
    assert labels["violated"]
    assert labels["removes votes"]
    assert labels["proved alone, with a quorum"]


@pytest.mark.second_tier
def test_an_index_per_sender_is_no_ballot():
    system = systems((Path(__file__).parents[4] / "specs" / "read_index.dsc").read_text("utf-8"))[0]
    (inbox,) = (inbox for inbox in inboxes_of(system) if inbox.kind == "Appended")
    assert read_by(system, tuple(ballot_orders(system, IdleDeliveries(system, inbox, None)))) == {"Node.term"}
