"""Fair cycles are found while a search runs, along deep runs, and at every limit."""

from dataclasses import replace
from pathlib import Path

import pytest

from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.base.options import CheckOptions, Limits, NativeOptions, SearchMode
from dscheck.host.memory import resident_bytes
from dscheck.model_checking.engines.checkpoints import saved_states
from dscheck.model_checking.engines.merging import merge
from dscheck.model_checking.engines.native.job import SearchJob
from dscheck.model_checking.engines.strategy import explore_system, first_search, restarts
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.search import cycle_schedule
from dscheck.model_checking.verdicts.counterexamples import counterexample_of
from dscheck.results.verdict import Outcome
from tests.support.oracles.unreduced_search import systems

# Its channels grow forever, and a cycle leads through the initial state.
IGNORED = """protocol Ignored
message Ask
process Client[2]:
    var served: bool = false
    timer retry
    on start: start retry
    on timeout retry:
        send Ask to Server
        start retry
process Server[2]:
    on Ask: pass
eventually served: exists c in Client: c.served
"""

# The only fair cycle lies 60 steps deep, behind millions of states.
DEEP = """protocol Deep
process Worker[6]:
    var done: 0..10 = 0
    var phase: bool = false
    fair action work when done < 10: done += 1
    fair action spin when done == 10: phase = not phase
{claim}
"""
DEEP_CLAIMS = [
    "progress ends for w in Worker: w.done == 1 ~> w.done == 0",
    "eventually always ends for w in Worker: w.done < 10 or w.phase",
    "progress ends: true implies eventually always (exists w in Worker: w.done < 10)",
]

# `true implies` keeps the formula general, so that it rules out symmetry.
MIXED = """protocol Mixed
process Worker[4]:
    var done: 0..4 = 0
    fair action work when done < 4: done += 1
invariant bounded: sum(w.done for w in Worker) > 14 implies sum(w.done for w in Worker) <= {most}
progress ends: true implies eventually always (forall w in Worker: w.done == 4)
final: true
"""


@pytest.fixture
def early(monkeypatch):
    monkeypatch.setattr(cycle_schedule, "FIRST_CYCLE_CHECK", 2_000)


def searched(text, engine="native", reduce="none", stop_at=lambda _: True, **how):
    (system,) = systems(text)
    result = explore_system(system, engine, stop_at=stop_at, reduce=reduce, **how)
    for violation in result.violations.values():
        counterexample_of(system, violation)
    return result


def counts(result):
    statistics = result.statistics
    lassos = {name: (violation.length, violation.loop) for name, violation in result.violations.items()}
    return result.end, statistics.states, statistics.transitions, statistics.depth, lassos


@pytest.mark.second_tier
@pytest.mark.usefixtures("early")
def test_cycle_ends_infinite_search_with_the_same_counts_everywhere():
    limits = Limits(max_states=50_000)
    one = searched(IGNORED, limits=limits, native=NativeOptions(workers=1))
    assert (one.end, one.outcomes["served"]) == (SearchEnd.FOUND, Outcome.VIOLATED)
    assert 2_000 <= one.statistics.states < 8_000
    assert "served" not in one.depths
    assert counts(searched(IGNORED, limits=limits, native=NativeOptions(workers=3))) == counts(one)
    assert counts(searched(IGNORED, "reference", limits=limits)) == counts(one)


def test_cycle_that_ends_a_search_early_is_reported(monkeypatch):
    monkeypatch.setattr(cycle_schedule, "FIRST_CYCLE_CHECK", 50)
    result = searched(IGNORED, limits=Limits(max_states=5_000))
    assert (result.end, result.outcomes["served"]) == (SearchEnd.FOUND, Outcome.VIOLATED)


