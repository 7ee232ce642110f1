"""Seeded logs for the shipped rule files: simulated runs with dropped, repeated, swapped and altered lines.

Further kinds of damage kill a node at any line, let it hang, end the log early, or demand more than the run offers.
`generated("lock", 7).text()` is one such log.
"""

import re
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from random import Random

from tests.support.generators import protocol_runs
from tests.support.generators.protocol_runs import NODES, Line

BOOLEAN = (False, True)
STRANGER = 4  # a node that never starts
# The time between lines. No sum of them is within a rounding error of GRACE or BURST.
QUICK_SECONDS = 0.003011
SLOW_SECONDS = (0.300011, 0.300011, 0.900011)
SHARED_WORDINGS = {"started": "node {node} starts up", "down": "killed node {node}", "stopped": "the test is over"}


@dataclass
class Protocol:
    """What the generator knows of a rule file. `settings` has the choices of each constant, and of `--delivery`."""

    simulation: type[protocol_runs.Simulation]
    settings: dict[str, tuple]
    required_events: set[str]
    wordings: dict[str, str]


PROTOCOLS = {
    "clock": Protocol(
        protocol_runs.Clock,
        {},
        {"written", "reads"},
        {"written": "[c{node}] the client has written {value}", "reads": "[c{node}] the client reads {value}"},
    ),
    "lock": Protocol(
        protocol_runs.Lock,
        {},
        {"asks", "enters", "leaves"},
        {
            "asks": "node {node} requests the lock",
            "enters": "node {node} takes the lock",
            "leaves": "node {node} releases the lock",
            "gives_up": "node {node} withdraws its request",
        },
    ),
    "election": Protocol(
        protocol_runs.Election,
        {"HIGHEST": BOOLEAN},
        {"started", "view"},
        {
            "view": "node {node} follows {leader}",
            "wins": "node {node} becomes the leader in term {term}",
            "resigns": "node {node} steps down",
        },
    ),
    "replication": Protocol(
        protocol_runs.Replication,
        {"COPIES": (1, 2), "DURABLE": BOOLEAN},
        {"started", "applied", "acked"},
        {
            "started": "replica {node} starts up",
            "down": "killed replica {node}",
            "applied": "replica {node} applies {write} at index {index}",
            "restored": "replica {node} loads a snapshot up to index {index}",
            "stored": "replica {node} stores {write}",
            "acked": "write {write} is acknowledged",
        },
    ),
    "multicast": Protocol(
        protocol_runs.Multicast,
        {"TOTAL": BOOLEAN, "delivery": (None, "fifo", "causal")},
        {"started", "multicasts", "delivers"},
        {"multicasts": "node {node} multicasts {id}", "delivers": "node {node} delivers {id}"},
    ),
    "ledger": Protocol(
        protocol_runs.Ledger,
        {"STRICTLY_LONGER": BOOLEAN, "DURABLE": BOOLEAN, "ONLY_TIPS": (False, False, True), "TIE": (0, 2)},
        {"started", "adopts"},
        {
            "adopts": "node {node} adopts block {hash} at height {height} with parent {parent}",
            "switches": "node {node} switches to block {hash} at height {height}",
            "hears": "node {node} receives a chain",
            "paused": "pause of {node} begins",
            "resumed": "pause of {node} ends",
        },
    ),
    "raft": Protocol(
        protocol_runs.Raft,
        {},
        {"started", "stands", "voted", "counted", "won", "stored", "committed"},
        {
            "started": "server {node} starts",
            "down": "killed server {node}",
            "stands": "server {node} stands in term {term}",
            "voted": "server {node} votes for {candidate} in term {term}, last entry {last_index} of term {last_term}",
            "counted": "server {node} counts the vote of {voter} in term {term}",
            "won": "server {node} wins term {term}",
            "stored": "server {node} stores up to {index} in term {term}",
            "committed": "server {node} commits up to {index} in term {term}",
            "applied": "server {node} applies {command} at index {index}",
            "snapshot": "server {node} installs a snapshot",
        },
    ),
}


@dataclass
class Log:
    """A log in one file, in total order. Unless it `is_finished`, its last line is `stopped`."""

    protocol: str
    lines: list[Line]
    settings: dict
    is_finished: bool
    is_damaged: bool

    def text(self) -> str:
        wordings = SHARED_WORDINGS | PROTOCOLS[self.protocol].wordings
        rows = []
        for line in self.lines:
            kind = "switches" if line.kind == "adopts" and line["parent"] is None else line.kind
            time = datetime(2025, 4, 2, 8) + timedelta(seconds=line.seconds)
            rows.append(f"{time:%Y-%m-%dT%H:%M:%S.%f}Z {wordings[kind].format(node=line.node, **line.values)}\n")
        return "".join(rows)


# Each kind of damage changes the lines in place, at the index `at`.


def drop(random, lines, at):
    del lines[at]


def repeat(random, lines, at):
    lines.insert(random.randint(at, len(lines)), lines[at])


def move(random, lines, at):
    lines.insert(max(0, at + random.randint(-4, 4)), lines.pop(at))


