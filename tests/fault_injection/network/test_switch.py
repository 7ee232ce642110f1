"""The switch with real sockets. Each test runs in a child process, and all its sockets are in private networks."""

import errno
import functools
import os
import signal
import socket
import time
from contextlib import closing, suppress
from multiprocessing import get_context
from pathlib import Path
from random import Random

import pytest

pytest.importorskip("fcntl", reason="`dscheck run` needs Linux")

from dscheck.fault_injection.messages import RunEnded
from dscheck.fault_injection.network import links, namespaces, routing
from dscheck.fault_injection.network.links import Action, Disturbance
from dscheck.fault_injection.network.node_networks import NodeNetworks
from dscheck.host import linux
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import eventually, needs_linux, require_namespaces

pytestmark = [pytest.mark.second_tier, needs_linux, pytest.mark.filterwarnings("ignore:.*use of fork")]

NODES = ("1", "2")
HANG_SECONDS = 120
both_families = pytest.mark.parametrize("host", ["127.0.0.1", "::1"])


def in_child(test):
    """Run a test in a child process, since nothing can leave a user namespace again."""

    @functools.wraps(test)
    def run(**arguments):
        require_namespaces(for_partitions=True)
        if ":" in "".join(map(str, arguments.values())) and not Path("/proc/sys/net/ipv6").exists():
            pytest.skip("this system has no IPv6")
        child = get_context("fork").Process(target=test, kwargs=arguments)
        child.start()
        child.join()
        assert child.exitcode == 0

    return run


def new_socket(networks, place, host="127.0.0.1", kind=socket.SOCK_STREAM, port=None):
    with networks.entered(place):
        end = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, kind)
    end.settimeout(HANG_SECONDS)
    if port is not None:
        end.bind((host, port))
        if kind == socket.SOCK_STREAM:
            end.listen()
    return end


def datagram_socket(networks, place, host="127.0.0.1", port=None):
    return new_socket(networks, place, host, socket.SOCK_DGRAM, port)


def connection(networks, client_place, server_place, host="127.0.0.1", port=5001):
    with new_socket(networks, server_place, host, port=port) as listener:
        client = new_socket(networks, client_place, host)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        client.connect((host, port))
        server = listener.accept()[0]
    server.settimeout(HANG_SECONDS)
    return client, server


def numbers_through(networks, disturbance, count=60):
    """Send numbered datagrams from node 1 to node 2 under a fault. Return those that arrive, and the fault's count."""
    sender, receiver = datagram_socket(networks, "1"), datagram_socket(networks, "2", port=5001)
    networks.begin("1", disturbance)
    for number in range(count):
        sender.sendto(bytes([number]), ("127.0.0.1", 5001))
        networks.is_drained()  # The switch forwards a packet before it answers a later request.
    affected = networks.end("1")
    assert eventually(networks.is_drained)
    sender.sendto(b"end", ("127.0.0.1", 5001))
    return [data[0] for data in iter(lambda: receiver.recv(9), b"end")], affected


# --- Without a fault, the places act as one loopback interface ---


@pytest.mark.parametrize(
    ("bound", "target", "source"),
    [
        ("127.0.0.1", "127.0.0.1", "127.0.0.1"),
        ("127.0.0.2", "127.0.0.2", "127.0.0.1"),
        ("0.0.0.0", "127.0.0.1", "127.0.0.1"),
        ("0.0.0.0", "0.0.0.0", "127.0.0.1"),
        ("::1", "::1", "::1"),
        ("::", "127.0.0.1", "::ffff:127.0.0.1"),
    ],
)
@in_child
def test_addresses_are_unchanged(bound, target, source):
    with closing(NodeNetworks(NODES, 1)) as networks:
        for number, (client_place, server_place) in enumerate([("1", "2"), ("client", "1"), ("2", "2")]):
            port = 5001 + number
            listener = new_socket(networks, server_place, bound, port=port)
            client = new_socket(networks, client_place, target)
            client.connect((target, port))
            assert listener.accept()[1][:2] == (source, client.getsockname()[1])
            server = datagram_socket(networks, server_place, bound, port)
            client = datagram_socket(networks, client_place, target)
            for request in (b"first", b"second"):
                client.sendto(request, (target, port))
                data, peer = server.recvfrom(9)
                assert (data, peer[:2]) == (request, (source, client.getsockname()[1]))
                server.sendto(b"reply", peer)
                assert client.recv(9) == b"reply"
        assert networks.lost_datagrams() == 0


