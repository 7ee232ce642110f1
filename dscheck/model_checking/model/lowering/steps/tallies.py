"""Lowers quorum handlers of ordinary messages, as docs/specs/quorums.md defines them.

The votes travel in the channels, so delays, losses, cuts and resets need no rule here. A delivery adds its vote to the
receiver's *tally*. The rules for one tally are:

- For each handler, the delivery after which it is enabled, and which therefore runs it.
- The delivery after which no handler is enabled. With the rules above, it accepts every vote.
- For each handler, a step of its own, for a quorum that was complete before the handler could run. It is treated
  like a delivery: the system is not `quiet` before it, and with a `delay` it is immediate unless the process is paused.

The last needs common fields that are *new*. The state records that by marking all the votes with those fields as due.
If the threshold is constant, only complete quorums are marked, since the vote that completes one makes it new anyway.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from dscheck.language.checked import ProcessInfo
from dscheck.model_checking.model.analysis.read_sets import reads_in
from dscheck.model_checking.model.domains import Int, List, holds_stamps
from dscheck.model_checking.model.effects import Choose, Effects, ForEach, If, LetIn, Note, Require
from dscheck.model_checking.model.expressions import Apply, Bound, Collected, Expression, Failure
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, Lowering, conjunction, disjunction, negation
from dscheck.model_checking.model.lowering.encodings.byzantine import payload
from dscheck.model_checking.model.lowering.formulas.failure_conditions import compare, exists, forall, length
from dscheck.model_checking.model.lowering.formulas.forward_runs import forward_precondition
from dscheck.model_checking.model.lowering.formulas.preconditions import GuardTooLarge, precondition
from dscheck.model_checking.model.lowering.network.persistent_messages import Mailbox, MessageSet, all_tallies
from dscheck.model_checking.model.lowering.scope import fresh_name
from dscheck.model_checking.model.lowering.steps.deliveries import has_ordinary_handler, vote_delivery
from dscheck.model_checking.model.lowering.steps.quorums import Quorum
from dscheck.model_checking.model.lowering.steps.rules import ProcessStep
from dscheck.model_checking.model.lowering.steps.signatures import needs_signatures
from dscheck.model_checking.model.physical_time import holds_times
from dscheck.model_checking.model.quorum_handlers import counting_advice, keeping_advice, quorum_handlers
from dscheck.model_checking.model.system import Parameter, Rule

_NO_CHOICE = Failure("choice", "nothing to choose from")


def validate_quorums(lowering: Lowering) -> None:
    """Raise a `SpecError` for a quorum handler that this check cannot have.

    This precedes the other validations, whose remedy would be to remove `kept`.
    """
    for pair, handler in quorum_handlers(lowering.checked):
        kind = handler.message.name
        fields = lowering.kind_domain(kind)
        advice = counting_advice(kind)
        if lowering.live_clocks or holds_stamps(fields):
            message = "a quorum handler cannot be combined with a logical clock"
        elif lowering.messages_carry_time:
            message = "a quorum handler cannot be combined with `->` or `||`"
        elif holds_times(fields):
            message = "a quorum handler cannot count messages with a field of the type `time`"
        elif lowering.is_persistent(kind):
            continue
        elif pair[0] in lowering.configuration.byzantine:
            message = f"a quorum with Byzantine senders needs persistent messages, but `{kind}` is not persistent"
            advice = keeping_advice(lowering.configuration, kind)
        elif has_ordinary_handler(lowering, kind, pair):
            message = f"`{kind}` is not persistent, so it cannot have both a quorum handler and an ordinary one"
            advice = (
                f"make the ordinary handler a quorum of one, `on 1 {kind}`, where `from` names a set of senders; "
                f"otherwise {keeping_advice(lowering.configuration, kind)}"
            )
        else:
            continue
        raise lowering.refuse("DS0507", message, handler.message.span, advice)


def tallied_steps(lowering: Lowering, info: ProcessInfo) -> Iterator[ProcessStep]:
    """Yield the rules for all tallies of a process set.

    Raises:
        SpecError: A handler has too many senders, tests Byzantine signatures, or has no exact guard.
    """
    for mail in all_tallies(lowering):
        if mail.pair[1] != info.name:
            continue
        lowering.approximate(f"a quorum of `{mail.kind}` is handled as soon as it is complete and its guard is true")
        quorums = [_TalliedQuorum(lowering, info, one) for one in info.handlers if id(one) in mail.quorums]
        for quorum in quorums:
            yield quorum.own_step()
        if mail.pair in lowering.checked.senders[mail.kind]:
            yield from _deliveries(lowering, mail, quorums)


def _deliveries(lowering: Lowering, mail: Mailbox, quorums: list[_TalliedQuorum]) -> Iterator[ProcessStep]:
    delivery = vote_delivery(lowering, mail)
    message = Bound("message", delivery.parameters[2].domain)

    def marking(running: _TalliedQuorum | None) -> Rule:
        marks = (effect for quorum in quorums if quorum is not running for effect in quorum.making_new(message))
        return replace(delivery, body=(*delivery.body, *marks))

    runs_handler: Expression = FALSE
    for quorum in quorums:
        step, is_enabled = quorum.completing_step(marking(quorum), message)
        runs_handler = disjunction(runs_handler, is_enabled)
        yield step
    counting = replace(marking(None), guard=conjunction(delivery.guard, negation(runs_handler)))
    yield ProcessStep(counting, counting.guard, counting.body, 0)


class _TalliedQuorum(Quorum):
    """Lowers one quorum handler of ordinary messages."""

    def own_step(self) -> ProcessStep:
        """Return the step for a quorum whose common fields are new. It also reports a threshold that fails."""
        if needs_signatures(self.when, self.bodies[0]):
            message = f"a quorum that tests Byzantine signatures needs persistent messages, but `{self.kind}` is not"
            advice = keeping_advice(self.lowering.configuration, self.kind)
            raise self.lowering.refuse("DS0507", message, self.handler.message.span, advice)
        (step,) = self._handler_steps(())
        is_new = exists(self.voter.name, self.lowering.all_ids(self.role), self._has_matching(self.receipts.due))
        is_ready = conjunction(self._enough(self._has_sent()), disjunction(self.fails, is_new))
        heard = self._for_voters(self._has_sent(), (Note("heard", self.vote, *self.ends),))
        step = step.varied(is_ready, (*heard, *self._changing_marks("difference")), "")
        return replace(step, rule=replace(step.rule, tally=self.mail.tally.variable.name))

    def making_new(self, message: Bound) -> Effects:
        """Return the effects that make the common fields of a delivered vote new."""
        marks = self._changing_marks("union")
        if self.fails == FALSE and not reads_in(self.threshold):
            marks = (If(self._is_complete(), marks, ()),)
        return self._with_fields(message, marks)

    def completing_step(self, delivery: Rule, message: Bound) -> tuple[ProcessStep, Expression]:
        """Extend a delivery by the handler. Also return the formula that the handler then runs or fails."""
        plain, torn = (self._with_fields(message, self._running(body)) for body in self.bodies)
        is_enabled = self._enables(delivery, plain)
        rule = replace(
            delivery,
            guard=conjunction(delivery.guard, is_enabled),
            body=(*delivery.body, *plain),
            fairness=self.handler.fairness,
            span=self.handler.span,
            quorum=self.head,
            common_fields=tuple((field.name, at) for at, field in self.shared.items()),
            field_names=tuple(parameter.name for parameter in self.handler.parameters),
        )
        # A process can crash inside a step that would block, so the torn body tests its own requirements.
        return ProcessStep(rule, delivery.guard, (*delivery.body, *torn), self.scope.notes.sends), is_enabled

    def _enables(self, delivery: Rule, running: Effects) -> Expression:
        """Return the exact guard of the handler after a delivery, over the state before it."""
        with suppress(GuardTooLarge):
            return precondition(self.lowering, delivery.body, precondition(self.lowering, running))
        try:
            return forward_precondition(self.lowering, (*delivery.body, *running))
        except GuardTooLarge:
            message = "a delivery needs to know when this quorum handler is enabled, but its body is too complex"
            advice = "split it into several steps, or let full channels drop messages: `capacity 2 drop`"
            raise self.lowering.refuse("DS0505", message, self.handler.span, advice) from None

    def _running(self, body: Effects) -> Effects:
        """Return the effects that choose a quorum with the common fields, and run a body if `when` accepts that."""
        effects: Effects = (Require(self.when), *self._changing_marks("difference"), *body)
        if self.named is not None:
            effects = self._choosing_votes(effects)
        return (Require(conjunction(negation(self.fails), self._is_complete())), *effects)

    def _choosing_votes(self, body: Effects) -> Effects:
        """Choose the senders, and then their votes. Labels show the senders and the `each` fields."""
        assert self.named is not None
        for name in reversed(self.handler.varying):
            by_sender = self.scope.local[name.name]
            label = fresh_name(name.name, self.scope.notes.names)
            only_value = Apply("list", (by_sender,), List(by_sender.domain, 1))
            body = (Choose(label, only_value, body, _NO_CHOICE, written=name.name),)
        senders, *votes = self.parameters[1 + len(self.shared) :]
        for vote in reversed(votes):
            body = (_hidden_choice(vote, body),)
        is_large = Apply(">=", (length(self.named), self.threshold), BOOL)
        have_voted = forall(self.voter.name, self.named, self._has_matching(self.mail.tally))
        body = (Require(conjunction(is_large, have_voted)), *body)
        if self.handler.sender is None:
            return (_hidden_choice(senders, body),)
        return (Choose(senders.name, senders.over, body, _NO_CHOICE, written=self.handler.sender.name),)

    def _with_fields(self, message: Bound, body: Effects) -> Effects:
        for at, field in self.shared.items():
            body = (LetIn(field.name, payload(message, at, field.domain), body),)
        return body

    def _is_complete(self) -> Expression:
        """Return the formula that enough senders have a vote with the common fields in the tally."""
        voters = self.lowering.all_ids(self.role)
        has_voted = self._has_matching(self.mail.tally)
        number = Collected("count", self.voter.name, voters, has_voted, None, Int(0, len(self.everybody)))
        return Apply(">=", (number, self.threshold), BOOL)

    def _changing_marks(self, operator: str) -> Effects:
        """Add the votes with the common fields to those that are due (`union`), or remove them (`difference`)."""
        tally, due = self.mail.tally, self.receipts.due
        if self.handler.varying:
            change = due.change(operator, self.ends, self._matching(tally.at(self.ends)))
        else:
            vote = Apply("set", (self.vote,), due.variable.domain)
            change = (If(self._has_sent(), due.change(operator, self.ends, vote), ()),)
        return (ForEach(self.voter.name, self.lowering.all_ids(self.role), change),)

    def _has_matching(self, votes: MessageSet) -> Expression:
        """Return the formula that a set has a vote of the current voter with the common fields."""
        if self.handler.varying:
            return compare(">", length(self._matching(votes.at(self.ends))), 0)
        return votes.has(self.ends, self.vote)


def _hidden_choice(parameter: Parameter, body: Effects) -> Choose:
    chosen = Bound(f"{parameter.name}!", parameter.domain)
    return Choose(chosen.name, parameter.over, (LetIn(parameter.name, chosen, body),), _NO_CHOICE)
