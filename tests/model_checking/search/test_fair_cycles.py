"""Fair lasso detection, compared with brute force on small graphs."""

from itertools import chain, combinations
from random import Random

import pytest

from dscheck.model_checking.search.fair_cycles import Lasso, StepGraph, find_lasso

Step = tuple[int, int, frozenset[int], int]  # from, to, obligations taken, clocks shifted


def graph_of(random: Random) -> tuple[StepGraph, list[Step]]:
    """A few states, steps between them and obligations; one that is taken is enabled, unless its step only ends it."""
    size, obligations = random.randint(1, 4), random.randint(0, 3)

    def some(times: int) -> frozenset[int]:
        return frozenset(obligation for obligation in range(obligations) if random.randrange(times) == 0)

    def step() -> Step:
        return random.randrange(size), random.randrange(size), some(4), random.choice([0, 0, 0, 0, 1, 2])

    steps = sorted((step() for _ in range(random.randint(size, 2 * size))), key=lambda edge: edge[:2])
    enabled = [some(4) for _ in range(size)]  # by labels that fail
    for start, _, taken, _ in steps:
        if random.randrange(6):
            enabled[start] |= taken
    strong = [random.random() < 0.5 for _ in range(obligations)]
    clocks = [random.choice([0, 0, 0, 1, 2, 3]) for _ in range(obligations)]
    return step_graph(steps, enabled, strong, clocks), steps


def step_graph(steps: list[Step], enabled: list[frozenset[int]], strong: list[bool], clocks: list[int]) -> StepGraph:
    sets = list(dict.fromkeys([*enabled, *(step[2] for step in steps)]))
    return StepGraph(
        first=[sum(step[0] < state for step in steps) for state in range(len(enabled) + 1)],
        targets=[step[1] for step in steps],
        takes=[sets.index(step[2]) for step in steps],
        moves=[step[3] for step in steps],
        enabled=[sets.index(obligations) for obligations in enabled],
        sets=[tuple(sorted(obligations)) for obligations in sets],
        strong=strong,
        clocks=clocks,
    )


def is_fair(graph: StepGraph, states: set[int], steps: list[Step]) -> bool:
    """Return whether a run that visits exactly these states and steps forever is fair."""
    for obligation, strong in enumerate(graph.strong):
        where = [obligation in graph.sets[graph.enabled[state]] for state in states]
        if any(obligation in step[2] for step in steps):
            continue
        if any(step[3] & graph.clocks[obligation] for step in steps):
            continue  # its key is lost after some rounds
        if strong and any(where):
            return False
        if not strong and all(where):
            return False
    return True


def is_strongly_connected(steps: list[Step]) -> bool:
    """Return whether a run can take exactly these steps infinitely often."""
    states = {step[0] for step in steps} | {step[1] for step in steps}
    for start in states:
        seen, waiting = {start}, [start]
        while waiting:
            here = waiting.pop()
            for step in steps:
                if step[0] == here and step[1] not in seen:
                    seen.add(step[1])
                    waiting.append(step[1])
        if seen != states:
            return False
    return True


def has_fair_run(graph: StepGraph, steps: list[Step], triggers: set[int], allowed: list[bool]) -> bool:
    """Return whether a fair run leads from a trigger through allowed states, by trying every recurring set."""
    seen, waiting = set(triggers), list(triggers)
    while waiting:
        here = waiting.pop()
        for step in steps:
            if step[0] == here and allowed[step[1]] and step[1] not in seen:
                seen.add(step[1])
                waiting.append(step[1])
    if any(is_fair(graph, {state}, []) for state in seen):
        return True
    inner = [step for step in steps if step[0] in seen and step[1] in seen]
    subsets = chain.from_iterable(combinations(inner, size) for size in range(1, len(inner) + 1))
    return any(
        is_strongly_connected(list(chosen)) and is_fair(graph, {step[0] for step in chosen}, list(chosen))
        for chosen in subsets
    )


