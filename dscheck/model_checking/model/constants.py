"""Evaluates constant expressions, which need no state."""

import operator
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.base.time_units import time_text
from dscheck.language import syntax

if TYPE_CHECKING:
    from fractions import Fraction


@record
class EnumValue:
    """The value of an enum constant, with all values of its enum."""

    name: str
    members: tuple[str, ...]

    def __str__(self) -> str:
        return self.name


@record
class DecimalValue:
    """The value of a decimal constant, or of one that only timing blocks read and that is no integer."""

    exact: Fraction

    def __str__(self) -> str:
        return time_text(self.exact)


Constant = int | bool | EnumValue | DecimalValue
Numbers = Mapping[str, "int | Fraction"]
ValueOf = Callable[[syntax.Expression], Any]
Arithmetic = Callable[[syntax.Expression, ValueOf], Any]
"""Replaces some operations of an evaluator. It gets a node and the evaluator, and returns None to leave the node."""

# No time limit can interrupt a single multiplication, and each squaring doubles the length of a number.
MAX_DIGITS = 4_000
_TOO_LARGE = 10**MAX_DIGITS

OPERATORS: dict[str, Callable[..., int]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.floordiv,
    "//": operator.floordiv,
    "%": operator.mod,
    "and": lambda a, b: bool(a and b),
    "or": lambda a, b: bool(a or b),
    "implies": lambda a, b: bool(not a or b),
    "iff": lambda a, b: bool(a) == bool(b),
}


class NotConstantError(Exception):
    """An expression depends on the state or has no value. `span` locates the offending part."""

    def __init__(self, message: str, span: Span) -> None:
        self.span = span
        super().__init__(message)


