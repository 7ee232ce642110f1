"""Lowers `a ** b` to products, since the transition system has no such operator.

With `n` in `0..2`, `x ** n` is `1 if n == 0 else x if n == 1 else x * x`.
"""

from dscheck.base.source import Span
from dscheck.model_checking.model.analysis.intervals import arithmetic, as_interval, join
from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.expressions import Apply, Conditional, Expression, Failure, Let, Literal, Narrow
from dscheck.model_checking.model.lowering.context import BOOL, Lowering
from dscheck.model_checking.model.lowering.scope import internal

MAX_EXPONENT = 62  # Any higher power of 2 exceeds a signed integer of 64 bits.


def lower_power(lowering: Lowering, base: Expression, exponent: Expression, span: Span) -> Expression:
    """Lower a power. A negative exponent, for which Python would give a fraction, is a range violation.

    Raises:
        SpecError: The exponent can exceed `MAX_EXPONENT`.
    """
    text = lowering.checked.source.slice(span)
    possible = as_interval(exponent.domain)
    if possible.high > MAX_EXPONENT:
        message = f"the exponent of `{text}` can exceed {MAX_EXPONENT}"
        raise lowering.refuse("DS0503", message, span, "limit it, as in `2 ** min(tries, 5)`")
    allowed = Int(max(possible.low, 0), max(possible.high, 0))
    if possible.low < 0:
        failure = Failure("range", f"`{text}` has the negative exponent {{value}}", span, text)
        exponent = Narrow(exponent, allowed, failure, span)
    factor = internal("factor", base.domain)
    times = internal("times", allowed)
    result = _product(base, factor, allowed.high)
    for number in reversed(range(allowed.low, allowed.high)):
        power = _product(base, factor, number)
        is_this = Apply("==", (times, _number(number)), BOOL)
        result = Conditional(is_this, power, result, join(power.domain, result.domain))
    return Let(factor.name, base, Let(times.name, exponent, result, result.domain, span), result.domain, span)


def _product(base: Expression, factor: Expression, times: int) -> Expression:
    """Return a power of `base`, whose value has the name `factor`."""
    if isinstance(base, Literal):
        return _number(base.value**times)
    result: Expression = _number(1)
    for _ in range(times):
        result = Apply("*", (result, factor), arithmetic("*", result.domain, factor.domain))
    return result


def _number(value: int) -> Literal:
    return Literal(value, Int(value, value))
