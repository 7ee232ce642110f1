"""The types of the values in a rule, and the comparisons and arithmetic on them.

A field has no type of its own. Its use decides whether it is read as a condition, a number, a duration or a date.
"""

from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic
from dscheck.base.source import Span
from dscheck.language.rules.terms import (
    ONE,
    ZERO,
    Field,
    Operation,
    Quantified,
    Term,
    Type,
    Typed,
    Value,
    conjunction,
    disjunction,
    is_timestamp,
    negation,
)

AVAILABLE = (
    "rules have forall, exists, count, sum, len, max, min, abs, previous, next, elapsed, remaining, cut_short, "
    "has_ended, as_node, comparisons, `in`, + - * /, -> and ||"
)
Spans = tuple[Span, Span]  # of the two operands


class RuleError(Exception):
    """The first error in a declaration."""

    def __init__(self, code: str, message: str, span: Span, remedy: str) -> None:
        super().__init__(message)
        self.diagnostic = Diagnostic(code, message, span, help=remedy)


def converted(value: Typed, wanted: Type, span: Span) -> Term:
    """Return the term of a value that is no ratio, read as a type."""
    if value.divisor != ONE:
        remedy = "compare it, as in `forall e in events: e.x / e.y <= 0.5`, or multiply instead"
        raise RuleError("DS0793", f"expected {wanted}, found a ratio", span, remedy)
    return _dividend(value, wanted, span)


def _dividend(value: Typed, wanted: Type, span: Span) -> Term:
    term = value.term
    found = value.type
    if found is wanted or (found is Type.FIELD and wanted in (Type.BOOLEAN, Type.NUMBER)):
        return term
    if wanted is Type.DURATION and (duration := _as_duration(value)):
        return duration
    if {found, wanted} == {Type.NUMBER, Type.DURATION}:
        number = term.text if isinstance(term, Value) and found is Type.NUMBER else "5"
        remedy = f"write a unit, as in `{number}s` or `{number}ms`; for a field, `e.seconds * 1s`"
        raise RuleError("DS0794", "a duration needs a unit", span, remedy)
    remedy = AVAILABLE
    if found is Type.EVENT:
        remedy = "read one of its fields, as in `e.id`"
    elif found is Type.TUPLE:
        remedy = "compare it with tuples of its length, by `==` or `in`"
    elif Type.INSTANT in (found, wanted):
        remedy = "compare two timestamps, as in `b.ts - a.ts <= 5s`, or measure one by `elapsed(e)`"
    raise RuleError("DS0793", f"expected {wanted}, found {found}", span, remedy)


def _as_duration(value: Typed) -> Term | None:
    """Read a value of another type as a duration, if it can be one."""
    match value.type, value.offset:
        case Type.FIELD | Type.NUMBER, _:
            return _number_as_duration(value.term)
        case Type.INSTANT, Operation("-", (start, Field() as date)) if start == ZERO:  # `e.ts - e.queued_at`
            return _between(value.term, replace(date, is_duration=False))
    return None


def _number_as_duration(term: Term) -> Term | None:
    match term:
        case Field():
            return replace(term, is_duration=True)
        case Operation("-", (Field() as later, Field() as earlier)):
            return _between(later, earlier)
        case Quantified("sum" | "max" | "min") if term.element is not None and term.default in (None, ZERO):
            if element := _number_as_duration(term.element):
                return replace(term, element=element, is_duration=True)
    return ZERO if term == ZERO else None


def _as_instant(value: Typed) -> Typed | None:
    """Read a value as an instant, if it can be one."""
    if value.divisor != ONE:
        return None
    match value.type, value.term:
        case Type.INSTANT | Type.FIELD, _:
            return value._replace(type=Type.INSTANT)
        case Type.STRING, Value(str(text)) if _resembles_date(text):
            return value._replace(type=Type.INSTANT)
        case Type.DURATION, Operation("+" | "-" as sign, (Field() as date, offset)):  # `e.queued_at + 5s`
            return Typed(replace(date, is_duration=False), Type.INSTANT, Operation(sign, (ZERO, offset)))
    return None


def _resembles_date(text: str) -> bool:
    return ":" in text or text.count("-") > 1


def _instants(left: Typed, right: Typed) -> tuple[Typed, Typed] | None:
    """Read two operands as instants, if a timestamp or a date in a string calls for that."""
    if Type.INSTANT in (left.type, right.type):  # Any string then claims to be a date.
        left, right = (one._replace(type=Type.INSTANT) if one.type is Type.STRING else one for one in (left, right))
    elif Type.STRING not in (left.type, right.type):
        return None
    one = _as_instant(left)
    other = _as_instant(right)
    return (one, other) if one and other else None


def _between(later: Term, earlier: Term) -> Term:
    return Operation("since" if is_timestamp(later) and is_timestamp(earlier) else "since date", (later, earlier))


def _difference(later: Typed, earlier: Typed) -> Term:
    """Return the duration between two instants."""
    between = _between(later.term, earlier.term)
    if later.offset == earlier.offset:
        return between
    return Operation("+", (between, Operation("-", (later.offset, earlier.offset))))


def common_type(*values: Typed) -> Type:
    """Return the type in which some values are added or ordered."""
    return Type.DURATION if any(value.type is Type.DURATION for value in values) else Type.NUMBER


