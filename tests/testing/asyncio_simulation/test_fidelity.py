"""Each program runs on real loopback sockets and in the simulation, and must behave in the same way."""

import asyncio
import contextvars
import copy
import errno
import gc
import inspect
import math
import os
import platform
import select
import signal
import socket
import ssl
import struct
import sys
import tempfile
import threading
import time
import weakref
from contextlib import ExitStack, closing, nullcontext
from decimal import Decimal
from functools import partial

import pytest

import dscheck
from dscheck.testing.asyncio_simulation.event_loop import SteppedLoop
from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = [
    pytest.mark.second_tier,
    pytest.mark.skipif(sys.platform != "linux", reason="the simulated sockets follow Linux"),
]
SETTLE = 0.05


async def callback_order():
    order = []

    async def add(label):
        order.append(label)
        await asyncio.sleep(0.001)
        order.append(label)

    await asyncio.gather(*map(add, range(7)))
    return order


async def timers_with_one_duration():
    loop = asyncio.get_running_loop()
    order = []
    for number in range(4):  # The rounding of a deadline depends on the time.
        loop.call_later(0.01, order.append, number)
        loop.call_at(loop.time() + 0.01, order.append, None)
        await asyncio.sleep(0.013)
    return order


async def generator_hooks():
    async def numbers():
        yield 1

    started = []
    sys.set_asyncgen_hooks(firstiter=started.append)
    await asyncio.sleep(0)
    return [number async for number in numbers()], len(started)


async def sockets_that_are_ready_before_they_are_watched(writes):
    loop = asyncio.get_running_loop()
    order = []

    def serve(name, sock):
        order.append((name, sock.recv(1)))
        loop.remove_reader(sock)
        loop.remove_writer(sock)

    with socket.socket(type=socket.SOCK_DGRAM) as early, socket.socket(type=socket.SOCK_DGRAM) as late:
        for sock in (early, late):
            sock.bind(("127.0.0.1", 0))
            sock.sendto(b"x", sock.getsockname())
            await asyncio.sleep(0.01)
        loop.add_reader(late, serve, "late", late)
        (loop.add_writer if writes else loop.add_reader)(early, serve, "early", early)
        loop.add_writer(late, int)  # It keeps its place.
        await asyncio.sleep(0.01)
    return order


async def sockets_that_a_shutdown_makes_readable():
    loop = asyncio.get_running_loop()
    order = []
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as first, socket.socket() as second:
        for number, sock in enumerate((first, second)):
            sock.settimeout(0)
            await loop.sock_connect(sock, listener.getsockname())
            loop.add_reader(sock, lambda sock=sock, number=number: (order.append(number), loop.remove_reader(sock)))
        second.shutdown(socket.SHUT_RD)
        first.shutdown(socket.SHUT_RD)
        await asyncio.sleep(0.01)
        listener.accept()[0].close()
    return order


async def half_close():
    async def echo(reader, writer):
        writer.writelines([await reader.read(), b"!"])
        writer.close()

    async with await asyncio.start_server(echo, "127.0.0.1", 0) as server:
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        writer.write(b"abc" * 100_000)
        writer.write_eof()
        reply = await reader.read()
        writer.close()
    return len(reply), reply[-4:]


async def refused():
    with socket.socket() as not_listening:
        not_listening.bind(("127.0.0.1", 0))
        try:
            await asyncio.open_connection(*not_listening.getsockname())
        except OSError as error:
            return type(error)


async def closed_peer(unread):
    loop = asyncio.get_running_loop()
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as client:
        listener.setblocking(False)
        client.setblocking(False)
        await loop.sock_connect(client, listener.getsockname())
        peer, _ = await loop.sock_accept(listener)
        client.send(unread)
        peer.send(b"bye")
        await asyncio.sleep(SETTLE)
        peer.close()
        results = []
        for call in [partial(client.recv, 9)] * 3 + [partial(client.send, b"x")] * 2:
            await asyncio.sleep(SETTLE)
            try:
                results.append(call())
            except OSError as error:
                results.append(type(error))
        return results


def outcome(call):
    try:
        return call()
    except OSError as error:
        return errno.errorcode[error.errno]


def readiness(sock):
    poller = select.poll()
    poller.register(sock, select.POLLIN | select.POLLOUT | select.POLLRDHUP)
    return [events for _, events in poller.poll(0)], [len(ready) for ready in select.select([sock], [sock], [sock], 0)]


