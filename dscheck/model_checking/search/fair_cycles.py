"""Finds fair cycles in a recorded state graph, in which states, transitions and fairness obligations are integers.

A cycle is fair if each weak obligation is taken on it or disabled in one of its states, and each strong
obligation is taken on it or disabled in all its states. Every state also has a stuttering step that takes no
obligation. Enabledness considers all transitions of a state, including those that leave the cycle.

A strongly connected component has a fair cycle through all its states, with two exceptions. If a weak obligation
is enabled in all its states and never taken inside it, no cycle in it is fair. If a strong obligation is enabled
in some states and never taken inside it, those states are removed and the rest is decomposed again. This is the
check for Streett acceptance of Emerson and Lei, Modalities for model checking, 1987, section 4.

States are stored with normalised timestamps. If a cycle shifts a clock, every timestamp of that clock disappears
after some rounds, because the minimum grows past it. An obligation whose key contains such a timestamp is then
enabled only finitely often and does not constrain the cycle. On a cycle without a shift, equal keys denote the
same obligation.
"""

from array import array
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from dscheck.base.record import mutable
from dscheck.model_checking.search.components import components

_MAX_COMPONENTS = 32  # The number of nearest components in which to look for a short cycle.
_MAX_STARTS = 16  # The number of start states to try in each component.

Poll = Callable[[], None]  # Called periodically. It may raise to stop the search.


@mutable
class StepGraph:
    """The transitions of the expanded states, in compressed sparse row form.

    Attributes:
        first: The index of each state's first transition, followed by the number of transitions.
        targets: The successor of each transition, which may be unexpanded.
        takes: The obligations that each transition takes, as an index into `sets`.
        moves: A bit mask of the clocks that each transition shifts.
        enabled: The obligations that are enabled in each state, as an index into `sets`.
        sets: Sorted sets of obligations.
        strong: Whether each obligation is strongly fair.
        clocks: A bit mask of the clocks that occur in each obligation's key.
    """

    first: Sequence[int]
    targets: Sequence[int]
    takes: Sequence[int]
    moves: Sequence[int]
    enabled: Sequence[int]
    sets: Sequence[tuple[int, ...]]
    strong: Sequence[bool]
    clocks: Sequence[int]

    def __len__(self) -> int:
        return len(self.first) - 1


class Lasso(NamedTuple):
    """A fair infinite execution.

    Attributes:
        start: The trigger state, from which on only allowed states are visited.
        stem: The transitions from `start` to the cycle.
        cycle: The transitions of the cycle. Empty if the execution stutters.
    """

    start: int
    stem: tuple[int, ...]
    cycle: tuple[int, ...]


def find_lasso(
    graph: StepGraph, triggers: Iterable[tuple[int, int]], allowed: bytes | bytearray, poll: Poll = lambda: None
) -> Lasso | None:
    """Return a short fair lasso from a trigger through allowed states, or None if there is none.

    Args:
        graph: The transitions of the expanded states.
        triggers: The allowed start states as (distance from an initial state, state), sorted by distance.
        allowed: Whether the lasso may visit each expanded state.
        poll: Called about once per thousand states.
    """
    reached = _reach(graph, triggers, allowed, poll)
    partition = _Partition(graph, reached.states, poll)
    partition.fair.sort(key=lambda part: min(reached.distance[state] for state in part.states))
    best: tuple[int, Lasso] | None = None
    for part in partition.fair[:_MAX_COMPONENTS]:
        starts = sorted(
            part.states, key=lambda state: (bool(graph.sets[graph.enabled[state]]), reached.distance[state])
        )
        for start in starts[:_MAX_STARTS]:
            if best is not None and reached.distance[start] >= best[0]:
                continue
            cycle = _cycle(graph, partition, part, start)
            length = reached.distance[start] + len(cycle)
            if best is None or length < best[0]:
                first, stem = reached.path_to(start)
                best = length, Lasso(first, stem, cycle)
    return None if best is None else best[1]


# Reachability


@mutable
class _Reached:
    """The states reachable from the triggers, sorted by their `distance` from an initial state."""

    states: list[int]
    distance: dict[int, int]
    _steps: dict[int, tuple[int, int]]  # The incoming transition and the predecessor of each state.

    def path_to(self, state: int) -> tuple[int, tuple[int, ...]]:
        """Return the trigger and the transitions of a shortest path to `state`."""
        steps: list[int] = []
        while state in self._steps:
            step, state = self._steps[state]
            steps.append(step)
        return state, tuple(reversed(steps))


def _reach(graph: StepGraph, triggers: Iterable[tuple[int, int]], allowed: bytes | bytearray, poll: Poll) -> _Reached:
    """Search breadth-first from all triggers. Each trigger joins at the level of its own distance."""
    waiting = deque(triggers)
    states: list[int] = []
    distance: dict[int, int] = {}
    steps: dict[int, tuple[int, int]] = {}
    level: list[int] = []
    depth = 0
    while level or waiting:
        if not level:
            depth = waiting[0][0]
        while waiting and waiting[0][0] <= depth:
            state = waiting.popleft()[1]
            if state not in distance:
                distance[state] = depth
                level.append(state)
        depth += 1
        following: list[int] = []
        for state in level:
            states.append(state)
            if len(states) % 1024 == 0:
                poll()
            for step in range(graph.first[state], graph.first[state + 1]):
                target = graph.targets[step]
                if target not in distance and target < len(graph) and allowed[target]:
                    distance[target] = depth
                    steps[target] = (step, state)
                    following.append(target)
        level = following
    return _Reached(states, distance, steps)


