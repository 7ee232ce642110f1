"""Finds the left sides of the implications that a property asserts. One that is never true makes it vacuous."""

from collections import Counter
from collections.abc import Iterable, Iterator

from dscheck.model.expressions import Connective, Expression, Let, Quantified
from dscheck.model.lowering.context import BOOL, disjunction
from dscheck.source import SourceFile, Span


def antecedents_of(source: SourceFile, conditions: Iterable[Expression]) -> tuple[tuple[str, Expression], ...]:
    """Return each left side as text, and as a formula that is existentially closed over enclosing quantifiers.

    One that occurs several times, as in a function or in the instances of a property, must be true in one of them.
    """
    occurrences: dict[Span, list[Expression]] = {}
    for condition in conditions:
        for span, left in _left_sides(condition):
            occurrences.setdefault(span, []).append(left)
    seen = Counter[str]()
    antecedents = []
    for span, lefts in occurrences.items():
        text = source.slice(span)
        seen[text] += 1
        name = text if seen[text] == 1 else f"{text}  # number {seen[text]}"  # Searches identify it by its text.
        antecedents.append((name, disjunction(*lefts) if len(lefts) > 1 else lefts[0]))
    return tuple(antecedents)


def _left_sides(condition: Expression) -> Iterator[tuple[Span, Expression]]:
    match condition:
        case Quantified("forall", name, over, body):
            yield from ((span, Quantified("exists", name, over, inner, BOOL)) for span, inner in _left_sides(body))
        case Let(name, value, body):
            yield from ((span, Let(name, value, inner, BOOL)) for span, inner in _left_sides(body))
        case Connective("and", left, right):
            yield from (*_left_sides(left), *_left_sides(right))
        case Connective("implies", left, right):
            if left.span:
                yield left.span, left
            yield from ((span, Connective("and", left, inner, BOOL)) for span, inner in _left_sides(right))
