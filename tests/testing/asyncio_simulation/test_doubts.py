"""A simulation whose runs all pass is unknown if they have not examined the code, or a trace check has a doubt."""

import asyncio
from contextlib import suppress

import pytest

from dscheck import SimulationUnknown, assert_explored
from tests.support.fixtures.asyncio_systems import udp


async def wait_forever(_node):
    await asyncio.Event().wait()


async def listen(node):
    await asyncio.start_server(lambda _, writer: writer.close(), node.ip, 80)


async def connect(_node):
    await asyncio.sleep(1)
    with suppress(OSError):
        await asyncio.open_connection("a", 80)


async def send_datagram(_node):
    (await udp(lambda *_: asyncio.sleep(0)))("b", "ping")


async def sleep_long(_node):
    await asyncio.sleep(3600)


def explore(mains, *, server=False, **options):
    def scenario(world):
        for name, main in zip("ab", mains, strict=False):
            world.node(name, main, server=server)

    return assert_explored(scenario, samples=0, **options)


NO_CONNECTION = {"assume": "no-connection"}
# The nodes and options of an unknown simulation, the statement that it prints, and the options that make it.
DOUBTED = {
    "stuck in every run": ([wait_forever], {}, "server=True", {"server": True}),
    "all connections refused": ([connect], {}, 'assume="no-connection"', NO_CONNECTION),
    "no client": ([listen], {}, 'assume="no-connection"', NO_CONNECTION),
    "undeclared server, if strict": ([sleep_long], {"strict": True}, "server=True", {"server": True}),
}
HEALTHY = {
    "waits for a timer": [sleep_long],
    "client and server": [listen, connect],
    "unused port beside datagrams": [listen, send_datagram],
}


@pytest.mark.parametrize(("mains", "options", "statement", "settling"), DOUBTED.values(), ids=DOUBTED)
def test_unexamined_code_is_unknown_until_the_printed_statement_is_made(mains, options, statement, settling):
    with pytest.raises(SimulationUnknown, match=statement):
        explore(mains, **options)
    explore(mains, **options, **settling)


@pytest.mark.parametrize("mains", HEALTHY.values(), ids=HEALTHY)
def test_examined_code_passes(mains):
    explore(mains)


def test_an_unknown_name_of_a_doubt_is_refused():
    with pytest.raises(ValueError, match="no-connection"):
        explore([connect], assume="no-connections")
