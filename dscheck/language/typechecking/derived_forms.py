"""Derived forms, which abbreviate other expressions.

    abs(x)                 x if x >= 0 else -x
    get(m, k, d)           m[k] if k in m else d
    keys(m)                {k for k in m}
    values(m)              {m[k] for k in m}, or the list [m[k] for k in m] without an order where repetitions count
    max(m)                 max(keys(m)), given a map
    log[-1]                log[len(log) - 1]
    log[-k]                log[len(log) + -k if -k < 0 else -k], and likewise for a constant index
    max(s, default = d)    max(s) if len(s) > 0 else d
    R(b = 1, a = 2)        R(2, 1)
    Epoch                  0..EPOCHS, given `type Epoch = 0..EPOCHS`

Each expansion is recorded in `Tables.core`, so that later stages need no rules for the derived form. An operand
that occurs twice is copied, because its type and whether it may be `none` depend on its context. An expansion calls
functions only through `syntax.builtin_call` and binds only fresh names, so no definition of the spec can change it.
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.checked import BuiltinMeaning, ConstantMeaning, ProcessSetMeaning
from dscheck.language.named_fields import in_field_order
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import copied, literal_integer
from dscheck.language.typechecking.expectations import check, convert, infer_unwrapped, report_wrong_type
from dscheck.language.types import Difference, DistinctValues, Int, List, Map, Record, Set, Type, Unknown, Unordered

_FOR_A_LIST = {
    "get": "for a list, write `l[i] if i < len(l) else …`",
    "keys": "for the indices of a list, write `0..len(l) - 1`",
    "values": "use the list itself, or `{x for x in l}`, which has equal elements only once",
}


def infer_as(ctx: Context, node: syntax.Expression, core: syntax.Expression, expected: Type | None = None) -> Type:
    """Record that `node` abbreviates `core`, and return its type."""
    # A node can be typed repeatedly. Its first expansion must stay alive, because the tables are keyed by identity.
    return ctx.infer(ctx.tables.core.setdefault(id(node), core), expected)


def _length(collection: syntax.Expression) -> syntax.Call:
    return syntax.builtin_call("len", copied(collection))


def infer_absolute_value(ctx: Context, node: syntax.Call) -> Type:
    """The type of `abs(x)`."""
    [operand] = node.arguments
    actual = infer_unwrapped(ctx, operand)
    if not isinstance(actual, Int | Difference):
        report_wrong_type(ctx, "DS0310", "`abs` needs an integer or a difference of times", operand, actual, "")
        return Unknown()
    is_natural = syntax.Comparison((copied(operand), syntax.Number(0)), (">=",))
    negated = syntax.Unary("-", copied(operand), span=node.span)
    return infer_as(ctx, node, syntax.IfElse(operand, is_natural, negated, span=node.span))


def infer_map_function(ctx: Context, node: syntax.Call, expected: Type | None) -> Type:
    """The type of `get(m, k, default)`, `keys(m)` or `values(m)`."""
    function = node.function.name
    mapping, *other_arguments = node.arguments
    actual = infer_unwrapped(ctx, mapping)
    if not isinstance(actual, Map):
        for argument in other_arguments:
            ctx.infer(argument)
        advice = _FOR_A_LIST[function] if isinstance(actual, List) else ""
        report_wrong_type(ctx, "DS0310", f"`{function}` needs a map", mapping, actual, advice)
        return Unknown()
    if function == "get":
        key, default = other_arguments
        entry = syntax.Index(mapping, key, span=node.span)
        lookup = syntax.IfElse(entry, syntax.Binary("in", copied(key), copied(mapping)), default, span=node.span)
        return infer_as(ctx, node, lookup, expected)
    name = ctx.fresh_name("key", node)
    element = syntax.Name(name) if function == "keys" else syntax.Index(mapping, syntax.Name(name), span=node.span)
    binder = syntax.Binder(syntax.Identifier(name), mapping)
    if function == "values" and id(node) in ctx.tables.counted:
        return infer_as(ctx, node, syntax.View("list", element, binder, None, span=node.span))
    members = infer_as(ctx, node, syntax.Comprehension("set", element, binder, None, span=node.span))
    return DistinctValues(members.element) if function == "values" and isinstance(members, Set) else members


def infer_on_keys(ctx: Context, node: syntax.Call) -> Type:
    """The type of `min(m)` or `max(m)`. The expansion shows that no value is compared, which may be a process ID."""
    [mapping] = node.arguments
    keys = syntax.builtin_call("keys", copied(mapping), span=node.span)  # `why` must not show them as the map.
    return infer_as(ctx, node, replace(node, arguments=(keys,)))


def is_values_call(ctx: Context, node: syntax.Expression) -> bool:
    """Return whether an expression that is typed already is the built-in `values(m)`."""
    return ctx.tables.call.get(id(node)) == BuiltinMeaning("values")


def view_as_set(ctx: Context, node: syntax.Expression, actual: Type) -> Type:
    """Let `m.keys()` or `m.items()` be a set, as it is in Python's set operators and comparisons."""
    is_view = isinstance(node, syntax.MemberCall) and node.member.name.name in {"keys", "items"}
    if not (is_view and isinstance(actual, Unordered)):
        return actual
    return convert(ctx, node, syntax.builtin_call("set", replace(node), span=node.span))


