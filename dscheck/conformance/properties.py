"""Evaluation of invariants and step properties along a validated trace."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from operator import itemgetter

from dscheck.base.property_kinds import KINDS, Method
from dscheck.base.record import record
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.search.stepper import Formulas
from dscheck.model_checking.semantics.evaluate import StepFailed


@record
class PropertyViolation:
    """A property that is violated by a transition or in its target state."""

    property: Property
    before: State
    after: State


class Properties:
    """The invariants and step properties of a system."""

    def __init__(self, system: System) -> None:
        self._monitored = tuple(declared for declared in system.properties if KINDS[declared.kind].is_monitored)
        conditions = tuple(declared.condition for declared in self._monitored)
        self._stepper = GeneratedStepper(replace(system, rules=()), Formulas(steps=conditions))
        slots = layout_of(system).slots
        variables = [read_by(system, condition) for condition in conditions]
        self._read = tuple(
            _slot_getter([slot for slot, (variable, _) in enumerate(slots) if variable.name in names])
            for names in variables
        )
        self.read = frozenset[str]().union(*variables)
        self.count = len(self._monitored)
        # The variables whose changes can affect a verdict. A step property can fail even on a step without changes.
        has_step_property = any(declared.method is Method.STEPS for declared in self._monitored)
        self.watched = frozenset(variable.name for variable in system.variables) if has_step_property else self.read

    def violation(self, before: State | None, after: State) -> PropertyViolation | None:
        """Return the first property that is false or undefined.

        Args:
            before: the previous state, which satisfies the invariants; None if `after` is an initial state.
        """
        for number, (declared, read) in enumerate(zip(self._monitored, self._read, strict=True)):
            if before is None and declared.method is Method.STEPS:
                continue
            if before is not None and declared.method is Method.STATES and read(before) == read(after):
                continue
            if not self._is_true(number, after if before is None else before, after):
                return PropertyViolation(declared, after if before is None else before, after)
        return None

    def _is_true(self, number: int, before: State, after: State) -> bool:
        try:
            return self._stepper.step_holds(number, before, after)
        except StepFailed:
            return False


def _slot_getter(slots: Sequence[int]) -> Callable[[State], object]:
    return itemgetter(*slots) if slots else lambda _: ()
