"""Relations between types: assignability, joins, comparability and ordering.

The parameter `ordered` is the set of processes declared `ordered`, whose IDs convert to and from integers.
"""

from collections.abc import Iterator, Mapping

from dscheck.language.types import (
    Bool,
    Difference,
    DistinctValues,
    Empty,
    Enumeration,
    Id,
    Int,
    List,
    Map,
    Nothing,
    Optional,
    Record,
    Set,
    Stamp,
    Time,
    Tuple,
    Type,
    Unknown,
    Unordered,
    Vector,
    describe,
)

NO_ORDER: frozenset[str] = frozenset()


def fits(have: Type, want: Type, ordered: frozenset[str]) -> bool:
    """Return whether `have` is assignable to `want` without unwrapping an optional.

    Integers do not convert to ordered IDs inside a collection, where their range would not be checked.
    """
    match have, want:
        case (Unknown(), _) | (_, Unknown()) | (Nothing(), Optional()) | (Empty(), Set() | Map() | List()):
            return True
        case Enumeration(some) as one, Enumeration(all_of_them) as other:
            return set(some) <= set(all_of_them) and not _orders_differ(one, other)
        case (Int(), Id(process)) | (Id(process), Int()):
            return process in ordered
        case Optional(inner), Optional(wanted):
            return fits(inner, wanted, ordered)
        case _, Optional(wanted):
            return fits(have, wanted, ordered)
        case Unordered(), List() if not isinstance(want, Unordered):
            return False
        case (Set(one), Set(other)) | (List(one), List(other)):
            return fits(one, other, NO_ORDER)
        case Map(key, value), Map(other_key, other_value):
            return fits(key, other_key, NO_ORDER) and fits(value, other_value, NO_ORDER)
        case Tuple(some), Tuple(others) if len(some) == len(others):
            return all(fits(one, other, NO_ORDER) for one, other in zip(some, others, strict=True))
        case _:
            return have == want


def join(left: Type, right: Type, ordered: frozenset[str]) -> Type | None:
    """Return the least common supertype, or None if there is none."""
    match left, right:
        case (Unknown(), _) | (_, Unknown()):
            return Unknown()
        case (Enumeration(_, name), Enumeration()) if name:
            return left if fits(right, left, ordered) else None
        case (Enumeration(), Enumeration(_, name)) if name:
            return right if fits(left, right, ordered) else None
        case Enumeration(some), Enumeration(others):
            return Enumeration(some + tuple(literal for literal in others if literal not in some))
        case (Int(), Id(process)) | (Id(process), Int()):
            return Int() if process in ordered else None
        case (Difference(), _) | (_, Difference()):
            return left if left == right else None
        case (Nothing(), Nothing()):
            return Nothing()
        case (Nothing(), other) | (other, Nothing()):
            return other if isinstance(other, Optional) else Optional(other)
        case (Optional(), _) | (_, Optional()):
            inner = join(plain(left), plain(right), ordered)
            return None if inner is None else Optional(inner)
        case (Empty(), Set() | Map() | List() | Empty()):
            return right
        case (Set() | Map() | List(), Empty()):
            return left
        case (Set(one), Set(other)) | (List(one), List(other)):
            element = join(one, other, NO_ORDER)
            collection = right if isinstance(right, Unordered | DistinctValues) else left
            assert isinstance(collection, Set | List)
            return None if element is None else type(collection)(element)
        case Map(key, value), Map(other_key, other_value):
            keys = join(key, other_key, NO_ORDER)
            values = join(value, other_value, NO_ORDER)
            return None if keys is None or values is None else Map(keys, values)
        case Tuple(some), Tuple(others) if len(some) == len(others):
            items = [join(one, other, ordered) for one, other in zip(some, others, strict=True)]
            known = tuple(item for item in items if item is not None)
            return Tuple(known) if len(known) == len(items) else None
        case _:
            return left if left == right else None


def comparable(left: Type, right: Type, ordered: frozenset[str]) -> bool:
    """Return whether the two types have a value in common."""
    match left, right:
        case Difference(), Difference():
            return False
        case (Nothing(), other) | (other, Nothing()):
            return isinstance(other, Optional | Nothing | Unknown)
        case (Optional(), _) | (_, Optional()):
            return comparable(plain(left), plain(right), ordered)
        case Enumeration(some) as one_enum, Enumeration(others) as other_enum:
            return not set(some).isdisjoint(others) and not _orders_differ(one_enum, other_enum)
        case (Set(one), Set(other)) | (List(one), List(other)):
            return comparable(one, other, ordered)
        case Map(key, value), Map(other_key, other_value):
            return comparable(key, other_key, ordered) and comparable(value, other_value, ordered)
        case Tuple(some), Tuple(others):
            return len(some) == len(others) and all(
                comparable(one, other, ordered) for one, other in zip(some, others, strict=True)
            )
        case _:
            return join(left, right, ordered) is not None


