"""A run that an engine reports is shown only if the reference semantics confirms its claim."""

import pytest

from dscheck.base.internal_errors import NotConfirmed
from dscheck.model_checking.search.exploration import Violation
from dscheck.model_checking.semantics.replay import Schedule
from dscheck.model_checking.semantics.step import initial_states
from dscheck.model_checking.verdicts.counterexamples import counterexample_of, witness_of
from tests.support.fixtures.running_checks import running_check

SPEC = """protocol P
process A:
    var x: 0..1 = 0
    action go when x == 0:
        x = 1
invariant zero: A.x == 0
bound idle: fired(go) <= 0
reachable one: A.x == 1
"""


def system_and_empty_run():
    system = running_check(SPEC).system
    (start,), _ = initial_states(system)
    return system, Schedule(start)


@pytest.mark.parametrize(
    ("name", "kind", "problem"),
    [
        ("zero", "invariant", "is true at the end"),
        ("idle", "bound", "not broken"),
        ("other", "invariant", "not defined"),
    ],
)
def test_a_run_that_violates_nothing_is_no_counterexample(name, kind, problem):
    system, run = system_and_empty_run()
    with pytest.raises(NotConfirmed, match=problem):
        counterexample_of(system, Violation(name, kind, run))


def test_a_run_that_misses_its_goal_is_no_witness():
    system, run = system_and_empty_run()
    with pytest.raises(NotConfirmed, match="is false at the end"):
        witness_of(system, "one", run, None)
