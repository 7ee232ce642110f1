"""Takes the steps of a run of a variant in the system itself, whose zones differ; see `model/clock_variants.py`."""

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.physical_time import CHECKING, LIVENESS_FLAG, STUCK
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Loop, Violation
from dscheck.model_checking.semantics.moves import numbered_transitions
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.replay import Run, Schedule, ScheduledStep, replay, replay_from
from dscheck.model_checking.semantics.step import Transition, initial_states

_MAX_REPEATED_STEPS = 2_000  # of a cycle, until its zones recur


class _NoSuchRun(Exception):
    """The system cannot follow the variant."""


def translated_runs(system: System, variant: System, schedule: Schedule) -> Iterator[Schedule]:
    """Yield the runs of the system with the same steps. Its initial states may differ in their zones alone."""
    if variant is system or schedule.initial is None:
        yield schedule
        return
    run = replay(variant, schedule)
    for initial in _initial_states_like(system, variant, run):
        with suppress(_NoSuchRun):
            steps = _follow(system, initial, run.steps, with_checks=True)
            yield Schedule(normalise(layout_of(system), initial), tuple(steps))


def runs_with_same_steps(system: System, bounded: System, schedule: Schedule) -> Iterator[Schedule]:
    """Like `translated_runs`, for a variant with lower constants or budgets, which may lack variables and rules."""
    if schedule.initial is None:
        yield schedule
        return
    run = replay(bounded, schedule)
    numbers = {key: number for number, key in enumerate(_rule_keys(system))}
    keys = list(_rule_keys(bounded))
    steps = [replace(step, rule=numbers[keys[step.rule]]) for step in run.steps if keys[step.rule] in numbers]
    for initial in _closest_initial_states(system, bounded, run.states[0]):
        with suppress(_NoSuchRun):
            followed = tuple(_follow(system, initial, steps, with_checks=True))
            yield Schedule(normalise(layout_of(system), initial), followed)


def _rule_keys(system: System) -> Iterator[object]:
    """Yield what identifies each rule, whichever rules for faults come before it."""
    seen: Counter[object] = Counter()
    for rule in system.rules:
        key = rule.name, rule.kind, rule.process, rule.torn, rule.fault_variant, rule.forges
        seen[key] += 1
        yield key, seen[key]


def _closest_initial_states(system: System, bounded: System, start: State) -> list[State]:
    """Return the initial states that differ from `start` in the fewest variables, apart from the zones."""
    slots = zip(layout_of(bounded).slots, start, strict=True)
    wanted = {(variable.name, indices): value for (variable, indices), value in slots if variable.role != "time"}
    places = [(variable.name, indices) for variable, indices in layout_of(system).slots]
    differences = {
        state: sum(wanted.get(place, value) != value for place, value in zip(places, state, strict=True))
        for state in initial_states(system)[0]
    }
    fewest = min(differences.values(), default=0)
    return [state for state, number in differences.items() if number == fewest]


def translated_violations(system: System, variant: System, violation: Violation) -> Iterator[Violation]:
    """Like `translated_runs`. The cycle of a lasso is repeated until it closes."""
    if variant is system or violation.loop is None:
        yield from (replace(violation, schedule=one) for one in translated_runs(system, variant, violation.schedule))
        return
    loop = violation.loop
    run = replay(variant, violation.schedule)
    # Each round starts from a normalised state, so that its steps have the same logical timestamps.
    start = normalise(layout_of(variant), run.states[loop.begins])
    cycle = replay_from(variant, start, violation.schedule.steps[loop.begins :]).steps
    triggered_at = len(_own_steps(system, run.steps[: loop.triggered_at]))
    for initial in _initial_states_like(system, variant, run):
        with suppress(_NoSuchRun):
            schedule, begins = _lasso(system, initial, run.steps[: loop.begins], cycle)
            yield replace(violation, schedule=schedule, loop=Loop(loop.instance, triggered_at, begins))


def _lasso(
    system: System, initial: State, stem: Sequence[Transition], cycle: Sequence[Transition]
) -> tuple[Schedule, int]:
    """Return a lasso, and the number of steps before its cycle."""
    first = normalise(layout_of(system), initial)
    steps = list(_follow(system, initial, stem, with_checks=False))
    round_starts: dict[State | None, int] = {}
    while (state := steps[-1].successor if steps else first) not in round_starts:
        if len(steps) > len(stem) + _MAX_REPEATED_STEPS:
            raise _NoSuchRun
        round_starts[state] = len(steps)
        steps += _follow(system, state, cycle, with_checks=False)
    return Schedule(first, tuple(steps)), round_starts[state]


def _initial_states_like(system: System, variant: System, run: Run) -> list[State]:
    flags = STUCK.variable, LIVENESS_FLAG

    def without_zone(of: System, state: State) -> list[Value]:
        slots = zip(layout_of(of).slots, state, strict=True)
        return [value for (variable, _), value in slots if variable.role != "time" or variable.name.startswith(flags)]

    wanted = without_zone(variant, run.states[0])
    return [state for state in dict.fromkeys(initial_states(system)[0]) if without_zone(system, state) == wanted]


def _own_steps(system: System, steps: Sequence[Transition]) -> list[Transition]:
    return [step for step in steps if step.rule < len(system.rules)]


def _follow(
    system: System, state: State | None, steps: Sequence[Transition], *, with_checks: bool
) -> Iterator[ScheduledStep]:
    """Yield the steps with the same choices. `with_checks` includes those that only evaluate `step` and `final`."""

    def choices(step: Transition) -> list[Value]:
        return [one.value for one in step.bindings if with_checks or not one.name.startswith(CHECKING)]

    for wanted in _own_steps(system, steps):
        assert state is not None, "only the last step fails"
        possible = numbered_transitions(system, wanted.rule, state)
        taken = next((step for step in possible if choices(step) == choices(wanted)), None)
        if taken is None or (taken.failed is None) != (wanted.failed is None):
            raise _NoSuchRun
        state = taken.successor
        # In a larger zone, comparisons that are impossible in real time may lead to the same successor.
        successor = state and normalise(layout_of(system), state)
        yield ScheduledStep(taken.rule, successor, failed=taken.failed, bindings=taken.bindings)
