"""Proposes the comparisons by which a message may be older than its receiver, for `dead_guesses` to choose from.

A *ballot* is whatever a handler compares to recognise a current message: an integer, an ordered ID, a record or tuple
of those, or an optional one. `b != ballot` does not stay true, but `b < ballot` does if the ballot only grows.

The search checks a guess only in canonical states, so no comparison may depend on the order of IDs that it permutes.
"""

from collections.abc import Collection, Iterator, Sequence

from dscheck.base.record import record
from dscheck.model_checking.engines.reductions.idle_deliveries import NEGATED, IdleDeliveries
from dscheck.model_checking.model.analysis.read_sets import reads_in
from dscheck.model_checking.model.analysis.traversal import free_names
from dscheck.model_checking.model.domains import Domain, Id, Int, List, Optional, Record, Tuple
from dscheck.model_checking.model.expressions import Apply, Conditional, Expression, Literal, fields_of, tuple_of
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, disjunction
from dscheck.model_checking.model.range_checks import unwrap
from dscheck.model_checking.model.system import System


@record
class _Operands:
    """The two sides of a comparison, which have values unless `is_undefined` is true."""

    left: Expression
    right: Expression
    is_undefined: Expression = FALSE


def ballot_orders(system: System, idle: IdleDeliveries) -> Iterator[Expression]:
    """Yield the orderings of what the handlers compare. Like a literal, each is false where it would fail."""
    for operands in (*_ballots(system, idle), *_split_ballot(system, idle)):
        for sign in ("<=", ">=", "<", ">"):
            order = Apply(sign, (operands.left, operands.right), BOOL)
            yield order if operands.is_undefined == FALSE else Conditional(operands.is_undefined, FALSE, order, BOOL)


def _ballots(system: System, idle: IdleDeliveries) -> Iterator[_Operands]:
    for literal in idle.literals:
        match literal:
            case Apply(operator, (left, right)) if operator in NEGATED:
                if operator not in {"==", "!="} or _are_integers(_Operands(left, right)):
                    yield _Operands(left, right)
                    continue
        if _orders_sender_counter(literal):
            continue
        parts = _ballot_parts(system, literal, NEGATED)
        if parts:
            yield _lexicographic(parts)
        numbers = list(filter(_are_integers, parts))
        if numbers and numbers[0] != parts[0]:  # In `Lease(holder, epoch)`, only the epoch may grow.
            yield _lexicographic(numbers)
        if len(numbers) > 1:  # As in `Position(index, term)`.
            yield _lexicographic(numbers[::-1])
        if any(part.is_undefined != parts[0].is_undefined for part in parts):  # As in `View(number, none)`.
            yield parts[0]


def _orders_sender_counter(literal: Expression) -> bool:
    """Recognise a test such as Raft's `length > matched[sender]`, which is a candidate already.

    Such a counter is seldom reset in random runs, so a stricter variant would survive them and then cost a restart.
    """
    compared = _comparison(literal, {"<", "<=", ">", ">="}, FALSE)
    if compared is None or not _are_integers(compared):
        return False
    return any(reads_in(side) and "sender" in free_names(side) for side in (compared.left, compared.right))


def _split_ballot(system: System, idle: IdleDeliveries) -> Iterator[_Operands]:
    """Yield the ballot of a handler that tests it in parts, as in `e == epoch and n == number`."""
    rejecting = (literal for number, literal in enumerate(idle.literals) if frozenset({number}) in idle.cubes)
    tests = [parts for literal in rejecting if (parts := _ballot_parts(system, literal, {"!="}))]
    if len(tests) > 1:
        for ordered in (tests, reversed(tests)):
            yield _lexicographic([part for parts in ordered for part in parts])


def _ballot_parts(system: System, literal: Expression, operators: Collection[str]) -> list[_Operands]:
    """Return the parts of a ballot that a literal compares by one of these operators, with the message on the left."""
    compared = _comparison(literal, operators, FALSE)
    if compared is None:
        return []
    for message, state in ((compared.left, compared.right), (compared.right, compared.left)):
        if free_names(message) - {"self"} and not reads_in(message) and _may_be_ballot(state):
            return list(_ordered_parts(system, _Operands(message, state, compared.is_undefined)))
    return []


def _may_be_ballot(state: Expression) -> bool:
    """A log is none: it grows in most random runs, so only a deep search would refute the guess."""
    reads = reads_in(state)
    return bool(reads) and not any(isinstance(read.domain, List) for read in reads)


def _comparison(literal: Expression, operators: Collection[str], is_undefined: Expression) -> _Operands | None:
    match literal:
        case Conditional(fails, Literal(False), inner):
            return _comparison(inner, operators, disjunction(is_undefined, fails))
        case Apply("not", (inner,)):
            return _comparison(inner, operators, is_undefined)
        case Apply(operator, (left, right)) if operator in operators:
            return _Operands(left, right, is_undefined)
    return None


def _ordered_parts(system: System, whole: _Operands) -> Iterator[_Operands]:
    """Yield the integers and the ordered IDs in two values, in the order of their fields."""
    is_undefined = disjunction(whole.is_undefined, _is_none(whole.left), _is_none(whole.right))
    left = unwrap(whole.left, "it", None)
    right = unwrap(whole.right, "it", None)
    if type(left.domain) is type(right.domain) and _is_ordered(system, left.domain):
        yield _Operands(left, right, is_undefined)
    # The domain of a literal `none` has no fields.
    for one, other in zip(_fields(left), _fields(right), strict=False):
        yield from _ordered_parts(system, _Operands(one, other, is_undefined))


def _is_ordered(system: System, domain: Domain) -> bool:
    if isinstance(domain, Id):
        return domain.process not in system.symmetric | system.rings
    return isinstance(domain, Int)


def _are_integers(operands: _Operands) -> bool:
    return isinstance(operands.left.domain, Int) and isinstance(operands.right.domain, Int)


def _is_none(value: Expression) -> Expression:
    if isinstance(value.domain, Optional):
        return Apply("==", (value, Literal(None, value.domain)), BOOL)
    return FALSE


def _fields(value: Expression) -> Sequence[Expression]:
    if not isinstance(value.domain, Record | Tuple):
        return ()
    if isinstance(value, Apply) and value.operator == "tuple":
        return value.arguments
    return fields_of(value)


def _lexicographic(parts: Sequence[_Operands]) -> _Operands:
    if len(parts) == 1:
        return parts[0]
    is_undefined = disjunction(*dict.fromkeys(part.is_undefined for part in parts))
    return _Operands(_joined([part.left for part in parts]), _joined([part.right for part in parts]), is_undefined)


def _joined(values: Sequence[Expression]) -> Expression:
    """Return a tuple of values, or the record of which they are all the fields."""
    match values[0]:
        case Apply("field", (whole, _)) if _fields(whole) == values:
            return whole
    return tuple_of(values)
