"""Random runs of the protocols that the shipped rule files are about, with kills and restarts.

A run is a list of `Line`s, which name the events of a rule file: `Line("enters", 2)` is `node 2 takes the lock`.
Unless it `has_bugs`, a run is correct and comes to rest. The bugs are those that damage to a few lines seldom imitates.
"""

from dataclasses import dataclass, field
from random import Random

NODES = (1, 2, 3)
CLIENT = 8


@dataclass
class Line:
    """An event. The node of `down` is the victim. `is_quick` lines follow the previous one within milliseconds."""

    kind: str
    node: int | None = None
    values: dict = field(default_factory=dict)
    is_quick: bool = False
    number: int = 0
    seconds: float = 0

    def __getitem__(self, name):
        return self.values[name]


class Simulation:
    """Runs `step` some times, with kills and restarts in between, and then `settle`. A majority stays alive."""

    steps = 8

    def __init__(self, random: Random, settings: dict, *, has_bugs: bool) -> None:
        self.random = random
        self.has_bugs = has_bugs
        self.settings = settings
        self.lines: list[Line] = []
        self.live: list[int] = []
        self.prepare()

    def run(self) -> list[Line]:
        for node in NODES:
            self.start(node)
        for _ in range(self.steps):
            self.step(self.random.choice(self.live))
            if self.chance(1.2 / self.steps):
                self.kill_or_restart()
        self.settle()
        return self.lines

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def errs(self) -> bool:
        return self.has_bugs and self.chance(0.3)

    def say(self, kind: str, node: int | None = None, *, is_quick: bool = False, **values) -> None:
        self.lines.append(Line(kind, node, values, is_quick))

    def start(self, node: int) -> None:
        self.live.append(node)
        self.say("started", node)

    def kill(self, node: int, *, is_quick: bool = False) -> None:
        self.live.remove(node)
        self.say("down", node, is_quick=is_quick)

    def kill_or_restart(self) -> None:
        if len(self.live) == len(NODES):
            self.kill(self.random.choice(NODES))
            if self.chance(0.5):
                return
        (node,) = set(NODES) - set(self.live)
        if self.chance(0.15):  # It is killed again before it prints its first line.
            self.say("down", node)
        self.start(node)
        self.recover(node)

    def prepare(self) -> None:
        """Create the state of the protocol."""

    def step(self, node: int) -> None:
        """Let a live node do some work."""

    def recover(self, node: int) -> None:
        """Do what a node does after a restart."""

    def settle(self) -> None:
        """Finish all work."""


class Clock(Simulation):
    def run(self):
        for number in range(4):
            self.say("written", CLIENT, value=f"v{number}")
            for _ in range(self.random.randrange(3)):
                self.say("reads", CLIENT, value=f"v{number}")
        return self.lines


class Lock(Simulation):
    steps = 14

    def prepare(self):
        self.waiting = set()
        self.holder = None

    def kill(self, node, **options):
        super().kill(node, **options)
        self.waiting.discard(node)
        if self.holder == node:
            self.holder = None

    def step(self, node):
        if node == self.holder:
            self.holder = None
            self.say("leaves", node)
        elif node not in self.waiting:
            self.waiting.add(node)
            self.say("asks", node)
        elif self.holder is None:
            self.waiting.remove(node)
            self.holder = node
            self.say("enters", node)
        elif self.chance(0.5):
            self.say("asks", node)
        else:
            self.waiting.remove(node)
            self.say("gives_up", node)

    def settle(self):
        self.step(self.live[0])  # Some survivor has asked.
        while self.waiting or self.holder:
            self.step(self.holder or min(self.waiting))


class Election(Simulation):
    steps = 2

    def prepare(self):
        self.term = 0
        self.leader = None

    def step(self, node):
        if self.leader in self.live and self.chance(0.5):
            self.say("resigns", self.leader)
        self.leader = max(self.live) if self.settings["HIGHEST"] else node
        if not self.errs():
            self.term += 1
        if self.chance(0.7):
            self.say("wins", self.leader, term=self.term)
        else:
            self.say("view", self.leader, leader=self.leader)
        for follower in self.live:
            if follower != self.leader and not self.errs():
                self.say("view", follower, leader=self.leader)

    def settle(self):
        self.step(self.live[0])


