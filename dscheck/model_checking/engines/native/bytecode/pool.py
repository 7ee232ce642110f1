"""Conversion between Python values and the 32-bit numbers of `runtime/c/program/pool.h`."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Protocol

from dscheck.model_checking.engines.errors import InterpreterLimit
from dscheck.model_checking.model.domains import (
    Bag,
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
    Vector,
    inner_domains,
    order_key,
)

NONE = 0
_ZERO = 1 << 30  # Must equal ZERO in pool.h.
_GREATEST = _ZERO - 1
_COLLECTION = 1 << 31
_DIGIT = 1 << 24  # the base of boxed integers
MAX_INTEGER = 2**63 - 1


class Collections(Protocol):
    """Hash-consed lists of numbers."""

    def intern(self, items: Sequence[int]) -> int:
        """Return the number of the collection with these items."""

    def items(self, collection: int) -> list[int]:
        """Return the items of a collection."""


class Constants:
    """The `Collections` that occur in the bytecode, laid out in `numbers` as the runtime will lay them out."""

    def __init__(self) -> None:
        self.numbers: list[int] = []
        self._offsets: dict[tuple[int, ...], int] = {}

    def intern(self, items: Sequence[int]) -> int:
        """See `Collections`."""
        offset = self._offsets.setdefault(tuple(items), len(self.numbers))
        if offset == len(self.numbers):
            self.numbers += [len(items), *items]
        return _COLLECTION + offset

    def items(self, collection: int) -> list[int]:
        """See `Collections`."""
        offset = collection - _COLLECTION
        return self.numbers[offset + 1 : offset + 1 + self.numbers[offset]]


class UnknownLiteral(Exception):
    """An enum value has no rank in the pool yet. `literals` holds all values of its enum."""

    def __init__(self, literals: Iterable[str]) -> None:
        super().__init__()
        self.literals = frozenset(literals)


class Pool:
    """Encodes and decodes the values of one program.

    Attributes:
        ranks: the alphabetical index of each enum value and message type.
    """

    def __init__(self, collections: Collections, literals: Iterable[str]) -> None:
        self._collections = collections
        self._names = sorted(literals)
        self.ranks = {name: rank for rank, name in enumerate(self._names)}
        # Keyed by the identity of the domain, since hashing it is slow. Each entry keeps its domain alive.
        self._numbers: dict[tuple[int, Value], tuple[int, Domain]] = {}
        self._values: dict[tuple[int, int], tuple[Value, Domain]] = {}

    def integer(self, value: int) -> int:
        """The number of an integer.

        Raises:
            InterpreterLimit: it is too large.
        """
        if abs(value) <= _GREATEST:
            return value + _ZERO
        if abs(value) > MAX_INTEGER:
            raise InterpreterLimit(f"the integer {value:,} needs more than 64 bits")
        return self._put(map(self.integer, (value // _DIGIT**2, value // _DIGIT % _DIGIT, value % _DIGIT)))

    def literal(self, name: str) -> int:
        """Encode an enum value or message type.

        Raises:
            UnknownLiteral: the pool was created without it.
        """
        rank = self.ranks.get(name)
        if rank is None:
            raise UnknownLiteral([name])
        return rank + _ZERO

    def number(self, domain: Domain, value: Value) -> int:
        """Encode a value of `domain`.

        Raises:
            InterpreterLimit: the value cannot be represented.
            UnknownLiteral: it contains an enum value that has no rank.
        """
        if value is None:
            return NONE
        known = self._numbers.get((id(domain), value))
        if known is None:
            known = self._numbers[id(domain), value] = self._number(domain, value), domain
        return known[0]

    def _number(self, domain: Domain, value: Value) -> int:
        match domain:
            case Optional(inner):
                return self.number(inner, value)
            case Bool() | Int() | Id() | Stamp():
                return self.integer(int(value))
            case Enum(literals):
                if value not in self.ranks:
                    raise UnknownLiteral(literals)
                return self.literal(value)
            case Set(element) | Bag(element):
                return self._put(self.number(element, item) for item in sorted(value, key=order_key(element)))
            case List(element):
                return self._put(self.number(element, item) for item in value)
            case Map(key, image):
                pairs = (
                    (self.number(key, entry_key), self.number(image, entry_value)) for entry_key, entry_value in value
                )
                return self._put(part for pair in pairs for part in pair)
            case Record(items=domains) | Tuple(domains):
                return self._put(map(self.number, domains, value))
            case Vector():
                return self._put(map(self.integer, value))
            case Message():
                fields = map(self.number, domain.kind(value[0]).items, value[1:])
                return self._put([self.literal(value[0]), *fields])
        raise InterpreterLimit(f"the interpreter does not support {domain}")

    def _put(self, items: Iterable[int]) -> int:
        return self._collections.intern(list(items))

    def value(self, domain: Domain, number: int) -> Value:
        """The value of `domain` that has this number."""
        if number == NONE:
            return None
        known = self._values.get((id(domain), number))
        if known is None:
            known = self._values[id(domain), number] = self._decoded(domain, number), domain
        return known[0]

    def _decoded(self, domain: Domain, number: int) -> Value:
        match domain:
            case Optional(inner):
                return self.value(inner, number)
            case Bool():
                return number != _ZERO
            case Int() | Id() | Stamp() if number < _COLLECTION:
                return number - _ZERO
            case Enum():
                return self._names[number - _ZERO]
        return self._value(domain, self._collections.items(number))

    def _value(self, domain: Domain, items: list[int]) -> Value:
        match domain:
            case Int():
                high, middle, low = (item - _ZERO for item in items)
                return (high * _DIGIT + middle) * _DIGIT + low
            case Set(element):
                return frozenset(self._decode_items(element, items))
            case Bag(element) | List(element):
                return tuple(self._decode_items(element, items))
            case Map(key, image):
                return tuple(
                    zip(self._decode_items(key, items[::2]), self._decode_items(image, items[1::2]), strict=True)
                )
            case Record(items=domains) | Tuple(domains):
                return tuple(map(self.value, domains, items))
            case Vector():
                return tuple(item - _ZERO for item in items)
            case Message():
                kind = domain.kind(self._names[items[0] - _ZERO])
                return (kind.name, *self._value(kind, items[1:]))
        raise TypeError(f"{domain} is not a collection")

    def _decode_items(self, element: Domain, items: list[int]) -> Iterator[Value]:
        return (self.value(element, item) for item in items)


def literals_in(domain: Domain) -> Iterator[str]:
    """Yield the enum values and message types of a domain, possibly with repetitions."""
    match domain:
        case Enum(literals):
            yield from literals
        case Message(kinds):
            yield from (kind.name for kind in kinds)
    for inner in inner_domains(domain):
        yield from literals_in(inner)
