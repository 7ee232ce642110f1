"""A Redis server for a simulated node, made from fakeredis: `world.node("redis", redis_node, server=True)`."""

import asyncio
from contextlib import suppress
from contextvars import ContextVar

from fakeredis import FakeAsyncRedisConnection, FakeServer
from redis.connection import DefaultParser
from redis.exceptions import RedisError

ERROR_CODES = {kind: code for code, kind in DefaultParser.EXCEPTION_CLASSES.items() if isinstance(kind, type)}
client = ContextVar("client")  # the writer of the connection whose command runs


async def redis_node(node):
    # In fakeredis 2.42, BLMOVE does not block on an empty list. Clients avoid it on a server of this version.
    server = FakeServer(version=(6, 0))
    for number in range(16):
        wake_in_order(server.dbs[number])

    async def serve(reader, writer):
        client.set(writer)
        # An idle connection must not time out, or `forward_replies` would spin on the closed one.
        connection = FakeAsyncRedisConnection(server=server, protocol=2, socket_timeout=None)
        await connection.connect()
        replies = asyncio.create_task(forward_replies(connection, writer))
        with suppress(OSError):
            while data := await reader.read(65536):
                await connection.send_packed_command([data])
        replies.cancel()
        writer.close()
        await connection.disconnect()

    listener = await asyncio.start_server(serve, node.ip, 6379)
    await listener.serve_forever()


def wake_in_order(database):
    """Wake blocked clients in order of arrival, and only while they are connected, as Redis does.

    fakeredis has a set of functions, whose order varies, and lets a client that has gone pop an element.
    """
    waiting = {}
    database.add_change_callback(lambda: [wake() for wake, writer in waiting.items() if not writer.is_closing()])
    database.add_change_callback = lambda wake: waiting.setdefault(wake, client.get())
    database.remove_change_callback = waiting.pop


async def forward_replies(connection, writer):
    resp3 = False
    while True:
        try:
            reply = await connection.read_response()
        except RedisError as error:
            reply = error
        resp3 |= isinstance(reply, dict)  # The first one answers HELLO 3.
        writer.write(encode(reply, resp3))


def encode(value, resp3):
    """Encode a reply in version 2 or 3 of the Redis protocol."""
    match value:
        case None:
            return b"_\r\n" if resp3 else b"$-1\r\n"
        case Exception():
            return f"-{ERROR_CODES.get(type(value), 'ERR')} {value}\r\n".encode()
        case int():
            return b":%d\r\n" % value
        case float():
            return b",%r\r\n" % value if resp3 else encode(b"%.17g" % value, resp3)
        case str():
            return encode(value.encode(), resp3)
        case bytes():
            return b"$%d\r\n%s\r\n" % (len(value), value)
        case dict():
            return b"%%%d\r\n" % len(value) + b"".join(encode(part, resp3) for pair in value.items() for part in pair)
    return b"*%d\r\n" % len(value) + b"".join(encode(item, resp3) for item in value)
