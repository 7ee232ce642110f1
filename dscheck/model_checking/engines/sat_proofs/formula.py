"""The histories of all processes, and the facts that connect them.

A history is a chain of copies of a step. Each copy changes a variable of its process or makes a fact that this process
has not made before, or else it is idle, and so are all later ones. Other steps can be deleted from any run.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from dscheck.model_checking.engines.circuit import FALSE, TRUE, Bit, Circuit
from dscheck.model_checking.engines.sat_proofs.applicability import Problem
from dscheck.model_checking.engines.sat_proofs.encoding import Atom, Bits, Slot, value_in
from dscheck.model_checking.engines.sat_proofs.expressions import Evaluator
from dscheck.model_checking.engines.sat_proofs.start import Start, crash_of
from dscheck.model_checking.engines.sat_proofs.steps import Step, Taken
from dscheck.model_checking.engines.sat_proofs.values import Symbolic, Values
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.system import up_name


class History:
    """The steps of one process.

    Attributes:
        state: The state after them. Only the bits of this process differ from the start.
        made: The condition under which the start or one of the steps has made each fact of this process.
    """

    def __init__(self, step: Step, circuit: Circuit, start: Start, facts: Mapping[Atom, Bit]) -> None:
        self.step = step
        self.taken: list[Taken] = []
        self.state = start.state
        self.made = {fact: start.facts.get(fact, FALSE) for fact in step.made}
        self._circuit = circuit
        self._facts = facts

    def extend(self) -> list[Bit]:
        """Append a step that may be idle, and return what it requires."""
        circuit = self._circuit
        taken = self.step.take(circuit, self.state, self._facts)
        required = [taken.is_possible, circuit.either(taken.is_idle, self._has_effect(taken))]
        if self.taken:
            last = self.taken[-1]
            required.append(circuit.implies(last.is_idle, taken.is_idle))
            for first, seconds in self.step.postponed.items():
                follows = circuit.any([taken.selectors[second] for second in seconds])
                required.append(circuit.implies(last.selectors[first], -follows))
        self.taken.append(taken)
        self.state = taken.state
        self.made = {fact: circuit.either(bit, taken.facts[fact]) for fact, bit in self.made.items()}
        return required

    def can_continue(self) -> Bit:
        """Return the condition that no step is idle, and a further one has an effect."""
        taken = self.step.take(self._circuit, self.state, self._facts)
        is_full = -self.taken[-1].is_idle if self.taken else TRUE
        return self._circuit.all([is_full, taken.is_possible, -taken.is_idle, self._has_effect(taken)])

    def at_end(self, bits: Sequence[Bit]) -> list[Bit]:
        """Evaluate some bits of the step after the history."""
        return self.step.copy(self._circuit, bits, self.state, self._facts)

    def _has_effect(self, taken: Taken) -> Bit:
        circuit = self._circuit
        changes = [-circuit.equal(self.state.get(atom, FALSE), taken.state[atom]) for atom in self.step.next]
        news = [circuit.both(bit, -self.made[fact]) for fact, bit in taken.facts.items()]
        return circuit.any(changes + news)


class Formula:
    """The histories of all processes, each of at most a given length.

    Attributes:
        facts: The input for each fact that anything can make. The others are false.
        required: The bits that are true in each solution.
        step_fails: The condition that some process can take a step that fails at the end.
    """

    def __init__(self, problem: Problem, steps: Sequence[Step], lengths: Sequence[int]) -> None:
        self.problem = problem
        self.circuit = circuit = Circuit()
        self.start = Start(problem, circuit)
        self.facts = self._new_facts(steps)
        self.histories = [History(step, circuit, self.start, self.facts) for step in steps]
        self.required = [self.start.is_complete]
        self._end = self.start.state | self.facts
        for history, length in zip(self.histories, lengths, strict=True):
            for _ in range(length):
                self.required += history.extend()
            self._end |= {atom: history.state.get(atom, FALSE) for atom in history.step.next}
        self.required += [*self._definitions_of_facts(), *self._limits_on_faults(), *self._byzantine_first()]
        self.step_fails = circuit.any([history.at_end([history.step.fails])[0] for history in self.histories])

    def at_end(self, formula: Expression) -> tuple[Bit, Bit]:
        """Return the conditions that a formula is true after all histories, and that it fails there."""
        values = Values(self.circuit)
        known: dict[Slot, Symbolic] = {}

        def read(slot: Slot) -> Symbolic:
            if slot not in known:
                known[slot] = value_in(values, self._end, slot, self.problem.system.variable(slot.variable).domain)
            return known[slot]

        evaluator = Evaluator(values, read)
        holds = evaluator.test(formula, {})
        return holds, self.circuit.any(evaluator.failures)

    def _new_facts(self, steps: Sequence[Step]) -> Bits:
        """Facts that are made under the same conditions, as the copies of a broadcast are, share one input."""
        makers: dict[Atom, list[object]] = defaultdict(list)
        for fact, bit in self.start.facts.items():
            makers[fact].append(bit)
        for step in steps:
            for fact, bit in step.made.items():
                makers[fact].append((step.process, bit))
        inputs = {conditions: self.circuit.new_input() for conditions in dict.fromkeys(map(tuple, makers.values()))}
        return {fact: inputs[tuple(conditions)] for fact, conditions in makers.items()}

    def _definitions_of_facts(self) -> Iterator[Bit]:
        for fact, is_true in self.facts.items():
            by_steps = [history.made.get(fact, FALSE) for history in self.histories]
            yield self.circuit.equal(is_true, self.circuit.any([self.start.facts.get(fact, FALSE), *by_steps]))

    def _limits_on_faults(self) -> Iterator[Bit]:
        limits = self.problem.limits
        faults = []
        for name, size in self.problem.system.processes.items():
            crashes = [self.facts.get(crash_of(Slot(up_name(name), (number,))), FALSE) for number in range(size)]
            yield self.circuit.at_most(crashes, limits.crashes.get(name, size))
            faults += crashes
            faults += [-is_honest for is_honest in self._honesty(name)]
        if limits.total is not None:
            yield self.circuit.at_most(faults, limits.total)

    def _byzantine_first(self) -> Iterator[Bit]:
        """In a symmetric set, each run is a permutation of one in which the Byzantine processes come first."""
        for name in self.problem.symmetric:
            for earlier, later in pairwise(self._honesty(name)):
                yield self.circuit.implies(earlier, later)

    def _honesty(self, name: str) -> list[Bit]:
        slots = [Slot(f"honest {name}", (number,)) for number in range(self.problem.system.processes[name])]
        return [self.start.state.get(Atom(slot, True), TRUE) for slot in slots]
