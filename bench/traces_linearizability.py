"""Measures `dscheck verify` on histories, as CPU time and peak memory of the whole process.

    python bench/traces_linearizability.py [--baseline OTHER/bin/dscheck] [--repeat 3] [NAME ...]

The histories are generated here: clients call a register or a collection at exponentially distributed times. The row
`etcd logs` checks the Jepsen logs of Porcupine's test data in one command, and needs `DSCHECK_TRACE_CORPUS`.
With `--baseline`, the two programs take turns. The fastest run of each counts.
"""

import argparse
import heapq
import json
import os
import random
import sys
import tempfile
from collections import defaultdict, deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from processes import Cost, ProgramFailed, measured


@dataclass(frozen=True)
class Workload:
    """A simulated history.

    Attributes:
        values: the number of different values; 0 for unique writes and no compare-and-set.
        timeouts: the share of operations whose outcome is indeterminate.
        corrupted: one read near the end returns a value that is impossible.
        with_baseline: the baseline finishes in reasonable time and memory.
        collection: a key of `COLLECTION_FUNCTIONS`, whose values are unique; None for registers.
    """

    operations: int
    clients: int
    keys: int
    values: int
    timeouts: float
    corrupted: bool = False
    with_baseline: bool = True
    collection: str | None = None


MANY_KEYS = Workload(100_000, 50, 100, 5, 0.02)
ONE_KEY = Workload(10_000, 5, 1, 5, 0.0)
UNIQUE = replace(MANY_KEYS, values=0)
APPENDS = Workload(100_000, 20, 100, 0, 0.0, collection="appends")
TIMEOUTS = Workload(10_000, 5, 1, 0, 0.01)
COLLECTION_FUNCTIONS = {
    "appends": ("get",) * 5 + ("append",) * 4 + ("put",),
    "queue": ("enqueue", "dequeue"),
    "stack": ("push", "pop"),
}
WORKLOADS = {
    "100,000 operations": MANY_KEYS,
    "100,000 operations, rejected": replace(MANY_KEYS, corrupted=True),
    "1,000,000 operations": Workload(1_000_000, 20, 1_000, 5, 0.01, with_baseline=False),
    "100 operations": replace(ONE_KEY, operations=100),
    "one key": ONE_KEY,
    "one key, rejected": replace(ONE_KEY, corrupted=True),
    "20 clients on one key": Workload(10_000, 20, 1, 5, 0.01),
    "50 clients on one key": Workload(10_000, 50, 1, 5, 0.01),
    "unique values": UNIQUE,
    "unique values, rejected": replace(UNIQUE, corrupted=True),
    "100,000 appends": APPENDS,
    "1,000,000 appends": replace(APPENDS, operations=1_000_000, with_baseline=False),
    "register with timeouts": TIMEOUTS,
    **{
        f"{prefix}{name} with timeouts": replace(TIMEOUTS, operations=size, collection=name, with_baseline=False)
        for prefix, size in (("", 10_000), ("tenfold ", 100_000))
        for name in COLLECTION_FUNCTIONS
    },
}
ETCD_LOGS = "etcd logs"
ACCEPTED, REJECTED = 0, 1  # exit statuses
INVOKE, PERFORM, COMPLETE = range(3)
PHASE_RATES = (1, 1, 5)  # A client starts its next operation soon after completing one.


class Registers:
    """The simulated system, which applies each operation atomically."""

    def __init__(self, workload: Workload, rng: random.Random) -> None:
        self._workload = workload
        self._rng = rng
        self._values: dict[str, int] = {}
        self._first_values: dict[str, int] = {}
        self._must_corrupt = workload.corrupted
        self.invoked = 0

    def invoke(self) -> dict[str, Any]:
        """Return the fields of a new invocation."""
        self.invoked += 1
        values = self._workload.values
        function = self._rng.choice(("read", "write", "cas") if values else ("read", "write"))
        value: Any = None
        if function == "write":
            value = self._rng.randrange(values) if values else self.invoked
        elif function == "cas":
            value = [self._rng.randrange(values), self._rng.randrange(values)]
        return {"kind": "invoke", "f": function, "key": f"k{self._rng.randrange(self._workload.keys)}", "value": value}

    def perform(self, call: dict[str, Any]) -> dict[str, Any]:
        """Apply an operation, and return the fields of its completion. Half of the timeouts take effect."""
        if self._rng.random() >= self._workload.timeouts:
            return self._apply(call)
        if call["f"] != "read" and self._rng.random() < 0.5:
            self._apply(call)
        return call | {"kind": "info"}

    def _apply(self, call: dict[str, Any]) -> dict[str, Any]:
        key = call["key"]
        if call["f"] == "read":
            return call | {"kind": "ok", "value": self._read(key)}
        if call["f"] == "cas" and self._values.get(key) != call["value"][0]:
            return call | {"kind": "fail"}
        self._values[key] = call["value"] if call["f"] == "write" else call["value"][1]
        return call | {"kind": "ok"}

    def _read(self, key: str) -> int | None:
        if self._must_corrupt and self.invoked > 0.9 * self._workload.operations:
            self._must_corrupt = False
            return self._workload.values or self._first_values[key]  # never written, or long overwritten
        if key in self._values:
            self._first_values.setdefault(key, self._values[key])
        return self._values.get(key)


