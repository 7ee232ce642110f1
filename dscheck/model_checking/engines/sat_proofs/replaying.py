"""Turns a solution into a run of the real system, with the reference semantics.

The monotone system has more runs, and a step of a solution may follow a failure. So the run may end early. Whatever
it shows is real, because only the reference semantics has produced it.
"""

from collections.abc import Container, Iterable, Iterator
from functools import partial

from dscheck.model_checking.engines.circuit import TRUE, Circuit
from dscheck.model_checking.engines.sat_proofs.encoding import Atom, Bits, Slot, encode
from dscheck.model_checking.engines.sat_proofs.formula import Formula
from dscheck.model_checking.engines.sat_proofs.solutions import Solution
from dscheck.model_checking.engines.sat_proofs.start import CRASHED
from dscheck.model_checking.engines.sat_proofs.steps import Process, Step, Taken
from dscheck.model_checking.engines.sat_proofs.values import Values
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.encodings.byzantine import with_byzantine_choice
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.replay import Run, Schedule, ScheduledStep
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition, initial_notes, rule_transitions

_MAX_DELIVERIES = 64  # before one step, of the votes that only join a tally


def transitions_of(system: System, process: Process, state: State, likely: Container[str] = ()) -> Iterator[Transition]:
    """Yield the transitions of one process, first of the rules with a `likely` name. Faults come last in each part."""
    own = {number: rule for number, rule in enumerate(system.rules) if rule.process == process.name}
    for number in sorted(own, key=lambda number: (own[number].name not in likely, own[number].is_fault)):
        yield from rule_transitions(system, number, state, given=(process.number,))


def schedule_of(run: Run, length: int) -> Schedule:
    """Return the first steps of a run as a search reports them. Without timestamps, every state is normalised."""
    steps = (ScheduledStep(step.rule, step.successor, failed=step.failed) for step in run.steps[:length])
    return Schedule(run.initial, tuple(steps))


def replayed(formula: Formula, solution: Solution) -> Run:
    """Return the longest run that follows the steps of a solution. It has no initial state if none fits."""
    return _Replay(formula, solution).run()


class _Replay:
    def __init__(self, formula: Formula, solution: Solution) -> None:
        self._formula = formula
        self._solution = solution
        self._real = formula.problem.real
        self._layout = layout_of(self._real)
        self._variables = {variable.name: variable for variable in formula.problem.system.variables}
        self._constants = Values(Circuit())

    def run(self) -> Run:
        initial = self._initial_state()
        if initial is None:
            return Run(None, ())
        state = initial
        steps: list[Transition] = []
        for step, taken in self._solution.order:
            transitions = self._transitions_for(step, taken, state)
            steps += transitions
            if not transitions or transitions[-1].successor is None:
                break
            state = transitions[-1].successor
        return Run(initial, tuple(steps))

    def _initial_state(self) -> State | None:
        start = self._formula.start
        wanted = self._labels(start.state)
        narrowed = with_byzantine_choice(self._real, partial(_byzantine_members, wanted))
        fitting = [
            (state, notes)
            for state, notes in initial_notes(narrowed)
            if self._has_labels(state, wanted) and self._makes(start.facts, state, notes)
        ]
        return min(fitting, key=lambda pair: _losses(pair[1]))[0] if fitting else None

    def _transitions_for(self, step: Step, taken: Taken, state: State) -> list[Transition]:
        """Return the transition with the effect of a step, or one that fails, after the deliveries that it needs."""
        slots = {atom.slot for atom in step.next}
        wanted = self._labels({atom: bit for atom, bit in taken.state.items() if atom.slot in slots})
        effects = zip(taken.selectors, step.rule_names, strict=True)
        likely = next(names for is_selected, names in effects if is_selected in self._solution.true)
        deliveries: list[Transition] = []
        while len(deliveries) <= _MAX_DELIVERIES:
            fitting = []
            delivery = None
            for transition in transitions_of(self._real, step.process, state, likely):
                after = transition.successor
                if after is None:
                    return [*deliveries, transition]
                if self._has_labels(after, wanted) and self._makes(taken.facts, after, transition.notes):
                    fitting.append(transition)
                    if not _losses(transition.notes):
                        break
                elif delivery is None and self._real.rules[transition.rule].only_counts and after != state:
                    delivery = transition
            if fitting:
                return [*deliveries, min(fitting, key=lambda transition: _losses(transition.notes))]
            if delivery is None or delivery.successor is None:
                break
            deliveries.append(delivery)
            state = delivery.successor
        return []

    def _labels(self, bits: Bits) -> dict[Slot, set[object]]:
        """Return the true bits of each slot that the real system has too."""
        labels: dict[Slot, set[object]] = {}
        for atom, bit in bits.items():
            if atom.slot.variable in self._layout.base:
                true = labels.setdefault(atom.slot, set())
                if bit in self._solution.true:
                    true.add(atom.label)
        return labels

    def _has_labels(self, state: State, wanted: dict[Slot, set[object]]) -> bool:
        for slot, labels in wanted.items():
            bits = encode(self._constants, state[self._layout.slot(*slot)], self._variables[slot.variable].domain)
            if labels != {label for label, bit in bits.items() if bit == TRUE}:
                return False
        return True

    def _makes(self, facts: Bits, state: State, notes: Iterable[EvaluatedNote]) -> bool:
        """Return whether a transition makes the true ones of these facts. The real network may store no message."""
        sent = {_send_in(note) for note in notes if note.note.kind in {"sent", "dropped"}}
        for fact, bit in facts.items():
            if bit not in self._solution.true or fact.label is CRASHED:
                continue
            if self._variables[fact.slot.variable].role == "kept":
                is_made = self._send_of(fact) in sent
            else:
                is_made = fact.label in state[self._layout.slot(*fact.slot)]
            if not is_made:
                return False
        return True

    def _send_of(self, fact: Atom) -> object:
        return fact.label, self._variables[fact.slot.variable].indices, fact.slot.indices


def _byzantine_members(labels: dict[Slot, set[object]], process: str) -> list[int]:
    return [slot.indices[0] for slot, true in labels.items() if slot.variable == f"honest {process}" and not true]


def _send_in(evaluated: EvaluatedNote) -> object:
    ends = evaluated.note.sender.domain, evaluated.note.receiver.domain
    return evaluated.message, ends, (evaluated.sender, evaluated.receiver)


def _losses(notes: Iterable[EvaluatedNote]) -> int:
    return sum(evaluated.note.kind == "dropped" for evaluated in notes)
