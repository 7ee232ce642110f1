"""Symbolic values: values of the transition system that depend on the inputs of a circuit.

Any value can be written as its `Cases`, but a set of seven processes has 128, and their conditions would hide that
more votes only help. So sets, maps and counts have forms of their own. Any other Python value is a constant.

A symbolic value is exact wherever its expression is reached and nothing has failed. Elsewhere it may be anything, and
need not even belong to its domain.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from math import prod
from typing import Any

from dscheck.base.diagnostics import Refused
from dscheck.base.record import mutable
from dscheck.model_checking.engines.circuit import FALSE, TRUE, Bit, Circuit
from dscheck.model_checking.model.domains import Map, Value
from dscheck.model_checking.semantics.operators import map_of

MAX_CASES = 4_096
_MAX_COMBINATIONS = 16 * MAX_CASES

Symbolic = Any  # A constant, or an instance of one of the four classes below.


class Cases(dict[Value, Bit]):
    """For each possible value, the condition that it is the value. It never changes."""

    members: Mapping[Value, Bit] | None = None  # The result of `Values.members`, once that is known.


class Members(dict[Value, Bit]):
    """A set: for each possible element, the condition that it is present."""


class Count(list[Bit]):
    """A natural number: at index n, the condition that it is at least n."""

    def at_least(self, number: int) -> Bit:
        """Return that condition for any integer."""
        return self[max(number, 0)] if number < len(self) else FALSE


@mutable
class Entries:
    """A map: for each possible key, the condition that it is present, and its value in that case."""

    domain: Map
    present: dict[Value, Bit]
    values: dict[Value, Symbolic]


_SYMBOLIC = frozenset({Cases, Members, Count, Entries})


def are_constants(values: Iterable[Symbolic]) -> bool:
    """Return whether none of the values depends on an input."""
    return _SYMBOLIC.isdisjoint(map(type, values))


def may_be_none(value: Symbolic) -> bool:
    """Return whether `none` is a possible value. `Members` and `Entries` cannot represent it."""
    return value is None or (type(value) is Cases and None in value)


def truth(value: Symbolic) -> Bit:
    """Return the condition that a Boolean is true."""
    if type(value) is Cases:
        return value.get(True, FALSE)
    return TRUE if value else FALSE


def boolean(bit: Bit) -> Symbolic:
    """Return the Boolean that is true if the bit is."""
    if abs(bit) == TRUE:
        return bit == TRUE
    return Cases({True: bit, False: -bit})


def set_of(members: Mapping[Value, Bit]) -> Symbolic:
    """Return the set that has each element under its condition."""
    possible = Members({element: bit for element, bit in members.items() if bit != FALSE})
    is_constant = all(bit == TRUE for bit in possible.values())
    return frozenset(possible) if is_constant else possible


class Values:
    """Converts and combines the symbolic values of one circuit. A method raises `Refused` beyond `MAX_CASES`."""

    def __init__(self, circuit: Circuit) -> None:
        self.circuit = circuit

    def grouped(self, pairs: Iterable[tuple[Value, Bit]]) -> dict[Value, Bit]:
        """Return the disjunction of the conditions of each constant, unless all are false."""
        conditions = defaultdict(list)
        for constant, bit in pairs:
            if bit != FALSE:
                conditions[constant].append(bit)
        if len(conditions) > MAX_CASES:
            raise Refused(f"an expression has over {MAX_CASES:,} possible values")
        return {constant: self.circuit.any(bits) for constant, bits in conditions.items()}

    def from_cases(self, pairs: Iterable[tuple[Value, Bit]]) -> Symbolic:
        """Return the value that is each constant under its condition. Exactly one condition must be true."""
        cases = self.grouped(pairs)
        if len(cases) == 1:
            return next(iter(cases))
        if cases and all(type(constant) is bool for constant in cases):
            return boolean(cases[True])
        return Cases(cases)

    def count(self, bits: Iterable[Bit]) -> Symbolic:
        """Return the number of true bits."""
        counter = self.circuit.at_least(bits)
        return len(counter) - 1 if counter[-1] == TRUE else Count(counter)

    def cases(self, value: Symbolic) -> Mapping[Value, Bit]:
        """Return each possible value with its condition."""
        match value:
            case Cases():
                return value
            case Count():
                both = self.circuit.both
                return self.grouped((n, both(bit, -value.at_least(n + 1))) for n, bit in enumerate(value))
            case Members():
                parts = list(value.items())
                return {frozenset(elements): bit for elements, bit in self._selections(parts).items()}
            case Entries():
                return self._cases_of_map(value)
        return {value: TRUE}

    def _cases_of_map(self, entries: Entries) -> dict[Value, Bit]:
        values = [self.choose(bit, self._pair(key, entries.values[key]), None) for key, bit in entries.present.items()]
        combinations = self.combinations(values)
        return self.grouped((map_of(entries.domain, filter(None, pairs)), bit) for pairs, bit in combinations)

    def _pair(self, key: Value, value: Symbolic) -> Symbolic:
        return self.from_cases(((key, constant), bit) for constant, bit in self.cases(value).items())

    def _selections(self, parts: Sequence[tuple[Value, Bit]]) -> dict[tuple[Value, ...], Bit]:
        """Return each subsequence with the condition that exactly its constants are present."""
        both = self.circuit.both
        selections: dict[tuple[Value, ...], Bit] = {(): TRUE}
        for constant, is_present in parts:
            without = [(chosen, both(bit, -is_present)) for chosen, bit in selections.items()]
            extended = [((*chosen, constant), both(bit, is_present)) for chosen, bit in selections.items()]
            selections = self.grouped(without + extended)
        return selections

    def combinations(self, values: Sequence[Symbolic]) -> Iterator[tuple[tuple[Value, ...], Bit]]:
        """Yield each combination of possible values with its condition."""
        if are_constants(values):
            yield tuple(values), TRUE
            return
        options = [self.cases(value).items() for value in values]
        if prod(map(len, options)) > _MAX_COMBINATIONS:
            raise Refused(f"an expression has over {_MAX_COMBINATIONS:,} combinations of operands")
        for chosen in product(*options):
            condition = self.circuit.all([bit for _, bit in chosen])
            if condition != FALSE:
                yield tuple(constant for constant, _ in chosen), condition

    def members(self, value: Symbolic) -> Mapping[Value, Bit]:
        """Return each possible element of a set with its condition."""
        if type(value) is Members:
            return value
        if type(value) is frozenset and len(value) <= MAX_CASES:
            return dict.fromkeys(value, TRUE)
        if type(value) is Cases and value.members is not None:
            return value.members
        cases = self.cases(value).items()
        members = self.grouped((element, bit) for elements, bit in cases for element in elements or ())
        if type(value) is Cases:
            value.members = members
        return members

    def entries(self, value: Symbolic, domain: Map) -> Entries:
        """Return a map as its entries."""
        if type(value) is Entries:
            return value
        options = defaultdict(list)
        for pairs, bit in self.cases(value).items():
            for key, constant in pairs or ():
                options[key].append((constant, bit))
        present = {key: self.circuit.any([bit for _, bit in cases]) for key, cases in options.items()}
        return Entries(domain, present, {key: self.from_cases(cases) for key, cases in options.items()})

    def choose(self, test: Bit, then: Symbolic, otherwise: Symbolic) -> Symbolic:
        """Return the value that is `then` if `test` is true, and else `otherwise`."""
        if test == TRUE or then is otherwise:
            return then
        if test == FALSE:
            return otherwise
        kinds = {type(then), type(otherwise)}
        if not (may_be_none(then) or may_be_none(otherwise)):
            if Entries in kinds:
                domain = (then if type(then) is Entries else otherwise).domain
                return self._choose_map(test, self.entries(then, domain), self.entries(otherwise, domain))
            if Members in kinds or frozenset in kinds:
                return set_of(self._choose_bits(test, self.members(then), self.members(otherwise)))
        return self.from_cases(self._choose_bits(test, self.cases(then), self.cases(otherwise)).items())

    def _choose_bits(self, test: Bit, then: Mapping[Value, Bit], otherwise: Mapping[Value, Bit]) -> dict[Value, Bit]:
        choose = self.circuit.choose
        return {key: choose(test, then.get(key, FALSE), otherwise.get(key, FALSE)) for key in {**then, **otherwise}}

    def _choose_map(self, test: Bit, then: Entries, otherwise: Entries) -> Entries:
        values = then.values | otherwise.values
        for key in values:
            if key in then.values and key in otherwise.values:
                values[key] = self.choose(test, then.values[key], otherwise.values[key])
        return Entries(then.domain, self._choose_bits(test, then.present, otherwise.present), values)

    def select(self, options: Iterable[tuple[Symbolic, Bit]]) -> Symbolic:
        """Return the value whose condition is true. Exactly one must be."""
        possible = [(value, bit) for value, bit in options if bit != FALSE]
        if len(possible) == 1 or any(type(value) in {Members, Entries} for value, _ in possible):
            result = possible[0][0]
            for value, bit in possible[1:]:
                result = self.choose(bit, value, result)
            return result
        both = self.circuit.both
        return self.from_cases(
            (constant, both(is_selected, bit))
            for value, is_selected in possible
            for constant, bit in self.cases(value).items()
        )

    def equal(self, first: Symbolic, second: Symbolic) -> Bit:
        """Return the condition that two values are equal."""
        circuit = self.circuit
        has_members = Members in {type(first), type(second)}
        if has_members and not (may_be_none(first) or may_be_none(second)):
            left, right = self.members(first), self.members(second)
            return circuit.all(
                [circuit.equal(left.get(key, FALSE), right.get(key, FALSE)) for key in {**left, **right}]
            )
        others = self.cases(second)
        return circuit.any([circuit.both(bit, others.get(key, FALSE)) for key, bit in self.cases(first).items()])
