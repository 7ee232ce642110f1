"""Evaluates the safety properties of a system on one step, with the reference semantics."""

from collections.abc import Callable
from typing import Any

from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of


def keeps_all(system: System) -> Callable[[State | None, State], bool]:
    """Return whether a step and its successor state satisfy all properties."""

    def true(condition: Any, before: State, after: State) -> bool:
        try:
            return bool(evaluate(condition, scope_of(system, after, before)))
        except StepFailed:
            return False

    def keeps(before: State | None, after: State) -> bool:
        return all(
            true(prop.condition, after if before is None else before, after)
            for prop in system.properties
            if prop.kind == "invariant" or (prop.kind == "step" and before is not None)
        )

    return keeps
