"""Guided search finds what breadth-first search finds, reaches deep bugs, and never proves anything by itself."""

import json
import time
from dataclasses import replace

import pytest

import dscheck
from dscheck.base.options import Limits, NativeOptions, SearchMode
from dscheck.engines.native.guided import scheduling
from dscheck.engines.reductions import proof_order
from dscheck.engines.reductions.attempts import TurnSizes
from dscheck.engines.request import Guide, Level, Request
from dscheck.engines.strategy import explore_system, restarts, search_guided
from dscheck.engines.strategy.pacing import AutoReductions
from dscheck.explanations.shortening import with_shortened_runs
from dscheck.report.serialization.reports import report_as_json
from dscheck.results.verdict import Outcome
from dscheck.verdicts.counterexamples import counterexample_of, witness_of
from tests.support.generators.protocols import FEATURE_SETS, random_spec
from tests.support.oracles.agreement import system_of
from tests.support.oracles.unreduced_votes import few_samples

# The noise gives 10^12 states, and the bug needs 40 steps of one process.
DEEP = """protocol Deep
process Noise[12] ordered:
    var digit: 0..9 = 0
    action turn(d in 0..9) when digit == 0:
        digit = d
process Climber:
    var height: 0..41 = 0
    action climb:
        height += 1
    action fall:
        height = 0
invariant low: Climber.height < 40
invariant sane: Climber.height >= 0
step slow: old(Climber.height) < 39
reachable halfway: Climber.height == 20
"""
SMALL = DEEP.replace("Noise[12]", "Noise[1]").replace("action climb", "action climb when height < 41")


@pytest.fixture(autouse=True)
def _small_thresholds(monkeypatch):
    monkeypatch.setattr("dscheck.engines.request.SHORTEST_STATES", 1_000)
    monkeypatch.setattr("dscheck.engines.request.SHORTEST_SECONDS", 0)
    monkeypatch.setattr(scheduling, "LARGE", 1_000)
    monkeypatch.setattr(scheduling, "STATES_PER_GUIDED_STATE", 1)


def run(check, spec=DEEP, **options):
    options = {"search": "guided", "reduce": "none", "workers": 1, **options}
    return dscheck.check_text(f"{spec}check c: {check}\n", **options).checks[0]


def counterexample(result, name):
    return next(run for run in result.counterexamples if run.property == name)


@pytest.mark.second_tier
@pytest.mark.parametrize("search", ["guided", "auto"])
@pytest.mark.parametrize(("name", "length"), [("low", 40), ("slow", 40), ("range", 42)])
def test_a_deep_bug_is_found_shortened_and_marked(search, name, length):
    result = run(f"only = {{low, slow}} expect violates {name}", search=search, max_states=50_000)
    assert result.met
    assert counterexample(result, name).length == length
    # `final` may fail in a state of the last level, which has not been expanded.
    bound = 2 if name == "range" else 3
    assert (result.statistics.depth, counterexample(result, name).lower_bound) == (2, bound)
    assert any(f"counterexample to {name}" in note and "--search bfs" in note for note in result.notes)


def test_breadth_first_search_misses_a_deep_bug():
    assert run("expect violates low", search="bfs", max_states=50_000).met is None


@pytest.mark.second_tier
@pytest.mark.parametrize("search", ["guided", "auto"])
def test_the_search_for_a_shorter_run_is_cut_off(search):
    result = run("only = {low, sane} expect holds", search=search, timeout=120)
    assert result.met is False
    sane = next(prop for prop in result.properties if prop.name == "sane")
    assert (sane.outcome, sane.note) == (Outcome.UNKNOWN, "the search stopped at the first violation")


@pytest.mark.second_tier
def test_json_has_the_lower_bound():
    report = dscheck.check_text(f"{DEEP}check c: only = low expect holds", search="guided", max_states=50_000)
    assert json.loads(report_as_json(report))["files"][0]["checks"][0]["counterexamples"][0]["lower_bound"] == 3


@pytest.mark.second_tier
@pytest.mark.parametrize(("steps", "met"), [(1, False), (39, None), (40, None), (41, False)])
def test_an_expected_length_needs_proof(steps, met):
    assert run(f"only = low expect violates low in {steps} steps", max_states=50_000).met is met


@pytest.mark.parametrize(
    ("mode", "limits"), [(SearchMode(needs_shortest=True), Limits()), (SearchMode(), Limits(max_depth=50))]
)
def test_there_is_no_cutoff_when_the_length_matters(mode, limits):
    assert Guide(mode, system_of(SMALL), limits, bool).cutoff is None


@pytest.mark.second_tier
def test_finding_nothing_is_unknown_but_witnesses_count():
    result = run("only = {sane, halfway} expect violates sane", max_states=100_000)
    outcomes = {prop.name: prop.outcome for prop in result.properties}
    assert (result.met, outcomes["sane"], outcomes["halfway"]) == (None, Outcome.UNKNOWN, Outcome.HOLDS)


