"""CPU time and peak memory of `dscheck verify` on long traces of messages, for the whole process.

    python bench/traces_causality.py [--baseline /path/to/other/bin/dscheck] [--events 1000000] [--nodes 5]

Nodes send to each other at random, and every message is delivered next. The rows differ in the clocks that are
recorded. The physical clocks are off by up to 4 ms, and that row has a fifth of the events. In the rows with
versions the nodes are replicas of one key, which they also write; those rows have a twentieth of the events.
"""

import json
import random
import tempfile
from collections.abc import Iterator
from pathlib import Path

from trace_commands import compare, comparison_parser

CLOCK_ROWS = ("vector clocks", "Lamport clocks", "no clocks", "physical clocks")
VERSION_ROWS = ("version vectors", "dotted versions")
ROWS = (*CLOCK_ROWS, *VERSION_ROWS)
CLOCK_BOUNDS = ("--skew", "5000000", "--drift-ppm", "100")  # Version 0.1.0 has no units.


def trace_lines(events: int, nodes: int, clocks: str) -> Iterator[str]:
    """Yield the lines of a valid trace with one of the kinds of clocks in `CLOCK_ROWS`."""
    chance = random.Random(1)
    vectors = [[0] * nodes for _ in range(nodes)]
    offsets = [chance.randint(-4_000_000, 4_000_000) for _ in range(nodes)]
    yield '{"format":"dscheck-trace/1","order":"causal"}\n'
    for message in range(events // 2):
        sender, receiver = chance.sample(range(nodes), 2)
        for node, kind, peer in ((sender, "send", receiver), (receiver, "recv", sender)):
            vectors[node] = list(map(max, vectors[node], vectors[sender]))
            vectors[node][node] += 1
            clock = ""
            if clocks == "vector clocks":
                entries = ",".join(f'"n{owner}":{count}' for owner, count in enumerate(vectors[node]))
                clock = f',"vc":{{{entries}}}'
            elif clocks == "Lamport clocks":
                clock = f',"lc":{sum(vectors[node])}'
            elif clocks == "physical clocks":
                clock = f',"ts":{(message * 2 + (kind == "recv")) * 500_000 + offsets[node]}'
            yield f'{{"node":"n{node}","kind":"{kind}","msg":"m{message}","peer":"n{peer}"{clock}}}\n'


def version_lines(events: int, nodes: int, *, dotted: bool) -> Iterator[str]:
    """Yield the lines of a valid trace of a store. Before each message, its sender reads and writes the key."""
    chance = random.Random(1)
    replicas = [f"n{node}" for node in range(nodes)]
    vectors: dict[str, dict[str, int]] = {node: {} for node in replicas}
    siblings: dict[str, list[tuple[str, int]]] = {node: [] for node in replicas}

    def line(node: str, **fields: object) -> str:
        stored = {"siblings": siblings[node]} if dotted else {"vv": vectors[node]}
        return json.dumps({"node": node, "key": "x", **fields, **stored}) + "\n"

    yield '{"format":"dscheck-trace/1","order":"causal"}\n'
    for message in range(events // 3):
        sender, receiver = chance.sample(replicas, 2)
        context = vectors[sender]
        dot = sender, context.get(sender, 0) + 1
        vectors[sender], siblings[sender] = {**context, sender: dot[1]}, [dot]
        yield line(sender, f="put", **({"dot": dot, "vv_context": context} if dotted else {}))
        yield line(sender, kind="send", msg=f"m{message}", peer=receiver)
        siblings[receiver] = [dot, *(old for old in siblings[receiver] if old[1] > context.get(old[0], 0))]
        for node, count in vectors[sender].items():
            vectors[receiver][node] = max(count, vectors[receiver].get(node, 0))
        yield line(receiver, kind="recv", msg=f"m{message}", peer=sender)


def main() -> None:
    """Print one row per kind of clocks."""
    parser = comparison_parser(__doc__)
    parser.add_argument("--events", type=int, default=1_000_000)
    parser.add_argument("--nodes", type=int, default=5)
    parser.add_argument("--row", choices=ROWS, action="append", help="measure only this row; may be repeated")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        trace = Path(folder) / "trace.jsonl"
        for clocks in options.row or ROWS:
            is_timed = clocks == "physical clocks"
            if clocks in VERSION_ROWS:
                events = options.events // 20
                lines = version_lines(events, options.nodes, dotted=clocks == "dotted versions")
            else:
                events = options.events // 5 if is_timed else options.events
                lines = trace_lines(events, options.nodes, clocks)
            with trace.open("w", encoding="utf-8") as file:
                file.writelines(lines)
            name = f"{clocks}, {events:,} events"
            compare(name, [trace, *(CLOCK_BOUNDS if is_timed else ())], options)
            if clocks in CLOCK_ROWS and not is_timed:
                compare("  with --checks causality", [trace, "--checks", "causality"], options)


if __name__ == "__main__":
    main()
