"""The constraints that recorded events put on a transition of the spec."""

import enum
from collections.abc import Mapping
from dataclasses import field
from typing import Any, NamedTuple

from dscheck.base.record import mutable, record
from dscheck.model_checking.engines.recordable_steps import Actor, Process, process_set
from dscheck.model_checking.model.domains import Bool, Domain, Enum, Id, Int, Set, Stamp, Value
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.semantics.step import Binding, EvaluatedNote
from dscheck.traces.events.event import EVERYWHERE, Event

START = -1  # in place of a rule, for the messages that `on start` sends
TORN_START = -2  # likewise, if the process crashes in the middle of it
STARTS = (START, TORN_START)
NOBODY = -1  # in place of the index of a receiver, for a multicast to an empty set
Ticket = int | str  # stands for a message id; see `message_links`
Ends = tuple[Process, Process]  # the sender and the receiver of a message


def ends_of(note: EvaluatedNote) -> Ends:
    """Return the sender and the receiver of a message that a transition handles."""
    sender = (process_set(note.note.sender.domain), note.sender)
    return sender, (process_set(note.note.receiver.domain), note.receiver)


def is_whole(recorded: object, domain: Domain) -> bool:
    """Return whether a recorded value matches at most one value of a domain."""
    if isinstance(domain, Set):
        return isinstance(recorded, list | tuple) and all(is_whole(part, domain.element) for part in recorded)
    return recorded is not None and isinstance(domain, Bool | Enum | Id | Int | Stamp)


class Link(NamedTuple):
    """What the id of a send or delivery says.

    Attributes:
        tickets: the ticket for each receiver of the message. Empty if its other end is not recorded.
        is_last: no later delivery at this node has the id.
        repeats: is the same for all deliveries of one message whose send is not recorded; empty if there is only one.
    """

    tickets: tuple[tuple[Actor, Ticket], ...]
    is_last: bool = False
    repeats: str = ""


@record
class SentMessage:
    """A message that a transition sent and that has not been matched with a send event yet.

    Attributes:
        number: its position among the messages of the transition.
        origin: the state before the transition, if a send event may record it.
        choices: the parameters and choices of the transition that a send event may record.
        step: tells the pending messages of one step of its sender from those of others.
        is_required: a send event must record it; see `pending_sends`.
        is_overtaken: its sender has taken another step since.
        is_remaining: another send of its step has been recorded. It is set only where that matters.
    """

    rule: int
    message: Value
    sender: Process
    receiver: Process
    number: int = 0
    origin: State | None = None
    choices: tuple[Binding, ...] = ()
    step: int = 0
    is_required: bool = False
    is_overtaken: bool = False
    is_remaining: bool = False

    @property
    def ends(self) -> Ends:
        """The sender and the receiver."""
        return self.sender, self.receiver

    @property
    def reaches_nobody(self) -> bool:
        """Whether it stands for a multicast to an empty set. If the fields are unknown, `message` has only the kind."""
        return self.receiver[1] == NOBODY


class Envelope(enum.Enum):
    """A part of a message other than its fields."""

    KIND = enum.auto()  # It is another message altogether, or there is none.
    RECEIVER = enum.auto()


@record
class Mismatch:
    """A difference between a transition and the recorded step.

    Attributes:
        what: the thing that differs, such as `n1.term`, `argument p` or `the message`.
        recorded: its value in the trace.
        spec: its value in the spec.
        domain: the domain of `spec`; None if both are already formatted, or `recorded` is a set of alternatives.
        slot: that of the variable; None for a message or an argument.
        envelope: the part that differs, if it is the kind or the receiver of a message.
    """

    what: str
    recorded: Any
    spec: Any
    domain: Domain | None = None
    slot: int | None = None
    envelope: Envelope | None = None

    @property
    def is_variable(self) -> bool:
        """Whether a variable differs."""
        return self.slot is not None


_NO_VALUE: Any = object()


