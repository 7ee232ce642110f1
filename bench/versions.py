"""Whole commands of this checkout beside those of another installation, other values of `--reduce`, or more threads.

    python bench/versions.py symmetric kafka central-9 --baseline /path/to/other/bin/dscheck
    python bench/versions.py default --reduce none values,symmetry values,dead,symmetry all
    python bench/versions.py timed-large overheads --runs 3 --filled-cache /tmp/cache --baseline OTHER
    python bench/versions.py threads --threads 2 --wall

An argument is a group, a row, or FILE:CHECK, which runs with default options. Every command starts from an empty cache,
unless `--filled-cache` is given. Times are CPU seconds with nothing subtracted, including any compiler; `--wall`
measures wall-clock time instead. A value of `--reduce` is stopped when it has taken twice as long as `auto`.

Times include guided search, and the exact searches around a proof; the states are those of the proof. `auto` also pays
for the search that runs until an analysis ends. Start-up and the first levels use one thread. Where each timed state
has only one zone, merging takes time and memory without saving states, and `--reduce symmetry` avoids it.
"""

import argparse
import re
import sys
import tempfile
from collections import defaultdict
from pathlib import Path
from statistics import geometric_mean
from typing import NamedTuple

from peer_models import ROOT, SPECS
from peer_tools import dscheck_report
from processes import measured


class Row(NamedTuple):
    """A spec with the settings of a new check, or without any if `options` selects one."""

    spec: Path
    settings: str
    options: tuple[str, ...] = ()


SHIPPED = ROOT / "specs"
TEN_MILLION = ("--reduce", "none", "--max-states", "10000000")
MILLION = ("--reduce", "none", "--max-states", "1000000")
TIMED_LIMIT = "--max-states 400000"  # for a baseline that does not merge zones
CLOCK_LIMIT = ("--max-states", "100000000")
LOCK_SAFETY = "only = {mutex, in_order}"
RAFT_SAFETY = "only = {one_leader, log_matching, leader_completeness, state_machine_safety}"
TIMED_SPECS = (
    "bully_timed",
    "chubby_timed",
    "drifting_lease",
    "fischer",
    "heartbeat",
    "paused_lock",
    "raft_leader_lease",
)
MODELS = ROOT / "bench" / "models"


def check_of(spec: Path, options: str) -> Row:
    """Return the row for a check of the spec itself. `options` begins with its name."""
    return Row(spec, "", ("--check", *options.split()))


