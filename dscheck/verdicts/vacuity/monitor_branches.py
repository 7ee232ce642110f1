"""Recognises the branches that must never run, so that they get no warning for not running.

    if t <= mark:
        late = true             with        invariant in_time: not Sink.late

Such a branch only assigns constants, and these alone falsify an invariant. That is decided in Kleene's three-valued
logic, with every other variable unknown.
"""

from collections.abc import Iterator, Mapping
from itertools import product
from math import inf

from dscheck.base.record import record
from dscheck.model.analysis.read_sets import writes_in
from dscheck.model.analysis.traversal import parts_of
from dscheck.model.constants import OPERATORS
from dscheck.model.domains import Id, List, Value
from dscheck.model.effects import Choose, Effects, ForEach, If, LetIn, Write
from dscheck.model.expressions import (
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
from dscheck.model.system import System
from dscheck.semantics.evaluate import elements_of
from dscheck.semantics.operators import MEANINGS, Undefined

_UNKNOWN = object()
_Names = Mapping[str, Value]


@record
class _AtLeast:
    """An integer of which only a lower bound is known."""

    low: int


@record
class _Including:
    """A collection or record of which only some entries are known. Those of a set have no value."""

    entries: Mapping[Value, Value]


def is_monitor(system: System, branch: int, *, is_else: bool) -> bool:
    """Return whether one side of a numbered branch only sets what an invariant forbids, wherever it occurs."""
    bodies = (system.initial, *(rule.body for rule in system.rules))
    for body in bodies:
        for found, later in _occurrences(body, branch, ()):
            block = found.otherwise if is_else else found.then
            writes = [effect for effect in block if isinstance(effect, Write)]
            if len(writes) < len(block) or _may_undo(later, writes) or not _is_forbidden(system, writes):
                return False
    return True


def _occurrences(effects: Effects, branch: int, after: Effects) -> Iterator[tuple[If, Effects]]:
    """Yield each copy of a branch, with the effects that may follow it in its step."""
    for position, effect in enumerate(effects):
        later = (*effects[position + 1 :], *after)
        match effect:
            case If(_, then, otherwise, number):
                if number == branch:
                    yield effect, later
                yield from _occurrences(then, branch, later)
                yield from _occurrences(otherwise, branch, later)
            case ForEach(_, _, body):
                yield from _occurrences(body, branch, (*body, *later))
            case Choose(_, _, body) | LetIn(_, _, body):
                yield from _occurrences(body, branch, later)


def _may_undo(later: Effects, writes: list[Write]) -> bool:
    """Return whether the step may reset a flag before an invariant sees it."""
    values = {write.variable: write.value for write in writes}
    return any(write.value != values.get(write.variable, write.value) for write in writes_in(later))


def _is_forbidden(system: System, writes: list[Write]) -> bool:
    """Return whether the writes assign constants that falsify an invariant, whichever process runs them."""
    if not all(_is_constant(write.value, write) for write in writes):
        return False
    invariants = [prop.condition for prop in system.properties if prop.kind == "invariant"]
    for names in _bindings(writes):
        state = _PartialState(system)
        for write in writes:
            state.assign(write, names)
        if not any(state.value(invariant, {}) is False for invariant in invariants):
            return False
    return True


def _is_constant(value: Expression, write: Write) -> bool:
    """Return whether a value is a constant, or the written variable with a constant in one entry or field."""
    match value:
        case Narrow(inner):
            return _is_constant(inner, write)
        case Apply("put" | "replace", (Read(variable), _, entry)) if variable == write.variable:
            return _is_constant(entry, write)
        case _:
            return not any(isinstance(part, Read | Bound | Invoke) for part in parts_of(value))


def _bindings(writes: list[Write]) -> Iterator[_Names]:
    """Yield all values of the process IDs that say which entries are written."""
    names = (part for part in parts_of(tuple(writes)) if isinstance(part, Bound))
    sizes = {name.name: name.domain.size for name in names if isinstance(name.domain, Id)}
    for values in product(*map(range, sizes.values())):
        yield dict(zip(sizes, values, strict=True))


class _PartialState:
    """A state in which only the assigned entries are known, and that the assigning process is honest."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._known: dict[tuple[str, tuple[Value, ...]], Value] = {}

    def assign(self, write: Write, names: _Names) -> None:
        """Record a write."""
        indices = tuple(self.value(index, names) for index in write.indices)
        if not all(map(_is_exact, indices)):
            return
        self._known[write.variable, indices] = self.value(write.value, names)
        owners = self._system.variable(write.variable).indices
        for variable in self._system.variables:
            if variable.role == "honest" and variable.indices == owners:
                self._known[variable.name, indices] = True

    def value(self, expression: Expression, names: _Names) -> Value:
        """Return the value of an expression, `_UNKNOWN`, or what is known of it."""
        match expression:
            case Literal(value):
                return value
            case Bound(name):
                return names.get(name, _UNKNOWN)
            case Read(variable, indices):
                at = tuple(self.value(index, names) for index in indices)
                return self._known.get((variable, at), _UNKNOWN) if all(map(_is_exact, at)) else _UNKNOWN
            case Narrow(inner):
                return self.value(inner, names)
            case Let(name, value, body):
                return self.value(body, {**names, name: self.value(value, names)})
            case Invoke(name, arguments):
                definition = self._system.definitions[name]
                pairs = zip(definition.parameters, arguments, strict=True)
                return self.value(definition.body, {name: self.value(given, names) for (name, _), given in pairs})
            case Conditional(test, then, otherwise):
                truth = self.value(test, names)
                return _UNKNOWN if truth is _UNKNOWN else self.value(then if truth else otherwise, names)
            case Connective(kind, left, right):
                first = self.value(left, names)
                if kind == "implies" and first is not _UNKNOWN:
                    first = not first
                return _combined([first, self.value(right, names)], decisive=kind != "and")
            case Quantified(kind, name, over, body):
                elements, is_complete = self._elements(over, names)
                truths = [self.value(body, {**names, name: element}) for element in elements]
                return _combined(truths if is_complete else [*truths, _UNKNOWN], decisive=kind == "exists")
            case Collected():
                return self._collected(expression, names)
            case Apply():
                return _applied(expression, [self.value(argument, names) for argument in expression.arguments])

    def _elements(self, over: Expression, names: _Names) -> tuple[tuple[Value, ...], bool]:
        """Return the elements that a collection certainly has, and whether those are all."""
        collection = self.value(over, names)
        if _is_exact(collection):
            return elements_of(collection, over.domain), True
        is_keyed = isinstance(collection, _Including) and not isinstance(over.domain, List)
        return tuple(collection.entries) if is_keyed else (), False

    def _collected(self, whole: Collected, names: _Names) -> Value:
        elements, _ = self._elements(whole.over, names)
        scopes = [{**names, whole.name: element} for element in elements]
        if whole.condition is not None:
            scopes = [scope for scope in scopes if self.value(whole.condition, scope) is True]
        if whole.kind == "count":
            return _AtLeast(len(scopes))
        if whole.kind == "set" and whole.element is not None:
            members = (self.value(whole.element, scope) for scope in scopes)
            return _Including(dict.fromkeys(filter(_is_exact, members), _UNKNOWN))
        return _UNKNOWN


def _is_exact(value: Value) -> bool:
    return value is not _UNKNOWN and not isinstance(value, _AtLeast | _Including)


def _combined(truths: list[Value], *, decisive: bool) -> Value:
    """Return the disjunction of truth values if `decisive` is true, and otherwise their conjunction."""
    if decisive in truths:
        return decisive
    return _UNKNOWN if _UNKNOWN in truths else not decisive


def _applied(application: Apply, values: list[Value]) -> Value:
    if all(map(_is_exact, values)):
        try:
            return MEANINGS[application.operator](application, *values)
        except Undefined:
            return _UNKNOWN
    match application.operator, values:
        case "put" | "replace", [container, key, value] if _is_exact(key):
            earlier = container.entries if isinstance(container, _Including) else {}
            return _Including({**earlier, key: value})
        case "lookup" | "item" | "field", [_Including(entries), key] if _is_exact(key):
            return entries.get(key, _UNKNOWN)
        case "length", [_Including(entries)]:
            return _AtLeast(len(entries))
        case "==" | "!=" as sign, [_Including(entries), other] if entries and other in ((), frozenset()):
            return sign == "!="
        case "==" | "!=" as sign, [_AtLeast(low), int(other)] if other < low:
            return sign == "!="
        case "<" | "<=" | ">" | ">=" as sign, [_AtLeast(low), int(other)]:
            at_least, at_most = OPERATORS[sign](low, other), OPERATORS[sign](inf, other)
            return at_least if at_least == at_most else _UNKNOWN
        case _:
            return _UNKNOWN
