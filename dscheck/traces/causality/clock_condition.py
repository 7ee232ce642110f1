"""Checks Lamport and vector clocks that need not tick on every line, with messages that need not have ids.

`vector_rules` and `scalar_clocks` demand that each event ticks. Many programs log a line without a tick, or count only
their sends. What they all promise is Lamport's *clock condition*, that a clock never contradicts happens-before:

1. The clock of a node never goes back, and its Lamport clock advances at each receive.
2. After its kth receive on a channel of `counted_messages`, the clock of a node is beyond k of the channel's sends.
   For a vector, "beyond" means "at least". A unique id makes a channel of one message.
3. A vector that counts an event of another node is at least the vector of that event.

L. Lamport: Time, clocks, and the ordering of events in a distributed system. CACM 21(7), 1978.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from dscheck.base.wording import counted
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.columns import columns_of, require_memory
from dscheck.traces.causality.counted_messages import Channel, channels_of
from dscheck.traces.causality.peer_names import resolved_peers
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.finding import Fault, Witness
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import described, entries, placed

EARLIEST_SEND = (
    "a receive that fits several sends belongs to the earliest one left; ids of the messages would check that"
)


class Pair(NamedTuple):
    """A receive, and a send that it must follow, since it is the `number`th on their channel."""

    receive: int
    send: int
    number: int
    channel: Channel


class Messages:
    """The channels of a trace.

    Attributes:
        have_ids: no channel has two sends, so each receive is of a known one.
        unsent: the number of receives for which no send is recorded.
        ambiguous: the number of receives that fit several sends, so that their bounds may be too low.
    """

    def __init__(self, trace: Trace) -> None:
        events = columns_of(trace).events
        self._trace = trace
        self._peers = resolved_peers(trace)
        self.channels = self._channels([name or "" for name in events.column("msg")])
        self.have_ids = all(channel.name and len(channel.sends) <= 1 for channel in self.channels)
        self.unsent = sum(len(channel.deliveries) for channel in self.channels if not channel.sends)
        self.ambiguous = sum(len(channel.deliveries) for channel in self.channels if len(channel.sends) > 1)

    def _channels(self, names: list[str]) -> list[Channel]:
        """Group the messages by name. If only some sends have one, a receive without any may belong to those too."""
        channels = channels_of(self._trace, self._peers, names)
        if not any(names) or all(channel.name or not channel.sends for channel in channels):
            return channels
        is_send = kinds_of(self._trace.events, ("send",)).tolist()
        unnamed = channels_of(self._trace, self._peers, ["" if is_send[at] else name for at, name in enumerate(names)])
        # The receives keep their names, so both lists have the same channels in the same order.
        return [wide if one.sends and not one.name else one for one, wide in zip(channels, unnamed, strict=True)]

    def certain(self) -> list[Channel]:
        """Return the channels whose bounds are certain. With ids, a surplus is only a message that arrives twice."""
        doubted = set() if self.have_ids else {channel.name for channel in self.channels if channel.has_surplus}
        return [channel for channel in self.channels if channel.sends and channel.name not in doubted]

    def doubtful(self) -> list[Channel]:
        """Return the other channels. If some name is never sent, add those that disregard the names."""
        certain = set(map(id, self.certain()))
        others = [channel for channel in self.channels if id(channel) not in certain]
        if any(channel.name and not channel.sends for channel in others):
            others += channels_of(self._trace, self._peers, [""] * len(self._peers))
        return [channel for channel in others if channel.sends]

    def without_own_sends(self) -> Iterator[Channel]:
        """Yield the channels that change if no node sends to itself. Otherwise a send without a peer counts for it."""
        if self.have_ids:
            return
        nodes = columns_of(self._trace).events.column("node")
        for channel in self.channels:
            receiver = nodes[channel.deliveries[0]]
            foreign = [send for send in channel.sends if nodes[send] != receiver or self._peers[send]]
            if channel.sender is None and len(channel.deliveries) <= len(foreign) < len(channel.sends):
                yield channel._replace(sends=foreign)


class Clocks:
    """The Lamport clocks or the vector clocks of a trace, as a matrix with a row for each event.

    Args:
        attribute: `lamport` or `vector`.
    """

    def __init__(self, trace: Trace, attribute: str) -> None:
        self._columns = columns = columns_of(trace)
        self._events = events = columns.events
        self._is_scalar = attribute == "lamport"
        self.name = "Lamport clock" if self._is_scalar else "vector clock"
        self.stamped: Marks = events.marks(attribute)
        self._is_receive = kinds_of(events, ("recv",))
        self._order = columns.index[self.stamped[columns.index]]  # the events with a clock, by node
        self._node = columns.node[columns.row]  # by event
        width = 1 if self._is_scalar else len(columns.nodes)
        require_memory(len(events), width)
        self._values = np.full((len(events), width), -1, np.int64)  # A send without a clock bounds nothing.
        self._values[self._order] = (
            events.numbers("lamport")[self._order, None] if self._is_scalar else columns.recorded_vectors
        )

    def fault(self, messages: Messages) -> Fault | None:
        """Return the first violation of the clock condition. Its reason is a `Doubt` if it is not certain."""
        fault = (
            self._going_back()
            or self._below_send(messages.certain(), messages)
            or self._not_closed()
            or self._standing_still()
        )
        if fault is not None:
            return self._unless_logged_otherwise(fault, messages)
        doubtful = [*messages.doubtful(), *messages.without_own_sends()]
        return self._below_doubtful_send(doubtful, messages) or self._beyond_owner()

    def fault_of_receives(self, messages: Messages) -> Fault | None:
        """Like `fault`, for the second rule alone, and without the first receives of a channel that has a surplus.

        Those may have no send, as when a token is in the inbox of a node from the start.
        """
        if fault := self._below_send(messages.certain(), messages):
            return self._unless_logged_otherwise(fault, messages)
        channels = [one._replace(deliveries=one.deliveries[-len(one.sends) :]) for one in messages.doubtful()]
        return self._below_doubtful_send(channels, messages)

    def fault_without_own_sends(self, messages: Messages) -> Fault | None:
        """Return a receive that violates the second rule unless its node has sent to itself."""
        return self._below_send(list(messages.without_own_sends()), messages)

    def _below_doubtful_send(self, channels: list[Channel], messages: Messages) -> Fault | None:
        if (fault := self._below_send(channels, messages)) is None:
            return None
        problem = f"{fault.reason}, unless a send is missing or was not read, or the node has sent to itself."
        remedy = "Each send needs its receiver, or each message an id."
        return replace(fault, reason=Doubt(Cause.INCOMPLETE, problem, remedy))

    def compared(self, messages: Messages) -> int:
        """Return the number of receives whose clocks were compared with that of a send."""
        pairs = self._pairs([channel for channel in messages.channels if channel.sends])
        return sum(bool(self.stamped[pair.send]) for pair in pairs)

    @cached_property
    def _steps(self) -> tuple[Numbers, Numbers]:
        """Each event with a clock and the next such event of its node."""
        is_step = self._node[self._order[:-1]] == self._node[self._order[1:]]
        return self._order[:-1][is_step], self._order[1:][is_step]

    def _going_back(self) -> Fault | None:
        before, after = self._steps
        falls = (self._values[after] < self._values[before]).any(axis=1)
        return self._step_fault(FindingKind.BACKWARDS, before[falls], after[falls], "a clock should never go back")

    def _standing_still(self) -> Fault | None:
        if not self._is_scalar:
            return None
        before, after = self._steps
        stays = self._is_receive[after] & (self._values[after, 0] == self._values[before, 0])
        return self._step_fault(
            FindingKind.DUPLICATE, before[stays], after[stays], "a receive should advance the clock"
        )

    def _step_fault(self, kind: str, before: Numbers, after: Numbers, rule: str) -> Fault | None:
        if not len(after):
            return None
        first = int(after.argmin())
        earlier, event = self._events[int(before[first])], self._events[int(after[first])]
        reason = f"{self._at_clock(event)}, after {self._shown(earlier)} ({earlier.place}), but {rule}"
        return self._fault(kind, reason, event, earlier)

    def _pairs(self, channels: list[Channel]) -> Iterator[Pair]:
        """Pair the kth receive of each channel with its kth smallest send, or else with its last one."""
        sizes = self._values.sum(axis=1).tolist()
        stamped = self.stamped.tolist()
        for channel in channels:
            sends = sorted(channel.sends, key=sizes.__getitem__)
            for position, receive in enumerate(channel.deliveries):
                if stamped[receive]:
                    last = min(position, len(sends) - 1)
                    yield Pair(receive, sends[last], last + 1, channel)

    def _is_beyond(self, receives: Numbers, sends: Numbers) -> Marks:
        later, earlier = self._values[receives], self._values[sends]
        return np.asarray((later > earlier if self._is_scalar else later >= earlier).all(axis=1))

    def _below_send(self, channels: list[Channel], messages: Messages) -> Fault | None:
        # The clocks of one sender form a chain, and so do all Lamport clocks. Vectors of several senders do not.
        chains: list[Channel] = []
        broken: list[Pair] = []
        for channel in channels:
            if self._is_scalar or channel.sender is not None or len(channel.sends) == 1:
                chains.append(channel)
            else:
                broken += self._with_too_few_sends(channel)
        if pairs := list(self._pairs(chains)):
            receives, sends = np.array([pair[:2] for pair in pairs]).T
            broken += [pairs[at] for at in np.flatnonzero(~self._is_beyond(receives, sends)).tolist()]
        if not broken:
            return None
        pair = min(broken, key=lambda one: one.receive)
        event, send = self._events[pair.receive], self._events[pair.send]
        if messages.have_ids and pair.channel.name:
            reason = f"{self._at_clock(event)}, but its send ({send.place}) already has {self._shown(send)}"
            return self._fault(FindingKind.RECEIPT_NOT_AFTER_ITS_SENDING, reason, event, send)
        origin = f" from {pair.channel.sender}" if pair.channel.sender else ""
        received = f"It has then received {counted(pair.number, 'such message')}{origin}"
        if pair.number == 1:
            reason = f"{self._at_clock(event)}, but even the earliest such send ({send.place}) has {self._shown(send)}"
        else:
            reason = (
                f"{self._at_clock(event)}. {received}, but that clock follows fewer sends: "
                f"the one at {send.place} already has {self._shown(send)}"
            )
        return self._fault(FindingKind.CLOCK_BEHIND_A_SEND, reason, event, send)

    def _with_too_few_sends(self, channel: Channel) -> list[Pair]:
        """Find the first receive whose vector is beyond fewer sends, of any senders, than it has had receives."""
        by_sender: defaultdict[int, list[int]] = defaultdict(list)
        for send in channel.sends:
            by_sender[int(self._node[send])].append(send)
        receives = np.array(channel.deliveries)
        covered = np.zeros(len(receives), np.int64)
        for sends in by_sender.values():
            chain = np.sort(self._values[sends], axis=0)
            by_entry = [
                np.searchsorted(chain[:, at], entry, "right") for at, entry in enumerate(self._values[receives].T)
            ]
            covered += np.min(by_entry, axis=0)
        needed = np.minimum(np.arange(1, len(receives) + 1), len(channel.sends))
        for position in np.flatnonzero((covered < needed) & self.stamped[receives])[:1].tolist():
            every = np.array(channel.sends)
            missed = every[~self._is_beyond(np.full(len(every), receives[position]), every)]
            return [Pair(int(receives[position]), int(missed.min()), int(needed[position]), channel)]
        return []

    def _owned_entries(self) -> Iterator[tuple[int, Numbers]]:
        """Yield each entry that the other nodes raise only by receiving, with the events of its own node.

        Any other entry may have been assigned to the wrong node, or may grow at receives that were not recognized.
        """
        if self._is_scalar:
            return
        before, after = self._steps
        grows = (self._values[after] > self._values[before]) & ~self._is_receive[after, None]
        first = np.setdiff1d(self._order, after)
        starts = (self._values[first] > 0) & ~self._is_receive[first, None]
        for entry in range(len(self._columns.nodes)):
            raisers = np.concatenate([after[grows[:, entry]], first[starts[:, entry]]])
            own = self._order[self._node[self._order] == entry]
            if len(raisers) and (self._node[raisers] == entry).all():
                yield entry, own

    def _not_closed(self) -> Fault | None:
        receives = self._order[self._is_receive[self._order]]
        for entry, own in self._owned_entries():
            counts = self._values[own, entry]
            others = receives[(self._node[receives] != entry) & (self._values[receives, entry] >= max(counts[0], 1))]
            # Several events may share a count. Only the first of them is certainly known to those who have that count.
            reached = counts[np.searchsorted(counts, self._values[others, entry], "right") - 1]
            causes = own[np.searchsorted(counts, reached)]
            for at in np.flatnonzero(~self._is_beyond(others, causes))[:1].tolist():
                event, cause = self._events[int(others[at])], self._events[int(causes[at])]
                reason = f"{self._at_clock(event)}, so it follows {placed(cause)}, which has {self._shown(cause)}"
                return self._fault(FindingKind.NOT_CAUSALLY_CLOSED, reason, event, cause)
        return None

    def _beyond_owner(self) -> Fault | None:
        """Doubt a vector that counts more events of a node than that node does, allowing for one unlogged tick."""
        for entry, own in self._owned_entries():
            ahead = self._order[self._values[self._order, entry] > self._values[own[-1], entry] + 1]
            for at in ahead[:1].tolist():
                event, last = self._events[at], self._events[int(own[-1])]
                reason = f"{self._at_clock(event)}, but {last.node} itself only reaches {self._shown(last)}"
                doubt = Doubt(Cause.INCOMPLETE, f"{reason}.", f"Include the whole log of {last.node}.")
                return self._fault(FindingKind.DANGLING_REFERENCE, doubt, event, last)
        return None

    def _unless_logged_otherwise(self, fault: Fault, messages: Messages) -> Fault:
        """Doubt a fault if the receives seem to log another clock than the one that their node has afterwards."""
        if self._shows_stamps(messages):
            habit = "each receive shows exactly the clock of a send, so that may be the stamp of its message"
        elif self._shows_earlier_clocks():
            habit = "no receive changes the clock, so each may be logged before the clock is updated"
        else:
            return fault
        remedy = "Log the clock that the receiver has after the update."
        doubt = Doubt(Cause.AMBIGUOUS, f"{fault.reason}. However, {habit}.", remedy)
        return Fault(FindingKind.UNCLEAR_CLOCK, doubt, fault.core)

    def _shows_stamps(self, messages: Messages) -> bool:
        channels = [channel for channel in messages.channels if channel.sends]
        for channel in channels:
            stamps = {clock.tobytes() for clock in self._values[channel.sends]}
            if any(clock.tobytes() not in stamps for clock in self._values[channel.deliveries]):
                return False
        return bool(channels)

    def _shows_earlier_clocks(self) -> bool:
        before, after = self._steps
        receives = self._is_receive[after]
        # The update shows on the next line. So of two receives in a row, the second has another clock.
        after_other_events = receives & ~self._is_receive[before]
        stays = (self._values[after] == self._values[before]).all(axis=1)
        return bool(after_other_events.sum() > 1 and stays[after_other_events].all())

    def _shown(self, event: Event) -> str:
        return str(event.lamport) if self._is_scalar else entries(event.vector or {})

    def _at_clock(self, event: Event) -> str:
        return f"{_described(event)} ({event.place}) at {self.name} {self._shown(event)}"

    def _fault(self, kind: str, reason: str, *core: Event) -> Fault:
        return Fault(
            kind,
            reason,
            tuple(Witness(event.place, _described(event), f"clock {self._shown(event)}", event.node) for event in core),
        )


def clocks_of(trace: Trace) -> list[Clocks]:
    """Return the kinds of clock that a trace has.

    Raises:
        TableTooLarge: they do not fit in memory.
    """
    return [Clocks(trace, name) for name in ("vector", "lamport") if marks_of(trace.events, name).any()]


def _described(event: Event) -> str:
    """Describe an event. A message need not have an id here."""
    if event.kind == "internal" or event.msg is not None:
        return described(event)
    verb, side = ("sends", "to") if event.kind == "send" else ("receives", "from")
    return f"{event.node} {verb} a message" + (f" {side} {event.peer}" if event.peer else "")
