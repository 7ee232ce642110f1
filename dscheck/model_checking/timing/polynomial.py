"""Multivariate polynomials with rational coefficients.

Most are linear. Degree two arises when, for example, a free drift parameter multiplies a delay.
"""

from collections.abc import Iterable, Mapping
from fractions import Fraction
from math import prod

from dscheck.base.record import record

Monomial = tuple[str, ...]
"""The names of the unknowns in a product, sorted. The empty tuple is the constant monomial."""

Assignment = Mapping[str, Fraction]


@record
class Polynomial:
    """A polynomial, as a map from monomials to non-zero coefficients."""

    terms: Mapping[Monomial, Fraction]


def number(value: Fraction | int) -> Polynomial:
    """Return a constant polynomial."""
    return Polynomial({(): Fraction(value)} if value else {})


def unknown(name: str) -> Polynomial:
    """Return the polynomial that consists of one unknown."""
    return Polynomial({(name,): Fraction(1)})


def add(*addends: Polynomial) -> Polynomial:
    """Return the sum of polynomials."""
    terms: dict[Monomial, Fraction] = {}
    for addend in addends:
        for monomial, coefficient in addend.terms.items():
            terms[monomial] = terms.get(monomial, Fraction(0)) + coefficient
    return Polynomial({monomial: coefficient for monomial, coefficient in terms.items() if coefficient})


def scale(polynomial: Polynomial, factor: Fraction | int) -> Polynomial:
    """Multiply a polynomial by a constant."""
    if not factor:
        return number(0)
    return Polynomial({monomial: coefficient * factor for monomial, coefficient in polynomial.terms.items()})


def subtract(left: Polynomial, right: Polynomial) -> Polynomial:
    """Return the difference of two polynomials."""
    return add(left, scale(right, -1))


def multiply(left: Polynomial, right: Polynomial) -> Polynomial:
    """Return the product of two polynomials."""
    return add(
        *(
            Polynomial({tuple(sorted((*one, *other))): a * b})
            for one, a in left.terms.items()
            for other, b in right.terms.items()
        )
    )


def constant_of(polynomial: Polynomial) -> Fraction | None:
    """Return the value of a constant polynomial, or None if it has unknowns."""
    if not polynomial.terms:
        return Fraction(0)
    return polynomial.terms.get(()) if len(polynomial.terms) == 1 else None


def unknowns_of(polynomials: Iterable[Polynomial]) -> dict[str, None]:
    """Return the unknowns of the polynomials, in order of first occurrence."""
    return {name: None for polynomial in polynomials for monomial in polynomial.terms for name in monomial}


def is_linear(polynomial: Polynomial) -> bool:
    """Return whether the degree is at most one."""
    return all(len(monomial) <= 1 for monomial in polynomial.terms)


def substitute(polynomial: Polynomial, known: Assignment) -> Polynomial:
    """Substitute values for some of the unknowns."""
    parts = []
    for monomial, coefficient in polynomial.terms.items():
        factor = prod((known[name] for name in monomial if name in known), start=coefficient)
        rest = tuple(name for name in monomial if name not in known)
        parts.append(Polynomial({rest: factor} if factor else {}))
    return add(*parts)


def value_at(polynomial: Polynomial, values: Assignment) -> Fraction:
    """Evaluate a polynomial."""
    terms = polynomial.terms.items()
    return sum((prod((values[name] for name in monomial), start=factor) for monomial, factor in terms), Fraction(0))
