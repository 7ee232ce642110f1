"""A real loop does nothing that no schedule does, unless the result names the use of something outside the core."""

import asyncio
import select
import selectors
import signal
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, closing, suppress
from inspect import iscoroutinefunction
from random import Random

import pytest

import dscheck
from dscheck.testing.assumption_log import collecting
from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the simulated sockets follow Linux")
ACTIONS = ("yield", "sleep", "soon", "threadsafe", "later", "at", "timeout", "set", "wait", "cancel", "pause", "resume")
DELAYS = (0.1, 0.2, 0.3, 0.1001, 0.47, 0.73, 1.19)
SENDS = ("write", "write", "eof", "close", "abort")


class FastLoop(asyncio.SelectorEventLoop):
    """A loop on real sockets whose clock skips the waits. Each read takes time, and each wait overshoots."""

    def __init__(self):
        self.now = 0.0
        selector = selectors.DefaultSelector()
        poll = selector.select

        def skip_wait(timeout):
            if not (events := poll(0)) and timeout:  # The kernel handles a loopback packet within the call.
                self.now += timeout + 1e-4
            return events

        selector.select = skip_wait
        super().__init__(selector)

    def time(self):
        self.now += 1e-8
        return self.now


async def random_program(seed):
    """Run three tasks of random actions on two TCP connections, and return the order of all that happened."""
    random, loop, log, ends, event = Random(seed), asyncio.get_running_loop(), [], [], asyncio.Event()

    class End(asyncio.Protocol):
        def connection_made(self, transport):
            self.transport = transport
            ends.append(transport)

        def data_received(self, data):
            log.append((ends.index(self.transport), data))

        def eof_received(self):
            log.append((ends.index(self.transport), "eof"))

        def connection_lost(self, error):
            log.append((ends.index(self.transport), type(error)))

    async def perform(label, action, delay, target):
        end = ends[target]
        calls = {
            "soon": lambda: loop.call_soon(log.append, label),
            "threadsafe": lambda: loop.call_soon_threadsafe(log.append, label),
            "later": lambda: loop.call_later(delay, log.append, label),
            "at": lambda: loop.call_at(start + delay, log.append, label),
            "set": event.set,
            "cancel": tasks[target % 3].cancel,
            "pause": end.pause_reading,
            "resume": end.resume_reading,
            "write": lambda: end.is_closing() or end.write(b"x"),
            "eof": end.write_eof,
            "close": end.close,
            "abort": end.abort,
        }
        if action in calls:
            calls[action]()
        elif action in ("yield", "sleep"):
            await asyncio.sleep(delay * (action == "sleep"))
        elif action == "wait":
            await asyncio.wait_for(event.wait(), delay)
        else:
            async with asyncio.timeout(delay):
                await event.wait()

    async def follow(name, script):
        for index, step in enumerate(script):
            with suppress(OSError, RuntimeError):
                await perform((name, index), *step)
            log.append((name, index, "done"))

    server = await loop.create_server(End, "127.0.0.1", 0)
    for _ in range(2):
        await loop.create_connection(End, *server.sockets[0].getsockname())
        await asyncio.sleep(1)
    ends.sort(key=lambda end: end.get_extra_info("sockname") == server.sockets[0].getsockname())
    ends[0].write(b"x")
    await asyncio.sleep(1)
    actions = random.choices(ACTIONS, k=13) + random.choices(SENDS, k=2)
    random.shuffle(actions)
    steps = [(action, random.choice(DELAYS), random.randrange(4)) for action in actions]
    start = loop.time()
    tasks = [loop.create_task(follow(name, steps[index::3])) for index, name in enumerate("abc")]
    await asyncio.sleep(9)
    outcome = tuple(log)
    for end in ends:
        end.abort()
    server.close()
    await asyncio.sleep(1)
    return outcome


def compare(seed):
    """Return whether some schedule does what the real loop did, and whether the result has a caveat."""
    with asyncio.Runner(loop_factory=FastLoop) as runner:
        real = runner.run(random_program(seed))
    outcomes = set()

    async def main(node):
        outcomes.add(await random_program(seed))

    for bound in range(4):
        has_caveat = "not simulated" in str(explore_node(main, bound=bound, samples=0))
        if real in outcomes or has_caveat:
            break
    return real in outcomes, has_caveat


