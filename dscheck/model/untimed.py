"""The system against which recorded runs are validated: it ignores time, but allows all that the timed system does.

`timed = false` alone would not. There a timer runs until its timeout is handled, whereas with time it can expire and
wait, so that other steps see it stopped. Such a timer gets a step `expiry` that can happen at any moment. Pauses and
waiting messages need nothing, since without time any step may be late.
"""

from dataclasses import replace

from dscheck.language.checked import CheckedSpec
from dscheck.model.analysis.rewriting import map_effects
from dscheck.model.effects import Effect, Effects, ForEach, Write
from dscheck.model.expressions import Bound, Read
from dscheck.model.lower import lower
from dscheck.model.lowering.context import BOOL, FALSE, TRUE
from dscheck.model.lowering.real_time import also_when_expired
from dscheck.model.settings import Configuration
from dscheck.model.system import Rule, System, Variable


def lower_without_time(checked: CheckedSpec, configuration: Configuration) -> System:
    """Lower a spec without its durations, delays, pauses and `within` properties.

    Raises:
        SpecError: The spec is invalid under this configuration.
    """
    durations = configuration.durations
    if not (durations.is_timed or configuration.pause):
        return lower(checked, configuration, for_traces=True)
    only = configuration.only
    if durations.within:
        only = frozenset(checked.properties if only is None else only).difference(durations.within)
    untimed = replace(configuration, durations=durations.without_bounds(), pause={}, only=only)
    system = lower(checked, untimed, for_traces=True)
    timers_only = replace(durations, delay=None)  # This and the omitted properties could be refused with time.
    timed = lower(checked, replace(configuration, durations=timers_only, only=frozenset(), assumptions=frozenset()))
    for rule in timed.rules:
        if rule.kind == "expiry":
            system = _with_expiry(system, rule)
    return replace(system, settings=configuration.shown())


def _with_expiry(system: System, expiry: Rule) -> System:
    """Let the timer of a timed `expiry` rule expire at any moment before its timeout is handled."""
    (owner,) = expiry.parameters
    own = Bound(owner.name, owner.domain)
    timer = system.variable(f"{expiry.process}.{expiry.about}")
    flag = Variable(f"{timer.name} expired", timer.indices, BOOL, "time", hidden=True)

    def cancelling(effect: Effect) -> Effects | None:
        is_set = isinstance(effect, Write) and effect.variable == timer.name
        return (effect, Write(flag.name, (own,), FALSE)) if is_set else None

    def changed(rule: Rule) -> Rule:
        is_handler = (rule.kind, rule.process, rule.about) == ("timeout", expiry.process, expiry.about)
        guard = also_when_expired(rule, Read(flag.name, (own,), BOOL)) if is_handler else rule.guard
        return replace(rule, guard=guard, body=map_effects(rule.body, cancelling))

    body = Write(timer.name, (own,), FALSE), Write(flag.name, (own,), TRUE)
    expires = replace(expiry, guard=Read(timer.name, (own,), BOOL), body=body, obligations=())
    return replace(
        system,
        variables=(*system.variables, flag),
        initial=(ForEach(own.name, owner.over, (Write(flag.name, (own,), FALSE),)), *system.initial),
        rules=(*map(changed, system.rules), expires),
    )
