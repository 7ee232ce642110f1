"""A heuristic measure of how far a formula is from a wanted truth value.

This is the branch distance of search-based testing (Korel, 1990; Tracey et al., 1998): the distances of conjuncts add
up, a disjunction takes the smallest, and a comparison of numbers or sets depends on their difference. It only selects
what an explanation shows, and never affects a verdict.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from itertools import islice

from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Int, Set
from dscheck.model_checking.model.expressions import (
    Apply,
    Conditional,
    Connective,
    Expression,
    Invoke,
    Let,
    Quantified,
    Read,
)
from dscheck.model_checking.semantics.evaluate import EvaluationScope, StepFailed, elements, evaluate

_COMPARISONS = frozenset({"==", "!=", "<", "<=", ">", ">="})
_BUILT_IN = frozenset({"quiet", "silence"})  # Their definitions would outweigh the rest of a formula.
_NO_ELEMENT = 10.0  # An `exists` without candidates is further from true than one with a poor candidate.

UnmetPart = tuple[Expression, EvaluationScope, bool]
"""A comparison, its scope, and the value that it needs."""


def distance(formula: Expression, scope: EvaluationScope, *, wanted: bool = True) -> float:
    """Return 0 if the formula has the wanted value. Otherwise, each comparison that must change adds 0.5 to 1."""
    try:
        return _distance(formula, scope, wanted)
    except StepFailed:
        return 1.0


def _distance(formula: Expression, scope: EvaluationScope, wanted: bool) -> float:
    match formula:
        case Apply("not", (negated,)):
            return distance(negated, scope, wanted=not wanted)
        case Connective(kind, left, right):
            first = distance(left, scope, wanted=wanted != (kind == "implies"))
            return _combined((first, distance(right, scope, wanted=wanted)), needs_all=(kind == "and") == wanted)
        case Quantified(kind, name, over, body):
            parts = (distance(body, scope.bind(name, element), wanted=wanted) for element in elements(over, scope))
            return _combined(parts, needs_all=(kind == "forall") == wanted)
        case Conditional(test, then, otherwise):
            return distance(then if evaluate(test, scope) else otherwise, scope, wanted=wanted)
        case Let(name, value, body):
            return distance(body, scope.bind(name, evaluate(value, scope)), wanted=wanted)
        case Invoke(name, arguments) if name not in _BUILT_IN:
            definition = scope.system.definitions[name]
            names = [parameter for parameter, _ in definition.parameters]
            given = dict(zip(names, [evaluate(argument, scope) for argument in arguments], strict=True))
            inner = EvaluationScope(scope.system, scope.layout, scope.state, scope.old, given)
            return distance(definition.body, inner, wanted=wanted)
        case _ if evaluate(formula, scope) == wanted:
            return 0.0
        case Apply(operator, (left, right)) if operator in _COMPARISONS:
            return 1 - 1 / (2 + _gap(left, right, scope))
        case _:
            return 1.0


def _combined(parts: Iterable[float], *, needs_all: bool) -> float:
    return sum(parts) if needs_all else min(parts, default=_NO_ELEMENT)


def _gap(left: Expression, right: Expression, scope: EvaluationScope) -> float:
    """Return the difference between two numbers or sets, or infinity for other values."""
    if isinstance(left.domain, Int) and isinstance(right.domain, Int):
        return int(abs(evaluate(left, scope) - evaluate(right, scope)))
    if isinstance(left.domain, Set) and isinstance(right.domain, Set):
        return len(evaluate(left, scope) ^ evaluate(right, scope))
    return float("inf")


def unmet_parts(
    formula: Expression,
    scope: EvaluationScope,
    *,
    wanted: bool,
    is_hopeless: Callable[[UnmetPart], bool] = lambda _: False,
) -> Iterator[UnmetPart]:
    """Yield the comparisons that must change to give a formula the wanted value, each with the value that it needs.

    Only the first element that refutes a `forall` is included, and only the closest element of an `exists`.
    An element with a part that `is_hopeless` comes after all others.
    """
    if not distance(formula, scope, wanted=wanted):
        return
    parts = partial(unmet_parts, is_hopeless=is_hopeless)
    with suppress(StepFailed):
        match formula:
            case Apply("not", (negated,)):
                yield from parts(negated, scope, wanted=not wanted)
            case Connective(kind, left, right):
                if kind != "implies" or not wanted:  # Falsifying the premise is not what an implication intends.
                    yield from parts(left, scope, wanted=wanted != (kind == "implies"))
                yield from parts(right, scope, wanted=wanted)
            case Quantified(kind, name, over, body):
                scopes = [scope.bind(name, element) for element in elements(over, scope)]
                unmet = [inner for inner in scopes if distance(body, inner, wanted=wanted)]
                if (kind == "exists") == wanted:
                    unmet.sort(key=lambda inner: distance(body, inner, wanted=wanted))
                    hopeful = (inner for inner in unmet if not any(map(is_hopeless, parts(body, inner, wanted=wanted))))
                    unmet = list(islice(hopeful, 1)) or unmet
                yield from parts(body, unmet[0], wanted=wanted) if unmet else [(formula, scope, wanted)]
            case Conditional(test, then, otherwise):
                yield from parts(then if evaluate(test, scope) else otherwise, scope, wanted=wanted)
            case Let(name, value, body) if not any(isinstance(part, Read) for part in parts_of(value)):
                yield from parts(body, scope.bind(name, evaluate(value, scope)), wanted=wanted)
            case Invoke(name) if name in _BUILT_IN:
                return
            case _:
                yield formula, scope, wanted
