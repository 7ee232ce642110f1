"""Guided search takes the same steps whether its memo tables are small, full, or replaced between two rounds."""

import pytest

import dscheck
from dscheck.model_checking.engines.native.guided import exploration
from dscheck.model_checking.engines.native.guided.search import GuidedSearch
from dscheck.model_checking.engines.thresholds import FIRST_GUIDED_ROUND
from tests.support.fixtures.manual import ROOT

pytestmark = pytest.mark.second_tier

STATES = 3 * FIRST_GUIDED_ROUND


def totals_of(job, small_table_states):
    search = GuidedSearch(job, lambda _: False, 0, 1 << 30, small_table_states=small_table_states)
    search.advance(STATES)
    search.close()
    return search.totals.rounds, search.totals.states, search.totals.transitions, search.totals.depth


@pytest.mark.parametrize(("name", "check", "reduce"), [("raft_log", "restart", "symmetry"), ("pbft", "four", "none")])
def test_the_size_of_the_tables_changes_no_count(name, check, reduce, monkeypatch):
    new_search = exploration._new_search
    compared = []

    def comparing(job, *args):
        compared.append({totals_of(job, states) for states in (0, 1, STATES)})
        return new_search(job, *args)

    monkeypatch.setattr(exploration, "_new_search", comparing)
    dscheck.check(ROOT / f"specs/{name}.dsc", checks=check, search="guided", reduce=reduce, workers=1, max_states=1_000)
    assert {len(totals) for totals in compared} == {1}
    assert all(rounds > 1 for ((rounds, *_),) in compared)
