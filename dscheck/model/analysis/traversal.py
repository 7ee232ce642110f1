"""Traversal of expressions and effects, and the questions that their syntax alone answers."""

from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from functools import cache
from typing import Any, get_args

from dscheck.model.effects import Choose, Effect, Effects, ForEach, If, LetIn, Require
from dscheck.model.expressions import Bound, Collected, Connective, Expression, Let, Literal, Quantified
from dscheck.model.system import Definition, Parameter, Property, Rule

# What can be traversed. A None stands for an absent optional part.
Tree = Expression | Effect | Rule | Parameter | Property | Definition | tuple["Tree", ...] | None

EXPRESSION_CLASSES = frozenset(get_args(Expression))
# Fairness obligations are skipped because they are evaluated only to label transitions.
_SKIPPED_FIELDS = frozenset({"domain", "span", "failure", "obligations"})


@cache
def inner_fields(kind: type) -> tuple[str, ...]:
    """Return the fields of a class that can contain expressions, in the order of their declaration."""
    if kind in (Literal, Bound) or not is_dataclass(kind):
        return ()
    return tuple(field.name for field in fields(kind) if field.name not in _SKIPPED_FIELDS)


def children_of(whole: Expression | Effect) -> Iterator[Expression]:
    """Yield the direct subexpressions of a node. The nested blocks of an effect are not included."""
    kind: type = type(whole)
    for name in inner_fields(kind):
        value = getattr(whole, name)
        for child in value if type(value) is tuple else (value,):
            if type(child) in EXPRESSION_CLASSES:
                yield child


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
    names = [free_names(child) for child in children_of(expression)]
    if isinstance(expression, Quantified | Collected | Let):
        # The first child is the collection or the value, which is outside the scope of the name.
        names[1:] = [inner - {expression.name} for inner in names[1:]]
    return frozenset[str]().union(*names)


def has_requirement(effects: Effects) -> bool:
    """Return whether the effects contain a `Require`, which can disable the step."""
    return any(isinstance(effect, Require) for effect in effects_in(effects))


def has_probabilistic_choice(effects: Effects) -> bool:
    """Return whether the effects contain a probabilistic choice."""
    return any(isinstance(effect, Choose) and effect.weight is not None for effect in effects_in(effects))


def splits(effects: Effects) -> bool:
    """Return whether the effects can have several outcomes or none."""
    return any(isinstance(effect, Choose | Require) for effect in effects_in(effects))
