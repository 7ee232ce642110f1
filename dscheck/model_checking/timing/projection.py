"""Model-based projection of a block's constraints onto one free parameter.

Each round finds a schedule whose parameter value is not yet covered and extracts an implicant from it. The values
that the implicant allows form an interval, whose endpoints come from two linear programs, or from `elimination`
if the parameter multiplies an unknown. When no uncovered value remains, the union of the intervals is the exact
result.
"""

from collections.abc import Sequence

from dscheck.model_checking.timing.elimination import cell_around
from dscheck.model_checking.timing.formulas import Atom, Formula, compare, either_of
from dscheck.model_checking.timing.intervals import Interval, Intervals, union
from dscheck.model_checking.timing.polynomial import number, scale, unknown
from dscheck.model_checking.timing.problem import Problem, find, implied_by, solver_for
from dscheck.model_checking.timing.quantities import Undecided
from dscheck.model_checking.timing.solver import QueryDeadline, maximize


def values_with(problem: Problem, extra: Sequence[Formula], description: str) -> Intervals:
    """Return the values of the free parameter for which some schedule satisfies `extra`.

    Raises:
        Undecided: The time limit was reached, z3 gave up, or an endpoint is irrational.
    """
    name = problem.scope.free
    if name is None:
        raise ValueError("no parameter is free")
    solver = solver_for(problem, extra, description)
    intervals: list[Interval] = []
    while True:
        model = find(problem, solver)
        if model is None:
            return union(intervals)
        if model.irrational:
            raise Undecided(f"z3 finds only irrational times: {description}")
        atoms = implied_by(problem, extra, model)
        if solver.linear:
            interval = _values_of(name, atoms, solver.deadline)
        else:
            interval = cell_around(model.values[name], name, atoms)
        intervals.append(interval)
        solver.add(_outside(name, interval))


def _values_of(name: str, atoms: Sequence[Atom], deadline: QueryDeadline) -> Interval:
    """Project linear atoms onto the unknown `name`."""
    upper, lower = (maximize(atoms, scale(unknown(name), sign), deadline) for sign in (1, -1))
    return Interval(
        None if isinstance(lower.value, float) else -lower.value,
        None if isinstance(upper.value, float) else upper.value,
        lower.attained,
        upper.attained,
    )


def _outside(name: str, interval: Interval) -> Formula:
    ends = ((interval.low, "<" if interval.low_in else "<="), (interval.high, ">" if interval.high_in else ">="))
    return either_of(compare(unknown(name), sign, number(end)) for end, sign in ends if end is not None)
