"""Orders the enums and records that a spec compares with `<`, `min`, `max` or `sorted`, as if they were `ordered`.

Given `enum Level = low | high`, `level < high` can mean only the order of the declaration. But that order also
decides how loops visit the values, so it must hold in the whole spec: the analysis adds the word and starts again.
An enum that shares a value with another stays unordered, since the two may disagree about its place.
"""

from collections.abc import Iterable
from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import substituted
from dscheck.language.typechecking.type_rules import has_order, plain
from dscheck.language.types import Enumeration, Optional, Record, Tuple, Type, Vector

_Declaration = syntax.EnumType | syntax.InlineEnum | syntax.RecordType


def with_implied_order(spec: syntax.Spec, *contexts: Context) -> syntax.Spec | None:
    """Return the spec with `ordered` for the types that were compared in these contexts, or None if none allows it."""
    ctx = contexts[0]
    tables = [one.tables for one in contexts]
    tables += (expansion.tables for one in contexts for expansion in one.expansions.values())
    compared = {a_type for one in tables for a_type in one.compared}
    spans = {node.span for a_type in compared for node in _to_be_ordered(ctx, a_type) or ()}
    named: list[syntax.EnumType] = []

    def convert(node: object) -> object | None:
        match node:
            case syntax.EnumType() if node.span in spans:
                return replace(node, ordered=True)
            case syntax.RecordType() if node.span in spans:
                return replace(node, fields=substituted(node.fields, convert), ordered=True)
            case syntax.InlineEnum(literals) if node.span in spans:
                name = ctx.source.unused_name(f"{literals[0].name}_to_{literals[-1].name}")
                named.append(syntax.EnumType(syntax.Identifier(name), literals, True, span=node.span))
                return syntax.NamedType(name, span=node.span)
        return None

    declarations = substituted(spec.declarations, convert)
    ordered = replace(spec, declarations=(*declarations, *named))
    return None if ordered == spec else ordered


def _to_be_ordered(ctx: Context, a_type: Type) -> list[_Declaration] | None:
    """Return the declarations that must be `ordered` for a type to have a total order, or None if none would do."""
    known = ctx.declarations
    match a_type:
        case Optional() | Vector():
            return None
        case _ if has_order(a_type, known.ordered_types):
            return []
        case Enumeration(literals):
            enums: list[syntax.EnumType | syntax.InlineEnum] = [*known.enums.values(), *known.inline_enums]
            owners = [enum for enum in enums if _values(enum).intersection(literals)]
            sharing = [enum for enum in enums if any(_values(enum) & _values(owner) for owner in owners)]
            return [*sharing] if len(sharing) == 1 else None
        case Record(name):
            fields = _to_be_ordered_in(ctx, ctx.types.records[name])
            return None if fields is None else [known.records[name], *fields]
        case Tuple(items):
            return _to_be_ordered_in(ctx, map(plain, items))
        case _:
            return None


def _to_be_ordered_in(ctx: Context, items: Iterable[Type]) -> list[_Declaration] | None:
    found: list[_Declaration] = []
    for item in items:
        declarations = _to_be_ordered(ctx, item)
        if declarations is None:
            return None
        found += declarations
    return found


def _values(enum: syntax.EnumType | syntax.InlineEnum) -> set[str]:
    return {literal.name for literal in enum.literals}
