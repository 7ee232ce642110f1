"""The switch of a run with `[hosts]`, which finds the receiver of a packet by its address.

to 10.0.0.2      the host with that address
to 10.0.0.255    every other host of that network that has the UDP port; likewise for multicasts
to 10.0.0.9      nobody. A connection fails with "No route to host", and a datagram vanishes.
to 127.0.0.1     nobody, since it has arrived already
"""

import socket
import struct
from collections.abc import Mapping

from dscheck.fault_injection.config import Host
from dscheck.fault_injection.network.hosts.traffic import DNS_PORT, Traffic, queried_name
from dscheck.fault_injection.network.packets import (
    TCP,
    UDP,
    Flow,
    Packet,
    address_to_device,
    flow_of,
    host_unreachable,
    is_for_group,
    is_on_loopback,
    opens_connection,
)
from dscheck.fault_injection.network.switch import Switch
from dscheck.fault_injection.network.taps import Tap

DEAD_END = "dead_end"  # the other end of `eth0`


def hardware_address(address: bytes) -> bytes:
    """Return the Ethernet address of the host with an IPv4 address. Programs take it for the id of their machine."""
    return b"\x02\x42" + address


class HostSwitch(Switch):
    """Forwards packets between hosts. `namespaces` and `hosts` have the same keys, the names of the places."""

    def __init__(self, namespaces: Mapping[str, int], seed: int, hosts: Mapping[str, Host]) -> None:
        super().__init__(namespaces, seed)
        self._traffic = Traffic()
        self._examined_ports: set[tuple[str, int, int]] = set()  # a place, a protocol and a port
        self._owners: dict[bytes, str] = {}
        self._hardware: dict[str, bytes] = {}
        self._broadcast_receivers: dict[bytes, list[str]] = {}
        for place, host in hosts.items():
            self._owners[host.address.packed] = place
            self._hardware[place] = hardware_address(host.address.packed)
            self._broadcast_receivers.setdefault(host.address.network.broadcast_address.packed, []).append(place)

    def traffic(self) -> Traffic:
        """Return where the packets so far were sent."""
        return self._traffic

    def _new_tap(self) -> Tap:
        return Tap(DEAD_END)

    def _forward(self, packet: Packet, sender: str) -> None:
        try:
            flow, transport = flow_of(packet)
        except struct.error, IndexError:  # Only a raw socket can send a truncated header.
            return
        protocol, _, target, _, port = flow
        if protocol == UDP:
            self._overflow.note_datagram(sender, len(packet))
        if is_on_loopback(packet):
            if protocol == UDP and port == DNS_PORT and not self._tables[sender].has_datagram_port(port):
                self._traffic.note_lookup(sender, queried_name(packet, transport))
        elif target in self._owners:
            self._examine_port(self._owners[target], flow, packet, transport)
            self._carry(packet, flow, transport, sender, self._owners[target])
        elif target in self._broadcast_receivers or is_for_group(flow):
            self._carry_to_group(packet, flow, transport, sender)
        elif protocol in (TCP, UDP) and len(target) == 4:
            self._traffic.note_stray(sender, f"{socket.inet_ntoa(target)}:{port}")
            if protocol == TCP:  # On a real network, ARP would get no reply.
                self._deliver(host_unreachable(packet, transport), sender)

    def _examine_port(self, receiver: str, flow: Flow, packet: Packet, transport: int) -> None:
        """Note if a connection or a datagram is for a port on which its receiver listens only at 127.0.0.1."""
        protocol, _, _, _, port = flow
        is_first = protocol == UDP or (protocol == TCP and opens_connection(packet, transport))
        if not is_first or (receiver, protocol, port) in self._examined_ports:
            return
        table = self._tables[receiver]
        if table.receiver_of(flow):
            self._examined_ports.add((receiver, protocol, port))
        elif table.listens_only_on_loopback(protocol, port):
            self._examined_ports.add((receiver, protocol, port))
            self._traffic.hidden_ports[str(port)].add(receiver)

    def _carry_to_group(self, packet: Packet, flow: Flow, transport: int, sender: str) -> None:
        protocol, _, target, _, port = flow
        if protocol != UDP:  # such as IGMP
            return
        for place in self._broadcast_receivers.get(target, self._tables):
            if self._tables[place].has_datagram_port(port):
                self._carry(packet.copy(), flow, transport, sender, place)

    def _carry(self, packet: Packet, flow: Flow, transport: int, sender: str, receiver: str) -> None:
        if receiver == sender:  # Its own kernel has delivered that broadcast.
            return
        self._traffic.links.add((sender, receiver))
        address_to_device(packet, self._hardware[receiver])
        self._disturb(packet, flow, transport, sender, receiver)
