"""Makes up for the timers of TCP in a run that skips idle time, since the kernel counts real time.

A partition of 13 s may take 0.3 s of real time. Left alone, the kernel would resend the lost data a little later, and
that would be wrong in two ways:

- All threads sleep until then, so the run would skip many seconds, and a correct program could time out. So the clock
  is held until the kernel has sent again whatever a fault has dropped.
- After 13 s of losses, the kernel would pause for up to 13 s more, and such late messages expose bugs. So the switch
  delays the first retransmission until the kernel would have sent it: 0.2, 0.6, 1.4, 3 s … after the first loss.

The kernel repeats a connection request only after a whole second, which a run would have to wait for after each
partition. So the switch keeps a dropped request, and delivers it itself at that time of the run's clock.

A switch that falls behind loses packets too, without any fault. `AccidentalLosses` holds the clock for those.
"""

from collections.abc import Callable, Iterator
from math import inf

from dscheck.base.record import mutable
from dscheck.fault_injection.idle_time.run_clock import Hold
from dscheck.fault_injection.network.links import Link
from dscheck.fault_injection.network.packets import Flow, Packet, opposite

_FIRST_PAUSE = 0.2  # seconds; TCP_RTO_MIN of Linux. Each further pause is twice as long,
_MAX_PAUSE = 120.0  # up to TCP_RTO_MAX.
_REQUEST_PAUSE = 1.0  # between two connection requests; TCP_TIMEOUT_INIT of Linux
_MAX_REPAIR_SECONDS = 2.0  # TCP repeats a connection request after one second, and data sooner.
POLL_SECONDS = 0.01  # between two looks at the sockets; one that is closed meanwhile sends nothing


@mutable
class _Loss:
    """When a flow first lost data, if it has, and when its link worked again."""

    first_time: float = inf
    healed_time: float = inf


class Retransmissions:
    """The TCP flows that may have to send again what a fault has dropped. Times are in seconds of the run's clock.

    Args:
        awaits_acknowledgement: returns whether the sender of a flow, in a place, has unacknowledged data.
    """

    def __init__(self, awaits_acknowledgement: Callable[[str, Flow], bool]) -> None:
        self._awaits_acknowledgement = awaits_acknowledgement
        self._losses: dict[Link, dict[Flow, _Loss]] = {}
        self._requests: dict[tuple[Link, Flow], tuple[Packet, float]] = {}  # each with the time of its loss
        self._hold = Hold()

    def note_loss(self, flow: Flow, link: Link, now: float, *, is_data: bool) -> None:
        """Note that a packet was dropped or turned into a reset. `is_data` says that a payload was dropped."""
        loss = self._losses.setdefault(link, {}).setdefault(flow, _Loss())
        loss.healed_time = inf
        if is_data:
            loss.first_time = min(loss.first_time, now)
        # A lost acknowledgement stalls the other end.
        self._losses.setdefault((link[1], link[0]), {}).setdefault(opposite(flow), _Loss())

    def keep_request(self, packet: Packet, flow: Flow, link: Link, now: float) -> None:
        """Keep a connection request that was dropped."""
        self._requests[link, flow] = packet, now

    def repeated_requests(
        self, now: float, is_cut: Callable[[Link], bool]
    ) -> Iterator[tuple[Packet, Flow, Link, float]]:
        """Yield each kept request whose link works again and whose sender still waits, with the delay of its turn."""
        for (link, flow), (packet, lost_time) in list(self._requests.items()):
            if is_cut(link) or is_cut((link[1], link[0])):
                continue
            del self._requests[link, flow]
            if self._awaits_acknowledgement(link[0], flow):
                yield packet, flow, link, _REQUEST_PAUSE - (now - lost_time) % _REQUEST_PAUSE

    def delay_of(self, flow: Flow, link: Link, now: float) -> float:
        """Return by how much to delay a packet with a payload that no fault drops."""
        loss = self._losses.get(link, {}).get(flow)
        if loss is None or loss.first_time == inf:
            return 0.0
        pause = _FIRST_PAUSE
        due = loss.first_time + pause
        while due < min(loss.healed_time, now):
            pause = min(2 * pause, _MAX_PAUSE)
            due += pause
        loss.first_time = inf
        return max(0.0, due - now)

    def __bool__(self) -> bool:
        """Return whether any flow may still have to send again."""
        return bool(self._losses)

    def update(self, now: float, is_cut: Callable[[Link], bool], is_delayed: Callable[[Flow], bool]) -> bool:
        """Hold the clock if only a timer of the kernel keeps a flow from going on, and return whether it is held."""
        is_awaited = False
        for link, losses in list(self._losses.items()):
            if is_cut(link) or is_cut((link[1], link[0])):
                continue
            for flow, loss in list(losses.items()):
                loss.healed_time = min(loss.healed_time, now)
                if is_awaited or is_delayed(flow) or is_delayed(opposite(flow)):
                    continue
                is_awaited = self._awaits_acknowledgement(link[0], flow)
                if not is_awaited:
                    del losses[flow]
            if not losses:
                del self._losses[link]
        self._hold.set(is_awaited)
        return is_awaited


class AccidentalLosses:
    """Holds the clock until TCP has repaired what the switch has missed. Times are in seconds of the run's clock.

    On most systems, the switch's buffer has room for six large segments, so one message of a megabyte overflows it.
    The kernel does not say whose packets it has dropped, so all connections are awaited. One that a fault blocks would
    never finish, hence the limit.

    Args:
        has_undelivered_data: returns whether any TCP socket of the run has data that its peer has not acknowledged.
    """

    def __init__(self, has_undelivered_data: Callable[[], bool]) -> None:
        self._has_undelivered_data = has_undelivered_data
        self._deadline = -inf
        self._next_look = inf
        self._hold = Hold()

    def note_loss(self, now: float) -> None:
        """Note that a packet was lost."""
        self._deadline = now + _MAX_REPAIR_SECONDS
        self._next_look = now + POLL_SECONDS

    def update(self, now: float) -> bool:
        """Hold the clock or release it, and return whether it is held."""
        if now >= self._next_look:
            is_awaited = now < self._deadline and self._has_undelivered_data()
            self._next_look = now + POLL_SECONDS if is_awaited else inf
        is_held = self._next_look < inf
        self._hold.set(is_held)
        return is_held
