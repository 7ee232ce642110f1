"""Seeded random runs, from which the reductions make the guesses that a search then checks."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from itertools import compress, count
from random import Random

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.effort import report_effort
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Coverage
from dscheck.model_checking.search.stepper import Formulas

Visit = tuple[State, list[tuple[int, State]]]  # a state, and the rule and successor of each step that does not fail

_DELIVERY_WEIGHT = 8  # Otherwise timeouts and faults end most runs before the protocol gets anywhere.


class Sampler:
    """The random runs of one system without clocks. They are the same in every engine."""

    def __init__(self, system: System) -> None:
        """Raise `Refused` if there is no initial state."""
        self._rules = system.rules
        self._stepper = GeneratedStepper(replace(system, properties=()), Formulas())
        self._random = Random(0)  # noqa: S311
        self._successors: dict[int, list[State]] = defaultdict(list)  # by rule
        self._initial = self._stepper.initial()[0]
        if not self._initial:
            raise Refused("there is no initial state")

    def run(self, start: State | None = None) -> Iterator[Visit]:
        """Yield the states of a run from `start` or an initial state. Each run prefers other rules."""
        random = self._random
        state = random.choice(self._initial) if start is None else start
        weights = [
            random.uniform(0.01, 1) ** 3 * (_DELIVERY_WEIGHT if rule.kind == "arrival" and not rule.torn else 1)
            for rule in self._rules
        ]
        steps = self._steps(state)
        while True:
            for rule, after in steps:
                self._successors[rule].append(after)
            yield state, steps
            if not steps:
                return
            ((_, successor),) = random.choices(steps, [weights[rule] for rule, _ in steps])
            if successor != state:  # Most deliveries of persistent messages change nothing.
                state = successor
                steps = self._steps(state)

    def _steps(self, state: State) -> list[tuple[int, State]]:
        steps = [(rule, after) for rule, after, _, _ in self._stepper.edges(state) if after is not None]
        report_effort(len(steps))
        return steps

    def after_rare_step(self) -> State | None:
        """Return a state that a seldom enabled rule has led to, if any. Runs from there reach the later phases."""
        groups = list(self._successors.values())
        if not groups:
            return None
        (group,) = self._random.choices(groups, [1 / len(group) for group in groups])
        return self._random.choice(group)

    def coverage(self) -> Coverage:
        """Return the rules and branches of all steps so far."""
        return Coverage(frozenset(self._successors), frozenset(compress(count(), self._stepper.branches_taken())))