def swap(random, lines, at):
    """Swap two lines of one node and kind."""
    alike = [index for index, line in enumerate(lines) if (line.kind, line.node) == (lines[at].kind, lines[at].node)]
    other = random.choice(alike)
    lines[at], lines[other] = lines[other], lines[at]


def alter(random, lines, at):
    """Change the node of a line, or give a field a value that it has in another line, or a number one less."""
    line = lines[at]
    name = random.choice(["node", *line.values, *line.values])
    if name != "node":
        values = [one[name] for one in lines if name in one.values]
        if isinstance(line[name], int):
            values.append(max(0, line[name] - 1))
        lines[at] = replace(line, values=line.values | {name: random.choice(values)})
    elif line.node is not None:
        lines[at] = replace(line, node=random.choice((*NODES, *NODES, STRANGER)))


def repeat_altered(random, lines, at):
    lines.insert(at, lines[at])
    alter(random, lines, at + random.randrange(2))


def hang(random, lines, at):
    node = lines[at].node
    lines[at + 1 :] = [line for line in lines[at + 1 :] if line.node != node]


def kill(random, lines, at):
    """Kill the node of a line right after it. It stays down, or restarts and does nothing, or continues."""
    node = lines[at].node
    if node not in NODES:
        return
    added = [Line("down", node, is_quick=random.random() < 0.5), Line("started", node)]
    outcome = random.choice(["stays down", "stays down", "idles", "continues"])
    if outcome != "continues":
        hang(random, lines, at)
    lines[at + 1 : at + 1] = added[:1] if outcome == "stays down" else added


def drop_and_kill(random, lines, at):
    """Let a node miss a line, and kill it after its next one, so that no rule about the end of the run notices."""
    node = lines.pop(at).node
    later = [index for index in range(at, len(lines)) if lines[index].node == node]
    if later:
        kill(random, lines, later[0])


def end_early(random, lines, at):
    del lines[random.randint(at + 1, len(lines)) :]


def misname_victim(random, lines, at):
    lines.insert(at, Line("down", STRANGER))


def shut_down(random, lines, at):
    lines += [Line("down", node) for node in NODES if any(line.node == node for line in lines)]


DAMAGES = [
    *[drop, repeat, move, swap, alter, alter, repeat_altered, hang, kill, drop_and_kill, end_early] * 4,
    misname_victim,
    shut_down,
]


def generated(protocol: str, seed: int, settings: dict | None = None) -> Log:
    """Return a log that has a line of each event that its rule file requires. By default, its settings are random."""
    random = Random(f"{protocol} {seed}")
    while True:
        log = _attempt(protocol, random, settings)
        if PROTOCOLS[protocol].required_events <= {line.kind for line in log.lines}:
            return log


def written(protocol: str, text: str, settings: dict) -> Log:
    """Return a log in which `; ` separates lines such as `2 applied w1 1`: a node, an event and its values.

    Three nodes start first. A line that ends in `!` is quick. The run is finished unless it ends with `0 stopped`.
    """
    lines = [Line("started", node) for node in NODES]
    for short in text.split("; "):
        node, kind, *words = short.removesuffix("!").split()
        names = re.findall(r"\{(?!node)(\w+)\}", PROTOCOLS[protocol].wordings.get(kind, ""))
        values = {name: int(word) if word.isdigit() else word for name, word in zip(names, words, strict=True)}
        lines.append(Line(kind, int(node) or None, values, is_quick=short.endswith("!")))
    return Log(protocol, _timed(Random(0), lines), settings, is_finished=lines[-1].kind != "stopped", is_damaged=True)


def _attempt(protocol: str, random: Random, fixed_settings: dict | None) -> Log:
    def some_settings():
        choices_of = PROTOCOLS[protocol].settings
        return fixed_settings or {name: random.choice(choices) for name, choices in choices_of.items()}

    settings = some_settings()
    has_bugs = random.random() < 0.25
    lines = PROTOCOLS[protocol].simulation(random, settings, has_bugs=has_bugs).run()
    damages = random.choices(DAMAGES, k=random.choice((0, 1, 1, 1, 2, 2, 3)))
    for damage in damages:
        if lines:
            damage(random, lines, random.randrange(len(lines)))
    if damages and random.random() < 0.25:
        settings = some_settings()
    is_finished = random.random() < 0.6
    if not is_finished:
        lines.append(Line("stopped", is_quick=random.random() < 0.5))
    return Log(protocol, _timed(random, lines), settings, is_finished, is_damaged=has_bugs or bool(damages))


def _timed(random: Random, lines: list[Line]) -> list[Line]:
    """Number the lines, and give them times. The run outlasts GRACE, since its first line is long before the others."""
    timed = []
    seconds = QUICK_SECONDS
    for number, line in enumerate(lines):
        timed.append(replace(line, number=number, seconds=seconds))
        if number == 0:
            seconds += 5
        is_quick = number + 1 < len(lines) and lines[number + 1].is_quick
        seconds += QUICK_SECONDS if is_quick else random.choice(SLOW_SECONDS)
    return timed
