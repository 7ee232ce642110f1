"""Deadlines stop z3 and leave it usable. Default limits count CPU time, so a busy machine does not use them up."""

import time
from itertools import combinations

import pytest
import z3

from dscheck.base import smt
from dscheck.base.limits import Deadline, DeadlineExceeded, LimitReached, guarded
from dscheck.base.options import Limits
from dscheck.model_checking.timing.quantities import Undecided
from dscheck.model_checking.timing.solver import QueryDeadline, Solver


def pigeonhole(pigeons=14):
    """Constraints whose refutation takes z3 far longer than any limit in these tests."""
    places = [[z3.Bool(f"{pigeon} in {hole}") for hole in range(pigeons - 1)] for pigeon in range(pigeons)]
    clashes = [z3.And(pair) for hole in zip(*places, strict=True) for pair in combinations(hole, 2)]
    return [*map(z3.Or, places), z3.Not(z3.Or(clashes))]


def hard_solver(make_solver):
    context = smt.new_context()
    solver = make_solver(context)
    solver.push()
    solver.add([constraint.translate(context) for constraint in pigeonhole()])
    return solver


def test_waiting_does_not_use_up_a_cpu_deadline():
    deadline = Deadline(0.1, counts_cpu_time=True)
    time.sleep(0.2)
    assert deadline.left > 0


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("make_solver", "counts_cpu_time"),
    [(smt.new_solver, False), (smt.new_core_solver, True), (smt.new_optimizer, False)],
)
def test_a_solver_stays_usable_after_its_deadline(make_solver, counts_cpu_time):
    solver = hard_solver(make_solver)
    with pytest.raises(DeadlineExceeded, match=r"timed out after 0\.05 s"):
        smt.check(solver, Deadline(1000), Deadline(0.05, counts_cpu_time=counts_cpu_time))
    solver.pop()
    assert smt.check(solver)


@pytest.mark.second_tier
def test_a_resource_limit_makes_z3_give_up():
    with pytest.raises(smt.GaveUp):
        smt.check(hard_solver(lambda context: smt.new_core_solver(context, rlimit=1000)))


@pytest.mark.second_tier
def test_the_default_limit_of_a_timing_query_counts_cpu_time():
    constraints = pigeonhole()
    solver = Solver([], QueryDeadline(0.3, "the query", counts_cpu_time=True))
    time.sleep(0.4)
    assert solver.is_satisfiable()
    solver._solver.add([constraint.translate(solver._solver.ctx) for constraint in constraints])
    with pytest.raises(Undecided, match="of CPU time"):
        solver.is_satisfiable()


def test_the_watchdog_reads_the_given_clock():
    readings = [0.0]

    def wait_for_interrupt():
        with guarded(Limits(timeout=1000), clock=lambda: readings[-1]):
            readings.append(2000.0)
            for _ in range(3000):
                time.sleep(0.01)

    with pytest.raises(LimitReached):
        wait_for_interrupt()
