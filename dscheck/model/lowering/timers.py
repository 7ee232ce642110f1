"""Lets a step that interrupts a timer discharge the fairness of its timeout.

Weak fairness sees only the states between steps. A timer that one step stops and starts again runs in all of them,
so without a discharge its timeout would be forced although the timer never runs out.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from dscheck.model.analysis.traversal import effects_in, has_probabilistic_choice
from dscheck.model.effects import Effect, Effects, ForEach, If, Write
from dscheck.model.expressions import Expression
from dscheck.model.lowering.context import FALSE, TRUE, Lowering
from dscheck.model.lowering.paths import always_runs, avoiding, reaching
from dscheck.model.lowering.persistent_messages import marks_repetition
from dscheck.model.system import Obligation, Rule


def timeout_obligations(rules: Iterable[Rule]) -> dict[str, Obligation]:
    """Return the fairness obligation of each timer that has a timeout handler, by the name of its variable."""
    timeouts = (rule for rule in rules if rule.kind == "timeout" and not rule.torn)
    return {f"{rule.process}.{rule.about}": rule.obligations[0] for rule in timeouts}


def with_stops_discharging(lowering: Lowering, rules: Sequence[Rule]) -> list[Rule]:
    """Let `stop` discharge a timeout in the steps that can start the timer again."""

    def parts_of(rule: Rule, timer: str, obligation: Obligation) -> list[Rule]:
        parts = list(_discharging(rule, timer, FALSE, obligation)) if _may_restart(rule, timer) else [rule]
        if len(parts) == 1 or not (lowering.checks_probabilities and has_probabilistic_choice(rule.body)):
            return parts
        # A distribution cannot be split between rules. Discharging on all its paths only adds fair executions.
        lowering.approximate(f"`{rule.name}` of {rule.process} always counts as stopping {timer}, since it may do so")
        return [replace(parts[-1], body=rule.body)]

    result = list(rules)
    for timer, obligation in timeout_obligations(rules).items():
        result = [part for rule in result for part in parts_of(rule, timer, obligation)]
    return result


def with_restarts_postponing(lowering: Lowering, rules: Sequence[Rule]) -> list[Rule]:
    """Let `start` discharge the timeouts of the timers with a duration, since it does postpone them."""
    result = list(rules)
    for timer, obligation in timeout_obligations(rules).items():
        if tuple(timer.split(".")) in lowering.configuration.durations.timers:
            result = [part for rule in result for part in _discharging(rule, timer, TRUE, obligation)]
    return result


def with_starts_discharging(rules: Sequence[Rule], timers: Iterable[str]) -> list[Rule]:
    """Let `start` discharge the timeouts of these timers, as it would if it postponed their expiry."""
    obligations = timeout_obligations(rules)
    result = list(rules)
    for timer in timers:
        result = [part for rule in result for part in _restarting(rule, timer, obligations[timer])]
    return result


def _restarting(rule: Rule, timer: str, obligation: Obligation) -> list[Rule]:
    """Let the paths that start the timer discharge its obligation, unless they could recur without a cause."""
    if rule.fault_variant != "repeat":
        return list(_discharging(rule, timer, TRUE, obligation))

    # A restart changes no state, but must mark the redelivery all the same. Otherwise nothing keeps it from recurring.
    def always_marking(effect: Effect) -> Effects:
        if isinstance(effect, If) and any(map(marks_repetition, effects_in(effect.then))):
            return effect.then
        return (effect,)

    marked = replace(rule, body=tuple(part for effect in rule.body for part in always_marking(effect)))
    restarts = (part for part in _discharging(marked, timer, TRUE, obligation) if part.obligations != rule.obligations)
    return [rule, *restarts]


def _sets(timer: str, value: Expression, effect: Effect) -> bool:
    return isinstance(effect, Write) and effect.variable == timer and effect.value == value


def _may_restart(rule: Rule, timer: str) -> bool:
    """Return whether a `start` can follow a `stop`. Otherwise the next state shows that the timer was stopped."""
    is_stopped = False
    for effect in effects_in(rule.body):
        if is_stopped and _sets(timer, TRUE, effect):
            return True
        # A later iteration follows every statement of a loop.
        nested = effects_in(effect.body) if isinstance(effect, ForEach) else (effect,)
        is_stopped = is_stopped or any(_sets(timer, FALSE, inner) for inner in nested)
    return False


def _discharging(rule: Rule, timer: str, value: Expression, obligation: Obligation) -> Iterator[Rule]:
    """Split off the paths that assign `value` to the timer, and let them discharge its obligation."""
    is_target = partial(_sets, timer, value)
    is_discharged = any(own.group == obligation.group for own in rule.obligations)
    # A crashed process has no running timer, before its recovery and after a torn step.
    if is_discharged or rule.torn or rule.kind == "recover" or not any(map(is_target, effects_in(rule.body))):
        yield rule
        return
    discharging = replace(rule, obligations=(*rule.obligations, replace(obligation, enables=False)))
    if always_runs(rule.body, is_target):
        yield discharging
        return
    yield replace(rule, body=avoiding(rule.body, is_target))
    yield replace(discharging, body=reaching(rule.body, is_target))
