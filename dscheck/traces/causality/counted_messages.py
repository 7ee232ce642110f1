"""Orders the events of different nodes by messages that have no ids.

If a node receives its nth `Reply` from a peer, that peer has sent it at least n. So the nth send precedes the nth
delivery, even if messages are lost or overtake each other. This decides logs with whole seconds, as Go prints them,
and gives `clock_condition` a bound for each delivery.

A *channel* has the receives of one name from one sender at one node, and the sends that may have caused them. An id is
a name that is used once, so a log with ids has as many channels as receives. They are therefore kept as columns.
"""

from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.peer_names import ANYONE, Peers, logged_peers
from dscheck.traces.events.arrays import Marks, Numbers, np, ranges
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import Numbering, kinds_of, marks_of

UNNAMED = -1
BY_COUNTING = Assumption(
    AssumptionKind.ORDER, "Messages order the nodes, provided that each send is declared and none arrives twice."
)


class Members(NamedTuple):
    """Sends or receives with the numbers of their channels, sorted by channel, and then in the order of each node."""

    channels: Numbers
    events: Numbers

    @staticmethod
    def in_order(trace: Trace, *parts: tuple[Numbers, Numbers]) -> Members:
        """Join and sort pairs of channels and events."""
        channels, events = map(np.concatenate, zip(*parts, strict=True))
        order = np.argsort(channels.astype(np.int64) * len(trace.events) + columns_of(trace).row[events])
        return Members(channels[order], events[order])

    def where(self, kept: Marks) -> Members:
        """Select some members."""
        return Members(self.channels[kept], self.events[kept])

    def of(self, channel: int) -> Numbers:
        """Return the events of one channel."""
        return self.events[slice(*np.searchsorted(self.channels, [channel, channel + 1]))]

    def ranks(self) -> Numbers:
        """Return the position of each member in its channel, starting at 0."""
        positions = np.arange(len(self.channels))
        is_first = np.diff(self.channels, prepend=-1) != 0
        return positions - np.maximum.accumulate(positions * is_first)


@record
class Channels:
    """The channels of a trace. A send may be a member of several.

    Attributes:
        senders: by channel, as numbered by `Peers`. With `ANYONE`, the sends are those of all nodes.
        names: by channel, the code of its name, or `UNNAMED`.
    """

    senders: Numbers
    names: Numbers
    sends: Members
    receives: Members

    def count(self, members: Members) -> Numbers:
        """Return the number of some members in each channel."""
        return np.bincount(members.channels, minlength=len(self.names))

    @cached_property
    def sent(self) -> Numbers:
        """The number of sends in each channel."""
        return self.count(self.sends)

    @cached_property
    def received(self) -> Numbers:
        """The number of receives in each channel."""
        return self.count(self.receives)

    @property
    def is_one_message(self) -> Marks:
        """Whether the name of each channel is an id, which pairs one send with one receive."""
        return np.asarray((self.names != UNNAMED) & (self.sent == 1) & (self.received == 1))

    def with_receives(self, kept: Marks) -> Channels:
        """Select some members of `receives`."""
        return self if kept.all() else replace(self, receives=self.receives.where(kept))

    def only(self, kept: Marks) -> Channels:
        """Leave the receives in some channels only. All keep their numbers."""
        return self.with_receives(kept[self.receives.channels])

    def nth_sends(self, channels: Numbers, ranks: Numbers | int = 0) -> Numbers:
        """Return, elementwise, the send of a channel at a position."""
        firsts = self.sent.cumsum() - self.sent
        sends: Numbers = self.sends.events[firsts[channels] + ranks]
        return sends


def channels_of(trace: Trace, peers: Peers, names: Numbers) -> Channels:
    """Group the messages of a trace, given the code of the name of each event.

    A send without a peer counts for every receiver, since counting too many sends only weakens the order.
    """
    columns = columns_of(trace)
    node = columns.node[columns.row]
    width = len(peers.names) + 1

    def key(name: Numbers, sender: Numbers | int) -> Numbers:
        """Number the names and senders, so that the receivers of each can follow."""
        return ((name.astype(np.int64) + 1) * width + sender + 1) * width

    receives = columns.index[kinds_of(trace.events, ("recv",))[columns.index]]
    all_keys = key(names[receives], peers.first[receives]) + node[receives]
    keys, firsts, channel = np.unique(all_keys, return_index=True, return_inverse=True)
    sends, receivers = peers.of(np.flatnonzero(kinds_of(trace.events, ("send",))))
    parts = []
    for sender in (node[sends], ANYONE):
        low = key(names[sends], sender) + np.maximum(receivers, 0)
        high = low + np.where(receivers == ANYONE, width, 1)
        owners, found = ranges(np.searchsorted(keys, low), np.searchsorted(keys, high))
        parts.append((found, sends[owners]))
    firsts = receives[firsts]
    members = Members.in_order(trace, *parts), Members.in_order(trace, (channel, receives))
    return Channels(peers.first[firsts], names[firsts], *members)


def with_counted_messages(trace: Trace) -> Trace | None:
    """Give the nth send and the nth delivery of each channel one id. Return None if there are ids, or no such pairs."""
    if marks_of(trace.events, "msg").any():
        return None
    events = columns_of(trace).events
    texts = [str(event.other.get("message", "")).lower() for event in events]
    channels = channels_of(trace, logged_peers(trace), np.fromiter(Numbering().numbers(texts), np.int64))
    is_partial = (channels.senders == ANYONE) | (channels.received > channels.sent)
    receives = channels.only(~np.isin(channels.names, channels.names[is_partial])).receives
    if not len(receives.events):
        return None
    ids: list[str | None] = [None] * len(events)
    sends = channels.nth_sends(receives.channels, receives.ranks())
    for send, receive in zip(sends.tolist(), receives.events.tolist(), strict=True):
        ids[send] = ids[receive] = str(send)
    return replace(trace, events=events.changed(msg=ids))
