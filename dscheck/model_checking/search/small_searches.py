"""A bounded breadth-first search and a random walk, for explanations, estimates and generated tests.

Neither checks a property, and both keep their states as Python objects. `breadth_first` is the search of a check.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import islice
from random import Random
from typing import NamedTuple

from dscheck.model_checking.model.layout import State
from dscheck.model_checking.search.stepper import Stepper


def reachable[SomeState: Hashable, Step](
    initial: Iterable[SomeState], steps: Callable[[SomeState], Iterable[tuple[Step, SomeState]]], limit: int
) -> tuple[dict[SomeState, Step | None], list[tuple[SomeState, Step, SomeState]]]:
    """Search breadth-first until more than `limit` states are known. With at most that many, the search is complete.

    Args:
        initial: The states to start from.
        steps: Yields the steps of a state, each with its successor.
        limit: It is checked between states, so a state has all of its transitions or none.

    Returns:
        The states in the order of their discovery, each with the last step of a shortest path to it or None if it is
        initial; and the transitions as (state, step, successor).
    """
    found: dict[SomeState, Step | None] = dict.fromkeys(initial)
    transitions = []
    queue = list(found)
    for state in queue:  # The list grows during the loop.
        for step, successor in steps(state):
            transitions.append((state, step, successor))
            if successor not in found:
                found[successor] = step
                queue.append(successor)
        if len(found) > limit:
            break
    return found, transitions


class WalkState(NamedTuple):
    """A state on a random walk.

    Attributes:
        rule: The index of the rule that led here; -1 at the start.
        successors: The rule and the raw successor of each transition that does not fail.
    """

    rule: int
    state: State
    successors: list[tuple[int, State]]


def walk(
    stepper: Stepper, start: State, random: Random, allows: Callable[[State], bool] | None = None
) -> Iterator[WalkState]:
    """Follow uniformly chosen transitions that do not fail, to states that it `allows`, for as long as there are any.

    A choice is drawn only when the next state is requested, so walks that share `random` can be cut off anywhere.
    """
    rule, state = -1, start
    while True:
        successors = [(index, raw) for index, raw, _, _ in stepper.edges(state) if raw is not None]
        yield WalkState(rule, state, successors)
        if allows is not None:
            shuffled = random.sample(successors, len(successors))
            successors = list(islice((step for step in shuffled if allows(step[1])), 1))
        if not successors:
            return
        rule, raw = random.choice(successors)
        state = stepper.normalise(raw)