async def polling(abort):
    loop = asyncio.get_running_loop()
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as client:
        listener.setblocking(False)
        client.setblocking(False)
        results = [readiness(client), readiness(listener)]
        await loop.sock_connect(client, listener.getsockname())
        results.append(readiness(listener))
        peer, _ = await loop.sock_accept(listener)
        peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", abort, 0))
        receive = partial(client.recv, 9)
        for call in (receive, partial(peer.send, b"x"), receive, peer.close, receive):
            results.append(outcome(call))
            await asyncio.sleep(SETTLE / 5)
            results.append(readiness(client))
        return results


async def ended_connection(how):
    loop = asyncio.get_running_loop()
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as client:
        listener.setblocking(False)
        client.setblocking(False)
        await loop.sock_connect(client, listener.getsockname())
        address = client.getsockname()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", how == "reset", 0))
        client.close()
        await asyncio.sleep(SETTLE / 5)
        peer, accepted = await loop.sock_accept(listener)
        with peer:
            results = [accepted == address]
            for direction in (socket.SHUT_RD, socket.SHUT_WR, socket.SHUT_RDWR):
                results += map(outcome, (lambda: peer.getpeername() == address, partial(peer.shutdown, direction)))
                await asyncio.sleep(SETTLE / 5)
            return results


async def accepted_connection(how):
    loop = asyncio.get_running_loop()
    with socket.socket() as listener, socket.socket() as client, socket.socket() as successor:
        for sock in (listener, successor):
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, how == "reuse")
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", how == "abort", 0))
        listener.bind(("127.0.0.1", 0))
        listener.listen()
        listener.setblocking(False)
        client.setblocking(False)
        await loop.sock_connect(client, listener.getsockname())
        peer, _ = await loop.sock_accept(listener)
        listener.close()
        client.send(b"x")
        await loop.sock_recv(peer, 1)
        send = partial(client.send, b"x")
        calls = {
            "abort": [peer.close, partial(client.recv, 9)],
            "shut": [partial(peer.shutdown, socket.SHUT_RDWR), send, send, *[partial(peer.recv, 9)] * 2],
            "misuse": [client.listen, partial(client.shutdown, 7)],
        }.get(how, [partial(successor.bind, peer.getsockname())])
        with peer:
            results = []
            for call in calls:
                results.append(outcome(call))
                await asyncio.sleep(SETTLE / 5)
            return results


async def localhost_connection(bound_to):
    async with await asyncio.start_server(lambda reader, writer: writer.close(), bound_to, 0) as server:
        results = []
        for host in ("127.0.0.1", bound_to):
            try:
                reader, writer = await asyncio.open_connection(host, server.sockets[0].getsockname()[1])
                results.append(await reader.read())
                writer.close()
            except OSError as error:
                results.append(type(error))
        return results


async def full_backlog():
    loop = asyncio.get_running_loop()
    with socket.create_server(("127.0.0.1", 0), backlog=1) as listener, ExitStack() as stack:
        listener.setblocking(False)
        clients = [stack.enter_context(socket.socket()) for _ in range(3)]
        for client in clients:
            client.setblocking(False)
            client.connect_ex(listener.getsockname())
            await asyncio.sleep(SETTLE / 5)
        connected = [len(select.select([], clients, [], 0)[1])]
        for _ in clients:
            stack.enter_context((await loop.sock_accept(listener))[0])
        return [*connected, len(select.select([], clients, [], 0)[1])]


async def wildcard_addresses():
    with socket.socket(type=socket.SOCK_DGRAM) as sock:
        results = [sock.getsockname(), socket.getaddrinfo(None, 1, socket.AF_INET, flags=socket.AI_PASSIVE)[0][4]]
        sock.connect(("127.0.0.1", 9))
        return [*results, sock.getsockname()[0], sock.getpeername(), socket.getaddrinfo("127.0.0.1", 1)]


async def unconnected_reader():
    loop = asyncio.get_running_loop()
    calls = set()
    with socket.socket() as sock:
        loop.add_reader(sock, lambda: calls.add(loop.remove_reader(sock)))
        await asyncio.sleep(SETTLE / 5)
    return calls


async def malformed_addresses():
    errors = []
    with socket.socket(type=socket.SOCK_DGRAM) as sock:
        for address in (["127.0.0.1", 9], ("127.0.0.1", "9"), ("127.0.0.1", 9, 0), (None, 9), ("127.0.0.1", 1 << 16)):
            for call in (sock.bind, sock.connect, partial(sock.sendto, b"x")):
                with pytest.raises((TypeError, OverflowError)) as caught:
                    call(address)
                errors.append(caught.type)
    return errors