def evaluate_constant(
    expression: syntax.Expression, constants: Mapping[str, Constant], arithmetic: Arithmetic | None = None
) -> int:
    """Evaluate an integer or Boolean expression over literals and the given constants.

    The result is a fraction if `arithmetic` computes one.

    Raises:
        NotConstantError: The expression refers to anything else, divides by zero, or exceeds `MAX_DIGITS`.
    """

    def value(part: syntax.Expression) -> int:
        return evaluate_constant(part, constants, arithmetic)

    def comparable(part: syntax.Expression) -> int | str:
        return evaluate_enum(part, constants) or value(part)

    replaced: int | None = arithmetic(expression, value) if arithmetic else None
    if replaced is not None:
        return replaced
    match expression:
        case syntax.Number(number):
            return number
        case syntax.Name("true" | "false" as word):
            return word == "true"
        case syntax.Name(name) if isinstance(known := constants.get(name), int):
            return known
        case syntax.Scaled(operand, factor):
            return limited(value(operand) * evaluate_exact(factor, constants) // 1, expression)
        case syntax.Decimal(text):
            raise NotConstantError(f"an integer is needed, not {text}", expression.span)
        case syntax.Unary("-", operand):
            return -value(operand)
        case syntax.Unary("not", operand):
            return not value(operand)
        case syntax.IfElse(then, condition, otherwise):
            return value(then) if value(condition) else value(otherwise)
        case syntax.Comparison((left, right), ("==" | "!=" as equality,)):
            return OPERATORS[equality](comparable(left), comparable(right))
        case syntax.Binary("in" | "not in" as membership, element, syntax.SetOf(items)):
            return (comparable(element) in map(comparable, items)) == (membership == "in")
        case syntax.Comparison(operands, operators):
            values = [value(operand) for operand in operands]
            return all(OPERATORS[sign](a, b) for sign, a, b in zip(operators, values, values[1:], strict=False))
        case syntax.Call(function, arguments) if function.name in {"min", "max"} and arguments:
            values = [value(argument) for argument in arguments]
            return min(values) if function.name == "min" else max(values)
        case syntax.Call(syntax.Identifier("abs"), (argument,)):
            return abs(value(argument))
        case syntax.Binary("in", number, syntax.Interval(low, high)):
            return value(low) <= value(number) <= value(high)
        case syntax.Binary("**", base, exponent):
            return _power(value(base), value(exponent), expression)
        case syntax.Binary(sign, left, right) if sign in OPERATORS:
            try:
                result = OPERATORS[sign](value(left), value(right))
            except ZeroDivisionError:
                raise NotConstantError("division by zero", expression.span) from None
            return limited(result, expression)
        case _:
            raise NotConstantError("this is not a constant expression", expression.span)


def _power(base: int, exponent: int, expression: syntax.Expression) -> int:
    if base % 1 or exponent % 1:  # An `Arithmetic` may have computed a fraction.
        raise NotConstantError("a power needs integers", expression.span)
    if exponent < 0:
        raise NotConstantError(f"the exponent {exponent} is negative", expression.span)
    is_too_large = (abs(base).bit_length() - 1) * exponent > _TOO_LARGE.bit_length()
    return limited(_TOO_LARGE if is_too_large else base**exponent, expression)


def limited(number: int, expression: syntax.Expression) -> int:
    """Return the value of an expression, or raise a `NotConstantError` if it exceeds `MAX_DIGITS`."""
    if abs(number) >= _TOO_LARGE:
        raise NotConstantError(f"the value has more than {MAX_DIGITS:,} digits", expression.span)
    return number


def evaluate_exact(expression: syntax.Expression, constants: Mapping[str, Constant]) -> Fraction:
    """Evaluate a drift, a decimal constant or a decimal factor, with exact division.

    Raises:
        NotConstantError: As for `evaluate_constant`.
    """
    from fractions import Fraction

    def value(part: syntax.Expression) -> Fraction:
        return evaluate_exact(part, constants)

    match expression:
        case syntax.Decimal(text):
            return Fraction(text)
        case syntax.Name(name) if isinstance(known := constants.get(name), DecimalValue):
            return known.exact
        case syntax.Unary("-", operand):
            return -value(operand)
        case syntax.IfElse(then, condition, otherwise):
            return value(then if evaluate_constant(condition, constants) else otherwise)
        case syntax.Call(syntax.Identifier("min" | "max" as name), arguments) if arguments:
            return (min if name == "min" else max)(map(value, arguments))
        case syntax.Binary("+" | "-" | "*" | "/" as sign, left, right):
            apply = operator.truediv if sign == "/" else OPERATORS[sign]
            try:
                result = Fraction(apply(value(left), value(right)))
            except ZeroDivisionError:
                raise NotConstantError("division by zero", expression.span) from None
            limited(max(abs(result.numerator), result.denominator), expression)
            return result
        case _:
            return Fraction(evaluate_constant(expression, constants))


def evaluate_enum(
    expression: syntax.Expression, constants: Mapping[str, Constant], members: tuple[str, ...] = ()
) -> str | None:
    """Return the enum value of an expression, or None unless it is in `members` or in the enum of some constant."""
    match expression:
        case syntax.IfElse(then, condition, otherwise):
            return evaluate_enum(then if evaluate_constant(condition, constants) else otherwise, constants, members)
        case syntax.Name(name):
            enums = {key: value for key, value in constants.items() if isinstance(value, EnumValue)}
            if name in enums:
                return enums[name].name
            return name if name in members or any(name in value.members for value in enums.values()) else None
        case _:
            return None


def numeric(constants: Mapping[str, Constant]) -> Numbers:
    """Return the integer, decimal and Boolean constants."""
    return {
        name: value.exact if isinstance(value, DecimalValue) else value
        for name, value in constants.items()
        if not isinstance(value, EnumValue)
    }


def selected_body(block: syntax.Block, process: syntax.Process, constants: Mapping[str, Constant]) -> syntax.Block:
    """Return the body of a hook without those of other variants, as far as `evaluate_constant` can tell them."""
    selected: list[syntax.Statement] = []
    for statement in block:
        chosen: syntax.Block = (statement,)
        if isinstance(statement, syntax.If) and process.is_switched_by(statement.branches[0][0]):
            with suppress(NotConstantError):
                bodies = (body for condition, body in statement.branches if evaluate_constant(condition, constants))
                chosen = selected_body(next(bodies, statement.otherwise or ()), process, constants)
        selected += chosen
    return tuple(selected)
