"""An election by heartbeats over UDP: each node follows the highest one that it has heard recently.

    election.py NUMBER

With BUG=1, a node that leads no longer listens, so it misses the return of a higher one.
"""

import os
import select
import socket
import sys
import time

ME = int(sys.argv[1])
PORTS = {1: 7101, 2: 7102, 3: 7103}
HEARTBEAT = 0.05
TIMEOUT = 0.4

udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("127.0.0.1", PORTS[ME]))
print(f"node {ME} is ready", flush=True)

last_heard = {}
leader = None
start_time = next_heartbeat = time.monotonic()
while True:
    if time.monotonic() >= next_heartbeat:
        for port in PORTS.values():
            udp.sendto(str(ME).encode(), ("127.0.0.1", port))
        next_heartbeat = time.monotonic() + HEARTBEAT
    if select.select([udp], [], [], HEARTBEAT)[0]:
        last_heard[int(udp.recv(16))] = time.monotonic()

    now = time.monotonic()
    if now < start_time + TIMEOUT or (os.environ.get("BUG") and leader == ME):
        continue
    highest = max([ME, *(node for node, moment in last_heard.items() if now < moment + TIMEOUT)])
    if highest != leader:
        leader = highest
        print(f"node {ME} becomes the leader" if leader == ME else f"node {ME} follows {leader}", flush=True)
