"""Splits a false formula into the parts that each make it false, such as one for each node that still waits."""

from collections.abc import Iterator
from typing import NamedTuple

from dscheck.model_checking.model.expressions import Apply, Conditional, Connective, Expression, Let, Quantified
from dscheck.model_checking.semantics.evaluate import EvaluationScope, StepFailed, elements, evaluate
from dscheck.model_checking.semantics.explaining.data_flow import slots_read


class Conjunct(NamedTuple):
    """A part of a formula that has the wrong value. The formula cannot become true until one of the `slots` changes."""

    formula: Expression
    scope: EvaluationScope
    slots: frozenset[int]


def false_conjuncts(formula: Expression, scope: EvaluationScope) -> list[Conjunct]:
    """Return the false conjuncts of a formula. There are none if it is true, and one if it has no value."""
    try:
        return list(_unmet(formula, scope, frozenset(), wanted=True))
    except StepFailed:
        return [Conjunct(formula, scope, slots_read(formula, scope))]


def _unmet(formula: Expression, scope: EvaluationScope, context: frozenset[int], *, wanted: bool) -> Iterator[Conjunct]:
    """Yield the conjuncts that lack their value. `context` has the slots that select this part of the formula."""
    if evaluate(formula, scope) == wanted:
        return
    match formula:
        case Apply("not", (negated,)):
            yield from _unmet(negated, scope, context, wanted=not wanted)
        case Connective("and", left, right) if wanted:
            yield from _unmet(left, scope, context, wanted=True)
            yield from _unmet(right, scope, context, wanted=True)
        case Connective("implies", premise, conclusion) if wanted:
            yield from _unmet(conclusion, scope, context | slots_read(premise, scope), wanted=True)
        case Quantified(kind, name, over, body) if (kind == "forall") == wanted:
            context |= slots_read(over, scope)
            for element in elements(over, scope):
                yield from _unmet(body, scope.bind(name, element), context, wanted=wanted)
        case Conditional(test, then, otherwise):
            branch = then if evaluate(test, scope) else otherwise
            yield from _unmet(branch, scope, context | slots_read(test, scope), wanted=wanted)
        case Let(name, value, body):
            inner = scope.bind(name, evaluate(value, scope))
            yield from _unmet(body, inner, context | slots_read(value, scope), wanted=wanted)
        case _:
            yield Conjunct(formula, scope, context | slots_read(formula, scope))
