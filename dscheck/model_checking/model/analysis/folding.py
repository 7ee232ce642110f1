"""Constant folding, for vacuity warnings and for the analysis of which steps of a log are independent.

A branch that the constants disable, such as `if BUG:` with `BUG = false`, belongs to another variant of the spec
and is not reported as dead code.

Folding ignores failures: `1 / x == 1 and false` folds to false although it can fail. Code generation must preserve
them, and uses `engines.simplify`, which also needs the operators of the reference semantics from a higher layer.
"""

import operator
from collections.abc import Callable

from dscheck.model_checking.model.constants import OPERATORS
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.expressions import (
    Apply,
    Conditional,
    Connective,
    Expression,
    Let,
    Literal,
    Quantified,
)

_FOLDED: dict[str, Callable[..., Value]] = {
    **{sign: meaning for sign, meaning in OPERATORS.items() if sign not in {"/", "%"}},
    "negate": operator.neg,
    "min": min,
    "max": max,
    "length": len,
    "set": lambda *items: frozenset(items),
}


def constant_truth(expression: Expression) -> bool | None:
    """Return the truth value that a formula has in every state, or None if folding literals cannot determine it."""
    match expression:
        case Connective("implies", left, right):
            return _either(_negated(constant_truth(left)), constant_truth(right))
        case Connective("or", left, right):
            return _either(constant_truth(left), constant_truth(right))
        case Connective(_, left, right):
            return _negated(_either(_negated(constant_truth(left)), _negated(constant_truth(right))))
        case Let(_, _, body):
            return constant_truth(body)
        case Apply("not", (inner,)):
            return _negated(constant_truth(inner))
        case Quantified(kind, _, over, _) if is_empty(over):
            return kind == "forall"
        case Quantified(kind, _, _, body) if constant_truth(body) is (kind == "forall"):
            return kind == "forall"
        case Apply("in", (_, over)) if is_empty(over):
            return False
        case Apply("in", (Literal(element), over)) if isinstance(members := _value(over), frozenset):
            return element in members
        case _:
            value = _value(expression)
            return value if isinstance(value, bool) else None


def is_empty(collection: Expression) -> bool:
    """Return whether a collection is an empty literal, such as a process set of size 0."""
    return isinstance(collection, Literal) and collection.value in ((), frozenset())


def _negated(truth: bool | None) -> bool | None:
    return None if truth is None else not truth


def _either(left: bool | None, right: bool | None) -> bool | None:
    if left or right:
        return True
    return False if left is False and right is False else None


def _value(expression: Expression) -> Value:
    """Return the value of a constant expression, or None if it is not constant or is `none`."""
    match expression:
        case Literal(value):
            return value
        case Apply(name, arguments) if name in _FOLDED:
            values = [_value(argument) for argument in arguments]
            return None if any(value is None for value in values) else _FOLDED[name](*values)
        case Conditional(test, then, otherwise):
            truth = constant_truth(test)
            return None if truth is None else _value(then if truth else otherwise)
        case _:
            return None
