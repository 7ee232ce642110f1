"""Finds solutions of the formula whose steps can be put in an order in which each has the facts that it needs.

A solution without such an order has *unfounded* facts, which justify each other. It is excluded by `lemmas`, and the
query is repeated.
"""

from collections.abc import Iterable, Iterator
from collections.abc import Set as AbstractSet
from contextlib import suppress
from functools import cache

from dscheck.base.diagnostics import Refused
from dscheck.base.record import record
from dscheck.model_checking.engines.circuit import FALSE, Bit
from dscheck.model_checking.engines.sat_proofs.formula import Formula
from dscheck.model_checking.engines.sat_proofs.lemmas import Lemmas
from dscheck.model_checking.engines.sat_proofs.sat import Solver
from dscheck.model_checking.engines.sat_proofs.steps import Step, Taken

_MAX_ROUNDS = 30  # of lemmas for one query. With thresholds, there may be a new group for each set of senders.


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
        self._lemmas = Lemmas(formula)
        self._lemma_of_quorum = cache(self._lemmas.of_quorum)  # Most candidates are tested in several rounds.
        self._lemma_of_group = cache(self._lemmas.of_group)
        echoed = dict.fromkeys(label for history in formula.histories for label in history.step.echoed)
        self._solver.require(self._lemma_of_group(frozenset(self._lemmas.groups[label])) for label in echoed)

    def find(self, goal: Bit, excuse: Bit = FALSE, *, adds_lemmas: bool = True) -> Solution | None:
        """Return a solution in which the goal or the excuse is true, or None if no run has either.

        A solution without the goal is not put in order. Without `adds_lemmas`, only the first solution is tried.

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
            if not adds_lemmas:
                break
            self._exclude(unfounded, inputs, true)
        raise Refused("messages justify each other in too many ways")

    def shorter_than(self, solution: Solution, goal: Bit) -> Iterator[Solution]:
        """Yield solutions of the goal with ever fewer steps. The last query, which has none, may take very long."""
        steps = [-taken.is_idle for history in self.formula.histories for taken in history.taken]
        at_least = self._circuit.at_least(steps)
        with suppress(Refused):
            while shorter := self.find(self._circuit.both(goal, -at_least[len(solution.order)])):
                yield shorter
                solution = shorter

    def _ordered(self, inputs: set[int], true: set[Bit]) -> tuple[tuple[tuple[Step, Taken], ...], set[Bit]]:
        """Take each step as soon as its facts are made. Return that order, and the true facts that it never makes."""
        formula = self.formula
        made = {formula.facts[fact] for fact, bit in formula.start.facts.items() if bit in true}
        waiting = [(one.step, [taken for taken in one.taken if -taken.is_idle in true]) for one in formula.histories]
        choices = inputs - self._facts
        order: list[tuple[Step, Taken]] = []
        while True:
            count = len(order)
            possible = self._circuit.true_bits(self._lemmas.guards, choices | made)
            for step, rest in waiting:
                while rest and rest[0].is_possible in possible:
                    taken = rest.pop(0)
                    order.append((step, taken))
                    made.update(formula.facts[fact] for fact, bit in taken.facts.items() if bit in true)
            if len(order) == count:
                return tuple(order), (inputs & self._facts) - made

    def _exclude(self, unfounded: set[Bit], inputs: set[int], true: set[Bit]) -> None:
        """Add lemmas that are false in a solution. Those about quorums exclude the most, then whole messages."""
        lemmas = self._lemmas
        founded = self._circuit.true_bits(lemmas.guards, inputs - unfounded)
        quorums = [bit for node in sorted(lemmas.quorums) for bit in (node, -node) if bit in true and -bit in founded]
        groups = [frozenset(group) for group in lemmas.groups.values() if group & unfounded]
        self._solver.require(
            self._violated(map(self._lemma_of_quorum, quorums), inputs, true)
            or self._violated(map(self._lemma_of_group, groups), inputs, true)
            or [lemmas.of_group(unfounded)]
        )

    def _violated(self, candidates: Iterable[Bit], inputs: set[int], known: set[Bit]) -> list[Bit]:
        lemmas = list(candidates)
        new_nodes = self._circuit.cone(lemmas, skipped=set(map(abs, known)))
        true = self._circuit.true_bits(new_nodes, inputs, known)
        return [lemma for lemma in lemmas if lemma not in true]
