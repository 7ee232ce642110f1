"""Typing rules for functions with statements, which change only their locals and return a value on every path."""

from dataclasses import replace

from dscheck.base.diagnostics import Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.typechecking.literal_widening import widen
from dscheck.language.typechecking.sorting import KEY
from dscheck.language.typechecking.type_rules import join, phrase
from dscheck.language.types import Difference, Type, Unknown

FUNCTION_STATEMENTS = (
    syntax.LocalValue | syntax.LocalVariable | syntax.Assignments | syntax.If | syntax.For | syntax.Return | syntax.Pass
)


def infer_function_body(ctx: Context, node: syntax.FunctionBody, expected: Type | None) -> Type:
    """The type of the statements of a function, which is the join of the values that they return."""
    results: list[syntax.Expression] = []
    # A local has no value before the step, so `old` is not available.
    kind = "property" if ctx.scope.kind == "step" else ctx.scope.kind
    inner = replace(ctx, scope=replace(ctx.scope, kind=kind, yields_key=expected == KEY), results=results)
    inner.statements(inner, node.statements)
    if not syntax.always_returns(node.statements):
        start = node.statements[-1].span.start
        ctx.findings.error(
            "DS0440",
            "this function can end without a value",
            Span(start, start + len(ctx.source.slice(node.statements[-1].span).partition("\n")[0])),
            "some path continues after this",
            advice="add a last `return …`, or an `else` that returns; write `return none` if there is no value",
        )
    return _joined(ctx, results) if results else Unknown()


def _joined(ctx: Context, results: list[syntax.Expression]) -> Type:
    first, *others = results
    joined = ctx.tables.type_of[id(first)]
    for result in others:
        actual = ctx.tables.type_of[id(result)]
        wider = join(joined, actual, ctx.declarations.ordered)
        if wider is None:
            message = "this function returns values of different types"
            earlier = Label(first.span, f"this is {phrase(joined)}")
            ctx.findings.error("DS0303", message, result.span, f"this is {phrase(actual)}", related=(earlier,))
            return Unknown()
        joined = wider
    for result in results:
        widen(ctx, result, joined)
    return joined


def check_return(ctx: Context, node: syntax.Return) -> None:
    """Check a `return` that has a value or is in a function. It must be both."""
    if ctx.results is None:
        advice = "write `return` alone, and keep the value in a variable"
        ctx.findings.error("DS0440", "only a function returns a value", node.span, "not in a `def`", advice=advice)
    elif node.value is None:
        advice = "write `return none` if there is no value"
        label = "another `return` makes this a function"
        ctx.findings.error("DS0440", "this `return` needs a value", node.span, label, advice=advice)
    elif ctx.infer(node.value, KEY if ctx.scope.yields_key else None) == Difference():
        advice = "return a time or a comparison, or write the function as one expression: `def age() = now - since`"
        ctx.findings.error("DS0322", "`return` cannot take a difference of times", node.value.span, advice=advice)
    else:
        ctx.results.append(node.value)


def refuse_effect(ctx: Context, span: Span, does: str) -> None:
    """Report a statement in a function that does more than compute its value."""
    ctx.findings.error(
        "DS0440",
        f"a function cannot {does}",
        span,
        "it returns a value, so it may change only its own locals",
        advice="do this in the caller, or in a helper: a `def` in the process whose `return` has no value",
        note="guards and properties can call a function",
    )
