"""The reference evaluator for IR expressions, written for clarity instead of speed."""

from collections.abc import Iterator, Mapping
from dataclasses import field
from typing import NamedTuple, assert_never

from dscheck.base.record import mutable
from dscheck.model_checking.model.domains import Bag, Domain, List, Map, Set, Value, Vector, contains, order_key
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Failure,
    Invoke,
    Let,
    Literal,
    Narrow,
    Quantified,
    Read,
)
from dscheck.model_checking.model.layout import Layout, State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.model.values import show
from dscheck.model_checking.semantics.operators import MEANINGS, Undefined, gathered


class Failed(NamedTuple):
    """A failure that occurred in a step, an initial state or a formula."""

    failure: Failure
    value: str
    """The offending value as text, which replaces `{value}` in the failure's message."""


class StepFailed(Exception):
    """An expression has no value, so the step that evaluates it violates an implicit property."""

    def __init__(self, failure: Failure, value: str) -> None:
        super().__init__(failure.message)
        self.failed = Failed(failure, value)


@mutable  # Scopes are never modified, but mutable records are three times as fast to create.
class EvaluationScope:
    """The environment in which an expression is evaluated.

    Attributes:
        old: The state before the step, which `old` reads see.
        bindings: The values of parameters and bound variables.
    """

    system: System
    layout: Layout
    state: State
    old: State
    bindings: Mapping[str, Value] = field(default_factory=dict)

    def bind(self, name: str, value: Value) -> EvaluationScope:
        """Return this scope with an additional binding."""
        return EvaluationScope(self.system, self.layout, self.state, self.old, {**self.bindings, name: value})

    def at(self, state: State) -> EvaluationScope:
        """Return this scope with a different current state."""
        return EvaluationScope(self.system, self.layout, state, self.old, self.bindings)

    def failure(self, failure: Failure | None, value: Value, domain: Domain) -> StepFailed:
        """Create the exception for a failure that `value` caused."""
        assert failure is not None, "an expression that can fail must describe its failure"
        return StepFailed(failure, show(value, domain, self.system.singletons))


def scope_of(system: System, state: State, old: State | None = None, layout: Layout | None = None) -> EvaluationScope:
    """Create a scope without bindings. The old state defaults to `state`."""
    return EvaluationScope(system, layout or layout_of(system), state, state if old is None else old)


def evaluate(expression: Expression, scope: EvaluationScope) -> Value:
    """Evaluate an expression, or raise `StepFailed` if it has no value."""
    match expression:
        case Bound():
            return scope.bindings[expression.name]
        case Apply():
            values = [evaluate(argument, scope) for argument in expression.arguments]
            try:
                return MEANINGS[expression.operator](expression, *values)
            except Undefined as undefined:
                raise scope.failure(expression.failure, undefined.value, undefined.domain) from None
        case Literal():
            return expression.value
        case Read():
            slot = scope.layout.slot(
                expression.variable, tuple([evaluate(index, scope) for index in expression.indices])
            )
            return (scope.old if expression.old else scope.state)[slot]
        case Connective():
            if evaluate(expression.left, scope) == (expression.kind == "or"):  # Short circuit.
                return expression.kind != "and"
            return evaluate(expression.right, scope)
        case Conditional(test, then, otherwise):
            return evaluate(then if evaluate(test, scope) else otherwise, scope)
        case Quantified(kind, name, over, body):
            truths = (evaluate(body, scope.bind(name, element)) for element in elements(over, scope))
            return all(truths) if kind == "forall" else any(truths)
        case Collected():
            return _collected(expression, scope)
        case Let(name, value, body):
            return evaluate(body, scope.bind(name, evaluate(value, scope)))
        case Narrow(inner, domain, failure):
            value = evaluate(inner, scope)
            if not contains(domain, value):
                raise scope.failure(failure, value, inner.domain)
            return value
        case Invoke(name, arguments):
            definition = scope.system.definitions[name]
            values = [evaluate(argument, scope) for argument in arguments]
            given = {name: value for (name, _), value in zip(definition.parameters, values, strict=True)}
            return evaluate(definition.body, EvaluationScope(scope.system, scope.layout, scope.state, scope.old, given))
        case _:
            assert_never(expression)


def elements(over: Expression, scope: EvaluationScope) -> Iterator[Value]:
    """Evaluate a collection and iterate over it in order. This may raise `StepFailed`."""
    return iter(elements_of(evaluate(over, scope), over.domain))


def elements_of(collection: Value, domain: Domain) -> tuple[Value, ...]:
    """Return a collection's elements in iteration order: the keys of a map, or the distinct elements of a bag."""
    match domain:
        case Set(element):  # Building the key of a message takes longer than most evaluations.
            return tuple(sorted(collection, key=order_key(element)) if len(collection) > 1 else collection)
        case Map():
            return tuple(key for key, _ in collection)
        case Bag():
            return tuple(dict.fromkeys(collection))
        case List():
            return tuple(collection)
        case _:
            raise TypeError(f"{domain} is not a collection")


def alternatives(over: Expression, scope: EvaluationScope) -> tuple[Value, ...]:
    """Return the distinct values that a parameter or choice can take. This may raise `StepFailed`."""
    return tuple(dict.fromkeys(elements(over, scope)))


def _collected(expression: Collected, scope: EvaluationScope) -> Value:
    chosen: list[Value] = []
    for element in elements(expression.over, scope):
        inner = scope.bind(expression.name, element)
        if expression.condition is None or evaluate(expression.condition, inner):
            chosen.append(None if expression.element is None else evaluate(expression.element, inner))
    match expression.kind:
        case "min" | "max" if not chosen:
            assert expression.failure is not None
            raise StepFailed(expression.failure, "")
        case "min" if isinstance(expression.domain, Vector):
            return tuple(map(min, *chosen)) if len(chosen) > 1 else chosen[0]
        case "min":
            return min(chosen)
        case "max" if isinstance(expression.domain, Vector):
            return tuple(map(max, *chosen)) if len(chosen) > 1 else chosen[0]
        case "max":
            return max(chosen)
        case _:
            return gathered(expression, chosen)


def initial_count(counter: str, scope: EvaluationScope) -> int:
    """Return the amount that `on start` added to a counter in the execution that led to the scope's state."""
    total = scope.system.initial_counts.get(counter)
    return 0 if total is None else int(evaluate(total, scope))
