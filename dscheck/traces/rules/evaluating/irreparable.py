"""Finds the violations of a user's rules that no further line of a totally ordered log can repair.

`dscheck run` verifies a log while it grows, and may stop early only at such a violation. Two leaders of one term remain
two, whatever follows. A request without an answer may still get one. A single rule can have violations of both kinds,
so its formula is rewritten and evaluated again on the log so far. Here `a -> e` means that `a` precedes `e`:

    violation       count(a in ack if a -> e) < 2  or  not exists b in done: b.id == e.id
    always true     count(a in ack if a -> e) < 2

For each term there is a lower and an upper bound on its value in every longer log. Those of a formula are formulas,
with false below true. An event of the log is *old*, and one of a further line is *new*. A quantifier is *closed* if no
new event can satisfy its condition, as with `a -> e` for an old `e`. Otherwise `exists` and `count` have no upper
bound. Where in doubt, there is no bound, and the violation counts as reparable.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache

from dscheck.language.rules.terms import (
    CUT_SHORT,
    FALSE,
    FINISHED,
    NONE,
    TRUE,
    Adjacent,
    Field,
    Operation,
    Quantified,
    Term,
    Value,
    Variable,
    conjunction,
    negation,
)
from dscheck.traces.events.arrays import np
from dscheck.traces.rules.evaluating.columns import Log
from dscheck.traces.rules.evaluating.levels import level_test
from dscheck.traces.rules.evaluating.node_aliases import NODE

Range = tuple[Term | None, Term | None]  # the lower and the upper bound of a number, where there is one
_ANY: Range = (None, None)


class Future:
    """Bounds terms in every continuation of a log."""

    def __init__(self, log: Log) -> None:
        self._log = log
        self._respelled = _compared_with({name for _, name in log.rules.node_fields} - {NODE}, log.rules.terms())
        self._truth = cache(self._bound_formula)

    def always(self, formula: Term) -> Term:
        """Return a formula that is true of this log only if the given one is true of it and of every longer log."""
        return self._truth(formula)[0]

    def _bound_formula(self, term: Term) -> tuple[Term, Term]:
        """Return when a formula is always true, and when it may ever be."""
        match term:
            case Value() | Field() | Operation("->" | "||" | "contains"):
                return term, term
            case Operation("not", (operand,)):
                always, ever = self._truth(operand)
                return _not(ever), _not(always)
            case Operation("and", operands):
                bounds = [self._truth(operand) for operand in operands]
                return _all([always for always, _ in bounds]), _all([ever for _, ever in bounds])
            case Adjacent():
                bounds_of_rival = self._truth(term.between)
                if bounds_of_rival == (term.between, term.between):
                    return term, term
                return _not(bounds_of_rival[1]), _not(bounds_of_rival[0])
            case Quantified("exists", variable, condition):
                always, ever = self._truth(condition)
                is_closed = _is_closed(variable, condition)
                return _exists(variable, always), _exists(variable, ever) if is_closed else TRUE
            case Operation("<", (one, other)):
                return self._less(self._range(one), self._range(other))
            case Operation("==", (one, other)) if not self._may_be_read_differently(term):
                left = self._range(one)
                right = self._range(other)
                if left == (one, one) and right == (other, other):
                    return term, term
                differs = (self._less(left, right)[0], self._less(right, left)[0])
                return FALSE, _all([_not(always) for always in differs])
        assert isinstance(term, Operation)
        assert term.operator in ("==", CUT_SHORT, FINISHED)
        return FALSE, TRUE

    @staticmethod
    def _less(left: Range, right: Range) -> tuple[Term, Term]:
        always = Operation("<", (left[1], right[0])) if left[1] and right[0] else FALSE
        ever = Operation("<", (left[0], right[1])) if left[0] and right[1] else TRUE
        return always, ever

    def _may_be_read_differently(self, equality: Operation) -> bool:
        """Return whether a later line may change which logged values are equal.

        It may show that `3` is the node `node3`, that `1.1` and `1.10` are two ids, or which level a number means.
        """
        if NONE in equality.operands:
            return False
        log = self._log
        for field in equality.operands:
            if not isinstance(field, Field):
                continue
            over = field.variable.over
            if field.name in self._respelled or log.dotted[over, field.name]:
                return True
            if level_test(equality) and not np.isnan(log.numbers(over, field.name, False)[0]).all():
                return True
        return False

    def _range(self, term: Term) -> Range:
        match term:
            case Value() | Variable() | Field() | Operation("since" | "since date"):
                return term, term
            case Operation("elapsed" | "remaining"):  # A further line may have any timestamp.
                return term, None
            case Operation(operator, (one, other)):
                left = self._range(one)
                right = self._range(other)
                if left == (one, one) and right == (other, other):
                    return term, term
                return _combined(operator, left, right)
        assert isinstance(term, Quantified)
        return self._range_of_aggregate(term)

    def _range_of_aggregate(self, term: Quantified) -> Range:
        always, ever = self._truth(term.condition)
        is_closed = _is_closed(term.variable, term.condition)
        if term.kind in ("count", "distinct"):
            if isinstance(term.element, Field) and self._may_be_read_differently(Operation("==", (term.element,))):
                return _ANY
            return replace(term, condition=always), replace(term, condition=ever) if is_closed else None
        values = [value for value in (term.element, term.default) if value is not None]
        if is_closed and always == ever and all(self._range(value) == (value, value) for value in values):
            return term, term
        assert term.element is not None
        low, high = self._range(term.element)
        # The first member may lie on either side of the default. Without members, these bounds are undefined.
        if term.kind == "max" and low:
            return replace(term, condition=always, element=low, default=None), None
        if term.kind == "min" and high:
            return None, replace(term, condition=always, element=high, default=None)
        if term.kind == "sum" and low and _is_count(term.element):
            return replace(term, condition=always, element=low), None
        return _ANY


def _combined(operator: str, left: Range, right: Range) -> Range:
    """Return the range of an arithmetic operation."""
    if operator == "-":
        return _applied("-", left[0], right[1]), _applied("-", left[1], right[0])
    if operator in ("+", "max", "min"):
        return _applied(operator, left[0], right[0]), _applied(operator, left[1], right[1])
    for number, (factor, _) in ((left, right), (right, left)):
        is_positive = isinstance(factor, Value) and factor.is_number and float(factor.text or 0) > 0
        if is_positive and (operator == "*" or number is left):  # `signed` takes the sign of its second operand.
            return _applied(operator, number[0], factor), _applied(operator, number[1], factor)
    return _ANY


def _applied(operator: str, one: Term | None, other: Term | None) -> Term | None:
    return Operation(operator, (one, other)) if one and other else None


def _is_count(term: Term | None) -> bool:
    """Return whether a term counts events, or tuples of them, so that it is never negative."""
    return isinstance(term, Quantified) and (term.kind == "count" or (term.kind == "sum" and _is_count(term.element)))


def _is_closed(variable: Variable, condition: Term) -> bool:
    return _value_with(condition, frozenset({variable})) is False


def _value_with(formula: Term, new: frozenset[Variable]) -> bool | None:
    """Return the value of a formula if these variables are new events and its other free ones old, if that decides."""
    match formula:
        case Operation("->", (Variable() as one, Variable() as other)) if (one in new) != (other in new):
            return other in new
        case Operation("==" | "||", (Variable() as one, Variable() as other)) if (one in new) != (other in new):
            return False
        case Operation("not", (operand,)):
            value = _value_with(operand, new)
            return None if value is None else not value
        case Operation("and", operands):
            values = {_value_with(operand, new) for operand in operands}
            if False in values:
                return False
            return None if None in values else True
        case Quantified("exists", variable, condition):
            if all(_value_with(condition, own) is False for own in (new, new | {variable})):
                return False
    return None


def _not(formula: Term) -> Term:
    if formula in (TRUE, FALSE):
        return FALSE if formula == TRUE else TRUE
    return negation(formula)


def _all(formulas: Sequence[Term]) -> Term:
    return FALSE if FALSE in formulas else conjunction(*formulas)


def _exists(variable: Variable, condition: Term) -> Term:
    return FALSE if condition == FALSE else Quantified("exists", variable, condition)


def _compared_with(names: set[str], terms: Sequence[Term]) -> set[str]:
    """Add to the names of some fields those that a chain of equalities links to them, except `node`."""
    equalities = [term.operands for term in terms if isinstance(term, Operation) and term.operator == "=="]
    pairs = [{one.name for one in operands if isinstance(one, Field)} - {NODE} for operands in equalities]
    while linked := {name for pair in pairs if pair & names for name in pair - names}:
        names = names | linked
    return names
