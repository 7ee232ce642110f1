"""Lets an aggregate or `next` range over the source of an iterator, so that it stops as early as Python does.

written                                     rewritten
any(y for y in map(f, c))                   any(y for x in c for y in [f(x)])
all(a.ok(b) for a, b in product(S, T))      all(a.ok(b) for a in S for b in T)
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.syntax.traversal import substituted, walk


def flattened(generators: tuple[syntax.Generator, ...]) -> tuple[syntax.Generator, ...]:
    """Replace each generator over an iterator by the generators of that iterator."""
    result: list[syntax.Generator] = []
    for generator in generators:
        over = generator.binder.over
        if not isinstance(over, syntax.LazyList | syntax.Tuples):
            result.append(generator)
            continue
        inner = flattened(syntax.generators_of(over))
        names = flat_targets(generator.binder)
        if isinstance(over, syntax.Tuples) and len(names) == len(inner) and not _is_any_read(names, over):
            result += _with_names(inner, names, generator.condition)
        else:
            one = syntax.ListOf((over.element,), span=over.span)
            result += (*inner, replace(generator, binder=replace(generator.binder, over=one)))
    return tuple(result)


def flat_targets(binder: syntax.Binder) -> list[syntax.Identifier]:
    """Return the `a` and `b` of `for a, b in …`, or nothing for any other binder."""
    targets = binder.targets if isinstance(binder, syntax.Unpacking) else ()
    names = [name for name in targets if isinstance(name, syntax.Identifier) and name.name != "_"]
    return names if len(names) == len(targets) else []


def _is_any_read(names: list[syntax.Identifier], code: syntax.Expression) -> bool:
    return any(syntax.Name(name.name) in walk(code) for name in names)


def _with_names(
    generators: tuple[syntax.Generator, ...], names: list[syntax.Identifier], condition: syntax.Expression | None
) -> list[syntax.Generator]:
    """Let the generators of a tuple bind the author's own names, which a counterexample shows, and add a filter."""
    new = {generator.binder.name.name: name for generator, name in zip(generators, names, strict=True)}

    def convert(node: object) -> object | None:
        if isinstance(node, syntax.Identifier | syntax.Name) and node.name in new:
            name = new[node.name]
            return name if isinstance(node, syntax.Identifier) else syntax.Name(name.name, span=name.span)
        match node:
            case syntax.Comparison((syntax.Name(left), syntax.Name(right)) as operands, (sign,)) if left in new:
                span = replace(node.span, wording=f"{new[left].name} {sign} {new[right].name}")
                return replace(node, operands=substituted(operands, convert), span=span)
        return None

    *outer, last = substituted(generators, convert)
    if condition is not None and last.condition is not None:
        condition = syntax.Binary("and", last.condition, condition, span=condition.span)
    return [*outer, replace(last, condition=condition or last.condition)]
