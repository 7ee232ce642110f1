"""Proposes the comparisons by which a message may be older than its receiver, for `dead_guesses` to choose from.

A *ballot* is whatever a handler compares to recognise a current message: an integer, an ordered ID, a record or tuple
of those, or an optional one. `b != ballot` does not stay true, but `b < ballot` does if the ballot only grows.

The search checks a guess only in canonical states, so no comparison may depend on the order of IDs that it permutes.
"""

from collections.abc import Iterable, Iterator, Sequence

from dscheck.base.record import record
from dscheck.engines.reductions.idle_deliveries import NEGATED
from dscheck.model.analysis.read_sets import reads_in
from dscheck.model.analysis.traversal import free_names
from dscheck.model.domains import Domain, Id, Int, Optional, Record, Tuple
from dscheck.model.expressions import Apply, Conditional, Expression, Literal, fields_of, tuple_of
from dscheck.model.lowering.context import BOOL, FALSE, disjunction
from dscheck.model.range_checks import unwrap
from dscheck.model.system import System


@record
class _Operands:
    """The two sides of a comparison, which have values unless `is_undefined` is true."""

    left: Expression
    right: Expression
    is_undefined: Expression = FALSE


def ballot_orders(system: System, tested: Iterable[Expression]) -> Iterator[Expression]:
    """Yield the orderings of what these literals compare. Like a literal, each is false where it would fail."""
    for operands in _ballots(system, tested):
        for sign in ("<=", ">=", "<", ">"):
            order = Apply(sign, (operands.left, operands.right), BOOL)
            yield order if operands.is_undefined == FALSE else Conditional(operands.is_undefined, FALSE, order, BOOL)


def _ballots(system: System, tested: Iterable[Expression]) -> Iterator[_Operands]:
    all_parts: list[_Operands] = []
    for operator, operands in filter(None, map(_comparison, tested)):
        is_equality = operator in {"==", "!="}
        is_ordered = not is_equality or _are_integers(operands)
        is_covered = is_ordered and operands.is_undefined == FALSE
        if is_covered:
            yield operands
        ballot = _message_first(operands)
        if ballot is None:
            continue
        parts = list(_ordered_parts(system, ballot))
        if is_equality:
            all_parts += parts
        if parts and not is_covered:
            yield _lexicographic(parts)
        numbers = list(filter(_are_integers, parts))
        if is_equality and numbers and numbers[0] != parts[0]:  # In `Lease(holder, epoch)`, only the epoch grows.
            yield _lexicographic(numbers)
    leading = list(dict.fromkeys(all_parts))[:2]
    if len(leading) == 2:  # A pair may be tested in parts, as in `e == epoch and n == number`.
        yield _lexicographic(leading)


def _comparison(literal: Expression, is_undefined: Expression = FALSE) -> tuple[str, _Operands] | None:
    """Return the operator and the operands of a literal that compares two values."""
    match literal:
        case Conditional(fails, Literal(False), inner):
            return _comparison(inner, disjunction(is_undefined, fails))
        case Apply("not", (inner,)):
            return _comparison(inner, is_undefined)
        case Apply(operator, (left, right)) if operator in NEGATED:
            return operator, _Operands(left, right, is_undefined)
    return None


def _message_first(operands: _Operands) -> _Operands | None:
    """Put the message on the left and the receiver's state on the right, or return None for any other comparison."""
    for message, state in ((operands.left, operands.right), (operands.right, operands.left)):
        if free_names(message) - {"self"} and not reads_in(message) and reads_in(state):
            return _Operands(message, state, operands.is_undefined)
    return None


def _ordered_parts(system: System, whole: _Operands) -> Iterator[_Operands]:
    """Yield the integers and the ordered IDs in two values, in the order of their fields."""
    is_undefined = disjunction(whole.is_undefined, _is_none(whole.left), _is_none(whole.right))
    left = unwrap(whole.left, "it", None)
    right = unwrap(whole.right, "it", None)
    if _is_ordered(system, left.domain) and _is_ordered(system, right.domain):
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
