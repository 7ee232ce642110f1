"""The kinds of state in which the runs of a system end, for a spec that does not declare `final`.

They come from a small search of their own, without reductions, so they are the same for every engine. Its budget counts
transitions, which makes the sample the same on every machine.
"""

import time
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from random import Random

from dscheck.base.explanation_errors import explaining
from dscheck.base.limits import Deadline, DeadlineExceeded, LimitReached, guarded
from dscheck.base.options import Limits
from dscheck.base.record import record
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.explanations.state_sample import TIMED_COST
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System, Variable
from dscheck.model_checking.search.stepper import Formulas

MAX_TRANSITIONS = 2_000
_MAX_DIVE = 200  # Steps, after which another branch gets its turn.
_TIME_BUDGET = Limits(timeout=1)  # CPU time. Only unusually slow steps reach it.
_FAULTS = {"up": "crashed", "honest": "Byzantine"}  # What it means if the variable with this role is false.
_Owner = tuple[str, int]  # A process set and an index, or an empty name for the shared variables.


@record
class EndStates:
    """The ends that were found.

    Attributes:
        kinds: a description of one state of each kind, beginning with those that take the fewest faults and steps.
            A description is empty if the system has no variables.
        complete: whether all reachable states were examined.
        omitted: the names of the variables that the descriptions leave out.
    """

    kinds: tuple[str, ...]
    complete: bool
    omitted: tuple[str, ...]


def end_states(system: System, final: Expression, max_depth: int | None, deadline: Deadline) -> EndStates:
    """Find the states that satisfy `final` and enable only faults, within `max_depth` steps, until the deadline.

    Two are of one kind if their `telling_variables` are equal up to a permutation of the processes.
    """
    sampler = _Sampler(system, final, max_depth)
    with explaining(), suppress(LimitReached, DeadlineExceeded), guarded(_TIME_BUDGET, time.process_time):
        sampler.explore(deadline)
    variables = {variable.name for variable in telling_variables(system)}
    kinds: dict[object, str] = {}
    for *_, state in sorted(sampler.ends, key=lambda end: end[:2]):
        local = _local_states(system, variables, state)
        kind = frozenset(Counter((process, text) for (process, _), text in local.items()).items())
        if kind not in kinds:
            kinds[kind] = "; ".join(_descriptions(system, local))
    omitted = tuple(variable.name for variable in _declared(system) if variable.name not in variables)
    return EndStates(tuple(kinds.values()), sampler.complete, omitted)


def telling_variables(system: System) -> list[Variable]:
    """Return the enum and Boolean variables, which tell how far a process has got, or else all variables."""
    declared = _declared(system)
    return [variable for variable in declared if isinstance(variable.domain, domains.Enum | domains.Bool)] or declared


def _declared(system: System) -> list[Variable]:
    return [one for one in system.variables if one.role in {"variable", "shared"} and not (one.ghost or one.hidden)]


class _Sampler:
    """Repeated random dives from the states that wait for expansion.

    Breadth-first search would spend the budget before any run ends, and depth-first search near a single end.

    Attributes:
        ends: each end with the numbers of faults and steps on the path to it. It is valid after an interruption.
    """

    def __init__(self, system: System, final: Expression, max_depth: int | None) -> None:
        searched = constrained(system)  # A pruned state has a self-loop, so it is no end.
        self.ends: list[tuple[int, int, State]] = []
        self.complete = False
        self._stepper = GeneratedStepper(searched, Formulas(queried=(final,)))
        self._is_fault = [rule.is_fault for rule in searched.rules]
        self._max_depth = max_depth
        self._random = Random(0)  # noqa: S311
        self._waiting: dict[State, tuple[int, int]] = {}  # The faults and steps that led to each state.
        self._expanded: set[State] = set()
        self._cost = 1 if system.timing is None else TIMED_COST
        self._spent = 0

    def explore(self, deadline: Deadline) -> None:
        starts = self._stepper.initial()[0][: MAX_TRANSITIONS + 1]  # The budget ends before the last of these.
        self._waiting = dict.fromkeys(starts, (0, 0))
        while self._waiting and self._spent < MAX_TRANSITIONS:
            choices = [next(iter(self._waiting))]  # The oldest lies near the start, where runs differ most.
            for _ in range(_MAX_DIVE):
                if not choices or self._spent >= MAX_TRANSITIONS:
                    break
                deadline.check()
                choices = self._expand(self._random.choice(choices))
        self.complete = not self._waiting and self._max_depth is None

    def _expand(self, state: State) -> list[State]:
        """Record a state if it is an end, and return the successors at which a dive may continue."""
        faults, depth = self._waiting.pop(state)
        self._expanded.add(state)
        edges = self._stepper.edges(state)
        self._spent += self._cost * max(1, len(edges))
        if all(self._is_fault[rule] for rule, *_ in edges) and self._stepper.query_value(0, state):
            self.ends.append((faults, depth, state))
        ordinary = []
        for rule, raw, _, _ in edges if depth != self._max_depth else ():
            if raw is not None and (successor := self._stepper.normalise(raw)) not in self._expanded:
                self._waiting.setdefault(successor, (faults + self._is_fault[rule], depth + 1))
                if not self._is_fault[rule]:  # Otherwise nearly every dive would use up the faults.
                    ordinary.append(successor)
        return ordinary


def _local_states(system: System, variables: set[str], state: State) -> dict[_Owner, str]:
    """Describe each process by its values of `variables`, or by its fault."""
    values: dict[_Owner, list[str]] = {}
    faulty: dict[_Owner, str] = {}
    for value, (variable, indices) in zip(state, layout_of(system).slots, strict=True):
        owner = (variable.indices[0].process, indices[0]) if indices else ("", 0)
        if variable.name in variables:
            name = variable.name.rpartition(".")[2]
            values.setdefault(owner, []).append(f"{name} = {system.value_text(value, variable.domain)}")
        elif variable.role in _FAULTS and not value:
            faulty[owner] = _FAULTS[variable.role]
    return {owner: ", ".join(texts) for owner, texts in values.items()} | faulty


def _descriptions(system: System, local: dict[_Owner, str]) -> Iterator[str]:
    """Merge the processes of a set that are in the same local state: `every Node: mode = wanting`."""
    groups: dict[tuple[str, str], list[int]] = {}
    for (process, index), text in local.items():
        groups.setdefault((process, text), []).append(index)
    for (process, text), indices in groups.items():
        if not process:
            yield text
        elif len(indices) == system.processes[process] > 1:
            yield f"every {process}: {text}"
        else:
            yield f"{', '.join(system.process_name(process, index) for index in indices)}: {text}"