@mutable
class ObservedValue:
    """The recorded value of the variable in a state slot.

    Attributes:
        last_match: the spec value that it last agreed with. Most steps leave most variables unchanged.
    """

    slot: int
    name: str
    recorded: Any
    domain: Domain
    last_match: Value = field(default=_NO_VALUE, compare=False, repr=False)


@record
class MessagePattern:
    """The recorded parts of a message.

    Attributes:
        kinds: the possible message kinds; None for any.
        fields: recorded values by name or position.
        peer: the sender of a delivery or the receiver of a send; None if it is not recorded.
    """

    kinds: frozenset[str] | None
    fields: Mapping[str, Any]
    peer: Actor
    is_send: bool = False

    @property
    def delivered_kinds(self) -> frozenset[str]:
        """The message kinds that a delivery names. Empty for a send, or if it names none."""
        return frozenset() if self.is_send or self.kinds is None else self.kinds


@record
class EventConstraint:
    """The constraints of one event.

    Attributes:
        rules: the indices of the rules that its action may name; None for any.
        message: the message that it receives or sends, if any.
        arguments: recorded values of parameters and choices, by name or position.
        after: recorded variables after the step.
        before: recorded variables before the step.
        torn: the process crashed in the middle of the step; None if the event does not say.
        is_broadcast: it is a send whose peer is `*` or a synonym.
        involves: the message kinds that an internal event may name, of which its step must send or handle one.
    """

    event: Event
    rules: frozenset[int] | None
    message: MessagePattern | None
    arguments: Mapping[str, Any]
    after: tuple[ObservedValue, ...]
    before: tuple[ObservedValue, ...]
    torn: bool | None
    is_broadcast: bool = False
    involves: frozenset[str] | None = None

    def recorded_name(self) -> str:
        """Return the recorded name of the action or message."""
        return self.event.action or str(self.event.other.get("message", "")) or self.event.kind


class Circumstances(NamedTuple):
    """What distinguishes the occurrences of equal steps in a program's log.

    Attributes:
        absent: the processes that may be down.
        received_clock: the recorded Lamport clock of the delivered message.
    """

    absent: frozenset[Process] = frozenset()
    received_clock: int | None = None


_USUAL = Circumstances()


@mutable
class RecordedStep:
    """One step of the trace, recorded by one or more events. Only `group_steps` changes it.

    Attributes:
        actor: the process that took it; None for the network or an unknown process.
        index: the position of its first event in the trace.
        first: the constraints of the first event.
        sends: the constraints of the remaining events, which must be sends.
        is_lone_send: it is a send without a `step` field, and so may belong to the node's previous step.
        observes: it is an observation of variables between two steps, as in model-based testing.
        quiet: the observation also asserts quiescence, meaning that no hidden step is enabled.
        is_interrupted: another step of its node, which may be a lone send of this one, begins between its events.
        precedes_lone_send: the next step of the same process may be a lone send.
        rules: the indices of the candidate rules.
        links: the link of each of its events, or empty if none has one.
    """

    actor: Actor
    index: int
    first: EventConstraint
    sends: tuple[EventConstraint, ...] = ()
    is_lone_send: bool = False
    observes: bool = False
    quiet: bool = False
    is_interrupted: bool = False
    precedes_lone_send: bool = False
    rules: frozenset[int] = frozenset()
    links: tuple[Link | None, ...] = ()
    circumstances: Circumstances = _USUAL

    def linked(self, links: tuple[Link | None, ...], *, precedes_lone_send: bool) -> RecordedStep:
        """Return a copy for one place in a lane. Most steps need one, and `replace` is several times as slow."""
        own = (self.actor, self.index, self.first, self.sends, self.is_lone_send, self.observes, self.quiet)
        return RecordedStep(*own, self.is_interrupted, precedes_lone_send, self.rules, links, self.circumstances)

    @property
    def is_torn(self) -> bool:
        """Whether one of its events says that the process crashed in the middle of it."""
        return bool(self.first.torn or (self.sends and any(event.torn for event in self.sends)))

    @property
    def of_anyone(self) -> bool:
        """Whether the trace leaves open which process, if any, took the step."""
        return self.actor is None and self.first.event.node == EVERYWHERE
