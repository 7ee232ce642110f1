"""Formulas that are true in the states where an expression fails, and that never fail themselves.

They let a derived guard predict a failure without raising it. A failure raised by a guard would replace all the
transitions of a step by one, and would spread to `silence` and `quiet`.
"""

from collections.abc import Collection
from dataclasses import replace

from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.failures import is_fallible
from dscheck.model_checking.model.analysis.intervals import as_interval, max_elements
from dscheck.model_checking.model.analysis.traversal import children_of, mentions
from dscheck.model_checking.model.domains import (
    Domain,
    Int,
    element_of,
    includes,
    inner_domains,
    iteration_order_depends_on,
)
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Failure,
    Let,
    Literal,
    Narrow,
    Quantified,
    fields_of,
)
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, conjunction, disjunction, negation
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.range_checks import as_member

_UNREACHABLE = Failure("absent", "no element {value}")
_NEVER_FAILS = internal("never fails", BOOL)


def never_failing(formula: Expression) -> Expression:
    """Mark a formula that is constructed never to fail, so that no failure condition is derived from its parts."""
    return Let(_NEVER_FAILS.name, formula, _NEVER_FAILS, BOOL)


def failure_condition(expression: Expression, unordered: Collection[str]) -> Expression:
    """Return the condition under which evaluating `expression` fails.

    Args:
        expression: An expression from a body. It invokes no definition that can fail.
        unordered: The process sets without an order. A quantifier over their IDs fails if it fails in some order.
    """

    def fails(part: Expression | None) -> Expression:
        return FALSE if part is None else failure_condition(part, unordered)

    match expression:
        case Let(_NEVER_FAILS.name):
            return FALSE
        case Apply(_, arguments):
            return disjunction(*map(fails, arguments), _is_undefined(expression))
        case Narrow(value, domain):
            return disjunction(fails(value), _is_outside(value, domain))
        case Connective(kind, left, right):
            return disjunction(fails(left), both(negation(left) if kind == "or" else left, fails(right)))
        case Conditional(test, then, otherwise):
            return disjunction(fails(test), branch(test, fails(then), fails(otherwise)))
        case Let(name, value, body):
            return disjunction(fails(value), let(name, value, fails(body)))
        case Quantified(kind, name, over, body):
            body_fails = fails(body)
            continues = disjunction(body_fails, body if kind == "forall" else negation(body))
            if iteration_order_depends_on(over.domain, unordered):
                continues = TRUE
            return disjunction(fails(over), reached_in_order(name, over, body_fails, continues))
        case Collected(kind, name, over, condition, element):
            selected = condition or TRUE
            inside = disjunction(fails(condition), both(selected, fails(element)))
            empty = negation(exists(name, over, selected)) if kind in {"min", "max"} else FALSE
            return disjunction(fails(over), exists(name, over, inside), empty)
        case _:
            return disjunction(*map(fails, children_of(expression)))


def true_or_failing(formula: Expression, unordered: Collection[str]) -> Expression:
    """Return a formula that is true where `formula` is true or fails."""

    def total(part: Expression) -> Expression:
        return true_or_failing(part, unordered)

    rest: Expression
    match formula:
        case Let(_NEVER_FAILS.name):
            return formula
        case Connective("or", left, right):
            return replace(formula, left=total(left), right=total(right))
        case Connective("and", first, right):
            rest = replace(formula, right=total(right))
        case Conditional(first, then, otherwise):
            rest = replace(formula, then=total(then), otherwise=total(otherwise))
        case Quantified("exists", _, first, body) | Let(_, first, body):
            rest = replace(formula, body=total(body))
        case _:
            first = rest = formula
    return disjunction(failure_condition(first, unordered), rest)


def _is_undefined(application: Apply) -> Expression:
    match application:
        case Apply("/" | "%", (_, divisor)) if is_fallible(application):
            return compare("==", divisor, 0)
        case Apply("lookup", (mapping, key)):
            return negation(Apply("in", (key, mapping), BOOL))
        case Apply("item" | "replace", (items, index, *_)) if isinstance(items.domain, domains.List):
            return disjunction(compare("<", index, 0), Apply(">=", (index, length(items)), BOOL))
        case _:
            return FALSE


