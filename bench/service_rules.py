"""Measures the CPU time and peak memory of `dscheck verify` with each rule file for a service, on healthy logs.

    python bench/service_rules.py [LINES ...] [--only NAME]

Five nodes write one log with timestamps, and the run is stopped without --finished. Any verdict but an acceptance stops
the script. It needs a Unix system.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from itertools import count
from pathlib import Path

RULES = Path(__file__).parents[1] / "specs" / "rules"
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


def write_log(path: Path, name: str, size: int) -> None:
    """Write whole rounds of a service, until the log has `size` lines."""
    title = "replica" if name == "replication" else "node"
    lines = [f"{title} {node} starts up" for node in NODES]
    rounds = count(1)
    while len(lines) < size:
        lines += SERVICES[name](next(rounds))
    lines.append("the test is over")
    dated = (f"{(START + at * STEP).isoformat(timespec='milliseconds')} {line}\n" for at, line in enumerate(lines))
    path.write_text("".join(dated), "utf-8")


def measured(log: Path, name: str) -> tuple[float, float]:
    """Return the CPU seconds and the megabytes of one command."""
    command = [sys.executable, "-m", "dscheck", "verify", "-q", str(log), "--rules", str(RULES / f"{name}_rules.dsc")]
    output = log.with_suffix(".txt")
    with output.open("wb") as file:
        process = subprocess.Popen(command, stdout=file)
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(output.read_text("utf-8"))
    bytes_per_unit = 1 if sys.platform == "darwin" else 1024
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * bytes_per_unit / 1e6


def main() -> None:
    """Print a row for each rule file and size."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("lines", nargs="*", type=int, default=[25_000, 50_000, 100_000])
    parser.add_argument("--only", choices=SERVICES)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder) / "run.log"
        for name in [arguments.only] if arguments.only else SERVICES:
            for size in arguments.lines:
                write_log(log, name, size)
                seconds, megabytes = measured(log, name)
                print(f"{name:<12} {size:>8,} lines {seconds:6.1f} s {megabytes:5.0f} MB", flush=True)


if __name__ == "__main__":
    main()
