"""After a proof, looks for the witnesses of `reachable`, and for the evidence against vacuity.

The proof has shown that no history is longer than those of the formula. So a goal without a solution is never met,
whereas a solution counts only if it replays. A goal with neither stays unconfirmed.

The goals come from the real system, because the circuits lack a step that the constants disable. A rule or branch is
looked for *after* the last step, because a step without effect is in no history.
"""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import suppress
from dataclasses import replace

from dscheck.base.diagnostics import Refused
from dscheck.engines.histories.applicability import PROPERTY_KINDS
from dscheck.engines.histories.circuit import FALSE, TRUE, Bit
from dscheck.engines.histories.formula import History
from dscheck.engines.histories.replaying import replayed, schedule_of, transitions_of
from dscheck.engines.histories.solutions import Solution, Solutions
from dscheck.model.analysis.read_sets import read_by
from dscheck.model.expressions import Expression
from dscheck.model.layout import State
from dscheck.model.system import Rule, System
from dscheck.search.exploration import Coverage
from dscheck.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.semantics.replay import Run, Schedule
from dscheck.semantics.step import Transition

Walks = Callable[[System, Coverage], Iterable[Coverage]]  # Yields what random runs exercise.


def wanted_in(real: System) -> Coverage:
    """Return all that the warnings about vacuity and the `reachable` goals ask about."""
    properties = [prop for prop in real.properties if prop.kind in PROPERTY_KINDS]
    branches = [2 * number + side for number, spans in enumerate(real.branches) if spans for side in (0, 1)]
    return Coverage(
        frozenset(number for number, rule in enumerate(real.rules) if _is_declared(rule)),
        frozenset(branches),
        frozenset((prop.name, text) for prop in properties for text, _ in prop.antecedents),
        frozenset(prop.name for prop in properties if prop.kind == "reachable"),
    )


def _is_declared(rule: Rule) -> bool:
    return (rule.span is not None or rule.kind == "crash") and not rule.torn


def _declaration_of(rule: Rule) -> Hashable:
    """Return what the rules of one action or handler share, in both systems."""
    return rule.process, rule.name, rule.span


def _is_honest(rule: Rule) -> bool:
    return rule.fault_variant != "lie" and not rule.forges


