"""CPU time and peak memory of `dscheck verify` on traces that name a spec, for the whole process.

    python bench/traces_conformance.py [--baseline /path/to/other/bin/dscheck] [--events 100000] [--leases]

The lock service has few states, so its steps repeat. The Lamport clocks of Ricart-Agrawala grow, so its steps do not.
The programs of the course log no message ids, and their lines are declared with `as`.
The logs of a lease are checked with and without `--durations`.
The log of etcd's Raft needs the folder of recorded traces in DSCHECK_TRACE_CORPUS.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

from trace_commands import ROOT, compare, comparison_parser, dscheck_cost, formatted

LOCK = ROOT / "bench" / "endless_lock.dsc"
LOCK_STEPS_PER_EVENT = 0.611
RICART_AGRAWALA = (ROOT / "specs" / "ricart_agrawala.dsc", "--check", "three", "--set", "ENTRIES=1000")
LEASES = ROOT / "traces" / "leases"
LEASE_SPEC = ("--spec", LEASES / "lease.dsc", "--check", "fencing", "--set", "N=3", "--set", "TOKENS=1000")
# The rounds in which five nodes log at least 2,000 events.
ROUNDS = {"ricart_agrawala": 22, "bully": 52, "ring_election": 28, "chang_roberts": 85, "primary_backup": 56}
# Without this many of its last lines, such a run is stuck.
CUT_LINES = {"ricart_agrawala": 3, "bully": 3, "ring_election": 2, "chang_roberts": 3, "primary_backup": 2}


def main() -> None:
    """Print one row per trace."""
    parser = comparison_parser(__doc__)
    parser.add_argument("--events", type=int, default=100_000, help="the approximate length of the lock trace")
    parser.add_argument("--leases", action="store_true", help="measure only the logs of a lease")
    options = parser.parse_args()
    sys.path.insert(0, str(ROOT))
    with tempfile.TemporaryDirectory() as folder:
        _compare_leases(Path(folder), options.runs)
        if options.leases:
            return
        trace = Path(folder) / "run.jsonl"
        dscheck_cost(["simulate", LOCK, "--steps", str(round(options.events * LOCK_STEPS_PER_EVENT)), "-o", trace])
        compare(f"lock service, {_events(trace):,} events", [trace], options)
        dscheck_cost(["simulate", *RICART_AGRAWALA, "--steps", "10000", "-o", trace])
        compare(f"Ricart-Agrawala, {_events(trace):,} events", [trace], options)
        _compare_programs(Path(folder), options)
    if "DSCHECK_TRACE_CORPUS" not in os.environ:
        print("etcd's Raft: skipped, because DSCHECK_TRACE_CORPUS is not set")
        return
    log = Path(os.environ["DSCHECK_TRACE_CORPUS"]).resolve() / "etcd-raft" / "example.ndjson"
    compare("etcd's Raft, 4,888 events", [log, "--mapping", ROOT / "traces" / "mappings" / "etcd_raft.map"], options)


def _compare_leases(folder: Path, runs: int) -> None:
    from tests.support.generators.lease_logs import LINES_PER_TURN, write_lease_logs

    turns = 2_000 // LINES_PER_TURN
    healthy = write_lease_logs(folder / "healthy", turns)
    faulty = write_lease_logs(folder / "faulty", turns, last_renews=False)
    long = write_lease_logs(folder / "long", 10 * turns)
    rows: dict[str, tuple[list[str | Path], int]] = {
        "lease, 2,000 lines": ([healthy], 0),
        "  with --durations": ([healthy, "--durations"], 0),
        "  rejected at its end": ([faulty, "--durations"], 1),
        "  20,000 lines with --durations": ([long, "--durations"], 0),
    }
    command = ["verify", "--rules", LEASES / "steps.dsc", *LEASE_SPEC]
    rounds = [[dscheck_cost([*command, *own], status=status) for own, status in rows.values()] for _ in range(runs)]
    untimed = min(costs[0].cpu for costs in rounds)
    for name, costs in zip(rows, zip(*rounds, strict=True), strict=True):
        ratio = min(cost.cpu for cost in costs) / untimed
        print(f"{name:40}{formatted(costs)}   {ratio:.2f} times the first", flush=True)


def _compare_programs(folder: Path, options: argparse.Namespace) -> None:
    from tests.support.generators.course_programs import PROGRAMS

    alone = argparse.Namespace(**{**vars(options), "baseline": None})  # A baseline may not know --finished.
    for program in PROGRAMS:
        log, rules = program(seed=1, rounds=ROUNDS[program.spec]).write(folder)
        arguments = [log, "--rules", rules, "--spec", ROOT / "specs" / f"{program.spec}.dsc", "--set", "N=5"]
        compare(f"program for {program.spec}, {_events(log) + 1:,} events", arguments, options)
        program(seed=1, rounds=ROUNDS[program.spec], logs_kills=True).write(folder)
        compare("  --finished, accepted", [*arguments, "--finished"], alone)
        lines = log.read_bytes().splitlines(keepends=True)
        log.write_bytes(b"".join(lines[: -CUT_LINES[program.spec]]))
        compare("  --finished, rejected", [*arguments, "--finished"], alone, status=1)


def _events(trace: Path) -> int:
    return trace.read_bytes().count(b"\n") - 1


if __name__ == "__main__":
    main()
