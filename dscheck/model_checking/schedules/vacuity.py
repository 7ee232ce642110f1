"""Vacuity detection for the claims of schedules: the premises without which a part of a claim says nothing."""

from collections.abc import Callable, Iterator
from dataclasses import replace

from dscheck.base.record import record
from dscheck.base.source import SourceFile
from dscheck.language import syntax

Claim = syntax.Expect | syntax.ScheduleForall | syntax.Find


@record
class Premise:
    """A closed formula that must be true somewhere for a claim to say something.

    Attributes:
        antecedent: The text of the left side of an implication; empty if the premise is that `names` have a binding.
    """

    formula: syntax.Expression
    antecedent: str = ""
    names: tuple[str, ...] = ()

    @property
    def quantifier(self) -> str:
        """The head of the quantifier, such as `forall x, y`."""
        return f"forall {', '.join(self.names)}"


def formula_of(claim: Claim) -> syntax.Expression:
    """Return what a claim says about one schedule, as a closed formula."""
    match claim:
        case syntax.Expect(condition):
            return condition
        case syntax.ScheduleForall(names, condition):
            return syntax.EventQuantifier("forall", names, condition)
        case syntax.Find(names, condition):
            return syntax.EventQuantifier("exists", names, condition)


def premises_of(source: SourceFile, claim: Claim) -> list[Premise]:
    """Return the premises of the `forall` quantifiers and implications that a claim asserts, outermost first."""

    def within(
        formula: syntax.Expression, close: Callable[[syntax.Expression], syntax.Expression]
    ) -> Iterator[Premise]:
        return (replace(premise, formula=close(premise.formula)) for premise in premises(formula))

    def premises(formula: syntax.Expression) -> Iterator[Premise]:
        match formula:
            case syntax.EventQuantifier("forall", names, body):
                has_binding = syntax.EventQuantifier("exists", names, syntax.Name("true"))
                yield Premise(has_binding, names=tuple(name.name for name in names))
                yield from within(body, lambda inner: syntax.EventQuantifier("exists", names, inner))
            case syntax.Binary("implies", left, right):
                yield Premise(left, source.words(left.span))
                yield from within(right, lambda inner: syntax.Binary("and", left, inner))
            case syntax.Binary("and", left, right):
                yield from premises(left)
                yield from premises(right)

    return list(premises(formula_of(claim)))