@both_families
@in_child
def test_closed_ports_refuse(host):
    with closing(NodeNetworks(NODES, 1)) as networks:
        connection(networks, "1", "2", host)  # Node 2 has listened on 5001, and nobody on 5002.
        with datagram_socket(networks, "2", host, 5001) as server:
            datagram_socket(networks, "1", host).sendto(b"x", (host, 5001))
            server.recv(1)
        for port in (5001, 5002):
            for _ in range(20):  # beyond the kernel's usual rate of refusals
                assert new_socket(networks, "1", host).connect_ex((host, port)) == errno.ECONNREFUSED
                client = datagram_socket(networks, "1", host)
                client.connect((host, port))
                client.send(b"x")
                with pytest.raises(ConnectionRefusedError):
                    client.recv(1)


@both_families
@in_child
def test_large_messages_arrive_although_the_tables_are_emptied(host):
    routing.MAX_ENTRIES = 1
    with closing(NodeNetworks(NODES, 1)) as networks:
        client, server = connection(networks, "1", "2", host)
        sender, receiver = datagram_socket(networks, "2", host), datagram_socket(networks, "1", host, 5002)
        for seed in range(20):
            message = Random(seed).randbytes(65_000)
            sender.sendto(message, (host, 5002))
            assert receiver.recv(1 << 16) == message
            client.sendall(message)
            assert server.makefile("rb").read(len(message)) == message


@in_child
def test_port_may_move_to_another_node():
    with closing(NodeNetworks(NODES, 1)) as networks:
        client = datagram_socket(networks, "client")
        for place in ("1", "2", "1"):
            with datagram_socket(networks, place, port=5001) as server:
                client.sendto(place.encode(), ("127.0.0.1", 5001))
                assert server.recv(1) == place.encode()
                networks.require_working()


@both_families
@in_child
def test_client_is_never_assigned_the_port_of_another_node(host):
    namespaces._ASSIGNED_PORTS = range(50_000, 50_012)  # The clients get the last four.
    with closing(NodeNetworks(NODES, 1)) as networks:
        listeners = []
        for place, port in (("1", 50_008), ("2", 50_009), ("2", 50_010)):
            listeners.append(new_socket(networks, place, host, port=port))
            networks.require_working()
        for listener in listeners:
            client = new_socket(networks, "client", host)
            client.connect(listener.getsockname())
            assert client.getsockname()[1] == listener.accept()[1][1] == 50_011


# --- Faults ---


@in_child
def test_partition_drops_packets_and_tcp_repeats_them_before_the_network_is_drained():
    with closing(NodeNetworks(NODES, 1)) as networks:
        client, server = connection(networks, "1", "2")
        outside_client, outside_server = connection(networks, "client", "1", port=5002)
        networks.begin("1", links.partition("1", NODES, 1, Random(1)))
        client.send(b"x")
        outside_client.send(b"y")
        assert outside_server.recv(1) == b"y"
        time.sleep(0.8)
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.recv(1)
        assert networks.end("1") > 0
        assert eventually(networks.is_drained)
        assert server.recv(1) == b"x"


@pytest.mark.parametrize(
    ("action", "is_right"),
    [
        (Action.CUT, lambda numbers, affected: not numbers and affected == 60),
        (Action.LOSE, lambda numbers, affected: numbers == sorted(numbers) and len(numbers) == 60 - affected < 60),
        (Action.DUPLICATE, lambda numbers, affected: len(set(numbers)) == 60 < len(numbers) == 60 + affected),
        (Action.DELAY, lambda numbers, affected: numbers != sorted(numbers) == list(range(affected))),
        (Action.RESET, lambda numbers, affected: numbers == list(range(60)) and not affected),
    ],
)
@in_child
def test_fault_of_datagrams(action, is_right):
    with closing(NodeNetworks(NODES, 1)) as networks:
        assert is_right(*numbers_through(networks, Disturbance(action, frozenset({("1", "2")}), 0.3)))
        assert networks.lost_datagrams() == 0


