"""Several workers give the counts and the runs of one, and join when a check has done enough work."""

from dataclasses import replace
from time import monotonic

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.native import job
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.engines.registry import run_search
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.engines.strategy import explore_system, restarts
from dscheck.model_checking.engines.strategy.pacing import AutoReductions
from dscheck.model_checking.engines.zone_merging import ZoneMerging
from tests.support.fixtures.native import system_of
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.generators.protocols import FEATURE_SETS, random_liveness_spec, random_spec
from tests.support.oracles.runtime_library import ROOT

# 7,776 states. Each property fails in many states of its level, and each state has many parents.
GRID = """protocol Grid
process A[5] ordered:
    var x: 0..5 = 0
    fair action up when x < 5:
        x += 1
def total() = sum(p.x for p in A)
{properties}
"""
SAFETY = """
invariant low: total() < 14 or A[2].x < 2
step gentle: total() < 12 or A[3].x == old(A[3].x)
reachable middle: total() == 11 and A[0].x < 3
"""
BOUNDS = """
bound few: A[1].x > 1 and total() > 9 implies fired(up) <= 20 - 12 / (A[1].x - 1)
bound all: fired(up) <= total()
tight all
"""
UNDEFINED_BOUND = "bound fails: fired(up) <= 99 + 1 / (13 - total())"
LIVENESS = "progress back: total() == 13 ~> total() == 0"
TIMED = """protocol Timed
process A[4] ordered:
    var x: 0..3 = 0
    timer tick = 2
    action begin when x % 2 == 0 and x < 3:
        x += 1
        start tick
    on timeout tick:
        x += 1
"""
WORKERS = pytest.mark.parametrize("workers", tiered([(2,), default(3), (8,)]))


def grid(properties):
    return system_of(GRID.format(properties=properties))


@pytest.fixture
def searches(monkeypatch):
    """Share even the smallest levels. The list receives the options and the last report of each search."""
    ended = []

    class RecordedSearch(job.NativeSearch):
        def __init__(self, runtime, program, queries, options):
            super().__init__(runtime, program, queries, options)
            self.options = options

        def __exit__(self, *exception):
            ended.append((self.options, self.report()))
            return super().__exit__(*exception)

    monkeypatch.setattr(job, "NativeSearch", RecordedSearch)
    monkeypatch.setattr(job, "STATES_PER_WORKER", 1)
    monkeypatch.setattr(job, "SOLO_TRANSITIONS", 0)
    return ended


def request_for(system, workers, store="auto", limits=None):
    options = NativeOptions(workers=workers, store=store)
    return Request(system, "auto", limits or Limits(), lambda _: False, None, options, monotonic())


def untimed(result):
    return replace(result, statistics=replace(result.statistics, seconds=0, peak_memory_bytes=0))


def has_shared(searches):
    return any(report.workers > 1 for _, report in searches)


@pytest.mark.parametrize(
    ("properties", "store", "limits"),
    [
        (SAFETY, "plain", None),
        (SAFETY, "fingerprint", None),
        (SAFETY + "final: total() < 0", "plain", Limits(max_depth=13)),
        (BOUNDS, "plain", None),
        (LIVENESS, "plain", None),
    ],
    ids=["safety", "fingerprints", "depth", "bounds", "liveness"],
)
@WORKERS
def test_workers_find_the_runs_of_one(properties, store, limits, workers, searches):
    system = grid(properties)
    alone = run_search(request_for(system, 1, store, limits))
    assert alone.violations
    assert untimed(run_search(request_for(system, workers, store, limits))) == untimed(alone)
    assert has_shared(searches)


@pytest.mark.parametrize("properties", [BOUNDS, UNDEFINED_BOUND], ids=["defined", "undefined"])
def test_workers_evaluate_bounds_like_the_reference(properties, searches):
    system = system_of(GRID.format(properties=properties).replace("A[5]", "A[3]"))
    expected = explore_system(system, "reference", reduce="none")
    result = run_search(request_for(system, 3))
    assert (result.outcomes, result.unevaluated.keys()) == (expected.outcomes, expected.unevaluated.keys())
    assert expected.violations or expected.unevaluated
    for name, violation in expected.violations.items():
        assert result.violations[name].length == violation.length


@pytest.mark.parametrize("properties", [SAFETY, LIVENESS], ids=["safety", "liveness"])
@WORKERS
def test_a_budget_decides_from_complete_levels(properties, workers, searches):
    system = grid(properties)
    complete = run_search(request_for(system, 1, limits=Limits(max_depth=13)))
    budget = complete.statistics.states + 600  # most of the level in which `low` fails
    alone = run_search(request_for(system, 1).limited_to(budget))
    assert (alone.end, alone.statistics.states) == (SearchEnd.MAX_STATES, budget)
    assert (alone.statistics.transitions, alone.fired) == (complete.statistics.transitions, complete.fired)
    assert "low" not in alone.violations
    assert alone.depths.get("low", 13) == 13
    assert untimed(run_search(request_for(system, workers).limited_to(budget))) == untimed(alone)
    assert has_shared(searches)


