"""A constraint prunes states as in TLC, and never lets a property of the whole state graph hold."""

import pytest

import dscheck
from dscheck.base.options import Limits
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.explanations.breakdown import breakdown_of
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.verdicts.counterexamples import counterexample_of
from dscheck.model_checking.verdicts.expectations import after_pruning
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import FEATURE_SETS
from tests.support.generators.protocols.specs import random_constrained_spec
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.agreement import system_of
from tests.support.oracles.tlc import assert_confirmed, cross_checked, needs_tlc

COUNTER = """protocol Counter
process P:
    var x: 0..9 = 0
    fair action up when x < 9:
        x += 1
invariant small: P.x < 5
invariant busy: quiet implies P.x == 9
step grows: P.x > old(P.x)
reachable two: P.x == 2
reachable top: P.x == 9
eventually early: P.x == 1
eventually late: P.x == 9
always reachable open: P.x == 9
chance likely: P.x == 9
bound ticks: fired(up) <= 9
tight ticks
final: P.x == 9
"""


def report(check, spec=COUNTER, **options):
    result = dscheck.check_text(f"{spec}check c: {check}\n", **options)
    assert result.checks, str(result)
    return result


@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(
    ("check", "met"),
    [
        ("only = {small, grows, two}, constraint P.x < 4 expect holds", True),
        ("only = busy, constraint P.x < 4 expect holds", None),
        ("only = small, constraint P.x < 5 expect violates small in 5 steps", True),
        ("only = small, constraint P.x < 9, constraint P.x < 4 expect violates small", False),
        ("only = small, constraint P.x < 4 expect deadlock", False),
        ("only = small, constraint 6 / (2 - P.x) > 0 expect violates division in 2 steps", True),
        ("only = top, constraint P.x < 4 expect holds", None),
        ("only = top, constraint P.x < 4 expect violates top", None),
        ("only = early, constraint P.x < 4 expect holds", None),
        ("only = early, constraint P.x < 4 expect holds within 6 steps", None),
        ("only = late, constraint P.x < 4 expect violates late", None),
        ("only = open, constraint P.x < 4 expect holds", None),
        ("only = ticks, constraint P.x < 4 expect violates tight ticks", None),
        ("only = likely, constraint P.x < 4 expect chance likely <= 1", None),
        ("only = {late, top, open, ticks, likely}, constraint P.x <= 9 expect chance likely == 1", True),
    ],
)
def test_verdicts(check, met, engine):
    assert report(check, engine=engine).checks[0].met is met


def test_a_lasso_inside_the_constraint_is_a_counterexample():
    assert report("only = late, constraint P.x < 4 expect violates late", COUNTER.replace("fair ", "")).ok


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{}, {"store": "compact"}, {"reduce": "all"}, {"search": "guided"}])
def test_the_report_counts_pruned_states(options):
    text = str(report("only = small, constraint P.x < 4 expect holds", **options))
    assert "expect holds: holds under the constraint" in text
    assert "5 states (1 pruned), 4 transitions" in text


@pytest.mark.second_tier
@needs_tlc
def test_tlc_agrees(tmp_path):
    text = f"{COUNTER}check c: only = {{small, busy, grows}}, constraint P.x < 5 expect violates busy\n"
    agreements = cross_checked(text, "c", tmp_path)
    assert_confirmed(agreements)
    assert all(entry.status == "agrees" for entry in agreements)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(3), *further_seeds(3, 85)])
def test_the_oracle_agrees(seeds):
    pruned = 0
    for seed in seeds:
        text = random_constrained_spec(seed, list(FEATURE_SETS.values())[seed % len(FEATURE_SETS)])
        try:
            graph = oracle.explore(text, 60)
        except oracle.Undecided:
            continue
        system = system_of(text)
        for reduce in ("none", "all") if graph.is_complete else ():
            result = after_pruning(
                system, explore_system(constrained(system), "native", Limits(max_states=9999), reduce=reduce)
            )
            lengths = {name: counterexample_of(system, run).length for name, run in result.violations.items()}
            assert lengths == graph.violated, text
            assert bool(result.statistics.pruned) == bool(graph.pruned), text
            if result.statistics.states == len(graph.nodes):
                assert result.statistics.pruned == graph.pruned, text
            pruned += graph.pruned
    assert pruned


def test_an_unknown_result_names_the_largest_variables():
    spec = """protocol Wide
process P[4] ordered:
    var wide: 0..20 = 0
    var flag: bool = false
    action pick(v in 0..20):
        wide = v, flag = not flag
"""
    cause, *_ = report("expect holds", spec, max_states=20_000).checks[0].notes
    assert "`v` has 21 values" in cause
    breakdown = breakdown_of(system_of(spec), 10, 2)
    assert breakdown.index("`P.wide`") < breakdown.index("`P.flag`")
