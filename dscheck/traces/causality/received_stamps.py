"""Compares the Lamport clocks of a node with the stamps of the messages that it has received.

    b  receives a message with the stamp 9
    b  sends with the clock 5                 rejected, whether or not the log has the send of the first message

A crash or a recovery forgets the stamps. The copies of a broadcast keep its clock, although a reply to the first may
arrive before the last is sent.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property

from dscheck.traces.account import Cause
from dscheck.traces.causality.clock_table import ClockTable
from dscheck.traces.causality.verified import doubtful
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.clock_kinds import LAMPORT
from dscheck.traces.events.event import CRASH
from dscheck.traces.events.packed_events import STAMP
from dscheck.traces.events.stated_meanings import RECOVER
from dscheck.traces.events.stated_values import integer_in
from dscheck.traces.finding import Fault
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import witness


def stamps_of(table: ClockTable) -> dict[int, int]:
    """Return the stamp of each receive that has one, if the table is that of the Lamport clocks."""
    has_stamp = table.events.with_other_fields([STAMP]) & table.is_receive
    if table.kind is not LAMPORT or not has_stamp.any():
        return {}
    stamps = map(integer_in, table.events.field_values(STAMP)[has_stamp])
    pairs = zip(np.flatnonzero(has_stamp).tolist(), stamps, strict=True)
    return {at: stamp for at, stamp in pairs if stamp is not None}


class ReceivedStamps:
    """The result of one pass over the events of each node.

    Attributes:
        is_compared: the receives with a stamp whose node shows a clock then or later.
    """

    def __init__(self, table: ClockTable) -> None:
        self._table = table
        self.is_compared: Marks = np.zeros(len(table.events), bool)
        self._stamps = stamps_of(table)
        self._certain: tuple[int, int] | None = None  # an event, and the receive that it is behind
        self._unless_copy: tuple[int, int] | None = None  # likewise, a send that may be a copy of a broadcast
        if not self._stamps:
            return
        offenders = sorted(self._offenders())
        self._certain = next(((at, receive) for at, receive, may_be_copy in offenders if not may_be_copy), None)
        self._unless_copy = next(((at, receive) for at, receive, may_be_copy in offenders if may_be_copy), None)

    @cached_property
    def unsent(self) -> set[int]:
        """The receives whose stamp is the clock of no send."""
        table = self._table
        sent = set(table.values[table.is_send & table.stamped, 0].tolist()) if self._stamps else set()
        return {at for at, stamp in self._stamps.items() if stamp not in sent}

    def fault(self) -> Fault | None:
        """Return the first clock that does not exceed a stamp which its node has received."""
        return self._certain and self._behind(*self._certain)

    def doubtful_fault(self) -> Fault | None:
        """Return such a send that repeats the clock of the previous one, if their receivers are not both known."""
        if self._unless_copy is None:
            return None
        fault = self._behind(*self._unless_copy)
        clause = "unless that send is a further copy of a broadcast"
        return doubtful(fault, fault.kind, Cause.AMBIGUOUS, clause, "Capture the receiver of each send as `{to}`.")

    def cover(self, receives: Numbers, sends: Numbers) -> Marks:
        """Return which receives have a stamp that is at least the clock of their send, so that this rule suffices."""
        stamps = np.array([self._stamps.get(at, -1) for at in receives.tolist()], object)
        return np.asarray(stamps >= self._table.values[sends, 0].clip(0), bool)

    def _offenders(self) -> Iterator[tuple[int, int, bool]]:
        """Yield each event that is behind a receive, that receive, and whether the event may be a copy."""
        table, stamps = self._table, self._stamps
        clocks = table.values[:, 0].tolist()
        actions, peers = map(table.events.column, ("action", "peer"))
        is_send, has_clock = table.is_send.tolist(), (table.stamped & table.must_tick).tolist()
        for _, start, end in table.columns.spans():
            received: list[int] = []  # the receives since the last clock
            largest: int | None = None  # the receive with the largest stamp
            sent: int | None = None  # the clock of the previous send
            receivers: set[str | None] = set()  # of the sends with that clock
            for at in table.columns.index[start:end].tolist():
                if actions[at] in (CRASH, RECOVER):
                    received, largest, sent = [], None, None
                if at in stamps:
                    received.append(at)
                    largest = at if largest is None or stamps[at] > stamps[largest] else largest
                if not has_clock[at]:
                    continue
                repeats_clock = is_send[at] and clocks[at] == sent
                lacks_receiver = peers[at] is None or None in receivers
                is_copy = repeats_clock and not lacks_receiver and peers[at] not in receivers
                if not is_copy:
                    self.is_compared[received] = True
                    received.clear()
                    if largest is not None and clocks[at] <= stamps[largest]:
                        yield at, largest, repeats_clock and lacks_receiver
                if is_send[at]:
                    if not repeats_clock:
                        receivers.clear()
                    receivers.add(peers[at])
                    sent = clocks[at]

    def _behind(self, event: int, receive: int) -> Fault:
        table, stamp = self._table, self._stamps[receive]
        got = table.events[receive]
        origin = "that message has" if event == receive else f"it has already received ({got.place})"
        reason = f"{table.at_clock(event)}, but {origin} the stamp {stamp}.\nThe clock should be at least {stamp + 1}."
        fault = table.fault(FindingKind.CLOCK_BEHIND_A_SEND, reason, event)
        if event == receive:
            return fault
        return replace(fault, core=(*fault.core, witness(got, f"stamp {stamp}")))