@pytest.mark.second_tier
def test_a_small_state_space_gets_exact_results():
    assert run("only = sane expect holds", SMALL).met
    assert counterexample(run("expect violates low in 40 steps", SMALL), "low").lower_bound is None
    assert run("only = low expect holds within 39 steps", SMALL).met is None
    assert run("only = low expect holds within 40 steps", SMALL).met is False


@pytest.mark.second_tier
def test_eviction_prevents_a_proof(monkeypatch):
    monkeypatch.setattr(scheduling, "_MAX_BYTES_ALONE", 2**23)
    result = run("only = sane expect holds", SMALL.replace("Noise[1]", "Noise[3]"), max_states=120_000)
    assert result.reason == "stopped at the limit of 120000 states"


@pytest.mark.second_tier
def test_the_seed_decides_the_search():
    def effort(seed):
        return run("only = low expect holds", seed=seed, max_states=50_000).notes[0].partition("with seed")[0]

    assert effort(1) == effort(1) != effort(2)


@pytest.mark.parametrize("options", [{"search": "dfs"}, {"seed": -1}, {"engine": "reference"}, {"cluster": "local:2"}])
def test_invalid_options_are_rejected(options):
    with pytest.raises(ValueError, match=r"search|seed"):
        run("expect holds", **options)


@pytest.mark.second_tier
@pytest.mark.parametrize("reduce", ["none", "values,symmetry"])
@pytest.mark.parametrize("seeds", [range(8), pytest.param(range(8, 100), marks=pytest.mark.slow)])
def test_guided_search_alone_agrees_with_breadth_first_search(seeds, reduce):
    for seed in seeds:
        system = system_of(random_spec(seed, list(FEATURE_SETS.values())[seed % len(FEATURE_SETS)]))
        system = replace(system, properties=tuple(prop for prop in system.properties if prop.limit is None))
        expected = explore_system(system, limits=Limits(max_states=3_000), reduce=reduce)
        if not expected.statistics.complete or "reachable" in map(expected.kinds.get, expected.unevaluated):
            continue
        alone = Guide(SearchMode("guided", seed), system, Limits(), lambda _: False)
        request = Request(
            system, "native", Limits(), lambda _: False, None, NativeOptions(), time.monotonic(), guide=alone
        )
        actual = with_shortened_runs(system, search_guided(request, alone, reduce, AutoReductions(request)), Limits())
        assert actual.violations.keys() == expected.violations.keys(), seed
        assert actual.witnesses.keys() == expected.witnesses.keys(), seed
        assert actual.statistics.states == expected.statistics.states, seed
        for name, violation in actual.violations.items():
            assert counterexample_of(system, violation).length >= expected.violations[name].length
        for name, schedule in actual.witnesses.items():
            witness_of(system, name, schedule)


TIMER = "process Waiter:\n    timer t = 5\n    on start: start t\n    on timeout t: start t\n"
CLOCK = "process Stamper:\n    clock lamport\n    var x: stamp? = none\n    action take: x = now\n"


@pytest.mark.second_tier
@pytest.mark.parametrize(("reduce", "process"), [("hull", TIMER), ("ranks", CLOCK)], ids=["hull", "ranks"])
def test_no_proof_is_attempted_after_a_guided_counterexample(reduce, process):
    result = run("only = low expect violates low", DEEP + process, reduce=reduce, timeout=20)
    assert result.met
    assert result.statistics.seconds < 20, "only the timeout ended the search"


def with_needle(noise):
    """Return a spec whose shortest counterexample sets all digits, whereas guided search climbs for 20 steps."""
    needle = "Climber.height < 20 and exists n in Noise: n.digit != (5 * n + 3) % 9 + 1"
    return DEEP.replace("Noise[12]", f"Noise[{noise}]").replace("Climber.height < 40", needle)


@pytest.mark.second_tier
@pytest.mark.parametrize(("states", "seconds"), [(10**8, 0), (1_000, 3_600)], ids=["few_states", "little_time"])
def test_a_timed_check_gets_its_shortest_run_before_the_cutoff(states, seconds, monkeypatch):
    monkeypatch.setattr("dscheck.engines.request.SHORTEST_STATES", states)
    monkeypatch.setattr("dscheck.engines.request.SHORTEST_SECONDS", seconds)
    shortest = counterexample(run("only = low expect violates low", with_needle(5) + TIMER), "low")
    assert (shortest.length, shortest.lower_bound) == (5, None)


@pytest.fixture
def searches(monkeypatch):
    """The states of each breadth-first search, and the sum that its guide has after it."""
    counts = []
    run_search = scheduling.Companion.run

    def counted(companion, breadth_first):
        result = run_search(companion, breadth_first)
        counts.append((result.statistics.states, companion._guide.earlier_states))
        return result

    monkeypatch.setattr(scheduling.Companion, "run", counted)
    return counts


