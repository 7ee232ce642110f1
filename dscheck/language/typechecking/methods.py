"""Typing rules for the methods of lists, sets and maps that change nothing. All are derived forms.

m.values()     [m[k] for k in m], without an order; likewise `keys` and `items`
m.get(k)       get(m, k, none), or `k in m and m[k]` in a condition
l.index(x)     {l[i]: i for i in reversed(range(len(l)))}[x]
l.count(x)     count(y in l if y == x)
s.union(t)     s + set(t); likewise the other methods of sets
"""

from functools import reduce

from dscheck.base.wording import counted
from dscheck.language import syntax
from dscheck.language.builtins import METHODS
from dscheck.language.checked import BuiltinMeaning
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import copied, literal_integer
from dscheck.language.typechecking.expectations import CONDITION, refuse_order, report_wrong_type
from dscheck.language.typechecking.templates import Template
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Empty, List, Map, Set, Type, Unknown, Unordered

_OWNERS = {"m": (Map, "a map"), "l": (List, "a list"), "s": (Set, "a set"), "c": (object, "")}
"""The types that have a method, by the first letter of its signature."""

_SET_OPERATORS = {"union": "+", "intersection": "&", "difference": "-", "symmetric_difference": "^"}


def infer_method(ctx: Context, node: syntax.MemberCall, owner: Type, expected: Type | None) -> Type:
    """The type of a call of one of `METHODS`, given the type of the collection."""
    if core := ctx.tables.core.get(id(node)):
        return ctx.infer(core, expected)
    if not _is_valid(ctx, node, owner):
        return Unknown()
    form = Template(ctx, node)
    base, name = node.member.base, node.member.name.name
    match name:
        case "keys" | "values" | "items":
            return _view(form, base, name, expected)
        case "get" if expected is CONDITION and len(node.arguments) == 1:  # A missing key is false, and no failure.
            [key] = node.arguments
            entry = syntax.Index(copied(base), copied(key), span=node.span)
            return form.infer(form.binary(form.binary(key, "in", base), "and", entry), CONDITION)
        case "get":
            ctx.tables.call[id(node)] = BuiltinMeaning("get")
            return form.infer(_entry_or_default(form, base, *node.arguments), expected)
        case "copy":
            form.infer(base)
            return owner
        case "index" if isinstance(owner, Unordered):
            return refuse_order(ctx, base, "`index`")
        case "index":
            items = form.let("items", base)
            binder, index = form.each_position(items)
            backwards = form.binary(form.last_position(items), "-", index())
            firsts = syntax.MapComprehension(form.at(items, backwards), copied(backwards), binder, None, span=node.span)
            return form.infer(syntax.PositionOf(firsts, node.arguments[0], span=node.span))
        case "count":
            binder, element = form.each("element", form.let("items", base)())
            is_wanted = form.compared(element(), "==", form.let("wanted", node.arguments[0])())
            return form.infer(syntax.Count((binder,), is_wanted, span=node.span))
        case _:
            return form.infer(_set_operation(form, base, name, node.arguments), expected)


def _is_valid(ctx: Context, node: syntax.MemberCall, owner: Type) -> bool:
    method = METHODS[node.member.name.name]
    kind, needed = _OWNERS[method.signature[0]]
    if not isinstance(owner, kind) and not (kind is Set and owner == Empty()):
        advice = "declare the type of this collection" if owner == Empty() else ""
        report_wrong_type(ctx, "DS0310", f"`{method.name}` is a method of {needed}", node.member.base, owner, advice)
        return False
    is_too_many = method.max_arguments is not None and len(node.arguments) > method.max_arguments
    if is_too_many or len(node.arguments) < method.min_arguments:
        message = f"`{method.name}` cannot take {counted(len(node.arguments), 'argument')}"
        advice = f"write `{method.signature}`"
        ctx.findings.error("DS0309", message, node.member.name.span, method.description, advice=advice)
        return False
    return True


def _view(form: Template, mapping: syntax.Expression, name: str, expected: Type | None) -> Type:
    binder, key = form.each("key", mapping)
    value = syntax.Index(mapping, key(), span=form.span)
    element = {"keys": key(), "values": value, "items": syntax.TupleOf((key(), value), span=form.span)}[name]
    if name != "values" and expected is not None and isinstance(plain(expected), Set):
        return form.infer(syntax.Comprehension("set", element, binder, None, span=form.span))
    return form.infer(syntax.View("list", element, binder, None, span=form.span))


def _entry_or_default(
    form: Template, mapping: syntax.Expression, key: syntax.Expression, default: syntax.Expression | None = None
) -> syntax.Expression:
    """Unlike the function `get`, the method also evaluates a default that it does not need, which may fail."""
    default = default or syntax.Name("none", span=form.span)
    is_empty = default in (syntax.SetOf(()), syntax.ListOf(()))
    if is_empty or isinstance(default, syntax.Name) or literal_integer(default) is not None:
        return form.call("get", mapping, key, default)
    return form.call("get", form.let("map", mapping)(), form.let("key", key)(), form.let("default", default)())


def _set_operation(
    form: Template, base: syntax.Expression, name: str, arguments: tuple[syntax.Expression, ...]
) -> syntax.Expression:
    others = [
        one if isinstance(one, syntax.SetOf) else syntax.builtin_call("set", one, span=one.span) for one in arguments
    ]
    match name:
        case "issubset" | "issuperset":
            return form.compared(base, "<=" if name == "issubset" else ">=", others[0])
        case "isdisjoint":
            return form.compared(form.call("len", form.binary(base, "&", others[0])), "==", syntax.Number(0))
        case _:
            return reduce(lambda left, right: form.binary(left, _SET_OPERATORS[name], right), others, base)
