"""Gives the messages of a run their ids, which a trace needs and the states of a spec do not have.

A state says only that a channel holds `Ping, Ping`. A trace must say that these are `m1` and `m2`, and which of them is
delivered or lost. So each channel is mirrored by a list with the ids, to which the effects of each step are applied.

A *persistent* message can be delivered any number of times. It is stored in one of two ways:

    in a set            This is a variable with the role `kept`. A delivery gets the id of the latest send.
    in a FIFO channel   A redelivery leaves it at the head of the queue, with its id.

A Byzantine message, or one that is in flight initially, has no send and thus no id.
"""

from collections.abc import Iterator
from typing import NamedTuple

from dscheck.conformance.constraints import Ends, ends_of
from dscheck.model_checking.engines.recordable_steps import channels_of, messages_of, persistent_kinds, process_set
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.fault_targets import chosen_copy, queue_position
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition


class _InFlight(NamedTuple):
    content: Value  # the message without its ghost fields
    id: str | None


class MessageIds:
    """The ids of the messages in the current state of a run."""

    def __init__(self, system: System, initial: State | None) -> None:
        self._system = system
        self._channels = channels_of(system)
        self._in_flight = {
            ends: [_InFlight(channel.content(message), None) for message in initial[channel.slot]]
            for ends, channel in self._channels.items()
            if initial is not None
        }
        self._kinds_in_sets = set(_kinds_in_sets(system))
        self._persistent_in_fifo = persistent_kinds(system)
        self._latest_in_set: dict[tuple[Ends, Value], str] = {}
        self._sends = 0

    def is_in_set(self, observed: EvaluatedNote) -> bool:
        """Return whether a message is persistent, and stored in a set instead of a channel."""
        (sender, _), (receiver, _) = ends_of(observed)
        return (observed.message[0], sender, receiver) in self._kinds_in_sets

    def of_latest_send(self, observed: EvaluatedNote) -> str | None:
        """Return the id of a message in a set."""
        return self._latest_in_set.get((ends_of(observed), observed.message))

    def send(self, observed: EvaluatedNote) -> str:
        """Return a new id. Unless the message is dropped at once, it is in flight from now on."""
        self._sends += 1
        message_id = f"m{self._sends}"
        if observed.note.kind == "dropped":
            return message_id
        ends = ends_of(observed)
        if self.is_in_set(observed):
            self._latest_in_set[ends, observed.message] = message_id
            return message_id
        channel = self._in_flight[ends]
        content = self._channels[ends].content(observed.message)
        # A persistent message is not appended to a FIFO channel again if it is already last.
        repeats_last = content[0] in self._persistent_in_fifo and channel and channel[-1].content == content
        if not repeats_last:
            channel.append(_InFlight(content, message_id))
        return message_id

    def take(self, observed: EvaluatedNote, step: Transition) -> str | None:
        """Return the id of a message that is received, discarded or lost, and remove it unless it is persistent."""
        rule = self._system.rules[step.rule]
        if rule.handles_persistent:  # The message is in a set.
            return self.of_latest_send(observed)
        channel = self._in_flight[ends_of(observed)]
        if rule.fault_variant:  # A redelivery leaves the message at the head of its queue.
            return channel[0].id
        return channel.pop(self._position(observed, step)).id

    def duplicate(self, observed: EvaluatedNote, step: Transition) -> str | None:
        """Insert a copy of a message behind it, and return the id of both."""
        channel = self._in_flight[ends_of(observed)]
        position = self._position(observed, step)
        channel.insert(position + 1, channel[position])
        return channel[position].id

    def forget_cleared(self, state: State) -> None:
        """Remove the messages that a crash or a link failure has cleared in the step to this state.

        Either empties a channel, so whatever is in it now was sent later in the same step.
        """
        for ends, channel in self._in_flight.items():
            remaining = len(state[self._channels[ends].slot])
            del channel[: max(0, len(channel) - remaining)]

    def _position(self, observed: EvaluatedNote, step: Transition) -> int:
        """Find a message in its channel. A fault may choose any of several equal ones; a delivery takes the oldest."""
        is_fault = observed.note.kind in {"lost", "duplicated"}
        if is_fault and (in_queue := queue_position(step)) is not None:
            return in_queue
        ends = ends_of(observed)
        content = self._channels[ends].content(observed.message)
        equal = [position for position, message in enumerate(self._in_flight[ends]) if message.content == content]
        return equal[chosen_copy(step) if is_fault else 0]


def _kinds_in_sets(system: System) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the sending process set and the receiving one of the persistent messages outside channels."""
    for variable in system.variables:
        if variable.role == "kept":
            sender, receiver = map(process_set, variable.indices)
            yield from ((kind.name, sender, receiver) for kind in messages_of(variable).kinds)
