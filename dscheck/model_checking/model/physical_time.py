"""How a transition system represents the times that physical clocks show. It extends `real_time.py`.

A value of the type `time` is a pair: the number of a variable of the zone, and an integer that is added to it.

    0           the real time of the latest step, which is also what a physical clock without an offset shows
    negative    the latest reading of a clock, or the time for which a timer of `start … until` waits
    positive    a stored time

The key of variable n is `("time", n)`. It is no deadline, so it does not hold time back. After each step the stored
times are numbered from 1 in the order in which they first occur in the state, and nothing is added to them.

The bounds of these zones may be strict: 2c + 1 stands for "at most c", and 2c for "less than c" (J. Bengtsson and
W. Yi, "Timed Automata: Semantics, Algorithms and Tools", 2004). `semantics/clock_zones.py` defines the operations.
"""

from collections.abc import Iterable

from dscheck.base.source import Span
from dscheck.base.time_units import RESOLUTIONS
from dscheck.model_checking.model.domains import (
    Bool,
    Domain,
    Int,
    Map,
    Message,
    Optional,
    Record,
    Tuple,
    Value,
    element_of,
    inner_domains,
)
from dscheck.model_checking.model.expressions import Apply, Expression, Literal, Read, fields_of
from dscheck.model_checking.model.real_time import NATURAL

INTEGER = Int(-NATURAL.high, NATURAL.high)
# The number of a variable of the zone, outside a time or a key. Its bounds tell it apart from other integers.
ZONE_VARIABLE = Int(1 - NATURAL.high, NATURAL.high)
TIME = Record("time·", (("variable", INTEGER), ("shift", INTEGER)))
DIFFERENCE = Record("difference·", (("end", TIME), ("start", TIME)))  # No variable of a spec holds one.
ERASED_TIME = "erased time·"  # The name of the record that replaces a time; see `lowering/timed/erased_times.py`.
TIME_KEY = Record("time", (("variable", INTEGER),))
PULSE_KEY = Record("pulse·", ())  # Of the hidden timer that shows that time diverges; see `clock_variants.py`.
EMPTY_CLOCK_ZONE: Value = ((), (1,))
PRESENT = (TIME_KEY.name, 0)
KNOWN = INTEGER.high  # In a run that has been given times, the variable of all of them. It stands for real time 0.
# With units, it also tells the resolution, so that a time which a formula computes is printed with its unit.
KNOWN_IN = {unit: KNOWN - position for position, unit in enumerate(("", *RESOLUTIONS))}

START = Read("start·", (), TIME)  # What an initial `0` stands for.
NUMBERS = Read("numbers of times·", (), Map(TIME, INTEGER))  # Only the renumbering at the end of a step fills it.
TEMPORARY = "temporary "  # The prefix of the variables that hold what depends on a comparison, within one step.
CHECKING = "of a property "  # The prefix of the choices that a step makes only to evaluate `step` and `final`.
LIVENESS_FLAG = "liveness flag "  # The prefix of the variables of `lowering/timed/liveness_flags.py`.
STUCK = Read("stuck·", (), Bool())  # Marks a deadlock that depends on times; see `lowering/timed/timed_properties.py`.
KEEPS_SUMS = "keeps sums·"  # The definition of a Boolean; see `lowering/timed/monotonic_clocks.py`.
HORIZON = "horizon·"  # The definition of the greatest difference of two times, in ticks, that zones keep exactly.


def reading_variable(process: str) -> str:
    """Return the name of the constant variable that holds the `now` of each member of a process set."""
    return f"{process}.now"


def holds_times(domain: Domain) -> bool:
    """Return whether values of the domain can contain times."""
    return domain == TIME or any(map(holds_times, inner_domains(domain)))


def times_in(domain: Domain, value: Value) -> list[Value]:
    """Return the times in a value, in order."""
    parts: Iterable[tuple[Domain, Value]]
    match domain:
        case _ if value is None or not holds_times(domain):
            return []
        case _ if domain == TIME:
            return [value]
        case Optional(inner):
            return times_in(inner, value)
        case Message():
            return times_in(domain.kind(value[0]), value[1:])
        case Map(_, images):
            parts = ((images, image) for _, image in value)
        case Record(items=items) | Tuple(items):
            parts = zip(items, value, strict=True)
        case _:
            parts = ((element_of(domain), item) for item in value)
    return [time for part in parts for time in times_in(*part)]


def later(time: Expression, amount: Expression, span: Span | None = None) -> Expression:
    """Return `time + amount`. Successive amounts are added up first, so that `amount_of` finds their sum."""
    variable, shift = fields_of(time)
    if (earlier := amount_of(time)) is not None:
        assert isinstance(time, Apply)
        assert isinstance(time.arguments[1], Apply)
        assert isinstance(earlier.domain, Int)
        assert isinstance(amount.domain, Int)
        variable, shift = time.arguments[0], time.arguments[1].arguments[0]
        total = Int(earlier.domain.low + amount.domain.low, earlier.domain.high + amount.domain.high)
        amount = Apply("+", (earlier, amount), total)
    return Apply("tuple", (variable, Apply("+", (shift, amount), INTEGER)), TIME, span=span)


def amount_of(time: Expression) -> Expression | None:
    """Return what `later` has added, or None if the expression is not its result."""
    match time:
        case Apply("tuple", (_, Apply("+", (_, amount)))) if time.domain == TIME:
            return amount
    return None


def variable_time(number: Expression) -> Expression:
    """Return the time that a variable of the zone stands for."""
    return Apply("tuple", (number, Literal(0, Int(0, 0))), TIME)
