"""Liveness, deadlines and polling with clocks."""

from contextlib import nullcontext
from dataclasses import replace

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits
from dscheck.explorer.position import is_lasso
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.clock_variants import more_precise
from dscheck.model_checking.pipeline import check_text, generous_deadlines, timed_liveness
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.verdicts import clock_searches
from dscheck.model_checking.verdicts.timed_runs import doubt_about_fairness
from dscheck.results.verdict import Outcome
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols.clock_cycles import cyclic_protocol, spec_with
from tests.support.oracles.agreement import system_of
from tests.support.oracles.clock_liveness import compare_many

CASES = {path.stem: path.read_text("utf-8") for path in sorted((ROOT / "tests" / "cases" / "clocks").glob("*.dsc"))}
UNFAIR = ("stamped_oldest", "strong", "strong_oldest")


def first_check(text, **options):
    return check_text(text.partition("\ncheck ")[0] + "\n", CheckOptions(**options)).checks[0]


def in_default_suite(cases, *chosen):
    return [pytest.param(case, marks=() if case in chosen else pytest.mark.second_tier) for case in cases]


@pytest.mark.sampled(5)
@pytest.mark.parametrize("case", in_default_suite([case for case in CASES if case not in UNFAIR], "spin"))
def test_expectations_are_met(case):
    checks = check_text(CASES[case], CheckOptions(limits=Limits(max_states=50_000))).checks
    assert {check.met for check in checks} == {True}


@pytest.mark.second_tier
@pytest.mark.parametrize("case", UNFAIR)
def test_unfair_cycle_is_not_reported(case):
    assert first_check(CASES[case]).outcome is Outcome.UNKNOWN


def test_unconfirmed_cycle_is_no_proof(monkeypatch):
    monkeypatch.setattr(clock_searches, "MAX_DOUBLINGS", 0)
    assert first_check(CASES["strong"]).outcome is Outcome.UNKNOWN


def test_cycle_that_starves_a_message_is_doubted():
    system = system_of(CASES["stamped_oldest"])
    (lasso,) = explore_system(system).violations.values()
    assert "never delivers" in doubt_about_fairness(system, lasso)


def test_liveness_is_not_proved_without_a_complete_search_for_failures():
    system = system_of(CASES["spin"])
    first = replace(explore_system(system), end=SearchEnd.FOUND)
    ends = iter([SearchEnd.EXHAUSTED, SearchEnd.MAX_STATES])  # of the searches for cycles and for the rest

    def search(variant):
        return replace(explore_system(variant), end=next(ends))

    assert clock_searches.with_confirmed_runs(system, first, lambda _: True, search).outcomes["issues"] == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("old", "new"), [("strong fair on", "on"), ("at == began", "at < began")])
def test_cycle_that_starves_no_strongly_fair_handler_is_reported(old, new):
    assert first_check(CASES["strong_oldest"].replace(old, new)).outcome is Outcome.VIOLATED


@pytest.mark.parametrize(
    ("action", "claim", "is_refused"),
    [
        ("fair action flush(entry in queue)", "eventually", True),
        ("fair action flush(entry in queue)", "reachable", False),
        ("action flush(entry in queue)", "eventually", False),
        ("fair action flush(place in 0..1)", "eventually", False),
    ],
)
def test_fairness_for_each_time_is_refused(action, claim, is_refused):
    text = f"""
protocol Flush
process Node:
    clock physical
    var queue: list[time, 1] = []
    var flushed: bool = false
    action write:
        queue = [now]
    {action}:
        flushed = true
{claim} p: Node.flushed
"""
    with pytest.raises(SpecError, match="parameter") if is_refused else nullcontext():
        system_of(text)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("premise", "is_vacuous"), [("always (not Generator.issued)", True), ("eventually Generator.issued", False)]
)
def test_premise_that_stops_time_is_vacuous(premise, is_vacuous):
    claim = f"progress p: ({premise}) implies eventually Generator.issued"
    check = first_check(CASES["spin"].replace("eventually issues: Generator.issued", claim))
    assert bool(check.doubt) == is_vacuous != bool(check.met)
    assert any(warning.kind == "doubt" for warning in check.warnings) == is_vacuous


@pytest.mark.second_tier
def test_more_precise_search_keeps_the_warnings_about_vacuity():
    check = first_check("""
protocol Polls
process Client:
    clock monotonic drift 0.01
    var began: time? = none
    var tries: 0..5 = 0
    timer poll = 1s
    on start:
        began = now
        start poll
    on timeout poll:
        tries += 1
        if now - began < 3s:
            start poll
network:
    loss up to 1
final: Client.tries == 3
step stays: old(Client.tries == 5) implies Client.tries == 5
""")
    assert check.doubt
    assert [warning.kind for warning in check.warnings] == ["doubt", "doubt"]


@pytest.mark.second_tier
def test_cycle_that_delivers_in_order_is_found_without_more_precision(monkeypatch):
    monkeypatch.setattr(clock_searches, "MAX_DOUBLINGS", 0)
    assert first_check(CASES["stamped_order"]).outcome is Outcome.VIOLATED


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("goal", "is_assumed"), [("Generator.issued", False), ("Generator.issued and Other.done", True)]
)
def test_pass_names_a_restarted_timer_that_it_needs(goal, is_assumed):
    other = """
process Other:
    var done: bool = false
    timer idle
    fair action touch:
        start idle
    on timeout idle:
        done = true
"""
    check = first_check(CASES["spin"].replace("eventually issues: Generator.issued", f"{other}eventually p: {goal}"))
    assert check.met
    assert any("Other.idle" in assumption for assumption in check.assumptions) == is_assumed


