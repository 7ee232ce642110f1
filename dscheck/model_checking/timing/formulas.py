"""Formulas over the reals in negation normal form: conjunctions and disjunctions of polynomial comparisons.

Because there is no negation, every model satisfies a plain conjunction of atoms that implies the formula
(`implicant`). Such a conjunction can be solved as a linear program.
"""

from collections.abc import Iterable, Iterator
from fractions import Fraction
from typing import Literal, assert_never

from dscheck.base.record import record
from dscheck.model_checking.timing.polynomial import Assignment, Polynomial, constant_of, scale, subtract, value_at

Sign = Literal["<", "<=", "==", "!="]


@record
class Atom:
    """A comparison of a polynomial with zero."""

    left: Polynomial
    sign: Sign


@record
class All:
    """A conjunction."""

    parts: tuple[Formula, ...]


@record
class Either:
    """A disjunction."""

    parts: tuple[Formula, ...]


Formula = Atom | All | Either

TRUE = All(())
FALSE = Either(())


def all_of(parts: Iterable[Formula]) -> Formula:
    """Return the flattened conjunction, with constants folded."""
    kept: list[Formula] = []
    for part in parts:
        if part == FALSE:
            return FALSE
        kept.extend(part.parts if isinstance(part, All) else (part,))
    return kept[0] if len(kept) == 1 else All(tuple(kept))


def either_of(parts: Iterable[Formula]) -> Formula:
    """Return the flattened disjunction, with constants folded."""
    kept: list[Formula] = []
    for part in parts:
        if part == TRUE:
            return TRUE
        kept.extend(part.parts if isinstance(part, Either) else (part,))
    return kept[0] if len(kept) == 1 else Either(tuple(kept))


def compare(left: Polynomial, operator: str, right: Polynomial) -> Formula:
    """Return the formula `left operator right`, which is a constant if the unknowns cancel.

    Raises:
        KeyError: The operator is not a comparison.
    """
    if operator in {">", ">="}:
        left, operator, right = right, {">": "<", ">=": "<="}[operator], left
    difference = subtract(left, right)
    signs: dict[str, Sign] = {"<": "<", "<=": "<=", "==": "==", "!=": "!="}
    sign = signs[operator]
    constant = constant_of(difference)
    if constant is None:
        return Atom(difference, sign)
    return TRUE if _is(constant, sign) else FALSE


def negate(formula: Formula) -> Formula:
    """Return the negation, pushed down to the atoms."""
    match formula:
        case Atom(left, "<"):
            return Atom(scale(left, -1), "<=")
        case Atom(left, "<="):
            return Atom(scale(left, -1), "<")
        case Atom(left, "=="):
            return Atom(left, "!=")
        case Atom(left, _):
            return Atom(left, "==")
        case All(parts):
            return either_of(negate(part) for part in parts)
        case Either(parts):
            return all_of(negate(part) for part in parts)
        case _:
            assert_never(formula)


def holds(formula: Formula, values: Assignment) -> bool:
    """Evaluate a formula."""
    match formula:
        case Atom(left, sign):
            return _is(value_at(left, values), sign)
        case All(parts):
            return all(holds(part, values) for part in parts)
        case Either(parts):
            return any(holds(part, values) for part in parts)
        case _:
            assert_never(formula)


def implicant(formula: Formula, values: Assignment) -> list[Atom]:
    """Return atoms other than `!=` that are true for `values` and together imply `formula`.

    Raises:
        ValueError: The formula is false for `values`.
    """
    match formula:
        case Atom(left, "!="):
            if not value_at(left, values):
                raise ValueError(f"{formula} does not hold")
            return [Atom(left if value_at(left, values) < 0 else scale(left, -1), "<")]
        case Atom():
            if not holds(formula, values):
                raise ValueError(f"{formula} does not hold")
            return [formula]
        case All(parts):
            return [atom for part in parts for atom in implicant(part, values)]
        case Either(parts):
            for part in parts:
                if holds(part, values):
                    return implicant(part, values)
            raise ValueError(f"{formula} does not hold")
        case _:
            assert_never(formula)


def closed(atoms: Iterable[Atom]) -> list[Atom]:
    """Replace `<` by `<=`. For satisfiable linear atoms, this gives the closure of the solution set."""
    return [Atom(atom.left, "<=") if atom.sign == "<" else atom for atom in atoms]


def atoms_of(formula: Formula) -> Iterator[Atom]:
    """Yield all atoms of a formula."""
    if isinstance(formula, Atom):
        yield formula
    else:
        for part in formula.parts:
            yield from atoms_of(part)


def _is(value: Fraction, sign: Sign) -> bool:
    match sign:
        case "<":
            return value < 0
        case "<=":
            return value <= 0
        case "==":
            return value == 0
        case "!=":
            return value != 0
        case _:
            assert_never(sign)
