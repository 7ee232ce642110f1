"""Random runs of Raft with restarts, pre-votes, snapshots and an unreliable network, in the words of `raft_rules`."""

import random
from collections.abc import Callable
from functools import partial


class Server:
    """A server. Its log holds the term of each entry, after a placeholder."""

    def __init__(self, cluster: Cluster, number: int) -> None:
        self.cluster = cluster
        self.number = number
        self.term = 0
        self.vote: Server | None = None
        self.log = [0]
        self.restart()

    def say(self, text: str) -> None:
        self.cluster.lines.append(f"server {self.number} {text}")

    def send(self, peer: Server, handler: Callable, *arguments) -> None:
        self.cluster.in_flight.append((self, peer, partial(peer.receive, self, self.term, handler, arguments)))

    def receive(self, sender: Server, term: int, handler: Callable, arguments: tuple) -> None:
        if term > self.term:
            self.term = term
            self.role = "follower"
            self.vote = None
        if term == self.term or (handler is Server.on_vote and self.cluster.bug == "counts old votes"):
            handler(self, sender, *arguments)

    def peers(self) -> list[Server]:
        return [peer for peer in self.cluster.servers if peer is not self]

    def last(self) -> tuple[int, int]:
        return self.log[-1], len(self.log) - 1

    def restart(self) -> None:
        self.role = "follower"
        self.commit = 0
        self.say("starts")
        if self.cluster.bug == "forgets its vote":
            self.vote = None
        if self.term and self.cluster.random.random() < 0.3:  # The killed instance times out once more.
            self.say(f"stands in term {self.term + 1}")

    def timeout(self) -> None:
        for peer in self.peers():
            peer.say(f"would vote for {self.number} in term {self.term + 1}")
        self.term += 1
        self.role = "candidate"
        self.vote = None if self.cluster.bug == "has no own vote" else self
        self.voters = [self]
        self.say(f"stands in term {self.term}")
        if self.cluster.is_verbose:
            self.on_request(self, self.last())
        for peer in self.peers():
            self.send(peer, Server.on_request, self.last())

    def on_request(self, candidate: Server, last: tuple[int, int]) -> None:
        if self.vote in (None, candidate) and (last >= self.last() or self.cluster.bug == "ignores logs"):
            self.vote = candidate
            self.say(f"votes for {candidate.number} in term {self.term}, last entry {last[1]} of term {last[0]}")
            self.send(candidate, Server.on_vote)

    def on_vote(self, voter: Server) -> None:
        if self.role != "candidate":
            return
        self.say(f"counts the vote of {voter.number} in term {self.term}")
        if voter not in self.voters or self.cluster.bug == "counts votes twice":
            self.voters.append(voter)
        if 2 * len(self.voters) > len(self.cluster.servers):
            self.role = "leader"
            self.match: dict[Server, int] = {}
            self.say(f"wins term {self.term}")

    def propose(self) -> None:
        self.log = [*self.log, self.term]
        if self.cluster.is_verbose:
            self.say(f"stores up to {len(self.log) - 1} in term {self.term}")
        for peer in self.peers():
            is_snapshot = self.cluster.random.random() < 0.1
            self.send(peer, Server.on_append, self.log[: self.commit + 1] if is_snapshot else self.log, self.commit)

    def on_append(self, leader: Server, log: list[int], commit: int) -> None:
        self.role = "follower"
        if self.log[: len(log)] != log:
            self.log = log
        last = len(log) - 1
        self.say(f"installs a snapshot of {last}" if last == commit else f"stores up to {last} in term {self.term}")
        if commit > self.commit and self.cluster.is_verbose:
            self.say(f"commits up to {commit} in term {self.term}")
        self.commit = max(self.commit, commit)
        self.send(leader, Server.on_appended, last)

    def on_appended(self, follower: Server, index: int) -> None:
        if self.role != "leader" or index <= self.commit or self.log[index] != self.term:
            return
        self.match[follower] = max(index, self.match.get(follower, 0))
        copies = 1 + sum(match >= index for match in self.match.values())
        if 2 * copies > len(self.cluster.servers) or self.cluster.bug == "commits early":
            self.commit = index
            self.say(f"commits up to {index} in term {self.term}")


class Cluster:
    """With `is_verbose`, servers also log their own votes and entries, and followers their commits."""

    def __init__(self, seed: int, size: int, *, is_verbose: bool = False, bug: str = "") -> None:
        self.random = random.Random(seed)
        self.is_verbose = is_verbose
        self.bug = bug
        self.lines = [f"=== RUN   Test{seed}"]
        self.in_flight: list[tuple[Server, Server, Callable[[], None]]] = []
        self.servers = [Server(self, number) for number in range(size)]

    def run(self, steps: int) -> str:
        """Return the log of some random steps."""
        isolated = None
        for _ in range(steps):
            server = self.random.choice(self.servers)
            draw = self.random.random()
            if draw < 0.02:
                server.restart()
            elif draw < 0.05:
                server.timeout()
            elif draw < 0.07:
                isolated = server
            elif draw < 0.3 and server.role == "leader":
                server.propose()
            elif self.in_flight:
                at = self.random.randrange(len(self.in_flight))
                *ends, deliver = self.in_flight[at] if draw > 0.8 else self.in_flight.pop(at)
                if isolated not in ends:
                    deliver()
        return "\n".join(self.lines) + "\n"
