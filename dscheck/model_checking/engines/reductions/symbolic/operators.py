"""The strict operators on z3 terms; `semantics/operators.py` defines them."""

from collections.abc import Sequence
from operator import add, sub

import z3

from dscheck.model_checking.engines.reductions.symbolic.values import Term, Terms, is_small
from dscheck.model_checking.model.analysis.failures import is_fallible
from dscheck.model_checking.model.domains import (
    Bool,
    Domain,
    Id,
    Int,
    Map,
    Message,
    Optional,
    Record,
    Set,
    Stamp,
    Tuple,
    element_of,
    includes,
)
from dscheck.model_checking.model.expressions import Apply, Expression, Literal


def converted(terms: Terms, expression: Expression, value: Term, target: Domain) -> Term:
    """Like `Terms.converted` for the value of an expression, and exact for `none` and `{}`, which have no type."""
    if _is_blank(expression, target):
        assert isinstance(expression, Literal)
        return terms.literal(expression.value, target)
    return terms.converted(value, expression.domain, target)


def _is_blank(expression: Expression, target: Domain) -> bool:
    if not isinstance(expression, Literal):
        return False
    if expression.value is None:
        return isinstance(target, Optional)
    return isinstance(target, Set | Map) and type(expression.domain) is type(target) and not expression.value


def is_ordered(domain: Domain) -> bool:
    """Return whether `less` supports a domain."""
    if isinstance(domain, Record | Tuple):
        return all(map(is_ordered, domain.items))
    return isinstance(domain, Int | Id | Stamp)


def less(terms: Terms, left: Term, right: Term, domain: Domain) -> Term:
    """Return the formula `left < right`, which is lexicographic on tuples."""
    if not isinstance(domain, Record | Tuple):
        return left < right
    result = terms.false
    fields = zip(terms.fields(left, domain), terms.fields(right, domain), domain.items, strict=True)
    for one, other, item in reversed(list(fields)):
        result = terms.any_of(less(terms, one, other, item), terms.all_of(terms.equal(one, other), result))
    return result


def extremum(terms: Terms, kind: str, left: Term, right: Term, domain: Domain) -> Term:
    """Return the `min` or `max` of two values."""
    is_less = less(terms, left, right, domain)
    return terms.choice(is_less, left, right) if kind == "min" else terms.choice(is_less, right, left)


