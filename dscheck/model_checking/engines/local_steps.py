"""The steps of one process in isolation, which the static analyses of the reductions explore.

An analysis tries the same inputs in thousands of local states, so it prepares them once, as a batch. An outcome lists
only what changes. Few are distinct, and an analysis does most of its work once for each of those.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import cache
from itertools import compress
from operator import ne
from typing import NamedTuple

from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.search.stepper import Formulas

Local = tuple[Value, ...]  # The values of some slots, usually those of a process's own variables.
Patch = tuple[tuple[int, Value], ...]  # Slots with their values.


class Input(NamedTuple):
    """The indices of the rules to run, and what the environment shows or delivers to them."""

    rules: tuple[int, ...]
    patch: Patch


class LocalStep(NamedTuple):
    """One path through a rule.

    Attributes:
        changes: The slots that get another value, in order. None if the step fails.
        counts: The increments of the counters. Empty if all are zero.
    """

    rule: int
    changes: Patch | None
    counts: tuple[int, ...]


class Outcome:
    """The steps for one input, and the sorted branches that they take. It hashes by identity, which is fast."""

    __slots__ = ("branches", "steps")

    def __init__(self, steps: tuple[LocalStep, ...], branches: tuple[int, ...]) -> None:
        self.steps = steps
        self.branches = branches


Batch = Callable[[Local], Sequence[Outcome]]  # Returns the outcome of each of its inputs in a local state.


class LocalStepper:
    """Runs local steps in generated Python. `engines.native.local_steps` gives the same outcomes faster."""

    def __init__(self, system: System, blank: State) -> None:
        """Prepare the rules of a system. `blank` has the values of the slots that a batch does not set."""
        rules = (
            restricted(rule, range(system.processes[rule.process])) if rule.process else rule for rule in system.rules
        )
        self._system = replace(system, rules=tuple(rules), properties=())
        self._blank = blank
        self._stepper = cache(self._new_stepper)
        self._outcome = cache(Outcome)

    def batch(self, process: int, slots: Sequence[int], inputs: Sequence[Input]) -> Batch:
        """Prepare inputs for the process with this index in its set. A local state has the values of `slots`."""

        def outcomes(local: Local) -> list[Outcome]:
            state = patched(self._blank, tuple(zip(slots, local, strict=True)))
            return [self._take(process, rules, patched(state, patch)) for rules, patch in inputs]

        return outcomes

    def _new_stepper(self, process: int, rules: tuple[int, ...]) -> GeneratedStepper:
        own = tuple(restricted(self._system.rules[rule], [process]) for rule in rules)
        return GeneratedStepper(replace(self._system, rules=own), Formulas())

    def _take(self, process: int, rules: tuple[int, ...], state: State) -> Outcome:
        stepper = self._stepper(process, rules)
        stepper.forget_branches()
        steps = []
        for rule, after, counts, _ in stepper.edges(state):
            if after is None:
                steps.append(LocalStep(rules[rule], None, ()))
            else:
                changes = tuple(compress(enumerate(after), map(ne, state, after)))
                steps.append(LocalStep(rules[rule], changes, tuple(counts) if counts and any(counts) else ()))
        taken = stepper.branches_taken()
        return self._outcome(tuple(steps), tuple(compress(range(len(taken)), taken)))


LocalStepperFactory = Callable[[System, State], LocalStepper]


def patched(values: tuple[Value, ...], patch: Patch) -> tuple[Value, ...]:
    """Return the values with those at some indices replaced."""
    result = list(values)
    for index, value in patch:
        result[index] = value
    return tuple(result)


def restricted(rule: Rule, processes: Iterable[int]) -> Rule:
    """Return the rule of a process set for exactly these of its members, without fairness."""
    first, *rest = rule.parameters
    members = Literal(frozenset(processes), first.over.domain)
    return replace(rule, parameters=(replace(first, over=members), *rest), obligations=())
