"""Warns about a number or collection as a condition, where a comparison or an index has probably been forgotten.

    forall r in Replica: Primary.acked      true unless the map is empty; `acked[r]` was meant
    mode == IDLE or BUSY                    always true; `mode == BUSY` was meant

Python reads them the same way. So in a body they are only suspicious, but a property with one may test nothing.
"""

from collections.abc import Iterator

from dscheck.language import syntax
from dscheck.language.checked import (
    BuiltinMeaning,
    ConstantMeaning,
    Expansion,
    OwnVariableMeaning,
    ProcessSetMeaning,
    RemoteVariableMeaning,
    SharedVariableMeaning,
    Tables,
    ValuesMeaning,
    WordMeaning,
)
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import children, literal_integer, walk
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Bool, Id, Int, List, Map, Set, Type, Unknown

_SIZE_FUNCTIONS = tuple(map(BuiltinMeaning, ("len", "min", "max", "abs")))


def check_conditions(ctx: Context, code: object, tables: Tables, *, is_property: bool) -> None:
    """Report the suspicious conditions in a member, a function or a property."""
    for node, actual in _conditions(code, tables):
        text = ctx.text(node)
        test = f"{text} != 0" if actual == Int() else f"len({text}) > 0"
        is_certain = True
        if _holds_booleans(actual):
            message = f"`{text}` is true whenever it is not empty, even if it holds only `false`"
            items = f"{text}.values()" if isinstance(actual, Map) else text
            advice = f"add an index, or write `all({items})` or `any({items})`; for its size, write `{test}`"
        elif _is_constant(node, tables):
            if _is_switch(ctx, node, tables) and not _lacks_comparison(node, code, is_property):
                continue
            message = f"`{text}` is a constant and no Boolean, so this condition does not depend on the state"
            advice = f"compare something with it; if it is a switch, write `{test}`"
        elif name := _unused_key(node, actual, code, tables):
            message = f"`{text}` is true whenever it is not empty, and `{name}` is never used"
            advice = f"write `{text}[{name}]` for the entry, or `{test}` for the size"
        elif _is_positive_variable(ctx, node, tables):
            message = f"`{text}` is never 0, so this condition is always true"
            advice = "compare it with something"
        elif actual == Int() and isinstance(node, syntax.Binary) and node.operator in ("+", "-", "*"):
            message = f"`{text}` is a number, and true whenever it is not 0"
            advice = f"compare it with something, or write `{test}`"
            is_certain = False
        else:
            continue
        reported_as = "DS0433" if is_property and is_certain else "DS0434"
        ctx.findings.warning(reported_as, message, node.span, "used as a condition", advice=advice)


def _conditions(code: object, tables: Tables) -> Iterator[tuple[syntax.Expression, Type]]:
    """Yield the numbers and collections that are tested for truth, each with its own type."""
    for node in walk(code):
        if id(node) not in tables.converted:
            continue
        match tables.core.get(id(node)):
            case syntax.Comparison((syntax.BuiltinCall(_, (tested,)), syntax.Number(0)), (">",)):
                yield tested, tables.type_of[id(tested)]
            case syntax.Comparison((tested, syntax.Number(0)), _):
                yield tested, Int()


def _holds_booleans(a_type: Type) -> bool:
    """Return whether one or more indices lead to a Boolean, or a set has Booleans as members."""
    match a_type:
        case Map(_, item) | List(item) | Set(item):
            return plain(item) == Bool() or (isinstance(item, Map | List) and _holds_booleans(item))
    return False


def _is_constant(node: object, tables: Tables) -> bool:
    match node:
        case syntax.Number() | syntax.ConstantUse():
            return True
        case syntax.Name():
            meaning = tables.name.get(id(node))
            is_fixed_set = isinstance(meaning, ProcessSetMeaning | ValuesMeaning) or meaning == WordMeaning("others")
            return is_fixed_set or isinstance(meaning, ConstantMeaning)
        case syntax.Binary() | syntax.Unary():
            return all(_is_constant(operand, tables) for operand in children(node))
        case syntax.Call(_, arguments) if tables.call.get(id(node)) in _SIZE_FUNCTIONS:
            return all(_is_constant(argument, tables) for argument in arguments)
        case syntax.Call() if isinstance(callee := tables.call.get(id(node)), Expansion):
            return _is_constant(callee.declaration.body, callee.tables)
    return False


def _is_positive_variable(ctx: Context, node: syntax.Expression, tables: Tables) -> bool:
    """Return whether a node is a variable with a range such as `1..N`."""
    match tables.name.get(id(node)) or tables.attribute.get(id(node)):
        case OwnVariableMeaning(process, name) | RemoteVariableMeaning(process, name):
            variable = ctx.declarations.processes[process].variables.get(name)
        case SharedVariableMeaning(name):
            variable = ctx.declarations.shared[name]
        case _:
            return False
    declared = variable and variable.type
    while isinstance(declared, syntax.NamedType) and declared.name in ctx.declarations.aliases:
        declared = ctx.declarations.aliases[declared.name].type
    return isinstance(declared, syntax.RangeType) and (literal_integer(declared.low) or 0) > 0


def _is_switch(ctx: Context, node: object, tables: Tables) -> bool:
    """Return whether a constant expression is declared as 0 or 1."""
    match node:
        case syntax.Number(0 | 1) | syntax.Binary("%", _, syntax.Number(2)):
            return True
        case syntax.Name(name) if name in ctx.declarations.constants:
            return _is_switch(ctx, ctx.declarations.constants[name].value, tables)
        case syntax.IfElse(then, _, otherwise) | syntax.Binary("-", syntax.Number(1) as then, otherwise):
            return _is_switch(ctx, then, tables) and _is_switch(ctx, otherwise, tables)
        case syntax.Call() if isinstance(callee := tables.call.get(id(node)), Expansion):
            return _is_switch(ctx, callee.declaration.body, callee.tables)
    return False


def _lacks_comparison(constant: syntax.Expression, code: object, is_property: bool) -> bool:
    """Return whether a constant stands where no switch would, as in `x == A or B`, or as what a property claims."""
    for node in walk(code):
        match node:
            case syntax.Binary(operator, left, right) if right.span == constant.span:
                if isinstance(left, syntax.Binary) and left.operator == operator:
                    left = left.right
                signs = left.operators if isinstance(left, syntax.Comparison) else ()
                if (operator == "or" and signs) or (operator == "and" and "!=" in signs):
                    return True
                if operator == "implies" and is_property:
                    return True
            case syntax.Quantifier(body=claim) | syntax.Aggregate(element=claim) if claim.span == constant.span:
                return True
    return False


def _unused_key(tested: syntax.Expression, actual: Type, code: object, tables: Tables) -> str:
    """Return a name that is bound around a map, could be its key, and is used nowhere. Else return ""."""
    if not isinstance(actual, Map):
        return ""
    for owner in walk(code):
        if not isinstance(owner, syntax.Quantifier | syntax.Aggregate):
            continue
        if not owner.span.start <= tested.span.start < owner.span.end:
            continue
        for binder in walk(owner):
            if isinstance(binder, syntax.Binder) and syntax.Name(binder.name.name) not in walk(owner):
                over = tables.type_of.get(id(binder.over), Unknown())
                is_written = binder.name.span.end - binder.name.span.start == len(binder.name.name)
                if is_written and isinstance(actual.key, Id | Int) and over == Set(actual.key):
                    return binder.name.name
    return ""