@pytest.mark.second_tier
@pytest.mark.usefixtures("early")
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(
    ("claim", "stop_at", "outcome"),
    [
        ("eventually served: exists c in Client: c.served", "other", Outcome.VIOLATED),
        ("always reachable served: exists c in Client: c.served", "served", Outcome.UNKNOWN),
        ("eventually served: 1 / count(c in Client if c.served) == 5", "served", Outcome.UNKNOWN),
    ],
    ids=["not decisive", "always reachable", "undefined"],
)
def test_search_continues_unless_lasso_decides_check(engine, claim, stop_at, outcome):
    text = IGNORED.rpartition("eventually")[0] + claim
    result = searched(text, engine, stop_at=stop_at.__eq__, limits=Limits(max_states=4_000))
    assert (result.end, result.outcomes["served"]) == (SearchEnd.MAX_STATES, outcome)


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize("end", [SearchEnd.TIMEOUT, SearchEnd.MAX_MEMORY, SearchEnd.INTERRUPTED])
def test_cycle_is_found_after_a_limit(engine, end, monkeypatch):
    monkeypatch.setattr("dscheck.model_checking.engines.native.supervisor._REPORT_INTERVAL", 0)
    monkeypatch.setattr("dscheck.model_checking.search.breadth_first._REPORT_INTERVAL", 0)
    for name in ("_MIN_GRACE_SECONDS", "_INTERRUPT_GRACE_SECONDS"):
        monkeypatch.setattr(cycle_schedule, name, 600)
    stops = [LimitReached(end)]

    def stop_once(progress):
        if progress.states > 500 and stops:
            raise stops.pop()

    result = searched(IGNORED, engine, stop_at=lambda _: False, observer=stop_once, native=NativeOptions(store="plain"))
    assert (result.end, result.outcomes["served"]) == (end, Outcome.VIOLATED)


@pytest.mark.second_tier
def test_cycle_is_found_when_the_store_is_full():
    limits = Limits(max_memory=resident_bytes() + 40_000_000)
    result = searched(IGNORED, stop_at=lambda _: False, limits=limits, native=NativeOptions(store="plain"))
    assert (result.end, result.outcomes["served"]) == (SearchEnd.MAX_MEMORY, Outcome.VIOLATED)


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("claim", DEEP_CLAIMS)
@pytest.mark.parametrize("reduce", ["none", "symmetry"])
def test_guided_search_finds_deep_cycle(claim, reduce):
    result = searched(
        DEEP.format(claim=claim), reduce=reduce, search=SearchMode("guided"), limits=Limits(max_states=200_000)
    )
    assert (result.end, result.outcomes["ends"]) == (SearchEnd.FOUND, Outcome.VIOLATED)
    assert result.violations["ends"].loop.begins >= 60


@pytest.mark.second_tier
def test_deep_cycle_is_found_repeatably_under_a_limit_on_states():
    text = DEEP.format(claim=DEEP_CLAIMS[0])
    how = {"limits": Limits(max_states=200_000), "search": SearchMode("auto")}
    one, three = (searched(text, native=NativeOptions(workers=count), **how) for count in (1, 3))
    assert one.outcomes["ends"] is Outcome.VIOLATED
    assert one.statistics.depth < 60 <= one.violations["ends"].length
    assert (one.statistics.states, one.violations) == (three.statistics.states, three.violations)
    assert searched(text, **{**how, "search": SearchMode("bfs")}).outcomes["ends"] is Outcome.UNKNOWN


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("most", "max_states", "end", "outcomes"),
    [
        (15, 300, SearchEnd.FOUND, (Outcome.VIOLATED, Outcome.UNKNOWN)),
        (16, 300, SearchEnd.MAX_STATES, (Outcome.HOLDS, Outcome.UNKNOWN)),
        (16, None, SearchEnd.EXHAUSTED, (Outcome.HOLDS, Outcome.HOLDS)),
    ],
)
def test_invariant_gets_reductions_that_liveness_rules_out(most, max_states, end, outcomes, monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 10)
    monkeypatch.setattr(restarts, "STATES_BEFORE_SAFETY", 50)
    result = searched(MIXED.format(most=most), reduce="auto", limits=Limits(max_states=max_states))
    assert (result.end, (result.outcomes["bounded"], result.outcomes["ends"])) == (end, outcomes)
    assert not result.unexercised


