"""Finds the numbers in a state that take many values in random walks, and writes the constraints that bound them.

Such a *counter* is an integer variable, an integer inside a map, list or record, or the size of a collection.
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from itertools import count

from dscheck.base.record import record
from dscheck.base.source import SourceFile
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import max_elements
from dscheck.model_checking.model.analysis.read_sets import read_by, writes_in
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Domain, Value
from dscheck.model_checking.model.expressions import Apply, Literal
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.physical_time import holds_times
from dscheck.model_checking.model.system import System, Variable

_MAX_LIMITS = 16  # Each is twice as far from the initial value as the one before.
_ADDING = frozenset({"concatenate", "union", "put", "insert"})


@record
class _Measure:
    """Some integers in a variable.

    Attributes:
        prefix: The quantifiers and conditions that precede `term` in a formula, such as `forall p in Node: `.
        term: The expression for one of the integers, or for the value that contains them.
        parts: Returns all values of `term`, given that of an entry of the variable.
        range: The values that the type allows.
    """

    prefix: str
    term: str
    parts: Callable[[Value], list[Value]]
    range: domains.Int = domains.Int(0, 0)
    is_size: bool = False

    def inner(self, prefix: str, term: str, select: Callable[[Value], Sequence[Value]]) -> _Measure:
        """Return the measure of what `select` takes from each value of this one."""
        return _Measure(self.prefix + prefix, term, lambda value: [y for x in self.parts(value) for y in select(x)])


@record
class Counter:
    """A number that takes many values.

    Attributes:
        slots: The entries of its variable in a state.
        values: The most values that it has taken in one entry and walk.
        start: The initial value from which it moves towards its limits.
        limits: Ever looser bounds on it. There is at least one.
        line: The line that increments it, or adds to the collection. It is 0 if its values are computed otherwise.
    """

    variable: str
    measure: _Measure
    slots: range
    values: int
    is_rising: bool
    start: int
    limits: tuple[int, ...]
    line: int

    @property
    def place(self) -> tuple[str, str]:
        """What identifies it."""
        return self.variable, self.measure.term

    @property
    def text(self) -> str:
        """A clause that says how it changes."""
        if not self.line:
            return f"`{self.variable}` takes many values"
        change = "growing" if self.measure.is_size else "rising" if self.is_rising else "falling"
        return f"`{self.variable}` keeps {change}"

    def formula(self, limit: int) -> str:
        """Return the formula that it is within a limit."""
        test = f"{self.measure.term} {'<=' if self.is_rising else '>='} {limit}"
        return f"({self.measure.prefix}{test})" if self.measure.prefix else test

    def excess(self, limit: int) -> str:
        """Return a clause that says that it is beyond a limit."""
        subject = f"the size of `{self.variable}`" if self.measure.is_size else f"`{self.variable}`"
        return f"{subject} {'exceeds' if self.is_rising else 'falls below'} {limit}"

    def is_within(self, state: State, limit: int) -> bool:
        """Evaluate `formula`."""
        numbers = (number for slot in self.slots for number in self.measure.parts(state[slot]))
        return all(number <= limit if self.is_rising else number >= limit for number in numbers)


def counters_in(system: System, walks: Sequence[Sequence[State]], few: int) -> Iterator[Counter]:
    """Yield the numbers that take more than a `few` values in some walk."""
    base = layout_of(system).base
    for variable in system.variables:
        if variable.role not in {"variable", "shared"} or variable.hidden or holds_times(variable.domain):
            continue
        slots = range(base[variable.name], base[variable.name] + variable.size)
        # The distinct values of each entry in each walk, in the order of their appearance.
        courses = [dict.fromkeys(state[slot] for state in states) for states in walks for slot in slots]
        for measure in _measures(system.source, _whole(system, variable), variable.domain):
            if counter := _counter(system, variable.name, measure, slots, courses, few):
                yield counter


def _counter(
    system: System, variable: str, measure: _Measure, slots: range, courses: Sequence[dict[Value, None]], few: int
) -> Counter | None:
    numbers = [[parts for value in course if (parts := measure.parts(value))] for course in courses]
    most = max((len({number for parts in course for number in parts}) for course in numbers), default=0)
    if most <= few:
        return None
    first = [number for course in numbers if course for number in course[0]]
    seen = {number for course in numbers for parts in course for number in parts}
    is_rising, limits = limits_within(measure.range, first, seen)
    line = _incrementing_line(system, variable, measure)
    start = max(first) if is_rising else min(first)
    return Counter(variable, measure, slots, most, is_rising, start, limits, line) if limits else None


def limits_within(allowed: domains.Int, first: Collection[int], seen: Collection[int]) -> tuple[bool, tuple[int, ...]]:
    """Return whether a number rises from its `first` values, and ever looser limits on it in that direction."""
    is_rising = max(seen) - max(first) >= min(first) - min(seen)
    sign = 1 if is_rising else -1
    start, end = (max(first), allowed.high) if is_rising else (min(first), allowed.low)
    step = min((distance for number in seen if (distance := sign * (number - start)) > 0), default=1)
    distances = (step << doublings for doublings in range(_MAX_LIMITS))
    return is_rising, tuple(start + sign * distance for distance in distances if distance < sign * (end - start))


def _whole(system: System, variable: Variable) -> _Measure:
    process, _, name = variable.name.rpartition(".")
    if not process or process in system.singletons:
        return _Measure("", variable.name, lambda value: [value])
    member = unused_name(system.source, "p")
    return _Measure(f"forall {member} in {process}: ", f"{member}.{name}", lambda value: [value])


def _measures(source: SourceFile, outer: _Measure, domain: Domain) -> Iterator[_Measure]:
    """Yield the integers within a value of this domain."""
    term = outer.term
    name = unused_name(source, f"k{outer.prefix.count('forall k') or ''}")
    is_open_ended = isinstance(domain, domains.List) or (
        isinstance(domain, domains.Set | domains.Map)
        and not isinstance(domains.element_of(domain), domains.Id | domains.Enum)
    )
    if is_open_ended:
        size = outer.inner("", f"len({term})", lambda value: [len(value)])
        yield replace(size, range=domains.Int(0, max_elements(domain)), is_size=True)
    match domain:
        case domains.Int():
            yield replace(outer, range=domain)
        case domains.Optional(inner):
            present = outer.inner(f"{term} != none implies ", term, lambda value: [] if value is None else [value])
            yield from _measures(source, present, inner)
        case domains.Map(_, inner):
            entry = outer.inner(f"forall {name} in {term}: ", f"{term}[{name}]", lambda pairs: [x for _, x in pairs])
            yield from _measures(source, entry, inner)
        case domains.List(inner):
            yield from _measures(source, outer.inner(f"forall {name} in {term}: ", name, list), inner)
        case domains.Record(_, fields):
            for position, (field, inner) in enumerate(fields):
                yield from _measures(source, outer.inner("", f"{term}.{field}", _field_at(position)), inner)


def _field_at(position: int) -> Callable[[Value], list[Value]]:
    return lambda value: [value[position]]


def _incrementing_line(system: System, variable: str, measure: _Measure) -> int:
    """Return the line of an assignment that adds a constant or an element to the variable's own value, or else 0."""
    for rule in system.rules:
        for write in writes_in(rule.body):
            if write.variable != variable:
                continue
            for part in parts_of(write.value):
                if isinstance(part, Apply) and _is_increment(part, measure) and variable in read_by(system, part):
                    return system.source.line_of(write.statement or rule.span)
    return 0


def _is_increment(part: Apply, measure: _Measure) -> bool:
    if measure.is_size:
        return part.operator in _ADDING
    return part.operator in {"+", "-"} and any(isinstance(argument, Literal) for argument in part.arguments)


def unused_name(source: SourceFile, stem: str = "v") -> str:
    """Return a name for a bound variable that hides no name of the spec."""
    words = set(re.findall(r"\w+", source.text))
    return next(name for length in count(1) if (name := stem * length) not in words)