class Collections(Registers):
    """Strings to which clients append, queues or stacks."""

    def __init__(self, workload: Workload, rng: random.Random, functions: Sequence[str]) -> None:
        super().__init__(workload, rng)
        self._functions = functions
        self._contents: defaultdict[str, deque[Any]] = defaultdict(deque)

    def invoke(self) -> dict[str, Any]:
        """Return the fields of a new invocation."""
        self.invoked += 1
        function = self._rng.choice(self._functions)
        text = f"{function[0]}{self.invoked};"
        value = {"append": text, "put": text, "enqueue": self.invoked, "push": self.invoked}.get(function)
        return {"kind": "invoke", "f": function, "key": f"k{self._rng.randrange(self._workload.keys)}", "value": value}

    def _apply(self, call: dict[str, Any]) -> dict[str, Any]:
        contents = self._contents[call["key"]]
        result = None
        if call["f"] == "put":
            contents.clear()
        if call["value"] is not None:
            contents.append(call["value"])
        elif call["f"] == "get":
            result = "".join(contents)
        elif contents:
            result = contents.pop() if call["f"] == "pop" else contents.popleft()
        return call | {"kind": "ok", "value": result}


def history_records(workload: Workload) -> Iterator[dict[str, Any]]:
    """Yield the header and the events of a history."""
    rng = random.Random(1)
    functions = COLLECTION_FUNCTIONS.get(workload.collection or "")
    registers = Registers(workload, rng) if functions is None else Collections(workload, rng, functions)
    calls: dict[int, dict[str, Any]] = {}
    schedule = sorted((rng.random(), client, INVOKE) for client in range(workload.clients))
    yield {"format": "dscheck-trace/1", "order": "total"}
    while schedule:
        now, client, phase = heapq.heappop(schedule)
        if phase == INVOKE and registers.invoked == workload.operations:
            continue
        if phase == INVOKE:
            calls[client] = registers.invoke()
        if phase == PERFORM:
            calls[client] = registers.perform(calls[client])
        else:
            yield {"node": f"c{client}", **calls[client]}
        heapq.heappush(schedule, (now + rng.expovariate(PHASE_RATES[phase]), client, (phase + 1) % len(PHASE_RATES)))


def fastest(programs: Sequence[Sequence[str]], files: Sequence[Path], status: int, repeat: int) -> list[Cost]:
    """Return the fastest run of each program.

    Raises:
        ProgramFailed: the first program gave the wrong verdict.
    """
    environments = [{}, {"PYTHONPATH": ""}]  # The baseline must not import this checkout.
    runs = [
        [
            measured([*program, "verify", *files], None, environment)
            for program, environment in zip(programs, environments, strict=False)
        ]
        for _ in range(repeat)
    ]
    if runs[0][0].status != status:
        raise ProgramFailed(runs[0][0].end())
    return [min(costs, key=lambda cost: cost.cpu) for costs in zip(*runs, strict=True)]


def print_row(name: str, costs: Sequence[Cost], status: int) -> None:
    """Print the costs, and the ratio if the baseline reached the same verdict."""
    cells = "".join(f"{cost.cpu:9.2f} s{cost.peak / 1e6:7.0f} MB" for cost in costs)
    ratio = ""
    if len(costs) > 1:
        ratio = f"{costs[1].cpu / costs[0].cpu:8.1f}" if costs[1].status == status else "  no verdict"
    print(f"{name:30}{cells}{ratio}", flush=True)


def main() -> None:
    """Print one row per workload."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="Run only the rows whose names contain one of these.")
    parser.add_argument("--baseline", help="Another dscheck executable to compare with.")
    parser.add_argument("--repeat", type=int, default=3, help="Runs per program and workload.")
    arguments = parser.parse_args()
    programs = [[sys.executable, "-m", "dscheck"], *([[arguments.baseline]] if arguments.baseline else [])]
    names = [name for name in (*WORKLOADS, ETCD_LOGS) if any(part in name for part in arguments.names or [""])]
    print(f"{'':30}{'this version':>21}" + (f"{'baseline':>21}{'ratio':>8}" if arguments.baseline else ""))
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "history.jsonl"
        for name in names:
            if (workload := WORKLOADS.get(name)) is None:
                continue
            with path.open("w") as file:
                file.writelines(
                    json.dumps(record, separators=(",", ":")) + "\n" for record in history_records(workload)
                )
            status = REJECTED if workload.corrupted else ACCEPTED
            compared = programs if workload.with_baseline else programs[:1]
            print_row(name, fastest(compared, [path], status, arguments.repeat), status)
    if ETCD_LOGS in names and (corpus := os.environ.get("DSCHECK_TRACE_CORPUS")):
        logs = sorted((Path(corpus) / "porcupine" / "jepsen").glob("*.log"))
        print_row(f"{len(logs)} {ETCD_LOGS}", fastest(programs, logs, REJECTED, arguments.repeat), REJECTED)


if __name__ == "__main__":
    main()
