"""Replacing the initial states of a transition system."""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.model_checking.model.domains import Bool, Int, Set
from dscheck.model_checking.model.effects import Choose, Effects, If, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Failure, Literal
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System


def starting_in(system: System, states: Sequence[State]) -> System:
    """Return the system with these initial states. They single out processes, so it is no longer symmetric."""
    slots = layout_of(system).slots
    numbers = Int(0, len(states) - 1)
    chosen = Bound("start!", numbers)

    def select(low: int, high: int) -> Effects:
        if high - low > 1:
            middle = (low + high) // 2
            is_lower = Apply("<", (chosen, Literal(middle, numbers)), Bool())
            return (If(is_lower, select(low, middle), select(middle, high)),)
        return tuple(
            Write(variable.name, tuple(map(Literal, indices, variable.indices)), Literal(value, variable.domain))
            for value, (variable, indices) in zip(states[low], slots, strict=True)
        )

    over = Literal(frozenset(range(len(states))), Set(numbers))
    choice = Choose(chosen.name, over, select(0, len(states)), Failure("choice", "there is no initial state"))
    return replace(system.without_symmetry(), initial=(choice,), starts_midway=True)
