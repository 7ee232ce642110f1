"""Builds the union or concatenation of many collections, and the merge of two maps, from binary IR operators."""

from dscheck.base.source import Span
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import MANY, join, max_elements
from dscheck.model_checking.model.domains import Domain, Int, element_of
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    empty_collection,
    tuple_of,
)
from dscheck.model_checking.model.lowering.context import BOOL
from dscheck.model_checking.model.lowering.formulas.failure_conditions import compare, item_at, length
from dscheck.model_checking.model.lowering.scope import internal

MERGE_BASE = internal("base", BOOL).name  # bound to the left operand of `+` on maps


def flat_map(name: str, over: Expression, condition: Expression | None, part: Expression) -> Expression:
    """Return the union of the sets `part`, or the concatenation of the lists `part`, for each `name` in `over`.

    The IR has no fold, so neighbouring parts are merged in a logarithmic number of rounds.
    """
    count = max_elements(over.domain)
    result = part.domain
    if isinstance(result, domains.List):
        result = domains.List(result.element, min(count * max_elements(result), MANY))
    parts = internal("parts", domains.List(result, count))
    first = item_at(parts, _number(0))
    merged: Expression = Conditional(compare(">", length(parts), 0), first, empty_collection(result), result)
    for _ in range(max(count - 1, 0).bit_length()):
        merged = Let(parts.name, _merged_pairs(parts, result), merged, result)
    return Let(parts.name, Collected("list", name, over, condition, part, parts.domain), merged, result)


def _merged_pairs(parts: Expression, result: Domain) -> Expression:
    count = max_elements(parts.domain)
    position = internal("position", Int(0, count))
    following = Apply("+", (position, _number(1)), Int(1, count + 1))
    operator = "union" if isinstance(result, domains.Set) else "concatenate"
    pair = Apply(operator, (item_at(parts, position), item_at(parts, following)), result)
    merged = Conditional(Apply("<", (following, length(parts)), BOOL), pair, item_at(parts, position), result)
    is_even = compare("==", Apply("%", (position, _number(2)), Int(0, 1)), 0)
    positions = Apply("positions", (parts,), domains.List(position.domain, count))
    return Collected("list", position.name, positions, is_even, merged, parts.domain)


def _number(value: int) -> Literal:
    return Literal(value, Int(value, value))


def entry_at(mapping: Expression, key: Expression) -> Expression:
    """Return the value of a map at a key that is known to be present."""
    assert isinstance(mapping.domain, domains.Map)
    return Apply("lookup", (mapping, key), mapping.domain.value, Failure("absent", "the map has no key {value}"))


def merged_maps(left: Expression, right: Expression, span: Span) -> Expression:
    """Lower `left + right` on maps. The entries of `right` win."""
    domain = join(left.domain, right.domain)
    assert isinstance(domain, domains.Map)
    if isinstance(right, Apply) and right.operator == "map":
        for entry in zip(right.arguments[::2], right.arguments[1::2], strict=True):
            left = Apply("put", (left, *entry), domain, span=span)
        return left
    base = Bound(MERGE_BASE, left.domain)
    update = internal("update", right.domain)
    key = internal("key", element_of(domain))
    key_sets = tuple(Collected("set", key.name, side, None, key, domains.Set(key.domain)) for side in (base, update))
    value = Conditional(Apply("in", (key, update), BOOL), entry_at(update, key), entry_at(base, key), domain.value)
    all_keys = Apply("union", key_sets, domains.Set(key.domain))
    merged = Collected("map", key.name, all_keys, None, tuple_of((key, value)), domain, span=span)
    return Let(base.name, left, Let(update.name, right, merged, domain), domain, span)
