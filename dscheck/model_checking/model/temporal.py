"""Formulas of linear temporal logic without a next operator, whose atoms are state predicates."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Literal, NamedTuple

from dscheck.base.record import record
from dscheck.model_checking.model.expressions import Expression

Operator = Literal["not", "and", "or", "implies", "iff", "always", "eventually", "until", "~>"]


@record
class Atom:
    """A state predicate. `text` is the predicate as written, and is empty for a generated one."""

    condition: Expression
    text: str = ""


@record
class Compound:
    """An operator with its operands. A quantifier is expanded to `and` or `or`, which take any number of them.

    Attributes:
        text: The formula as written. Empty for a generated one.
        bindings: For a quantifier, the values that each operand stands for, such as `p = Node[1]`.
        premise: For an `implies` or `~>` of the spec, a name for its left side that is unique in the property.
    """

    operator: Operator
    operands: tuple[Formula, ...]
    text: str = ""
    bindings: tuple[str, ...] = ()
    premise: str = ""


Formula = Atom | Compound


def subformulas(formula: Formula) -> Iterator[Formula]:
    """Yield a formula and all its subformulas in preorder."""
    yield formula
    for operand in formula.operands if isinstance(formula, Compound) else ():
        yield from subformulas(operand)


def asserted_parts(formula: Formula) -> Iterator[Formula]:
    """Yield the subformulas that a formula demands somewhere."""
    yield formula
    for operand in _asserted_operands(formula):
        yield from asserted_parts(operand)


def _asserted_operands(formula: Formula) -> tuple[Formula, ...]:
    if isinstance(formula, Atom) or formula.operator in {"not", "or", "iff"}:
        return ()
    return formula.operands if formula.operator == "and" else formula.operands[-1:]


class Premises(NamedTuple):
    """One premise, or several of which each lies in the conclusion of the one before.

    Attributes:
        texts: Each premise as written.
        formula: The formula that they are all satisfied.
        is_initial: Whether that must be true at the start of a run, and not just at some point.
    """

    texts: tuple[str, ...]
    formula: Formula
    is_initial: bool = True

    @property
    def of_run(self) -> Formula:
        """The formula that a run satisfies the premises."""
        if self.is_initial:
            return self.formula
        return Compound("eventually", (self.formula,), f"eventually ({self.formula.text})")


def premises_in(formula: Formula) -> Iterator[Premises]:
    """Yield the premises that a formula depends on: first each alone, then each together with all that enclose it."""
    yield from _premises(formula, are_joined=False)
    yield from (premises for premises in _premises(formula, are_joined=True) if len(premises.texts) > 1)


def _premises(formula: Formula, *, are_joined: bool) -> Iterator[Premises]:
    is_immediate = isinstance(formula, Compound) and formula.operator in {"and", "implies"}
    if (own := premise_of(formula)) is not None:
        yield Premises((own.text,), own, is_immediate)
    for operand in _asserted_operands(formula):
        for found in _premises(operand, are_joined=are_joined):
            inner = found._replace(is_initial=found.is_initial and is_immediate)
            if isinstance(inner.formula, Compound) and (in_range := range_test(formula)):  # An atom has the test.
                inner = inner._replace(formula=Compound("and", (in_range, inner.formula), inner.formula.text))
            if own is None or not are_joined:
                yield inner
            else:
                both = Compound("and", (own, inner.of_run), f"({own.text}) and ({inner.of_run.text})")
                yield Premises((own.text, *inner.texts), both, is_immediate)


def premise_of(formula: Formula) -> Formula | None:
    """Return the left side of an `implies` or `~>` that was written in the spec, with its name as its text."""
    if isinstance(formula, Compound) and formula.premise:
        return replace(formula.operands[0], text=formula.premise)
    return None


def range_test(case: Formula) -> Atom | None:
    """Return the generated condition under which one case of a quantifier applies, if it has one."""
    match case:
        case Compound(_, (Atom(_, "") as in_range, _), ""):
            return in_range
    return None


def atoms_of(formula: Formula) -> tuple[Expression, ...]:
    """Return the distinct state predicates of a formula, from left to right."""
    return tuple(dict.fromkeys(part.condition for part in subformulas(formula) if isinstance(part, Atom)))
