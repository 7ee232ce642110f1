"""Checks the properties that use counters.

A `bound` has the form `[A implies] L <= E` or `L >= E`, where L is linear in the counters. A `mean` has the form
`L until P`, where L is a weighted sum of counters.
"""

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import ConstantMeaning, CounterMeaning
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.expectations import check, check_condition
from dscheck.language.types import Int

FORM = "write `[condition implies] counters <= limit` or `counters >= limit`"


def check_bound(ctx: Context, node: syntax.Bound) -> None:
    """Check one `bound`, in a context that allows counters."""
    check_condition(ctx, node.condition)
    condition = node.condition
    while isinstance(condition, syntax.Binary) and condition.operator == "implies":
        counter = _counter(ctx, condition.left)
        if counter is not None:
            _report(ctx, counter, "the condition contains a counter", "use counters only after `implies`")
            return
        condition = condition.right
    if not isinstance(condition, syntax.Comparison) or len(condition.operators) != 1:
        _report(ctx, condition.span, "expected a single comparison", FORM)
        return
    operator = condition.operators[0]
    if operator not in ("<=", ">="):
        advice = {
            "<": "write `<= … - 1`",
            ">": "write `>= … + 1`",
            "==": "declare two bounds, one with `<=` and one with `>=`",
        }
        why = f"a bound needs `<=` or `>=`, not `{operator}`"
        _report(ctx, condition.span, why, advice.get(operator, FORM))
        return
    if all(_counter(ctx, operand) is None for operand in condition.operands):
        _report(
            ctx, condition.span, "there is no counter", "use a counter such as `sent(M)`, or declare an `invariant`"
        )
        return
    for operand in condition.operands:
        _check_linear(ctx, operand)


def check_mean(ctx: Context, node: syntax.Mean) -> None:
    """Check one `mean`, in a context that allows counters."""
    check(ctx, node.cost, Int())
    check_condition(ctx, node.condition)
    _check_sum(ctx, node.cost)
    if (counter := _counter(ctx, node.condition)) is not None:
        _report_mean(ctx, counter, "the condition contains a counter", "use counters only before `until`")


def _check_sum(ctx: Context, node: syntax.Expression) -> None:
    """Check that a cost consists of counters that are added, or multiplied by constants."""
    match node:
        case syntax.Call(syntax.Identifier("sent" | "delivered" | "fired")):
            pass  # Wrong arguments have been reported.
        case syntax.Binary("+", left, right):
            _check_sum(ctx, left)
            _check_sum(ctx, right)
        case syntax.Binary("*", left, right):
            factor, counted = (right, left) if _counter(ctx, right) is None else (left, right)
            if _can_change(ctx, factor):
                advice = "multiply counters only by numbers and constants"
                _report_mean(ctx, factor.span, "this factor is not constant", advice)
            else:
                _check_sum(ctx, counted)
        case _:
            advice = "add up `sent(M)`, `delivered(M)` and `fired(action)`, as in `sent(Request) + 2 * fired(retry)`"
            _report_mean(ctx, node.span, "this is not a sum of counters", advice)


def _report_mean(ctx: Context, span: Span, why: str, advice: str) -> None:
    ctx.findings.error("DS0510", "unsupported form of `mean`", span, why, advice=advice)


def _counter(ctx: Context, node: syntax.Expression) -> Span | None:
    """The first counter within `node`."""
    for child in walk(node):
        if isinstance(child, syntax.Call) and isinstance(ctx.tables.call.get(id(child)), CounterMeaning):
            return child.span
    return None


def _check_linear(ctx: Context, node: syntax.Expression) -> None:
    """Check that counters are only added, subtracted, or multiplied by constants."""
    if _counter(ctx, node) is None:
        return
    match node:
        case syntax.Call() if isinstance(ctx.tables.call.get(id(node)), CounterMeaning):
            return
        case syntax.Unary("-", operand):
            _check_linear(ctx, operand)
        case syntax.Binary("+" | "-", left, right):
            _check_linear(ctx, left)
            _check_linear(ctx, right)
        case syntax.Binary("*", left, right):
            factor, counted = (right, left) if _counter(ctx, right) is None else (left, right)
            if _counter(ctx, factor) is not None:
                _report(ctx, node.span, "two counters are multiplied", "a bound must be linear in its counters")
                return
            if _can_change(ctx, factor):
                advice = "multiply counters only by numbers and constants"
                _report(ctx, factor.span, "this factor is not constant", advice)
            else:
                _check_linear(ctx, counted)
        case _:
            _report(ctx, node.span, "this is not a linear combination of counters", FORM)


def _can_change(ctx: Context, node: syntax.Expression) -> bool:
    """Return whether `node` contains anything other than numbers and constants."""
    return any(
        isinstance(child, syntax.Call | syntax.Attribute | syntax.Index)
        or (isinstance(child, syntax.Name) and not isinstance(ctx.tables.name.get(id(child)), ConstantMeaning))
        for child in walk(node)
    )


def _report(ctx: Context, span: Span, why: str, advice: str) -> None:
    ctx.findings.error(
        "DS0413",
        "unsupported form of bound",
        span,
        why,
        advice=advice,
        note="bounds are checked by a longest-path computation, which needs a linear combination of counters",
    )