def test_large_unreduced_checkpoint_is_continued(tmp_path, monkeypatch):
    text = DEEP.format(claim="eventually ends: forall w in Worker: w.done == 10").replace("[6]", "[3]")
    native = NativeOptions(checkpoint=tmp_path)
    searched(text, native=native, limits=Limits(max_states=500))
    monkeypatch.setattr(first_search, "SMALL", saved_states(tmp_path) - 1)
    result = searched(text, reduce="auto", native=native)
    assert (result.outcomes["ends"], result.statistics.states) == (Outcome.HOLDS, 12**3)


@pytest.mark.parametrize(("max_states", "outcome"), [(300, Outcome.UNKNOWN), (624, Outcome.VIOLATED)])
def test_search_for_safety_alone_does_not_rule_out_failures_of_liveness_formulas(max_states, outcome, monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 10)
    monkeypatch.setattr(restarts, "STATES_BEFORE_SAFETY", 50)
    text = MIXED.format(most=16).replace(
        "forall w in Worker: w.done == 4", "1 / (12 - sum(w.done for w in Worker)) == 0"
    )
    result = searched(text, reduce="auto", limits=Limits(max_states=max_states))
    assert (result.outcomes["bounded"], result.outcomes["division"]) == (Outcome.HOLDS, outcome)


def test_collision_risk_is_that_of_the_larger_search():
    (system,) = systems(MIXED.format(most=16))
    native = NativeOptions(store="fingerprint")
    large, small = (explore_system(system, native=native, limits=Limits(max_states=most)) for most in (300, 60))
    assert merge(large, small).assumptions == large.assumptions != small.assumptions


def test_states_pruned_in_the_search_for_safety_alone_leave_reachability_unknown(monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 10)
    monkeypatch.setattr(restarts, "STATES_BEFORE_SAFETY", 50)
    text = MIXED.format(most=16) + (
        "reachable all_done: forall w in Worker: w.done == 4\n"
        "check pruned: constraint sum(w.done for w in Worker) < 15 expect violates all_done\n"
    )
    (check,) = check_text(text, CheckOptions(limits=Limits(max_states=200))).files[0].checks
    outcomes = {result.name: result.outcome for result in check.properties}
    assert (check.met, outcomes["all_done"], outcomes["bounded"]) == (None, Outcome.UNKNOWN, Outcome.HOLDS)
    assert check.statistics.pruned


@pytest.fixture
def safety_alone(monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 10)
    monkeypatch.setattr(restarts, "STATES_BEFORE_SAFETY", 50)


