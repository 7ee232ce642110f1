"""The initial states as a circuit, whose inputs are the initial choices."""

from dscheck.model_checking.engines.circuit import FALSE, Circuit
from dscheck.model_checking.engines.sat_proofs.applicability import Problem
from dscheck.model_checking.engines.sat_proofs.effects import Execution
from dscheck.model_checking.engines.sat_proofs.encoding import Atom, Bits, Slot, atoms_of
from dscheck.model_checking.engines.sat_proofs.values import Values, truth

CRASHED = "crashed"


def crash_of(up: Slot) -> Atom:
    """Return the fact that a process has crashed, given the slot that says whether it is up."""
    return Atom(up, CRASHED)


class Start:
    """The result of the initialisation, including `on start`.

    Attributes:
        state: The bits of all variables except the growing sets.
        facts: The condition under which it makes each fact.
        is_complete: The condition that the choices lead to a state, unless something fails.
        fails: The condition that they lead to a run-time error.
    """

    def __init__(self, problem: Problem, circuit: Circuit) -> None:
        values = Values(circuit)
        # The processes start in a fixed order, so here the growing sets are variables like all others.
        execution = Execution(values, lambda _: None, {})
        execution.run(problem.system.initial, {})
        self.is_complete = execution.is_enabled
        self.fails = circuit.any(execution.failures)
        self.state: Bits = {}
        facts: Bits = {}
        variables = {variable.name: variable for variable in problem.system.variables}
        for slot, value in execution.written.items():
            variable = variables[slot.variable]
            bits = facts if variable.name in problem.growing else self.state
            bits.update(atoms_of(values, slot, value, variable.domain))
            if variable.role == "up":  # A process can crash inside `on start`.
                facts[crash_of(slot)] = -truth(value)
        self.facts = {fact: bit for fact, bit in facts.items() if bit != FALSE}
