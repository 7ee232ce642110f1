"""The exact maximum or minimum of a quantity over all schedules.

Each round finds a schedule that beats the best value so far, extracts an implicant of the constraints from it,
and optimizes over that implicant by linear programming. When z3 proves that no better schedule exists, the value
is the optimum. The loop terminates because there are finitely many implicants and none is used twice.

With nonlinear constraints, a round uses bisection or fixes some unknowns at their values. A result is still
exact, because the last round proves it, but the loop need not terminate and the number of rounds is limited.
"""

from collections import Counter
from collections.abc import Sequence
from fractions import Fraction
from math import ceil, floor

from dscheck.base.record import record
from dscheck.model_checking.timing.constraints import not_before_zero, total_of
from dscheck.model_checking.timing.formulas import Atom, Formula, Sign, closed, compare
from dscheck.model_checking.timing.polynomial import (
    Polynomial,
    number,
    scale,
    substitute,
    subtract,
    unknown,
    unknowns_of,
    value_at,
)
from dscheck.model_checking.timing.problem import Problem, deadline_for, find, implied_by, solver_for
from dscheck.model_checking.timing.quantities import Undecided
from dscheck.model_checking.timing.scope import events_of
from dscheck.model_checking.timing.solver import Extreme, Model, QueryDeadline, Solver, all_linear, maximize

_FROM_ZERO = "from zero"
_MAX_ROUNDS = 20
"""The limit on rounds for nonlinear constraints."""
_PRECISION = 100
"""The example for a bound that is not attained misses it by at most the bound divided by this number."""
_MANY_TERMS = 10
"""If the goal sums at least this many terms with case splits, each term is bounded separately first."""
_HUGE = 10**100
"""Above this value a nonlinear goal is suspected to be unbounded, which a linear program must then prove."""
_MAX_BISECTIONS = 80
"""The limit on bisection steps. Each removes at least a third of the interval."""


@record
class Optimum:
    """The supremum or infimum of a quantity.

    Attributes:
        value: A fraction, or an infinity.
        attained: Whether some schedule has exactly this value.
        model: A schedule that attains or approaches the value.
    """

    value: Fraction | float
    attained: bool
    model: Model


def optimum(problem: Problem, goal: Polynomial, kind: str, description: str) -> Optimum:
    """Compute the optimum of a quantity.

    Args:
        problem: A block whose constraints are satisfiable.
        goal: The objective.
        kind: `max` or `min`.
        description: The query in words, for error messages.

    Raises:
        Undecided: The time limit was reached, or z3 gave up.
    """
    sign = 1 if kind == "max" else -1
    best = _best(problem, scale(goal, sign), description, deadline_for(problem, problem.formulas(), description))
    value = best.value * sign
    near = best.model
    if isinstance(value, Fraction):
        # z3's model for a bound that is not attained may violate strict inequalities, so search for a real schedule.
        off = Fraction(0) if best.attained else sign * (abs(value) or Fraction(1)) / _PRECISION
        wanted = compare(goal, "==" if best.attained else ">=" if kind == "max" else "<=", number(value - off))
        near = simplest_schedule(problem, [wanted], description) or near
    return Optimum(value, best.attained, near)


def _best(problem: Problem, goal: Polynomial, description: str, deadline: QueryDeadline) -> Extreme:
    """Return the supremum of `goal`."""
    upward = unknown("the goal")
    meaning = [compare(upward, "==", goal), *_bounds_of_parts(problem, goal, description, deadline)]
    solver = solver_for(problem, meaning, description)
    solver.deadline = deadline
    best: Extreme | None = None
    rounds = 0
    use_bisection = True
    while True:
        model = find(problem, solver)
        if model is None:
            break
        atoms = implied_by(problem, meaning, model)
        if not solver.linear:
            rounds += 1
            # Near an irrational optimum, the number of digits doubles in each round.
            if model.irrational or rounds > _MAX_ROUNDS or any(x.denominator > _HUGE for x in model.values.values()):
                raise Undecided(f"the constraints are nonlinear, and no exact method applies to: {description}")
            reached = _bisect(atoms, upward, model, deadline) if use_bisection else None
            if reached is not None:
                best = reached
                solver.add(compare(upward, ">", number(Fraction(reached.value))))
                continue
            use_bisection = False  # it would fail in the next round too
            atoms = _linearized(atoms, model)
        best = maximize(atoms, upward, solver.deadline)
        if isinstance(best.value, float):
            break
        _check_limit(atoms, upward, best, solver.deadline)
        solver.add(compare(upward, ">" if best.attained else ">=", number(best.value)))
    if best is None:
        raise AssertionError("cannot optimize over unsatisfiable constraints")
    return best


