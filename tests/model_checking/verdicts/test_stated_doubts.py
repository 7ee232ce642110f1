"""A pass comes with each warning, note and assumption that weakens it, also if a limit stops the search for one."""

from dataclasses import replace

import pytest

import dscheck
from dscheck.base.limits import SearchEnd
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.vacuity import follow_up_searches
from dscheck.model_checking.verdicts.vacuity.ambiguous_text import ambiguous_settings
from dscheck.model_checking.verdicts.vacuity.endless_runs import with_excluded_ends, with_timed_ends
from dscheck.model_checking.verdicts.vacuity.implicit_premises import RUN_ENDS
from dscheck.results.verdict import Outcome
from tests.support.fixtures.running_checks import running_check

ONCE = "protocol P\nprocess A:\n    var x: 0..2 = 0\n    fair action go when x == 0:\n        x = 1\n"
PINGS = "protocol P\nmessage M\nprocess A:\n    on start:\n        send M to B\nprocess B:\n    on M:\n        pass\n"
POSTPONED = """protocol P
process A:
    var done: bool = false
    timer idle
    fair action touch:
        start idle
    on timeout idle:
        done = true
eventually p: A.done
"""
TIGHT = f"{PINGS}bound cost: sent(M) <= 1\ntight cost\nfinal: true\n"

WITHOUT_EFFECT = {
    "drift without a duration": (ONCE.replace("    var", "    clock drift 0.1\n    var"), "`clock drift` has no"),
    "on_cut without cuts": (f"{PINGS}check c: network.on_cut = drop expect holds\n", "`network.on_cut` has no"),
    "a selected built-in name": (f"{ONCE}invariant range: true\ncheck c: only = range expect holds\n", "built-in"),
    "a factor that rounds to 0": (
        f"{ONCE}    timer t = TTL\n    on timeout t: pass\nconst TTL = 20\ninvariant i: A.x >= 9 / 10 * TTL\n",
        "9 / 10",
    ),
}


@pytest.mark.parametrize(("spec", "text"), WITHOUT_EFFECT.values(), ids=WITHOUT_EFFECT)
def test_a_setting_that_misleads_gets_a_warning(spec, text):
    check = running_check(spec)
    (warning,) = ambiguous_settings(check.checked, check.plan)
    assert (warning.kind, text in warning.text) == ("vacuity" if "built-in" in warning.text else "doubt", True), (
        warning.text
    )


def test_a_pass_names_the_restarted_timer_that_it_needs():
    check = running_check(POSTPONED)
    (assumption,) = follow_up_searches.with_restart_assumptions(check, check.follow_up(check.system)).assumptions[-1:]
    assert "A.idle" in assumption
    assert "p needs this" in assumption


def after_stopped_search(monkeypatch, spec, follow_up):
    """Search a spec completely, and apply a follow-up whose own searches are stopped before they decide anything."""
    check = running_check(spec)
    found = check.follow_up(check.system)
    search = RunningCheck.follow_up

    def stopped(*arguments, **_):
        result = search(*arguments)
        outcomes = dict.fromkeys(result.outcomes, Outcome.UNKNOWN)
        return replace(result, end=SearchEnd.MAX_STATES, outcomes=outcomes, violations={})

    monkeypatch.setattr(RunningCheck, "follow_up", stopped)
    return follow_up(check, found)


UNCHECKED = {
    "the left side of a step": ("step s: old(A.x) == 2 implies false", follow_up_searches.with_vacuous_step_properties),
    "a temporal premise": (
        "progress p: (always eventually A.x == 2) implies eventually A.x == 2",
        follow_up_searches.with_vacuous_premises,
    ),
    "the premise of final": ("final: A.x == 2 implies false", with_excluded_ends),
}


@pytest.mark.parametrize(("claim", "follow_up"), UNCHECKED.values(), ids=UNCHECKED)
def test_a_stopped_search_for_vacuity_leaves_it_unconfirmed(claim, follow_up, monkeypatch):
    warnings = after_stopped_search(monkeypatch, f"{ONCE}{claim}\n", follow_up).possible_vacuity
    assert [(warning.kind, warning.line) for warning in warnings] == [("unconfirmed", 6)]


def test_a_stopped_search_for_a_timed_end_leaves_it_unconfirmed(monkeypatch):
    spec = """protocol P
process A:
    clock physical offset 1
    var began: time = 0
    var flag = false
    action toggle when now < began + 5:
        flag = not flag
final: A.flag
"""
    check = running_check(spec)
    found = replace(check.follow_up(check.system), unexercised=(("deadlock", RUN_ENDS),))
    stopped = replace(found, outcomes={"deadlock": Outcome.UNKNOWN})
    monkeypatch.setattr(RunningCheck, "follow_up", lambda *_, **__: stopped)
    assert [warning.kind for warning in with_timed_ends(check, found).possible_vacuity] == ["unconfirmed"]
    midway = replace(check, system=replace(check.system, starts_midway=True))
    assert len(with_timed_ends(midway, found).notes) == len(found.notes) + 1


def test_a_stopped_search_leaves_a_restarted_timer_assumed(monkeypatch):
    result = after_stopped_search(monkeypatch, POSTPONED, follow_up_searches.with_restart_assumptions)
    assert "p was not decided without this" in result.assumptions[-1]


def test_a_stopped_search_leaves_tightness_unknown(monkeypatch):
    result = after_stopped_search(monkeypatch, TIGHT, follow_up_searches.with_initial_tightness)
    assert result.outcomes["tight cost"] is Outcome.UNKNOWN


@pytest.mark.parametrize(("limit", "outcome"), [(1, Outcome.HOLDS), (2, Outcome.VIOLATED)])
def test_a_bound_is_tight_if_the_start_attains_it(limit, outcome):
    check = running_check(TIGHT.replace("<= 1", f"<= {limit}"))
    result = follow_up_searches.with_initial_tightness(check, check.follow_up(check.system))
    assert result.outcomes["tight cost"] is outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("claim", ["forall r in A.past, s in A.new: r == s", "A.x == 0 implies forall s in A.new: s"])
def test_a_set_with_elements_is_not_called_always_empty(claim):
    sets = "    var past: set[bool] = {true}\n    var new: set[bool] = {}\n    var x"
    spec = ONCE.replace("    var x", sets).replace("x = 1", "x = 1, past = {}, new = {true}")
    (check,) = dscheck.check_text(f"{spec}invariant i: {claim}\nfinal: true\n", engine="definition").checks
    assert [warning.text.partition(" whenever")[0] for warning in check.warnings] == ["i: `A.new` is empty"]


def test_an_empty_set_is_found_behind_a_function():
    body = "    var seen: set[bool] = {}\n    var x"
    claim = "def kept(v) = forall s in A.seen: s or v * v > 0\ninvariant i: kept(A.x + 1)\n"
    (check,) = dscheck.check_text(ONCE.replace("    var x", body) + claim, engine="definition").checks
    assert any("is always empty" in warning.text for warning in check.warnings)
