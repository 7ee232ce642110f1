"""The z3 sorts of domains, and the terms of values.

    Int, Id, Stamp, Enum          an integer          Set    an array of Booleans
    Optional, Record, Tuple       a datatype          Map    an array of optional values
    Message                       a datatype          List   an uninterpreted sort

Each value has one encoding in a sort, so equal terms stand for equal values, and different terms for different ones.
"""

from collections.abc import Callable, Hashable, Iterable
from functools import cache
from typing import Any

import z3

from dscheck.model_checking.model.analysis.intervals import cardinality
from dscheck.model_checking.model.domains import (
    Bool,
    Domain,
    Enum,
    Id,
    Int,
    List,
    Map,
    Message,
    Optional,
    Record,
    Set,
    Stamp,
    Tuple,
    Value,
    element_of,
    members,
)

Term = Any  # z3 has no type stubs.
_MAX_UNROLLED = 16  # possible elements of a collection


class Terms:
    """Builds the terms of one z3 context. The connectives fold `true` and `false`, which `is` can test for.

    They call the C interface, because `z3.And` and the like spend most of their time on coercing sorts.
    """

    def __init__(self, context: Any) -> None:
        self.context = context
        self.true = z3.BoolVal(True, context)
        self.false = z3.BoolVal(False, context)
        self.sort: Callable[[Domain], Any] = cache(self._sort)
        self.literal: Callable[[Value, Domain], Term] = cache(self._literal)
        self._datatype = cache(self._new_datatype)
        self._numbers: dict[Hashable, int] = {}

    # --- logic ---

    def all_of(self, *formulas: Term) -> Term:
        """Return the conjunction."""
        return self._connected(z3.Z3_mk_and, formulas, self.true, self.false)

    def any_of(self, *formulas: Term) -> Term:
        """Return the disjunction."""
        return self._connected(z3.Z3_mk_or, formulas, self.false, self.true)

    def _connected(self, connect: Any, formulas: Iterable[Term], neutral: Term, deciding: Term) -> Term:
        operands = [formula for formula in formulas if formula is not neutral]
        if any(operand is deciding for operand in operands):
            return deciding
        if len(operands) < 2:
            return operands[0] if operands else neutral
        handles = (z3.Ast * len(operands))(*(operand.as_ast() for operand in operands))
        return z3.BoolRef(connect(self.context.ref(), len(operands), handles), self.context)

    def negated(self, formula: Term) -> Term:
        """Return the negation."""
        if formula is self.true:
            return self.false
        if formula is self.false:
            return self.true
        return z3.BoolRef(z3.Z3_mk_not(self.context.ref(), formula.as_ast()), self.context)

    def equal(self, left: Term, right: Term) -> Term:
        """Return the formula that two terms of one sort are equal."""
        if left is right:
            return self.true
        return z3.BoolRef(z3.Z3_mk_eq(self.context.ref(), left.as_ast(), right.as_ast()), self.context)

    def choice(self, test: Term, then: Term, otherwise: Term) -> Term:
        """Return the term that is `then` if `test` is true, and else `otherwise`."""
        if test is self.true:
            return then
        if test is self.false:
            return otherwise
        handle = z3.Z3_mk_ite(self.context.ref(), test.as_ast(), then.as_ast(), otherwise.as_ast())
        return _general_class(then)(handle, self.context)

    # --- values ---

    def unknown(self, key: Hashable, domain: Domain, *arguments: Term) -> Term:
        """Apply the uninterpreted function that `key` identifies. Without arguments it is a free constant."""
        sorts = [argument.sort() for argument in arguments]
        return z3.Function(f"f{self._number(key)}", *sorts, self.sort(domain))(*arguments)

    def integer(self, value: int) -> Term:
        """Return an integer constant."""
        return self.literal(value, Stamp())

    def present(self, value: Term, domain: Domain) -> Term:
        """Turn a value of `domain` into an optional one."""
        return self.sort(Optional(domain)).constructor(1)(value)

    def unwrapped(self, optional: Term) -> tuple[Term, Term]:
        """Return the formula that an optional value is `none`, and the value that it has otherwise."""
        sort = optional.sort()
        return sort.recognizer(0)(optional), sort.accessor(1, 0)(optional)

    def fields(self, value: Term, domain: Record | Tuple) -> list[Term]:
        """Return the fields of a record or tuple."""
        return [self.sort(domain).accessor(0, at)(value) for at in range(len(domain.items))]

    def message(self, domain: Message, kind: str, fields: Iterable[Term]) -> Term:
        """Build a message."""
        return self.sort(domain).constructor(domain.kinds.index(domain.kind(kind)))(*fields)

    def converted(self, value: Term, source: Domain, target: Domain) -> Term:
        """Encode a value of `source` in the sort of `target`. The result is arbitrary if that has no such value."""
        if source == target or self.sort(source) == self.sort(target):
            return value
        if isinstance(target, Optional) and not isinstance(source, Optional):
            return self.present(self.converted(value, source, target.inner), target.inner)
        if isinstance(source, Optional) and not isinstance(target, Optional):
            return self.converted(self.unwrapped(value)[1], source.inner, target)
        return self.unknown((source, target), target, value)

    def within(self, value: Term, domain: Domain) -> Term:
        """Return a formula that all values of a domain satisfy. It is exact for integers, IDs and enums."""
        match domain:
            case Int(low, high):
                return self.all_of(value >= low, value <= high)
            case Id(_, size):
                return self.all_of(value >= 0, value < size)
            case Enum(names):
                return self.any_of(*(self.equal(value, self.literal(name, domain)) for name in names))
        return self.true

    def contains(self, collection: Term, domain: Domain, element: Term) -> Term:
        """Return the formula that a collection has an element or key."""
        if isinstance(domain, Set):
            return collection[element]
        if isinstance(domain, Map):
            return self.sort(Optional(domain.value)).recognizer(1)(collection[element])
        return self.unknown(("in", domain), Bool(), element, collection)

    def entries(self, collection: Term, domain: Domain) -> list[tuple[Term, Term]]:
        """Return each possible element of a collection, in order, and the formula that it is there.

        The domain satisfies `is_small` or `is_short`.
        """
        of = element_of(domain)
        if isinstance(domain, List):
            assert domain.capacity is not None
            length = self.unknown(("length", domain), Int(0, domain.capacity), collection)
            return [(self.unknown(("item", domain, at), of, collection), length > at) for at in range(domain.capacity)]
        elements = [self.literal(value, of) for value in sorted(members(of))]
        return [(element, self.contains(collection, domain, element)) for element in elements]

    def _number(self, key: Hashable) -> int:
        return self._numbers.setdefault(key, len(self._numbers))

    def _sort(self, domain: Domain) -> Any:
        match domain:
            case Bool():
                return z3.BoolSort(self.context)
            case Int() | Id() | Stamp() | Enum():
                return z3.IntSort(self.context)
            case Set(element):
                return z3.ArraySort(self.sort(element), self.sort(Bool()))
            case Map(key, value):
                return z3.ArraySort(self.sort(key), self.sort(Optional(value)))
            case Optional(inner):
                return self._datatype(("none",), ("some", self.sort(inner)))
            case Record(items=items) | Tuple(items):
                return self._datatype(("tuple", *map(self.sort, items)))
            case Message(kinds):
                return self._datatype(*((f"message {kind.name}", *map(self.sort, kind.items)) for kind in kinds))
        return z3.DeclareSort("sequence", self.context)

    def _new_datatype(self, *variants: tuple[Any, ...]) -> Any:
        """Declare a datatype. Each variant is a label and the sorts of its fields."""
        name = f"t{self._number(object())}"
        datatype = z3.Datatype(name, self.context)
        for number, (_, *sorts) in enumerate(variants):
            datatype.declare(f"{name}_{number}", *((f"{name}_{number}_{at}", sort) for at, sort in enumerate(sorts)))
        return datatype.create()

    def _literal(self, value: Value, domain: Domain) -> Term:
        match domain:
            case Optional(inner):
                if value is None:
                    return self.sort(domain).constructor(0)()
                return self.present(self.literal(value, inner), inner)
            case Bool():
                return self.true if value else self.false
            case Int() | Id() | Stamp():
                return z3.IntVal(value, self.context)
            case Enum():
                return self.integer(self._number(value))
            case Set(element):
                array = z3.K(self.sort(element), self.false)
                for item in sorted(value, key=repr):
                    array = z3.Store(array, self.literal(item, element), self.true)
                return array
            case Map(keys, images):
                array = z3.K(self.sort(keys), self.literal(None, Optional(images)))
                for key, image in value:
                    array = z3.Store(array, self.literal(key, keys), self.present(self.literal(image, images), images))
                return array
            case Record(items=items) | Tuple(items):
                return self.sort(domain).constructor(0)(*map(self.literal, value, items))
            case Message():
                return self.message(domain, value[0], map(self.literal, value[1:], domain.kind(value[0]).items))
        return self.unknown(("sequence", tuple(value)), domain)


def _general_class(term: Term) -> Any:
    """Return the Python class of the terms that have the sort of this one, which may be a numeral."""
    return {z3.IntNumRef: z3.ArithRef, z3.BitVecNumRef: z3.BitVecRef}.get(type(term), type(term))


def is_short(domain: Domain) -> bool:
    """Return whether a domain is a list with so few positions that a loop over it can be unrolled."""
    return isinstance(domain, List) and domain.capacity is not None and domain.capacity <= _MAX_UNROLLED


def is_small(domain: Domain) -> bool:
    """Return whether a domain is a set or map with so few possible elements that a loop over it can be unrolled."""
    if not isinstance(domain, Set | Map):
        return False
    element = element_of(domain)
    return isinstance(element, Bool | Int | Id | Enum) and cardinality(element) <= _MAX_UNROLLED
