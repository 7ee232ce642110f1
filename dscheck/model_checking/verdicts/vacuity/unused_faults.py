"""Doubts about the faults in a check's settings that no execution contains.

Every fault that the settings allow occurs in a complete search, or it gets a doubt, unless it is excused.
Rule counts miss a reset, the loss of a persistent message, a crash inside `on start`, and a fault on a dead message
that was eliminated. For those, a *probe* sets a flag where the fault occurs, and is searched with all its messages.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from dscheck.base.fault_kinds import FAULTS
from dscheck.base.limits import SearchEnd
from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.domains import Id
from dscheck.model_checking.model.effects import Effect, Effects, If, Note, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Read
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, negation
from dscheck.model_checking.model.lowering.steps.faults import TORN_START
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.system import Property, Rule, System, Variable, up_name
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.verdicts.expectations import is_vacuity_due
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.vacuity.switches import Switches
from dscheck.results.spec_doubts import SpecDoubt
from dscheck.results.verdict import Caution, Outcome, doubt

_NOT_FAULTS = frozenset({"network.order", "network.capacity", "network.full", "network.on_cut", "network.delay"})
_IN_TOTAL = frozenset({"down", *(name for name, kind in FAULTS.items() if kind.counts_in_total)})
_OCCURRED = Read("the fault has occurred", (), BOOL)
_MARK = Write(_OCCURRED.variable, (), TRUE)
_BUDGETS = {"loss": "losses left", "duplicate": "duplicates left"}
_MIN_STATES = 200_000  # A probe may visit this many states, or as many as the main search.


class _Fault(NamedTuple):
    """How a search shows that a fault occurs.

    Attributes:
        evidence: The kind of rule that must fire, or None if a probe decides.
        prerequisite: The setting whose budget of 0 can block it.
        reason: The usual cause if it does not occur.
    """

    evidence: str | None
    prerequisite: str
    reason: str


_SETTINGS = {
    **{
        name: _Fault(None if name in _BUDGETS else kind.rule_kind, kind.prerequisite, kind.why_unused)
        for name, kind in FAULTS.items()
    },
    # These settings only modify other faults.
    "pause_for": _Fault("pause", "", FAULTS["pause"].why_unused),
    "torn": _Fault(None, "crash", "no process takes a step while it can crash"),
    "reset": _Fault(None, "crash", "no crash ever discards a message"),
    "total": _Fault("", "", "it only limits other faults, and none has a budget"),
}
_ANY_OTHER = _Fault("", "", "it occurs in no run")


def unused_faults(checked: CheckedSpec, plan: Plan, system: System, exploration: Exploration) -> Iterator[Caution]:
    """Warn about each fault that a complete search never took, unless it has found the expected violation.

    A budget that the check disables on purpose, as `faults.crash = 0` disables recovery, gets no warning. One that
    the check asks for does, if a declared budget of 0 blocks it.
    """
    is_complete = exploration.end is SearchEnd.EXHAUSTED
    if not is_complete or not is_vacuity_due(plan.expectation, exploration):
        return
    allowed = {key: amount for key, amount in plan.configuration.shown().items() if amount != "0"}
    fired = [rule for rule, count in zip(system.rules, exploration.fired, strict=True) if count]
    for key in allowed | ({"network.heal": ""} if plan.configuration.heal != 0 else {}):
        group, _, fault = key.partition(".")
        if group not in {"network", "faults"} or not fault or key in _NOT_FAULTS:
            continue
        name, _, process = fault.partition(".")
        setting = _Setting(checked, plan, system, fired, name, process, fault not in exploration.unseen_faults)
        affected = plan.configuration.cut_of if name in {"cut", "heal"} else process
        if affected and system.processes.get(affected) == 0:
            continue  # The constants leave nobody whom it could affect.
        is_limited = fault != "total" and (fault, plan.configuration.duplicate) != ("duplicate", None)
        if plan.configuration.total == 0 and is_limited:
            reason, blocker = "faults.total is 0", "total"
        elif setting.occurs() or (group == "network" and Switches(system).stop_all_messages()):
            continue
        else:
            reason, blocker = setting.reason(), setting.fault.prerequisite
        if (blocker == "total" or setting.is_excused()) and not _is_requested(fault, blocker, plan):
            continue
        block = checked.network if group == "network" else checked.faults
        line = plan.line if block is None else system.source.line_of(block.span)
        is_certain = exploration.unseen_faults.get(fault, True)
        claim = f"{key} {'is never used' if is_certain else 'may never be used'}"
        if system.starts_midway:  # The scenario may have spent the budget.
            yield Caution("remark", f"after the scenario, {claim}", line)
        elif is_certain:
            found = doubt(SpecDoubt.UNUSED_FAULT, f"{claim}: {reason}", line, _remedy(key))
            yield replace(found, setting=key, why_unused=reason)
        else:
            yield Caution("vacuity", f"{claim}: a limit stopped the search for it", line)


def _remedy(key: str) -> str:
    off = "false" if key.split(".")[1] in {"torn", "reset"} else "0"
    return f"add what the fault needs, or if it is not meant to happen, delete it or set `{key} = {off}` in the check"


def _is_requested(fault: str, blocker: str, plan: Plan) -> bool:
    """Return whether the check asks for a fault, without also setting the budget that blocks it."""
    name, _, process = fault.partition(".")
    keys = (override.key[1:] for override in plan.overrides)
    named = {key[0] for key in keys if key and (not process or key[1:] in {(), (process,)})}
    return name in named and blocker not in named


@record
class _Setting:
    """One fault that a check allows, such as `loss` or `crash.Node`, with what the search has shown.

    Attributes:
        fired: The rules that the search took.
        is_found: False if a probe did not find the fault.
    """

    checked: CheckedSpec
    plan: Plan
    system: System
    fired: list[Rule]
    name: str
    process: str
    is_found: bool

    @property
    def fault(self) -> _Fault:
        return _SETTINGS.get(self.name, _ANY_OTHER)

    def occurs(self) -> bool:
        settings = self.plan.configuration
        match self.name:
            case "duplicate" if settings.duplicate is None:
                return self._has_traffic()
            case "torn" | "reset" if not self._has_fired("crash"):
                return False
            case "total":  # It only limits other budgets, and each of those has its own warning.
                is_used = bool(settings.counted_network_faults() or settings.faulty_sets())
                return is_used or not _IN_TOTAL.isdisjoint(self._overridden())
            case "byzantine":  # Staying silent is a fault too, so choosing the process is enough.
                return self.system.processes[self.process] > 0
        return self.is_found if self.fault.evidence is None else self._has_fired(self.fault.evidence)

    def reason(self) -> str:
        """Return why the fault does not occur: the usual cause, unless the settings show a more exact one."""
        settings, process, text = self.plan.configuration, self.process, self.fault.reason
        match self.name:
            case "duplicate" if settings.duplicate is None:
                text = "no message is ever delivered"
            case "duplicate" if settings.capacity is not None and self._has_traffic():
                text = "no channel ever has room for a copy{in_time}"
            case "crash" if settings.down.get(process) == 0:
                text = "faults.down.{process} is 0"
            case "down" if settings.crash[process] == 0:
                text = "{process} has no crash budget"
            case "torn" | "reset" if not self._has_fired("crash"):
                text = "no process has a crash budget"
        in_time = " before other faults use up faults.total" if self._has_traffic() and settings.total else ""
        return text.format(process=process, in_time=in_time, among=f" of {settings.cut_of}" if settings.cut_of else "")

    def is_excused(self) -> bool:
        """Return whether a fault that this one needs is switched off on purpose, or gets a warning itself."""
        settings, overridden = self.plan.configuration, self._overridden()
        blocks = (self.checked.network, self.checked.faults)
        declared = {option.key for block in blocks if block for option in block.options}
        match self.name:
            case "heal":
                return "cut" in declared | overridden and not self._has_fired("cut")
            case "crash":
                return self.process in settings.down
            case "down" if settings.crash[self.process] == 0:
                options = self.checked.faults.options if self.checked.faults else ()
                is_fixed = any(option.name.name == "crash" and option.amount == syntax.Number(0) for option in options)
                return "down" not in overridden and ("crash" in overridden or not is_fixed)
            case "recover":
                return self.process in settings.crash and not self._has_fired("crash")
            case "torn" | "reset":
                return bool(settings.crash) and not self._has_fired("crash")
            case "total":
                return not _IN_TOTAL.isdisjoint(declared)
        return self.name == "pause_for"

    def _has_fired(self, kind: str) -> bool:
        return any(rule.kind == kind and self.process in ("", rule.process) for rule in self.fired)

    def _has_traffic(self) -> bool:
        # Dead-message elimination removes messages before a fault can hit them, but it still counts their deliveries.
        # Byzantine messages are never in flight.
        return any(rule.kind in {"arrival", "quorum", "discard"} and rule.fault_variant != "lie" for rule in self.fired)

    def _overridden(self) -> set[str]:
        return {override.key[1] for override in self.plan.overrides if len(override.key) > 1}


def with_unseen_faults(check: RunningCheck, exploration: Exploration) -> Exploration:
    """Record which of loss, bounded duplication, torn steps and resets were found in no run."""
    system, settings = check.system, check.plan.configuration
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
        result = check.probe(probe, fault, max(_MIN_STATES, exploration.statistics.states))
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
                    is_up = Read(up_name(receiver.domain.process), (receiver,), BOOL)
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
