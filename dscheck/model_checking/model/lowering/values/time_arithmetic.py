"""Lowers arithmetic on times and on their differences.

A difference is the pair of its times, and an integer that is added to it moves one of them. So every comparison ends
as one of two times: `TTL - (now - t) > 0` becomes `t + TTL > now`.
"""

from collections.abc import Sequence

from dscheck.base.source import Span
from dscheck.model_checking.model.analysis.intervals import arithmetic, as_interval, join
from dscheck.model_checking.model.domains import Id, Int
from dscheck.model_checking.model.expressions import Apply, Conditional, Expression, Literal, fields_of
from dscheck.model_checking.model.lowering.context import BOOL
from dscheck.model_checking.model.physical_time import DIFFERENCE, TIME, later, variable_time
from dscheck.model_checking.model.range_checks import as_member, unwrap


def time_sum(sign: str, left: Expression, right: Expression, span: Span) -> Expression:
    """Lower `+` or `-` where an operand is a time or a difference."""
    if left.domain == right.domain == TIME:
        return _difference(left, right, span)
    if sign == "-":
        right = negated(right)
    if right.domain in (TIME, DIFFERENCE):
        return time_sum("+", right, left, span)
    if left.domain == TIME:
        return later(left, right, span)
    end, start = _ends(left)
    return _difference(later(end, right), start, span)


def negated(value: Expression, span: Span | None = None) -> Expression:
    """Return an integer or a difference with the other sign."""
    if value.domain != DIFFERENCE:
        return Apply("negate", (value,), arithmetic("-", Int(0, 0), value.domain), span=span)
    end, start = _ends(value)
    return _difference(start, end, span)


def compare_difference(operator: str, left: Expression, right: Expression, span: Span) -> Expression:
    """Lower the comparison of a difference and an integer, in either order."""
    if left.domain == DIFFERENCE:
        end, start = _ends(left)
        return Apply(operator, (end, later(start, _as_integer(right))), BOOL, span=span)
    end, start = _ends(right)
    return Apply(operator, (later(start, _as_integer(left)), end), BOOL, span=span)


def either_difference(test: Expression, then: Expression, otherwise: Expression, span: Span) -> Expression:
    """Lower a conditional expression whose branches are differences, or a difference and an integer."""
    return Conditional(test, _as_difference(then), _as_difference(otherwise), DIFFERENCE, span)


def clamped_difference(kind: str, arguments: Sequence[Expression], span: Span) -> Expression:
    """Lower `min` or `max` of one difference and some integers."""
    (difference,) = (one for one in arguments if one.domain == DIFFERENCE)
    limit, *more = (one for one in arguments if one is not difference)
    if more:
        limit = Apply(kind, (limit, *more), join(limit.domain, *(one.domain for one in more)))
    is_kept = compare_difference("<=" if kind == "min" else ">=", difference, limit, span)
    return either_difference(is_kept, difference, limit, span)


def _difference(end: Expression, start: Expression, span: Span | None) -> Expression:
    return Apply("tuple", (end, start), DIFFERENCE, span=span)


def _ends(difference: Expression) -> Sequence[Expression]:
    if isinstance(difference, Apply) and difference.operator == "tuple":
        return difference.arguments
    return fields_of(difference)


def _as_difference(value: Expression) -> Expression:
    if value.domain == DIFFERENCE:
        return value
    present = variable_time(Literal(0, Int(0, 0)))
    return _difference(later(present, value), present, value.span)


def _as_integer(limit: Expression) -> Expression:
    number = unwrap(limit, "the limit", limit.span)
    return as_member(number, as_interval(number.domain)) if isinstance(number.domain, Id) else number
