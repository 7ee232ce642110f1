"""The order of `ordered` enums.

The representation orders all enum values by their names. To compare or visit values in the order of their declaration,
the lowering replaces each by its *rank*, its position there, also inside records and collections.
"""

from collections.abc import Sequence

from dscheck.language import types
from dscheck.language.typechecking.type_rules import holds_ordered_enum, plain
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import join, max_elements
from dscheck.model_checking.model.domains import Int, element_of, holds_ids
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Let,
    Literal,
    fields_of,
    tuple_of,
)
from dscheck.model_checking.model.lowering.context import BOOL, Lowering
from dscheck.model_checking.model.lowering.formulas.flattening import entry_at
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.range_checks import as_member


def ranked(lowering: Lowering, value: Expression, static: types.Type) -> Expression:
    """Return a value that the representation orders as the spec orders `value`, which has the type `static`."""
    if not holds_ordered_enum(static, lowering.checked.record_types):
        return value
    whole = internal("ranked", value.domain)
    result = _ranked(lowering, whole, plain(static))
    return Let(whole.name, value, result, result.domain, value.span)


def _ranked(lowering: Lowering, value: Bound, static: types.Type) -> Expression:
    if isinstance(value.domain, domains.Optional):
        present = ranked(lowering, as_member(value, value.domain.inner), static)
        optional = domains.Optional(present.domain)
        is_none = Apply("==", (value, Literal(None, value.domain)), BOOL)
        return Conditional(is_none, Literal(None, optional), present, optional)
    match static:
        case types.Enumeration(literals):
            return _translated(value, *_table(literals))
        case types.Set(inner) | types.List(inner):
            member = internal("member", element_of(value.domain))
            rank = ranked(lowering, member, inner)
            if isinstance(static, types.Set):
                return Collected("set", member.name, value, None, rank, domains.Set(rank.domain))
            return Collected(
                "list", member.name, value, None, rank, domains.List(rank.domain, max_elements(value.domain))
            )
        case types.Map(keys, images):
            key = internal("key", element_of(value.domain))
            entry = ranked(lowering, key, keys), ranked(lowering, entry_at(value, key), images)
            return Collected(
                "map", key.name, value, None, tuple_of(entry), domains.Map(entry[0].domain, entry[1].domain)
            )
        case _:
            fields = zip(fields_of(value), _field_types(lowering, static), strict=True)
            return tuple_of(ranked(lowering, field, of) for field, of in fields)


def unranked(lowering: Lowering, rank: Expression, static: types.Type) -> Expression:
    """Undo `ranked` for a type that supports `<`."""
    if not holds_ordered_enum(static, lowering.checked.record_types):
        return rank
    whole = internal("rank", rank.domain)
    result: Expression
    if isinstance(enum := plain(static), types.Enumeration):
        values, ranks = _table(enum.literals)
        result = _translated(whole, ranks, values)
    else:
        fields = zip(fields_of(whole), _field_types(lowering, enum), strict=True)
        parts = tuple(unranked(lowering, field, of) for field, of in fields)
        result = Apply("tuple", parts, lowering.domain_of_static(enum))
    return Let(whole.name, rank, result, result.domain, rank.span)


def in_declared_order(lowering: Lowering, collection: Expression, static: types.Type) -> Expression:
    """Return the members of a set or the keys of a map as a list, if an `ordered` enum decides their order.

    Members with unordered IDs have no order, and stay a set so that the analyses of symmetry see them.
    """
    match plain(static):
        case types.Set(element) | types.Map(element) if holds_ordered_enum(element, lowering.checked.record_types):
            member = internal("member", element_of(collection.domain))
        case _:
            return collection
    if holds_ids(member.domain, lowering.unordered):
        return collection
    rank = ranked(lowering, member, element)
    table = internal("by rank", domains.Map(rank.domain, member.domain))
    by_rank = Collected("map", member.name, collection, None, tuple_of((rank, member)), table.domain)
    key = internal("key", rank.domain)
    domain = domains.List(member.domain, max_elements(collection.domain))
    members = Collected("list", key.name, table, None, entry_at(table, key), domain)
    return Let(table.name, by_rank, members, domain, collection.span)


def _field_types(lowering: Lowering, static: types.Type) -> tuple[types.Type, ...]:
    if isinstance(static, types.Record):
        return lowering.checked.record_types[static.name]
    assert isinstance(static, types.Tuple)
    return static.items


def _table(literals: tuple[str, ...]) -> tuple[list[Literal], list[Literal]]:
    """Return the values of an enum and their ranks."""
    values = [Literal(literal, domains.Enum((literal,))) for literal in literals]
    return values, [Literal(rank, Int(rank, rank)) for rank in range(len(literals))]


def _translated(value: Bound, sources: Sequence[Literal], targets: Sequence[Literal]) -> Expression:
    """Look up a value that is among the `sources`. Unlike a map, a chain of tests is known not to fail."""
    result: Expression = targets[-1]
    for source, target in zip(sources[-2::-1], targets[-2::-1], strict=True):
        result = Conditional(Apply("==", (value, source), BOOL), target, result, join(target.domain, result.domain))
    return result