class Replication(Simulation):
    """Replicas apply prefixes of one log, and in between some writes that fail and reach no other replica."""

    steps = 5

    def prepare(self):
        self.length = 0
        self.failed = 0
        self.applied = dict.fromkeys(NODES, 0)

    def apply_up_to(self, node, length):
        indices = range(self.applied[node] + 1, length + 1)
        self.applied[node] = length
        for index in reversed(indices) if self.errs() else indices:
            self.say("applied", node, write=f"w{index}", index=index)
            if self.chance(0.4):
                self.failed += 1
                self.say("applied", node, write=f"f{self.failed}", index=index)

    def step(self, _node):
        self.length += 1
        for node in self.random.sample(self.live, self.settings["COPIES"]):
            if self.chance(0.3):
                self.say("stored", node, write=f"w{self.length}")
            else:
                self.apply_up_to(node, self.length)
        if self.chance(0.8):
            self.say("acked", write=f"w{self.length}")

    def recover(self, node):
        if self.chance(0.5):  # The disk may have a write that was not printed.
            self.applied[node] = min(self.length, self.applied[node] + self.random.randrange(2))
            self.say("restored", node, index=self.applied[node])
        elif not self.settings["DURABLE"]:
            self.applied[node] = 0

    def settle(self):
        self.step(None)
        for node in self.live:
            self.apply_up_to(node, self.length)


class Multicast(Simulation):
    steps = 12

    def prepare(self):
        self.predecessors = {}  # what a node must deliver before each message
        self.pending = {node: [] for node in NODES}
        self.sent = {node: set() for node in NODES}
        self.seen = {node: set() for node in NODES}

    def multicast(self, node):
        message = f"m{len(self.predecessors)}"
        if self.settings["TOTAL"]:
            self.predecessors[message] = set(self.predecessors)
        else:
            by_order = {"causal": self.sent[node] | self.seen[node], "fifo": self.sent[node], None: ()}
            self.predecessors[message] = set(by_order[self.settings["delivery"]])
        self.sent[node].add(message)
        self.say("multicasts", node, id=message)
        for receiver in self.live:
            self.pending[receiver].append(message)

    def deliver(self, node):
        pending = self.pending[node]
        message = self.random.choice([one for one in pending if self.predecessors[one].isdisjoint(pending)])
        if self.errs():
            message = pending[-1]
        pending.remove(message)
        self.seen[node] |= {message, *self.predecessors[message]}
        self.say("delivers", node, id=message)

    def step(self, node):
        if self.pending[node] and self.chance(0.7):
            self.deliver(node)
        else:
            self.multicast(node)

    def recover(self, node):
        self.pending[node] = []

    def settle(self):
        if self.has_bugs:
            return
        while busy := [node for node in self.live if self.pending[node]]:
            self.deliver(self.random.choice(busy))


