"""Which nodes of the syntax tree lie beneath this one?"""

from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from functools import cache
from typing import Any

from dscheck.source import Span

_MOST_WALKED = 512
# By identity, with the node to keep that alive: each check of a spec asks about the same declarations again.
_walked: dict[int, tuple[object, list[object]]] = {}


@cache
def _field_names(kind: type) -> tuple[str, ...] | None:
    """The fields of a class of nodes, the last first; None for what is no node."""
    return tuple(field.name for field in fields(kind))[::-1] if is_dataclass(kind) and kind is not Span else None


def walk(node: object) -> Iterator[object]:
    """Every node beneath `node` and itself, in the order of the text; tuples are opened.

    An explicit stack, because a deeply nested spec must not end in a recursion error here.
    """
    known = _walked.get(id(node))
    if known is None:
        if len(_walked) >= _MOST_WALKED:
            _walked.clear()
        known = _walked[id(node)] = node, list(_beneath(node))
    return iter(known[1])


def _beneath(node: object) -> Iterator[object]:
    stack: list[Any] = [node]
    while stack:
        current = stack.pop()
        if isinstance(current, tuple):
            stack.extend(reversed(current))
        elif (names := _field_names(current.__class__)) is not None:
            yield current
            stack.extend([getattr(current, name) for name in names])


def children(node: Any) -> Iterator[object]:
    """The nodes directly beneath a node, or in a tuple, in the order of the text."""
    names = _field_names(node.__class__) or ()
    for part in node if isinstance(node, tuple) else (getattr(node, name) for name in reversed(names)):
        if isinstance(part, tuple):
            yield from children(part)
        elif _field_names(part.__class__) is not None:
            yield part
