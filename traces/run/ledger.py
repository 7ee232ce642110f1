"""A ledger whose nodes gossip their chains over UDP. A node mines a block for each line of its input.

    ledger.py NUMBER

The longer chain wins, or else the one with the greater tip. With BUG=1, a node takes only a chain that extends its
own, so a fork never heals.
"""

import hashlib
import os
import select
import socket
import sys
import time

ME = sys.argv[1]
PORTS = {"1": 7301, "2": 7302, "3": 7303}
GOSSIP = 0.2
chain = ["genesis"]


def mine():
    block = hashlib.sha256(chain[-1].encode() + os.urandom(8)).hexdigest()[:10]
    print(f"node {ME} adopts block {block} at height {len(chain)} with parent {chain[-1]}", flush=True)
    chain.append(block)


def consider(other):
    if os.environ.get("BUG") and other[: len(chain)] != chain:
        return
    if (len(other), other[-1]) > (len(chain), chain[-1]):
        chain[:] = other
        print(f"node {ME} switches to block {chain[-1]} at height {len(chain) - 1}", flush=True)


udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("127.0.0.1", PORTS[ME]))
print(f"node {ME} is ready", flush=True)

next_gossip = 0
while True:
    readable = select.select([sys.stdin, udp], [], [], GOSSIP)[0]
    if sys.stdin in readable:
        for _ in os.read(sys.stdin.fileno(), 4096).splitlines():
            mine()
        next_gossip = 0
    if udp in readable:
        consider(udp.recv(65535).decode().split())
    if time.monotonic() >= next_gossip:
        for node in PORTS.keys() - {ME}:
            udp.sendto(" ".join(chain).encode(), ("127.0.0.1", PORTS[node]))
        next_gossip = time.monotonic() + GOSSIP
