"""The plan of `--reduce auto`, and the fallback from the native engine."""

import time
from dataclasses import replace

import pytest

from dscheck.base.limits import OutOfTime
from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.model_checking.engines.errors import CheckpointError
from dscheck.model_checking.engines.native import explore, supervisor
from dscheck.model_checking.engines.request import Level, Request
from dscheck.model_checking.engines.search_log import SearchLog
from dscheck.model_checking.engines.strategy import explore_system, first_search, pacing, reduced
from dscheck.runtime.errors import CompilerProblem
from tests.support.fixtures.native import COUNTERS, PEERS, machine, same, system_of
from tests.support.fixtures.systems import ricart_agrawala

RING = system_of((PEERS / "cr.dsc").read_text(), N=8)


@pytest.fixture
def eager(monkeypatch):
    """Scale the plan down to small models."""
    monkeypatch.setattr(first_search, "SMALL", 100)
    monkeypatch.setattr(pacing, "SETUP_TRIES", 0)
    monkeypatch.setattr(pacing, "TRANSITIONS_PER_TRY", 1)


def request_of(system, max_states=1_000_000):
    """Under the default limit, `dead` does not wait for its fixed cost."""
    return Request(system, "native", Limits(max_states=max_states), bool, None, NativeOptions(), time.monotonic())


def test_a_small_check_is_one_unreduced_search():
    result = explore_system(RING, explain=True)
    same(result, explore_system(RING, reduce="none"))
    assert result.notes == ()


@pytest.mark.second_tier
@pytest.mark.parametrize(("store", "workers", "partitions"), [("auto", 1, 1), ("fingerprint", 3, 1), ("compact", 2, 3)])
def test_a_successful_analysis_restarts_the_search_in_every_store(store, workers, partitions, eager):
    with machine(partitions=partitions):
        result = explore_system(RING, native=NativeOptions(store=store, workers=workers), explain=True)
    same(result, explore_system(RING, reduce="all"))
    assert "plan: reduction `order` applies, so the search restarts" in result.notes


@pytest.mark.second_tier
@pytest.mark.parametrize("transitions_per_try", [1, 100])
def test_the_plan_does_not_depend_on_the_number_of_threads(transitions_per_try, eager, monkeypatch):
    """With several threads the search runs during an analysis, and with one it waits."""
    monkeypatch.setattr(pacing, "TRANSITIONS_PER_TRY", transitions_per_try)
    logs = {1: SearchLog(), 3: SearchLog()}
    one, three = (
        explore_system(RING, native=NativeOptions(workers=count), explain=True, log=log) for count, log in logs.items()
    )
    same(one, three)
    assert one.notes == three.notes
    assert logs[1].notes() == logs[3].notes()
    assert ["order" in note for note in logs[1].notes()][:3] == [False, False, True]


@pytest.mark.second_tier
def test_an_analysis_that_the_search_does_not_pay_for_is_dropped(eager, monkeypatch):
    monkeypatch.setattr(pacing, "TRANSITIONS_PER_TRY", 10**6)
    same(explore_system(RING), explore_system(RING, reduce="values"))


@pytest.mark.second_tier
@pytest.mark.parametrize(("other", "is_analysed"), [("order", True), ("dead", False)])
def test_many_symmetric_processes_hasten_only_the_analysis_of_dead(other, is_analysed):
    system = system_of("protocol Many\nprocess Node[7]:\n    var x: bool = false\n    action go:\n        x = true\n")
    auto = pacing.AutoReductions(request_of(system))
    auto.rule_out(other)
    too_few = pacing.SETUP_TRIES * pacing.SYMMETRIC_TRANSITIONS_PER_TRY // 2
    auto.between_levels(iter([Level(pacing.MIN_PACED_LEVEL, too_few)]), lambda: None, is_symmetric=True)
    assert bool(auto.decisions) is is_analysed


@pytest.mark.parametrize(("other", "is_analysed"), [("order", True), ("dead", False)])
def test_dead_is_analysed_sooner_than_order(other, is_analysed):
    system = system_of("protocol One\nprocess Node:\n    var x: bool = false\n    action go:\n        x = true\n")
    auto = pacing.AutoReductions(request_of(system))
    auto.rule_out(other)
    transitions = 2 * pacing.SETUP_TRIES * pacing.TRANSITIONS_PER_TRY
    auto.between_levels(iter([Level(pacing.MIN_PACED_LEVEL, transitions)]), lambda: None, is_symmetric=False)
    assert bool(auto.decisions) is is_analysed


