"""Decides whether some inputs make bits of a Boolean circuit true, with a SAT solver.

The proof in this package builds its formula as a `Circuit` of `and` gates, and asks many queries about it. A `Bit` is
the number of an input or a gate, negated for its negation, and so is also a literal of the solver. A gate becomes
clauses only when a query first depends on it. For `g = a and b`:

    if the query needs g        (not g or a), (not g or b)
    if it needs not g           (g or not a or not b)

That is about half of the Tseitin encoding (Plaisted and Greenbaum, "A structure-preserving clause form translation",
1986). A gate's variable may then differ from its real value, so only the inputs of a solution are meaningful.

The first of three solvers that is installed does the work:

    CaDiCaL          from `python-sat`, which is the extra `sat`
    CryptoMiniSat    from `pycryptosat`, which is the extra `cryptominisat`
    z3               the slowest, since it keeps neither its clauses nor what it has learned for the next query

None of them watches the time or the memory: `worker` kills their process. They must only let its other threads run.
"""

import re
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress
from importlib.util import find_spec
from itertools import compress, count
from operator import neg
from typing import Protocol

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.circuit import FALSE, TRUE, Bit, Circuit

_CONFLICTS_PER_SLICE = 2_000
_PAUSE_SECONDS = 0.0005
# The hard queries have no solution, so CaDiCaL omits the mode that looks for one. It restarts less often, since
# propagating through a circuit again is costly.
_CADICAL_OPTIONS = {"stabilize": 0, "restartint": 20}
# Local search seldom satisfies a deep circuit, and ours have no parity constraints for Gaussian elimination.
_CRYPTOMINISAT_OPTIONS = {"sls": "0", "xor": "0"}
_TRUE_VARIABLE = re.compile(r"k!(\d+) \(\) Bool\s+true")


class Backend(Protocol):
    """A SAT solver for a growing set of clauses."""

    def add(self, clause: Sequence[Bit]) -> None:
        """Require that one of these bits is true."""

    def solve(self, goal: Bit) -> Iterable[int] | None:
        """Return the true variables of a solution in which `goal` is true too, or None if there is none."""


class Solver:
    """A growing set of required bits of one circuit."""

    def __init__(self, circuit: Circuit) -> None:
        self._circuit = circuit
        self._defined: set[Bit] = set()
        self._backend = new_backend()
        self._backend.add([TRUE])

    def require(self, bits: Iterable[Bit]) -> None:
        """Let these bits be true in all further solutions."""
        required = list(bits)
        self._define(required)
        for bit in required:
            self._backend.add([bit])

    def solve(self, goal: Bit = TRUE) -> set[int] | None:
        """Return the true inputs of a solution in which `goal` is true too, or None if there is none.

        Raises:
            Refused: The solver gave up.
        """
        if goal == FALSE:
            return None
        self._define([goal])
        true_nodes = self._backend.solve(goal)
        if true_nodes is None:
            return None
        # An input that no clause needs to be true is false.
        return {node for node in true_nodes if node in self._defined and not self._circuit.gates[node]}

    def _define(self, roots: Sequence[Bit]) -> None:
        """Add the clauses of each bit that the roots need, unless it has them already."""
        add = self._backend.add
        bits = self._circuit.bits_below(roots, self._defined)
        self._defined |= bits
        for bit in sorted(bits, key=abs):
            gate = self._circuit.gates[abs(bit)]
            if bit > 0:
                for operand in gate:
                    add((-bit, operand))
            elif gate:
                add([-bit, *map(neg, gate)])


def new_backend() -> Backend:
    """Return the first solver that is installed."""
    for backend in (Cadical, CryptoMiniSat):
        with suppress(ImportError):
            return backend()
    return Z3()


def has_incremental_solver() -> bool:
    """Return whether a faster solver than z3 is installed, without importing it."""
    return any(map(find_spec, ("pysat", "pycryptosat")))


class Cadical:
    """The `Backend` of CaDiCaL 1.9.5.

    Its binding holds the GIL during a query. So a query runs in slices, between which another thread can report this
    process's memory to its parent, and notice if the parent is gone.
    """

    def __init__(self) -> None:
        from pysat.solvers import Cadical195

        self._solver = Cadical195()
        self._solver.configure(_CADICAL_OPTIONS)

    def add(self, clause: Sequence[Bit]) -> None:
        """See `Backend`."""
        self._solver.add_clause(clause)

    def solve(self, goal: Bit) -> Iterable[int] | None:
        """See `Backend`."""
        while True:
            self._solver.conf_budget(_CONFLICTS_PER_SLICE)
            is_satisfiable = self._solver.solve_limited([goal])
            if is_satisfiable is not None:
                return [bit for bit in self._solver.get_model() if bit > 0] if is_satisfiable else None
            time.sleep(_PAUSE_SECONDS)


class CryptoMiniSat:
    """The `Backend` of CryptoMiniSat. Its binding releases the GIL during a query."""

    def __init__(self) -> None:
        import pycryptosat

        # The release of the extra takes no options, unlike those from 5.17 on.
        if hasattr(pycryptosat, "get_option_names"):
            self._solver = pycryptosat.Solver(options=_CRYPTOMINISAT_OPTIONS)
        else:
            self._solver = pycryptosat.Solver()

    def add(self, clause: Sequence[Bit]) -> None:
        """See `Backend`."""
        self._solver.add_clause(clause)

    def solve(self, goal: Bit) -> Iterable[int] | None:
        """See `Backend`."""
        self.add([goal, -goal])  # The binding refuses an assumption about a variable that is in no clause.
        is_satisfiable, values = self._solver.solve([goal])
        if is_satisfiable is None:
            raise Refused("the solver gave up")
        return compress(count(), values) if is_satisfiable else None


class Z3:
    """The `Backend` of z3.

    Building its terms from Python takes longer than solving them, so the clauses are passed as text in the DIMACS
    format. Only the tactic `sat` reads that quickly. It is not incremental, so each query passes all clauses again.
    """

    def __init__(self) -> None:
        self._lines: list[str] = []
        self._variables = 0

    def add(self, clause: Sequence[Bit]) -> None:
        """See `Backend`."""
        self._lines.append(" ".join(map(str, clause)) + " 0\n")
        self._variables = max(self._variables, *map(abs, clause))

    def solve(self, goal: Bit) -> Iterable[int] | None:
        """See `Backend`."""
        from dscheck.base import smt

        header = f"p cnf {max(self._variables, abs(goal))} {len(self._lines) + 1}\n"
        solver = smt.new_sat_solver(smt.thread_context())
        solver.from_string(f"{header}{''.join(self._lines)}{goal} 0\n")
        try:
            if not smt.check(solver):
                return None
        except smt.GaveUp as reason:
            raise Refused(f"the solver gave up: {reason}") from None
        return map(int, _TRUE_VARIABLE.findall(solver.model().sexpr()))
