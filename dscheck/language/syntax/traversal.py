"""Generic traversal of syntax trees."""

from collections.abc import Callable, Iterator
from dataclasses import fields, is_dataclass, replace
from functools import cache
from operator import attrgetter
from typing import Any, cast

from dscheck.base.source import Span
from dscheck.language.syntax.expressions import (
    Binary,
    Binder,
    Call,
    Comprehension,
    Expression,
    MapComprehension,
    Name,
    NamedArgument,
    Number,
    Temporal,
    Unary,
    generators_of,
)
from dscheck.language.syntax.statements import Assign, LocalVariable

_MAX_CACHED_WALKS = 512
# Every check of a spec walks the same declarations. The cache holds each node so that its `id` stays valid.
_walk_cache: dict[int, tuple[object, list[object]]] = {}


@cache
def _field_names(kind: type) -> tuple[str, ...] | None:
    """Return the field names of a node class in reverse order, or None for any other class."""
    return tuple(field.name for field in fields(kind))[::-1] if is_dataclass(kind) and kind is not Span else None


@cache
def _parts_getter(kind: type) -> Callable[[object], object] | None:
    """Return a function for the fields of a node except its span: one value, or a tuple. Other classes have None."""
    if (names := _field_names(kind)) is None:
        return None
    parts = [name for name in reversed(names) if name != "span"]
    return attrgetter(*parts) if parts else lambda _: ()


def walk(node: object) -> Iterator[object]:
    """Iterate over `node` and its descendants in preorder, flattening tuples.

    Uses an explicit stack, so that a deeply nested spec cannot cause a RecursionError.
    """
    cached = _walk_cache.get(id(node))
    if cached is None:
        if len(_walk_cache) >= _MAX_CACHED_WALKS:
            _walk_cache.clear()
        cached = _walk_cache[id(node)] = node, _preorder(node)
    return iter(cached[1])


def _preorder(node: object) -> list[object]:
    found = []
    stack: list[Any] = [node]
    while stack:
        current = stack.pop()
        if isinstance(current, tuple):
            stack.extend(reversed(current))
        elif (parts_of := _parts_getter(current.__class__)) is not None:
            found.append(current)
            stack.append(parts_of(current))
    return found


def is_temporal(expression: Expression) -> bool:
    """Return whether an expression contains a temporal operator."""
    return any(isinstance(node, Temporal) for node in _preorder(expression))


def operands_of(operator: str, expression: Expression) -> tuple[Expression, ...]:
    """Return the `a`, `b` and `c` of `a + b + c`, or the expression itself if it has another operator."""
    if isinstance(expression, Binary) and expression.operator == operator:
        return *operands_of(operator, expression.left), *operands_of(operator, expression.right)
    return (expression,)


def assigned_outside(statement: object) -> frozenset[str]:
    """Return the variables and locals that a statement assigns and does not declare."""
    assigned = frozenset(node.root.name for node in walk(statement) if isinstance(node, Assign))
    return assigned - {node.name.name for node in walk(statement) if isinstance(node, LocalVariable)}


def copied[Node](node: Node) -> Node:
    """Return an equal tree that shares no node with `node`, for tables that are keyed by identity."""
    return substituted(node, lambda _: None)


def substituted[Node](node: Node, change: Callable[[object], object | None]) -> Node:
    """Return a copy of a tree, with a replacement for each node for which `change` returns one."""
    if (replacement := change(node)) is not None:
        return cast("Node", replacement)
    if isinstance(node, tuple):
        return cast("Node", tuple(substituted(item, change) for item in node))
    original: Any = node
    names = _field_names(original.__class__)
    if names is None:
        return node
    return cast("Node", replace(original, **{name: substituted(getattr(node, name), change) for name in names}))


def children(node: Any) -> Iterator[object]:
    """Yield the direct children of a node or tuple in source order."""
    names = _field_names(node.__class__) or ()
    for part in node if isinstance(node, tuple) else (getattr(node, name) for name in reversed(names)):
        if isinstance(part, tuple):
            yield from children(part)
        elif _field_names(part.__class__) is not None:
            yield part


def has_key(node: Call) -> bool:
    """Return whether a call has the argument `key`."""
    return any(isinstance(one, NamedArgument) and one.name.name == "key" for one in node.arguments)


def ignores_order(node: Comprehension | MapComprehension, binder: Binder) -> bool:
    """Return whether a comprehension is certain to give the same result for every order of one of its binders."""
    if isinstance(node, Comprehension):
        return node.kind == "set"
    # The last of several equal keys wins, so the keys must be distinct or the values equal.
    variables = [Name(generator.binder.name.name) for generator in generators_of(node)]
    value_follows_key = all(variable == node.key or variable not in walk(node.value) for variable in variables)
    return value_follows_key or node.key == Name(binder.name.name)


def literal_integer(node: Expression) -> int | None:
    """Return the value of `3` or `-3`, and None for any other expression."""
    match node:
        case Number(value):
            return value
        case Unary("-", Number(value)):
            return -value
    return None