# --- Comparisons ---


def compared(operator: str, left: Typed, right: Typed, spans: Spans) -> Term:
    """Return a comparison in terms of `==` and `<`."""
    if operator in ("==", "!="):
        term = _equal(left, right, spans)
    elif operator in ("<", ">="):
        term = _less(left, right, spans)
    else:
        term = _less(right, left, (spans[1], spans[0]))
    return negation(term) if operator in ("!=", "<=", ">=") else term


def equivalence(one: Term, other: Term) -> Term:
    """Return `one iff other`."""
    return disjunction(conjunction(one, other), conjunction(negation(one), negation(other)))


def _equal(left: Typed, right: Typed, spans: Spans) -> Term:
    types = {left.type, right.type}
    if types == {Type.TUPLE}:
        if len(left.items) != len(right.items):
            raise RuleError("DS0793", "the tuples differ in length", spans[1], f"write {len(left.items)} values")
        return conjunction(*(_equal(*pair, spans) for pair in zip(left.items, right.items, strict=True)))
    are_timestamps = is_timestamp(left.term) and is_timestamp(right.term) and left.offset == right.offset
    if are_timestamps or types in ({Type.EVENT}, {Type.INSTANT, Type.NONE}) or (_is_atom(left) and _is_atom(right)):
        return Operation("==", (left.term, right.term))
    if instants := _instants(left, right):
        return Operation("==", (_difference(*instants), ZERO))
    if Type.BOOLEAN in types:
        return equivalence(converted(left, Type.BOOLEAN, spans[0]), converted(right, Type.BOOLEAN, spans[1]))
    return _numbers_compared("==", left, right, spans)


def _is_atom(value: Typed) -> bool:
    is_plain = value.type not in (Type.DURATION, Type.INSTANT, Type.TUPLE) and value.divisor == ONE
    return is_plain and isinstance(value.term, Field | Value)


def _less(left: Typed, right: Typed, spans: Spans) -> Term:
    if (instants := _instants(left, right)) is None:
        return _numbers_compared("<", left, right, spans)
    one, other = instants
    if isinstance(other.term, Value):  # Nobody takes 08:00:30 to be before "08:00", but it may or may not be after.
        other = other._replace(term=replace(other.term, is_start=True))
    return Operation("<", (_difference(one, other), ZERO))


def _numbers_compared(operator: str, left: Typed, right: Typed, spans: Spans) -> Term:
    one, other, divisor = _with_common_divisor(left, right, spans)
    if divisor == ONE:
        return Operation(operator, (one, other))
    return Operation(operator, (Operation("signed", (Operation("-", (one, other)), divisor)), ZERO))


# --- Arithmetic ---


def arithmetic(operator: str, left: Typed, right: Typed, spans: Spans) -> Typed:
    """Apply `+`, `-`, `*` or `/`."""
    if operator == "*":
        return _multiplied(left, right, spans)
    if operator == "/":
        return _divided(left, right, spans)
    subtracts_date = operator == "-" and (right.type in (Type.INSTANT, Type.STRING) or left.type is Type.STRING)
    if subtracts_date and (instants := _instants(left, right)):
        return Typed(_difference(*instants), Type.DURATION)
    if left.type is Type.INSTANT:
        return left._replace(offset=Operation(operator, (left.offset, converted(right, Type.DURATION, spans[1]))))
    if operator == "+" and right.type is Type.INSTANT:
        return arithmetic(operator, right, left, (spans[1], spans[0]))
    one, other, divisor = _with_common_divisor(left, right, spans)
    return Typed(Operation(operator, (one, other)), common_type(left, right), divisor=divisor)


def _with_common_divisor(left: Typed, right: Typed, spans: Spans) -> tuple[Term, Term, Term]:
    """Return the two dividends and the divisor."""
    wanted = common_type(left, right)
    one = _product(_dividend(left, wanted, spans[0]), right.divisor)
    other = _product(_dividend(right, wanted, spans[1]), left.divisor)
    return one, other, _product(left.divisor, right.divisor)


def _multiplied(left: Typed, right: Typed, spans: Spans) -> Typed:
    one = _dividend(left, common_type(left), spans[0])
    other = _dividend(right, Type.NUMBER if left.type is Type.DURATION else common_type(right), spans[1])
    return Typed(Operation("*", (one, other)), common_type(left, right), divisor=_product(left.divisor, right.divisor))


def _divided(left: Typed, right: Typed, spans: Spans) -> Typed:
    if right.type is Type.DURATION and left.type is Type.NUMBER and not _as_duration(left):
        remedy = "give the rate a unit, as in `len(hit) * 1s / elapsed(e)`"
        raise RuleError("DS0794", "a number is divided by a duration", spans[1], remedy)
    dividend = _dividend(left, common_type(left, right), spans[0])
    divisor = converted(right, common_type(right), spans[1])
    result = Type.NUMBER if right.type is Type.DURATION else common_type(left)
    return Typed(dividend, result, divisor=_product(left.divisor, divisor))


def _product(one: Term, other: Term) -> Term:
    if one == ONE:
        return other
    return one if other == ONE else Operation("*", (one, other))
