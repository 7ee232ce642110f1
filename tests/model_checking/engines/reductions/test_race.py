"""The searches of ranks and of exact clocks take turns, and neither restarts."""

from dataclasses import replace

import pytest

from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.model_checking.engines.native.job import RunningSearch
from dscheck.model_checking.engines.reductions import proof_order
from dscheck.model_checking.engines.turns import TurnSizes
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.ranked_searches import ONE_THREAD, counts, is_proved_by_ranks, searched
from tests.support.fixtures.reducible_specs import ENDLESS_LOCK, HOARDING
from tests.support.oracles.agreement import system_of
from tests.support.oracles.unreduced_search import lengths

COLLECTOR = (ROOT / "bench" / "models" / "lamport" / "collector.dsc").read_text("utf-8").replace("W = 6", "W = 3")
SHORT_TURNS = TurnSizes(first=4, growth=2)


@pytest.fixture
def states(monkeypatch):
    """Shorten the turns, and record the states of each search that takes turns, by `ranks` and `exact`."""
    monkeypatch.setattr(proof_order, "RANK_TURNS", SHORT_TURNS)
    recorded = {"ranks": [], "exact": []}
    at_pause = RunningSearch._at_pause

    def recording(running):
        if running.job.request.turn is not None:
            recorded["ranks" if running.job.request.only_proves else "exact"].append(running.search.report().states)
        at_pause(running)

    monkeypatch.setattr(RunningSearch, "_at_pause", recording)
    return recorded


@pytest.mark.second_tier
@pytest.mark.parametrize("workers", [1, 3])
def test_proof_in_many_turns_has_the_counts_of_one_turn(workers, request, tmp_path):
    system = system_of(ENDLESS_LOCK)
    whole = searched(system, "values,ranks")
    states = request.getfixturevalue("states")
    turns = searched(system, "values,ranks", native=replace(ONE_THREAD, workers=workers, checkpoint=tmp_path))
    assert is_proved_by_ranks(turns)
    assert (turns.outcomes, counts(turns)) == (whole.outcomes, counts(whole))
    for sizes in states.values():
        assert len(sizes) > 3
        assert sizes == sorted(sizes)


def test_deeper_exact_search_leaves_ranks_a_small_share(states, monkeypatch):
    monkeypatch.setattr(proof_order, "RANK_TURNS", TurnSizes(trial=3_000, first=100_000, growth=16))
    result = searched(system_of(COLLECTOR), "ranks")
    assert (result.end, result.statistics.states) == (SearchEnd.EXHAUSTED, 27_000)
    assert max(states["ranks"]) < 5_000


@pytest.mark.second_tier
@pytest.mark.usefixtures("states")
@pytest.mark.parametrize(
    "text", [HOARDING, COLLECTOR + "invariant busy: exists c in Client: c.left > 1\n"], ids=["refused", "violated"]
)
def test_exact_search_decides_after_ranks_fail_in_a_later_turn(text):
    turns, exact = (searched(system_of(text), reduce) for reduce in ("ranks", "none"))
    assert (turns.outcomes, lengths(turns), turns.engine) == (exact.outcomes, lengths(exact), "native")


@pytest.mark.second_tier
@pytest.mark.parametrize("victim", ["ranks", "exact"])
@pytest.mark.parametrize(
    ("limit", "end"), [(SearchEnd.TIMEOUT, SearchEnd.TIMEOUT), (SearchEnd.MAX_MEMORY, SearchEnd.EXHAUSTED)]
)
def test_timeout_ends_both_searches_and_full_memory_separates_them(victim, limit, end, states, monkeypatch):
    at_pause = RunningSearch._at_pause
    limits = [limit]

    def limited(running):
        if limits and len(states["exact"]) > 2 and running.job.request.only_proves == (victim == "ranks"):
            raise LimitReached(limits.pop())
        at_pause(running)

    monkeypatch.setattr(RunningSearch, "_at_pause", limited)
    result = searched(system_of(ENDLESS_LOCK), "values,ranks")
    assert not limits
    assert result.end is end
    assert (result.outcomes["deadlock"] == "holds") == (end is SearchEnd.EXHAUSTED)
