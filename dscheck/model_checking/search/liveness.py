"""Checks liveness properties by searching the recorded state graph for fair lassos, or for traps."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import field, replace

from dscheck.base.property_kinds import Method
from dscheck.base.record import mutable
from dscheck.model_checking.model.temporal import Formula
from dscheck.model_checking.search.exploration import Loop, PartialResults
from dscheck.model_checking.search.fair_cycles import Lasso, find_lasso
from dscheck.model_checking.search.graph_recording import FairGraphBuilder
from dscheck.model_checking.search.obligation_numbers import with_exit
from dscheck.model_checking.search.queries import LivenessQuery
from dscheck.model_checking.search.stepper import Stepper
from dscheck.model_checking.search.store import Store
from dscheck.model_checking.semantics.evaluate import StepFailed
from dscheck.model_checking.semantics.replay import ScheduledStep

_POLL_INTERVAL = 256  # Formula evaluations between checks of the limits.


def check_liveness(
    queries: Sequence[LivenessQuery],
    stepper: Stepper,
    store: Store,
    record: FairGraphBuilder,
    results: PartialResults,
    poll: Callable[[], None],
) -> None:
    """Search the expanded states for a lasso that violates each instance, and record violations in `results`.

    `poll` is called periodically and may raise to stop the search.
    """
    checker = _LivenessChecker(stepper, store, record, results, poll)
    for query in queries:
        checker.check(query)


class _FormulaFailed(Exception):
    """A formula has no value in some state."""


@mutable
class _LivenessChecker:
    stepper: Stepper
    store: Store
    record: FairGraphBuilder
    results: PartialResults
    poll: Callable[[], None]
    _depths: list[int] = field(default_factory=list)

    def __post_init__(self) -> None:
        for parent in self.store.parents:
            self._depths.append(self._depths[parent] + 1 if parent >= 0 else 0)
            # Parents are stored before their children.

    def check(self, query: LivenessQuery) -> None:
        """Record a lasso that violates this instance, unless another instance has a shorter one."""
        name = query.property.name
        if name in self.results.unevaluated:
            return
        try:
            right = list(self._truth_values(name, query.right))
            left = bytes(self._truth_values(name, query.left))
            atoms = [bytes(self._truth_values(name, atom)) for atom in query.atoms]
        except _FormulaFailed:
            return
        if query.property.method is Method.TRAPS:
            trap = self._first_trap(right, left)
            if trap is not None:
                self.results.violated(name, query.kind, self.store.schedule(trap), instance=query.instance)
            return
        if query.formula is None:
            lasso = self._missing_goal(query, right, left)
        else:
            lasso = self._accepted_by(query.formula, right, left, atoms)
        if lasso is not None:
            steps = [self._step(step) for step in (*lasso.stem, *lasso.cycle)]
            schedule = self.store.schedule(lasso.start, *steps)
            loop = Loop(query.instance, self._depths[lasso.start], len(schedule.steps) - len(lasso.cycle))
            self.results.violated(name, query.kind, schedule, loop=loop)

    def _missing_goal(self, query: LivenessQuery, right: list[bool], left: bytes) -> Lasso | None:
        graph = self.record.graph
        if query.lasting:
            allowed = bytes([True]) * len(right)
            sets, enabled = with_exit(graph.sets, graph.enabled[: len(right)], right, len(graph.strong))
            strong = [*graph.strong, False]
            clocks = [*graph.clocks, 0]
            graph = replace(graph, sets=sets, enabled=enabled, strong=strong, clocks=clocks)
        else:
            allowed = bytes(not truth for truth in right)
        states = range(len(allowed))
        triggers = (
            (self._depths[state], state)
            for state in states
            if allowed[state] and left[state] and not (query.initially and self._depths[state])
        )
        return find_lasso(graph, triggers, allowed, self.poll)

    def _accepted_by(self, formula: Formula, right: list[bool], left: bytes, atoms: list[bytes]) -> Lasso | None:
        from dscheck.model_checking.search.automaton import Automaton
        from dscheck.model_checking.search.product import find_accepted_lasso

        automaton = Automaton(formula, self.poll)
        labels = [
            None if is_excluded else sum(truths[state] << place for place, truths in enumerate(atoms))
            for state, is_excluded in enumerate(right)
        ]
        starts = [state for state, applies in enumerate(left) if applies and not self._depths[state]]
        return find_accepted_lasso(self.record.graph, automaton, starts, labels, self.poll)

    def _first_trap(self, is_goal: list[bool], applies: bytes) -> int | None:
        """Return the first state to which the property applies and that reaches no goal and no unexpanded state."""
        graph = self.record.graph
        unexpanded = len(graph)  # One extra node stands for all of them.
        predecessors: list[list[int]] = [[] for _ in range(unexpanded + 1)]
        for state in range(unexpanded):
            if state % _POLL_INTERVAL == 0:
                self.poll()
            for target in graph.targets[graph.first[state] : graph.first[state + 1]]:
                predecessors[min(target, unexpanded)].append(state)
        escapes = [*is_goal, True]
        for state in self.record.truncated:
            escapes[state] = True
        worklist = [state for state, escaped in enumerate(escapes) if escaped]
        for state in worklist:
            for predecessor in predecessors[state]:
                if not escapes[predecessor]:
                    escapes[predecessor] = True
                    worklist.append(predecessor)
        return next((state for state in range(unexpanded) if applies[state] and not escapes[state]), None)

    def _truth_values(self, name: str, number: int) -> Iterator[bool]:
        for position in range(len(self.record.graph)):
            if position % _POLL_INTERVAL == 0:
                self.poll()
            try:
                yield bool(self.stepper.query_value(number, self.store.states[position]))
            except StepFailed as stopped:
                known = self.results.violations.get(name)
                if known is not None and known.kind != "failure":  # A property may have the name of a failure.
                    del self.results.violations[name]
                self.results.without_value(name, self.store.schedule(position), stopped.failed)
                raise _FormulaFailed from None

    def _step(self, step: int) -> ScheduledStep:
        graph = self.record.graph
        satisfied = frozenset(
            self.record.numbers.identities[obligation] for obligation in graph.sets[graph.takes[step]]
        )
        return ScheduledStep(self.record.rules[step], self.store.states[graph.targets[step]], obligations=satisfied)