GROUPS = {
    "large": {
        "ra-4-2": Row(SPECS / "ra.dsc", "N = 4, R = 2", TEN_MILLION),
        "ra-3-9": Row(SPECS / "ra.dsc", "N = 3, R = 9", TEN_MILLION),
        "cr-12": Row(SPECS / "cr.dsc", "N = 12", TEN_MILLION),
        "central-9": Row(SPECS / "central.dsc", "N = 9", TEN_MILLION),
        "bully-5": Row(SPECS / "bully.dsc", "N = 5, F = 0", TEN_MILLION),
        "twophase-9": Row(SPECS / "twophase.dsc", "N = 9", TEN_MILLION),
        "peterson-7": Row(SPECS / "peterson.dsc", "N = 7", TEN_MILLION),
        "raft": Row(SHIPPED / "raft_messages.dsc", "TERMS = 3, LOG = 2", TEN_MILLION),
        "tendermint": Row(SHIPPED / "tendermint.dsc", "ROUNDS = 3, only = {agreement, decides}", TEN_MILLION),
        "multi-paxos": Row(SHIPPED / "multi_paxos.dsc", "SLOTS = 3, LEADERS = 3", TEN_MILLION),
        "ledger": Row(SHIPPED / "longest_chain.dsc", "NODES = 5, LENGTH = 5, OVERLAPS = 2, only = common", TEN_MILLION),
    },
    # Steps or invariants read most of the state, so memoization helps least.
    "whole-state": {
        "hybrid-clocks": Row(SHIPPED / "hybrid_clocks.dsc", "N = 3", MILLION),
        "leased-stake": Row(SHIPPED / "leased_stake.dsc", "N = 6, GREEDY = 0, LEASE = true, only = one_final", MILLION),
        "ccf": Row(
            SHIPPED / "ccf_consistency.dsc",
            "TXS = 4, VIEWS = 3, LENGTH = 3, only = {committed_stays, invalid_stays, settled, own_ids, real_time}",
            MILLION,
        ),
    },
    "default": {
        "ra-4-1": Row(SPECS / "ra.dsc", "N = 4"),
        "ra-3-5": Row(SPECS / "ra.dsc", "N = 3, R = 5"),
        "cr-10": Row(SPECS / "cr.dsc", "N = 10"),
        "central-8": Row(SPECS / "central.dsc", "N = 8"),
        "bully-4-3": Row(SPECS / "bully.dsc", "N = 4, F = 3"),
        "twophase-8": Row(SPECS / "twophase.dsc", "N = 8"),
        "peterson-6": Row(SPECS / "peterson.dsc", "N = 6"),
        "raft-2": Row(SHIPPED / "raft_messages.dsc", "TERMS = 2"),
        "raft-3-short": Row(SHIPPED / "raft_messages.dsc", "TERMS = 3"),
        "raft-3": Row(SHIPPED / "raft_messages.dsc", "TERMS = 3, LOG = 2"),
        "tendermint-3": Row(SHIPPED / "tendermint.dsc", "ROUNDS = 3, only = {agreement, decides}"),
        "multi-paxos-3": Row(SHIPPED / "multi_paxos.dsc", "SLOTS = 3"),
    },
    "reduced": {  # by `dead` and `order`, despite FIFO channels, bounds, liveness or shared variables
        "lock-6": Row(SHIPPED / "centralized_lock.dsc", "N = 6, only = {mutex, contention, cost}"),
        "lock-10": Row(SHIPPED / "centralized_lock.dsc", "N = 10, only = {mutex, contention, cost}"),
        "epochs-3": Row(SHIPPED / "kafka_epochs.dsc", "N = 3, EPOCHS = 4"),
        "read-index-4": Row(SHIPPED / "read_index.dsc", "N = 4"),
        "raft-5": Row(SHIPPED / "raft.dsc", f"N = 5, TERMS = 1, {RAFT_SAFETY}"),
        "ring-9": Row(SHIPPED / "chang_roberts.dsc", "N = 9"),
        "ring-12": Row(SHIPPED / "chang_roberts.dsc", "N = 12"),
    },
    "symmetric": {
        "paxos-5": check_of(SHIPPED / "paxos.dsc", "three --set F=2"),
        "multi-paxos-leaders": check_of(SHIPPED / "multi_paxos.dsc", "three_acceptors --set LEADERS=3"),
        "tendermint-4": check_of(SHIPPED / "tendermint.dsc", "four --set ROUNDS=3"),
        "zab": check_of(MODELS / "zab.dsc", "repaired --max-states 10000000"),
    },
    "votes": {  # beside the first three rows of `symmetric`
        "ben-or-4": check_of(SHIPPED / "ben_or.dsc", "safe --set N=4 --set ROUNDS=3"),
        "pbft-7": check_of(SHIPPED / "pbft.dsc", "four --set N=7 --set F=2"),
    },
    "starts": {  # Each pair has the same states.
        name: check_of(MODELS / f"{spec}.dsc", name)
        for spec, names in (("constant_table", ("table", "formula")), ("many_starts", ("listed", "reached")))
        for name in names
    },
    "kafka": {"kafka": check_of(MODELS / "kafka_epochs.dsc", "three --max-states 23600000")},
    "liveness": {"lock-unreduced": check_of(MODELS / "queue_lock.dsc", "liveness --set N=6 --reduce none")},
    "timed": {
        "csma-4": check_of(MODELS / "csma_bus.dsc", f"safe --set N=4 {TIMED_LIMIT}"),
        "csma-8": check_of(MODELS / "csma_bus.dsc", f"safe --set N=8 {TIMED_LIMIT}"),
        "kubernetes-3": check_of(MODELS / "kubernetes_lease.dsc", f"defaults --set N=3 {TIMED_LIMIT}"),
        "heartbeats-3": check_of(
            MODELS / "mutual_heartbeats.dsc", f"enough --set N=3 --set clock.drift=0.001 {TIMED_LIMIT}"
        ),
    },
    "clocks": {
        "ricart-3-2": Row(SHIPPED / "ricart_agrawala.dsc", f"N = 3, ENTRIES = 2, {LOCK_SAFETY}", CLOCK_LIMIT),
        "ricart-4": Row(SHIPPED / "ricart_agrawala.dsc", f"N = 4, {LOCK_SAFETY}", CLOCK_LIMIT),
        "ricart-4-all": Row(SHIPPED / "ricart_agrawala.dsc", "N = 4", CLOCK_LIMIT),
        "lamport-4": Row(SHIPPED / "lamport_mutex.dsc", f"N = 4, {LOCK_SAFETY}", CLOCK_LIMIT),
        "lock-row-5": check_of(SHIPPED / "lock_row.dsc", f"enough --set N=5 {TIMED_LIMIT}"),
    },
    "timed-large": {
        "election-5": check_of(MODELS / "raft_election.dsc", "three --set N=5 --set TERMS=1"),
        "kubernetes-4": check_of(MODELS / "kubernetes_lease.dsc", "defaults --set N=4"),
        "kubernetes-5": check_of(MODELS / "kubernetes_lease.dsc", "defaults --set N=5"),
        "many-comparisons": check_of(MODELS / "many_comparisons.dsc", "c"),
        "grants-3": check_of(MODELS / "cache_grants.dsc", "safe --set N=3"),
    },
    "timed-proofs": {  # by pruning, or by symmetry with monotonic clocks
        "ballot-lease": check_of(MODELS / "ballot_lease.dsc", "safe"),
        "fifo-commit": check_of(MODELS / "fifo_commit.dsc", "safe"),
        "cache-leases": check_of(MODELS / "cache_leases.dsc", "safe"),
    },
    "timed-bugs": {
        "late-commit": check_of(MODELS / "fifo_commit.dsc", "sooner"),
        "long-lease": check_of(MODELS / "ballot_lease.dsc", "too_long"),
        "stale-cache": check_of(MODELS / "cache_leases.dsc", "trusting"),
        "kubernetes-tie": check_of(MODELS / "kubernetes_lease.dsc", "tie --set N=3"),
    },
    "overheads": {  # of a warning, a drift, restarts and an analysis
        "readings": check_of(MODELS / "fresh_readings.dsc", "roomy"),
        "mute": check_of(MODELS / "mute.dsc", "main"),
        "mute-no-drift": check_of(MODELS / "mute.dsc", "main --set clock.drift.Monitor=0"),
        "zab-depth-27": check_of(MODELS / "zab.dsc", "repaired --max-depth 27"),
        "relayed-all": check_of(SHIPPED / "primary_backup.dsc", "relayed --reduce all"),
    },
    "timed-shipped": {
        f"{name}:{check}": check_of(SHIPPED / f"{name}.dsc", check)
        for name in TIMED_SPECS
        for check in re.findall(r"(?m)^check (\w+)", (SHIPPED / f"{name}.dsc").read_text("utf-8"))
    },
    "closest": {  # the rows of `peers.py` with the lowest ratio to SPIN
        name: Row(spec, "", (*options.split(), "--engine", "native", "--reduce", "none"))
        for name, spec, options in (
            ("ra-unreduced", SPECS / "ra.dsc", "--set N=3 --set R=5"),
            ("window-unreduced", MODELS / "sliding_window.dsc", "--set W=4 --set ROOM=6"),
            ("ring-unreduced", MODELS / "quiet_ring.dsc", "--set N=8 --set LAPS=2 --check liveness"),
        )
    },
    "fair-steps": {
        f"fair-steps-{n}": check_of(MODELS / "many_fair_steps.dsc", f"all --set N={n}") for n in range(14, 18)
    },
    "unreduced-steps": {"steps-16": check_of(MODELS / "many_fair_steps.dsc", "all --set N=16 --reduce none")},
    "huge": {"ra-5": Row(SPECS / "ra.dsc", "N = 5")},  # more than 20 GB without partial-order reduction
}
ROWS = {name: row for group in GROUPS.values() for name, row in group.items()}
GROUPS["threads"] = {name: ROWS[name] for name in ("ra-4-2", "twophase-9", "raft", "zab", "lock-unreduced")}