class Application:
    """One operator on the terms of its arguments.

    Attributes:
        fails: The formula that it is undefined for them.
        value: Its result otherwise.
    """

    def __init__(self, terms: Terms, node: Apply, values: Sequence[Term]) -> None:
        self._terms = terms
        self._node = node
        self._values = values
        self.fails = terms.false
        for translate in (self._on_scalars, self._on_sets, self._on_maps, self._on_records, self._uninterpreted):
            self.value = translate()
            if self.value is not None:
                break

    def _argument(self, position: int, domain: Domain) -> Term:
        return converted(self._terms, self._node.arguments[position], self._values[position], domain)

    def _fits(self, position: int, domain: Domain) -> bool:
        """Return whether the sort of `domain` can encode every value of an argument."""
        argument = self._node.arguments[position]
        if _is_blank(argument, domain) or includes(domain, argument.domain):
            return True
        sort = self._terms.sort
        if isinstance(domain, Optional) and sort(domain.inner) == sort(argument.domain):
            return True
        return bool(sort(domain) == sort(argument.domain))

    def _on_scalars(self) -> Term | None:
        terms, values, operator = self._terms, self._values, self._node.operator
        domains = [argument.domain for argument in self._node.arguments]
        match operator:
            case "not":
                return terms.negated(values[0])
            case "==" | "!=" | "iff":
                for domain in domains:
                    if self._fits(0, domain) and self._fits(1, domain):
                        is_equal = terms.equal(self._argument(0, domain), self._argument(1, domain))
                        return terms.negated(is_equal) if operator == "!=" else is_equal
            case "<" | "<=" | ">" | ">=" if all(map(is_ordered, domains)):
                left, right = values if operator in {"<", ">="} else values[::-1]
                is_less = less(terms, left, right, domains[0])
                return is_less if operator in {"<", ">"} else terms.negated(is_less)
            case "min" | "max" if all(map(is_ordered, domains)):
                best = values[0]
                for value in values[1:]:
                    best = extremum(terms, operator, best, value, domains[0])
                return terms.converted(best, domains[0], self._node.domain)
            case "+" | "-" if all(isinstance(domain, Int | Id) for domain in domains):
                return (add if operator == "+" else sub)(*values)
        return None

    def _on_sets(self) -> Term | None:
        terms, values, node = self._terms, self._values, self._node
        match node.operator, node.arguments, node.domain:
            case "in", (_, whole), _ if self._fits(0, element_of(whole.domain)):
                return terms.contains(values[1], whole.domain, self._argument(0, element_of(whole.domain)))
            case "length", (whole,), _ if is_small(whole.domain):
                entries = terms.entries(values[0], whole.domain)
                return z3.Sum([terms.choice(is_there, terms.integer(1), terms.integer(0)) for _, is_there in entries])
            case "set", _, Set(element):
                result = terms.literal((), node.domain)
                for position in range(len(values)):
                    result = z3.Store(result, self._argument(position, element), terms.true)
                return result
            case "union" | "difference", (_, other), Set() if self._fits(0, node.domain) and self._fits(1, node.domain):
                left, right = self._argument(0, node.domain), self._argument(1, node.domain)
                if _is_singleton(other) and right is values[1]:  # z3 decides a store much faster.
                    return z3.Store(left, right.arg(1), terms.literal(node.operator == "union", Bool()))
                return z3.SetUnion(left, right) if node.operator == "union" else z3.SetDifference(left, right)
        return None

    def _on_maps(self) -> Term | None:
        terms, values, node = self._terms, self._values, self._node
        if not node.arguments:
            return None
        match node.operator, node.arguments[0].domain, node.domain:
            case "put", _, Map(key, image):
                entry = terms.present(self._argument(2, image), image)
                return z3.Store(self._argument(0, node.domain), self._argument(1, key), entry)
            case "remove_keys", _, Map(key, image) if _is_singleton(node.arguments[1]):
                removed = values[1].arg(1)
                if removed.sort() == terms.sort(key):
                    return z3.Store(self._argument(0, node.domain), removed, terms.literal(None, Optional(image)))
            case "lookup", Map(key, image), _ if self._fits(1, key):
                self.fails, value = terms.unwrapped(values[0][self._argument(1, key)])
                return terms.converted(value, image, node.domain)
        return None

    def _on_records(self) -> Term | None:
        terms, values, node = self._terms, self._values, self._node
        match node.operator, node.arguments, node.domain:
            case "tuple", _, Record(items=items) | Tuple(items):
                return terms.sort(node.domain).constructor(0)(*map(self._argument, range(len(items)), items))
            case "field", (whole, Literal(at)), _ if isinstance(whole.domain, Record | Tuple):
                return terms.converted(terms.fields(values[0], whole.domain)[at], whole.domain.items[at], node.domain)
            case "message", (Literal(name), *_), Message() as messages:
                fields = map(self._argument, range(1, len(values)), messages.kind(name).items)
                return terms.message(messages, name, fields)
            case "kind", _, _ if kind := self._known_kind():
                return terms.literal(kind.name, node.domain)
            case "payload", (_, Literal(at)), _ if (kind := self._known_kind()) and at < len(kind.items):
                return terms.converted(values[0].arg(at), kind.items[at], node.domain)
        return None

    def _known_kind(self) -> Record | None:
        """Return the kind of the first argument, if its term constructs a message."""
        domain = self._node.arguments[0].domain
        assert isinstance(domain, Message)
        for number, kind in enumerate(domain.kinds):
            if self._values[0].decl().eq(self._terms.sort(domain).constructor(number)):
                return kind
        return None

    def _uninterpreted(self) -> Term:
        node = self._node
        signature = (node.operator, node.domain, *(argument.domain for argument in node.arguments))
        if is_fallible(node):
            self.fails = self._terms.unknown(("fails", signature), Bool(), *self._values)
        return self._terms.unknown(signature, node.domain, *self._values)


def _is_singleton(expression: Expression) -> bool:
    """Return whether an expression is `{x}`, whose term stores `x` in the empty set."""
    return isinstance(expression, Apply) and expression.operator == "set" and len(expression.arguments) == 1
