"""A key-value store. Node 1 keeps the data on disk, and the other nodes forward each request to it.

A request is one line, `put KEY VALUE` or `get KEY`.
With BUG=1, a node that cannot reach node 1 answers a read from its cache.
With BUG=fsync, node 1 does not sync its journal, which only a loss of power reveals.
"""

import os
import socket
import socketserver
import threading
from pathlib import Path

ME = os.environ["NAME"]
BUG = os.environ.get("BUG", "")
PORTS = {"1": 7401, "2": 7402, "3": 7403}
DISK = Path("journal")  # The working folder survives a restart, and is empty in the next run.
lock = threading.Lock()
cache = {}


def serve(operation, key, value=None):
    with lock:
        if operation == "get":
            return data.get(key, "not found")
        with DISK.open("a") as disk:
            disk.write(f"{key} {value}\n")
            disk.flush()  # This hands the line to the kernel, where it survives a kill.
            if BUG != "fsync":
                os.fsync(disk.fileno())  # Only this puts it on the disk.
        data[key] = value
        return "stored"


def recover():
    with DISK.open("a+") as disk:
        disk.seek(0)
        text = disk.read()
        text = text[: text.rfind("\n") + 1]  # A loss of power may have torn the last line.
        disk.truncate(len(text))
        os.fsync(disk.fileno())  # A kill may have come just before a sync.
    os.fsync(os.open(".", os.O_RDONLY))  # The journal's name must be durable too.
    return dict(line.split() for line in text.splitlines())


def forward(request):
    try:
        with socket.create_connection(("127.0.0.1", PORTS["1"]), timeout=0.3) as primary:
            primary.sendall(request.encode())
            reply = primary.makefile().readline().strip()
    except OSError:
        reply = ""
    if reply:
        cache[request] = reply
    elif BUG not in ("", "fsync") and request.startswith("get"):
        reply = cache.get(request)
    return reply or "error: node 1 does not answer"


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        request = self.rfile.readline().decode()
        if request.endswith("\n"):
            reply = serve(*request.split()) if ME == "1" else forward(request)
            self.wfile.write(f"{reply}\n".encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 100

    def handle_error(self, *_):
        """Ignore a client that has given up."""


data = recover()
Server(("127.0.0.1", PORTS[ME]), Handler).serve_forever()
