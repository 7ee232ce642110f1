"""Synthesises conditions that identify dead messages, by a greedy cover with conjunctions of simple comparisons."""

from collections.abc import Iterator, Mapping, Sequence
from functools import reduce
from itertools import combinations
from operator import and_

from dscheck.base.record import record
from dscheck.model.domains import Bool, Enum, Int, List, Map, Optional, Record, Set
from dscheck.model.expressions import Apply, Bound, Expression, Literal, Read
from dscheck.model.lowering.context import TRUE, conjunction, disjunction, negation
from dscheck.model.system import Variable

_BOOL = Bool()
_Predicate = tuple[Apply, str, str]  # A comparison, its text, and the text of its negation.
_MAX_CONJUNCTS = 3  # The number of comparisons in one conjunction.


@record
class Comparison:
    """An atomic predicate on a message and its receiver.

    Attributes:
        expression: A formula over `self`, `sender` and `message`.
        text: The formula in the notation of the spec.
        denied: The text of its negation.
        own: The index of the receiver's variable that it reads.
        field: The index of the message field that it reads, if any.
    """

    expression: Apply
    text: str
    denied: str
    own: int
    field: int | None = None


def comparisons(variables: Sequence[Variable], kind: Record, message: Bound, sender: Bound) -> Iterator[Comparison]:
    """Yield the candidate predicates for a kind of message and the variables of its receiver."""
    for own, variable in enumerate(variables):
        domain = variable.domain
        name = "up" if variable.role == "up" else variable.name.rpartition(".")[2]
        value = Read(variable.name, (Bound("self", variable.indices[0]),), domain)
        for expression, text, denied in _variable_predicates(value, name, sender):
            yield Comparison(expression, text, denied, own)
        for field, (field_name, of) in enumerate(kind.fields):
            given = Apply("payload", (message, Literal(field, Int(field, field))), of)
            for expression, text, denied in _field_predicates(value, name, given, f"message.{field_name}"):
                yield Comparison(expression, text, denied, own, field)


_NEGATED = {"==": "!=", "<": ">=", "<=": ">", "in": "not in"}


def _texts(left: str, sign: str, right: str) -> tuple[str, str]:
    """Return the text of a comparison and of its negation."""
    return f"{left} {sign} {right}", f"{left} {_NEGATED[sign]} {right}"


def _variable_predicates(value: Read, name: str, sender: Bound) -> Iterator[_Predicate]:
    """Yield the comparisons of a variable with constants and with the sender."""
    domain = value.domain
    inner = domain.inner if isinstance(domain, Optional) else domain
    match domain:
        case Bool():
            yield _equal(value, Literal(True, _BOOL)), name, f"not {name}"
        case Enum(literals):
            for literal in literals:
                yield _equal(value, Literal(literal, domain)), *_texts(name, "==", literal)
        case Set(element) | Map(element) if element == sender.domain:
            yield Apply("in", (sender, value), _BOOL), *_texts("sender", "in", name)
        case Optional():
            yield _equal(value, Literal(None, domain)), *_texts(name, "==", "none")
    if inner == sender.domain:
        yield _equal(value, sender), *_texts(name, "==", "sender")


def _field_predicates(value: Read, name: str, given: Apply, field: str) -> Iterator[_Predicate]:
    """Yield the comparisons of a variable with a message field."""
    match value.domain, given.domain:
        case Int(), Int():
            yield Apply("<=", (given, value), _BOOL), *_texts(field, "<=", name)
            yield Apply("<", (given, value), _BOOL), *_texts(field, "<", name)
            yield _equal(given, value), *_texts(field, "==", name)
        case List(_, int()), List(_, int()):
            yield Apply("<=", (_length(given), _length(value)), _BOOL), *_texts(f"len({field})", "<=", f"len({name})")
            yield _equal(given, value), *_texts(field, "==", name)
        case Set(element) | Map(element), of if element == of:
            yield Apply("in", (given, value), _BOOL), *_texts(field, "in", name)
        case Optional(inner), of if inner == of:
            yield _equal(value, given), *_texts(name, "==", field)
        case own, of if own == of:
            yield _equal(value, given), *_texts(name, "==", field)


def _equal(left: Expression, right: Expression) -> Apply:
    return Apply("==", (left, right), _BOOL)


def _length(collection: Expression) -> Apply:
    domain = collection.domain
    assert isinstance(domain, List)
    return Apply("length", (collection,), Int(0, domain.capacity or 0))


def covering(everything: int, wanted: int, true: Mapping[Comparison, int]) -> tuple[Expression, str] | None:
    """Return a condition, and its text, that covers many wanted cases and no other. Return None if none is found.

    Args:
        everything: A bit mask of the cases.
        wanted: A bit mask of the cases in which the condition may be true.
        true: For each comparison, a bit mask of the cases in which it is true.
    """
    if wanted == everything:
        return TRUE, "always"
    signed = [(comparison, True, everything & bits) for comparison, bits in true.items()]
    signed += [(comparison, False, everything & ~bits) for comparison, bits in true.items()]
    left = wanted
    conjunctions = []
    for size in range(1, _MAX_CONJUNCTS + 1):
        pure = []
        for chosen in combinations(signed, size):
            bits = reduce(and_, (literal[2] for literal in chosen))
            if bits & left and not bits & ~wanted:
                pure.append((chosen, bits))
        while pure and left:
            chosen, bits = max(pure, key=lambda candidate: (candidate[1] & left).bit_count())
            if not bits & left:
                break
            conjunctions.append(chosen)
            left &= ~bits
    if not conjunctions:
        return None
    expression = disjunction(
        *(
            conjunction(
                *(
                    comparison.expression if is_positive else negation(comparison.expression)
                    for comparison, is_positive, _ in literals
                )
            )
            for literals in conjunctions
        )
    )
    text = " or ".join(
        " and ".join(comparison.text if is_positive else comparison.denied for comparison, is_positive, _ in literals)
        for literals in conjunctions
    )
    return expression, text
