"""Whether any event can depend on time. If only starts and kills are declared, hidden steps keep every deadline.

The analysis is syntactic. It follows the variables that timeouts and deliveries write to the events that read them.
"""

from collections.abc import Collection, Sequence

from dscheck.conformance.candidates import kinds_sent
from dscheck.conformance.constraints import RecordedStep
from dscheck.conformance.endings.recordable import Recordable
from dscheck.conformance.moves import Moves
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.durations import Durations
from dscheck.model_checking.model.system import Rule, System

_TIMED_KINDS = ("timeout", "arrival", "quorum")


def is_time_observable(
    moves: Moves, recordable: Recordable, steps: Collection[RecordedStep], durations: Durations
) -> bool:
    """Return whether an event can record or depend on a timeout, a delivery, the length of a pause or a `within`."""
    system = moves.steps.system
    timed = {at: rule for at, rule in enumerate(system.rules) if rule.kind in _TIMED_KINDS and not rule.is_fault}
    named = recordable.declared_rules.union(*{step.rules for step in steps if not step.observes})
    if any(at in named or at not in moves.hidden for at in timed):
        return True
    logged = [system.rules[at] for at in named]
    if any(rule.kind == "resume" and rule.process in durations.pauses for rule in logged):
        return True
    sent = kinds_sent(system)
    if any((rule.process, kind) in recordable.declared.sends for at, rule in timed.items() for kind in sent[at]):
        return True
    actions = [rule for rule in logged if not rule.is_fault]
    if _may_answer_within(system, actions, durations):
        return True
    observed = _observed_variables(moves, recordable, steps, actions)
    return not observed.isdisjoint(_affected_variables(system, timed.values()))


def _may_answer_within(system: System, actions: Sequence[Rule], durations: Durations) -> bool:
    limited = (one for one in system.properties if one.name in durations.within)
    awaited = read_by(system, tuple(instance.right for one in limited for instance in one.instances))
    return any(awaited & written_by(action.body) for action in actions)


def _observed_variables(
    moves: Moves, recordable: Recordable, steps: Collection[RecordedStep], actions: Sequence[Rule]
) -> frozenset[str]:
    """Return the variables that events record, and those that logged actions read."""
    slots = {value.slot for step in steps for value in (*step.first.before, *step.first.after)}
    slots.update(*recordable.declared_slots.values())
    read = read_by(moves.steps.system, tuple((rule.guard, rule.parameters, rule.body) for rule in actions))
    return read | {moves.matcher.layout.slots[slot][0].name for slot in slots}


def _affected_variables(system: System, sources: Collection[Rule]) -> set[str]:
    """Return the variables that some rules write, directly or by way of other rules."""
    channels = {variable.name for variable in system.variables if variable.role == "channel"}  # Each send reads one.
    rules = (rule for rule in system.rules if not rule.is_fault)
    flows = [(read_by(system, (rule.guard, rule.parameters, rule.body)), written_by(rule.body)) for rule in rules]
    affected: set[str] = set()
    written = {name for rule in sources for name in written_by(rule.body)}
    while added := written - channels - affected:
        affected |= added
        written = {name for reads, writes in flows if reads & added for name in writes}
    return affected
