"""Warns about a factor of a duration that integer division has rounded, as in `9 / 10 * TTL`, which is 0."""

from collections.abc import Iterator, Mapping

from dscheck.language import syntax
from dscheck.language.decimals import constant_definitions, constants_with_units, is_never_rounded
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import children, walk
from dscheck.language.types import Difference, Time


def warn_about_rounded_factors(ctx: Context, spec: syntax.Spec, decimals: set[str]) -> None:
    """Report each inexact quotient of two literals that multiplies a duration."""
    if not any(map(_inexact_quotient, walk(spec))):
        return
    definitions = constant_definitions(spec)
    in_durations = _parts_of_durations(ctx, spec, definitions)
    names = constants_with_units(definitions) or {node.name for node in in_durations if isinstance(node, syntax.Name)}
    places = set(map(id, in_durations))

    def is_duration(node: object) -> bool:
        return isinstance(node, syntax.Duration) or (isinstance(node, syntax.Name) and node.name in names)

    for product in _integer_products(spec, decimals):
        for factor, other in ((product.left, product.right), (product.right, product.left)):
            for quotient, dividend, divisor in _quotients_in(factor, definitions):
                # In `timer t = 1000 / 3 * 2`, the quotient is the duration, and not its factor.
                is_share = dividend < divisor or not isinstance(other, syntax.Number)
                if any(map(is_duration, walk(other))) or (id(product) in places and is_share):
                    ctx.findings.warning(
                        "DS0331",
                        f"`{dividend} / {divisor}` is {dividend // divisor}, because integer division rounds down",
                        quotient.span,
                        f"this scales `{ctx.text(other)}`",
                        advice=f"write `{dividend}.0 / {divisor}` or another decimal, which is exact",
                    )


def _inexact_quotient(node: object) -> tuple[int, int] | None:
    """Return the operands of a division of two plain literals that leaves a remainder."""
    match node:
        case syntax.Binary("/", syntax.Duration(), _):
            return None
        case syntax.Binary("/", syntax.Number(dividend), syntax.Number(divisor)) if divisor and dividend % divisor:
            return dividend, divisor
        case _:
            return None


def _quotients_in(
    factor: syntax.Expression, definitions: Mapping[str, syntax.Expression]
) -> Iterator[tuple[syntax.Expression, int, int]]:
    """Yield the inexact quotients in a factor such as `1 - 1 / 100`, and in its constants, with their operands."""
    if operands := _inexact_quotient(factor):
        yield factor, *operands
    elif isinstance(factor, syntax.Name) and factor.name in definitions:
        yield from _quotients_in(definitions[factor.name], definitions)
    elif isinstance(factor, syntax.Binary):
        yield from _quotients_in(factor.left, definitions)
        yield from _quotients_in(factor.right, definitions)


def _integer_products(node: object, decimals: set[str]) -> Iterator[syntax.Binary]:
    if isinstance(node, syntax.Binary) and node.operator == "*":
        yield node
    match node:
        case syntax.Clock(offset=part) | syntax.Scaled(operand=part):
            yield from _integer_products(part, decimals)
        case _ if not is_never_rounded(node, decimals):
            for child in children(node):
                yield from _integer_products(child, decimals)


def _parts_of_durations(ctx: Context, spec: syntax.Spec, definitions: Mapping[str, syntax.Expression]) -> list[object]:
    """Return the nodes in the expressions that are used as durations, and in the constants that these name."""
    parts: list[object] = []
    for node in walk(spec):
        match node:
            case syntax.Timer() | syntax.StartTimer() | syntax.Option():
                parts += walk(node.duration)
            case syntax.Clock(offset=duration) | syntax.Progress(within=duration):
                parts += walk(duration)
            case syntax.Binary() | syntax.Comparison():
                if any(isinstance(ctx.tables.type_of.get(id(part)), Time | Difference) for part in children(node)):
                    parts += walk(node)
    unseen = dict(definitions)
    for part in parts:
        if isinstance(part, syntax.Name):
            parts += walk(unseen.pop(part.name, None))
    return parts
