"""Metamorphic tests: `--engine` and `--reduce` change no verdict, and a limit can only make one unknown.

The expected verdicts of bounded and limited checks are derived from one complete, unreduced search.
"""

from dataclasses import replace

import pytest

import dscheck
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.doubted import met_by_search
from tests.support.generators.protocols import FEATURE_SETS, random_liveness_spec, random_spec
from tests.support.oracles.agreement import system_of

pytestmark = pytest.mark.second_tier

SEEDS_WITHOUT_VERDICTS = {3, 11, 14, 16, 27, 30, 31, 33, 37}  # Their specs are too large, or have a run-time error.
MAX_STATES = 400
VARIANTS = [
    {"engine": "reference", "reduce": "none"},
    {"engine": "native", "reduce": "none"},
    {"engine": "native", "reduce": "all"},
    {"engine": "reference", "reduce": "dead"},
]
MORE_VARIANTS = [
    {"engine": "definition", "reduce": "none"},
    {"engine": "reference", "reduce": "all"},
    *({"engine": "native", "reduce": name} for name in ("values", "order", "dead", "symmetry")),
    {"store": "compact", "reduce": "none"},
    {"search": "guided", "reduce": "none"},
]

SPECS = {
    "dead_messages_precede_the_deadlock": """
message Note
process Sender:
    var n: 0..2 = 0
    action say when n < 2:
        n += 1
        send Note to Sink
process Sink:
    on Note:
        pass
final: Sender.n == 0
""",
    "other_processes_go_first": """
process Walker[3] ordered:
    var n: 0..2 = 0
    action walk when n < 2:
        n += 1
process Clock:
    var t: 0..3 = 0
    action tick when t < 3:
        t += 1
invariant early: Clock.t < 3
final: true
""",
    "a_bound_is_exceeded_on_a_short_cycle": """
message Ping
process Pinger:
    var is_waiting: bool = false
    action ping when not is_waiting:
        is_waiting = true
        send Ping to self
    on Ping:
        is_waiting = false
bound few: sent(Ping) <= 2
""",
    "one_branch_stops": """
process Walker:
    var short: 0..2 = 0
    var long: 0..5 = 0
    fair action left when short < 2 and long == 0:
        short += 1
    fair action right when short == 0 and long < 5:
        long += 1
eventually arrives: Walker.long == 5
final: true
""",
    "the_last_step_is_not_fair": """
process Rocket:
    var stage: 0..4 = 0
    fair action prepare when stage != 2 and stage < 4:
        stage += 1
    action press when stage == 2:
        stage = 3
eventually flies: Rocket.stage == 4
final: true
""",
}


@pytest.fixture(autouse=True)
def without_growth_diagnosis(monkeypatch):
    """It only adds a note to an unknown result, and would take most of the time."""
    monkeypatch.setattr("dscheck.model_checking.verdicts.unfinished.advice.growth_of", lambda *_, **__: None)


def verdicts(model, checks, **options):
    text = model + "".join(f"check c{number}: {check}\n" for number, check in enumerate(checks))
    report = dscheck.check_text(text, workers=1, **options)
    assert len(report.checks) == len(checks), str(report)
    # Generated properties are often vacuous, which says nothing about the search.
    results = (replace(result, met=met_by_search(result)) for result in report.checks)
    return dict(zip(checks, results, strict=True))


def shortest_violations(model):
    """For each declared property and for deadlock: the settings that select it, and its counterexample or None."""
    whole = explore_system(system_of(model), "reference", Limits(max_states=MAX_STATES), reduce="none")
    has_failure = whole.unevaluated or any(violation.failed for violation in whole.violations.values())
    if whole.end is not SearchEnd.EXHAUSTED or has_failure:
        return {}
    return {
        name: ("only = {}" if name == "deadlock" else f"only = {name}, deadlock = false", whole.violations.get(name))
        for name, kind in whole.kinds.items()
        if kind not in {"failure", "reachable", "tight", "always reachable"}
    }


