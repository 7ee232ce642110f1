"""The type of a local variable, which is declared or follows from its first value."""

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.typechecking.comparisons import whole_enum
from dscheck.language.typechecking.declared_types import static_type
from dscheck.language.typechecking.expectations import check
from dscheck.language.typechecking.literal_widening import widen
from dscheck.language.typechecking.type_rules import parts_of, phrase
from dscheck.language.types import Difference, Empty, List, Map, Nothing, Optional, Set, Type, Unknown


def local_type(ctx: Context, node: syntax.LocalVariable) -> Type:
    """Check `var x = e` or `var x: T = e` in a body, and return the type of `x`."""
    name = node.name.name
    if node.type is not None:
        declared = static_type(ctx, node.type, allow_unbounded=True)
        check(ctx, node.value, declared, Label(node.name.span, f"`{name}` is declared here"))
        return declared
    actual = ctx.infer(node.value)
    if actual == Difference():
        advice = f"write `let {name} = …`, or keep the times themselves"
        ctx.findings.error("DS0322", "a difference of times cannot be stored", node.value.span, advice=advice)
        return Unknown()
    if any(isinstance(part, Nothing | Empty) for part in parts_of(actual, {})):
        examples = f"`var {name}: Node? = none`, `var {name}: set[Node] = {{}}` or `var {name}: list[0..3, 4] = []`"
        label = f"its value is {phrase(actual)}, which fits many types"
        ctx.findings.error("DS0127", "this variable needs a type", node.name.span, label, advice=f"write {examples}")
        return Unknown()
    whole = _with_whole_enums(ctx, actual)
    widen(ctx, node.value, whole)
    return whole


def _with_whole_enums(ctx: Context, a_type: Type) -> Type:
    match a_type:
        case Optional(inner) | Set(inner) | List(inner):
            return type(a_type)(_with_whole_enums(ctx, inner))
        case Map(key, value):
            return Map(_with_whole_enums(ctx, key), _with_whole_enums(ctx, value))
        case _:
            return whole_enum(ctx, a_type)
