"""The search visits each state once, finds shortest counterexamples and respects its limits."""

import random
from dataclasses import replace
from itertools import pairwise

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.base.progress import Progress
from dscheck.model_checking.search.breadth_first import explore
from dscheck.results.verdict import Outcome
from tests.support.fixtures.graphs import BROKEN, ExplicitGraph, no_value, questions


def chain(length: int) -> dict[int, list]:
    return {node: [(0, node + 1, ())] for node in range(length)}


@pytest.mark.parametrize("seed", range(40))
def test_counts_and_distances_of_random_graphs(seed: int) -> None:
    chance = random.Random(seed)
    nodes = chance.randrange(1, 30)
    steps = {node: [(0, chance.randrange(nodes), ()) for _ in range(chance.randrange(4))] for node in range(nodes)}
    starts = sorted({chance.randrange(nodes) for _ in range(2)})
    distance = dict.fromkeys(starts, 0)
    waiting = list(starts)
    for node in waiting:
        for _, target, _ in steps[node]:
            if target not in distance:
                distance[target] = distance[node] + 1
                waiting.append(target)
    target = chance.randrange(nodes)
    exploration = explore(
        ExplicitGraph(starts, steps, always_true=[lambda node: node != target]), questions(invariants=("avoided",))
    )
    statistics = exploration.statistics
    assert statistics.complete
    assert statistics.states == len(distance)
    assert statistics.transitions == sum(len(steps[node]) for node in distance) == sum(exploration.fired)
    assert statistics.depth == max(distance.values())
    assert (target in distance) == ("avoided" in exploration.violations)
    if target in distance:
        schedule = exploration.violations["avoided"].schedule
        assert len(schedule.steps) == distance[target]
        states = [schedule.initial, *(step.successor for step in schedule.steps)]
        assert states[0][0] in starts
        assert states[-1] == (target,)
        assert all(after[0] in {target for _, target, _ in steps[before[0]]} for before, after in pairwise(states))


def test_a_search_that_waits_for_a_violation_finishes_its_level() -> None:
    # Both 1 and 2 are wrong, each in a way of its own, and are found from the same level.
    graph = ExplicitGraph(
        [0],
        {0: [(0, 1, ()), (1, 2, ())], 1: [(0, 3, ())]},
        always_true=[lambda n: n != 1, lambda n: n != 2, lambda n: n != 3],
    )
    queries = questions(invariants=("one", "two", "three"))
    exploration = explore(graph, queries, stop_at=lambda name: name == "one")
    assert exploration.end is SearchEnd.FOUND
    assert set(exploration.violations) == {"one", "two"}
    assert exploration.outcomes["three"] is Outcome.UNKNOWN
    assert set(explore(graph, queries, stop_at=lambda name: name == "nothing").violations) == {"one", "two", "three"}


def test_a_violation_in_the_last_level_leaves_the_search_complete() -> None:
    graph = ExplicitGraph([0], chain(1), always_true=[lambda n: n != 1])
    graph.steps[1] = []
    exploration = explore(graph, questions(invariants=("avoided",)), stop_at=lambda _: True)
    assert exploration.statistics.states == 2
    assert exploration.outcomes["avoided"] is Outcome.VIOLATED


def test_steps_that_fail_are_labels_without_successors() -> None:
    graph = ExplicitGraph([0], {0: [(0, 1, ()), (1, None, ())], 1: [(1, None, ())]})
    exploration = explore(graph, questions())
    assert (exploration.statistics.transitions, exploration.fired) == (3, (1, 2, 0))
    violation = exploration.violations["range"]
    assert (violation.kind, violation.length, violation.failed) == ("failure", 1, BROKEN)


@pytest.mark.parametrize(
    ("last", "deadlocks"),
    [
        ([], True),
        ([(2, 0, ())], True),  # a fault does not keep a state from being final
        ([(2, 0, ()), (0, 1, ())], False),
        ([(0, None, ())], False),  # a step that fails is enabled all the same
    ],
)
def test_final_states_have_no_step_but_faults(last: list, deadlocks: bool) -> None:
    graph = ExplicitGraph([0], {0: [(0, 1, ())], 1: last}, queried=[lambda _: False])
    exploration = explore(graph, questions(final=(0,)))
    assert exploration.outcomes["deadlock"] is (Outcome.VIOLATED if deadlocks else Outcome.HOLDS)
    if deadlocks:
        assert exploration.violations["deadlock"].length == 1