async def invalid_arguments():
    add_handler = asyncio.get_running_loop().add_signal_handler
    errors = []
    with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagram:
        for function, *args in [
            (stream.settimeout, "5"),
            (stream.settimeout, -1),
            (stream.setsockopt, socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 60.0),
            (stream.setsockopt, socket.SOL_SOCKET, socket.SO_LINGER, 0),
            (datagram.setsockopt, socket.IPPROTO_TCP, socket.TCP_NODELAY, 1),
            (datagram.getsockopt, socket.IPPROTO_TCP, socket.TCP_NODELAY),
            (stream.setsockopt, socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("hh", 1, 0)),
            (datagram.sendto, b"x", ("127.0.0.1", 0)),
            (stream.recv, -1),
            (datagram.recv, 1e3),
            (add_handler, signal.SIGTERM, refused),
            (add_handler, signal.SIGKILL, print),
            (signal.signal, signal.SIGKILL, print),
            (signal.signal, signal.SIGTERM, None),
        ]:
            with pytest.raises((TypeError, ValueError, RuntimeError, OSError)) as caught:
                function(*args)
            errors.append(caught.type)
    with pytest.raises(ValueError, match="main thread"):
        await asyncio.to_thread(signal.signal, signal.SIGTERM, print)
    with pytest.raises(RuntimeError, match="main thread"):
        await asyncio.to_thread(add_handler, signal.SIGTERM, print)
    return errors


# Each call gets a connected socket `s` with b"abc" waiting, and together they use every parameter of every method.
SOCKET_CALLS = [
    lambda s: (s.recv(2, socket.MSG_PEEK), s.recv(9, socket.MSG_DONTWAIT), outcome(lambda: s.recv(1))),
    lambda s: (s.recv_into(buffer := bytearray(9), nbytes=2, flags=socket.MSG_PEEK), buffer),
    lambda s: (s.send(b"x", socket.MSG_NOSIGNAL), s.sendall(b"x", 0), s.sendmsg([b"x", b"y"], [], 0)),
    lambda s: (s.setblocking(True), s.getblocking(), s.timeout, s.settimeout(2), s.gettimeout()),
    lambda s: (s.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 5), s.getsockopt(1, socket.SO_KEEPALIVE, 4)),
    lambda s: (s.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE), s.type, s.family, s.proto, s.shutdown(socket.SHUT_WR)),
    lambda s: (outcome(lambda: s.bind(("127.0.0.1", 0))), s.getsockname() != s.getpeername()),
    lambda s: (s.close(), s.fileno(), *map(outcome, (s.getsockname, lambda: s.recv(1), lambda: s.send(b"x")))),
]
DATAGRAM_CALLS = [
    lambda s: (s.recvfrom(2, socket.MSG_PEEK)[0], s.recvfrom(2)[0], s.connect_ex(s.getpeername())),
    lambda s: (s.sendto(b"x", 0, s.getpeername()), s.sendmsg([b"x"], [], 0, s.getpeername())),
]


async def socket_methods(kind):
    loop = asyncio.get_running_loop()
    pairs = []
    for call in SOCKET_CALLS if kind == socket.SOCK_STREAM else SOCKET_CALLS[:5] + DATAGRAM_CALLS:
        sock, peer = socket.socket(type=kind), socket.socket(type=kind)
        sock.setblocking(False)
        peer.setblocking(False)
        peer.bind(("127.0.0.1", 0))
        if kind == socket.SOCK_STREAM:
            with peer as listener:
                listener.listen(1)
                await loop.sock_connect(sock, listener.getsockname())
                peer, _ = await loop.sock_accept(listener)
        else:
            sock.connect(peer.getsockname())
            peer.connect(sock.getsockname())
        peer.send(b"abc")
        pairs.append((call, sock, peer))
    await asyncio.sleep(SETTLE)
    results = [call(sock) for call, sock, _ in pairs]
    for _, sock, peer in pairs:
        sock.close()
        peer.close()
    return results


async def reused_descriptors():
    numbers = []

    def note(reader, writer):
        numbers.append(writer.get_extra_info("socket").fileno())
        writer.close()

    async with await asyncio.start_server(note, "127.0.0.1", 0) as server:
        for _ in range(2):
            reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
            await reader.read()
            note(reader, writer)
            await writer.wait_closed()
    return [numbers.index(number) for number in numbers]


async def forgotten_reader():
    """A socket that inherits the registration of a closed one is not watched."""
    loop = asyncio.get_running_loop()
    calls = set()
    for index in range(2):
        with socket.socket(type=socket.SOCK_DGRAM) as sock:
            sock.bind(("127.0.0.1", 0))
            loop.add_reader(sock.fileno(), lambda index=index, sock=sock: calls.add((index, sock.recv(1))))
            sock.sendto(b"x", sock.getsockname())
            await asyncio.sleep(SETTLE)
    return calls


