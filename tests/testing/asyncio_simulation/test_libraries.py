"""Third-party libraries run unmodified."""

import asyncio
from contextlib import suppress

import pytest

import dscheck

pytestmark = pytest.mark.slow


def test_aiohttp():
    aiohttp = pytest.importorskip("aiohttp")
    web = pytest.importorskip("aiohttp.web")
    replied = set()

    async def echo(request):
        return web.Response(text=await request.text())

    async def server(node):
        app = web.Application()
        app.router.add_post("/", echo)
        runner = web.AppRunner(app)
        await runner.setup()
        await web.TCPSite(runner, node.ip, 80).start()

    async def post(session, text, seconds):
        with suppress(TimeoutError, aiohttp.ClientError):
            async with session.post("http://server/", data=text, timeout=aiohttp.ClientTimeout(seconds)) as reply:
                assert await reply.text() == text
                replied.add(text)

    async def client(node):
        await asyncio.sleep(1)
        connector = aiohttp.TCPConnector(limit=1, resolver=aiohttp.ThreadedResolver())
        async with aiohttp.ClientSession(connector=connector) as session:
            await asyncio.gather(post(session, "a", 0.5), post(session, "b", 0.5), post(session, "c", None))

    def scenario(world):
        world.node("server", server, restart=True)
        world.node("client", client, finishes=True)

    print(dscheck.assert_explored(scenario, delay=0.5, split=1, crash=1, samples=200))
    assert replied == set("abc")


def test_kademlia():
    network = pytest.importorskip("kademlia.network")

    def scenario(world):
        async def join(node):
            server = network.Server()
            await server.listen(8468)
            await asyncio.sleep(1)
            await server.bootstrap([(first.ip, 8468)])
            await server.set("key", "value")

        first = world.node("first", lambda node: network.Server().listen(8468))
        world.node("second", join, finishes=True)

    print(dscheck.assert_explored(scenario, samples=50))
    # In version 2.2.3, `set` takes the maximum of an empty list if its only neighbour does not reply.
    with pytest.raises(dscheck.SimulationFailure, match=r"ValueError at .*network.py"):
        dscheck.assert_explored(scenario, loss=1)
