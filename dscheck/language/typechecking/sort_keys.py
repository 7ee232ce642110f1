"""The argument `key` of `sorted`, `min` and `max`, as all of the analysis sees it. `sorting` types those calls."""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS, METHODS
from dscheck.language.syntax.traversal import substituted, walk
from dscheck.language.types import Tuple

KEY = Tuple(())
"""The expected type of a key. In a tuple, it unwraps optional items and counts Booleans as numbers."""

_WITH_KEY = frozenset({"sorted", "min", "max"})


def with_lambdas_as_keys(spec: syntax.Spec) -> syntax.Spec:
    """Replace each `key = f` or `key = m.get` by a `lambda` that calls it, so that later stages find the call."""
    if not any(isinstance(node, syntax.NamedArgument) and node.name.name == "key" for node in walk(spec)):
        return spec
    functions = {node.name.name for node in walk(spec) if isinstance(node, syntax.Function)}
    records = {node.name.name for node in walk(spec) if isinstance(node, syntax.RecordType | syntax.Message)}
    names = {node.name for node in walk(spec) if isinstance(node, syntax.Name | syntax.Identifier)}
    parameter = "x"
    while parameter in names:
        parameter += "_"

    def converted(argument: syntax.Expression) -> syntax.Expression:
        match argument:
            case syntax.NamedArgument(syntax.Identifier("key"), syntax.Name(name, span=span)) if (
                name in functions or name in BUILTINS
            ):
                call = syntax.Call(syntax.Identifier(name, span=span), (syntax.Name(parameter),), span=span)
                return replace(argument, value=syntax.Lambda(syntax.Identifier(parameter), call, span=span))
            case syntax.NamedArgument(syntax.Identifier("key"), syntax.Attribute() as method) if (
                method.name.name in METHODS
            ):
                lookup = syntax.MemberCall(method, (syntax.Name(parameter),), span=method.span)
                return replace(argument, value=syntax.Lambda(syntax.Identifier(parameter), lookup, span=method.span))
        return substituted(argument, convert)

    def convert(node: object) -> object | None:
        if isinstance(node, syntax.Call) and node.function.name in _WITH_KEY - records - functions:
            return replace(node, arguments=tuple(map(converted, node.arguments)))
        if isinstance(node, syntax.MemberCall) and node.member.name.name == "sort":
            return replace(node, arguments=tuple(map(converted, node.arguments)))
        return None

    return substituted(spec, convert)