async def sent_file(**options):
    loop = asyncio.get_running_loop()
    with socket.create_server(("127.0.0.1", 0)) as listener, tempfile.TemporaryFile() as file:
        listener.setblocking(False)
        _, writer = await asyncio.open_connection(*listener.getsockname())
        receiver, _ = await loop.sock_accept(listener)
        file.write(b"abcd")
        file.seek(1)  # The system call ignores the position, unlike asyncio's fallback.
        sending = asyncio.create_task(loop.sendfile(writer.transport, file, **options))
        await asyncio.sleep(0)
        with pytest.raises(RuntimeError, match="sendfile is in progress"):
            writer.write(b"ping")
        count = await sending
        await asyncio.sleep(SETTLE)
        with receiver, closing(writer):
            return count, file.tell(), receiver.recv(9)


async def signal_between_sockets(is_woken=False):
    loop = asyncio.get_running_loop()
    order = []

    def serve(sock, name):
        loop.remove_writer(sock)
        loop.call_soon(order.append, name)

    with socket.socket(type=socket.SOCK_DGRAM) as first, socket.socket(type=socket.SOCK_DGRAM) as second:
        loop.add_writer(first, serve, first, "first")
        if is_woken:
            loop.call_soon_threadsafe(int)
        loop.add_signal_handler(signal.SIGUSR1, order.append, "signal")
        signal.raise_signal(signal.SIGUSR1)
        loop.add_writer(second, serve, second, "second")
        await asyncio.sleep(SETTLE)
    return order


async def signal_of_a_job():
    loop = asyncio.get_running_loop()
    order = []
    thread = contextvars.ContextVar("thread", default="loop")

    def job():
        time.sleep(SETTLE)
        thread.set("job")
        loop.call_soon(order.append, "callback")
        signal.raise_signal(signal.SIGUSR1)

    loop.add_signal_handler(signal.SIGUSR1, int)
    signal.signal(signal.SIGUSR1, lambda *_: order.append(thread.get()))
    await asyncio.to_thread(job)
    return order


async def signal_mask_of_a_job():
    previous = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    job = asyncio.get_running_loop().run_in_executor(None, signal.pthread_sigmask, signal.SIG_BLOCK, [])
    signal.pthread_sigmask(signal.SIG_SETMASK, previous)
    return await job


async def default_timeout_of_an_accepted_socket():
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as client, ExitStack() as undo:
        client.setblocking(False)
        await asyncio.get_running_loop().sock_connect(client, listener.getsockname())
        undo.callback(socket.setdefaulttimeout, socket.getdefaulttimeout())
        socket.setdefaulttimeout(3)
        return undo.enter_context(listener.accept()[0]).gettimeout()


async def deadlines_of_tied_timers():
    loop = asyncio.get_running_loop()
    deadline = loop.time() + 1
    return [loop.call_at(deadline, int).when() - deadline for _ in range(3)]


@pytest.mark.parametrize(
    "program",
    [
        *(sent_file, partial(sent_file, offset=2, count=1, fallback=False), deadlines_of_tied_timers),
        *(signal_between_sockets, partial(signal_between_sockets, True), signal_of_a_job, signal_mask_of_a_job),
        *(reused_descriptors, default_timeout_of_an_accepted_socket),
        pytest.param(forgotten_reader, marks=pytest.mark.skipif(sys.platform != "linux", reason="needs epoll")),
        *(callback_order, half_close, refused, partial(closed_peer, b""), partial(closed_peer, b"x")),
        *(full_backlog, wildcard_addresses, unconnected_reader, malformed_addresses, invalid_arguments),
        *(partial(polling, False), partial(polling, True)),
        *(partial(ended_connection, "reset"), partial(ended_connection, "close")),
        *(partial(accepted_connection, how) for how in ("abort", "shut", "misuse", "rebind", "reuse")),
        *(partial(localhost_connection, "127.0.0.1"), partial(localhost_connection, "127.0.1.1")),
        *(timers_with_one_duration, generator_hooks, sockets_that_a_shutdown_makes_readable),
        *(partial(sockets_that_are_ready_before_they_are_watched, writes) for writes in (False, True)),
        *(partial(socket_methods, socket.SOCK_STREAM), partial(socket_methods, socket.SOCK_DGRAM)),
    ],
)
def test_every_schedule_gives_the_real_result(program):
    expected = asyncio.run(program())

    async def main(node):
        assert await program() == expected

    bound = 0 if getattr(program, "func", None) is socket_methods else 1
    explore_node(main, split=1, samples=10, bound=bound, assume="no-connection")