@pytest.mark.usefixtures("safety_alone")
@pytest.mark.parametrize("name", ["range", pytest.param("deadlock", marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(
    ("max_states", "outcome"),
    [(200, Outcome.UNKNOWN), pytest.param(1_000, Outcome.VIOLATED, marks=pytest.mark.second_tier)],
)
def test_liveness_property_named_like_a_built_in_one_is_not_decided_by_safety_alone(name, max_states, outcome):
    text = MIXED.format(most=16).replace("progress ends", f"progress {name}").replace("== 4)", "== 3)")
    result = searched(text, reduce="auto", limits=Limits(max_states=max_states))
    assert (result.outcomes["bounded"], result.outcomes[name]) == (Outcome.HOLDS, outcome)


def test_violation_outweighs_the_witness_of_an_earlier_search():
    text = MIXED.format(most=16) + "reachable division: true\ninvariant odd: 1 / (6 - sum(w.done for w in Worker)) < 9"
    earlier, later = (searched(text, stop_at=lambda _: False, limits=Limits(max_states=most)) for most in (10, 400))
    assert earlier.outcomes["division"] is Outcome.HOLDS
    assert merge(earlier, later).outcomes["division"] is Outcome.VIOLATED


def test_collision_risk_of_the_larger_search_survives_an_early_violation():
    native = NativeOptions(store="fingerprint")
    large, small = (searched(MIXED.format(most=most), native=native) for most in (16, 14))
    assert small.end is SearchEnd.FOUND
    assert merge(large, small).assumptions == large.assumptions != small.assumptions


@pytest.mark.usefixtures("safety_alone")
def test_invariant_that_holds_in_an_unfinished_check_is_noted_as_possibly_vacuous():
    text = MIXED.format(most=16).replace("> 14", "> 16")
    (check,) = check_text(text, CheckOptions(limits=Limits(max_states=200))).files[0].checks
    assert check.properties[0].outcome is Outcome.HOLDS
    assert "not checked: vacuity and unused faults, which need a complete search" in check.notes


def test_states_pruned_before_a_restart_leave_reachability_unknown(monkeypatch):
    """The graph does not fit, the compact store finishes, and the search with reductions runs out of time."""
    ends = [SearchEnd.TIMEOUT, SearchEnd.MAX_MEMORY]
    monkeypatch.setattr(SearchJob, "run", stopping_early(SearchJob.run, ends))
    text = MIXED.format(most=16).replace("progress ends: true implies eventually always", "eventually always ends:") + (
        "reachable all_done: forall w in Worker: w.done == 4\n"
        "check pruned: constraint sum(w.done for w in Worker) < 15 expect violates all_done\n"
    )
    options = CheckOptions(limits=Limits(max_states=10**6, timeout=600), verdicts_only=True)
    (check,) = check_text(text, options).files[0].checks
    outcomes = {result.name: result.outcome for result in check.properties}
    assert not ends
    assert (check.met, outcomes["all_done"], outcomes["bounded"]) == (None, Outcome.UNKNOWN, Outcome.HOLDS)
    assert (check.statistics.states, check.statistics.pruned) == (624, 4)


def stopping_early(run, ends):
    """Make each search in the plain store stop after 20 states, for the last remaining one of `ends`."""

    def stopped(job, *arguments):
        request = replace(job.request, limits=Limits(max_states=20))
        return replace(run(replace(job, request=request), *arguments), end=ends.pop())

    return stopped


@pytest.mark.usefixtures("safety_alone")
def test_step_property_that_holds_in_an_unfinished_check_is_noted_as_possibly_vacuous():
    text = MIXED.format(most=16).replace("invariant bounded", "# invariant bounded")
    text += "step stays: forall w in Worker: old(w.done) > 4 implies w.done == 0"
    (check,) = check_text(text, CheckOptions(limits=Limits(max_states=200))).files[0].checks
    assert {result.name: result.outcome for result in check.properties}["stays"] is Outcome.HOLDS
    assert "not checked: vacuity and unused faults, which need a complete search" in check.notes


def test_collision_risk_survives_a_larger_exact_search_that_does_not_finish():
    text = MIXED.format(most=16)
    safety = text.replace("progress ends", "# progress ends")
    small = searched(safety, reduce="symmetry", native=NativeOptions(store="fingerprint"))
    large = searched(text, "reference", limits=Limits(max_states=200))
    assert merge(small, large).assumptions == small.assumptions != ()


@pytest.mark.second_tier
def test_liveness_with_many_symmetric_processes_restarts_early_with_symmetry():
    text = (Path(__file__).parents[4] / "bench/models/many_fair_steps.dsc").read_text("utf-8")
    (check,) = check_text(text, CheckOptions(constants={"N": "12"})).files[0].checks
    assert (check.met, check.statistics.states) == (True, 40)


def test_depth_of_safety_alone_does_not_count_for_a_failure_that_liveness_may_cause():
    (system,) = systems(MIXED.format(most=16).replace("w.done == 4)", "1 / w.done == 0)"))
    safety = replace(system, properties=tuple(prop for prop in system.properties if prop.name != "ends"))
    checked = explore_system(safety, "definition", Limits(max_depth=1))
    assert {"bounded", "division"} <= checked.depths.keys()
    assert restarts._without_claims_about_liveness(system, checked).depths.keys() & {"bounded", "division"} == {
        "bounded"
    }