def test_the_search_for_safety_alone_keeps_a_violation_in_its_cut_level(searches, monkeypatch):
    safety = grid(SAFETY)
    budget = run_search(request_for(safety, 1, limits=Limits(max_depth=13))).statistics.states + 600
    monkeypatch.setattr(restarts, "STATES_BEFORE_SAFETY", 100)
    monkeypatch.setattr(restarts, "MAX_SAFETY_STATES", budget)
    request = replace(request_for(grid(SAFETY + LIVENESS), 3), stop_at=lambda name: name == "low")
    result = restarts._search_safety_early(request, safety, AutoReductions(request), None)
    assert (result.end, result.violations["low"].length) == (SearchEnd.FOUND, 14)
    last_options, _ = searches[-1]
    assert (last_options.max_states, last_options.workers) == (budget, 3)


def test_the_limit_of_the_user_keeps_one_worker_and_the_cut_level(searches):
    system = grid(SAFETY)
    budget = run_search(request_for(system, 1, limits=Limits(max_depth=13))).statistics.states + 600
    request = request_for(system, 3, limits=Limits(max_states=10**6)).limited_to(budget)
    assert "low" in run_search(request).violations
    assert not has_shared(searches)


def test_the_transitions_on_one_thread_count_for_the_whole_check(searches, monkeypatch):
    monkeypatch.setattr(job, "SOLO_TRANSITIONS", 40_000)
    request = request_for(grid(""), 3)
    first = run_search(request)
    assert not has_shared(searches)
    run_search(request)
    run_search(request)
    assert [options.solo_transitions for options, _ in searches] == [40_000, 40_000 - first.statistics.transitions, 0]
    assert has_shared(searches)


def test_slow_symmetric_states_share_narrow_levels(searches, monkeypatch):
    monkeypatch.setattr(job, "STATES_PER_WORKER", 30)
    monkeypatch.setattr(job, "SOLO_TRANSITIONS", 1_000)
    system = system_of("protocol P\nprocess A[7]:\n    var x: 0..3 = 0\n    action more when x < 3:\n        x += 1\n")
    symmetry = Symmetry(system, ["A"])
    alone, shared = (run_search(replace(request_for(system, workers), symmetry=symmetry)) for workers in (1, 3))
    assert alone.statistics.transitions < 1_000
    assert untimed(shared) == untimed(alone)
    assert has_shared(searches)


def test_a_proof_shares_its_levels_at_once(searches, monkeypatch):
    monkeypatch.setattr(job, "SOLO_TRANSITIONS", 10**9)
    result = run_search(replace(request_for(grid(""), 3), is_abstract=True))
    assert (result.end, result.statistics.states) == (SearchEnd.EXHAUSTED, 6**5)
    assert has_shared(searches)


def test_workers_join_as_the_levels_grow(searches, monkeypatch):
    monkeypatch.setattr(job, "STATES_PER_WORKER", 300)
    run_search(request_for(grid(""), 8))  # Its widest levels have 780 states.
    ((_, report),) = searches
    assert report.workers <= 2


@pytest.mark.parametrize(
    "fields", [{"merging": ZoneMerging.INCLUDED}, {"merging": ZoneMerging.HULL, "has_guesses": True}]
)
def test_merged_zones_keep_one_worker_while_their_runs_matter(fields, searches):
    result = run_search(replace(request_for(system_of(TIMED), 3), **fields))
    assert result.statistics.states > 50
    assert not has_shared(searches)


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["paxos", "pbft"])
def test_workers_share_dead_messages_and_symmetry(name, searches):
    system = system_of((ROOT / "specs" / f"{name}.dsc").read_text("utf-8"))
    limits = Limits(max_depth=12)
    alone, shared = (
        explore_system(system, "auto", limits, native=NativeOptions(workers=workers), reduce="dead,symmetry")
        for workers in (1, 3)
    )
    assert untimed(shared) == untimed(alone)
    assert has_shared(searches)


@pytest.mark.sampled(2)
@pytest.mark.second_tier
@pytest.mark.parametrize("name", FEATURE_SETS)
@pytest.mark.parametrize("generate", [random_spec, random_liveness_spec])
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(7_000, 40)])
def test_generated_specs(name, generate, seeds, searches):
    for seed in seeds:
        system = system_of(generate(seed, FEATURE_SETS[name]))
        alone, shared = (run_search(request_for(system, workers).limited_to(3_000)) for workers in (1, 3))
        assert untimed(shared) == untimed(alone), seed
    assert has_shared(searches) or all(report.states < 1_000 for _, report in searches)


@pytest.mark.parametrize(("limit", "cores"), [("threads", 1), ("_cores_with_helper", 2)], ids=["pool", "helper"])
def test_search_uses_only_its_allotted_threads(searches, monkeypatch, limit, cores):
    monkeypatch.setattr(f"dscheck.host.cores.allotment.{limit}", cores)
    assert run_search(request_for(grid(SAFETY), 8, "plain", None)).violations
    assert searches
    assert not has_shared(searches)
