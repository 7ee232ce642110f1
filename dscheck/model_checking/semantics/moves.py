"""The order in which explorer links number the transitions of a rule."""

from collections.abc import Iterator
from itertools import groupby

from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.physical_time import CHECKING, STUCK
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.step import Binding, Transition, rule_transitions


def numbered_transitions(system: System, rule: int, state: State) -> Iterator[Transition]:
    """Yield the transitions of a rule in the order in which steps are numbered.

    Checking for timed deadlocks splits some transitions. The extra copies come last, so that a step has the same number
    with and without that check. Saved links rely on those numbers.
    """
    layout = layout_of(system)
    if STUCK.variable not in layout.base:
        yield from rule_transitions(system, rule, state)
        return
    stuck = layout.slot(STUCK.variable, ())
    postponed: list[Transition] = []
    for _, variants in groupby(rule_transitions(system, rule, state), _own_bindings):
        first, *others = sorted(variants, key=lambda step: step.successor is None or step.successor[stuck])
        postponed += others
        yield first
    yield from postponed


def _own_bindings(step: Transition) -> list[Binding]:
    return [binding for binding in step.bindings if not binding.name.startswith(CHECKING)]