@pytest.mark.parametrize(
    ("growth", "max_states", "is_analysed"), [(1.1, None, False), (3, None, True), (1.1, 1_000_000, True)]
)
def test_dead_waits_until_the_search_is_likely_to_be_long(growth, max_states, is_analysed):
    system = system_of("protocol One\nprocess Node:\n    var x: bool = false\n    action go:\n        x = true\n")
    auto = pacing.AutoReductions(request_of(system, max_states))
    levels = [Level(10_000, 500_000), Level(round(10_000 * growth), 1_000_000)]
    auto.between_levels(iter(levels), lambda: None, is_symmetric=False)
    assert bool(auto.decisions) is is_analysed


@pytest.mark.parametrize(("long_search", "is_analysed"), [(0, True), (10**9, False)])
def test_a_long_search_earns_twice_as_much(long_search, is_analysed, monkeypatch):
    monkeypatch.setattr(pacing, "LONG_SEARCH_TRANSITIONS", long_search)
    system = system_of("protocol One\nprocess Node:\n    var x: bool = false\n    action go:\n        x = true\n")
    auto = pacing.AutoReductions(request_of(system))
    too_few = pacing.SETUP_TRIES * pacing.TRANSITIONS_PER_TRY * 3 // 4
    auto.between_levels(iter([Level(pacing.MIN_PACED_LEVEL, too_few)]), lambda: None, is_symmetric=False)
    assert bool(auto.decisions) is is_analysed


@pytest.mark.second_tier
def test_a_full_memory_finishes_the_analyses(eager, monkeypatch):
    monkeypatch.setattr(pacing, "TRANSITIONS_PER_TRY", 10**6)
    larger = system_of((PEERS / "cr.dsc").read_text(), N=9)
    with machine(3):
        result = explore_system(larger, native=NativeOptions(workers=1, store="plain"))
    same(result, explore_system(larger, reduce="all"))


@pytest.mark.second_tier
def test_a_checkpoint_remembers_the_chosen_reductions(eager, monkeypatch, tmp_path):
    options = NativeOptions(checkpoint=tmp_path)
    first = explore_system(RING, native=options)
    monkeypatch.setattr(pacing, "TRANSITIONS_PER_TRY", 10**6)
    resumed = explore_system(RING, native=options)
    same(resumed, first)
    assert resumed.notes == first.notes


def test_a_search_that_omits_interleavings_claims_no_depth():
    ring = system_of((PEERS / "cr.dsc").read_text(), N=3)
    whole, part = (explore_system(ring, limits=Limits(max_states=6), reduce=name) for name in ("none", "order"))
    assert whole.depths
    assert not part.depths


def test_progress_is_reported_during_an_analysis_and_ctrl_c_ends_it(eager, monkeypatch):
    def interrupt_analysis(progress):
        if progress.is_analysing:
            raise KeyboardInterrupt

    monkeypatch.setattr(supervisor, "_REPORT_INTERVAL", 0)
    result = explore_system(RING, observer=interrupt_analysis)
    assert result.end == "interrupted"
    assert result.statistics.states > 1_000


@pytest.mark.parametrize("has_begun", [False, True])
def test_a_timeout_after_a_restart_keeps_violations_and_counts(has_begun, eager, monkeypatch):
    run_search = reduced.run_search

    def time_out(request):
        if has_begun:
            return run_search(replace(request, limits=Limits(timeout=0)))
        raise OutOfTime

    monkeypatch.setattr(reduced, "run_search", time_out)
    result = explore_system(system_of(COUNTERS + "invariant early: A[0].x < 2\n"))
    assert (result.end, result.statistics.states, result.violations["early"].length) == ("timeout", 100, 2)
    assert (result.outcomes["early"], result.outcomes["copied"]) == ("violated", "unknown")


@pytest.mark.parametrize("engine", ["auto", "native"])
def test_the_reference_engine_takes_over_without_the_runtime(engine, tmp_path, monkeypatch):
    def missing(_seconds):
        raise CompilerProblem("there is no compiler")

    monkeypatch.setattr(explore, "runtime_library", missing)
    result = explore_system(ricart_agrawala(2), engine)
    assert result.notes == ("the reference engine was used instead of the native engine: there is no compiler",)
    same(result, explore_system(ricart_agrawala(2), "reference"))
    with pytest.raises(CheckpointError, match="only the native engine"):
        explore_system(ricart_agrawala(2), engine, native=NativeOptions(checkpoint=tmp_path))


@pytest.mark.parametrize("store", ["tree", "fingerprint"])
def test_stores_need_the_native_engine(store):
    with pytest.raises(ValueError, match="`reference`"):
        CheckOptions(engine="reference", native=NativeOptions(store=store))