@pytest.mark.parametrize(
    ("host", "dialled", "reason"),
    [
        *((host, None, "through localhost") for host in (None, "0.0.0.0", "127.0.0.1", "localhost")),
        ("127.0.0.1", "server", "bound to localhost"),
        ("server", None, None),
        ("0.0.0.0", "server", None),
    ],
)
def test_a_server_that_other_hosts_cannot_really_reach_is_unknown(host, dialled, reason):
    def scenario(world):
        advertised = []

        async def serve(node):
            server = await asyncio.start_server(lambda reader, writer: None, host, 80)
            advertised.append(server.sockets[0].getsockname()[0])

        async def connect_later(node):
            await asyncio.sleep(1)
            await asyncio.open_connection(dialled or advertised[0], 80)

        world.node("server", serve)
        world.node("client", connect_later)

    with pytest.raises(dscheck.SimulationUnknown, match=reason) if reason else nullcontext():
        dscheck.assert_explored(scenario, samples=0)


def test_each_node_has_its_own_host_name():
    async def main(node):
        assert socket.gethostname() == platform.node() == node.name
        assert socket.gethostbyname(socket.gethostname()) == node.ip

    explore_node(main)


@pytest.mark.parametrize("read", [socket.gethostname, platform.node, lambda: platform.uname().node])
def test_a_condition_has_no_host_name(read):
    def two_leaders(world):
        for name in "ab":
            world.node(name, lambda node: asyncio.sleep(0))
        world.always(lambda: sum(read() == leader for leader in "ab") <= 1)

    with pytest.raises(dscheck.SimulationUnknown, match="host name"):
        dscheck.assert_explored(two_leaders, samples=0)


def explore_lookups(*names):
    async def main(node):
        assert socket.gethostbyname(node.name) == node.ip

    return dscheck.assert_explored(lambda world: [world.node(name, main) for name in names], samples=0)


def test_a_name_denotes_one_node():
    assert "not simulated" not in str(explore_lookups("A", "a", "127.0.1.3"))
    assert "not simulated: the address 127.0.0.7" in str(explore_lookups("127.0.0.7"))
    with pytest.raises(dscheck.SimulationUnknown, match="more than one node"):
        explore_lookups("127.0.1.2", "127.0.1.3")


def test_an_ephemeral_port_is_a_free_one():
    async def main(node):
        sockets = [socket.socket() for _ in range(3)]
        sockets[0].bind(("127.0.0.1", 0))
        sockets[1].bind(("127.0.0.1", sockets[0].getsockname()[1] + 2))
        sockets[2].bind(("127.0.0.1", 0))

    assert explore_node(main).runs


@pytest.mark.parametrize(
    ("sizes", "buffer"), [([60_000] * 5, None), ([65_000] * 3 + [1000] * 20, None), ([1000] * 4, 1024)]
)
def test_a_pass_says_if_a_real_receive_buffer_could_have_filled(sizes, buffer):
    async def main(node):
        sock = socket.socket(type=socket.SOCK_DGRAM)
        if buffer:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        sock.bind(("127.0.0.1", 0))
        for size in sizes:
            sock.sendto(bytes(size), sock.getsockname())
        await asyncio.sleep(1)
        sock.recv(1)

    assert "a full receive buffer" in str(explore_node(main, bound=0, samples=0).notes)


def test_a_pass_says_that_the_scenario_reads_the_real_host_name():
    def scenario(world):
        world.node("a", lambda node, _name=socket.gethostname(): asyncio.sleep(0))  # noqa: B008

    assert "not simulated: the host name" in str(dscheck.assert_explored(scenario, samples=0))


def test_a_failure_names_what_was_not_modelled_in_its_run():
    async def main(node):
        with socket.socket(type=socket.SOCK_DGRAM) as sock:
            sock.bind(("127.0.0.1", 9))
            sock.sendto(b"x", (node.ip, 9))
            await asyncio.sleep(1)
            assert not select.select([sock], [], [], 0)[0]

    with pytest.raises(dscheck.SimulationFailure, match="bound to localhost"):
        explore_node(main)


def test_a_message_for_the_exception_handler_is_no_failure():
    async def main(node):
        asyncio.get_running_loop().call_exception_handler({"message": "a peer has left", "exception": None})

    assert explore_node(main).runs


def poll_for_ever(sock):
    poller = select.poll()
    poller.register(sock)
    poller.poll(math.inf)


