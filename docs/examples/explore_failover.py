import asyncio
import socket
from contextlib import suppress

import dscheck


async def primary(node):
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind((node.ip, 7000))
    while True:
        sock.sendto(b"heartbeat", ("standby", 7000))
        await asyncio.sleep(1)


async def standby(node):
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.setblocking(False)
    sock.bind((node.ip, 7000))
    with suppress(TimeoutError):
        while True:
            async with asyncio.timeout(5):
                await asyncio.get_running_loop().sock_recv(sock, 100)
    node.disk["epoch"] += 1  # The bug: the first takeover finds no epoch.


def failover(world):
    world.node("standby", standby, server=True)
    world.node("primary", primary, server=True, restart=True, after="standby")


def test_failover():
    dscheck.assert_explored(failover, crash=1, downtime=10, until=20)
