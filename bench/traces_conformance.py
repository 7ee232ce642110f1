"""CPU time and peak memory of `dscheck verify` on traces that name a spec, for the whole process.

    python bench/traces_conformance.py [--baseline other/bin/dscheck] [--events 100000] [--leases] [--failovers]

The lock service has few states, so its steps repeat. The Lamport clocks of Ricart-Agrawala grow, so its steps do not.
The programs of the course log no message ids, and their lines are declared with `as`.
The logs of a lease are checked with and without `--durations`.
Those of a failover have a minute or an hour of unlogged heartbeats before the leader is killed.
The log of etcd's Raft needs the folder of recorded traces in DSCHECK_TRACE_CORPUS.
"""

import argparse
import os
import sys
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from trace_commands import ROOT, compare, comparison_parser, dscheck_cost, formatted

LOCK = ROOT / "bench" / "endless_lock.dsc"
LOCK_STEPS_PER_EVENT = 0.611
RICART_AGRAWALA = (ROOT / "specs" / "ricart_agrawala.dsc", "--check", "three", "--set", "ENTRIES=1000")
LEASES = ROOT / "traces" / "leases"
LEASE_SPEC = ("--spec", LEASES / "lease.dsc", "--check", "fencing", "--set", "N=3", "--set", "TOKENS=1000")
FAILOVER = ROOT / "traces" / "failover"
FAILOVER_SPEC = ("--spec", FAILOVER / "failover.dsc", "--rules", FAILOVER / "steps.dsc")
# The rounds in which five nodes log at least 2,000 events.
ROUNDS = {"ricart_agrawala": 22, "bully": 52, "ring_election": 28, "chang_roberts": 85, "primary_backup": 56}
# Without this many of its last lines, such a run is stuck.
CUT_LINES = {"ricart_agrawala": 3, "bully": 3, "ring_election": 2, "chang_roberts": 3, "primary_backup": 2}


def main() -> None:
    """Print one row per trace."""
    parser = comparison_parser(__doc__)
    parser.add_argument("--events", type=int, default=100_000, help="the approximate length of the lock trace")
    parser.add_argument("--leases", action="store_true", help="measure only the logs of a lease")
    parser.add_argument("--failovers", action="store_true", help="measure only the logs of a failover")
    options = parser.parse_args()
    sys.path.insert(0, str(ROOT))
    with tempfile.TemporaryDirectory() as folder:
        measures_all = not (options.leases or options.failovers)
        if options.leases or measures_all:
            _compare_leases(Path(folder), options)
        if options.failovers or measures_all:
            _compare_failovers(Path(folder), options.runs)
        if not measures_all:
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


def _compare_leases(folder: Path, options: argparse.Namespace) -> None:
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
    shared = ["--rules", LEASES / "steps.dsc", *LEASE_SPEC]
    if options.baseline is None:
        _compare_rows(rows, shared, options.runs)
        return
    for name, (own, status) in rows.items():
        compare(name, [*shared, *own], options, status)


def _compare_failovers(folder: Path, runs: int) -> None:
    from tests.support.generators.heartbeat_logs import failover_logs, write_logs

    for nodes in (3, 5):
        for name, gap, status in (("healthy", 1_500, 0), ("late", 4_000, 1)):
            minute = write_logs(folder / f"{name}_minute_{nodes}", failover_logs(60_000, gap, nodes))
            hour = write_logs(folder / f"{name}_hour_{nodes}", failover_logs(3_600_000, gap, nodes))
            rows = {f"{name} failover, {nodes} nodes, a minute": ([minute], status), "  an hour": ([hour], status)}
            _compare_rows(rows, [*FAILOVER_SPEC, "--set", f"N={nodes}", "--durations"], runs)


def _compare_rows(
    rows: Mapping[str, tuple[Sequence[str | Path], int]], shared: Sequence[str | Path], runs: int
) -> None:
    """Print the cost of each row's arguments, which must give its exit status. The rows take turns."""
    command = ["verify", *shared]
    rounds = [[dscheck_cost([*command, *own], status=status) for own, status in rows.values()] for _ in range(runs)]
    first = min(costs[0].cpu for costs in rounds)
    for name, costs in zip(rows, zip(*rounds, strict=True), strict=True):
        ratio = min(cost.cpu for cost in costs) / first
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
