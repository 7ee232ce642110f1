"""States and wall-clock time with and without state-space reductions.

    python bench/reductions.py [--limit 60] [--order | --in-vain | --ranks]

Each check runs with `--reduce none`, `auto` and `all`, from an empty cache. A check that exceeds the time limit shows
the states reached. `--order` instead shows what partial-order reduction adds to the other reductions, and `--in-vain`
shows the overhead of `auto` where it gains little or nothing. `--ranks` does so for protocols with Lamport clocks.
"""

import argparse
import json
import sys
import tempfile
from pathlib import Path

from processes import measured

ROOT = Path(__file__).resolve().parents[1]
PEERS = ROOT / "tests" / "peer_semantics"
# Each row has a title, a spec and constants, which may exceed the ranges that the spec declares.
ROWS = [
    ("two-phase commit N=8", PEERS / "twophase.dsc", {"N": 8}),
    ("two-phase commit N=30", PEERS / "twophase.dsc", {"N": 30}),
    ("central lock N=8", PEERS / "central.dsc", {"N": 8}),
    ("central lock N=20", PEERS / "central.dsc", {"N": 20}),
    ("Raft by messages, 2 terms", ROOT / "specs" / "raft_messages.dsc", {"TERMS": 2}),
    ("Raft by messages, Figure 8", ROOT / "specs" / "raft_messages.dsc", {"TERMS": 4, "OWN_TERM": "false"}),
    ("Raft by quorums, Figure 8", ROOT / "specs" / "raft_log.dsc", {"TERMS": 4, "OWN_TERM": "false"}),
    ("Paxos, 5 acceptors", ROOT / "specs" / "paxos.dsc", {"F": 2}),
    ("PBFT, 4 replicas", ROOT / "specs" / "pbft.dsc", {}),
    ("Tendermint, 4 validators, 3 rounds", ROOT / "specs" / "tendermint.dsc", {"ROUNDS": 3}),
    ("Ricart-Agrawala N=4", PEERS / "ra.dsc", {"N": 4, "R": 1}),
    ("Ricart-Agrawala N=5", PEERS / "ra.dsc", {"N": 5, "R": 1}),
]
# Shipped checks that gain by partial order after the other reductions.
ORDER_ROWS = [
    ("ntp_strata", "mesh_ends"),
    ("version_vectors", "two_servers"),
    ("raft", "three"),
    ("hash_chain", "newest"),
]
# Large checks that gain little or nothing.
OVERHEAD_ROWS = [
    "tests/peer_semantics/ra.dsc --set N=4",
    "tests/peer_semantics/ra.dsc --set N=3 --set R=5",
    "tests/peer_semantics/cr.dsc --set N=10",
    "tests/peer_semantics/bully.dsc --set N=4 --set F=3",
    "tests/peer_semantics/peterson.dsc --set N=6",
    "specs/chubby.dsc --check fail_over --set CLIENTS=3",
    "specs/multi_paxos.dsc --check three_acceptors --set SLOTS=3",
    "specs/dotted_version_vectors.dsc --check explodes_with_two --set CLIENTS=3",
]


def run_check(spec: Path, settings: dict[str, object], reduce: str, limit: float) -> tuple[int, float, bool]:
    """Run one check. Return its states, its wall-clock seconds, and whether it finished."""
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder) / spec.name
        up_to_its_first_check = "\ncheck ".join(spec.read_text("utf-8").split("\ncheck ")[:2]) + "\n"
        any_size = up_to_its_first_check.replace("const N = 3 in 2..4", "const N = 3")
        copy.write_text(any_size.replace("only = {committed} ", ""), "utf-8")
        command = [sys.executable, "-m", "dscheck", "check", copy, "--format", "json", "--reduce", reduce, "-q"]
        command += ["--timeout", str(limit)]
        command += [part for name, of in settings.items() for part in ("--set", f"{name}={of}")]
        own = {"DSCHECK_CACHE": f"{folder}/cache"}
        cost = measured(command, None, own)
    check = json.loads(cost.output)["files"][0]["checks"][0]
    return check["states"], cost.wall, check["outcome"] != "unknown"


def print_partial_order_gain() -> None:
    """Print one row per check of ORDER_ROWS."""
    print("| check | other reductions | seconds | `all` | seconds |\n|---|--:|--:|--:|--:|")
    for spec, check in ORDER_ROWS:
        command = [sys.executable, "-m", "dscheck", "check", str(ROOT / "specs" / f"{spec}.dsc"), "--check", check]
        cells = []
        for reduce in ("values,dead,symmetry", "all"):
            cost = measured([*command, "--format", "json", "--reduce", reduce, "-q"])
            cells += [f"{json.loads(cost.output)['files'][0]['checks'][0]['states']:,}", f"{cost.wall:.1f}"]
        print(f"| {spec} {check} | {' | '.join(cells)} |", flush=True)


def print_overhead() -> None:
    """Print one row per check of OVERHEAD_ROWS: the fastest of five alternating runs, in wall-clock seconds."""
    print("| check | `none` | `auto` | ratio |\n|---|--:|--:|--:|")
    for row in OVERHEAD_ROWS:
        seconds: dict[str, list[float]] = {"none": [], "auto": []}
        for reduce in [*seconds] * 5:
            with tempfile.TemporaryDirectory() as cache:
                command = [sys.executable, "-m", "dscheck", "check", *row.split(), "--reduce", reduce]
                cost = measured(command, ROOT, {"DSCHECK_CACHE": cache})
            assert cost.status == 0, cost.end()
            seconds[reduce].append(cost.wall)
        none, auto = map(min, seconds.values())
        print(f"| {row} | {none:.2f} | {auto:.2f} | {auto / none:.2f} |", flush=True)


def print_cost_of_ranks() -> None:
    """Print one row per protocol in models/lamport: states and CPU seconds on one thread."""
    print("| protocol | `none` | seconds | `auto` | seconds |\n|---|--:|--:|--:|--:|")
    for spec in sorted((ROOT / "bench" / "models" / "lamport").glob("*.dsc")):
        command = [sys.executable, "-m", "dscheck", "check", str(spec), "--workers", "1", "--format", "json", "-q"]
        cells = []
        for reduce in ("none", "auto"):
            cost = measured([*command, "--reduce", reduce])
            assert cost.status == 0, cost.end()
            cells += [f"{json.loads(cost.output)['files'][0]['checks'][0]['states']:,}", f"{cost.cpu:.1f}"]
        print(f"| {spec.stem} | {' | '.join(cells)} |", flush=True)


def main() -> None:
    """Print one row per check."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--limit", type=float, default=60.0, help="time limit of each search, in seconds")
    parser.add_argument("--order", action="store_true", help="show the gain of partial-order reduction")
    parser.add_argument("--in-vain", action="store_true", help="show the overhead of auto where it gains nothing")
    parser.add_argument("--ranks", action="store_true", help="show the overhead of auto with Lamport clocks")
    arguments = parser.parse_args()
    if arguments.ranks:
        print_cost_of_ranks()
        return
    if arguments.in_vain:
        print_overhead()
        return
    if arguments.order:
        print_partial_order_gain()
        return
    print("| check | states | seconds | `auto` | seconds | `all` | seconds |\n|---|--:|--:|--:|--:|--:|--:|")
    for name, spec, settings in ROWS:
        cells = []
        for reduce in ("none", "auto", "all"):
            states, seconds, ended = run_check(spec, settings, reduce, arguments.limit)
            cells += [f"{states:,}" if ended else f"over {states:,}", f"{seconds:.1f}"]
        print(f"| {name} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