# Strongly connected components


@mutable
class Component:
    """A strongly connected set of states. `number` is their label in the partition."""

    number: int
    states: list[int]


class _Partition:
    """Refines strongly connected components. `fair` collects those with a fair cycle through all their states."""

    def __init__(self, graph: StepGraph, states: list[int], poll: Poll) -> None:
        self.graph = graph
        self.poll = poll
        self.fair: list[Component] = []
        self.part = array("q", [0]) * len(graph)  # 0 marks a state that is excluded or removed.
        self._visits = 0
        self._last = 1
        for state in states:
            self.part[state] = 1
        waiting = [Component(1, states)]
        while waiting:
            for part in self._components(waiting.pop()):
                rest = self._check(part)
                if rest:
                    self._last += 1
                    for state in rest:
                        self.part[state] = self._last
                    waiting.append(Component(self._last, rest))

    def _check(self, part: Component) -> list[int]:
        """Accept a component if it is fair. Otherwise return the states that may still lie on a fair cycle."""
        graph = self.graph
        of = self.part
        taking: set[int] = set()
        moved = 0
        for state in part.states:
            for step in range(graph.first[state], graph.first[state + 1]):
                target = graph.targets[step]
                if target < len(graph) and of[target] == part.number:
                    taking.add(graph.takes[step])
                    moved |= graph.moves[step]
        taken = {obligation for number in taking for obligation in graph.sets[number]}
        enabled = [graph.sets[number] for number in {graph.enabled[state] for state in part.states}]
        open_ = {obligation for obligation in set().union(*enabled) - taken if not graph.clocks[obligation] & moved}
        if any(not graph.strong[obligation] for obligation in open_.intersection(*enabled)):
            return self._drop(part.states)
        missed = {obligation for obligation in open_ if graph.strong[obligation]}
        if not missed:
            self.fair.append(part)
            return []
        affected = {number for number, members in enumerate(graph.sets) if not missed.isdisjoint(members)}
        self._drop([state for state in part.states if graph.enabled[state] in affected])
        return [state for state in part.states if graph.enabled[state] not in affected]

    def _drop(self, states: list[int]) -> list[int]:
        for state in states:
            self.part[state] = 0
        return []

    def _components(self, within: Component) -> list[Component]:
        """Decompose a set of states into strongly connected components, each with a new number."""
        first = self.graph.first
        targets = self.graph.targets
        size = len(self.graph)
        of = self.part

        def successors(state: int) -> list[int]:
            self._visits += 1
            if self._visits % 1024 == 0:
                self.poll()
            every = targets[first[state] : first[state + 1]]
            return [target for target in every if target < size and of[target] == within.number]

        result = []
        for states in components(within.states, successors):
            self._last += 1
            for state in states:
                of[state] = self._last
            result.append(Component(self._last, states))
        return result


# Cycle construction


def _cycle(graph: StepGraph, partition: _Partition, part: Component, start: int) -> tuple[int, ...]:
    """Build a fair cycle from `start` in a fair component, by repeatedly going to the nearest missing witness.

    A witness is a transition that takes an obligation, a state that disables a weak one, or a transition that
    shifts a clock in the obligation's key.
    """
    enabled = set(graph.sets[graph.enabled[start]])
    weak = {obligation for obligation in enabled if not graph.strong[obligation]}  # Enabled in every state so far.
    strong = enabled - weak  # Enabled in some state so far.
    met: set[int] = set()
    moved = 0
    cycle: list[int] = []
    current = start
    while True:
        missing = {obligation for obligation in (weak | strong) - met if not graph.clocks[obligation] & moved}
        if not missing and current == start:
            return tuple(cycle)
        path = _to_witness(graph, partition, part, current, missing) if missing else None
        if path is None:
            path = _shortest_path(graph, partition, part, current, lambda _, target: target == start)
        for step in path:
            current = graph.targets[step]
            here = set(graph.sets[graph.enabled[current]])
            weak &= here
            strong |= {obligation for obligation in here if graph.strong[obligation]}
            met.update(graph.sets[graph.takes[step]])
            moved |= graph.moves[step]
            cycle.append(step)


def _to_witness(graph: StepGraph, partition: _Partition, part: Component, start: int, missing: set[int]) -> list[int]:
    wanted = 0
    for obligation in missing:
        wanted |= graph.clocks[obligation]
    weak = {obligation for obligation in missing if not graph.strong[obligation]}

    def is_witness(step: int, target: int) -> bool:
        if graph.moves[step] & wanted or not missing.isdisjoint(graph.sets[graph.takes[step]]):
            return True
        return not weak.issubset(graph.sets[graph.enabled[target]])

    return _shortest_path(graph, partition, part, start, is_witness)


def _shortest_path(
    graph: StepGraph, partition: _Partition, part: Component, start: int, is_goal: Callable[[int, int], bool]
) -> list[int]:
    """Return a shortest non-empty path inside a component whose last transition satisfies `is_goal`."""
    before: dict[int, tuple[int, int]] = {}
    waiting = deque([start])
    while waiting:
        state = waiting.popleft()
        for step in range(graph.first[state], graph.first[state + 1]):
            target = graph.targets[step]
            if target >= len(graph) or partition.part[target] != part.number:
                continue
            if is_goal(step, target):
                path = [step]
                while state != start:
                    step, state = before[state]  # noqa: PLW2901
                    path.append(step)
                return path[::-1]
            if target not in before and target != start:
                before[target] = (step, state)
                waiting.append(target)
    raise AssertionError("a fair component must contain a witness for every obligation")