def _bounds_of_parts(problem: Problem, goal: Polynomial, description: str, deadline: QueryDeadline) -> list[Formula]:
    """Return implied bounds for the `abs`, `min`, `max` and `if … else` terms of a long sum.

    Without them z3 may enumerate the product of all case splits. With them it prunes the combinations that cannot
    improve the sum.
    """
    auxiliary = [name for name in unknowns_of([goal]) if name in problem.scope.auxiliary]
    if len(auxiliary) < _MANY_TERMS or not all_linear([*problem.formulas(), compare(goal, "<=", number(0))]):
        return []
    bounds = []
    for name in auxiliary:
        part = scale(unknown(name), 1 if goal.terms[name,] > 0 else -1)
        upper = _best(problem, part, description, deadline).value
        if not isinstance(upper, float):
            bounds.append(compare(part, "<=", number(upper)))
    return bounds


def simplest_schedule(problem: Problem, extra: Sequence[Formula], description: str) -> Model | None:
    """Return a schedule that satisfies `extra`, or None. Events are early and, if possible, not before time 0.

    Raises:
        Undecided: The time limit was reached, or z3 gave up.
    """
    events = [event.name.name for event in events_of(problem.block)]
    solver = solver_for(problem, extra, description)
    solver.add_named([(_FROM_ZERO, not_before_zero(events))])
    model = find(problem, solver, [_FROM_ZERO])
    if model is None or model.irrational:
        return find(problem, solver)
    if not solver.linear:
        return model
    atoms = implied_by(problem, [*extra, not_before_zero(events)], model)
    earliest = maximize(atoms, scale(total_of(events), -1), solver.deadline)
    return earliest.model if earliest.attained else model


def _bisect(atoms: list[Atom], goal: Polynomial, model: Model, deadline: QueryDeadline) -> Extreme | None:
    """Maximize `goal` under nonlinear atoms by bisection; None unless the maximum is attained and a simple fraction.

    The interval shrinks until its simplest fraction is the maximum. This needs only satisfiability queries, which
    are decidable, whereas z3's optimizer gives no guarantee for nonlinear problems.

    Raises:
        Undecided: The time limit was reached, or z3 gave up.
    """

    def solution(sign: Sign, value: Fraction) -> Model | None:
        return Solver([*atoms, compare(number(value), sign, goal)], deadline).check()

    low = value_at(goal, model.values)
    high = None
    tried = None
    for _ in range(_MAX_BISECTIONS):
        if high is None:
            middle = Fraction(floor(low * low) + 2)
            if middle > _HUGE:
                return None
        else:
            simplest = _simplest(low, high)
            if simplest != tried and solution("<", simplest) is None and (witness := solution("==", simplest)):
                return None if witness.irrational else Extreme(simplest, True, witness)
            tried = simplest
            third = (high - low) / 3
            middle = _simplest(low + third, high - third)
        low, high = (low, middle) if solution("<", middle) is None else (middle, high)
    return None


def _simplest(low: Fraction, high: Fraction) -> Fraction:
    """Return a fraction in `[low, high]` with the smallest denominator, using continued fractions."""
    if ceil(low) <= high:
        return Fraction(ceil(low))
    whole = floor(low)
    return whole + 1 / _simplest(1 / (high - whole), 1 / (low - whole))


def _linearized(atoms: list[Atom], model: Model) -> list[Atom]:
    """Fix unknowns at their values in `model` until the atoms are linear."""
    held: list[Atom] = []
    while True:
        met = Counter(name for atom in atoms for monomial in atom.left.terms if len(monomial) > 1 for name in monomial)
        if not met:
            return [*atoms, *held]
        ((name, _),) = met.most_common(1)
        value = model.values[name]
        held.append(Atom(subtract(unknown(name), number(value)), "=="))
        atoms = [Atom(substitute(atom.left, {name: value}), atom.sign) for atom in atoms]


def _check_limit(atoms: list[Atom], goal: Polynomial, best: Extreme, deadline: QueryDeadline) -> None:
    """Confirm that the optimum reported for a linear program is attained or approached.

    The atoms are satisfiable. If their closure contains a point with the reported value, the segment from a
    solution to that point approaches the value. The caller's next query proves that nothing exceeds it.

    Raises:
        AssertionError: The optimum reported by z3 is wrong.
    """
    if isinstance(best.value, float):
        return
    if best.attained:
        if value_at(goal, best.model.values) != best.value:
            raise AssertionError("z3's optimum is not the value of its own model")
        return
    limits = Solver([*closed(atoms), compare(goal, "==", number(best.value))], deadline)
    if not limits.is_satisfiable():
        raise AssertionError("z3's least upper bound is not the limit of schedules")
