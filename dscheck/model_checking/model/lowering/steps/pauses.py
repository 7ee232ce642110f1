"""Lowers the fault `pause`: a process takes no steps for a while, but keeps its state, its timers and its messages.

Every pause ends, so resuming is a fair step and not a fault. `silence` and `quiet` ignore pauses: they are defined
from the guards as they were before, and so count what a paused process is about to do.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from dscheck.model_checking.model.constraints import restricted_parameter
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import Bound, Read
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, conjunction, negation
from dscheck.model_checking.model.lowering.network.budgets import faults_left, is_left, spending
from dscheck.model_checking.model.lowering.steps.rules import self_parameter
from dscheck.model_checking.model.lowering.values.calls import paused_name
from dscheck.model_checking.model.system import Rule, Variable

_OWN_STEPS = frozenset({"action", "arrival", "quorum", "timeout"})


def _pausable(lowering: Lowering) -> Iterator[str]:
    return filter(lowering.configuration.may_pause, lowering.checked.processes)


def pause_variables(lowering: Lowering) -> list[Variable]:
    """Return the variables that record who is paused."""
    return [Variable(paused_name(name), (lowering.id_domain(name),), BOOL, "paused") for name in _pausable(lowering)]


def unless_paused(lowering: Lowering, rule: Rule) -> Rule:
    """Disable a step while its process is paused."""
    if rule.kind not in _OWN_STEPS or rule.process is None or not lowering.configuration.may_pause(rule.process):
        return rule
    paused = Read(paused_name(rule.process), (Bound("self", lowering.id_domain(rule.process)),), BOOL)
    parameters = tuple(restricted_parameter(parameter, negation(paused)) for parameter in rule.parameters)
    if rule.when is not None:
        is_running = conjunction(negation(paused), rule.when.is_running)
        rule = replace(rule, when=replace(rule.when, is_running=is_running))
    return replace(rule, parameters=parameters, guard=conjunction(negation(paused), rule.guard))


def with_pauses(lowering: Lowering, rules: Iterable[Rule]) -> list[Rule]:
    """Disable the steps of paused processes, and add the rules that pause and resume them."""
    result = [unless_paused(lowering, rule) for rule in rules]
    for process in _pausable(lowering):
        own = Bound("self", lowering.id_domain(process))
        paused = Read(paused_name(process), (own,), BOOL)
        parameters = (self_parameter(lowering, process),)
        runs = conjunction(lowering.is_honest(own), lowering.is_up(process, own), negation(paused))
        guard = conjunction(runs, is_left(lowering, f"pause {process}"), faults_left(lowering))
        body = (Write(paused.variable, (own,), TRUE), *spending(lowering, f"pause {process}", "faults in total"))
        result.append(Rule("pause", "pause", process, parameters, guard, body))
        result.append(Rule("resume", "resume", process, parameters, paused, (Write(paused.variable, (own,), FALSE),)))
    return result
