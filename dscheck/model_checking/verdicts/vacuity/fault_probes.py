"""Searches for the faults that the counts of fired rules cannot show.

Most faults have a rule of their own, so the main search shows whether they occur. Four can be part of another step,
or be optimized away:

    loss, duplicate    of a persistent message, or of one that dead-message elimination has removed
    torn               a crash inside `on start`
    reset              a crash that discards messages

For each, a *probe* is a copy of the system that sets a flag where the fault occurs, and whose only invariant says
that the flag is never set. A violation of that invariant shows that the fault is used.
"""

from collections.abc import Mapping
from dataclasses import replace

from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.domains import Id
from dscheck.model_checking.model.effects import Effect, Effects, If, Note, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Read
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, negation
from dscheck.model_checking.model.lowering.steps.faults import TORN_START
from dscheck.model_checking.model.system import Property, Rule, System, Variable, up_name
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.results.verdict import Outcome

BUDGET_VARIABLES = {"loss": "losses left", "duplicate": "duplicates left"}
_FLAG = Read("the fault has occurred", (), BOOL)
_SET_FLAG = Write(_FLAG.variable, (), TRUE)
_MIN_STATES = 200_000  # A probe may visit this many states, or as many as the main search.


def with_unseen_faults(check: RunningCheck, exploration: Exploration) -> Exploration:
    """Record which of the four faults were found in no run, each with whether that is certain."""
    settings = check.plan.configuration
    # A constraint adds a rule at the end, which the counts still include.
    fired = (rule for rule, count in zip(check.system.rules, exploration.fired, strict=False) if count)
    seen = {"torn" if rule.torn else rule.kind for rule in fired}
    allowed = {"loss": settings.loss, "duplicate": settings.duplicate, "torn": settings.torn, "reset": settings.reset}
    unseen: dict[str, bool] = {}
    for fault, amount in allowed.items():
        if not amount or fault in seen:
            continue
        probe = probe_for(check.system, fault)
        lacks_crash = fault in {"torn", "reset"} and "crash" not in seen
        if lacks_crash or settings.total == 0 or not _can_set_flag(probe):
            unseen[fault] = True
            continue
        outcome = check.probe(probe, fault, max(_MIN_STATES, exploration.statistics.states)).outcomes[fault]
        if outcome is not Outcome.VIOLATED:
            unseen[fault] = outcome is Outcome.HOLDS
    return replace(exploration, unseen_faults=unseen)


def probe_for(system: System, fault: str) -> System:
    """Return the system with a single invariant, named after the fault, that its first occurrence violates."""
    roles = {variable.name: variable.role for variable in system.variables}

    def flagged(body: Effects, rule: Rule | None) -> Effects:
        if fault == "torn" and rule and rule.torn:
            return (*body, _SET_FLAG)
        is_crash = rule is not None and rule.kind == "crash"
        return map_effects(body, lambda effect: _with_flag(effect, fault, roles, is_crash=is_crash))

    return replace(
        system,
        variables=(*system.variables, Variable(_FLAG.variable, (), BOOL, "shared", ghost=True, hidden=True)),
        initial=(Write(_FLAG.variable, (), FALSE), *flagged(system.initial, None)),
        rules=tuple(replace(rule, body=flagged(rule.body, rule)) for rule in system.rules),
        properties=(Property(fault, "invariant", negation(_FLAG)),),
    )


def _with_flag(effect: Effect, fault: str, roles: Mapping[str, str], *, is_crash: bool) -> Effects | None:
    """Return an effect together with the setting of the flag, or None if it is not where the fault occurs."""
    match fault, effect:
        # A loss or a duplicate spends its budget.
        case _, Write(name, _, Apply("-")) if name == BUDGET_VARIABLES.get(fault):
            return (effect, _SET_FLAG)
        # `on start` takes the branch in which it is cut short.
        case "torn", If(Bound(name), then) as branch if name == TORN_START:
            return (replace(branch, then=(*then, _SET_FLAG)),)
        # A crash changes a channel.
        case "reset", Write(name, indices, value) if is_crash and roles[name] == "channel":
            changes_channel = Apply("!=", (Read(name, indices, value.domain), value), BOOL)
            return (If(changes_channel, (_SET_FLAG,), ()), effect)
        # A message is dropped because its receiver is down.
        case "reset", Note("dropped", _, _, receiver) if isinstance(receiver.domain, Id):
            is_up = Read(up_name(receiver.domain.process), (receiver,), BOOL)
            if is_up.variable in roles:
                return (effect, If(is_up, (), (_SET_FLAG,)))
    return None


def _can_set_flag(probe: System) -> bool:
    bodies = (probe.initial, *(rule.body for rule in probe.rules))
    return any(_SET_FLAG in effects_in(body) for body in bodies)
