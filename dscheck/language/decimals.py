"""Finds the products with a decimal factor, such as `TTL * (1 - DRIFT)`, and the constants that hold a decimal.

Such a product becomes a `Scaled` node, which is computed exactly and rounded down once. Drifts and timing blocks are
never rounded, so they stay as they are.
"""

from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import replace
from functools import reduce

from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.syntax.traversal import children, substituted, walk


def constant_definitions(spec: syntax.Spec) -> dict[str, syntax.Expression]:
    """Return the declared value of each constant."""
    return {node.name.name: node.value for node in spec.declarations if isinstance(node, syntax.Constant)}


def decimal_constants(spec: syntax.Spec) -> set[str]:
    """Return the constants whose value is a decimal, as that of `1 - 2 * DRIFT` is, but not that of `0.9 * TTL`."""
    definitions = constant_definitions(spec)
    inexact = _computed_from(definitions, lambda part: isinstance(part, syntax.Decimal))
    if any(isinstance(node, syntax.Duration) for node in walk(spec)):
        return inexact - constants_with_units(definitions)
    # Without units, only its uses tell the duration `0.9 * TTL` from the ratio `0.01 * PERCENT`.
    ambiguous = _computed_from(definitions, lambda part: isinstance(part, syntax.Name) and part.name not in inexact)
    constants = set(definitions)
    decimals = inexact
    # One round is not enough. Given `const A = 0.5 * TTL`, `const B = A + 1` and `timer t = B`, the first shows that
    # `B` is an integer. Only then does `A` occur where no decimal is allowed.
    while integers := decimals & ambiguous & _integer_names(with_scaled_products(spec, decimals), decimals, constants):
        remaining = {name: definitions[name] for name in decimals - integers}
        decimals = _computed_from(remaining, lambda part: isinstance(part, syntax.Decimal))
    return decimals


def _integer_names(spec: syntax.Spec, decimals: set[str], constants: set[str]) -> set[str]:
    """Return the names that occur where no decimal is allowed."""
    names = set()
    waiting: list[object] = [spec]
    while waiting:
        match node := waiting.pop():
            case syntax.Name(name):
                names.add(name)
            case syntax.Clock(offset=offset):
                waiting.append(offset)
            case syntax.Scaled(operand, factor) if names_in(factor) <= constants:
                waiting.append(operand)
            case _ if not is_never_rounded(node, decimals):
                waiting += children(node)
    return names


def names_in(expression: syntax.Expression) -> set[str]:
    """Return the names among the operands of an arithmetic expression."""
    return {part.name for part in _operands(expression) if isinstance(part, syntax.Name)}


def constants_with_units(definitions: Mapping[str, syntax.Expression]) -> set[str]:
    """Return the constants that are computed from a duration with a unit."""
    return _computed_from(definitions, lambda part: isinstance(part, syntax.Duration))


def _computed_from(definitions: Mapping[str, syntax.Expression], is_source: Callable[[object], bool]) -> set[str]:
    """Return the constants that have such an operand, directly or through other constants."""
    found: set[str] = set()

    def depends(name: str) -> bool:
        return any(is_source(part) or _is_named(part, found) for part in _operands(definitions[name]))

    while more := set(filter(depends, definitions.keys() - found)):
        found |= more
    return found


def _is_named(node: object, names: Container[str]) -> bool:
    return isinstance(node, syntax.Name) and node.name in names


def _operands(node: syntax.Expression) -> Iterator[syntax.Expression]:
    """Yield the leaves of an arithmetic expression."""
    match node:
        case syntax.Binary("+" | "-" | "*" | "/", left, right) | syntax.IfElse(left, _, right):
            yield from _operands(left)
            yield from _operands(right)
        case syntax.Unary("-", operand) | syntax.Scaled(operand):
            yield from _operands(operand)
        case syntax.Call(syntax.Identifier("min" | "max"), arguments):
            for argument in arguments:
                yield from _operands(argument)
        case _:
            yield node


def is_never_rounded(node: object, decimals: Container[str]) -> bool:
    """Return whether all arithmetic in a declaration or setting is exact, given the decimal constants."""
    match node:
        case syntax.Constant(name) | syntax.Setting((name,)):
            return name.name in decimals
        case syntax.Setting(key):
            return [part.name for part in key[:2]] == ["clock", "drift"]
        case _:
            return isinstance(node, syntax.Timing | syntax.Schedule | syntax.Schedules)


def is_true_division(node: object, source: SourceFile) -> bool:
    """Return whether a node was written with `/`. The syntax tree has that operator for `//` too."""
    if not isinstance(node, syntax.Binary) or node.operator != "/":
        return False
    between = source.text[node.left.span.end : node.right.span.start]
    return "/" in between and "//" not in between


def with_scaled_products(spec: syntax.Spec, decimals: Container[str]) -> syntax.Spec:
    """Replace each outermost product that has a decimal in one of its factors."""

    def has_decimal(node: syntax.Expression) -> bool:
        return any(isinstance(part, syntax.Decimal) or _is_named(part, decimals) for part in _operands(node))

    def convert(node: object) -> object | None:
        match node:
            case syntax.Clock(offset=offset):
                return replace(node, offset=substituted(offset, convert))
            case syntax.Refines() | syntax.Linearizable() if node.settings:  # They may set decimals of another spec.
                return replace(substituted(replace(node, settings=()), convert), settings=node.settings)
            case syntax.Binary("*" | "/") if has_decimal(node):
                return scaled(node)
            case _:
                return node if is_never_rounded(node, decimals) else None

    def scaled(node: syntax.Binary) -> syntax.Scaled:
        integers: list[syntax.Expression] = []
        factor: syntax.Expression = syntax.Number(1, span=node.span)
        for operator, part in _factors(node):
            if operator == "*" and not has_decimal(part):
                integers.append(substituted(part, convert))
            else:
                factor = syntax.Binary(operator, factor, part, span=node.span)
        integers = integers or [syntax.Number(1, span=node.span)]
        operand = reduce(lambda left, right: syntax.Binary("*", left, right, span=node.span), integers)
        return syntax.Scaled(operand, factor, format_expression(node), span=node.span)

    return substituted(spec, convert)


def _factors(node: syntax.Expression) -> list[tuple[str, syntax.Expression]]:
    """Return the parts of a product, each with the operator before it."""
    match node:
        case syntax.Binary("*", left, right):
            return [*_factors(left), *_factors(right)]
        case syntax.Binary("/", left, right):
            return [*_factors(left), ("/", right)]
        case _:
            return [("*", node)]