@pytest.mark.slow
def test_the_real_order_is_explored_or_the_result_says_why_not():
    results = {seed: compare(seed) for seed in range(20)}
    assert [seed for seed, result in results.items() if result == (False, False)] == []
    assert sum(result == (True, False) for result in results.values()) >= 5


async def signal_to_itself(loop):
    loop.add_signal_handler(signal.SIGUSR1, int)
    signal.raise_signal(signal.SIGUSR1)


async def one_deadline(loop):
    for deadline in [loop.time() + 1] * 4:
        loop.call_at(deadline, int)


async def unsafe_call(loop):
    await asyncio.to_thread(lambda: loop.call_soon(int))


async def unsafe_cancellation(loop):
    timer = loop.call_later(1, int)
    await asyncio.to_thread(lambda: timer.cancel())


async def queued_job(loop):
    pool = ThreadPoolExecutor(1)
    await asyncio.gather(loop.run_in_executor(pool, int), loop.run_in_executor(pool, int))


async def cancelled_job(loop):
    loop.run_in_executor(None, lambda: time.sleep(1)).cancel()


async def raw_socket(loop):
    sock = socket.socket()
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    loop.add_reader(sock, loop.remove_reader, sock)
    sock.getblocking()
    await loop.shutdown_asyncgens()


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("program", "words"),
    [
        (signal_to_itself, "a signal is handled"),
        (one_deadline, "orders of timers"),
        (unsafe_call, "not thread-safe"),
        (unsafe_cancellation, "not thread-safe"),
        (queued_job, "queued job"),
        (cancelled_job, "cancellation or resolution"),
        *((raw_socket, words) for words in ("socket options", "loop.add_reader()", "socket.getblocking()")),
        (raw_socket, "loop.shutdown_asyncgens()"),
    ],
)
def test_a_pass_names_a_corner_once_with_its_place(program, words):
    async def main(node):
        await program(asyncio.get_running_loop())

    with collecting() as pytest_summary:
        (line,) = [line for line in explore_node(main, samples=0).notes if words in line]
    assert line in pytest_summary
    assert line.startswith("not simulated: ")
    assert f"as at {__file__}:" in line


async def two_writes_to_a_closed_peer():
    server = await asyncio.start_server(lambda _, writer: (writer.write(b"bye"), writer.close()), "127.0.0.1", 0)
    reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
    await reader.read()
    writer.write(b"x")
    writer.write(b"y")
    has_failed = writer.is_closing()
    writer.close()
    server.close()
    return has_failed


async def listen_after_connect():
    sock = socket.socket()
    sock.bind(("127.0.0.1", 0))
    client = asyncio.open_connection(*sock.getsockname())
    server = asyncio.start_server(lambda _, writer: writer.close(), sock=sock)
    connection, server = await asyncio.gather(client, server, return_exceptions=True)
    server.close()
    return isinstance(connection, ConnectionRefusedError)


@asynccontextmanager
async def unread_byte():
    """Yield the two ends of a connection, the second of which has paused with a byte to read."""
    accepted = asyncio.Queue()
    # From Python 3.12 on, `async with` would wait for the connections that a test adds.
    with closing(await asyncio.start_server(lambda *end: accepted.put_nowait(end), "127.0.0.1", 0)) as server:
        _, near = await asyncio.open_connection(*server.sockets[0].getsockname())
        reader, far = await accepted.get()
        near.write(b"0")
        await reader.read(1)
        far.transport.pause_reading()
        near.write(b"1")
        await asyncio.sleep(0.002)
        with closing(near), closing(far):
            yield near, reader, far


async def write_before_a_read():
    async with unread_byte() as (near, reader, far):
        far.transport.resume_reading()
        asyncio.get_running_loop().call_soon(near.write, b"2")
        return await reader.read(2) == b"12"


async def shutdown_after_a_reset():
    async with unread_byte() as (near, _, far):
        far.close()
        await asyncio.sleep(0)
        with suppress(OSError):
            near.write_eof()
            return False
        return True


