"""Finds the near miss of a failed `exists`, or of a count that falls short.

"No event fits" tells the user nothing that the rule does not. The event that almost fits usually shows the bug:

    exists v in voted: v.term == w.term and v -> w        a vote in that term, but after the win
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from enum import Enum, auto

from dscheck.language import syntax
from dscheck.language.rules.terms import (
    Adjacent,
    Field,
    Operation,
    Quantified,
    Term,
    Variable,
    conjunction,
    conjuncts,
    free_variables,
    is_timestamp,
    subterms,
    uses,
)
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.rules.evaluating.parts import Part, extended

_MAX_TESTED = 2000  # events for which the conjuncts with quantifiers are evaluated
_MAX_DISTANCE = 50  # in events, of one with another key. Further away, it merely belongs to an old round.


class _Role(Enum):
    """What a conjunct demands of the bound event."""

    KIND = auto()  # `e.action == "won"`, or being the `next` one. Without it, an event is unrelated.
    OWN = auto()  # `v.granted == "yes"` or `is_live(v.node)`
    KEY = auto()  # `v.term == w.term`
    RELATION = auto()  # `s.index >= c.index`
    EXCLUSION = auto()  # `v.node != w.node`
    ORDER = auto()  # `v -> w`
    TIME = auto()  # `d.ts - q.ts <= 5s`


class _Misses:
    """Which conjuncts of a quantifier the most promising events fail. These are sorted by their distance."""

    def __init__(self, part: Part, term: Quantified, involved: Sequence[int]) -> None:
        anchor = self._anchor = next(iter(involved), 0)
        part.require_fields(term)
        self._part = part
        self._variable = term.variable
        tests = conjuncts(term.condition)
        self._roles = [_role(test, term.variable) for test in tests]
        kind = conjunction(*(test for test, role in zip(tests, self._roles, strict=True) if role is _Role.KIND))
        events = part.members(replace(term, condition=kind)).sure
        events = events[~np.isin(events, involved)]
        if len(events) > _MAX_TESTED:
            keys = [test for test, role in zip(tests, self._roles, strict=True) if role is _Role.KEY]
            wrong_keys = sum((self._fails(key, events) for key in keys), np.zeros(len(events), np.int64))
            events = events[np.lexsort((abs(events - anchor), wrong_keys))[:_MAX_TESTED]]
        self.events = events[np.argsort(abs(events - anchor), kind="stable")]
        self._failing = [self._fails(test, self.events) for test in tests]
        self.is_neighbour = any(isinstance(test, Adjacent) for test in tests)

    def _fails(self, test: Term, events: Numbers) -> Marks:
        run = self._part.run
        if not len(events):
            return np.zeros(0, bool)
        may_hold: Marks = run.truth(
            test, extended(run, self._part.bindings, self._variable, events), len(events)
        ).possible
        return ~may_hold

    def size(self, *roles: _Role) -> int:
        """Return the number of conjuncts with some roles."""
        return sum(role in roles for role in self._roles)

    def failed(self, *roles: _Role) -> Numbers:
        """Return for each event the number of its false conjuncts with some roles, or with any."""
        counts = np.zeros(len(self.events), np.int64)
        for fails, role in zip(self._failing, self._roles, strict=True):
            if role in roles or not roles:
                counts += fails
        return counts

    def failing_only_one(self) -> Iterator[Marks]:
        """Yield the events that fail just one conjunct, the most telling ones first."""
        is_single = self.failed() == 1
        relations = self.size(_Role.KEY, _Role.RELATION)
        if relations or self.is_neighbour:
            for role in (_Role.TIME, _Role.ORDER, _Role.OWN):
                yield is_single & (self.failed(role) == 1)
        if relations > 1 and self.size(_Role.KEY):
            yield is_single & (self.failed(_Role.RELATION) == 1)

    def failing_only_a_key(self) -> Marks:
        """Return the events such as the right vote of an earlier term. With few conditions, that would be any event."""
        has_others = self.size(_Role.KEY, _Role.RELATION, _Role.EXCLUSION) > 2
        is_recent: Marks = abs(self.events - self._anchor) <= _MAX_DISTANCE
        fails_only_a_key: Marks = (self.failed() == 1) & (self.failed(_Role.KEY, _Role.RELATION) == 1)
        return fails_only_a_key & is_recent & has_others

    def related(self) -> Marks:
        """Return those of the events with the right keys that fail the fewest conjuncts."""
        roles = (_Role.KEY,) if self.size(_Role.KEY) else (_Role.RELATION,)
        is_related: Marks = (self.failed(*roles) == 0) & bool(self.size(*roles) or self.is_neighbour)
        if not is_related.any():
            return is_related
        fails_fewest: Marks = self.failed() == self.failed()[is_related].min()
        return is_related & fails_fewest


def nearest_event(part: Part, term: Quantified, involved: Sequence[int]) -> Numbers:
    """Return the event that comes closest to satisfying a failed `exists`, or none.

    Args:
        involved: the events of the violation, beginning with the one that lacks a partner. They are no candidates.
    """
    misses = _Misses(part, term, involved)
    return _first(misses, [*misses.failing_only_one(), misses.related(), misses.failing_only_a_key()])


def uncounted_event(part: Part, term: Quantified, involved: Sequence[int], counted: Numbers) -> Numbers:
    """Return an event that would raise a count but for one conjunct, or none.

    Args:
        counted: the events that do count. A set does not grow by another one with the same value.
    """
    misses = _Misses(part, term, involved)
    is_new = np.ones(len(misses.events), bool)
    if isinstance(term.element, Field):
        codes = part.run.log.field_codes(term.element)
        is_new = ~np.isin(codes[misses.events], codes[counted])
    return _first(misses, [marks & is_new for marks in (*misses.failing_only_one(), misses.failing_only_a_key())])


def _first(misses: _Misses, choices: list[Marks]) -> Numbers:
    return next((misses.events[marks][:1] for marks in choices if marks.any()), misses.events[:0])


def _role(test: Term, variable: Variable) -> _Role:
    inner = list(subterms(test))
    is_simple = not any(isinstance(term, Quantified) for term in inner)
    if isinstance(test, Adjacent) or (is_simple and Field(variable, "action") in inner):
        return _Role.KIND
    if free_variables(test) <= {variable}:
        return _Role.OWN
    match test:
        case Operation("==", operands) if is_simple and not any(map(is_timestamp, operands)):
            return _Role.KEY
        case Operation("not", (Operation("=="),)) if is_simple:
            return _Role.EXCLUSION
    if is_simple and uses(inner, "->", "||"):
        return _Role.ORDER
    return _Role.TIME if is_simple and any(map(is_timestamp, inner)) else _Role.RELATION


def false_conjunct(part: Part, event: Numbers) -> Part | None:
    """Return the conjunct, as it is written, that keeps an event out of a comprehension or a `count`."""
    part = part.resolved()
    match part.node:
        case syntax.Comprehension(_, _, binder, condition, ()) | syntax.Count((binder,), condition):
            variable, selection, scope = part.lowering.bind(binder, part.scope)
            part.require_fields(selection)
            if condition is not None:
                body = replace(part, node=condition, scope=scope).bound(variable, event)
                if body.differs_from(True).sure:
                    return _innermost_false(body)
            return false_conjunct(part.at(binder.over), event)
    return None


def _innermost_false(part: Part) -> Part:
    """Descend into a false conjunction, also within the helpers that relate two events."""
    body = part.resolved()
    is_opened = body.node is part.node or len(free_variables(part.typed().term)) > 1
    if is_opened and isinstance(body.node, syntax.Binary) and body.node.operator == "and":
        left = body.at(body.node.left)
        return _innermost_false(left if left.differs_from(True).sure else body.at(body.node.right))
    return part
