"""Finds the network namespace to which the switch of `dscheck run` must deliver a packet.

Each node has a namespace of its own, called a *place*, and the clients and services share one. All of them use
127.0.0.1, so an address does not identify the receiver. The receiver is the place that has a socket for the packet's
*flow*: its protocol, addresses and ports.

Asking the kernel about each place for each packet would be slow, so the answers are cached, by flow and by listening
port. Either cache is emptied when it is full.
"""

from collections.abc import Callable, Mapping

from dscheck.fault_injection.network.listeners import Socket
from dscheck.fault_injection.network.packets import TCP, UDP, Flow, Packet, opens_connection, opposite, refused_flow

MAX_ENTRIES = 50_000  # in each cache


class Router:
    """Routes packets between places. For each place, `lookups` finds the socket that would receive a flow there."""

    def __init__(self, lookups: Mapping[str, Callable[[Flow], Socket | None]]) -> None:
        self._lookups = lookups
        self._receivers: dict[Flow, str] = {}
        self._port_owners: dict[tuple[int, bytes, int], str] = {}

    def __len__(self) -> int:
        return len(self._receivers) + len(self._port_owners)

    def receiver_of(self, packet: Packet, flow: Flow, transport: int, sender: str) -> str:
        """Return the place that must receive a packet, whose header of TCP, UDP or ICMP is at the offset `transport`.

        If no place has a socket for it, it goes to the place that had one last, or else back to the sender. The kernel
        there refuses it as usual. The former matters for a node that is down and partitioned: its peers must see a
        timeout, and not "connection refused".
        """
        protocol = flow[0]
        if protocol == TCP and not opens_connection(packet, transport):
            receiver = self._receivers.get(flow)
            if receiver is None:
                receiver = self._remember(flow, sender, self._search(flow, default=None))
            return receiver
        if protocol in (TCP, UDP):
            return self._find(flow, sender)
        refused = refused_flow(packet, protocol, transport)  # An ICMP error goes to the sender of the refused packet.
        if refused is None or refused[0] not in (TCP, UDP):
            return sender
        return self._find(opposite(refused), sender)

    def _find(self, flow: Flow, sender: str) -> str:
        """Route a datagram or the start of a connection. A cached answer is checked, since the port may have moved."""
        protocol, _, target, _, target_port = flow
        receiver = self._receivers.get(flow, self._port_owners.get((protocol, target, target_port)))
        if receiver is None or not self._lookups[receiver](flow):
            receiver = self._search(flow, default=receiver)
        return self._remember(flow, sender, receiver)

    def _remember(self, flow: Flow, sender: str, receiver: str | None) -> str:
        """Cache the receiver of a flow and of its replies, and return it. Without one, return the sender."""
        if receiver is None:
            return sender
        if len(self._receivers) >= MAX_ENTRIES:
            self._receivers.clear()
        self._receivers[flow] = receiver
        self._receivers[opposite(flow)] = sender
        return receiver

    def _search(self, flow: Flow, default: str | None) -> str | None:
        """Ask all places. A connected socket wins, since its ephemeral port may equal a listening one elsewhere."""
        listening = None
        for place, lookup in self._lookups.items():
            if found := lookup(flow):
                if found.is_connected:
                    return place
                listening = place
        if listening is None:
            return default
        if len(self._port_owners) >= MAX_ENTRIES:
            self._port_owners.clear()
        protocol, _, target, _, target_port = flow
        self._port_owners[protocol, target, target_port] = listening
        return listening
