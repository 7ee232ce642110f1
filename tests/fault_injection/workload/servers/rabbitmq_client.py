"""The client of rabbitmq.run.toml. The broker confirms each message."""

import os

import aio_pika

MODE = aio_pika.DeliveryMode.NOT_PERSISTENT if os.environ.get("UNSAFE") else aio_pika.DeliveryMode.PERSISTENT


class Queue:
    def __init__(self, port):
        self.port = port
        self.connection = None
        self.queues = {}

    async def declared(self, key):
        if self.connection is None:
            self.connection = await aio_pika.connect(host="127.0.0.1", port=self.port)
            self.channel = await self.connection.channel(publisher_confirms=True)
        if key not in self.queues:
            self.queues[key] = await self.channel.declare_queue(key, durable=True)
        return self.queues[key]

    async def enqueue(self, key, value):
        await self.declared(key)
        await self.channel.default_exchange.publish(aio_pika.Message(b"%d" % value, delivery_mode=MODE), key)

    async def dequeue(self, key):
        queue = await self.declared(key)
        message = await queue.get(no_ack=True, fail=False)
        return None if message is None else message.body

    async def close(self):
        if self.connection is not None:
            await self.connection.close()