def _is_outside(value: Expression, target: Domain) -> Expression:
    if includes(target, value.domain):
        return FALSE
    match value.domain, target:
        case domains.Optional(inner), _:
            is_none = Apply("==", (value, Literal(None, value.domain)), BOOL)
            none_is_outside = Literal(not isinstance(target, domains.Optional), BOOL)
            return branch(is_none, none_is_outside, _is_outside(as_member(value, inner), target))
        case _, domains.Optional(inner):
            return _is_outside(value, inner)
        case Int() | domains.Id(), _:
            interval = as_interval(target)
            return disjunction(compare("<", value, interval.low), compare(">", value, interval.high))
        case domains.Enum(), domains.Enum(literals):
            return negation(Apply("in", (value, Literal(frozenset(literals), domains.Set(target))), BOOL))
        case domains.Set() | domains.List() | domains.Map(), _:
            return _collection_is_outside(value, target)
        case _:
            return disjunction(*map(_is_outside, fields_of(value), inner_domains(target)))


def _collection_is_outside(value: Expression, target: Domain) -> Expression:
    collection = internal("collection", value.domain)
    element = internal("element", element_of(value.domain))
    outside = _is_outside(element, element_of(target))
    too_long: Expression = FALSE
    match value.domain, target:
        case domains.Map(_, images), domains.Map(_, allowed):
            image = Apply("lookup", (collection, element), images, _UNREACHABLE)
            outside = disjunction(outside, _is_outside(image, allowed))
        case _, domains.List(_, int(capacity)):
            too_long = compare(">", length(collection), capacity)
    return let(collection.name, value, disjunction(too_long, exists(element.name, collection, outside)))


def reached_in_order(name: str, over: Expression, goal: Expression, continues: Expression) -> Expression:
    """Return the formula that some element satisfies `goal` and every element before it satisfies `continues`."""
    if goal == FALSE or continues == TRUE:
        return exists(name, over, goal)
    element = Bound(name, element_of(over.domain))
    if isinstance(over.domain, domains.List) or not isinstance(element.domain, Int | domains.Id):
        items = as_list(over)
        position = internal(f"{name} position", Int(0, max_elements(items.domain)))
        item = item_at(items, position)
        positions = Apply("positions", (items,), domains.List(position.domain, None))
        goal = let(name, item, goal)
        continues = let(name, item, continues)
        element = position
        over = positions
    current = internal(f"current {name}", element.domain)
    earlier = forall(element.name, over, disjunction(Apply(">=", (element, current), BOOL), continues))
    return exists(element.name, over, both(goal, let(current.name, element, earlier)))


def as_list(collection: Expression) -> Expression:
    """Return the elements of a collection as a list, in iteration order."""
    if isinstance(collection.domain, domains.List):
        return collection
    element = internal("element", element_of(collection.domain))
    capacity = max_elements(collection.domain)
    if isinstance(collection, Apply) and collection.operator == "set":
        capacity = min(capacity, len(collection.arguments))
    return Collected("list", element.name, collection, None, element, domains.List(element.domain, capacity))


def item_at(items: Expression, position: Expression) -> Expression:
    """Return the element of a list at a position that is known to be valid."""
    return Apply("item", (items, position), element_of(items.domain), _UNREACHABLE)


def length(collection: Expression) -> Expression:
    """Return the number of elements of a collection."""
    return Apply("length", (collection,), Int(0, max_elements(collection.domain)))


def compare(operator: str, value: Expression, number: int) -> Expression:
    """Compare an expression with a constant."""
    return Apply(operator, (value, Literal(number, Int(number, number))), BOOL)


# The constructors below drop operands that do not affect the result, so the operands must be known not to fail.


def both(first: Expression, second: Expression) -> Expression:
    """Build `first and second`."""
    return FALSE if FALSE in (first, second) else conjunction(first, second)


def branch(test: Expression, then: Expression, otherwise: Expression) -> Expression:
    """Build `then if test else otherwise`."""
    return then if then == otherwise else Conditional(test, then, otherwise, then.domain)


def exists(name: str, over: Expression, body: Expression) -> Expression:
    """Build an existential quantifier."""
    return FALSE if body == FALSE else Quantified("exists", name, over, body, BOOL)


def forall(name: str, over: Expression, body: Expression) -> Expression:
    """Build a universal quantifier."""
    return TRUE if body == TRUE else Quantified("forall", name, over, body, BOOL)


def let(name: str, value: Expression, body: Expression) -> Expression:
    """Bind `name` in `body`."""
    return Let(name, value, body, body.domain) if mentions(body, name) else body
