"""Lowers ranges, record types, set inclusion, intersection, `subsets` and list slices to the basic IR operators."""

from dataclasses import replace
from itertools import chain, combinations

from dscheck.base.source import Span
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.failures import strictly
from dscheck.model_checking.model.analysis.intervals import MANY, as_interval, cardinality, hull
from dscheck.model_checking.model.domains import Domain, Int, element_of
from dscheck.model_checking.model.expressions import (
    Apply,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Narrow,
)
from dscheck.model_checking.model.lowering.context import BOOL, Lowering, conjunction, negation
from dscheck.model_checking.model.lowering.scope import internal

MAX_RANGE_SIZE = 100_000
"""The size limit for a range or record type that is iterated over or stored."""

MAX_POWERSET_BASE = 16
"""The size limit for the argument of `subsets`, which then has 65,536 subsets."""


def lower_range(lowering: Lowering, low: Expression, high: Expression, span: Span) -> Expression:
    """Lower the inclusive range `low..high` to a set, or raise a `SpecError` if it can be too large."""
    widest = Int(_possible_values(low).low, _possible_values(high).high)
    if widest.high - widest.low >= MAX_RANGE_SIZE:
        raise lowering.refuse(
            "DS0503",
            f"`{lowering.checked.source.slice(span)}` can have more than {MAX_RANGE_SIZE:,} members",
            span,
            "use a smaller range; the limit applies to iterating and storing, but not to `x in a..b`",
        )
    of = domains.Set(_numbers(low.domain, high.domain, widest))
    everything = Literal(frozenset(range(widest.low, widest.high + 1)), of, span)
    if isinstance(low, Literal) and isinstance(high, Literal):
        return everything
    number = internal("number", of.element)
    return Collected("set", number.name, everything, _between(number, low, high, span=span), number, of, span=span)


def all_records(lowering: Lowering, name: str, span: Span) -> Expression:
    """Lower a record type to the set of its values, or raise a `SpecError` if that is too large."""
    record = lowering.record(name)
    size = cardinality(record)
    if size > MAX_RANGE_SIZE:
        raise lowering.refuse(
            "DS0503",
            f"the record type `{name}` has more than {MAX_RANGE_SIZE:,} values",
            span,
            f"use smaller field types, or build only the values that matter: `{{{name}(…) for … in …}}`",
        )
    # If one field has no values, another may still have too many to list.
    return Literal(frozenset(domains.members(record) if size else ()), domains.Set(record), span)


def _possible_values(end: Expression) -> Int:
    """Return the interval of an end of a range. The domain of a literal, such as `Node[1]`, may hold other values."""
    return Int(end.value, end.value) if isinstance(end, Literal) else as_interval(end.domain)


def _numbers(low: Domain, high: Domain, widest: Int) -> Domain:
    """Return the element domain of a range. A range between two IDs contains IDs."""
    if isinstance(low, domains.Id) and low == high:
        return low
    return widest if widest.low <= widest.high else hull(widest.low)


def in_interval(element: Expression, low: Expression, high: Expression, span: Span) -> Expression:
    """Lower `element in low..high` to two comparisons."""
    return strictly((element, low, high), lambda *values: replace(_between(*values, span=span), span=span))


def _between(number: Expression, low: Expression, high: Expression, *, span: Span) -> Expression:
    return conjunction(Apply("<=", (low, number), BOOL, span=span), Apply("<=", (number, high), BOOL, span=span))


def intersection(left: Expression, right: Expression, span: Span) -> Expression:
    """Lower `left & right` as `left - (left - right)`."""
    one = internal("one", left.domain)
    lacking = Apply("difference", (one, right), left.domain)
    return Let(one.name, left, Apply("difference", (one, lacking), left.domain, span=span), left.domain, span)


def included(operator: str, left: Expression, right: Expression, span: Span) -> Expression:
    """Lower `<=`, `<`, `>=` or `>` on sets to a test for an empty difference."""
    if operator in {">", ">="}:
        mirrored = operator.replace(">", "<")
        return strictly((left, right), lambda larger, smaller: included(mirrored, smaller, larger, span))
    nothing = Literal(frozenset(), left.domain)
    if operator == "<=":
        return Apply("==", (Apply("difference", (left, right), left.domain), nothing), BOOL, span=span)
    one = internal("one", left.domain)
    other = internal("other", right.domain)
    within = Apply("==", (Apply("difference", (one, other), left.domain), nothing), BOOL, span=span)
    both = conjunction(within, Apply("!=", (one, other), BOOL, span=span))
    return Let(one.name, left, Let(other.name, right, both, BOOL, span), BOOL, span)


def subsets(lowering: Lowering, whole: Expression, span: Span) -> Expression:
    """Lower `subsets(whole)`, or raise a `SpecError` if the result can be too large."""
    element = element_of(whole.domain)
    max_size = (
        len(whole.value) if isinstance(whole, Literal) and isinstance(whole.value, frozenset) else cardinality(element)
    )
    if max_size > MAX_POWERSET_BASE:
        raise lowering.refuse(
            "DS0503",
            f"`{lowering.checked.source.slice(span)}` can have more than {2**MAX_POWERSET_BASE:,} members",
            span,
            f"use a set of at most {MAX_POWERSET_BASE} elements, or test for a subset with `x <= s`",
        )
    candidates = sorted(whole.value) if isinstance(whole, Literal) else tuple(domains.members(element))
    every = chain.from_iterable(combinations(candidates, size) for size in range(max_size + 1))
    of = domains.Set(domains.Set(element))
    everything = Literal(frozenset(map(frozenset, every)), of, span)
    if isinstance(whole, Literal):
        return everything
    part = internal("part", of.element)
    name = internal("whole", whole.domain)
    chosen = Collected("set", part.name, everything, included("<=", part, name, span), part, of, span=span)
    return Let(name.name, whole, chosen, of, span)


def lower_slice(base: Expression, low: Expression | None, high: Expression | None, text: str, span: Span) -> Expression:
    """Lower the slice `base[low..high]`, which excludes `high` and fails if a bound is outside the list."""
    assert isinstance(base.domain, domains.List)
    max_size = MANY if base.domain.capacity is None else base.domain.capacity
    whole = internal("whole", base.domain)
    size = Int(0, max_size)
    start = internal("start", Int(0, 0) if low is None else as_interval(low.domain))
    end = internal("end", size if high is None else as_interval(high.domain))
    length = Apply("length", (whole,), size)
    zero = Literal(0, Int(0, 0))
    outside = [Apply("<", (start, zero), BOOL), Apply("<", (end, start), BOOL), Apply("<", (length, end), BOOL)]
    fits = conjunction(*map(negation, outside))
    failure = Failure("absent", f"`{text}` reaches outside the list", span, text)
    checked = Narrow(Conditional(fits, end, Literal(-1, Int(-1, -1)), Int(-1, max_size)), size, failure, span)
    at = internal("at", size)
    last = internal("last", size)
    item = Apply(
        "item", (whole, at), base.domain.element, Failure("absent", f"`{text}`: no element {{value}}", span, text)
    )
    inside = conjunction(Apply("<=", (start, at), BOOL), Apply("<", (at, last), BOOL))
    places: Expression = Apply("positions", (whole,), domains.List(size, None))
    if max_size <= MAX_RANGE_SIZE:
        places = Literal(frozenset(range(max_size)), domains.Set(size))
    result: Expression = Collected("list", at.name, places, inside, item, base.domain, span=span)
    for name, value in ((last, checked), (end, high or length), (start, low or zero), (whole, base)):
        result = Let(name.name, value, result, base.domain, span)
    return result
