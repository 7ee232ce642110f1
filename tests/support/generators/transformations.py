"""Transformations of spec text that preserve its meaning, for metamorphic tests."""

import re
from dataclasses import fields, replace
from itertools import count

from dscheck.language import syntax
from dscheck.language.formatting.formatter import format_syntax
from dscheck.language.syntax.traversal import walk
from tests.support.fixtures.parsing import parse_text


def rename(text, new_names):
    """Replace identifiers everywhere. The language has no shadowing, so any injective map to unused names is safe."""
    return re.sub(r"\w+", lambda word: new_names.get(word[0], word[0]), text)


def inline_calls(text):
    """Replace calls of functions and helpers by their bodies, evaluating the arguments first.

    An expression binds `x` by `[body for x in [argument]][0]`, and a statement by
    `choose x in [argument]`. Definitions with typed parameters, `old` or `return` stay, since this would change them,
    and so do those that have `let` lines.
    """
    spec = parse_text(text)
    definitions = {node.name: node for node in walk(spec) if _is_inlinable(node, spec)}
    suffixes = count()

    def inline(node):
        match node:
            case syntax.Call(name, arguments) | syntax.CallHelper(name, arguments) if name in definitions:
                definition = _with_fresh_locals(definitions[name], next(suffixes))
                binders = [
                    syntax.Binder(parameter.name, syntax.ListOf((argument,)))
                    for parameter, argument in zip(definition.parameters, arguments, strict=True)
                ]
                bind = _bind_in_expression if isinstance(node, syntax.Call) else _bind_in_block
                return bind(binders, _rewrite(definition.body, inline))
        return node

    return format_syntax(_rewrite(spec, inline))


def flatten_generators(text):
    """Rewrite each quantifier, count and aggregate with two binders as two nested ones with one binder each."""
    return format_syntax(_rewrite(parse_text(text), _flatten))


def respell(text):
    """Name the fields of sends, make constants of the literals of numbers, and break lines after Boolean operators."""
    spec = parse_text(text)
    messages = {node.name: node for node in walk(spec) if isinstance(node, syntax.Message)}
    tables = {}

    def change(node):
        match node:
            case syntax.Send(name, arguments):
                named = map(syntax.NamedArgument, (field.name for field in messages[name].fields), arguments)
                return replace(node, arguments=tuple(named)[::-1])
            case syntax.Binder(over=syntax.SetOf() | syntax.ListOf() | syntax.Interval() as over):
                if not any(isinstance(part, syntax.Name | syntax.Call) for part in walk(over)):
                    return replace(node, over=syntax.Name(tables.setdefault(over, f"TABLE_{len(tables)}")))
        return node

    declarations = _rewrite(spec.declarations, change)
    constants = (syntax.Constant(syntax.Identifier(name), value, None) for value, name in tables.items())
    text = format_syntax(syntax.Spec((*declarations, *constants)))
    return re.sub(r" (and|or|implies|iff) ", r" \1\n" + " " * 60, text)


def _rewrite(node, change):
    """Apply `change` to every node, from the leaves up."""
    if isinstance(node, tuple):
        return tuple(_rewrite(part, change) for part in node)
    if not isinstance(node, syntax.Node):
        return node
    return change(replace(node, **{field.name: _rewrite(getattr(node, field.name), change) for field in fields(node)}))


def _is_inlinable(node, spec):
    return (
        isinstance(node, syntax.Function | syntax.Helper)
        and all(parameter.type is None for parameter in node.parameters)
        and syntax.Return() not in walk(node)
        and not isinstance(node.body, syntax.LetBlock)
        and not _reads_old_state(node, spec)
    )


def _reads_old_state(definition, spec):
    called = {node.function.name for node in walk(definition) if isinstance(node, syntax.Call)}
    callees = [node for node in spec.declarations if isinstance(node, syntax.Function) and node.name.name in called]
    return "old" in called or any(_reads_old_state(callee, spec) for callee in callees)


def _with_fresh_locals(definition, suffix):
    names = {node.name.name for node in walk(definition) if isinstance(node, syntax.Binder | syntax.Parameter)}

    def freshen(node):
        is_local = isinstance(node, syntax.Name | syntax.Identifier) and node.name in names
        return replace(node, name=f"{node.name}_{suffix}") if is_local else node

    return _rewrite(definition, freshen)


def _bind_in_expression(binders, body):
    for binder in reversed(binders):
        body = syntax.Index(syntax.Comprehension("list", body, binder, None), syntax.Number(0))
    return body


def _bind_in_block(binders, block):
    for binder in reversed(binders):
        block = (syntax.Choose(binder, block),)
    return syntax.If(((syntax.Name("true"), block),), None)


def _flatten(node):
    match node:
        case syntax.Quantifier(kind, [outer, inner], body):
            return syntax.Quantifier(kind, (outer,), syntax.Quantifier(kind, (inner,), body))
        case syntax.Count([outer, inner], condition):
            return syntax.Aggregate("sum", syntax.Count((inner,), condition), (syntax.Generator(outer, None),))
        case syntax.Aggregate("min" | "max" as kind, element, [outer, inner]):
            # An empty inner collection has no extreme, so the outer generator skips it.
            values = syntax.Comprehension("set", element, inner.binder, inner.condition)
            condition = syntax.Comparison((values, syntax.SetOf(())), ("!=",))
            if outer.condition is not None:
                condition = syntax.Binary("and", outer.condition, condition)
            extreme = syntax.Call(syntax.Identifier(kind), (values,))
            return syntax.Aggregate(kind, extreme, (replace(outer, condition=condition),))
        case syntax.Aggregate(kind, element, [outer, inner]):
            return syntax.Aggregate(kind, syntax.Aggregate(kind, element, (inner,)), (outer,))
    return node
