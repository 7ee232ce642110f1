"""Splits the paths through a body into those that run a certain effect and those that do not.

Fairness and the status of a fault belong to a rule, but may depend on what its body does. Such a rule is replaced by
the two parts. Every path that completes is in exactly one of them.
"""

from collections.abc import Callable
from dataclasses import replace

from dscheck.model_checking.model.analysis.intervals import max_elements
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.domains import Int, List
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, LetIn, Require
from dscheck.model_checking.model.expressions import Apply, Failure, Literal
from dscheck.model_checking.model.lowering.context import BOOL, FALSE
from dscheck.model_checking.model.lowering.formulas.failure_conditions import as_list, item_at
from dscheck.model_checking.model.lowering.scope import internal

Selector = Callable[[Effect], bool]
NO_PATH: Effects = (Require(FALSE),)


def always_runs(effects: Effects, is_target: Selector) -> bool:
    """Return whether the structure of a body shows that every completing path runs a target."""

    def runs(effect: Effect) -> bool:
        match effect:
            case _ if is_target(effect):
                return True
            case If(_, then, otherwise):
                return always_runs(then, is_target) and always_runs(otherwise, is_target)
            case Choose(_, _, body) | LetIn(_, _, body):
                return always_runs(body, is_target)
            case _:
                return False

    return any(map(runs, effects))


def avoiding(effects: Effects, is_target: Selector) -> Effects:
    """Restrict a body to the paths that run no target."""
    return map_effects(effects, lambda effect: NO_PATH if is_target(effect) else None)


def reaching(effects: Effects, is_target: Selector) -> Effects:
    """Restrict a body to the paths that run a target. The names that its statements bind must be distinct."""
    if always_runs(effects, is_target):
        return effects
    for position, effect in enumerate(effects):
        if not any(map(is_target, effects_in((effect,)))):
            continue
        before, rest = effects[:position], effects[position + 1 :]
        match effect:
            case If(_, then, otherwise):
                yes, no = (reaching((*block, *rest), is_target) for block in (then, otherwise))
                return (*before, replace(effect, then=yes, otherwise=no))
            case Choose(_, _, body) | LetIn(_, _, body):
                return (*before, replace(effect, body=reaching((*body, *rest), is_target)))
            case ForEach():
                return (*before, _reaching_in_loop(effect, rest, is_target))
    return NO_PATH


def _reaching_in_loop(loop: ForEach, rest: Effects, is_target: Selector) -> Effect:
    """Guess the first iteration that runs a target. The guess -1 leaves that to the effects after the loop."""
    elements = as_list(loop.over)
    size = max_elements(elements.domain)
    items = internal(f"items of {loop.name}", elements.domain)
    first = internal(f"first of {loop.name}!", Int(-1, size))
    current = internal(f"position of {loop.name}", Int(0, size))
    positions = Apply("positions", (items,), List(current.domain, size))
    none = Literal(-1, Int(-1, -1))
    guesses = Apply(
        "concatenate", (Apply("list", (none,), List(none.domain, 1)), positions), List(first.domain, size + 1)
    )
    from_first = If(Apply("==", (current, first), BOOL), reaching(loop.body, is_target), loop.body)
    iteration = If(Apply("<", (current, first), BOOL), avoiding(loop.body, is_target), (from_first,))
    inside = (ForEach(current.name, positions, (LetIn(loop.name, item_at(items, current), (iteration,)),)), *rest)
    after = (*avoiding((loop,), is_target), *reaching(rest, is_target))
    guessed = If(Apply("==", (first, none), BOOL), after, inside)
    return LetIn(items.name, elements, (Choose(first.name, guesses, (guessed,), Failure("choice", "no iteration")),))