class Evidence:
    """What runs of the real system have shown, and what no run can show.

    Attributes:
        covered: What some run has exercised.
        refuted: What no run exercises.
    """

    def __init__(self, solutions: Solutions) -> None:
        self.covered = Coverage()
        self.refuted = Coverage()
        self.witnesses: dict[str, Schedule] = {}
        self._solutions = solutions
        self._formula = solutions.formula
        self._circuit = solutions.formula.circuit
        self._real = solutions.formula.problem.real
        self._monotone = solutions.formula.problem.system
        self._wanted = wanted_in(self._real)
        self._abandoned = Coverage()  # What only solutions that do not replay have shown.
        self._movers: dict[Bit, list[tuple[History, Bit]]] = {}  # For each goal of a step, who may take it.

    def collect(self, walks: Walks) -> Iterator[None]:
        """Do the work, and yield after each part. The `reachable` goals come first, since a pass needs them."""
        goals = self._goals()
        with suppress(Refused):
            yield from self._settle({one: bit for one, bit in goals.items() if bit == FALSE})
            yield from self._settle({one: bit for one, bit in goals.items() if one.goals})
        with suppress(Refused):
            self._walk(walks)
        yield
        with suppress(Refused):
            yield from self._settle(goals)

    def _walk(self, walks: Walks) -> None:
        """Random runs are cheaper than queries, and show most of what can happen."""
        if missing := self.missing():
            for covered in walks(self._real, missing):
                self.covered = self.covered.union(covered)
                if not self.missing():
                    return

    def missing(self) -> Coverage:
        """Return what is neither covered nor refuted, and may change a verdict or a warning."""
        missing = self._wanted.without(self.covered).without(self.refuted)
        rules = self._real.rules
        fired = {_declaration_of(rules[number]) for number in self.covered.rules}
        honestly = {_declaration_of(rules[number]) for number in self.covered.rules if _is_honest(rules[number])}

        def matters(rule: Rule) -> bool:
            return _declaration_of(rule) not in (honestly if _is_honest(rule) else fired)

        def is_reported(outcome: int) -> bool:
            spans = self._real.branches[outcome // 2]
            assert spans is not None
            return spans[outcome % 2] is not None or outcome ^ 1 not in self.covered.branches

        return replace(
            missing,
            rules=frozenset(number for number in missing.rules if matters(rules[number])),
            branches=frozenset(filter(is_reported, missing.branches)),
        )

    def _settle(self, goals: dict[Coverage, Bit]) -> Iterator[None]:
        while True:
            missing = self.missing().without(self._abandoned)
            goals = {one: bit for one, bit in goals.items() if not one.without(missing)}
            if not goals:
                return
            solution = self._solutions.find(self._circuit.any(goals.values()))
            if solution is None:
                for one in goals:
                    self._refute(one)
            else:
                met = {one: bit for one, bit in goals.items() if bit in solution.true}
                self._confirm(solution, met.values())
                for one in met:
                    self._abandoned = self._abandoned.union(one)
            yield

    def _refute(self, goal: Coverage) -> None:
        if goal.goals and self._is_expanded() != TRUE:  # It may lie beyond the constraint.
            self._abandoned = self._abandoned.union(goal)
        else:
            self.refuted = self.refuted.union(goal)

    # --- goals as bits ---

    def _goals(self) -> dict[Coverage, Bit]:
        """Return the condition of each single rule, branch, premise and `reachable` goal."""
        circuit, formula = self._circuit, self._formula
        is_expanded = self._is_expanded()
        is_initial = circuit.all([history.taken[0].is_idle for history in formula.histories if history.taken])
        is_checked = circuit.either(is_expanded, is_initial)
        goals = {}
        for prop in self._monotone.properties:
            formulas = {Coverage(premises=frozenset({(prop.name, text)})): left for text, left in prop.antecedents}
            if prop.kind == "reachable":
                formulas[Coverage(goals=frozenset({prop.name}))] = prop.condition
            for one, condition in formulas.items():
                holds, fails = formula.at_end(condition)
                goals[one] = circuit.all([is_checked, holds, -fails])
        for one, movers in self._movers_of_steps().items():
            goals[one] = circuit.both(is_expanded, circuit.any([bit for _, bit in movers]))
            self._movers.setdefault(goals[one], []).extend(movers)
        return goals

    def _is_expanded(self) -> Bit:
        """Return the constraint if it reads only who is honest, since it then holds throughout a run or never."""
        constraint = self._monotone.constraint
        if constraint is None:
            return TRUE
        if any(self._monotone.variable(name).role != "honest" for name in read_by(self._monotone, constraint)):
            return TRUE
        return self._formula.at_end(constraint)[0]

    def _movers_of_steps(self) -> dict[Coverage, list[tuple[History, Bit]]]:
        """Return the processes that may take each rule and branch at the end, with the conditions."""
        ways: dict[Hashable, list[tuple[History, Bit]]] = defaultdict(list)
        for history in self._formula.histories:
            conditions = list(self._conditions_in(history))
            copies = history.at_end([bit for _, bit in conditions])
            for (key, _), bit in zip(conditions, copies, strict=True):
                if bit != FALSE:
                    ways[key].append((history, bit))
        movers = {}
        for number in sorted(self._wanted.rules):
            rule = self._real.rules[number]
            movers[Coverage(rules=frozenset({number}))] = ways[_declaration_of(rule), _is_honest(rule)]
        for outcome in sorted(self._wanted.branches):
            spans = self._real.branches[outcome // 2]
            if spans in self._monotone.branches:
                movers[Coverage(branches=frozenset({outcome}))] = ways[spans, outcome % 2]
        return movers

    def _conditions_in(self, history: History) -> Iterator[tuple[Hashable, Bit]]:
        step = history.step
        for number, bits in step.rules.items():
            rule = self._monotone.rules[number]
            if not _is_declared(rule):
                continue
            is_enabled = step.circuit.any(bits)
            yield (_declaration_of(rule), False), is_enabled  # Any rule may stand for one with a forged signature.
            if _is_honest(rule):
                yield (_declaration_of(rule), True), is_enabled
        for outcome, bits in step.branches.items():
            yield (self._monotone.branches[outcome // 2], outcome % 2), step.circuit.any(bits)

    # --- runs ---

    def _confirm(self, solution: Solution, met: Iterable[Bit]) -> None:
        run = replayed(self._formula, solution)
        if run.initial is None:
            return
        self._add_transitions(run.steps)
        for length, state in enumerate(run.states):
            self._add_state(run, length, state)
        movers = [
            next(history for history, bit in self._movers[goal] if bit in solution.true)
            for goal in met
            if goal in self._movers and any(bit in solution.true for _, bit in self._movers[goal])
        ]
        for history in dict.fromkeys(movers):
            self._add_transitions(transitions_of(self._real, history.step.process, run.states[-1]))

    def _add_transitions(self, transitions: Iterable[Transition]) -> None:
        rules: set[int] = set()
        branches: set[int] = set()
        for transition in transitions:
            rules.add(transition.rule)
            branches.update(transition.branches)
        self.covered = self.covered.union(Coverage(frozenset(rules), frozenset(branches)))

    def _add_state(self, run: Run, length: int, state: State) -> None:
        def holds(formula: Expression) -> bool:
            with suppress(StepFailed):
                return bool(evaluate(formula, scope_of(self._real, state)))
            return False

        missing = self._wanted.without(self.covered)
        premises = set()
        for prop in self._real.properties:
            if prop.kind == "reachable" and prop.name in missing.goals and holds(prop.condition):
                self.witnesses[prop.name] = schedule_of(run, length)
            for text, left in prop.antecedents:
                if (prop.name, text) in missing.premises and holds(left):
                    premises.add((prop.name, text))
        self.covered = self.covered.union(Coverage(premises=frozenset(premises), goals=frozenset(self.witnesses)))
