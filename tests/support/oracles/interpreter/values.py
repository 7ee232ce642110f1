"""The oracle's values.

Booleans, integers, enum values (strings), `none`, sets (frozensets) and lists (tuples) are Python's own. A map is a
frozenset of `Entry`, so `{}` is both the empty set and the empty map, as it is in the language.
"""

from dataclasses import dataclass
from itertools import combinations
from typing import Any, NamedTuple


class Failure(Exception):
    """An implicit property such as `range` or `absent` is violated. The only argument is its name."""


class Undecided(Exception):
    """The spec uses a feature that the oracle lacks, or depends on something unspecified."""


class ProcessId(int):
    """A process ID. It equals its number, because the IDs of an `ordered` set may be used as integers."""

    def __new__(cls, process, number):
        instance = super().__new__(cls, number)
        instance.process = process
        return instance

    def __eq__(self, other):
        return int.__eq__(self, other) is True and getattr(other, "process", self.process) == self.process

    def __ne__(self, other):
        return not self == other

    __hash__ = int.__hash__

    def __repr__(self):
        return f"{self.process}[{int(self)}]"


class Ranked(str):  # noqa: SLOT000  (a subclass of str can have no slots)
    """A value of an `ordered` enum, which is compared by its position in the declaration."""

    def __new__(cls, name, rank):
        instance = super().__new__(cls, name)
        instance.rank = rank
        return instance

    def __lt__(self, other):
        return self.rank < other.rank

    def __le__(self, other):
        return self.rank <= other.rank

    def __gt__(self, other):
        return self.rank > other.rank

    def __ge__(self, other):
        return self.rank >= other.rank


class Unordered(tuple):
    """A list that has no order, such as `m.values()`."""

    __slots__ = ()


class Entry(NamedTuple):
    key: Any
    value: Any


class Record(NamedTuple):
    name: str
    fields: tuple


@dataclass(frozen=True)
class Timestamp:
    """The value of the vector clock of a process set, or of a Lamport clock: one component and no `process`."""

    process: str
    components: tuple[int, ...]

    def __le__(self, other):
        return all(own <= theirs for own, theirs in zip(self.components, other.components, strict=True))

    def __lt__(self, other):
        return self != other and self <= other

    def combine(self, function, other):
        return Timestamp(self.process, tuple(map(function, self.components, other.components)))


def clock_key(pid, name):
    """The key of a state under which a process keeps the timestamps whose `process` is `name`."""
    return ("clock", pid) if name in {"", pid.process} else ("clock", pid, name)


class Message(NamedTuple):
    kind: str
    fields: tuple
    timestamps: tuple[Timestamp, ...] = ()
    known_events: frozenset = frozenset()
    countdown: tuple = ()  # empty if messages take any time


def present(value):
    if value is None:
        raise Failure("absent")
    return value


def make_map(pairs):
    """Build a map. Of equal keys, the last one wins."""
    return frozenset(Entry(*pair) for pair in dict(pairs).items())


class CollidedMap(frozenset):
    """A map that was written with equal keys. It cannot serve as the weights of a probabilistic choice."""


def written_map(pairs):
    """Build the map of a literal or a comprehension."""
    pairs = list(pairs)
    result = make_map(pairs)
    return result if len(result) == len(pairs) else CollidedMap(result)


def sort_key(value):
    """The order in which a set is iterated."""
    match value:
        case None:
            return ()
        case frozenset():
            return (sorted(map(sort_key, value)),)
        case tuple():
            return ([sort_key(part) for part in value],)
        case Timestamp():
            return (value.components,)
        case Ranked():
            return (value.rank,)
        case int():
            return (int(value),)
    return (value,)


def elements(collection):
    """The elements of a list or set, or the keys of a map, in iteration order."""
    if isinstance(present(collection), tuple):
        return list(collection)
    return sorted(map(key_of, collection), key=sort_key)


def key_of(member):
    return member.key if isinstance(member, Entry) else member


def subsets(members):
    return [frozenset(chosen) for size in range(len(members) + 1) for chosen in combinations(members, size)]


def distinct(values):
    return list(dict.fromkeys(values))


def item(collection, index):
    """`collection[index]` of a list or map."""
    entries = dict(enumerate(collection) if isinstance(present(collection), tuple) else collection)
    if index not in entries:
        raise Failure("absent")
    return entries[index]


def arithmetic(operator, left, right):
    """Apply `+ - * / % ** & ^` to integers or collections."""
    if operator in ("-", "&", "^") or frozenset in (type(left), type(right)):  # A view acts as a set.
        left, right = (frozenset(side) if isinstance(side, Unordered) else side for side in (left, right))
    match operator, present(left), present(right):
        case "+", frozenset(), _:
            replaced = set(map(key_of, right))
            return right | {member for member in left if key_of(member) not in replaced}
        case "-", frozenset(), _:
            return frozenset(member for member in left if key_of(member) not in right)
        case "&", _, _:
            return left & right
        case "^", _, _:
            return left ^ right
        case "**", _, _:
            if right < 0:
                raise Failure("range")
            return left**right
        case "+", _, _ if Unordered in (type(left), type(right)):
            return Unordered(left + right)
        case "+", _, _:
            return left + right
        case "-", _, _:
            return left - right
        case "*", _, _:
            return left * right
        case _, _, 0:
            raise Failure("division")
    return left % right if operator == "%" else left // right


def map_timestamps(value, function):
    """Return `value` with `function` applied to every timestamp in it."""
    if isinstance(value, Timestamp):
        return function(value)
    if isinstance(value, tuple | frozenset):
        build = getattr(value, "_make", type(value))
        return build(map_timestamps(part, function) for part in value)
    return value
