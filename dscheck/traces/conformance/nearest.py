"""Bounded enumeration of the parameter bindings closest to a recorded step, for diagnostics.

A parameter takes its recorded value if that is in range in the current state, and a few other values otherwise.
"""

from collections.abc import Iterator
from itertools import islice

from dscheck.model.analysis.traversal import parts_of
from dscheck.model.domains import Value
from dscheck.model.expressions import Read
from dscheck.model.layout import State
from dscheck.model.system import Rule
from dscheck.semantics.evaluate import EvaluationScope, StepFailed, elements, scope_of
from dscheck.traces.conformance.candidates import Choices, recorded_parameters
from dscheck.traces.conformance.constraints import RecordedStep
from dscheck.traces.conformance.step_matcher import StepMatcher
from dscheck.traces.conformance.steps import process_set

_MAX_ALTERNATIVES = 3  # alternatives to a recorded value that is out of range
_MAX_BINDINGS = 1_000


def nearest_values(matcher: StepMatcher, item: RecordedStep, rule: Rule, state: State) -> Choices:
    """Return the recorded parameter values, replacing those that are out of range with a few alternatives."""
    recorded = recorded_parameters(matcher, item, rule)
    first = {0: recorded[0]} if item.actor is not None else {}
    if rule.kind == "arrival":
        return first
    choices: dict[int, frozenset[Value]] = dict(first)
    scope = scope_of(matcher.system, state, layout=matcher.layout)
    try:
        for at, parameter in enumerate(rule.parameters):
            values = [*first[at]] if at in first else list(elements(parameter.over, scope))
            if at in recorded and at not in first:
                values = [value for value in values if value in recorded[at]] or values[:_MAX_ALTERNATIVES]
                choices[at] = frozenset(values)
            if not values:
                break
            scope = scope.bind(parameter.name, values[0])
    except StepFailed:
        pass  # evaluating the rule reports the same failure
    return choices


def nearest_bindings(
    matcher: StepMatcher, item: RecordedStep, rule: Rule, scope: EvaluationScope
) -> Iterator[EvaluationScope | Read]:
    """Yield a bounded number of scopes that bind all parameters, or the variable that makes a range empty."""
    near = nearest_values(matcher, item, rule, scope.state)
    return islice(_bindings(rule, 1 if item.actor is not None else 0, scope, near), _MAX_BINDINGS)


def matches_arguments(matcher: StepMatcher, item: RecordedStep, rule: Rule, scope: EvaluationScope) -> bool:
    """Return whether a binding agrees with the recorded arguments."""
    shown = [parameter for parameter in rule.parameters if parameter.shown]
    return all(
        matcher.agrees(recorded, scope.bindings[parameter.name], parameter.domain)
        for position, parameter in enumerate(shown)
        for name, recorded in item.first.arguments.items()
        if name in (parameter.name, str(position))
    )


def matches_message(matcher: StepMatcher, item: RecordedStep, rule: Rule, scope: EvaluationScope) -> bool:
    """Return whether a binding agrees with the recorded message."""
    if rule.kind != "arrival":
        return True
    value = scope.bindings["message"]
    if value[0] != rule.about:
        return False
    message = item.first.message
    if item.first.event.kind != "recv" or message is None or item.actor is None:
        return True
    sender = (process_set(rule.parameters[1].domain), scope.bindings["sender"])
    return matcher.is_message(message, value, sender, item.actor)


def is_reply(matcher: StepMatcher, item: RecordedStep, rule: Rule, scope: EvaluationScope) -> bool:
    """Return whether a recorded send goes back to the sender that a binding has, and agrees on the common fields."""
    pattern = item.first.message
    if rule.kind != "arrival" or pattern is None:
        return False
    kind, *values = scope.bindings["message"]
    fields = zip(matcher.kinds[kind].fields, values, strict=False)
    return pattern.peer == (process_set(rule.parameters[1].domain), scope.bindings["sender"]) and all(
        matcher.agrees(pattern.fields[name], value, domain)
        for (name, domain), value in fields
        if name in pattern.fields
    )


def _bindings(rule: Rule, at: int, scope: EvaluationScope, offered: Choices) -> Iterator[EvaluationScope | Read]:
    if at == len(rule.parameters):
        yield scope
        return
    parameter = rule.parameters[at]
    values = list(elements(parameter.over, scope))
    if not values:
        reads = [part for part in parts_of(parameter.over) if isinstance(part, Read)]
        yield from reads[:1]
    for value in dict.fromkeys(values):
        if at not in offered or value in offered[at]:
            yield from _bindings(rule, at + 1, scope.bind(parameter.name, value), offered)