def test_valid_final_states_are_not_deadlocks() -> None:
    assert (
        explore(ExplicitGraph([0], {}, queried=[lambda _: True]), questions(final=(0,))).outcomes["deadlock"]
        is Outcome.HOLDS
    )


def test_steps_to_visited_states_are_checked() -> None:
    graph = ExplicitGraph([0], {0: [(0, 1, ())], 1: [(0, 0, ())]}, along=[lambda before, after: before < after])
    exploration = explore(graph, questions(steps=("up",)))
    assert exploration.violations["up"].length == 2
    assert exploration.violations["up"].schedule.steps[-1].successor == (0,)


def test_reachable_and_antecedent_queries_are_evaluated() -> None:
    graph = ExplicitGraph([0], chain(3), queried=[lambda n: n == 2, lambda n: n == 9])
    queries = questions(reachable={"two": 0, "nine": 1}, antecedents={("p", "two"): 0, ("p", "nine"): 1})
    exploration = explore(graph, queries)
    assert exploration.outcomes["two"] is Outcome.HOLDS
    assert len(exploration.witnesses["two"].steps) == 2
    assert exploration.outcomes["nine"] is Outcome.VIOLATED
    assert exploration.unexercised == (("p", "nine"),)


def test_an_undefined_formula_is_a_violation_and_not_checked() -> None:
    graph = ExplicitGraph([0], chain(2), always_true=[lambda n: no_value(n) if n == 1 else True, lambda n: n < 2])
    exploration = explore(graph, questions(invariants=("broken", "small")))
    assert exploration.outcomes == {"broken": Outcome.UNKNOWN, "small": Outcome.VIOLATED, "range": Outcome.VIOLATED}
    violation = exploration.violations["range"]
    assert (violation.formula, violation.length) == ("broken", 1)


@pytest.mark.parametrize("most", [1, 2, 7])
def test_the_limit_of_states_is_exact(most: int) -> None:
    exploration = explore(ExplicitGraph([0], chain(20)), questions(), Limits(max_states=most))
    assert (exploration.statistics.states, exploration.end) == (most, SearchEnd.MAX_STATES)
    assert not exploration.statistics.complete
    assert exploration.outcomes["range"] is Outcome.UNKNOWN


def test_an_unreached_state_limit_does_not_truncate() -> None:
    assert explore(ExplicitGraph([0], chain(4)), questions(), Limits(max_states=5)).statistics.complete


@pytest.mark.parametrize(
    ("depth", "end"), [(2, SearchEnd.MAX_DEPTH), (4, SearchEnd.EXHAUSTED), (9, SearchEnd.EXHAUSTED)]
)
def test_the_limit_of_depth(depth: int, end: SearchEnd) -> None:
    exploration = explore(ExplicitGraph([0], chain(4)), questions(), Limits(max_depth=depth))
    assert (exploration.end, exploration.statistics.depth) == (end, min(depth, 4))


def test_a_deadlock_at_the_limit_of_depth_is_found() -> None:
    graph = ExplicitGraph([0], {**chain(4), 10: []}, queried=[lambda _: False])
    graph.steps[1] = [(0, 2, ()), (0, 10, ())]
    exploration = explore(graph, questions(final=(0,)), Limits(max_depth=2))
    assert exploration.violations["deadlock"].length == 2


def test_a_timeout_and_a_memory_limit_end_the_search_without_losing_what_was_found() -> None:
    for limits, end in ((Limits(timeout=0.0), SearchEnd.TIMEOUT), (Limits(max_memory=1), SearchEnd.MAX_MEMORY)):
        endless = Endless([0], {}, always_true=[lambda n: n == 0])
        exploration = explore(endless, questions(invariants=("zero",)), limits)
        assert exploration.end is end
        assert exploration.outcomes["range"] is Outcome.UNKNOWN


