"""Traversal of expressions and effects, and the questions that their syntax alone answers."""

from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from functools import cache
from typing import Any, get_args

from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, LetIn, Require
from dscheck.model_checking.model.expressions import Bound, Collected, Connective, Expression, Let, Literal, Quantified
from dscheck.model_checking.model.system import Definition, Parameter, Property, Rule

# What can be traversed. A None stands for an absent optional part.
Tree = Expression | Effect | Rule | Parameter | Property | Definition | tuple["Tree", ...] | None

EXPRESSION_CLASSES = frozenset(get_args(Expression))
_BINDERS = (Quantified, Collected, Let)
_NO_NAMES = frozenset[str]()
# Fairness obligations are skipped because they are evaluated only to label transitions, and an
# `original` condition only to explain them.
_SKIPPED_FIELDS = frozenset(
    {"domain", "span", "failure", "mark", "obligations", "original", "declared_guard", "deadline_test", "when"}
)


@cache
def inner_fields(kind: type) -> tuple[str, ...]:
    """Return the fields of a class that can contain expressions, in the order of their declaration."""
    if kind in (Literal, Bound) or not is_dataclass(kind):
        return ()
    return tuple(one.name for one in fields(kind) if one.name not in _SKIPPED_FIELDS and one.type not in (str, bool))


def children_of(whole: Expression | Effect) -> list[Expression]:
    """Return the direct subexpressions of a node. The nested blocks of an effect are not included."""
    kind: type = type(whole)
    children: list[Expression] = []
    for name in inner_fields(kind):
        value = getattr(whole, name)
        parts = value if type(value) is tuple else (value,)
        if parts and type(parts[0]) in EXPRESSION_CLASSES:  # A tuple holds either expressions or effects.
            children += parts
    return children


def parts_of(tree: Tree) -> list[Expression]:
    """Return all expressions in a tree in preorder. The bodies of invoked definitions are not included."""
    result: list[Expression] = []
    stack: list[Any] = [tree]
    while stack:
        node = stack.pop()
        kind = node.__class__
        if kind is tuple:
            stack += reversed(node)
            continue
        if kind in EXPRESSION_CLASSES:
            result.append(node)
        for name in reversed(inner_fields(kind)):
            stack.append(getattr(node, name))
    return result


def effects_in(effects: Effects) -> Iterator[Effect]:
    """Yield the effects and all effects in their nested blocks, in preorder."""
    for effect in effects:
        yield effect
        match effect:
            case If(_, then, otherwise):
                yield from effects_in((*then, *otherwise))
            case ForEach(_, _, body) | Choose(_, _, body) | LetIn(_, _, body):
                yield from effects_in(body)


def conjuncts(expression: Expression) -> list[Expression]:
    """Return the operands of a nested conjunction."""
    return operands("and", expression)


def operands(kind: str, expression: Expression) -> list[Expression]:
    """Flatten nested `and` or `or`. Both are associative, including their short-circuit behaviour."""
    match expression:
        case Connective(inner, left, right) if inner == kind:
            return [*operands(kind, left), *operands(kind, right)]
        case _:
            return [expression]


def mentions(expression: Expression, name: str) -> bool:
    """Return whether the bound variable `name` occurs in the expression, free or not."""
    return any(isinstance(part, Bound) and part.name == name for part in parts_of(expression))


def free_names(expression: Expression) -> frozenset[str]:
    """Return the names that an expression mentions and does not bind."""
    if isinstance(expression, Bound):
        return frozenset({expression.name})
    names = map(free_names, children_of(expression))
    if isinstance(expression, _BINDERS):
        # The first child is the collection or the value, which is outside the scope of the name.
        return next(names) | (_NO_NAMES.union(*names) - {expression.name})
    return _NO_NAMES.union(*names)


def has_requirement(effects: Effects) -> bool:
    """Return whether the effects contain a `Require`, which can disable the step."""
    return any(isinstance(effect, Require) for effect in effects_in(effects))


def has_probabilistic_choice(effects: Effects) -> bool:
    """Return whether the effects contain a probabilistic choice."""
    return any(isinstance(effect, Choose) and effect.weight is not None for effect in effects_in(effects))


def splits(effects: Effects) -> bool:
    """Return whether the effects can have several outcomes or none."""
    return any(isinstance(effect, Choose | Require) for effect in effects_in(effects))
