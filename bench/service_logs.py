"""Healthy logs of five nodes, for the rule files in specs/rules. The run is stopped, so no --finished applies."""

from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from itertools import count

NODES = range(1, 6)
START = datetime.fromisoformat("2025-04-02T08:00:00Z")
STEP = timedelta(milliseconds=2)


def lock(turn: int) -> Iterator[str]:
    """All nodes request the lock, and get it one after another."""
    for node in NODES:
        yield f"node {node} requests the lock"
    for node in NODES if turn % 2 else reversed(NODES):
        yield f"node {node} takes the lock"
        yield f"node {node} releases the lock"


def election(term: int) -> Iterator[str]:
    """A node wins a term. Now and then it has just restarted."""
    leader = NODES[term % len(NODES)]
    if term % 20 == 0:
        yield f"killed node {leader}"
        yield f"node {leader} starts up"
    yield f"node {leader} becomes the leader in term {term}"
    yield from (f"node {node} follows {leader}" for node in NODES if node != leader)


def replication(index: int) -> Iterator[str]:
    """All replicas apply a write, which is then acknowledged."""
    yield from (f"replica {node} applies w{index} at index {index}" for node in NODES)
    yield f"write w{index} is acknowledged"


def ledger(turn: int) -> Iterator[str]:
    """The chain grows by three blocks, while one node mines two of its own and then switches."""
    base = 3 * (turn - 1)
    loser = NODES[turn % len(NODES)]
    yield f"node {loser} adopts block x{base + 1} at height {base + 1} with parent b{base}"
    yield f"node {loser} adopts block x{base + 2} at height {base + 2} with parent x{base + 1}"
    for node in NODES:
        for height in range(base + 1, base + 4):
            yield f"node {node} adopts block b{height} at height {height} with parent b{height - 1}"


SERVICES: dict[str, Callable[[int], Iterator[str]]] = {
    "lock": lock,
    "election": election,
    "replication": replication,
    "ledger": ledger,
}


def log_lines(service: str, size: int) -> Iterator[str]:
    """Yield the dated lines of whole rounds of a service, until there are `size`."""
    for position, message in enumerate(_messages(service, size)):
        yield f"{(START + position * STEP).isoformat(timespec='milliseconds')} {message}\n"


def _messages(service: str, size: int) -> Iterator[str]:
    title = "replica" if service == "replication" else "node"
    yield from (f"{title} {node} starts up" for node in NODES)
    written = len(NODES)
    rounds = count(1)
    while written < size:
        messages = list(SERVICES[service](next(rounds)))
        written += len(messages)
        yield from messages
    yield "the test is over"