def rows_named(name: str) -> dict[str, Row]:
    """Resolve one argument."""
    if name in GROUPS:
        return GROUPS[name]
    if name in ROWS:
        return {name: ROWS[name]}
    path, _, check = name.rpartition(":")
    return {check: check_of(Path(path), check)}


def check_arguments(row: Row, folder: Path) -> list[str]:
    """Copy the spec into `folder` without the ranges of its constants, and return the arguments that check it."""
    if not row.settings:
        return [str(row.spec), *row.options]
    text = re.sub(r"(?m)^(const .*) in \d+\.\.\d+", r"\1", row.spec.read_text("utf-8"))
    copy = folder / row.spec.name
    copy.write_text(f"{text}\ncheck measured: {row.settings} expect holds\n", "utf-8")
    return [str(copy), "--check", "measured", *row.options]


class Measurement(NamedTuple):
    """One command.

    Attributes:
        seconds: those that are compared.
        is_stopped: whether its time limit ended it.
        cell: its text in the table.
    """

    seconds: float
    wall: float
    is_stopped: bool
    cell: str


def measure(program: list[str], row: Row, options: list[str], cache: str | None, *, wall: bool) -> Measurement:
    """Run one command, with an empty cache unless one is given."""
    with tempfile.TemporaryDirectory() as folder:
        command = [*program, "check", *check_arguments(row, Path(folder)), "--format", "json", *options]
        cost = measured(command, environment={"DSCHECK_CACHE": cache or f"{folder}/cache"})
    report = dscheck_report(cost, "auto")
    seconds = cost.wall if wall else cost.cpu
    is_stopped = "--timeout" in options and report["outcome"] == "unknown"
    outcome = "stopped" if is_stopped else report["outcome"]
    cell = f"{seconds:.2f} s, {cost.peak / 1e6:,.0f} MB, {report['states']:,} states, {outcome}"
    return Measurement(seconds, cost.wall, is_stopped, cell)


