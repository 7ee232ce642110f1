"""Timestamp normalisation, which identifies states that differ only by a uniform shift of their clocks.

Specs can compare and store timestamps but cannot compute with them, so subtracting a constant from all of them
changes no result. In a normalised state, the smallest Lamport timestamp is 0. For vector timestamps over one
process set, the minimum of each component is 0.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from typing import assert_never

from dscheck.base.record import record
from dscheck.model_checking.model.domains import (
    Bag,
    Bool,
    Clock,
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
    clocks_in,
    holds_stamps,
)
from dscheck.model_checking.model.layout import Layout, State


@record
class Floors:
    """The minimum timestamps of a state, which normalisation subtracts.

    Attributes:
        stamp: The smallest Lamport timestamp.
        vectors: The componentwise minimum of the vector timestamps, by process set.
    """

    stamp: int
    vectors: Mapping[str, tuple[int, ...]]

    def lowered(self, domain: Domain, value: Value) -> Value:
        """Convert a value from the state to its form in the normalised state."""

        def lower(clock: Clock, part: Value) -> Value:
            if isinstance(clock, Stamp):
                return part - self.stamp
            return tuple(own - floor for own, floor in zip(part, self.vectors[clock.process], strict=True))

        return _moved(domain, value, lower)

    def of(self, clock: Clock) -> Value:
        """Return the minimum for one clock, or None if the state has no vector of that clock."""
        return self.stamp if isinstance(clock, Stamp) else self.vectors.get(clock.process)


def floors_of(layout: Layout, state: State) -> Floors:
    """Return the minimum timestamps of a state."""
    stamps = [stamp for slot in layout.clocked for stamp in stamps_in(layout.slots[slot][0].domain, state[slot])]
    least = min((value for clock, value in stamps if isinstance(clock, Stamp)), default=0)
    vectors: dict[str, list[tuple[int, ...]]] = defaultdict(list)
    for clock, value in stamps:
        if isinstance(clock, Vector):
            vectors[clock.process].append(value)
    return Floors(least, {process: tuple(map(min, zip(*values, strict=True))) for process, values in vectors.items()})


def normalise(layout: Layout, state: State) -> State:
    """Return the state with its timestamps shifted to start at 0."""
    if not layout.clocked:
        return state
    floors = floors_of(layout, state)
    normal = list(state)
    for slot in layout.clocked:
        normal[slot] = floors.lowered(layout.slots[slot][0].domain, state[slot])
    return tuple(normal)


def clocks_of(layout: Layout) -> tuple[Clock, ...]:
    """Return the clocks that occur in states. Engines refer to them by index."""
    return tuple(dict.fromkeys(clock for slot in layout.clocked for clock in clocks_in(layout.slots[slot][0].domain)))


def shifted_clocks(layout: Layout, clocks: tuple[Clock, ...], state: State) -> int:
    """Return a mask with bit i set if normalising `state` lowers the timestamps of `clocks[i]`."""
    floors = map(floors_of(layout, state).of, clocks)
    return sum((any(floor) if isinstance(floor, tuple) else bool(floor)) << bit for bit, floor in enumerate(floors))


def clocks_within(domain: Domain, value: Value) -> frozenset[Clock]:
    """Return the clocks of the timestamps that are actually present in a value."""
    return frozenset(clock for clock, _ in stamps_in(domain, value))


def _parts(domain: Domain, value: Value) -> Iterator[tuple[Domain, Value]]:
    """Yield the direct components of a value, with their domains."""
    match domain:
        case Bool() | Int() | Enum() | Id() | Stamp() | Vector():
            return
        case Optional(inner):
            if value is not None:
                yield inner, value
        case Set(inner) | Bag(inner) | List(inner, _):
            for item in value:
                yield inner, item
        case Map(key_domain, value_domain):
            for key, image in value:
                yield key_domain, key
                yield value_domain, image
        case Record(items=items) | Tuple(items):
            yield from zip(items, value, strict=True)
        case Message():
            yield domain.kind(value[0]), value[1:]
        case _:
            assert_never(domain)


def stamps_in(domain: Domain, value: Value) -> Iterator[tuple[Clock, Value]]:
    """Yield every timestamp in a value, with its domain."""
    if isinstance(domain, Stamp | Vector):
        yield domain, value
    elif holds_stamps(domain):
        for inner, part in _parts(domain, value):
            yield from stamps_in(inner, part)


def _moved(domain: Domain, value: Value, lowered: Callable[[Stamp | Vector, Value], Value]) -> Value:
    """Apply `lowered` to every timestamp in a value. A uniform shift keeps sorted collections sorted."""
    if not holds_stamps(domain):
        return value

    def moved(inner: Domain, part: Value) -> Value:
        return _moved(inner, part, lowered)

    match domain:
        case Stamp() | Vector():
            return lowered(domain, value)
        case Optional(inner):
            return None if value is None else moved(inner, value)
        case Set(inner):
            return frozenset(moved(inner, item) for item in value)
        case Bag(inner) | List(inner, _):
            return tuple(moved(inner, item) for item in value)
        case Map(key_domain, value_domain):
            return tuple((moved(key_domain, key), moved(value_domain, image)) for key, image in value)
        case Record() | Tuple():
            return tuple(moved(inner, part) for inner, part in _parts(domain, value))
        case Message():
            return (value[0], *moved(domain.kind(value[0]), value[1:]))
        case _:
            raise TypeError(f"{domain} holds no stamps")
