"""Fourier–Motzkin elimination for constraints in which one parameter multiplies the other unknowns.

The coefficients are polynomials in the parameter. Whether a constraint is a lower or an upper bound depends on
the sign of its coefficient, so each sign at the sample value becomes a condition on the parameter. After all
unknowns are eliminated, the conditions hold from the sample value up to their nearest roots.
"""

from collections.abc import Mapping, Sequence
from fractions import Fraction
from math import prod

from dscheck.base.record import record
from dscheck.base.smt import thread_context
from dscheck.model_checking.timing.formulas import Atom, Sign
from dscheck.model_checking.timing.intervals import Interval
from dscheck.model_checking.timing.polynomial import Polynomial, add, constant_of, multiply, number, scale, value_at
from dscheck.model_checking.timing.quantities import Undecided

_MAX_ROWS = 3000


@record
class _Row:
    """The constraint `factors · unknowns + rest sign 0`, whose factors and rest are polynomials in the parameter."""

    factors: Mapping[str, Polynomial]
    rest: Polynomial
    sign: Sign


def cell_around(value: Fraction, name: str, atoms: Sequence[Atom]) -> Interval:
    """Return an interval of parameter values around `value` in which `atoms` are satisfiable.

    Args:
        value: A parameter value for which they are satisfiable.
        name: The name of the parameter.
        atoms: Comparisons other than `!=` that are linear for any fixed parameter value.

    Raises:
        Undecided: Two other unknowns are multiplied, there are too many constraints, or an endpoint is
            irrational.
    """
    current = {name: value}
    rows = [_row(atom, name) for atom in atoms]
    conditions: list[Atom] = []
    while names := {name for row in rows for name in row.factors}:
        rows = _eliminate(_cheapest(names, rows), rows, current, conditions)
        if len(rows) > _MAX_ROWS:
            raise Undecided(f"too many constraints have `{name}` as a factor")
    conditions += [Atom(row.rest, row.sign) for row in rows]
    low: Fraction | None = None
    high: Fraction | None = None
    low_in = high_in = False
    for condition in conditions:
        if constant_of(condition.left) is not None:
            continue
        if condition.sign == "==":
            return Interval(value, value)
        closed = condition.sign == "<="
        for root in roots_of(condition.left, name):
            if root == value:
                return Interval(value, value)
            if root < value and (low is None or root > low or (root == low and not closed)):
                low = root
                low_in = closed
            if root > value and (high is None or root < high or (root == high and not closed)):
                high = root
                high_in = closed
    return Interval(low, high, low_in, high_in)


def roots_of(polynomial: Polynomial, name: str) -> list[Fraction]:
    """Return the real roots of a polynomial in `name`, in increasing order.

    Raises:
        Undecided: A root is irrational.
    """
    from z3 import AstVector, RealSort, RealVal, Var, Z3_algebraic_roots, is_rational_value

    context = thread_context()
    variable = Var(0, RealSort(context))
    terms = [
        prod([variable] * len(monomial), start=RealVal(str(factor), context))
        for monomial, factor in polynomial.terms.items()
    ]
    whole = sum(terms[1:], terms[0])
    # `z3num.isolate_roots` is not safe: unlike all other z3 objects, its numerals release themselves without checking
    # that their context still exists, and the garbage collector finalizes the objects of a cycle in any order.
    roots = list(AstVector(Z3_algebraic_roots(context.ref(), whole.as_ast(), 0, None), context))
    if not all(map(is_rational_value, roots)):
        raise Undecided(f"the set of values of `{name}` has an irrational endpoint")
    return sorted(root.as_fraction() for root in roots)


def _row(atom: Atom, name: str) -> _Row:
    factors: dict[str, Polynomial] = {}
    rest: list[Polynomial] = []
    for monomial, coefficient in atom.left.terms.items():
        others = [variable for variable in monomial if variable != name]
        term = Polynomial({tuple(variable for variable in monomial if variable == name): coefficient})
        if len(others) > 1:
            raise Undecided(f"unknowns other than `{name}` are multiplied with each other")
        if others:
            factors[others[0]] = add(factors.get(others[0], number(0)), term)
        else:
            rest.append(term)
    return _Row(factors, add(*rest), atom.sign)


def _cheapest(names: set[str], rows: Sequence[_Row]) -> str:
    """Select the next unknown to eliminate: preferably one with an equation, then the one in the fewest rows."""

    def cost(name: str) -> tuple[bool, int]:
        with_it = [row for row in rows if name in row.factors]
        return not any(row.sign == "==" for row in with_it), len(with_it)

    return min(sorted(names), key=cost)


def _eliminate(name: str, rows: Sequence[_Row], current: Mapping[str, Fraction], conditions: list[Atom]) -> list[_Row]:
    """Eliminate one unknown, and append the sign conditions that the result depends on to `conditions`."""
    left: list[_Row] = []
    with_it: list[tuple[_Row, int]] = []
    for row in rows:
        factor = row.factors.get(name)
        if factor is None:
            left.append(row)
            continue
        value = value_at(factor, current)
        if not value:  # the sample value is a root of the coefficient
            conditions.append(Atom(factor, "=="))
            left.append(
                _Row({variable: of for variable, of in row.factors.items() if variable != name}, row.rest, row.sign)
            )
            continue
        direction = 1 if value > 0 else -1
        conditions.append(Atom(scale(factor, -direction), "<"))
        with_it.append((row, direction))
    equation = next((entry for entry in with_it if entry[0].sign == "=="), None)
    if equation is not None:
        (row, direction) = equation
        others = [entry for entry in with_it if entry is not equation]
        for other, _ in others:
            size = scale(row.factors[name], direction)
            minus = scale(other.factors[name], -direction)
            left.append(_combined(other, size, row, minus, name, other.sign))
        return left
    for upper, direction in with_it:
        for lower, opposite in with_it:
            if direction > 0 > opposite:
                sign: Sign = "<" if "<" in (upper.sign, lower.sign) else "<="
                left.append(_combined(upper, scale(lower.factors[name], -1), lower, upper.factors[name], name, sign))
    return left


def _combined(one: _Row, times: Polynomial, other: _Row, other_factor: Polynomial, eliminated: str, sign: Sign) -> _Row:
    """Return the linear combination of two rows in which the unknown `eliminated` cancels."""
    factors = {}
    for name in {**one.factors, **other.factors}:
        if name != eliminated:
            factor = add(
                multiply(times, one.factors.get(name, number(0))),
                multiply(other_factor, other.factors.get(name, number(0))),
            )
            if factor.terms:
                factors[name] = factor
    return _Row(factors, add(multiply(times, one.rest), multiply(other_factor, other.rest)), sign)