class Endless(ExplicitGraph):
    def edges(self, state):
        return [(0, (state[0] + 1,), (), None)]


def test_an_interrupt_ends_the_search_without_losing_what_was_found() -> None:
    class Stopped(Endless):
        def edges(self, state):
            if state[0] == 100:
                raise KeyboardInterrupt
            return super().edges(state)

    exploration = explore(Stopped([0], {}, always_true=[lambda n: n < 50]), questions(invariants=("small",)))
    assert exploration.end is SearchEnd.INTERRUPTED
    assert exploration.outcomes["small"] is Outcome.VIOLATED
    assert exploration.statistics.states == 101


@pytest.mark.second_tier
def test_the_observer_is_notified_at_most_five_times_a_second() -> None:
    updates: list[Progress] = []

    def observe(progress):
        updates.append(progress)
        if len(updates) == 3:
            raise KeyboardInterrupt

    exploration = explore(Endless([0], {}), questions(), Limits(), observer=observe)
    assert updates[2].seconds - updates[0].seconds > 0.3
    assert 0 < updates[0].states <= exploration.statistics.states
    assert updates[0].memory_bytes > 1_000_000
    assert all(before.states < after.states for before, after in pairwise(updates))


def test_an_undefined_final_condition_precedes_an_earlier_failing_step() -> None:
    """Both are found while the same level is expanded, and both are reported as the failure `range`."""
    steps = {0: [(0, 1, ()), (0, 2, ())], 1: [(0, None, ())]}
    exploration = explore(ExplicitGraph([0], steps, queried=[no_value]), questions(final=(0,)))
    violation = exploration.violations["range"]
    assert (violation.length, violation.formula) == (1, "deadlock")


def test_a_limit_among_the_initial_states_rules_out_no_violation() -> None:
    graph = ExplicitGraph([0, 1, 2], {}, always_true=[lambda node: node != 2])
    exploration = explore(graph, questions(invariants=("avoided",)), Limits(max_states=2))
    assert (exploration.end, exploration.outcomes["avoided"]) == (SearchEnd.MAX_STATES, Outcome.UNKNOWN)
    assert exploration.depths.get("avoided", -1) == -1


def test_a_limit_of_no_steps_checks_the_initial_states() -> None:
    graph = ExplicitGraph([0], chain(1), always_true=[lambda node: node == 0])
    exploration = explore(graph, questions(invariants=("zero",)), Limits(max_depth=0))
    assert (exploration.outcomes["zero"], exploration.depths["zero"]) == (Outcome.UNKNOWN, 0)


def test_a_very_long_channel_ends_the_search_without_a_proof() -> None:
    graph = ExplicitGraph([""], {"m" * length: [(0, "m" * (length + 1), ())] for length in range(5)})
    exploration = explore(graph, replace(questions(), channels=(0,), max_channel_length=2))
    assert (exploration.end, exploration.outcomes["range"]) == (SearchEnd.LONG_CHANNEL, Outcome.UNKNOWN)


def test_each_step_property_has_its_own_outcome() -> None:
    graph = ExplicitGraph([0], chain(2), along=[lambda old, new: old < new, lambda _, new: new < 2])
    outcomes = explore(graph, questions(steps=("grows", "small"))).outcomes
    assert (outcomes["grows"], outcomes["small"]) == (Outcome.HOLDS, Outcome.VIOLATED)


@pytest.mark.parametrize(("undefined", "fails"), [(2, True), (4, False)], ids=["same level", "later level"])
def test_final_states_are_evaluated_through_the_level_of_the_first_deadlock(undefined: int, fails: bool) -> None:
    steps = {0: [(0, 1, ()), (0, 2, ()), (0, 3, ())], 3: [(0, 4, ())]}
    graph = ExplicitGraph([0], steps, queried=[lambda node: node == undefined and no_value(node)])
    violations = explore(graph, questions(final=(0,))).violations
    assert violations["deadlock"].length == 1
    assert ("range" in violations) == fails
