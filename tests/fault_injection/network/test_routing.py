"""Which place gets a packet, and which listeners conflict."""

import errno
import struct
from functools import partial
from ipaddress import ip_address
from unittest.mock import Mock

import pytest

from dscheck.fault_injection.messages import RunEnded
from dscheck.fault_injection.network import routing
from dscheck.fault_injection.network.listeners import Listener, Socket, _describes_socket, shared_ports
from dscheck.fault_injection.network.packets import TCP, UDP, flow_of
from dscheck.fault_injection.network.routing import Router
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import needs_linux
from tests.support.generators.packets import ACK, SYN, refusal, tcp, udp


class Places:
    """`sockets` has the place and the port of each listener, and also the peer's port for each connected socket."""

    def __init__(self, *sockets):
        self.sockets = set(sockets)
        self.router = Router({place: partial(self.lookup, place) for place in "abc"})

    def lookup(self, place, flow):
        *_, source, target = flow
        if (place, target, source) in self.sockets:
            return Socket(is_connected=True, is_retransmitting=False)
        return Socket(is_connected=False, is_retransmitting=False) if (place, target) in self.sockets else None

    def route(self, packet, sender):
        return self.router.receiver_of(packet, *flow_of(packet), sender)


@pytest.mark.parametrize("header", [{}, {"host": "::1"}, {"options": bytes(8)}])
def test_connection_reaches_its_listener_and_replies_return(header):
    places = Places(("b", 80))
    assert places.route(tcp(40000, 80, SYN, **header), "a") == "b"
    assert places.route(tcp(80, 40000, SYN | ACK, **header), "b") == "a"
    assert places.route(tcp(40000, 80, **header), "a") == "b"


@pytest.mark.parametrize("packet", [tcp(40000, 80, SYN), udp(40000, 80)])
def test_closed_port_belongs_to_its_last_listener_until_another_takes_it(packet):
    places = Places()
    for sockets, receiver in [(set(), "a"), ({("b", 80)}, "b"), (set(), "b"), ({("c", 80)}, "c")]:
        places.sockets = sockets
        assert places.route(packet, "a") == receiver


@pytest.mark.parametrize("host", ["127.0.0.1", "::1"])
def test_refusal_returns_to_the_sender_of_the_datagram(host):
    places = Places(("a", 40000))
    assert places.route(refusal(udp(40000, 80, host=host), host), "b") == "a"


def test_tables_are_bounded_and_connections_survive_that(monkeypatch):
    monkeypatch.setattr(routing, "MAX_ENTRIES", 10)
    places = Places(("b", 80), ("b", 50051, 80), ("c", 50051), *(("c", port) for port in range(100, 200)))
    for port in (*range(100, 200), 50051):
        assert places.route(tcp(40000, port, SYN), "a") == "c"
    assert len(places.router) <= 22
    assert places.route(tcp(80, 50051), "a") == "b"  # Its assigned port equals the fixed one of a listener.


@pytest.mark.parametrize(
    ("first", "second", "is_shared"),
    [
        ("127.0.0.1", "127.0.0.1", True),
        ("127.0.0.2", "0.0.0.0", True),
        ("::", "127.0.0.1", True),
        ("::ffff:127.0.0.1", "127.0.0.1", True),
        ("0.0.0.0", "::ffff:127.0.0.1", True),
        ("::ffff:127.0.0.1", "::ffff:127.0.0.1", True),
        ("127.0.0.1", "127.0.0.2", False),
        ("::1", "0.0.0.0", False),
    ],
)
def test_addresses_on_one_port(first, second, is_shared):
    listeners = {"a": [Listener(TCP, ip_address(first), 80)], "b": [Listener(TCP, ip_address(second), 80)]}
    assert shared_ports(listeners) == ({(80, TCP, ("a", "b"))} if is_shared else set())


def test_port_may_be_shared_within_a_place_or_by_protocols():
    address = ip_address("127.0.0.1")
    assert not shared_ports({"a": [Listener(TCP, address, 80)] * 2, "b": [Listener(UDP, address, 80)]})


@needs_linux
def test_shared_port_ends_the_run_unless_it_has_only_changed_hands():
    from dscheck.fault_injection.network.node_networks import NodeNetworks

    listeners = [Listener(TCP, ip_address("127.0.0.1"), 80)]
    both = {"1": listeners, "2": listeners}
    networks = NodeNetworks.__new__(NodeNetworks)
    networks._namespaces, networks._reserved, networks._switch = {}, {}, Mock()
    networks._listeners = Mock(side_effect=[both, {"1": [], "2": listeners}])
    networks._shared_datagram_ports = set()
    networks.require_working()
    networks._listeners = lambda: both
    with pytest.raises(RunEnded, match="port 80") as end:
        networks.require_working()
    assert end.value.verdict.outcome is RunOutcome.INVALID


def test_error_of_the_kernel_does_not_mean_that_no_socket_exists():
    def error(number):
        return struct.pack("IHH8xi", 20, 2, 0, -number)

    assert not _describes_socket(error(errno.ENOENT), 0)
    with pytest.raises(PermissionError):
        _describes_socket(error(errno.EPERM), 0)
