"""Vacuity warnings for the faults in a check's settings that no execution contains.

There is one rule: every fault that the settings allow occurs in a complete search, or it gets a warning.
Rule counts miss a reset, the loss of a persistent message, a crash inside `on start`, and a fault on a dead message
that was eliminated. For those, a *probe* sets a flag where the fault occurs, and is searched with all its messages.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import NamedTuple

from dscheck.base.limits import SearchEnd
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model.analysis.rewriting import map_effects
from dscheck.model.analysis.traversal import effects_in
from dscheck.model.domains import Id
from dscheck.model.effects import Effect, Effects, If, Note, Write
from dscheck.model.expressions import Apply, Bound, Read
from dscheck.model.lowering.context import BOOL, FALSE, TRUE, negation
from dscheck.model.lowering.faults import TORN_START
from dscheck.model.plans import Plan
from dscheck.model.settings import Configuration
from dscheck.model.system import Property, Rule, System, Variable
from dscheck.results.verdict import Caution, Outcome
from dscheck.search.exploration import Exploration

_NOT_FAULTS = frozenset({"network.order", "network.capacity", "network.full", "network.delay"})
_IN_TOTAL = frozenset({"byzantine", "crash", "down", "cut", "loss", "duplicate", "pause"})
_NEEDS = {"recover": "crash", "torn": "crash", "reset": "crash", "down": "crash", "crash": "down", "heal": "cut"}
_OCCURRED = Read("the fault has occurred", (), BOOL)
_MARK = Write(_OCCURRED.variable, (), TRUE)
_BUDGETS = {"loss": "losses left", "duplicate": "duplicates left"}
_MIN_STATES = 200_000  # A probe may visit this many states, or as many as the main search.


class _Use(NamedTuple):
    """What a search has shown about one setting.

    Attributes:
        reason: the usual cause if it does not occur.
        is_excused: whether it cannot occur because a fault that it needs is switched off or gets a warning itself.
    """

    occurs: bool
    reason: str
    is_excused: bool = False


def unused_faults(checked: CheckedSpec, plan: Plan, system: System, exploration: Exploration) -> Iterator[Caution]:
    """Warn about each fault that a complete search never took, if the check expects everything to hold.

    A budget that the check disables on purpose, as `faults.crash = 0` disables recovery, gets no warning. One that
    the check asks for does, if a declared budget of 0 blocks it.
    """
    is_complete = exploration.end is SearchEnd.EXHAUSTED
    if not is_complete or not isinstance(plan.expectation, syntax.ExpectHolds):
        return
    allowed = {key: amount for key, amount in plan.configuration.shown().items() if amount != "0"}
    for key in allowed | ({"network.heal": ""} if plan.configuration.heal != 0 else {}):
        group, _, fault = key.partition(".")
        if group not in {"network", "faults"} or not fault or key in _NOT_FAULTS:
            continue
        use = _use_of(fault, checked, plan, system, exploration)
        blocker = _NEEDS.get(fault.partition(".")[0], "")
        is_limited = fault != "total" and (fault, plan.configuration.duplicate) != ("duplicate", None)
        if plan.configuration.total == 0 and is_limited:
            use, blocker = _Use(False, "faults.total is 0", is_excused=True), "total"
        if use.occurs or (use.is_excused and not _is_requested(fault, blocker, plan)):
            continue
        block = checked.network if group == "network" else checked.faults
        line = plan.line if block is None else system.source.line_of(block.span)
        is_certain = exploration.unseen_faults.get(fault, True)
        claim = f"{key} {'is never' if is_certain else 'may never be'} used"
        if system.starts_midway:  # The scenario may have spent the budget.
            yield Caution("remark", f"after the scenario, {claim}", line)
        else:
            reason = use.reason if is_certain else "a limit stopped the search for it"
            yield Caution("vacuity", f"{claim}: {reason}", line)


def _is_requested(fault: str, blocker: str, plan: Plan) -> bool:
    """Return whether the check asks for a fault, without also setting the budget that blocks it."""
    name, _, process = fault.partition(".")
    keys = (override.key[1:] for override in plan.overrides)
    named = {key[0] for key in keys if key and (not process or key[1:] in {(), (process,)})}
    return name in named and blocker not in named


def _use_of(fault: str, checked: CheckedSpec, plan: Plan, system: System, exploration: Exploration) -> _Use:
    """Look for a fault, such as `loss` or `crash.Node`, among the fired rules and the results of the probes."""
    fired = [rule for rule, count in zip(system.rules, exploration.fired, strict=True) if count]
    is_found = fault not in exploration.unseen_faults
    settings = plan.configuration
    name, _, process = fault.partition(".")
    kinds = {rule.kind for rule in fired if not process or rule.process == process}
    # Dead-message elimination removes messages before a fault can hit them, but it still counts their deliveries.
    # Byzantine messages are never in flight.
    traffic = [rule for rule in fired if rule.kind in {"arrival", "quorum", "discard"} and rule.fault_variant != "lie"]
    crashes = "crash" in kinds
    overridden = {override.key[1] for override in plan.overrides if len(override.key) > 1}
    no_crash = f"{process} has no crash budget"
    in_time = " before other faults use up faults.total" if traffic and settings.total else ""
    match name:
        case "loss":
            return _Use(is_found, f"no message is ever in flight{in_time}")
        case "duplicate" if settings.duplicate is None:
            return _Use(bool(traffic), "no message is ever delivered")
        case "duplicate":
            if settings.capacity is not None and traffic:
                return _Use(is_found, f"no channel ever has room for a copy{in_time}")
            return _Use(is_found, f"no message is ever in a channel{in_time}")
        case "cut":
            among = f" of {settings.cut_of}" if settings.cut_of else ""
            return _Use("cut" in kinds, f"no two processes{among} exchange messages, so there is no link to cut")
        case "heal":
            declared = {option.name.name for option in checked.network.options} if checked.network else set()
            return _Use("heal" in kinds, "no link can be cut", "cut" in declared | overridden and "cut" not in kinds)
        case "crash":
            reason = (
                f"faults.down.{process} is 0" if settings.down.get(process) == 0 else f"no {process} can ever crash"
            )
            return _Use(crashes, reason, process in settings.down)
        case "down":
            if settings.crash[process] != 0:
                return _Use(crashes, f"no {process} can ever crash")
            options = checked.faults.options if checked.faults else ()
            is_fixed = any(option.name.name == "crash" and option.amount == syntax.Number(0) for option in options)
            return _Use(crashes, no_crash, "down" not in overridden and ("crash" in overridden or not is_fixed))
        case "pause" | "pause_for":
            return _Use("pause" in kinds, f"no {process} can ever be paused", name == "pause_for")
        case "recover":
            return _Use("recover" in kinds, no_crash, process in settings.crash and not crashes)
        case "torn" | "reset" if not crashes:
            return _Use(False, "no process has a crash budget", bool(settings.crash))
        case "torn":
            return _Use(is_found, "no process takes a step while it can crash")
        case "reset":
            return _Use(is_found, "no crash ever discards a message")
        case "total":  # It only limits other budgets, and each of those has its own warning.
            limited = (settings.loss, settings.duplicate, settings.cut, settings.byzantine, settings.pause)
            is_used = any(limited) or any(budget != 0 for budget in settings.crash.values())
            blocks = (
                checked.network.options if checked.network else (),
                checked.faults.options if checked.faults else (),
            )
            declared = {option.name.name for block in blocks for option in block}
            reason = "it only limits other faults, and none has a budget"
            return _Use(is_used or not _IN_TOTAL.isdisjoint(overridden), reason, not _IN_TOTAL.isdisjoint(declared))
        case "byzantine":  # Staying silent is a fault too, so choosing the process is enough.
            return _Use(system.processes[process] > 0, f"there is no {process}")
        case _:
            return _Use(False, "it occurs in no run")


def with_unseen_faults(
    system: System, settings: Configuration, exploration: Exploration, search: Callable[[System, str, int], Exploration]
) -> Exploration:
    """Record which of loss, bounded duplication, torn steps and resets were found in no run.

    `search` explores at most the given number of states, with all messages, until the named property is violated.
    """
    # A constraint adds a rule at the end, which the counts still include.
    fired = (rule for rule, count in zip(system.rules, exploration.fired, strict=False) if count)
    seen = {"torn" if rule.torn else rule.kind for rule in fired}
    allowed = {"loss": settings.loss, "duplicate": settings.duplicate, "torn": settings.torn, "reset": settings.reset}
    unseen: dict[str, bool] = {}
    for fault in (fault for fault, amount in allowed.items() if amount and fault not in seen):
        probe = _probe(system, fault)
        has_place = any(_MARK in effects_in(body) for body in (probe.initial, *(rule.body for rule in probe.rules)))
        if not has_place or settings.total == 0 or (fault not in _BUDGETS and "crash" not in seen):
            unseen[fault] = True
            continue
        result = search(probe, fault, max(_MIN_STATES, exploration.statistics.states))
        if result.outcomes[fault] is not Outcome.VIOLATED:
            unseen[fault] = result.outcomes[fault] is Outcome.HOLDS
    return replace(exploration, unseen_faults=unseen)


def _probe(system: System, fault: str) -> System:
    """Return the system with a single invariant, named after the fault, that its first occurrence violates."""
    roles = {variable.name: variable.role for variable in system.variables}

    def marked(body: Effects, rule: Rule | None) -> Effects:
        def change(effect: Effect) -> Effects | None:
            match fault, effect:
                case _, Write(name, _, Apply("-")) if name == _BUDGETS.get(fault):
                    return (effect, _MARK)
                case "torn", If(Bound(name), then) as branch if name == TORN_START:
                    return (replace(branch, then=(*then, _MARK)),)
                case "reset", Write(name, indices, value) if rule and rule.kind == "crash" and roles[name] == "channel":
                    return (If(Apply("!=", (Read(name, indices, value.domain), value), BOOL), (_MARK,), ()), effect)
                case "reset", Note("dropped", _, _, receiver) if isinstance(receiver.domain, Id):
                    is_up = Read(f"up {receiver.domain.process}", (receiver,), BOOL)
                    return (effect, If(is_up, (), (_MARK,))) if is_up.variable in roles else None
            return None

        return (*body, _MARK) if fault == "torn" and rule and rule.torn else map_effects(body, change)

    return replace(
        system,
        variables=(*system.variables, Variable(_OCCURRED.variable, (), BOOL, "shared", ghost=True, hidden=True)),
        initial=(Write(_OCCURRED.variable, (), FALSE), *marked(system.initial, None)),
        rules=tuple(replace(rule, body=marked(rule.body, rule)) for rule in system.rules),
        properties=(Property(fault, "invariant", negation(_OCCURRED)),),
    )
