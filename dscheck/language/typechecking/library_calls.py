"""Typing rules for those forms of `shorthands.library` that need types. All are derived forms.

divmod(a, b)            (a // b, a % b)
replace(r, b = 1)       R(r.a, 1)
deepcopy(c)             c, since values are never shared
pairwise(l)             [(l[i - 1], l[i]) for i in 0..len(l) - 1 if i > 0]
combinations(l, 2)      [(l[i], l[j]) for i in 0..len(l) - 1 for j in 0..len(l) - 1 if i < j]
permutations(l, 2)      likewise with `i != j`; without an order if l has none
"""

from functools import reduce
from itertools import combinations

from dscheck.language import syntax
from dscheck.language.checked import BuiltinMeaning
from dscheck.language.named_fields import in_field_order
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import literal_integer
from dscheck.language.typechecking.expectations import (
    check,
    check_iterable,
    infer_unwrapped,
    refuse_order,
    report_wrong_type,
    require_element_type,
)
from dscheck.language.typechecking.first_match import has_fixed_order
from dscheck.language.typechecking.templates import Template, Use
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Int, List, Record, Type, Unknown


def infer_library_call(ctx: Context, node: syntax.LibraryCall, expected: Type | None) -> Type:
    """The type of a call of one of these functions."""
    name = node.function.name
    ctx.tables.call[id(node)] = BuiltinMeaning(name)
    form = Template(ctx, node)
    operand, *others = node.arguments
    match name:
        case "deepcopy":
            return form.infer(operand, expected)
        case "divmod":
            if Unknown() in (check(ctx, operand, Int()), check(ctx, others[0], Int())):
                return Unknown()
            dividend, divisor = form.let("dividend", operand), form.let("divisor", others[0])
            parts = tuple(form.binary(dividend(), sign, divisor()) for sign in "/%")
            return form.infer(syntax.TupleOf(parts, span=node.span))
        case "replace":
            return _replaced(ctx, form, node)
    if core := ctx.tables.core.get(id(node)):
        return ctx.infer(core)
    ctx.tables.count_repetitions(operand)
    element = check_iterable(ctx, operand)
    require_element_type(ctx, operand)
    if element == Unknown():
        return Unknown()
    return _pairwise(ctx, form, operand) if name == "pairwise" else _selections(ctx, form, node)


def _replaced(ctx: Context, form: Template, node: syntax.LibraryCall) -> Type:
    original, *changes = node.arguments
    actual = infer_unwrapped(ctx, original)
    if not isinstance(actual, Record):
        advice = "for a map, write `m | {k: v}`; for a tuple, build a new one, as in `(t[0], x)`"
        report_wrong_type(ctx, "DS0310", "only the fields of a record can be replaced", original, actual, advice)
        return Unknown()
    declaration = ctx.declarations.records[actual.name]
    record = form.let("record", original)
    changed = {change.name.name for change in changes if isinstance(change, syntax.NamedArgument)}
    names = (syntax.Identifier(field.name.name, span=node.span) for field in declaration.fields)
    kept = (
        syntax.NamedArgument(name, syntax.Attribute(record(), name, span=node.span))
        for name in names
        if name.name not in changed
    )
    constructor = syntax.Identifier(actual.name, span=node.span)
    values = in_field_order(constructor, (*changes, *kept), declaration, ctx.findings)
    return actual if values is None else form.infer(syntax.Call(constructor, values, span=node.span))


def _as_list(ctx: Context, form: Template, collection: syntax.Expression) -> Use:
    """Name the list of the elements of a collection. The caller must not reveal an order that the collection lacks."""
    if type(plain(ctx.tables.type_of[id(collection)])) is not List:
        binder, member = form.each("member", collection)
        collection = form.listed(member(), binder)
        ctx.tables.in_any_order[id(collection)] = collection
    return form.let("items", collection)


def _pairwise(ctx: Context, form: Template, collection: syntax.Expression) -> Type:
    if not has_fixed_order(ctx, collection):
        return refuse_order(ctx, collection, "`pairwise`")
    items = _as_list(ctx, form, collection)
    binder, index = form.each_position(items)
    pair = form.at(items, form.binary(index(), "-", syntax.Number(1))), form.at(items, index())
    is_later = form.compared(index(), ">", syntax.Number(0))
    return form.infer(form.listed(syntax.TupleOf(pair, span=form.span), binder, is_later))


def _selections(ctx: Context, form: Template, node: syntax.LibraryCall) -> Type:
    collection, size = node.arguments
    ctx.infer(size)
    is_ordered = has_fixed_order(ctx, collection)
    is_combination = node.function.name == "combinations"
    if is_combination and not (is_ordered or node.is_symmetric):
        text, number = ctx.text(collection), ctx.text(size)
        ctx.findings.error(
            "DS0412",
            f"the items of each combination would depend on the order of `{text}`, which has none",
            collection.span,
            "it may give (a, b) or (b, a)",
            advice=f"write `permutations({text}, {number})` for every order, or "
            f"`combinations(sorted({text}), {number})`, which needs process IDs to be declared `ordered`",
            note="`all` and `any` need no order if their test plainly treats the items alike, as `a.x != b.x` does",
        )
        return Unknown()
    items = _as_list(ctx, form, collection)
    positions = (form.each_position(items, f"index{at}_") for at in range(literal_integer(size) or 0))
    binders, indices = zip(*positions, strict=True)
    sign = "<" if is_combination and is_ordered else "!="
    tests = (form.compared(one(), sign, other()) for one, other in combinations(indices, 2))
    more = (
        *(syntax.Generator(binder, None) for binder in binders[1:-1]),
        syntax.Generator(binders[-1], reduce(lambda left, right: form.binary(left, "and", right), tests)),
    )
    element = syntax.TupleOf(tuple(form.at(items, index()) for index in indices), span=node.span)
    kind = syntax.Comprehension if is_ordered else syntax.View
    return form.infer(kind("list", element, binders[0], None, more, span=node.span))