@pytest.mark.parametrize(
    ("call", "error"),
    [
        (lambda _: threading.Lock().acquire(timeout=-0.5), ValueError),
        (lambda _: threading.RLock().acquire(timeout=None), TypeError),
        (lambda _: threading.Lock().acquire(timeout=math.inf), OverflowError),
        (lambda _: time.sleep(math.inf), OverflowError),
        (lambda sock: sock.settimeout(Decimal(1)), TypeError),
        (lambda sock: select.select([], [sock], [], -0.5), ValueError),
        (poll_for_ever, OverflowError),
        (lambda sock: sock.listen(1.5), TypeError),
        (lambda sock: sock.recv_into(b"x"), TypeError),
        (copy.deepcopy, TypeError),
        (lambda _: socket.gethostbyname(None), TypeError),
        (lambda sock: sock.recv(0, flags=0), TypeError),
        (lambda sock: sock.setblocking(flag=False), TypeError),
        (lambda sock: sock.send(memoryview(b"abcd")[::2]), BufferError),
        (lambda sock: select.select([], [sock], [], timeout=0), TypeError),
        (lambda _: time.sleep(seconds=0), TypeError),
        (lambda _: os.urandom(size=2), TypeError),
    ],
)
def test_an_invalid_argument_raises_the_real_error(call, error):
    async def main(node):
        with socket.socket() as sock, pytest.raises(error):
            await asyncio.to_thread(call, sock)

    asyncio.run(main(None))
    assert not explore_node(main).unfinished


def test_a_socket_that_is_ready_for_writing_keeps_its_place_when_data_arrives():
    async def program():
        loop = asyncio.get_running_loop()
        order = []
        with socket.socket(type=socket.SOCK_DGRAM) as first, socket.socket(type=socket.SOCK_DGRAM) as second:
            first.bind(("127.0.0.1", 0))
            loop.add_reader(first, lambda: (loop.remove_reader(first), order.append(first.recv(1))))
            for number, sock in enumerate((first, second)):
                loop.add_writer(sock, lambda n=number, sock=sock: (loop.remove_writer(sock), order.append(n)))
            second.sendto(b"x", first.getsockname())
            await asyncio.sleep(SETTLE)
        return tuple(order)

    async def main(node):
        outcomes.add(await program())

    outcomes = set()
    explore_node(main, bound=1)
    assert outcomes == {asyncio.run(program()), (0, 1, b"x")}


def test_a_wait_on_an_empty_epoll_object_is_unknown():
    with select.epoll() as poller, pytest.raises(dscheck.SimulationUnknown, match="epoll"):
        explore_node(lambda node: asyncio.to_thread(poller.poll, 0.001))


def test_debug_mode_refuses_a_call_from_a_job():
    async def main(node):
        loop = asyncio.get_running_loop()
        loop.set_debug(True)
        await asyncio.to_thread(loop.call_soon, int)

    with pytest.raises(dscheck.SimulationFailure, match="Non-thread-safe"):
        explore_node(main)


def send_from_localhost(sock):
    sock.bind(("127.0.0.1", 0))
    sock.sendto(b"x", ("b", 9))


@pytest.mark.parametrize(
    ("kind", "call"),
    [
        (socket.SOCK_STREAM, lambda s: s.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 0)),
        (socket.SOCK_STREAM, lambda s: s.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, b"1")),
        (socket.SOCK_STREAM, lambda s: s.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)),
        (socket.SOCK_STREAM, lambda s: (s.setsockopt(1, socket.SO_RCVBUF, 9999), s.getsockopt(1, socket.SO_RCVBUF))),
        (socket.SOCK_STREAM, lambda s: socket.socket(proto=socket.IPPROTO_UDP)),
        (socket.SOCK_STREAM, lambda s: socket.getaddrinfo("", 80)),
        (socket.SOCK_STREAM, lambda s: socket.getaddrinfo("a", 80, flags=socket.AI_CANONNAME)),
        (socket.SOCK_DGRAM, send_from_localhost),
        (socket.SOCK_DGRAM, lambda s: s.connect(("b", 0))),
        (socket.SOCK_STREAM, lambda s: os.fdopen(s.fileno(), "rb", closefd=False)),
        (socket.SOCK_STREAM, lambda s: socket.dup(s.fileno())),
        (socket.SOCK_STREAM, lambda s: os.fstat(fd=s.fileno())),
        (socket.SOCK_STREAM, lambda s: asyncio.get_running_loop().call_later(math.nan, int)),
    ],
)
def test_what_is_not_modelled_is_unknown(kind, call):
    async def main(node):
        call(socket.socket(type=kind))

    def scenario(world):
        world.node("a", main)
        world.node("b", lambda node: asyncio.sleep(0))

    with pytest.raises(dscheck.SimulationUnknown, match=r"simulated|localhost|not portable"):
        dscheck.assert_explored(scenario, samples=0)


def test_a_schedule_without_version_fields_keeps_localhost_as_the_address_of_the_node(tmp_path, monkeypatch):
    async def main(node):
        assert socket.create_server(("127.0.0.1", 80)).getsockname()[0] != node.ip

    saved = tmp_path / "old.schedule"
    saved.write_text('{"format": "dscheck-schedule/1", "seed": 0, "deviations": [], "digest": ""}')
    explore_node(main, assume="no-connection")
    monkeypatch.setenv("DSCHECK_REPLAY", str(saved))
    with pytest.raises(dscheck.SimulationFailure):
        explore_node(main)


