"""Seven small asyncio systems, each with a bug and its fix. Clients start a second after the servers."""

import asyncio
import time
from functools import partial
from pathlib import Path

import dscheck
from docs.examples.election import FixedVoter, Voter

EXAMPLES = Path(__file__).parents[2] / "docs" / "examples"
IP = [f"127.0.1.{i}" for i in range(1, 9)]


def explore_node(main, **options):
    """Explore one node that must finish."""
    return dscheck.assert_explored(lambda world: world.node("a", main, finishes=True), **{"samples": 2, **options})


async def udp(handler):
    tasks = []

    class Protocol(asyncio.DatagramProtocol):
        def datagram_received(self, data, addr):
            tasks.append(asyncio.ensure_future(handler(addr[0], data.decode())))

    transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(Protocol, local_addr=("0.0.0.0", 7000))
    return lambda host, text: transport.sendto(text.encode(), (host, 7000))


async def caller():
    replies = asyncio.Queue()
    send = await udp(lambda src, text: replies.put(text))
    await asyncio.sleep(1)

    async def call(host, text):
        send(host, text)
        return await replies.get()

    return call


def vote(bug, world, invariant=True):
    """A vote is checked before an await and stored after it."""
    voters = [(Voter if bug else FixedVoter)(address, IP[:3]) for address in IP[:3]]
    for i in range(3):
        world.node(f"Node[{i}]", lambda node, i=i: voters[i].run(candidate=i < 2))
    world.describe = lambda data: {"message": data.decode()}
    if invariant:
        world.always(lambda: sum(voter.is_leader for voter in voters) <= 1)


def retry(bug, world):
    """Only the last request is remembered, so a retry after another client's request counts twice."""
    applied = []

    async def server(node):
        async def handle(src, text):
            if text not in (applied[-1:] if bug else applied):
                applied.append(text)
            send(src, "ok")

        send = await udp(handle)

    async def client(node):
        call = await caller()
        while True:
            try:
                return await asyncio.wait_for(call(IP[0], node.name), 0.5)
            except TimeoutError:
                pass

    world.node("server", server)
    for name in "ab":
        world.node(name, client, finishes=True)
    world.always(lambda: len(applied) == len(set(applied)))


def durable(bug, world):
    """A vote is sent before it is on the disk."""

    async def voter(node):
        voted = node.disk.get("voted")

        async def handle(src, text):
            nonlocal voted
            if voted is None:
                voted = src
                write = asyncio.get_running_loop().run_in_executor(None, node.disk.update, {"voted": src})
                if not bug:
                    await write
                send(src, "yes")

        send = await udp(handle)

    async def candidate(wait, node):
        call = await caller()
        await asyncio.sleep(wait)
        await call(IP[0], "ask")
        node.record(role="leader", term=1)

    world.node("voter", voter, restart=True)
    world.node("a", partial(candidate, 0))
    world.node("b", partial(candidate, 1))


def lease(bug, world):
    """The margin of a lease covers the drift of one clock, not of two."""
    inside = set()

    async def server(node):
        lock = asyncio.Lock()

        async def handle(src, text):
            async with lock:
                send(src, "yours")
                await asyncio.sleep(10)

        send = await udp(handle)

    async def client(node):
        call = await caller()
        end = time.monotonic() + (9.85 if bug else 9.7)
        await call(IP[0], "want")
        assert not inside, "granted while in use"
        if time.monotonic() < end:
            inside.add(node.name)
            await asyncio.sleep(end - time.monotonic())
            inside.remove(node.name)

    world.node("server", server)
    for name in "ab":
        world.node(name, client, finishes=True)


def quorum(bug, world):
    """A quorum register whose reads do not write back."""

    async def replica(node):
        value = 0

        async def handle(src, text):
            nonlocal value
            tag, new = text.split()
            value = max(value, int(new))
            send(src, f"{tag} {value}")

        send = await udp(handle)

    async def client(node):
        rounds = []
        send = await udp(lambda src, text: rounds[int(text.split()[0])].put(int(text.split()[1])))
        await asyncio.sleep(1)

        async def ask(value):
            rounds.append(replies := asyncio.Queue())
            for host in IP[:3]:
                send(host, f"{len(rounds) - 1} {value}")
            return max(await replies.get(), await replies.get())

        async def read():
            value = await ask(0)
            if not bug:
                await ask(value)
            return value

        if node.name == "writer":
            await node.operation("write", 1, ask(1))
        else:
            for _ in range(2):
                await node.operation("read", None, read())

    for i in range(3):
        world.node(f"r{i}", replica)
    for name in "writer", "reader":
        world.node(name, client, finishes=True)


def stream(bug, world):
    """After a timeout the TCP connection is used again, and the old reply answers the new request."""

    async def server(node):
        async def serve(reader, writer):
            try:
                while line := await reader.readline():
                    writer.write(line)
            except ConnectionError:
                pass
            writer.close()

        await asyncio.start_server(serve, "0.0.0.0", 80)

    async def client(node):
        await asyncio.sleep(1)
        reader, writer = await asyncio.open_connection("server", 80)
        for line in b"one\n", b"two\n":
            writer.write(line)
            try:
                assert await asyncio.wait_for(reader.readline(), 0.5) == line
            except TimeoutError:
                if not bug:
                    writer.close()
                    reader, writer = await asyncio.open_connection("server", 80)
        writer.close()

    world.node("server", server)
    world.node("client", client, finishes=True)


def failover(bug, world):
    """A primary that is cut off does not step down before its backup takes over."""
    active = set()

    async def primary(node):
        call = await caller()
        active.add("primary")
        while True:
            try:
                await asyncio.wait_for(call(IP[1], "beat"), 0.3)
            except TimeoutError:
                if not bug:
                    return active.remove("primary")
            await asyncio.sleep(0.5)

    async def backup(node):
        beats = asyncio.Queue()
        send = await udp(lambda src, text: beats.put(src))
        try:
            while True:
                send(await asyncio.wait_for(beats.get(), 2), "ok")
        except TimeoutError:
            active.add("backup")

    world.node("primary", primary)
    world.node("backup", backup)
    world.always(lambda: len(active) <= 1)


# Each system with its options and a phrase of its failure.
SYSTEMS = {
    "vote": (vote, {}, "invariant"),
    "vote_by_spec": (partial(vote, invariant=False), {"spec": EXAMPLES / "vote.dsc"}, "rejected by conformance"),
    "retry": (retry, {"loss": 1, "duplicate": 1}, "invariant"),
    "durable": (durable, {"crash": 1}, "rejected by single-leader"),
    "lease": (lease, {"drift": 0.01, "skew": 1, "delay": 0.05}, "granted while in use"),
    "stream": (stream, {"delay": 0.3, "split": 1}, "AssertionError at"),
    "failover": (failover, {"cut": 1, "cut_for": 3, "until": 5}, "invariant"),
    "quorum": (quorum, {"initial": 0}, "rejected by linearizability"),
}
