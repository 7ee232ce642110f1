"""Finds the left sides of the implications that a property asserts. One that is never true makes it vacuous."""

from collections.abc import Iterable, Iterator

from dscheck.base.source import SourceFile, Span
from dscheck.model_checking.model.expressions import Connective, Expression, Let, Quantified
from dscheck.model_checking.model.lowering.context import BOOL, disjunction

_Place = tuple[Span, Span | None]  # The locations of an implication and of its left side.


class LeftSideNames:
    """Names the left sides of one property by their text. Searches identify them by name, so repeats are numbered."""

    def __init__(self) -> None:
        self._places: dict[str, list[_Place]] = {}

    def of(self, place: _Place, text: str) -> str:
        """Return the name of the left side at this place."""
        places = self._places.setdefault(text, [])
        if place not in places:
            places.append(place)
        return text if place == places[0] else f"{text}  # number {places.index(place) + 1}"


def antecedents_of(
    source: SourceFile, conditions: Iterable[Expression], names: LeftSideNames | None = None
) -> tuple[tuple[str, Expression], ...]:
    """Return each left side as text, and as a formula that is existentially closed over enclosing quantifiers.

    One that occurs several times, as in a function or in the instances of a property, must be true in one of them.
    """
    occurrences: dict[_Place, list[Expression]] = {}
    for condition in conditions:
        for place, left in _left_sides(condition):
            occurrences.setdefault(place, []).append(left)
    names = names or LeftSideNames()
    return tuple(
        (names.of(place, _text(source, *place)), disjunction(*lefts) if len(lefts) > 1 else lefts[0])
        for place, lefts in occurrences.items()
    )


def _text(source: SourceFile, implication: Span, left: Span | None) -> str:
    """Return a left side as written. An inlined call has the location of its body, and some built-ins have none."""
    if left is not None and implication.start <= left.start < implication.end:
        return source.slice(left)
    return source.words(implication).partition(" implies ")[0]


def _left_sides(condition: Expression) -> Iterator[tuple[_Place, Expression]]:
    match condition:
        case Quantified("forall", name, over, body):
            yield from ((at, Quantified("exists", name, over, inner, BOOL)) for at, inner in _left_sides(body))
        case Let(name, value, body):
            yield from ((at, Let(name, value, inner, BOOL)) for at, inner in _left_sides(body))
        case Connective("and", left, right) if condition.span:
            yield from (*_left_sides(left), *_left_sides(right))
        case Connective("and", left, right):  # In a generated conjunction, the left side may be a test of range.
            yield from _left_sides(left)
            yield from ((at, Connective("and", left, inner, BOOL)) for at, inner in _left_sides(right))
        case Connective("implies", left, right):
            if condition.span:  # Generated implications have none.
                yield (condition.span, left.span), left
            yield from ((at, Connective("and", left, inner, BOOL)) for at, inner in _left_sides(right))
