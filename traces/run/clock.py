"""Three replicas of a register, over XML-RPC. Any replica accepts a write, and the greatest timestamp wins.

    clock.py 1 | 2 | 3 | client

A timestamp is from a logical clock: it exceeds all that the replica has seen. With BUG=1 it is the time of day, so a
later write loses if its replica's clock is behind. `dscheck examples last_writer_wins` has a spec of that bug.
"""

import http.client
import itertools
import os
import random
import sys
import time
from xmlrpc.client import Fault, ServerProxy
from xmlrpc.server import SimpleXMLRPCServer

ME = sys.argv[1]
PORTS = {"1": 7601, "2": 7602, "3": 7603}
register = {"timestamp": [0, ""], "value": "nothing"}  # The name of a replica breaks ties.


def connect(replica):
    return ServerProxy(f"http://127.0.0.1:{PORTS[replica]}", allow_none=True)


def write(value):
    clock = time.time() if os.environ.get("BUG") else register["timestamp"][0] + 1
    print(f"replica {ME} stamps {value} with {clock}", flush=True)
    store([clock, ME], value)
    for peer in PORTS.keys() - {ME}:
        connect(peer).store([clock, ME], value)


def store(timestamp, value):
    if timestamp > register["timestamp"]:
        register.update(timestamp=timestamp, value=value)


def read():
    return register["value"]


def replica():
    server = SimpleXMLRPCServer(("127.0.0.1", PORTS[ME]), logRequests=False, allow_none=True)
    for function in (write, store, read):
        server.register_function(function)
    print(f"replica {ME} is ready", flush=True)
    server.serve_forever()


def ask_any_replica(method, *arguments):
    chosen = random.choice(list(PORTS))
    while True:  # A client must survive the faults.
        try:
            return getattr(connect(chosen), method)(*arguments)
        except OSError, http.client.HTTPException, Fault:
            time.sleep(0.05)


def client():
    for number in itertools.count(1):
        ask_any_replica("write", f"w{number}")
        print(f"the client has written w{number}", flush=True)
        print(f"the client reads {ask_any_replica('read')}", flush=True)
        time.sleep(0.05)


if ME == "client":
    client()
else:
    replica()
