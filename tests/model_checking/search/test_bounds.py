"""Bounds, compared with exhaustive enumeration on random graphs and on corner cases."""

import random

import pytest

from dscheck.base.options import Limits
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.search.breadth_first import explore
from dscheck.results.verdict import Outcome
from tests.support.fixtures.graphs import ExplicitGraph, bound_query, no_value, questions
from tests.support.oracles.unreduced_search import systems


def decide(
    graph: ExplicitGraph, kind: str = "bound", coefficients: tuple[int, ...] = (1,), limits: Limits | None = None
):
    return explore(graph, questions(runs=(bound_query(kind, coefficients),)), limits)


def weighed(*steps: tuple[int, int, int], condition=lambda _: True, limit=lambda _: 2) -> ExplicitGraph:
    """Steps (source, target, count) from node 0."""
    written: dict[int, list] = {}
    for source, target, count in steps:
        written.setdefault(source, []).append((0, target, (count,)))
    return ExplicitGraph([0], written, queried=[condition, limit])


def first_violation(graph: ExplicitGraph, factor: int, most: int) -> int | None:
    """Compute the greatest weight of the runs of exactly n steps to each node, for increasing n."""
    condition, limit = graph.queried
    weights = {0: 0}
    for length in range(most):
        if any(condition(node) and weight > limit(node) for node, weight in weights.items()):
            return length
        after: dict[int, int] = {}
        for node, weight in weights.items():
            for _, target, counts in graph.steps.get(node, []):
                after[target] = max(after.get(target, -1000), weight + factor * counts[0])
        weights = after
    return None


@pytest.mark.parametrize("seed", range(150))
def test_bounds_report_the_earliest_violation(seed: int) -> None:
    chance = random.Random(seed)
    nodes, factor = chance.randrange(1, 7), chance.choice((1, 1, -1))
    steps = [
        (chance.randrange(nodes), chance.randrange(nodes), chance.choice((0, 0, 0, 1, 2)))
        for _ in range(chance.randrange(10))
    ]
    checked = {node for node in range(nodes) if chance.random() < 0.5}
    allowed = [chance.randrange(-1, 5) for _ in range(nodes)]
    graph = weighed(*steps, condition=lambda node: node in checked, limit=lambda node: allowed[node])
    exploration = decide(graph, coefficients=(factor,))
    broken = first_violation(graph, factor, most=200)
    assert exploration.outcomes["bound"] is (Outcome.HOLDS if broken is None else Outcome.VIOLATED)
    if broken is not None:
        violation = exploration.violations["bound"]
        assert violation.length == broken
        # The schedule is a run: its weights add up to more than the limit where it ends.
        weight = sum(factor * step.counts[0] for step in violation.schedule.steps)
        states = [violation.schedule.initial, *(step.successor for step in violation.schedule.steps)]
        assert weight > allowed[states[-1][0]]
        for (node,), step in zip(states, violation.schedule.steps, strict=False):
            assert (step.rule, step.successor[0], step.counts) in graph.steps[node]


def test_a_positive_cycle_is_harmless_if_no_checked_state_follows() -> None:
    graph = weighed((0, 1, 1), (1, 1, 1), (0, 2, 0), condition=lambda node: node == 2)
    assert decide(graph).outcomes["bound"] is Outcome.HOLDS


def test_a_positive_cycle_violates_the_bound_in_later_states() -> None:
    graph = weighed((0, 1, 1), (1, 1, 1), (1, 2, 0), condition=lambda node: node == 2)
    assert decide(graph).violations["bound"].length == 4


def test_of_parallel_steps_the_heavier_counts() -> None:
    graph = weighed((0, 1, 0), (0, 1, 3), condition=lambda node: node == 1)
    assert decide(graph).violations["bound"].length == 1


def test_a_heavier_run_may_be_a_longer_one() -> None:
    graph = weighed((0, 3, 0), (0, 1, 1), (1, 2, 1), (2, 3, 1), condition=lambda node: node == 3)
    assert decide(graph).violations["bound"].length == 3


def test_the_empty_run_is_checked() -> None:
    assert decide(weighed(limit=lambda _: -1)).violations["bound"].length == 0


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        (((0, 1, 2),), Outcome.HOLDS),
        (((0, 1, 1),), Outcome.VIOLATED),
        (((0, 1, 1), (1, 2, 1)), Outcome.HOLDS),
        (((0, 1, 3),), Outcome.UNKNOWN),  # beyond the limit, but never at it
    ],
)
def test_tight_requires_equality(steps: tuple[tuple[int, int, int], ...], outcome: Outcome) -> None:
    assert decide(weighed(*steps), "tight").outcomes["tight"] is outcome


def test_equality_without_anything_counted_is_not_tight() -> None:
    still = weighed((0, 1, 0), limit=lambda _: 0)
    assert decide(still, "tight").outcomes["tight"] is Outcome.VIOLATED
    # One counter weighs against the other: equal at 0, with something counted.
    moving = ExplicitGraph([0], {0: [(0, 1, (1, 1))]}, queried=[lambda _: True, lambda _: 0])
    exploration = decide(moving, "tight", (1, -1))
    assert exploration.outcomes["tight"] is Outcome.HOLDS
    assert len(exploration.witnesses["tight"].steps) == 1


def test_a_truncated_search_finds_violations_and_proves_nothing() -> None:
    chain = weighed(*((node, node + 1, 1) for node in range(9)))
    assert decide(chain, limits=Limits(max_states=5)).outcomes["bound"] is Outcome.VIOLATED
    assert decide(chain, limits=Limits(max_states=2)).outcomes["bound"] is Outcome.UNKNOWN


def test_an_undefined_limit_is_not_checked() -> None:
    exploration = decide(weighed((0, 1, 1), limit=no_value))
    assert exploration.outcomes["bound"] is Outcome.UNKNOWN
    assert "bound" in exploration.unevaluated


def test_a_counter_outside_the_bound_does_not_make_it_tight() -> None:
    graph = ExplicitGraph([0], {0: [(0, 1, (0, 1))]}, queried=[lambda _: True, lambda _: 0])
    assert decide(graph, "tight", (1, 0)).outcomes["tight"] is Outcome.VIOLATED


@pytest.mark.parametrize("claim", ["P.x == 1 implies fired(go) <= 0", "fired(go) <= 1 - P.x"])
def test_condition_and_limit_are_evaluated_in_every_state(claim: str) -> None:
    (system,) = systems(
        f"protocol Once\nprocess P:\n    var x: 0..1 = 0\n    action go when x == 0: x = 1\nbound it: {claim}\n"
    )
    assert explore_system(system, "reference").outcomes["it"] is Outcome.VIOLATED
