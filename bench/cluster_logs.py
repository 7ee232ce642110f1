"""Logs of five nodes that share a lock, elect leaders or apply a replicated log, with their declarations."""

import json
import random
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import datetime, timedelta
from itertools import count
from pathlib import Path
from typing import NamedTuple

NODES = [f"n{number}" for number in range(1, 6)]
Messages = Iterator[tuple[str, str]]  # each with its node


class Cluster(NamedTuple):
    """A system: its healthy events, their declarations, a rule that they obey, and some that violate its check."""

    messages: Callable[[random.Random], Messages]
    declarations: str
    rule: str
    violation: tuple[tuple[str, str], ...]


def _holds(chance: random.Random) -> Messages:
    for token in count(1):
        node = chance.choice(NODES)
        lock = f"orders-{chance.randrange(20)}"
        yield node, f"acquired lock {lock} with token {token}"
        yield node, f"released lock {lock} after {chance.randrange(1, 40)} ms"


def _elections(chance: random.Random) -> Messages:
    for term in count(1):
        leader, *followers = chance.sample(NODES, len(NODES))
        yield leader, f"became leader at term {term}"
        yield from ((node, f"became follower at term {term}") for node in followers)


def _applications(chance: random.Random) -> Messages:
    for index in count(1):
        command = f"{chance.getrandbits(48):012x}"
        yield from ((node, f"applied index={index} command={command}") for node in chance.sample(NODES, len(NODES)))


CLUSTERS = {
    "locks": Cluster(
        _holds,
        'event got = "acquired lock {name} with token {token}" as "lock={name} hold=true"\n'
        'event freed = "released lock {name} after" as "lock={name} hold=false"\n',
        "forall a, b in got: a.token == b.token implies a == b",
        (
            ("n1", "acquired lock stock with token 0"),
            ("n2", "acquired lock stock with token -1"),
            ("n1", "released lock stock after 9 ms"),
            ("n2", "released lock stock after 9 ms"),
        ),
    ),
    "leaders": Cluster(
        _elections,
        'event leads = "became leader at term {t}" as "role=leader term={t}"\n'
        'event follows = "became follower at term {t}" as "role=follower term={t}"\n',
        "forall f in follows: exists l in leads: l.t == f.t",
        (("n1", "became leader at term 999999999"), ("n2", "became leader at term 999999999")),
    ),
    "replicated log": Cluster(
        _applications,
        'event applied = "applied index={i} command={c}" as "index={i} entry={c}"\n',
        "forall a, b in applied: a.node == b.node and a.c == b.c implies a == b",
        (("n1", "applied index=999999999 command=a"), ("n2", "applied index=999999999 command=b")),
    ),
}


def _noise(chance: random.Random) -> tuple[str, str]:
    number = chance.randrange(10**6)
    texts = (f"GET /v1/orders/{number} status=200", f"cache miss for customer {number}", f"flushed {number} bytes")
    return chance.choice(NODES), chance.choice(texts)


def write_cluster(
    folder: Path, cluster: Cluster, size: float, layout: str, *, per_node: bool, is_violated: bool
) -> Path:
    """Write about `size` bytes, of which every other line is an event. Return the file, or the folder of the files."""
    chance = random.Random(1)
    time = datetime(2025, 4, 2, 8)

    def messages() -> Messages:
        for number, message in enumerate(cluster.messages(chance)):
            is_between_rounds = number % (2 * len(NODES)) == 0
            if size <= 0 and is_between_rounds:
                break
            yield message
            yield _noise(chance)
        if is_violated:
            yield from cluster.violation

    folder.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        names = NODES if per_node else ["all"]
        logs = {name: stack.enter_context((folder / f"{name}.log").open("w", encoding="utf-8")) for name in names}
        for node, message in messages():
            time += timedelta(milliseconds=chance.randint(2, 20))
            date = time.isoformat("T", "milliseconds") + "Z"
            if layout == "json":
                line = json.dumps({"time": date, "level": "INFO", "node": node, "msg": message})
            elif layout == "pairs":
                line = f"{date} INFO node={node} {message}"
            else:
                line = f"{date} INFO [{node}] {message}"
            size -= logs[node if per_node else "all"].write(f"{line}\n")
    return folder if per_node else folder / "all.log"
