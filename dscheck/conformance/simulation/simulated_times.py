"""Timestamps for a run of a spec whose durations have units. Each step happens as early as the whole run allows."""

from collections import deque
from collections.abc import Sequence
from fractions import Fraction
from math import floor
from typing import cast

from dscheck.base.time_units import RESOLUTIONS, UNITS
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import Transition, rule_transitions
from dscheck.model_checking.timing.runs.constraints import RunConstraints
from dscheck.model_checking.timing.runs.history import TimedRun, timed_run
from dscheck.model_checking.timing.runs.times import MAX_ROUNDED_STEPS, times_of
from dscheck.traces.logs.syntax.times.timestamps import TimeUnit

_START = 1_767_225_600 * UNITS["s"]  # 2026-01-01 in Unix time. A date shows its unit, whereas a small number does not.


def timestamps(system: System, initial: State, steps: Sequence[Transition]) -> tuple[TimeUnit, list[int]]:
    """Return a unit, and the Unix time of each step in it."""
    run = timed_run(system, Run(initial, tuple(_with_timing(system, initial, steps))))
    times = [time * UNITS[run.timing.durations.unit] for time in _real_times(run)[1:]]
    unit = next((unit for unit in RESOLUTIONS if all(time % UNITS[unit] == 0 for time in times)), "ns")
    return cast("TimeUnit", unit), [floor(_START + time) // UNITS[unit] for time in times]


def _with_timing(system: System, state: State, steps: Sequence[Transition]) -> list[Transition]:
    """Repeat compiled steps in the reference semantics, which also says what they do to deadlines."""
    result = []
    for step in steps:
        values = [binding.value for binding in step.bindings]
        parameters = tuple(values[: len(system.rules[step.rule].parameters)])
        candidates = rule_transitions(system, step.rule, state, given=parameters)
        result.append(next(one for one in candidates if [binding.value for binding in one.bindings] == values))
        assert step.successor is not None
        state = step.successor
    return result


def _real_times(run: TimedRun) -> Sequence[Fraction]:
    """Prefer one drifting clock per process. A long or impossible run lets each timer drift separately."""
    is_worth_solving = bool(run.timing.durations.drift) and run.last <= MAX_ROUNDED_STEPS
    if is_worth_solving and (exact := times_of([run])):
        return exact.real
    return _earliest(RunConstraints(run))


def _earliest(constraints: RunConstraints) -> list[Fraction]:
    """Return the least solution of the difference constraints, by the algorithm of Bellman and Ford.

    The zones of the run have shown that there is one. Instants are added in order, so corrections stay local.
    """
    run = constraints.run
    # `(other, gap)` in `gaps[instant]` means `times[other] >= times[instant] + gap`.
    gaps: list[list[tuple[int, Fraction]]] = [[(at + 1, Fraction(0))] for at in range(run.last)] + [[]]
    for limit in constraints.limits:
        drift = run.drift(limit.countdown.clock)
        if limit.side == "low":
            gaps[limit.countdown.start].append((limit.end, limit.amount / (1 + drift)))
        else:
            gaps[limit.end].append((limit.countdown.start, -limit.amount / (1 - drift)))
    times = [Fraction(0)] * len(gaps)
    for newest in range(len(gaps)):
        changed = deque([newest])
        while changed:
            instant = changed.popleft()
            for other, gap in gaps[instant]:
                if times[other] < times[instant] + gap:
                    times[other] = times[instant] + gap
                    if other <= newest:
                        changed.append(other)
    return times
