"""The `definition` engine, which runs the reference semantics directly. Other engines are tested against it."""

from collections.abc import Iterable, Iterator

from dscheck.model_checking.engines.precedence import Instance
from dscheck.model_checking.model.domains import Value, holds_stamps
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.stepper import Edge, FairEdge, Formulas
from dscheck.model_checking.semantics.evaluate import Failed, evaluate, scope_of
from dscheck.model_checking.semantics.fairness import KeyedObligation, obligations_of
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.step import Transition, initial_states, rule_transitions, transitions


class PythonStepper:
    """What the interpreter shares with generated code: the initial states, branch coverage and the form of edges."""

    def __init__(self, system: System, formulas: Formulas) -> None:
        self._system = system
        self._formulas = formulas
        self._layout = layout_of(system)
        self._obligations = {obligation: number for number, obligation in enumerate(system.obligations)}
        self._branches = bytearray(2 * len(system.branches))
        self.shifts = any(holds_stamps(variable.domain) for variable in system.variables)

    def initial(self) -> tuple[list[State], list[Failed]]:
        """See `Stepper`."""
        raw, failures = initial_states(self._system)
        if not self.shifts:
            return raw, failures
        return list(dict.fromkeys(normalise(self._layout, state) for state in raw)), failures

    def branches_taken(self) -> bytes:
        """See `Stepper`."""
        return bytes(self._branches)

    def _as_edges(self, state: State, labels: Iterable[Transition]) -> Iterator[FairEdge]:
        for transition in labels:
            for branch in transition.branches:
                self._branches[branch] = 1
            edge = transition.rule, transition.successor, transition.weights(self._system), transition.failed
            yield (
                edge,
                obligations_of(self._system, state, transition, self._obligations) if self._formulas.fair else (),
            )


class InterpreterStepper(PythonStepper):
    """A `Stepper` that uses only `dscheck.model_checking.semantics`."""

    def edges(self, state: State) -> list[Edge]:
        """See `Stepper`."""
        return self.fair_edges(state)[0]

    def edges_to(self, state: State, successor: State) -> Iterable[FairEdge]:  # noqa: ARG002
        """See `Stepper`."""
        return zip(*self.fair_edges(state), strict=True)

    def edges_by(self, state: State, instance: Instance) -> Iterator[FairEdge]:
        """Yield the edges of one rule instance."""
        rule, given = instance
        return self._as_edges(state, rule_transitions(self._system, rule, state, self._layout, given))

    def fair_edges(self, state: State) -> tuple[list[Edge], list[tuple[KeyedObligation, ...]]]:
        """See `Stepper`."""
        pairs = list(self._as_edges(state, transitions(self._system, state, self._layout)))
        return [edge for edge, _ in pairs], [obligations for _, obligations in pairs]

    def normalise(self, raw: State) -> State:
        """See `Stepper`."""
        return normalise(self._layout, raw)

    def violations(self, state: State) -> int:
        """See `Stepper`."""
        return sum((not self.always(number, state)) << number for number in range(len(self._formulas.always)))

    def step_violations(self, before: State, after: State) -> int:
        """See `Stepper`."""
        numbers = range(len(self._formulas.steps))
        return sum((not self.step_holds(number, before, after)) << number for number in numbers)

    def always(self, number: int, state: State) -> bool:
        """See `Stepper`."""
        return bool(self._value(self._formulas.always[number], state, state))

    def query_value(self, number: int, state: State) -> Value:
        """See `Stepper`."""
        return self._value(self._formulas.queried[number], state, state)

    def step_holds(self, number: int, before: State, after: State) -> bool:
        """See `Stepper`."""
        return bool(self._value(self._formulas.steps[number], after, before))

    def _value(self, expression: Expression, state: State, old: State) -> Value:
        return evaluate(expression, scope_of(self._system, state, old, self._layout))
