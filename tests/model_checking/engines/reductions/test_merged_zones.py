"""Zone inclusion and the convex hull, compared with the search of exact zones."""

from dataclasses import replace

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.model_checking.engines.native.job import SearchJob
from dscheck.model_checking.engines.reductions import proof_order
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.engines.turns import TurnSizes
from dscheck.model_checking.pipeline import check_paths, check_text, resume
from dscheck.results.verdict import Outcome
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols.timed import random_timed_spec
from tests.support.oracles.agreement import system_of
from tests.support.oracles.exact_zones import compare_merged
from tests.support.oracles.unreduced_search import systems

CHUBBY = ROOT / "specs" / "chubby_timed.dsc"
# `late` expires at 1 or at 5, and so never between the other two. The hull of both zones lets it.
GAP = """protocol Gap
process P:
    var phase: 0..3 = 0
    var between: bool = false
    timer late
    timer first = 2
    timer second = 4
    action begin(d in {{1, 5}}) when phase == 0:
        phase = 1
        start late for d
        start first
        start second
    on timeout first: phase = 2
    on timeout second: phase = 3
    on timeout late:
        if phase == 2:
            between = true
final: true
{}
check it: expect holds
"""
# The hull lets `late` expire in the gap, after which the counter grows for long.
RUNAWAY = GAP.replace("final:", "    var n: 0..5000 = 0\n    action up when between and n < 5000: n += 1\nfinal:")


def checked(text, reduce="hull,inclusion", **options):
    (check,) = check_text(text, CheckOptions(reduce=reduce, **options)).checks
    return check


def kinds_of_warnings(check):
    return [warning.kind for warning in check.warnings]


def stopped_by_memory(result):
    return replace(result, end=SearchEnd.MAX_MEMORY, outcomes=dict.fromkeys(result.outcomes, Outcome.UNKNOWN))


def counts(result):
    return result.statistics.states, result.statistics.transitions, result.statistics.depth


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("declaration", "outcome"),
    [
        ("invariant never: not P.between", "holds"),
        ("reachable once: P.between", "violated"),
        ("reachable over: P.phase == 3", "holds"),
        ("invariant early: P.phase < 3", "violated"),
    ],
)
def test_a_run_of_the_hull_alone_decides_nothing(declaration, outcome):
    merged, exact = (checked(GAP.format(declaration), reduce) for reduce in ("hull", "none"))
    assert merged.outcome == exact.outcome == outcome
    assert merged.warnings == exact.warnings


@pytest.mark.parametrize(("strict", "met"), [pytest.param(False, True, marks=pytest.mark.second_tier), (True, None)])
def test_a_branch_that_only_the_hull_takes_is_unconfirmed_beyond_the_budget(strict, met, monkeypatch):
    monkeypatch.setattr(proof_order, "TIMED_BUDGETS", (1,))
    check = checked(GAP.format("invariant low: P.phase <= 3"), strict=strict)
    assert (check.met, kinds_of_warnings(check)) == (met, ["unconfirmed"])


def test_a_witness_is_found_beyond_the_budget(monkeypatch):
    monkeypatch.setattr(proof_order, "TIMED_BUDGETS", (1,))
    assert checked(GAP.format("reachable over: P.phase == 3")).met


def test_exact_zones_get_their_turn_if_the_hull_grows(monkeypatch):
    monkeypatch.setattr(proof_order, "TIMED_TURNS", TurnSizes(first=100, growth=8))
    check = checked(RUNAWAY.format("invariant low: P.phase <= 3"))
    assert check.met
    assert check.statistics.states < 100


@pytest.mark.second_tier
@pytest.mark.parametrize("reduce", ["hull,inclusion", "inclusion"])
def test_merged_zones_give_the_same_counts_on_any_number_of_threads(reduce):
    system = systems(CHUBBY.read_text("utf-8"))[1]
    one, four = (explore_system(system, "native", native=NativeOptions(workers=many), reduce=reduce) for many in (1, 4))
    assert one.end is SearchEnd.EXHAUSTED
    assert counts(one) == counts(four)


@pytest.mark.second_tier
@pytest.mark.parametrize("reduce", ["auto", "inclusion"])
def test_a_checkpoint_of_merged_zones_resumes_with_the_same_counts(reduce, tmp_path):
    options = CheckOptions(checks=("fail_over",), reduce=reduce)
    limited = replace(options, limits=Limits(max_states=3000), native=NativeOptions(checkpoint=tmp_path / "saved"))
    (whole,), (part,) = (check_paths([CHUBBY], one).checks for one in (options, limited))
    (resumed,) = resume(tmp_path / "saved", CheckOptions()).checks
    assert (part.met, resumed.met, counts(resumed)) == (None, True, counts(whole))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seeds",
    [range(2), *further_seeds(100_000, 100)],
)
def test_merged_zones_agree_with_exact_ones_on_generated_protocols(seeds):
    proofs = 0
    for text in map(random_timed_spec, seeds):
        system = system_of(text)
        exact = explore_system(system, limits=Limits(max_states=5000), reduce="none")
        if system.timing and exact.end is SearchEnd.EXHAUSTED:
            proofs += compare_merged(system, exact, text, ("hull,inclusion,symmetry", "inclusion"))
    assert proofs >= len(seeds) // 3


def test_a_search_of_exact_zones_does_not_resume_from_hulls(tmp_path):
    spec, saving = tmp_path / "gap.dsc", NativeOptions(checkpoint=tmp_path / "saved")
    spec.write_text(GAP.format("invariant never: not P.between"), "utf-8")
    (part,) = check_paths([spec], CheckOptions(reduce="all", limits=Limits(max_states=4), native=saving)).checks
    assert part.met is None
    (resumed,) = resume(tmp_path / "saved", CheckOptions(limits=Limits(max_depth=50))).checks  # That excludes the hull.
    assert resumed.met


def test_the_compact_store_takes_over_from_inclusion_if_the_memory_is_full(monkeypatch):
    search = SearchJob.run
    monkeypatch.setattr(SearchJob, "run", lambda *given: stopped_by_memory(search(*given)))
    assert checked(GAP.format("invariant never: not P.between"), "inclusion", limits=Limits(max_states=1000)).met


def test_the_hull_is_not_attempted_under_a_depth_limit():
    result = explore_system(system_of(GAP.format("")), limits=Limits(max_depth=50), reduce="hull")
    assert result.notes[-1].startswith("reduction `hull` was not applied")
