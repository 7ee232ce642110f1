"""Rewrites `ceil` and `floor` of a quotient, with or without `math.`, to a single division of integers.

    floor(2 * N / 3 + 1)        (2 * N + 1 * 3) // 3
    ceil(0.75 * N)              -(-(3 * N) // 4)

Elsewhere `/` rounds down at once, so no function that a spec defines could do this.
"""

from dataclasses import replace
from fractions import Fraction

from dscheck.language import syntax
from dscheck.language.decimals import constant_definitions, decimal_constants, is_never_rounded
from dscheck.language.findings import Findings
from dscheck.language.syntax.traversal import copied, substituted, walk

_Ratio = tuple[syntax.Expression, syntax.Expression | None]
"""A numerator, and a denominator unless it is 1."""


def with_exact_rounding(spec: syntax.Spec, findings: Findings) -> syntax.Spec:
    """Return the rewritten spec. A name that the spec declares keeps its meaning."""
    if not _has_rounding(spec):
        return spec
    kinds = syntax.Function | syntax.Helper | syntax.RecordType | syntax.Message
    callables = {node.name.name for node in walk(spec) if isinstance(node, kinds)}
    callables |= {node.label.name for node in walk(spec) if isinstance(node, syntax.EmitEvent)}
    has_module = syntax.Identifier("math") not in walk(spec)
    definitions = constant_definitions(spec)
    decimals = {name for name in decimal_constants(spec) if not _has_rounding(definitions[name])}

    def convert(node: object) -> object | None:
        match node:
            case syntax.Call(name, (operand,)) if name.name in {"ceil", "floor"} - callables:
                pass
            case syntax.MemberCall(syntax.Attribute(syntax.Name("math"), name), (operand,)) if has_module:
                if name.name not in ("ceil", "floor"):
                    return None
            case _:
                return node if is_never_rounded(node, ()) else None
        operand = substituted(operand, convert)
        numerator, denominator = _Fractions(definitions, decimals, findings).ratio(operand)
        if denominator is None:
            advice = f"put the division inside, as in `{name.name}(2 * N / 3)`; elsewhere `/` has already rounded down"
            findings.error("DS0310", f"`{name.name}` needs a quotient", operand.span, "an integer", advice=advice)
            return operand
        span = node.span
        # The text between the operands is no longer their operator, so nothing may take it for a `/`.
        denominator = replace(denominator, span=span)
        if name.name == "floor":
            return syntax.Binary("//", numerator, denominator, span=span)
        lowered = syntax.Binary("//", syntax.Unary("-", numerator, span=span), denominator, span=span)
        return syntax.Unary("-", lowered, span=span)

    return substituted(spec, convert)


def _has_rounding(value: object) -> bool:
    return any(node in (syntax.Identifier("ceil"), syntax.Identifier("floor")) for node in walk(value))


class _Fractions:
    """Puts an arithmetic expression over one denominator."""

    def __init__(self, definitions: dict[str, syntax.Expression], decimals: set[str], findings: Findings) -> None:
        self._definitions = definitions
        self._decimals = decimals
        self._findings = findings

    def ratio(self, node: syntax.Expression) -> _Ratio:
        span = node.span
        match node:
            case syntax.Decimal(text):
                value = Fraction(text)
                return syntax.Number(value.numerator, span=span), syntax.Number(value.denominator, span=span)
            case syntax.Unary("-", operand):
                numerator, denominator = self.ratio(operand)
                return syntax.Unary("-", numerator, span=span), denominator
            case syntax.Binary("*", left, right):
                (a, b), (c, d) = self.ratio(left), self.ratio(right)
                return _times(a, c), _times(b, d) if b else d
            case syntax.Binary("/", left, right):
                (a, b), (c, d) = self.ratio(left), self.ratio(right)
                if d is not None and not isinstance(right, syntax.Decimal):  # `d` might be 0, and would not fail.
                    self._refuse(right)
                return _times(a, d), _times(c, b)
            case syntax.Binary("+" | "-" as sign, left, right):
                (a, b), (c, d) = self.ratio(left), self.ratio(right)
                if any(isinstance(part, syntax.MemberCall) or _may_have_effect(part) for part in walk((b, d))):
                    self._refuse(node)  # A denominator is evaluated twice.
                total = syntax.Binary(sign, _times(a, copied(d)), _times(c, copied(b)), span=span)
                return total, _times(b, d) if b else d
        if any(map(self._is_fraction, walk(node))):
            self._refuse(node)
        return node, None

    def _is_fraction(self, node: object) -> bool:
        match node:
            case syntax.Decimal() | syntax.Binary("/"):
                return True
            case syntax.Name(name) if name in self._definitions:
                parts = walk(self._definitions[name])
                is_quotient = any(isinstance(part, syntax.Binary) and part.operator == "/" for part in parts)
                return name in self._decimals or (is_quotient and not _has_rounding(self._definitions[name]))
        return False

    def _refuse(self, node: syntax.Expression) -> None:
        advice = "write the argument as one quotient of integers, as in `ceil(PERCENT * N / 100)`"
        self._findings.error("DS0310", "this fraction cannot be rounded exactly", node.span, advice=advice)


def _may_have_effect(node: object) -> bool:
    return isinstance(node, syntax.Call) and node.function.name not in ("len", "min", "max")


def _times(factor: syntax.Expression, other: syntax.Expression | None) -> syntax.Expression:
    return factor if other is None else syntax.Binary("*", factor, other, span=factor.span)