def confirm(graph: StepGraph, steps: list[Step], lasso: Lasso, triggers: set[int], allowed: list[bool]) -> None:
    """The lasso is a walk through allowed states, closes, and is fair."""
    assert lasso.start in triggers
    here = lasso.start
    for number in lasso.stem:
        assert steps[number][0] == here
        here = steps[number][1]
        assert allowed[here]
    begin, states = here, {here}
    for number in lasso.cycle:
        assert steps[number][0] == here
        here = steps[number][1]
        assert allowed[here]
        states.add(here)
    assert here == begin
    assert is_fair(graph, states, [steps[number] for number in lasso.cycle])


@pytest.mark.second_tier
@pytest.mark.parametrize("block", range(5))
def test_lasso_is_found_if_and_only_if_one_exists(block: int) -> None:
    found = 0
    for seed in range(1000 * block, 1000 * block + 1000):
        random = Random(seed)
        graph, steps = graph_of(random)
        allowed = [random.randrange(5) > 0 for _ in range(len(graph))]
        triggers = {state for state in range(len(graph)) if allowed[state] and random.randrange(2)}
        lasso = find_lasso(graph, [(0, state) for state in sorted(triggers)], bytes(allowed))
        assert (lasso is not None) == has_fair_run(graph, steps, triggers, allowed), seed
        if lasso is not None:
            found += 1
            confirm(graph, steps, lasso, triggers, allowed)
    assert 100 < found < 900


def test_the_shorter_of_two_paths_is_reported() -> None:
    """From 0 a run may stop in 3 after three steps, or go around 1 for ever after one."""
    graph = StepGraph(
        first=[0, 2, 4, 5, 5], targets=[1, 2, 1, 3, 3], takes=[0, 0, 1, 0, 0], moves=[0] * 5, enabled=[2, 1, 2, 0],
        sets=[(), (0,), (1,)], strong=[False, False], clocks=[0, 0],
    )  # fmt: skip
    assert find_lasso(graph, [(0, 0)], bytes([1, 1, 1, 1])) == Lasso(0, (0,), (2,))


def test_states_that_were_not_expanded_are_not_entered() -> None:
    graph = StepGraph([0, 1], [1], [0], [0], [1], [(), (0,)], [False], [0])
    assert find_lasso(graph, [(0, 0)], bytes([1])) is None


NONE, WEAK, STRONG, STAMPED = frozenset(), frozenset({0}), frozenset({1}), frozenset({2})  # STAMPED has clock 1.
BOTH = WEAK | STRONG
THERE, BACK = (0, 1, WEAK, 0), (1, 0, WEAK, 0)
# The steps, the obligations that each state enables, and whether a fair run exists.
GRAPHS = {
    "only cycle starves a strong obligation": ([THERE, BACK], [BOTH, WEAK], False),
    "inner cycle avoids a strong obligation": (
        [THERE, BACK, (1, 2, WEAK, 0), (2, 1, WEAK, 0)],
        [BOTH, WEAK, WEAK],
        True,
    ),
    "strong obligation of the first state needs a detour": (
        [THERE, (0, 2, STRONG, 0), BACK, (2, 0, WEAK, 0)],
        [BOTH, WEAK, WEAK],
        True,
    ),
    "strong obligation of a later state needs a detour": (
        [THERE, BACK, (1, 2, STRONG, 0), (2, 0, WEAK, 0)],
        [WEAK, BOTH, WEAK],
        True,
    ),
    "cycle shifts the clock in a key": ([(0, 0, NONE, 0), (0, 0, NONE, 1)], [STAMPED], True),
    "cycle shifts another clock": ([(0, 0, NONE, 2)], [STAMPED], False),
    "cycle passes a state that was not expanded": ([(0, 2, WEAK, 0), THERE, BACK], [WEAK, WEAK], True),
}


@pytest.mark.parametrize(("steps", "enabled", "exists"), GRAPHS.values(), ids=GRAPHS)
def test_lasso_meets_every_kind_of_obligation(steps: list[Step], enabled: list[frozenset[int]], exists: bool) -> None:
    graph = step_graph(steps, enabled, strong=[False, True, False], clocks=[0, 0, 1])
    allowed = [True] * len(graph)
    lasso = find_lasso(graph, [(0, 0)], bytes(allowed))
    assert (lasso is not None) == exists
    if lasso is not None:
        confirm(graph, steps, lasso, {0}, allowed)
