"""Some schedule does what a real loop does with a random program."""

import asyncio
import selectors
import sys
from contextlib import suppress
from random import Random

import pytest

from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="the simulated sockets follow Linux"),
]
ACTIONS = ("yield", "sleep", "soon", "threadsafe", "later", "at", "timeout", "set", "wait", "cancel", "pause", "resume")
DELAYS = (0.1, 0.2, 0.3, 0.1001, 0.47, 0.73, 1.19)
SENDS = ("write", "write", "eof", "close", "abort")
# These depend on timers within a millisecond of each other, or on loopback packets that arrive within the call.
OUTSIDE_THE_MODEL = {5, 8, 16, 18}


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


def is_explored(seed):
    with asyncio.Runner(loop_factory=FastLoop) as runner:
        real = runner.run(random_program(seed))
    outcomes = set()

    async def main(node):
        outcomes.add(await random_program(seed))

    for bound in range(3):
        explore_node(main, bound=bound, samples=0)
        if real in outcomes:
            return True
    return False


@pytest.mark.parametrize("seed", sorted(set(range(20)) - OUTSIDE_THE_MODEL))
def test_the_real_order_is_explored(seed):
    assert is_explored(seed)
