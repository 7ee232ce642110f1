"""Warns about a factor of a duration that integer division has rounded, as in `9 / 10 * TTL`, which is 0."""

from collections.abc import Iterator, Mapping

from dscheck.language import syntax
from dscheck.language.decimals import constant_definitions, constants_with_units, is_never_rounded
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import children, walk
from dscheck.language.types import Difference, Time


def warn_about_rounded_factors(ctx: Context, spec: syntax.Spec, decimals: set[str]) -> None:
    """Report each inexact quotient of two literals that scales a duration or becomes a drift."""
    if not any(map(_inexact_quotient, walk(spec))):
        return
    definitions = constant_definitions(spec)
    in_durations = _parts_of_durations(ctx, spec, definitions)
    names = constants_with_units(definitions) or {node.name for node in in_durations if isinstance(node, syntax.Name)}
    places = set(map(id, in_durations))
    # With `const BEAT = 1000 / 3` and `timer t = BEAT`, the constant is not the factor in `MISSES * BEAT`.
    timers = [node.duration for node in walk(spec) if isinstance(node, syntax.Timer | syntax.StartTimer)]
    factors = {name: value for name, value in definitions.items() if syntax.Name(name) not in timers}

    def is_duration(node: object) -> bool:
        return isinstance(node, syntax.Duration) or (isinstance(node, syntax.Name) and node.name in names)

    def warn(quotient: syntax.Expression, dividend: int, divisor: int, label: str) -> None:
        message = f"`{dividend} / {divisor}` is {dividend // divisor}, because integer division rounds down"
        advice = f"write `{dividend}.0 / {divisor}` or another decimal, which is exact"
        ctx.findings.warning("DS0331", message, quotient.span, label, advice=advice)

    for product, factor, other in _products(spec, decimals):
        is_exact = isinstance(product, syntax.Scaled)
        for quotient, dividend, divisor in _quotients_in(factor, factors, decimals, is_exact=is_exact):
            # In `timer t = 1000 / 3 * 2`, the quotient is the duration, and not its factor.
            is_share = dividend < divisor or not isinstance(other, syntax.Number)
            if any(map(is_duration, walk(other))) or (id(product) in places and is_share):
                warn(quotient, dividend, divisor, f"this scales `{ctx.text(other)}`")
    drifts = tuple(process.drift for process in ctx.declarations.processes.values())
    for quotient, dividend, divisor in _quotients_in(drifts, definitions, decimals, is_exact=True):
        warn(quotient, dividend, divisor, "a drift is computed from this")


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
    factor: object, definitions: Mapping[str, syntax.Expression], decimals: set[str], *, is_exact: bool
) -> Iterator[tuple[syntax.Expression, int, int]]:
    """Yield the rounded quotients in a factor such as `1 - 1 / 100`, and in its constants, with their operands.

    In a factor that `is_exact`, only the integer constants are rounded.
    """
    match factor:
        case syntax.Binary() if not is_exact and (operands := _inexact_quotient(factor)):
            yield factor, *operands
        case syntax.Name(name):
            yield from _quotients_in(definitions.get(name), definitions, decimals, is_exact=name in decimals)
        case syntax.Binary() | syntax.Unary() | syntax.IfElse() | syntax.Call() | tuple():
            for part in children(factor):
                yield from _quotients_in(part, definitions, decimals, is_exact=is_exact)


def _products(node: object, decimals: set[str]) -> Iterator[tuple[object, syntax.Expression, syntax.Expression]]:
    """Yield each product or quotient whose value is an integer, with a factor or divisor and what that scales."""
    match node:
        case syntax.Binary("*", left, right):
            yield node, left, right
            yield node, right, left
        case syntax.Binary("/", scaled, factor) | syntax.Scaled(scaled, factor):
            yield node, factor, scaled
    match node:
        case syntax.Clock(offset=part) | syntax.Scaled(operand=part):
            yield from _products(part, decimals)
        case _ if not is_never_rounded(node, decimals):
            for child in children(node):
                yield from _products(child, decimals)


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