@both_families
@in_child
def test_reset_breaks_both_ends(host):
    with closing(NodeNetworks(NODES, 1)) as networks:
        client, server = connection(networks, "1", "2", host)
        networks.begin("1", links.reset("1", NODES, 1, Random(1)))
        with pytest.raises(ConnectionResetError):
            all(client.send(b"x") and server.recv(1) for _ in range(100))
        with pytest.raises(ConnectionResetError):
            client.recv(1)
        assert networks.end("1") > 0


# --- Failures of the network itself ---


@in_child
def test_two_nodes_on_one_port_are_refused():
    with closing(NodeNetworks(NODES, 1)) as networks:
        listeners = [new_socket(networks, node, f"127.0.0.{node}", port=5001) for node in NODES]
        networks.require_working()
        listeners.append(new_socket(networks, "client", "127.0.0.2", port=5001))
        with pytest.raises(RunEnded, match="port 5001") as end:
            networks.require_working()
        assert end.value.verdict.outcome is RunOutcome.INVALID


@in_child
def test_dead_switch_is_an_error():
    with closing(NodeNetworks(NODES, 1)) as networks:
        os.kill(networks.switch_pid, signal.SIGKILL)
        for call in (networks.require_working, networks.is_drained):
            with pytest.raises(RunEnded) as end:
                call()
            assert end.value.verdict.outcome is RunOutcome.INVALID


@pytest.mark.parametrize("count", [1_000, 30_000])  # The receiver overflows, and then the switch too.
@in_child
def test_datagrams_that_a_slow_switch_loses_are_counted(count):
    with closing(NodeNetworks(NODES, 1)) as networks:
        sender, receiver = datagram_socket(networks, "1"), datagram_socket(networks, "2", port=5001)
        os.kill(networks.switch_pid, signal.SIGSTOP)
        for _ in range(count):
            sender.sendto(b"x", ("127.0.0.1", 5001))
        os.kill(networks.switch_pid, signal.SIGCONT)
        assert eventually(networks.is_drained)
        receiver.setblocking(False)
        received = 0
        with suppress(BlockingIOError):
            while receiver.recv(1):
                received += 1
        assert networks.lost_datagrams() == count - received > 0


@in_child
def test_switch_ends_with_its_worker():
    linux.adopt_orphans()
    worker = os.fork()
    if worker == 0:
        networks = NodeNetworks(NODES, 1)
        assert networks.is_drained()
        os.kill(os.getpid(), signal.SIGKILL)
    assert os.waitpid(worker, 0)[1] == signal.SIGKILL
    assert os.wait()[1] == 0  # That is the switch, which this process has adopted.


@pytest.mark.parametrize("target", ["127.255.255.255", "255.255.255.255", "239.1.2.3"])
@in_child
def test_broadcast_reaches_each_bound_place_once_unless_a_fault_drops_it(target):
    with closing(NodeNetworks(NODES, 1)) as networks:
        ends = [datagram_socket(networks, place, "0.0.0.0", 5001) for place in ("1", "2", "client")]
        for end in ends:
            end.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
            end.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("239.1.2.3") + bytes(4))
        networks.begin("1", Disturbance(Action.CUT, frozenset({("1", "2")})))
        ends[0].sendto(b"cut", (target, 5001))
        assert eventually(networks.is_drained)
        assert networks.end("1") == 1
        for text in (b"healed", b"end"):
            ends[0].sendto(text, (target, 5001))
        received = [list(iter(functools.partial(end.recv, 9), b"end")) for end in ends]
        assert received == [[b"cut", b"healed"], [b"healed"], [b"cut", b"healed"]]


@both_families
@in_child
def test_private_network_resolves_its_addresses_as_a_machine_does(host):
    namespaces.enter_private_network()
    for family in (socket.AF_UNSPEC, socket.AF_INET6 if ":" in host else socket.AF_INET):
        assert socket.getaddrinfo(host, 1, family, flags=socket.AI_ADDRCONFIG)[0][4][0] == host
