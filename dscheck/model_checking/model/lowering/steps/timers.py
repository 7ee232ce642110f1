"""Lets a step that interrupts a timer discharge the fairness of its timeout.

Weak fairness sees only the states between steps. A timer that one step stops and starts again runs in all of them,
so without a discharge its timeout would be forced although the timer never runs out.

Which entry of an indexed timer a step interrupts is known only inside its body. So each entry has an *epoch*, a bit
that such a step flips, and an obligation for each of its values. Neither is continuously enabled if the flips go on.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import takewhile

from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.traversal import effects_in, has_probabilistic_choice
from dscheck.model_checking.model.effects import Effect, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import Apply, Expression, Read
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, conjunction, negation
from dscheck.model_checking.model.lowering.formulas.paths import always_runs, avoiding, reaching
from dscheck.model_checking.model.lowering.network.persistent_messages import marks_repetition
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.system import Obligation, Rule, Variable
from dscheck.model_checking.model.timer_entries import entry_set_by, is_running, is_start, setting, stopping_all

ODD_EPOCH = " in an odd epoch"  # Ends the group of the second obligation of an indexed timer.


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
    for timer, obligation in _of_single_timers(rules).items():
        result = [part for rule in result for part in parts_of(rule, timer, obligation)]
    return result


def with_restarts_postponing(lowering: Lowering, rules: Sequence[Rule]) -> list[Rule]:
    """Let `start` discharge the timeouts of the timers with a duration, since it does postpone them."""
    result = list(rules)
    for timer, obligation in _of_single_timers(rules).items():
        if tuple(timer.split(".")) in lowering.configuration.durations.timers:
            result = [part for rule in result for part in _discharging(rule, timer, TRUE, obligation)]
    return result


def with_starts_discharging(rules: Sequence[Rule], timers: Iterable[str]) -> list[Rule]:
    """Let `start` discharge the timeouts of these timers, as it would if it postponed their expiry."""
    obligations = _of_single_timers(rules)
    result = list(rules)
    for timer in timers:
        if timer in obligations:
            result = [part for rule in result for part in _restarting(rule, timer, obligations[timer])]
        else:
            result = [_flipping(rule, timer, on_every_start=True) for rule in result]
    return result


def epoch_name(timer: str) -> str:
    """Return the name of the variable with the entries of an indexed timer whose epoch is odd."""
    return f"{timer} epochs"


def with_epochs(lowering: Lowering, rules: Sequence[Rule]) -> list[Rule]:
    """Let the steps that interrupt an entry of an indexed timer release its timeout from fairness."""
    result = list(rules)
    for timer, obligation in timeout_obligations(rules).items():
        if epochs := lowering.variables.get(epoch_name(timer)):
            postpones = tuple(timer.split(".")) in lowering.configuration.durations.timers
            result = [
                _flipping(_by_epoch(rule, obligation.group, epochs), timer, on_every_start=postpones) for rule in result
            ]
    return result


def _of_single_timers(rules: Iterable[Rule]) -> dict[str, Obligation]:
    return {timer: obligation for timer, obligation in timeout_obligations(rules).items() if len(obligation.key) == 1}


def _by_epoch(rule: Rule, group: str, epochs: Variable) -> Rule:
    def parts(obligation: Obligation) -> Iterator[Obligation]:
        if obligation.group != group:
            yield obligation
            return
        is_odd = is_running(epochs, obligation.key)
        yield replace(obligation, condition=negation(is_odd))
        yield replace(obligation, group=group + ODD_EPOCH, condition=is_odd)

    return replace(rule, obligations=tuple(part for obligation in rule.obligations for part in parts(obligation)))


def _flipping(rule: Rule, timer: str, *, on_every_start: bool) -> Rule:
    """Flip the epoch of each entry that ran before the step and is started in it, or stopped and then started.

    The new bit is the opposite of that before the step, so two starts do not cancel out. A stopped entry has bit 0.
    """
    write = next((one for one in effects_in(rule.body) if isinstance(one, Write) and one.variable == timer), None)
    if write is None:
        return rule
    own, held = write.indices, write.value.domain
    running, epochs = (Variable(name, (), held) for name in (timer, epoch_name(timer)))
    ran, were_odd = (internal(f"{one.name} before, {on_every_start}!", held) for one in (running, epochs))

    def follow(effect: Effect) -> Effects | None:
        if not isinstance(effect, Write) or effect.variable != timer:
            return None
        entry = entry_set_by(effect)
        if entry is None:
            return stopping_all(epochs, own[0]), effect
        even, odd = (setting(epochs, entry, running=bit) for bit in (False, True))
        if not is_start(effect, timer):
            return even, effect
        did_run, was_odd = (Apply("in", (entry[1], before), BOOL) for before in (ran, were_odd))
        interrupts = did_run if on_every_start else conjunction(did_run, negation(is_running(running, entry)))
        return If(interrupts, (If(was_odd, (even,), (odd,)),), ()), effect

    # The first effect of a timed step lets time pass, and must stay first.
    kept = len(list(takewhile(lambda effect: write not in effects_in((effect,)), rule.body)))
    rest = LetIn(were_odd.name, Read(epochs.name, own, held), map_effects(rule.body[kept:], follow))
    return replace(rule, body=(*rule.body[:kept], LetIn(ran.name, Read(timer, own, held), (rest,))))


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
