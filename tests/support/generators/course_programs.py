"""Simulated programs for the algorithms of the course, written as programs are and not as the specs are.

Each node has a thread that sends its queued messages one by one, and logs each after it has left. Messages have no ids,
nodes are numbered from 1, and a killed node logs nothing, unless the run is to be checked as a finished one.
"""

import heapq
import random
from collections import defaultdict
from datetime import UTC, datetime
from itertools import count

SECOND = 1_000_000
_EPOCH = 1_750_000_000


class Program:
    """A seeded discrete-event simulation. `bug` names a planted bug, or is empty."""

    spec = ""
    field = ""  # of the spec, for the value that some messages carry
    bugs = ()
    declarations = ""

    def __init__(self, seed, bug="", size=5, rounds=2, *, logs_kills=False):
        self.logs_kills = logs_kills
        self.random = random.Random(seed)
        self.bug = bug
        self.nodes = list(range(1, size + 1))
        self.rounds = rounds
        self.dead = set()
        self.now = 0
        self._agenda = []
        self._numbers = count()
        self._busy_until = defaultdict(int)
        self._lines = []

    def write(self, folder):
        """Run the program, and return the paths of its log and its declarations."""
        self.start()
        while self._agenda:
            self.now, _, node, function, arguments = heapq.heappop(self._agenda)
            if node not in self.dead:
                function(node, *arguments)
        rules = self.declarations
        if self.logs_kills and self.dead:
            rules += 'event killed = "site {node} is killed" as "action=crash"\n'
        for verb, kind in (("tells", "send"), ("hears", "recv")):
            fields = f"kind={kind} message={{m}} peer={{q}}"
            template = f"site {{node}} {verb} {{q}} {{m}}"
            if self.spec == "ring_election":
                rules += f'event {verb} = "{template} via {{v}}" as "{fields} args.ids={{v}}"\n'
            if self.field:
                rules += f'event {verb} = "{template} of {{v}}" as "{fields} args.{self.field}={{v}}"\n'
            rules += f'event {verb} = "{template}" as "{fields}"\n'
        (folder / "run.log").write_text("".join(self._lines), "utf-8")
        (folder / "events.dsc").write_text(rules, "utf-8")
        return folder / "run.log", folder / "events.dsc"

    def after(self, delay, node, function, *arguments):
        heapq.heappush(self._agenda, (self.now + delay, next(self._numbers), node, function, arguments))

    def kill(self, node):
        self.dead.add(node)
        if self.logs_kills:
            self.log(node, "is killed")

    def log(self, node, text):
        time = datetime.fromtimestamp(_EPOCH + self.now // SECOND, UTC)
        self._lines.append(f"{time:%Y/%m/%d %H:%M:%S}.{self.now % SECOND:06} site {node} {text}\n")

    def send(self, node, peers, kind, value=None):
        text = f"{kind.upper()} of {value}" if isinstance(value, int) else kind.upper()
        if isinstance(value, list):
            text += f" via [{' '.join(map(str, value))}]"
        for peer in peers:
            self._busy_until[node] = max(self.now, self._busy_until[node]) + self.random.randint(20, 200)
            delay = self._busy_until[node] - self.now
            self.after(delay + 15, node, self.log, f"tells {peer} {text}")
            self.after(delay + self.random.randint(5, 20), peer, self._deliver, node, kind, value, text)

    def _deliver(self, node, sender, kind, value, text):
        self.log(node, f"hears {sender} {text}")
        getattr(self, f"on_{kind}")(node, sender, value)

    def others(self, node):
        return [other for other in self.nodes if other != node]


class RicartAgrawala(Program):
    spec = "ricart_agrawala"
    field = "ts"
    bugs = ("always_replies", "enters_early", "stale_clock")
    declarations = """event asks = "site {node} wants in" as "action=request"
event door = "site {node} will {what}" as "action={what}"
"""

    def start(self):
        self.highest = defaultdict(int)
        self.mine = {}
        self.replies = defaultdict(int)
        self.deferred = defaultdict(list)
        self.entries = defaultdict(int)
        for node in self.nodes:
            self.after(self.random.randint(0, 500), node, self.request)

    def request(self, node):
        self.log(node, "wants in")
        self.highest[node] += self.random.randint(1, 3)
        self.mine[node] = self.highest[node]
        self.replies[node] = 0
        self.send(node, self.others(node), "request", self.mine[node])

    def on_request(self, node, sender, number):
        if self.bug != "stale_clock":
            self.highest[node] = max(self.highest[node], number)
        if node in self.mine and (self.mine[node], node) < (number, sender) and self.bug != "always_replies":
            self.deferred[node].append(sender)
        else:
            self.send(node, [sender], "reply")

    def on_reply(self, node, *_):
        self.replies[node] += 1
        if self.replies[node] == len(self.nodes) - 1 - (self.bug == "enters_early"):
            self.log(node, "will enter")
            self.after(1_000, node, self.leave)

    def leave(self, node):
        self.log(node, "will leave")
        del self.mine[node]
        self.send(node, self.deferred.pop(node, []), "reply")
        self.entries[node] += 1
        if self.entries[node] < self.rounds:
            self.after(self.random.randint(0, 2_000), node, self.request)


class Election(Program):
    """All nodes elect at start-up and in each further round. The first leader is killed."""

    def start(self):
        self.electing = set()
        self.after(SECOND // 2, max(self.nodes), self.kill)
        for number in range(self.rounds):
            for node in self.nodes:
                self.after(number * SECOND + self.random.randint(0, 300), node, self.elect)

    def forward(self, node, kind, value):
        """Send to the next live node of the ring, after trying the dead ones."""
        position = self.nodes.index(node)
        for peer in self.nodes[position + 1 :] + self.nodes[:position]:
            self.send(node, [peer], kind, value)
            if peer not in self.dead:
                return


class Bully(Election):
    spec = "bully"
    bugs = ("ignores_answers", "answers_once", "skips_neighbour", "impatient")

    def elect(self, node):
        if node not in self.electing:
            self.electing.add(node)
            self.send(node, self.nodes[node + (self.bug == "skips_neighbour") :], "election")
            self.after(1 if self.bug == "impatient" and node == 2 else SECOND // 10, node, self.win)

    def on_election(self, node, sender, _):
        if self.bug != "answers_once" or sender == 1:
            self.send(node, [sender], "answer")
        self.after(50, node, self.elect)

    def on_answer(self, node, *_):
        if self.bug != "ignores_answers":
            self.electing.discard(node)

    def win(self, node):
        if node in self.electing:
            self.electing.remove(node)
            self.send(node, self.others(node), "coordinator")

    def on_coordinator(self, *_):
        pass


class Ring(Election):
    spec = "ring_election"
    field = "leader"
    bugs = ("lowest_wins",)

    def elect(self, node):
        self.forward(node, "election", [node])

    def on_election(self, node, _, ids):
        if node not in ids:
            self.forward(node, "election", [*ids, node])
            return
        announcement = _Announcement(min(ids) if self.bug else max(ids))
        announcement.origin = node
        self.forward(node, "coordinator", announcement)

    def on_coordinator(self, node, _, announcement):
        if announcement.origin != node:
            self.forward(node, "coordinator", announcement)


class _Announcement(int):
    """The id of a leader, with the node that announces it."""

    origin = 0


class ChangRoberts(Election):
    spec = "chang_roberts"
    field = "id"
    bugs = ("lowest_wins",)

    def start(self):
        self.nodes = self.random.sample(range(2, 30), len(self.nodes))
        super().start()

    def elect(self, node):
        if node not in self.electing:
            self.electing.add(node)
            self.forward(node, "elect", node)

    def on_elect(self, node, _, candidate):
        if candidate == node:
            self.electing.discard(node)
            self.forward(node, "elected", node)
        elif (candidate > node) != bool(self.bug):
            self.electing.add(node)
            self.forward(node, "elect", candidate)
        elif node not in self.electing:
            self.electing.add(node)
            self.forward(node, "elect", node)

    def on_elected(self, node, _, leader):
        if leader != node:
            self.electing.discard(node)
            self.forward(node, "elected", leader)


class PrimaryBackup(Program):
    """The first primary is killed after half of the operations."""

    spec = "primary_backup"
    bugs = ("answers_early", "forgets_a_backup")

    def start(self):
        self.after(self.rounds * SECOND - SECOND // 2, 1, self.kill)
        for number in range(2 * self.rounds):
            self.after(number * SECOND, "client", self.send, [1 + number // self.rounds], "operation")

    def on_operation(self, node, *_):
        self.awaited = set(self.nodes[node + (self.bug == "forgets_a_backup" and self.now > 0.5 * SECOND) :])
        self.send(node, sorted(self.awaited), "update")
        if self.bug == "answers_early":
            self.awaited = {node + 1}

    def on_update(self, node, sender, _):
        self.after(node * 1_000, node, self.send, [sender], "ack")

    def on_ack(self, node, sender, _):
        if self.awaited == {sender}:
            self.send(node, ["client"], "done")
        self.awaited.discard(sender)

    def on_done(self, *_):
        pass


PROGRAMS = (RicartAgrawala, Bully, Ring, ChangRoberts, PrimaryBackup)
