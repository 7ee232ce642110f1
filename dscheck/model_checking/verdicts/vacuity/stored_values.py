"""Over-approximates the values that the statements of a system can store in a variable.

After `var role = backup` and `role = leader`, `role` is one of these two, whatever else its type has. Guards are
ignored, so a flag that only an unreachable branch sets counts as settable. Arithmetic is not followed.
"""

from collections import defaultdict
from itertools import islice, product

from dscheck.model_checking.model.analysis.read_sets import read_by, writes_in
from dscheck.model_checking.model.analysis.traversal import free_names
from dscheck.model_checking.model.domains import Domain, Value, inner_domains, members
from dscheck.model_checking.model.expressions import Apply, Conditional, Expression, Literal, Narrow, Read
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.operators import MEANINGS, Undefined

_MAX_VALUES = 128  # of one variable


class _AnyValue(Exception):
    """An assignment may store any value of the variable's type, or too many to list."""


class StoredValues:
    """The assignments of a system, by variable."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._assigned: dict[str, list[Expression]] = defaultdict(list)
        self._found: dict[str, frozenset[Value] | None] = {}
        for rule in system.rules:
            for write in writes_in(rule.body):
                self._assigned[write.variable].append(write.value)
        self._written_by_steps = frozenset(self._assigned)
        for write in writes_in(system.initial):
            self._assigned[write.variable].append(write.value)

    def of(self, variable: str) -> frozenset[Value] | None:
        """Return a superset of the values of a variable, or None if nothing is known beyond its type."""
        if variable not in self._found:
            try:
                self._found[variable] = self._least_fixed_point(variable) or None
            except _AnyValue, StepFailed, Undefined:
                self._found[variable] = None
        return self._found[variable]

    def is_input(self, variable: str) -> bool:
        """Return whether a variable is chosen at the start, and never changes."""
        return variable not in self._written_by_steps and self.of(variable) is None

    def _least_fixed_point(self, variable: str) -> frozenset[Value]:
        known: frozenset[Value] = frozenset()
        while True:
            grown = known.union(*(self._values(value, variable, known) for value in self._assigned[variable]))
            if len(grown) > _MAX_VALUES:
                raise _AnyValue
            if grown == known:
                return known
            known = grown

    def _values(self, value: Expression, variable: str, known: frozenset[Value]) -> frozenset[Value]:
        """Return the values of an expression, if `variable` has one of those that are `known`."""
        match value:
            case Literal(constant):
                return frozenset({constant})
            case Read(name) if name == variable:
                return known
            case Narrow(inner):
                return self._values(inner, variable, known)
            case Conditional(_, then, otherwise):
                return self._values(then, variable, known) | self._values(otherwise, variable, known)
            case Apply("difference" | "remove_keys", (Read(name), _)) if name == variable and not any(known):
                return known  # Nothing can be removed from an empty collection.
            case Apply("put" | "replace" as operator, (container, key, entry)):
                entries = self._values(entry, variable, known)
                keys = [key.value] if isinstance(key, Literal) else few_members(key.domain)
                containers = self._values(container, variable, known)
                if keys is None or len(containers) * len(keys) * len(entries) > 8 * _MAX_VALUES:
                    raise _AnyValue
                return frozenset(MEANINGS[operator](value, *parts) for parts in product(containers, keys, entries))
        if read_by(self._system, value) or free_names(value):
            raise _AnyValue
        return frozenset({evaluate(value, scope_of(self._system, ()))})


def few_members(domain: Domain) -> list[Value] | None:
    """Return the values of a domain, or None if there are many."""
    if any(few_members(inner) is None for inner in inner_domains(domain)):  # `members` lists these in full.
        return None
    try:
        values = list(islice(members(domain), _MAX_VALUES + 1))
    except ValueError:
        return None
    return values if len(values) <= _MAX_VALUES else None
