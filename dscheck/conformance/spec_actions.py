"""Executes the actions of a single-process spec with recorded arguments and results."""

from dscheck.base.record import record
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.effects import Choose, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import Bound, Expression, Invoke, Read
from dscheck.model_checking.model.known_parameters import with_known
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.search.stepper import Formulas, Stepper, StepperFactory
from dscheck.model_checking.semantics.evaluate import Failed, StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states

RESULT = "result"
_BOUNDS = ("range", "capacity")


class NotAnObject(Exception):
    """A spec cannot serve as a sequential specification. The message gives the reason."""


@record
class After:
    """The outcome of an action.

    Attributes:
        states: the successor states; none if the action is disabled.
        outside: range and capacity violations. With larger bounds, the action might have succeeded.
    """

    states: tuple[State, ...]
    outside: tuple[Failed, ...] = ()


class SpecAction:
    """One action of the only process of a system.

    Attributes:
        parameters: its parameters, except `self` and `result`.
        result: the parameter named `result`, if there is one.
    """

    def __init__(self, system: System, rule: Rule, make: StepperFactory) -> None:
        own = [parameter for parameter in rule.parameters if parameter.name != "self"]
        self.name = rule.name
        self.result = next((parameter for parameter in own if parameter.name == RESULT), None)
        self.parameters = tuple(parameter for parameter in own if parameter.name != RESULT)
        self._system = system
        self._rule = rule
        self._make = make
        self._steppers: dict[bool, Stepper] = {}
        self._known: dict[tuple[State, tuple[Value, ...], bool], After] = {}

    def after(self, state: State, arguments: tuple[Value, ...], result: tuple[Value, ...]) -> After:
        """Execute the action.

        Args:
            state: the state before the action.
            arguments: one value for each of `parameters`.
            result: the result in a tuple, which is empty if the result is unknown or the action has none.
        """
        given = (*arguments, *result)
        key = (state, given, bool(result))
        outcome = self._known.get(key)
        if outcome is None:
            stepper = self._stepper(with_result=bool(result))
            width = len(state)
            states: dict[State, None] = {}
            outside: list[Failed] = []
            for _, successor, _, failed in stepper.edges((*state, *(frozenset((value,)) for value in given))):
                if successor is not None:
                    states[successor[:width]] = None  # Normalising would shift the timestamps that results show.
                elif failed is not None and failed.failure.property in _BOUNDS:
                    outside.append(failed)
            outcome = self._known[key] = After(tuple(states), tuple(outside))
        return outcome

    def writes(self, arguments: tuple[Value, ...], result: tuple[Value, ...]) -> bool:
        """Whether the action may change some state when it has these arguments and this result."""
        bound = dict(zip((parameter.name for parameter in self.parameters), arguments, strict=True))
        if result:
            bound[RESULT] = result[0]
        return _writes(self._system, self._rule.body, bound)

    def _stepper(self, *, with_result: bool) -> Stepper:
        if with_result not in self._steppers:
            given = [*self.parameters, *((self.result,) if with_result and self.result is not None else ())]
            known = [self._rule.parameters.index(parameter) for parameter in given]
            self._steppers[with_result] = self._make(with_known(self._system, self._rule, known), Formulas())
        return self._steppers[with_result]


def actions_of(system: System, make: StepperFactory) -> dict[str, SpecAction]:
    """Return the actions of a single-process system by name. `make` is the engine that executes them.

    Raises:
        NotAnObject: the system has messages, timers, faults or several processes.
    """
    acting = {rule.process for rule in system.rules}
    if len(acting) != 1:
        raise NotAnObject("it has no process with actions" if not acting else "more than one process takes steps")
    [process] = acting
    for rule in system.rules:
        if rule.kind != "action" or process is None:
            raise NotAnObject(f"`{rule.name}` is not an action, and a model may only have actions")
    if process not in system.singletons:
        raise NotAnObject(f"`{process}` has several instances; declare it without brackets")
    return {rule.name: SpecAction(system, rule, make) for rule in system.rules}


def initial_states_of(system: System) -> list[State]:
    """Return the initial states of the object.

    Raises:
        NotAnObject: evaluating the initial state fails.
    """
    states, failures = initial_states(system)
    if failures or not states:
        raise NotAnObject("its initial state is invalid; `dscheck check` shows why")
    return states


def _writes(system: System, effects: Effects, bound: dict[str, Value]) -> bool:
    for effect in effects:
        match effect:
            case Write():
                return True
            case If(test, then, otherwise):
                truth = _decided(system, test, bound)
                branches = (*then, *otherwise) if truth is None else then if truth else otherwise
                if _writes(system, branches, bound):
                    return True
            case ForEach(body=body) | Choose(body=body) | LetIn(body=body):
                inner = {name: value for name, value in bound.items() if name != getattr(effect, "name", None)}
                if _writes(system, body, inner):
                    return True
            case _:
                pass
    return False


def _decided(system: System, test: Expression, bound: dict[str, Value]) -> bool | None:
    """Evaluate a condition from the parameters alone. Return None if it depends on the state."""
    for part in parts_of(test):
        if isinstance(part, Read | Invoke) or (isinstance(part, Bound) and part.name not in bound):
            return None
    scope = scope_of(system, ())
    for name, value in bound.items():
        scope = scope.bind(name, value)
    try:
        return bool(evaluate(test, scope))
    except StepFailed:
        return None
