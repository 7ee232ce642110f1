"""A lock server over TCP, and nodes that take its lock once for each line of their input.

    lock.py server | node | client

The server frees the lock when its holder's connection closes. With BUG=1 it also does so after 300 ms, although the
holder may only be slow.
"""

import contextlib
import itertools
import os
import socket
import sys
import threading
import time
from pathlib import Path

NAME = os.environ["NAME"]
PORT_FILE = Path("../server/port")  # Each process works in a folder of its name.


def say(text):
    print(text + "\n", end="", flush=True)


def serve(connection, lock):
    with connection, contextlib.suppress(ConnectionError):
        while request := connection.recv(1):
            if request != b"+":  # a release that has come too late
                continue
            with lock:
                connection.sendall(b"!")
                connection.settimeout(0.3 if os.environ.get("BUG") else None)
                with contextlib.suppress(TimeoutError):
                    connection.recv(1)
                connection.settimeout(None)


def server():
    lock = threading.Lock()
    listener = socket.create_server(("127.0.0.1", 0))  # any free port
    PORT_FILE.write_text(str(listener.getsockname()[1]))
    say("the server is ready")
    while True:
        connection, _ = listener.accept()
        threading.Thread(target=serve, args=(connection, lock)).start()


def connect():
    connection = socket.create_connection(("127.0.0.1", int(PORT_FILE.read_text())))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def is_granted(connection):
    try:
        connection.sendall(b"+")
        return connection.recv(1) == b"!"
    except ConnectionError:
        return False


def node():
    connection = connect()
    say(f"node {NAME} is ready")
    for _ in sys.stdin:
        say(f"node {NAME} requests the lock")
        while not is_granted(connection):  # The connection has broken.
            connection.close()
            connection = connect()
        say(f"node {NAME} takes the lock")
        time.sleep(0.03)
        say(f"node {NAME} releases the lock")
        with contextlib.suppress(ConnectionError):  # That frees the lock too.
            connection.sendall(b"-")


def client():
    for stdin in itertools.cycle(sorted(Path("..").glob("*/stdin"))):
        stdin.write_text("work\n")
        time.sleep(0.1)


{"server": server, "node": node, "client": client}[sys.argv[1]]()
