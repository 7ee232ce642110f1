"""Three replicas with a log on disk, over XML-RPC. Replica 1 forwards each write, and replies when all have it.

    replication.py 1 | 2 | 3 | client

With BUG=1, replica 1 skips a backup that it cannot reach.
"""

import http.client
import itertools
import os
import socket
import sys
import time
from pathlib import Path
from xmlrpc.client import Fault, ServerProxy
from xmlrpc.server import SimpleXMLRPCServer

ME = sys.argv[1]
PORTS = {"1": 7201, "2": 7202, "3": 7203}
DISK = Path("writes")  # The working folder survives a restart, and is empty in the next run.
socket.setdefaulttimeout(2)
writes = []


def try_put(replica, write):
    try:
        return ServerProxy(f"http://127.0.0.1:{PORTS[replica]}").put(write)
    except OSError, http.client.HTTPException, Fault:
        return False


def apply(write):
    writes.append(write)
    print(f"replica {ME} applies {write} at index {len(writes)}", flush=True)


def put(write):
    if write not in writes:
        with DISK.open("a") as file:
            file.write(write + "\n")
            file.flush()
            os.fsync(file.fileno())
        apply(write)
    if ME != "1":
        return True
    copied = [try_put(backup, write) for backup in ("2", "3")]
    return all(copied) or bool(os.environ.get("BUG"))


def recover():
    with DISK.open("a+") as file:
        file.seek(0)
        text = file.read()
        text = text[: text.rfind("\n") + 1]  # A loss of power may have torn the last line.
        file.truncate(len(text))
        os.fsync(file.fileno())  # A kill may have come just before a sync.
    os.fsync(os.open(".", os.O_RDONLY))  # The file's name must be durable too.
    return text.split()


def replica():
    for write in recover():
        apply(write)
    server = SimpleXMLRPCServer(("127.0.0.1", PORTS[ME]), logRequests=False)
    server.register_function(put)
    print(f"replica {ME} is ready", flush=True)
    server.serve_forever()


def client():
    for number in itertools.count(1):
        while not try_put("1", f"w{number}"):  # A client must survive the faults.
            time.sleep(0.05)
        print(f"write w{number} is acknowledged", flush=True)
        time.sleep(0.05)


if ME == "client":
    client()
else:
    replica()