def print_table(arguments: argparse.Namespace) -> None:
    """Print a line per row, and the geometric mean of each ratio."""
    cache = arguments.filled_cache
    this = [sys.executable, "-m", "dscheck"]
    reductions = {f"--reduce {value}": (this, ["--reduce", value]) for value in arguments.reduce}
    others = reductions | {f"{count} threads": (this, ["--workers", count]) for count in arguments.threads}
    if arguments.baseline:
        others["baseline"] = ([arguments.baseline], [])
    if cache:
        for program in (this, others.get("baseline", (this,))[0]):
            measure(program, Row(SPECS / "ra.dsc", "N = 2"), [], cache, wall=False)
    common = ["--workers", arguments.workers, "--max-memory", arguments.max_memory]
    ratios = defaultdict(list)

    def one_turn(row: Row) -> list[Measurement]:
        """Run each command once. Taking turns spreads a changing load over all of them."""
        turn = [measure(this, row, common, cache, wall=arguments.wall)]
        for title, (program, options) in others.items():
            limit = ["--timeout", f"{2 * turn[0].wall:.1f}"] if title in reductions else []
            turn.append(measure(program, row, common + options + limit, cache, wall=arguments.wall))
        return turn

    print(" | ".join(["row", "this checkout", *others]))
    for name, row in (item for argument in arguments.rows for item in rows_named(argument).items()):
        turns = [one_turn(row) for _ in range(arguments.runs)]
        own, *fastest = map(min, zip(*turns, strict=True))
        cells = [name, own.cell]
        finished = []
        for title, other in zip(others, fastest, strict=True):
            cells.append(f"{other.cell} ({other.seconds / own.seconds:.2f}x)")
            if title not in reductions:
                ratios[title].append(other.seconds / own.seconds)
            elif not other.is_stopped:
                finished.append(other.seconds)
        if finished:
            cells.append(f"`auto` takes {own.seconds - 1.5 * min(finished):+.2f} s beside 1.5 times the fastest")
        print(" | ".join(cells), flush=True)
    for title, values in ratios.items():
        print(f"{title} takes {geometric_mean(values):.2f} times as long (geometric mean)")


def main() -> None:
    """Measure the rows that the command line names."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="+", help=", ".join(dict.fromkeys([*GROUPS, *ROWS])))
    parser.add_argument("--baseline", help="the `dscheck` command of another installation")
    parser.add_argument("--reduce", nargs="+", default=[], help="values to compare with")
    parser.add_argument("--threads", nargs="+", default=[], help="numbers of threads to compare with one thread")
    parser.add_argument("--workers", default="1", help="of both installations; with more than one, also pass --wall")
    parser.add_argument("--runs", type=int, default=1, help="how often each command runs; the fastest counts")
    parser.add_argument("--wall", action="store_true")
    parser.add_argument("--filled-cache", metavar="FOLDER", help="a cache for all commands, filled before the first")
    parser.add_argument("--max-memory", default="3G")
    print_table(parser.parse_args())


if __name__ == "__main__":
    main()
