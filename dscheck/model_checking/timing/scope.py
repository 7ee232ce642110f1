"""Name resolution in a timing block: parameters, `let` definitions, query results and clock readings."""

from collections.abc import Mapping
from math import inf

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.constants import Numbers
from dscheck.model_checking.timing.formulas import FALSE, TRUE, Formula
from dscheck.model_checking.timing.polynomial import Polynomial, add, multiply, number, subtract, unknown
from dscheck.model_checking.timing.quantities import Quantity, Undecided, Value, negative, quantity_of, value_of

Clock = syntax.PerfectClock | syntax.DriftingClock
Results = Mapping[str, Value | Undecided]
"""The results of the queries evaluated so far, by name."""


class BlockScope:
    """The meanings of the names in one block.

    Attributes:
        free: The parameter that is treated as an unknown, if any.
        auxiliary: The unknowns created for `min`, `max`, `abs` and `if … else`.
        definitions: The formulas that define the auxiliary unknowns.
    """

    def __init__(self, block: syntax.Timing, constants: Numbers, results: Results, free: str | None = None) -> None:
        self.free = free
        self.auxiliary: set[str] = set()
        self.definitions: list[Formula] = []
        self.results = results
        self.constants = constants
        self._lines: dict[str, syntax.Param | syntax.Let | syntax.Query] = {
            line.name.name: line for line in block.lines if isinstance(line, syntax.Param | syntax.Let | syntax.Query)
        }
        self._clocks: dict[str, Clock] = {line.name.name: line for line in clocks_of(block)}
        self._values: dict[str, Value] = {}

    def named(self, name: str) -> Value:
        """Return the value of a parameter, constant, `let` or query. Each is translated once.

        Raises:
            Undecided: The name refers to an undecided query.
        """
        if name not in self._values:
            self._values[name] = self._meaning(name)
        return self._values[name]

    def reading(self, clock: str, event: str) -> Polynomial:
        """Return the value of a clock at an event. The clock `T` is real time."""
        time = unknown(f"T({event})")
        if clock == "T":
            return time
        line = self._clocks[clock]
        if isinstance(line, syntax.PerfectClock):
            return time
        slow, fast = self.rates(line)
        if slow == fast:  # with a known rate, only the initial offset is unknown
            return add(offset_of(clock), multiply(slow, time))
        return unknown(f"{clock}({event})")

    def rates(self, clock: syntax.DriftingClock) -> tuple[Polynomial, Polynomial]:
        """Return the minimum and maximum rate of a clock relative to real time.

        Raises:
            Undecided: The drift is unbounded.
        """
        if clock.drift is None:
            return number(1), number(1)
        bounds = [bound for bound in self.interval(clock.drift, symmetric=True) if isinstance(bound, Polynomial)]
        if len(bounds) < 2:
            raise Undecided(f"the drift of clock {clock.name.name} has no bound")
        return add(number(1), bounds[0]), add(number(1), bounds[1])

    def interval(self, expression: syntax.Expression | None, *, symmetric: bool) -> tuple[Quantity, Quantity]:
        """Return the bounds of `[a, b]`. A number x means `[x, x]`, or `[-x, x]` if `symmetric`; None is `[0, inf]`."""
        if expression is None:
            return number(0), inf
        if isinstance(expression, syntax.ListOf) and len(expression.items) == 2:
            return quantity_of(expression.items[0], self), quantity_of(expression.items[1], self)
        bound = quantity_of(expression, self)
        return (negative(bound) if symmetric else bound), bound

    def define(self, definition: Formula) -> None:
        """Record the definition of an auxiliary unknown."""
        self.definitions.append(definition)

    def fresh(self, word: str) -> Polynomial:
        """Create an auxiliary unknown."""
        name = f"{word} number {len(self.auxiliary) + 1}"
        self.auxiliary.add(name)
        return unknown(name)

    def _meaning(self, name: str) -> Value:
        match self._lines.get(name):
            case syntax.Param(_, value):
                return unknown(name) if name == self.free else value_of(value, self)
            case syntax.Let(_, value):
                return value_of(value, self)
            case syntax.Query():
                result = self.results.get(name)
                if result is None:
                    raise Undecided(f"`{name}` is used before its query")
                if isinstance(result, Undecided):
                    raise Undecided(f"`{name}` is unknown")
                return result
            case None:
                if name not in self.constants:
                    raise Undecided(f"`{name}` has no value here")
                constant = self.constants[name]
                if isinstance(constant, bool):
                    return TRUE if constant else FALSE
                return number(constant)


def offset_of(clock: str) -> Polynomial:
    """Return the unknown for the value at time 0 of a clock with a known rate."""
    return unknown(f"offset of {clock}")


def clocks_of(block: syntax.Timing) -> list[Clock]:
    """Return the clock declarations of a block."""
    return [line for line in block.lines if isinstance(line, syntax.PerfectClock | syntax.DriftingClock)]


def events_of(block: syntax.Timing) -> list[syntax.At]:
    """Return the event declarations of a block."""
    return [line for line in block.lines if isinstance(line, syntax.At)]


def readings_of(block: syntax.Timing) -> dict[str, list[str]]:
    """Map each clock to the events at which some line reads it, in source order."""
    events = [event.name.name for event in events_of(block)]
    read: dict[str, set[str]] = {clock.name.name: set() for clock in clocks_of(block)}
    for node in walk(block):
        match node:
            case syntax.Call(function, (syntax.Name(event),)) if function.name in read:
                read[function.name].add(event)
    return {clock: [event for event in events if event in at] for clock, at in read.items()}


def is_exact(slow: Polynomial, fast: Polynomial) -> bool:
    """Return whether the minimum and maximum rate coincide."""
    return not subtract(slow, fast).terms
