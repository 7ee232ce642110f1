"""What the switch does with a packet, and what it admits to the worker. The taps and the kernel are fakes."""

from contextlib import nullcontext
from ipaddress import ip_address
from unittest.mock import Mock

import pytest

from dscheck.fault_injection.messages import RunEnded
from dscheck.fault_injection.network.links import Action, Disturbance
from dscheck.fault_injection.network.listeners import Listener, Socket
from dscheck.fault_injection.network.packets import IPV6_FRAGMENT, TCP, UDP, address_to_loopback
from dscheck.fault_injection.network.resource import Networks
from dscheck.fault_injection.network.shared_names import BoundNames
from dscheck.run_results.runs import RunOutcome, RunVerdict
from tests.support.fixtures.run_files import needs_linux
from tests.support.generators.packets import ip_packet, tcp, udp

pytestmark = needs_linux

LINK = frozenset({("1", "2")})


@pytest.fixture
def switch(monkeypatch):
    """Return a switch that routes all packets to the place 2."""
    from dscheck.fault_injection.network import switch as module

    def tap():
        return Mock(dropped_packets=lambda: 0, udp_counter=lambda _: 0)

    monkeypatch.setattr(module, "enter_network", lambda _: None)
    monkeypatch.setattr(module, "Tap", tap)
    monkeypatch.setattr(module, "SocketTable", lambda: Mock(receiver_of=lambda _: None))
    switch = module.Switch({"1": 1, "2": 2}, seed=1)
    switch._router = Mock(receiver_of=lambda *_: "2")
    return switch


def test_fault_applies_only_while_it_lasts(switch):
    switch.begin("1", Disturbance(Action.CUT, LINK))
    switch._forward(udp(1, 2), "1")
    assert (switch.end("1"), switch._taps["2"].deliver.call_count) == (1, 0)
    switch._forward(udp(1, 2), "1")
    assert switch._taps["2"].deliver.call_count == 1


@pytest.mark.parametrize(("sender", "copies"), [("1", 1), ("2", 0)])
def test_packet_on_the_loopback_interface_has_arrived_only_in_its_own_place(switch, sender, copies):
    address_to_loopback(packet := udp(1, 2))
    switch._forward(packet, sender)
    assert switch._taps["2"].deliver.call_count == copies


def test_delayed_packet_is_awaited(switch):
    switch.begin("1", Disturbance(Action.DELAY, LINK, max_delay=1000))
    switch._forward(udp(1, 2), "1")
    assert not switch.is_drained()


def test_backlog_is_awaited(switch):
    assert switch.is_drained()
    switch._read("1")
    assert not switch.is_drained()


@pytest.mark.parametrize("is_retransmitting", [True, False])
def test_retransmission_is_awaited(switch, is_retransmitting):
    switch.begin("1", Disturbance(Action.CUT, LINK))
    switch._forward(tcp(1, 2), "1")
    switch._tables["1"].receiver_of = lambda _: Socket(is_connected=True, is_retransmitting=is_retransmitting)
    assert switch.is_drained() is not is_retransmitting


@pytest.mark.parametrize(("make", "lost"), [(udp, 1), (tcp, 0)])
def test_undeliverable_datagram_is_counted(switch, make, lost):
    switch._taps["2"].deliver = lambda _: False
    switch._forward(make(1, 2), "1")
    assert switch.lost_datagrams() == lost


def test_fragment_counts_as_lost(switch):
    headers = udp(1, 2)[: -len(ip_packet(UDP, bytes(8)))]
    switch._forward(headers + ip_packet(IPV6_FRAGMENT, bytes(16), "::1"), "1")
    assert switch.lost_datagrams() == 1


def test_forwarded_datagram_is_not_counted_as_missed(switch):
    switch._taps["1"].configure_mock(dropped_packets=lambda: 1, udp_counter=lambda _: 1)
    switch._forward(udp(1, 2), "1")
    assert switch.lost_datagrams() == 0


@pytest.fixture
def networks(monkeypatch):
    """Return the networks of two nodes, in which nobody listens."""
    from dscheck.fault_injection.network import node_networks, switch

    process = object.__new__(switch.SwitchProcess)
    process._connection, process._problem = Mock(), None
    for name in ("enter_new_place", "open_network", "require_socket_tables", "reserve_ports"):
        monkeypatch.setattr(node_networks, name, Mock())
    monkeypatch.setattr(node_networks, "SocketTable", lambda: Mock(listeners=list, bound_only=list))
    monkeypatch.setattr(node_networks, "SwitchProcess", lambda *_: process)
    monkeypatch.setattr(node_networks, "_WATCH_SECONDS_PER_PLACE", 0)
    monkeypatch.setattr(node_networks.NodeNetworks, "entered", staticmethod(nullcontext))
    return node_networks.NodeNetworks(["1", "2"], seed=1)


def outcome_of_watch(networks):
    try:
        networks.watch()
    except RunEnded as end:
        return end.verdict.outcome
    return None


@pytest.mark.parametrize(
    "failure", [{"poll.return_value": False}, {"recv.side_effect": EOFError}], ids=["mute", "dead"]
)
def test_switch_that_has_failed_once_ends_the_run(networks, failure):
    networks._switch._connection = Mock(**failure)
    assert outcome_of_watch(networks) is RunOutcome.INVALID
    networks._switch._connection = Mock()
    assert outcome_of_watch(networks) is RunOutcome.INVALID


@pytest.mark.parametrize(
    ("protocol", "group_ports", "is_refused"), [(TCP, {80}, True), (UDP, {81}, True), (UDP, {80}, False)]
)
def test_only_a_port_for_broadcasts_may_be_shared(networks, monkeypatch, protocol, group_ports, is_refused):
    table = Mock(listeners=lambda: [Listener(protocol, ip_address("127.0.0.1"), 80)], bound_only=list)
    monkeypatch.setattr("dscheck.fault_injection.network.node_networks.SocketTable", lambda: table)
    networks._switch._connection.recv = lambda: group_ports
    resource = object.__new__(Networks)
    resource.places = networks
    networks.lost_datagrams = int
    with pytest.raises(RunEnded) if is_refused else nullcontext():
        resource.review(RunVerdict(RunOutcome.ACCEPTED), ())
    assert (resource.suspicion() is not None) == is_refused


def test_port_that_is_only_bound_in_two_places_is_noticed(networks, monkeypatch):
    table = Mock(listeners=list, bound_only=lambda: [Listener(TCP, ip_address("127.0.0.1"), 80)])
    monkeypatch.setattr("dscheck.fault_injection.network.node_networks.SocketTable", lambda: table)
    networks._switch._connection.recv = set
    networks.require_working()
    assert networks.separated_name() == "TCP port 80"


@pytest.mark.parametrize(("owners", "is_shared"), [("11", False), ("12", True)])
def test_abstract_socket_of_two_places_is_noticed(owners, is_shared):
    names = BoundNames()
    for place in owners:
        names.add(place, [], ["@lock"])
    assert bool(list(names.shared(()))) == is_shared
