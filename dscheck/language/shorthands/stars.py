"""Rewrites Python's `*` in calls and literals.

    written             rewritten
    [a, *l, b]          [a] + list(l) + [b]
    {a, *l}             {a} + set(l)
    {**m, k: v}         dict(m) | {k: v}
    max(a, *l)          max([x for x in [a, *l] if len([a, *l]) > 1]), since Python needs two arguments
    s.union(*sets)      s.union({x for t in sets for x in t}), and likewise for `difference`
    f(*pair)            f(pair[0], pair[1]), and likewise in a message or tuple

The last row needs the size of the tuple, but types are not known yet. So such a star stays at first. The type checker
notes the size in `Usage.receivers`, and the analysis starts again.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import reduce
from itertools import groupby
from typing import Any

from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax
from dscheck.language.syntax.traversal import copied, substituted

_Items = tuple[syntax.Expression, ...]


def expand_stars(spec: syntax.Spec, source: SourceFile, sizes: Mapping[Span, str]) -> syntax.Spec:
    """Return the rewritten spec. `sizes` has the size of each tuple that is known, by the span of its star."""

    def convert(node: object) -> object | None:
        match node:  # Here a tuple is only visited, and so may have any length.
            case syntax.Binder(over=syntax.TupleOf(visited) as listed) if any(map(_is_starred, visited)):
                return replace(node, over=substituted(syntax.ListOf(visited, span=listed.span), convert))
            case syntax.Binary("in" | "not in", _, syntax.TupleOf(visited) as listed) if any(map(_is_starred, visited)):
                return substituted(replace(node, right=syntax.ListOf(visited, span=listed.span)), convert)
            case syntax.MapOf(entries) if any(key == syntax.MERGED for key, _ in entries):
                return _merged(replace(node, items=substituted(entries, convert)))
        field = "items" if isinstance(node, syntax.ListOf | syntax.SetOf | syntax.TupleOf) else "arguments"
        if not any(map(_is_starred, getattr(node, field, ()))):
            return None
        whole: Any = substituted(node, lambda part: None if part is node else convert(part))
        items: _Items = getattr(whole, field)
        match whole:
            case syntax.ListOf() | syntax.SetOf():
                return _concatenated(whole)
            case syntax.Call(syntax.Identifier("min" | "max")):
                return replace(whole, arguments=_as_one_collection(items, source))
            case syntax.MemberCall(syntax.Attribute(_, syntax.Identifier("union" | "difference"))):
                return replace(whole, arguments=tuple(_united(item, source) for item in items))
        spread = {field: tuple(part for item in items for part in _spread(item, sizes))}
        rewritten: object = replace(whole, **spread)
        return rewritten

    return substituted(spec, convert)


def _is_starred(node: object) -> bool:
    return isinstance(node, syntax.Starred)


def _concatenated(literal: syntax.ListOf | syntax.SetOf) -> syntax.Expression:
    function = "list" if isinstance(literal, syntax.ListOf) else "set"
    parts: list[syntax.Expression] = []
    for is_starred, items in groupby(literal.items, _is_starred):
        if is_starred:
            stars = (item for item in items if isinstance(item, syntax.Starred))
            parts += (syntax.builtin_call(function, star.value, span=star.span) for star in stars)
        else:
            parts.append(replace(literal, items=tuple(items)))
    return reduce(lambda left, right: syntax.Binary("+", left, right, span=literal.span), parts)


def _merged(literal: syntax.MapOf) -> syntax.Expression:
    parts: list[syntax.Expression] = []
    for is_merged, entries in groupby(literal.items, lambda entry: entry[0] == syntax.MERGED):
        if is_merged:
            parts += (syntax.builtin_call("dict", value, span=value.span) for _, value in entries)
        else:
            parts.append(replace(literal, items=tuple(entries)))
    return reduce(lambda left, right: syntax.Binary("|", left, right, span=literal.span), parts)


def _as_one_collection(arguments: _Items, source: SourceFile) -> _Items:
    """Return the arguments of `min` or `max`, with one list for the positional ones. It is empty if there is one."""
    options = tuple(one for one in arguments if isinstance(one, syntax.NamedArgument))
    operands = tuple(one for one in arguments if not isinstance(one, syntax.NamedArgument))
    span = operands[0].span.to(operands[-1].span)
    listed = _concatenated(syntax.ListOf(operands, span=span))
    length = syntax.builtin_call("len", copied(listed), span=span)
    has_two = syntax.Comparison((length, syntax.Number(1, span=span)), (">",), span=span)
    binder, argument = _each("argument", listed, source)
    return syntax.Comprehension("list", argument, binder, has_two, span=span), *options


def _united(item: syntax.Expression, source: SourceFile) -> syntax.Expression:
    if not isinstance(item, syntax.Starred):
        return item
    outer, collection = _each("collection", syntax.builtin_call("list", item.value, span=item.span), source)
    inner, member = _each("member", collection, source)
    return syntax.Comprehension("set", member, outer, None, (syntax.Generator(inner, None),), span=item.span)


def _each(stem: str, collection: syntax.Expression, source: SourceFile) -> tuple[syntax.Binder, syntax.Name]:
    span = collection.span
    name = source.unused_name(f"{stem}{span.start}")
    return syntax.Binder(syntax.Identifier(name, span=span), collection, span=span), syntax.Name(name, span=span)


def _spread(item: syntax.Expression, sizes: Mapping[Span, str]) -> _Items:
    if not isinstance(item, syntax.Starred) or item.span not in sizes:
        return (item,)
    size = int(sizes[item.span])
    return tuple(syntax.Spread(copied(item.value), syntax.Number(at), size, span=item.span) for at in range(size))
