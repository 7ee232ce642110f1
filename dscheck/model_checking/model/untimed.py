"""The system for recorded runs and for proofs without time: it ignores time, but allows all that the timed one does.

`timed = false` alone would not. There a timer runs until its timeout is handled, whereas with time it can expire and
wait, so that other steps see it stopped. Such a timer gets a step `expiry` that needs no time to pass. Pauses and
waiting messages need nothing, since without time any step may be late. Pauses stay only for a run that records them.
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.always_invariants import with_always_as_invariants
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.durations import refuse_physical_clocks
from dscheck.model_checking.model.effects import Effect, Effects, Write
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.lowering.context import Lowering, conjunction, disjunction, negation
from dscheck.model_checking.model.lowering.formulas.failure_conditions import true_or_failing
from dscheck.model_checking.model.lowering.timed.real_time import also_when_expired, for_entry
from dscheck.model_checking.model.quorum_handlers import refuse_tallies
from dscheck.model_checking.model.settings import Configuration
from dscheck.model_checking.model.system import Rule, System, Variable
from dscheck.model_checking.model.timer_entries import entry_of, entry_set_by, is_running, setting, stopping_all


def lower_without_time(
    checked: CheckedSpec, configuration: Configuration, *, keeps_pauses: bool = False, notes_time: bool = False
) -> System:
    """Lower a spec without its durations, delays and `within` properties, and without pauses unless it `keeps_pauses`.

    With `notes_time`, the caller can add time again: each `start` reports its duration, pauses stay, and a `within`
    property stays without its deadline. Only a relaxation may have clocks or ordinary votes.

    Raises:
        SpecError: The spec is invalid under this configuration.
    """
    checked = with_always_as_invariants(checked)
    durations = configuration.durations
    for_traces = configuration.relaxation is None
    if for_traces:
        refuse_physical_clocks(checked, "a recorded trace cannot be compared with a spec")
        refuse_tallies(checked, configuration, "a recorded trace cannot be compared with a spec")
    if not (durations.is_timed or configuration.pause):
        return lower(checked, configuration, for_traces=for_traces)
    only = configuration.only
    keeps_pauses |= notes_time
    if notes_time:
        checked = _without_deadlines(checked)
    elif durations.within:
        only = frozenset(checked.properties if only is None else only).difference(durations.within)
    pause = configuration.pause if keeps_pauses else {}
    evaluates_durations = notes_time or not for_traces  # A proof must have their run-time errors.
    unbounded = replace(
        durations.without_bounds(), noted=(durations.noted or durations) if evaluates_durations else None
    )
    untimed = replace(configuration, durations=unbounded, pause=pause, only=only)
    timers_only = replace(durations, delay=None)  # This and the omitted properties could be refused with time.
    timed = lower(checked, replace(configuration, durations=timers_only, only=frozenset(), assumptions=frozenset()))
    expiries = {f"{rule.process}.{rule.about}": rule for rule in timed.rules if rule.kind == "expiry"}
    flags = {
        name: Variable(
            f"{name} expired", timed.variable(name).indices, timed.variable(name).domain, "time", hidden=True
        )
        for name in expiries
    }
    system = lower(checked, untimed, for_traces=for_traces, expired=flags)
    unordered = Lowering(checked, untimed).unordered
    for name, rule in expiries.items():
        may_pause = not keeps_pauses and configuration.may_pause(name.partition(".")[0])
        system = _with_expiry(system, rule, flags[name], unordered, may_pause=may_pause)
    return replace(system, settings=configuration.shown())


def _without_deadlines(checked: CheckedSpec) -> CheckedSpec:
    properties = {
        name: replace(item, within=None) if isinstance(item, syntax.Progress) else item
        for name, item in checked.properties.items()
    }
    return replace(checked, properties=properties)


def _with_expiry(system: System, expiry: Rule, flag: Variable, unordered: frozenset[str], *, may_pause: bool) -> System:
    """Let the timer of a timed `expiry` rule expire whenever no handler accepts it, or its process may be paused."""
    entry = entry_of(expiry)
    timer = system.variable(f"{expiry.process}.{expiry.about}")

    def is_handler(rule: Rule) -> bool:
        return (rule.kind, rule.process, rule.about) == ("timeout", expiry.process, expiry.about)

    def cancelling(effect: Effect) -> Effects | None:
        if not isinstance(effect, Write) or effect.variable != timer.name:
            return None
        changed = entry_set_by(effect)
        return effect, stopping_all(flag, entry[0]) if changed is None else setting(flag, changed, running=False)

    def cleared(effect: Effect) -> Effects | None:
        """The flag of an indexed timer is a set, so it starts empty and not false."""
        if isinstance(effect, Write) and effect.variable == flag.name:
            return (stopping_all(flag, effect.indices[0]),)
        return None

    def changed(rule: Rule) -> Rule:
        guard = also_when_expired(rule, timer, is_running(flag, entry_of(rule))) if is_handler(rule) else rule.guard
        return replace(rule, guard=guard, body=map_effects(rule.body, cancelling))

    body = setting(timer, entry, running=False), setting(flag, entry, running=True)
    handlers = () if may_pause else (rule for rule in system.rules if is_handler(rule) and not rule.is_fault)
    is_handled = disjunction(*(for_entry(rule, entry, true_or_failing(rule.guard, unordered)) for rule in handlers))
    guard = conjunction(is_running(timer, entry), negation(is_handled))
    expires = replace(expiry, guard=guard, body=body, obligations=())
    pauses = (f"{expiry.process} may pause any number of times",) if may_pause else ()
    return replace(
        system,
        initial=map_effects(system.initial, cleared),
        assumptions=tuple(dict.fromkeys((*system.assumptions, *pauses))),
        rules=(*map(changed, system.rules), expires),
    )
