"""Counts the UDP datagrams that `dscheck run` loses by accident, so that the program is not blamed for them.

In a run with network faults, all packets pass through the *switch*, a process that carries them between the network
namespaces (*places*) of the nodes. A real loopback interface drops no datagram that its receiver has room for, and a
program may rely on that. But a switch that falls behind loses them in two ways:

- The kernel's buffer for the switch overflows, so the switch never sees the packet.
- The switch catches up, and delivers in one *burst* what was sent slowly. Then the receiver's buffer overflows.

If this count is not 0, a failed run is reported as unknown. TCP repairs such losses, so they do not count.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Protocol

_OVERHEAD_BYTES = 768  # what the kernel adds to a datagram in a receiver's buffer
# A burst begins when the switch has forwarded this much without catching up. It is well below the 212,992 bytes that
# a receiver's buffer has by default, since the kernel may charge a datagram twice its size.
_BURST_BYTES = 48_000


class Counters(Protocol):
    """The kernel's counts for one place, as `taps.Tap` provides them."""

    def dropped_packets(self) -> int:
        """Return how many packets from this place, of any protocol, the switch has missed."""

    def udp_counter(self, name: str) -> int:
        """Return a counter of /proc/net/snmp."""


class Overflow:
    """The losses of all places. `undeliverable` counts the datagrams that the switch could not hand over."""

    def __init__(self, places: Mapping[str, Counters]) -> None:
        self._places = places
        self._taken: Counter[str] = Counter()  # the datagrams that the switch has read, by sender
        self._bytes_since_idle = 0
        self._overflows_before_burst: int | None = None  # None unless a burst lasts
        self._lost_in_bursts = 0
        self.undeliverable = 0

    def note_datagram(self, sender: str, size: int) -> None:
        """Note that the switch is about to forward a datagram of `size` bytes.

        Only during a burst is the switch blamed for what receivers drop. At other times the receiver is the cause, as
        when it is paused, and a real network would lose those datagrams too.
        """
        self._taken[sender] += 1
        if self._bytes_since_idle >= _BURST_BYTES and self._overflows_before_burst is None:
            self._overflows_before_burst = self._receiver_overflows()
        self._bytes_since_idle += size + _OVERHEAD_BYTES

    def note_idle(self) -> None:
        """Note that the switch has forwarded all that it has read, which ends a burst."""
        self._bytes_since_idle = 0
        if self._overflows_before_burst is not None:
            self._lost_in_bursts += self._lost_in_current_burst()
            self._overflows_before_burst = None

    def lost_datagrams(self) -> int:
        """Return the number of lost datagrams so far.

        The kernel does not say which of the packets that the switch missed were datagrams. So that number is estimated
        as the datagrams sent minus those read, which is too high while some are still in flight.
        """
        lost = self.undeliverable + self._lost_in_bursts + self._lost_in_current_burst()
        for name, place in self._places.items():
            if dropped := place.dropped_packets():
                # QUIC sends several datagrams with one call, so more may be taken than were counted as sent.
                lost += min(dropped, abs(place.udp_counter("OutDatagrams") - self._taken[name]))
        return lost

    def _lost_in_current_burst(self) -> int:
        if self._overflows_before_burst is None:
            return 0
        return self._receiver_overflows() - self._overflows_before_burst

    def _receiver_overflows(self) -> int:
        return sum(place.udp_counter("RcvbufErrors") for place in self._places.values())
