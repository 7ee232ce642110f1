"""Converts values to the domain of their destination, inserting run-time range checks only where needed."""

from collections.abc import Iterable
from dataclasses import replace

from dscheck.base.source import Span
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.failures import strictly
from dscheck.model_checking.model.analysis.intervals import join
from dscheck.model_checking.model.domains import Domain, contains, includes
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Narrow,
    empty_collection,
    fields_of,
    tuple_of,
)


def fit(value: Expression, target: Domain, what: str, span: Span | None) -> Expression:
    """Convert a well-typed value to the domain `target`, adding a `Narrow` unless it always fits.

    `what` names the destination in the failure message, and `span` is the location to report.
    """
    value = with_typed_empties(value, target)
    if isinstance(value, Literal) and contains(target, value.value):
        return Literal(value.value, target, value.span)
    if isinstance(value, Apply) and not value.arguments and value.operator in {"set", "list", "map"}:
        return Apply(value.operator, (), target, span=value.span)
    if includes(target, value.domain):
        return value
    if isinstance(value.domain, domains.Optional) and not isinstance(target, domains.Optional):
        value = unwrap(value, what, span)
        if includes(target, value.domain):
            return value
    if isinstance(target, domains.Optional) and not isinstance(value.domain, domains.Optional):
        return fit(value, target.inner, what, span)
    match target, value.domain:
        case domains.List(element, int(capacity)), domains.List(other, _):
            if not includes(element, other):
                value = Narrow(value, domains.List(element, None), _outside(what, element, span), span)
            failure = _failure_of(what, "capacity", f"would hold more than {capacity}: {{value}}", span)
            return Narrow(value, target, failure, span)
        case _:
            return Narrow(value, target, _outside(what, target, span), span)


def with_typed_empties(value: Expression, target: Domain) -> Expression:
    """Give each untyped `{}` or `[]` in `value` the kind of collection that `target` has in its place."""
    if isinstance(target, domains.Optional):
        target = target.inner
    if not _has_untyped_empty(value.domain) or value.domain == target:
        return value
    match value.domain, target:
        case _, domains.Set() | domains.Map() | domains.List() if value.domain in domains.UNTYPED_EMPTY:
            return strictly((value,), lambda _: empty_collection(target, value.span))
        case domains.Set(inner) | domains.List(inner) as whole, domains.Set(wanted) | domains.List(wanted):
            element = with_typed_empties(Bound("element·", inner), wanted)
            domain = replace(whole, element=element.domain)
            return Collected(
                "set" if isinstance(whole, domains.Set) else "list", "element·", value, None, element, domain
            )
        case domains.Map(keys, inner), domains.Map(wanted_keys, wanted):
            key = Bound("key·", keys)
            mapping = Bound("map·", value.domain)
            image = Apply("lookup", (mapping, key), inner, Failure("absent", "the map has no key {value}"))
            entry = (with_typed_empties(key, wanted_keys), with_typed_empties(image, wanted))
            converted = domains.Map(entry[0].domain, entry[1].domain)
            return Let(
                mapping.name, value, Collected("map", key.name, mapping, None, tuple_of(entry), converted), converted
            )
        case domains.Tuple(), domains.Tuple(items):
            return tuple_of(map(with_typed_empties, fields_of(value), items))
        case domains.Optional(inner), _:
            none = Literal(None, value.domain)
            present = with_typed_empties(as_member(value, inner), target)
            optional = domains.Optional(present.domain)
            return Conditional(Apply("==", (value, none), domains.Bool()), Literal(None, optional), present, optional)
        case _:
            return value


def with_typed_elements(collection: Expression, element: Domain) -> Expression:
    """Like `with_typed_empties`, for the elements of a set or list or the keys of a map, which meet an `element`."""
    of = collection.domain
    return with_typed_empties(
        collection, replace(of, key=element) if isinstance(of, domains.Map) else domains.Set(element)
    )


def unified(values: Iterable[Expression]) -> tuple[Expression, ...]:
    """Give the untyped empty collections among `values` the type of the others."""
    values = tuple(values)
    common = join(*(value.domain for value in values))
    return tuple(with_typed_empties(value, common) for value in values)


def _has_untyped_empty(domain: Domain) -> bool:
    inner = domains.inner_domains(domain)
    return bool(inner) and (domain in domains.UNTYPED_EMPTY or any(map(_has_untyped_empty, inner)))


def unwrap(value: Expression, what: str, span: Span | None) -> Expression:
    """Return the inner value of an optional, failing with `absent` if it is `none`."""
    if not isinstance(value.domain, domains.Optional):
        return value
    failure = _failure_of(what, "absent", "is none where a value is needed", span)
    return Narrow(value, value.domain.inner, failure, span)


def as_member(value: Expression, target: Domain) -> Expression:
    """Change the domain of a value that is known to be in `target`."""
    return Narrow(value, target, _outside("it", target, value.span), value.span)


def without_checks(value: Expression) -> Expression:
    """Return an expression without the range checks around it."""
    return without_checks(value.value) if isinstance(value, Narrow) else value


def _outside(what: str, target: Domain, span: Span | None) -> Failure:
    return _failure_of(what, "range", f"would be {{value}}, outside {format_domain(target)}", span)


def _failure_of(what: str, kind: str, predicate: str, span: Span | None) -> Failure:
    return Failure(kind, f"{what} {predicate}", span, what.replace("`", ""))


def format_domain(domain: Domain) -> str:
    """Format a domain as a type of the spec language."""
    match domain:
        case domains.Bool():
            return "bool"
        case domains.Int(low, high):
            return f"{low}..{high}"
        case domains.Enum(literals):
            return " | ".join(literals)
        case domains.Id(process, size):
            return f"{process} (ids 0..{size - 1})"
        case domains.Optional(inner):
            return f"{format_domain(inner)}?"
        case domains.Set(element):
            return f"set[{format_domain(element)}]"
        case domains.Map(key, value):
            return f"map[{format_domain(key)}, {format_domain(value)}]"
        case domains.List(element, None):
            return f"list[{format_domain(element)}]"
        case domains.List(element, capacity):
            return f"list[{format_domain(element)}, {capacity}]"
        case domains.Record(name, _):
            return name.removesuffix("·")
        case domains.Tuple(items):
            return f"({', '.join(map(format_domain, items))})"
        case domains.Stamp():
            return "stamp"
        case domains.Vector(process, _):
            return f"vector[{process}]"
        case domains.Message(kinds):
            return " | ".join(kind.name for kind in kinds)
        case domains.Bag(element):
            return f"bag[{format_domain(element)}]"
