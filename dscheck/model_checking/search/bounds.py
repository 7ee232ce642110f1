"""Checks `bound` and `tight` properties by a Bellman–Ford longest-path computation on the recorded state graph.

Round n finds the maximum weight of an n-step execution to each state, keeping it only if it exceeds that of every
shorter execution. The first round that exceeds a state's limit gives a shortest counterexample.

Round n + 1 needs only the transitions from states reached in n steps, so the rounds keep pace with the
breadth-first search and find early violations even in infinite state spaces. After the search, rounds continue
until no weight improves. States that cannot reach a state where the bound applies are then ignored, so any
remaining positive cycle eventually violates the bound and the rounds terminate.

While the bound holds, some execution reaches the limit exactly if the maximum weight does.
"""

from array import array
from collections.abc import Callable, Sequence
from operator import mul

from dscheck.base.property_kinds import Claim
from dscheck.base.record import record
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.search.exploration import PartialResults
from dscheck.model_checking.search.queries import BoundQuery
from dscheck.model_checking.search.stepper import Stepper
from dscheck.model_checking.search.store import Store
from dscheck.model_checking.semantics.evaluate import StepFailed
from dscheck.model_checking.semantics.replay import Schedule, ScheduledStep


class Graph:
    """The transitions between stored states, including parallel ones, with their counter increments."""

    __slots__ = ("_weights", "first", "rules", "targets", "weights")

    def __init__(self) -> None:
        self.first = array("q")  # The index of each expanded state's first transition.
        self.targets = array("q")
        self.rules = array("i")
        self.weights = array("i")  # Indices into `increments`.
        self._weights: dict[tuple[int, ...], int] = {}

    def open(self, position: int) -> None:
        """Start adding the transitions of a state. States must be opened in order."""
        assert position == len(self.first)
        self.first.append(len(self.targets))

    def add(self, rule: int, target: int, counts: tuple[int, ...] | None) -> None:
        """Add a transition. `counts` is None if all counters in the bounds cancel out."""
        self.targets.append(target)
        self.rules.append(rule)
        self.weights.append(self._weights.setdefault(counts or (), len(self._weights)))

    @property
    def increments(self) -> list[tuple[int, ...]]:
        """The distinct vectors of counter increments."""
        return list(self._weights)

    def steps(self, position: int) -> range:
        """Return the indices of a state's transitions. An unexpanded state has none."""
        if position >= len(self.first):
            return range(0)
        last = position + 1 == len(self.first)
        return range(self.first[position], len(self.weights) if last else self.first[position + 1])


@record
class BoundResult:
    """The result for one bound or tightness property.

    Attributes:
        schedule: A shortest execution that violates the bound or shows that it is tight.
        settled: Whether the absence of a schedule is conclusive.
    """

    schedule: Schedule | None
    settled: bool = True


# A path that outweighs all shorter ones to its node: (node, weight, last transition or -1, prefix or None). A node is
# twice the state's position, plus one if a counter was incremented on the path. Plain tuples save memory.
_Path = tuple[int, int, int, "_Path | None"]


