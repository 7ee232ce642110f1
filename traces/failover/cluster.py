"""Three processes elect a leader, which is then killed. Writes their logs into a new folder.

    python cluster.py FOLDER [late | missing]

With `late`, a heartbeat extends the election timeout too far. With `missing`, it cancels the timeout.
"""

# ruff: noqa: ANN001, ANN201, ANN202, ANN204, S311

import logging
import random
import sys
import time
from itertools import combinations
from math import inf
from multiprocessing import Pipe, Process
from multiprocessing.connection import wait
from pathlib import Path

NODES = ("node1", "node2", "node3")
BEAT = 0.2  # seconds
TIMEOUT = 1
STATUS = 2
PATIENCE = {"": 1, "late": 3, "missing": inf}  # the factor of the timeout after a heartbeat


class Node:
    """One member of the cluster, with a connection to each other one."""

    def __init__(self, peers, bug):
        self.peers = peers
        self.bug = bug
        self.role = "follower"
        self.term = 0
        self.votes = 0
        self.due = inf  # of a leader's next heartbeat, or else of the next election

    def run(self, log):
        """Handle messages and timeouts until the process is killed."""
        _log_to(log)
        self._await_leader()
        logging.info("ready")
        status = time.monotonic() + STATUS
        while True:
            for peer in wait(self.peers, min(self.due, status) - time.monotonic()):
                self._on_message(peer, *peer.recv())
            if time.monotonic() >= self.due:
                self._on_timeout()
            if time.monotonic() >= status:
                logging.info("health check passed")
                status += STATUS

    def _on_timeout(self):
        if self.role == "leader":
            self._beat()
            return
        logging.info("stands for election")
        self.role = "candidate"
        self.term += 1
        self.votes = 1
        self._broadcast("ask")
        self._await_leader()

    def _on_message(self, peer, kind, term):
        if kind == "ask" and term > self.term:
            self._follow(term)
            peer.send(("vote", term))
        elif kind == "beat" and term >= self.term:
            self._follow(term, PATIENCE[self.bug])
        elif kind == "vote" and term == self.term and self.role == "candidate":
            self.votes += 1
            if 2 * self.votes > len(NODES):
                logging.info("leads term %d", term)
                self.role = "leader"
                self._beat()

    def _follow(self, term, factor=1):
        self.role = "follower"
        self.term = term
        self._await_leader(factor)

    def _await_leader(self, factor=1):
        self.due = time.monotonic() + factor * random.uniform(TIMEOUT, 2 * TIMEOUT)

    def _beat(self):
        self._broadcast("beat")
        self.due = time.monotonic() + BEAT

    def _broadcast(self, kind):
        for peer in self.peers:
            peer.send((kind, self.term))


def _log_to(file):
    logging.basicConfig(filename=file, level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")


def main(folder, bug=""):
    """Run the cluster for 13 seconds, and kill its leader after 5."""
    Path(folder).mkdir()
    logs = {name: Path(folder, f"{name}.log") for name in NODES}
    peers = {name: [] for name in NODES}
    for pair in combinations(NODES, 2):
        for name, end in zip(pair, Pipe(), strict=True):
            peers[name].append(end)
    processes = {name: Process(target=Node(peers[name], bug).run, args=(logs[name],), daemon=True) for name in NODES}
    for process in processes.values():
        process.start()
    time.sleep(5)
    leader = next(name for name in NODES if "leads" in logs[name].read_text("utf-8"))
    processes[leader].kill()
    _log_to(Path(folder, "harness.log"))
    logging.info("killed %s", leader)
    time.sleep(8)


if __name__ == "__main__":
    main(*sys.argv[1:])
