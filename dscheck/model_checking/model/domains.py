"""Domains, which are types with concrete bounds, and the representation of their values.

    domain = Bool | Int | Enum | Id | Optional | Set | Map | List | Record | Tuple | Stamp | Vector | Message |
        Bag

Values are immutable Python objects, so states are hashable and equal states are equal tuples:

    Bool      bool                          Map      tuple of (key, value) pairs, sorted by key
    Int       int                           List     tuple
    Enum      str, the value's name         Record   tuple of the fields
    Id        int, 0 .. size - 1            Tuple    tuple
    Optional  None or the inner value       Message  tuple (kind, field, …)
    Set       frozenset                     Bag      sorted tuple, with duplicates
    Stamp     int                           Vector   tuple of int, one per process

Sorting uses `order_key`, because Python's `<` does not order None or sets.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import cached_property
from itertools import combinations, product
from typing import Any, cast

from dscheck.base.record import record

Value = Any  # The domain determines the representation.


@record
class Bool:
    """The Booleans."""


@record
class Int:
    """The integers from `low` to `high`, inclusive."""

    low: int
    high: int


@record
class Enum:
    """The values of an enum."""

    literals: tuple[str, ...]


@record
class Id:
    """The IDs of a process set. A singleton process has size 1."""

    process: str
    size: int


@record
class Optional:
    """None, or a value of `inner`."""

    inner: Domain


@record
class Set:
    """The sets of values of `element`."""

    element: Domain


@record
class Map:
    """The partial maps from `key` to `value`."""

    key: Domain
    value: Domain


@record
class List:
    """Lists of at most `capacity` elements. A channel has capacity None, which means unbounded."""

    element: Domain
    capacity: int | None


@record
class Record:
    """Records with named fields."""

    name: str
    fields: tuple[tuple[str, Domain], ...]

    @cached_property
    def items(self) -> tuple[Domain, ...]:
        """The domains of the fields."""
        return tuple(field for _, field in self.fields)

    @cached_property
    def declared_fields(self) -> tuple[tuple[str, Domain], ...]:
        """The fields that the spec declares. The lowering appends clocks (`@`) and other data (`·`) to a message."""
        return tuple(field for field in self.fields if not field[0].startswith(("@", "·")))


@record
class Tuple:
    """Tuples of unnamed fields."""

    items: tuple[Domain, ...]


@record
class Stamp:
    """Lamport timestamps: natural numbers of which only the order matters."""


@record
class Vector:
    """Vector timestamps with one component for each process of a process set."""

    process: str
    size: int


@record
class Message:
    """Messages of several kinds. Each kind is described by a record with its name."""

    kinds: tuple[Record, ...]

    def kind(self, name: str) -> Record:
        """Return the record that describes a kind of message."""
        return next(kind for kind in self.kinds if kind.name == name)


@record
class Bag:
    """The multisets of values of `element`."""

    element: Domain


Domain = (
    Bool | Int | Enum | Id | Optional | Set | Map | List | Record | Tuple | Stamp | Vector | Message | Bag
)  # fmt: skip

# The domains of `{}` and `[]` where their type is unknown, as in an argument for an untyped parameter.
UNTYPED_SET = Set(Tuple(()))
UNTYPED_LIST = List(Tuple(()), 0)
UNTYPED_EMPTY = (UNTYPED_SET, UNTYPED_LIST)


def order_key(domain: Domain) -> Callable[[Value], Any] | None:
    """Return a sort key that totally orders the domain, or None if Python's `<` already does."""
    match domain:
        case Bool() | Int() | Enum() | Id() | Stamp() | Vector():
            return None
        case Optional(inner):
            key = order_key(inner)
            return lambda value: (0,) if value is None else (1, key(value) if key else value)
        case Set(element) | Bag(element):
            key = order_key(element)
            return lambda value: sorted(map(key, value)) if key else sorted(value)
        case List(element):
            key = order_key(element)
            return (lambda value: tuple(map(key, value))) if key else None
        case Map(key_domain, value_domain):
            return _fields_key((key_domain, value_domain), per_item=True)
        case Record(items=items) | Tuple(items):
            return _fields_key(items)
        case Message(kinds):
            keys = {kind.name: _fields_key(kind.items) for kind in kinds}
            if not any(keys.values()):
                return None

            def message_key(value: Value) -> Any:
                key = keys[value[0]]
                return (value[0], key(value[1:]) if key else value[1:])

            return message_key


def _fields_key(domains: tuple[Domain, ...], *, per_item: bool = False) -> Callable[[Value], Any] | None:
    keys = tuple(order_key(domain) for domain in domains)
    if not any(keys):
        return None

    def key(value: Value) -> Any:
        return tuple(field_key(field) if field_key else field for field_key, field in zip(keys, value, strict=True))

    return (lambda value: tuple(map(key, value))) if per_item else key


def contains(domain: Domain, value: Value) -> bool:
    """Return whether a well-typed value belongs to the domain. Only bounds, sizes and None are checked."""
    match domain:
        case Int(low, high):
            return value is not None and low <= value <= high
        case Id(_, size):
            return value is not None and 0 <= value < size
        case Enum(literals):
            return value in literals
        case Optional(inner):
            return value is None or contains(inner, value)
        case Set(element) | Bag(element):
            return value is not None and all(contains(element, item) for item in value)
        case List(element, capacity):
            fits = value is not None and (capacity is None or len(value) <= capacity)
            return fits and all(contains(element, item) for item in value)
        case Map(key, inner):
            return value is not None and all(contains(key, k) and contains(inner, v) for k, v in value)
        case Record(items=items) | Tuple(items):
            return value is not None and all(map(contains, items, value))
        case Message():
            return contains(domain.kind(value[0]), value[1:])
        case Bool() | Stamp() | Vector():
            return value is not None


