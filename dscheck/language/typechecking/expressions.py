"""Dispatches each kind of expression to its typing rule."""

from dataclasses import replace
from typing import assert_never

from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.typechecking.attributes import infer_attribute
from dscheck.language.typechecking.calls import infer_arguments, infer_call
from dscheck.language.typechecking.collections import (
    infer_aggregate,
    infer_comprehension,
    infer_index,
    infer_interval,
    infer_items,
    infer_map,
    infer_slice,
    infer_tuple,
)
from dscheck.language.typechecking.comparisons import infer_comparison, infer_shape_test
from dscheck.language.typechecking.derived_forms import (
    infer_with_default,
    refuse_named_argument,
)
from dscheck.language.typechecking.exact import infer_scaled, refuse_decimal
from dscheck.language.typechecking.expectations import as_number, bind_all, infer_unwrapped
from dscheck.language.typechecking.functions import infer_function_body
from dscheck.language.typechecking.names import infer_name
from dscheck.language.typechecking.operators import infer_binary, infer_if_else, infer_unary
from dscheck.language.typechecking.sort_keys import KEY
from dscheck.language.typechecking.temporal import refuse_temporal
from dscheck.language.types import Bool, Int, Optional, Time, Tuple, Type, Unknown


def infer_expression(ctx: Context, node: syntax.Expression, expected: Type | None) -> Type:
    """Infer the type of `node`. `expected` is a hint for literals and is not enforced."""
    match node:
        case syntax.Number(0) if ctx.scope.kind == "initial" and expected in (Time(), Optional(Time())):
            return _start_time(ctx, node)
        case syntax.Number():
            return Int()
        case syntax.Text():
            return _text(ctx, node)
        case syntax.Name():
            return infer_name(ctx, node, expected)
        case syntax.Attribute():
            return infer_attribute(ctx, node, expected)
        case syntax.Index():
            return infer_index(ctx, node)
        case syntax.Slice():
            return infer_slice(ctx, node)
        case syntax.Call(_, arguments) | syntax.MemberCall(_, arguments) if syntax.Starred in map(type, arguments):
            infer_arguments(ctx, arguments)  # The analysis starts again, once it knows how many there are.
            return Unknown()
        case syntax.Call():
            return infer_call(ctx, node, expected)
        case syntax.ClampedSlice():
            from dscheck.language.typechecking.sequences import infer_clamped_slice

            return infer_clamped_slice(ctx, node)
        case syntax.TupleOf(items) if expected == KEY:
            return Tuple(tuple(as_number(ctx, item, infer_unwrapped(ctx, item)) for item in items))
        case syntax.TupleOf():
            return infer_tuple(ctx, node, expected)
        case syntax.SetOf() | syntax.ListOf():
            return infer_items(ctx, node, expected)
        case syntax.Interval():
            return infer_interval(ctx, node, expected)
        case syntax.MapOf() | syntax.MapComprehension():
            return infer_map(ctx, node, expected)
        case syntax.LazyGenerator() | syntax.Starred():
            from dscheck.language.typechecking.sequences import refuse_outside_call

            return refuse_outside_call(ctx, node)
        case syntax.Comprehension():
            return infer_comprehension(ctx, node, expected)
        case syntax.Quantifier(_, binders, condition):
            bind_all(ctx, binders, condition)
            return Bool()
        case syntax.Count(binders, condition):
            for binder in binders:
                ctx.tables.count_repetitions(binder.over)
            bind_all(ctx, binders, condition)
            return Int()
        case syntax.NamedArgument():
            return refuse_named_argument(ctx, node)
        case syntax.Aggregate() if node.default is not None:
            return infer_with_default(ctx, node, node.default, expected)
        case syntax.Aggregate():
            return infer_aggregate(ctx, node)
        case syntax.Binary():
            return infer_binary(ctx, node, expected)
        case syntax.PatternTest(shape=shape) if shape is not None:
            return infer_shape_test(ctx, node, shape)
        case syntax.Comparison():
            return infer_comparison(ctx, node)
        case syntax.EventOrder():
            from dscheck.language.typechecking.events import infer_event_order

            return infer_event_order(ctx, node)
        case syntax.Scaled():
            return infer_scaled(ctx, node)
        case syntax.Decimal():
            return refuse_decimal(ctx, node)
        case syntax.Placeholder() | syntax.EventQuantifier():
            from dscheck.language.typechecking.events import refuse_outside_blocks

            return refuse_outside_blocks(ctx, node)
        case syntax.Quantity():
            raise AssertionError("the analysis has converted all quantities")
        case syntax.Unary():
            return infer_unary(ctx, node)
        case syntax.IfElse():
            return infer_if_else(ctx, node, expected)
        case syntax.Temporal():
            return refuse_temporal(ctx, node)
        case syntax.MemberCall():
            from dscheck.language.typechecking.member_calls import infer_member_call

            return infer_member_call(ctx, node, expected)
        case syntax.LetBlock():
            return _let_block(ctx, node, expected)
        case syntax.FunctionBody():
            return infer_function_body(ctx, node, expected)
        case syntax.SortKey():
            from dscheck.language.typechecking.sorting import infer_key

            return infer_key(ctx, node)
        case syntax.Lambda():
            from dscheck.language.typechecking.sorting import refuse_lambda

            return refuse_lambda(ctx, node)
        case _:
            assert_never(node)


def _start_time(ctx: Context, node: syntax.Number) -> Type:
    """The type of an initial `0`, which only a physical clock can show."""
    own = ctx.process()
    candidates = [own] if own and own.physical_clock else ctx.declarations.processes.values()
    if not any(process.has_wall_clock for process in candidates):
        advice = "use the type `time?` with the value `none`, and assign `now` in `on start`"
        ctx.findings.error(
            "DS0322", "a monotonic clock has no time 0", node.span, "its origin is unknown", advice=advice
        )
    return Time()


def _let_block(ctx: Context, node: syntax.LetBlock, expected: Type | None) -> Type:
    for local in node.values:
        if ctx.is_self(local.value):
            ctx = ctx.at(replace(ctx.scope, selves=ctx.scope.selves | {local.name.name}))
        ctx = ctx.bind(local.name, ctx.infer(local.value), "a value named by `let`")
    return ctx.infer(node.result, KEY if expected == KEY else None)


def _text(ctx: Context, node: syntax.Text) -> Type:
    ctx.findings.error(
        "DS0321",
        "a string cannot be used as a value",
        node.span,
        "strings are allowed only in titles and `assert` messages",
        advice="use an enum: `red | green`",
    )
    return Unknown()