@pytest.mark.second_tier
@pytest.mark.parametrize(("small", "count"), [(999, 2), (1_000, 1)])
def test_no_search_restarts_past_the_cutoff(small, count, searches, monkeypatch):
    monkeypatch.setattr(restarts, "SMALL", small)
    assert run("only = low expect violates low", reduce="auto").met
    assert len(searches) == count


@pytest.mark.second_tier
@pytest.mark.parametrize(("large", "met"), [(450_000, True), (450_001, None)])
def test_all_searches_count_towards_the_start_of_guided_search(large, met, searches, monkeypatch):
    monkeypatch.setattr(restarts, "SMALL", 200_000)
    monkeypatch.setattr(scheduling, "LARGE", large)
    assert run("only = low expect violates low", search="auto", reduce="auto", max_states=250_000).met is met
    assert searches == [(200_000, 200_000), (250_000, 450_000)]


@pytest.mark.second_tier
def test_a_resumed_proof_counts_once(searches, monkeypatch):
    monkeypatch.setattr(proof_order, "TIMED_TURNS", TurnSizes(first=100, growth=2))
    assert run("only = sane expect holds", SMALL + TIMER, search="auto", reduce="hull").met
    *turns, (exact_states, total) = searches
    assert len(turns) > 1
    assert total == turns[-1][0] + exact_states


@pytest.mark.second_tier
def test_the_first_guided_states_do_not_wait_for_their_share(monkeypatch):
    monkeypatch.setattr(scheduling, "CPU_SHARE", 0)
    assert run("only = low expect violates low", search="auto", timeout=60).met


@pytest.mark.parametrize(("limits", "is_analysed"), [(Limits(), False), (Limits(max_states=10**9), True)])
def test_a_guided_counterexample_ends_the_analysis_of_order_unless_counts_must_repeat(limits, is_analysed):
    system = system_of(SMALL)
    guide = Guide(SearchMode(), system, limits, bool)
    guide.has_unread_run = True
    auto = AutoReductions(Request(system, "native", limits, bool, None, NativeOptions(), time.monotonic(), guide=guide))
    auto.rule_out("dead")
    auto.between_levels(iter([Level(10**9, 10**12)]), lambda: None, is_symmetric=False)
    assert bool(auto.decisions) is is_analysed


# Random runs suggest that the ping is dead from the start. The epoch wraps around on the way to the bug.
WRAPPING_EPOCH = """protocol Wrapping
message Ping(e: 0..1)
process Noise[12] ordered:
    var digit: 0..3 = 0
    action turn(d in 1..3) when digit == 0:
        digit = d
process Client:
    on start: send Ping(0) to Climber
process Climber:
    var height: 0..20 = 0
    var epoch: 0..1 = 1
    var seen: bool = false
    action climb when height < 20:
        height += 1
        epoch = 0 if height >= 16 else 1
    on Ping(e) when e == epoch:
        seen = true
invariant low: Climber.height < 20
final: true
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("limit", [{"max_states": 30_000}, {"timeout": 20}], ids=["no_cutoff", "cutoff"])
def test_guided_search_continues_after_its_run_has_refuted_a_guess(limit, searches):
    with few_samples():
        result = run("expect violates low", WRAPPING_EPOCH, search="auto", reduce="dead", **limit)
    assert result.met
    assert len(searches) > 1


@pytest.mark.second_tier
def test_a_search_that_finishes_between_polls_uses_up_its_seed(monkeypatch):
    """Otherwise the seeds of later searches, and so the result under a limit on states, would depend on timing."""
    guides = []
    monkeypatch.setattr(scheduling, "LARGE", 100)
    monkeypatch.setattr(scheduling.Companion, "_poll", lambda companion, _: guides.append(companion._guide))
    assert run("only = sane expect holds", SMALL, search="auto", max_states=10_000, seed=1).met
    assert guides[0].next_seed() != 1


DEEP_DIVISION = """protocol Division
message Ping
process Noise[12] ordered:
    var digit: 0..3 = 0
    action turn(d in 1..3) when digit == 0:
        digit = d
process Climber:
    var height: 0..20 = 0
    on start: send Ping to Sink
    action climb when height < 20:
        height += 1
process Sink:
    var seen: bool = false
    on Ping: seen = true
invariant positive: 20 / (20 - Climber.height) > 0
final: true
"""


@pytest.mark.second_tier
def test_a_failing_invariant_outlasts_the_cutoff_of_all_interleavings():
    result = run("expect holds", DEEP_DIVISION, search="auto", reduce="order", timeout=20)
    assert result.met is False
    assert any("interleavings" in note for note in result.notes)
    assert not any("fewer than 0" in note for note in result.notes)