@pytest.mark.parametrize(
    ("kind", "second", "reuses", "is_shared"),
    [
        (socket.SOCK_DGRAM, "localhost", True, True),
        (socket.SOCK_STREAM, "a", False, True),
        (socket.SOCK_DGRAM, "127.0.0.1", False, False),
        (socket.SOCK_STREAM, "", True, False),
    ],
)
def test_a_port_that_real_sockets_can_share_is_unknown(kind, second, reuses, is_shared):
    async def main(node):
        for name in ("127.0.0.1", second):
            sock = socket.socket(type=kind)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, reuses)
            sock.bind((name, 80))
            if kind == socket.SOCK_STREAM:
                sock.listen()

    with pytest.raises(AssertionError, match="share a port" if is_shared else "already in use"):
        explore_node(main)


def test_a_pass_says_if_a_connected_udp_socket_would_get_an_error():
    async def main(node):
        sock = socket.socket(type=socket.SOCK_DGRAM)
        sock.connect((node.ip, 9))
        sock.send(b"x")
        await asyncio.sleep(1)
        sock.connect(sock.getsockname())
        sock.send(b"x")
        await asyncio.sleep(1)
        sock.recv(1)

    assert "not simulated: the ICMP error" in str(explore_node(main))


def test_a_released_schedule_with_a_sent_file_shows_its_bug(tmp_path, monkeypatch):
    async def main(node):
        with socket.create_server(("127.0.0.1", 80)), tempfile.TemporaryFile() as file:
            _, writer = await asyncio.open_connection("127.0.0.1", 80)
            file.write(b"abcd")
            file.seek(1)
            assert not await asyncio.get_running_loop().sendfile(writer.transport, file)

    digest = "6793e1a68a622cc84f3f30a5ce64b9694185cc6ce83d79cc6aed240539299270"
    saved = tmp_path / "old.schedule"
    saved.write_text(f'{{"format": "dscheck-schedule/1", "seed": 0, "deviations": [], "digest": "{digest}"}}')
    monkeypatch.setenv("DSCHECK_REPLAY", str(saved))
    with pytest.raises(dscheck.SimulationFailure, match=r"(?s)assert not 4.*replay"):
        explore_node(main)


def test_a_pass_says_if_a_small_send_buffer_could_have_filled():
    async def main(node):
        with socket.create_server(("127.0.0.1", 80)) as listener:
            _, writer = await asyncio.open_connection("127.0.0.1", 80)
            writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1024)
            writer.write(bytes(60_000))
            await asyncio.sleep(1)
            listener.accept()[0].recv(60_000)

    assert "not simulated: a full send buffer" in str(explore_node(main, bound=0, samples=0))


def test_a_pass_says_if_a_real_send_buffer_could_have_filled():
    assert "not simulated: a full send buffer" in str(explore_node(lambda node: half_close(), bound=0))
    assert "a full send buffer" not in str(explore_node(lambda node: closed_peer(b"x"), bound=0))


@pytest.mark.parametrize("kind", [socket.SOCK_STREAM, socket.SOCK_DGRAM])
def test_every_socket_method_is_compared_with_the_real_one_or_unknown(kind):
    compared = inspect.getsource(sys.modules[__name__])
    names = [name for name in dir(socket.socket) if not name.startswith("_") and callable(getattr(socket.socket, name))]
    refused_names = []

    async def main(node):
        sock = socket.socket(type=kind)
        for name in names:
            if hasattr(type(sock), name):
                assert f".{name}" in compared or f"sock_{name}" in compared
            else:
                with pytest.raises(BaseException, match=rf"socket\.{name}"):
                    getattr(sock, name)()
                refused_names.append(name)

    with pytest.raises(dscheck.SimulationUnknown):
        explore_node(main)
    assert {"dup", "makefile", "set_inheritable"} <= set(refused_names)


def test_every_loop_method_accepts_the_standard_arguments():
    for name, real in inspect.getmembers(asyncio.SelectorEventLoop, inspect.isfunction):
        if not name.startswith("_"):
            parameters = inspect.signature(real).parameters.values()
            positional = [
                parameter.name for parameter in parameters if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD
            ]
            keywords = {parameter.name: None for parameter in parameters if parameter.kind is parameter.KEYWORD_ONLY}
            simulated = inspect.signature(getattr(SteppedLoop, name))
            simulated.bind(*positional, **keywords)
            simulated.bind(positional[0], **dict.fromkeys(positional[1:]), **keywords)


