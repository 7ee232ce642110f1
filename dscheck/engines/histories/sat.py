"""Decides whether some inputs make bits of a circuit true, with the Tseitin encoding and the SAT solver of z3.

Building z3 terms from Python takes longer than solving them, so the clauses are passed as text in the DIMACS format.
Only the tactic `sat` reads that quickly. It is not incremental, so each query passes all clauses again.
"""

import re
from collections.abc import Iterable

from dscheck.base import smt
from dscheck.base.diagnostics import Refused
from dscheck.engines.histories.circuit import FALSE, TRUE, Bit, Circuit

_TRUE_VARIABLE = re.compile(r"k!(\d+) \(\) Bool\s+true")


class Solver:
    """A growing set of required bits of one circuit."""

    def __init__(self, circuit: Circuit) -> None:
        self._circuit = circuit
        self._defined: set[int] = set()
        self._clauses = [_clause([TRUE])]

    def require(self, bits: Iterable[Bit]) -> None:
        """Let these bits be true in all further solutions."""
        for bit in bits:
            self._define(bit)
            self._clauses.append(_clause([bit]))

    def solve(self, goal: Bit = TRUE) -> set[int] | None:
        """Return the true inputs of a solution in which `goal` is true too, or None if there is none.

        Raises:
            Refused: The solver gave up.
        """
        if goal == FALSE:
            return None
        self._define(goal)
        gates = self._circuit.gates
        clauses = [*self._clauses, _clause([goal])]
        solver = smt.new_sat_solver(smt.thread_context())
        solver.from_string(f"p cnf {len(gates)} {len(clauses)}\n{''.join(clauses)}")
        try:
            if not smt.check(solver):
                return None
        except smt.GaveUp as reason:
            raise Refused(f"the solver gave up: {reason}") from None
        true_nodes = map(int, _TRUE_VARIABLE.findall(solver.model().sexpr()))
        return {node for node in true_nodes if node < len(gates) and not gates[node]}

    def _define(self, root: Bit) -> None:
        for node in self._circuit.cone([root], self._defined):
            self._defined.add(node)
            if gate := self._circuit.gates[node]:
                self._clauses += [f"{-node} {operand} 0\n" for operand in gate]
                self._clauses.append(_clause([node, *(-operand for operand in gate)]))


def _clause(bits: Iterable[Bit]) -> str:
    return " ".join(map(str, bits)) + " 0\n"