async def select_after_a_write():
    async with unread_byte() as (near, _, far):
        far.write(b"x")
        return bool(select.select([near.get_extra_info("socket")], [], [], 0)[0])


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "program",
    [
        two_writes_to_a_closed_peer,
        listen_after_connect,
        write_before_a_read,
        shutdown_after_a_reset,
        select_after_a_write,
    ],
)
def test_a_pass_says_that_loopback_packets_come_sooner(program):
    async def main(node):
        assert not await program()
        await asyncio.sleep(1)

    assert asyncio.run(program())
    words = "a reset that comes" if program is two_writes_to_a_closed_peer else "really arrives"
    assert f"{words} within the call" in str(explore_node(main, bound=0, samples=0))


def test_a_pass_says_that_large_datagrams_cost_twice_their_size():
    async def main(node):
        loop = asyncio.get_running_loop()
        end, _ = await loop.create_datagram_endpoint(asyncio.DatagramProtocol, local_addr=(node.ip, 0))
        for _ in range(20):  # Linux keeps 12.
            end.sendto(bytes(8000), end.get_extra_info("sockname"))
        await asyncio.sleep(1)

    assert "a full receive buffer" in str(explore_node(main, bound=0, samples=0))


def test_a_noted_coroutine_method_is_still_one():
    async def main(node):
        assert iscoroutinefunction(asyncio.get_running_loop().sock_connect)

    explore_node(main, samples=0)


async def is_refused(awaitable):
    try:
        _, writer = await awaitable
    except OSError:
        return True
    writer.close()
    return False


async def connection_to_itself():
    with socket.socket() as sock:
        sock.bind(("127.0.0.1", 0))
        address = sock.getsockname()
    return not await is_refused(asyncio.open_connection(*address, local_addr=address))


async def port_of_a_closed_connection():
    async with unread_byte() as (near, _, _):
        near.close()
        await asyncio.sleep(0.002)
        peer, own = near.get_extra_info("peername"), near.get_extra_info("sockname")
        return await is_refused(asyncio.open_connection(*peer, local_addr=own))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("program", "words"), [(connection_to_itself, "a simultaneous open"), (port_of_a_closed_connection, "TIME_WAIT")]
)
def test_a_pass_names_a_state_of_tcp_that_it_lacks(program, words):
    async def main(node):
        assert not await program()

    assert asyncio.run(program())
    assert words in str(explore_node(main, bound=0, samples=0))


@pytest.mark.second_tier
@pytest.mark.parametrize("reuses", [False, True])
def test_a_pass_says_if_time_wait_could_stop_a_new_listener(reuses):
    async def main(node):
        for _ in range(2):
            async with await asyncio.start_server(lambda _, end: end.close(), node.ip, 80, reuse_address=reuses):
                reader, writer = await asyncio.open_connection(node.ip, 80)
                await reader.read()
                writer.close()

    assert ("TIME_WAIT" in str(explore_node(main, bound=0, samples=0))) is not reuses


@pytest.mark.second_tier
def test_a_pass_says_that_a_burst_could_fill_the_buffer_of_another_node():
    async def main(node):
        loop = asyncio.get_running_loop()
        end, _ = await loop.create_datagram_endpoint(asyncio.DatagramProtocol, local_addr=(node.ip, 53))
        for _ in range(20 * (node.name == "a")):
            end.sendto(bytes(8000), ("b", 53))

    def scenario(world):
        for name in "ba":
            world.node(name, main)

    assert "a full receive buffer of b" in str(dscheck.assert_explored(scenario, bound=0, samples=0))


@pytest.mark.second_tier
@pytest.mark.parametrize("protocol", [0, socket.IPPROTO_TCP])  # asyncio sets TCP_NODELAY only with the second.
def test_a_pass_says_if_a_write_could_wait_for_an_acknowledgement(protocol):
    async def main(node):
        sock = socket.socket(proto=protocol)
        sock.bind((node.ip, 80))
        await asyncio.start_server(lambda _, end: (end.write(b"1"), end.write(b"2"), end.close()), sock=sock)
        reader, writer = await asyncio.open_connection(node.ip, 80)
        with closing(writer):
            await reader.read()

    assert ("Nagle" in str(explore_node(main, bound=0, samples=0))) == (protocol == 0)
