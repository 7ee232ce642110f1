"""Extreme probabilities and expected costs agree with an exact enumeration of all schedulers."""

from fractions import Fraction
from itertools import product
from math import inf
from random import Random
from typing import NamedTuple

import networkx as nx
import pytest

import dscheck
from tests.support.fixtures.markov import assert_encloses, exact_extremes, with_bounds_only
from tests.support.fixtures.sweeps import further_seeds

pytestmark = pytest.mark.second_tier

GOAL = 4
DEAD_END = 5
INNER = range(GOAL)


class Action(NamedTuple):
    fairness: str
    cost: int
    moves: dict  # for each state in which it is enabled, the weight of each successor


class Scheduler(NamedTuple):
    """What results from picking at random among some actions in each state, and stopping where there is none."""

    is_fair: bool
    probability: Fraction
    cost: Fraction | float
    has_costly_cycle: bool  # in which a run can stay forever


def random_actions(seed):
    random = Random(seed)
    exits = GOAL + 1 + seed % 2

    def weights():
        among = INNER if random.random() < 0.35 else range(exits)
        return {to: random.randint(1, 3) for to in random.sample(among, random.randint(1, 3))}

    fairness = ["", "fair", "fair", "strong fair", "strong fair"]
    return [
        Action(
            random.choice(fairness),
            random.choice([0, 1, 3]),
            {at: weights() for at in INNER if not at or random.random() < 0.85},
        )
        for _ in "ab"
    ]


def text_of(actions):
    lines = ["protocol Random", "process P:", "    var s: 0..5 = 0"]
    for name, (fairness, _, moves) in zip("ab", actions, strict=True):
        lines.append("    " + f"{fairness} action {name} when s in {set(moves)}:".strip())
        lines += [f"        choose t in {moves}[s] by chance:", "            s = t"]
    cost = f"{actions[0].cost} * fired(a) + {actions[1].cost} * fired(b)"
    lines += [f"chance goal: P.s == {GOAL}", f"mean cost: {cost} until P.s == {GOAL}", "final: true", ""]
    return "\n".join(lines)


def schedulers(actions):
    subsets = [(), actions[:1], actions[1:], actions]
    picks = [[some for some in subsets if all(at in action.moves for action in some)] for at in INNER]
    for picked in product(*picks):
        graph = nx.DiGraph((at, to) for at in INNER for action in picked[at] for to in action.moves[at])
        graph.add_nodes_from(range(DEAD_END + 1))
        reached = nx.descendants(graph, 0) | {0}
        ends = [end for end in nx.attracting_components(graph) if end <= reached]
        taken = [[action for at in end if at in INNER for action in picked[at]] for end in ends]
        is_fair = all(
            any(other is action for other in taken_here)
            for end, taken_here in zip(ends, taken, strict=True)
            for action in actions
            if action.fairness and (all if action.fairness == "fair" else any)(at in action.moves for at in end)
        )
        hopeful = nx.ancestors(graph, GOAL)
        probability = expected_sum(picked, hopeful, lambda action, to: to == GOAL)
        cost = expected_sum(picked, hopeful, lambda action, to: action.cost) if probability == 1 else inf
        yield Scheduler(is_fair, probability, cost, any(action.cost for some in taken for action in some))


def expected_sum(picked, states, reward):
    """The expected sum of the rewards from state 0 on, while the run stays in `states`, by Gaussian elimination."""
    rows = [[Fraction(at == to) for to in range(GOAL + 1)] for at in INNER]
    for at in states:
        for action in picked[at]:
            for to, weight in action.moves[at].items():
                part = Fraction(weight, sum(action.moves[at].values()) * len(picked[at]))
                rows[at][GOAL] += part * reward(action, to)
                if to in INNER:
                    rows[at][to] -= part
    for at in reversed(INNER):
        pivot = rows[at]
        rows[:at] = [[x - y * row[at] / pivot[at] for x, y in zip(row, pivot, strict=True)] for row in rows[:at]]
    return rows[0][GOAL] / rows[0][0]


def by_enumeration(actions):
    """Return the extremes of the probability and of the cost."""
    every = list(schedulers(actions))
    probabilities = [scheduler.probability for scheduler in every if scheduler.is_fair]
    costs = [scheduler.cost for scheduler in every if scheduler.is_fair]
    # A scheduler with memory can imitate an unfair one for any number of steps, and still be fair.
    is_unbounded = any(scheduler.has_costly_cycle for scheduler in every)
    most_likely = max(scheduler.probability for scheduler in every)
    return (min(probabilities), most_likely), (min(costs), inf if is_unbounded else max(costs))


@pytest.mark.parametrize("seeds", [range(4), *further_seeds(4, 200)])
def test_fractions_are_exact_and_bounds_enclose_them(seeds):
    finite = 0
    for seed in seeds:
        actions = random_actions(seed)
        text = text_of(actions)
        expected = by_enumeration(actions)
        finite += 0 < expected[1][1] < inf
        engines = ["native", "reference"] if seed % 4 < 2 else ["reference", "native"]
        results = dscheck.check_text(text, engine=engines[0]).checks[0].properties
        assert tuple(map(exact_extremes, results[:2])) == expected, text
        with with_bounds_only(eliminate=seed % 3 == 0):
            results = dscheck.check_text(text, engine=engines[1]).checks[0].properties
        for result, extremes in zip(results, expected, strict=False):
            assert_encloses(result, extremes, text)
    assert finite >= len(seeds) // 15
