"""Typing rules for functions with statements, which change only their locals and return a value on every path."""

from dataclasses import replace

from dscheck.base.diagnostics import Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.literal_widening import widen
from dscheck.language.typechecking.sort_keys import KEY
from dscheck.language.typechecking.type_rules import join, phrase
from dscheck.language.types import Bool, Difference, Optional, Type, Unknown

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
    joined = _joined(ctx, results) if results else Unknown()
    ends = (part for part in walk(node) if isinstance(part, syntax.Return) and part.is_implicit)
    if joined == Optional(Bool()) and (end := next(ends, None)):
        label = "some path gives `none`, which is not a condition"
        advice = "add a last `return false`, and a value to each `return`"
        ctx.findings.error("DS0440", "this function can end without a Boolean", end.span, label, advice=advice)
        return Unknown()
    return joined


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
    """Check a `return` with a value, which `shorthands` has given to each one in a function."""
    assert node.value is not None
    if ctx.results is None:
        advice = "write `return` alone, and keep the value in a variable"
        ctx.findings.error("DS0440", "only a function returns a value", node.span, "not in a `def`", advice=advice)
    elif ctx.infer(node.value, KEY if ctx.scope.yields_key else None) == Difference():
        advice = "return a time or a comparison, or write the function as one expression: `def age() = now - since`"
        ctx.findings.error("DS0322", "`return` cannot take a difference of times", node.value.span, advice=advice)
    else:
        ctx.results.append(node.value)


def refuse_effect(ctx: Context, span: Span, does: str) -> None:
    """Report a statement in a function that does more than compute its value."""
    ctx.findings.error(
        "DS0440",
        f"a top-level function cannot {does}",
        span,
        "it may change only its own locals",
        advice="do this in the caller, or move the `def` into the process",
        note="guards and properties can call a function",
    )
