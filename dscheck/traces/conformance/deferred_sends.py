"""Message accounting for validation by sends and actions alone.

An asynchronous handler may decide now and send later. The messages of a spec step therefore stay pending until send
events match them, whatever the process does in between. A pending message cannot be delivered, since hidden handlers
could otherwise justify a step with a message that the implementation never sent.
"""

from collections.abc import Iterable, Iterator
from typing import TypeVar

from dscheck.model.domains import Value
from dscheck.model.layout import State
from dscheck.model.system import System
from dscheck.record import record
from dscheck.semantics.evaluate import evaluate, scope_of
from dscheck.semantics.step import EvaluatedNote, Transition, initial_notes
from dscheck.traces.conformance.constraints import START, RecordedStep
from dscheck.traces.conformance.step_matcher import SENT_KINDS, StepMatcher
from dscheck.traces.conformance.steps import Process, Steps, process_set

Message = tuple[Process, Process, Value]  # sender, receiver, content
_Item = TypeVar("_Item")


@record
class SendLedger:
    """Two sorted multisets of the messages that the spec has sent.

    Attributes:
        pending: those that no send event has matched yet, each with the rule that sent it.
        released: those that were matched and are still in flight.
    """

    pending: tuple[tuple[Message, int], ...] = ()
    released: tuple[Message, ...] = ()

    def after_step(self, steps: Steps, state: State, step: Transition) -> "SendLedger | None":
        """Return the ledger after a transition from `state`, or None if the transition needs a pending message."""
        if not self._has_quorum(steps, state, step):
            return None
        rule = steps.system.rules[step.rule]
        released = list(self.released)
        for note in step.notes:
            if note.note.kind in SENT_KINDS or note.note.kind == "heard":
                continue
            message = _message(note)
            if self._is_withheld(message):
                return None
            if note.note.kind == "duplicated":
                released.append(message)
            elif message in released and not rule.handles_persistent and rule.fault_variant != "repeat":
                released.remove(message)
        return SendLedger(_sorted((*self.pending, *_sent(step.notes, step.rule))), _sorted(released))

    def after_send(self, matcher: StepMatcher, item: RecordedStep) -> Iterator["SendLedger"]:
        """Yield the ledger after a send event, once for each pending message that the event matches."""
        pattern = item.first.message
        assert pattern is not None
        for message, rule in dict.fromkeys(self.pending):
            sender, receiver, content = message
            if item.first.rules is not None and rule not in item.first.rules:
                continue
            if sender == item.actor and matcher.is_message(pattern, content, sender, receiver, receiver):
                pending = list(self.pending)
                pending.remove((message, rule))
                yield SendLedger(tuple(pending), _sorted((*self.released, message)))

    def _is_withheld(self, message: Message) -> bool:
        sender, receiver, _ = message
        # Implementations usually bypass the network for a message to the sender itself.
        return sender != receiver and message not in self.released and any(message == one for one, _ in self.pending)

    def _has_quorum(self, steps: Steps, state: State, step: Transition) -> bool:
        """Return whether enough of the persistent messages that a step reads have really been sent."""
        if step.rule in steps.queued_quorums:
            return True  # Each message was checked when it was delivered.
        heard = [_message(note) for note in step.notes if note.note.kind == "heard"]
        sent = [message for message in heard if not self._is_withheld(message)]
        if len(sent) == len(heard):
            return True
        threshold = steps.system.rules[step.rule].threshold
        _, (_, receiver), _ = heard[0]
        scope = scope_of(steps.system, state).bind("self", receiver)
        return threshold is not None and len({sender for sender, _, _ in sent}) >= int(evaluate(threshold, scope))


def initial_ledgers(system: System) -> Iterator[tuple[State, SendLedger]]:
    """Yield each initial state with a ledger of the messages that `on start` sent."""
    for state, notes in initial_notes(system):
        yield state, SendLedger(_sorted(_sent(notes, START)))


def _sent(notes: Iterable[EvaluatedNote], rule: int) -> list[tuple[Message, int]]:
    return [(_message(note), rule) for note in notes if note.note.kind in SENT_KINDS]


def _message(note: EvaluatedNote) -> Message:
    sender = (process_set(note.note.sender.domain), note.sender)
    receiver = (process_set(note.note.receiver.domain), note.receiver)
    return sender, receiver, note.message


def _sorted(messages: Iterable[_Item]) -> tuple[_Item, ...]:
    return tuple(sorted(messages, key=repr))
