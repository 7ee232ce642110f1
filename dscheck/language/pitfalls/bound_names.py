"""Warns about bound names that are not what they seem.

invariant i for k, v in m: v >= 0           both names range over the keys
step s: all(v >= old(v) for v in l)         `old(v)` is `v`, since only the state has an old value
"""

import re
from itertools import groupby

from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS
from dscheck.language.checked import (
    BuiltinMeaning,
    Expansion,
    OwnVariableMeaning,
    RemoteVariableMeaning,
    SharedVariableMeaning,
    Tables,
    WordMeaning,
    walk_with_callees,
)
from dscheck.language.findings import quoted_names
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.type_rules import comparable, element_of, plain
from dscheck.language.types import Map, Tuple, Unknown

_ENDS_IN_FOR = re.compile(r"\bfor\s*\Z")
_STATE_WORDS = frozenset({WordMeaning("now"), WordMeaning("quiet"), WordMeaning("silence")})


def check_binders(ctx: Context, binders: tuple[syntax.Binder, ...], owner: object, tables: Tables) -> None:
    """Report each `a, b in c` among the binders of a property, quantifier or action that looks like unpacking."""
    start = binders[0].span.start
    follows_for = bool(_ENDS_IN_FOR.search(ctx.source.text, ctx.source.text.rfind("\n", 0, start) + 1, start))
    for _, sharing in groupby(binders, key=lambda binder: (binder.over.span, binder.over)):
        group = list(sharing)
        names = [syntax.Name(binder.name.name) for binder in group]
        over = group[0].over
        collection = plain(tables.type_of.get(id(over), Unknown()))
        element = element_of(collection)
        if len(group) == 1 or (not follows_for and _are_equated(names, owner)):
            continue
        text = ctx.text(over)
        pattern = f"({', '.join(name.name for name in names)})"
        if isinstance(element, Tuple) and len(element.items) == len(names):
            if any(_is_used_as_tuple(name, owner, tables) for name in names):
                continue
            what, unpacking = "tuples", f"{pattern} in {text}"
        elif isinstance(collection, Map) and len(names) == 2:
            could_be_value = comparable(collection.key, plain(collection.value), ctx.declarations.ordered)
            if not could_be_value or _is_used_as_key(names[1], owner):
                continue
            what, unpacking = "keys", f"{pattern} in {text}.items()"
        else:
            continue
        product = ", ".join(f"{name.name} in {text}" for name in names)
        if not isinstance(owner, syntax.Quantifier | syntax.Count):  # A parameter cannot be unpacked.
            unpacking = f"{names[0].name} in {text}"
        ctx.findings.warning(
            "DS0435",
            f"{quoted_names(name.name for name in names)} each range over all the {what} of `{text}`",
            group[0].name.span.to(group[-1].name.span),
            "nothing is unpacked",
            advice=f"write `{unpacking}` for one item at a time, or `{product}` for all combinations",
        )


def _are_equated(names: list[syntax.Name], code: object) -> bool:
    """Return whether two of the names are tested for equality, as in `forall a, b in chosen: a == b`."""
    return any(
        isinstance(node, syntax.Comparison)
        and node.operators[0] in ("==", "!=")
        and all(operand in names for operand in node.operands)
        for node in walk(code)
    )


def _is_used_as_tuple(name: syntax.Name, code: object, tables: Tables) -> bool:
    for node in walk(code):
        match node:
            case syntax.Index(base, index) if name in (base, index):
                return True
            case syntax.Call(_, arguments) if name in arguments:
                if not isinstance(tables.call.get(id(node)), BuiltinMeaning):
                    return True
    return False


def _is_used_as_key(name: syntax.Name, code: object) -> bool:
    for node in walk(code):
        match node:
            case syntax.Index(_, key) | syntax.Attribute(key) | syntax.Call(syntax.Identifier("get"), (_, key, _)):
                if key == name:
                    return True
            case syntax.MemberCall(syntax.Attribute(_, syntax.Identifier("get")), (key, *_)) if key == name:
                return True
    return False


def check_old(ctx: Context, condition: syntax.Expression) -> None:
    """Report each `old(e)` in a step property, or in a function that it calls, whose `e` is the same in all states."""
    waiting: list[tuple[object, Tables, frozenset[str]]] = [(condition, ctx.tables, frozenset())]
    visited = set()
    for code, tables, given in waiting:  # The list grows.
        # A parameter or a `let` stands for its expression, which `old` evaluates again. A bound name does not.
        varying = set(given)
        for node in walk(code):
            callee = tables.call.get(id(node))
            if isinstance(node, syntax.LocalValue) and _varies(node.value, tables, varying):
                varying.add(node.name.name)
            elif isinstance(node, syntax.Call) and callee == BuiltinMeaning("old"):
                if not _varies(node.arguments, tables, varying):
                    _report_old(ctx, node)
            elif isinstance(node, syntax.Call | syntax.MemberCall) and isinstance(callee, Expansion):
                arguments = node.arguments if isinstance(node, syntax.Call) else (node.member.base, *node.arguments)
                pairs = zip(callee.declaration.parameters, arguments, strict=True)
                names = frozenset(one.name.name for one, argument in pairs if _varies(argument, tables, varying))
                if (id(callee), names) not in visited:
                    visited.add((id(callee), names))
                    waiting.append((callee.declaration.body, callee.tables, names))


def _report_old(ctx: Context, call: syntax.Call) -> None:
    text = ctx.text(call.arguments[0])
    ctx.findings.warning(
        "DS0436",
        f"`old({text})` is the same as `{text}`, because it reads no variable",
        call.span,
        "a bound name has no earlier value",
        advice=f"put the variable itself inside, as in `old(Store.version[key])`, or write `{text}` without `old`",
    )


def _varies(code: object, tables: Tables, varying: set[str]) -> bool:
    """Return whether an expression reads the state, or one of the `varying` names that stand for it."""
    is_named = any(isinstance(node, syntax.Name) and node.name in varying for node in walk(code))
    return is_named or any(_reads_state(node, own) for node, own in walk_with_callees(code, tables))


def _reads_state(node: object, tables: Tables) -> bool:
    meaning = tables.name.get(id(node)) or tables.attribute.get(id(node)) or tables.call.get(id(node))
    if isinstance(meaning, BuiltinMeaning):
        return meaning.name in BUILTINS and BUILTINS[meaning.name].where != "anywhere"
    if isinstance(meaning, WordMeaning):
        return meaning in _STATE_WORDS
    is_variable = isinstance(meaning, RemoteVariableMeaning | OwnVariableMeaning | SharedVariableMeaning)
    return is_variable or isinstance(node, syntax.EventOrder)
