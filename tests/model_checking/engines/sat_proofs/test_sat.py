"""All SAT solvers agree with the enumeration of all inputs, and let other threads run."""

import subprocess
import sys
from itertools import combinations, product
from random import Random
from unittest.mock import Mock

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.circuit import TRUE, Circuit
from dscheck.model_checking.engines.sat_proofs import sat


@pytest.mark.usefixtures("backend")
def test_successive_queries_agree_with_enumeration():
    random = Random(0)
    circuit = Circuit()
    inputs = [circuit.new_input() for _ in range(5)]
    bits = list(inputs)
    solver = sat.Solver(circuit)
    required = set()
    answers = set()
    for query in range(12):
        for _ in range(3):
            bits.append(circuit.all(bit * random.choice([1, -1]) for bit in random.sample(bits, 3)))
        nodes = range(1, len(circuit.gates))
        if query % 4 == 3:
            required.add(-bits[-2])
            solver.require([-bits[-2]])
        wanted = {*required, bits[-1]}
        choices = ({node for node in choice if node} for choice in product(*((0, node) for node in inputs)))
        is_satisfiable = any(wanted <= circuit.true_bits(nodes, choice) for choice in choices)
        solution = solver.solve(bits[-1])
        assert (solution is not None) == is_satisfiable
        assert solution is None or wanted <= circuit.true_bits(nodes, solution)
        answers.add(is_satisfiable)
    assert answers == {False, True}


@pytest.mark.usefixtures("backend")
def test_gate_that_one_query_has_needed_can_be_negated_in_the_next():
    circuit = Circuit()
    first, second = circuit.new_input(), circuit.new_input()
    gate = circuit.both(first, second)
    solver = sat.Solver(circuit)
    assert solver.solve(gate) == {first, second}
    solver.require([first])
    assert solver.solve(-gate) == {first}
    assert solver.solve(circuit.both(-gate, second)) is None


def test_conjunction_of_two_bits_is_that_of_any_number():
    circuit = Circuit()
    nodes = [TRUE, circuit.new_input(), circuit.new_input()]
    for pair in product([*nodes, *(-node for node in nodes)], repeat=2):
        assert circuit.both(*pair) == circuit.all(pair)


@pytest.mark.parametrize(("pigeons", "fit"), [(5, True), (6, False)])
def test_end_of_a_slice_is_no_answer(monkeypatch, pigeons, fit):
    pytest.importorskip("pysat")
    pauses = []
    monkeypatch.setattr(sat, "_CONFLICTS_PER_SLICE", 1)
    monkeypatch.setattr(sat.time, "sleep", pauses.append)
    circuit = Circuit()
    is_crowded = circuit.new_input()
    rows = [[circuit.new_input() for _ in range(5)] for _ in range(6)]
    solver = sat.Solver(circuit)
    solver.require(circuit.any([-is_crowded, *row]) for row in rows)
    solver.require(circuit.any(row) for row in rows[:pigeons])
    solver.require(-circuit.both(*pair) for hole in zip(*rows, strict=True) for pair in combinations(hole, 2))
    assert (solver.solve() is not None) == fit
    assert pauses


@pytest.mark.usefixtures("backend")
def test_goal_may_be_an_input_that_is_in_no_clause():
    circuit = Circuit()
    free = circuit.new_input()
    assert sat.Solver(circuit).solve(free) == {free}


@pytest.mark.parametrize(
    ("missing", "expected"),
    [
        pytest.param(["pysat.solvers"], sat.CryptoMiniSat, marks=pytest.mark.second_tier),
        (["pysat.solvers", "pycryptosat"], sat.Z3),
    ],
)
def test_next_solver_replaces_a_missing_one(monkeypatch, missing, expected):
    if expected is sat.CryptoMiniSat:
        pytest.importorskip("pycryptosat")
    for module in missing:
        monkeypatch.setitem(sys.modules, module, None)
    assert isinstance(sat.new_backend(), expected)


def test_query_that_cryptominisat_gives_up_is_no_answer(monkeypatch):
    solver = Mock(solve=lambda _: (None, None))
    monkeypatch.setitem(sys.modules, "pycryptosat", Mock(Solver=Mock(return_value=solver)))
    backend = sat.CryptoMiniSat()
    with pytest.raises(Refused, match="gave up"):
        backend.solve(TRUE)


# Fourteen pigeons do not fit in thirteen holes, which no solver finds out within hours.
ENDLESS_QUERY = """
import itertools, os, sys, threading, time
from dscheck.model_checking.engines.circuit import Circuit
from dscheck.model_checking.engines.sat_proofs import sat

def leave_during_the_query():
    start = time.process_time()
    while time.process_time() < start + 0.3:
        time.sleep(0.01)
    os._exit(7)

sat.new_backend = getattr(sat, sys.argv[1])
circuit = Circuit()
sat.Solver(circuit).solve()
rows = [[circuit.new_input() for _ in range(13)] for _ in range(14)]
solver = sat.Solver(circuit)
solver.require(map(circuit.any, rows))
solver.require(-circuit.both(*pair) for hole in zip(*rows) for pair in itertools.combinations(hole, 2))
threading.Thread(target=leave_during_the_query).start()
solver.solve()
"""


@pytest.mark.second_tier
@pytest.mark.usefixtures("backend")
def test_other_threads_run_during_a_query():
    """A thread reports the time and memory of a proof, and ends it with its parent."""
    command = [sys.executable, "-c", ENDLESS_QUERY, sat.new_backend.__name__]
    assert subprocess.run(command, timeout=120, check=False).returncode == 7
