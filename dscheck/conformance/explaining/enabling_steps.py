"""Explains a false guard by an unlogged step that would make it true, as `enter` does for the guard of `leave`."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from dscheck.model_checking.engines.recordable_steps import Process
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.analysis.traversal import conjuncts
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.model.system import Rule
from dscheck.model_checking.semantics.evaluate import EvaluationScope, StepFailed, evaluate
from dscheck.model_checking.semantics.step import rule_transitions

_MAX_BINDINGS = 100

Condition = tuple[Expression, EvaluationScope]


def disabled_enabler(unmet: Condition, process: Process, unlogged: Collection[int]) -> tuple[Rule, Condition] | None:
    """Return the step of a process that is closest to establishing a condition, and the false part of its guard.

    Only the `unlogged` rules are tried. Return None if none would establish it, or if one that would is enabled.
    """
    candidates = []
    with suppress(StepFailed):
        for rule, scope in _enablers(unmet, process, unlogged):
            parts = enumerate(conjuncts(rule.guard))
            passed, false = next(((at, part) for at, part in parts if not evaluate(part, scope)), (0, None))
            if false is None:
                return None
            candidates.append((passed, (rule, (false, scope))))
    return max(candidates, key=lambda one: one[0])[1] if candidates else None


def _enablers(unmet: Condition, process: Process, rules: Collection[int]) -> Iterator[tuple[Rule, EvaluationScope]]:
    """Yield the actions and timeouts, with their arguments, that would establish a condition if they had no guard."""
    condition, scope = unmet
    system = scope.system
    read = read_by(system, condition)
    for at in sorted(rules):
        rule = system.rules[at]
        is_own = rule.process == process[0] and rule.kind in ("action", "timeout") and not rule.torn
        if not is_own or read.isdisjoint(written_by(rule.body)):
            continue
        unguarded = replace(system, rules=(replace(rule, guard=TRUE),))
        for step in islice(rule_transitions(unguarded, 0, scope.state, scope.layout, (process[1],)), _MAX_BINDINGS):
            if step.successor is not None and evaluate(condition, scope.at(step.successor)):
                arguments = {one.name: one.value for one in step.bindings[: len(rule.parameters)]}
                yield rule, replace(scope, bindings=arguments)
