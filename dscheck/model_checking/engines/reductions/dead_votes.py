"""Dead-message elimination for persistent messages, such as the votes of a finished round.

Such a message stays in the sets of a mailbox. It is *refused* if the guard of every variant of every handler is false
without failing, whatever the mailbox holds. For a quorum that is the guard for the vote's common fields, with any
senders. It is *idle* if the handlers that accept it change, count and record nothing.

Removing a message that stays refused is a bisimulation that keeps labels, counts and fairness obligations, so it
preserves what `values` does. These are all the readers of a mailbox:

- A handler has no step with the message, with or without the removal. `silence` and `quiet` evaluate the same guards.
- Sends, crashes, cuts and heals treat each message separately, and no set that is left intact depends on a swept one.
- `discard` and the default `final` read which messages are due. That set is then left intact.
- An `EffectTest` asks whether a sent message is new, which a removed one always seems to be. See `resend_invariants`.

An idle delivery is a self-loop, unless it clears a due mark. Omitting it needs the conditions of `dead_messages`. It
cannot decide a deadlock or `quiet`: a check of those has due marks for every handler that can run twice.

Byzantine messages are not stored. Quoting a vote reads the record of signatures, which is no part of a mailbox.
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
        swept = tuple(one for one in mailbox.removable if one.role != "due" or one.name not in observed)
        if observed.isdisjoint(one.name for one in swept):
            # `IdleDeliveries` would find no idle delivery that clears a due mark. Saying so here also spares the
            # search the `stuttering_invariants`, whose violation would end the reduction.
            must_refuse = mailbox.has_due_marks or not may_omit_steps
            yield Inbox(swept[0], mailbox.kind, may_wait=True, sets=swept, must_refuse=must_refuse)


def resend_invariants(
    system: System, inboxes: Sequence[Inbox], is_dead: Callable[[Read, Expression], Expression]
) -> Iterator[Property]:
    """Yield for each mailbox the invariant that no step which sends to it has an effect only by sending dead messages.

    A test for an effect is monotone in which messages are new. Its real value thus lies between that in the reduced
    state, where every dead message is new, and that if none is. The invariant says that these two agree. Without it,
    a futile retry would hide a deadlock.

    Args:
        system: the system before the removal.
        inboxes: all those from which messages are removed.
        is_dead: returns the formula that a message is removed from an entry of a set.
    """
    swept = {one.name for inbox in inboxes for one in inbox.sets}

    def new_and_live(part: Expression) -> Expression | None:
        addition = addition_tested_by(part)
        if addition is None or addition[0].variable not in swept:
            return None
        return conjunction(part, negation(is_dead(*addition)))

    def is_in_doubt(test: EffectTest) -> Expression:
        formula = conjunction(test.guard, negation(rewritten(test.has_effect, new_and_live)), test.has_effect)
        for parameter in reversed(test.parameters):
            formula = Quantified("exists", parameter.name, parameter.over, formula, BOOL)
        return formula

    tested = [(test, _tested_sets(test)) for test in system.effect_tests]
    for inbox in inboxes:
        doubts = [is_in_doubt(test) for test, names in tested if any(one.name in names for one in inbox.sets)]
        if doubts:
            yield Property(resend_invariant_name(inbox), "invariant", negation(disjunction(*doubts)))


def _tested_sets(test: EffectTest) -> set[str]:
    additions = filter(None, map(addition_tested_by, parts_of(test.has_effect)))
    return {entry.variable for entry, _ in additions}


def resend_invariant_name(inbox: Inbox) -> str:
    """Return the name that `resend_invariants` uses for a mailbox."""
    return f"no step only sends a dead {inbox.channel.name}"
