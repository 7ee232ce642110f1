"""Lowers `enabled(p.action)` to a definition that tests the action's guard."""

from collections.abc import Iterator, Sequence

from dscheck.base.source import Span
from dscheck.model_checking.model.domains import Domain
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Invoke, Quantified
from dscheck.model_checking.model.lowering.context import BOOL, Lowering, conjunction
from dscheck.model_checking.model.lowering.formulas.failure_conditions import true_or_failing
from dscheck.model_checking.model.lowering.scope import fresh_name, internal
from dscheck.model_checking.model.range_checks import unified
from dscheck.model_checking.model.system import Definition, Rule


def is_enabled(lowering: Lowering, action: tuple[str, str], arguments: Sequence[Expression], span: Span) -> Expression:
    """Return the formula that a process can take an action. The action need not have been lowered yet.

    Args:
        lowering: The lowering, which notes the call for `enabled_definitions`.
        action: The process set and the name of the action.
        arguments: The process, followed either by a value for each parameter or by none, which allows any values.
        span: The location of the call.
    """
    key = action, tuple(value.domain for value in arguments[1:])
    if key not in lowering.enabled:
        lowering.enabled[key] = fresh_name(f"enabled {'.'.join(action)}", set(lowering.enabled.values()))
    return Invoke(lowering.enabled[key], tuple(arguments), BOOL, span)


def enabled_definitions(lowering: Lowering, actions: Sequence[Rule]) -> Iterator[Definition]:
    """Yield the definitions that `is_enabled` has invoked. As for fairness, a step that fails counts as enabled.

    Raises:
        SpecError: The exact guard of an action is too large.
    """
    rules = {(rule.process, rule.name): rule for rule in actions}
    for (action, domains), name in lowering.enabled.items():
        yield _definition(lowering, name, rules[action], domains)


def _definition(lowering: Lowering, name: str, rule: Rule, domains: Sequence[Domain]) -> Definition:
    if rule.span in lowering.inexact_guards:
        message = f"`enabled` needs to know when `{rule.name}` is enabled, but its body is too complex"
        advice = "split it into several steps, or let full channels drop messages: `capacity 2 drop`"
        raise lowering.refuse("DS0505", message, rule.span, advice)
    own, *parameters = rule.parameters
    given = [internal(parameter.name, domain) for parameter, domain in zip(parameters, domains, strict=False)]
    body = rule.guard
    for place, parameter in reversed(list(enumerate(parameters))):
        if given:
            body = conjunction(
                Apply("==", unified((Bound(parameter.name, parameter.domain), given[place])), BOOL), body
            )
        body = Quantified("exists", parameter.name, parameter.over, body, BOOL)
    signature = ((own.name, own.domain), *((bound.name, bound.domain) for bound in given))
    return Definition(name, signature, true_or_failing(body, lowering.unordered))