class Rounds:
    """The longest-path computation for one bound or tightness property. `answer` is None until it is decided.

    Its methods raise `StepFailed` if the condition or the limit has no value in some state.
    """

    def __init__(self, query: BoundQuery, graph: Graph, store: Store, stepper: Stepper) -> None:
        """Run round 0. `store` must contain exactly the initial states."""
        self.query = query
        self.result: BoundResult | None = None
        self._graph = graph
        self._store = store
        self._stepper = stepper
        self._tight = query.property.claim is Claim.WITNESS
        self._gains: list[int] = []  # Indexed like `Graph.increments`.
        self._counted: list[bool] = []
        self._limits: list[int | None] = []  # By state position. None where the bound does not apply.
        self._best: dict[int, int] = {}
        self._relevant: list[bool] | None = None  # Available once the search is complete.
        self._frontier: list[_Path] = [(2 * position, 0, -1, None) for position in range(len(store.states))]
        self._keep()

    def advance(self) -> None:
        """Extend the frontier by one step. Its states must have been expanded."""
        self._weigh_new_increments()
        targets = self._graph.targets
        weights = self._graph.weights
        steps_of = self._graph.steps
        gains = self._gains
        counted = self._counted
        best = self._best
        relevant = self._relevant
        better: dict[int, _Path] = {}
        for arrival in self._frontier:
            node, weight, _, _ = arrival
            flag = node & 1
            for step in steps_of(node >> 1):
                number = weights[step]
                target = targets[step]
                reached = weight + gains[number]
                after = 2 * target + (flag or counted[number])
                least = better[after][1] if after in better else best.get(after)
                if (least is None or reached > least) and (relevant is None or relevant[target]):
                    better[after] = (after, reached, step, arrival)
        self._frontier = list(better.values())
        self._keep()

    def finish(self, poll: Callable[[], None]) -> None:
        """After a complete search, run rounds until no weight improves. `poll` is called each round and may raise."""
        self._check_new_states()
        relevant = self._relevant = _leading_to([limit is not None for limit in self._limits], self._graph)
        self._frontier = [arrival for arrival in self._frontier if relevant[arrival[0] >> 1]]
        while self._frontier and self.result is None:
            poll()
            self.advance()
        if self.result is None:
            self.result = BoundResult(None)

    def _keep(self) -> None:
        """Check the frontier against the limits, and record its weights as the best so far."""
        self._check_new_states()
        limits = self._limits
        tight = self._tight
        best = self._best
        beyond = False
        for arrival in self._frontier:
            node, weight, _, _ = arrival
            best[node] = weight
            limit = limits[node >> 1]
            if limit is not None and weight >= limit:
                beyond = beyond or weight > limit
                if (node & 1 and weight == limit) if tight else weight > limit:
                    self.result = BoundResult(_schedule(arrival, self._graph, self._store))
                    return
        if beyond:
            # The maximum exceeds the limit, so it is unknown whether another execution meets it exactly.
            self.result = BoundResult(None, settled=False)

    def _weigh_new_increments(self) -> None:
        coefficients = self.query.coefficients
        for counts in self._graph.increments[len(self._gains) :]:
            self._gains.append(sum(map(mul, coefficients, counts)))
            counting = any(factor and count > 0 for factor, count in zip(coefficients, counts, strict=True))
            self._counted.append(self._tight and counting)

    def _check_new_states(self) -> None:
        """Evaluate the limit in the states that were stored since the last call."""
        evaluate = self._stepper.query_value
        states = self._store.states
        limits = self._limits
        item = self.query
        if isinstance(item.property.limit, Literal) and isinstance(item.property.condition, Literal) and limits:
            limits.extend(limits[:1] * (len(states) - len(limits)))
        for position in range(len(limits), len(states)):
            state = states[position]
            limits.append(evaluate(item.limit, state) if evaluate(item.condition, state) else None)


class PendingBounds:
    """The undecided bounds of one search."""

    def __init__(self, results: PartialResults) -> None:
        """Report results and evaluation failures to `results`."""
        self._results = results
        self._open: list[Rounds] = []

    def begin(self, queries: Sequence[BoundQuery], graph: Graph, store: Store, stepper: Stepper) -> None:
        """Check the executions of length 0. `store` must contain exactly the initial states."""
        for query in queries:
            try:
                rounds = Rounds(query, graph, store, stepper)
            except StepFailed as stopped:
                self._results.unevaluated.setdefault(query.property.name, stopped.failed)
                continue
            self._keep_open(rounds)

    def advance(self, step: Callable[[Rounds], None]) -> None:
        """Apply `step` to each undecided bound and record any results."""
        going = self._open
        self._open = []
        for rounds in going:
            try:
                step(rounds)
            except StepFailed as stopped:
                self._results.unevaluated.setdefault(rounds.query.property.name, stopped.failed)
                continue
            self._keep_open(rounds)

    def _keep_open(self, rounds: Rounds) -> None:
        result = rounds.result
        if result is None:
            self._open.append(rounds)
        elif result.settled:
            self._results.settled(rounds.query.property, result.schedule)


def _leading_to(goals: list[bool], graph: Graph) -> list[bool]:
    """Return, for each state, whether it can reach a goal state."""
    if all(goals):
        return goals
    before: list[list[int]] = [[] for _ in goals]
    for position in range(len(graph.first)):
        for step in graph.steps(position):
            before[graph.targets[step]].append(position)
    reaches = list(goals)
    waiting = [position for position, goal in enumerate(goals) if goal]
    while waiting:
        for position in before[waiting.pop()]:
            if not reaches[position]:
                reaches[position] = True
                waiting.append(position)
    return reaches


def _schedule(arrival: _Path, graph: Graph, store: Store) -> Schedule:
    increments = graph.increments
    steps: list[ScheduledStep] = []
    node, _, step, before = arrival
    while before is not None:
        counts = increments[graph.weights[step]]
        steps.append(ScheduledStep(graph.rules[step], store.states[graph.targets[step]], counts))
        node, _, step, before = before
    return Schedule(store.states[node >> 1], tuple(reversed(steps)))