def includes(outer: Domain, inner: Domain) -> bool:
    """Return whether every value of `inner` belongs to `outer`, so that an assignment needs no range check."""
    match outer, inner:
        case Int(low, high), Int(lowest, highest):
            return low <= lowest and highest <= high
        case Id(_, size), Int(lowest, highest):
            return lowest >= 0 and highest < size
        case Int(low, high), Id(_, size):
            return low <= 0 and size - 1 <= high
        case Enum(literals), Enum(others):
            return set(others) <= set(literals)
        case Optional(a), Optional(b):
            return includes(a, b)
        case Optional(a), _:
            return includes(a, inner)
        case (Set(a), Set(b)) | (Bag(a), Bag(b)):
            return includes(a, b)
        case List(a, capacity), List(b, other):
            return includes(a, b) and (capacity is None or (other is not None and other <= capacity))
        case Map(a, b), Map(c, d):
            return includes(a, c) and includes(b, d)
        case Record(name), Record(other):
            return name == other and all(map(includes, outer.items, inner.items))
        case Tuple(a), Tuple(b):
            return len(a) == len(b) and all(map(includes, a, b))
        case _:
            return outer == inner


def members(domain: Domain) -> Iterator[Value]:
    """Yield every value of a finite domain.

    Raises:
        ValueError: The domain is infinite, as timestamps, vectors, unbounded lists and bags are.
    """
    match domain:
        case Bool():
            yield from (False, True)
        case Int(low, high):
            yield from range(low, high + 1)
        case Enum(literals):
            yield from literals
        case Id(_, size):
            yield from range(size)
        case Optional(inner):
            yield None
            yield from members(inner)
        case Set(element):
            items = tuple(members(element))
            for size in range(len(items) + 1):
                yield from map(frozenset, combinations(items, size))
        case List(element, int(capacity)):
            items = tuple(members(element))
            for size in range(capacity + 1):
                yield from product(items, repeat=size)
        case Map(key, value):
            keys = sorted(members(key), key=order_key(key))
            values = tuple(members(value))
            for size in range(len(keys) + 1):
                for chosen in combinations(keys, size):
                    for images in product(values, repeat=size):
                        yield tuple(zip(chosen, images, strict=True))
        case Record(items=items) | Tuple(items):
            yield from product(*(tuple(members(item)) for item in items))
        case _:
            raise ValueError(f"{domain} has no finite list of values")


def inner_domains(domain: Domain) -> tuple[Domain, ...]:
    """Return the domains of the direct components of a domain's values."""
    match domain:
        case Optional(inner) | Set(inner) | Bag(inner) | List(inner):
            return (inner,)
        case Map(key, value):
            return key, value
        case Record(items=parts) | Tuple(parts) | Message(parts):
            return parts
        case _:
            return ()


def marked(domain: Domain, mark: Callable[[Domain], Domain]) -> Domain:
    """Apply `mark` to every part of a domain, innermost first. It must turn records into records."""
    match domain:
        case Optional(inner):
            domain = Optional(marked(inner, mark))
        case Set(element) | Bag(element) | List(element):
            domain = replace(domain, element=marked(element, mark))
        case Map(key, image):
            domain = Map(marked(key, mark), marked(image, mark))
        case Tuple(items):
            domain = Tuple(tuple(marked(item, mark) for item in items))
        case Record(name, fields):
            domain = Record(name, tuple((field, marked(inner, mark)) for field, inner in fields))
        case Message(kinds):
            domain = Message(tuple(cast("Record", marked(kind, mark)) for kind in kinds))
    return mark(domain)


def element_of(domain: Domain) -> Domain:
    """Return the domain of a collection's elements, or of a map's keys."""
    match domain:
        case Set(element) | Bag(element) | List(element) | Map(element):
            return element
        case Optional(inner):
            return element_of(inner)
        case _:
            raise TypeError(f"{domain} is not a collection")


Clock = Stamp | Vector


def clocks_in(domain: Domain) -> Iterator[Clock]:
    """Yield the timestamp domains that occur in a domain, possibly with repetitions."""
    if isinstance(domain, Stamp | Vector):
        yield domain
    for inner in inner_domains(domain):
        yield from clocks_in(inner)


def is_unbounded(domain: Domain) -> bool:
    """Return whether values of the domain can grow without bound."""
    return isinstance(domain, Bag | Stamp | Vector) or (isinstance(domain, List) and domain.capacity is None)


def holds_stamps(domain: Domain) -> bool:
    """Return whether values of the domain contain Lamport or vector timestamps."""
    return any(True for _ in clocks_in(domain))


def holds_ids(domain: Domain, sets: Collection[str]) -> bool:
    """Return whether values of the domain can contain IDs of these process sets."""
    if isinstance(domain, Id):
        return domain.process in sets
    return any(holds_ids(inner, sets) for inner in inner_domains(domain))


def iteration_order_depends_on(collection: Domain, sets: Collection[str]) -> bool:
    """Return whether permuting the IDs of these process sets can change the iteration order of a collection."""
    return not isinstance(collection, List) and holds_ids(element_of(collection), sets)
