"""Decides whether a formula is true for all values that its variables can have, without a search.

The formula is evaluated in three-valued logic, and split into cases by the entries that leave it undecided. The work is
bounded by a count of subexpressions, so the result is the same on every machine.
"""

from collections.abc import Collection, Mapping, Sequence

from dscheck.model_checking.model import domains
from dscheck.model_checking.model.domains import Domain, Value
from dscheck.model_checking.model.expressions import (
    Apply,
    Collected,
    Connective,
    Expression,
    Quantified,
    Read,
)
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.partial_states import UNKNOWN, Names, PartialState, is_exact
from dscheck.model_checking.verdicts.vacuity.stored_values import few_members

_MAX_WORK = 12_000  # subexpressions evaluated for one formula
_MAX_WORK_WITHOUT_CASES = 2_000
_SPLIT_ROLES = frozenset({"variable", "shared", "up", "honest"})

_Entry = tuple[str, tuple[Value, ...]]  # A variable with its indices, and whether it is read before the step.
Stored = Mapping[str, Collection[Value] | None]  # The values of each variable, or None for all of its type.


def is_always_true(system: System, formula: Expression, stored: Stored) -> bool:
    """Return whether a formula is true for these values, and any of the other variables. False if that is undecided."""
    try:
        return _CaseSplit(system, stored).is_always_true(formula, {})
    except _TooMuchWork, RecursionError:
        return False


def value_given(system: System, expression: Expression, values: Mapping[str, Value]) -> Value:
    """Return the value of an expression if each entry of these variables has its given value, or else `UNKNOWN`."""
    try:
        value = _GivenValues(system, values).value(expression, {})
    except _TooMuchWork, RecursionError:
        return UNKNOWN
    return value if is_exact(value) else UNKNOWN


class _TooMuchWork(Exception):
    """The analysis gives up."""


class _GivenValues(PartialState):
    """A partial state in which all entries of a known variable are equal."""

    def __init__(self, system: System, values: Mapping[str, Value]) -> None:
        super().__init__(system)
        self._values = values
        self._work = 0

    def value(self, expression: Expression, names: Names) -> Value:
        """See `PartialState`."""
        self._work += 1
        if self._work > _MAX_WORK_WITHOUT_CASES:
            raise _TooMuchWork
        if isinstance(expression, Read):
            return self._values.get(expression.variable, UNKNOWN)
        return super().value(expression, names)


class _CaseSplit(PartialState):
    """A partial state that knows which values each entry can have, and which entries leave a formula undecided."""

    def __init__(self, system: System, stored: Stored) -> None:
        super().__init__(system)
        self._stored = stored
        self._candidates: dict[str, Sequence[Value]] = {}
        self._case: dict[_Entry, Value] = {}
        self._undecided: list[_Entry] = []
        self._work = 0

    def is_always_true(self, formula: Expression, names: Names) -> bool:
        """Return whether a formula is true in all completions of the current case."""
        match formula:  # Deciding the parts separately keeps the cases from multiplying.
            case Connective("and", left, right):
                return self.is_always_true(left, names) and self.is_always_true(right, names)
            case Quantified("forall", name, over, body):
                elements, is_complete = self._elements(over, names)
                if is_complete:
                    return all(self.is_always_true(body, {**names, name: element}) for element in elements)
        self._undecided.clear()
        truth = self.value(formula, names)
        if is_exact(truth):
            return bool(truth)
        entries = [entry for entry in self._undecided if self._values_of(entry[0])]
        if not entries:
            return False
        entry = min(entries, key=lambda one: len(self._values_of(one[0])))
        try:
            for value in self._values_of(entry[0]):
                self._case[entry] = value
                if not self.is_always_true(formula, names):
                    return False
        finally:
            del self._case[entry]
        return True

    def value(self, expression: Expression, names: Names) -> Value:
        """Evaluate an expression, and note the entries that leave it undecided."""
        self._work += 1
        if self._work > _MAX_WORK:
            raise _TooMuchWork
        if isinstance(expression, Read):
            return self._entry_value(expression, names)
        earlier = len(self._undecided)
        if isinstance(expression, Connective):
            value = self._short_circuited(expression, names)
        else:
            value = super().value(expression, names)
        if value is UNKNOWN and isinstance(expression, Apply) and expression.domain == domains.Bool():
            value = self._test_value(expression, names, set(self._undecided[earlier:]))
        if is_exact(value):
            del self._undecided[earlier:]
        return value

    def _entry_value(self, read: Read, names: Names) -> Value:
        entry = read.variable, (*(self.value(index, names) for index in read.indices), read.old)
        if len(values := self._values_of(read.variable)) == 1:
            return values[0]
        if not all(map(is_exact, entry[1])):
            return UNKNOWN
        if entry not in self._case:
            self._undecided.append(entry)
        return self._case.get(entry, UNKNOWN)

    def _short_circuited(self, connective: Connective, names: Names) -> Value:
        left = self.value(connective.left, names)
        decisive = connective.kind != "and"
        if left is not UNKNOWN and left == (connective.kind == "or"):
            return decisive
        right = self.value(connective.right, names)
        return right if left is not UNKNOWN or right == decisive else UNKNOWN

    def _test_value(self, test: Apply, names: Names, entries: set[_Entry]) -> Value:
        """Decide `p.role == primary` or `count(p in Node if …) <= N` in place, however many processes there are."""
        match test:
            case Apply("<=" | "<" as sign, (Collected("count", domain=domains.Int(high=most)), right)):
                limit = self.value(right, names)
                if is_exact(limit) and most + (sign == "<") <= limit:
                    return True
        if len(entries) != 1:
            return UNKNOWN
        (entry,) = entries
        truths = set()
        for value in self._values_of(entry[0]):
            self._case[entry] = value
            truths.add(super().value(test, names))
            if len(truths) > 1:
                break
        self._case.pop(entry, None)
        return truths.pop() if len(truths) == 1 else UNKNOWN

    def _values_of(self, name: str) -> Sequence[Value]:
        """Return the values that an entry of a variable can have, or none if they are not to be tried."""
        if name not in self._candidates:
            variable = self._system.variable(name)
            values: Sequence[Value] = ()
            if variable.role in _SPLIT_ROLES and not variable.hidden:
                known = self._stored.get(name) or few_members(_widened(variable.domain)) or ()
                values = sorted(known, key=domains.order_key(variable.domain), reverse=True)
            self._candidates[name] = values
        return self._candidates[name]


def _widened(domain: Domain) -> Domain:
    """Add the values just outside the ranges, since the range check does test an invariant that restates a type."""
    match domain:
        case domains.Int(low, high):
            return domains.Int(low - 1, high + 1)
        case domains.Optional(inner):
            return domains.Optional(_widened(inner))
        case domains.Set(element):
            return domains.Set(_widened(element))
        case domains.Map(key, value):
            return domains.Map(_widened(key), _widened(value))
        case domains.List(element, int(capacity)):
            return domains.List(_widened(element), capacity + 1)
        case domains.Tuple(items):
            return domains.Tuple(tuple(map(_widened, items)))
        case domains.Record(name, fields):
            return domains.Record(name, tuple((field, _widened(inner)) for field, inner in fields))
    return domain
