"""Typing rules for Python's `list`, `set`, `dict`, `int`, `bool`, and `all` and `any` of a collection.

list(s)        [x for x in s], without an order unless s is a list
set(l)         {x for x in l}
dict(pairs)    {pair[0]: pair[1] for pair in pairs}
int(b)         1 if b else 0
bool(x)        true if x else false
all(l)         all(x for x in l)
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.checked import Tables
from dscheck.language.findings import Findings
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import copied, walk
from dscheck.language.typechecking.expectations import check_inferred, check_iterable, infer_unwrapped
from dscheck.language.typechecking.templates import Template
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Bool, Empty, Int, List, Map, Set, Tuple, Type, Unknown


def infer_conversion(ctx: Context, node: syntax.Call, expected: Type | None) -> Type:
    """The type of a call of one of these functions."""
    name = node.function.name
    form = Template(ctx, node)
    if not node.arguments:
        return form.infer((syntax.ListOf if name == "list" else syntax.SetOf)((), span=node.span), expected)
    [operand] = node.arguments
    match name:
        case "bool":
            return form.infer(syntax.IfElse(syntax.Name("true"), operand, syntax.Name("false"), span=node.span))
        case "int":
            actual = infer_unwrapped(ctx, operand)
            if actual == Bool():
                return form.infer(syntax.IfElse(syntax.Number(1), operand, syntax.Number(0), span=node.span))
            check_inferred(ctx, operand, actual, Int())
            _refuse_quotient(ctx, operand)
            return form.infer(form.binary(operand, "+", syntax.Number(0)))
        case "all" | "any":
            return _quantified(form, name, operand)
        case "list" | "set" if isinstance(node, syntax.BuiltinCall) and (size := _size_of_tuple(ctx, operand)):
            items = tuple(  # for `[*pair]`
                syntax.Unpacked(copied(operand) if at else operand, syntax.Number(at), size, span=node.span)
                for at in range(size)
            )
            return form.infer((syntax.ListOf if name == "list" else syntax.SetOf)(items, span=node.span), expected)
        case _:
            return _collection(ctx, form, name, operand, expected)


def _size_of_tuple(ctx: Context, operand: syntax.Expression) -> int:
    """Return the number of items if `operand` is a tuple, and else 0. No type or error is recorded."""
    trial = replace(ctx, findings=Findings(), tables=Tables(), expansions=dict(ctx.expansions))
    actual = plain(trial.infer(operand))
    return len(actual.items) if isinstance(actual, Tuple) else 0


def _refuse_quotient(ctx: Context, operand: syntax.Expression) -> None:
    """Refuse `int(a / b)` and `int(a * 0.5)`, which Python rounds towards 0. Here they are already rounded down."""
    for part in walk(operand):
        if isinstance(part, syntax.Scaled) or (isinstance(part, syntax.Binary) and part.operator == "/"):
            advice = "remove `int`; `/`, `//` and a decimal factor give an integer, which they round down"
            ctx.findings.error("DS0310", "`int` cannot round a fraction", operand.span, advice=advice)


def _quantified(form: Template, name: str, operand: syntax.Expression) -> Type:
    binder, member = form.each("member", operand)
    generators = (syntax.Generator(binder, None),)
    return form.infer(syntax.Aggregate("all" if name == "all" else "any", member(), generators, span=form.span))


def _collection(ctx: Context, form: Template, name: str, operand: syntax.Expression, expected: Type | None) -> Type:
    if name == "list":
        ctx.tables.count_repetitions(operand)
    elif name != "dict":
        ctx.tables.discard_order(operand)
    element = check_iterable(ctx, operand)
    actual = plain(ctx.tables.type_of[id(operand)])
    binder, member = form.each("member", operand)
    match name, actual:
        case _, Empty():
            return form.infer((syntax.ListOf if name == "list" else syntax.SetOf)((), span=form.span), expected)
        case _ if element == Unknown():
            return Unknown()
        case ("list", List()) | ("dict", Map()):
            form.infer(operand)
            return actual
        case "list", _:
            return form.infer(syntax.View("list", member(), binder, None, span=form.span))
        case "dict", _:
            key, value = (syntax.Unpacked(member(), syntax.Number(at), 2, span=operand.span) for at in (0, 1))
            return form.infer(syntax.MapComprehension(key, value, binder, None, span=form.span), expected)
        case _, Set():
            form.infer(operand)
            return Set(element)
        case _:
            return form.infer(syntax.Comprehension("set", member(), binder, None, span=form.span), expected)
