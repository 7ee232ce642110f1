"""Evaluates formulas in a state of which only some entries are known, in Kleene's three-valued logic.

Constant folding cannot tell that `forall p in Node: not p.bad` is false once some `bad` is true, whatever else holds.

A guard whose value is unknown protects nothing, so `t.number` in `t != none and t.number > 0` may meet a `t` that is
`none`. Whatever cannot be evaluated is unknown.
"""

from collections.abc import Mapping
from math import inf

from dscheck.base.record import record
from dscheck.model_checking.model.constants import OPERATORS
from dscheck.model_checking.model.domains import List, Value, contains
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Invoke,
    Let,
    Literal,
    Narrow,
    Quantified,
    Read,
)
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import elements_of
from dscheck.model_checking.semantics.operators import MEANINGS, Undefined

UNKNOWN = object()
Names = Mapping[str, Value]


@record
class _AtLeast:
    """An integer of which only a lower bound is known."""

    low: int


@record
class _Including:
    """A collection or record of which only some entries are known. Those of a set have no value."""

    entries: Mapping[Value, Value]


class PartialState:
    """A state in which nothing is known at first."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._known: dict[tuple[str, tuple[Value, ...]], Value] = {}

    def assign(self, write: Write, names: Names) -> None:
        """Record a write, and that the process which runs it is honest."""
        indices = tuple(self.value(index, names) for index in write.indices)
        if not all(map(is_exact, indices)):
            self.forget(write.variable)
            return
        self._known[write.variable, indices] = self.value(write.value, names)
        owners = self._system.variable(write.variable).indices
        for variable in self._system.variables:
            if variable.role == "honest" and variable.indices == owners:
                self._known[variable.name, indices] = True

    def assume(self, variable: str, indices: tuple[Value, ...], value: Value) -> None:
        """Record the value of an entry."""
        self._known[variable, indices] = value

    def forget(self, variable: str) -> None:
        """Make all entries of a variable unknown."""
        self._known = {entry: value for entry, value in self._known.items() if entry[0] != variable}

    def truth(self, formula: Expression) -> bool | None:
        """Return the value that a closed formula has whatever the unknown entries are, or None."""
        value = self.value(formula, {})
        return value if isinstance(value, bool) else None

    def value(self, expression: Expression, names: Names) -> Value:
        """Return the value of an expression, `UNKNOWN`, or what is known of it."""
        match expression:
            case Literal(value):
                return value
            case Bound(name):
                return names.get(name, UNKNOWN)
            case Read(variable, indices):
                at = tuple(self.value(index, names) for index in indices)
                return self._known.get((variable, at), UNKNOWN) if all(map(is_exact, at)) else UNKNOWN
            case Narrow(inner, domain):
                value = self.value(inner, names)
                return UNKNOWN if is_exact(value) and not contains(domain, value) else value
            case Let(name, value, body):
                return self.value(body, {**names, name: self.value(value, names)})
            case Invoke(name, arguments):
                definition = self._system.definitions[name]
                pairs = zip(definition.parameters, arguments, strict=True)
                return self.value(definition.body, {name: self.value(given, names) for (name, _), given in pairs})
            case Conditional(test, then, otherwise):
                truth = self.value(test, names)
                return UNKNOWN if truth is UNKNOWN else self.value(then if truth else otherwise, names)
            case Connective(kind, left, right):
                first = self.value(left, names)
                if kind == "implies" and first is not UNKNOWN:
                    first = not first
                return _combined([first, self.value(right, names)], decisive=kind != "and")
            case Quantified(kind, name, over, body):
                elements, is_complete = self._elements(over, names)
                truths = [self.value(body, {**names, name: element}) for element in elements]
                return _combined(truths if is_complete else [*truths, UNKNOWN], decisive=kind == "exists")
            case Collected():
                return self._collected(expression, names)
            case Apply():
                return _applied(expression, [self.value(argument, names) for argument in expression.arguments])

    def _elements(self, over: Expression, names: Names) -> tuple[tuple[Value, ...], bool]:
        """Return the elements that a collection certainly has, and whether those are all."""
        collection = self.value(over, names)
        if is_exact(collection) and collection is not None:
            return elements_of(collection, over.domain), True
        is_keyed = isinstance(collection, _Including) and not isinstance(over.domain, List)
        return tuple(collection.entries) if is_keyed else (), False

    def _collected(self, whole: Collected, names: Names) -> Value:
        elements, is_complete = self._elements(whole.over, names)
        scopes = [{**names, whole.name: element} for element in elements]
        if whole.condition is not None:
            truths = [self.value(whole.condition, scope) for scope in scopes]
            is_complete = is_complete and UNKNOWN not in truths
            scopes = [scope for scope, truth in zip(scopes, truths, strict=True) if truth is True]
        if whole.kind == "count":
            return len(scopes) if is_complete else _AtLeast(len(scopes))
        if whole.kind == "set" and whole.element is not None:
            members = [self.value(whole.element, scope) for scope in scopes]
            if is_complete and all(map(is_exact, members)):
                return frozenset(members)
            return _Including(dict.fromkeys(filter(is_exact, members), UNKNOWN))
        return UNKNOWN


def is_exact(value: Value) -> bool:
    """Return whether a value is completely known."""
    return value is not UNKNOWN and not isinstance(value, _AtLeast | _Including)


def _combined(truths: list[Value], *, decisive: bool) -> Value:
    """Return the disjunction of truth values if `decisive` is true, and otherwise their conjunction."""
    if decisive in truths:
        return decisive
    return UNKNOWN if UNKNOWN in truths else not decisive


def _applied(application: Apply, values: list[Value]) -> Value:
    if all(map(is_exact, values)):
        try:
            return MEANINGS[application.operator](application, *values)
        except Undefined, TypeError, LookupError, ValueError:  # An operator may rely on a guard, as on `t != none`.
            return UNKNOWN
    match application.operator, values:
        case "put" | "replace", [container, key, value] if is_exact(key):
            earlier = container.entries if isinstance(container, _Including) else {}
            return _Including({**earlier, key: value})
        case "lookup" | "item" | "field", [_Including(entries), key] if is_exact(key):
            return entries.get(key, UNKNOWN)
        case "length", [_Including(entries)]:
            return _AtLeast(len(entries))
        case "==" | "!=" as sign, [_Including(entries), other] if entries and other in ((), frozenset()):
            return sign == "!="
        case "==" | "!=" as sign, [_AtLeast(low), int(other)] if other < low:
            return sign == "!="
        case "<" | "<=" | ">" | ">=" as sign, [_AtLeast(low), int(other)]:
            at_least, at_most = OPERATORS[sign](low, other), OPERATORS[sign](inf, other)
            return at_least if at_least == at_most else UNKNOWN
        case _:
            return UNKNOWN