def refuse_lazy_sequence(ctx: Context, node: syntax.Expression, reason: str) -> Type:
    """Report a use of `range`, `reversed`, `enumerate` or `zip` in which Python's result differs from a list."""
    advice = f"if you mean a list, write `list({ctx.text(node)})`"
    ctx.findings.error("DS0342", f"`{ctx.text(node)}` is not a list", node.span, reason, advice=advice)
    return Unknown()


def check_position(ctx: Context, items: syntax.Expression, position: syntax.Expression) -> None:
    """Check an index or slice bound of a list. A negative literal counts from the end."""
    check(ctx, position, Int())
    match position:
        case syntax.Unary("-", syntax.Number(distance) as number) if distance > 0:
            infer_as(ctx, position, syntax.Binary("-", _length(items), number))


def check_index(ctx: Context, items: syntax.Expression, index: syntax.Expression) -> None:
    """Check an index of a list. One that is constant or begins with `-` counts from the end if it is negative."""
    check_position(ctx, items, index)
    if literal_integer(index) is None and (_begins_with_minus(index) or _is_constant(ctx, index)):
        is_negative = syntax.Comparison((copied(index), syntax.Number(0)), ("<",))
        from_end = syntax.Binary("+", _length(items), copied(index), span=index.span)
        infer_as(ctx, index, syntax.IfElse(from_end, is_negative, copied(index), span=index.span))


def _begins_with_minus(node: syntax.Expression) -> bool:
    return _begins_with_minus(node.left) if isinstance(node, syntax.Binary) else isinstance(node, syntax.Unary)


def _is_constant(ctx: Context, node: syntax.Expression) -> bool:
    """Return whether a typed integer is arithmetic on numbers, constants and the sizes of process sets."""
    match node:
        case syntax.Name():
            return isinstance(ctx.tables.name.get(id(node)), ConstantMeaning)
        case syntax.Binary(_, left, right):
            return _is_constant(ctx, left) and _is_constant(ctx, right)
        case syntax.Unary(_, operand):
            return _is_constant(ctx, operand)
        case syntax.Call(syntax.Identifier("len"), (members,)):
            return isinstance(ctx.tables.name.get(id(members)), ProcessSetMeaning)
    return isinstance(node, syntax.Number)


def infer_with_default(
    ctx: Context, node: syntax.Call | syntax.Aggregate, default: syntax.NamedArgument, expected: Type | None
) -> Type:
    """The type of `max(s, default = d)` or `max(e for x in s, default = d)`, and likewise for `min`."""
    extreme: syntax.Expression
    is_nonempty: syntax.Expression
    if isinstance(node, syntax.Aggregate):
        takes_default = node.kind in {"min", "max"}
        extreme = replace(node, default=None)
        is_nonempty = syntax.Aggregate("any", syntax.Name("true"), copied(node.generators))
    else:
        takes_default = len(node.arguments) == 2
        extreme = replace(node, arguments=node.arguments[:1])
        is_nonempty = syntax.Comparison((_length(node.arguments[0]), syntax.Number(0)), (">",))
    if not takes_default or default.name.name != "default":
        return refuse_named_argument(ctx, default)
    return infer_as(ctx, node, syntax.IfElse(extreme, is_nonempty, default.value, span=node.span), expected)


def refuse_named_argument(ctx: Context, node: syntax.NamedArgument, remedy: str = "") -> Type:
    """Report a named argument in a call that does not take it."""
    advice = "pass the values by position; only records, messages and the spec's own functions take any by name"
    ctx.findings.error(
        "DS0309",
        f"this call has no named argument `{node.name.name}`",
        node.name.span,
        advice=remedy or advice,
    )
    return Unknown()


def infer_named_fields(ctx: Context, node: syntax.Call, record: syntax.RecordType) -> Type:
    """The type of a record constructor in which the last arguments, or all of them, are named."""
    values = in_field_order(node.function, node.arguments, record, ctx.findings)
    if values is None:
        return Record(record.name.name)
    return infer_as(ctx, node, replace(node, arguments=values))


def infer_alias_values(ctx: Context, node: syntax.Name, expected: Type | None) -> Type | None:
    """The type of an alias that is used as the set of its values. Return None if it does not denote such a set."""
    if isinstance(ctx.types.aliases.get(node.name), Unknown):
        return Unknown()
    outside = replace(ctx, locals={}, scope=replace(ctx.scope, lexical=False))
    match ctx.declarations.aliases[node.name].type:
        case syntax.RangeType(low, high):
            return infer_as(outside, node, syntax.Interval(low, high, span=node.span), expected)
        case syntax.InlineEnum(literals):
            names = tuple(syntax.Name(literal.name, span=literal.span) for literal in literals)
            return infer_as(outside, node, syntax.SetOf(names, span=node.span))
        case syntax.NamedType(name):
            return infer_as(outside, node, syntax.Name(name, span=node.span), expected)
        case _:
            return None