@pytest.mark.second_tier
def test_safety_violation_is_found_beyond_an_unconfirmed_cycle():
    system = system_of(CASES["strong"].replace("\ncheck ", "\ninvariant idle: Worker.served == none\ncheck "))

    def search(variant):
        found = explore_system(variant)
        lassos = {name: one for name, one in found.violations.items() if one.loop}
        return replace(found, end=SearchEnd.FOUND, violations=lassos) if lassos else found

    result = clock_searches.with_confirmed_runs(system, search(system), lambda _: True, search)
    assert list(result.violations) == ["idle"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("case", "shown"), [("two_clocks", "apart"), ("restart", "ends_early"), ("restart", "ends_late")]
)
def test_anchored_timers_keep_the_real_runs(case, shown):
    found = explore_system(more_precise(system_of(CASES[case])))
    assert shown in {*found.violations, *found.witnesses}


@pytest.mark.second_tier
def test_liveness_is_unknown_if_the_search_for_diverging_time_is_cut_short():
    assert first_check(CASES["retry_until"], limits=Limits(max_states=12), reduce="none").outcome is Outcome.UNKNOWN


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "claim",
    [
        "eventually p: Generator.issued",
        "progress p: Generator.fresh ~> Generator.issued",
        "eventually always p: not Generator.looked",
        "progress p: eventually Generator.issued",
    ],
)
def test_real_cycle_is_found_behind_one_that_stops_time(claim):
    text = f"""
protocol Behind
process Generator:
    clock physical
    var last: time = 0
    var stage: 0..3 = 0
    var fresh: bool = true
    var looked: bool = false
    var issued: bool = false
    fair action look when not issued:
        fresh = false, looked = not looked
        if now > last and stage < 3:
            stage += 1, last = now
{claim}
"""
    assert first_check(text).outcome is Outcome.VIOLATED


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("case", "is_real"), [("spin", False), ("stamped_oldest", False), ("alternating_versions", True)]
)
def test_explorer_accepts_only_cycles_that_can_repeat(case, is_real):
    system = system_of(CASES[case])
    (lasso,) = explore_system(system).violations.values()
    assert is_lasso(system, replay(system, lasso.schedule), lasso.loop.begins) == is_real


LATE_BUG = """
protocol LateBug
process Node:
    var ticks: 0..30 = 0
    var odd: bool = false
    timer tick = 1
    on start:
        start tick
    on timeout tick:
        ticks = min(ticks + 1, 30), odd = not odd
        start tick
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("budget", [5, 5_000])
@pytest.mark.parametrize(
    ("claims", "outcome"),
    [
        ("always eventually p: Node.odd", Outcome.HOLDS),
        ("eventually p: Node.ticks == 20", Outcome.HOLDS),
        ("always eventually p: Node.ticks < 30", Outcome.VIOLATED),
        ("eventually always p: Node.odd", Outcome.VIOLATED),
        ("always eventually p: Node.odd\ninvariant q: Node.ticks < 30", Outcome.VIOLATED),
        ("always eventually p: 30 / (30 - Node.ticks) > 0", Outcome.VIOLATED),
    ],
)
def test_generous_deadline_keeps_the_verdict(claims, outcome, budget, monkeypatch):
    monkeypatch.setattr(timed_liveness, "STATES_BEFORE_DEADLINES", 2)
    monkeypatch.setattr(generous_deadlines, "DEADLINE_STATES", budget)
    assert first_check(LATE_BUG + claims).outcome is outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("claim", "is_vacuous"),
    [("progress p: Node.ticks == 1 and not Node.odd ~> Node.ticks == 0", True), ("eventually p: Node.odd", False)],
)
def test_generous_deadline_keeps_the_warnings(claim, is_vacuous, monkeypatch):
    text = LATE_BUG + claim
    warnings = first_check(text).warnings
    monkeypatch.setattr(timed_liveness, "STATES_BEFORE_DEADLINES", 2)
    assert any(warning.kind == "doubt" for warning in warnings) == is_vacuous
    assert first_check(text).warnings == warnings


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("first_seed", "wanted"),
    [(0, 6), *(pytest.param(seed, 20, marks=pytest.mark.slow) for seed in further_range(0, 20)[::20])],
)
def test_liveness_and_deadlines_agree_with_brute_force(first_seed, wanted):
    counts = compare_many(wanted, first_seed)
    assert counts["liveness unknown"] + counts["deadline unknown"] <= wanted // 10
    assert counts["liveness holds"] + counts["deadline holds"]
    assert counts["liveness violated"] + counts["deadline violated"]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_engines_and_generous_deadlines_agree_on_liveness(seed, monkeypatch):
    protocol, claims = cyclic_protocol(seed)
    text = spec_with(protocol, {"live": claims["live"]})
    outcome = first_check(text, engine="reference").outcome
    monkeypatch.setattr(timed_liveness, "STATES_BEFORE_DEADLINES", 1)
    assert first_check(text).outcome is outcome