def assert_bounded_checks_agree(model, variants):
    """Return the number of properties that were compared."""
    expected = {}
    for settings, violation in shortest_violations(model).values():
        length = 2 if violation is None else violation.length
        for steps in {max(1, length - 1), max(1, length)}:
            # A lasso need not be a shortest one, and the explored part may contain a lasso that is longer.
            is_known = violation is None or violation.loop is None or steps >= length
            met = violation is None or steps < length
            expected[f"{settings} expect holds within {steps} steps"] = met if is_known else None
    for options in variants if expected else ():
        for check, result in verdicts(model, list(expected), **options).items():
            if result.met is None and ("store" in options or "search" in options):
                continue  # The compact store keeps no graph, and guided search proves nothing.
            if expected[check] is None:
                expected[check] = result.met
            assert result.met is not None, f"{check} with {options}: {result.reason}\n{model}"
            assert result.met is expected[check], f"{check} with {options}: {result.reason}\n{model}"
    return len(expected)


def assert_limits_change_no_verdict(model, variants, limits):
    expected = {}
    lengths = {}
    for name, (settings, violation) in shortest_violations(model).items():
        expected[f"{settings} expect holds"] = violation is None
        if violation is not None and violation.loop is None:
            lengths[name] = violation.length
            claim = "deadlock" if name == "deadlock" else f"violates {name}"
            for steps in (violation.length, violation.length + 2, violation.length + 6):
                expected[f"{settings} expect {claim} in {steps} steps"] = steps == violation.length
    for options in variants if expected else ():
        for limit in limits:
            for check, result in verdicts(model, list(expected), **options, **limit).items():
                context = f"{check} with {options} and {limit}: {result.reason}\n{model}"
                assert result.met in {None, expected[check]}, context
                for run in result.counterexamples:
                    if run.property in lengths:
                        claimed = run.length if run.lower_bound is None else run.lower_bound
                        assert claimed == lengths[run.property] or run.lower_bound is not None, context
                        assert claimed <= lengths[run.property], context
                for prop in result.properties:
                    assert prop.depth is None or prop.depth < lengths.get(prop.name, prop.depth + 1), context


def generated(seed):
    features = replace(list(FEATURE_SETS.values())[seed % len(FEATURE_SETS)], failing=False)
    text = random_liveness_spec(seed, features) if seed % 3 == 0 else random_spec(seed, features)
    # Selecting a bound also selects its `tight`, which fails without a counterexample.
    return "".join(line for line in text.splitlines(keepends=True) if not line.startswith(("check ", "tight ")))


ALL_VARIANTS = [pytest.param(VARIANTS, id="some"), pytest.param(MORE_VARIANTS, id="more", marks=pytest.mark.slow)]


@pytest.mark.sampled(2)
@pytest.mark.parametrize("variants", ALL_VARIANTS)
@pytest.mark.parametrize("name", SPECS)
def test_bounded_checks_agree(name, variants):
    assert assert_bounded_checks_agree(f"protocol P\n{SPECS[name]}", variants)


@pytest.mark.parametrize("variants", ALL_VARIANTS)
@pytest.mark.parametrize("name", list(SPECS)[:2])
def test_limits_change_no_verdict(name, variants):
    limits = [{"max_states": 4}, {"max_states": 12}, {"max_depth": 2}, {"max_depth": 3}]
    assert_limits_change_no_verdict(f"protocol P\n{SPECS[name]}", variants, limits)


@pytest.mark.slow
@pytest.mark.parametrize("seed", sorted(set(range(48)) - SEEDS_WITHOUT_VERDICTS))
def test_generated_bounded_checks_agree(seed):
    assert assert_bounded_checks_agree(generated(seed), VARIANTS + MORE_VARIANTS)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(24))
def test_limits_change_no_generated_verdict(seed):
    limits = [{"max_states": 3 + seed % 7}, {"max_states": 30}, {"max_depth": 1 + seed % 3}]
    assert_limits_change_no_verdict(generated(seed), VARIANTS + MORE_VARIANTS[-2:], limits)
