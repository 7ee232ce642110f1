"""Dead-message elimination for persistent (`kept`) messages, such as the votes of a finished round.

A delivery does not consume such a message, so old votes keep states apart that behave alike:

    on QUORUM Vote(r) when r == round: …              and `round` never decreases

    state      round = 1    votes held: Vote(0) from A, Vote(1) from B
    reduced    round = 1    votes held: Vote(1) from B

This module says from which variables such a vote may be removed. `dead_guesses` then finds the condition, here
`r < round`, and `message_removal` removes the votes.

The variables for one kind of message form a *mailbox*. One set holds all messages that were sent. If the check asks
about deadlock, `quiet` or liveness, another holds those that are *due*: sent, and not delivered since. Further sets
serve failed links and fairness; see `lowering/network/persistent_messages.py`. A message is dead in one of two ways.

**It is refused**: the guard of every handler is false without failing, whatever the mailbox holds. For a quorum, that
means the guard for the vote's common fields, with any senders. Removing a message that stays refused changes no step,
count or fairness obligation, so even liveness is preserved. To see that, consider all that reads a mailbox:

- A handler has no step with the message, with or without the removal. `silence` and `quiet` evaluate the same guards.
- The message may stay in some of the sets. Sends, crashes, cuts and heals treat each message separately, and never
  compute those sets from the reduced ones.
- The default `final`, and the discarding of messages to a crashed process, read the due set. If the check has either,
  nothing is removed from that set.
- The test whether a retransmission has an effect asks whether the message is new. See `resend_invariants`.

**It is idle**: handlers accept it, but change, count and record nothing. Its delivery is then a self-loop, and omitting
that needs the conditions of `dead_messages`. This applies only to a mailbox without a due set, since a delivery would
change that set. A check of deadlock or `quiet` therefore omits no step. There, a mailbox lacks a due set only if its
handler runs at most once, and such a handler is not idle, since it changes the state so that it cannot run again.

Byzantine messages are not stored at all. `signed(Vote(0), A)` reads a record of signatures, which is no part of a
mailbox, and so stays true after the removal.
"""

from collections.abc import Callable, Iterator, Sequence

from dscheck.model_checking.engines.reductions.idle_deliveries import Inbox
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.rewriting import rewritten
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.expressions import Expression, Quantified, Read
from dscheck.model_checking.model.lowering.context import BOOL, conjunction, disjunction, negation
from dscheck.model_checking.model.lowering.steps.changes import addition_tested_by
from dscheck.model_checking.model.system import EffectTest, Property, System


def mailbox_inboxes(system: System, *, may_omit_steps: bool) -> Iterator[Inbox]:
    """Yield the mailboxes from which messages can be removed. Without `may_omit_steps`, only refused ones can."""
    mailboxes = [mailbox for mailbox in system.mailboxes if not mailbox.is_queued]
    if not mailboxes:
        return
    discarded = tuple(rule.parameters for rule in system.rules if rule.kind == "discard")
    observed = read_by(system, (system.properties, discarded), skipped=("silence", "quiet"))
    for mailbox in mailboxes:
        # An observed due set can simply keep its messages. If any other set is observed, nothing is removed.
        sets = tuple(one for one in mailbox.removable if one.role != "due" or one.name not in observed)
        if any(one.name in observed for one in sets):
            continue
        # With a due set, `IdleDeliveries` would find no idle delivery anyway. Saying so here also spares the search
        # the `stuttering_invariants`, whose violation would end the reduction.
        must_refuse = mailbox.has_due_marks or not may_omit_steps
        yield Inbox(sets[0], mailbox.kind, may_wait=True, sets=sets, must_refuse=must_refuse)


def resend_invariants(
    system: System, inboxes: Sequence[Inbox], is_dead: Callable[[Read, Expression], Expression]
) -> Iterator[Property]:
    """Yield for each mailbox an invariant which says that the removal has hidden no deadlock.

    A process that can only repeat a send is deadlocked, unless the message is new to the receiver. Suppose that A can
    only send `Vote(0)` again. That is a deadlock. But after the removal the vote seems new, and the send useful.

    So the invariant evaluates each such `EffectTest` twice: as if every dead message were new, and as if none were.
    More new messages never make the test false, so its real value lies between these two, and they must agree.

    Args:
        system: the system before the removal.
        inboxes: all those from which messages are removed.
        is_dead: returns the formula that a message is removed from an entry of a set.
    """
    reduced_sets = {one.name for inbox in inboxes for one in inbox.sets}

    def new_and_not_dead(part: Expression) -> Expression | None:
        """Rewrite "this message is new to that set", and leave all other parts as they are."""
        addition = addition_tested_by(part)
        if addition is None:
            return None
        entry, message = addition
        if entry.variable not in reduced_sets:
            return None
        return conjunction(part, negation(is_dead(entry, message)))

    def values_differ(test: EffectTest) -> Expression:
        if_all_are_new = test.has_effect
        if_none_is_new = rewritten(test.has_effect, new_and_not_dead)
        formula = conjunction(test.guard, negation(if_none_is_new), if_all_are_new)
        for parameter in reversed(test.parameters):
            formula = Quantified("exists", parameter.name, parameter.over, formula, BOOL)
        return formula

    sets_by_test = [(test, _tested_sets(test)) for test in system.effect_tests]
    for inbox in inboxes:
        own_sets = {one.name for one in inbox.sets}
        differences = [values_differ(test) for test, tested in sets_by_test if tested & own_sets]
        if differences:
            yield Property(resend_invariant_name(inbox), "invariant", negation(disjunction(*differences)))


def _tested_sets(test: EffectTest) -> set[str]:
    """Return the variables of which a test asks whether a message is new to them."""
    additions = filter(None, map(addition_tested_by, parts_of(test.has_effect)))
    return {entry.variable for entry, _ in additions}


def resend_invariant_name(inbox: Inbox) -> str:
    """Return the name that `resend_invariants` uses for a mailbox."""
    return f"no step only sends a dead {inbox.channel.name}"
