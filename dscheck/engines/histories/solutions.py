"""Finds solutions of the formula whose steps can be put in an order in which each has the facts that it needs.

Facts can justify each other: two processes each echo a message because the other has. No run does that, so the first
step that makes a fact of such a group needs no fact of the group. This lemma is added for each group that turns up, as
the loop formulas of answer set programming are (Lin and Zhao, "ASSAT", 2004).
"""

from collections import defaultdict
from collections.abc import Set as AbstractSet

from dscheck.base.diagnostics import Refused
from dscheck.base.record import record
from dscheck.engines.histories.circuit import FALSE, TRUE, Bit
from dscheck.engines.histories.formula import Formula
from dscheck.engines.histories.sat import Solver
from dscheck.engines.histories.steps import Step, Taken

_MAX_ROUNDS = 10  # of lemmas for one query. With thresholds, there may be a new group for each set of senders.


@record
class Solution:
    """The true bits of the circuit, and the steps that are not idle in a possible order."""

    true: AbstractSet[Bit]
    order: tuple[tuple[Step, Taken], ...]


class Solutions:
    """Answers queries about one formula, and keeps the lemmas that they have needed."""

    def __init__(self, formula: Formula) -> None:
        self.formula = formula
        self._circuit = formula.circuit
        self._solver = Solver(formula.circuit)
        self._solver.require(dict.fromkeys(formula.required))
        self._facts = set(formula.facts.values())
        self._guards = self._circuit.cone(taken.is_possible for one in formula.histories for taken in one.taken)
        self._groups: dict[object, set[Bit]] = defaultdict(set)  # The facts with each label, such as one message.
        for fact, bit in formula.facts.items():
            self._groups[fact.label].add(bit)
        echoed = dict.fromkeys(label for history in formula.histories for label in history.step.echoed)
        self._solver.require(self._lemma(self._groups[label]) for label in echoed)

    def find(self, goal: Bit, excuse: Bit = FALSE) -> Solution | None:
        """Return a solution in which the goal or the excuse is true, or None if no run has either.

        A solution without the goal is not put in order.

        Raises:
            Refused: The solver gave up, or the facts of too many solutions justify each other.
        """
        target = self._circuit.either(goal, excuse)
        for _ in range(_MAX_ROUNDS):
            inputs = self._solver.solve(target)
            if inputs is None:
                return None
            true = self._circuit.true_bits(range(1, len(self._circuit.gates)), inputs)
            if goal not in true:
                return Solution(true, ())
            order, unfounded = self._ordered(inputs, true)
            if not unfounded:
                return Solution(true, order)
            self._exclude(unfounded, inputs)
        raise Refused("messages justify each other in too many ways")

    def _ordered(self, inputs: set[int], true: set[Bit]) -> tuple[tuple[tuple[Step, Taken], ...], set[Bit]]:
        """Take each step as soon as its facts are made. Return that order, and the true facts that it never makes."""
        formula = self.formula
        made = {formula.facts[fact] for fact, bit in formula.start.facts.items() if bit in true}
        waiting = [(one.step, [taken for taken in one.taken if -taken.is_idle in true]) for one in formula.histories]
        choices = inputs - self._facts
        order: list[tuple[Step, Taken]] = []
        while True:
            count = len(order)
            possible = self._circuit.true_bits(self._guards, choices | made)
            for step, rest in waiting:
                while rest and rest[0].is_possible in possible:
                    taken = rest.pop(0)
                    order.append((step, taken))
                    made.update(formula.facts[fact] for fact, bit in taken.facts.items() if bit in true)
            if len(order) == count:
                return tuple(order), (inputs & self._facts) - made

    def _exclude(self, unfounded: set[Bit], inputs: set[int]) -> None:
        """Add lemmas that are false in a solution. Those about whole messages exclude the most."""
        general = [self._lemma(group) for group in self._groups.values() if group & unfounded]
        true = self._circuit.true_bits(self._circuit.cone(general), inputs)
        violated = [lemma for lemma in general if lemma not in true]
        self._solver.require(violated or [self._lemma(unfounded)])

    def _lemma(self, group: AbstractSet[Bit]) -> Bit:
        """If a fact of the group is true, the start makes one, or a history does without having needed any."""
        circuit, formula = self._circuit, self.formula
        given = {node: FALSE if node in group else node for node in self._guards if not circuit.gates[node]}
        without_group = circuit.copy_into(circuit, self._guards, given)
        origins = [bit for fact, bit in formula.start.facts.items() if formula.facts[fact] in group]
        for history in formula.histories:
            needs_none = TRUE
            for taken in history.taken:
                needs_none = circuit.both(needs_none, without_group[taken.is_possible])
                makes_one = circuit.any([bit for fact, bit in taken.facts.items() if formula.facts[fact] in group])
                origins.append(circuit.both(needs_none, makes_one))
        return circuit.implies(circuit.any(group), circuit.any(origins))
