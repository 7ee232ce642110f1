"""Defines `silence`, `quiet` and the default `final`. These are global predicates that no process can observe."""

from dscheck.model_checking.model import domains
from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Invoke, Literal, Quantified
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    Lowering,
    conjunction,
    disjunction,
    enabled_somewhere,
    implication,
    negation,
)
from dscheck.model_checking.model.lowering.formulas.failure_conditions import true_or_failing
from dscheck.model_checking.model.lowering.network.persistent_messages import all_mailboxes
from dscheck.model_checking.model.lowering.network.sending import channel, channels, unreachable_for_ever
from dscheck.model_checking.model.lowering.steps.deliveries import deliverable, ends_of
from dscheck.model_checking.model.lowering.steps.rules import runs_somewhere
from dscheck.model_checking.model.system import Definition, Rule


def silence(lowering: Lowering, rules: list[Rule]) -> Definition:
    """Define `silence`: no message can be delivered, or discarded at a crashed process."""
    moving: list[Expression] = []
    for pair in channels(lowering):
        where = channel(lowering, pair, *ends_of(lowering, pair))
        takers = [_or_failing(lowering, rule.guard) for rule in rules if _takes_from(rule, pair)]
        # A message that no handler currently accepts does not break the silence.
        some = Quantified("exists", "message", deliverable(where), disjunction(*takers), BOOL)
        if not takers:
            continue
        inner = Quantified("exists", "sender", lowering.all_ids(pair[0]), some, BOOL)
        moving.append(Quantified("exists", "self", lowering.all_ids(pair[1]), inner, BOOL))
    for mail in all_mailboxes(lowering) if lowering.uses_quiescence else ():
        if mail.quorums and mail.kept.stored:  # Its delivery is not a step.
            lowering.approximate(f"a `{mail.kind}` that only joins a tally does not disturb `quiet` or `silence`")
    moving += [
        _or_failing(lowering, enabled_somewhere(rule))
        for rule in rules
        if (rule.handles_persistent or rule.kind == "quorum") and not rule.is_fault
    ]
    return Definition("silence", (), negation(disjunction(*moving)))


def _or_failing(lowering: Lowering, is_enabled: Expression) -> Expression:
    """Count a step whose guard fails as enabled. The failure belongs to that step, not to `silence` or `quiet`."""
    return true_or_failing(is_enabled, lowering.unordered) if lowering.uses_quiescence else is_enabled


def _takes_from(rule: Rule, pair: tuple[str, str]) -> bool:
    if rule.kind not in {"arrival", "discard"} or rule.is_fault or rule.handles_persistent or rule.process != pair[1]:
        return False
    sender = rule.parameters[1].domain
    return isinstance(sender, domains.Id) and sender.process == pair[0]


def quiet(lowering: Lowering, rules: list[Rule]) -> Definition:
    """Define `quiet`: there is silence, no timer runs at a process that is up, and no fair action is enabled."""
    disturbing = [*_running_timers(lowering)]
    disturbing += [
        _or_failing(lowering, enabled_somewhere(rule))
        for rule in rules
        if rule.kind == "action" and rule.fairness and not rule.is_fault
    ]
    return Definition("quiet", (), conjunction(Invoke("silence", (), BOOL), negation(disjunction(*disturbing))))


def _running_timers(lowering: Lowering) -> list[Expression]:
    return [
        runs_somewhere(lowering, name, timer)
        for name, info in lowering.checked.processes.items()
        for timer in info.timers
    ]


def default_final(lowering: Lowering) -> Expression:
    """Return the default `final`: no message is in flight to a process that is up, and no timer is running."""
    waiting: list[Expression] = []
    for pair in channels(lowering):
        sender = Bound("sender", lowering.id_domain(pair[0]))
        receiver = Bound("receiver", lowering.id_domain(pair[1]))
        length = Apply("length", (channel(lowering, pair, sender, receiver),), Int(0, 10**9))
        empty = Apply("==", (length, Literal(0, Int(0, 0))), BOOL)
        up = lowering.is_up(pair[1], receiver)
        inner = Quantified("forall", "sender", lowering.all_ids(pair[0]), implication(up, empty), BOOL)
        waiting.append(Quantified("forall", "receiver", lowering.all_ids(pair[1]), inner, BOOL))
    for mail in all_mailboxes(lowering):
        if mail.quorums and mail.held.stored:  # The state does not record whether a vote arrived before the cut.
            lowering.approximate(f"a state is final even if a `{mail.kind}` waits on a failed link to join a tally")
        ends = Bound("sender", lowering.id_domain(mail.pair[0])), Bound("receiver", lowering.id_domain(mail.pair[1]))
        due = mail.single.due.at(ends)
        expected = conjunction(lowering.is_up(mail.pair[1], ends[1]), negation(unreachable_for_ever(lowering, *ends)))
        done = implication(expected, Apply("==", (due, Literal(frozenset(), due.domain)), BOOL))
        inner = Quantified("forall", "sender", lowering.all_ids(mail.pair[0]), done, BOOL)
        waiting.append(Quantified("forall", "receiver", lowering.all_ids(mail.pair[1]), inner, BOOL))
    timers = disjunction(*_running_timers(lowering))
    return conjunction(*waiting, negation(timers) if timers != FALSE else conjunction())


def refuse_inexact_guards(lowering: Lowering) -> None:
    """Raise a `SpecError` if the check depends on when steps are enabled and some exact guard is too large."""
    if lowering.inexact_guards and lowering.needs_exact_guards:
        subject = "`silence` and `quiet`" if lowering.uses_quiescence else "durations and delays"
        message = f"{subject} need to know when this step is enabled, but its body is too complex"
        advice = "split it into several steps, or let full channels drop messages: `capacity 2 drop`"
        raise lowering.refuse("DS0505", message, lowering.inexact_guards[0], advice)
