"""Message accounting for validation by sends and actions alone.

An asynchronous handler may decide now and send later. The messages of a spec step therefore stay pending until send
events match them, unless the process crashes in between. A pending message cannot be delivered, since hidden
handlers could otherwise justify a step with a message that the implementation never sent.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace

from dscheck.base.record import record
from dscheck.conformance.constraints import RecordedStep, SentMessage, ends_of
from dscheck.conformance.step_matcher import SENT_KINDS, StepMatcher
from dscheck.model_checking.engines.recordable_steps import Process, Steps
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import Transition, initial_notes

Message = tuple[Process, Process, Value]  # sender, receiver, content without ghost fields


@record
class SendLedger:
    """Sorted multisets of the messages that the spec has sent.

    Attributes:
        pending: those that no send event has matched yet.
        released: those that were matched and are still in flight.
        lost: those that were pending when their sender crashed.
    """

    pending: tuple[SentMessage, ...] = ()
    released: tuple[Message, ...] = ()
    lost: tuple[SentMessage, ...] = ()

    def after_step(self, steps: Steps, matcher: StepMatcher, state: State, step: Transition) -> SendLedger | None:
        """Return the ledger after a transition from `state`, or None if the transition needs a pending message."""
        if not self._has_quorum(steps, matcher, state, step):
            return None
        rule = steps.system.rules[step.rule]
        released = _in_flight(matcher, self.released, state)
        for note in step.notes:
            if note.note.kind in SENT_KINDS or note.note.kind == "heard":
                continue
            message = _message(matcher, *ends_of(note), note.message)
            if message not in released and self._is_unsent(matcher, message):
                return None
            if note.note.kind == "duplicated":
                released.append(message)
            elif message in released and not rule.handles_persistent and rule.fault_variant != "repeat":
                released.remove(message)
        pending, lost = self.pending, self.lost
        if rule.kind in ("crash", "recover") or rule.torn:  # The sends of a torn step are pending until the recovery.
            crashed = (rule.process, step.bindings[0].value)
            lost = _sorted((*lost, *(sent for sent in pending if sent.sender == crashed)))
            pending = tuple(sent for sent in pending if sent.sender != crashed)
        return SendLedger(_sorted((*pending, *_unnumbered(matcher.sent(step)))), _sorted(released), lost)

    def after_send(self, matcher: StepMatcher, item: RecordedStep) -> Iterator[SendLedger]:
        """Yield the ledger after a send event, once for each pending message or multicast that the event matches."""
        assert item.first.message is not None
        own = dict.fromkeys(sent for sent in self.pending if sent.sender == item.actor)
        matching = [sent for sent in own if matcher.is_sent(item.first, sent)]
        for sent in matching:
            if item.first.is_broadcast:
                yield from (
                    self._releasing(matcher, copies) for copies in matcher.broadcasts.containing(sent, matching)
                )
                continue
            # An event without a peer may be a multicast.
            if item.first.message.peer is None and len(copies := matcher.broadcasts.copies(sent, matching)) > 1:
                yield self._releasing(matcher, copies)
            yield self._releasing(matcher, [sent])

    def _releasing(self, matcher: StepMatcher, messages: list[SentMessage]) -> SendLedger:
        pending = list(self.pending)
        for sent in messages:
            pending.remove(sent)
        released = (_message(matcher, *sent.ends, sent.message) for sent in messages)
        return SendLedger(tuple(pending), _sorted((*self.released, *released)), self.lost)

    def _is_unsent(self, matcher: StepMatcher, message: Message) -> bool:
        sender, receiver, _ = message
        # Implementations usually bypass the network for a message to the sender itself.
        if sender == receiver:
            return False
        unsent = (*self.pending, *self.lost)
        return any(message == _message(matcher, *sent.ends, sent.message) for sent in unsent)

    def _has_quorum(self, steps: Steps, matcher: StepMatcher, state: State, step: Transition) -> bool:
        """Return whether enough of the persistent messages that a step reads have really been sent."""
        if step.rule in steps.queued_quorums:
            return True  # Each message was checked when it was delivered.
        heard = [_message(matcher, *ends_of(note), note.message) for note in step.notes if note.note.kind == "heard"]
        sent = [message for message in heard if message in self.released or not self._is_unsent(matcher, message)]
        if len(sent) == len(heard):
            return True
        threshold = steps.system.rules[step.rule].threshold
        _, (_, receiver), _ = heard[0]
        scope = scope_of(steps.system, state).bind("self", receiver)
        return threshold is not None and len({sender for sender, _, _ in sent}) >= int(evaluate(threshold, scope))


def initial_ledgers(matcher: StepMatcher) -> Iterator[tuple[State, SendLedger]]:
    """Yield each initial state with a ledger of the messages that `on start` sent."""
    for state, notes in initial_notes(matcher.system):
        yield state, SendLedger(_unnumbered(matcher.sent_at_start(state, notes)))


def _unnumbered(messages: Iterable[SentMessage]) -> tuple[SentMessage, ...]:
    """Forget the positions of messages in their step, so that equal ones are equal."""
    return _sorted(replace(sent, number=0) for sent in messages)


def _message(matcher: StepMatcher, sender: Process, receiver: Process, content: Value) -> Message:
    channel = matcher.channels.get((sender, receiver))
    return sender, receiver, content if channel is None else channel.content(content)


def _in_flight(matcher: StepMatcher, released: Iterable[Message], state: State) -> list[Message]:
    """Omit the messages that a full channel or a reset has dropped. They must not vouch for later, equal ones."""
    kept = []
    for message, count in Counter(released).items():
        sender, receiver, content = message
        channel = matcher.channels.get((sender, receiver))
        copies = count
        if channel is not None and content[0] in channel.widths:
            copies = sum(other[: len(content)] == content for other in state[channel.slot])
        kept += [message] * min(count, copies)
    return kept


def _sorted[Item](messages: Iterable[Item]) -> tuple[Item, ...]:
    return tuple(sorted(messages, key=repr))
