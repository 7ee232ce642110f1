"""Causal multicast with vector clocks, over TCP. A node multicasts a message for each line of its input.

    multicast.py NUMBER

A node holds a message back until it has delivered all that the sender had. With BUG=1 it relies on TCP, which orders
only the messages of one sender. `dscheck examples causal_broadcast` has a spec of that bug, in `fifo_channels`.
"""

import contextlib
import json
import os
import queue
import socket
import sys
import threading
import time

ME = sys.argv[1]
PORTS = {"1": 7501, "2": 7502, "3": 7503}
inbox = queue.Queue()  # the messages of peers, and None for each line of the input
delivered = dict.fromkeys(PORTS, 0)  # the vector clock: how many messages of each node have been delivered here
held_back = []


def connect(node):
    while True:
        try:
            connection = socket.create_connection(("127.0.0.1", PORTS[node]))
        except ConnectionRefusedError:  # It has not started yet.
            time.sleep(0.05)
        else:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return connection


def read_messages(connection):
    with contextlib.suppress(ConnectionError):
        for line in connection.makefile():
            inbox.put(json.loads(line))


def read_input():
    for _ in sys.stdin:
        inbox.put(None)


def multicast():
    number = delivered[ME] + 1
    message = {"id": f"m{ME}-{number}", "sender": ME, "clock": delivered | {ME: number}}
    print(f"node {ME} multicasts {message['id']}", flush=True)
    for peer in peers:
        with contextlib.suppress(ConnectionError):  # A broken connection is never opened again.
            peer.sendall(json.dumps(message).encode() + b"\n")
    deliver(message)


def is_deliverable(message):
    if os.environ.get("BUG"):
        return True
    causes = message["clock"] | {message["sender"]: message["clock"][message["sender"]] - 1}
    return all(count <= delivered[node] for node, count in causes.items())


def deliver(message):
    delivered[message["sender"]] += 1
    print(f"node {ME} delivers {message['id']}", flush=True)


listener = socket.create_server(("127.0.0.1", PORTS[ME]))
peers = [connect(node) for node in PORTS if node != ME]
for _ in peers:
    threading.Thread(target=read_messages, args=(listener.accept()[0],), daemon=True).start()
threading.Thread(target=read_input, daemon=True).start()
print(f"node {ME} is ready", flush=True)

while True:
    if arrived := inbox.get():
        held_back.append(arrived)
    else:
        multicast()
    while due := next(filter(is_deliverable, held_back), None):
        held_back.remove(due)
        deliver(due)