def _orders_differ(left: Enumeration, right: Enumeration) -> bool:
    return bool(left.ordered and right.ordered) and left.ordered != right.ordered


def plain(a_type: Type) -> Type:
    """The type without its `?`."""
    return a_type.inner if isinstance(a_type, Optional) else a_type


def breaks_tie(items: tuple[Type, ...], position: int, tie_breaker: str) -> bool:
    """Return whether an item of a tuple or record is an ID of the set `tie_breaker` that follows a timestamp."""
    return position > 0 and plain(items[position]) == Id(tie_breaker) and plain(items[position - 1]) == Stamp()


def has_order(a_type: Type, ordered: frozenset[str], tie_breaker: str = "") -> bool:
    """Return whether the type supports `<`. `ordered` has the names of the ordered process sets and records."""
    match plain(a_type):
        case Int() | Stamp() | Time() | Vector() | Unknown():
            return True
        case Id(name) | Record(name):
            return name in ordered
        case Enumeration(_, name):
            return bool(name)
        case Tuple(items):
            return all(
                has_order(item, ordered, tie_breaker) or breaks_tie(items, position, tie_breaker)
                for position, item in enumerate(items)
            )
        case _:
            return False


def element_of(a_type: Type) -> Type | None:
    """Return the element type of a set or list, the key type of a map, or None for any other type."""
    match plain(a_type):
        case Set(element) | List(element):
            return element
        case Map(key, _):
            return key
        case Empty() | Unknown():
            return Unknown()
        case _:
            return None


def process_within(a_type: Type, processes: frozenset[str], records: Mapping[str, tuple[Type, ...]]) -> str | None:
    """One of `processes` whose IDs occur in values of this type, or None."""
    ids = (part.process for part in parts_of(a_type, records) if isinstance(part, Id))
    return next((process for process in ids if process in processes), None)


def holds_unordered(a_type: Type) -> bool:
    """Return whether lists without an order occur in values of this type. No record can hold one."""
    return any(isinstance(part, Unordered) for part in parts_of(a_type, {}))


def holds_ordered_enum(a_type: Type, records: Mapping[str, tuple[Type, ...]]) -> bool:
    """Return whether values of an `ordered` enum occur in values of this type."""
    return any(isinstance(part, Enumeration) and part.ordered for part in parts_of(a_type, records))


def parts_of(a_type: Type, records: Mapping[str, tuple[Type, ...]]) -> Iterator[Type]:
    """Yield a type and the types of all components of its values, in preorder."""
    yield a_type
    match a_type:
        case Optional(inner) | Set(inner) | List(inner):
            components: tuple[Type, ...] = (inner,)
        case Map(key, value):
            components = key, value
        case Tuple(items):
            components = items
        case Record(name):
            components = records.get(name, ())
        case _:
            components = ()
    for component in components:
        yield from parts_of(component, records)


def is_open(a_type: Type) -> bool:
    """Return whether the context can widen this type: an enum, `none`, `{}`, or a type that contains one."""
    match a_type:
        case Enumeration() | Nothing() | Empty():
            return True
        case Optional(inner) | Set(inner) | List(inner):
            return is_open(inner)
        case Map(key, value):
            return is_open(key) or is_open(value)
        case Tuple(items):
            return any(is_open(item) for item in items)
        case _:
            return False


def phrase(a_type: Type) -> str:
    """Describe a type with an article, such as "an int", for use in a message."""
    match a_type:
        case Int():
            return "an int"
        case Bool() | Stamp() | Time() | Difference():
            return f"a {describe(a_type)}"
        case Enumeration(_, name) if name:
            return f"a `{name}`"
        case Enumeration((literal,)):
            return f"the enum value `{literal}`"
        case Enumeration():
            return f"one of `{describe(a_type)}`"
        case Nothing():
            return "`none`"
        case Empty():
            return "an empty collection"
        case Id(process):
            return f"a `{process}` ID"
        case Tuple():
            return f"a tuple `{describe(a_type)}`"
        case Unordered():
            return f"a `{describe(a_type)}` without an order"
        case Unknown():
            return "unknown"
        case _:
            return f"a `{describe(a_type)}`"
