"""Runs a small service as three processes that talk UDP on the loopback interface, and prints their log.

    python cluster.py lock > lock_healthy.log
    python cluster.py lock --bug > lock_faulty.log

The services are `lock`, `election`, `replication` and `ledger`. Each prints the lines that its rule file expects.
"""

# ruff: noqa: ANN001, ANN002, ANN201, ANN204, D102

import argparse
import json
import multiprocessing
import os
import socket
import time
from datetime import UTC, datetime
from hashlib import sha256

NODES = (1, 2, 3)
TEST = 0  # the test's own address, from which it also acts as the client
PAUSE = 0.3  # seconds in which a service comes to rest


def log(text):
    """Print a line with one write, so that those of two processes never mix."""
    os.write(1, f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%f}Z {text}\n".encode())


class Node:
    """A process that handles the message `[kind, sender, …]` with its method `on_KIND`."""

    title = "node"

    def __init__(self, me, endpoint, addresses, has_bug):
        self.me = me
        self.endpoint = endpoint
        self.addresses = addresses
        self.has_bug = has_bug
        self.others = [node for node in NODES if node != me]

    def say(self, text):
        """Log a line of this node."""
        log(f"{self.title} {self.me} {text}")

    def send(self, to, kind, *values):
        """Send a message."""
        self.endpoint.sendto(json.dumps([kind, self.me, *values]).encode(), self.addresses[to])

    def run(self):
        """Handle messages until the process is killed."""
        self.say("starts up")
        self.send(TEST, "ready")
        while True:
            kind, sender, *values = json.loads(self.endpoint.recv(65536))
            getattr(self, f"on_{kind}")(sender, *values)


class Lock(Node):
    """Node 1 is also the lock server. The bug: it remembers only the latest waiting node."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.queue = []  # the holder, and then those who wait

    def on_work(self, _sender):
        self.say("requests the lock")
        self.send(1, "request")

    def on_request(self, sender):
        if self.has_bug:
            del self.queue[1:]
        self.queue.append(sender)
        if len(self.queue) == 1:
            self.send(sender, "grant")

    def on_grant(self, _sender):
        self.say("takes the lock")
        time.sleep(0.05)
        self.say("releases the lock")
        self.send(1, "release")

    def on_release(self, _sender):
        del self.queue[0]
        if self.queue:
            self.send(self.queue[0], "grant")


class Election(Node):
    """The test is the failure detector, and the highest live node wins. The bug: a successor forgets node 1."""

    def on_members(self, _sender, alive):
        if self.me == max(alive):
            self.say("becomes the leader")
            is_failover = len(alive) < len(NODES)
            for node in self.others[-1:] if self.has_bug and is_failover else self.others:
                self.send(node, "leader")

    def on_leader(self, sender):
        self.say(f"follows {sender}")


class Replication(Node):
    """A chain from replica 1 to replica 3, which replies. The bug: the head replies."""

    title = "replica"
    index = 0

    def on_write(self, _sender, write):
        self.index += 1
        self.say(f"applies {write} at index {self.index}")
        if self.me == (NODES[0] if self.has_bug else NODES[-1]):
            log(f"write {write} is acknowledged")
            self.send(TEST, "done")
        if self.me != NODES[-1]:
            self.send(self.me + 1, "write", write)


class Ledger(Node):
    """Nodes mine when told to, and publish their whole chain. The bug: any chain that arrives is adopted."""

    chain = ("genesis",)

    def on_mine(self, _sender):
        parent = self.chain[-1]
        block = sha256(f"{parent} {self.me}".encode()).hexdigest()[:8]
        self.say(f"adopts block {block} at height {len(self.chain)} with parent {parent}")
        self.chain = (*self.chain, block)

    def on_publish(self, _sender):
        for node in self.others:
            self.send(node, "chain", self.chain)

    def on_chain(self, _sender, chain):
        if len(chain) > len(self.chain) or self.has_bug:
            self.chain = tuple(chain)
            self.say(f"switches to block {chain[-1]} at height {len(chain) - 1}")


def exercise_lock(client, _processes):
    """Let all nodes compete, twice."""
    for _ in range(2):
        for node in NODES:
            client.send(node, "work")
        time.sleep(PAUSE)


def exercise_election(client, processes):
    """Elect a leader, and kill it."""
    for node in NODES:
        client.send(node, "members", NODES)
    time.sleep(PAUSE)
    processes[3].kill()
    processes[3].join()
    log("killed node 3")
    for node in (1, 2):
        client.send(node, "members", (1, 2))


def exercise_replication(client, _processes):
    """Write three times, and wait for each reply."""
    for number in range(1, 4):
        client.send(1, "write", f"w{number}")
        client.endpoint.recv(65536)


def exercise_ledger(client, _processes):
    """Let two nodes mine a fork, and publish the shorter branch first."""
    for node, command in ((1, "mine"), (1, "mine"), (2, "mine"), (2, "publish"), (1, "publish")):
        client.send(node, command)
        time.sleep(PAUSE / 3)


SERVICES = {
    "lock": (Lock, exercise_lock),
    "election": (Election, exercise_election),
    "replication": (Replication, exercise_replication),
    "ledger": (Ledger, exercise_ledger),
}


def main():
    """Start the nodes, run the test, and stop them."""
    parser = argparse.ArgumentParser(description="Run a small service and print its log.")
    parser.add_argument("service", choices=SERVICES)
    parser.add_argument("--bug", action="store_true")
    arguments = parser.parse_args()
    service, exercise = SERVICES[arguments.service]

    endpoints = {node: socket.socket(type=socket.SOCK_DGRAM) for node in (TEST, *NODES)}
    for endpoint in endpoints.values():
        endpoint.bind(("127.0.0.1", 0))
    addresses = {node: endpoint.getsockname() for node, endpoint in endpoints.items()}
    client = Node(TEST, endpoints[TEST], addresses, arguments.bug)
    client.endpoint.settimeout(10)

    processes = {}
    for node in NODES:
        run = service(node, endpoints[node], addresses, arguments.bug).run
        processes[node] = multiprocessing.Process(target=run, daemon=True)  # A daemon ends with the test.
        processes[node].start()
        client.endpoint.recv(65536)
    exercise(client, processes)
    time.sleep(PAUSE)
    log("the test is over")


if __name__ == "__main__":
    main()
