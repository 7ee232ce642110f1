"""Finds a witness by random runs, for a goal that a proof has left and that lies too deep for breadth-first search."""

from collections import deque
from dataclasses import replace
from itertools import islice

from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.native.walks import walks
from dscheck.model_checking.engines.thresholds import WITNESS_BATCHES, WITNESS_TRIES
from dscheck.model_checking.explanations.shortening import Shrinker
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.model.lowering.context import negation
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.search.stepper import Formulas
from dscheck.model_checking.semantics.replay import Schedule, ScheduledStep, replay
from dscheck.model_checking.verdicts.timed_runs import shows_in_real_time


def witness_of_walks(system: System, goal: Property, depth: int, memory: int) -> Schedule | None:
    """Return a shortened random run to a goal that is possible in real time. The goal's formula must not fail.

    Raises:
        Refused: The native interpreter is unavailable or has reached a limit.
    """
    if system.tallies:  # Shortening compiles the steps to Python, which can take minutes for a timed quorum.
        return None
    denial = replace(system, properties=(Property(goal.name, "invariant", negation(goal.condition)),))
    initial, _ = InterpreterStepper(denial, Formulas()).initial()
    batches = islice(walks(denial, initial, depth, 0, FAILURES, memory), WITNESS_BATCHES)
    shrinker = None
    for states in islice((states for _, states in batches if states), WITNESS_TRIES):
        shrinker = shrinker or Shrinker(denial)
        (shortest,) = deque(shrinker.shrink(states, (goal.name, "")), maxlen=1)
        normalise = shrinker.stepper.normalise
        steps = (ScheduledStep(step.rule, step.successor and normalise(step.successor)) for step in shortest.steps)
        schedule = Schedule(states[0], tuple(steps))
        if shows_in_real_time(system, replay(system, schedule)):
            return schedule
    return None