class Ledger(Simulation):
    """A chain is a tuple of hashes, which begins with the genesis block."""

    def prepare(self):
        self.chains = dict.fromkeys(NODES, ("genesis",))
        self.blocks = 0
        self.prints_each_block = not self.settings["ONLY_TIPS"] and self.chance(0.6)

    def say_block(self, node, height, *, has_parent=True, is_quick=False):
        chain = self.chains[node]
        parent = chain[height - 1] if has_parent else None
        self.say("adopts", node, is_quick=is_quick, hash=chain[height], height=height, parent=parent)

    def mine(self, node):
        self.blocks += 1
        self.chains[node] += (f"b{self.blocks}",)
        self.say_block(node, len(self.chains[node]) - 1)

    def offer(self, node, chain, *, may_be_killed=False):
        old = self.chains[node]
        if chain == old or len(chain) < len(old) + self.settings["STRICTLY_LONGER"]:
            return
        self.chains[node] = chain
        if not self.prints_each_block:
            self.say_block(node, len(chain) - 1, has_parent=self.settings["ONLY_TIPS"])
            return
        self.say("hears", node)
        for height in range(1, len(chain)):
            if chain[: height + 1] == old[: height + 1]:
                continue
            self.say_block(node, height, is_quick=True)
            if may_be_killed and len(self.live) == len(NODES) and self.chance(0.2):
                self.chains[node] = chain[: height + 1]
                self.kill(node, is_quick=True)
                return

    def step(self, node):
        if self.chance(0.6):
            self.mine(node)
        else:
            self.offer(node, self.chains[self.random.choice(self.live)], may_be_killed=True)

    def recover(self, node):
        if len(self.chains[node]) > 1 and self.chance(0.5):
            self.say_block(node, len(self.chains[node]) - 1, has_parent=False)
        elif not self.settings["DURABLE"]:
            self.chains[node] = ("genesis",)

    def settle(self):
        winner = max(self.live, key=lambda node: len(self.chains[node]))
        self.mine(winner)
        for node in self.live:
            self.offer(node, self.chains[winner])


class Raft(Simulation):
    """Each server stores a prefix of one log of terms. A new leader cuts off what it lacks."""

    steps = 3

    def prepare(self):
        self.log = [0]
        self.term = 0
        self.commit = 0
        self.leader = None
        self.stored = dict.fromkeys(NODES, 0)
        self.applied = dict.fromkeys(NODES, 0)

    def kill(self, node, **options):
        super().kill(node, **options)
        if node == self.leader:
            self.leader = None

    def some_followers(self):
        followers = [node for node in self.live if node != self.leader]
        return self.random.sample(followers, self.random.randint(1, len(followers)))

    def elect(self):
        if self.leader is None or not self.errs():
            self.term += 1
        self.leader = max(self.random.sample(self.live, len(self.live)), key=self.stored.get)
        if self.errs():
            self.leader = min(self.live, key=self.stored.get)
        last = self.stored[self.leader]
        del self.log[last + 1 :]
        self.stored = {node: min(index, last) for node, index in self.stored.items()}
        self.say("stands", self.leader, term=self.term)
        voters = self.some_followers()
        for node in self.live:
            if node in voters:
                self.say(
                    "voted", node, candidate=self.leader, term=self.term, last_index=last, last_term=self.log[last]
                )
            elif node != self.leader and self.chance(0.5):
                self.say("stands", node, term=self.term)
        if self.errs():
            voter, rival = self.random.sample(NODES, 2)
            self.say("voted", voter, candidate=rival, term=self.term, last_index=last, last_term=self.log[last])
        self.say("counted", self.leader, voter=voters[0], term=self.term)
        self.say("won", self.leader, term=self.term)

    def replicate(self, followers):
        if not self.errs():
            self.log += [self.term] * self.random.randint(1, 2)
        self.stored[self.leader] = len(self.log) - 1
        for node in followers:
            self.stored[node] = len(self.log) - 1
            self.say("stored", node, index=self.stored[node], term=self.term)

    def commit_and_apply(self, followers):
        self.commit = len(self.log) - 1
        self.say("committed", self.leader, index=self.commit, term=self.term)
        for node in (self.leader, *followers):
            if node != self.leader and self.chance(0.15):
                self.say("snapshot", node)
            else:
                for index in range(self.applied[node] + 1, self.commit + 1):
                    self.say("applied", node, command=f"c{index}", index=index)
            self.applied[node] = self.commit

    def step(self, _node):
        if self.leader is None or self.chance(0.4):
            self.elect()
        followers = self.some_followers()
        self.replicate(followers)
        if self.chance(0.6):
            self.commit_and_apply(followers)

    def recover(self, node):
        self.applied[node] = 0

    def settle(self):
        if self.leader is None or self.chance(0.4):
            self.elect()
        followers = [node for node in self.live if node != self.leader]
        self.replicate(followers)
        self.commit_and_apply(followers)