class RacyVoter(asyncio.Protocol):
    def __init__(self):
        self.votes = 0
        self.tasks = []

    async def listen(self, kind, host, port):
        loop = asyncio.get_running_loop()
        if kind == "tcp":
            self.endpoint = await loop.create_server(lambda: self, host, port)
            return self.endpoint.sockets[0].getsockname()
        self.endpoint, _ = await loop.create_datagram_endpoint(lambda: self, local_addr=(host, port))
        return self.endpoint.get_extra_info("sockname")

    def data_received(self, *_):
        self.tasks.append(asyncio.create_task(self.vote()))

    datagram_received = data_received

    async def vote(self):
        if not self.votes:
            await asyncio.sleep(0)
            self.votes += 1

    async def stand(self, after):
        await asyncio.sleep(after)
        self.votes = self.votes or 1


@pytest.mark.parametrize("size", [2, 3])
def test_a_set_of_tasks_does_not_keep_the_order_of_creation(size):
    async def main(node):
        done, _ = await asyncio.wait([asyncio.create_task(asyncio.sleep(0, index)) for index in range(size)])
        assert [task.result() for task in done] == list(range(size))

    with pytest.raises(dscheck.SimulationFailure):
        explore_node(main, samples=20)


async def order_of_coroutines(numbers):
    return [await result for result in asyncio.as_completed([asyncio.sleep(0, number) for number in numbers])]


async def order_of_futures(numbers):
    futures = [asyncio.get_running_loop().create_future() for _ in numbers]
    for future, number in zip(futures, numbers, strict=True):
        future.set_result(number)
    done, _ = await asyncio.wait(futures)
    return [future.result() for future in done]


@pytest.mark.parametrize("program", [order_of_coroutines, order_of_futures])
def test_the_seed_decides_the_order_of_a_set_of_awaitables(program):
    orders = set()

    async def main(node):
        orders.add(order := tuple(await program(range(3))))
        await asyncio.sleep(1 + order[0])  # A repetition must show the same timer.

    explore_node(main, samples=40)
    assert len(orders) == 6


async def connect(kind, address):
    loop = asyncio.get_running_loop()
    if kind == "tcp":
        transport, _ = await loop.create_connection(asyncio.Protocol, *address)
        return transport, transport.write
    transport, _ = await loop.create_datagram_endpoint(asyncio.DatagramProtocol, remote_addr=address)
    return transport, transport.sendto


@pytest.mark.parametrize(("kind", "clients", "races"), [("udp", 2, False), ("tcp", 2, True), ("timer", 1, True)])
def test_a_race_is_found_only_if_the_real_loop_has_it(kind, clients, races):
    async def real():
        voter = RacyVoter()
        address = await voter.listen(kind, "127.0.0.1", 0)
        connections = [await connect(kind, address) for _ in range(clients)]
        for _ in range(5):
            await asyncio.sleep(SETTLE / 5)
        if kind == "timer":
            voter.tasks.append(asyncio.create_task(voter.stand(SETTLE)))
            await asyncio.sleep(0)
        for _, send in connections:
            send(b"a")
        time.sleep(2 * SETTLE)  # The requests queue up while the loop is blocked.
        for _ in range(10):
            await asyncio.sleep(0)
        for transport, _ in connections:
            transport.close()
        voter.endpoint.close()
        await asyncio.sleep(SETTLE)
        return voter.votes

    def scenario(world):
        voter = RacyVoter()

        async def serve(node):
            await voter.listen(kind, node.ip, 9)
            if kind == "timer":
                await voter.stand(1)

        async def ask(node):
            await asyncio.sleep(0.5)
            _, send = await connect(kind, (server.ip, 9))
            await asyncio.sleep(0.5)
            send(b"a")

        server = world.node("voter", serve)
        for index in range(clients):
            world.node(f"client{index}", ask)
        world.at_end(lambda: simulated.add(voter.votes) or True)

    simulated = set()
    dscheck.assert_explored(scenario, samples=60)
    assert max(simulated) == asyncio.run(real()) == (2 if races else 1)


def test_tls_is_unknown_even_in_a_run_that_is_not_repeated():
    async def main(node):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        with pytest.raises(ssl.SSLWantReadError):
            context.wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO(), server_hostname="a").do_handshake()

    with pytest.raises(dscheck.SimulationUnknown, match="TLS cannot be simulated"):
        explore_node(main)


def test_a_node_starts_at_time_zero_without_context_variables():
    async def main(node):
        assert (time.monotonic(), len(contextvars.copy_context())) == (0, 0)

    assert explore_node(main).runs


def test_the_loops_of_finished_runs_are_freed():
    loops = []

    async def main(_):
        loops.append(weakref.ref(asyncio.get_running_loop()))

    explore_node(main, samples=5)
    gc.collect()
    assert not any(loop() for loop in loops[:-1])
