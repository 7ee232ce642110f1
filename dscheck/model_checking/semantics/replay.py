"""Confirms the executions that engines report by replaying them in the reference semantics.

An engine reports the rule and the normalised successor of each step, and replay finds a matching transition.
Timestamps are not normalised during replay, so users see clocks that only increase. An execution that cannot be
replayed is an internal error, never a verdict.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.record import record
from dscheck.model_checking.model.domains import holds_stamps
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import Failed
from dscheck.model_checking.semantics.fairness import Identity, identity, obligations_of
from dscheck.model_checking.semantics.normalise import floors_of, normalise
from dscheck.model_checking.semantics.step import Binding, Transition, initial_states, rule_transitions


class ScheduledStep(NamedTuple):
    """One step of an execution, as an engine reports it.

    Attributes:
        rule: An index into `System.rules`.
        successor: The normalised next state, or None if the step failed.
        counts: The increments of `System.counters`, or None if they are irrelevant.
        obligations: The fairness obligations that the step takes, in normalised form, or None if they are irrelevant.
        bindings: The parameters and choices, or None if any will do that have this outcome.
    """

    rule: int
    successor: State | None
    counts: tuple[int, ...] | None = None
    failed: Failed | None = None
    obligations: frozenset[Identity] | None = None
    bindings: tuple[Binding, ...] | None = None


@record
class Schedule:
    """An execution as an engine reports it. `initial` is normalised, or None if initialisation failed."""

    initial: State | None
    steps: tuple[ScheduledStep, ...] = ()


@record
class Run:
    """A confirmed execution, with unnormalised states.

    Attributes:
        initial: The first state, or None if initialisation failed.
        steps: The transitions. Only the last one can be a failure.
    """

    initial: State | None
    steps: tuple[Transition, ...]

    @property
    def states(self) -> tuple[State, ...]:
        """The visited states, starting with the initial one. A failed step adds none."""
        later = tuple(step.successor for step in self.steps if step.successor is not None)
        return later if self.initial is None else (self.initial, *later)


def replay(system: System, schedule: Schedule, last: Callable[[State, State], bool] | None = None) -> Run:
    """Replay a schedule in the reference semantics.

    If `last` is given, the states before and after the last step must satisfy it. This selects the transition
    that violates a step property.

    Raises:
        NotConfirmed: The system has no such execution.
    """
    layout = layout_of(system)
    if schedule.initial is None:
        return Run(None, ())
    starts = (raw for raw in initial_states(system)[0] if normalise(layout, raw) == schedule.initial)
    initial = next(starts, None)
    if initial is None:
        raise NotConfirmed("no such initial state")
    return replay_from(system, initial, schedule.steps, last)


def replay_from(
    system: System,
    initial: State,
    scheduled: Sequence[ScheduledStep],
    last: Callable[[State, State], bool] | None = None,
) -> Run:
    """Like `replay`, from any state."""
    state = initial
    steps: list[Transition] = []
    for number, wanted in enumerate(scheduled, start=1):
        final_query = last if number == len(scheduled) else None
        for transition in rule_transitions(system, wanted.rule, state):
            if _confirms(system, state, transition, wanted) and (
                final_query is None or (transition.successor is not None and final_query(state, transition.successor))
            ):
                break
        else:
            raise NotConfirmed(f"step {number}, {system.rules[wanted.rule].name}, cannot be taken as reported")
        steps.append(transition)
        if transition.successor is None:
            if number < len(scheduled):
                raise NotConfirmed(f"step {number} failed, so nothing can follow it")
            break
        state = transition.successor
    return Run(initial, tuple(steps))


def _confirms(system: System, state: State, transition: Transition, wanted: ScheduledStep) -> bool:
    if wanted.bindings is not None and _unstamped(transition.bindings) != _unstamped(wanted.bindings):
        return False
    if transition.failed is not None or wanted.failed is not None:
        return (
            transition.failed is not None
            and wanted.failed is not None
            and transition.failed.failure == wanted.failed.failure
        )
    if wanted.counts and transition.weights(system) != wanted.counts:
        return False
    if wanted.obligations is not None and _takes(system, state, transition) != wanted.obligations:
        return False
    return transition.successor is not None and normalise(layout_of(system), transition.successor) == wanted.successor


def _unstamped(bindings: Sequence[Binding]) -> list[Binding]:
    """Omit the values with logical timestamps, which grow with each round of a cycle. The successor shows them."""
    return [one for one in bindings if not holds_stamps(one.domain)]


def _takes(system: System, state: State, transition: Transition) -> frozenset[Identity]:
    obligations = system.obligations
    numbers = {obligation: number for number, obligation in enumerate(obligations)}
    floors = floors_of(layout_of(system), state)
    taken = obligations_of(system, state, transition, numbers)
    return frozenset(identity(obligations, keyed, floors) for keyed in taken)
