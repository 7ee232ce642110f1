"""Checks logical clocks that need not tick on every line, with messages that need not have ids.

`vector_rules` and `scalar_clocks` demand that each event ticks. Many programs log a line without a tick, or count only
their sends. What they all promise is Lamport's *clock condition*, that a clock never contradicts happens-before:

1. The clock of a node never goes back.
2. After its kth receive on a channel of `counted_messages`, the clock of a node is beyond k of the channel's sends.
   For a vector, "beyond" means "at least". So it does for a hybrid clock under `--ticks some`, since those of
   CockroachDB and MongoDB merge without a tick; `hybrid_schemes` recognizes such clocks without that option.
   A unique id makes a channel of one message.
3. A vector that counts an event of another node is at least the vector of that event.

These bound a clock from below. `exact_merges` bounds a vector from above, and `standing_clocks` finds missed ticks.

L. Lamport: Time, clocks, and the ordering of events in a distributed system. CACM 21(7), 1978.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from itertools import chain
from typing import NamedTuple

from dscheck.base.wording import counted
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.clock_table import ClockTable, correction
from dscheck.traces.causality.counted_messages import Channel
from dscheck.traces.causality.hybrid_schemes import HybridSchemes, Scheme
from dscheck.traces.causality.log_starts import COLLECT_OR_DECLARE, is_complete
from dscheck.traces.causality.logged_messages import Messages
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.clock_kinds import HYBRID
from dscheck.traces.events.header_fields import header_value
from dscheck.traces.events.packed_events import ABSENT
from dscheck.traces.finding import Fault
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import placed

_IF_MERGES_ALONE = "If a receive merges the clock without a tick, pass --ticks some."


class Pair(NamedTuple):
    """A receive, and a send that it must follow, since it is the `number`th on their channel."""

    receive: int
    send: int
    number: int
    channel: Channel


class _Pairs(NamedTuple):
    """Many of `Pair`, as columns. `channels` has their positions in a list."""

    receives: Numbers
    sends: Numbers
    numbers: Numbers
    channels: Numbers


def _concatenated(lists: list[list[int]]) -> tuple[Numbers, Numbers, Numbers]:
    """Return the items of some lists, the position of the list of each item, and where each list and the end begin."""
    sizes = np.fromiter(map(len, lists), np.int64, len(lists))
    items = np.fromiter(chain.from_iterable(lists), np.int64)
    return items, np.repeat(np.arange(len(lists)), sizes), np.append(0, sizes.cumsum())


class ClockCondition:
    """The three rules for one kind of clock. The reason of a fault is a `Doubt` if it is not certain."""

    def __init__(self, table: ClockTable, messages: Messages) -> None:
        self._table = table
        self._messages = messages
        self._values = table.values
        self._schemes: HybridSchemes | None = None

    def allow_hybrid_schemes(self) -> HybridSchemes:
        """Compare receives as the scheme of these hybrid clocks demands. The caller must report that scheme."""
        pairs = self._pairs(self._certain_channels())
        self._schemes = HybridSchemes(self._table, pairs.receives, pairs.sends)
        return self._schemes

    def fault(self) -> Fault | None:
        """Return the first violation that the certain channels show."""
        fault = self._going_back() or self._below_certain_send() or self._not_closed()
        return fault and self.unless_logged_otherwise(fault)

    def doubt(self) -> Fault | None:
        """Return a violation that a missing line or a message to the node itself would explain."""
        messages = self._messages
        if (fault := self._below_excused_send()) is not None:
            return fault
        is_cut = messages.have_ids and self._earlier_events  # That explains why some ids are never sent.
        doubtful = [] if is_cut else [*messages.doubtful(), *messages.without_own_sends()]
        return self._below_doubtful_send(doubtful) or self._beyond_owner()

    def fault_of_receives(self) -> Fault | None:
        """Check the second rule alone, without the first receives of a channel that has a surplus.

        Those may have no send, as when a token is in the inbox of a node from the start.
        """
        if fault := self._below_certain_send():
            return self.unless_logged_otherwise(fault)
        channels = [one._replace(deliveries=one.deliveries[-len(one.sends) :]) for one in self._messages.doubtful()]
        return self._below_excused_send() or self._below_doubtful_send(channels)

    def fault_without_own_sends(self) -> Fault | None:
        """Return a receive that violates the second rule unless its node has sent to itself."""
        broken = self._broken_pairs(list(self._messages.without_own_sends()))
        return self._pair_fault(broken[0]) if broken else None

    def unmerged_without_clock(self) -> tuple[int, int, int] | None:
        """Return a receive without a clock, its send, and its node's next clock, if that is not beyond the send."""
        table = self._table
        if not (table.is_receive & ~table.stamped).any():
            return None
        channels = [*self._messages.channels, *self._messages.without_own_sends()]
        pairs = self._pairs([channel for channel in channels if channel.sends], ~table.stamped)
        following = np.searchsorted(table.columns.row[table.order], table.columns.row[pairs.receives])
        later = np.append(table.order, -1)[following]
        has_later = (later >= 0) & (table.node[later] == table.node[pairs.receives])
        is_behind = has_later & ~self._is_beyond(later, pairs.sends)
        found = zip(*(events[is_behind].tolist() for events in (pairs.receives, pairs.sends, later)), strict=True)
        return min(found, default=None)

    def compared(self) -> int:
        """Return the number of receives whose clocks were compared with that of a send."""
        pairs = self._pairs([channel for channel in self._messages.channels if channel.sends])
        return int(self._table.stamped[pairs.sends].sum())

    def _going_back(self) -> Fault | None:
        table = self._table
        before, after = table.steps
        offenders = after[(self._values[after] < self._values[before]).any(axis=1)]
        if not len(offenders):
            return None
        event = int(offenders.min())
        earlier = int(table.previous[event])
        reason = f"{table.at_clock(event)}, after {table.cited(earlier)}, but a clock should never go back."
        expected = table.expected(event, self._only_send_of(event))
        fault = table.fault(FindingKind.BACKWARDS, f"{reason}\n{correction(expected, len(offenders))}", event, earlier)
        return replace(fault, is_unique=len(offenders) == 1)

    def _only_send_of(self, event: int) -> int:
        """Return the send of a receive if only one fits, and otherwise -1."""
        channels = (one for one in self._messages.certain() if len(one.sends) == 1 and event in one.deliveries)
        return next((channel.sends[0] for channel in channels), -1)

    def _pairs(self, channels: list[Channel], chosen: Marks | None = None) -> _Pairs:
        """Pair the kth receive of each channel with its kth smallest send, or else with its last one.

        Args:
            chosen: the receives to return. The default is those with a clock.
        """
        sends, of_send, first_send = _concatenated([channel.sends for channel in channels])
        sends = sends[np.lexsort((self._values.sum(axis=1)[sends], of_send))]
        receives, of_receive, first_receive = _concatenated([channel.deliveries for channel in channels])
        kept = np.flatnonzero((self._table.stamped if chosen is None else chosen)[receives])
        own = of_receive[kept]
        ranks = np.minimum(kept - first_receive[own], np.diff(first_send)[own] - 1)
        return _Pairs(receives[kept], sends[first_send[own] + ranks], ranks + 1, own)

    def _is_beyond(self, receives: Numbers, sends: Numbers) -> Marks:
        if self._schemes and self._schemes.found:
            return self._schemes.fits(self._schemes.found, receives, sends)
        later, earlier = self._values[receives], self._values[sends]
        return np.asarray((later > earlier if self._must_exceed_send else later >= earlier).all(axis=1))

    @cached_property
    def _must_exceed_send(self) -> bool:
        if self._table.kind is HYBRID:
            return bool(header_value(self._table.trace.header, "ticks") != "some")
        return self._table.is_scalar

    def _broken_pairs(self, channels: list[Channel]) -> list[Pair]:
        """Return the receives that violate the second rule, in the order of the trace."""
        # The clocks of one sender form a chain, and so do all scalar clocks. Vectors of several senders do not.
        chains: list[Channel] = []
        broken: list[Pair] = []
        for channel in channels:
            if self._table.is_scalar or channel.sender is not None or len(channel.sends) == 1:
                chains.append(channel)
            else:
                broken += self._with_too_few_sends(channel)
        pairs = self._pairs(chains)
        is_broken = ~self._is_beyond(pairs.receives, pairs.sends)
        for receive, send, number, position in np.stack(pairs, axis=1)[is_broken].tolist():
            broken.append(Pair(receive, send, number, chains[position]))
        return sorted(broken, key=lambda pair: pair.receive)

    def _is_identified(self, channel: Channel) -> bool:
        return self._messages.have_ids and bool(channel.name)

    def _unreadable_send(self, pair: Pair) -> Doubt | None:
        return None if self._is_identified(pair.channel) else self._messages.unreadable_send(pair.channel, pair.send)

    @cached_property
    def _earlier_events(self) -> dict[str, int]:
        """The most events that each node had before its first line, if the log visibly begins in the middle of a run.

        Then no node begins with its first tick. A Lamport clock may start at 1, so none may begin with its second
        either, unless two begin with a count that no logged send explains. Its receives must also be seen to merge.
        """
        table = self._table
        firsts = table.order[table.previous[table.order] < 0]
        before, after = table.steps
        rises = table.counts[after] - table.counts[before]
        step = int(rises[rises > 0].min()) if (rises > 0).any() else 1
        counts = table.counts[firsts]
        if is_complete(table.trace) or table.kind is HYBRID or (counts <= step).any():
            return {}
        if table.is_scalar:  # A receive raises the count too.
            is_explained = np.isin(counts - step, table.counts[table.is_send])
            shows_a_merge = (rises[table.is_receive[after]] > step).any()
            unexplained = (~(table.is_receive[firsts] & is_explained)).sum()
            if not shows_a_merge or (unexplained < 2 and (counts <= 2 * step).any()):
                return {}
        nodes = (table.columns.nodes[node] for node in table.node[firsts].tolist())
        return dict(zip(nodes, (counts // step - 1).tolist(), strict=True))

    def _without_early_receives(self, channel: Channel) -> Channel:
        """Remove as many receives as may be of messages that were in flight when the log began."""
        earlier = self._earlier_events
        if self._is_identified(channel):
            return channel
        if self._hides_its_start:
            in_flight = self._receives_before_sends(channel)
        else:
            in_flight = sum(earlier.values()) if channel.sender is None else earlier.get(channel.sender, 0)
        return channel._replace(deliveries=channel.deliveries[in_flight:]) if in_flight else channel

    @cached_property
    def _hides_its_start(self) -> bool:
        """Whether the log may begin in the middle without a sign in its clocks, which follow the physical time."""
        return self._table.kind is HYBRID and not is_complete(self._table.trace)

    def _receives_before_sends(self, channel: Channel) -> int:
        """Count the receives that are logged before all sends of their channel: by their times, or in one file."""
        events = self._table.events
        ends = [*channel.sends, *channel.deliveries]
        times, files = events.numbers("time"), events.files()[1]
        if (times[ends] != ABSENT).all():
            positions = times
        elif (files[ends] == files[ends[0]]).all():
            positions = events.lines()
        else:
            return 0
        return int((positions[channel.deliveries] < positions[channel.sends].min()).sum())

    def _certain_channels(self) -> list[Channel]:
        channels = map(self._without_early_receives, self._messages.certain())
        return [channel for channel in channels if channel.deliveries]

    def _below_certain_send(self) -> Fault | None:
        pairs = self._broken_pairs(self._certain_channels())
        broken = [pair for pair in pairs if not self._unreadable_send(pair)]
        if not broken:
            return None
        first = broken[0]
        fault = self._pair_fault(first)
        last_line = correction(self._table.expected(first.receive, first.send), len(broken))
        if self._merges_without_tick(broken):
            last_line += f"\n{_IF_MERGES_ALONE}"
        is_unique = len(broken) == 1 and len(first.channel.sends) == 1
        return replace(fault, reason=f"{fault.reason}.\n{last_line}", is_unique=is_unique)

    def _merges_without_tick(self, broken: list[Pair]) -> bool:
        """Return whether `--ticks some` would allow these receives of a hybrid clock."""
        counts = self._table.counts
        return self._table.kind is HYBRID and all(counts[pair.receive] == counts[pair.send] for pair in broken)

    def _below_excused_send(self) -> Fault | None:
        """Return the doubt about a receive that `_below_certain_send` has passed over."""
        if not (self._table.trace.unparsed or self._earlier_events or self._hides_its_start):
            return None
        if not (broken := self._broken_pairs(self._messages.certain())):
            return None
        fault = self._pair_fault(broken[0])
        if unreadable := self._unreadable_send(broken[0]):
            problem = f"{fault.reason}, unless a line that is unreadable ({unreadable.place}) is a send too."
            return replace(fault, reason=Doubt(Cause.UNREADABLE, problem, "Have that line read, or ignored."))
        problem = f"{fault.reason}, unless a message was sent before the log begins."
        return replace(fault, reason=Doubt(Cause.INCOMPLETE, problem, COLLECT_OR_DECLARE))

    def _below_doubtful_send(self, channels: list[Channel]) -> Fault | None:
        if not (broken := self._broken_pairs(channels)):
            return None
        fault = self._pair_fault(broken[0])
        problem = f"{fault.reason}, unless a send is missing or was not read, or the node has sent to itself."
        remedy = "Each send needs its receiver, or each message an id."
        return replace(fault, reason=Doubt(Cause.INCOMPLETE, problem, remedy))

    def _pair_fault(self, pair: Pair) -> Fault:
        table = self._table
        received, sent, place = table.at_clock(pair.receive), table.shown(pair.send), table.events[pair.send].place
        if self._is_identified(pair.channel):
            reason = f"{received}, but its send ({place}) already has {sent}"
            return table.fault(FindingKind.RECEIPT_NOT_AFTER_ITS_SENDING, reason, pair.receive, pair.send)
        origin = f" from {pair.channel.sender}" if pair.channel.sender else ""
        if pair.number == 1:
            reason = f"{received}, but even the earliest such send ({place}) has {sent}"
        else:
            reason = (
                f"{received}. It has then received {counted(pair.number, 'such message')}{origin}, "
                f"but that clock follows fewer sends: the one at {place} already has {sent}"
            )
        return table.fault(FindingKind.CLOCK_BEHIND_A_SEND, reason, pair.receive, pair.send)

    def _with_too_few_sends(self, channel: Channel) -> list[Pair]:
        """Find the receives whose vectors are beyond fewer sends, of any senders, than their node has had receives."""
        by_sender: defaultdict[int, list[int]] = defaultdict(list)
        for send in channel.sends:
            by_sender[int(self._table.node[send])].append(send)
        receives = np.array(channel.deliveries)
        covered = np.zeros(len(receives), np.int64)
        missed = np.full(len(receives), len(self._values))  # the first send that each receive is not beyond
        for sends in by_sender.values():
            chain = np.sort(self._values[sends], axis=0)
            by_entry = [
                np.searchsorted(chain[:, at], entry, "right") for at, entry in enumerate(self._values[receives].T)
            ]
            count = np.min(by_entry, axis=0)
            covered += count
            ranked = np.array(sends)[np.argsort(self._values[sends].sum(axis=1), kind="stable")]
            missed = np.minimum(missed, np.append(ranked, len(self._values))[count])
        needed = np.minimum(np.arange(1, len(receives) + 1), len(channel.sends))
        positions = np.flatnonzero((covered < needed) & self._table.stamped[receives]).tolist()
        return [Pair(int(receives[at]), int(missed[at]), int(needed[at]), channel) for at in positions]

    def _owned_entries(self) -> Iterator[tuple[int, Numbers]]:
        """Yield each entry that the other nodes raise only by receiving, with the events of its own node.

        Any other entry may have been assigned to the wrong node, or may grow at receives that were not recognized.
        """
        if not self._table.is_scalar:
            owners = self._table.owners
            yield from ((entry, self._table.events_of(entry)) for entry, node in owners.items() if node == entry)

    def _not_closed(self) -> Fault | None:
        table = self._table
        receives = table.order[table.is_receive[table.order]]
        cause_of: dict[int, int] = {}
        for entry, own in self._owned_entries():
            counts = self._values[own, entry]
            others = receives[(table.node[receives] != entry) & (self._values[receives, entry] >= max(counts[0], 1))]
            # Several events may share a count. Only the first of them is certainly known to those who have that count.
            reached = counts[np.searchsorted(counts, self._values[others, entry], "right") - 1]
            causes = own[np.searchsorted(counts, reached)]
            lacks = ~self._is_beyond(others, causes)
            cause_of |= zip(others[lacks].tolist(), causes[lacks].tolist(), strict=True)
        if not cause_of:
            return None
        event, cause = min(cause_of.items())
        follows = f"so it follows {placed(table.events[cause])}, which has {table.shown(cause)}"
        send = self._only_send_of(event)
        last_line = correction(table.expected(event, cause if send < 0 else send), len(cause_of))
        reason = f"{table.at_clock(event)}, {follows}.\n{last_line}"
        return table.fault(FindingKind.NOT_CAUSALLY_CLOSED, reason, event, cause)

    def _beyond_owner(self) -> Fault | None:
        """Doubt a vector that counts more events of a node than that node does, allowing for one unlogged tick."""
        table = self._table
        for entry, own in self._owned_entries():
            last = int(own[-1])
            ahead = table.order[self._values[table.order, entry] > self._values[last, entry] + 1]
            for event in ahead[:1].tolist():
                owner = table.columns.nodes[entry]
                reason = f"{table.at_clock(event)}, but {owner} itself only reaches {table.shown(last)}"
                doubt = Doubt(Cause.INCOMPLETE, f"{reason}.", f"Include the whole log of {owner}.")
                return table.fault(FindingKind.DANGLING_REFERENCE, doubt, event, last)
        return None

    def unless_logged_otherwise(self, fault: Fault) -> Fault:
        """Doubt a fault if the receives seem to log another clock than the one that their node has afterwards."""
        if self._shows_stamps():
            habit = "each receive shows exactly the clock of a send, so that may be the stamp of its message"
        elif self._shows_earlier_clocks():
            habit = "no receive changes the clock, so each may be logged before the clock is updated"
        else:
            return fault
        remedy = "Log the clock that the receiver has after the update."
        headline = fault.reason.partition("\n")[0]
        doubt = Doubt(Cause.AMBIGUOUS, f"{headline} However, {habit}.", remedy)
        return Fault(FindingKind.UNCLEAR_CLOCK, doubt, fault.core)

    def _shows_stamps(self) -> bool:
        channels = [channel for channel in self._messages.channels if channel.sends]
        for channel in channels:
            stamps = {clock.tobytes() for clock in self._values[channel.sends]}
            if any(clock.tobytes() not in stamps for clock in self._values[channel.deliveries]):
                return False
        return bool(channels)

    def _shows_earlier_clocks(self) -> bool:
        if self._schemes and not self._schemes.is_possible(Scheme.LOGS_BEFORE_UPDATE):
            return False
        before, after = self._table.steps
        receives = self._table.is_receive[after]
        # The update shows on the next line. So of two receives in a row, the second has another clock.
        after_other_events = receives & ~self._table.is_receive[before]
        stays = (self._values[after] == self._values[before]).all(axis=1)
        return bool(after_other_events.sum() > 1 and stays[after_other_events].all())
