"""A node of the election in terms.dsc. It knows nothing of dscheck, and is given its network and its disk.

The environment variable BUG plants a bug: `votes_twice`, `counts_old_votes` or `forgets_its_vote`.
"""

import json
import os

BUG = os.environ.get("BUG")


class Node:
    def __init__(self, name, cluster, disk, send):
        self.name = name
        self.cluster = cluster
        self.disk = disk
        self.send = send
        self.term = disk.get("term", 0)
        self.role = "follower"
        self.votes = set()

    def stand(self):
        """Begin an election. A timer calls this if the node has not heard from a leader."""
        if self.role == "leader":
            return
        self.term += 1
        self.disk["term"] = self.term
        self.role = "candidate"
        self.votes = {self.name}
        for peer in self.cluster:
            if peer != self.name:
                self._post(peer, "ask_vote")

    def receive(self, data):
        message = json.loads(data)
        if message["type"] == "ask_vote":
            self._consider(message["sender"], message["term"])
        elif message["type"] == "vote":
            self._count(message["sender"], message["term"])

    def _consider(self, candidate, term):
        if term > self.term:
            self.term = term
            if BUG != "forgets_its_vote":
                self.disk["term"] = term
            self.role = "follower"
            self.votes = set()
            self._post(candidate, "vote")
        elif BUG == "votes_twice" and term == self.term:
            self._post(candidate, "vote")
        else:
            self._post(candidate, "refusal")

    def _count(self, voter, term):
        is_current = term == self.term or BUG == "counts_old_votes"
        if is_current and self.role == "candidate":
            self.votes.add(voter)
            if len(self.votes) > len(self.cluster) // 2:
                self.role = "leader"

    def _post(self, peer, kind):
        self.send(peer, json.dumps({"type": kind, "sender": self.name, "term": self.term}).encode())
