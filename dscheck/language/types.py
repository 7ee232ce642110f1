"""The static types of the language, which do not depend on the values of constants.

Integer ranges are not part of a static type: `0..N` depends on a constant, so the model computes the bounds later
and checks every assignment. Enums are structural: a type is its set of values, and two enums may share a value.
Only an `ordered` enum is nominal, since its order belongs to its declaration.
"""

from dscheck.base.record import record


@record
class Bool:
    """A Boolean."""


@record
class Int:
    """An integer."""


@record
class Enumeration:
    """An enum, with its values in declaration order. `ordered` is the name of an `ordered` enum, or empty."""

    literals: tuple[str, ...]
    ordered: str = ""


@record
class Id:
    """The ID of a singleton process or of a member of a process set."""

    process: str


@record
class Optional:
    """A value or `none`."""

    inner: Type


@record
class Set:
    """A finite set."""

    element: Type


@record
class DistinctValues(Set):
    """The set `values(m)`, or one computed from it. Counting its members gets a warning."""


@record
class Map:
    """A partial map."""

    key: Type
    value: Type


@record
class List:
    """A bounded list."""

    element: Type


@record
class Unordered(List):
    """A list whose order must not be used, such as `m.values()` or `[p.x for p in Node]`."""


@record
class Record:
    """A declared record."""

    name: str


@record
class Tuple:
    """A tuple `(a, b)`."""

    items: tuple[Type, ...]


@record
class Stamp:
    """A Lamport timestamp, which supports comparison but not arithmetic."""


@record
class Time:
    """An instant of dense time, such as a reading of a physical clock."""


@record
class Decimal:
    """An exact fraction in a constant. It can be a factor of an integer, or a drift."""


@record
class Difference:
    """The difference of two times, plus an integer. It can be named and compared with an integer, but not stored."""


@record
class Vector:
    """A vector timestamp over a process set."""

    process: str


@record
class Nothing:
    """The type of `none`, compatible with every optional type."""


@record
class Empty:
    """The type of `{}` and `[]` without a context, compatible with every set, map or list."""


@record
class Unknown:
    """The type of an erroneous expression. It is compatible with everything, which prevents follow-on errors."""


Type = (
    Bool | Int | Enumeration | Id | Optional | Set | Map | List | Record | Tuple | Stamp | Vector | Nothing | Empty
    | Time | Difference | Decimal | Unknown
)  # fmt: skip


def describe(a_type: Type) -> str:
    """Format a type in the syntax of the language, for use in messages."""
    match a_type:
        case Bool():
            return "bool"
        case Int():
            return "int"
        case Enumeration(literals, ordered):
            return ordered or " | ".join(literals)
        case Id(process):
            return process
        case Optional(inner):
            return f"{describe(inner)}?"
        case Set(element):
            return f"set[{describe(element)}]"
        case Map(key, value):
            return f"map[{describe(key)}, {describe(value)}]"
        case List(element):
            return f"list[{describe(element)}]"
        case Record(name):
            return name
        case Tuple(items):
            return f"({', '.join(describe(item) for item in items)})"
        case Stamp():
            return "stamp"
        case Time():
            return "time"
        case Decimal():
            return "decimal"
        case Difference():
            return "difference of times"
        case Vector(process):
            return f"vector[{process}]"
        case Nothing():
            return "none"
        case Empty():
            return "an empty collection"
        case Unknown():
            return "unknown"
